/* Encodes and decodes the head and the segments of a manifest.
 *
 * Happy path: one function per object checks that it is valid. Encoders refuse an invalid object;
 * decoders call the function last, so that a decoded object can be used without further checks.
 * Failure modes: bytes of a newer format, incomplete bytes, an invalid object.
 *
 * Little-endian; docs/FORMAT.md, "Manifest". */
#include "meta/model/manifest.h"

#include "common/base/assert.h"
#include "meta/model/fields.h"
#include "meta/model/place_value.h"

#include <stdlib.h>
#include <string.h>

#define MF_FORMAT      1
#define MF_FORMAT_2    2     /* format of a segment that has encrypted chunks */
#define MF_ENCRYPTED   0x80u /* added to `cut` in that format */
#define MF_FORMAT_3    3     /* format of a segment that has a masked CRC */
#define MF_CRC_KEYED   0x40u /* added to `cut` in that format */
#define MF_HAS_SHA     1u
#define MF_SHA_KEYED   2u
#define MF_REF_BYTES   (VS_ID_BYTES + 12)
#define MF_CHUNK_CODED (VS_ID_BYTES + 16)
#define MF_SIZE_MAX    ((uint64_t)INT64_MAX)

void mf_root_add(struct vs_sha *root, const struct mf_chunk *chunk)
{
    uint8_t bytes[20 + VS_ID_BYTES];
    uint32_t crc = vs_id_is_zero(&chunk->id) ? 0 : chunk->crc;

    for (unsigned i = 0; i < 8; i++) {
        bytes[i] = (uint8_t)(chunk->offset >> 8 * i);
        bytes[8 + i] = (uint8_t)(chunk->bytes >> 8 * i);
    }
    for (unsigned i = 0; i < 4; i++)
        bytes[16 + i] = (uint8_t)(crc >> 8 * i);
    memcpy(bytes + 20, chunk->id.b, VS_ID_BYTES);
    vs_sha_update(root, bytes, sizeof(bytes));
}

/* ---- the head ---- */

static bool mf_head_ok(const struct mf_head *h)
{
    uint64_t chunks = 0;

    if (h->size > MF_SIZE_MAX || h->segment_count > MF_SEGMENTS_MAX)
        return false;
    if ((h->size == 0) != (h->segment_count == 0) || h->hole_count > h->chunk_count)
        return false;
    if ((uint64_t)h->cuts_at_keyframe + h->cuts_by_size != h->cuts_interior)
        return false;
    for (uint32_t i = 0; i < h->segment_count; i++) {
        const struct mf_segment_ref *s = &h->segments[i];

        if (vs_id_type(&s->id) != VS_ID_SEGMENT || s->count < 1 || s->count > MF_SEGMENT_CHUNKS)
            return false;
        if (i == 0 ? s->offset != 0 : s->offset <= h->segments[i - 1].offset)
            return false;
        if (s->offset >= h->size)
            return false;
        chunks += s->count;
    }
    return chunks == h->chunk_count;
}

/* All fields but the segments. */
static void head_fields(struct vs_fields *f, void *head)
{
    struct mf_head *h = head;

    vs_field_u64(f, &h->size);
    vs_field_u64(f, &h->chunk_count);
    vs_field_u64(f, &h->hole_count);
    if (h->has_sha)
        vs_field_bytes(f, h->sha256, VS_SHA256_BYTES);
    vs_field_bytes(f, h->root, VS_SHA256_BYTES);
    vs_field_u32(f, &h->cuts_interior);
    vs_field_u32(f, &h->cuts_at_keyframe);
    vs_field_u32(f, &h->cuts_by_size);
    vs_field_u32(f, &h->segment_count);
}

static void segment_ref_fields(struct vs_fields *f, void *ref)
{
    struct mf_segment_ref *s = ref;

    field_id(f, &s->id);
    vs_field_u64(f, &s->offset);
    vs_field_u32(f, &s->count);
}

