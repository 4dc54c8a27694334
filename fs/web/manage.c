/* Changes to the library:
 *
 *   POST /api/folder?path=              create a folder
 *   POST /api/move?path=&to=            rename or move; a video's sidecars follow it, and the
 *                                       halves of a Live Photo each other
 *   POST /api/delete?path=              delete a file, or a folder and its contents
 *   GET, POST /api/redundancy?path=     the redundancy setting; POST takes `scheme`
 *
 * Nothing is replaced, except a file by a file with replace=1. Symbolic links are not followed, so
 * a change cannot reach .vstack or the inbox. Failure modes: a recursive delete stops at its first
 * error. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "fs/web/replacement.h"
#include "fs/web/sidecar.h"
#include "fs/web/web.h"
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

#define DELETE_DEPTH_MAX 64
#define SCHEME_BYTES     64
#define XATTR_REDUNDANCY "user.vstack.redundancy"
#define AUTO_CLOSE(fn)   __attribute__((cleanup(fn)))

/* A name in an open directory. */
struct target {
    char path[WEB_PATH_BYTES];
    const char *name; /* in `path` */
    int dir;
};

static void target_close(struct target *t)
{
    if (t->dir >= 0)
        close(t->dir);
}

static void reply_failure(struct http_req *q, int err, const char *path)
{
    if (err == -EEXIST || err == -ENOTEMPTY)
        http_reply_error(q, 409, "exists", "'%.300s' already exists; choose another name.", path);
    else if (err == -ELOOP)
        http_reply_error(q, 403, "link", "'%.300s' is reached through a symbolic link.", path);
    else if (err == -ENAMETOOLONG)
        http_reply_error(q, 400, "path", "The name is too long; the limit is %d bytes.", NAME_MAX);
    else if (err == -EACCES || err == -EPERM || err == -EROFS)
        http_reply_error(q, 403, "denied", "You cannot change '%.300s': %s.", path,
                         vs_err_text(err));
    else if (err == -ENOENT || err == -ENOTDIR || err == -ENOTCONN)
        web_reply_error(q, err, path);
    else
        http_reply_error(q, 500, "change", "Cannot change '%.300s': %s.", path, vs_err_text(err));
}

static void reply_result(struct http_req *q, int err, const char *path)
{
    if (err < 0)
        reply_failure(q, err, path);
    else
        http_reply_json(q, 200, vs_json_object());
}

/* Open the parent of the path in the query argument `key`. False: the request was answered. */
static bool target_open(struct target *t, int folder, struct http_req *q, const char *key)
{
    const char *text = http_req_query(q, key);
    char *slash;
    int r;

    if (text == NULL || text[0] == '\0' || web_path_check(text, t->path) < 0) {
        http_reply_error(q, 400, "path", "'%.200s' is not a valid path in the library.",
                         text != NULL ? text : "");
        return false;
    }
    if (strcmp(text, "inbox") == 0 || strncmp(text, "inbox/", 6) == 0) {
        http_reply_error(q, 403, "path", "The name 'inbox' is reserved for uploads.");
        return false;
    }
    slash = strrchr(t->path, '/');
    t->name = slash != NULL ? slash + 1 : t->path;
    if (slash != NULL)
        *slash = '\0';
    t->dir = folder < 0
                 ? folder
                 : web_open_no_links(folder, slash != NULL ? t->path : "", O_PATH | O_DIRECTORY);
    r = t->dir < 0 ? t->dir : web_check_grant_writes(t->dir);
    if (r < 0)
        reply_failure(q, r, t->path);
    if (slash != NULL)
        *slash = '/';
    return r == 0;
}

/* Refuse a new name that would disappear from the page. False: the request was answered. */
static bool check_visible(struct http_req *q, const struct target *t)
{
    if (catalog_shows(t->name))
        return true;
    http_reply_error(q, 400, "hidden",
                     "'%.255s' would be hidden, like all names that start with a dot or end like "
                     "an image or a subtitle file; choose another name.",
                     t->name);
    return false;
}

