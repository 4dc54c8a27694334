/* layout: makes the image for a disk, by running mkfs.xfs and fdisk on sparse files in memory.
 * Neither program ever sees a device.
 *
 * Failure: `why` is a clause. Threads: one at a time, because a call needs 130 MiB of memory. */
#ifndef VS_FS_ADMIN_DISKS_LAYOUT_H
#define VS_FS_ADMIN_DISKS_LAYOUT_H

#include "fs/admin/disks/claim.h"

#define LAYOUT_EXTENTS_MAX 4096 /* XFS needs about three for each TiB. */

/* -ENOENT: a program is not installed. */
int layout_check_programs(char why[VS_WHY_BYTES]);

/* Where the programs wrote. Their zeros, such as the XFS log, are not part of the image, so the
 * disk must be blank in all these places. */
struct layout_extents {
    struct {
        uint64_t start, bytes;
    } all[LAYOUT_EXTENTS_MAX];
    unsigned count;
};

/* This does not read the disk. Close `ret` also after an error. */
int layout_make_image(const struct disk_claim *c, struct disk_image *ret,
                      struct layout_extents *ret_extents, char why[VS_WHY_BYTES]);

/* Return whether one extent is as large as the log, which XFS would otherwise read from old data.
 */
bool layout_covers_log(const struct layout_extents *extents);

#endif
