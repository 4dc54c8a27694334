/* card: keeps the files of a card in the inbox until it is idle, and publishes them together.
 *
 * Happy path: the files are compared with the library folders NAME, "NAME (2)" and so on, and
 * fs/mount/inbox/card_folder.h chooses one. Each file is moved to a directory of that name in the
 * inbox, and published from there. The card's own directories stay, because a copy that has only
 * paused still needs them. Nothing is deleted here: only PUBLISH drops a duplicate.
 *
 * Failure: the number is stored on the card's directory before the first file moves. After a crash,
 * an error or a pause, any mount therefore publishes the rest into the same folder.
 *
 * Locks: one thread of one mount does all of this, by the card's lease (fs/mount/inbox/lease.h).
 * The entry that stores the number, and each PUBLISH, apply only while it has that lease. Its
 * holder or a waiter may have some inode->names, so those of the other files are taken with a
 * timeout. */
#include "fs/mount/inbox/card.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/inbox/card_attrs.h"
#include "fs/mount/inbox/card_folder.h"
#include "fs/mount/inbox/card_rules.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/notify.h"
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#define ENTRIES_MAX (1u << 18) /* Further files follow as the rest of the card. */
#define TRIES_MAX   16         /* Each retry means that a user has changed the card. */
#define LOCK_WAIT_S 2

struct inbox_dir *inbox_card_find(struct inbox *b, uint64_t dir)
{
    struct inbox_dir *d = inbox_dir_find(b, dir), *top = NULL;

    for (unsigned n = 0; d != NULL && n < INBOX_DEPTH_MAX; n++) {
        if (!d->is_classified) /* Every write comes here, and there are many patterns. */
            d->is_card = card_is_folder_name(d->at.text, d->at.len);
        d->is_classified = true;
        if (d->is_card)
            top = d;
        d = inbox_dir_find(b, d->at.dir);
    }
    return top;
}

/* Return a copy of the result of inbox_card_find(); all zero for NULL. */
static struct inbox_dir card_top(struct inbox *b, uint64_t dir)
{
    const struct inbox_dir *top;

    VS_LOCK_SCOPE(&b->lock);
    top = inbox_card_find(b, dir);
    return top != NULL ? *top : (struct inbox_dir){ .ino = 0 };
}

bool inbox_is_in_card(struct inbox *b, uint64_t dir)
{
    return card_top(b, dir).ino != 0;
}

static int card_run(struct vsfs *fs, const struct inbox_settle *s);

static int card_schedule(struct vsfs *fs, const struct inbox_dir *top, int64_t wait_s)
{
    const struct inbox_task t = { .fn = card_run,
                                  .s = { .ino = top->ino, .at = { .dir = top->ino } } };

    if (top->active_ns == 0) /* After a start, the waits begin again. */
        inbox_dir_active(fs->inbox, top->ino);
    return inbox_task_start(fs->inbox, &t, wait_s * VS_NS_PER_S);
}

/* ---- reading the card ---- */

static int64_t time_ns(struct ns_time t)
{
    return t.s * VS_NS_PER_S + t.ns;
}

static int64_t card_idle_s(const struct card *c)
{
    return (vs_now_ns(c->fs->clock) - card_top(c->fs->inbox, c->top.ino).active_ns) / VS_NS_PER_S;
}

/* The idle time limits the wait if the clock was set back. */
static bool has_changed_within(const struct card *c, const struct ns_attr *attr, int64_t seconds)
{
    return vsfs_now(c->fs).s - attr->ctime.s < seconds && card_idle_s(c) < seconds;
}

static bool is_urgent(const struct card *c, const struct card_entry *e)
{
    return c->urgent != NULL && inbox_name_equal(&c->urgent->at, &e->at);
}

/* Note the state of a file, and say whether it is published with the card. */
static bool card_admit_file(struct card *c, const struct card_entry *e)
{
    struct inode *i = inode_find(c->fs->inodes, e->attr.ino);

    c->has_writers |= i != NULL && inode_state(i).writers > 0;
    inode_put(c->fs->inodes, i);
    if (is_urgent(c, e))
        return true;
    if (inbox_name_stays(e->at))
        return false;
    if (S_ISREG(e->attr.mode) && (e->attr.flags & NS_F_FLUSHED) == 0) {
        c->has_interrupted |= has_changed_within(c, &e->attr, INBOX_UNFINISHED_WAIT_S);
        return false;
    }
    return c->next_card_ns == 0 || time_ns(e->attr.ctime) < c->next_card_ns;
}

