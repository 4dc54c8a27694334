/* format: writes an image in three stages, each of which is durable before the next. */
#include "fs/admin/disks/format.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/disks/blank.h"
#include "fs/admin/disks/layout.h"
#include "fs/admin/host/config_dir.h"
#include <linux/blkpg.h>
#include <string.h>
#include <sys/ioctl.h>

/* Nothing can find and mount the file system before it is complete. */
enum stage { STAGE_SUPERBLOCK, STAGE_FILE_SYSTEM, STAGE_PARTITION_TABLE, STAGE_COUNT };

/* ---- the record ---- */

static const char *record_path(const struct disk_format *f, char ret[MACHINE_PATH_BYTES])
{
    return machine_config_path(ret, "format-%s", f->uuid);
}

/* Without a usable record, the superblock is data like any other, and the disk is refused. */
static void load_record(struct disk_format *f)
{
    VS_AUTO_FREE char *record = NULL;
    char path[MACHINE_PATH_BYTES];
    size_t len;

    if (text_file_load(record_path(f, path), IMAGE_RECORD_BYTES_MAX, &record, &len) < 0 ||
        disk_image_decode(record, len, &f->image) < 0)
        return;
    if (f->image.disk_bytes != f->claim.bytes || f->image.sector_bytes != f->claim.sector_bytes)
        disk_image_close(&f->image);
}

static int save_record(const struct disk_format *f, char *why)
{
    struct vs_buf record = { 0 };
    char path[MACHINE_PATH_BYTES];
    int r = disk_image_encode(&f->image, &record);

    record_path(f, path);
    if (r == 0)
        r = text_file_save_bytes(path, record.data, record.len, 0600);
    vs_buf_close(&record);
    if (r < 0)
        return vs_explain(r, why, "cannot write %s: %s", path, vs_err_text(r));
    return 0;
}

static int remove_record(const struct disk_format *f, char *why)
{
    char path[MACHINE_PATH_BYTES];
    const int r = text_file_remove(record_path(f, path));

    if (r < 0)
        return vs_explain(r, why, "cannot remove %s: %s", path, vs_err_text(r));
    return 0;
}

/* ---- before the first write ---- */

int disk_format_open(struct disk_format *f, const char *device, uint64_t sequence, bool is_writable,
                     char why[VS_WHY_BYTES])
{
    int r;

    *f = (struct disk_format){ .is_checked = false };
    r = disk_claim_open(&f->claim, device, sequence, is_writable, why);
    if (r == 0)
        r = disk_claim_read(&f->claim, IMAGE_PARTITION_START, DISK_BLOCK_BYTES, why);
    if (r < 0)
        return r;
    if (disk_image_parse_uuid(f->claim.buffer, f->uuid))
        load_record(f);
    return 0;
}

void disk_format_close(struct disk_format *f)
{
    disk_claim_close(&f->claim);
    disk_image_close(&f->image);
    f->is_checked = false;
}

int disk_format_check(struct disk_format *f, char why[VS_WHY_BYTES])
{
    const int r = blank_check(&f->claim, &f->image, why);

    f->is_checked = r == 0;
    return r;
}

