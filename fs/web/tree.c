/* Requests about a whole folder:
 *
 *   GET /api/usage?path=     the number and size of the files
 *   GET /api/deletion?path=  the same, how many of them the trash would not keep, and the other
 *                            half of a Live Photo
 *   GET /archive?path=       the folder as a tar archive, in the format of GNU tar
 *
 * Happy path: one walk finds all entries, so the length of the archive is known, and the files are
 * read while it is sent. Failure modes: 403 if an entry is not readable; 409 if a file is lost; 413
 * beyond ENTRIES_MAX; a file that changes its size or becomes unreadable cuts off the download. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "fs/mount/trash/request.h"
#include "fs/web/sidecar.h"
#include "fs/web/web.h"
#include "meta/model/trash.h"
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>

#define ENTRIES_MAX     200000
#define PATHS_BYTES_MAX (32u << 20)
#define BLOCK           ((size_t)512)
#define NAME_FIELD      100
/* The blocks of a long link target, of a long name, and the header itself. */
#define HEAD_BYTES_MAX  (2 * (BLOCK + WEB_PATH_BYTES + BLOCK) + BLOCK)

struct entry {
    char *path, *target; /* `target` is that of a symbolic link, or NULL */
    mode_t mode;
    uint64_t bytes, modified_s;
};

struct tree {
    struct caller caller;
    int folder;
    bool is_archive;
    size_t skip; /* bytes of each path that the archive omits */
    struct entry *v;
    size_t count, cap, path_bytes;
    /* the entry that is being sent */
    size_t next;
    uint64_t start, end, data_bytes;
    int fd;
    size_t head_bytes;
    char head[HEAD_BYTES_MAX];
};

/* ---- the walk ---- */

static void tree_free(struct tree *t)
{
    if (t == NULL)
        return;
    for (size_t i = 0; i < t->count; i++) {
        free(t->v[i].path);
        free(t->v[i].target);
    }
    vs_cleanup_fd(&t->fd);
    vs_cleanup_fd(&t->folder);
    free(t->v);
    free(t);
}

static void tree_end(struct http_req *q)
{
    tree_free(http_req_state(q));
}

/* The target of a symbolic link can have names from outside a person's grants. */
static bool link_is_hidden(const struct tree *t, const char *path)
{
    VS_AUTO_FD int target = -1;

    if (!t->is_archive || !caller_is_person())
        return false;
    target = web_open_below(t->folder, path, O_PATH);
    return target < 0;
}

static bool is_lost(int fd)
{
    char link[WEB_FD_PATH_BYTES], state[sizeof("lost")] = "";

    return getxattr(web_fd_path(fd, link), "user.vstack.state", state, sizeof(state) - 1) > 0 &&
           strcmp(state, "lost") == 0;
}

static int tree_add(struct tree *t, const char *path)
{
    VS_AUTO_FD int fd = web_open_no_links(t->folder, path, O_PATH | O_NOFOLLOW);
    char target[WEB_PATH_BYTES] = "";
    struct entry *e;
    struct stat st;

    if (fd < 0 || fstat(fd, &st) < 0)
        return fd < 0 ? fd : -errno;
    if (S_ISLNK(st.st_mode) && link_is_hidden(t, path))
        return 0;
    if (S_ISLNK(st.st_mode) && readlinkat(fd, "", target, sizeof(target) - 1) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode) && !S_ISLNK(st.st_mode))
        return 0;
    if (t->is_archive && S_ISREG(st.st_mode) && web_check_access(fd, R_OK) == -EACCES)
        return -EACCES;
    if (t->is_archive && S_ISREG(st.st_mode) && is_lost(fd))
        return -VS_ELOST;
    t->path_bytes += strlen(path) + strlen(target);
    if (t->count == ENTRIES_MAX || t->path_bytes > PATHS_BYTES_MAX)
        return -E2BIG;
    if (vs_array_room(t->v, t->count, t->cap) < 0)
        return -ENOMEM;
    e = &t->v[t->count++];
    *e = (struct entry){ strdup(path), S_ISLNK(st.st_mode) ? strdup(target) : NULL, st.st_mode,
                         S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0,
                         st.st_mtime > 0 ? (uint64_t)st.st_mtime : 0 };
    return e->path != NULL && (e->target != NULL || !S_ISLNK(st.st_mode)) ? 0 : -ENOMEM;
}

