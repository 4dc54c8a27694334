/* usage: the worker's rounds, and the answers to writers and reports. */
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "fs/mount/folders/setting.h"
#include "fs/mount/folders/usage_impl.h"
#include "meta/client/tree_walk.h"
#include <inttypes.h>
#include <sys/stat.h>

#define ROUND_NS VS_NS_PER_S

/* ---- rounds ---- */

static void run_round(struct vs_worker *worker)
{
    struct usage *u = vs_container_of(worker, struct usage, worker);
    uint64_t moves;
    int r;

    pthread_mutex_lock(&u->lock);
    u->rounds_begun++;
    moves = u->fs->moves;
    pthread_mutex_unlock(&u->lock);
    r = usage_follow(u);
    VS_LOCK_SCOPE(&u->lock);
    if (r < 0 && !u->has_failed && u->tree.dirs != NULL && !u->is_stopping)
        vs_warn("limits of folders: %s -> writes are accepted until they are counted again",
                vs_err_text(r));
    u->moves = moves;
    u->has_failed = r < 0;
    u->is_walking_long = false;
    u->is_unused = r == 0 && u->tree.dirs == NULL;
    u->has_seen_settings = r == 0;
    u->rounds_ended++;
    pthread_cond_broadcast(&u->changed);
    worker->pause_ns = u->is_unused && u->writers == NULL ? VS_WORKER_NEVER : ROUND_NS;
}

static bool has_count(const struct usage *u)
{
    return !u->is_walking_long && !u->has_failed;
}

/* Wait for a round that begins after this call. Under the lock. */
static void await_round(struct usage *u, bool needs_count)
{
    const uint64_t round = u->rounds_begun + 1;

    vs_worker_wake(&u->worker, 0);
    while (u->rounds_ended < round && !u->is_stopping && (needs_count || has_count(u)))
        pthread_cond_wait(&u->changed, &u->lock);
}

static bool is_used(const struct usage *u)
{
    return u != NULL && !u->is_unused;
}

int usage_start(struct usage **ret, struct vsfs *fs)
{
    struct usage *u = calloc(1, sizeof(*u));

    if (u == NULL)
        return -ENOMEM;
    u->fs = fs;
    pthread_mutex_init(&u->lock, NULL);
    pthread_cond_init(&u->changed, NULL);
    *ret = u;
    vs_worker_start(&u->worker, "usage", 0, ROUND_NS, run_round);
    return 0;
}

void usage_stop(struct usage *u)
{
    if (u == NULL)
        return;
    pthread_mutex_lock(&u->lock);
    u->is_stopping = true;
    pthread_cond_broadcast(&u->changed);
    pthread_mutex_unlock(&u->lock);
    vs_worker_stop(&u->worker);
}

void usage_free(struct usage *u)
{
    struct usage_writer *w;

    if (u == NULL)
        return;
    w = u->writers;
    HASH_CLEAR(hh, u->writers);
    for (struct usage_writer *next; w != NULL; w = next) {
        next = w->hh.next;
        free(w);
    }
    usage_tree_close(&u->tree);
    pthread_cond_destroy(&u->changed);
    pthread_mutex_destroy(&u->lock);
    free(u);
}

void usage_note_attribute(struct usage *u)
{
    if (u != NULL)
        vs_worker_wake(&u->worker, ROUND_NS);
}

void usage_await_count(struct usage *u)
{
    if (u == NULL)
        return;
    VS_LOCK_SCOPE(&u->lock);
    await_round(u, true);
}

bool usage_may_have_home(const struct usage *u)
{
    return u == NULL || !u->has_seen_settings || u->has_seen_home;
}

/* ---- writers ---- */

struct usage_file usage_file_of(struct usage *u, struct inode *i)
{
    struct usage_file f = { .ino = i->ino };

    if (!is_used(u))
        return f;
    VS_LOCK_SCOPE(&i->lock);
    if (i->provisional && !i->unlinked)
        f.provisional_dir = i->parent;
    return f;
}

/* Under the lock. NULL: no memory, so that the file counts only when it is committed. */
static struct usage_writer *writer_get(struct usage *u, uint64_t ino)
{
    struct usage_writer *w = usage_writer_find(u, ino);

    if (w != NULL) {
        w->was_closed = w->was_committed = false;
        return w;
    }
    w = calloc(1, sizeof(*w));
    if (w == NULL)
        return NULL;
    w->ino = ino;
    if (vs_table_add(u->writers, ino, sizeof(ino), w))
        return w;
    free(w);
    return NULL;
}

/* Under the lock. Returns whether the limits apply to the file. */
static bool announce_size(struct usage *u, const struct usage_file *f, uint64_t size)
{
    struct usage_writer *w = writer_get(u, f->ino);

    if (w == NULL)
        return false;
    w->bytes = size;
    if (f->provisional_dir != 0)
        (void)usage_tree_place(&u->tree, f->ino, usage_tree_dir(&u->tree, f->provisional_dir), 0);
    usage_tree_resize(&u->tree, f->ino, size);
    return !w->is_exempt;
}

