/* checkpoints: a sorted list of timers, and the threads that wait for the first one.
 *
 * These are not threads of fs->ops, because writers that wait for a commit may occupy all of
 * those. */
#include "fs/write/checkpoints.h"
#include "common/base/cleanup.h"
#include "common/os/thread.h"
#include <errno.h>
#include <stdlib.h>

struct checkpoints {
    struct vsfs *fs;
    checkpoint_fn *commit;
    pthread_t threads[CHECKPOINT_THREADS];
    unsigned thread_count;
    pthread_mutex_t lock; /* guards the fields below, and the timers */
    pthread_cond_t changed;
    struct vs_list timers; /* ordered by `due_ns` */
    /* The idle threads wake by this time, so that a later timer need not signal them. Most files
     * are closed long before their timer expires. */
    int64_t wake_ns;
    bool stopping;
};

/* Wait for an expired timer, and return its inode number. 0: the thread must end. */
static uint64_t checkpoints_next(struct checkpoints *c)
{
    VS_LOCK_SCOPE(&c->lock);
    for (;;) {
        struct checkpoint_timer *t = vs_list_first(&c->timers, struct checkpoint_timer, link);
        int64_t now_ns = vs_now_ns(&vs_clock_system);

        if (t != NULL && (c->stopping || t->due_ns <= now_ns)) {
            vs_list_del(&t->link);
            return t->ino;
        }
        if (c->stopping)
            return 0;
        if (t != NULL || c->wake_ns <= now_ns)
            c->wake_ns = t != NULL ? t->due_ns : INT64_MAX;
        (void)vs_cond_wait_until(&c->changed, &c->lock, c->wake_ns);
    }
}

static void *checkpoints_main(void *arg)
{
    struct checkpoints *c = arg;
    uint64_t ino;

    pthread_setname_np(pthread_self(), "vs-checkpoint");
    while ((ino = checkpoints_next(c)) != 0) {
        struct inode *i = inode_find(c->fs->inodes, ino);

        if (i != NULL)
            (void)c->commit(c->fs, i, WFILE_CHECKPOINT); /* The writer gets the error. */
        inode_put(c->fs->inodes, i);
    }
    return NULL;
}

int checkpoints_start(struct checkpoints **ret, struct vsfs *fs, checkpoint_fn *commit)
{
    struct checkpoints *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return -ENOMEM;
    c->fs = fs;
    c->commit = commit;
    c->wake_ns = INT64_MAX;
    vs_list_init(&c->timers);
    pthread_mutex_init(&c->lock, NULL);
    vs_cond_init(&c->changed);
    for (; c->thread_count < CHECKPOINT_THREADS; c->thread_count++) {
        int r = vs_thread_start(&c->threads[c->thread_count], checkpoints_main, c);

        if (r < 0) {
            checkpoints_stop(c);
            checkpoints_free(c);
            return r;
        }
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
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->lock);
    while (c->thread_count > 0)
        pthread_join(c->threads[--c->thread_count], NULL);
}

void checkpoints_free(struct checkpoints *c)
{
    if (c == NULL)
        return;
    pthread_cond_destroy(&c->changed);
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
    if (due_ns < c->wake_ns) {
        c->wake_ns = due_ns;
        pthread_cond_broadcast(&c->changed);
    }
}

void checkpoints_cancel(struct checkpoint_timer *t)
{
    if (t->owner == NULL)
        return;
    VS_LOCK_SCOPE(&t->owner->lock);
    vs_list_del(&t->link);
}
