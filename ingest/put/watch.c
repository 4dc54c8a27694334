/* watch: finds stores that do not answer.
 *
 * Happy path: while chunks are being put, a timer checks which stores owe answers, and none does
 * for long. Failure modes: a store that owes one for too long is left out of the chunks that wait
 * for it, and of later ones, until it answers something. The time in which it reports that
 * its disk may be spinning up does not count. If the chunk cannot be stored without it, the chunks
 * wait, and fail after UP_STALL_MS, unless they wait for buckets that take puts. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/http/lost_time.h"
#include "common/os/min_timeout.h"
#include "ingest/put/chunk.h"

#include <string.h>

/* Mark the stores that have owed this chunk an answer for too long. Returns them. */
static struct node_set overdue_locked(struct up_chunk *c, int64_t now_ns)
{
    struct up_attempt *a = c->attempt;
    struct node_set overdue = { 0 };

    if (now_ns - a->asked_ns < vs_timeout_ns(0))
        return overdue;
    for (unsigned i = 0; i < a->place.count; i++) {
        struct up_store *known = up_store_record_locked(c->env, a->place.entry[i]);
        int64_t asked_ns = known->idle_ns > a->asked_ns ? known->idle_ns : a->asked_ns;

        if (a->state[i] != UP_PUT_WAITING ||
            !up_store_is_silent(asked_ns, known->answered_ns, now_ns))
            continue;
        node_set_add(&overdue, a->place.entry[i]);
        if (known->who == a->put[i].who)
            known->silent = true;
    }
    return overdue;
}

static void check_chunk_locked(struct up_chunk *c, const struct up_candidate looked[UP_STORES_MAX],
                               unsigned count)
{
    /* No store is to blame for the time in which this process could not send or receive. */
    int64_t now_ns = upload_now_ns(c->env) - (vs_lost_ns() - c->attempt->asked_lost_ns);
    struct node_set overdue = overdue_locked(c, now_ns), left_out = c->left_out;
    struct up_candidate stores[UP_STORES_MAX];
    struct up_placement place;
    bool replaceable, only_buckets = true;

    if (node_set_is_empty(&overdue))
        return;
    if (!up_chunk_is_wanted(c)) {
        up_chunk_end_locked(c);
        return;
    }
    memcpy(stores, looked, count * sizeof(stores[0]));
    node_set_add_all(&c->left_out, &overdue);
    up_stores_add_history_locked(c, stores, count);
    replaceable = up_choose_stores(stores, count, c->turn, c->bytes, &c->form, false, &place) == 0;
    for (unsigned i = 0; i < count; i++)
        if (node_set_has(&overdue, i) && !(stores[i].up && stores[i].place == VS_PLACE_BUCKET))
            only_buckets = false;
    switch (up_step_after_silence(replaceable, only_buckets, c->attempt->asked_ns, now_ns)) {
    case UP_RECODE:
        /* All stores were silent and are now answering one by one: wait for the next check. */
        if (c->stalled) {
            c->stalled = false;
            c->left_out = left_out;
            break;
        }
        up_chunk_recode_locked(c);
        break;
    case UP_FAIL:
        up_chunk_fail_locked(c, -EIO);
        break;
    default:
        c->left_out = left_out; /* The chunk still waits for the store. */
        c->stalled = true;
        break;
    }
}

static void watch_job(struct vs_job *job)
{
    struct upload_env *env = vs_container_of(job, struct upload_env, watch_job);
    struct up_candidate looked[UP_STORES_MAX];
    struct up_chunk *c;
    unsigned count = up_stores_get_health(env, looked);

    VS_LOCK_SCOPE(&env->lock);
    for (unsigned i = 0; i < count; i++)
        if (looked[i].is_idle)
            up_store_record_locked(env, i)->idle_ns = upload_now_ns(env);
    vs_list_each (c, &env->putting, queue)
        check_chunk_locked(c, looked, count);
    env->watching = false;
    if (up_burst_watch_locked(env) || !vs_list_empty(&env->putting))
        up_watch_locked(env);
    upload_object_end_locked(env);
}

void up_watch_locked(struct upload_env *env)
{
    if (env->watching)
        return;
    env->watching = true;
    upload_object_locked(env);
    env->watch_job.fn = watch_job;
    vs_exec_after(env->exec, &env->watch_job, UPLOAD_WATCH_MS * VS_NS_PER_MS);
}

void up_watch_stop_locked(struct upload_env *env)
{
    if (!env->watching || vs_exec_cancel_after(env->exec, &env->watch_job) == 0)
        return;
    env->watching = false;
    upload_object_end_locked(env);
}
