/* film: computes each piece of a film from its number. Sizes of elements have a fixed width, so
 * that every position is known before the bytes are made. */
#include "fs/admin/bench/film.h"
#include "common/base/assert.h"
#include "common/base/mix.h"
#include <string.h>

#define FILM_FRAMES       50 /* in a cluster */
#define FILM_HEAD_BYTES   256
#define CLUSTER_HEAD      18 /* id, size, time */
#define FRAME_HEAD        9  /* id, size, track, time, flags */
#define CUE_BYTES         23
#define CUES_HEAD         12
#define SEGMENT_DATA_FROM 52 /* first byte that positions in the index count from */

enum ebml_id {
    ID_EBML = 0x1a45dfa3,
    ID_SEGMENT = 0x18538067,
    ID_SEEK_HEAD = 0x114d9b74,
    ID_INFO = 0x1549a966,
    ID_TRACKS = 0x1654ae6b,
    ID_CLUSTER = 0x1f43b675,
    ID_CUES = 0x1c53bb6b,
    ID_VOID = 0xec,
};

struct writer {
    uint8_t *at;
};

static void put_number(struct writer *w, uint64_t v, unsigned bytes)
{
    while (bytes-- > 0)
        *w->at++ = (uint8_t)(v >> (8 * bytes));
}

/* An element's id, as short as it is, and its size in `width` bytes. */
static void put_head(struct writer *w, uint32_t id, uint64_t size, unsigned width)
{
    put_number(w, id, id > 0xffffff ? 4 : id > 0xffff ? 3 : id > 0xff ? 2 : 1);
    put_number(w, size | UINT64_C(1) << (7 * width), width);
}

static void put_uint(struct writer *w, uint32_t id, uint64_t v, unsigned bytes)
{
    put_head(w, id, bytes, 1);
    put_number(w, v, bytes);
}

static void put_text(struct writer *w, uint32_t id, const char *text)
{
    size_t len = strlen(text);

    put_head(w, id, len, 1);
    memcpy(w->at, text, len);
    w->at += len;
}

/* Write the size of an element that began at `from` and has one byte for it. */
static void put_size_at(const struct writer *w, uint8_t *size)
{
    *size = (uint8_t)(0x80 | (w->at - size - 1));
}

static uint64_t film_cues_at(const struct film *f)
{
    return FILM_HEAD_BYTES + (uint64_t)f->cluster_bytes * (f->pieces - 2);
}

void film_init(struct film *f, uint64_t bytes, double bytes_per_s, const uint8_t *noise,
               uint64_t seed)
{
    uint64_t cluster = (uint64_t)(bytes_per_s * FILM_CLUSTER_S);

    if (cluster > bytes)
        cluster = bytes;
    *f = (struct film){ .noise = noise, .seed = seed, .cluster_bytes = cluster };
    f->pieces = bytes / cluster + 2;
    f->bytes = film_cues_at(f) + CUES_HEAD + (f->pieces - 2) * CUE_BYTES;
}

size_t film_piece_bytes_max(const struct film *f)
{
    size_t cues = CUES_HEAD + (f->pieces - 2) * CUE_BYTES;

    return cues > f->cluster_bytes ? cues : f->cluster_bytes;
}

static void put_track(struct writer *w)
{
    uint8_t *tracks, *entry, *video;

    put_head(w, ID_TRACKS, 0, 1);
    tracks = w->at - 1;
    put_head(w, 0xae, 0, 1); /* TrackEntry */
    entry = w->at - 1;
    put_uint(w, 0xd7, 1, 1);     /* TrackNumber */
    put_uint(w, 0x73c5, 1, 1);   /* TrackUID */
    put_uint(w, 0x83, 1, 1);     /* TrackType: video */
    put_text(w, 0x86, "V_SNOW"); /* demuxers take its keyframes from the container */
    put_uint(w, 0x23e383, FILM_CLUSTER_S * UINT64_C(1000000000) / FILM_FRAMES, 4);
    put_head(w, 0xe0, 0, 1); /* Video */
    video = w->at - 1;
    put_uint(w, 0xb0, 1280, 2); /* PixelWidth, PixelHeight */
    put_uint(w, 0xba, 720, 2);
    put_size_at(w, video);
    put_size_at(w, entry);
    put_size_at(w, tracks);
}

