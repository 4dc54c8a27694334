/* Payloads of TOMB and SEAL records: encode and decode.
 *
 * Happy path: a TOMB is a row of entries; a SEAL is a head, a row of entries, zeros up to a whole
 * block, and a trailer by which it is found from the end of its file.
 * Failure modes: payloads are checked against their record's checksums before they come here;
 * lengths and numbers are still checked again. Pure. */
#include "node/disk/format.h"

#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "node/disk/block.h"

#include <string.h>

#define TOMB_BYTES_MAX     ((size_t)SB_TOMB_ENTRIES_MAX * SB_TOMB_ENTRY_BYTES)
#define SEAL_HEAD_BYTES    16
#define SEAL_TRAILER_BYTES 24
#define SEAL_BYTES_MAX     sb_seal_bytes(SB_SEAL_ENTRIES_MAX)

static_assert(SEAL_HEAD_BYTES + SB_SEAL_ENTRIES_MAX * SB_SEAL_ENTRY_BYTES + 2 * SB_BLOCK_BYTES <
                  FRAG_BYTES_MAX,
              "the largest SEAL is a record like any other");

static const char trailer_magic[4] = { 'V', 'S', 'S', 'E' };

static void key_fields(struct vs_fields *f, struct frag_key *key)
{
    vs_field_bytes(f, key->chunk.b, VS_ID_BYTES);
    vs_field_u32(f, &key->generation);
    vs_field_u8(f, &key->fragment);
}

static bool place_ok(uint64_t sb, uint64_t offset)
{
    return sb >= 1 && sb <= SB_ID_MAX && offset % SB_BLOCK_BYTES == 0 &&
           offset >= SB_RECORDS_OFFSET && offset / SB_BLOCK_BYTES <= UINT32_MAX;
}

/* ---- entries of a TOMB record ---- */

static void tomb_fields(struct vs_fields *f, void *s)
{
    struct sb_tomb *t = s;

    key_fields(f, &t->key);
    vs_field_zeros(f, 3);
    vs_field_u64(f, &t->sb);
    vs_field_u64(f, &t->offset);
    vs_field_u64(f, &t->birth);
}

int sb_tomb_append(struct vs_buf *payload, const struct sb_tomb *t)
{
    struct vs_wr w = vs_wr_init(payload, TOMB_BYTES_MAX);

    return vs_fields_write(&w, tomb_fields, t);
}

int sb_tomb_count(size_t payload_bytes)
{
    if (payload_bytes % SB_TOMB_ENTRY_BYTES != 0 || payload_bytes > TOMB_BYTES_MAX)
        return -VS_ECORRUPT;
    return (int)(payload_bytes / SB_TOMB_ENTRY_BYTES);
}

int sb_tomb_decode(const uint8_t *payload, unsigned i, struct sb_tomb *ret)
{
    struct vs_rd r = vs_rd_init(payload + (size_t)i * SB_TOMB_ENTRY_BYTES, SB_TOMB_ENTRY_BYTES);
    struct sb_tomb t;

    if (vs_fields_read(&r, tomb_fields, &t) < 0 || !place_ok(t.sb, t.offset) ||
        t.birth > SB_SEQ_MAX)
        return -VS_ECORRUPT;
    *ret = t;
    return 0;
}

/* ---- entries of a SEAL record ---- */

int sb_seal_begin(struct vs_buf *payload, const struct sb_seal_head *head)
{
    struct vs_wr w = vs_wr_init(payload, SEAL_BYTES_MAX);

    VS_ASSERT(payload->len == 0);
    vs_wr_u32(&w, head->count);
    vs_wr_u32(&w, 0);
    vs_wr_u64(&w, head->data_bytes);
    return w.err;
}

