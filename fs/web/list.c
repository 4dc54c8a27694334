/* Listings, a page at a time, with the facts about each entry:
 *
 *   GET /api/list?path=&sort=&order=   the videos and folders in a folder; with all=1, every file
 *   GET /api/search?q=                 those of the whole library whose name has these words
 *   GET /api/recent                    the files that were added last
 *   GET /api/film?path=                one video
 *   GET /api/exists?path=              whether a name is taken
 *
 * Happy path: names come from fs/web/catalog.h, facts from the attribute user.vstack.info, but only
 * for the rows of the requested page. Failure modes: a file that is removed meanwhile has no
 * facts. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/json.h"
#include "common/os/conf.h"
#include "common/text/name_fold.h"
#include "common/text/name_order.h"
#include "fs/web/web.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define LIST_PAGE_ROWS 200  /* rows of an answer, unless `limit` says otherwise */
#define LIST_ROWS_MAX  1000 /* rows of one answer */
#define RECENT_ROWS    48
#define INFO_BYTES     65536 /* longest value of an attribute */

struct found {
    char *path;
    bool is_dir;
    int64_t value; /* to sort by, the highest first */
    size_t rank;   /* position by name, for equal values */
};

struct listing {
    struct found *v; /* owns its paths */
    size_t count, cap;
    uint64_t offset, limit; /* the requested page */
    size_t skipped, total;  /* rows before `v`, and all rows, if `v` does not hold all */
    bool shows_all;         /* also what catalog_shows() refuses */
    size_t hidden;
    bool incomplete; /* whether there are more names than CATALOG_NAMES_MAX */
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
    l->v[l->count] = (struct found){ .path = path, .is_dir = is_dir, .rank = l->count };
    l->count++;
    return 0;
}

static int list_dir(int folder, const char *path, struct listing *l)
{
    struct catalog_dir d;
    int r = catalog_dir_read(folder, path, l->shows_all, &d);

    for (size_t i = 0; r == 0 && i < d.count; i++)
        r = listing_add(l, path, d.v[i].name, d.v[i].dir != NULL);
    l->hidden = d.hidden;
    l->incomplete = d.count == CATALOG_NAMES_MAX;
    catalog_dir_close(&d);
    return r;
}

static int found_order(const void *a, const void *b)
{
    const struct found *x = a, *y = b;

    if (x->is_dir != y->is_dir)
        return x->is_dir ? -1 : 1;
    if (x->value != y->value)
        return x->value > y->value ? -1 : 1;
    return (x->rank > y->rank) - (x->rank < y->rank);
}

static void listing_sort(struct listing *l)
{
    if (l->count > 0)
        qsort(l->v, l->count, sizeof(l->v[0]), found_order);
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
    char path[WEB_FD_PATH_BYTES];
    ssize_t n;

    web_fd_path(fd, path);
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
    if (S_ISDIR(st.st_mode) && caller_is_person() && strchr(f->path, '/') == NULL)
        vs_json_set_text(row, "access", web_check_grant_writes(fd) == 0 ? "write" : "read");
    if (!S_ISREG(st.st_mode))
        return row;
    vs_json_set_u64(row, "size", (uint64_t)st.st_size);
    if (caller_check_file(fd, R_OK) == 0)
        row_info(row, fd);
    if (vs_json_get(row, "container") != NULL)
        vs_json_set_text(row, "kind", "film");
    return row;
}

/* ---- sorting ---- */

enum sort { SORT_NAME, SORT_DATE, SORT_SIZE, SORT_LENGTH, SORT_CHANGED, SORT_CREATED };

/* Read an attribute that is a decimal number, times `scale`. False: the file has none. */
static bool attr_number(int fd, const char *name, int64_t scale, int64_t *ret)
{
    char link[WEB_FD_PATH_BYTES], text[48] = "";

    web_fd_path(fd, link);
    if (getxattr(link, name, text, sizeof(text) - 1) <= 0 || strspn(text, "0123456789") > 10)
        return false;
    *ret = (int64_t)(strtod(text, NULL) * (double)scale);
    return true;
}

