/* claim: opens and reads a block device. */
#include "fs/admin/disks/claim.h"
#include "common/base/assert.h"
#include "common/os/dir.h"
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define LOCK_WAIT_MS 30000 /* udev holds the lock while it probes a disk that spins up. */

int disk_claim_check_identity(const struct disk_claim *c, char why[VS_WHY_BYTES])
{
    uint64_t sequence = 0;

    if (ioctl(c->fd, BLKGETDISKSEQ, &sequence) < 0)
        return vs_explain(-ENOTSUP, why, "cannot be identified; that needs Linux 5.15");
    if (sequence != c->sequence)
        return vs_explain(-ESTALE, why, "disconnected since it was listed");
    return 0;
}

static int read_geometry(struct disk_claim *c, char *why)
{
    int sector_bytes = 0;

    if (ioctl(c->fd, BLKGETSIZE64, &c->bytes) < 0 || ioctl(c->fd, BLKSSZGET, &sector_bytes) < 0)
        return vs_explain(-EIO, why, "unreadable: %s", strerror(errno));
    c->sector_bytes = (unsigned)sector_bytes;
    if (c->bytes < DISK_BYTES_MIN)
        return vs_explain(-ENOSPC, why, "smaller than 1 GiB");
    if (c->sector_bytes < DISK_SECTOR_BYTES || DISK_BLOCK_BYTES % c->sector_bytes != 0)
        return vs_explain(-ENOTSUP, why, "unsupported: sectors of %d bytes", sector_bytes);
    return 0;
}

int disk_claim_open(struct disk_claim *c, const char *device, uint64_t sequence, bool is_writable,
                    char why[VS_WHY_BYTES])
{
    const int access_mode = is_writable ? O_RDWR : O_RDONLY;
    int r;

    *c = (struct disk_claim){ .sequence = sequence };
    c->fd = open(device, access_mode | O_EXCL | O_DIRECT | O_CLOEXEC);
    if (c->fd < 0 && errno == EBUSY)
        return vs_explain(-EBUSY, why, "in use");
    if (c->fd < 0)
        return vs_explain(-EIO, why, "cannot be opened: %s", strerror(errno));
    r = disk_claim_check_identity(c, why);
    if (r == 0 && is_writable && vs_dir_lock(c->fd, LOCK_WAIT_MS) < 0)
        r = vs_explain(-EBUSY, why, "in use: locked by another program");
    if (r == 0)
        r = read_geometry(c, why);
    if (r == 0)
        c->buffer = aligned_alloc(DISK_BLOCK_BYTES, DISK_MIB);
    if (r == 0 && c->buffer == NULL)
        r = vs_explain(-ENOMEM, why, "out of memory");
    if (r < 0)
        close(c->fd);
    return r;
}

void disk_claim_close(struct disk_claim *c)
{
    if (c->buffer != NULL)
        close(c->fd);
    free(c->buffer);
    c->buffer = NULL;
}

int disk_claim_read(struct disk_claim *c, uint64_t offset, uint64_t len, char why[VS_WHY_BYTES])
{
    VS_ASSERT(offset % DISK_BLOCK_BYTES == 0 && offset < c->bytes);
    VS_ASSERT(len % DISK_BLOCK_BYTES == 0 && len <= DISK_MIB);
    if (len > c->bytes - offset)
        len = c->bytes - offset;
    /* A bridge that reports success without a transfer must not leave the last read's zeros. */
    for (uint64_t at = 0; at < len; at += DISK_SECTOR_BYTES)
        c->buffer[at] = UINT8_MAX;
    if (TEMP_FAILURE_RETRY(pread(c->fd, c->buffer, len, (off_t)offset)) != (ssize_t)len)
        return vs_explain(-EIO, why, "unreadable at %" PRIu64 " MiB", offset / DISK_MIB);
    return (int)len;
}
