/* fingerprint: see the header. */
#include "fs/mount/trash/keeper/fingerprint.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/base/crc_join.h"
#include "common/base/err.h"
#include "fs/mount/read/checksums.h"
#include "fs/mount/read/content.h"
#include "meta/names/read_section.h"
#include <stdlib.h>
#include <string.h>

static int add_part_of_chunk(struct vsfs *fs, struct content *c, uint64_t offset,
                             struct fingerprint *print)
{
    const size_t len = print->size - offset;
    VS_AUTO_FREE uint8_t *bytes = NULL;
    unsigned section;
    int64_t got;

    VS_ASSERT(len > 0 && len <= MF_CHUNK_BYTES_MAX);
    bytes = malloc(len);
    if (bytes == NULL)
        return -ENOMEM;
    section = read_section_enter();
    got = content_read_wait(c, fs->reader, offset, bytes, len);
    read_section_leave(section);
    if (got != (int64_t)len)
        return -EIO;
    print->crc = vs_crc32c(print->crc, bytes, len);
    return 0;
}

static int add_chunks(struct vsfs *fs, struct content *c, struct fingerprint *print)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    size_t count = 0, whole = 0;
    int r = content_chunks_wait(c, &chunks, &count);

    if (r < 0)
        return r;
    while (whole < count && chunks[whole].offset + chunks[whole].bytes <= print->size)
        whole++;
    r = checksum_of_chunks(fs->key, chunks, whole, &print->crc);
    if (r == 0 && c->size == print->size)
        r = checksum_of_file(fs->key, &c->head, print->sha256);
    if (r < 0)
        return r;
    print->has_sha = r == 1;
    if (whole < count && vs_id_is_zero(&chunks[whole].id))
        print->crc = vs_crc32c_zeros(print->crc, print->size - chunks[whole].offset);
    else if (whole < count && chunks[whole].offset < print->size)
        return add_part_of_chunk(fs, c, chunks[whole].offset, print);
    return 0;
}

int fingerprint_load(struct vsfs *fs, uint64_t ino, uint64_t size, struct fingerprint *ret)
{
    struct fingerprint print = { .size = size };
    struct content *c = NULL;
    struct ns_attr attr;
    int r = content_load_wait(fs->meta, ino, &c, &attr);

    if (r < 0)
        return r;
    if (c->size < size || c->kind == NS_CONTENT_NONE) {
        r = -ESTALE;
    } else if (c->kind == NS_CONTENT_CHUNKS) {
        r = add_chunks(fs, c, &print);
    } else {
        print.crc = vs_crc32c(0, c->inline_bytes, size);
        print.has_sha = true;
        vs_sha256(c->inline_bytes, size, print.sha256);
    }
    content_put(c);
    if (r == 0)
        *ret = print;
    return r;
}

bool fingerprint_matches(const struct fingerprint *a, const struct fingerprint *b)
{
    if (a->size != b->size || a->crc != b->crc)
        return false;
    return !a->has_sha || !b->has_sha || memcmp(a->sha256, b->sha256, sizeof(a->sha256)) == 0;
}
