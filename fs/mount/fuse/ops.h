/* ops: the FUSE session: its callbacks, the features that are negotiated with the kernel, and the
 * loop that reads requests.
 *
 * A callback decodes the request, calls a function of the layers below, and replies once. If it
 * only reads metadata or memory, the thread that gets the result replies. Callbacks that block run
 * on the thread pools of fs/mount/fuse/reply.h. */
#ifndef VS_FS_MOUNT_FUSE_OPS_H
#define VS_FS_MOUNT_FUSE_OPS_H

#include "fs/mount/inode/vsfs.h"

/* Mount on fs->opt.mountpoint with the kernel options `opts` (fsname=...,subtype=...,...), and set
 * fs->se and fs->notify. -EIO: fusermount or the kernel has refused, and reported the reason on
 * stderr. */
int fuse_ops_mount(struct vsfs *fs, const char *opts);
/* Instead of mounting, continue the session of an earlier worker on its descriptor of /dev/fuse.
 * After an error the process must exit (fs/mount/fuse/takeover.h). */
int fuse_ops_take_over(struct vsfs *fs, int fd);
int fuse_ops_fd(const struct vsfs *fs); /* the descriptor of /dev/fuse */
/* Unmount after the last requests are answered. Allowed also if nothing is mounted. */
void fuse_ops_unmount(struct vsfs *fs);

#endif
