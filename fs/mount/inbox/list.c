/* list: reads the whole inbox after a start and for `inbox ls`, and finds the file that a command
 * names.
 *
 * States in `inbox ls`: uploading (it is being written, or not committed yet), waiting (empty, or
 * about to be published, or hindered by what `reason` says), interrupted (its writer never closed
 * it), temporary (a temporary name, unchanged for INBOX_TEMPORARY_AGE_S). */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "fs/mount/inbox/card.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/tree/names.h"
#include "fs/mount/write/wfile.h"
#include "meta/client/tree_walk.h"
#include "meta/fence/id_fence.h"
#include <stdlib.h>
#include <sys/stat.h>

#define INBOX_TEMPORARY_AGE_S INT64_C(86400)

/* ---- publishing the remaining files after a start ---- */

/* The order of the two questions matters: a mount that stores its number for the file before the
 * first question has its lease when the second one is asked. */
int inbox_is_theirs(struct vsfs *fs, uint64_t ino)
{
    uint64_t mount, keepalives;
    int r;

    if (fs->mount == 0)
        return 0;
    r = vsfs_find_pair(fs, META_SCAN_WRITERS, ino, &mount);
    if (r <= 0 || mount == fs->mount)
        return r < 0 ? r : 0;
    return vsfs_find_pair(fs, META_SCAN_MOUNTS, mount, &keepalives);
}

static int recover_one(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct inbox_name at = inbox_name(dir, e->name, e->name_len);
    struct inbox_settle s = { .ino = e->attr.ino, .at = at, .recover = true };
    const bool *playlists = arg;
    int r;

    if (S_ISDIR(e->attr.mode) || inbox_is_playlist(at.text, at.len) != *playlists)
        return 0;
    r = inbox_is_theirs(fs, s.ino);
    if (r != 0)
        return r < 0 ? r : 0;
    r = inbox_settle(fs, &s);
    /* If the file cannot be published, for example because its name is taken, this is logged, and
     * the file stays. */
    return r == -EHOSTDOWN || r == -EIO ? r : 0;
}

/* Playlists come first, because the parts of a recording in progress wait for their playlist. */
static int recover_all(struct vsfs *fs)
{
    bool playlists = true;
    int r = inbox_walk(fs, recover_one, &playlists);

    playlists = false;
    return r < 0 ? r : inbox_walk(fs, recover_one, &playlists);
}

static void late_recovery_run(struct vs_worker *w)
{
    struct inbox *b = vs_container_of(w, struct inbox, late_recovery);

    if (!id_fence_is_open(b->fs->fence))
        return;
    w->pause_ns = VS_WORKER_NEVER;
    inbox_recover_soon(b->fs);
}

/* A mount of recovered metadata must not make the first change by itself, because it may be a
 * drill. Returns true if the files are published later. */
static bool recovery_postpone(struct vsfs *fs)
{
    if (id_fence_is_open(fs->fence))
        return false;
    vs_worker_start(&fs->inbox->late_recovery, "vs-inbox-late", VS_NS_PER_S, VS_NS_PER_S,
                    late_recovery_run);
    return true;
}

int inbox_recover(struct vsfs *fs)
{
    int r;

    if (recovery_postpone(fs))
        return 0;
    r = recover_all(fs);
    return r < 0 ? r : inbox_dirs_sweep(fs, NS_INO_INBOX, 0);
}

int inbox_resume(struct vsfs *fs, struct handover_record **records, size_t count)
{
    inbox_aliases_restore(fs->inbox, records, count);
    inbox_leases_release_stale(fs);
    if (fs->is_viewer || recovery_postpone(fs))
        return 0;
    inbox_dirs_sweep_later(fs);
    return recover_all(fs);
}

static int recover_run(struct vsfs *fs, const struct inbox_settle *unused)
{
    int r = recover_all(fs);

    (void)unused;
    if (r < 0)
        vs_warn("inbox: the files of a stopped mount cannot be published now: %s -> the next start "
                "of a mount publishes them",
                vs_err_text(r));
    return r;
}

