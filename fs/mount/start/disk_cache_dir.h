/* disk_cache_dir: the directory of --cache-dir, and the disk cache in it (sched/disk/disk_cache.h).
 *
 *   DIR/lock   held while a mount uses the directory, so that two do not share it
 *   DIR/...    one file for each chunk
 *
 * Happy path: an empty or missing directory, or one that was used before. Failure: the mount logs a
 * warning and goes on without a disk cache. That is so if the disk fails, if others may write there
 * and so choose what is read, if the directory is no cache, and if another mount uses it. */
#ifndef VS_FS_MOUNT_START_DISK_CACHE_DIR_H
#define VS_FS_MOUNT_START_DISK_CACHE_DIR_H

#include "common/base/err.h"
#include "fs/mount/start/dir.h"

/* Set fs->disk, after fs->reader was made. Without --cache-dir nothing happens. Returns 0; `why` is
 * scratch memory. */
int disk_cache_dir_open(struct vsfs *fs, char why[VS_WHY_BYTES]);
/* After fs->reader was freed. */
void disk_cache_dir_close(struct vsfs *fs);

#endif
