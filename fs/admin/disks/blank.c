/* blank: chooses the places to read. */
#include "fs/admin/disks/blank.h"
#include "common/base/assert.h"
#include "common/base/rand.h"
#include <inttypes.h>

#define END_BYTES         (256 * DISK_MIB)
#define BRIEF_END_BYTES   (2 * DISK_MIB)
#define SUPERBLOCK_RADIUS (4 * DISK_MIB)
#define XFS_GROUP_BYTES   (DISK_MIB * DISK_MIB) /* on a disk of 4 TiB or more */
#define SAMPLE_COUNT      2048
#define SAMPLE_BYTES      (UINT64_C(64) << 10)

int blank_check_range(struct disk_claim *c, const struct disk_image *own, uint64_t start,
                      uint64_t end, char why[VS_WHY_BYTES])
{
    VS_ASSERT(start < end && end <= c->bytes);
    start -= start % DISK_BLOCK_BYTES;
    end += -end % DISK_BLOCK_BYTES;
    for (uint64_t offset = start; offset < end; offset += DISK_MIB) {
        const uint64_t wanted = end - offset < DISK_MIB ? end - offset : DISK_MIB;
        const int len = disk_claim_read(c, offset, wanted, why);

        if (len < 0)
            return len;
        if (!disk_image_may_overwrite(own, offset, c->buffer, (size_t)len))
            return vs_explain(-ENOTEMPTY, why, "not blank: data at %" PRIu64 " MiB",
                              offset / DISK_MIB);
    }
    return 0;
}

static int check_ends(struct disk_claim *c, const struct disk_image *own, uint64_t len, char *why)
{
    const int r = blank_check_range(c, own, 0, len, why);

    if (r < 0)
        return r;
    return blank_check_range(c, own, c->bytes - len, c->bytes, why);
}

static int check_superblocks(struct disk_claim *c, const struct disk_image *own, uint64_t distance,
                             char *why)
{
    int r = 0;

    for (uint64_t at = distance; r == 0 && at + SUPERBLOCK_RADIUS <= c->bytes; at += distance)
        r = blank_check_range(c, own, at - SUPERBLOCK_RADIUS, at + SUPERBLOCK_RADIUS, why);
    return r;
}

static int check_samples(struct disk_claim *c, const struct disk_image *own, char *why)
{
    const uint64_t places_per_share = c->bytes / SAMPLE_BYTES / SAMPLE_COUNT;
    struct vs_rand generator;
    int r = 0;

    VS_ASSERT(places_per_share > 0);
    vs_rand_system(&generator, sizeof(generator));
    for (uint64_t i = 0; r == 0 && i < SAMPLE_COUNT; i++) {
        const uint64_t place = i * places_per_share + vs_rand_below(&generator, places_per_share);

        r = blank_check_range(c, own, place * SAMPLE_BYTES, (place + 1) * SAMPLE_BYTES, why);
    }
    return r;
}

int blank_check_briefly(struct disk_claim *c, const struct disk_image *own, char why[VS_WHY_BYTES])
{
    return check_ends(c, own, BRIEF_END_BYTES, why);
}

int blank_check(struct disk_claim *c, const struct disk_image *own, char why[VS_WHY_BYTES])
{
    int r = check_ends(c, own, END_BYTES, why);

    if (r == 0)
        r = check_superblocks(c, own, XFS_GROUP_BYTES, why);
    if (r == 0)
        r = check_superblocks(c, own, c->bytes / 4, why);
    if (r == 0)
        r = check_samples(c, own, why);
    return r;
}
