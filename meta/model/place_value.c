/* Encodes and decodes the value of a chunk's register.
 *
 * Happy path: state and format come first, then the fields of both states, then the fragments of a
 * LIVE value. Failure modes: bytes of a newer format, incomplete bytes, an invalid placement.
 *
 * Little-endian; docs/FORMAT.md, "Placement value". */
#include "meta/model/place_value.h"

#include "meta/model/fields.h"
#include "meta/model/manifest.h"

#include <string.h>

#define PLACE_FORMAT 1

static bool place_value_ok(const struct place_value *v)
{
    if (v->state == PLACE_TOMB)
        return true;
    if (v->state != PLACE_LIVE || v->generation == 0)
        return false;
    if (v->chunk_bytes == 0 || v->chunk_bytes > MF_CHUNK_BYTES_MAX)
        return false;
    if (vs_redundancy_check(&v->red) < 0)
        return false;
    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++)
        if (v->frag[i].node == 0 || v->frag[i].generation == 0 ||
            v->frag[i].generation > v->generation)
            return false;
    return true;
}

static void place_fields(struct vs_fields *f, void *value)
{
    struct place_value *v = value;

    vs_field_u64(f, &v->session);
    vs_field_u32(f, &v->generation);
    vs_field_u32(f, &v->chunk_bytes);
    if (v->state == PLACE_TOMB)
        return;
    vs_field_u8(f, &v->red.kind);
    vs_field_u8(f, &v->red.k);
    vs_field_u8(f, &v->red.m);
    /* This comes first, because the number of fragments is computed from `red`. */
    if (vs_redundancy_check(&v->red) < 0)
        field_fail(f, -VS_ECORRUPT);
    for (unsigned i = 0; field_is_fine(f) && i < (unsigned)v->red.k + v->red.m; i++) {
        vs_field_u32(f, &v->frag[i].node);
        vs_field_u32(f, &v->frag[i].generation);
        vs_field_u32(f, &v->frag[i].table_crc);
        vs_field_bytes(f, v->frag[i].sha256, VS_SHA256_BYTES);
    }
}

static const uint8_t unread_digest[VS_SHA256_BYTES] = "VSUNREAD";

void place_frag_set_unread(struct place_frag *f)
{
    f->table_crc = 0;
    memcpy(f->sha256, unread_digest, sizeof(f->sha256));
}

bool place_frag_is_unread(const struct place_frag *f)
{
    return f->table_crc == 0 && memcmp(f->sha256, unread_digest, sizeof(f->sha256)) == 0;
}

uint32_t place_frag_table_crc(const struct place_frag *f, uint32_t own)
{
    return place_frag_is_unread(f) ? own : f->table_crc;
}

bool place_frag_has_checksums(const struct place_frag *f)
{
    static const uint8_t none[VS_SHA256_BYTES];

    return f->table_crc != 0 || memcmp(f->sha256, none, sizeof(none)) != 0;
}

int place_value_encode(const struct place_value *v, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, ret->len + PLACE_VALUE_BYTES_MAX);

    if (!place_value_ok(v))
        return -EINVAL;
    vs_wr_u8(&w, v->state);
    vs_wr_u8(&w, PLACE_FORMAT);
    return vs_fields_write(&w, place_fields, v);
}

int place_value_decode(const void *bytes, size_t len, struct place_value *ret)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    struct place_value v = { .state = vs_rd_u8(&r) };
    uint8_t format = vs_rd_u8(&r);

    if (r.err < 0 || format == 0 || (v.state != PLACE_LIVE && v.state != PLACE_TOMB))
        return -VS_ECORRUPT;
    if (format > PLACE_FORMAT)
        return -VS_ENEWER;
    (void)vs_fields_read(&r, place_fields, &v);
    if (vs_rd_done(&r) < 0 || !place_value_ok(&v))
        return -VS_ECORRUPT;
    *ret = v;
    return 0;
}