static int make_image(struct disk_format *f, char *why)
{
    static const struct disk_image nothing = { 0 };
    VS_AUTO_FREE struct layout_extents *extents = malloc(sizeof(*extents));
    int r;

    if (extents == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    r = layout_make_image(&f->claim, &f->image, extents, why);
    for (unsigned i = 0; r == 0 && i < extents->count; i++)
        r = blank_check_range(&f->claim, &nothing, extents->all[i].start,
                              extents->all[i].start + extents->all[i].bytes, why);
    return r;
}

int disk_format_lay_out(struct disk_format *f, char why[VS_WHY_BYTES])
{
    int r = 0;

    VS_ASSERT(f->is_checked);
    if (f->image.count == 0)
        r = make_image(f, why);
    if (r == 0 && !disk_image_parse_uuid(f->image.blocks[0].data, f->uuid))
        r = vs_explain(-EIO, why, "mkfs.xfs has not created a superblock");
    f->is_checked = r == 0;
    return r;
}

/* ---- writing ---- */

static int write_block(struct disk_format *f, const struct image_block *block, char *why)
{
    struct disk_claim *c = &f->claim;
    const int len = disk_claim_read(c, block->offset, DISK_BLOCK_BYTES, why);

    if (len < 0)
        return len;
    /* O_EXCL does not keep out dd, or a second path to the same disk. */
    if (!disk_image_may_overwrite(&f->image, block->offset, c->buffer, (size_t)len))
        return vs_explain(-ENOTEMPTY, why, "not blank: another program has written to it");
    /* The whole check was of this medium. */
    if (disk_claim_check_identity(c, why) < 0)
        return -ESTALE;
    VS_ASSERT(f->is_checked);
    memcpy(c->buffer, block->data, (size_t)len);
    if (TEMP_FAILURE_RETRY(pwrite(c->fd, c->buffer, (size_t)len, (off_t)block->offset)) != len)
        return vs_explain(-EIO, why, "a write has failed: %s", strerror(errno));
    return 0;
}

static enum stage stage_of(const struct disk_image *image, const struct image_block *block)
{
    if (block->offset == IMAGE_PARTITION_START)
        return STAGE_SUPERBLOCK;
    if (disk_image_is_in_partition(image, block->offset))
        return STAGE_FILE_SYSTEM;
    return STAGE_PARTITION_TABLE;
}

static int write_stage(struct disk_format *f, enum stage stage, char *why)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < f->image.count; i++)
        if (stage_of(&f->image, &f->image.blocks[i]) == stage)
            r = write_block(f, &f->image.blocks[i], why);
    if (r == 0 && fsync(f->claim.fd) < 0)
        r = vs_explain(-EIO, why, "a write has failed: %s", strerror(errno));
    return r;
}

/* EBUSY means that the kernel has it, from the table of an interrupted format. */
static int announce_partition(const struct disk_format *f, char *why)
{
    struct blkpg_partition partition = { .start = (long long)IMAGE_PARTITION_START,
                                         .length = (long long)disk_image_partition_bytes(&f->image),
                                         .pno = 1 };
    struct blkpg_ioctl_arg request = { .op = BLKPG_ADD_PARTITION,
                                       .datalen = sizeof(partition),
                                       .data = &partition };

    if (ioctl(f->claim.fd, BLKPG, &request) == 0 || errno == EBUSY)
        return 0;
    return vs_explain(-EIO, why, "the kernel refuses its partition: %s", strerror(errno));
}

int disk_format_write(struct disk_format *f, char why[VS_WHY_BYTES])
{
    int r;

    VS_ASSERT(f->is_checked && f->image.count > 0);
    VS_ASSERT(f->image.disk_bytes == f->claim.bytes);
    r = save_record(f, why);
    for (enum stage stage = STAGE_SUPERBLOCK; r == 0 && stage < STAGE_COUNT; stage++)
        r = write_stage(f, stage, why);
    if (r == 0)
        r = announce_partition(f, why);
    if (r == 0)
        r = remove_record(f, why);
    return r;
}

int disk_format_write_erased(struct disk_format *f, char why[VS_WHY_BYTES])
{
    static const enum stage order[] = { STAGE_FILE_SYSTEM, STAGE_PARTITION_TABLE,
                                        STAGE_SUPERBLOCK };
    int r = 0;

    VS_ASSERT(f->image.count > 0 && f->image.disk_bytes == f->claim.bytes);
    if (!disk_image_parse_uuid(f->image.blocks[0].data, f->uuid))
        return vs_explain(-EIO, why, "mkfs.xfs has not created a superblock");
    f->is_checked = true; /* by its owner */
    for (unsigned i = 0; r == 0 && i < STAGE_COUNT; i++)
        r = write_stage(f, order[i], why);
    if (r == 0)
        r = announce_partition(f, why);
    return r;
}
