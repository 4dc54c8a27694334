/* announce: queues inotify events and passes them to the child process. Its thread may wait for the
 * metadata and for the child. */
#include "fs/mount/inode/announce.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "common/base/mix.h"
#include "common/os/child.h"
#include "common/os/exec.h"
#include "common/os/text_file.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/inode/read_report.h"
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define NEW_DIR_S         60 /* seconds; older directories are not announced */
#define NEW_DIR_DEPTH_MAX 64
#define ANNOUNCED_DIRS    4096

struct announce {
    struct vsfs *fs;
    const char *program;
    struct vs_exec *exec; /* has one thread, so that events keep their order */
    struct vs_job start;
    _Atomic unsigned queued;
    _Atomic bool full_logged;
    _Atomic bool closed; /* set under `lock`; then nothing more is submitted */
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    unsigned kind; /* kind of the event that the child is causing now; 0 when there is none */
    uint64_t dir;
    char name[NS_NAME_BYTES_MAX + 1];
    /* hashes of directories that were announced or made by a program */
    uint64_t announced_dirs[ANNOUNCED_DIRS];
    struct vs_child child; /* used only by the thread of `exec`, except `pid` */
};

struct event {
    struct vs_job job;
    struct announce *a;
    unsigned kind; /* enum announce_kind; 0 for a new name, whose type must be looked up */
    uint64_t dir;
    size_t name_len;
    char name[NS_NAME_BYTES_MAX + 1];
};

/* ---- the child process ---- */

static int child_start(struct announce *a)
{
    char *argv[] = { "vstackfs", "--announcer", (char *)a->fs->opt.mountpoint, NULL };
    struct handover_header *header = handover_header();
    int r;

    if (a->child.pid != 0)
        return 0;
    r = vs_child_start(&a->child, a->program, argv, ANNOUNCE_FD_IN);
    if (r == 0 && header != NULL)
        header->announcers[header->announcer_count++ % HANDOVER_ANNOUNCERS] = a->child.pid;
    return r;
}

bool announce_is_former_child(struct announce *a, pid_t pid)
{
    static const char command[] = "vstackfs\0--announcer";
    VS_AUTO_FREE char *words = NULL;
    bool is_listed = false;
    char path[32];
    size_t len;

    for (unsigned n = 0; handover_is_takeover() && pid != 0 && n < HANDOVER_ANNOUNCERS; n++)
        is_listed = is_listed || handover_header()->announcers[n] == pid;
    if (!is_listed || announce_is_child(a, pid))
        return false;
    /* The process id may have been reused. */
    snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
    return text_file_load(path, (size_t)2 * ANNOUNCE_PATH_BYTES, &words, &len) == 0 &&
           len >= sizeof(command) && memcmp(words, command, sizeof(command)) == 0;
}

static void set_current(struct announce *a, unsigned kind, uint64_t dir, const char *name)
{
    VS_LOCK_SCOPE(&a->lock);
    a->kind = kind;
    a->dir = dir;
    snprintf(a->name, sizeof(a->name), "%s", name);
}

/* Find the path of a directory that the kernel knows, for announce_order.dir. */
static bool find_path(struct vsfs *fs, uint64_t dir, char ret[ANNOUNCE_PATH_BYTES])
{
    struct inode *i;

    static_assert(ANNOUNCE_PATH_BYTES == READ_REPORT_PATH_BYTES, "one path");
    ret[0] = '\0';
    if (dir == NS_INO_ROOT)
        return true;
    i = inode_is_known(fs->inodes, dir) ? inode_find(fs->inodes, dir) : NULL;
    if (i == NULL)
        return false;
    /* The path is wrong if a parent was moved. Then the call of the child is refused. */
    read_report_path(fs, i, ret);
    inode_put(fs->inodes, i);
    return true;
}

/* Make the child do the system call, and wait for it. */
static void make_event(struct announce *a, unsigned kind, uint64_t dir, const char *name)
{
    struct announce_order o = { .kind = kind };
    char done;

    if (a->closed || !find_path(a->fs, dir, o.dir) || child_start(a) < 0)
        return;
    snprintf(o.name, sizeof(o.name), "%s", name);
    set_current(a, kind, dir, name);
    if (write(a->child.to_fd, &o, sizeof(o)) != (ssize_t)sizeof(o) ||
        read(a->child.from_fd, &done, 1) != 1)
        vs_child_end(&a->child); /* The child was killed. The next event starts a new one. */
    set_current(a, 0, 0, "");
}