/* A loss that bypasses the trash cannot be undone. False: the request was answered. */
static bool may_remove(const struct web *w, struct http_req *q, const struct target *t)
{
    return people_is_confirmed(q) || web_trash_keeps(w, t->path) || people_confirm(q);
}

/* ---- all names of a directory ---- */

struct names {
    char **v;
    size_t count, cap;
};

static void names_close(struct names *n)
{
    for (size_t i = 0; i < n->count; i++)
        free(n->v[i]);
    free(n->v);
}

static int names_read(int parent, struct names *ret)
{
    int fd = web_open_no_links(parent, "", O_RDONLY | O_DIRECTORY), r = 0;
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *e;

    if (fd < 0)
        return fd;
    if (dir == NULL) {
        close(fd);
        return -ENOMEM;
    }
    /* Only this thread uses `dir`. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    while (r == 0 && ret->count < CATALOG_NAMES_MAX && (e = readdir(dir)) != NULL) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
            continue;
        r = vs_array_room(ret->v, ret->count, ret->cap);
        if (r == 0)
            ret->v[ret->count] = strdup(e->d_name);
        if (r == 0 && ret->v[ret->count++] == NULL)
            r = -ENOMEM;
    }
    closedir(dir);
    return r;
}

/* ---- new folder ---- */

static void folder_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    AUTO_CLOSE(target_close) struct target t = { .dir = -1 };
    int r;

    if (!target_open(&t, folder, q, "path") || !check_visible(q, &t))
        return;
    r = caller_check_file(t.dir, W_OK | X_OK);
    if (r == 0 && mkdirat(t.dir, t.name, web_new_mode(w, t.dir)) < 0)
        r = -errno;
    reply_result(q, r, t.path);
}

/* ---- rename and move ---- */

/* Return the longest stem of a video other than `moved` that fits this sidecar file; 0 if none. */
static size_t owner_stem_bytes(const struct names *all, const char *moved, const char *sidecar)
{
    size_t longest = 0;

    for (size_t i = 0; i < all->count; i++)
        if (sidecar_belongs_to(all->v[i], sidecar) && sidecar_stem_bytes(all->v[i]) > longest &&
            sidecar_type(all->v[i])->kind == FILE_KIND_VIDEO && strcmp(all->v[i], moved) != 0)
            longest = sidecar_stem_bytes(all->v[i]);
    return longest;
}

/* A file, and those that follow it. */
struct move {
    struct target from, to;
    struct names all; /* of the old directory, before the move; none: nothing follows */
    char other_half[NAME_MAX + 1]; /* of a Live Photo, or "" */
    struct vs_json *followed;      /* their old paths, percent-encoded */
    unsigned left;                 /* Their new name is taken, or another video shares them. */
};

static void move_close(struct move *m)
{
    target_close(&m->from);
    target_close(&m->to);
    names_close(&m->all);
}

/* A new extension leaves the names of the others valid. */
static bool keeps_stem(const struct move *m)
{
    const size_t stem = sidecar_stem_bytes(m->from.path);

    return stem == sidecar_stem_bytes(m->to.path) && memcmp(m->from.path, m->to.path, stem) == 0;
}

/* Find what may follow. -EEXIST: the other half cannot, because `ret_taken` exists. */
static int move_prepare(struct move *m, char ret_taken[2 * NAME_MAX + 1])
{
    struct stat st;

    if (keeps_stem(m))
        return 0;
    if (catalog_find_other_half(m->from.dir, m->from.name, m->other_half)) {
        (void)sidecar_follow(m->from.name, m->to.name, m->other_half, ret_taken, 2 * NAME_MAX + 1);
        if (fstatat(m->to.dir, ret_taken, &st, AT_SYMLINK_NOFOLLOW) == 0)
            return -EEXIST;
        if (errno != ENOENT)
            return -errno;
    }
    return names_read(m->from.dir, &m->all);
}

static void move_follower(struct move *m, const char *name)
{
    char renamed[2 * NAME_MAX + 1], path[WEB_PATH_BYTES], url_path[WEB_PATH_ENCODED_BYTES];

    (void)sidecar_follow(m->from.name, m->to.name, name, renamed, sizeof(renamed)); /* It fits. */
    if (renameat2(m->from.dir, name, m->to.dir, renamed, RENAME_NOREPLACE) < 0) {
        m->left++;
    } else if (sidecar_follow(m->from.name, m->from.path, name, path, sizeof(path))) {
        web_path_encode(path, url_path);
        vs_json_add_text(m->followed, url_path);
    }
}

