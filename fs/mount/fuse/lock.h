/* lock: flock(2) and the locks of fcntl(2) in a cluster. The kernel keeps those of an embedded
 * mount, those of a viewer, which may change nothing in the cluster, and those on directories,
 * which it passes to no FUSE server.
 *
 * Happy path: a request goes to fs/mount/peers/lock_holders.h. One that conflicts and may wait
 * holds no thread: it is tried again when a lock of this mount is released, and otherwise at
 * growing intervals. Failure: a signal ends the wait with EINTR. A cycle of fcntl locks within this
 * mount is EDEADLK. If the metadata does not grant a lock, the result is ENOLCK.
 *
 * One session per process. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_LOCK_H
#define VS_FS_MOUNT_FUSE_LOCK_H

#include "fs/mount/fuse/handles.h"

/* Say whether the kernel must pass this mount's locks on. */
bool fuse_locks_are_shared(const struct vsfs *fs);

/* Errors are those of the metadata. */
int fuse_locks_start(struct vsfs *fs);
/* Take over a HANDOVER_LOCK record. -ENOMEM. */
int fuse_locks_restore(struct handover_record *record);
/* Say whether a program is waiting for a lock, so that its request has no reply. */
bool fuse_locks_have_waiter(void);
/* Fail the waiting requests. Call this before fuse_wait_all(). */
void fuse_locks_cancel(void);
/* Release all locks. Call this when the open files are committed. Allowed without a start. */
void fuse_locks_stop(void);

void fuse_lock_get(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock);
void fuse_lock_set(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
                   int may_wait);
void fuse_lock_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op);
/* These release the locks that end with the close, and then pass it to fs/mount/fuse/file.c. */
void fuse_lock_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_lock_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

#endif
