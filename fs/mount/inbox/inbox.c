/* inbox: starts and stops the inbox, and lets lookups wait for a publish. */
#include "fs/mount/inbox/inbox.h"
#include "common/base/cleanup.h"
#include "fs/mount/inbox/lease.h"
#include "fs/mount/inbox/parts.h"
#include <errno.h>
#include <stdlib.h>

/* A file that close() has stored, and that will be published as `target`. */
struct inbox_expected {
    struct vs_list link;
    uint64_t ino;
    struct inbox_name target;
};

int inbox_start(struct inbox **ret, struct vsfs *fs)
{
    static const struct ns_attr root = { .ino = NS_INO_INBOX };
    struct inbox *b = calloc(1, sizeof(*b));

    if (b == NULL)
        return -ENOMEM;
    b->fs = fs;
    pthread_mutex_init(&b->lock, NULL);
    pthread_mutex_init(&b->card_lock, NULL);
    pthread_mutex_init(&b->all_names.lock, NULL);
    for (size_t n = 0; n < INBOX_TWIN_LOCKS; n++)
        pthread_mutex_init(&b->twin_locks[n], NULL);
    pthread_cond_init(&b->changed, NULL);
    vs_list_init(&b->expected);
    vs_list_init(&b->waits);
    vs_list_init(&b->waiting);
    for (size_t n = 0; n < INBOX_DIR_BUCKETS; n++)
        vs_list_init(&b->dir_buckets[n]);
    inbox_dir_seen(b, NS_INO_ROOT, "inbox", 5, &root);
    if (!inbox_has_dir(b, NS_INO_INBOX)) {
        inbox_stop(b);
        return -ENOMEM;
    }
    *ret = b;
    return 0;
}

void inbox_quiesce(struct inbox *b)
{
    struct inbox_task *t;

    vs_worker_stop(&b->late_recovery);
    pthread_mutex_lock(&b->lock);
    b->stopping = true;
    vs_list_each (t, &b->waiting, link)
        inbox_task_end_wait(t, false);
    while (b->tasks > 0)
        pthread_cond_wait(&b->changed, &b->lock);
    pthread_mutex_unlock(&b->lock);
    inbox_lease_all_names_end(b);
}

void inbox_stop(struct inbox *b)
{
    struct inbox_expected *x;
    struct inbox_dir *d, *next;

    if (b == NULL)
        return;
    inbox_quiesce(b);
    inbox_aliases_expire(b, INT64_MAX);
    inbox_videos_clear(b);
    inbox_stems_clear(b);
    inbox_indexes_expire(b, INT64_MAX);
    HASH_ITER (hh, b->dirs, d, next) {
        HASH_DEL(b->dirs, d);
        free(d);
    }
    vs_list_each (x, &b->expected, link)
        free(x);
    pthread_mutex_destroy(&b->card_lock);
    pthread_mutex_destroy(&b->all_names.lock);
    for (size_t n = 0; n < INBOX_TWIN_LOCKS; n++)
        pthread_mutex_destroy(&b->twin_locks[n]);
    pthread_cond_destroy(&b->changed);
    pthread_mutex_destroy(&b->lock);
    free(b);
}

/* ---- files that will be published soon ---- */

/* Find a file by its number, or by `target` if that is not NULL. The caller holds b->lock. */
static struct inbox_expected *expected_find(struct inbox *b, uint64_t ino,
                                            const struct inbox_name *target)
{
    struct inbox_expected *x;

    vs_list_each (x, &b->expected, link) {
        if (target != NULL ? inbox_name_equal(&x->target, target) : x->ino == ino)
            return x;
    }
    return NULL;
}

