/* child_picture: decodes one picture of a stored film, or an image, and sends it to the parent
 * process as a small, upright JPEG.
 *
 * Happy path: the first keyframe at or before a tenth of the film, because many films begin in the
 * dark. Failure: the child ends without a picture, for example because it has no decoder. */
#include "common/base/err.h"
#include "ingest/cut/child.h"
#include "ingest/cut/view.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PICTURE_WIDTH       480
#define PICTURE_HEIGHT_MAX  854
#define PICTURE_LARGE_SIDE  2560
#define PICTURE_QUALITY     (6 * FF_QP2LAMBDA) /* 2 is the best, 31 the smallest */
#define IMAGE_FORMATS       "jpeg_pipe,png_pipe,webp_pipe,gif"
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

/* How the picture must be turned and mirrored to stand upright. */
struct orientation {
    bool is_transposed;
    bool reverses_x, reverses_y; /* of the stored picture */
};

/* One plane of the small picture, in the orientation of the stored one. */
struct plane {
    uint8_t *samples;
    int line_bytes, width, height;
    struct orientation turn;
};

/* Photos have the matrix in their frame. So have videos, since FFmpeg 6.1. */
static const int32_t *display_matrix(const AVFrame *frame, const AVStream *stream)
{
    const size_t matrix_bytes = 9 * sizeof(int32_t);

    for (int i = 0; i < frame->nb_side_data; i++)
        if (frame->side_data[i]->type == AV_FRAME_DATA_DISPLAYMATRIX &&
            frame->side_data[i]->size >= matrix_bytes)
            return (const void *)frame->side_data[i]->data;
#if LIBAV_HAS_STREAM_SIDE_DATA
    for (int i = 0; i < stream->nb_side_data; i++)
        if (stream->side_data[i].type == AV_PKT_DATA_DISPLAYMATRIX &&
            stream->side_data[i].size >= matrix_bytes)
            return (const void *)stream->side_data[i].data;
#else
    (void)stream;
#endif
    return NULL;
}

/* The matrix maps (x, y) to (m[0] x + m[3] y, m[1] x + m[4] y); see libavutil/display.h. */
static struct orientation orientation_of(const int32_t *m)
{
    if (m == NULL)
        return (struct orientation){ .is_transposed = false };
    if (llabs(m[1]) > llabs(m[0]))
        return (struct orientation){ true, m[1] < 0, m[3] < 0 };
    return (struct orientation){ false, m[0] < 0, m[4] < 0 };
}

static void put_sample(const struct plane *to, int x, int y, int value)
{
    const int column = to->turn.reverses_x ? to->width - 1 - x : x;
    const int row = to->turn.reverses_y ? to->height - 1 - y : y;

    if (to->turn.is_transposed)
        to->samples[column * to->line_bytes + row] = av_clip_uint8(value);
    else
        to->samples[row * to->line_bytes + column] = av_clip_uint8(value);
}

/* Read one sample as 8 bits. */
static unsigned sample(const uint8_t *line, int x, const AVComponentDescriptor *d)
{
    const uint8_t *at = line + (ptrdiff_t)x * d->step + d->offset;

    return d->depth > 8 ? (unsigned)(at[0] | at[1] << 8) >> d->shift >> (d->depth - 8) : at[0];
}

/* Shrink one plane: a sample becomes the mean of those that it replaces. Films use the values 16 to
 * 235 (colours: 240), a JPEG all: `range` is the number of values in the film. */
static void shrink(const AVFrame *from, const AVComponentDescriptor *d, int from_w, int from_h,
                   const struct plane *to, bool is_colour, int range)
{
    for (int y = 0; y < to->height; y++) {
        int y0 = y * from_h / to->height, y1 = (y + 1) * from_h / to->height;

        for (int x = 0; x < to->width; x++) {
            int x0 = x * from_w / to->width, x1 = (x + 1) * from_w / to->width, count = 0;
            int sum = 0, middle = is_colour ? 128 : 16, value;

            for (int j = y0; j < y1 || j == y0; j++)
                for (int i = x0; i < x1 || i == x0; i++, count++)
                    sum += (int)sample(
                        from->data[d->plane] + (ptrdiff_t)j * from->linesize[d->plane], i, d);
            value = sum / count;
            if (range < 255)
                value = (value - middle) * 255 / range + (is_colour ? 128 : 0);
            put_sample(to, x, y, value);
        }
    }
}

