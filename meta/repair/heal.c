/* heal: finds the chunks that are not stored as they should be, and changes that in the background.
 *
 * Each call of the worker is one step, which looks at the nodes, and then checks a
 * page of chunks or works on a batch of them. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/memory_size.h"
#include "meta/client/sums_read.h"
#include "meta/fence/id_fence.h"
#include "meta/inventory/step.h"
#include "meta/inventory/store_domains.h"
#include "meta/repair/heal_impl.h"
#include "meta/repair/heal_segment.h"
#include <string.h>
#include <sys/param.h>

/* These are multiples of the time between two looks at the stores. */
#define FORMS_LOOKS          5  /* between two looks at the changes of files */
#define STORE_LOOKS          15 /* between two writes of the position */
/* The audit checks so many pages of about 1,000 chunks per look: 24 million chunks in 7 hours. */
#define AUDIT_PAGES_PER_LOOK 2
#define DAY_NS               (86400 * VS_NS_PER_S)

/* ---- deciding what is checked ---- */

static uint64_t today(const struct heal *h)
{
    return (uint64_t)(vs_real_ns(h->config.clock) / DAY_NS);
}

static void pass_begin(struct heal *h)
{
    heal_pass_begin(&h->pass);
    heal_weak_clear(&h->weak);
    heal_queue_close(&h->failed);
    /* Repairs change how full the stores are, so this pass waits for them. */
    heal_files_begin(&h->files, HEAL_FILES_PASS);
    node_set_clear(&h->now.returned);
    h->walk_ns = 0;
    h->layout = heal_stores_layout(&h->now);
    h->is_due = h->has_more_failed = h->now.has_left_over = false;
    h->audit_day = today(h); /* It does all that an audit does. */
}

static bool is_every_store_up(const struct heal *h)
{
    for (unsigned i = 0; i < h->now.count; i++)
        if (h->now.at[i].state != HEAL_STORE_UP &&
            (!store_set_is_removed(h->config.stores, i) || h->now.at[i].left > 0))
            return false;
    return true;
}

/* The stores have changed, or were seen for the first time. */
static void change_follow(struct heal *h)
{
    const bool is_resumed = !h->has_checked && h->pass.phase != HEAL_IDLE;
    const uint64_t layout = heal_stores_layout(&h->now);
    const bool has_returned = !node_set_is_empty(&h->now.returned);

    h->is_changed = false;
    h->has_checked = true;
    if (h->layout == 0 && is_every_store_up(h)) /* Without a stored state, the audit begins. */
        h->layout = layout;
    if (layout != h->layout) {
        pass_begin(h);
        return;
    }
    if (is_resumed)
        vs_info("continuing the repair of %llu chunks, of which about %llu are left",
                (unsigned long long)h->pass.total, (unsigned long long)h->pass.left);
    h->is_due = h->is_due || h->now.has_left_over || (has_returned && h->pass.is_blocked);
    if (has_returned && h->files.is_blocked && !h->now.has_away)
        heal_files_begin(&h->files, HEAL_FILES_AUDIT);
    heal_files_retry(&h->files);
    node_set_clear(&h->now.returned);
}

static void state_restore(struct heal *h)
{
    struct heal_state s;

    if (!h->forms.is_known || heal_state_read(h->config.meta, &s) < 0)
        return;
    h->now.was_gone = s.gone;
    h->stored = s;
    h->layout = s.layout;
    h->audit_day = s.audit_day;
    h->is_due = h->is_due || s.pass_due != 0;
    heal_pass_restore(&h->pass, &s);
    heal_files_restore(&h->files, &s);
    h->keeps_state = s.layout != 0;
    h->is_restored = true;
}

