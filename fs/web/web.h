/* web: what the parts of the web page's server share. Each part has a table of routes, which
 * fs/web/server.c joins; `arg` of the HTTP server is the struct web.
 *
 * The server is a process of its own, which uses the mount through system calls as any program
 * does. These may wait for the stores, and the threads of the HTTP server must not, so a route's
 * handler calls web_start(), and the rest happens on an executor. Between two
 * requests only the films of players stay open (fs/web/handles.h): what is open may keep people
 * from unmounting.
 *
 * Threads: any. */
#ifndef VS_FS_WEB_WEB_H
#define VS_FS_WEB_WEB_H

#include "common/base/buf.h"
#include "common/http/server.h"
#include "common/os/exec.h"
#include "fs/web/caller.h"
#include "fs/web/catalog.h"
#include "fs/web/handles.h"
#include "fs/web/people.h"
#include "fs/web/sandbox/sandbox.h"
#include "fs/web/web_path.h"
#include <stdatomic.h>
#include <sys/stat.h>

#define WEB_THREADS     16         /* requests that wait for the mount at the same time */
#define WEB_TASKS_MAX   512        /* requests that run or wait for a thread; others get 503 */
#define WEB_RANGE_BYTES (4u << 20) /* limit of a file's bytes in one answer to a range request */
#define WEB_SEEK_BYTES  (1u << 20) /* the same, when a player has sought */

struct web {
    const char *mountpoint; /* absolute path without symbolic links */
    dev_t device;           /* st_dev of the mount, so that no other folder is served */
    const char *own_name;   /* name of this server, as people gave it with --listen */
    struct people *people;  /* NULL: there is no sign-in */
    bool manages;           /* whether destructive actions are allowed without sign-in */
    bool tls;               /* whether browsers reach it by https:// */
    bool is_private;        /* the mount exists only for this server, so its path is no barrier */
    bool excludes_others;   /* the mount lacks allow_other */
    mode_t group_umask;     /* S_IWGRP if the umask had that bit; see web_new_mode() */
    struct vs_exec *exec;
    atomic_uint tasks;
    struct catalogs catalogs;
    struct handles handles; /* films that players read */
};

/* ---- running requests ---- */

/* Answers `q` exactly once, on a thread of the executor. It may wait for the mount. */
typedef void web_fn(struct web *w, struct http_req *q);
/* Run `fn` on the executor, with the file permissions of whoever sent `q` (fs/web/caller.h). With
 * too many requests `q` is answered with 503. */
void web_start(struct http_req *q, web_fn *fn);
/* The same for a route that only reads one file, which a link can allow. */
void web_start_with_link(struct http_req *q, web_fn *fn);
/* Define NAME_run(), a route's `run` that starts NAME_answer(). */
#define WEB_RUN(name)                                                                              \
    static void name##_run(struct http_req *q)                                                     \
    {                                                                                              \
        web_start(q, name##_answer);                                                               \
    }
/* Whether the query has `name`=1. */
bool web_get_flag(struct http_req *q, const char *name);

/* ---- the folder: the library, or for a person the directory that has their grants ---- */

/* Open a path of web_path_check() below the folder, which is "" itself, with flags of open(2).
 * Links that lead out of the folder or into .vstack, and other file systems in it, are refused.
 * So is what the thread's caller may not open (fs/web/caller.h).
 * Returns a descriptor that the caller closes, or a negative errno; -ENOTCONN: the mount has ended.
 */
int web_open(const struct web *w, const char *path, int flags);
/* Open the folder by its path, which a confined server as root cannot; its helper does it. */
int web_open_mount_point(const struct web *w);
/* The two steps of web_open(), for requests that open many paths: open the folder, then paths below
 * that descriptor, which the caller closes. */
int web_open_folder(const struct web *w);
int web_open_below(int folder, const char *path, int flags);
/* For the holder of a link, web_open_below() takes the paths of fs/web/linked_file.h. This takes
 * those of the library. */
int web_open_present(int folder, const char *path, int flags);
/* The same, but any symbolic link in the path gives -ELOOP. */
int web_open_no_links(int folder, const char *path, int flags);
/* Check the caller's `access` to a file, as access(2) does. `fd` may have O_PATH, which wakes no
 * disk. -EACCES; -ENOSYS before Linux 5.8. */
int web_check_access(int fd, int access);
/* Check that an open directory is in a grant for writing, if the caller is a person. -EACCES. */
int web_check_grant_writes(int dir);
/* Write the path of an open file relative to `folder`, without symbolic links. */
int web_real_path(int folder, int fd, char ret[WEB_PATH_BYTES]);
/* The mode for a new directory in `dir`; a file gets the same without the execute bits. The group
 * may write if `dir` is shared with it: set-group-ID and writable, or with a default ACL. */
mode_t web_new_mode(const struct web *w, int dir);
/* Read the rest of a file whose size is not known in advance. */
int web_read_all(int fd, struct vs_buf *ret);
/* A time in nanoseconds since 1970, limited to the years that fit. */
int64_t web_time_ns(const struct timespec *t);
/* Open a film that nobody watches now, so that its reads are no view: with O_NOATIME, which only
 * the owner of a file and root may use. */
int web_open_unwatched(int folder, const char *path);
/* Get the argument `path` of the query ("" if it is missing). False: it is no path of the folder,
 * and the request was answered with an error. */
bool web_get_path(struct http_req *q, char ret[WEB_PATH_BYTES]);
/* Check that an open file is a regular one. Returns 0 or a negative errno. */
int web_check_file(int fd, struct stat *ret);
/* Return the Content-Type of a file by its name. Only types that a browser cannot run as a program
 * of this site: films come from anywhere. */
const char *web_file_type(const char *path);
/* Answer with a sentence for an error of a system call on `path`. */
void web_reply_error(struct http_req *q, int err, const char *path);

/* Return whether the trash would keep all files at and below `path`; false if that is unknown. */
bool web_trash_keeps(const struct web *w, const char *path);

/* Check that no file depends on the failed node that the query names. False: the request was
 * answered. */
bool web_node_is_dispensable(struct web *w, struct http_req *q);

/* ---- routes of the parts ---- */

extern const struct http_route web_file_routes[], web_frame_routes[], web_list_routes[],
    web_status_routes[];
extern const unsigned web_file_routes_count, web_frame_routes_count, web_list_routes_count,
    web_status_routes_count;
extern const struct http_route web_upload_routes[], web_view_routes[];
extern const unsigned web_upload_routes_count, web_view_routes_count;
extern const struct http_route web_manage_routes[], web_admin_routes[], web_tree_routes[];
extern const unsigned web_manage_routes_count, web_admin_routes_count, web_tree_routes_count;
extern const struct http_route web_action_routes[];
extern const unsigned web_action_routes_count;

/* Needs no sign-in. It matches every path, so it comes last in a table. */
extern const struct http_route web_page_route;

#endif