/* Add `path` and all below it. After an error, `path` is where it happened. */
static int tree_walk(struct tree *t, char path[WEB_PATH_BYTES])
{
    int r = tree_add(t, path);

    for (size_t i = 0; r == 0 && i < t->count; i++) {
        const char *dir = t->v[i].path;
        struct catalog_dir d;

        if (!S_ISDIR(t->v[i].mode))
            continue;
        snprintf(path, WEB_PATH_BYTES, "%s", dir);
        r = catalog_dir_read(t->folder, dir, true, &d);
        for (size_t n = 0; r == 0 && n < d.count; n++) {
            int len = snprintf(path, WEB_PATH_BYTES, "%s%s%s", dir, dir[0] != '\0' ? "/" : "",
                               d.v[n].name);

            r = len < WEB_PATH_BYTES ? tree_add(t, path) : -ENAMETOOLONG;
            r = r == -ENOENT ? 0 : r;
        }
        catalog_dir_close(&d);
    }
    return r;
}

/* Walk the path of the request. NULL: it was answered with an error. */
static struct tree *tree_of(struct web *w, struct http_req *q, bool is_archive)
{
    VS_AUTO_FD int fd = -1;
    char path[WEB_PATH_BYTES];
    struct tree *t;
    int r;

    if (!web_get_path(q, path))
        return NULL;
    t = calloc(1, sizeof(*t));
    if (t == NULL) {
        web_reply_error(q, -ENOMEM, path);
        return NULL;
    }
    t->is_archive = is_archive;
    t->fd = -1;
    r = t->folder = web_open_folder(w);
    t->caller = *caller_current(); /* A guest has its group only now. */
    http_req_set_state(q, t);
    /* The archive of a link has what it leads to; deleting a link deletes only the link. */
    if (r >= 0)
        r = fd = web_open_below(t->folder, path, O_PATH | (is_archive ? O_DIRECTORY : O_NOFOLLOW));
    if (r >= 0)
        r = web_real_path(t->folder, fd, path);
    t->skip = strrchr(path, '/') != NULL ? (size_t)(strrchr(path, '/') + 1 - path) : 0;
    if (r == 0)
        r = tree_walk(t, path);
    if (r == -E2BIG)
        http_reply_error(q, 413, "size", "This folder has too many files; choose a subfolder.");
    else if (r == -VS_ELOST)
        http_reply_error(q, 409, "lost",
                         "This folder cannot be downloaded, because '%.300s' cannot be read: too "
                         "many of the disks that hold it are missing or damaged.",
                         path);
    else if (r < 0)
        web_reply_error(q, r, path);
    return r == 0 ? t : NULL;
}

static struct vs_json *usage_json(const struct tree *t)
{
    uint64_t files = 0, bytes = 0;
    struct vs_json *j;

    for (size_t i = 0; i < t->count; i++) {
        files += !S_ISDIR(t->v[i].mode);
        bytes += t->v[i].bytes;
    }
    j = vs_json_object();
    vs_json_set_u64(j, "files", files);
    vs_json_set_u64(j, "bytes", bytes);
    return j;
}

static void usage_answer(struct web *w, struct http_req *q)
{
    const struct tree *t = tree_of(w, q, false);

    if (t == NULL)
        return;
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, usage_json(t));
}

/* ---- what a deletion would keep ---- */

/* Return for how many days the trash keeps the files of a directory; 0 unless the mount says so. */
static uint64_t days_kept_in(const struct web *w, const char *path, size_t len)
{
    VS_AUTO_FD int fd = web_open(w, ".vstack/" TRASH_FILE_NAME, O_RDONLY);
    struct trash_request request = { .verb = TRASH_POLICY, .days = -1 };
    struct vs_json *response = NULL;
    struct vs_buf text = { 0 };
    const char *policy;
    uint64_t days = 0;

    snprintf(request.path, sizeof(request.path), "%.*s", (int)len, path);
    if (fd >= 0 && ioctl(fd, TRASH_IOCTL, &request) == 0 && web_read_all(fd, &text) == 0)
        (void)vs_json_parse_report((const char *)text.data, text.len, &response);
    policy = vs_json_get_text(response, "policy");
    if (policy != NULL && strcmp(policy, "off") != 0)
        (void)vs_json_get_u64(vs_json_get(response, "trash"), "days", &days);
    vs_json_free(response);
    vs_buf_close(&text);
    return days;
}

