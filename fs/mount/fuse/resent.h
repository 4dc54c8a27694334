/* resent: requests that the kernel delivers again, because the worker that had read them has died.
 *
 * Most requests can be repeated. A change of a name cannot: it may have been applied. So it has a
 * record (fs/mount/inode/handover.h) with the inode that it removes or the birth time of the one
 * that it creates, and the next worker compares that with the metadata. Failure: a resent append,
 * and the requests of a dead worker's announcer, get an error.
 *
 * Threads: any; functions with a call block. */
#ifndef VS_FS_MOUNT_FUSE_RESENT_H
#define VS_FS_MOUNT_FUSE_RESENT_H

#include "fs/mount/fuse/reply.h"
#include "fs/mount/inode/handover.h"

/* Keep an inherited record of a change for its request. Call this before the loop runs. */
void fuse_resent_restore(struct handover_record *change);

/* Return the error with which a request is refused, or 0 after preparing for its callback. */
int fuse_resent_admit(struct vsfs *fs, uint32_t opcode, uint64_t unique, uint32_t pid);
/* Count a request in the header of the handover from when it is read (+1) to its reply (-1). */
void fuse_resent_count(uint64_t unique, int n);

/* Call one of these before a change of c->name in `parent`. 1: an earlier worker has applied it; 0:
 * it must be carried out, on this thread; or an error. A new inode is returned in c->attr. */
int fuse_resent_create(struct fuse_call *c, uint64_t parent);
int fuse_resent_link(struct fuse_call *c, uint64_t parent, uint64_t ino);
int fuse_resent_remove(struct fuse_call *c, uint64_t parent);
int fuse_resent_rename(struct fuse_call *c, uint64_t parent);

#endif
