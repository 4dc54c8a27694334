/* GET /api/list?path=: the films and folders in a folder, with the facts about each, a page at a
 * time. GET /api/search?q=: the same for all films and folders of the library whose path matches.
 * GET /api/film?path=: the same for one film.
 *
 * Happy path: names come from readdir(3), facts from the attribute user.vstack.info, but only for
 * the rows of the page that is asked for. Failure modes: a file that is removed meanwhile has no
 * facts; a search that finds too much ends early, and says so. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/json.h"
#include "common/os/conf.h"
#include "fs/web/name_order.h"
#include "fs/web/sidecar.h"
#include "fs/web/web.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define LIST_PAGE_ROWS 200    /* rows of an answer, unless `limit` says otherwise */
#define LIST_ROWS_MAX  1000   /* rows of one answer */
#define LIST_NAMES_MAX 200000 /* names that one request collects or searches */
#define INFO_BYTES     65536  /* longest value of an attribute */

struct found {
    char *path;
    bool is_dir;
};

struct listing {
    struct found *v; /* owns its paths */
    size_t count, cap;
    size_t seen;      /* number of names that were read */
    bool incomplete;  /* whether there are more names than LIST_NAMES_MAX */
    const char *want; /* words that a name must have, or NULL for all names */
};

static void listing_close(struct listing *l)
{
    for (size_t i = 0; i < l->count; i++)
        free(l->v[i].path);
    free(l->v);
}

static int listing_add(struct listing *l, const char *dir, const char *name, bool is_dir)
{
    char *path;

    if (vs_array_room(l->v, l->count, l->cap) < 0 ||
        asprintf(&path, "%s%s%s", dir, dir[0] != '\0' ? "/" : "", name) < 0)
        return -ENOMEM;
    l->v[l->count++] = (struct found){ .path = path, .is_dir = is_dir };
    return 0;
}

/* Leave out what is no film: hidden files, and the pictures, subtitles and descriptions that media
 * servers keep beside films. What is in the inbox has no place in the library yet. */
static bool is_shown(const char *dir, const char *name)
{
    static const char *const beside[] = { ".jpg", ".jpeg", ".png", ".webp", ".nfo" };
    const char *dot = strrchr(name, '.');

    for (size_t i = 0; dot != NULL && i < sizeof(beside) / sizeof(beside[0]); i++)
        if (strcasecmp(dot, beside[i]) == 0)
            return false;
    return name[0] != '.' && !sidecar_is_subtitles(name) &&
           (dir[0] != '\0' || strcmp(name, "inbox") != 0);
}

/* Collect the names in one folder. Its sub-folders are also added to `dirs` if that is given. */
static int list_dir(int folder, const char *path, struct listing *l, struct listing *dirs)
{
    int fd = web_open_below(folder, path, O_RDONLY | O_DIRECTORY), r = 0;
    const struct dirent *e;
    DIR *dir;

    if (fd < 0)
        return fd;
    dir = fdopendir(fd);
    if (dir == NULL) {
        close(fd);
        return -ENOMEM;
    }
    /* Only this thread uses `dir`. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    while (r == 0 && (e = readdir(dir)) != NULL) {
        bool is_dir = e->d_type == DT_DIR;

        if (!is_shown(path, e->d_name))
            continue;
        if (l->seen++ == LIST_NAMES_MAX) {
            l->incomplete = true;
            break;
        }
        if (l->want == NULL || name_has_words(e->d_name, l->want))
            r = listing_add(l, path, e->d_name, is_dir);
        if (r == 0 && is_dir && dirs != NULL)
            r = listing_add(dirs, path, e->d_name, true);
    }
    closedir(dir);
    return r;
}

static int list_tree(int folder, struct listing *l)
{
    struct listing dirs = { 0 };
    int r = list_dir(folder, "", l, &dirs);

    for (size_t i = 0; r == 0 && i < dirs.count && !l->incomplete; i++) {
        char *path = dirs.v[i].path; /* The array may move while it grows. */

        r = list_dir(folder, path, l, &dirs);
        if (r == -ENOENT || r == -EACCES) /* It was removed, or is not for this page's user. */
            r = 0;
    }
    listing_close(&dirs);
    return r;
}

static int found_order(const void *a, const void *b)
{
    const struct found *x = a, *y = b;

    return x->is_dir != y->is_dir ? (x->is_dir ? -1 : 1) : name_order(x->path, y->path);
}

/* ---- the facts about a file ---- */

static void copy_member(struct vs_json *to, const char *name, const struct vs_json *from,
                        const char *key)
{
    const char *text = vs_json_get_text(from, key);
    uint64_t v;

    if (text != NULL)
        vs_json_set_text(to, name, text);
    else if (vs_json_get_u64(from, key, &v) == 0)
        vs_json_set_u64(to, name, v);
}

/* Read an attribute of a file that is opened with O_PATH, which fgetxattr(2) does not take. Returns
 * its length, with a NUL behind it, or a negative value. */
static ssize_t row_attr(int fd, const char *name, char text[INFO_BYTES])
{
    char path[32];
    ssize_t n;

    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    n = getxattr(path, name, text, INFO_BYTES - 1);
    text[n > 0 ? n : 0] = '\0';
    return n;
}