/* Begin the passes and the audit that are due. */
static void checks_begin(struct heal *h, int64_t now_ns)
{
    const bool is_pass_due = h->is_due && h->pass.phase == HEAL_IDLE;

    if ((!h->is_changed && !is_pass_due && h->audit_day == today(h)) || !h->is_restored ||
        h->now.count == 0 || heal_stores_unsettled(&h->now, now_ns))
        return;
    h->ctx.domains = store_domains(h->config.stores).known;
    if (h->is_changed)
        change_follow(h);
    if (h->is_due && h->pass.phase == HEAL_IDLE)
        pass_begin(h);
    if (h->audit_day == today(h))
        return;
    h->audit_day = today(h);
    h->walk_ns = 0;
    if (!h->pass.is_auditing)
        heal_audit_begin(&h->pass);
    heal_files_begin(&h->files, HEAL_FILES_AUDIT);
}

/* Store the progress, at once if a walk has begun or ended. */
static void state_store(struct heal *h, int64_t now_ns)
{
    const struct heal_state *old = &h->stored;
    struct heal_state s = { .layout = h->layout, .audit_day = h->audit_day };
    const bool has_turned = (old->levels != 0) != (h->pass.phase == HEAL_SWEEP) ||
                            (old->files == HEAL_FILES_PASS && h->files.mode == HEAL_FILES_IDLE &&
                             !h->has_worked && !heal_files_is_looking(&h->files));

    if (!h->keeps_state || h->is_changed || h->forms.is_stale ||
        (now_ns < h->store_at_ns && !has_turned))
        return;
    h->store_at_ns = now_ns + STORE_LOOKS * h->config.look_ns;
    for (unsigned i = 0; i < h->now.count; i++)
        if (h->now.at[i].state == HEAL_STORE_GONE)
            node_set_add(&s.gone, (h->now.at[i].node - 1) % NODES_MAX);
    heal_pass_save(&h->pass, &s);
    heal_files_save(&h->files, &s);
    s.pass_due = s.pass_due || h->is_due || h->failed.count > 0 || h->now.has_left_over ||
                 heal_weak_is_waiting(&h->weak);
    if (memcmp(&s, old, sizeof(s)) != 0 &&
        heal_state_write(h->config.meta, h->config.clock, &s) == 0)
        h->stored = s;
}

/* ---- the worker ---- */

static void work_log(struct heal *h)
{
    const struct repair_report *r = &h->report; /* Only this thread writes it. */

    h->has_worked = false;
    vs_info("since the start %llu chunks were repaired, %llu converted to another scheme, %llu "
            "rebalanced, and %llu moved to the disks of their file; %llu wait for a spare node",
            (unsigned long long)r->healed, (unsigned long long)r->recoded,
            (unsigned long long)r->moved, (unsigned long long)r->gathered,
            (unsigned long long)h->pass.waiting);
}

static bool stores_look(struct heal *h, int64_t now_ns)
{
    const struct heal_config *c = &h->config;

    node_set_clear(&h->now.expected_back);
    for (unsigned i = 0; c->is_expected_back != NULL && i < c->stores->count; i++)
        if (c->is_expected_back(c->arg, c->stores->entries[i].name))
            node_set_add(&h->now.expected_back, i);
    if (!heal_stores_look(&h->now, c->stores, c->repair_after_ns, now_ns))
        return false;
    h->is_changed = true;
    h->forecast_at_ns = 0;
    heal_count_forget(&h->count);
    if (!h->has_checked)
        h->ctx.domains = store_domains(c->stores).known;
    return true;
}

/* The hold is part of the layout, so its release begins a pass, even across a restart. If it cannot
 * be read, the plans may be outdated, but each deletion checks it again. */
static void deletion_hold_update(struct heal *h)
{
    const int held = collect_is_braked(&(struct collect_env){ .meta = h->config.meta });

    if (held >= 0)
        h->now.hold_cause = (uint8_t)held;
    if (held < 0 || (held > 0) == h->now.has_deletion_hold)
        return;
    h->now.has_deletion_hold = held > 0;
    h->is_changed = true;
}