/* ---- directories that were made for a film ---- */

/* Mark the directory as announced. False: it was announced before. */
static bool dir_is_new(struct announce *a, uint64_t dir, const char *name, size_t len)
{
    uint64_t h = vs_mix64(dir);
    bool due;

    for (size_t n = 0; n < len; n++)
        h = vs_mix64(h ^ (uint8_t)name[n]);
    VS_LOCK_SCOPE(&a->lock);
    due = a->announced_dirs[h % ANNOUNCED_DIRS] != h;
    a->announced_dirs[h % ANNOUNCED_DIRS] = h;
    return due;
}

struct wanted_name {
    uint64_t ino;
    char name[NS_NAME_BYTES_MAX + 1];
};

static int find_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct wanted_name *w = arg;

    (void)fs;
    (void)dir;
    if (e->attr.ino == w->ino)
        snprintf(w->name, sizeof(w->name), "%.*s", e->name_len, e->name);
    return e->attr.ino == w->ino;
}

/* The directories of a published film may be new, too. Announce these first, beginning at the
 * top. */
static void announce_new_dirs(struct announce *a, uint64_t dir)
{
    uint64_t dirs[NEW_DIR_DEPTH_MAX], parents[NEW_DIR_DEPTH_MAX];
    int64_t now_s = vsfs_now(a->fs).s;
    unsigned count = 0;

    while (dir != NS_INO_ROOT && count < NEW_DIR_DEPTH_MAX) {
        struct meta_req m = { .op = META_GETATTR, .ino = dir };

        if (meta_call(a->fs->meta, &m) < 0 || now_s - m.attr.btime.s > NEW_DIR_S)
            break;
        dirs[count] = dir;
        parents[count++] = m.attr.parent;
        dir = m.attr.parent;
    }
    while (count-- > 0) {
        struct wanted_name w = { .ino = dirs[count] };

        if (vsfs_each_name(a->fs, parents[count], false, find_name, &w) == 1 &&
            dir_is_new(a, parents[count], w.name, strlen(w.name)))
            make_event(a, ANNOUNCE_DIR, parents[count], w.name);
    }
}

/* ---- events ---- */

static unsigned kind_of(const struct ns_attr *attr)
{
    if (S_ISDIR(attr->mode))
        return ANNOUNCE_DIR;
    if (S_ISLNK(attr->mode))
        return ANNOUNCE_LINK;
    return S_ISREG(attr->mode) ? ANNOUNCE_FILE : 0;
}

static bool is_provisional(struct vsfs *fs, const struct event *e)
{
    struct inode *i = provisional_find(fs->provisional, e->dir, e->name, e->name_len);

    inode_put(fs->inodes, i);
    return i != NULL;
}

static void event_run(struct vs_job *job)
{
    struct event *e = vs_container_of(job, struct event, job);
    struct announce *a = e->a;
    struct meta_req m = {
        .op = META_LOOKUP, .ino = e->dir, .name = e->name, .name_len = e->name_len
    };
    int r = a->closed ? -ECANCELED : meta_call(a->fs->meta, &m);

    atomic_fetch_sub(&a->queued, 1);
    if (r == 0 && e->kind == 0) {
        announce_new_dirs(a, e->dir);
        e->kind = kind_of(&m.attr);
    }
    if (e->kind == ANNOUNCE_DIR && !dir_is_new(a, e->dir, e->name, e->name_len))
        e->kind = 0;
    if (e->kind == ANNOUNCE_GONE && r == -ENOENT && is_provisional(a->fs, e))
        e->kind = 0; /* A new file has the name already. */
    if (e->kind != 0 && r == (e->kind == ANNOUNCE_GONE ? -ENOENT : 0))
        make_event(a, e->kind, e->dir, e->name);
    free(e);
}

