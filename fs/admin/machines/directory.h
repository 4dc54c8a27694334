/* directory: checks the directories of nodes and replicas, and gives them to their user.
 *
 * Any client can put a path into the list of machines, and this code runs as root. It therefore
 * accepts only a directory that is empty or holds that very node, outside the system's directories.
 *
 * Without the user MACHINE_USER, owners are left alone; the units then report that it is missing.
 *
 * Threads: one. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_MACHINES_DIRECTORY_H
#define VS_FS_ADMIN_MACHINES_DIRECTORY_H

#include "common/base/err.h"
#include "fs/admin/machines/local.h"

/* Check that a unit can reach and write `path`, which has no symbolic links and need not exist. */
int directory_check_access(const struct machine_local *local, const char *path,
                           char why[VS_WHY_BYTES]);
/* Check that `path` can be the disk of the node `id` in `cluster`. With `id` NULL it must be empty.
 */
int directory_check_disk(const struct machine_local *local, const char *path,
                         const struct vs_id *cluster, const char *id, char why[VS_WHY_BYTES]);

/* Give a directory and its content to the user. Symbolic links in it are not followed. */
int directory_give(const char *path, char why[VS_WHY_BYTES]);
/* Let the user pass through a directory, if it exists, without listing it. */
int directory_allow_passage(const char *path, char why[VS_WHY_BYTES]);
/* Return whether `path` belongs to the user. */
bool directory_is_given(const char *path);
/* Remove a directory of files. A missing one is no error. */
int directory_remove(const char *path, char why[VS_WHY_BYTES]);

#endif
