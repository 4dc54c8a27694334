/* Encodes and decodes the media description of a manifest.
 *
 * Happy path: texts have a length byte and lists have a count. Each count is compared with the
 * remaining bytes before memory is allocated for it. Failure modes: bytes of a newer format,
 * incomplete bytes, texts or numbers out of their limits.
 *
 * Little-endian; docs/FORMAT.md, "Media description". Pure. */
#include "meta/model/fields.h"
#include "meta/model/manifest.h"

#include <stdlib.h>
#include <string.h>

#define MF_MEDIA_FORMAT   1
#define MF_MEDIA_FORMAT_2 2 /* only of descriptions with a probe chunk */
#define MF_CHUNKS_MAX     (MF_SEGMENTS_MAX * (uint64_t)MF_SEGMENT_CHUNKS)
#define MF_RANGE_BYTES    16u
/* least size of an encoded stream, whose two texts are empty */
#define MF_STREAM_BYTES   (1u + 1u + 16u + 1u)
#define MF_STREAM_TYPES   "vasd"
#define MF_RANGE_END_MAX  ((uint64_t)INT64_MAX)

static bool mf_text_ok(const char *text, size_t cap)
{
    return memchr(text, '\0', cap) != NULL;
}

static bool mf_stream_ok(const struct mf_stream *s)
{
    return s->type != '\0' && strchr(MF_STREAM_TYPES, s->type) != NULL &&
           mf_text_ok(s->codec, sizeof(s->codec)) && mf_text_ok(s->language, sizeof(s->language));
}

static bool mf_ranges_ok(const struct mf_range *ranges, uint32_t count)
{
    if (count > MF_RANGES_MAX)
        return false;
    for (uint32_t i = 0; i < count; i++)
        if (ranges[i].bytes > MF_RANGE_END_MAX ||
            ranges[i].offset > MF_RANGE_END_MAX - ranges[i].bytes)
            return false;
    return true;
}

static bool mf_probe_chunk_ok(const struct mf_probe_chunk *p)
{
    uint64_t end = 0, sum = 0;

    if (vs_id_is_zero(&p->chunk.id) || !mf_chunk_ok(&p->chunk) ||
        !mf_ranges_ok(p->ranges, p->range_count))
        return false;
    for (uint32_t i = 0; i < p->range_count; i++) {
        if (p->ranges[i].offset < end)
            return false;
        end = p->ranges[i].offset + p->ranges[i].bytes;
        sum += p->ranges[i].bytes;
    }
    return sum == p->chunk.bytes;
}

static bool mf_media_ok(const struct mf_media *m)
{
    if (!mf_text_ok(m->container, sizeof(m->container)) || m->stream_count > MF_STREAMS_MAX)
        return false;
    for (uint32_t i = 0; i < m->stream_count; i++)
        if (!mf_stream_ok(&m->streams[i]))
            return false;
    return mf_ranges_ok(m->index_ranges, m->index_range_count) &&
           mf_ranges_ok(m->probe_pack, m->probe_pack_count) &&
           m->chunk_start_count <= MF_CHUNKS_MAX;
}

/* `text` has room for `cap` bytes and is zeroed before it is read. */
static void text_fields(struct vs_fields *f, char *text, size_t cap)
{
    uint8_t len = f->w != NULL ? (uint8_t)strnlen(text, cap) : 0;

    vs_field_u8(f, &len);
    if (len >= cap) {
        field_fail(f, -VS_ECORRUPT);
        return;
    }
    vs_field_bytes(f, text, len);
    if (memchr(text, '\0', len) != NULL)
        /* A NUL inside a text is refused, so that each text has only one encoding. */
        field_fail(f, -VS_ECORRUPT);
}

/* Allocate zeroed memory for a list of `count` elements that is about to be read. Each has at least
 * `coded` bytes in the input; if fewer are left, the result is NULL and f->r->err is set. The
 * result is also NULL if `count` is 0. */
static void *list_room(struct vs_fields *f, uint64_t count, size_t coded, size_t size)
{
    void *list;

    if (!field_is_fine(f) || count == 0)
        return NULL;
    if (count > vs_rd_left(f->r) / coded) {
        field_fail(f, -VS_ECORRUPT);
        return NULL;
    }
    list = calloc(count, size);
    if (list == NULL)
        field_fail(f, -ENOMEM);
    return list;
}

static void streams_fields(struct vs_fields *f, struct mf_media *m)
{
    uint8_t count = (uint8_t)m->stream_count;

    vs_field_u8(f, &count);
    if (f->w == NULL) {
        m->streams = list_room(f, count, MF_STREAM_BYTES, sizeof(*m->streams));
        m->stream_count = m->streams != NULL ? count : 0;
    }
    for (uint32_t i = 0; i < m->stream_count; i++) {
        struct mf_stream *s = &m->streams[i];

        vs_field_u8(f, &s->type);
        text_fields(f, s->codec, sizeof(s->codec));
        vs_field_u32(f, &s->width);
        vs_field_u32(f, &s->height);
        vs_field_u32(f, &s->sample_rate);
        vs_field_u32(f, &s->channels);
        text_fields(f, s->language, sizeof(s->language));
    }
}

