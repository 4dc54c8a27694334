/* GET /view/subtitles?path=Video.en.srt: a subtitle file as WebVTT.
 * GET /view/subtitles?path=Video.mkv&track=N&from=S&to=S: the cues of a track that begin in that
 * range. They are spread over the whole file, so a player requests the range that it is playing.
 *
 * Happy path: a sandboxed child parses the file (ingest/cut/child_subtitles.c), and the cues are
 * escaped here. Failure modes: 503 if too many requests wait; 413 for too much text; 422 for
 * text without a cue; 500 `parser`.
 *
 * Threads: SUBTITLES_AT_ONCE of its own, so that it cannot hold up other requests. */
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "common/text/charset.h"
#include "common/text/edited_file.h"
#include "fs/web/sidecar.h"
#include "fs/web/view.h"
#include "ingest/cut/srt_times.h"
#include "ingest/cut/webvtt.h"
#include <errno.h>
#include <string.h>

#define SUBTITLES_AT_ONCE        2
#define SUBTITLES_TASKS_MAX      64 /* running or waiting */
#define SUBTITLES_FILE_BYTES_MAX ((size_t)8 << 20)
#define SUBTITLES_RANGE_S_MAX    600u

struct extraction {
    struct vs_job job;
    struct http_req *q;
    struct caller caller;
    char path[WEB_PATH_BYTES], cause[CUTTER_CAUSE_BYTES];
    struct cutter_view request;
    int fd;
    struct vs_buf text; /* a subtitle file as UTF-8 */
    struct vs_buf vtt;
    bool has_cues;
};

static struct {
    pthread_once_t once;
    struct vs_exec *exec;
    atomic_uint tasks;
} subtitles = { .once = PTHREAD_ONCE_INIT };

static void subtitles_start(void)
{
    if (vs_exec_start(&subtitles.exec, "vs-subtitles", SUBTITLES_AT_ONCE) < 0)
        subtitles.exec = NULL;
}

static int64_t read_video(void *arg, uint64_t offset, void *dst, size_t len)
{
    const struct extraction *e = arg;
    ssize_t n = pread(e->fd, dst, len, (off_t)offset);

    return n < 0 ? -errno : n;
}

/* cutter_view() reads only at offsets within the file. */
static int64_t read_text(void *arg, uint64_t offset, void *dst, size_t len)
{
    const struct extraction *e = arg;

    if (len > e->text.len - offset)
        len = (size_t)(e->text.len - offset);
    memcpy(dst, e->text.data + offset, len);
    return (int64_t)len;
}

static int add_cue(void *arg, uint32_t start_ms, uint32_t end_ms, const char *text, size_t len)
{
    struct extraction *e = arg;

    e->has_cues = true;
    return webvtt_add_cue(&e->vtt, start_ms, end_ms, text, len);
}

/* Extensions are often wrong, so the content decides. */
static uint32_t format_of(const struct vs_buf *text)
{
    const size_t start = edited_file_bom_bytes(text->data, text->len);

    if (text->len >= start + 6 && memcmp(text->data + start, "WEBVTT", 6) == 0)
        return CUTTER_FILE_VTT;
    return text->len > 0 && memmem(text->data, text->len, "\nDialogue:", 10) != NULL
               ? CUTTER_FILE_ASS
               : CUTTER_FILE_SRT;
}

/* The parsers do not take a lone carriage return for a line end. */
static void convert_line_ends(struct vs_buf *text)
{
    uint8_t next = 0;

    for (size_t i = text->len; i-- > 0;) {
        if (text->data[i] != '\r')
            next = text->data[i];
        else if (next != '\n')
            text->data[i] = '\n';
    }
}

static int complete_times(struct vs_buf *text)
{
    struct vs_buf completed = { 0 };
    const int r =
        srt_times_complete(text->data, text->len, &completed, 4 * SUBTITLES_FILE_BYTES_MAX);

    vs_buf_close(text);
    *text = completed;
    return r;
}

/* A file in an unknown format would otherwise look like one without dialogue. */
static bool has_only_unreadable_text(const struct extraction *e)
{
    if (e->has_cues || e->request.stream == CUTTER_FILE_VTT)
        return false;
    for (size_t i = edited_file_bom_bytes(e->text.data, e->text.len); i < e->text.len; i++)
        if (e->text.data[i] > ' ')
            return true;
    return false;
}

