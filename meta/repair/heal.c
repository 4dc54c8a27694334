/* heal: finds the chunks that are not stored as they should be, and changes that in the background.
 *
 * The job does one step and submits itself again. A step checks the stores, checks a page of
 * chunks, or heals one chunk. In a pass all chunks are checked, those with work are sorted, and
 * each of them is healed. */
#include "meta/repair/heal.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/inventory/chunk_walk.h"
#include "meta/inventory/step.h"
#include "meta/inventory/store_domains.h"
#include "meta/repair/heal_batch.h"
#include "meta/repair/heal_pace.h"
#include "meta/repair/heal_queue.h"
#include "meta/repair/heal_segment.h"
#include "meta/repair/heal_weak.h"
#include "meta/tiering/heal_forms.h"
#include <string.h>

/* pause between two checks of all chunks, if nothing changes */
#define HEAL_WALK_NS        (86400 * VS_NS_PER_S)
#define DAMAGED_PAGE        256 /* most keys that are listed at a time */
/* The wishes of files are looked at once in so many looks at the stores. */
#define HEAL_FORMS_LOOKS    5
#define HEAL_FRESH_NS       VS_NS_PER_S /* longest wait for the stores to say how full they are */
#define HEAL_RETRY_NS       (10 * VS_NS_PER_S) /* pause after an error; it doubles each time */
#define HEAL_RETRY_MAX_NS   (600 * VS_NS_PER_S)
/* Longest pause after each repaired chunk for the sake of users: so the 2,100 chunks that a node in
 * six has lost of 10 GiB are whole again within ten minutes. */
#define REPAIR_PAUSE_MAX_NS (150 * VS_NS_PER_MS)

struct heal {
    struct heal_config config;
    struct chunk_fetch_env fetch;
    struct place_cache places;
    struct buf_pool mem;
    struct vs_job job;
    /* Only the job uses the fields from here on. */
    struct heal_stores now;
    struct heal_env env;
    /* Each kind reads and writes in its own proportion. Several chunks at the same time have a pace
     * of their own, the second one. */
    struct heal_pace pace[HEAL_KINDS][2];
    bool is_busy;            /* Users needed the disks when the last chunk was healed. */
    struct vs_exec *workers; /* heals several chunks at the same time */
    struct chunk_walk walk;
    int64_t walked_ns; /* time when the last check of all chunks began */
    bool is_due;       /* All chunks have to be checked. */
    bool is_walking;
    struct heal_queue queue;
    struct balance balance; /* the stores as they were at the last check, with the moves since */
    bool is_uneven;         /* That check chooses moves to emptier stores. */
    bool has_progress;      /* Fragments were written since that check began. */
    bool has_put_off_moves; /* The last check has dropped its moves, because repairs were due. */
    struct redundancy_domains domains;
    struct vs_redundancy usual; /* redundancy of most files with these domains */
    struct heal_forms forms;    /* which files should have another redundancy */
    struct heal_weak weak;
    struct heal_count count;
    /* when to repeat the pass, and after which pause; 0 if not at all */
    int64_t retry_at_ns, retry_ns;
    uint64_t waiting;    /* number of chunks that this pass could not heal yet */
    uint64_t elsewhere;  /* number of chunks that this pass could not bring where they belong */
    uint64_t read_bytes; /* value of fetch.stats.bytes after the last chunk */
    struct shared_node_set missed;

    pthread_mutex_t lock;
    pthread_cond_t ended;
    /* `lock` guards the fields from here on. */
    bool is_running, is_stopping;
    struct repair_report report;
    uint64_t corrupt_taken; /* damaged records of all stores whose chunks were already listed */
    struct heal_estimate estimate;
};

/* ---- finding the chunks that need repair ---- */

/* Say whether the chunk has a fragment on a store that is lost or to be emptied, or in the failure
 * domain of another one, or on a crowded machine. */
static bool must_move(const struct heal *h, const struct place_value *v)
{
    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        const struct heal_store_now *n = heal_stores_find(&h->now, v->frag[i].node);

        if (n == NULL || n->state == HEAL_STORE_GONE || n->state == HEAL_STORE_LEAVING)
            return true;
    }
    return heal_plan_can_part(v, &h->now.map);
}