static void event_submit(struct vs_job *job)
{
    struct event *e = vs_container_of(job, struct event, job);
    VS_LOCK_SCOPE(&e->a->lock);

    if (e->a->closed)
        free(e);
    else
        vs_exec_run(e->a->exec, &e->job, event_run);
}

static void event_queue(struct announce *a, unsigned kind, uint64_t dir, const char *name,
                        size_t len)
{
    struct event *e = NULL;

    if (len == 0 || len > NS_NAME_BYTES_MAX)
        return;
    if (atomic_fetch_add(&a->queued, 1) < ANNOUNCE_QUEUE_MAX)
        e = calloc(1, sizeof(*e));
    if (e == NULL) {
        atomic_fetch_sub(&a->queued, 1);
        if (!atomic_exchange(&a->full_logged, true))
            vs_info("mount: too many changes for inotify events -> programs that watch for new "
                    "files may miss some");
        return;
    }
    e->a = a;
    e->kind = kind;
    e->dir = dir;
    e->name_len = len;
    memcpy(e->name, name, len);
    e->job.fn = event_submit;
    /* The kernel must get the invalidations for this change first: while it still caches a removed
     * directory, it refuses the child's unlink with EISDIR and sends no event. */
    if (a->fs->notify != NULL)
        notify_fence(a->fs->notify, &e->job);
    else
        event_submit(&e->job);
}

void announce_name(struct announce *a, uint64_t dir, const char *name, size_t len, bool is_there)
{
    if (a != NULL)
        event_queue(a, is_there ? 0 : ANNOUNCE_GONE, dir, name, len);
}

void announce_inode(struct announce *a, uint64_t ino, bool is_content)
{
    struct inode_state at;
    struct inode *i;

    if (a == NULL || !inode_is_known(a->fs->inodes, ino))
        return;
    i = inode_find(a->fs->inodes, ino);
    if (i == NULL)
        return;
    at = inode_state(i);
    inode_put(a->fs->inodes, i);
    if (at.is_file && !at.unlinked)
        event_queue(a, is_content ? ANNOUNCE_CONTENT : ANNOUNCE_ATTR, at.parent, at.name, at.len);
}

void announce_dir_made(struct announce *a, uint64_t dir, const char *name, size_t len)
{
    if (a != NULL)
        (void)dir_is_new(a, dir, name, len);
}

/* ---- requests that the child causes ---- */

bool announce_is_child(struct announce *a, pid_t pid)
{
    return a != NULL && pid != 0 && a->child.pid == pid;
}

unsigned announce_kind_of(struct announce *a, uint64_t dir, const char *name, size_t len)
{
    VS_LOCK_SCOPE(&a->lock);
    return a->dir == dir && strlen(a->name) == len && memcmp(a->name, name, len) == 0 ? a->kind : 0;
}

/* ---- start and stop ---- */

int announce_new(struct announce **ret, struct vsfs *fs, const char *program)
{
    struct announce *a = calloc(1, sizeof(*a));
    int r;

    if (a == NULL)
        return -ENOMEM;
    a->fs = fs;
    a->program = program;
    pthread_mutex_init(&a->lock, NULL);
    r = vs_exec_start(&a->exec, "announce", 1);
    if (r < 0) {
        announce_free(a);
        return r;
    }
    *ret = a;
    return 0;
}

static void start_run(struct vs_job *job)
{
    struct announce *a = vs_container_of(job, struct announce, start);

    if (!a->closed && child_start(a) < 0)
        vs_warn("mount: no process for inotify events -> programs that watch for new files are "
                "not notified of those from the inbox, or from other mounts");
}

void announce_start(struct announce *a)
{
    if (a == NULL)
        return;
    a->start.fn = start_run;
    vs_exec_submit(a->exec, &a->start);
}

void announce_close(struct announce *a)
{
    if (a == NULL)
        return;
    pthread_mutex_lock(&a->lock);
    a->closed = true;
    pthread_mutex_unlock(&a->lock);
    vs_exec_stop(a->exec); /* This runs the queued events, which do nothing once `closed` is set. */
    a->exec = NULL;
    vs_child_end(&a->child);
}

void announce_free(struct announce *a)
{
    if (a == NULL)
        return;
    if (a->exec != NULL)
        announce_close(a);
    pthread_mutex_destroy(&a->lock);
    free(a);
}
