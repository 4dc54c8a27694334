/* child_view: copies the coded pictures and sounds of a stored film into fragmented MP4
 * (ISO/IEC 14496-12), which it sends to the parent process.
 *
 * Times are those of the film: with them a browser can put the streams of several views together.
 * Containers without an index (MPEG transport streams) are searched for a keyframe from further and
 * further back. */
#include "common/base/err.h"
#include "ingest/cut/child.h"
#include "ingest/cut/view.h"
#include <string.h>

/* A fragment ends at a keyframe, or after this time: the first picture waits for the first one. */
#define VIEW_FRAGMENT_US "100000"
/* how far before the wanted time the search for a keyframe begins, and that is multiplied by 4 */
#define VIEW_BACK_US     INT64_C(2000000)
#define VIEW_AVIO_BYTES  (128 << 10)
#define VIEW_STREAMS     2

struct view {
    AVFormatContext *in, *out;
    AVPacket *packet;
    AVBSFContext *adts;          /* removes the headers of AAC in transport streams; or NULL */
    int64_t start_us;            /* time in the file at which the film begins */
    uint32_t from[VIEW_STREAMS]; /* numbers of the streams in the film */
};

/* ---- which streams ---- */

/* Sound that all browsers can play comes first, then the film's own choice. */
static uint32_t view_best_audio(const AVFormatContext *c, const struct cutter_film *f)
{
    uint32_t best = CUTTER_NO_STREAM;
    int best_score = -1;

    for (uint32_t i = 0; i < f->media.stream_count; i++) {
        const char *codec = f->codecs[i];
        int score = (c->streams[i]->disposition & AV_DISPOSITION_DEFAULT) != 0 ? 1 : 0;

        if (f->media.streams[i].type != 'a' || codec[0] == '\0')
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

static void view_choose(const AVFormatContext *c, uint32_t audio, struct cutter_film *f)
{
    int video = child_video_stream(c);

    for (uint32_t i = 0; i < f->media.stream_count; i++) {
        const AVCodecParameters *p = c->streams[i]->codecpar;

        mp4_codec_name(f->media.streams[i].codec, p->profile, p->extradata,
                       (size_t)p->extradata_size, f->codecs[i]);
    }
    if (video >= 0 && (uint32_t)video < f->media.stream_count && f->codecs[video][0] != '\0' &&
        view_has_times(c, video))
        f->video = (uint32_t)video;
    if (audio == CUTTER_BEST_STREAM)
        f->audio = view_best_audio(c, f);
    else if (audio < f->media.stream_count && f->media.streams[audio].type == 'a' &&
             f->codecs[audio][0] != '\0')
        f->audio = audio;
}

static int view_send_film(const struct cutter_film *f)
{
    struct vs_buf b = { 0 };
    int r = cutter_film_encode(f, &b);

    return r < 0 ? r : child_send(CUTTER_FILM, b.data, b.len);
}

/* ---- the MP4 stream ---- */

/* The buffer of the write callback is const since libavformat 61 (FFmpeg 7). */
#if LIBAVFORMAT_VERSION_MAJOR >= 61
#define VIEW_WRITE_CONST const
#else
#define VIEW_WRITE_CONST
#endif

static int view_write(void *opaque, VIEW_WRITE_CONST uint8_t *bytes, int len)
{
    (void)opaque;
    return child_send(CUTTER_PIECE, bytes, (size_t)len) < 0 ? AVERROR(EIO) : len;
}

/* The MP4 format has no place for the ADTS headers that AAC has in transport streams. */
static int view_add_adts(struct view *v, const AVStream *st)
{
    int r;

    if (st->codecpar->codec_id != AV_CODEC_ID_AAC || st->codecpar->extradata_size > 0)
        return 0;
    r = av.av_bsf_alloc(av.av_bsf_get_by_name("aac_adtstoasc"), &v->adts);
    if (r >= 0)
        r = av.avcodec_parameters_copy(v->adts->par_in, st->codecpar);
    if (r >= 0) {
        v->adts->time_base_in = st->time_base;
        r = av.av_bsf_init(v->adts);
    }
    return r;
}

static int view_add_stream(struct view *v, uint32_t from)
{
    const AVStream *st = v->in->streams[from];
    AVStream *to = av.avformat_new_stream(v->out, NULL);

    if (to == NULL || av.avcodec_parameters_copy(to->codecpar, st->codecpar) < 0)
        return -ENOMEM;
    v->from[to->index] = from;
    to->time_base = st->time_base;
    to->sample_aspect_ratio = st->sample_aspect_ratio;
    /* Safari wants the parameters of HEVC in the header alone, which this tag says. */
    to->codecpar->codec_tag =
        st->codecpar->codec_id == AV_CODEC_ID_HEVC ? MKTAG('h', 'v', 'c', '1') : 0;
    return view_add_adts(v, st);
}

static int view_begin(struct view *v, const struct cutter_film *f)
{
    AVDictionary *options = NULL;
    int r = av.avformat_alloc_output_context2(&v->out, NULL, "mp4", NULL);

    if (r < 0)
        return r;
    v->out->pb = av.avio_alloc_context(av.av_malloc(CUTTER_PIECE_BYTES), CUTTER_PIECE_BYTES, 1,
                                       NULL, NULL, view_write, NULL);
    if (v->out->pb == NULL)
        return -ENOMEM;
    v->out->flags |= AVFMT_FLAG_CUSTOM_IO | AVFMT_FLAG_FLUSH_PACKETS;
    r = view_add_stream(v, f->video);
    if (r >= 0 && f->audio != CUTTER_NO_STREAM)
        r = view_add_stream(v, f->audio);
    /* delay_moov: the header of some codecs is only known after their first packet.
     * frag_discont: times are kept, and do not begin at 0 in every stream. */
    av.av_dict_set(&options, "movflags", "delay_moov+default_base_moof+frag_keyframe+frag_discont",
                   0);
    av.av_dict_set(&options, "frag_duration", VIEW_FRAGMENT_US, 0);
    return r < 0 ? r : av.avformat_write_header(v->out, &options);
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

    while ((r = av.av_read_frame(v->in, v->packet)) >= 0) {
        if ((uint32_t)v->packet->stream_index == v->from[0] &&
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
        return av.av_read_frame(v->in, v->packet);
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

static int view_put(struct view *v, int to)
{
    AVPacket *p = v->packet;
    AVRational from_base = v->in->streams[v->from[to]]->time_base;
    int64_t start = av.av_rescale_q(v->start_us, (AVRational){ 1, AV_TIME_BASE }, from_base);

    if (p->pts == AV_NOPTS_VALUE)
        p->pts = p->dts;
    if (p->pts != AV_NOPTS_VALUE)
        p->pts -= start;
    if (p->dts != AV_NOPTS_VALUE)
        p->dts -= start;
    av.av_packet_rescale_ts(p, from_base, v->out->streams[to]->time_base);
    p->stream_index = to;
    p->pos = -1;
    return av.av_write_frame(v->out, p);
}

static int view_packet(struct view *v)
{
    int r;

    if ((uint32_t)v->packet->stream_index == v->from[0])
        return view_put(v, 0);
    if (v->out->nb_streams < 2 || (uint32_t)v->packet->stream_index != v->from[1])
        return 0;
    if (v->adts == NULL)
        return view_put(v, 1);
    r = av.av_bsf_send_packet(v->adts, v->packet);
    while (r >= 0 && (r = av.av_bsf_receive_packet(v->adts, v->packet)) >= 0)
        r = view_put(v, 1);
    return r == AVERROR(EAGAIN) ? 0 : r;
}

static int view_copy(struct view *v, int64_t from_us)
{
    int r = view_seek(v, from_us);

    while (r >= 0) {
        r = view_packet(v);
        av.av_packet_unref(v->packet);
        if (r >= 0)
            r = av.av_read_frame(v->in, v->packet);
    }
    if (r != AVERROR_EOF)
        return r;
    r = av.av_write_trailer(v->out);
    return r < 0 ? r : child_send(CUTTER_PIECE, "", 0);
}

int cutter_child_view(void)
{
    struct cutter_film film = { .video = CUTTER_NO_STREAM, .audio = CUTTER_NO_STREAM };
    struct view v = { .in = child_file_context(VIEW_AVIO_BYTES), .packet = av.av_packet_alloc() };
    uint8_t request[8];
    struct vs_rd r = vs_rd_init(request, sizeof(request));
    uint32_t from_ms;
    int err;

    if (v.in == NULL || v.packet == NULL || child_read(request, sizeof(request)) < 0)
        return -ENOMEM;
    from_ms = vs_rd_u32(&r);
    v.in->fps_probe_size = 0; /* The frame rate is not needed, and takes long to measure. */
    if (av.avformat_open_input(&v.in, "", NULL, NULL) < 0)
        return view_send_film(&film);
    av.avformat_find_stream_info(v.in, NULL);
    child_describe(v.in, &film.media);
    view_choose(v.in, vs_rd_u32(&r), &film);
    err = view_send_film(&film);
    if (err < 0 || film.video == CUTTER_NO_STREAM)
        return err;
    v.start_us = v.in->start_time != AV_NOPTS_VALUE ? v.in->start_time : 0;
    err = view_begin(&v, &film);
    return err < 0 ? err : view_copy(&v, INT64_C(1000) * from_ms);
}