/* Compare how full the disks are. Returns whether fragments should move to emptier ones. Nothing
 * moves while a store is down for a moment, because what it holds is not known then. Buckets take
 * no part: they have no end, and each move costs money. */
static bool balance_look(struct heal *h, struct balance *ret)
{
    balance_clear(ret);
    ret->machines = &h->now.map;
    for (unsigned i = 0; i < h->now.count; i++) {
        const struct heal_store_now *n = &h->now.at[i];
        struct store_health health;

        if (n->state == HEAL_STORE_AWAY)
            return false;
        store_set_health(h->config.stores, i, &health);
        balance_add(ret, n->node, n->domain, health.payload_bytes, health.free_bytes,
                    n->takes_data && health.place != VS_PLACE_BUCKET);
    }
    return balance_begin(ret, (unsigned)h->usual.k + h->usual.m, h->config.balance_bytes);
}

static void walk_found(void *arg, const struct vs_id *id, const struct place_value *v,
                       enum chunk_left left)
{
    struct heal *h = arg;
    const struct vs_form has = heal_plan_form(v, &h->now.map);
    struct heal_due due = { .id = *id, .kind = HEAL_REPAIR };
    unsigned there;

    if (left == CHUNK_LOST)
        return;
    due.want = heal_forms_want_found(&h->forms, id, v->session, &has, &h->domains);
    if (left != CHUNK_DEGRADED && !must_move(h, v) && !heal_is_weak(&v->red, &h->usual, &due.want))
        due.kind = vs_form_is_met(&due.want, &has) ? HEAL_BALANCE : HEAL_RECODE;
    if (due.kind == HEAL_BALANCE && !(h->is_uneven && balance_choose(&h->balance, v, &due.move)))
        return;
    there = frag_lists_count(&h->walk.lists, id, v);
    due.spare = (uint8_t)(there > v->red.k ? there - v->red.k : 0);
    heal_queue_add(&h->queue, &due);
}

static void walk_segment(void *arg, const struct vs_id *id)
{
    struct heal *h = arg;
    const struct node_set has = frag_lists_with(&h->walk.lists, id, HEAL_SEGMENT_COPIES);

    if (heal_segment_is_due(&h->now, &has))
        heal_queue_add(&h->queue, &(struct heal_due){ .id = *id, .spare = UINT8_MAX });
}

/* Add the chunks of which entry i knows that its fragments are damaged. */
static void damaged_add(struct heal *h, unsigned i)
{
    struct store_list list = { .damaged_only = true, .keys_max = DAMAGED_PAGE };
    struct frag_key keys[DAMAGED_PAGE];
    int n;

    list.keys = keys;
    do {
        n = h->now.at[i].store != NULL ? collect_list_of(h->now.at[i].store, &list) : 0;
        for (int k = 0; k < n; k++)
            heal_queue_add(&h->queue, &(struct heal_due){ .id = keys[k].chunk, .spare = 1 });
        if (n > 0)
            list.after = keys[n - 1];
    } while (n == DAMAGED_PAGE);
}

/* What scrubs have found since the last time. */
static void damaged_take(struct heal *h)
{
    for (unsigned i = 0; i < h->now.count; i++)
        if (node_set_has(&h->now.damaged, i))
            damaged_add(h, i);
    node_set_clear(&h->now.damaged);
}

static void walk_begin(struct heal *h)
{
    h->domains = store_domains(h->config.stores).known;
    h->usual = redundancy_usual(&h->domains);
    h->walk = (struct chunk_walk){
        .meta = h->config.meta, .found = walk_found, .segment = walk_segment, .arg = h
    };
    heal_queue_clear(&h->queue);
    heal_weak_clear(&h->weak);
    heal_forms_forget_uploads(&h->forms);
    store_set_refresh(h->config.stores, HEAL_FRESH_NS);
    h->is_uneven = balance_look(h, &h->balance);
    h->has_progress = false;
    h->waiting = h->elsewhere = 0;
    h->is_due = false;
    h->count.is_due = true;
    h->walked_ns = vs_now_ns(h->config.clock);
    h->retry_at_ns = 0;
    h->is_walking = chunk_walk_open(&h->walk, h->config.stores) == 0;
}