/* Times are in microseconds. A value that is unknown is 0. */
static int64_t sort_value(int folder, const struct found *f, enum sort by)
{
    VS_AUTO_FD int fd = by != SORT_NAME ? web_open_below(folder, f->path, O_PATH) : -1;
    int64_t value = 0;
    struct stat st;

    if (by == SORT_NAME)
        return (int64_t)f->rank;
    if (fd < 0 || fstat(fd, &st) < 0)
        return 0;
    if (by == SORT_SIZE)
        return f->is_dir ? 0 : st.st_size;
    if (by == SORT_LENGTH)
        return attr_number(fd, "user.vstack.duration", 1, &value) ? value : 0;
    if (by == SORT_CREATED && attr_number(fd, "user.vstack.created", 1000000, &value))
        return value;
    return web_time_ns(by == SORT_DATE ? &st.st_mtim : &st.st_ctim) / 1000;
}

static void listing_sort_by(int folder, struct listing *l, enum sort by, bool is_descending)
{
    for (size_t i = 0; i < l->count; i++)
        l->v[i].value = (is_descending ? 1 : -1) * sort_value(folder, &l->v[i], by);
    listing_sort(l);
}

/* ---- search ---- */

/* Whether the caller could find the names in `dir` by browsing. The catalog has those of all users.
 */
static bool may_browse(int folder, const char *dir)
{
    size_t len = strlen(dir);
    char path[WEB_PATH_BYTES];

    for (size_t end = 0; caller_current()->kind != CALLER_SERVER && end <= len; end++) {
        VS_AUTO_FD int fd = -1;

        if (end > 0 && end < len && dir[end] != '/')
            continue;
        snprintf(path, sizeof(path), "%.*s", (int)end, dir);
        fd = web_open_below(folder, path, O_RDONLY | O_DIRECTORY);
        if (fd < 0)
            return false;
    }
    return true;
}

/* Whether the catalog has the present names of a directory. Older ones may be from a time when it
 * was private, or from another directory of that name. */
static bool is_current(int folder, const char *path, const struct catalog_dir *dir)
{
    VS_AUTO_FD int fd = web_open_below(folder, path, O_PATH);
    struct stat st;

    if (fd < 0 || fstat(fd, &st) < 0)
        return false;
    return dir->is_settled && st.st_ino == dir->ino && web_time_ns(&st.st_ctim) == dir->changed_ns;
}

