/* file: cluster.json on a disk (what it says: common/cluster/json.h).
 *
 * A save replaces the whole file or nothing (common/os/text_file.h). Programs that may change it at
 * the same time need a lock of their own (`vstackfs up` and `down` have one).
 *
 * Threads: any. Errors come with a sentence that names the file. */
#ifndef VS_COMMON_CLUSTER_FILE_H
#define VS_COMMON_CLUSTER_FILE_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "common/cluster/json.h"

/* Read the file alone. -ENOENT: there is none; the errors of cluster_json_parse(); I/O errors. */
int cluster_file_read(const char *path, struct cluster_json *ret, char why[VS_WHY_BYTES]);

/* Load the file, and the identity of this process if the cluster has certificates. -ENOENT: there
 * is none; the errors of cluster_json_parse() and http_identity_load(); I/O errors. -EKEYEXPIRED:
 * all is loaded, but the certificate has expired, so no member will respond. */
int cluster_file_load(const char *path, struct cluster_json *ret, char why[VS_WHY_BYTES]);

/* Replace the file; the new content is durable when this returns 0. Errors are those of
 * cluster_json_print() and text_file_save(). */
int cluster_file_save(const char *path, const struct cluster_json *c, char why[VS_WHY_BYTES]);

/* Return whether `path`, which may be NULL, is where the systemd units keep the file. Advice then
 * names those units. */
bool cluster_file_is_of_units(const char *path);
/* Load the list of machines (fs/admin/machines/list.h) that belongs to this file; NULL if there is
 * none. */
struct vs_json *cluster_file_machines(const char *path);
/* Return how the metadata replicas of this file are started, for a message. */
const char *cluster_file_start_advice(const char *path);

#endif