void inbox_recover_soon(struct vsfs *fs)
{
    if (fs->inbox != NULL && id_fence_is_open(fs->fence))
        (void)inbox_task_start(fs->inbox, &(struct inbox_task){ .fn = recover_run }, 0);
}

static int settle_entry(void *arg, struct tree_walk_entry *entry)
{
    struct vsfs *fs = arg;
    const struct ns_dirent *e = entry->dirent;
    const struct inbox_settle s = { .ino = e->attr.ino,
                                    .at = inbox_name(entry->dir, e->name, e->name_len) };
    struct inbox_task wait;

    if (S_ISDIR(e->attr.mode))
        inbox_dir_seen(fs->inbox, entry->dir, e->name, e->name_len, &e->attr);
    else if (!inbox_waiting_find(fs->inbox, s.ino, &wait))
        (void)inbox_settle(fs, &s); /* A failure is logged, and the file stays. */
    VS_LOCK_SCOPE(&fs->inbox->lock);
    return fs->inbox->stopping ? -ECANCELED : 0;
}

int inbox_settle_below(struct vsfs *fs, const struct inbox_settle *s)
{
    const struct tree_walk walk = {
        .meta = fs->meta, .with_attr = true, .visit = settle_entry, .arg = fs
    };

    inbox_private_show(fs, s->ino);
    return tree_walk_run(&walk, s->ino);
}

int inbox_settle_below_later(struct vsfs *fs, uint64_t dir, enum inbox_why why, int64_t wait_s)
{
    const struct inbox_task t = { .fn = inbox_settle_below,
                                  .s = { .ino = dir, .at = { .dir = dir } },
                                  .why = why };

    return inbox_task_start(fs->inbox, &t, wait_s * VS_NS_PER_S);
}

/* ---- inbox ls ---- */

struct inbox_lister {
    struct vs_json *files;
    struct ns_time now;
    unsigned count;
};

static bool is_interrupted(const struct ns_attr *a)
{
    return S_ISREG(a->mode) && (a->flags & NS_F_FLUSHED) == 0;
}

/* Return why the last attempt to publish this file has failed: 0 if it has not. */
static int list_failure(struct inbox *b, const char *path)
{
    VS_LOCK_SCOPE(&b->lock);
    for (unsigned n = 1; n <= b->result_count && n <= INBOX_RESULTS_MAX; n++) {
        const struct inbox_result *r = &b->results[(b->result_count - n) % INBOX_RESULTS_MAX];

        if (strcmp(r->name, path) == 0)
            return r->err;
    }
    return 0;
}

/* Add the reason why a file waits, and for how long. */
static void list_why(struct vsfs *fs, struct vs_json *j, uint64_t dir, const struct ns_dirent *e,
                     const char *path)
{
    struct inbox_task w = { .why = INBOX_FOR_NOTHING };
    bool is_timed = inbox_waiting_find(fs->inbox, e->attr.ino, &w);
    int64_t left_s = (w.due_ns - vs_now_ns(fs->clock)) / VS_NS_PER_S;
    int failure = list_failure(fs->inbox, path);
    const char *reason = failure < 0 ? vs_err_text(failure) : NULL;

    if (inbox_is_synced(fs, dir) == 1)
        reason = inbox_why_text(INBOX_FOR_SYNC);
    else if (w.why != INBOX_FOR_NOTHING)
        reason = inbox_why_text(w.why);
    else if (inbox_is_temporary(e->name, e->name_len))
        reason = "has a temporary name, and is published once it is renamed";
    else if (is_interrupted(&e->attr))
        reason = "its writer did not finish; copy it again, or keep it as it is: "
                 "vstackfs inbox publish NAME";
    else if (is_timed && e->attr.size == 0)
        reason = "is empty, and is published soon if it stays so";
    else if (failure == -EEXIST)
        reason = "its name is taken in the library; rename one of the two";
    else if (failure == 0 && inbox_is_in_card(fs->inbox, dir))
        reason = "waits for the rest of its card, disc or bundle; to publish all of that now: "
                 "vstackfs inbox publish NAME";
    else if (failure == 0 && inbox_private_waits(fs->inbox, dir))
        reason = inbox_why_text(INBOX_FOR_PRIVACY);
    if (reason != NULL)
        vs_json_set_text(j, "reason", reason);
    if (w.whole_bytes > 0)
        vs_json_set_u64(j, "whole_size", w.whole_bytes);
    if (w.whole_bytes > 0 || w.why == INBOX_FOR_HOLES || w.why == INBOX_FOR_ORIGINAL)
        vs_json_set_u64(j, "publish_in_s", left_s > 0 ? (uint64_t)left_s : 0);
}

