/* vsfs_start: starts and stops the parts of a mount in the right order. */
#ifndef VS_FS_MOUNT_START_VSFS_START_H
#define VS_FS_MOUNT_START_VSFS_START_H

#include "common/base/err.h"
#include "fs/mount/start/dir.h"

/* Start everything except FUSE: data directory, executors, read and write path, garbage collection,
 * names, inbox. Files that a crash has left are cleaned up before this returns. It blocks. After an
 * error `why` is a sentence, and everything is closed again. */
int vsfs_start(struct vsfs *fs, struct data_dir *d, char why[VS_WHY_BYTES]);
/* The same after data_dir_lock() or data_dir_inherit(). A worker that follows another one must exit
 * after an error, because nothing is closed. */
int vsfs_start_locked(struct vsfs *fs, struct data_dir *d, char why[VS_WHY_BYTES]);

/* Finish the work in progress, make it durable, and close everything. No request may come any more.
 * A partly started or stopped mount is allowed. */
void vsfs_stop(struct vsfs *fs, struct data_dir *d);

#endif
