/* view: passes the bytes of a film to the child that makes a stream of it, and the stream on. */
#include "ingest/cut/view.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/min_timeout.h"
#include "ingest/cut/impl.h"
#include <string.h>

/* The child must send its next message, or take an answer, within this time. */
#define VIEW_CHILD_NS (20 * VS_NS_PER_S)

struct viewer {
    const struct cutter_view *v;
    struct cutter_child child;
    bool is_described;
    uint8_t data[CUTTER_HEADER_BYTES + CUTTER_READ_BYTES_MAX];
};

static int64_t viewer_deadline_ns(void)
{
    return vs_now_ns(&vs_clock_system) + vs_timeout_ns(VIEW_CHILD_NS);
}

static int viewer_read(struct viewer *w, const uint8_t *bytes, size_t len)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    uint64_t offset = vs_rd_u64(&r);
    uint32_t want = vs_rd_u32(&r);
    int64_t n = 0;

    if (vs_rd_done(&r) < 0 || want > CUTTER_READ_BYTES_MAX)
        return -VS_ECORRUPT;
    if (offset < w->v->file_bytes)
        n = w->v->read(w->v->arg, offset, w->data + CUTTER_HEADER_BYTES, want);
    if (n < 0)
        return (int)n;
    cutter_header_encode(w->data, CUTTER_DATA, (uint32_t)n);
    return cutter_child_send(&w->child, w->data, CUTTER_HEADER_BYTES + (size_t)n,
                             viewer_deadline_ns());
}

static int viewer_film(struct viewer *w, const uint8_t *bytes, size_t len)
{
    struct cutter_film film;
    int r = w->is_described ? -VS_ECORRUPT : cutter_film_decode(bytes, len, &film);
    bool has_video;

    if (r < 0)
        return r;
    w->is_described = true;
    has_video = film.video != CUTTER_NO_STREAM;
    r = w->v->film(w->v->arg, &film);
    return r < 0 || has_video ? r : 1;
}

static int viewer_failed(const struct viewer *w, const uint8_t *bytes, size_t len)
{
    if (len == 0 || len > CUTTER_CAUSE_BYTES)
        return -VS_ECORRUPT;
    if (w->v->cause != NULL) {
        memcpy(w->v->cause, bytes + 1, len - 1);
        w->v->cause[len - 1] = '\0';
    }
    return bytes[0] == CUTTER_FAILED_AUDIO_GAP ? -ENODATA : -EMEDIUMTYPE;
}

static int viewer_cue(const struct viewer *w, const uint8_t *bytes, size_t len)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    uint32_t start_ms = vs_rd_u32(&r), end_ms = vs_rd_u32(&r);

    if (w->v->cue == NULL || r.err < 0 || vs_rd_left(&r) > CUTTER_CUE_BYTES_MAX)
        return -VS_ECORRUPT;
    return w->v->cue(w->v->arg, start_ms, end_ms, (const char *)bytes + 8, vs_rd_left(&r));
}

/* Handle one message of the child. 1: the stream is complete. */
static int viewer_step(struct viewer *w)
{
    VS_AUTO_FREE uint8_t *bytes = NULL;
    struct cutter_header h;
    int r = cutter_child_receive(&w->child, &h, &bytes, viewer_deadline_ns());

    if (r < 0)
        return r;
    switch (h.type) {
    case CUTTER_READ:
        return viewer_read(w, bytes, h.bytes);
    case CUTTER_FILM:
        return viewer_film(w, bytes, h.bytes);
    case CUTTER_PIECE:
        if (!w->is_described || h.bytes > (w->v->piece != NULL ? CUTTER_PIECE_BYTES : 0))
            return -VS_ECORRUPT;
        /* An empty piece is the end: a stream without it was cut off. */
        return h.bytes > 0 ? w->v->piece(w->v->arg, bytes, h.bytes) : 1;
    case CUTTER_CUE:
        return viewer_cue(w, bytes, h.bytes);
    case CUTTER_FAILED:
        return viewer_failed(w, bytes, h.bytes);
    default:
        return -VS_ECORRUPT;
    }
}

static const char *child_format(const struct cutter_view *v)
{
    static const char *const pictures[] = { [CUTTER_THUMBNAIL] = CUTTER_PICTURE_FORMAT,
                                            [CUTTER_HEIF_THUMBNAIL] = CUTTER_HEIF_FORMAT,
                                            [CUTTER_HEIF_LARGE] = CUTTER_HEIF_LARGE_FORMAT };

    if (v->cue != NULL)
        return CUTTER_SUBTITLES_FORMAT;
    return v->film != NULL ? CUTTER_VIEW_FORMAT : pictures[v->picture];
}

int cutter_view_prepare(struct cutter *c)
{
    return cutter_host_prepare(&c->host);
}

int cutter_view(struct cutter *c, const struct cutter_view *v)
{
    struct viewer *w = calloc(1, sizeof(*w));
    struct vs_buf request = { 0 };
    struct vs_wr wr = vs_wr_init(&request, 64);
    int r;

    vs_wr_u64(&wr, v->file_bytes);
    vs_wr_u32(&wr, v->from_ms);
    vs_wr_u32(&wr, v->cue != NULL ? v->stream : v->audio);
    vs_wr_u32(&wr, v->to_ms);
    vs_wr_u32(&wr, v->audio_mode);
    r = w != NULL ? wr.err : -ENOMEM;
    if (r == 0) {
        w->v = v;
        w->is_described = v->film == NULL;
        r = cutter_child_spawn(c, child_format(v), &w->child);
    }
    if (r == 0)
        r = cutter_child_send(&w->child, request.data, request.len, viewer_deadline_ns());
    while (r == 0)
        r = viewer_step(w);
    if (w != NULL)
        cutter_child_end(&w->child);
    free(w);
    vs_buf_close(&request);
    return r < 0 ? r : 0;
}