static void move_followers(struct move *m)
{
    const bool is_photo = sidecar_type(m->from.name)->kind == FILE_KIND_IMAGE;
    const char *leader = is_photo ? m->other_half : m->from.name;
    const bool is_video = sidecar_type(leader)->kind == FILE_KIND_VIDEO;
    const size_t stem = sidecar_stem_bytes(leader);

    if (m->other_half[0] != '\0')
        move_follower(m, m->other_half);
    for (size_t i = 0; leader[0] != '\0' && i < m->all.count; i++) {
        const char *name = m->all.v[i];
        size_t owner;
        struct stat st;

        /* A song or a disc image takes only the files that the page does not list. */
        if (!sidecar_belongs_to(leader, name) || (!is_video && catalog_shows(name)))
            continue;
        if (fstatat(m->from.dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || S_ISDIR(st.st_mode))
            continue;
        owner = owner_stem_bytes(&m->all, leader, name);
        if (owner < stem)
            move_follower(m, name);
        else if (owner == stem && is_video)
            m->left++;
    }
}

/* Limit the permissions of a file to those of the file that it is about to replace, if any. */
static int prepare_to_replace(const struct target *from, const struct target *to)
{
    VS_AUTO_FD int replaced = web_open_no_links(to->dir, to->name, O_PATH | O_NOFOLLOW);
    VS_AUTO_FD int fd = -1;
    struct stat st;

    if (replaced < 0)
        return replaced == -ENOENT ? 0 : replaced;
    if (fstat(replaced, &st) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode))
        return 0;
    if (web_check_access(from->dir, W_OK) == -EACCES || web_check_access(to->dir, W_OK) == -EACCES)
        return -EACCES; /* The move would fail, and leave the file changed. */
    fd = web_open_no_links(from->dir, from->name, O_RDONLY | O_NONBLOCK);
    return fd < 0 ? fd : replacement_prepare(fd, replaced);
}

/* Rename the file itself. False: the request was answered. */
static bool move_file(struct http_req *q, const struct target *from, const struct target *to,
                      bool replaces)
{
    const int r = replaces ? prepare_to_replace(from, to) : 0;

    if (r < 0) {
        reply_failure(q, r, to->path);
        return false;
    }
    if (renameat2(from->dir, from->name, to->dir, to->name, replaces ? 0 : RENAME_NOREPLACE) == 0)
        return true;
    if (errno == EINVAL)
        http_reply_error(q, 400, "invalid", "'%.300s' cannot move into itself.", from->path);
    else
        reply_failure(q, -errno, errno == EEXIST ? to->path : from->path);
    return false;
}

static void move_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    AUTO_CLOSE(move_close) struct move m = { .from.dir = -1, .to.dir = -1 };
    char taken[2 * NAME_MAX + 1] = "";
    struct vs_json *j;
    struct stat st;
    bool replaces;
    int r;

    if (!target_open(&m.from, folder, q, "path") || !target_open(&m.to, folder, q, "to") ||
        (catalog_shows(m.from.name) && !web_get_flag(q, "replace") && !check_visible(q, &m.to)))
        return;
    r = fstatat(m.from.dir, m.from.name, &st, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
    replaces = r == 0 && S_ISREG(st.st_mode) && web_get_flag(q, "replace");
    if (r == 0 && !S_ISDIR(st.st_mode) && !replaces)
        r = move_prepare(&m, taken);
    if (r < 0) {
        reply_failure(q, r, r == -EEXIST ? taken : m.from.path);
        return;
    }
    if ((replaces && !may_remove(w, q, &m.to)) || !move_file(q, &m.from, &m.to, replaces))
        return;
    m.followed = vs_json_array();
    move_followers(&m);
    j = vs_json_object();
    vs_json_set(j, "followed", m.followed);
    vs_json_set_u64(j, "sidecars_left", m.left);
    http_reply_json(q, 200, j);
}

