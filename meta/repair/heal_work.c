/* heal_work: works on the queued chunks, counts the results, and remembers what has failed. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/inventory/step.h"
#include "meta/repair/heal_impl.h"

#define DAMAGED_PAGE 256                /* most keys that are listed at a time */
#define RETRY_NS     (10 * VS_NS_PER_S) /* pause after an error; it doubles each time */
#define RETRY_MAX_NS (600 * VS_NS_PER_S)
#define FAILED_MAX   4096 /* With more failed repairs, a pass finds them again. */

/* Queue a reported chunk. If there are too many, a pass finds it again. */
static bool repair_add(struct heal *h, const struct heal_due *due)
{
    struct heal_queue *q = &h->ctx.queue[HEAL_REPAIR];
    const bool fits = q->count < 2 * h->ctx.queue_max && heal_queue_add(q, due) == 0;

    h->is_due = h->is_due || !fits;
    return fits;
}

static void damaged_add(struct heal *h, struct chunk_store *store)
{
    struct store_list list = { .damaged_only = true, .keys_max = DAMAGED_PAGE };
    struct frag_key keys[DAMAGED_PAGE];
    int n;

    list.keys = keys;
    do {
        n = collect_list_of(store, &list);
        for (int k = 0; k < n; k++)
            if (!repair_add(h, &(struct heal_due){ .id = keys[k].chunk, .spare = 1 }))
                return;
        if (n > 0)
            list.after = keys[n - 1];
    } while (n == DAMAGED_PAGE);
}

void heal_work_damaged(struct heal *h)
{
    for (unsigned i = 0; i < h->now.count; i++)
        if (node_set_has(&h->now.damaged, i) && h->now.at[i].store != NULL)
            damaged_add(h, h->now.at[i].store);
    node_set_clear(&h->now.damaged);
}

/* ---- results ---- */

static void failure_note(struct heal *h, const struct heal_due *due)
{
    const int64_t ns = h->retry_ns == 0 ? RETRY_NS : h->retry_ns * 2;

    if (due->kind != HEAL_REPAIR)
        heal_files_failed(&h->files, due);
    else if (h->failed.count == FAILED_MAX || heal_queue_add(&h->failed, due) < 0)
        h->has_more_failed = true;
    if (h->retry_at_ns != 0)
        return;
    h->retry_ns = ns < RETRY_MAX_NS ? ns : RETRY_MAX_NS;
    h->retry_at_ns = vs_now_ns(h->config.clock) + h->retry_ns;
}

void heal_work_retry(struct heal *h, int64_t now_ns)
{
    if (h->retry_at_ns == 0 || now_ns < h->retry_at_ns)
        return;
    h->retry_at_ns = 0;
    for (uint32_t i = 0; i < h->failed.count; i++)
        (void)repair_add(h, &h->failed.due[i]);
    heal_queue_close(&h->failed);
    h->is_due = h->is_due || h->has_more_failed;
    h->has_more_failed = false;
    heal_files_retry(&h->files);
}

static void written_count(struct heal *h, enum heal_kind kind, uint64_t bytes)
{
    struct repair_report *r = &h->report;
    uint64_t *const chunks[HEAL_KINDS] = { &r->healed, &r->recoded, &r->moved, &r->gathered };
    uint64_t *const sums[HEAL_KINDS] = { &r->written_bytes, &r->recoded_bytes, &r->moved_bytes,
                                         &r->gathered_bytes };
    VS_LOCK_SCOPE(&h->lock);

    ++*chunks[kind];
    *sums[kind] += bytes;
}

static void result_take(struct heal *h, const struct heal_due *due, const struct heal_work *w)
{
    const enum heal_kind kind = (enum heal_kind)due->kind;

    if (w->status < 0) {
        if (w->status != -ESTALE)
            failure_note(h, due);
        return;
    }
    if (kind == HEAL_REPAIR && (w->result.verdict == HEAL_WAIT || w->result.verdict == HEAL_LOST ||
                                w->result.no_place > 0)) {
        h->pass.waiting += w->result.verdict != HEAL_LOST;
        h->pass.is_blocked = h->pass.is_blocked || h->now.has_away;
    }
    if (kind == HEAL_RECODE && w->result.verdict != HEAL_WORK) /* The nodes may have changed. */
        heal_files_failed(&h->files, due);
    if (w->result.verdict != HEAL_WORK)
        return;
    h->has_worked = true;
    h->has_recoded = h->has_recoded || kind == HEAL_RECODE;
    h->files.has_moved = h->files.has_moved || kind == HEAL_BALANCE || kind == HEAL_RECODE;
    if (kind == HEAL_RECODE || kind == HEAL_GATHER)
        h->forms.day.bytes += w->result.written_bytes;
    written_count(h, kind, w->result.written_bytes);
}

