/* member_file: the set of metadata replicas as JSON. Replicas send it to nodes and show it to
 * people; nodes and mounts keep it in a file for their next start.
 *
 *   { "epoch": 2, "metas": [{"id": 1, "url": "http://127.0.0.1:7101"}, ...] }
 *
 * The file may be outdated: its reader asks the replicas listed there for the current set. So a
 * file that cannot be read counts as missing, and a failed save is harmless.
 *
 * Threads: any. */
#ifndef VS_COMMON_CLUSTER_MEMBER_FILE_H
#define VS_COMMON_CLUSTER_MEMBER_FILE_H

#include "common/cluster/member_set.h"

struct vs_json;

#define MEMBER_FILE_NAME "metas.json" /* name of the file in the directory of a node or a mount */

/* Add "epoch" and "metas" to the object `j`. */
void member_set_to_json(const struct member_set *s, struct vs_json *j);
/* Read "epoch" and "metas" from the object `j`. -ENOENT: it has no "metas"; -VS_ECORRUPT: they are
 * invalid. */
int member_set_from_json(const struct vs_json *j, struct member_set *ret);

/* Load `dir`/metas.json. -ENOENT: there is none, or its addresses are not for the protocol of this
 * process (common/http/identity.h); -VS_ECORRUPT: it is invalid; I/O errors. */
int member_file_load(const char *dir, struct member_set *ret);
/* Replace `dir`/metas.json; the new content is durable when this returns 0. */
int member_file_save(const char *dir, const struct member_set *s);

#endif
