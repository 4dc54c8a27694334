/* Runs requests on the executor, and opens what they name in the folder.
 *
 * Failure modes: 503 when too many requests wait; each error of a system call has its status and
 * its sentence here. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "fs/mount/inode/grant.h"
#include "fs/mount/inode/view_names.h"
#include "fs/mount/report/control.h"
#include "fs/mount/trash/snapshot/names.h"
#include "fs/web/sandbox/helper.h"
#include "fs/web/web.h"
#include "meta/model/acl.h"
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#define SNAPSHOTS_PATH       CONTROL_DIR_NAME "/" SNAPSHOT_DIR_NAME "/"
#define OPEN_TRIES_MAX       16
#define READ_ALL_BYTES_MAX   (64u << 20)
#define READ_ALL_BLOCK_BYTES 65536u

struct web_task {
    struct vs_job job;
    struct web *w;
    struct http_req *q;
    web_fn *fn;
    struct caller caller;
};

static void task_run(struct vs_job *job)
{
    struct web_task *t = vs_container_of(job, struct web_task, job);

    if (caller_assume(&t->caller) == 0)
        t->fn(t->w, t->q);
    else
        http_reply_error(t->q, 403, "denied",
                         "The web server cannot act as your Unix user; ask an administrator "
                         "whether that account exists.");
    (void)caller_assume(&caller_server);
    atomic_fetch_sub(&t->w->tasks, 1);
    free(t);
}

static void start_as(struct http_req *q, const struct caller *caller, web_fn *fn)
{
    struct web *w = http_req_arg(q);
    struct web_task *t = malloc(sizeof(*t));

    if (t == NULL || atomic_fetch_add(&w->tasks, 1) >= WEB_TASKS_MAX) {
        if (t != NULL)
            atomic_fetch_sub(&w->tasks, 1);
        free(t);
        http_reply_error(q, 503, "busy", "Too many concurrent requests; retry in a second.");
        return;
    }
    *t = (struct web_task){ .w = w, .q = q, .fn = fn, .caller = *caller };
    vs_exec_run(w->exec, &t->job, task_run);
}

void web_start(struct http_req *q, web_fn *fn)
{
    const struct caller caller = people_caller(q);

    start_as(q, &caller, fn);
}

void web_start_with_link(struct http_req *q, web_fn *fn)
{
    const struct caller caller = people_caller_with_link(q);

    start_as(q, &caller, fn);
}

/* Check that the caller can reach the mount by its path. */
static int check_mount_point(const struct web *w)
{
    VS_AUTO_FD int root = -1;

    if (caller_current()->kind == CALLER_SERVER)
        return 0;
    if (w->excludes_others && (caller_is_checked() || geteuid() == 0))
        return -EACCES;
    if (!caller_is_checked())
        return 0;
    root = open("/", O_PATH | O_CLOEXEC);
    return caller_check_parents(root, w->mountpoint + 1);
}