static const char *list_state(const struct inbox_lister *l, const struct ns_dirent *e)
{
    int64_t changed = e->attr.ctime.s > e->attr.mtime.s ? e->attr.ctime.s : e->attr.mtime.s;

    if (inbox_is_temporary(e->name, e->name_len))
        return l->now.s - changed > INBOX_TEMPORARY_AGE_S ? "temporary" : "waiting";
    return is_interrupted(&e->attr) ? "interrupted" : "waiting";
}

/* Add a stored file, or with `e` NULL the uncommitted file `ino`. 1: the list is full. */
static int list_file(struct vsfs *fs, struct inbox_lister *l, uint64_t ino, struct inbox_name at,
                     const struct ns_dirent *e)
{
    struct ns_attr attr = { .size = e != NULL ? e->attr.size : 0 };
    char path[INBOX_PATH_MAX];
    struct ns_dirent current;
    struct vs_json *j;
    struct inode *i;
    uint64_t whole_bytes;
    bool writers;

    if (at.dir == NS_INO_INBOX && inbox_is_ignore_marker(at.text, at.len))
        return 0; /* It is where it belongs. */
    if (l->count++ >= INBOX_LIST_MAX)
        return 1;
    i = inode_find(fs->inodes, ino);
    writers = i != NULL && inode_state(i).writers > 0;
    whole_bytes = writers ? wfile_whole_bytes(fs, i) : 0;
    if (i != NULL)
        names_attr(fs, i, &attr); /* the size as its writers see it */
    inode_put(fs->inodes, i);
    /* The file may have been closed, or even published, since its entry was read. */
    if (!writers && e != NULL && is_interrupted(&e->attr)) {
        int r;

        current = *e;
        r = inbox_stat(fs, at, &current.attr);
        if (r == -ENOENT)
            return 0;
        if (r >= 0 && current.attr.ino == ino)
            e = &current;
    }
    inbox_path(fs->inbox, at, path);
    j = vs_json_object();
    vs_json_set_text(j, "name", path);
    vs_json_set_text(j, "state", writers || e == NULL ? "uploading" : list_state(l, e));
    vs_json_set_u64(j, "size", attr.size);
    if (whole_bytes > 0)
        vs_json_set_u64(j, "whole_size", whole_bytes);
    if (!writers && e != NULL)
        list_why(fs, j, at.dir, e, path);
    vs_json_add(l->files, j);
    return 0;
}

static int list_provisional(struct vsfs *fs, struct inbox_lister *l, uint64_t dir)
{
    VS_AUTO_FREE struct provisional_name *p = NULL;
    size_t count = 0;
    int r = provisional_list(fs->provisional, dir, &p, &count);

    for (size_t n = 0; r == 0 && n < count; n++)
        r = list_file(fs, l, p[n].ino, inbox_name(dir, p[n].name, p[n].name_len), NULL);
    return r;
}

