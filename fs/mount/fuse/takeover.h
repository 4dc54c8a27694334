/* takeover: passes a FUSE session from one worker to the next (fs/daemon/supervisor.h).
 *
 * A planned restart is a crash at a moment when nothing is lost: no request is in progress, and all
 * acknowledged bytes are committed. So the next worker starts the same way in both cases. It
 * rebuilds the inodes and handles of the kernel from the records of fs/mount/inode/handover.h.
 *
 * Failure: the write handles of a file with uncommitted changes are lost (fs/mount/fuse/handles.h),
 * and the kernel's cache of that file is dropped.
 *
 * Threads: one at a time; both functions block. */
#ifndef VS_FS_MOUNT_FUSE_TAKEOVER_H
#define VS_FS_MOUNT_FUSE_TAKEOVER_H

#include "fs/mount/inode/vsfs.h"

/* Restore the state of the previous worker, before the loop runs. Then only an exit may follow an
 * error, because a stop would close files that are still open. */
int fuse_takeover_restore(struct vsfs *fs);

/* Commit all open files, and pause the loop. NULL: the process must exit now. Otherwise the loop
 * runs on, and the result says what prevents a restart. */
const char *fuse_takeover_prepare(struct vsfs *fs);

#endif
