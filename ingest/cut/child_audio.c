/* child_audio: decodes, resamples and encodes audio. */
#include "ingest/cut/child_audio.h"
#include <stdlib.h>
#include <string.h>

#define AUDIO_CHANNELS        2
#define AUDIO_BITS_PER_S      192000
/* In samples: a smaller deviation from the timestamps is jitter, and a larger gap is not filled. */
#define AUDIO_JITTER          ((int64_t)CHILD_AUDIO_RATE * 60 / 1000)
#define AUDIO_GAP_MAX         ((int64_t)CHILD_AUDIO_RATE * 60)
#define AUDIO_BAD_PACKETS_MAX 2000 /* in a row; TrueHD needs up to 128 to resynchronize */

struct child_audio {
    AVCodecContext *decoder, *encoder;
    SwrContext *resampler; /* made for the input that the next three fields describe */
    AVChannelLayout layout;
    int format, rate;
    AVFrame *decoded, *frame; /* `frame` collects the encoder's next input */
    int filled;               /* samples in `frame` */
    int64_t position;         /* time of the next sample; AV_NOPTS_VALUE before the first */
    unsigned bad_packets;
    AVPacket *packet;
    void *arg;
    child_audio_fn *write;
};

static int64_t samples_of(int64_t time_us)
{
    return av.av_rescale_q(time_us, (AVRational){ 1, AV_TIME_BASE },
                           (AVRational){ 1, CHILD_AUDIO_RATE });
}

static int encode(struct child_audio *a, const AVFrame *frame)
{
    int r = av.avcodec_send_frame(a->encoder, frame);

    while (r >= 0 && (r = av.avcodec_receive_packet(a->encoder, a->packet)) >= 0) {
        r = a->write(a->arg, a->packet);
        av.av_packet_unref(a->packet);
    }
    return r == AVERROR(EAGAIN) || r == AVERROR_EOF ? 0 : r;
}

static uint8_t *frame_end(const struct child_audio *a, int channel)
{
    return a->frame->data[channel] + (size_t)a->filled * sizeof(float);
}

/* Count samples that were written at frame_end(), and encode the frame if it is full. */
static int advance(struct child_audio *a, int count)
{
    int r;

    a->filled += count;
    a->position += count;
    if (a->filled < a->frame->nb_samples)
        return 0;
    a->frame->pts = a->position - a->filled;
    a->filled = 0;
    r = encode(a, a->frame);
    return r < 0 ? r : av.av_frame_make_writable(a->frame);
}

static int add_silence(struct child_audio *a, int64_t until)
{
    int r = 0;

    if (until - a->position > AUDIO_GAP_MAX)
        a->position = until;
    while (r >= 0 && a->position < until) {
        int count = (int)FFMIN(until - a->position, a->frame->nb_samples - a->filled);

        for (int i = 0; i < AUDIO_CHANNELS; i++)
            memset(frame_end(a, i), 0, (size_t)count * sizeof(float));
        r = advance(a, count);
    }
    return r;
}

static int prepare_resampler(struct child_audio *a)
{
    AVFrame *f = a->decoded;
    int r;

    if (f->ch_layout.order == AV_CHANNEL_ORDER_UNSPEC)
        av.av_channel_layout_default(&f->ch_layout, f->ch_layout.nb_channels);
    if (a->resampler != NULL && f->format == a->format && f->sample_rate == a->rate &&
        av.av_channel_layout_compare(&f->ch_layout, &a->layout) == 0)
        return 0;
    av.swr_free(&a->resampler);
    a->format = f->format;
    a->rate = f->sample_rate;
    r = av.av_channel_layout_copy(&a->layout, &f->ch_layout);
    if (r >= 0)
        r = av.swr_alloc_set_opts2(&a->resampler, &a->encoder->ch_layout, AV_SAMPLE_FMT_FLTP,
                                   CHILD_AUDIO_RATE, &a->layout, a->format, a->rate, 0, NULL);
    return r < 0 ? r : av.swr_init(a->resampler);
}

static int add_decoded(struct child_audio *a)
{
    int r = prepare_resampler(a);

    /* The resampler keeps what does not fit into the frame, and returns it in the next rounds. */
    for (int input = a->decoded->nb_samples; r >= 0; input = 0) {
        uint8_t *to[AUDIO_CHANNELS] = { frame_end(a, 0), frame_end(a, 1) };
        int space = a->frame->nb_samples - a->filled;
        int count = av.swr_convert(a->resampler, to, space,
                                   (const uint8_t **)a->decoded->extended_data, input);

        r = count < 0 ? count : advance(a, count);
        if (count < space)
            break;
    }
    return r;
}

