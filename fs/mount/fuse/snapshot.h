/* snapshot: the calls on nodes below `.vstack/snapshots` (fs/mount/trash/snapshot/snapshot.h), to
 * which the other callbacks pass them. Reads and closes are those of any file.
 *
 * One session per process. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_SNAPSHOT_H
#define VS_FS_MOUNT_FUSE_SNAPSHOT_H

#include "fs/mount/fuse/reply.h"
#include "fs/mount/trash/snapshot/snapshot.h"

/* The first call reads the log of the trash, so they stay out of the pools of players and status.
 */
#define FUSE_POOL_SNAPSHOTS FUSE_POOL_REPORTS

/* From its first use on, the index follows the log in the background. It is updated in `first_ns`,
 * and then `pause_ns` after each update. */
#define FUSE_INDEX_FIRST_NS (60 * VS_NS_PER_S)
#define FUSE_INDEX_PAUSE_NS (600 * VS_NS_PER_S)
int fuse_snapshots_start(struct vsfs *fs, int64_t first_ns, int64_t pause_ns);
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
