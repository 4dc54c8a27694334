/* steer: carries out what sched/plan/fetch_plan.h decides for a fetch: after its start, after each
 * answer, and when its timer expires.
 *
 * Happy path: the wanted fragments are asked for, their answers complete the range, and the timer
 * is cancelled. Failure: see fetch_plan.h. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "sched/fetch/impl.h"

/* ---- extra bytes ---- */

static int64_t extra_left(struct chunk_fetch_env *env)
{
    return FETCH_EXTRA_BYTES - atomic_load(&env->extra_used);
}

void fetch_extra_grow(struct chunk_fetch_env *env, uint64_t delivered)
{
    int64_t used = atomic_load(&env->extra_used), less;

    do
        less = FETCH_EXTRA_BYTES - fetch_allowance_grow(FETCH_EXTRA_BYTES - used, delivered);
    while (used != less && !atomic_compare_exchange_weak(&env->extra_used, &used, less));
}

static void extra_spend(struct chunk_fetch_env *env, int64_t bytes)
{
    int64_t used = atomic_load(&env->extra_used), more;

    if (bytes == 0)
        return;
    atomic_fetch_add(&env->stats.extra_bytes, (uint64_t)bytes);
    do
        more = FETCH_EXTRA_BYTES - fetch_allowance_spend(FETCH_EXTRA_BYTES - used, bytes);
    while (used != more && !atomic_compare_exchange_weak(&env->extra_used, &used, more));
}

/* ---- the timer ---- */

static void timer_job(struct vs_job *job)
{
    struct chunk_fetch *f = vs_container_of(job, struct chunk_fetch, timer);

    pthread_mutex_lock(&f->lock);
    f->timer_is_on = false;
    fetch_event_end_locked(f);
}

static void timer_stop_locked(struct chunk_fetch *f)
{
    if (!f->timer_is_on || vs_exec_cancel_after(f->env->exec, &f->timer) == 0)
        return; /* its job is about to run */
    f->timer_is_on = false;
    f->in_flight--;
}

/* Decide again at at_ns, or earlier. */
static void timer_set_locked(struct chunk_fetch *f, int64_t at_ns, int64_t now_ns)
{
    if (at_ns == INT64_MAX || (f->timer_is_on && f->timer_ns <= at_ns))
        return;
    timer_stop_locked(f);
    if (f->timer_is_on)
        return;
    f->timer_is_on = true;
    f->timer_ns = at_ns;
    f->in_flight++;
    f->timer.fn = timer_job;
    vs_exec_after(f->env->exec, &f->timer, at_ns > now_ns ? at_ns - now_ns : 0);
}

void chunk_fetch_hurry(struct chunk_fetch *f)
{
    int64_t now_ns;
    VS_LOCK_SCOPE(&f->lock);

    if (!f->is_started) { /* `env` may not be set yet. */
        f->deadline_ns = 0;
        return;
    }
    now_ns = store_set_now_ns(f->env->stores);
    if (f->deadline_ns > now_ns)
        f->deadline_ns = now_ns;
    /* When the fetch is decided, its groups are freed without the lock. */
    if (!f->is_decided && f->group_count > 0)
        timer_set_locked(f, now_ns, now_ns);
}

/* ---- decisions ---- */

void fetch_decide_locked(struct chunk_fetch *f, int status)
{
    if (f->is_decided)
        return;
    f->is_decided = true;
    f->status = status;
    fetch_place_stop_locked(f);
    for (unsigned n = 0; n < f->group_count; n++)
        for (unsigned i = 0; i < VS_EC_N_MAX; i++)
            if (f->group[n].part[i] != NULL)
                fetch_part_stop_locked(f, &f->group[n], i);
    timer_stop_locked(f);
}

/* Add what health says of the store. A local one that is down is tried: it fails at once. */
static void describe_health(const struct chunk_fetch *f, unsigned entry, struct fetch_plan_part *p)
{
    const struct chunk_store *store =
        entry < STORE_SET_MAX ? atomic_load(&f->env->stores->entries[entry].store) : NULL;
    struct store_health h;

    p->is_down = store == NULL;
    if (store == NULL)
        return;
    store_set_health(f->env->stores, entry, &h);
    if (store->ops->cancel == NULL)
        return;
    p->is_down = !store_health_is_readable(&h);
    p->is_bucket = h.place == VS_PLACE_BUCKET;
}

static void describe_locked(const struct chunk_fetch *f, const struct fetch_group *g,
                            struct fetch_plan_input *in)
{
    *in = (struct fetch_plan_input){ .k = f->place.red.k,
                                     .count = (unsigned)f->place.red.k + f->place.red.m,
                                     .bytes = g->b - g->a,
                                     .deadline_ns = f->deadline_ns,
                                     .extra_bytes = extra_left(f->env),
                                     .may_queue = f->priority == STORE_READ_LATER,
                                     .policy = f->env->policy,
                                     .turn = f->turn };
    for (unsigned i = 0; i < in->count; i++) {
        const struct fetch_part *p = g->part[i];
        unsigned entry = fetch_entry(f, i);

        in->part[i] = (struct fetch_plan_part){ .is_wanted = (g->wanted >> i & 1) != 0 };
        describe_health(f, entry, &in->part[i]);
        if (entry < STORE_SET_MAX)
            store_set_look(f->env->stores, entry, in->bytes, false, &in->part[i].node);
        if (p == NULL)
            continue;
        in->part[i].state = p->is_stopped && p->state == FETCH_READING ? FETCH_FAILED : p->state;
        in->part[i].asked_ns = p->call.began_ns;
        in->part[i].retry_ns = p->retry_ns;
    }
}