/* ---- delete ---- */

/* NOLINTNEXTLINE(misc-no-recursion): bounded by DELETE_DEPTH_MAX */
static int delete_tree(int parent, const char *name, unsigned depth)
{
    AUTO_CLOSE(names_close) struct names all = { 0 };
    VS_AUTO_FD int dir = -1;
    int r = unlinkat(parent, name, 0) < 0 ? -errno : 0;

    if (r != -EISDIR)
        return r;
    if (depth == DELETE_DEPTH_MAX)
        return -EMLINK;
    dir = web_open_no_links(parent, name, O_PATH | O_DIRECTORY);
    r = dir < 0 ? dir : names_read(dir, &all);
    for (size_t i = 0; (r == 0 || r == -ENOENT) && i < all.count; i++)
        r = delete_tree(dir, all.v[i], depth + 1);
    if (r == 0 || r == -ENOENT)
        r = unlinkat(parent, name, AT_REMOVEDIR) < 0 ? -errno : 0;
    return r == -ENOTEMPTY ? -EBUSY : r;
}

static void delete_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    AUTO_CLOSE(target_close) struct target t = { .dir = -1 };

    if (target_open(&t, folder, q, "path") && may_remove(w, q, &t))
        reply_result(q, delete_tree(t.dir, t.name, 0), t.path);
}

/* ---- redundancy ---- */

static void reply_scheme_failure(struct http_req *q, int err, const char *scheme, const char *path)
{
    const char *why = err == -EINVAL       ? "is not a redundancy scheme; example: rs:3+2"
                      : err == -EOPNOTSUPP ? "needs more disks than the library has"
                      : err == -EPERM
                          ? "would survive fewer failures than the default; an administrator can "
                            "allow rs:K+1 with vstackfs redundancy config single_parity=yes"
                          : NULL;

    if (why != NULL)
        http_reply_error(q, 400, "scheme", "'%.64s' %s.", scheme, why);
    else
        reply_failure(q, err, path);
}

static void redundancy_answer(struct web *w, struct http_req *q)
{
    VS_AUTO_FD int folder = web_open_folder(w);
    AUTO_CLOSE(target_close) struct target t = { .dir = -1 };
    VS_AUTO_FD int fd = -1;
    const char *scheme = http_req_query(q, "scheme");
    char link[WEB_FD_PATH_BYTES], now[SCHEME_BYTES] = "";
    struct vs_json *j;

    if (!target_open(&t, folder, q, "path"))
        return;
    fd = web_open_no_links(t.dir, t.name, O_PATH);
    if (fd < 0) {
        reply_failure(q, fd, t.path);
        return;
    }
    web_fd_path(fd, link); /* fsetxattr(2) refuses O_PATH. */
    scheme = scheme != NULL ? scheme : "";
    if (http_req_method(q) == HTTP_POST &&
        setxattr(link, XATTR_REDUNDANCY, scheme, strlen(scheme), 0) < 0) {
        reply_scheme_failure(q, -errno, scheme, t.path);
        return;
    }
    if (getxattr(link, XATTR_REDUNDANCY, now, sizeof(now) - 1) < 0) {
        web_reply_error(q, -errno, t.path);
        return;
    }
    j = vs_json_object();
    vs_json_set_text(j, "scheme", now);
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
}

WEB_RUN(folder)
WEB_RUN(move)
WEB_RUN(delete)
WEB_RUN(redundancy)

const struct http_route web_manage_routes[] = {
    { .path = "/api/folder", .methods = HTTP_POST, .begin = people_who_upload, .run = folder_run },
    { .path = "/api/move", .methods = HTTP_POST, .begin = people_who_edit, .run = move_run },
    { .path = "/api/delete", .methods = HTTP_POST, .begin = people_who_edit, .run = delete_run },
    { .path = "/api/redundancy",
      .methods = HTTP_GET | HTTP_POST,
      .begin = people_who_manage,
      .run = redundancy_run },
};
const unsigned web_manage_routes_count = sizeof(web_manage_routes) / sizeof(web_manage_routes[0]);