/* After an error that may disappear by itself, check all chunks again later. */
static void pass_again_later(struct heal *h)
{
    int64_t ns = h->retry_ns == 0 ? HEAL_RETRY_NS : h->retry_ns * 2;

    if (h->retry_at_ns != 0)
        return;
    h->retry_ns = ns < HEAL_RETRY_MAX_NS ? ns : HEAL_RETRY_MAX_NS;
    h->retry_at_ns = vs_now_ns(h->config.clock) + h->retry_ns;
}

static void walk_step(struct heal *h)
{
    int r = chunk_walk_page(&h->walk);

    if (r > 0)
        return;
    chunk_walk_close(&h->walk);
    h->is_walking = false;
    if (r < 0) {
        heal_queue_clear(&h->queue);
        pass_again_later(h);
        return;
    }
    damaged_take(h);
    /* Repairs change how full the stores are. The pass after them chooses the moves. */
    h->has_put_off_moves = !h->has_put_off_moves && h->queue.waiting[HEAL_REPAIR] > 0 &&
                           h->queue.waiting[HEAL_BALANCE] > 0;
    if (h->has_put_off_moves)
        heal_queue_forget(&h->queue, HEAL_BALANCE, NULL);
    heal_queue_sort(&h->queue);
    if (h->queue.waiting[HEAL_BALANCE] > 0)
        vs_info("the nodes are unevenly filled -> rebalancing fragments of %u chunks",
                h->queue.waiting[HEAL_BALANCE]);
    if (h->queue.waiting[HEAL_REPAIR] + h->queue.waiting[HEAL_RECODE] > 0)
        vs_info("%u chunks are degraded or need another scheme -> repairing",
                h->queue.waiting[HEAL_REPAIR] + h->queue.waiting[HEAL_RECODE]);
}

/* End a pass when all its chunks were worked on. */
static void pass_end(struct heal *h)
{
    struct balance now;

    if (heal_queue_waiting(&h->queue) > 0)
        return;
    if (h->has_progress)
        store_set_refresh(h->config.stores, HEAL_FRESH_NS);
    vs_info("since the start %llu chunks were repaired, %llu converted to another scheme, and "
            "%llu rebalanced; %llu wait for a spare node",
            (unsigned long long)h->report.healed, (unsigned long long)h->report.recoded,
            (unsigned long long)h->report.moved, (unsigned long long)h->waiting);
    /* After repairs that wrote nothing, the next pass keeps its moves. */
    h->has_put_off_moves = h->has_put_off_moves && !h->has_progress;
    if (h->queue.is_partial || h->has_put_off_moves || (h->has_progress && balance_look(h, &now)))
        walk_begin(h);
    else if (h->retry_at_ns == 0)
        h->retry_ns = 0;
}

/* ---- other forms ---- */

/* The wishes of files have changed: check again what was to be recoded for the old ones. */
static void recodes_forget(struct heal *h)
{
    if (h->queue.waiting[HEAL_RECODE] == 0)
        return;
    heal_queue_forget(&h->queue, HEAL_RECODE, &h->forms.changed);
    pass_end(h);
}

static void forms_look(struct heal *h)
{
    size_t before = h->forms.changed.len;

    if (heal_forms_look(&h->forms))
        h->is_due = true;
    else if (h->forms.changed.len > before)
        recodes_forget(h);
}

/* Add some chunks whose files have another wish than before. Returns the pause before the next
 * step.
 */
static int64_t forms_step(struct heal *h)
{
    VS_AUTO_FREE struct place_value *values = calloc(HEAL_FORMS_PAGE, sizeof(*values));
    struct vs_id ids[HEAL_FORMS_PAGE];
    int n = values != NULL ? heal_forms_changed(&h->forms, ids, values) : -ENOMEM;

    for (int i = 0; i < n; i++) {
        struct heal_due due = { .id = ids[i], .spare = values[i].red.m, .kind = HEAL_RECODE };
        const struct vs_form has = heal_plan_form(&values[i], &h->now.map);

        due.want = heal_forms_want(&h->forms, &ids[i], &has, &h->domains);
        if (!vs_form_is_met(&due.want, &has))
            heal_queue_add(&h->queue, &due);
    }
    return n < 0 ? h->config.look_ns : 0;
}