/* Learn about stores that this fetch does not use: one block, or all of a fragment if the store was
 * passed over for its bandwidth. The same read wakes a disk. */
static void probe_locked(struct chunk_fetch *f, const struct fetch_plan_input *in,
                         const struct fetch_plan *plan)
{
    uint32_t block = f->frag_bytes < FRAG_BLOCK_BYTES ? f->frag_bytes : FRAG_BLOCK_BYTES;

    for (unsigned i = 0; i < in->count; i++) {
        const struct node_view *node = &in->part[i].node;
        bool measure = (plan->slow >> i & 1) != 0 && node->bandwidth_is_old;
        uint32_t bytes = measure ? f->frag_bytes : block;
        /* Without a probe a suspected store stays unused, which costs more. */
        bool is_affordable = node->breaker != NODE_CLOSED || (int64_t)bytes <= extra_left(f->env);

        if ((plan->wake >> i & 1) == 0 &&
            ((plan->ask >> i & 1) != 0 || (!node->probe_due && !measure) || !is_affordable))
            continue;
        extra_spend(f->env, bytes);
        fetch_probe_locked(f, i, bytes);
    }
}

/* Decide for one group. Returns when to decide again. */
static int64_t steer_group_locked(struct chunk_fetch *f, struct fetch_group *g, int64_t now_ns)
{
    struct fetch_plan_input in;
    struct fetch_plan plan;
    bool is_first = true;
    int r = 0;

    for (unsigned i = 0; i < VS_EC_N_MAX; i++)
        is_first = is_first && g->part[i] == NULL;
    describe_locked(f, g, &in);
    fetch_plan(&in, now_ns, &plan);
    g->is_complete = plan.is_complete;
    for (unsigned i = 0; i < in.count; i++)
        if ((plan.cancel >> i & 1) != 0)
            fetch_part_stop_locked(f, g, i);
    for (unsigned i = 0; i < in.count && r == 0; i++)
        if ((plan.ask >> i & 1) != 0)
            r = fetch_part_ask_locked(f, g, i);
    if (r < 0 || plan.is_lost) {
        fetch_decide_locked(f, r < 0 ? r : -VS_ELOST);
        return INT64_MAX;
    }
    extra_spend(f->env, plan.extra_bytes);
    if (plan.is_hedge)
        atomic_fetch_add(&f->env->stats.hedged, 1);
    if (is_first && in.policy == FETCH_SMART)
        probe_locked(f, &in, &plan);
    for (unsigned i = 0; i < in.count; i++)
        if ((plan.ask >> i & 1) != 0 && g->part[i]->state == FETCH_FAILED)
            return now_ns; /* it has no store: decide again at once */
    return plan.decide_at_ns;
}

/* Return when the placement is to be checked: if the stores are slow, and for the sake of later
 * fetches if this one is complete although a store lacks its fragment. */
static int64_t recheck_ns_locked(const struct chunk_fetch *f, bool is_complete, int64_t now_ns)
{
    int64_t at_ns = INT64_MAX;

    for (unsigned n = 0; n < f->group_count && !f->place_checked && !f->is_rechecked; n++) {
        for (unsigned i = 0; i < VS_EC_N_MAX; i++) {
            const struct fetch_part *p = f->group[n].part[i];

            if (p == NULL || p->store == NULL)
                continue;
            if (is_complete && p->state == FETCH_FAILED && p->get.status == -ENOENT)
                return now_ns;
            if (!is_complete && p->call.began_ns + FETCH_RECHECK_NS < at_ns)
                at_ns = p->call.began_ns + FETCH_RECHECK_NS;
        }
    }
    return at_ns;
}

void fetch_steer_locked(struct chunk_fetch *f)
{
    int64_t now_ns = store_set_now_ns(f->env->stores), next_ns = INT64_MAX, recheck_ns;
    bool is_complete = true;

    for (unsigned n = 0; n < f->group_count && !f->is_decided; n++) {
        struct fetch_group *g = &f->group[n];
        int64_t at_ns = now_ns;

        while (!g->is_complete && !f->is_decided && at_ns <= now_ns)
            at_ns = steer_group_locked(f, g, now_ns);
        if (!g->is_complete && at_ns < next_ns)
            next_ns = at_ns;
        is_complete = is_complete && g->is_complete;
    }
    if (f->is_decided)
        return;
    recheck_ns = recheck_ns_locked(f, is_complete, now_ns);
    if (recheck_ns <= now_ns)
        fetch_place_recheck_locked(f);
    else if (recheck_ns < next_ns)
        next_ns = recheck_ns;
    if (f->group_count > 0 && is_complete)
        fetch_decide_locked(f, 0);
    else
        timer_set_locked(f, next_ns, now_ns);
}