/* A directory's uncommitted files come before its stored ones, so that a commit hides no file. */
static int list_one(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    if (!S_ISDIR(e->attr.mode))
        return list_file(fs, arg, e->attr.ino, inbox_name(dir, e->name, e->name_len), e);
    return list_provisional(fs, arg, e->attr.ino);
}

static void list_results(struct inbox *b, struct vs_json *report, struct vs_json *results)
{
    unsigned first;

    VS_LOCK_SCOPE(&b->lock);
    if (b->publishing_count > 0)
        vs_json_set_bool(report, "publishing", true);
    first = b->result_count > INBOX_RESULTS_MAX ? b->result_count - INBOX_RESULTS_MAX : 0;
    for (unsigned n = first; n < b->result_count; n++) {
        const struct inbox_result *r = &b->results[n % INBOX_RESULTS_MAX];
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "name", r->name);
        if (r->path[0] != '\0')
            vs_json_set_text(j, "path", r->path);
        if (r->ino != 0)
            vs_json_set_u64(j, "inode", r->ino);
        vs_json_set_text(j, "what", r->what);
        if (r->err < 0)
            vs_json_set_text(j, "reason", vs_err_text(r->err));
        vs_json_set_double(j, "time", (double)r->at.s);
        vs_json_add(results, j);
    }
}

struct vs_json *inbox_list(struct vsfs *fs)
{
    struct inbox_lister l = { .files = vs_json_array(), .now = vsfs_now(fs) };
    struct vs_json *j = vs_json_object(), *results = vs_json_array();
    int r = list_provisional(fs, &l, NS_INO_INBOX);

    if (r == 0)
        r = inbox_walk(fs, list_one, &l);
    list_results(fs->inbox, j, results);
    vs_json_set(j, "files", l.files);
    vs_json_set(j, "results", results);
    if (r == 1)
        vs_json_set_bool(j, "more", true);
    if (r < 0) {
        vs_json_free(j);
        return NULL;
    }
    return j;
}

/* ---- the commands publish and cancel ---- */

/* Look up the directories of a path. The last name need not exist. */
static int path_find(struct vsfs *fs, const char *path, struct inbox_name *ret)
{
    struct ns_attr dir = { .ino = NS_INO_INBOX };

    for (unsigned n = 0; n < INBOX_DEPTH_MAX; n++) {
        size_t len = strcspn(path, "/");
        int r;

        if (len == 0 || len > NS_NAME_BYTES_MAX)
            return len == 0 ? -EINVAL : -ENAMETOOLONG;
        *ret = inbox_name(dir.ino, path, len);
        if (path[len] == '\0')
            return 0;
        r = inbox_stat(fs, *ret, &dir);
        if (r < 0 || !S_ISDIR(dir.mode))
            return r < 0 ? r : -ENOTDIR;
        inbox_dir_seen(fs->inbox, ret->dir, path, len, &dir);
        path += len + 1;
    }
    return -ENAMETOOLONG;
}

int inbox_publish(struct vsfs *fs, const char *path)
{
    struct inbox_settle s = { .at_once = true };
    struct names_found found;
    int r;

    (void)files_await_releases(fs, FILES_RELEASE_WAIT_NS); /* Otherwise the file may be busy. */
    r = path_find(fs, path, &s.at);
    if (r == 0)
        r = inbox_find(fs, s.at.dir, s.at.text, s.at.len, &found);
    if (r < 0)
        return r;
    s.ino = found.attr.ino;
    if (found.kind != NAMES_STORED)
        r = found.kind == NAMES_PROVISIONAL ? -EBUSY : -ENOENT;
    else
        r = S_ISDIR(found.attr.mode) ? -EISDIR : inbox_settle(fs, &s);
    names_found_close(fs, &found);
    return r;
}

int inbox_cancel(struct vsfs *fs, const char *path)
{
    struct inbox_name at;
    int r = path_find(fs, path, &at);

    return r < 0 ? r : inbox_discard(fs, at);
}
