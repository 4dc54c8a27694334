/* dirs: keeps the directories in the inbox, and finds out which of them are emptied.
 *
 * A directory is emptied when a name has left it and only emptied directories remain in it. An
 * emptied directory is hidden from listings, until a name is made in it or below it. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inbox/card.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/tree/names.h"
#include "meta/client/tree_walk.h"
#include <stdlib.h>
#include <sys/stat.h>

/* Return a copy of the entry of a directory; all zero if it is not in the inbox. */
static struct inbox_dir dir_copy(struct inbox *b, uint64_t dir)
{
    const struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    return d != NULL ? *d : (struct inbox_dir){ .ino = 0 };
}

bool inbox_dir_hidden(struct inbox *b, uint64_t dir)
{
    return dir_copy(b, dir).emptied;
}

uint64_t inbox_dir_parent(struct inbox *b, uint64_t dir)
{
    return dir != NS_INO_INBOX ? dir_copy(b, dir).at.dir : 0;
}

uint64_t inbox_dir_mirror(struct inbox *b, uint64_t dir)
{
    return dir_copy(b, dir).mirror;
}

struct inbox_name inbox_target(struct inbox *b, struct inbox_name at)
{
    return inbox_name(inbox_dir_mirror(b, at.dir), at.text, at.len);
}

void inbox_dir_set_mirror(struct inbox *b, uint64_t dir, uint64_t mirror)
{
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d != NULL)
        d->mirror = mirror;
}

/* Say whether `d` is the directory `above` or is below it. The caller holds b->lock. */
static bool dir_is_below(struct inbox *b, const struct inbox_dir *d, uint64_t above)
{
    for (unsigned n = 0; d != NULL && n < INBOX_DEPTH_MAX; n++) {
        if (d->ino == above)
            return true;
        d = inbox_dir_find(b, d->at.dir);
    }
    return false;
}

void inbox_dir_gone(struct inbox *b, uint64_t dir)
{
    struct inbox_dir *d, *next;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d == NULL || dir == NS_INO_INBOX)
        return;
    if (d->children == 0) {
        inbox_dir_delete(b, d);
        return;
    }
    /* The directories are marked first, because dir_is_below() needs the whole table. */
    HASH_ITER (hh, b->dirs, d, next) {
        if (dir_is_below(b, d, dir))
            d->uses = UINT64_MAX;
    }
    HASH_ITER (hh, b->dirs, d, next) {
        if (d->uses == UINT64_MAX)
            inbox_dir_delete(b, d);
    }
}

/* `d` may be NULL. The caller holds b->lock. */
static void dir_note_activity(struct inbox_dir *d, int64_t now_ns)
{
    if (d == NULL)
        return;
    if (d->active_ns == 0 || now_ns - d->active_ns > INBOX_BATCH_GAP_S * VS_NS_PER_S) {
        d->batch_ns = now_ns;
        d->videos_listed = d->stems_listed = false;
    }
    d->active_ns = now_ns;
}

void inbox_dir_active(struct inbox *b, uint64_t dir)
{
    int64_t now_ns = vs_now_ns(b->fs->clock);
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    dir_note_activity(d, now_ns);
    dir_note_activity(inbox_card_find(b, dir), now_ns);
    for (unsigned n = 0; d != NULL && n < INBOX_DEPTH_MAX; n++) {
        d->tree_active_ns = now_ns;
        d = inbox_dir_find(b, d->at.dir);
    }
}

void inbox_dir_used(struct inbox *b, struct inbox_name made)
{
    struct inbox_dir *d;

    inbox_dir_active(b, made.dir);
    inbox_video_note(b, made, 0);
    b->last_use_ns = vs_now_ns(b->fs->clock);
    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, made.dir);
    for (unsigned n = 0; d != NULL && n < INBOX_DEPTH_MAX; n++) {
        d->uses++;
        d->emptied = false;
        d = inbox_dir_find(b, d->at.dir);
    }
}

bool inbox_dir_busy(struct vsfs *fs, uint64_t dir)
{
    struct inbox *b = fs->inbox;
    struct inbox_dir *d, *next;

    if (provisional_any(fs->provisional, dir))
        return true;
    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d == NULL || d->children == 0)
        return false;
    HASH_ITER (hh, b->dirs, d, next) {
        if (provisional_any(fs->provisional, d->ino) && dir_is_below(b, d, dir))
            return true;
    }
    return false;
}

