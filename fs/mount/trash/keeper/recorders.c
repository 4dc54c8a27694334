/* recorders: see the header. */
#include "fs/mount/trash/keeper/recorders.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "meta/client/trash_read.h"
#include "meta/client/tree_walk.h"
#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FOLDERS_MAX    16384 /* Then all are forgotten, and read from the log again. */
#define KNOWN_DIRS_MAX 256
#define NEXT_LOOK_S    (6 * RETENTION_HOUR_S) /* at a folder that was no recorder's */
#define FLOW_S         (RETENTION_FLOW_DAYS * RETENTION_DAY_S)

struct folder {
    const char *path; /* from the root, without a NUL */
    size_t len;
    struct retention_flow lost; /* the intake that has left */
    struct retention_flow flow;
    int64_t oldest_written_s, walked_s;
    uint64_t walked_turn;
    bool is_recorder;
};

struct recorders {
    struct vsfs *fs;
    const _Atomic bool *is_stopping;
    void *folders; /* tsearch() */
    size_t count;
    bool has_read_log;
    uint64_t turn;

    pthread_mutex_t lock; /* guards the rest */
    uint64_t known_dirs[KNOWN_DIRS_MAX];
    unsigned known_count;
};

struct recorders *recorders_new(struct vsfs *fs, const _Atomic bool *is_stopping)
{
    struct recorders *all = calloc(1, sizeof(*all));

    if (all == NULL)
        return NULL;
    all->fs = fs;
    all->is_stopping = is_stopping;
    pthread_mutex_init(&all->lock, NULL);
    return all;
}

void recorders_free(struct recorders *all)
{
    if (all == NULL)
        return;
    tdestroy(all->folders, free);
    pthread_mutex_destroy(&all->lock);
    free(all);
}

/* ---- folders ---- */

/* Return the length of the folder's path: it ends before the first dated directory. */
static size_t folder_bytes(const char *path, size_t len)
{
    size_t end = 0;

    for (size_t at = 0; at < len;) {
        const char *slash = memchr(path + at, '/', len - at);

        if (slash == NULL || trash_is_dated(path + at, (size_t)(slash - path) - at))
            break;
        end = (size_t)(slash - path);
        at = end + 1;
    }
    return end;
}

static int compare_paths(const void *a, const void *b)
{
    const struct folder *x = a, *y = b;

    if (x->len != y->len)
        return x->len < y->len ? -1 : 1;
    return memcmp(x->path, y->path, x->len);
}

/* NULL: the path is unknown, or there is no room. */
static struct folder *folder_get(struct recorders *all, const char *file_path, size_t file_len)
{
    const struct folder key = { .path = file_path, .len = folder_bytes(file_path, file_len) };
    struct folder *const *found = tfind(&key, &all->folders, compare_paths);
    struct folder *f;

    if (file_len == 0)
        return NULL;
    if (found != NULL)
        return *found;
    f = all->count < FOLDERS_MAX ? calloc(1, sizeof(*f) + key.len) : NULL;
    if (f == NULL)
        return NULL;
    f->path = memcpy(f + 1, key.path, key.len);
    f->len = key.len;
    if (tsearch(f, &all->folders, compare_paths) == NULL) {
        free(f);
        return NULL;
    }
    all->count++;
    return f;
}

/* ---- what has left ---- */

static int note_logged_loss(struct trash_scan *scan, const struct trash_record *t)
{
    struct recorders *all = scan->arg;
    const struct retention_record lost = {
        .left_s = t->time.s,
        .file = { .size = t->size, .written_s = t->mtime.s, .mtime_s = t->mtime.s },
    };
    const bool is_recent = t->time.s > vsfs_now(all->fs).s - FLOW_S;
    struct folder *f;

    if (*all->is_stopping)
        return -ECANCELED;
    if (t->standing.source < TRASH_SOURCE_INTAKE || !is_recent || t->mtime.s < 0 ||
        t->mtime.s > t->time.s)
        return 0;
    f = folder_get(all, t->place.path, t->place.path_len);
    if (f == NULL)
        return 0;
    retention_flow_receive(&f->lost, &lost.file);
    if (t->standing.source == TRASH_SOURCE_TURNOVER)
        (void)retention_flow_note_turnover(&f->flow, &lost);
    return 0;
}

static void read_log_once(struct recorders *all)
{
    struct trash_scan scan = { .to = UINT64_MAX, .arg = all };

    if (!all->has_read_log)
        (void)trash_log_scan(all->fs->meta, &scan, note_logged_loss);
    all->has_read_log = true;
}