static size_t film_head(const struct film *f, uint8_t *ret)
{
    double duration_ms = (double)(f->pieces - 2) * FILM_CLUSTER_S * 1000;
    struct writer w = { ret };
    uint64_t duration_bits;
    uint8_t *size;
    size_t rest;

    put_head(&w, ID_EBML, 0, 1);
    size = w.at - 1;
    put_uint(&w, 0x4286, 1, 1); /* EBMLVersion, EBMLReadVersion */
    put_uint(&w, 0x42f7, 1, 1);
    put_uint(&w, 0x42f2, 4, 1); /* EBMLMaxIDLength, EBMLMaxSizeLength */
    put_uint(&w, 0x42f3, 8, 1);
    put_text(&w, 0x4282, "matroska");
    put_uint(&w, 0x4287, 4, 1); /* DocTypeVersion, DocTypeReadVersion */
    put_uint(&w, 0x4285, 2, 1);
    put_size_at(&w, size);
    put_head(&w, ID_SEGMENT, f->bytes - SEGMENT_DATA_FROM, 8);
    VS_ASSERT(w.at - ret == SEGMENT_DATA_FROM);

    put_head(&w, ID_SEEK_HEAD, 0, 1);
    size = w.at - 1;
    put_head(&w, 0x4dbb, 18, 1);      /* Seek: SeekID, SeekPosition */
    put_uint(&w, 0x53ab, ID_CUES, 4); /* 7 bytes */
    put_uint(&w, 0x53ac, film_cues_at(f) - SEGMENT_DATA_FROM, 8);
    put_size_at(&w, size);
    put_head(&w, ID_INFO, 0, 1);
    size = w.at - 1;
    put_uint(&w, 0x2ad7b1, 1000000, 3); /* TimestampScale: times are milliseconds */
    memcpy(&duration_bits, &duration_ms, sizeof(duration_bits));
    put_uint(&w, 0x4489, duration_bits, 8); /* Duration */
    put_text(&w, 0x4d80, "vstackfs bench");
    put_text(&w, 0x5741, "vstackfs bench");
    put_size_at(&w, size);
    put_track(&w);

    rest = FILM_HEAD_BYTES - (size_t)(w.at - ret);
    put_head(&w, ID_VOID, rest - 2, 1);
    memset(w.at, 0, rest - 2);
    return FILM_HEAD_BYTES;
}

static size_t film_cluster(const struct film *f, size_t n, uint8_t *ret)
{
    struct writer w = { ret };
    size_t frame_bytes = (f->cluster_bytes - CLUSTER_HEAD) / FILM_FRAMES - FRAME_HEAD;

    put_head(&w, ID_CLUSTER, f->cluster_bytes - 12, 8);
    put_uint(&w, 0xe7, n * FILM_CLUSTER_S * 1000, 4); /* Timestamp */
    for (unsigned i = 0; i < FILM_FRAMES; i++) {
        uint64_t from = vs_mix64(f->seed + n * FILM_FRAMES + i);

        if (i == FILM_FRAMES - 1) /* the last frame takes the rest */
            frame_bytes = f->cluster_bytes - (size_t)(w.at - ret) - FRAME_HEAD;
        put_head(&w, 0xa3, frame_bytes + 4, 4); /* SimpleBlock */
        put_number(&w, 0x81, 1);
        put_number(&w, (uint64_t)i * FILM_CLUSTER_S * 1000 / FILM_FRAMES, 2);
        put_number(&w, i == 0 ? 0x80 : 0, 1); /* only the first is a keyframe */
        memcpy(w.at, f->noise + from % (FILM_NOISE_BYTES - frame_bytes), frame_bytes);
        w.at += frame_bytes;
    }
    return f->cluster_bytes;
}

static size_t film_cues(const struct film *f, uint8_t *ret)
{
    struct writer w = { ret };

    put_head(&w, ID_CUES, (f->pieces - 2) * CUE_BYTES, 8);
    for (size_t i = 0; i < f->pieces - 2; i++) {
        put_head(&w, 0xbb, CUE_BYTES - 2, 1); /* CuePoint */
        put_uint(&w, 0xb3, i * FILM_CLUSTER_S * 1000, 4);
        put_head(&w, 0xb7, 13, 1); /* CueTrackPositions */
        put_uint(&w, 0xf7, 1, 1);
        put_uint(&w, 0xf1, FILM_HEAD_BYTES - SEGMENT_DATA_FROM + i * (uint64_t)f->cluster_bytes, 8);
    }
    return (size_t)(w.at - ret);
}

size_t film_piece(const struct film *f, size_t i, uint8_t *ret)
{
    VS_ASSERT(i < f->pieces);
    if (i == 0)
        return film_head(f, ret);
    return i < f->pieces - 1 ? film_cluster(f, i - 1, ret) : film_cues(f, ret);
}