static int card_add_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *name, void *arg)
{
    struct card *c = arg;
    const struct card_entry e = { .at = inbox_name(dir, name->name, name->name_len),
                                  .attr = name->attr,
                                  .parent = c->listed };
    int r;

    if (card_entry_count(c) >= ENTRIES_MAX && !is_urgent(c, &e))
        return 0;
    if (S_ISDIR(e.attr.mode))
        inbox_dir_seen(fs->inbox, dir, e.at.text, e.at.len, &e.attr);
    r = inbox_is_synced(fs, S_ISDIR(e.attr.mode) ? e.attr.ino : dir);
    if (r != 0)
        return r < 0 ? r : 0;
    if (!S_ISDIR(e.attr.mode) && !card_admit_file(c, &e))
        return 0;
    if (!S_ISDIR(e.attr.mode) && time_ns(e.attr.ctime) >= time_ns(c->newest.ctime))
        c->newest = e.attr;
    return vs_buf_append(&c->entries, &e, sizeof(e), (ENTRIES_MAX + 1) * sizeof(e));
}

static int card_read(struct card *c)
{
    struct card_entry top = { .at = c->top.at };
    int r = inbox_stat(c->fs, top.at, &top.attr);

    if (r == -ENOENT || (r == 0 && top.attr.ino != c->top.ino))
        return -ESTALE; /* Another mount has renamed or removed it. */
    if (r == 0)
        r = vs_buf_append(&c->entries, &top, sizeof(top), sizeof(top));
    for (; r == 0 && c->listed < card_entry_count(c); c->listed++) {
        const struct ns_attr dir = card_entry(c, c->listed)->attr;

        if (S_ISDIR(dir.mode))
            r = vsfs_each_name(c->fs, dir.ino, true, card_add_name, c);
        if (r == -ENOENT) /* It was empty, and has been removed. */
            r = 0;
    }
    return r;
}

/* 1: a file has a reason of its own to wait. */
static int card_has_waiting_file(const struct card *c)
{
    for (size_t n = 0; n < card_entry_count(c); n++) {
        const struct card_entry *e = card_entry(c, n);
        const struct inbox_settle s = { .ino = e->attr.ino, .at = e->at };
        struct inbox_look look;
        struct inode *i;
        int64_t wait_s;
        int r;

        if (!S_ISREG(e->attr.mode))
            continue;
        i = inode_get(c->fs->inodes, s.ino);
        r = i != NULL ? inbox_look(c->fs, &s, i, e->attr.version, &look) : -ENOMEM;
        inode_put(c->fs->inodes, i);
        if (r < 0)
            return r;
        if (e->attr.size > 0 && look.why == INBOX_FOR_NOTHING)
            continue;
        wait_s = inbox_whole_wait_s(&e->attr, &look);
        if (has_changed_within(c, &e->attr, wait_s))
            return 1;
    }
    return 0;
}

/* ---- publishing it ---- */

/* Make a directory like `e` in the inbox. The journal makes its counterpart in the library. */
static int source_dir_make(struct vsfs *fs, struct card_entry *e, struct inbox_name at)
{
    const struct names_caller owner = { .uid = e->attr.uid, .gid = e->attr.gid };
    struct ns_entry change = { .kind = NS_E_SETATTR, .set = NS_SET_MTIME, .attr = e->attr };
    struct ns_attr dir;
    int r = inbox_stat(fs, at, &dir);

    if (r == -ENOENT) {
        char name[NS_NAME_BYTES_MAX + 1];

        memcpy(name, at.text, at.len);
        r = inbox_respell_new_dir(fs, at.dir, name, &at.len);
        at = inbox_name(at.dir, name, at.len);
        if (r >= 0)
            r = inbox_dir_make(fs, &owner, at, e->attr.mode, &dir);
        if (r == 0) {
            e->new_source = dir;
            r = card_attrs_copy_access(fs, &e->attr, &dir);
        }
    }
    if (r == -EEXIST) /* A user has just made it. */
        r = inbox_stat(fs, at, &dir);
    if (r < 0)
        return r;
    /* PUBLISH checks the rights of the directory's owner, which nobody else may borrow. */
    if (!S_ISDIR(dir.mode) || (dir.uid != owner.uid && owner.uid != 0))
        return -EBUSY;
    inbox_dir_seen(fs->inbox, at.dir, at.text, at.len, &dir);
    e->source_dir = change.ino = dir.ino;
    return (e->attr.flags & NS_F_DIR_TIMES) != 0 ? vsfs_change(fs, &change, NULL) : 0;
}