/* Planes of brightness and colour, as nearly all films and photos have them. */
static bool is_planar_yuv(const AVPixFmtDescriptor *d)
{
    const uint64_t other =
        AV_PIX_FMT_FLAG_RGB | AV_PIX_FMT_FLAG_BE | AV_PIX_FMT_FLAG_PAL | AV_PIX_FMT_FLAG_BITSTREAM;

    return (d->flags & other) == 0 && d->nb_components >= 3 && d->comp[0].depth >= 8;
}

/* Read a line of a picture in RGB, with a palette or in grey. `rgb` has three lines. */
static void read_rgb_line(const AVFrame *from, const AVPixFmtDescriptor *d, int y, uint16_t *rgb)
{
    const bool has_palette = (d->flags & AV_PIX_FMT_FLAG_PAL) != 0;

    for (int c = 0; c < 3; c++) {
        const int component = d->nb_components >= 3 ? c : 0;
        const unsigned max = (1u << d->comp[component].depth) - 1;
        uint16_t *line = rgb + (ptrdiff_t)c * from->width;

        av.av_read_image_line(line, (const uint8_t **)from->data, from->linesize, d, 0, y,
                              component, from->width, 0);
        for (int x = 0; x < from->width; x++) {
            uint32_t argb;

            if (!has_palette) {
                line[x] = (uint16_t)(line[x] * 255u / max);
                continue;
            }
            memcpy(&argb, from->data[1] + sizeof(argb) * line[x], sizeof(argb));
            line[x] = argb >> (16 - 8 * c) & 0xff;
        }
    }
}

/* Convert such a picture to the YCbCr of JPEG (ITU-T T.871). Transparency is ignored. */
static AVFrame *convert_to_yuv(const AVFrame *from, const AVPixFmtDescriptor *d)
{
    uint16_t *rgb = calloc((size_t)from->width, 3 * sizeof(*rgb));
    AVFrame *to = av.av_frame_alloc();

    if (to != NULL) {
        to->width = from->width;
        to->height = from->height;
        to->format = AV_PIX_FMT_YUV444P;
        to->color_range = AVCOL_RANGE_JPEG;
    }
    if (rgb == NULL || to == NULL || av.av_frame_get_buffer(to, 0) < 0)
        to = NULL;
    for (ptrdiff_t y = 0; to != NULL && y < from->height; y++) {
        read_rgb_line(from, d, (int)y, rgb);
        for (int x = 0; x < from->width; x++) {
            const int r = rgb[x], g = rgb[from->width + x], b = rgb[2 * from->width + x];
            const int luma = (299 * r + 587 * g + 114 * b) / 1000;

            to->data[0][y * to->linesize[0] + x] = (uint8_t)luma;
            to->data[1][y * to->linesize[1] + x] = av_clip_uint8(128 + (b - luma) * 1000 / 1772);
            to->data[2][y * to->linesize[2] + x] = av_clip_uint8(128 + (r - luma) * 1000 / 1402);
        }
    }
    free(rgb);
    return to;
}

/* Reduce the size of `to` to the largest even one of the picture's shape. */
static void choose_size(const AVFrame *from, AVRational aspect, bool is_transposed, AVFrame *to)
{
    const int width_max = to->width, height_max = to->height;
    double shape = (double)from->width / from->height;

    if (aspect.num > 0 && aspect.den > 0)
        shape *= av_q2d(aspect);
    if (is_transposed)
        shape = 1 / shape;
    to->width = (int)FFMAX(2, FFMIN(width_max, height_max * shape) + 0.5) & ~1;
    to->height = (int)FFMAX(2, FFMIN(height_max, width_max / shape) + 0.5) & ~1;
}