/* ---- healing chunks ---- */

static void count_result(struct heal *h, const struct heal_result *result, enum heal_kind kind)
{
    uint64_t read = atomic_load(&h->fetch.stats.bytes), more = read - h->read_bytes;
    VS_LOCK_SCOPE(&h->lock);

    h->read_bytes = read;
    h->report.read_bytes += kind == HEAL_REPAIR ? more : 0;
    h->waiting += result->verdict == HEAL_WAIT || result->no_place > 0;
    h->elsewhere += result->is_elsewhere;
    if (result->verdict != HEAL_WORK)
        return;
    h->has_progress = true;
    heal_count_changed(&h->count, NULL);
    if (kind == HEAL_RECODE) {
        h->report.recoded++;
        h->report.recoded_bytes += result->written_bytes;
        h->forms.day.bytes += result->written_bytes;
    } else if (kind == HEAL_BALANCE) {
        h->report.moved++;
        h->report.moved_bytes += result->written_bytes;
    } else {
        h->report.healed++;
        h->report.written_bytes += result->written_bytes;
    }
}

/* Say whether a move that was chosen a while ago still makes the stores more equally full. */
static bool move_is_useful(struct heal *h, const struct balance_move *move)
{
    struct balance now;

    (void)balance_look(h, &now);
    return balance_is_useful(&now, move);
}

/* Take the result of one chunk. */
static void work_end(struct heal *h, const struct heal_work *w)
{
    int r = w->status;

    if (r == -ESTALE && w->due.kind == HEAL_RECODE && heal_forms_check(&h->forms, &w->due.id) < 0)
        r = -ENOMEM;
    if (r == 0)
        count_result(h, &w->result, (enum heal_kind)w->due.kind);
    else if (r != -ESTALE)
        pass_again_later(h);
}

/* Heal these chunks, which are of one kind, at the same time. Returns how long to pause then. */
static int64_t heal_together(struct heal *h, struct heal_work *work, unsigned count)
{
    int64_t began_ns = vs_now_ns(h->config.clock), pause_ns;
    enum heal_kind kind = (enum heal_kind)work[0].due.kind;
    unsigned spare = UINT8_MAX;
    uint64_t written = 0, read = 0;
    struct node_set missed;

    heal_batch_run(h->workers, &h->env, work, count);
    for (unsigned i = 0; i < count; i++) {
        work_end(h, &work[i]);
        written += work[i].result.written_bytes;
        read += work[i].result.read_bytes;
        if (kind == HEAL_REPAIR && work[i].due.spare < spare)
            spare = work[i].due.spare;
    }
    missed = shared_node_set_take(&h->missed);
    if (!node_set_is_empty(&missed) && h->config.leftover != NULL)
        h->config.leftover(h->config.arg, &missed);
    pause_ns = heal_pace_pause(&h->pace[kind][count > 1], read + written,
                               vs_now_ns(h->config.clock) - began_ns, spare);
    if (written > 0)
        h->is_busy = pause_ns > 0;
    if (kind == HEAL_REPAIR && pause_ns > count * REPAIR_PAUSE_MAX_NS)
        return count * REPAIR_PAUSE_MAX_NS;
    return pause_ns;
}

/* Say whether a chunk is already among these. What a scrub finds may be listed twice. */
static bool work_has(const struct heal_work *work, unsigned count, const struct vs_id *id)
{
    for (unsigned i = 0; i < count; i++)
        if (vs_id_cmp(&work[i].due.id, id) == 0)
            return true;
    return false;
}

/* Heal `first`, which was taken from the queue, and others of its kind if nobody else needs the
 * disks. Returns how long to pause then. */