int mf_head_encode(const struct mf_head *head, struct vs_buf *ret)
{
    const uint8_t sha_flags = MF_HAS_SHA | (head->is_sha_keyed ? MF_SHA_KEYED : 0);
    struct vs_wr w = vs_wr_init(ret, SIZE_MAX);

    if (!mf_head_ok(head))
        return -EINVAL;
    vs_wr_u8(&w, MF_FORMAT);
    vs_wr_u8(&w, head->has_sha ? sha_flags : 0);
    (void)vs_fields_write(&w, head_fields, head);
    for (uint32_t i = 0; i < head->segment_count; i++)
        (void)vs_fields_write(&w, segment_ref_fields, &head->segments[i]);
    return w.err;
}

static int mf_head_decode_segments(struct vs_rd *r, struct mf_head *h)
{
    if (r->err < 0 || vs_rd_left(r) / MF_REF_BYTES != h->segment_count ||
        vs_rd_left(r) % MF_REF_BYTES != 0 || h->segment_count > MF_SEGMENTS_MAX)
        return -VS_ECORRUPT;
    if (h->segment_count == 0)
        return 0;
    h->segments = calloc(h->segment_count, sizeof(*h->segments));
    if (h->segments == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < h->segment_count; i++)
        (void)vs_fields_read(r, segment_ref_fields, &h->segments[i]);
    return vs_rd_done(r);
}

int mf_head_decode(const void *bytes, size_t len, struct mf_head *ret)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    struct mf_head h = { 0 };
    int err = format_read(&r, MF_FORMAT);
    uint8_t flags;

    if (err < 0)
        return err;
    flags = vs_rd_u8(&r);
    if ((flags & ~(MF_HAS_SHA | MF_SHA_KEYED)) != 0 || flags == MF_SHA_KEYED)
        return -VS_ECORRUPT;
    h.has_sha = (flags & MF_HAS_SHA) != 0;
    h.is_sha_keyed = (flags & MF_SHA_KEYED) != 0;
    (void)vs_fields_read(&r, head_fields, &h);
    err = mf_head_decode_segments(&r, &h);
    if (err == 0 && !mf_head_ok(&h))
        err = -VS_ECORRUPT;
    if (err < 0) {
        mf_head_close(&h);
        return err;
    }
    *ret = h;
    return 0;
}

void mf_head_close(struct mf_head *head)
{
    free(head->segments);
    *head = (struct mf_head){ 0 };
}

int mf_head_find(const struct mf_head *head, uint64_t offset)
{
    uint32_t low = 0, high = head->segment_count;

    if (offset >= head->size || high == 0)
        return -ENOENT;
    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;

        if (head->segments[middle].offset <= offset)
            low = middle;
        else
            high = middle;
    }
    return (int)low;
}

/* ---- segments ---- */

bool mf_chunk_ok(const struct mf_chunk *c)
{
    if (c->bytes == 0 || c->bytes > MF_SIZE_MAX - c->offset || c->cut > MF_CUT_EXEMPT)
        return false;
    if (c->is_crc_keyed && !c->encrypted)
        return false;
    if (vs_id_is_zero(&c->id))
        return !c->encrypted;
    return vs_id_type(&c->id) == VS_ID_CHUNK && c->bytes <= MF_CHUNK_BYTES_MAX &&
           vs_redundancy_check(&c->red) == 0;
}

static bool mf_segment_ok(const struct mf_chunk *chunks, uint32_t count)
{
    if (count < 1 || count > MF_SEGMENT_CHUNKS || chunks[0].offset > MF_SIZE_MAX)
        return false;
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0 && chunks[i].offset != chunks[i - 1].offset + chunks[i - 1].bytes)
            return false;
        if (!mf_chunk_ok(&chunks[i]))
            return false;
    }
    return true;
}

/* All fields but the offset, which follows from the lengths of the chunks before. */
void mf_chunk_fields(struct vs_fields *f, void *chunk)
{
    struct mf_chunk *c = chunk;
    uint8_t cut = c->cut | (c->encrypted ? MF_ENCRYPTED : 0) | (c->is_crc_keyed ? MF_CRC_KEYED : 0);

    field_id(f, &c->id);
    vs_field_u64(f, &c->bytes);
    vs_field_u32(f, &c->crc);
    vs_field_u8(f, &cut);
    vs_field_u8(f, &c->red.kind);
    vs_field_u8(f, &c->red.k);
    vs_field_u8(f, &c->red.m);
    if (f->w != NULL)
        return;
    c->cut = cut & (uint8_t) ~(MF_ENCRYPTED | MF_CRC_KEYED);
    c->is_crc_keyed = (cut & MF_CRC_KEYED) != 0;
    c->encrypted = (cut & MF_ENCRYPTED) != 0;
}