static int load_text(struct extraction *e, uint64_t file_bytes)
{
    VS_AUTO_FREE uint8_t *bytes = NULL;
    ssize_t n;
    int r;

    if (file_bytes > SUBTITLES_FILE_BYTES_MAX)
        return -EMSGSIZE;
    bytes = malloc(file_bytes + 1);
    n = bytes != NULL ? fd_read_all(e->fd, bytes, file_bytes) : -ENOMEM;
    if (n < 0)
        return (int)n;
    r = charset_to_utf8(bytes, (size_t)n, &e->text, 3 * SUBTITLES_FILE_BYTES_MAX);
    convert_line_ends(&e->text);
    if (r == 0 && format_of(&e->text) == CUTTER_FILE_SRT)
        r = complete_times(&e->text);
    e->request.file_bytes = e->text.len;
    e->request.read = read_text;
    e->request.stream = format_of(&e->text);
    e->request.from_ms = 0;
    e->request.to_ms = UINT32_MAX;
    return r;
}

static int open_source(const struct extraction *e)
{
    int r = caller_assume(&e->caller);
    VS_AUTO_FD int folder = r < 0 ? r : web_open_folder(http_req_arg(e->q));

    r = folder < 0 ? folder : web_open_unwatched(folder, e->path);
    (void)caller_assume(&caller_server);
    return r;
}

static int extract(struct extraction *e)
{
    struct cutter *cutter = view_cutter();
    struct stat st;
    int r;

    e->fd = open_source(e);
    r = e->fd < 0 ? e->fd : web_check_file(e->fd, &st);
    if (r < 0)
        return r;
    e->request.file_bytes = (uint64_t)st.st_size;
    if (sidecar_is_subtitles(e->path))
        r = load_text(e, (uint64_t)st.st_size);
    if (r == 0)
        r = cutter != NULL ? webvtt_begin(&e->vtt) : -ENOMEM;
    return r < 0 ? r : cutter_view(cutter, &e->request);
}

static void extraction_run(struct vs_job *job)
{
    struct extraction *e = vs_container_of(job, struct extraction, job);
    int r = extract(e);

    if (e->fd >= 0)
        close(e->fd);
    view_log_failure(r, e->path, e->cause);
    http_reply_header(e->q, "Cache-Control", "no-store");
    if (r == 0 && has_only_unreadable_text(e))
        http_reply_error(e->q, 422, "format",
                         "'%.300s' has no subtitles in the formats SRT, ASS or WebVTT.", e->path);
    else if (r == 0)
        http_reply(e->q, 200, "text/vtt; charset=utf-8", e->vtt.data, e->vtt.len);
    else if (r == -EMSGSIZE)
        http_reply_error(e->q, 413, "size", "The subtitles of '%.300s' are larger than 8 MiB.",
                         e->path);
    else
        view_reply_failure(e->q, r, e->path, e->cause);
    vs_buf_close(&e->text);
    vs_buf_close(&e->vtt);
    free(e);
    atomic_fetch_sub(&subtitles.tasks, 1);
}

/* False: the request was answered with an error. */
static bool read_query(struct http_req *q, struct extraction *e)
{
    uint64_t track = CUTTER_NO_STREAM, from_s = 0, to_s;
    bool is_valid = view_number_arg(q, "track", MF_STREAMS_MAX, &track) &&
                    view_number_arg(q, "from", VIEW_FROM_S_MAX - SUBTITLES_RANGE_S_MAX, &from_s);

    if (!web_get_path(q, e->path))
        return false;
    to_s = from_s + SUBTITLES_RANGE_S_MAX;
    if (!is_valid || !view_number_arg(q, "to", to_s, &to_s) ||
        (track == CUTTER_NO_STREAM && !sidecar_is_subtitles(e->path))) {
        http_reply_error(q, 400, "invalid",
                         "Give a subtitle file, or a video with a 'track' number; 'from' and 'to' "
                         "are seconds, at most %u apart.",
                         SUBTITLES_RANGE_S_MAX);
        return false;
    }
    e->q = q;
    e->caller = people_caller_with_link(q);
    e->request = (struct cutter_view){ .from_ms = (uint32_t)from_s * 1000,
                                       .to_ms = (uint32_t)to_s * 1000,
                                       .stream = (uint32_t)track,
                                       .cause = e->cause,
                                       .arg = e,
                                       .read = read_video,
                                       .cue = add_cue };
    return true;
}

void view_subtitles_run(struct http_req *q)
{
    struct extraction *e = calloc(1, sizeof(*e));

    pthread_once(&subtitles.once, subtitles_start);
    if (atomic_fetch_add(&subtitles.tasks, 1) >= SUBTITLES_TASKS_MAX || e == NULL ||
        subtitles.exec == NULL) {
        http_reply_error(q, 503, "busy", "Too many subtitles are being read; try again later.");
    } else if (read_query(q, e)) {
        vs_exec_run(subtitles.exec, &e->job, extraction_run);
        return;
    }
    atomic_fetch_sub(&subtitles.tasks, 1);
    free(e);
}
