/* notify: sends invalidations to the kernel. */
#include "fs/mount/inode/notify.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "common/os/exec.h"
#include "common/os/waiter.h"
#include "meta/model/types.h"
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

struct notify {
    const struct notify_ops *ops;
    void *ctx;
    struct vs_exec *exec; /* has one thread, so that messages keep their order */
    _Atomic unsigned queued;
    _Atomic bool full_logged;
    pthread_mutex_t lock;
    pthread_cond_t none; /* signalled when `sending` is 0 */
    /* `lock` guards the fields from here on. */
    unsigned sending; /* number of threads that are sending a message */
    bool closed;
};

struct notify_msg {
    struct vs_job job;
    struct notify *n;
    uint64_t ino;    /* for a directory entry: the directory */
    size_t name_len; /* 0 if the message concerns the inode */
    char name[];
};

int notify_start(struct notify **ret, const struct notify_ops *ops, void *ctx)
{
    struct notify *n = calloc(1, sizeof(*n));
    int r;

    if (n == NULL)
        return -ENOMEM;
    n->ops = ops;
    n->ctx = ctx;
    pthread_mutex_init(&n->lock, NULL); /* These calls cannot fail on Linux. */
    pthread_cond_init(&n->none, NULL);
    r = vs_exec_start(&n->exec, "notify", 1);
    if (r < 0) {
        free(n);
        return r;
    }
    *ret = n;
    return 0;
}

void notify_stop(struct notify *n)
{
    if (n == NULL)
        return;
    vs_exec_stop(n->exec);
    pthread_cond_destroy(&n->none);
    pthread_mutex_destroy(&n->lock);
    free(n);
}

/* False: notify_close() was called, so nothing may be sent. */
static bool notify_begin(struct notify *n)
{
    VS_LOCK_SCOPE(&n->lock);
    n->sending += !n->closed;
    return !n->closed;
}

static void notify_end(struct notify *n)
{
    VS_LOCK_SCOPE(&n->lock);
    if (--n->sending == 0)
        pthread_cond_broadcast(&n->none);
}

void notify_close(struct notify *n)
{
    VS_LOCK_SCOPE(&n->lock);
    n->closed = true;
    while (n->sending > 0)
        pthread_cond_wait(&n->none, &n->lock);
}

static void notify_send(struct vs_job *job)
{
    struct notify_msg *m = vs_container_of(job, struct notify_msg, job);

    if (notify_begin(m->n)) {
        if (m->name_len > 0)
            m->n->ops->entry(m->n->ctx, m->ino, m->name, m->name_len);
        else
            m->n->ops->inode(m->n->ctx, m->ino, 0);
        notify_end(m->n);
    }
    atomic_fetch_sub(&m->n->queued, 1);
    free(m);
}

static void notify_queue(struct notify *n, uint64_t ino, const char *name, size_t len)
{
    struct notify_msg *m = NULL;

    if (n == NULL || len > NS_NAME_BYTES_MAX)
        return;
    if (atomic_fetch_add(&n->queued, 1) < NOTIFY_QUEUE_MAX)
        m = malloc(sizeof(*m) + len + 1);
    if (m == NULL) {
        atomic_fetch_sub(&n->queued, 1);
        if (!atomic_exchange(&n->full_logged, true))
            vs_warn("mount: too many cache invalidations wait for the kernel -> it may show old "
                    "attributes until its cache expires");
        return;
    }
    *m = (struct notify_msg){ .n = n, .ino = ino, .name_len = len };
    if (len > 0)
        memcpy(m->name, name, len);
    m->name[len] = '\0';
    m->job.fn = notify_send;
    vs_exec_submit(n->exec, &m->job);
}

int notify_attr(struct notify *n, uint64_t ino)
{
    int r = 0;

    if (n != NULL && notify_begin(n)) {
        r = n->ops->inode(n->ctx, ino, -1);
        notify_end(n);
    }
    return r;
}

int notify_names(struct notify *n)
{
    int r = 0;

    if (n != NULL && notify_begin(n)) {
        r = n->ops->names(n->ctx);
        notify_end(n);
    }
    return r;
}

void notify_fence(struct notify *n, struct vs_job *job)
{
    vs_exec_submit(n->exec, job);
}

void notify_pages(struct notify *n, uint64_t ino)
{
    notify_queue(n, ino, NULL, 0);
}

void notify_entry(struct notify *n, uint64_t parent, const char *name, size_t len)
{
    notify_queue(n, parent, name, len);
}

struct notify_waiter {
    struct vs_job job;
    struct waiter passed;
};

static void notify_waiter_wake(struct vs_job *job)
{
    waiter_wake(&vs_container_of(job, struct notify_waiter, job)->passed);
}

void notify_wait(struct notify *n)
{
    struct notify_waiter w = { .job.fn = notify_waiter_wake, .passed = WAITER_INIT };

    if (n == NULL)
        return;
    notify_fence(n, &w.job);
    waiter_wait(&w.passed);
}