static void row_info(struct vs_json *row, int fd)
{
    static const char *const keys[][2] = {
        { "state", "state" },
        { "redundancy", "stored_as" },
        { "stored_bytes", "stored_bytes" },
        { "duration_ms", "duration_ms" },
        { "bitrate_bps", "bitrate_bps" },
        { "container", "container" },
        { "chunks", "chunks" },
        { "chunks_degraded", "chunks_degraded" },
        { "chunks_lost", "chunks_lost" },
    };
    VS_AUTO_FREE char *text = malloc(INFO_BYTES);
    struct vs_json *info = NULL;
    uint64_t views;
    ssize_t n = text != NULL ? row_attr(fd, "user.vstack.info", text) : -1;

    if (n <= 0 || vs_json_parse(text, (size_t)n, &info) < 0)
        return;
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
        copy_member(row, keys[i][0], info, keys[i][1]);
    vs_json_free(info);
    if (row_attr(fd, "user.vstack.views", text) > 0 &&
        vs_conf_number(text, 0, UINT64_MAX, &views) == 0)
        vs_json_set_u64(row, "views", views);
}

static struct vs_json *row_json(int folder, const struct found *f)
{
    VS_AUTO_FD int fd = web_open_below(folder, f->path, O_PATH);
    const char *slash = strrchr(f->path, '/');
    struct vs_json *row = vs_json_object();
    char url_path[WEB_PATH_ENCODED_BYTES];
    struct stat st;

    web_path_encode(f->path, url_path);
    vs_json_set_text(row, "name", slash != NULL ? slash + 1 : f->path);
    vs_json_set_text(row, "path", f->path);
    vs_json_set_text(row, "url_path", url_path);
    if (fd < 0 || fstat(fd, &st) < 0) {
        vs_json_set_text(row, "kind", "missing");
        return row;
    }
    vs_json_set_text(row, "kind", S_ISDIR(st.st_mode) ? "folder" : "file");
    vs_json_set_u64(row, "modified_s", st.st_mtim.tv_sec > 0 ? (uint64_t)st.st_mtim.tv_sec : 0);
    if (!S_ISREG(st.st_mode))
        return row;
    vs_json_set_u64(row, "size", (uint64_t)st.st_size);
    row_info(row, fd);
    if (vs_json_get(row, "container") != NULL)
        vs_json_set_text(row, "kind", "film");
    return row;
}

/* ---- answers ---- */

/* Read a number of the query, at most `max`. If it is missing, *ret is unchanged. False: the
 * request was answered with an error. */
static bool get_number(struct http_req *q, const char *name, uint64_t max, uint64_t *ret)
{
    const char *text = http_req_query(q, name);

    if (text == NULL || vs_conf_number(text, 0, max, ret) == 0)
        return true;
    http_reply_error(q, 400, "invalid", "%s must be a number up to %llu, not '%.32s'.", name,
                     (unsigned long long)max, text);
    return false;
}

static void listing_reply(int folder, struct http_req *q, struct listing *l)
{
    uint64_t offset = 0, limit = LIST_PAGE_ROWS, end;
    struct vs_json *j, *rows;

    if (!get_number(q, "offset", LIST_NAMES_MAX, &offset) ||
        !get_number(q, "limit", LIST_ROWS_MAX, &limit))
        return;
    if (l->count > 0)
        qsort(l->v, l->count, sizeof(l->v[0]), found_order);
    end = offset + limit < l->count ? offset + limit : l->count;
    j = vs_json_object();
    rows = vs_json_array();
    for (uint64_t i = offset; i < end; i++)
        vs_json_add(rows, row_json(folder, &l->v[i]));
    vs_json_set(j, "entries", rows);
    vs_json_set_u64(j, "total", l->count);
    if (end < l->count)
        vs_json_set_u64(j, "next_offset", end);
    if (l->incomplete)
        vs_json_set_bool(j, "incomplete", true);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

static void list_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    char path[WEB_PATH_BYTES];
    struct listing l = { 0 };
    int r;

    if (!web_get_path(q, path))
        return;
    r = folder < 0 ? folder : list_dir(folder, path, &l, NULL);
    if (r < 0)
        web_reply_error(q, r, path);
    else
        listing_reply(folder, q, &l);
    listing_close(&l);
}

static void search_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    struct listing l = { .want = http_req_query(q, "q") };
    int r;

    if (l.want == NULL || l.want[strspn(l.want, " ")] == '\0') {
        http_reply_error(q, 400, "invalid", "The search term is missing: /api/search?q=words.");
        return;
    }
    r = folder < 0 ? folder : list_tree(folder, &l);
    if (r < 0)
        web_reply_error(q, r, "");
    else
        listing_reply(folder, q, &l);
    listing_close(&l);
}

static void film_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    VS_AUTO_FD int fd = -1;
    char path[WEB_PATH_BYTES];
    struct listing l = { 0 };
    int r;

    if (!web_get_path(q, path))
        return;
    fd = folder < 0 ? folder : web_open_below(folder, path, O_PATH);
    r = fd < 0 ? fd : listing_add(&l, "", path, false);
    if (r < 0)
        web_reply_error(q, r, path);
    else
        listing_reply(folder, q, &l);
    listing_close(&l);
}

static void list_run(struct http_req *q)
{
    web_start(q, list_answer);
}

static void search_run(struct http_req *q)
{
    web_start(q, search_answer);
}

static void film_run(struct http_req *q)
{
    web_start(q, film_answer);
}

const struct http_route web_list_routes[] = {
    { .path = "/api/list", .methods = HTTP_GET, .begin = people_who_watch, .run = list_run },
    { .path = "/api/search", .methods = HTTP_GET, .begin = people_who_watch, .run = search_run },
    { .path = "/api/film", .methods = HTTP_GET, .begin = people_with_film, .run = film_run },
};
const unsigned web_list_routes_count = sizeof(web_list_routes) / sizeof(web_list_routes[0]);
