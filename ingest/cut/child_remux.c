/* child_remux: repairs timestamps, and writes packets as fragmented MP4. */
#include "ingest/cut/child_remux.h"
#include <string.h>

/* A fragment ends at a keyframe, or after this time: the first frame waits for the first one. */
#define REMUX_FRAGMENT_US     "100000"
/* In a transport stream, larger steps are a new time base. The values are those of ffmpeg. */
#define REMUX_STEP_FORWARD_US INT64_C(10000000)
#define REMUX_STEP_BACK_US    INT64_C(100000)
#define REMUX_AUDIO_GAP_US    INT64_C(300000) /* between two packets; longer than any packet */
/* Audio that is this far behind the video has a gap. Muxers interleave within 10 s. */
#define REMUX_AUDIO_LAG_US    INT64_C(12000000)
#define REMUX_REJECTED_MAX    100 /* packets of one track in a row */

static const AVRational microseconds = { 1, AV_TIME_BASE };

/* The buffer of the write callback is const since libavformat 61 (FFmpeg 7). */
#if LIBAVFORMAT_VERSION_MAJOR >= 61
#define REMUX_WRITE_CONST const
#else
#define REMUX_WRITE_CONST
#endif

static int remux_write(void *opaque, REMUX_WRITE_CONST uint8_t *bytes, int len)
{
    (void)opaque;
    return child_send(CUTTER_PIECE, bytes, (size_t)len) < 0 ? AVERROR(EIO) : len;
}

/* ---- packets ---- */

/* Write a packet whose times are in `base`. MP4 needs decoding times that increase. Audio that
 * steps back is dropped, which keeps it in sync; video is needed to decode the frames after it. */
static int track_write(struct remux *m, struct remux_track *t, AVPacket *p, AVRational base)
{
    int r;

    av.av_packet_rescale_ts(p, base, t->to->time_base);
    if (p->dts != AV_NOPTS_VALUE) {
        p->dts = FFMIN(p->dts, p->pts);
        if (t == &m->audio && (p->dts <= t->last_dts || p->dts < 0))
            return 0;
        if (p->dts <= t->last_dts)
            p->dts = t->last_dts + 1;
        p->pts = FFMAX(p->pts, p->dts);
        t->last_dts = p->dts;
    }
    p->stream_index = t->to->index;
    p->pos = -1;
    r = av.av_write_frame(m->out, p);
    if (r >= 0)
        t->rejected = 0;
    else if ((r == AVERROR(EINVAL) || r == AVERROR_INVALIDDATA) &&
             ++t->rejected < REMUX_REJECTED_MAX)
        return 0;
    return r;
}

static int write_converted(void *arg, AVPacket *p)
{
    struct remux *m = arg;

    return track_write(m, &m->audio, p, (AVRational){ 1, CHILD_AUDIO_RATE });
}

/* Follow a jump of the time base, as where two recordings were joined. Both tracks share the
 * offset, so that they stay in sync. Audio that resumes at the video's time is no jump. */
static void follow_jump(struct remux *m, const struct remux_track *t, int64_t time_us)
{
    int64_t step_us;

    if ((m->in->iformat->flags & AVFMT_TS_DISCONT) == 0 || t->next_us == AV_NOPTS_VALUE)
        return;
    step_us = time_us + m->offset_us - t->next_us;
    if (step_us < -REMUX_STEP_BACK_US ||
        time_us + m->offset_us > FFMAX(t->next_us, m->video.next_us) + REMUX_STEP_FORWARD_US)
        m->offset_us -= step_us;
}

/* Make the packet's times relative to the start of the video. Returns its decoding time in
 * microseconds, or AV_NOPTS_VALUE if the packet cannot be placed. */
static int64_t place_packet(struct remux *m, struct remux_track *t, AVPacket *p)
{
    AVRational base = t->from->time_base;
    int64_t time_us, offset;

    if (p->pts == AV_NOPTS_VALUE && p->dts == AV_NOPTS_VALUE) {
        if (t->next_us == AV_NOPTS_VALUE)
            return AV_NOPTS_VALUE;
        p->dts = av.av_rescale_q(t->next_us - m->offset_us, microseconds, base);
    }
    if (p->pts == AV_NOPTS_VALUE)
        p->pts = p->dts;
    time_us = av.av_rescale_q(p->dts != AV_NOPTS_VALUE ? p->dts : p->pts, base, microseconds);
    follow_jump(m, t, time_us);
    offset = av.av_rescale_q(m->offset_us, microseconds, base);
    p->pts += offset;
    if (p->dts != AV_NOPTS_VALUE)
        p->dts += offset;
    time_us += m->offset_us;
    t->next_us = time_us + av.av_rescale_q(p->duration, base, microseconds);
    return time_us;
}

