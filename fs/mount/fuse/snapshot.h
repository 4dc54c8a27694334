/* snapshot: the calls on nodes below `.vstack/snapshots` (fs/mount/trash/snapshot/snapshot.h), to
 * which the other callbacks pass them. Reads and closes are those of any file.
 *
 * One session per process. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_SNAPSHOT_H
#define VS_FS_MOUNT_FUSE_SNAPSHOT_H

#include "fs/mount/fuse/reply.h"
#include "fs/mount/trash/snapshot/snapshot.h"

/* A call may read many records, so they stay out of the pools of players and status. */
#define FUSE_POOL_SNAPSHOTS FUSE_POOL_REPORTS

int fuse_snapshots_start(struct vsfs *fs);
void fuse_snapshots_stop(void); /* after fuse_wait_all() */
const struct snapshot_env *fuse_snapshots(void);

/* True: the name is `snapshots` or below it, and the request is taken. */
bool fuse_snapshot_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void fuse_snapshot_getattr(fuse_req_t req, fuse_ino_t ino);
void fuse_snapshot_readlink(fuse_req_t req, fuse_ino_t ino);
/* snapshot_readdir() for the caller of `c`. This blocks. */
int fuse_snapshot_readdir(const struct fuse_call *c, uint64_t dir,
                          struct snapshot_listing **listing, uint64_t cookie, struct ns_dirent *ret,
                          unsigned max);
/* Open c->ino with c->fi.flags as c->file. This blocks. */
int fuse_snapshot_open(struct fuse_call *c);
/* Read the attribute c->name into c->bytes; with an empty name, list them. This blocks. */
int fuse_snapshot_xattr(struct fuse_call *c);

#endif
