/* GET /frame?path=: a picture for a film or folder.
 *
 * Happy path: a picture lies beside the film, as media servers keep them. Else one is decoded, by a
 * child process (ingest/cut/child_picture.c), FRAMES_AT_ONCE at the same time, and cached.
 * That process also scales down an image that is too large for a thumbnail. With large=1, it
 * converts a HEIF photo for the whole screen.
 * Failure modes: 204 if there is no picture, which browsers do not report as an error of the page.
 * With large=1, 422 says what the server lacks to decode the photo. */
#include "common/base/buf.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/web/frame_cache.h"
#include "fs/web/sidecar.h"
#include "fs/web/view.h"
#include "fs/web/web.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FRAME_FILE_BYTES_MAX (64u << 10) /* A larger image is scaled down. */
#define FRAME_JPEG_BYTES_MAX (8u << 20)
#define SAMPLE_DEPTH_MAX     3
#define FRAMES_AT_ONCE       2 /* pictures that are decoded at the same time */

static struct {
    pthread_once_t once;
    struct vs_exec *exec;
} frames = { .once = PTHREAD_ONCE_INIT };

static void frames_start(void)
{
    if (vs_exec_start(&frames.exec, "vs-frame", FRAMES_AT_ONCE) < 0)
        frames.exec = NULL;
}

static void reply_none(struct http_req *q)
{
    http_reply_header(q, "Cache-Control", "private, max-age=60");
    http_reply(q, 204, NULL, "", 0);
}

/* ---- pictures that are decoded ---- */

struct frame_task {
    struct vs_job job;
    struct http_req *q;
    int fd;
    bool is_artwork; /* It can change without the URL, which has the time of its video. */
    enum cutter_picture picture;
    bool has_read, has_read_error;
    struct vs_buf jpeg;
    char cause[CUTTER_CAUSE_BYTES]; /* of a failure, if the child knows it */
};

static int64_t frame_read(void *arg, uint64_t offset, void *dst, size_t len)
{
    struct frame_task *t = arg;
    ssize_t n = pread(t->fd, dst, len, (off_t)offset);

    t->has_read = true;
    t->has_read_error = n < 0;
    return n < 0 ? -errno : n;
}

static int frame_piece(void *arg, const void *bytes, size_t len)
{
    struct frame_task *t = arg;

    return vs_buf_append(&t->jpeg, bytes, len, FRAME_JPEG_BYTES_MAX);
}

/* Reply, and free the task. */
static void frame_finish(struct frame_task *t)
{
    if (t->jpeg.len > 0) {
        http_reply_header(t->q, "Cache-Control",
                          t->is_artwork ? "private, max-age=600" : "private, max-age=86400");
        http_reply(t->q, 200, "image/jpeg", t->jpeg.data, t->jpeg.len);
    } else if (t->picture == CUTTER_HEIF_LARGE && t->cause[0] != '\0') {
        http_reply_error(t->q, 422, "decoder", "%s.", t->cause);
    } else {
        reply_none(t->q);
    }
    vs_buf_close(&t->jpeg);
    vs_cleanup_fd(&t->fd);
    free(t);
}

static void decode_and_cache(struct frame_task *t, struct cutter *cutter, const struct stat *st)
{
    const struct cutter_view v = { .picture = t->picture,
                                   .file_bytes = (uint64_t)st->st_size,
                                   .cause = t->cause,
                                   .arg = t,
                                   .read = frame_read,
                                   .piece = frame_piece };
    const int r = cutter_view(cutter, &v);
    /* A missing disk or decoder, or a busy machine, is worth another attempt. */
    const bool is_undecodable = r == -EPIPE && t->has_read && !t->has_read_error;

    if (r < 0)
        t->jpeg.len = 0;
    if (t->picture != CUTTER_HEIF_LARGE && (r == 0 || is_undecodable))
        frame_cache_put(st, &t->jpeg);
}

static void frame_decode(struct vs_job *job)
{
    struct frame_task *t = vs_container_of(job, struct frame_task, job);
    struct cutter *cutter;
    struct stat st;

    (void)caller_assume(&caller_server); /* The file is open, and the parser is shared. */
    cutter = view_cutter();
    if (cutter != NULL && web_check_file(t->fd, &st) == 0)
        decode_and_cache(t, cutter, &st);
    frame_finish(t);
}

/* Check that the viewer may read this file. It is not opened, because that wakes its disks. */
static bool stat_if_readable(int folder, const char *path, struct stat *ret)
{
    VS_AUTO_FD int fd = web_open_below(folder, path, O_PATH);

    return fd >= 0 && web_check_file(fd, ret) == 0 && web_check_access(fd, R_OK) == 0;
}

static bool is_heif(const char *path)
{
    return (sidecar_type(path)->traits & FILE_HEIF) != 0;
}

static bool is_requested(struct http_req *q, const char *path)
{
    const char *requested = http_req_query(q, "path");

    return requested != NULL && strcmp(requested, path) == 0;
}

/* Decode a picture of this film, or scale down this image. */
static void frame_start(struct http_req *q, int folder, const char *path, bool is_image)
{
    struct frame_task *t = calloc(1, sizeof(*t));
    struct stat st;
    bool is_cached;

    pthread_once(&frames.once, frames_start);
    if (t == NULL || frames.exec == NULL) {
        free(t);
        reply_none(q);
        return;
    }
    *t = (struct frame_task){ .q = q, .fd = -1, .is_artwork = is_image && !is_requested(q, path) };
    if (is_heif(path))
        t->picture = web_get_flag(q, "large") ? CUTTER_HEIF_LARGE : CUTTER_HEIF_THUMBNAIL;
    is_cached = t->picture != CUTTER_HEIF_LARGE && stat_if_readable(folder, path, &st) &&
                frame_cache_get(&st, &t->jpeg);
    if (!is_cached)
        t->fd = web_open_unwatched(folder, path);
    if (t->fd >= 0)
        vs_exec_run(frames.exec, &t->job, frame_decode);
    else
        frame_finish(t);
}