/* Under the lock. Returns the folder that has no space for it, or NULL if it is counted. */
static struct usage_dir *try_growth(struct usage *u, const struct usage_file *f, uint64_t size,
                                    uint64_t end)
{
    const bool is_limited = announce_size(u, f, end > size ? end : size);
    struct usage_dir *full = NULL;

    if (is_limited && has_count(u))
        full = usage_tree_exceeded(&u->tree, f->ino);
    if (full != NULL)
        (void)announce_size(u, f, size);
    return full;
}

static bool is_behind(const struct usage *u)
{
    return has_count(u) && (u->rounds_ended == 0 || u->moves != u->fs->moves);
}

bool usage_take(struct usage *u, const struct usage_file *f, uint64_t size, uint64_t end)
{
    if (!is_used(u))
        return true;
    VS_LOCK_SCOPE(&u->lock);
    return !is_behind(u) && try_growth(u, f, size, end) == NULL;
}

static void log_full(struct usage *u, uint64_t dir)
{
    char path[FOLDER_PATH_BYTES];

    if (folder_path(u->fs, dir, path) == 0)
        vs_warn("folder /%s: at its limit -> writes get ENOSPC; delete files there, or raise the "
                "limit (vstackfs folder)",
                path);
}

int usage_take_wait(struct usage *u, const struct usage_file *f, uint64_t size, uint64_t end)
{
    struct usage_dir *full;
    uint64_t dir_to_log = 0;

    if (usage_take(u, f, size, end))
        return 0;
    {
        VS_LOCK_SCOPE(&u->lock);
        await_round(u, false);
        full = try_growth(u, f, size, end);
        if (full == NULL)
            return 0;
        if (!full->has_refused)
            dir_to_log = full->ino;
        full->has_refused = true;
    }
    if (dir_to_log != 0)
        log_full(u, dir_to_log);
    return -ENOSPC;
}

void usage_set(struct usage *u, const struct usage_file *f, uint64_t size)
{
    if (!is_used(u))
        return;
    VS_LOCK_SCOPE(&u->lock);
    (void)announce_size(u, f, size);
}

void usage_exempt(struct usage *u, uint64_t ino)
{
    struct usage_writer *w;

    if (!is_used(u))
        return;
    VS_LOCK_SCOPE(&u->lock);
    w = writer_get(u, ino);
    if (w != NULL)
        w->is_exempt = true;
}

/* ---- reports ---- */

static uint64_t free_bytes(const struct usage_dir *dir)
{
    return dir->used_bytes < dir->limit_bytes ? dir->limit_bytes - dir->used_bytes : 0;
}

void usage_limit_statfs(struct usage *u, uint64_t ino, struct statvfs *st)
{
    const struct usage_dir *dir;
    bool is_nearest = true;

    if (!is_used(u))
        return;
    VS_LOCK_SCOPE(&u->lock);
    await_round(u, false);
    dir = usage_tree_dir(&u->tree, ino);
    if (dir == NULL)
        dir = usage_tree_dir_of_file(&u->tree, ino);
    for (; dir != NULL; dir = dir->parent) {
        const uint64_t free_blocks = free_bytes(dir) / st->f_frsize;

        if (dir->limit_bytes == 0)
            continue;
        if (is_nearest) {
            st->f_blocks = (dir->limit_bytes + st->f_frsize - 1) / st->f_frsize;
            st->f_bfree = free_blocks;
        }
        if (free_blocks < st->f_bavail)
            st->f_bavail = free_blocks;
        is_nearest = false;
    }
}

static bool find_counted(struct usage *u, uint64_t ino, uint64_t *ret_bytes)
{
    const struct usage_dir *dir;

    if (!is_used(u))
        return false;
    VS_LOCK_SCOPE(&u->lock);
    await_round(u, true);
    dir = usage_tree_dir(&u->tree, ino);
    if (dir == NULL || !has_count(u))
        return false;
    *ret_bytes = dir->used_bytes;
    return true;
}

static int add_size(void *arg, struct tree_walk_entry *entry)
{
    uint64_t *sum = arg;

    if (S_ISREG(entry->dirent->attr.mode))
        *sum += entry->dirent->attr.size;
    return 0;
}

int usage_of_dir(struct vsfs *fs, uint64_t dir, uint64_t *ret_bytes)
{
    const struct tree_walk walk = {
        .meta = fs->meta, .with_attr = true, .visit = add_size, .arg = ret_bytes
    };

    *ret_bytes = 0;
    return find_counted(fs->usage, dir, ret_bytes) ? 0 : tree_walk_run(&walk, dir);
}

unsigned usage_list_full(struct usage *u, struct usage_full *ret, unsigned max)
{
    unsigned count = 0;

    if (!is_used(u))
        return 0;
    VS_LOCK_SCOPE(&u->lock);
    for (const struct usage_dir *dir = u->tree.dirs; dir != NULL && count < max; dir = dir->hh.next)
        if (usage_dir_is_full(dir))
            ret[count++] = (struct usage_full){ dir->ino, dir->limit_bytes, dir->used_bytes };
    return count;
}

void usage_confirm_full(struct usage *u)
{
    struct usage_full full;

    if (usage_list_full(u, &full, 1) == 0)
        return;
    VS_LOCK_SCOPE(&u->lock);
    await_round(u, false);
}