void recorders_note_loss(struct recorders *all, const struct trash_record *t,
                         const struct retention_file *file)
{
    struct folder *f;

    read_log_once(all);
    f = folder_get(all, t->place.path, t->place.path_len);
    if (f != NULL)
        retention_flow_receive(&f->lost, file);
}

/* ---- what is there ---- */

struct intake {
    const _Atomic bool *is_stopping;
    struct retention_flow flow;
    int64_t oldest_written_s;
};

static int count_file(void *arg, struct tree_walk_entry *e)
{
    struct intake *in = arg;
    const struct ns_dirent *d = e->dirent;
    const struct retention_file file = { .size = d->attr.size,
                                         .written_s = d->attr.btime.s,
                                         .mtime_s = d->attr.mtime.s };

    e->is_pruned = e->depth == 1 && !trash_is_dated(d->name, d->name_len);
    if (S_ISREG(d->attr.mode) && !trash_is_housekeeping(d->name, d->name_len) &&
        retention_is_written_here(&file)) {
        retention_flow_receive(&in->flow, &file);
        if (file.written_s < in->oldest_written_s)
            in->oldest_written_s = file.written_s;
    }
    return *in->is_stopping ? -ECANCELED : 0;
}

static void note_known_dir(struct recorders *all, uint64_t dir)
{
    const bool is_known = recorders_include(all, dir);
    VS_LOCK_SCOPE(&all->lock);

    if (!is_known && all->known_count < KNOWN_DIRS_MAX)
        all->known_dirs[all->known_count++] = dir;
}

/* Return the directory, or 0. A recorder may ask `df` at any directory of its path. */
static uint64_t folder_resolve(struct recorders *all, const struct folder *f, bool notes_dirs)
{
    uint64_t dir = NS_INO_ROOT;

    if (notes_dirs && f->len == 0)
        note_known_dir(all, dir);
    for (size_t at = 0; at < f->len;) {
        const char *slash = memchr(f->path + at, '/', f->len - at);
        const size_t end = slash != NULL ? (size_t)(slash - f->path) : f->len;
        struct meta_req q = {
            .op = META_LOOKUP, .ino = dir, .name = f->path + at, .name_len = end - at
        };

        if (meta_call(all->fs->meta, &q) < 0 || !S_ISDIR(q.attr.mode))
            return 0;
        dir = q.attr.ino;
        at = end + 1;
        if (notes_dirs)
            note_known_dir(all, dir);
    }
    return dir;
}

static void folder_walk(struct recorders *all, struct folder *f, int64_t now_s)
{
    struct intake in = { all->is_stopping, f->lost, INT64_MAX };
    const struct tree_walk walk = {
        .meta = all->fs->meta, .with_attr = true, .visit = count_file, .arg = &in
    };
    const uint64_t dir = folder_resolve(all, f, false);

    f->walked_turn = all->turn;
    f->walked_s = now_s;
    f->is_recorder = false;
    if (dir == 0 || tree_walk_run(&walk, dir) < 0)
        return;
    retention_flow_set_intake(&f->flow, &in.flow);
    f->oldest_written_s = in.oldest_written_s;
    f->is_recorder = retention_flow_is_recorder(&f->flow, now_s);
    if (f->is_recorder)
        (void)folder_resolve(all, f, true);
}

void recorders_begin_turn(struct recorders *all)
{
    all->turn++;
    if (all->count < FOLDERS_MAX)
        return;
    tdestroy(all->folders, free);
    all->folders = NULL;
    all->count = 0;
    all->has_read_log = false;
}

bool recorders_find(struct recorders *all, const char *path, size_t len,
                    struct retention_recorder *ret)
{
    const int64_t now_s = vsfs_now(all->fs).s;
    struct folder *f;

    read_log_once(all);
    f = folder_get(all, path, len);
    if (f == NULL)
        return false;
    if (f->walked_turn != all->turn &&
        (f->is_recorder || llabs(now_s - f->walked_s) >= NEXT_LOOK_S))
        folder_walk(all, f, now_s);
    ret->flow = &f->flow;
    ret->oldest_written_s = f->oldest_written_s;
    return f->is_recorder;
}

bool recorders_include(struct recorders *all, uint64_t dir)
{
    VS_LOCK_SCOPE(&all->lock);

    for (unsigned n = 0; n < all->known_count; n++)
        if (all->known_dirs[n] == dir)
            return true;
    return false;
}
