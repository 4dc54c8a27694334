/* image: the blocks that turn a blank disk into one XFS partition, and the rule for what they may
 * be written over. Its encoding is the record from which an interrupted format continues
 * (docs/FORMAT.md).
 *
 * Pure. Threads: one at a time for each image. */
#ifndef VS_FS_ADMIN_DISKS_IMAGE_H
#define VS_FS_ADMIN_DISKS_IMAGE_H

#include "common/base/buf.h"

#define DISK_MIB          (UINT64_C(1) << 20)
#define DISK_BLOCK_BYTES  4096u /* the largest logical sector */
#define DISK_SECTOR_BYTES 512u  /* the smallest one, and so the unit of a torn write */
#define DISK_BYTES_MIN    (1024 * DISK_MIB)
#define DISK_FS_LABEL     "vstack"
#define DISK_UUID_BYTES   40

#define IMAGE_PARTITION_START  DISK_MIB
#define IMAGE_BLOCKS_MAX       16384u /* XFS needs about ten for each TiB. */
#define IMAGE_RECORD_BYTES_MAX ((size_t)(IMAGE_BLOCKS_MAX + 1) * sizeof(struct image_block))

struct image_block {
    uint64_t offset; /* on the disk; a multiple of DISK_BLOCK_BYTES */
    uint8_t data[DISK_BLOCK_BYTES];
};

/* Begin with the first two fields. An image without blocks stands for a blank disk. */
struct disk_image {
    uint64_t disk_bytes;
    unsigned sector_bytes;
    struct image_block *blocks; /* none is all zeros; the first is the XFS superblock */
    size_t count, cap;
};

void disk_image_close(struct disk_image *image);
uint64_t disk_image_partition_bytes(const struct disk_image *image);
bool disk_image_is_in_partition(const struct disk_image *image, uint64_t offset);

/* Append a block, unless it is all zeros. -EINVAL: it has no place on the disk; -ENOBUFS. */
int disk_image_add(struct disk_image *image, uint64_t offset, const uint8_t data[DISK_BLOCK_BYTES]);

/* Return whether each sector of `data`, which was read at `offset`, is all zeros or equals the
 * image. Writing the image over such sectors destroys nothing. */
bool disk_image_may_overwrite(const struct disk_image *image, uint64_t offset, const uint8_t *data,
                              size_t len);

/* Get the UUID of an XFS superblock, as in /etc/fstab. False: the block is none. */
bool disk_image_parse_uuid(const uint8_t block[DISK_BLOCK_BYTES], char ret[DISK_UUID_BYTES]);

int disk_image_encode(const struct disk_image *image, struct vs_buf *ret);
/* -VS_ECORRUPT, -ENOMEM. On error `ret` is closed. */
int disk_image_decode(const void *record, size_t len, struct disk_image *ret);

#endif