static bool exists(int folder, const char *dir, const char *name)
{
    VS_AUTO_FD int parent = web_open_below(folder, dir, O_PATH | O_DIRECTORY);
    struct stat st;

    return parent >= 0 && fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

struct search {
    char words[NAME_FOLD_BYTES];
    int folder;
    char checked[WEB_PATH_BYTES]; /* the directory of the last match */
    bool is_allowed;              /* may_browse() of it */
    bool may_be_stale;            /* Its names must be looked up before they are shown. */
    bool wants_dirs;
    struct listing *l;
};

/* Count a match, and keep it only if it is on the requested page. */
static int search_entry(void *arg, const char *parent, const struct catalog_dir *dir,
                        const struct catalog_entry *e)
{
    struct search *s = arg;
    struct listing *l = s->l;

    if ((e->dir != NULL) != s->wants_dirs || !name_has_words(e->key, s->words))
        return 0;
    if (strcmp(parent, s->checked) != 0) {
        snprintf(s->checked, sizeof(s->checked), "%s", parent);
        s->is_allowed = may_browse(s->folder, parent);
        s->may_be_stale =
            caller_current()->kind != CALLER_SERVER && !is_current(s->folder, parent, dir);
    }
    if (!s->is_allowed || (s->may_be_stale && !exists(s->folder, parent, e->name)))
        return 0;
    if (l->total++ < l->offset || l->count == l->limit)
        return 0;
    return listing_add(l, parent, e->name, s->wants_dirs);
}

static int list_matches(struct catalog *c, int folder, const char *words, struct listing *l)
{
    struct search s = { .folder = folder, .checked = "/", .wants_dirs = true, .l = l };
    int r;

    name_fold(words, s.words);
    l->skipped = l->offset;
    l->incomplete = c->is_incomplete;
    r = catalog_each(c, &s, search_entry);
    s.wants_dirs = false;
    return r < 0 ? r : catalog_each(c, &s, search_entry);
}

/* ---- recently added ---- */

/* No file is newer than its own ctime or that of its directory. So both are visited in descending
 * order of ctime, until they are too old to matter. */

static bool is_too_old(const struct listing *recent, int64_t changed_us)
{
    return recent->count == RECENT_ROWS && changed_us <= recent->v[RECENT_ROWS - 1].value;
}

static int collect_dir(void *arg, const char *parent, const struct catalog_dir *dir,
                       const struct catalog_entry *e)
{
    struct listing *dirs = arg;
    int r = e->dir != NULL ? listing_add(dirs, parent, e->name, true) : 0;

    (void)dir;
    if (r == 0 && e->dir != NULL)
        dirs->v[dirs->count - 1].value = e->dir->changed_ns / 1000;
    return r;
}

static int recent_in_dir(int folder, const char *path, struct listing *recent)
{
    struct listing l = { 0 };
    int r = may_browse(folder, path) ? list_dir(folder, path, &l) : 0;

    listing_sort_by(folder, &l, SORT_CHANGED, true);
    for (size_t i = 0; r == 0 && i < l.count; i++) {
        if (l.v[i].is_dir || is_too_old(recent, l.v[i].value))
            continue;
        r = listing_add(recent, "", l.v[i].path, false);
        if (r < 0)
            break;
        recent->v[recent->count - 1].value = sort_value(folder, &l.v[i], SORT_CREATED);
        listing_sort(recent);
        if (recent->count > RECENT_ROWS)
            free(recent->v[--recent->count].path);
    }
    listing_close(&l);
    return r == -ENOENT || r == -EACCES ? 0 : r;
}

static int list_recent(struct catalog *c, int folder, struct listing *recent)
{
    struct listing dirs = { 0 };
    int r = catalog_each(c, &dirs, collect_dir);

    listing_sort(&dirs);
    if (r == 0)
        r = recent_in_dir(folder, "", recent);
    for (size_t i = 0; r == 0 && i < dirs.count && !is_too_old(recent, dirs.v[i].value); i++)
        r = recent_in_dir(folder, dirs.v[i].path, recent);
    listing_close(&dirs);
    return r;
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

static bool get_page(struct http_req *q, struct listing *l)
{
    l->limit = LIST_PAGE_ROWS;
    return get_number(q, "offset", CATALOG_NAMES_MAX, &l->offset) &&
           get_number(q, "limit", LIST_ROWS_MAX, &l->limit);
}

static bool get_sort(struct http_req *q, enum sort *ret, bool *ret_is_descending)
{
    static const char *const words[] = { "name", "date", "size", "length" };
    const char *sort = http_req_query(q, "sort"), *order = http_req_query(q, "order");

    *ret_is_descending = order != NULL && strcmp(order, "desc") == 0;
    for (*ret = SORT_NAME; *ret <= SORT_LENGTH; (*ret)++)
        if ((sort == NULL || strcmp(sort, words[*ret]) == 0) &&
            (order == NULL || *ret_is_descending || strcmp(order, "asc") == 0))
            return true;
    http_reply_error(q, 400, "invalid",
                     "sort must be name, date, size or length, and order asc or desc.");
    return false;
}

/* Reply with the requested page, or with the error `err` about `path`. Closes the listing. */
static void listing_reply(int folder, struct http_req *q, struct listing *l, int err,
                          const char *path)
{
    size_t total = l->total > 0 ? l->total : l->count;
    uint64_t end = l->offset + l->limit < total ? l->offset + l->limit : total;
    struct vs_json *j, *rows;

    if (err < 0) {
        web_reply_error(q, err, path);
        listing_close(l);
        return;
    }
    j = vs_json_object();
    rows = vs_json_array();
    for (uint64_t i = l->offset; i < end && i - l->skipped < l->count; i++)
        vs_json_add(rows, row_json(folder, &l->v[i - l->skipped]));
    vs_json_set(j, "entries", rows);
    vs_json_set_u64(j, "total", total);
    if (end < total)
        vs_json_set_u64(j, "next_offset", end);
    if (l->hidden > 0)
        vs_json_set_u64(j, "hidden", l->hidden);
    if (l->incomplete)
        vs_json_set_bool(j, "incomplete", true);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
    listing_close(l);
}

static void list_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    char path[WEB_PATH_BYTES];
    struct listing l = { 0 };
    bool is_descending;
    enum sort by;
    int r;

    if (!web_get_path(q, path) || !get_page(q, &l) || !get_sort(q, &by, &is_descending))
        return;
    l.shows_all = web_get_flag(q, "all");
    r = folder < 0 ? folder : list_dir(folder, path, &l);
    listing_sort_by(folder, &l, by, is_descending);
    listing_reply(folder, q, &l, r, path);
}

static void search_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    const char *words = http_req_query(q, "q");
    struct catalog *catalog = catalogs_get(&w->catalogs);
    struct listing l = { 0 };
    int r = catalog != NULL ? 0 : -ENOMEM;

    if (words == NULL || words[strspn(words, " ")] == '\0') {
        http_reply_error(q, 400, "invalid", "The search term is missing: /api/search?q=words.");
        return;
    }
    if (!get_page(q, &l))
        return;
    if (folder < 0)
        r = folder;
    if (r == 0 && !web_get_flag(q, "cached"))
        r = catalog_refresh(catalog, folder);
    if (r == 0)
        r = list_matches(catalog, folder, words, &l);
    listing_reply(folder, q, &l, r, "");
}

