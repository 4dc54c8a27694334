/* Creates and reads one superblock file. A new file is allocated, gets its header, and is synced,
 * then its directory. Only then may a record go in, so that no record is ever in a file without a
 * name or a salt. */
#include "node/disk/file.h"

#include "common/base/err.h"
#include "node/store/frag_digest.h"

#include <stdlib.h>
#include <string.h>

int sb_replace_file(struct vs_io *io, const char *name, const char *tmp,
                    const uint8_t block[SB_BLOCK_BYTES], int copies)
{
    struct iovec one = { (void *)(uintptr_t)block, SB_BLOCK_BYTES }, iov[2] = { one, one };
    struct vs_file *f;
    int r;

    r = vs_io_unlink(io, tmp); /* A crash may have left this file. */
    if (r < 0 && r != -ENOENT)
        return r;
    r = vs_io_open(io, tmp, VS_IO_WRITE | VS_IO_CREATE, &f);
    if (r < 0)
        return r;
    r = vs_file_pwritev(f, iov, copies, 0);
    if (r == 0)
        r = vs_file_fdatasync(f);
    vs_file_close(f);
    if (r == 0)
        r = vs_io_rename(io, tmp, name);
    return r == 0 ? vs_io_sync_dir(io) : r;
}

static int write_headers(struct vs_file *f, const struct sb_super *super)
{
    uint8_t block[SB_BLOCK_BYTES];
    struct iovec iov[2] = { { block, sizeof(block) }, { block, sizeof(block) } };

    sb_super_encode(super, block);
    return vs_file_pwritev(f, iov, 2, 0);
}

int sb_file_create(struct vs_io *io, const struct sb_super *super, struct vs_file **ret)
{
    char name[SB_NAME_BYTES];
    struct vs_file *f;
    int r;

    sb_name(super->sb, name);
    r = vs_io_open(io, name, VS_IO_WRITE | VS_IO_CREATE, &f);
    if (r < 0)
        return r == -EMFILE || r == -ENFILE ? -EAGAIN : r;
    r = vs_file_allocate(f, 0, SB_RECORDS_OFFSET);
    if (r == -ENOSPC) {
        vs_file_close(f);
        r = vs_io_unlink(io, name);
        return r < 0 ? r : -ENOSPC;
    }
    if (r == 0)
        r = write_headers(f, super);
    if (r == 0)
        r = vs_file_fdatasync(f);
    if (r == 0)
        r = vs_io_sync_dir(io);
    if (r < 0) {
        vs_file_close(f);
        /* The space was allocated and the file exists, so neither a full disk nor a lack of memory
         * explains this error, and the caller must not take it for a harmless one. */
        return r == -ENOSPC || r == -ENOMEM ? -EIO : r;
    }
    *ret = f;
    return 0;
}

int sb_open_direct(struct vs_io *io, const char *name, struct vs_file **ret)
{
    int r = vs_io_open(io, name, VS_IO_READ | VS_IO_DIRECT, ret);

    return r == -EINVAL || r == -EOPNOTSUPP ? vs_io_open(io, name, VS_IO_READ, ret) : r;
}

int sb_file_read_super(struct vs_file *f, uint64_t id, struct sb_super *ret, unsigned *ret_bad)
{
    unsigned bad = 0;
    int error = -VS_ECORRUPT;

    for (unsigned copy = 0; copy < 2; copy++) {
        /* aligned, because the file may be open with VS_IO_DIRECT */
        alignas(SB_BLOCK_BYTES) uint8_t block[SB_BLOCK_BYTES];
        struct sb_super super;
        int r;

        r = vs_file_pread_full(f, block, sizeof(block), (uint64_t)copy * SB_BLOCK_BYTES);
        if (r == 0)
            r = sb_super_decode(block, &super);
        if (r == 0 && super.sb != id)
            r = -VS_ECORRUPT;
        if (r == -VS_ENEWER)
            return r;
        if (r == 0)
            *ret = super;
        else
            bad++;
        if (r < 0 && r != -VS_ECORRUPT)
            error = r;
    }
    *ret_bad = bad;
    return bad < 2 ? 0 : error;
}

int sb_file_write_super(struct vs_file *f, const struct sb_super *super)
{
    int r;

    r = write_headers(f, super);
    if (r < 0)
        return r;
    return vs_file_fdatasync(f);
}

int sb_record_check_at(const uint8_t block[SB_BLOCK_BYTES], uint64_t id, uint64_t salt,
                       uint64_t offset, struct sb_record *ret)
{
    int r;

    if (!sb_record_maybe(block))
        return -VS_ECORRUPT;
    r = sb_record_decode(block, salt, ret);
    if (r < 0)
        return r;
    return ret->sb == id && ret->offset == offset ? 0 : -VS_ECORRUPT;
}

int sb_file_read_record(struct vs_file *f, uint64_t id, uint64_t salt, uint64_t offset,
                        struct sb_record *ret)
{
    /* aligned, because the file may be open with VS_IO_DIRECT */
    alignas(SB_BLOCK_BYTES) uint8_t block[SB_BLOCK_BYTES];
    int r;

    r = vs_file_pread_full(f, block, sizeof(block), offset);
    if (r < 0)
        return r;
    return sb_record_check_at(block, id, salt, offset, ret);
}

int sb_file_read_payload(struct vs_file *f, const struct sb_record *rec, struct vs_buf *ret)
{
    uint32_t crc[FRAG_BLOCKS_MAX];
    size_t padded = sb_padded(rec->payload_bytes);
    struct vs_buf b = { 0 };
    unsigned blocks;
    int r;

    /* The buffer is aligned and holds whole blocks, because the file may be open with
     * VS_IO_DIRECT. */
    b.data = aligned_alloc(SB_BLOCK_BYTES, padded + SB_BLOCK_BYTES);
    if (b.data == NULL)
        return -ENOMEM;
    b.cap = padded + SB_BLOCK_BYTES;
    b.len = rec->payload_bytes;
    r = vs_file_pread_full(f, b.data, padded, rec->offset + SB_BLOCK_BYTES);
    if (r < 0)
        goto fail;
    blocks = frag_crc_table(b.data, b.len, crc);
    r = -VS_ECORRUPT;
    if (memcmp(crc, rec->crc, blocks * sizeof(crc[0])) != 0 ||
        !frag_digest_matches(rec->sha256, b.data, b.len))
        goto fail;
    *ret = b;
    return 0;

fail:
    vs_buf_close(&b);
    return r;
}