static int put_video(struct remux *m, AVPacket *p)
{
    int64_t time_us;
    int r = 0;

    if (m->first_us == AV_NOPTS_VALUE && (p->flags & AV_PKT_FLAG_KEY) == 0)
        return 0; /* A recording can begin between two keyframes. */
    /* A frame that is cut short is fatal for browsers. In transport streams the flag only means a
     * skipped continuity counter, often on an intact frame. */
    if ((p->flags & AV_PKT_FLAG_CORRUPT) != 0 && (m->in->iformat->flags & AVFMT_TS_DISCONT) == 0)
        return 0;
    time_us = place_packet(m, &m->video, p);
    if (time_us == AV_NOPTS_VALUE)
        return 0;
    if (m->first_us == AV_NOPTS_VALUE)
        m->first_us = time_us;
    if (m->converter != NULL)
        r = child_audio_fill(m->converter, m->first_us, time_us - REMUX_AUDIO_LAG_US);
    else if (m->stops_at_gap && time_us - FFMAX(m->first_us, m->audio.next_us) > REMUX_AUDIO_LAG_US)
        m->has_gap = true;
    return r < 0 ? r : track_write(m, &m->video, p, m->video.from->time_base);
}

static int put_audio(struct remux *m, AVPacket *p)
{
    int64_t expected_us = m->audio.next_us, time_us = place_packet(m, &m->audio, p);

    if (time_us == AV_NOPTS_VALUE)
        return 0;
    if (m->converter != NULL)
        return child_audio_put(m->converter, p, m->first_us, time_us);
    if (m->stops_at_gap && expected_us != AV_NOPTS_VALUE &&
        time_us - expected_us > REMUX_AUDIO_GAP_US)
        m->has_gap = true;
    /* The filter returns one packet for each, or rejects a damaged one. */
    if (m->adts != NULL &&
        (av.av_bsf_send_packet(m->adts, p) < 0 || av.av_bsf_receive_packet(m->adts, p) < 0))
        return 0;
    return track_write(m, &m->audio, p, m->audio.from->time_base);
}

static int fail_at_gap(void)
{
    return child_fail(CUTTER_FAILED_AUDIO_GAP, "the audio track has a gap", AVERROR(ENODATA));
}

int remux_put(struct remux *m, AVPacket *p)
{
    const AVStream *st = m->in->streams[p->stream_index];
    int r = st == m->video.from ? put_video(m, p) : st == m->audio.from ? put_audio(m, p) : 0;

    if (r < 0)
        return child_fail(CUTTER_FAILED_MEDIA,
                          st == m->video.from    ? "cannot remux the video"
                          : m->converter != NULL ? "cannot convert the audio"
                                                 : "cannot remux the audio",
                          r);
    return m->has_gap ? fail_at_gap() : 0;
}

int remux_finish(struct remux *m)
{
    int r = 0;

    if (m->first_us == AV_NOPTS_VALUE)
        return child_fail(CUTTER_FAILED_MEDIA, "the video has no keyframe", AVERROR_EOF);
    if (m->converter != NULL)
        r = child_audio_finish(m->converter, m->first_us, m->video.next_us);
    else if (m->stops_at_gap && m->audio.next_us == AV_NOPTS_VALUE)
        return fail_at_gap();
    if (r >= 0)
        r = av.av_write_trailer(m->out);
    return r < 0 ? child_fail(CUTTER_FAILED_MEDIA, "cannot finish the stream", r) : 0;
}

/* ---- the header ---- */

/* Rotation, HDR metadata, and stereoscopic or spherical projection. */
static int copy_side_data(const AVStream *from, AVStream *to)
{
#if LIBAV_HAS_STREAM_SIDE_DATA
    for (int i = 0; i < from->nb_side_data; i++) {
        const AVPacketSideData *d = &from->side_data[i];
        uint8_t *copy = av.av_stream_new_side_data(to, d->type, d->size);

        if (copy == NULL)
            return -ENOMEM;
        memcpy(copy, d->data, d->size);
    }
#else
    (void)from;
    (void)to;
#endif
    return 0;
}

