/* child_view: describes a stored video, chooses its streams, seeks, and passes the packets to the
 * remuxer (ingest/cut/child_remux.h).
 *
 * Containers without an index (MPEG transport streams) are searched for a keyframe from further and
 * further back. Failure: damaged packets are skipped; any other error is reported to the parent. */
#include "common/base/err.h"
#include "ingest/cut/child_remux.h"
#include <stdio.h>
#include <string.h>

/* how far before the wanted time the search for a keyframe begins, and that is multiplied by 4 */
#define VIEW_BACK_US    INT64_C(2000000)
#define VIEW_AVIO_BYTES (128 << 10)

struct view {
    AVFormatContext *in;
    AVPacket *packet;
    int64_t start_us; /* time in the file at which the film begins */
    uint32_t video;   /* number of the stream */
};

/* ---- which streams ---- */

static uint8_t track_flags(const AVStream *st)
{
    const AVCodecParameters *p = st->codecpar;
    const AVCodecDescriptor *d = av.avcodec_descriptor_get(p->codec_id);
    bool is_audio = p->codec_type == AVMEDIA_TYPE_AUDIO;
    bool is_text = d != NULL && (d->props & AV_CODEC_PROP_TEXT_SUB) != 0;
    uint8_t flags = 0;

    if ((st->disposition & AV_DISPOSITION_ATTACHED_PIC) != 0 ||
        (is_audio && (p->sample_rate <= 0 || p->ch_layout.nb_channels <= 0)))
        return CUTTER_TRACK_UNUSED;
    if ((st->disposition & AV_DISPOSITION_DEFAULT) != 0)
        flags |= CUTTER_TRACK_DEFAULT;
    if ((st->disposition & AV_DISPOSITION_FORCED) != 0)
        flags |= CUTTER_TRACK_FORCED;
    if ((is_audio || is_text) && av.avcodec_find_decoder(p->codec_id) != NULL)
        flags |= CUTTER_TRACK_CONVERTIBLE;
    return flags;
}

static void describe_tracks(const AVFormatContext *c, struct cutter_film *f)
{
    for (uint32_t i = 0; i < f->media.stream_count; i++) {
        const AVStream *st = c->streams[i];
        const AVCodecParameters *p = st->codecpar;
        const AVDictionaryEntry *title = av.av_dict_get(st->metadata, "title", NULL, 0);

        f->tracks[i].flags = track_flags(st);
        if (title != NULL)
            snprintf(f->tracks[i].title, CUTTER_TITLE_BYTES, "%s", title->value);
        if ((f->tracks[i].flags & CUTTER_TRACK_UNUSED) == 0)
            mp4_codec_name(f->media.streams[i].codec, p->profile, p->extradata,
                           (size_t)p->extradata_size, f->codecs[i]);
    }
}

static bool is_usable_audio(const struct cutter_film *f, uint32_t i)
{
    return i < f->media.stream_count && f->media.streams[i].type == 'a' &&
           (f->codecs[i][0] != '\0' || (f->tracks[i].flags & CUTTER_TRACK_CONVERTIBLE) != 0);
}

/* Sound that all browsers can play comes first, then the film's own choice. */
static uint32_t view_best_audio(const struct cutter_film *f)
{
    uint32_t best = CUTTER_NO_STREAM;
    int best_score = -1;

    for (uint32_t i = 0; i < f->media.stream_count; i++) {
        const char *codec = f->codecs[i];
        int score = (f->tracks[i].flags & CUTTER_TRACK_DEFAULT) != 0 ? 1 : 0;

        if (!is_usable_audio(f, i))
            continue;
        if (strncmp(codec, "mp4a.40.", 8) == 0 || strcmp(codec, "opus") == 0 ||
            strcmp(codec, "flac") == 0)
            score += 2;
        if (score > best_score) {
            best = i;
            best_score = score;
        }
    }
    return best;
}

/* An AVI file has no times of presentation. They are only known if pictures are stored in the order
 * in which they are shown. */
static bool view_has_times(const AVFormatContext *c, int video)
{
    return strcmp(c->iformat->name, "avi") != 0 || c->streams[video]->codecpar->video_delay == 0;
}

static void view_choose(const AVFormatContext *c, const struct child_request *request,
                        struct cutter_film *f)
{
    int video = child_video_stream(c);
    uint32_t audio = request->stream == CUTTER_BEST_STREAM ? view_best_audio(f) : request->stream;

