/* child_picture: decodes one picture of a stored film, and sends it to the parent process as a
 * small JPEG.
 *
 * Happy path: the first keyframe at or before a tenth of the film, because many films begin in the
 * dark. Failure: the child ends without a picture, for example because it has no decoder. */
#include "common/base/err.h"
#include "ingest/cut/child.h"
#include <string.h>

#define PICTURE_WIDTH       480
#define PICTURE_HEIGHT_MAX  854
#define PICTURE_QUALITY     (6 * FF_QP2LAMBDA) /* 2 is the best, 31 the smallest */
#define PICTURE_AVIO_BYTES  (128 << 10)
#define PICTURE_PACKETS_MAX 4000 /* packets of all streams that are read for it */

/* Decode the next keyframe. */
static int decode_next(AVFormatContext *in, int video, AVCodecContext *c, AVFrame *ret)
{
    AVPacket *p = av.av_packet_alloc();
    int r = p != NULL ? AVERROR(EAGAIN) : -ENOMEM;

    for (unsigned i = 0; r == AVERROR(EAGAIN) && i < PICTURE_PACKETS_MAX; i++) {
        int end = av.av_read_frame(in, p);

        if (end < 0) /* The decoder may still have the picture. */
            (void)av.avcodec_send_packet(c, NULL);
        else if (p->stream_index == video)
            (void)av.avcodec_send_packet(c, p); /* after an error comes the next packet */
        if (end < 0 || p->stream_index == video)
            r = av.avcodec_receive_frame(c, ret);
        av.av_packet_unref(p);
    }
    return r;
}

/* ---- making it small ---- */

/* Read one sample as 8 bits. */
static unsigned sample(const uint8_t *line, int x, const AVComponentDescriptor *d)
{
    const uint8_t *at = line + (ptrdiff_t)x * d->step + d->offset;

    return d->depth > 8 ? (unsigned)(at[0] | at[1] << 8) >> d->shift >> (d->depth - 8) : at[0];
}

/* Shrink one plane: a sample becomes the mean of those that it replaces. Films use the values 16 to
 * 235 (colours: 240), a JPEG all: `range` is the number of values in the film. */
static void shrink(const AVFrame *from, const AVComponentDescriptor *d, int from_w, int from_h,
                   AVFrame *to, int plane, int to_w, int to_h, int range)
{
    for (int y = 0; y < to_h; y++) {
        int y0 = y * from_h / to_h, y1 = (y + 1) * from_h / to_h;

        for (int x = 0; x < to_w; x++) {
            int x0 = x * from_w / to_w, x1 = (x + 1) * from_w / to_w, count = 0;
            int sum = 0, middle = plane > 0 ? 128 : 16, value;

            for (int j = y0; j < y1 || j == y0; j++)
                for (int i = x0; i < x1 || i == x0; i++, count++)
                    sum += (int)sample(
                        from->data[d->plane] + (ptrdiff_t)j * from->linesize[d->plane], i, d);
            value = sum / count;
            if (range < 255)
                value = (value - middle) * 255 / range + (plane > 0 ? 128 : 0);
            to->data[plane][y * to->linesize[plane] + x] = (uint8_t)(value < 0     ? 0
                                                                     : value > 255 ? 255
                                                                                   : value);
        }
    }
}

/* Only planes of brightness and colour are known here, as nearly all films have them. */
static bool is_known(const AVPixFmtDescriptor *d)
{
    const uint64_t other = AV_PIX_FMT_FLAG_RGB | AV_PIX_FMT_FLAG_HWACCEL | AV_PIX_FMT_FLAG_BE |
                           AV_PIX_FMT_FLAG_PAL | AV_PIX_FMT_FLAG_BITSTREAM | AV_PIX_FMT_FLAG_FLOAT;

    return d != NULL && (d->flags & other) == 0 && d->nb_components >= 3 && d->comp[0].depth >= 8;
}