/* `to` comes with the limits of its size. */
static int make_small(const AVFrame *from, const int32_t *matrix, AVRational aspect, AVFrame *to)
{
    const struct orientation turn = orientation_of(matrix);
    const AVPixFmtDescriptor *d = av.av_pix_fmt_desc_get(from->format);
    const uint64_t unreadable = AV_PIX_FMT_FLAG_HWACCEL | AV_PIX_FMT_FLAG_FLOAT;
    bool is_full;

    if (d == NULL || (d->flags & unreadable) != 0 || from->width <= 0 || from->height <= 0)
        return -ENOTSUP;
    if (!is_planar_yuv(d))
        from = convert_to_yuv(from, d);
    if (from == NULL)
        return -ENOMEM;
    d = av.av_pix_fmt_desc_get(from->format);
    is_full = from->color_range == AVCOL_RANGE_JPEG || from->format == AV_PIX_FMT_YUVJ420P;
    choose_size(from, aspect, turn.is_transposed, to);
    to->format = AV_PIX_FMT_YUVJ420P;
    if (av.av_frame_get_buffer(to, 0) < 0)
        return -ENOMEM;
    for (int i = 0; i < 3; i++) {
        const int divisor = i == 0 ? 1 : 2;
        const struct plane plane = { to->data[i], to->linesize[i],
                                     (turn.is_transposed ? to->height : to->width) / divisor,
                                     (turn.is_transposed ? to->width : to->height) / divisor,
                                     turn };

        if (i == 0)
            shrink(from, &d->comp[0], from->width, from->height, &plane, false,
                   is_full ? 255 : 219);
        else
            shrink(from, &d->comp[i], -(-from->width >> d->log2_chroma_w),
                   -(-from->height >> d->log2_chroma_h), &plane, true, is_full ? 255 : 224);
    }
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
    for (size_t at = 0; r >= 0 && at < (size_t)p->size; at += CUTTER_PIECE_BYTES)
        r = child_send(CUTTER_PIECE, p->data + at, FFMIN((size_t)p->size - at, CUTTER_PIECE_BYTES));
    return r < 0 ? r : child_send(CUTTER_PIECE, "", 0);
}

/* This process ends after the picture, which frees everything. */
int cutter_child_picture(void)
{
    AVFormatContext *in = child_file_context(PICTURE_AVIO_BYTES);
    AVFrame *whole = av.av_frame_alloc(), *small = av.av_frame_alloc();
    AVCodecContext *decoder;
    struct child_request request; /* that of a view, without a meaning here */
    char formats[256];
    int video, r;

    if (in == NULL || whole == NULL || small == NULL || child_read_request(&request) < 0)
        return -ENOMEM;
    in->fps_probe_size = 0;
    snprintf(formats, sizeof(formats), "%s," IMAGE_FORMATS, in->format_whitelist);
    in->format_whitelist = av.av_strdup(formats);
    if (in->format_whitelist == NULL)
        return -ENOMEM;
    r = av.avformat_open_input(&in, "", NULL, NULL);
    if (r < 0)
        return r;
    if (strstr(in->iformat->name, "_pipe") == NULL) /* It would decode an image twice. */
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
    small->width = PICTURE_WIDTH;
    small->height = PICTURE_HEIGHT_MAX;
    if (r >= 0)
        r = make_small(whole, display_matrix(whole, in->streams[video]),
                       in->streams[video]->sample_aspect_ratio, small);
    return r < 0 ? r : send_jpeg(small);
}

int cutter_child_heif(bool is_large)
{
    AVFormatContext *in = child_file_context(PICTURE_AVIO_BYTES);
    AVFrame *whole = av.av_frame_alloc(), *small = av.av_frame_alloc();
    struct child_request request;
    int r;

    if (in == NULL || whole == NULL || small == NULL || child_read_request(&request) < 0)
        return -ENOMEM;
    r = child_heif_decode(in->pb, whole);
    if (r < 0)
        return r;
    small->width = is_large ? FFMIN(whole->width, PICTURE_LARGE_SIDE) : PICTURE_WIDTH;
    small->height = is_large ? FFMIN(whole->height, PICTURE_LARGE_SIDE) : PICTURE_HEIGHT_MAX;
    r = make_small(whole, NULL, (AVRational){ 1, 1 }, small);
    return r < 0 ? r : send_jpeg(small);
}