static uint64_t count_unkept_files(const struct web *w, const struct tree *t,
                                   uint64_t *ret_days_max)
{
    uint64_t unkept = 0, days = 0, days_max = 0;
    const char *dir = NULL; /* The walk lists the files of a directory together. */
    size_t dir_len = 0;

    for (const struct entry *e = t->v; e < t->v + t->count; e++) {
        const char *slash = strrchr(e->path, '/'), *name = slash != NULL ? slash + 1 : e->path;
        const size_t len = slash != NULL ? (size_t)(slash - e->path) : 0;

        if (dir == NULL || len != dir_len || memcmp(dir, e->path, len) != 0)
            days = days_kept_in(w, e->path, len);
        dir = e->path;
        dir_len = len;
        days_max = days > days_max ? days : days_max;
        if (!S_ISDIR(e->mode) && (days == 0 || trash_is_temporary(name, strlen(name))))
            unkept++;
    }
    *ret_days_max = days_max;
    return unkept;
}

bool web_trash_keeps(const struct web *w, const char *path)
{
    struct tree *t = calloc(1, sizeof(*t));
    char place[WEB_PATH_BYTES];
    uint64_t days_max;
    bool keeps;
    int r;

    if (t == NULL)
        return false;
    t->fd = -1;
    r = t->folder = web_open_folder(w);
    snprintf(place, sizeof(place), "%s", path);
    if (r >= 0)
        r = tree_walk(t, place);
    if (r == 0)
        keeps = count_unkept_files(w, t, &days_max) == 0;
    else
        keeps = r == -ENOENT && t->count == 0;
    tree_free(t);
    return keeps;
}

/* It is only named, so that a deletion removes nothing but the path that it is given. */
static void set_other_half(struct vs_json *j, const struct tree *t)
{
    char path[WEB_PATH_BYTES], half[NAME_MAX + 1], url_path[WEB_PATH_ENCODED_BYTES];
    VS_AUTO_FD int dir = -1;
    const char *name;

    if (t->count != 1 || !S_ISREG(t->v[0].mode))
        return;
    name = t->v[0].path + t->skip;
    snprintf(path, sizeof(path), "%.*s", (int)t->skip, t->v[0].path);
    dir = web_open_no_links(t->folder, path, O_PATH | O_DIRECTORY);
    if (dir < 0 || !catalog_find_other_half(dir, name, half) ||
        !sidecar_follow(name, t->v[0].path, half, path, sizeof(path)))
        return;
    web_path_encode(path, url_path);
    vs_json_set_text(j, "other_half", url_path);
}