static int64_t heal_next(struct heal *h, const struct heal_due *first)
{
    struct heal_work work[HEAL_AT_ONCE] = { { .due = *first } };
    unsigned count = 1, kind = first->kind;

    if (kind == HEAL_BALANCE && !move_is_useful(h, &first->move))
        return 0;
    while (kind != HEAL_BALANCE && !h->is_busy && count < HEAL_AT_ONCE &&
           h->queue.waiting[kind] > 0) {
        struct heal_due due = *heal_queue_next(&h->queue, true);

        if (work_has(work, count, &due.id)) { /* It is looked at again after these. */
            heal_queue_add(&h->queue, &due);
            break;
        }
        work[count++].due = due;
    }
    return heal_together(h, work, count);
}

/* ---- the job ---- */

/* The limit of the day is asked for only when a chunk waits, because that may write to the
 * metadata. */
static bool may_recode(struct heal *h)
{
    return h->queue.waiting[HEAL_RECODE] > 0 && heal_forms_may_recode(&h->forms);
}

static void report_update(struct heal *h)
{
    static const uint32_t none[HEAL_KINDS] = { 0 };
    const uint32_t *waiting = h->is_walking ? none : h->queue.waiting;
    uint64_t due = waiting[HEAL_REPAIR], corrupt = 0;
    int64_t now_ns = vs_now_ns(h->config.clock);

    for (unsigned i = 0; i < h->now.count; i++)
        corrupt += h->now.at[i].corrupt_records;
    VS_LOCK_SCOPE(&h->lock);

    if (node_set_is_empty(&h->now.damaged))
        h->corrupt_taken = corrupt;
    h->report.is_known = true;
    h->report.is_looking = h->is_walking || h->is_due;
    h->report.tolerates = h->count.result;
    h->report.is_counting = h->config.counts_tolerance && !h->count.result.is_known;
    h->report.due = due;
    h->report.recode_due = waiting[HEAL_RECODE] + heal_forms_waiting(&h->forms);
    h->report.move_due = waiting[HEAL_BALANCE];
    h->report.left_s = heal_estimate_seconds(&h->estimate, due, h->report.healed, now_ns);
    if (!h->is_walking && due == 0) {
        h->report.waiting = h->waiting;
        h->report.elsewhere = h->elsewhere;
    }
}

static bool stores_look(struct heal *h, int64_t now_ns)
{
    const struct heal_config *c = &h->config;

    node_set_clear(&h->now.expected_back);
    for (unsigned i = 0; c->is_expected_back != NULL && i < c->stores->count; i++)
        if (c->is_expected_back(c->arg, c->stores->entries[i].name))
            node_set_add(&h->now.expected_back, i);
    return heal_stores_look(&h->now, c->stores, c->repair_after_ns, now_ns);
}

/* Do one step. Returns the pause before the next one. */
static int64_t heal_step(struct heal *h)
{
    int64_t now_ns = vs_now_ns(h->config.clock), pause_ns = 0;
    bool is_new = stores_look(h, now_ns);
    const struct heal_due *next;
    struct heal_work suspect = { .due.kind = HEAL_REPAIR };
    struct bad_frag bad;
    bool is_counting;

    if (is_new && h->is_walking) {
        chunk_walk_close(&h->walk);
        h->is_walking = false;
    }
    if (is_new)
        heal_count_forget(&h->count);
    if (!h->is_walking)
        forms_look(h);
    h->is_due = h->is_due || is_new || now_ns - h->walked_ns >= HEAL_WALK_NS ||
                (h->retry_at_ns != 0 && now_ns >= h->retry_at_ns);
    if (h->is_due && !heal_stores_unsettled(&h->now, now_ns))
        walk_begin(h);
    if (heal_weak_take(&h->weak, &h->now, &h->domains, &h->forms, &h->queue))
        h->is_due = true;
    is_counting = h->config.counts_tolerance && heal_count_step(&h->count);
    if (bad_frags_take(&h->config.stores->bad_frags, &bad)) {
        suspect.due.id = bad.key.chunk;
        suspect.is_suspect = bad.status == -VS_ECORRUPT;
        pause_ns = heal_together(h, &suspect, 1);
    } else if (h->is_walking) {
        walk_step(h);
    } else if (!node_set_is_empty(&h->now.damaged)) {
        damaged_take(h);
    } else if (heal_forms_has_changed(&h->forms) &&
               heal_queue_waiting(&h->queue) + HEAL_FORMS_PAGE <= HEAL_QUEUE_MAX / 2) {
        pause_ns = forms_step(h);
    } else if ((next = heal_queue_next(&h->queue, may_recode(h))) != NULL) {
        pause_ns = heal_next(h, next);
        pass_end(h);
    } else if (!is_counting) {
        pause_ns = h->config.look_ns;
    }
    report_update(h);
    return pause_ns;
}

