/* blank: checks that a disk reads as zeros, apart from the blocks of its own interrupted format.
 *
 * No list of signatures is involved: parity and encrypted disks have none. The whole disk would
 * take a day, so these are read: 256 MiB at each end, 8 MiB around each TiB and each quarter, where
 * XFS repeats its superblock, and 2,048 samples of 64 KiB, one at random in each equal share.
 *
 * Failure: -ENOTEMPTY for data, -EIO for a failed read; `why` is a clause about the disk.
 * Threads: one for each claim. */
#ifndef VS_FS_ADMIN_DISKS_BLANK_H
#define VS_FS_ADMIN_DISKS_BLANK_H

#include "fs/admin/disks/claim.h"

/* The whole check. It takes about half a minute on a hard disk. */
int blank_check(struct disk_claim *c, const struct disk_image *own, char why[VS_WHY_BYTES]);
/* Only the first and last 2 MiB. That is enough to refuse a disk, and never to accept it. */
int blank_check_briefly(struct disk_claim *c, const struct disk_image *own, char why[VS_WHY_BYTES]);
/* Check the blocks that the bytes from `start` to before `end` touch. */
int blank_check_range(struct disk_claim *c, const struct disk_image *own, uint64_t start,
                      uint64_t end, char why[VS_WHY_BYTES]);

#endif