/* Repairs that the fence has refused are planned again when it opens. */
static void fence_update(struct heal *h)
{
    const enum repair_fence fence = id_fence_of_repair(h->config.fence);

    if (fence == REPAIR_FENCE_NONE && h->fence != REPAIR_FENCE_NONE && h->failed.count > 0)
        h->is_changed = true;
    h->fence = fence;
}

static bool has_repair_work(const struct heal *h)
{
    return !h->is_restored || h->is_changed || h->is_due || h->pass.phase != HEAL_IDLE ||
           h->ctx.queue[HEAL_REPAIR].count + h->failed.count > 0 ||
           !node_set_is_empty(&h->now.damaged);
}

static bool has_draining_node(const struct heal *h)
{
    for (unsigned i = 0; i < h->now.count; i++)
        if (h->now.at[i].state == HEAL_STORE_LEAVING)
            return true;
    return false;
}

static bool has_fragments_to_drain(const struct heal *h)
{
    for (unsigned i = 0; i < h->now.count; i++)
        if (h->now.at[i].left > 0)
            return true;
    return false;
}

/* Return whether the registers are known to name no fragment on a draining node. */
static bool are_chunks_drained(const struct heal *h)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;

    if (meta_sums_read(h->config.meta, 0, &sums) < 0 || !sums->is_complete)
        return false;
    for (unsigned i = 0; i < h->now.count; i++) {
        const struct heal_store_now *n = &h->now.at[i];

        if (n->state != HEAL_STORE_LEAVING)
            continue;
        if (n->node > NODES_MAX || sums->node[n->node].named.count > 0)
            return false;
    }
    return true;
}

/* Segment copies that have waited for the chunks need a pass when the last one has left. */
static void drain_update(struct heal *h)
{
    const bool may_copies_wait = has_fragments_to_drain(h) && heal_segment_leaves_last(&h->now);
    const bool were_drained = h->now.are_chunks_drained;

    h->now.are_chunks_drained = may_copies_wait && are_chunks_drained(h);
    if (h->now.are_chunks_drained && !were_drained)
        h->is_due = true;
}

static void count_check(struct heal *h)
{
    const uint64_t waiting = h->forecast.planned + MAX(h->forecast.blocked, h->pass.waiting);

    if (has_repair_work(h)) {
        if (h->config.counts_tolerance)
            heal_count_update(&h->count);
        return;
    }
    /* A node that has gone down during the count explains the damage. */
    if (heal_count_finds_damage(&h->count, waiting, h->report.healed) &&
        !stores_look(h, vs_now_ns(h->config.clock))) {
        heal_count_accept(&h->count, h->report.healed);
        h->is_due = true;
    }
    if (!has_draining_node(h)) /* Waiting chunks may have been deleted since the survey. */
        h->pass.waiting = MIN(h->pass.waiting, h->count.degraded);
}

/* Account for a step of a walk that began at `began_ns`. */
static void walk_note(struct heal *h, int64_t began_ns)
{
    h->walk_ns += vs_now_ns(h->config.clock) - began_ns;
    h->keeps_state = h->keeps_state || !heal_is_in_slice(h) || h->pass.total > 0;
}

/* Say whether the audit of registers (0) or of files (1) may check a page now. */
static bool audit_may_step(const struct heal *h, unsigned which, int64_t now_ns)
{
    return now_ns >= h->first_audit_ns && (heal_is_in_slice(h) || now_ns >= h->audit_at_ns[which]);
}

/* Each function from here on returns the pause before the next step, or -1 if it has no work. */

static int64_t repairs_step(struct heal *h)
{
    const bool was_surveying = h->pass.phase == HEAL_SURVEY;

    if (heal_work_reported(h))
        return 0;
    if (!was_surveying && !h->is_changed && !node_set_is_empty(&h->now.damaged)) {
        heal_work_damaged(h);
        return 0;
    }
    if (!h->is_changed && heal_pass_is_ready(&h->pass)) {
        const int64_t began_ns = vs_now_ns(h->config.clock), pause_ns = heal_pass_step(&h->pass);

        if (pause_ns < 0)
            return h->config.look_ns;
        walk_note(h, began_ns);
        if (was_surveying && h->pass.phase != HEAL_SURVEY && h->pass.total > 0)
            vs_info("%llu chunks are degraded or have to move -> repairing",
                    (unsigned long long)h->pass.total);
        return pause_ns;
    }
    if (!was_surveying && h->ctx.queue[HEAL_REPAIR].count > 0)
        return heal_work_queued(h, HEAL_REPAIR);
    return -1;
}

