/* listing: answers LISTING_IOCTL (fs/mount/report/listing_record.h).
 *
 * The files are described as they are now. In a snapshot, that holds for those without an event
 * since its cut. Failure: a file that is being written, has changed since the cut, or cannot be
 * read in full is not described; a list of names that may be incomplete is an error.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_FUSE_LISTING_H
#define VS_FS_MOUNT_FUSE_LISTING_H

#include "fs/mount/report/listing_record.h"
#include "fs/mount/trash/snapshot/snapshot.h"

/* Fill the empty `ret`, which the caller closes also after an error. -EBUSY: the directory has
 * uncommitted names; -EINVAL: the mount manages it; errors of the metadata and of snapshots. */
int fuse_listing_make(const struct snapshot_env *s, const struct listing_request *q,
                      struct vs_buf *ret);

#endif