static void recent_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    struct catalog *catalog = catalogs_get(&w->catalogs);
    struct listing l = { 0 };
    int r = -ENOMEM;

    if (!get_page(q, &l))
        return;
    if (catalog != NULL)
        r = folder < 0 ? folder : catalog_refresh(catalog, folder);
    if (r == 0)
        r = list_recent(catalog, folder, &l);
    listing_reply(folder, q, &l, r, "");
}

static void film_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    VS_AUTO_FD int fd = -1;
    char path[WEB_PATH_BYTES];
    struct listing l = { 0 };

    if (!web_get_path(q, path) || !get_page(q, &l))
        return;
    fd = folder < 0 ? folder : web_open_below(folder, path, O_PATH);
    listing_reply(folder, q, &l, fd < 0 ? fd : listing_add(&l, "", path, false), path);
}

static void exists_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int fd = -1;
    char path[WEB_PATH_BYTES];
    struct vs_json *j;

    if (!web_get_path(q, path))
        return;
    fd = web_open(w, path, O_PATH);
    j = vs_json_object();
    vs_json_set_bool(j, "exists", fd >= 0);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

WEB_RUN(exists)
WEB_RUN(list)
WEB_RUN(search)
WEB_RUN(recent)

static void film_run(struct http_req *q)
{
    web_start_with_link(q, film_answer);
}

const struct http_route web_list_routes[] = {
    { .path = "/api/list", .methods = HTTP_GET, .begin = people_who_watch, .run = list_run },
    { .path = "/api/search", .methods = HTTP_GET, .begin = people_who_watch, .run = search_run },
    { .path = "/api/recent", .methods = HTTP_GET, .begin = people_who_watch, .run = recent_run },
    { .path = "/api/exists", .methods = HTTP_GET, .begin = people_who_watch, .run = exists_run },
    { .path = "/api/film", .methods = HTTP_GET, .begin = people_with_film, .run = film_run },
};
const unsigned web_list_routes_count = sizeof(web_list_routes) / sizeof(web_list_routes[0]);
