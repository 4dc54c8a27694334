/* GET /file?path=: the bytes of a film, whole or a range.
 *
 * Happy path: a client gets exactly the range that it requested. Only the page's own player, which
 * sends `view`, gets at most WEB_RANGE_BYTES at a time, read here, so that no thread of the HTTP
 * server waits for the nodes. Browsers request the rest when they need it (RFC 9110, 15.3.7), but
 * curl, wget and ffmpeg take a shorter response for the end of the file. Failure modes: 416 for a
 * range beyond the end; 503 without memory. */
#include "common/base/cleanup.h"
#include "common/http/range.h"
#include "fs/web/sidecar.h"
#include "fs/web/web.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

const char *web_file_type(const char *path)
{
    const char *type = sidecar_type(path)->media_type;

    return type != NULL ? type : "application/octet-stream";
}

int web_check_file(int fd, struct stat *ret)
{
    if (fstat(fd, ret) < 0)
        return -errno;
    return S_ISREG(ret->st_mode) ? 0 : S_ISDIR(ret->st_mode) ? -EISDIR : -EACCES;
}

static void set_content_range(struct http_req *q, uint64_t total, uint64_t first, uint64_t bytes)
{
    char text[96];

    snprintf(text, sizeof(text), "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, first, first + bytes - 1,
             total);
    http_reply_header(q, "Content-Range", text);
}

/* Reply to the page's player with the beginning of a range. */
static void file_reply_piece(struct http_req *q, struct handle *h, uint64_t total, uint64_t first,
                             uint64_t bytes)
{
    /* After a seek the picture waits for the whole answer, so that one is small. */
    size_t max = first == h->next ? WEB_RANGE_BYTES : WEB_SEEK_BYTES;
    size_t len = bytes < max ? (size_t)bytes : max, got = 0;
    uint8_t *memory = http_req_memory(q, len);
    ssize_t n = 1;

    if (memory == NULL) {
        http_reply_error(q, 503, "busy", "Too many concurrent reads; retry in a second.");
        return;
    }
    while (got < len && n > 0) {
        n = pread(h->fd, memory + got, len - got, (off_t)(first + got));
        got += n > 0 ? (size_t)n : 0;
    }
    if (got == 0) {
        web_reply_error(q, n < 0 ? -errno : -EIO, h->path);
        return;
    }
    h->next = first + got;
    set_content_range(q, total, first, got);
    http_reply_lent(q, 206, web_file_type(h->path), memory, got);
}

/* Reply with all of these bytes, which a thread of the HTTP server reads while it sends. A read
 * error cuts the connection before Content-Length is reached. */
static void file_reply_all(struct http_req *q, const struct handle *h, int status, uint64_t first,
                           uint64_t bytes)
{
    int fd = bytes > 0 ? fcntl(h->fd, F_DUPFD_CLOEXEC, 0) : -1;

    if (fd >= 0)
        http_reply_file(q, status, web_file_type(h->path), fd, first, bytes, NULL, NULL);
    else if (bytes > 0)
        web_reply_error(q, -errno, h->path);
    else
        http_reply(q, status, web_file_type(h->path), "", 0);
}

static void file_reply(struct http_req *q, struct handle *h, const struct stat *st)
{
    const char *range = http_req_header(q, "Range"), *same = http_req_header(q, "If-Range");
    uint64_t first, bytes, total = (uint64_t)st->st_size;
    char tag[80];
    int r = 0;

    snprintf(tag, sizeof(tag), "\"%" PRIx64 "-%" PRIx64 "-%" PRIx64 ".%09ld\"",
             (uint64_t)st->st_ino, total, (uint64_t)st->st_mtim.tv_sec, st->st_mtim.tv_nsec);
    http_reply_header(q, "ETag", tag);
    http_reply_header(q, "Accept-Ranges", "bytes");
    http_reply_header(q, "Cache-Control", "no-cache");
    /* A browser that continues a film which was replaced meanwhile gets the new one from its
     * start. */
    if (range != NULL && (same == NULL || strcmp(same, tag) == 0))
        r = http_range_parse(range, total, &first, &bytes);
    if (r < 0) {
        snprintf(tag, sizeof(tag), "bytes */%" PRIu64, total);
        http_reply_header(q, "Content-Range", tag);
        http_reply_error(q, 416, "range",
                         "'%.300s' has %" PRIu64 " bytes; request a range within them.", h->path,
                         total);
    } else if (http_req_method(q) == HTTP_HEAD) {
        http_reply_head(q, 200, web_file_type(h->path), total);
    } else if (r == 1 && http_req_query(q, "view") != NULL) {
        file_reply_piece(q, h, total, first, bytes);
    } else if (r == 1) {
        set_content_range(q, total, first, bytes);
        file_reply_all(q, h, 206, first, bytes);
    } else {
        file_reply_all(q, h, 200, 0, total);
    }
}

static void file_answer(struct web *w, struct http_req *q)
{
    char path[WEB_PATH_BYTES];
    struct handle *h;
    struct stat st;
    int r;

    if (!web_get_path(q, path))
        return;
    r = handles_get(w, http_req_query(q, "view"), path, &h);
    if (r < 0) {
        web_reply_error(q, r, path);
        return;
    }
    r = web_check_file(h->fd, &st);
    if (r < 0)
        web_reply_error(q, r, path);
    else
        file_reply(q, h, &st);
    handles_put(&w->handles, h);
}

/* POST /file/end?view=ID: a player has ended. */
static void end_answer(struct web *w, struct http_req *q)
{
    const char *view = http_req_query(q, "view");

    if (view != NULL)
        handles_end(&w->handles, view);
    http_reply(q, 204, NULL, "", 0);
}

static void file_run(struct http_req *q)
{
    if (people_begin_download(q))
        web_start_with_link(q, file_answer);
}

static void end_run(struct http_req *q)
{
    web_start_with_link(q, end_answer);
}

const struct http_route web_file_routes[] = {
    { .path = "/file",
      .methods = HTTP_GET,
      .begin = people_with_film,
      .run = file_run,
      .end = people_end_download },
    { .path = "/stream/",
      .methods = HTTP_GET,
      .begin = people_with_stream_link,
      .run = file_run,
      .end = people_end_download },
    { .path = "/file/end", .methods = HTTP_POST, .begin = people_with_film, .run = end_run },
};
const unsigned web_file_routes_count = sizeof(web_file_routes) / sizeof(web_file_routes[0]);
