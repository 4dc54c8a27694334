/* heal_batch: see the header. */
#include "meta/repair/heal_batch.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/repair/heal_segment.h"

#define TRIES_MAX 4 /* of a chunk whose register changes meanwhile */

static void heal(struct heal_work *w)
{
    const struct vs_form *want = w->due.want.red.kind != VS_RED_NONE ? &w->due.want : NULL;
    const struct balance_move *move = w->due.kind == HEAL_BALANCE ? &w->due.move : NULL;

    w->status = -ESTALE;
    if (vs_id_type(&w->due.id) == VS_ID_SEGMENT) {
        w->result = (struct heal_result){ .verdict = HEAL_WHOLE };
        w->status = heal_segment(w->env, &w->due.id);
        if (w->status == -ENOSPC || w->status > 0) /* a change of the stores is waited for */
            w->status = 0;
        return;
    }
    /* An audit that removes leftovers of a crash raises the generation of the register, so that
     * nothing names them: then the chunk is looked at again. */
    for (unsigned tries = 0; w->status == -ESTALE && tries < TRIES_MAX; tries++)
        w->status = heal_chunk(w->env, &w->due.id, w->is_suspect, want, move, &w->result);
}

static void heal_job(struct vs_job *job)
{
    struct heal_work *w = vs_container_of(job, struct heal_work, job);

    heal(w);
    waiter_wake(&w->waiter);
}

void heal_batch_run(struct vs_exec *exec, const struct heal_env *env, struct heal_work *work,
                    unsigned count)
{
    VS_ASSERT(count <= HEAL_AT_ONCE);
    for (unsigned i = 0; i < count; i++) {
        work[i].env = env;
        work[i].waiter = (struct waiter)WAITER_INIT;
        if (count > 1)
            vs_exec_run(exec, &work[i].job, heal_job);
        else
            heal(&work[i]);
    }
    for (unsigned i = 0; i < count && count > 1; i++)
        waiter_wait(&work[i].waiter);
}