/* Wake the lookups that wait for `x`, which may be NULL, and free it. The caller holds b->lock. */
static void expected_drop(struct inbox *b, struct inbox_expected *x)
{
    struct inbox_wait *w;

    if (x == NULL)
        return;
    vs_list_each (w, &b->waits, link) {
        struct inbox_name wanted = inbox_name(w->dir, w->name, w->name_len);

        if (!inbox_name_equal(&wanted, &x->target))
            continue;
        w->until_ns = 0;
        if (vs_exec_cancel_after(b->fs->exec, &w->job) == 1)
            vs_exec_submit(b->fs->exec, &w->job);
    }
    vs_list_del(&x->link);
    b->expected_count--;
    free(x);
}

void inbox_expect(struct vsfs *fs, uint64_t ino, struct inbox_name at)
{
    struct inbox *b = fs->inbox;
    struct inbox_name target = inbox_target(b, at);
    struct inbox_expected *x;

    VS_LOCK_SCOPE(&b->lock);
    if (target.dir == 0 || inbox_name_stays(at) || b->expected_count >= INBOX_EXPECTED_MAX ||
        expected_find(b, ino, NULL) != NULL)
        return;
    x = malloc(sizeof(*x));
    if (x == NULL)
        return; /* A lookup may then find nothing although the file is about to be published. */
    *x = (struct inbox_expected){ .ino = ino, .target = target };
    vs_list_add_tail(&b->expected, &x->link);
    b->expected_count++;
}

void inbox_flushed(struct vsfs *fs, struct inode *i)
{
    struct inode_state at = inode_state(i);

    if (at.is_stored && inbox_has_dir(fs->inbox, at.parent))
        inbox_expect(fs, i->ino, inbox_name(at.parent, at.name, at.len));
}

void inbox_unexpect(struct vsfs *fs, uint64_t ino)
{
    VS_LOCK_SCOPE(&fs->inbox->lock);
    expected_drop(fs->inbox, expected_find(fs->inbox, ino, NULL));
}

void inbox_unexpect_name(struct vsfs *fs, struct inbox_name at)
{
    struct inbox_name target = inbox_target(fs->inbox, at);

    VS_LOCK_SCOPE(&fs->inbox->lock);
    expected_drop(fs->inbox, expected_find(fs->inbox, 0, &target));
}

bool inbox_expects(struct vsfs *fs, uint64_t dir, const char *name, size_t len)
{
    struct inbox_name target = inbox_name(dir, name, len);

    VS_LOCK_SCOPE(&fs->inbox->lock);
    return expected_find(fs->inbox, 0, &target) != NULL;
}

static void wait_job(struct vs_job *job)
{
    struct inbox_wait *w = vs_container_of(job, struct inbox_wait, job);
    struct inbox *b = w->inbox;
    int64_t left_ns;

    pthread_mutex_lock(&b->lock);
    left_ns = w->until_ns - vs_now_ns(b->fs->clock);
    if (left_ns > 0)
        vs_exec_after(b->fs->exec, job, left_ns);
    else
        vs_list_del(&w->link);
    pthread_mutex_unlock(&b->lock);
    if (left_ns <= 0)
        w->done(w);
}

bool inbox_wait(struct vsfs *fs, struct inbox_wait *w)
{
    struct inbox *b = fs->inbox;
    struct inbox_name target = inbox_name(w->dir, w->name, w->name_len);
    struct inbox_expected *x;
    struct inbox_task *t;

    VS_LOCK_SCOPE(&b->lock);
    x = expected_find(b, 0, &target);
    if (b->stopping || x == NULL)
        return false;
    /* A lookup in the library needs this file, so it is published without the rest of its wait. */
    vs_list_each (t, &b->waiting, link) {
        if (t->s.ino == x->ino && (t->why == INBOX_FOR_START || inbox_waits_for_number(t->why)))
            inbox_task_end_wait(t, true);
    }
    w->inbox = b;
    w->until_ns = vs_now_ns(fs->clock) + w->wait_ms * VS_NS_PER_MS;
    w->job.fn = wait_job;
    vs_list_add_tail(&b->waits, &w->link);
    vs_exec_after(fs->exec, &w->job, w->wait_ms * VS_NS_PER_MS);
    return true;
}