static void batch_end(struct heal *h, enum heal_kind kind)
{
    const struct node_set missed = shared_node_set_take(&h->missed);
    const uint64_t read = atomic_load(&h->fetch.stats.bytes);

    if (!node_set_is_empty(&missed) && h->config.leftover != NULL)
        h->config.leftover(h->config.arg, &missed);
    VS_LOCK_SCOPE(&h->lock);
    h->report.read_bytes += kind == HEAL_REPAIR ? read - h->read_bytes : 0;
    h->read_bytes = read;
}

/* ---- working ---- */

bool heal_work_reported(struct heal *h)
{
    struct heal_due due = { .kind = HEAL_REPAIR };
    struct heal_work work;
    struct bad_frag bad;

    if (!bad_frags_take(&h->config.stores->bad_frags, &bad))
        return false;
    due.id = bad.key.chunk;
    heal_batch_one(&h->env, &due, bad.status == -VS_ECORRUPT, &work);
    result_take(h, &due, &work);
    batch_end(h, HEAL_REPAIR);
    return true;
}

/* Decide how much is done at once. Returns 0, -EDQUOT, or an error of the metadata. */
static int limits_choose(struct heal *h, enum heal_kind kind, struct heal_limits *ret)
{
    const uint64_t budget = heal_files_budget(&h->files, kind);
    const bool is_urgent =
        kind == HEAL_REPAIR &&
        (!heal_pace_has_time(h->pass.total) || heal_queue_least_spare(&h->ctx.queue[kind]) == 0);
    int r = budget == 0 ? -EDQUOT : 0;

    *ret = (struct heal_limits){ .runs = 1, .run_chunks = 1, .bytes = budget };
    if (is_urgent || !h->is_busy) {
        ret->runs = h->batch.threads / HEAL_RUN_THREADS_MIN;
        ret->run_chunks = HEAL_RUN_CHUNKS_MAX;
    }
    if (r == 0 && budget != UINT64_MAX)
        r = heal_forms_reserve(&h->forms, &ret->bytes);
    ret->bytes = ret->bytes < budget ? ret->bytes : budget;
    return r;
}

int64_t heal_work_queued(struct heal *h, enum heal_kind kind)
{
    struct heal_queue *q = &h->ctx.queue[kind];
    struct heal_batch *b = &h->batch;
    const unsigned spare = kind == HEAL_REPAIR ? heal_queue_least_spare(q) : UINT8_MAX;
    struct heal_limits limits;
    int64_t took_ns, pause_ns;
    uint64_t written = 0, read = 0;
    unsigned count = 0;
    int err = limits_choose(h, kind, &limits);

    if (err == -EDQUOT)
        heal_files_postpone(&h->files, kind);
    if (err < 0)
        return err == -EDQUOT ? 0 : h->config.look_ns;
    heal_queue_pick(q, &limits, &b->runs);
    took_ns = -vs_now_ns(h->config.clock);
    heal_batch_run(b, q);
    took_ns += vs_now_ns(h->config.clock);
    for (unsigned r = 0; r < b->runs.count; r++) {
        for (unsigned i = 0; i < b->runs.run[r].count; i++) {
            const struct heal_work *w = &b->work[r][i];
            struct heal_due *due = &q->due[b->runs.run[r].at[i]];

            if (!w->is_begun)
                continue;
            result_take(h, due, w);
            due->is_done = true;
            written += w->result.written_bytes;
            read += w->result.read_bytes;
            count++;
        }
    }
    heal_queue_remove_done(q);
    batch_end(h, kind);
    pause_ns = heal_pace_pause(&h->pace[kind][count > 1], read + written, took_ns, spare);
    if (written > 0)
        h->is_busy = pause_ns > 0;
    if (q->count == 0) /* The next step finds out what is left, which disturbs nobody. */
        return 0;
    return kind == HEAL_REPAIR ? heal_pace_limit(pause_ns, count, took_ns, h->pass.total)
                               : pause_ns;
}
