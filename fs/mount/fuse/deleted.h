/* deleted: carries deleted files with uncommitted bytes over a planned restart.
 *
 * The journal takes no new content for an inode without a name, unless it is in the trash. So the
 * bytes are copied to a new file, which is committed under a temporary name and deleted. The next
 * worker gives that file to the handles and nodes of the original.
 *
 * Threads: the one that has paused the loop; this blocks. */
#ifndef VS_FS_MOUNT_FUSE_DELETED_H
#define VS_FS_MOUNT_FUSE_DELETED_H

#include "fs/mount/inode/inode_table.h"

#define DELETED_FILES_MAX 256
#define DELETED_BYTES_MAX (UINT64_C(64) << 20) /* of all, because callers wait for the copy */

/* Say whether the deleted files are within these limits. Any thread may call this. */
bool fuse_deleted_can_carry(struct vsfs *fs);
/* Carry them over; then the process must exit. After an error nothing has changed. */
int fuse_deleted_carry(struct vsfs *fs);

#endif
