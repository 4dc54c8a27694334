/* checkpoints: a sorted list of timers, and the workers that wait for the first one.
 *
 * They do not use fs->ops, because writers that wait for a commit may occupy all of its threads. */
#include "fs/mount/write/checkpoints.h"
#include "common/base/cleanup.h"
#include "common/os/worker.h"
#include <errno.h>
#include <stdlib.h>

struct checkpoints {
    struct vsfs *fs;
    checkpoint_fn *commit;
    struct committer {
        struct vs_worker worker;
        struct checkpoints *owner;
    } committers[CHECKPOINT_THREADS];
    pthread_mutex_t lock; /* guards the fields below, and the timers */
    pthread_cond_t emptied;
    struct vs_list timers; /* ordered by `due_ns` */
    bool stopping;
};

static void checkpoints_wake(struct checkpoints *c, int64_t delay_ns)
{
    for (unsigned i = 0; i < CHECKPOINT_THREADS; i++)
        vs_worker_wake(&c->committers[i].worker, delay_ns);
}

/* Take an expired timer, and return its inode number. 0: there is none, and the worker is woken for
 * the next one. */
static uint64_t checkpoints_next(struct checkpoints *c, struct vs_worker *w)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    VS_LOCK_SCOPE(&c->lock);
    struct checkpoint_timer *t = vs_list_first(&c->timers, struct checkpoint_timer, link);

    if (t != NULL && (c->stopping || t->due_ns <= now_ns)) {
        vs_list_del(&t->link);
        return t->ino;
    }
    if (t != NULL)
        vs_worker_wake(w, t->due_ns - now_ns);
    else
        pthread_cond_broadcast(&c->emptied);
    return 0;
}

void checkpoints_commit(struct checkpoints *c, struct inode *i)
{
    (void)c->commit(c->fs, i, WFILE_CHECKPOINT);
}

static void checkpoints_run(struct vs_worker *w)
{
    struct checkpoints *c = vs_container_of(w, struct committer, worker)->owner;
    uint64_t ino;

    while ((ino = checkpoints_next(c, w)) != 0) {
        struct inode *i = inode_find(c->fs->inodes, ino);

        if (i != NULL)
            checkpoints_commit(c, i);
        inode_put(c->fs->inodes, i);
    }
}

int checkpoints_start(struct checkpoints **ret, struct vsfs *fs, checkpoint_fn *commit)
{
    struct checkpoints *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return -ENOMEM;
    c->fs = fs;
    c->commit = commit;
    vs_list_init(&c->timers);
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->emptied, NULL);
    for (unsigned i = 0; i < CHECKPOINT_THREADS; i++) {
        c->committers[i].owner = c;
        vs_worker_start(&c->committers[i].worker, "vs-checkpoint", VS_WORKER_NEVER, VS_WORKER_NEVER,
                        checkpoints_run);
    }
    *ret = c;
    return 0;
}

void checkpoints_stop(struct checkpoints *c)
{
    if (c == NULL)
        return;
    pthread_mutex_lock(&c->lock);
    c->stopping = true;
    if (!vs_list_empty(&c->timers))
        checkpoints_wake(c, 0);
    while (!vs_list_empty(&c->timers))
        pthread_cond_wait(&c->emptied, &c->lock);
    pthread_mutex_unlock(&c->lock);
    for (unsigned i = 0; i < CHECKPOINT_THREADS; i++)
        vs_worker_stop(&c->committers[i].worker);
}

void checkpoints_free(struct checkpoints *c)
{
    if (c == NULL)
        return;
    pthread_cond_destroy(&c->emptied);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

void checkpoint_timer_init(struct checkpoint_timer *t, struct checkpoints *owner, uint64_t ino)
{
    *t = (struct checkpoint_timer){ .owner = owner, .ino = ino };
    vs_list_init(&t->link);
}

void checkpoints_schedule(struct checkpoint_timer *t, int64_t delay_ns)
{
    int64_t due_ns = vs_now_ns(&vs_clock_system) + delay_ns;
    struct checkpoints *c = t->owner;
    struct vs_list *at;

    if (c == NULL)
        return;
    VS_LOCK_SCOPE(&c->lock);
    if (c->stopping || (!vs_list_empty(&t->link) && t->due_ns <= due_ns))
        return;
    vs_list_del(&t->link);
    t->due_ns = due_ns;
    at = c->timers.prev;
    while (at != &c->timers && vs_container_of(at, struct checkpoint_timer, link)->due_ns > due_ns)
        at = at->prev;
    vs_list_add(at, &t->link);
    checkpoints_wake(c, delay_ns);
}

void checkpoints_cancel(struct checkpoint_timer *t)
{
    if (t->owner == NULL)
        return;
    VS_LOCK_SCOPE(&t->owner->lock);
    vs_list_del(&t->link);
}