/* Return the lowest format that can express a segment, so that it has only one encoding. */
static uint8_t segment_format(const struct mf_chunk *chunks, uint32_t count)
{
    uint8_t format = MF_FORMAT;

    for (uint32_t i = 0; i < count; i++) {
        if (chunks[i].is_crc_keyed)
            return MF_FORMAT_3;
        if (chunks[i].encrypted)
            format = MF_FORMAT_2;
    }
    return format;
}

int mf_segment_encode(const struct mf_chunk *chunks, uint32_t count, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, SIZE_MAX);

    if (!mf_segment_ok(chunks, count))
        return -EINVAL;
    vs_wr_u8(&w, PLACE_SEGMENT);
    vs_wr_u8(&w, segment_format(chunks, count));
    vs_wr_u16(&w, (uint16_t)count);
    vs_wr_u64(&w, chunks[0].offset);
    for (uint32_t i = 0; i < count; i++) {
        const struct mf_chunk *c = &chunks[i], hole = { .bytes = c->bytes, .cut = c->cut };

        (void)vs_fields_write(&w, mf_chunk_fields, vs_id_is_zero(&c->id) ? &hole : c);
    }
    return w.err;
}

int mf_segment_decode(const void *bytes, size_t len, struct mf_chunk *chunks)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    uint64_t offset;
    uint8_t state, format;
    uint16_t count;

    state = vs_rd_u8(&r);
    format = vs_rd_u8(&r);
    if (r.err < 0 || format == 0)
        return -VS_ECORRUPT;
    if (state == PLACE_TOMB)
        return -ENOENT;
    if (state != PLACE_SEGMENT)
        return -VS_ECORRUPT;
    if (format > MF_FORMAT_3)
        return -VS_ENEWER;
    count = vs_rd_u16(&r);
    offset = vs_rd_u64(&r);
    if (r.err < 0 || count > MF_SEGMENT_CHUNKS || vs_rd_left(&r) != count * (size_t)MF_CHUNK_CODED)
        return -VS_ECORRUPT;
    for (uint16_t i = 0; i < count; i++) {
        struct mf_chunk *c = &chunks[i];

        *c = (struct mf_chunk){ .offset = offset };
        (void)vs_fields_read(&r, mf_chunk_fields, c);
        offset += c->bytes; /* This can overflow only for a segment that mf_segment_ok() refuses. */
        if (vs_id_is_zero(&c->id) && (c->crc | c->red.kind | c->red.k | c->red.m) != 0)
            return -VS_ECORRUPT;
    }
    VS_ASSERT(vs_rd_done(&r) == 0);
    return mf_segment_ok(chunks, count) && segment_format(chunks, count) == format ? count
                                                                                   : -VS_ECORRUPT;
}

bool mf_segment_fits(const struct mf_head *h, uint32_t index, const struct mf_chunk *chunks,
                     uint32_t count)
{
    const struct mf_segment_ref *ref = &h->segments[index];
    const uint64_t end = index + 1 < h->segment_count ? ref[1].offset : h->size;

    return count == ref->count && chunks[0].offset == ref->offset &&
           chunks[count - 1].offset + chunks[count - 1].bytes == end;
}

int mf_segment_find(const struct mf_chunk *chunks, uint32_t count, uint64_t offset)
{
    uint32_t low = 0, high = count;

    if (count == 0 || offset < chunks[0].offset ||
        offset >= chunks[count - 1].offset + chunks[count - 1].bytes)
        return -ENOENT;
    while (high - low > 1) {
        uint32_t middle = low + (high - low) / 2;

        if (chunks[middle].offset <= offset)
            low = middle;
        else
            high = middle;
    }
    return (int)low;
}