/* ---- pictures beside films ---- */

/* Reply with a picture. False: there is none of this name. */
static bool frame_reply(int folder, struct http_req *q, const char *path)
{
    struct stat st;
    VS_AUTO_FD int fd = -1;
    void *memory;

    if (!stat_if_readable(folder, path, &st)) { /* Before Linux 5.8, only an open can tell. */
        fd = web_open_unwatched(folder, path);
        if (fd < 0 || web_check_file(fd, &st) < 0)
            return false;
    }
    if (st.st_size > FRAME_FILE_BYTES_MAX || is_heif(path)) {
        frame_start(q, folder, path, true);
        return true;
    }
    if (fd < 0)
        fd = web_open_unwatched(folder, path);
    if (fd < 0 || st.st_size == 0)
        return false;
    memory = http_req_memory(q, (size_t)st.st_size);
    if (memory == NULL || fd_read_all(fd, memory, (size_t)st.st_size) != (ssize_t)st.st_size) {
        http_reply_error(q, 503, "busy", "'%.300s' cannot be read now; try again.", path);
        return true;
    }
    http_reply_header(q, "Cache-Control", "private, max-age=60");
    http_reply_lent(q, 200, web_file_type(path), memory, (size_t)st.st_size);
    return true;
}

/* Film.jpg, Film-poster.jpg, Film.png */
static bool frame_beside(int folder, struct http_req *q, const char *path)
{
    static const char *const ends[] = { ".jpg", "-poster.jpg", ".png" };
    const char *slash = strrchr(path, '/'), *dot = strrchr(path, '.');
    size_t len =
        dot != NULL && (slash == NULL || dot > slash) ? (size_t)(dot - path) : strlen(path);
    char picture[WEB_PATH_BYTES + 16];

    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        snprintf(picture, sizeof(picture), "%.*s%s", (int)len, path, ends[i]);
        if (frame_reply(folder, q, picture))
            return true;
    }
    return false;
}

/* `len` is the length of the folder's path. */
static bool frame_of_folder(int folder, struct http_req *q, const char *path, size_t len)
{
    static const char *const names[] = { "poster.jpg", "folder.jpg", "poster.png", "folder.png" };
    char picture[WEB_PATH_BYTES + 16];

    for (size_t i = 0; len > 0 && i < sizeof(names) / sizeof(names[0]); i++) {
        snprintf(picture, sizeof(picture), "%.*s/%s", (int)len, path, names[i]);
        if (frame_reply(folder, q, picture))
            return true;
    }
    return false;
}

/* Find the first video of a folder, or else of its first subfolder, or else the first image. */
static bool find_sample(int folder, char path[WEB_PATH_BYTES])
{
    for (unsigned depth = 0; depth < SAMPLE_DEPTH_MAX; depth++) {
        const struct catalog_entry *best = NULL;
        size_t len = strlen(path);
        struct catalog_dir d;
        bool is_dir;
        int best_rank = 0, r = catalog_dir_read(folder, path, true, &d);

        for (size_t i = 0; r == 0 && i < d.count; i++) {
            const struct catalog_entry *e = &d.v[i];
            enum file_kind kind = sidecar_type(e->name)->kind;
            int rank = e->dir != NULL ? 2 : kind == FILE_KIND_VIDEO ? 3 : kind == FILE_KIND_IMAGE;

            if (rank > best_rank && e->name[0] != '.' &&
                len + strlen(e->name) + 2 <= WEB_PATH_BYTES) {
                best = e;
                best_rank = rank;
            }
        }
        if (best != NULL)
            snprintf(path + len, WEB_PATH_BYTES - len, "%s%s", len > 0 ? "/" : "", best->name);
        is_dir = best != NULL && best->dir != NULL;
        catalog_dir_close(&d);
        if (!is_dir)
            return best_rank > 0;
    }
    return false;
}

static void frame_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    VS_AUTO_FD int fd = -1;
    char path[WEB_PATH_BYTES];
    const char *slash;
    struct stat st;

    if (!web_get_path(q, path))
        return;
    http_reply_header(q, "Vary", "Cookie"); /* The next user of this browser may see less. */
    fd = folder < 0 ? folder : web_open_below(folder, path, O_PATH);
    if (fd < 0 || fstat(fd, &st) < 0) {
        web_reply_error(q, fd < 0 ? fd : -errno, path);
        return;
    }
    if (S_ISDIR(st.st_mode)) {
        if (frame_of_folder(folder, q, path, strlen(path)))
            return;
        if (!find_sample(folder, path)) {
            reply_none(q);
            return;
        }
    }
    if (sidecar_type(path)->kind == FILE_KIND_IMAGE) {
        if (!frame_reply(folder, q, path))
            reply_none(q);
        return;
    }
    slash = strrchr(path, '/');
    if (!frame_beside(folder, q, path) &&
        !frame_of_folder(folder, q, path, slash != NULL ? (size_t)(slash - path) : 0))
        frame_start(q, folder, path, false);
}

static void frame_run(struct http_req *q)
{
    web_start_with_link(q, frame_answer);
}

const struct http_route web_frame_routes[] = {
    { .path = "/frame", .methods = HTTP_GET, .begin = people_with_film, .run = frame_run },
};
const unsigned web_frame_routes_count = sizeof(web_frame_routes) / sizeof(web_frame_routes[0]);
