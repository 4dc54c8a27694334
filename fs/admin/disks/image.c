/* image: a list of blocks, which is searched only for the few sectors that are not zeros. */
#include "fs/admin/disks/image.h"
#include "common/base/array.h"
#include "common/base/assert.h"
#include "common/base/codec.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "common/base/id.h"
#include <stdio.h>
#include <string.h>

#define RECORD_MAGIC       "VSFORMT1"
#define RECORD_MAGIC_BYTES 8
#define XFS_MAGIC          "XFSB"
#define XFS_UUID_OFFSET    32

static bool is_all_zeros(const uint8_t *data, size_t len)
{
    return data[0] == 0 && memcmp(data, data + 1, len - 1) == 0;
}

static const struct image_block *find_block(const struct disk_image *image, uint64_t offset)
{
    for (size_t i = 0; i < image->count; i++)
        if (image->blocks[i].offset == offset)
            return &image->blocks[i];
    return NULL;
}

void disk_image_close(struct disk_image *image)
{
    free(image->blocks);
    *image = (struct disk_image){ 0 };
}

/* The first MiB, and at least the last one, are left to the two partition tables. */
uint64_t disk_image_partition_bytes(const struct disk_image *image)
{
    VS_ASSERT(image->disk_bytes >= DISK_BYTES_MIN);
    return (image->disk_bytes / DISK_MIB - 2) * DISK_MIB;
}

bool disk_image_is_in_partition(const struct disk_image *image, uint64_t offset)
{
    return offset >= IMAGE_PARTITION_START &&
           offset < IMAGE_PARTITION_START + disk_image_partition_bytes(image);
}

int disk_image_add(struct disk_image *image, uint64_t offset, const uint8_t data[DISK_BLOCK_BYTES])
{
    const bool is_on_disk = offset % DISK_BLOCK_BYTES == 0 && offset < image->disk_bytes;

    if (is_all_zeros(data, DISK_BLOCK_BYTES))
        return 0;
    if (!is_on_disk || find_block(image, offset) != NULL)
        return -EINVAL;
    if (image->count == 0 && offset != IMAGE_PARTITION_START)
        return -EINVAL;
    if (image->count == IMAGE_BLOCKS_MAX)
        return -ENOBUFS;
    if (vs_array_room(image->blocks, image->count, image->cap) < 0)
        return -ENOMEM;
    image->blocks[image->count].offset = offset;
    memcpy(image->blocks[image->count++].data, data, DISK_BLOCK_BYTES);
    return 0;
}

bool disk_image_may_overwrite(const struct disk_image *image, uint64_t offset, const uint8_t *data,
                              size_t len)
{
    VS_ASSERT(offset % DISK_BLOCK_BYTES == 0);
    VS_ASSERT(len > 0 && len % DISK_SECTOR_BYTES == 0);
    for (size_t at = 0; at < len; at += DISK_SECTOR_BYTES) {
        const size_t in_block = at % DISK_BLOCK_BYTES;
        const struct image_block *own;

        if (is_all_zeros(data + at, DISK_SECTOR_BYTES))
            continue;
        own = find_block(image, offset + at - in_block);
        if (own == NULL || memcmp(data + at, own->data + in_block, DISK_SECTOR_BYTES) != 0)
            return false;
    }
    return true;
}

bool disk_image_parse_uuid(const uint8_t block[DISK_BLOCK_BYTES], char ret[DISK_UUID_BYTES])
{
    char hex[VS_ID_TEXT_BYTES];
    struct vs_id uuid;

    if (memcmp(block, XFS_MAGIC, strlen(XFS_MAGIC)) != 0)
        return false;
    memcpy(uuid.b, block + XFS_UUID_OFFSET, sizeof(uuid.b));
    vs_id_to_text(&uuid, hex);
    snprintf(ret, DISK_UUID_BYTES, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12, hex + 16,
             hex + 20);
    return true;
}

int disk_image_encode(const struct disk_image *image, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, IMAGE_RECORD_BYTES_MAX);

    VS_ASSERT(ret->len == 0);
    vs_wr_bytes(&w, RECORD_MAGIC, RECORD_MAGIC_BYTES);
    vs_wr_u64(&w, image->disk_bytes);
    vs_wr_u32(&w, image->sector_bytes);
    for (size_t i = 0; i < image->count; i++) {
        vs_wr_u64(&w, image->blocks[i].offset);
        vs_wr_bytes(&w, image->blocks[i].data, DISK_BLOCK_BYTES);
    }
    if (w.err == 0)
        vs_wr_u32(&w, vs_crc32c(0, ret->data, ret->len));
    return w.err;
}

static int decode_blocks(struct vs_rd *rd, struct disk_image *image)
{
    int r = 0;

    while (r == 0 && vs_rd_left(rd) >= sizeof(struct image_block)) {
        const uint64_t offset = vs_rd_u64(rd);

        r = disk_image_add(image, offset, vs_rd_view(rd, DISK_BLOCK_BYTES));
    }
    if (r == -ENOMEM)
        return r;
    if (r < 0 || image->count == 0 || vs_rd_left(rd) != sizeof(uint32_t))
        return -VS_ECORRUPT;
    return 0;
}

int disk_image_decode(const void *record, size_t len, struct disk_image *ret)
{
    struct vs_rd rd = vs_rd_init(record, len);
    const uint8_t *magic = vs_rd_view(&rd, RECORD_MAGIC_BYTES);
    int r = -VS_ECORRUPT;

    *ret = (struct disk_image){ .disk_bytes = vs_rd_u64(&rd) };
    ret->sector_bytes = vs_rd_u32(&rd);
    if (rd.err == 0 && memcmp(magic, RECORD_MAGIC, RECORD_MAGIC_BYTES) == 0)
        r = decode_blocks(&rd, ret);
    if (r == 0 && vs_rd_u32(&rd) != vs_crc32c(0, record, len - sizeof(uint32_t)))
        r = -VS_ECORRUPT;
    if (r < 0)
        disk_image_close(ret);
    return r;
}
