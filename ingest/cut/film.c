/* film: encodes and decodes the description of a film that is viewed. */
#include "ingest/cut/film.h"
#include "common/base/codec.h"
#include "common/base/err.h"
#include <ctype.h>
#include <string.h>

/* limit of what follows the encoded struct mf_media */
#define FILM_OWN_BYTES (16384u)

int cutter_film_encode(const struct cutter_film *film, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, MF_MEDIA_BYTES_MAX + FILM_OWN_BYTES);
    struct vs_buf media = { 0 };
    int err = mf_media_encode(&film->media, &media);

    if (err == 0) {
        vs_wr_blob(&w, media.data, media.len);
        vs_wr_u32(&w, film->video);
        vs_wr_u32(&w, film->audio);
        vs_wr_u8(&w, film->converts_audio);
        vs_wr_blob(&w, film->cause, strlen(film->cause));
        for (uint32_t i = 0; i < film->media.stream_count; i++) {
            vs_wr_blob(&w, film->codecs[i], strlen(film->codecs[i]));
            vs_wr_u8(&w, film->tracks[i].flags);
            vs_wr_blob(&w, film->tracks[i].title, strlen(film->tracks[i].title));
        }
        err = w.err;
    }
    vs_buf_close(&media);
    return err;
}

/* Codec names go into a MIME type, where other characters would have a meaning. */
static bool film_codec_copy(const uint8_t *from, size_t len, char to[MP4_CODEC_BYTES])
{
    for (size_t i = 0; i < len; i++)
        if (!isalnum(from[i]) && from[i] != '.' && from[i] != '-')
            return false;
    memcpy(to, from, len);
    to[len] = '\0';
    return true;
}

/* `to` is zeroed. */
static void film_text_read(struct vs_rd *r, char *to, size_t bytes)
{
    size_t len;
    const uint8_t *text = vs_rd_blob(r, bytes - 1, &len);

    if (r->err == 0 && len > 0)
        memcpy(to, text, len);
}

static bool film_stream_ok(const struct cutter_film *f, uint32_t stream, uint8_t type)
{
    return stream == CUTTER_NO_STREAM ||
           (stream < f->media.stream_count && f->media.streams[stream].type == type &&
            (f->codecs[stream][0] != '\0' || (type == 'a' && f->converts_audio)));
}

int cutter_film_decode(const void *bytes, size_t len, struct cutter_film *ret)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    size_t n;
    const uint8_t *media = vs_rd_blob(&r, MF_MEDIA_BYTES_MAX, &n);
    int err;

    *ret = (struct cutter_film){ .video = CUTTER_NO_STREAM };
    if (r.err < 0)
        return r.err;
    err = mf_media_decode(media, n, &ret->media);
    if (err < 0)
        return err;
    ret->video = vs_rd_u32(&r);
    ret->audio = vs_rd_u32(&r);
    ret->converts_audio = vs_rd_u8(&r) != 0;
    film_text_read(&r, ret->cause, sizeof(ret->cause));
    for (uint32_t i = 0; err == 0 && i < ret->media.stream_count; i++) {
        const uint8_t *codec = vs_rd_blob(&r, MP4_CODEC_BYTES - 1, &n);

        if (r.err < 0 || !film_codec_copy(codec, n, ret->codecs[i]))
            err = -VS_ECORRUPT;
        ret->tracks[i].flags = vs_rd_u8(&r);
        film_text_read(&r, ret->tracks[i].title, CUTTER_TITLE_BYTES);
    }
    if (err == 0)
        err = vs_rd_done(&r);
    if (err == 0 &&
        (!film_stream_ok(ret, ret->video, 'v') || !film_stream_ok(ret, ret->audio, 'a')))
        err = -VS_ECORRUPT;
    if (err < 0)
        cutter_film_close(ret);
    return err;
}

void cutter_film_close(struct cutter_film *film)
{
    mf_media_close(&film->media);
    *film = (struct cutter_film){ .video = CUTTER_NO_STREAM };
}