static void entry_fields(struct vs_fields *f, void *s)
{
    struct sb_seal_entry *e = s;

    key_fields(f, &e->key);
    vs_field_u8(f, &e->type);
    vs_field_zeros(f, 2);
    vs_field_u32(f, &e->offset_block);
    vs_field_u32(f, &e->payload_bytes);
    vs_field_u32(f, &e->hdr_crc);
    vs_field_zeros(f, 4);
    vs_field_u64(f, &e->seq);
    vs_field_u64(f, &e->birth);
}

int sb_seal_append(struct vs_buf *payload, const struct sb_seal_entry *e)
{
    struct vs_wr w = vs_wr_init(payload, SEAL_BYTES_MAX);

    return vs_fields_write(&w, entry_fields, e);
}

int sb_seal_end(struct vs_buf *payload, uint64_t seal_offset)
{
    static const uint8_t zeros[SB_BLOCK_BYTES];
    struct vs_wr w = vs_wr_init(payload, SEAL_BYTES_MAX);
    size_t begin;

    vs_wr_bytes(&w, zeros,
                (SB_BLOCK_BYTES - (payload->len + SEAL_TRAILER_BYTES) % SB_BLOCK_BYTES) %
                    SB_BLOCK_BYTES);
    begin = payload->len;
    vs_wr_bytes(&w, trailer_magic, sizeof(trailer_magic));
    vs_wr_u16(&w, SB_FORMAT_VERSION);
    vs_wr_u16(&w, 0);
    vs_wr_u64(&w, seal_offset);
    vs_wr_u32(&w, 0);
    if (w.err == 0)
        vs_wr_u32(&w, vs_crc32c(0, payload->data + begin, SEAL_TRAILER_BYTES - 4));
    return w.err;
}

int sb_seal_decode_head(const uint8_t *payload, size_t bytes, struct sb_seal_head *ret)
{
    struct vs_rd r = vs_rd_init(payload, bytes);
    struct sb_seal_head h;
    uint32_t zero;

    h.count = vs_rd_u32(&r);
    zero = vs_rd_u32(&r);
    h.data_bytes = vs_rd_u64(&r);
    if (r.err < 0 || zero != 0 || h.count > SB_SEAL_ENTRIES_MAX || bytes != sb_seal_bytes(h.count))
        return -VS_ECORRUPT;
    *ret = h;
    return 0;
}

int sb_seal_decode(const uint8_t *payload, uint32_t i, struct sb_seal_entry *ret)
{
    struct vs_rd r = vs_rd_init(payload + SEAL_HEAD_BYTES + (size_t)i * SB_SEAL_ENTRY_BYTES,
                                SB_SEAL_ENTRY_BYTES);
    struct sb_seal_entry e;

    if (vs_fields_read(&r, entry_fields, &e) < 0 || (e.type != SB_DATA && e.type != SB_TOMB) ||
        e.payload_bytes > FRAG_BYTES_MAX || e.seq > SB_SEQ_MAX || e.birth > SB_SEQ_MAX ||
        !place_ok(1, (uint64_t)e.offset_block * SB_BLOCK_BYTES))
        return -VS_ECORRUPT;
    *ret = e;
    return 0;
}

int sb_seal_trailer(const uint8_t last_block[SB_BLOCK_BYTES], uint64_t *ret_offset)
{
    const uint8_t *trailer = last_block + SB_BLOCK_BYTES - SEAL_TRAILER_BYTES;
    struct vs_rd r = vs_rd_init(trailer + 6, SEAL_TRAILER_BYTES - 6);
    uint16_t zero;
    uint64_t offset;

    if (memcmp(trailer, trailer_magic, sizeof(trailer_magic)) != 0)
        return -VS_ECORRUPT;
    zero = vs_rd_u16(&r);
    offset = vs_rd_u64(&r);
    if (zero != 0 || vs_rd_u32(&r) != 0 ||
        vs_rd_u32(&r) != vs_crc32c(0, trailer, SEAL_TRAILER_BYTES - 4) || !place_ok(1, offset))
        return -VS_ECORRUPT;
    *ret_offset = offset;
    return 0;
}