static void ranges_fields(struct vs_fields *f, struct mf_range **ranges, uint32_t *ranges_count)
{
    uint16_t count = (uint16_t)*ranges_count;

    vs_field_u16(f, &count);
    if (f->w == NULL) {
        *ranges = list_room(f, count, MF_RANGE_BYTES, sizeof(**ranges));
        *ranges_count = *ranges != NULL ? count : 0;
    }
    for (uint32_t i = 0; i < *ranges_count; i++) {
        vs_field_u64(f, &(*ranges)[i].offset);
        vs_field_u64(f, &(*ranges)[i].bytes);
    }
}

static void time_map_fields(struct vs_fields *f, struct mf_media *m)
{
    uint32_t count = m->chunk_start_count;

    vs_field_u32(f, &count);
    if (f->w == NULL) {
        m->chunk_start_ms = list_room(f, count, sizeof(uint32_t), sizeof(uint32_t));
        m->chunk_start_count = m->chunk_start_ms != NULL ? count : 0;
    }
    for (uint32_t i = 0; field_is_fine(f) && i < m->chunk_start_count; i++)
        vs_field_u32(f, &m->chunk_start_ms[i]);
}

static void media_fields(struct vs_fields *f, void *media)
{
    struct mf_media *m = media;

    text_fields(f, m->container, sizeof(m->container));
    vs_field_u64(f, &m->duration_ms);
    vs_field_u64(f, &m->bitrate_bps);
    streams_fields(f, m);
    ranges_fields(f, &m->index_ranges, &m->index_range_count);
    ranges_fields(f, &m->probe_pack, &m->probe_pack_count);
    time_map_fields(f, m);
}

static void media_fields_2(struct vs_fields *f, void *media)
{
    struct mf_probe_chunk *p = &((struct mf_media *)media)->probe_chunk;

    media_fields(f, media);
    mf_chunk_fields(f, &p->chunk);
    vs_field_bytes(f, p->root, sizeof(p->root));
    ranges_fields(f, &p->ranges, &p->range_count);
}

int mf_media_encode(const struct mf_media *media, struct vs_buf *ret)
{
    size_t start = ret->len;
    struct vs_wr w = vs_wr_init(ret, start + MF_MEDIA_BYTES_MAX);
    bool has_chunk = media->probe_chunk.range_count > 0;

    if (!mf_media_ok(media) || (has_chunk && !mf_probe_chunk_ok(&media->probe_chunk)))
        return -EINVAL;
    vs_wr_u8(&w, has_chunk ? MF_MEDIA_FORMAT_2 : MF_MEDIA_FORMAT);
    if (vs_fields_write(&w, has_chunk ? media_fields_2 : media_fields, media) < 0)
        /* `ret` is restored, so that the caller can try again without `chunk_start_ms`. */
        ret->len = start;
    return w.err;
}

static bool is_format_2(const uint8_t *bytes, size_t len)
{
    return len > 0 && bytes[0] == MF_MEDIA_FORMAT_2;
}

int mf_media_decode(const void *bytes, size_t len, struct mf_media *ret)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    struct mf_media m = { 0 };
    int err = len > MF_MEDIA_BYTES_MAX ? -VS_ECORRUPT : format_read(&r, MF_MEDIA_FORMAT_2);
    bool has_chunk = is_format_2(bytes, len);

    if (err < 0)
        return err;
    err = vs_fields_read(&r, has_chunk ? media_fields_2 : media_fields, &m);
    if (err == 0)
        err = vs_rd_done(&r);
    if (err == 0 && (!mf_media_ok(&m) || (has_chunk && !mf_probe_chunk_ok(&m.probe_chunk))))
        err = -VS_ECORRUPT;
    if (err < 0) {
        mf_media_close(&m);
        return err;
    }
    *ret = m;
    return 0;
}

void mf_media_close(struct mf_media *media)
{
    free(media->streams);
    free(media->index_ranges);
    free(media->probe_pack);
    free(media->chunk_start_ms);
    free(media->probe_chunk.ranges);
    *media = (struct mf_media){ 0 };
}

int mf_media_probe_chunk(const void *bytes, size_t len, struct vs_id *ret)
{
    struct mf_media m;
    int err = is_format_2(bytes, len) ? mf_media_decode(bytes, len, &m) : -ENOENT;

    if (err < 0)
        return err == -ENOMEM ? err : 0;
    *ret = m.probe_chunk.chunk.id;
    mf_media_close(&m);
    return 1;
}
