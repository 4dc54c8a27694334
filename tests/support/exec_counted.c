/* exec_counted: each job is wrapped in one that counts its end. A job that submits another one does
 * so before it ends, so the count is zero only when the whole chain has finished. */
#include "tests/support/exec_counted.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/exec_impl.h"

#include <pthread.h>
#include <stdlib.h>

struct counted_exec {
    struct vs_exec exec;
    struct vs_exec *threads;
    pthread_mutex_t lock;
    pthread_cond_t idle;
    unsigned unfinished; /* under lock */
};

struct counted_job {
    struct vs_job job;
    struct vs_job *inner;
    struct counted_exec *owner;
};

static const struct vs_exec_ops counted_ops;

static struct counted_exec *counted_of(struct vs_exec *e)
{
    VS_ASSERT(e->ops == &counted_ops);
    return vs_container_of(e, struct counted_exec, exec);
}

static void counted_run(struct vs_job *job)
{
    struct counted_job *j = vs_container_of(job, struct counted_job, job);
    struct counted_exec *c = j->owner;

    j->inner->fn(j->inner);
    free(j);
    VS_LOCK_SCOPE(&c->lock);
    if (--c->unfinished == 0)
        pthread_cond_broadcast(&c->idle);
}

static void counted_submit(struct vs_exec *e, struct vs_job *job)
{
    struct counted_exec *c = counted_of(e);
    struct counted_job *j = malloc(sizeof(*j));

    VS_ASSERT(j != NULL);
    *j = (struct counted_job){ .inner = job, .owner = c };
    pthread_mutex_lock(&c->lock);
    c->unfinished++;
    pthread_mutex_unlock(&c->lock);
    vs_exec_run(c->threads, &j->job, counted_run);
}

static void counted_after(struct vs_exec *e, struct vs_job *job, int64_t delay_ns)
{
    vs_exec_after(counted_of(e)->threads, job, delay_ns);
}

static int counted_cancel_after(struct vs_exec *e, struct vs_job *job)
{
    return vs_exec_cancel_after(counted_of(e)->threads, job);
}

static void counted_stop(struct vs_exec *e)
{
    struct counted_exec *c = counted_of(e);

    vs_exec_stop(c->threads);
    pthread_cond_destroy(&c->idle);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

static const struct vs_exec_ops counted_ops = {
    .submit = counted_submit,
    .after = counted_after,
    .cancel_after = counted_cancel_after,
    .stop = counted_stop,
};

int vs_exec_counted_start(struct vs_exec **ret, const char *name, unsigned threads)
{
    struct counted_exec *c = calloc(1, sizeof(*c));
    int r;

    VS_ASSERT(c != NULL);
    r = vs_exec_start(&c->threads, name, threads);
    if (r < 0) {
        free(c);
        return r;
    }
    c->exec.ops = &counted_ops;
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->idle, NULL);
    *ret = &c->exec;
    return 0;
}

void vs_exec_await_idle(struct vs_exec *e)
{
    struct counted_exec *c = counted_of(e);
    VS_LOCK_SCOPE(&c->lock);

    while (c->unfinished > 0)
        pthread_cond_wait(&c->idle, &c->lock);
}
