/* film: what the child process says of a film that is viewed: its streams, and which of them a
 * browser gets.
 *
 * Encoded:  mf_media blob | video u32 | audio u32 | converts_audio u8 | cause blob |
 *           for each stream: name of its codec, a blob | flags u8 | title blob
 *
 * The child's messages are untrusted. Decoding gives a film whose numbers and names are valid, or
 * -VS_ECORRUPT. Pure. */
#ifndef VS_INGEST_CUT_FILM_H
#define VS_INGEST_CUT_FILM_H

#include "ingest/cut/mp4_codec.h"
#include "meta/model/manifest.h"

#define CUTTER_NO_STREAM UINT32_MAX

#define CUTTER_TITLE_BYTES     64
#define CUTTER_CAUSE_BYTES     256
#define CUTTER_CONVERTED_CODEC "mp4a.40.2" /* converted audio is AAC-LC */

enum cutter_track_flag {
    CUTTER_TRACK_DEFAULT = 1,
    CUTTER_TRACK_FORCED = 2,
    CUTTER_TRACK_CONVERTIBLE = 4, /* audio that can become AAC, or subtitles that are text */
    CUTTER_TRACK_UNUSED = 8,      /* a cover image, or audio that is announced but has no data */
};

struct cutter_track {
    uint8_t flags;
    char title[CUTTER_TITLE_BYTES]; /* any bytes from the file */
};

struct cutter_film {
    struct mf_media media; /* `container` is "" if the file is no video */
    /* names of the streams' codecs for browsers; "" if browsers know none */
    char codecs[MF_STREAMS_MAX][MP4_CODEC_BYTES];
    /* numbers of the streams that are sent; CUTTER_NO_STREAM: none. Without video nothing is. */
    uint32_t video, audio;
    bool converts_audio;
    struct cutter_track tracks[MF_STREAMS_MAX];
    char cause[CUTTER_CAUSE_BYTES]; /* why the file could not be opened, or "" */
};

int cutter_film_encode(const struct cutter_film *film, struct vs_buf *ret);
/* A film that was decoded is closed with cutter_film_close(). */
int cutter_film_decode(const void *bytes, size_t len, struct cutter_film *ret);
void cutter_film_close(struct cutter_film *film);

#endif