static int card_make_sources(struct card *c, unsigned number)
{
    int r = 0;

    for (size_t n = 0; r == 0 && n < card_entry_count(c); n++) {
        struct card_entry *e = card_entry(c, n);
        const uint64_t parent = card_entry(c, e->parent)->source_dir;

        if (!S_ISDIR(e->attr.mode))
            continue;
        if (number == 1)
            e->source_dir = e->attr.ino;
        else if (n == 0)
            r = source_dir_make(c->fs, e, inbox_name_numbered(e->at, number));
        else
            r = source_dir_make(c->fs, e, inbox_name(parent, e->at.text, e->at.len));
    }
    for (size_t n = 0; r == 0 && n < card_entry_count(c); n++) {
        const struct card_entry *e = card_entry(c, n);

        if (e->new_source.ino != 0)
            r = card_attrs_copy_rest(c->fs, &e->attr, &e->new_source);
    }
    /* A file that a crash leaves in "NAME (2)" is the rest of the card of that very name. */
    if (r == 0 && number > 1)
        r = card_number_store(c->fs, card_entry(c, 0)->source_dir, 1);
    return r;
}

/* The caller holds inode->names. A file that has changed since the comparison stays. */
static int entry_publish_locked(const struct card *c, const struct card_entry *e)
{
    /* rsync would find an alias up to date, and omit that file from the next card. */
    const struct inbox_settle s = { .ino = e->attr.ino,
                                    .at = e->at,
                                    .at_once = c->urgent != NULL && c->urgent->at_once,
                                    .card_dir = card_entry(c, e->parent)->source_dir,
                                    .omits_alias = !is_urgent(c, e) };
    struct ns_attr now;
    int r = inbox_stat(c->fs, e->at, &now);

    VS_ASSERT(s.card_dir != 0);
    if (c->urgent == NULL && now.ino != s.ino) /* The choice of the folder is outdated. */
        return r < 0 ? r : -ENOENT;
    if (r == 0 && now.ino == s.ino && now.version == e->attr.version)
        r = inbox_publish_card_file(c->fs, &s, &e->look);
    return r == -ENOENT ? 0 : r;
}

static int entry_publish(const struct card *c, const struct card_entry *e)
{
    struct timespec until;
    struct inode *i;
    int r = 0;

    if (c->urgent != NULL && c->urgent->ino == e->attr.ino)
        return entry_publish_locked(c, e);
    i = inode_get(c->fs->inodes, e->attr.ino);
    if (i == NULL)
        return -ENOMEM;
    until = (struct timespec){ .tv_sec = vs_real_ns(&vs_clock_system) / VS_NS_PER_S + LOCK_WAIT_S };
    if (pthread_mutex_timedlock(&i->names, &until) == 0) {
        r = entry_publish_locked(c, e);
        pthread_mutex_unlock(&i->names);
    }
    inode_put(c->fs->inodes, i);
    return r;
}

static int card_publish(struct card *c, unsigned number)
{
    const struct inbox_name source = inbox_name_numbered(c->top.at, number);
    struct ns_attr attr;
    const bool makes_source = inbox_stat(c->fs, source, &attr) == -ENOENT;
    int r = card_number_store(c->fs, c->top.ino, number);

    if (r == 0)
        r = card_make_sources(c, number);
    for (size_t n = 0; r == 0 && n < card_entry_count(c); n++)
        if (!S_ISDIR(card_entry(c, n)->attr.mode))
            r = entry_publish(c, card_entry(c, n));
    if (r < 0 && card_entry(c, 0)->source_dir != 0 && number > 1) {
        const struct inbox_dir left = card_top(c->fs->inbox, card_entry(c, 0)->source_dir);

        (void)card_schedule(c->fs, &left, CARD_REST_WAIT_S); /* A file may have stayed there. */
    }
    if (makes_source) {
        (void)inbox_rmdir(c->fs, source.dir, source.text, source.len); /* unless it has files */
        notify_entry(c->fs->notify, source.dir, source.text, source.len);
    }
    return r == -EEXIST ? -EBUSY : r; /* A name is taken in the inbox, which is no refusal. */
}

/* ---- when ---- */

/* Publish the card if it is ready. Returns the seconds until the next attempt, 0 if none is needed,
 * or an error. */
static int card_try(struct card *c)
{
    INBOX_LEASE_SCOPE(lease);
    unsigned number = 0;
    struct inbox_route route;
    int64_t left_s;
    int r;

    if (card_idle_s(c) < CARD_WAIT_S || inbox_dir_busy(c->fs, c->top.ino))
        return CARD_WAIT_S;
    r = inbox_lease_card(c->fs, c->top.at, false, &lease);
    if (r < 0)
        return r == -EAGAIN ? CARD_WAIT_S : r;
    r = card_read(c);
    if (r < 0 || c->newest.ino == 0)
        return r;
    /* The newest change may be that of a copy through another mount. */
    if (c->has_writers || llabs(vsfs_now(c->fs).s - c->newest.ctime.s) <= INBOX_BATCH_GAP_S)
        return CARD_WAIT_S;
    /* Only the mount that receives a copy knows whether it is idle. */
    r = c->has_interrupted ? 1 : inbox_is_theirs(c->fs, c->newest.ino);
    if (r == 0)
        r = card_has_waiting_file(c);
    if (r != 0)
        return r < 0 ? r : CARD_REST_WAIT_S;
    r = inbox_route_find(c->fs, c->top.at.dir, &route);
    if (r < 0 || inbox_private_is_busy(c->fs->inbox, &route))
        return r < 0 ? r : CARD_WAIT_S;
    r = card_choose(c, &number);
    if (r < 0)
        return r;
    left_s = card_wait_s((enum card_fit)r) - card_idle_s(c);
    if (left_s > 0)
        return (int)left_s;
    r = card_publish(c, number);
    return r < 0 ? r : CARD_WAIT_S; /* for files that have stayed */
}

