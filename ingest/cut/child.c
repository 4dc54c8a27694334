/* child: the main function of the child process. It enters the sandbox, and then parses a film. */
#include "ingest/cut/child.h"
#include "common/base/err.h"
#include "common/os/text_file.h"
#include "ingest/cut/cutter.h"
#include "ingest/cut/host.h"
#include "ingest/cut/sandbox.h"
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Freed memory up to this size is used again for the next picture. By default the kernel gets back
 * that of each large picture, and clears new memory for the next one. */
#define CHILD_KEPT_BYTES    (32 << 20)
#define CHILD_BAD_READS_MAX 1000 /* in a row */

int child_read(void *dst, size_t len)
{
    return fd_read_all(CUTTER_FD_IN, dst, len) == (ssize_t)len ? 0 : -EPIPE;
}

int child_send(uint8_t type, const void *payload, size_t len)
{
    uint8_t header[CUTTER_HEADER_BYTES];
    int r;

    cutter_header_encode(header, type, (uint32_t)len);
    r = fd_write_all(CUTTER_FD_OUT, header, sizeof(header));
    return r < 0 ? r : fd_write_all(CUTTER_FD_OUT, payload, len);
}

int child_read_request(struct child_request *ret)
{
    uint8_t bytes[CUTTER_REQUEST_BYTES];
    struct vs_rd r = vs_rd_init(bytes, sizeof(bytes));

    if (child_read(bytes, sizeof(bytes)) < 0)
        return -EPIPE;
    ret->from_ms = vs_rd_u32(&r);
    ret->stream = vs_rd_u32(&r);
    ret->to_ms = vs_rd_u32(&r);
    ret->audio_mode = vs_rd_u32(&r);
    return 0;
}

static char last_error[120];

__attribute__((format(printf, 3, 0))) static void keep_error(void *context, int level,
                                                             const char *format, va_list arguments)
{
    (void)context;
    if (level > AV_LOG_ERROR)
        return;
    vsnprintf(last_error, sizeof(last_error), format, arguments);
    last_error[strcspn(last_error, "\n")] = '\0';
}

void child_capture_errors(void)
{
    av.av_log_set_callback(keep_error);
}

void child_error_text(int err, char *ret, size_t bytes)
{
    char text[AV_ERROR_MAX_STRING_SIZE];

    /* The libraries use EINVAL for content that they cannot handle. */
    if (err == AVERROR(EINVAL) || av.av_strerror(err, text, sizeof(text)) < 0)
        snprintf(text, sizeof(text), "unsupported or damaged content");
    if (last_error[0] != '\0')
        snprintf(ret, bytes, "%s (%s)", text, last_error);
    else
        snprintf(ret, bytes, "%s", text);
}

int child_fail(enum cutter_failure reason, const char *action, int err)
{
    char cause[192], message[256];

    child_error_text(err, cause, sizeof(cause));
    snprintf(message, sizeof(message), "%c%.60s: %s", (char)reason, action, cause);
    (void)child_send(CUTTER_FAILED, message, strlen(message));
    return err;
}

/* Refuse to open further files, which a container can name (playlists, concat scripts). */
static int child_refuse_open(AVFormatContext *c, AVIOContext **io, const char *url, int flags,
                             AVDictionary **options)
{
    (void)c;
    (void)io;
    (void)url;
    (void)flags;
    (void)options;
    return AVERROR(EACCES);
}

AVFormatContext *child_context(AVIOContext *io)
{
    AVFormatContext *c = av.avformat_alloc_context();

    if (c == NULL || io == NULL)
        return NULL;
    c->pb = io;
    c->io_open = child_refuse_open;
    c->flags |= AVFMT_FLAG_CUSTOM_IO;
    c->protocol_whitelist = av.av_strdup("none");
    c->format_whitelist =
        av.av_strdup("matroska,webm,mov,mp4,m4a,3gp,3g2,mj2,avi,flv,ogg,mpeg,mpegts,asf,mxf,rm");
    return c;
}

int child_read_packet(AVFormatContext *c, AVPacket *ret)
{
    int r = AVERROR(EAGAIN);

    for (unsigned i = 0;
         i < CHILD_BAD_READS_MAX && (r == AVERROR(EAGAIN) || r == AVERROR_INVALIDDATA); i++)
        r = av.av_read_frame(c, ret);
    return r;
}

int child_open_decoder(const AVStream *st, AVCodecContext **ret)
{
    const AVCodec *codec = av.avcodec_find_decoder(st->codecpar->codec_id);
    AVCodecContext *c = codec != NULL ? av.avcodec_alloc_context3(codec) : NULL;
    int r =
        c != NULL ? av.avcodec_parameters_to_context(c, st->codecpar) : AVERROR_DECODER_NOT_FOUND;

    if (r < 0)
        return r;
    c->thread_count = 1; /* This process may start no threads. */
    c->pkt_timebase = st->time_base;
    r = av.avcodec_open2(c, codec, NULL);
    if (r >= 0)
        *ret = c;
    return r;
}

uint32_t child_time_ms(const AVStream *st, int64_t ts)
{
    int64_t ms;

    if (ts == AV_NOPTS_VALUE)
        return UINT32_MAX;
    if (st->start_time != AV_NOPTS_VALUE)
        ts -= st->start_time;
    ms = av.av_rescale_q(ts, st->time_base, (AVRational){ 1, 1000 });
    if (ms < 0)
        ms = 0;
    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX - 1;
}

int child_video_stream(const AVFormatContext *c)
{
    for (unsigned i = 0; i < c->nb_streams; i++)
        if (c->streams[i]->codecpar->codec_type == AVMEDIA_TYPE_VIDEO &&
            (c->streams[i]->disposition & AV_DISPOSITION_ATTACHED_PIC) == 0)
            return (int)i;
    return -1;
}

/* libde265 always starts a thread, whose own arena would count against the limit of memory. */
static int child_run_heif(bool is_large)
{
    mallopt(M_ARENA_MAX, 1);
    child_heif_load();
    if (!cutter_sandbox_enter_with_threads())
        return 1;
    return cutter_child_heif(is_large) < 0 ? 1 : 0;
}

static int child_run(const char *format)
{
    int r;

    signal(SIGPIPE, SIG_DFL);
    mallopt(M_MMAP_THRESHOLD, CHILD_KEPT_BYTES);
    mallopt(M_TRIM_THRESHOLD, CHILD_KEPT_BYTES);
    if (strcmp(format, CUTTER_HEIF_FORMAT) == 0)
        return child_run_heif(false);
    if (strcmp(format, CUTTER_HEIF_LARGE_FORMAT) == 0)
        return child_run_heif(true);
    if (!cutter_sandbox_enter())
        return 1;
    if (strcmp(format, CUTTER_VIEW_FORMAT) == 0)
        r = cutter_child_view();
    else if (strcmp(format, CUTTER_PICTURE_FORMAT) == 0)
        r = cutter_child_picture();
    else if (strcmp(format, CUTTER_SUBTITLES_FORMAT) == 0)
        r = cutter_child_subtitles();
    else
        r = format[0] != '\0' ? cutter_child_live(format) : cutter_child_probe();
    return r < 0 ? 1 : 0;
}

int cutter_main(void)
{
    if (libav_load() < 0)
        return CUTTER_NO_LIBRARY;
    av.av_log_set_level(AV_LOG_QUIET);
    return cutter_host_main(child_run);
}
