/* backup: writes all metadata to one file (meta/rescue/backup.h), from a running mount or from the
 * metadata replicas of a cluster. The file is written with a temporary name, synced and renamed, so
 * that a file with the final name is always a complete backup. The functions block; ops threads and
 * commands call them. */
#ifndef VS_FS_MOUNT_REPORT_BACKUP_H
#define VS_FS_MOUNT_REPORT_BACKUP_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/rescue/backup.h"

/* `path` is absolute and not below the mount. `answer` gets slot, bytes and registers. -EEXIST: a
 * file of that name exists. */
int backup_run(struct vsfs *fs, const char *path, struct vs_json *answer);

/* Write a backup from the metadata replicas in a cluster.json. `path` may be any path. If the
 * result is negative, `why` is a sentence. */
int backup_cluster(const char *cluster_file, const char *path, struct meta_backup_result *ret,
                   char why[VS_WHY_BYTES]);

#endif
