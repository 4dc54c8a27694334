/* child_subtitles: decodes text subtitles, from a track of a video or from a subtitle file, and
 * sends the cues of a time range to the parent process.
 *
 * Happy path: libavcodec turns every text format into ASS events. Failure: a damaged cue is
 * skipped; any other error is reported to the parent. The child's exit frees everything. */
#include "ingest/cut/child.h"
#include "ingest/cut/view.h"
#include <string.h>

#define SUBTITLES_AVIO_BYTES    (128 << 10)
/* A cue is stored within this distance from the video frames of its time. */
#define SUBTITLES_INTERLEAVE_MS 2000
#define SUBTITLES_DEFAULT_MS    4000 /* for a cue without a duration */
#define ASS_FIELDS_BEFORE_TEXT  8

struct extraction {
    AVFormatContext *in;
    const AVStream *stream;
    AVCodecContext *decoder;
    struct child_request request;
    int64_t start_us; /* time in the file at which the video begins */
};

static const char *file_format(uint32_t stream)
{
    return stream == CUTTER_FILE_SRT   ? "srt"
           : stream == CUTTER_FILE_ASS ? "ass"
           : stream == CUTTER_FILE_VTT ? "webvtt"
                                       : NULL;
}

static int open_stream(struct extraction *e)
{
    const char *format = file_format(e->request.stream);
    uint32_t number = format != NULL ? 0 : e->request.stream;
    int r;

    if (format != NULL)
        e->in->format_whitelist = av.av_strdup(format);
    e->in->fps_probe_size = 0;
    r = av.avformat_open_input(&e->in, "", format != NULL ? av.av_find_input_format(format) : NULL,
                               NULL);
    if (r < 0)
        return r;
    if (format == NULL) {
        av.avformat_find_stream_info(e->in, NULL);
        e->start_us = e->in->start_time != AV_NOPTS_VALUE ? e->in->start_time : 0;
    }
    if (number >= e->in->nb_streams ||
        e->in->streams[number]->codecpar->codec_type != AVMEDIA_TYPE_SUBTITLE)
        return AVERROR_STREAM_NOT_FOUND;
    e->stream = e->in->streams[number];
    r = child_open_decoder(e->stream, &e->decoder);
    if (r >= 0) /* The parent repairs invalid UTF-8; libavcodec would drop the cue. */
        e->decoder->sub_charenc_mode = FF_SUB_CHARENC_MODE_IGNORE;
    return r;
}

static void seek(const struct extraction *e)
{
    int64_t from_ms = (int64_t)e->request.from_ms - SUBTITLES_INTERLEAVE_MS;

    /* After a failed seek the cues are still found, by reading more. */
    if (from_ms > 0 && child_video_stream(e->in) >= 0)
        (void)av.av_seek_frame(e->in, -1, e->start_us + 1000 * from_ms, AVSEEK_FLAG_BACKWARD);
    /* MP4 has an index of all packets, so the other tracks need not be read. */
    for (unsigned i = 0; strncmp(e->in->iformat->name, "mov,", 4) == 0 && i < e->in->nb_streams;
         i++)
        if (e->in->streams[i] != e->stream)
            e->in->streams[i]->discard = AVDISCARD_ALL;
}

static int send_cue(int64_t start_ms, int64_t end_ms, const char *event)
{
    struct vs_buf b = { 0 };
    struct vs_wr w = vs_wr_init(&b, 8 + CUTTER_CUE_BYTES_MAX);
    int r;

    for (unsigned i = 0; event != NULL && i < ASS_FIELDS_BEFORE_TEXT; i++) {
        event = strchr(event, ',');
        event = event != NULL ? event + 1 : NULL;
    }
    if (event == NULL)
        return 0;
    vs_wr_u32(&w, (uint32_t)start_ms);
    vs_wr_u32(&w, (uint32_t)FFMIN(end_ms, UINT32_MAX));
    r = w.err < 0 ? w.err
                  : vs_buf_append(&b, event, strnlen(event, CUTTER_CUE_BYTES_MAX),
                                  8 + CUTTER_CUE_BYTES_MAX);
    if (r == 0)
        r = child_send(CUTTER_CUE, b.data, b.len);
    vs_buf_close(&b);
    return r;
}

static int decode(const struct extraction *e, AVPacket *p, int64_t start_ms)
{
    int64_t length_ms = av.av_rescale_q(p->duration, e->stream->time_base, (AVRational){ 1, 1000 });
    AVSubtitle subtitle;
    int is_decoded = 0, r = 0;

    if (av.avcodec_decode_subtitle2(e->decoder, &subtitle, &is_decoded, p) < 0 || !is_decoded)
        return 0;
    length_ms = length_ms > 0 ? FFMIN(length_ms, UINT32_MAX) : SUBTITLES_DEFAULT_MS;
    for (unsigned i = 0; r == 0 && i < subtitle.num_rects; i++)
        r = send_cue(start_ms, start_ms + length_ms, subtitle.rects[i]->ass);
    av.avsubtitle_free(&subtitle);
    return r;
}

/* Returns 1 behind the requested range. */
static int take_packet(const struct extraction *e, AVPacket *p)
{
    const AVStream *st = e->in->streams[p->stream_index];
    int64_t time_ms;

    if (p->pts == AV_NOPTS_VALUE)
        return 0;
    time_ms = av.av_rescale_q(p->pts, st->time_base, (AVRational){ 1, 1000 }) - e->start_us / 1000;
    time_ms = FFMAX(time_ms, 0);
    if (time_ms >= (int64_t)e->request.to_ms + SUBTITLES_INTERLEAVE_MS)
        return 1;
    if (st != e->stream || time_ms < e->request.from_ms || time_ms >= e->request.to_ms)
        return 0;
    return decode(e, p, time_ms);
}

int cutter_child_subtitles(void)
{
    struct extraction e = { .in = child_file_context(SUBTITLES_AVIO_BYTES) };
    AVPacket *p = av.av_packet_alloc();
    int r;

    if (e.in == NULL || p == NULL || child_read_request(&e.request) < 0)
        return -ENOMEM;
    child_capture_errors();
    r = open_stream(&e);
    if (r < 0)
        return child_fail(CUTTER_FAILED_MEDIA, "cannot open the subtitles", r);
    seek(&e);
    while ((r = child_read_packet(e.in, p)) >= 0) {
        r = take_packet(&e, p);
        av.av_packet_unref(p);
        if (r != 0)
            break;
    }
    if (r < 0 && r != AVERROR_EOF)
        return child_fail(CUTTER_FAILED_MEDIA, "cannot read the subtitles", r);
    return child_send(CUTTER_PIECE, "", 0);
}
