/* heal_batch: see the header. */
#include "meta/repair/heal_batch.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "meta/repair/heal_segment.h"

#define TRIES_MAX 4 /* of a chunk whose register changes meanwhile */

struct worker {
    struct heal_batch *batch;
    unsigned run;
    struct vs_job job;
    struct waiter waiter;
};

void heal_batch_one(const struct heal_env *env, const struct heal_due *due, bool is_suspect,
                    struct heal_work *ret)
{
    const struct vs_form *want = due->want.red.kind != VS_RED_NONE ? &due->want : NULL;
    const struct file_set *set = due->set.red.kind != VS_RED_NONE ? &due->set : NULL;

    *ret = (struct heal_work){ .is_begun = true, .status = -ESTALE, .result.verdict = HEAL_WHOLE };
    if (vs_id_type(&due->id) == VS_ID_SEGMENT) {
        ret->status = heal_segment(env, &due->id);
        if (ret->status == -ENOSPC || ret->status > 0) /* a change of the stores is waited for */
            ret->status = 0;
        return;
    }
    /* An audit that removes leftovers of a crash raises the generation of the register, so that
     * nothing names them: then the chunk is looked at again. */
    for (unsigned tries = 0; ret->status == -ESTALE && tries < TRIES_MAX; tries++)
        ret->status = heal_chunk(env, &due->id, due->ino, is_suspect, want, set, &ret->result);
}

static void run_work(struct heal_batch *b, unsigned r)
{
    const struct heal_run *run = &b->runs.run[r];

    do {
        const unsigned i = atomic_fetch_add(&b->next[r], 1);
        struct heal_work *w;

        if (i >= run->count)
            return;
        w = &b->work[r][i];
        heal_batch_one(b->env, &b->queue->due[run->at[i]], false, w);
        if (w->status < 0 && w->status != -ESTALE)
            atomic_fetch_add(&b->next[r], run->count);
    } while (!b->is_stopping && vs_now_ns(b->clock) < b->until_ns);
}

static void worker_job(struct vs_job *job)
{
    struct worker *w = vs_container_of(job, struct worker, job);

    run_work(w->batch, w->run);
    waiter_wake(&w->waiter);
}

void heal_batch_run(struct heal_batch *b, const struct heal_queue *queue)
{
    struct worker workers[HEAL_THREADS_MAX];
    const bool is_single = b->runs.count == 1 && b->runs.run[0].count == 1;
    unsigned count = 0;

    b->queue = queue;
    b->until_ns = vs_now_ns(b->clock) + HEAL_BATCH_NS;
    for (unsigned r = 0; r < b->runs.count; r++) {
        b->next[r] = 0;
        for (unsigned i = 0; i < b->runs.run[r].count; i++)
            b->work[r][i].is_begun = false;
    }
    if (is_single || (b->exec == NULL && vs_exec_start(&b->exec, "heal", b->threads) < 0)) {
        run_work(b, 0);
        return;
    }
    for (unsigned r = 0; r < b->runs.count; r++) {
        const unsigned depth = heal_batch_depth(b->threads, b->runs.count);

        for (unsigned i = 0; i < depth && i < b->runs.run[r].count; i++, count++) {
            workers[count] = (struct worker){ .batch = b, .run = r, .waiter = WAITER_INIT };
            vs_exec_run(b->exec, &workers[count].job, worker_job);
        }
    }
    for (unsigned i = 0; i < count; i++)
        waiter_wait(&workers[i].waiter);
}

void heal_batch_close(struct heal_batch *b)
{
    vs_exec_stop(b->exec);
    b->exec = NULL;
}
