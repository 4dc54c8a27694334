/* lost_name: link counts while a name is being removed.
 *
 * When unlink or rename has been answered, the kernel subtracts 1 from its link count of the file.
 * If it took over the new count before that, 0 would be left of 1, and link(2) would fail. So until
 * then it must ignore attributes (fs/mount/fuse/reply.c). It holds the lock of the directory
 * meanwhile, and a message about a name there waits for that lock: the end is known exactly. It
 * must not come later, because a size that the kernel ignores makes reads too short.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_INODE_LOST_NAME_H
#define VS_FS_MOUNT_INODE_LOST_NAME_H

#include "fs/mount/inode/inode_table.h"

struct vsfs;

/* A name of the inode is about to be removed. */
void lost_name_begin(struct inode *i);
/* The name was removed, or the attempt has failed. The request may still be unanswered. */
void lost_name_end(struct vsfs *fs, struct inode *i, uint64_t parent, const char *name, size_t len);
/* Say whether the kernel may still have to subtract 1. */
bool lost_name_is_pending(struct inode *i);

#endif