static int track_init(struct remux *m, struct remux_track *t, uint32_t stream)
{
    t->from = m->in->streams[stream];
    t->to = av.avformat_new_stream(m->out, NULL);
    if (t->to == NULL || av.avcodec_parameters_copy(t->to->codecpar, t->from->codecpar) < 0)
        return -ENOMEM;
    t->to->time_base = t->from->time_base;
    /* Safari wants the parameters of HEVC in the header alone, which this tag says. */
    t->to->codecpar->codec_tag =
        t->from->codecpar->codec_id == AV_CODEC_ID_HEVC ? MKTAG('h', 'v', 'c', '1') : 0;
    return 0;
}

static int add_video(struct remux *m, uint32_t stream)
{
    struct remux_track *t = &m->video;
    int r = track_init(m, t, stream);

    if (r < 0)
        return r;
    /* The container's aspect ratio overrides the codec's, but the muxer writes the codec's. */
    if (t->from->sample_aspect_ratio.num > 0)
        t->to->codecpar->sample_aspect_ratio = t->from->sample_aspect_ratio;
    t->to->sample_aspect_ratio = t->to->codecpar->sample_aspect_ratio;
    return copy_side_data(t->from, t->to);
}

static int add_audio(struct remux *m, uint32_t stream, bool converts)
{
    const AVStream *st = m->in->streams[stream];
    int r = track_init(m, &m->audio, stream);

    if (r >= 0 && converts) {
        m->audio.to->time_base = (AVRational){ 1, CHILD_AUDIO_RATE };
        return child_audio_new(&m->converter, st, m->audio.to->codecpar, m, write_converted);
    }
    if (r < 0 || st->codecpar->codec_id != AV_CODEC_ID_AAC || st->codecpar->extradata_size > 0)
        return r;
    /* The MP4 format has no place for the ADTS headers that AAC has in transport streams. */
    r = av.av_bsf_alloc(av.av_bsf_get_by_name("aac_adtstoasc"), &m->adts);
    if (r >= 0)
        r = av.avcodec_parameters_copy(m->adts->par_in, st->codecpar);
    if (r >= 0) {
        m->adts->time_base_in = st->time_base;
        r = av.av_bsf_init(m->adts);
    }
    return r;
}

static int write_header(struct remux *m, const struct cutter_film *f)
{
    AVDictionary *options = NULL;
    int r = av.avformat_alloc_output_context2(&m->out, NULL, "mp4", NULL);

    if (r < 0)
        return r;
    m->out->pb = av.avio_alloc_context(av.av_malloc(CUTTER_PIECE_BYTES), CUTTER_PIECE_BYTES, 1,
                                       NULL, NULL, remux_write, NULL);
    if (m->out->pb == NULL)
        return -ENOMEM;
    m->out->flags |= AVFMT_FLAG_CUSTOM_IO | AVFMT_FLAG_FLUSH_PACKETS;
    /* FFmpeg 5 writes FLAC, Dolby Vision and projections only at this level. */
    m->out->strict_std_compliance = FF_COMPLIANCE_EXPERIMENTAL;
    r = add_video(m, f->video);
    if (r >= 0 && f->audio != CUTTER_NO_STREAM)
        r = add_audio(m, f->audio, f->converts_audio);
    /* delay_moov: the header of some codecs is only known after their first packet.
     * frag_discont: times are kept, and do not begin at 0 in every stream. */
    av.av_dict_set(&options, "movflags", "delay_moov+default_base_moof+frag_keyframe+frag_discont",
                   0);
    av.av_dict_set(&options, "frag_duration", REMUX_FRAGMENT_US, 0);
    return r < 0 ? r : av.avformat_write_header(m->out, &options);
}

int remux_init(struct remux *m, const AVFormatContext *in, const struct cutter_film *f,
               bool stops_at_gap)
{
    const struct remux_track empty = { .next_us = AV_NOPTS_VALUE, .last_dts = AV_NOPTS_VALUE };
    int r;

    *m = (struct remux){ .in = in,
                         .video = empty,
                         .audio = empty,
                         .offset_us = in->start_time != AV_NOPTS_VALUE ? -in->start_time : 0,
                         .first_us = AV_NOPTS_VALUE,
                         .stops_at_gap = stops_at_gap && f->audio != CUTTER_NO_STREAM };
    r = write_header(m, f);
    return r < 0 ? child_fail(CUTTER_FAILED_MEDIA, "cannot start the MP4 stream", r) : 0;
}