/* ---- emptied directories ---- */

/* Say whether this name is anything else than an emptied directory. */
static int name_is_content(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    (void)dir;
    (void)arg;
    return !S_ISDIR(e->attr.mode) || !inbox_dir_hidden(fs->inbox, e->attr.ino);
}

/* Mark a directory as emptied, unless a name was made in it since `uses` was read. */
static bool dir_mark(struct inbox *b, uint64_t dir, uint64_t uses)
{
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d == NULL || d->uses != uses || d->emptied)
        return false;
    d->emptied = true;
    return true;
}

/* Remove emptied directories once the inbox has not been used for INBOX_DIR_WAIT_S. */
static int sweep_when_idle(struct vsfs *fs, const struct inbox_settle *unused)
{
    int64_t ns = fs->inbox->last_use_ns + INBOX_DIR_WAIT_S * VS_NS_PER_S - vs_now_ns(fs->clock);

    (void)unused;
    return ns > 0 ? inbox_task_start(fs->inbox, &(struct inbox_task){ .fn = sweep_when_idle }, ns)
                  : inbox_dirs_sweep(fs, NS_INO_INBOX, 0);
}

void inbox_dirs_sweep_later(struct vsfs *fs)
{
    (void)inbox_task_start(fs->inbox, &(struct inbox_task){ .fn = sweep_when_idle },
                           INBOX_DIR_WAIT_S * VS_NS_PER_S);
}

void inbox_dir_left(struct vsfs *fs, uint64_t dir)
{
    for (unsigned n = 0; n < INBOX_DEPTH_MAX && dir != 0 && dir != NS_INO_INBOX; n++) {
        struct inbox_dir before = dir_copy(fs->inbox, dir);

        if (before.ino == 0 || provisional_any(fs->provisional, dir) ||
            inbox_is_synced(fs, dir) != 0)
            return;
        if (vsfs_each_name(fs, dir, false, name_is_content, NULL) != 0 ||
            !dir_mark(fs->inbox, dir, before.uses))
            return;
        inbox_dirs_sweep_later(fs);
        dir = before.at.dir;
    }
}

/* ---- removing emptied directories ---- */

static int entry_is_needed(void *arg, struct tree_walk_entry *entry)
{
    const struct ns_dirent *e = entry->dirent;

    (void)arg;
    return !S_ISDIR(e->attr.mode) || inbox_is_sync_marker(e->name, e->name_len);
}

/* -ENOTEMPTY: there is a file below it, or the marker of a sync tool, which may be an empty
 * directory. */
static int dir_check_unneeded(struct vsfs *fs, uint64_t dir)
{
    const struct tree_walk walk = { .meta = fs->meta, .visit = entry_is_needed };
    const int r = inbox_dir_busy(fs, dir) ? 1 : tree_walk_run(&walk, dir);

    return r == 1 ? -ENOTEMPTY : r;
}

/* Remove a name if it is a directory without files. RMDIR also removes empty directories below
 * it. */
static int sweep_one(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    const unsigned *depth = arg;
    int r;

    if (!S_ISDIR(e->attr.mode))
        return 0;
    (void)inbox_dir_seen(fs->inbox, dir, e->name, e->name_len, &e->attr);
    r = dir_check_unneeded(fs, e->attr.ino);
    if (r == 0)
        r = names_rmdir(fs, dir, e->name, e->name_len);
    if (r == -ENOTEMPTY)
        return inbox_dirs_sweep(fs, e->attr.ino, *depth + 1);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    inbox_dir_gone(fs->inbox, e->attr.ino);
    notify_entry(fs->notify, dir, e->name, e->name_len);
    return 0;
}

int inbox_dirs_sweep(struct vsfs *fs, uint64_t dir, unsigned depth)
{
    const int r = depth > INBOX_DEPTH_MAX ? 1 : inbox_is_synced(fs, dir);

    if (r != 0)
        return r < 0 ? r : 0;
    return vsfs_each_name(fs, dir, true, sweep_one, &depth);
}