static void heal_job(struct vs_job *job)
{
    struct heal *h = vs_container_of(job, struct heal, job);
    int64_t pause_ns = heal_step(h);
    VS_LOCK_SCOPE(&h->lock);

    if (h->is_stopping) {
        h->is_running = false;
        pthread_cond_broadcast(&h->ended);
        return;
    }
    vs_exec_after(h->config.exec, &h->job, pause_ns);
}

/* ---- start and stop ---- */

int heal_start(struct heal **ret, const struct heal_config *config)
{
    struct heal *h = calloc(1, sizeof(*h));
    int r;

    if (h == NULL || heal_queue_init(&h->queue) < 0) {
        free(h);
        return -ENOMEM;
    }
    r = vs_exec_start(&h->workers, "heal", HEAL_AT_ONCE);
    if (r < 0) {
        heal_queue_close(&h->queue);
        free(h);
        return r;
    }
    h->config = *config;
    if (h->config.repair_after_ns == 0)
        h->config.repair_after_ns = HEAL_AFTER_NS_DEFAULT;
    if (h->config.look_ns == 0)
        h->config.look_ns = HEAL_LOOK_NS;
    if (h->config.balance_bytes == 0)
        h->config.balance_bytes = BALANCE_BYTES_MIN;
    place_cache_init(&h->places);
    buf_pool_init(&h->mem, 0);
    h->fetch.stores = config->stores;
    h->fetch.meta = config->meta;
    h->fetch.exec = config->compute;
    h->fetch.places = &h->places;
    h->fetch.mem = &h->mem;
    h->env = (struct heal_env){ config->meta, config->stores, &h->fetch, &h->now, &h->missed };
    h->forms = (struct heal_forms){ .meta = config->meta,
                                    .clock = config->clock,
                                    .look_ns = HEAL_FORMS_LOOKS * h->config.look_ns };
    heal_count_init(&h->count, config->meta, config->stores, config->clock);
    heal_weak_start(&h->weak, config->meta, config->counts_tolerance ? &h->count : NULL);
    pthread_mutex_init(&h->lock, NULL);
    pthread_cond_init(&h->ended, NULL);
    h->is_running = true;
    *ret = h;
    vs_exec_run(config->exec, &h->job, heal_job);
    return 0;
}

void heal_get_report(struct heal *h, struct repair_report *ret)
{
    uint64_t corrupt = 0;

    for (unsigned i = 0; i < h->config.stores->count; i++) {
        struct store_health health;

        store_set_health(h->config.stores, i, &health);
        corrupt += health.corrupt_records;
    }
    VS_LOCK_SCOPE(&h->lock);
    *ret = h->report;
    ret->is_looking = ret->is_looking || corrupt != h->corrupt_taken;
}

void heal_stop(struct heal *h)
{
    if (h == NULL)
        return;
    pthread_mutex_lock(&h->lock);
    h->is_stopping = true;
    if (h->is_running && vs_exec_cancel_after(h->config.exec, &h->job) == 1)
        h->is_running = false;
    while (h->is_running)
        pthread_cond_wait(&h->ended, &h->lock);
    pthread_mutex_unlock(&h->lock);
    vs_exec_stop(h->workers);
    if (h->is_walking)
        chunk_walk_close(&h->walk);
    heal_weak_stop(&h->weak);
    heal_count_close(&h->count);
    heal_forms_close(&h->forms);
    chunk_fetch_env_close(&h->fetch);
    buf_pool_close(&h->mem);
    place_cache_close(&h->places);
    pthread_cond_destroy(&h->ended);
    pthread_mutex_destroy(&h->lock);
    heal_queue_close(&h->queue);
    free(h);
}