int web_open_mount_point(const struct web *w)
{
    /* A private copy of the mount does not prevent an unmount, but only root may make one. For
     * others the mount is busy during the request. */
    int fd = open_tree(AT_FDCWD, w->mountpoint, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC), r;
    struct stat st;

    if (fd < 0)
        fd = open(w->mountpoint, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    r = fstat(fd, &st) < 0 ? -errno : st.st_dev != w->device ? -ENOTCONN : fd;
    if (r < 0)
        close(fd);
    return r;
}

static int open_folder(const struct web *w)
{
    const struct caller *caller = caller_current();
    struct helper_request request = { .verb = HELPER_OPEN_LIBRARY, .number = caller->uid };
    int fd = -1, r;

    if (geteuid() != 0 || !helper_is_connected())
        return web_open_mount_point(w);
    memcpy(request.name, caller->name, sizeof(caller->name));
    r = helper_call(&request, NULL, NULL, &fd);
    return r < 0 ? r : fd;
}

/* Open the folder with the server's rights, for a caller to whom its path is no barrier. A guest
 * or person gets its group. */
static int open_folder_as_server(const struct web *w)
{
    struct caller caller = *caller_current();
    struct stat st;
    int fd, r;

    (void)caller_assume(&caller_server);
    fd = open_folder(w);
    if (caller.kind == CALLER_GUEST || caller.kind == CALLER_PERSON)
        caller.library_gid = fd >= 0 && fstat(fd, &st) == 0 ? st.st_gid : 0;
    r = caller_assume(&caller);
    if (r < 0 && fd >= 0)
        close(fd);
    return r < 0 ? r : fd;
}

static int open_unchecked(int folder, const char *path, int flags, uint64_t links);

/* The folder of a person has only their grants, and no path leads out of it. */
static int open_folder_of_person(const struct web *w)
{
    VS_AUTO_FD int library = open_folder_as_server(w);
    const struct caller person = *caller_current();
    char path[sizeof(VIEW_PERSON_FORMAT) + sizeof("4294967295") + USER_NAME_BYTES];
    int fd, r;

    if (library < 0)
        return library;
    snprintf(path, sizeof(path), VIEW_PERSON_FORMAT, caller_ids()->uid, person.name);
    (void)caller_assume(&caller_server);
    fd = open_unchecked(library, path, O_PATH | O_DIRECTORY, RESOLVE_NO_SYMLINKS);
    r = caller_assume(&person);
    if (r < 0 && fd >= 0)
        close(fd);
    return r < 0 ? r : fd;
}

static int open_folder_as_caller(const struct web *w)
{
    const struct caller *caller = caller_current();
    int r;

    if (caller_is_person())
        return open_folder_of_person(w);
    /* Guests have no account on this machine, so its directories say nothing about them. */
    if (caller->kind == CALLER_GUEST || (w->is_private && caller->kind != CALLER_SERVER))
        return open_folder_as_server(w);
    r = check_mount_point(w);
    return r < 0 ? r : open_folder(w);
}

int web_open_folder(const struct web *w)
{
    const int fd = open_folder_as_caller(w);
    struct catalog *catalog;
    struct caller caller;
    int r;

    if (fd < 0 || !caller_has_link(caller_current()))
        return fd;
    caller = *caller_current();
    /* The catalogs have locks of their own. */
    catalog = catalogs_get((struct catalogs *)&w->catalogs);
    r = catalog != NULL ? linked_file_find(&caller.link, catalog, fd) : -ENOMEM;
    if (r == 0)
        r = caller_assume(&caller);
    if (r < 0)
        close(fd);
    return r < 0 ? r : fd;
}

static ssize_t path_of(int fd, char ret[WEB_PATH_BYTES])
{
    char link[WEB_FD_PATH_BYTES];
    ssize_t n;

    web_fd_path(fd, link);
    n = readlink(link, ret, WEB_PATH_BYTES);
    if (n < 0 || n == WEB_PATH_BYTES)
        return -ENAMETOOLONG;
    ret[n] = '\0';
    return n;
}

int web_real_path(int folder, int fd, char ret[WEB_PATH_BYTES])
{
    char root[WEB_PATH_BYTES];
    ssize_t skip = path_of(folder, root), len = path_of(fd, ret);

    if (skip < 0 || len < skip || memcmp(root, ret, (size_t)skip) != 0)
        return -ENAMETOOLONG;
    skip += ret[skip] == '/';
    memmove(ret, ret + skip, (size_t)(len - skip) + 1);
    return 0;
}

mode_t web_new_mode(const struct web *w, int dir)
{
    const mode_t shared = S_ISGID | S_IWGRP;
    struct stat st;
    char link[WEB_FD_PATH_BYTES];

    if (caller_is_checked()) /* It will belong to the server, and the guest must add to it. */
        return 0777;
    if (caller_is_person()) /* The others who have the folder are in the same group. */
        return 0777;
    web_fd_path(dir, link);
    if ((fstat(dir, &st) == 0 && (st.st_mode & shared) == shared) ||
        getxattr(link, ACL_DEFAULT_XATTR, NULL, 0) > 0)
        return 0777;
    return 0777 & ~w->group_umask;
}

static int open_unchecked(int folder, const char *path, int flags, uint64_t links)
{
    struct open_how how = { .flags = (uint64_t)(flags | O_CLOEXEC),
                            .mode = (flags & O_CREAT) != 0 ? 0666 : 0,
                            .resolve = RESOLVE_BENEATH | links | RESOLVE_NO_XDEV };
    int fd = -EAGAIN;

    /* A ".." in a link fails if any rename or mount happens meanwhile; see openat2(2). */
    for (unsigned i = 0; i < OPEN_TRIES_MAX && fd == -EAGAIN; i++) {
        fd = (int)syscall(SYS_openat2, folder, path[0] != '\0' ? path : ".", &how, sizeof(how));
        fd = fd < 0 ? -errno : fd;
    }
    return fd;
}

/* Every path of a request is opened here. */
static int open_beneath(int folder, const char *path, int flags, uint64_t links)
{
    char real[WEB_PATH_BYTES];
    int fd, r;

    if (!caller_is_checked())
        return open_unchecked(folder, path, flags, links);
    r = (flags & O_ACCMODE) == O_RDONLY ? caller_check_parents(folder, path) : -EACCES;
    fd = r < 0 ? r : open_unchecked(folder, path, flags, links);
    if (fd < 0)
        return fd;
    r = web_real_path(folder, fd, real);
    if (r == 0 && strcmp(real, path) != 0)
        r = caller_check_parents(folder, real);
    if (r == 0 && (flags & O_PATH) == 0)
        r = caller_check_file(fd, R_OK);
    if (r < 0)
        close(fd);
    return r < 0 ? r : fd;
}

int web_check_access(int fd, int access)
{
    if (caller_check_file(fd, (unsigned)access) < 0)
        return -EACCES;
    /* The faccessat() of the C library may fall back to a check that ignores the caller. */
    return syscall(SYS_faccessat2, fd, "", access, AT_EMPTY_PATH | AT_EACCESS) < 0 ? -errno : 0;
}

int web_check_grant_writes(int dir)
{
    char link[WEB_FD_PATH_BYTES], word[sizeof("write")] = "";

    if (!caller_is_person())
        return 0;
    if (getxattr(web_fd_path(dir, link), VIEW_ACCESS_XATTR, word, sizeof(word) - 1) < 0)
        return -errno;
    return grant_access_parse(word) == GRANT_WRITE ? 0 : -EACCES;
}

int web_open_no_links(int folder, const char *path, int flags)
{
    return open_beneath(folder, path, flags, RESOLVE_NO_SYMLINKS);
}

int web_open_present(int folder, const char *path, int flags)
{
    int fd = web_open_no_links(folder, path, flags);
    struct stat st;

    if (fd != -ELOOP)
        return fd;
    fd = open_beneath(folder, path, flags, RESOLVE_NO_MAGICLINKS);
    if (fd >= 0 && (fstat(fd, &st) < 0 || control_owns(st.st_ino))) {
        close(fd);
        return -EXDEV;
    }
    return fd;
}

int web_open_below(int folder, const char *path, int flags)
{
    if (caller_has_link(caller_current()))
        return linked_file_open(&caller_current()->link, folder, path, flags);
    return web_open_present(folder, path, flags);
}

int web_read_all(int fd, struct vs_buf *ret)
{
    ssize_t n = 1;
    int r = 0;

    while (r == 0 && n > 0) {
        r = vs_buf_reserve(ret, READ_ALL_BLOCK_BYTES, READ_ALL_BYTES_MAX);
        n = r == 0 ? read(fd, ret->data + ret->len, READ_ALL_BLOCK_BYTES) : 0;
        ret->len += n > 0 ? (size_t)n : 0;
    }
    return n < 0 ? -errno : r;
}

int64_t web_time_ns(const struct timespec *t)
{
    const int64_t max_s = INT64_MAX / VS_NS_PER_S - 1;

    return t->tv_sec < 0 ? 0 : (t->tv_sec < max_s ? t->tv_sec : max_s) * VS_NS_PER_S + t->tv_nsec;
}

bool web_get_flag(struct http_req *q, const char *name)
{
    const char *text = http_req_query(q, name);

    return text != NULL && strcmp(text, "1") == 0;
}

int web_open_unwatched(int folder, const char *path)
{
    int fd = web_open_below(folder, path, O_RDONLY | O_NONBLOCK | O_NOATIME);

    return fd == -EPERM ? web_open_below(folder, path, O_RDONLY | O_NONBLOCK) : fd;
}

int web_open(const struct web *w, const char *path, int flags)
{
    VS_AUTO_FD int folder = web_open_folder(w);

    return folder < 0 ? folder : web_open_below(folder, path, flags);
}

/* Whoever may restore an earlier version may also look at it first. */
static bool is_snapshot_to_read(struct http_req *q, const char *path)
{
    char below[WEB_PATH_BYTES];

    if (strncmp(path, SNAPSHOTS_PATH, strlen(SNAPSHOTS_PATH)) != 0 ||
        strlen(path) >= WEB_PATH_BYTES || web_path_check(path + strlen(SNAPSHOTS_PATH), below) < 0)
        return false;
    return (http_req_method(q) & (HTTP_GET | HTTP_HEAD)) != 0 && people_edits(q);
}

bool web_get_path(struct http_req *q, char ret[WEB_PATH_BYTES])
{
    const char *text = http_req_query(q, "path");
    int r = web_path_check(text != NULL ? text : "", ret);

    if (r == -EACCES && text != NULL && is_snapshot_to_read(q, text)) {
        snprintf(ret, WEB_PATH_BYTES, "%s", text);
        return true;
    }
    if (r < 0)
        http_reply_error(q, r == -EACCES ? 403 : 400, "path",
                         "'%.200s' is not a valid path in the library; example: Series/Video.mkv.",
                         text);
    return r == 0;
}

void web_reply_error(struct http_req *q, int err, const char *path)
{
    if (err == -ENOENT && caller_has_link(caller_current())) {
        http_reply_error(q, 404, "missing",
                         "'%.300s' is no longer shared; ask whoever sent the link for a new one.",
                         path);
        return;
    }
    switch (err) {
    case -ENOENT:
    case -ENOTDIR:
    case -ELOOP:
    case -EXDEV:
    case -ENAMETOOLONG:
        http_reply_error(q, 404, "missing", "There is no '%.300s'; was it renamed?", path);
        break;
    case -EACCES:
    case -EPERM:
        http_reply_error(q, 403, "denied", "You have no permission to read '%.300s'.", path);
        break;
    case -EISDIR:
        http_reply_error(q, 400, "folder", "'%.300s' is a folder; use /api/list.", path);
        break;
    case -ENOTCONN:
        http_reply_error(q, 503, "ended", "The library was unmounted; mount it again.");
        break;
    default:
        http_reply_error(q, 500, "read", "'%.300s' cannot be read: %s.", path, vs_err_text(err));
    }
}