static void card_log_failure(const struct card *c, int err)
{
    char path[INBOX_PATH_MAX];

    inbox_path(c->fs->inbox, c->top.at, path);
    vs_warn(
        "inbox: %s: this card, disc or bundle cannot be published: %s -> it stays in the inbox; "
        "see vstackfs inbox ls",
        path, vs_err_text(err));
    inbox_result_add(c->fs->inbox, 0, path, "", "not published", err);
}

static int card_run(struct vsfs *fs, const struct inbox_settle *s)
{
    struct card c = { .fs = fs, .top = card_top(fs->inbox, s->ino) };
    int r = c.top.ino != 0 ? card_try(&c) : -ESTALE;
    struct inbox_task other;

    vs_buf_close(&c.entries);
    if (r == -ESTALE) /* It was renamed, so its files may belong to no card any more. */
        inbox_recover_soon(fs);
    if (r == 0 || r == -ESTALE || r == -ECANCELED)
        return 0;
    if (r == -ENOENT) /* A user has removed a file. */
        r = CARD_WAIT_S;
    if (r < 0) {
        card_log_failure(&c, r);
        r = r == -EEXIST || r == -EACCES ? INBOX_REFUSED_WAIT_S : CARD_REST_WAIT_S;
    }
    /* Another attempt may have seen only a part of the card, and chosen a long wait for that. */
    if (inbox_waiting_find(fs->inbox, c.top.ino, &other) &&
        other.due_ns <= vs_now_ns(fs->clock) + r * VS_NS_PER_S)
        return 0;
    return card_schedule(fs, &c.top, r);
}

int inbox_card_file_ready(struct vsfs *fs, const struct inbox_settle *s)
{
    const struct inbox_dir top = card_top(fs->inbox, s->at.dir);

    inbox_unexpect(fs, s->ino);
    return top.ino != 0 ? card_schedule(fs, &top, CARD_WAIT_S) : -EAGAIN;
}

/* The name of `file` is needed again. If a pause has followed that file, the next card began after
 * the last pause: return a time of day in it. Otherwise return 0. */
static int64_t next_card_ns(const struct card *c, const struct ns_attr *file)
{
    const int64_t batch_age_ns = vs_now_ns(c->fs->clock) - c->top.batch_ns;
    const int64_t pause_ns =
        time_ns(vsfs_now(c->fs)) - batch_age_ns - INBOX_BATCH_GAP_S * VS_NS_PER_S / 2;

    return time_ns(file->ctime) < pause_ns ? pause_ns : 0;
}

/* -ESTALE: the card has changed meanwhile. */
static int card_publish_urgent(struct vsfs *fs, const struct inbox_settle *s)
{
    struct card c = { .fs = fs, .urgent = s };
    INBOX_LEASE_SCOPE(lease);
    struct ns_attr file;
    unsigned number = 0;
    int r;

    inbox_dir_active(fs->inbox, s->at.dir);
    c.top = card_top(fs->inbox, s->at.dir);
    r = inbox_lease_card(fs, c.top.at, true, &lease);
    if (r == 0)
        r = inbox_stat(fs, s->at, &file);
    if (r < 0)
        return r;
    c.next_card_ns = s->at_once ? 0 : next_card_ns(&c, &file);
    r = card_read(&c);
    if (r == 0)
        r = card_choose(&c, &number);
    if (r >= 0)
        r = card_publish(&c, number);
    vs_buf_close(&c.entries);
    if (r < 0 && r != -ENOENT)
        return r;
    /* The caller is about to overwrite the file, so it must be gone. */
    r = inbox_stat(fs, s->at, &file);
    if (r == 0 && file.ino == s->ino)
        return -ESTALE;
    return r == -ENOENT ? 0 : r;
}

int inbox_card_publish_now(struct vsfs *fs, const struct inbox_settle *s)
{
    int r = -ESTALE;

    for (unsigned n = 0; r == -ESTALE && n < TRIES_MAX; n++)
        r = card_publish_urgent(fs, s);
    return r;
}
