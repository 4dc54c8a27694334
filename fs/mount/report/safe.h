/* safe: the evidence that the original of a file can be deleted, as the texts of extended
 * attributes (fs/mount/report/xattrs.h). A verdict is "yes", or "no: " or "unknown: " and the
 * reason. Only a plain "yes" permits a deletion.
 *
 * Failure: a file that cannot be examined gets "no".
 *
 * Threads: those of fs->ops, because the functions block. */
#ifndef VS_FS_MOUNT_REPORT_SAFE_H
#define VS_FS_MOUNT_REPORT_SAFE_H

#include "fs/mount/tree/file_info.h"

#define SAFE_TEXT_BYTES    160
#define SAFE_RANGE_BYTES   (UINT64_C(16) << 20) /* part of the interface: OPERATIONS.md */
/* begins each reason that says that the loss of one disk could lose the file */
#define SAFE_ONE_DISK_TEXT "all of it is stored; but "
#define SAFE_SHARED_DISK_TEXT                                                                      \
    "yes: " SAFE_ONE_DISK_TEXT "several nodes share a disk, whose loss would lose it"
#define SAFE_UNKNOWN_TEXT "unknown: its format does not show whether it is complete; use --original"

/* Whether all bytes of the file have their full redundancy. If the loss of one disk could still
 * lose the file, it is "yes: " and a warning. `i` needs FILE_INFO_READ. */
void safe_durable(struct vsfs *fs, const struct file_info *i, char ret[SAFE_TEXT_BYTES]);
/* Turn such a warning into a "no". Any other verdict stays. */
void safe_refuse_warning(char *text);
/* Whether the original can be deleted: the file is durable without a warning, and complete. */
void safe_verdict(struct vsfs *fs, const struct file_info *i, char ret[SAFE_TEXT_BYTES]);
/* Whether the format of the file lets safe_verdict() notice that its end is missing. */
bool safe_checks_completeness(struct vsfs *fs, uint64_t ino);

/* Read up to SAFE_RANGE_BYTES at `offset` from the nodes, bypassing all caches of the mount, and
 * write "VERSION SIZE SHA256": the version and size of the file, and the hash of that range. */
int safe_digest(struct vsfs *fs, uint64_t ino, uint64_t offset, char ret[SAFE_TEXT_BYTES]);
/* Make a reader whose caches are empty, and that has no disk cache. -ENOMEM. */
int safe_reader_new(struct vsfs *fs, struct chunk_reader **ret);

#endif
