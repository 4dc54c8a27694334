/* lost_lists: finds manifest segments that have no intact copy on any store. The metadata still
 * reads their files, but a salvage would not, and repair cannot make a first copy.
 *
 * Happy path: the registers are compared with what the stores are known to have, so no bucket gets
 * a request. Failure: while a store is down or has not been listed, nothing counts as lost.
 *
 * Threads: those of fs->ops, because the functions block. */
#ifndef VS_FS_MOUNT_METADATA_LOG_LOST_LISTS_H
#define VS_FS_MOUNT_METADATA_LOG_LOST_LISTS_H

#include "fs/mount/inode/vsfs.h"

/* These return 1 if there is such a segment, 0 if not, or an error of the metadata or -ENOMEM. */
int lost_lists_in_file(struct vsfs *fs, uint64_t ino);
/* An upload in progress may count. */
int lost_lists_in_library(struct vsfs *fs);

#endif
