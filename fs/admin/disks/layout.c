/* layout: one GPT partition with XFS, which offers 19.9 TB of 20, where ext4 offers 18.9. */
#include "fs/admin/disks/layout.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "fs/admin/host/program.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#define TEXT_BYTES             96
#define LOG_BYTES              (128 * DISK_MIB) /* as given to mkfs.xfs */
#define MKFS_ARGUMENTS_MAX     24
#define GPT_ENTRIES_SECTOR     2
#define GPT_ENTRY_RANGE_OFFSET 32 /* its first and last sector: UEFI 2.10, section 5.3.3 */

int layout_check_programs(char why[VS_WHY_BYTES])
{
    if (program_exists("mkfs.xfs") && program_exists("fdisk"))
        return 0;
    return vs_explain(-ENOENT, why, "a program is missing; run: apt install fdisk xfsprogs");
}

/* Returns a descriptor. A child reaches the file by `ret_path`. */
static int create_sparse_file(uint64_t bytes, char ret_path[TEXT_BYTES], char *why)
{
    const int fd = memfd_create("image", MFD_CLOEXEC);

    if (fd >= 0 && ftruncate(fd, (off_t)bytes) == 0) {
        snprintf(ret_path, TEXT_BYTES, "/proc/%d/fd/%d", (int)getpid(), fd);
        return fd;
    }
    vs_why_printf(why, "cannot create a file in memory: %s", strerror(errno));
    if (fd >= 0)
        close(fd);
    return -ENOMEM;
}

static int add_extent(int fd, off_t start, off_t end, uint64_t base, struct disk_image *image)
{
    int r = 0;

    for (off_t at = start; r == 0 && at < end; at += DISK_BLOCK_BYTES) {
        uint8_t block[DISK_BLOCK_BYTES] = { 0 }; /* The last one of a disk may be short. */

        if (pread(fd, block, sizeof(block), at) <= 0)
            return -EIO;
        r = disk_image_add(image, base + (uint64_t)at, block);
    }
    return r;
}

/* Add what was written to a file that stands for the disk from `base` on. */
static int add_file(int fd, uint64_t base, struct disk_image *image, struct layout_extents *extents,
                    char *why)
{
    for (off_t end = 0;;) {
        const off_t start = lseek(fd, end, SEEK_DATA);
        int r = -EIO;

        if (start < 0 && errno == ENXIO)
            return 0;
        end = lseek(fd, start, SEEK_HOLE);
        if (start >= 0 && end > start && extents->count < LAYOUT_EXTENTS_MAX)
            r = add_extent(fd, start, end, base, image);
        if (r < 0)
            return vs_explain(r, why, "cannot lay out its file system: %s", vs_err_text(r));
        extents->all[extents->count].start = base + (uint64_t)start;
        extents->all[extents->count++].bytes = (uint64_t)(end - start);
    }
}

/* The defaults of mkfs.xfs change with its version. These are the features of xfsprogs 5.15: later
 * ones do not mount on Linux 5.15, and the reverse mapping reserves 1.2 % of the disk. */
static int run_mkfs(const char *path, char *why)
{
    /* A version that does not know one of these has no such feature. */
    static const char *const newer_features[][2] = {
        { "-i", "nrext64=0" }, { "-i", "exchange=0" }, { "-n", "parent=0" }, { "-m", "metadir=0" }
    };
    /* The default log of a large disk has 2 GiB. */
    const char *argv[MKFS_ARGUMENTS_MAX] = {
        "mkfs.xfs", "-q",        "-L", DISK_FS_LABEL,
        "-s",       "size=4096", "-l", "size=128m",
        "-i",       "sparse=1",  "-m", "crc=1,finobt=1,inobtcount=1,bigtime=1,reflink=1,rmapbt=0"
    };
    size_t count = 0;

    while (argv[count] != NULL)
        count++;
    for (size_t n = 0; n < sizeof(newer_features) / sizeof(newer_features[0]); n++) {
        const char *const *option = newer_features[n];

        if (program_run(PROGRAM_ARGV("mkfs.xfs", "-N", option[0], option[1], path), NULL, NULL,
                        why) < 0)
            continue;
        argv[count++] = option[0];
        argv[count++] = option[1];
    }
    argv[count++] = path;
    VS_ASSERT(count < MKFS_ARGUMENTS_MAX);
    return program_run(argv, NULL, NULL, why);
}

static int add_file_system(struct disk_image *image, struct layout_extents *extents, char *why)
{
    char path[TEXT_BYTES];
    VS_AUTO_FD int fd = create_sparse_file(disk_image_partition_bytes(image), path, why);
    int r = fd;

    if (r >= 0)
        r = run_mkfs(path, why);
    if (r == 0)
        r = add_file(fd, IMAGE_PARTITION_START, image, extents, why);
    return r;
}

/* fdisk succeeds even if it has rejected an answer. */
static bool has_partition(int fd, unsigned sector_bytes, uint64_t first, uint64_t last)
{
    const off_t offset = (off_t)GPT_ENTRIES_SECTOR * sector_bytes + GPT_ENTRY_RANGE_OFFSET;
    uint8_t range[2 * sizeof(uint64_t)];
    struct vs_rd rd;

    if (pread(fd, range, sizeof(range), offset) != (ssize_t)sizeof(range))
        return false;
    rd = vs_rd_init(range, sizeof(range));
    if (vs_rd_u64(&rd) != first)
        return false;
    return vs_rd_u64(&rd) == last;
}

/* sfdisk cannot be given a sector size before util-linux 2.41. */
static int add_partition_table(const struct disk_claim *c, struct disk_image *image,
                               struct layout_extents *extents, char *why)
{
    const uint64_t first = IMAGE_PARTITION_START / c->sector_bytes;
    const uint64_t last = first + disk_image_partition_bytes(image) / c->sector_bytes - 1;
    char path[TEXT_BYTES], sector_bytes[TEXT_BYTES], answers[TEXT_BYTES];
    VS_AUTO_FD int fd = create_sparse_file(c->bytes, path, why);
    int r = fd;

    snprintf(sector_bytes, sizeof(sector_bytes), "%u", c->sector_bytes);
    snprintf(answers, sizeof(answers), "g\nn\n1\n%" PRIu64 "\n%" PRIu64 "\nw\n", first, last);
    if (r >= 0)
        r = program_run(PROGRAM_ARGV("fdisk", "-b", sector_bytes, path), answers, NULL, why);
    if (r < 0)
        return r;
    if (!has_partition(fd, c->sector_bytes, first, last))
        return vs_explain(-EIO, why, "fdisk has not created the expected partition");
    return add_file(fd, 0, image, extents, why);
}

int layout_make_image(const struct disk_claim *c, struct disk_image *ret,
                      struct layout_extents *ret_extents, char why[VS_WHY_BYTES])
{
    int r;

    *ret = (struct disk_image){ .disk_bytes = c->bytes, .sector_bytes = c->sector_bytes };
    ret_extents->count = 0;
    r = add_file_system(ret, ret_extents, why);
    if (r == 0)
        r = add_partition_table(c, ret, ret_extents, why);
    return r;
}

bool layout_covers_log(const struct layout_extents *extents)
{
    for (unsigned i = 0; i < extents->count; i++)
        if (extents->all[i].bytes >= LOG_BYTES)
            return true;
    return false;
}