    if (video >= 0 && (uint32_t)video < f->media.stream_count && f->codecs[video][0] != '\0' &&
        view_has_times(c, video))
        f->video = (uint32_t)video;
    if (!is_usable_audio(f, audio))
        return;
    f->audio = audio;
    f->converts_audio = request->audio_mode == CUTTER_AUDIO_CONVERT || f->codecs[audio][0] == '\0';
}

static int view_send_film(const struct cutter_film *f)
{
    struct vs_buf b = { 0 };
    int r = cutter_film_encode(f, &b);

    return r < 0 ? r : child_send(CUTTER_FILM, b.data, b.len);
}

/* ---- packets ---- */

static int64_t packet_us(const struct view *v, const AVPacket *p)
{
    int64_t ts = p->pts != AV_NOPTS_VALUE ? p->pts : p->dts;

    if (ts == AV_NOPTS_VALUE)
        return 0;
    return av.av_rescale_q(ts, v->in->streams[p->stream_index]->time_base,
                           (AVRational){ 1, AV_TIME_BASE }) -
           v->start_us;
}

/* Read the first keyframe of the video after the current position. */
static int view_find_keyframe(struct view *v)
{
    int r;

    while ((r = child_read_packet(v->in, v->packet)) >= 0) {
        if ((uint32_t)v->packet->stream_index == v->video &&
            (v->packet->flags & AV_PKT_FLAG_KEY) != 0)
            return 0;
        av.av_packet_unref(v->packet);
    }
    return r;
}

/* Go to the keyframe at or before this time, and read it. */
static int view_seek(struct view *v, int64_t from_us)
{
    if (from_us == 0) /* The beginning was not left yet. */
        return child_read_packet(v->in, v->packet);
    if (v->in->duration > 0 && from_us > v->in->duration)
        from_us = v->in->duration;
    for (int64_t back_us = 0;; back_us = back_us > 0 ? 4 * back_us : VIEW_BACK_US) {
        int64_t to_us = from_us > back_us ? from_us - back_us : 0;
        int r = av.av_seek_frame(v->in, -1, v->start_us + to_us, AVSEEK_FLAG_BACKWARD);

        if (r >= 0)
            r = view_find_keyframe(v);
        if (to_us == 0 || (r >= 0 && packet_us(v, v->packet) <= from_us))
            return r;
        av.av_packet_unref(v->packet);
    }
}

static int view_copy(struct view *v, struct remux *out, int64_t from_us)
{
    int r = view_seek(v, from_us);

    if (r < 0 && r != AVERROR_EOF)
        return child_fail(CUTTER_FAILED_MEDIA, "cannot seek", r);
    for (; r >= 0; r = child_read_packet(v->in, v->packet)) {
        r = remux_put(out, v->packet);
        av.av_packet_unref(v->packet);
        if (r < 0)
            return r;
    }
    if (r != AVERROR_EOF)
        return child_fail(CUTTER_FAILED_MEDIA, "cannot read the next packet", r);
    r = remux_finish(out);
    return r < 0 ? r : child_send(CUTTER_PIECE, "", 0);
}

int cutter_child_view(void)
{
    struct cutter_film film = { .video = CUTTER_NO_STREAM, .audio = CUTTER_NO_STREAM };
    struct view v = { .in = child_file_context(VIEW_AVIO_BYTES), .packet = av.av_packet_alloc() };
    struct child_request request;
    struct remux out;
    int r;

    if (v.in == NULL || v.packet == NULL || child_read_request(&request) < 0)
        return -ENOMEM;
    child_capture_errors();
    v.in->fps_probe_size = 0; /* The frame rate is not needed, and takes long to measure. */
    r = av.avformat_open_input(&v.in, "", NULL, NULL);
    if (r < 0) {
        child_error_text(r, film.cause, sizeof(film.cause));
        return view_send_film(&film);
    }
    av.avformat_find_stream_info(v.in, NULL);
    child_describe(v.in, &film.media);
    describe_tracks(v.in, &film);
    view_choose(v.in, &request, &film);
    r = view_send_film(&film);
    if (r < 0 || film.video == CUTTER_NO_STREAM)
        return r;
    v.video = film.video;
    v.start_us = v.in->start_time != AV_NOPTS_VALUE ? v.in->start_time : 0;
    r = remux_init(&out, v.in, &film, request.audio_mode == CUTTER_AUDIO_STRICT);
    return r < 0 ? r : view_copy(&v, &out, INT64_C(1000) * request.from_ms);
}