static int64_t files_step(struct heal *h, int64_t now_ns)
{
    const bool may_audit = audit_may_step(h, 1, now_ns);

    if (heal_files_is_ready(&h->files, may_audit)) {
        const bool is_walking = h->files.mode != HEAL_FILES_IDLE;
        const int64_t began_ns = vs_now_ns(h->config.clock);

        if (may_audit)
            h->audit_at_ns[1] = now_ns + h->config.look_ns / AUDIT_PAGES_PER_LOOK;
        if (heal_files_step(&h->files, may_audit) < 0)
            return h->config.look_ns;
        if (is_walking)
            walk_note(h, began_ns);
        return 0;
    }
    for (unsigned kind = HEAL_RECODE; kind < HEAL_KINDS; kind++)
        if (h->ctx.queue[kind].count > 0)
            return heal_work_queued(h, (enum heal_kind)kind);
    return -1;
}

static int64_t audit_step(struct heal *h, int64_t now_ns)
{
    const int64_t began_ns = vs_now_ns(h->config.clock);

    if (!h->pass.is_auditing || h->pass.phase != HEAL_IDLE || !audit_may_step(h, 0, now_ns))
        return -1;
    h->audit_at_ns[0] = now_ns + h->config.look_ns / AUDIT_PAGES_PER_LOOK;
    if (heal_audit_step(&h->pass) < 0)
        return h->config.look_ns;
    walk_note(h, began_ns);
    return 0;
}

static int64_t idle_step(struct heal *h)
{
    if (h->has_recoded && h->files.mode == HEAL_FILES_IDLE) {
        /* Another scheme may have freed the space or the node that other chunks wait for. */
        h->has_recoded = false;
        h->is_due = h->is_due || h->pass.waiting > 0;
        heal_files_retry(&h->files);
        return 0;
    }
    if (h->has_worked)
        work_log(h);
    if (h->retry_at_ns == 0 && !h->is_due)
        h->retry_ns = 0;
    return h->pass.is_auditing || h->files.mode == HEAL_FILES_AUDIT
               ? h->config.look_ns / AUDIT_PAGES_PER_LOOK
               : h->config.look_ns;
}

/* Do one step. Returns the pause before the next one. */
static int64_t heal_step(struct heal *h)
{
    const int64_t now_ns = vs_now_ns(h->config.clock);
    int64_t pause_ns;

    heal_forms_look(&h->forms);
    deletion_hold_update(h);
    fence_update(h);
    if (!h->is_restored)
        state_restore(h);
    (void)stores_look(h, now_ns);
    drain_update(h);
    heal_labels_update(h, now_ns);
    heal_work_retry(h, now_ns);
    checks_begin(h, now_ns);
    heal_report_forecast(h, now_ns);
    (void)heal_files_follow(&h->files); /* Without memory, the next step tries again. */
    if (h->is_restored && h->pass.phase != HEAL_SURVEY && heal_weak_take(&h->weak, &h->ctx))
        h->is_due = true;
    if (!has_repair_work(h))
        heal_evacuate(h, now_ns);
    count_check(h);
    checks_begin(h, now_ns); /* for what was just found */
    pause_ns = repairs_step(h);
    if (pause_ns < 0 && !h->is_changed)
        pause_ns = audit_step(h, now_ns);
    if (pause_ns < 0 && !h->is_changed)
        pause_ns = files_step(h, now_ns);
    if (pause_ns < 0)
        pause_ns = idle_step(h);
    if (h->forms.changed.len == 0 && !h->forms.has_new_rules)
        state_store(h, now_ns);
    heal_report_update(h);
    return pause_ns;
}