static void deletion_answer(struct web *w, struct http_req *q)
{
    const struct tree *t = tree_of(w, q, false);
    uint64_t days_max;
    struct vs_json *j;

    if (t == NULL)
        return;
    j = usage_json(t);
    vs_json_set_u64(j, "unkept_files", count_unkept_files(w, t, &days_max));
    vs_json_set_u64(j, "days", days_max);
    set_other_half(j, t);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

/* ---- the archive ---- */

static uint64_t padded(uint64_t bytes)
{
    return (bytes + BLOCK - 1) / BLOCK * BLOCK;
}

/* A field of 12 bytes: octal, or in base 256 from 8 GiB on. */
static void put_number(char *field, uint64_t value)
{
    if (value >> 33 == 0) {
        snprintf(field, 12, "%011" PRIo64, value & ((UINT64_C(1) << 33) - 1));
        return;
    }
    field[0] = (char)0x80;
    for (unsigned i = 0; i < 8; i++)
        field[11 - i] = (char)(value >> (8 * i));
}

static char *put_header(char *block, char type, const char *name, const struct entry *e)
{
    unsigned sum = 0;

    memset(block, 0, BLOCK);
    memcpy(block, name, strnlen(name, NAME_FIELD));
    snprintf(block + 100, 8, "%07o", e->mode & 0777);
    put_number(block + 124, e->bytes);
    put_number(block + 136, e->modified_s);
    memset(block + 148, ' ', 8);
    block[156] = type;
    if (e->target != NULL)
        memcpy(block + 157, e->target, strnlen(e->target, NAME_FIELD));
    memcpy(block + 257, "ustar  ", 8);
    for (size_t i = 0; i < BLOCK; i++)
        sum += (unsigned char)block[i];
    snprintf(block + 148, 7, "%06o", sum & 0777777);
    return block + BLOCK;
}

static char *put_long_text(char *to, char type, const char *text)
{
    const struct entry e = { .bytes = text != NULL ? strlen(text) + 1 : 0 };

    if (e.bytes <= NAME_FIELD)
        return to;
    to = put_header(to, type, "././@LongLink", &e);
    memset(to, 0, padded(e.bytes));
    memcpy(to, text, e.bytes);
    return to + padded(e.bytes);
}

/* Write the headers of an entry to t->head. Returns its length in the archive. */
static uint64_t make_head(struct tree *t, const struct entry *e)
{
    const char *name = e->path[0] != '\0' ? e->path + t->skip : ".";
    char *at = put_long_text(put_long_text(t->head, 'K', e->target), 'L', name);

    at = put_header(at, S_ISDIR(e->mode) ? '5' : S_ISLNK(e->mode) ? '2' : '0', name, e);
    t->head_bytes = (size_t)(at - t->head);
    return t->head_bytes + padded(e->bytes);
}

static int begin_entry(struct tree *t)
{
    const struct entry *e = &t->v[t->next++];
    struct stat st;
    int r;

    vs_cleanup_fd(&t->fd);
    t->fd = -1;
    t->start = t->end;
    t->end += make_head(t, e);
    t->data_bytes = e->bytes;
    if (e->bytes == 0)
        return 0;
    r = caller_assume(&t->caller);
    t->fd = r < 0 ? r : web_open_unwatched(t->folder, e->path);
    (void)caller_assume(&caller_server);
    r = t->fd < 0 ? t->fd : web_check_file(t->fd, &st);
    return r == 0 && (uint64_t)st.st_size != e->bytes ? -ESTALE : r;
}

/* It waits for the mount, as the sending of a single file does. `pos` never goes back. */
static int64_t archive_fill(struct http_req *q, uint64_t pos, void *dst, size_t max)
{
    struct tree *t = http_req_state(q);
    uint64_t at, left;
    ssize_t n;

    if (pos == t->end && t->next < t->count && begin_entry(t) < 0)
        return -1;
    at = pos - t->start;
    if (at < t->head_bytes) {
        max = t->head_bytes - at < max ? (size_t)(t->head_bytes - at) : max;
        memcpy(dst, t->head + at, max);
        return (int64_t)max;
    }
    at -= t->head_bytes;
    left = at < t->data_bytes ? t->data_bytes - at
                              : (pos < t->end ? t->end : t->end + 2 * BLOCK) - pos;
    max = left < max ? (size_t)left : max;
    if (at >= t->data_bytes) { /* padding, or the two blocks that end the archive */
        memset(dst, 0, max);
        return (int64_t)max;
    }
    n = pread(t->fd, dst, max, (off_t)at);
    return n > 0 ? n : -1;
}

static void archive_answer(struct web *w, struct http_req *q)
{
    struct tree *t = tree_of(w, q, true);
    uint64_t bytes = 2 * BLOCK;

    if (t == NULL)
        return;
    for (size_t i = 0; i < t->count; i++)
        bytes += make_head(t, &t->v[i]);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_fill(q, 200, "application/x-tar", archive_fill, bytes);
}

WEB_RUN(usage)
WEB_RUN(deletion)

static void archive_run(struct http_req *q)
{
    if (people_begin_download(q))
        web_start(q, archive_answer);
}

static void archive_end(struct http_req *q)
{
    people_end_download(q);
    tree_end(q);
}

const struct http_route web_tree_routes[] = {
    { .path = "/api/usage",
      .methods = HTTP_GET,
      .begin = people_who_watch,
      .run = usage_run,
      .end = tree_end },
    { .path = "/api/deletion",
      .methods = HTTP_GET,
      .begin = people_who_edit,
      .run = deletion_run,
      .end = tree_end },
    { .path = "/archive",
      .methods = HTTP_GET,
      .begin = people_who_watch,
      .run = archive_run,
      .end = archive_end },
};
const unsigned web_tree_routes_count = sizeof(web_tree_routes) / sizeof(web_tree_routes[0]);
