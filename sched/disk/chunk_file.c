/* chunk_file: writes and checks the files of the disk cache. */
#include "sched/disk/chunk_file.h"
#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include <string.h>
#include <sys/stat.h>

static_assert(sizeof(struct chunk_file_head) == CHUNK_FILE_HEAD_BYTES, "the chunk begins there");

[[gnu::nonstring]] static const char magic[8] = "VSCACHE1";

static uint32_t head_crc(const struct chunk_file_head *h)
{
    struct chunk_file_head copy = *h;

    copy.crc = 0;
    return vs_crc32c(0, &copy, sizeof(copy));
}

static uint32_t block_bytes(uint32_t at, uint32_t end)
{
    return end - at < CHUNK_FILE_BLOCK_BYTES ? end - at : CHUNK_FILE_BLOCK_BYTES;
}

int chunk_file_write(struct vs_io *io, const char *name, const struct vs_id *chunk,
                     const void *bytes, uint32_t chunk_bytes, int64_t used_s)
{
    struct chunk_file_head h = { .chunk_bytes = chunk_bytes, .chunk = *chunk };
    const struct iovec iov[] = { { &h, sizeof(h) }, { (void *)bytes, chunk_bytes } };
    struct vs_file *f;
    int r;

    if (chunk_bytes > CHUNK_FILE_BLOCKS_MAX * CHUNK_FILE_BLOCK_BYTES)
        return -EFBIG;
    memcpy(h.magic, magic, sizeof(magic));
    for (uint32_t at = 0; at < chunk_bytes; at += CHUNK_FILE_BLOCK_BYTES)
        h.block_crc[at / CHUNK_FILE_BLOCK_BYTES] =
            vs_crc32c(0, (const uint8_t *)bytes + at, block_bytes(at, chunk_bytes));
    h.crc = head_crc(&h);
    r = vs_io_open(io, name, VS_IO_WRITE | VS_IO_CREATE, &f);
    if (r < 0)
        return r;
    r = vs_file_pwritev(f, iov, 2, 0);
    chunk_file_set_used(f, used_s);
    vs_file_drop_cache(f, 0, sizeof(h) + chunk_bytes); /* memory has the chunk already */
    vs_file_close(f);
    return r;
}

int chunk_file_read(struct vs_file *f, const struct vs_id *chunk, uint32_t chunk_bytes,
                    uint32_t from, uint32_t to, uint8_t *dst)
{
    struct chunk_file_head h;
    int r = vs_file_pread_full(f, &h, sizeof(h), 0);

    VS_ASSERT(from % CHUNK_FILE_BLOCK_BYTES == 0 && from < to && to <= chunk_bytes);
    VS_ASSERT(to % CHUNK_FILE_BLOCK_BYTES == 0 || to == chunk_bytes);
    if (r < 0)
        return r;
    if (memcmp(h.magic, magic, sizeof(magic)) != 0 || h.crc != head_crc(&h) ||
        vs_id_cmp(&h.chunk, chunk) != 0 || h.chunk_bytes != chunk_bytes ||
        chunk_bytes > CHUNK_FILE_BLOCKS_MAX * CHUNK_FILE_BLOCK_BYTES)
        return -VS_ECORRUPT;
    r = vs_file_pread_full(f, dst, to - from, CHUNK_FILE_HEAD_BYTES + (uint64_t)from);
    for (uint32_t at = from; at < to && r == 0; at += CHUNK_FILE_BLOCK_BYTES)
        if (vs_crc32c(0, dst + (at - from), block_bytes(at, to)) !=
            h.block_crc[at / CHUNK_FILE_BLOCK_BYTES])
            r = -VS_ECORRUPT;
    return r;
}

void chunk_file_set_used(struct vs_file *f, int64_t used_s)
{
    const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = used_s } };
    int fd = vs_file_fd(f);

    if (fd >= 0)
        (void)futimens(fd, times);
}

int64_t chunk_file_used(struct vs_file *f)
{
    int fd = vs_file_fd(f);
    struct stat st;

    return fd >= 0 && fstat(fd, &st) == 0 ? (int64_t)st.st_mtim.tv_sec : 0;
}
