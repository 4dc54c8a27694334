/* layout: makes the image for a disk, by running mkfs.xfs and fdisk on sparse files in memory.
 * Neither program ever sees a device.
 *
 * Failure: `why` is a clause. Threads: one at a time, because a call needs 130 MiB of memory. */
#ifndef VS_FS_ADMIN_DISKS_LAYOUT_H
#define VS_FS_ADMIN_DISKS_LAYOUT_H

#include "fs/admin/disks/claim.h"

/* -ENOENT: a program is not installed. */
int layout_check_programs(char why[VS_WHY_BYTES]);

/* The zeros that the programs write, such as the XFS log, are not part of the image, so this checks
 * that the disk is blank wherever they wrote. Close `ret` also after an error. */
int layout_make_image(struct disk_claim *c, struct disk_image *ret, char why[VS_WHY_BYTES]);

#endif
