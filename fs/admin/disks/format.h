/* format: writes a file system to a device. It cannot erase: each block is read just before it is
 * written, and is written only over zeros or over its own content.
 *
 * Happy path: open, check, lay out, write. The image is saved in /etc/vstack/format-UUID first, and
 * that record is removed before the disk is ever mounted.
 *
 * Interruption: the superblock, which has the UUID, is durable before any other block is written.
 * So a disk is either still blank, or leads to its record, and the same calls continue.
 *
 * Failure: `why` is a clause about the disk. Threads: one at a time for each struct. */
#ifndef VS_FS_ADMIN_DISKS_FORMAT_H
#define VS_FS_ADMIN_DISKS_FORMAT_H

#include "fs/admin/disks/claim.h"

struct disk_format {
    struct disk_claim claim;
    struct disk_image image; /* after opening: that of an interrupted format, or without blocks */
    char uuid[DISK_UUID_BYTES]; /* of the image's file system */
    bool is_checked;
};

/* As disk_claim_open(). Close `f` also after an error; a zeroed struct may be closed. */
int disk_format_open(struct disk_format *f, const char *device, uint64_t sequence, bool is_writable,
                     char why[VS_WHY_BYTES]);
void disk_format_close(struct disk_format *f);

/* Each of these needs the success of the one before. Only the last one changes anything. */
int disk_format_check(struct disk_format *f, char why[VS_WHY_BYTES]);
int disk_format_lay_out(struct disk_format *f, char why[VS_WHY_BYTES]);
int disk_format_write(struct disk_format *f, char why[VS_WHY_BYTES]);

/* For erase.h, which has opened the claim, made the image, and zeroed its places. The rest of that
 * disk is not blank, so nothing could continue from a record. The superblock is written last. */
int disk_format_write_erased(struct disk_format *f, char why[VS_WHY_BYTES]);

#endif