static int make_small(const AVFrame *from, AVRational aspect, AVFrame *to)
{
    const AVPixFmtDescriptor *d = av.av_pix_fmt_desc_get(from->format);
    bool is_full = from->color_range == AVCOL_RANGE_JPEG || from->format == AV_PIX_FMT_YUVJ420P;
    int64_t height;

    if (!is_known(d) || from->width <= 0 || from->height <= 0)
        return -ENOTSUP;
    if (aspect.num <= 0 || aspect.den <= 0)
        aspect = (AVRational){ 1, 1 };
    height =
        av.av_rescale_q((int64_t)PICTURE_WIDTH * from->height,
                        (AVRational){ aspect.den, aspect.num }, (AVRational){ from->width, 1 });
    to->width = PICTURE_WIDTH;
    to->height = (int)(height < 2                    ? 2
                       : height > PICTURE_HEIGHT_MAX ? PICTURE_HEIGHT_MAX
                                                     : height) &
                 ~1;
    to->format = AV_PIX_FMT_YUVJ420P;
    if (av.av_frame_get_buffer(to, 0) < 0)
        return -ENOMEM;
    shrink(from, &d->comp[0], from->width, from->height, to, 0, to->width, to->height,
           is_full ? 255 : 219);
    for (int i = 1; i < 3; i++)
        shrink(from, &d->comp[i], -(-from->width >> d->log2_chroma_w),
               -(-from->height >> d->log2_chroma_h), to, i, to->width / 2, to->height / 2,
               is_full ? 255 : 224);
    return 0;
}

static int send_jpeg(AVFrame *picture)
{
    const AVCodec *codec = av.avcodec_find_encoder(AV_CODEC_ID_MJPEG);
    AVCodecContext *c = codec != NULL ? av.avcodec_alloc_context3(codec) : NULL;
    AVPacket *p = av.av_packet_alloc();
    int r;

    if (c == NULL || p == NULL)
        return -ENOTSUP;
    c->width = picture->width;
    c->height = picture->height;
    c->pix_fmt = AV_PIX_FMT_YUVJ420P;
    c->time_base = (AVRational){ 1, 1 };
    c->thread_count = 1;
    c->flags |= AV_CODEC_FLAG_QSCALE;
    picture->quality = c->global_quality = PICTURE_QUALITY;
    r = av.avcodec_open2(c, codec, NULL);
    if (r >= 0)
        r = av.avcodec_send_frame(c, picture);
    if (r >= 0)
        r = av.avcodec_receive_packet(c, p);
    if (r >= 0)
        r = child_send(CUTTER_PIECE, p->data, (size_t)p->size);
    return r < 0 ? r : child_send(CUTTER_PIECE, "", 0);
}

/* This process ends after the picture, which frees everything. */
int cutter_child_picture(void)
{
    AVFormatContext *in = child_file_context(PICTURE_AVIO_BYTES);
    AVFrame *whole = av.av_frame_alloc(), *small = av.av_frame_alloc();
    AVCodecContext *decoder;
    struct child_request request; /* that of a view, without a meaning here */
    int video, r;

    if (in == NULL || whole == NULL || small == NULL || child_read_request(&request) < 0)
        return -ENOMEM;
    in->fps_probe_size = 0;
    r = av.avformat_open_input(&in, "", NULL, NULL);
    if (r < 0)
        return r;
    av.avformat_find_stream_info(in, NULL);
    video = child_video_stream(in);
    if (video < 0 || child_open_decoder(in->streams[video], &decoder) < 0)
        return -ENOTSUP;
    decoder->skip_frame = AVDISCARD_NONKEY;
    if (in->duration > 0)
        (void)av.av_seek_frame(
            in, -1, in->duration / 10 + (in->start_time != AV_NOPTS_VALUE ? in->start_time : 0),
            AVSEEK_FLAG_BACKWARD);
    r = decode_next(in, video, decoder, whole);
    if (r >= 0)
        r = make_small(whole, in->streams[video]->sample_aspect_ratio, small);
    return r < 0 ? r : send_jpeg(small);
}