static void heal_run(struct vs_worker *w)
{
    struct heal *h = vs_container_of(w, struct heal, worker);

    w->pause_ns = heal_step(h);
    w->has_work_left = h->report.is_looking || h->pass.phase != HEAL_IDLE;
    for (unsigned kind = 0; kind < HEAL_KINDS; kind++)
        w->has_work_left |= h->ctx.queue[kind].count > 0;
}

/* ---- start and stop ---- */

static void config_complete(struct heal_config *c)
{
    if (c->repair_after_ns == 0)
        c->repair_after_ns = HEAL_AFTER_NS_DEFAULT;
    if (c->look_ns == 0)
        c->look_ns = HEAL_LOOK_NS;
    if (c->balance_bytes == 0)
        c->balance_bytes = BALANCE_BYTES_MIN;
    if (c->queue_max == 0)
        c->queue_max = (uint32_t)memory_scale(HEAL_QUEUE_MAX, HEAL_QUEUE_MAX / 8);
    if (c->slice_ns == 0)
        c->slice_ns = WALK_SLICE_NS;
}

int heal_start(struct heal **ret, const struct heal_config *config)
{
    const struct census_keeper_config own = { .meta = config->meta,
                                              .stores = config->stores,
                                              .is_leader = config->counts_tolerance,
                                              .describe_lost = config->counts_tolerance
                                                                   ? heal_count_describe_lost
                                                                   : NULL,
                                              .arg = config->meta,
                                              .slice_ns = config->slice_ns };
    struct census_keeper *census = config->census;
    struct heal *h = calloc(1, sizeof(*h));

    if (h == NULL || (census == NULL && census_keeper_new(&census, &own) < 0)) {
        free(h);
        return -ENOMEM;
    }
    h->config = *config;
    config_complete(&h->config);
    if (config->audit_delay_ns > 0)
        h->first_audit_ns = vs_now_ns(h->config.clock) + config->audit_delay_ns;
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
                                    .look_ns = FORMS_LOOKS * h->config.look_ns };
    h->ctx = (struct heal_context){
        .env = &h->env, .forms = &h->forms, .census = census, .queue_max = h->config.queue_max
    };
    h->pass.ctx = h->files.ctx = &h->ctx;
    h->files.balance_bytes = h->config.balance_bytes;
    h->batch.env = &h->env;
    h->batch.clock = config->clock;
    /* Each thread holds about three times the size of a chunk. */
    h->batch.threads = (unsigned)memory_scale(HEAL_THREADS_MAX, HEAL_RUN_THREADS_MIN);
    h->count = (struct heal_count){ .keeper = census, .stores = config->stores };
    heal_weak_start(&h->weak, config->meta);
    pthread_mutex_init(&h->lock, NULL);
    h->is_changed = true;
    *ret = h;
    vs_worker_start(&h->worker, "vs-repair", 0, 0, heal_run);
    return 0;
}

void heal_stop(struct heal *h)
{
    if (h == NULL)
        return;
    h->batch.is_stopping = true;
    if (h->config.census == NULL)
        census_keeper_stop(h->ctx.census);
    vs_worker_stop(&h->worker);
    heal_pass_close(&h->pass);
    if (h->config.census == NULL)
        census_keeper_free(h->ctx.census);
    heal_batch_close(&h->batch);
    heal_files_close(&h->files);
    heal_weak_stop(&h->weak);
    heal_forms_close(&h->forms);
    chunk_fetch_env_close(&h->fetch);
    buf_pool_close(&h->mem);
    place_cache_close(&h->places);
    pthread_mutex_destroy(&h->lock);
    for (unsigned kind = 0; kind < HEAL_KINDS; kind++)
        heal_queue_close(&h->ctx.queue[kind]);
    heal_queue_close(&h->failed);
    free(h);
}