int child_audio_put(struct child_audio *a, const AVPacket *p, int64_t first_us, int64_t time_us)
{
    int64_t at = samples_of(time_us);
    int r = 0, decoding;

    if (a->position == AV_NOPTS_VALUE) {
        a->position = first_us != AV_NOPTS_VALUE ? FFMIN(at, samples_of(first_us)) : at;
        r = add_silence(a, at);
    } else if (at < a->position - AUDIO_JITTER) {
        return 0;
    } else if (at > a->position + AUDIO_JITTER && at < a->position + AUDIO_GAP_MAX) {
        r = add_silence(a, at);
    }
    decoding = av.avcodec_send_packet(a->decoder, p);
    while (r >= 0 && decoding >= 0 &&
           (decoding = av.avcodec_receive_frame(a->decoder, a->decoded)) >= 0) {
        a->bad_packets = 0;
        r = add_decoded(a);
    }
    if (r >= 0 && decoding != AVERROR(EAGAIN) && ++a->bad_packets == AUDIO_BAD_PACKETS_MAX)
        return decoding;
    return r;
}

int child_audio_fill(struct child_audio *a, int64_t first_us, int64_t until_us)
{
    if (until_us <= first_us)
        return 0;
    if (a->position == AV_NOPTS_VALUE)
        a->position = samples_of(first_us);
    return add_silence(a, samples_of(until_us));
}

int child_audio_finish(struct child_audio *a, int64_t first_us, int64_t until_us)
{
    int r = child_audio_fill(a, first_us, until_us);

    if (r >= 0 && a->filled > 0)
        r = add_silence(a, a->position + a->frame->nb_samples - a->filled);
    return r < 0 ? r : encode(a, NULL);
}

static int open_encoder(struct child_audio *a)
{
    const AVCodec *codec = av.avcodec_find_encoder(AV_CODEC_ID_AAC);
    AVDictionary *options = NULL;
    int r;

    a->encoder = codec != NULL ? av.avcodec_alloc_context3(codec) : NULL;
    if (a->encoder == NULL)
        return AVERROR_ENCODER_NOT_FOUND;
    av.av_channel_layout_default(&a->encoder->ch_layout, AUDIO_CHANNELS);
    a->encoder->sample_fmt = AV_SAMPLE_FMT_FLTP;
    a->encoder->sample_rate = CHILD_AUDIO_RATE;
    a->encoder->time_base = (AVRational){ 1, CHILD_AUDIO_RATE };
    a->encoder->bit_rate = AUDIO_BITS_PER_S;
    a->encoder->thread_count = 1;
    a->encoder->flags |= AV_CODEC_FLAG_GLOBAL_HEADER;
    av.av_dict_set(&options, "aac_coder", "fast", 0);
    r = av.avcodec_open2(a->encoder, codec, &options);
    if (r < 0)
        return r;
    a->frame->format = AV_SAMPLE_FMT_FLTP;
    a->frame->sample_rate = CHILD_AUDIO_RATE;
    a->frame->nb_samples = a->encoder->frame_size;
    av.av_channel_layout_default(&a->frame->ch_layout, AUDIO_CHANNELS);
    return av.av_frame_get_buffer(a->frame, 0);
}

int child_audio_new(struct child_audio **ret, const AVStream *from, AVCodecParameters *ret_codec,
                    void *arg, child_audio_fn *write)
{
    struct child_audio *a = malloc(sizeof(*a));
    int r;

    if (a == NULL)
        return -ENOMEM;
    *a = (struct child_audio){ .decoded = av.av_frame_alloc(),
                               .frame = av.av_frame_alloc(),
                               .position = AV_NOPTS_VALUE,
                               .packet = av.av_packet_alloc(),
                               .arg = arg,
                               .write = write };
    r = a->decoded != NULL && a->frame != NULL && a->packet != NULL
            ? child_open_decoder(from, &a->decoder)
            : -ENOMEM;
    if (r >= 0)
        r = open_encoder(a);
    if (r >= 0)
        r = av.avcodec_parameters_from_context(ret_codec, a->encoder);
    if (r < 0) {
        free(a);
        return r;
    }
    *ret = a;
    return 0;
}
