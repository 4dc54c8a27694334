/* meta_copy_check: finds out whether the metadata snapshot and log
 * (fs/mount/metadata_log/meta_copy.h) may be damaged or misplaced. No fragment is read, so no disk
 * wakes up.
 *
 * Failure: an error of the metadata, -ENOMEM, or -EAGAIN if the result is not known yet.
 *
 * All functions block on the metadata. Threads: any. */
#ifndef VS_FS_MOUNT_METADATA_LOG_META_COPY_CHECK_H
#define VS_FS_MOUNT_METADATA_LOG_META_COPY_CHECK_H

#include "fs/mount/inode/vsfs.h"

/* Compare only the numbers of fragments. A bucket that has not been listed counts as complete. */
bool meta_copy_may_lack_fragments(struct vsfs *fs);
/* Count the chunks of the library that cannot be read now. Log records belong to no file, so only a
 * walk over all registers could tell whether one of them is among these. */
int meta_copy_count_lost(struct vsfs *fs, uint64_t *ret);

/* 1: a chunk of the snapshot has more fragments in buckets than the number of disks requires, as
 * after tiering by an earlier version; 0: none has. */
int meta_copy_is_misplaced(struct vsfs *fs);

/* Check that each manifest segment of a file, or of NS_INO_COPY, has an intact copy on a store.
 * Only a salvage needs them. -VS_ECORRUPT: one has none; -VS_EDOWN: only a store that fails may
 * have it. */
int meta_copy_check_segments(struct vsfs *fs, uint64_t ino);

#endif
