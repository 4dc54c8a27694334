/* heal: finds the chunks that are not stored as they should be, and changes that in the background.
 *
 * The job does one step and submits itself again. A step looks at the stores, and then checks a
 * page of chunks or works on a batch of them. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/memory_size.h"
#include "meta/client/sums_read.h"
#include "meta/inventory/step.h"
#include "meta/inventory/store_domains.h"
#include "meta/repair/heal_impl.h"
#include <string.h>

/* These are multiples of the time between two looks at the stores. */
#define FORMS_LOOKS          5  /* between two looks at the changes of files */
#define STORE_LOOKS          15 /* between two writes of the position */
/* The audit checks so many pages of about 1,000 chunks per look: 24 million chunks in 7 hours. */
#define AUDIT_PAGES_PER_LOOK 2
#define FRESH_NS             VS_NS_PER_S /* longest wait for the stores to say what they hold */
#define DAY_NS               (86400 * VS_NS_PER_S)

/* ---- deciding what is checked ---- */

/* Find out whether the library is small. This reads at most `small_registers` ids. */
static int library_measure(struct heal *h)
{
    VS_AUTO_FREE struct vs_id *ids = calloc(META_LIST_MAX, sizeof(*ids));
    struct vs_id after = { { 0 } };
    uint32_t count = 0;
    int n = ids != NULL ? META_LIST_MAX : -ENOMEM;

    while (n == META_LIST_MAX && count <= h->config.small_registers) {
        n = meta_scan_ids(h->config.meta, META_SCAN_REGISTERS, &after, ids, META_LIST_MAX);
        count += n > 0 ? (uint32_t)n : 0;
        after = n > 0 ? ids[n - 1] : after;
    }
    if (n >= 0)
        h->is_small = count <= h->config.small_registers;
    return n < 0 ? n : 0;
}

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
    h->layout = heal_stores_layout(&h->now);
    h->is_due = h->has_more_failed = h->now.has_left_over = false;
    if (h->is_small) /* It does all that an audit does. */
        h->audit_day = today(h);
}

/* Say whether entry i holds fewer fragments than the registers name there, or cannot tell. Other
 * differences are uploads or garbage, or are found by the audit. So is what a bucket has lost. */
static bool may_lack_fragments(const struct heal *h, const struct chunk_sums *sums, unsigned i)
{
    const uint32_t node = h->now.at[i].node;
    struct store_health health;

    store_set_health(h->config.stores, i, &health);
    if (health.is_unlisted || health.state == STORE_DOWN)
        return false;
    return health.held.run == 0 || node > NODES_MAX ||
           health.held.sum.count < sums->node[node].named.count;
}

static bool has_weak_chunks(const struct heal *h, const struct chunk_sums *sums)
{
    const struct vs_redundancy usual = redundancy_usual(&h->ctx.domains);

    for (uint32_t i = 0; i < sums->set_count; i++) {
        const struct chunk_set_key *key = &sums->sets[i].key;
        struct place_value v = { .red = key->red };
        struct vs_form has, want;

        if (key->node_count == 0 || sums->sets[i].chunks == 0 || key->red.m >= usual.m)
            continue;
        for (unsigned f = 0; f < key->node_count; f++)
            v.frag[f].node = key->node[f];
        has = heal_plan_form(&v, &h->now.map);
        want = heal_forms_want(&h->forms, NULL, &has, &h->ctx.domains);
        if (heal_is_weak(&has.red, &usual, &want))
            return true;
    }
    return false;
}

/* Compare the stores that have returned with the sums of the metadata. At the start, also look for
 * weak chunks, which may have been stored while no repair was running. */
static bool may_have_damage(struct heal *h, bool is_first)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;

    if (node_set_is_empty(&h->now.returned))
        return false;
    /* Restored metadata may name as many fragments as a node has, but other ones. */
    if (collect_is_braked(&(struct collect_env){ .meta = h->config.meta }) != 0)
        return true;
    if (meta_sums_read(h->config.meta, is_first ? SUMS_WITH_SETS : 0, &sums) < 0 ||
        !sums->is_complete)
        return true;
    /* Fragments are stored before their register, so the stores must be asked second. */
    store_set_refresh(h->config.stores, FRESH_NS);
    for (unsigned i = 0; i < h->now.count; i++)
        if (node_set_has(&h->now.returned, i) && may_lack_fragments(h, sums, i))
            return true;
    return has_weak_chunks(h, sums);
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
    const bool is_first = !h->has_checked, is_resumed = is_first && h->pass.phase != HEAL_IDLE;
    const uint64_t layout = heal_stores_layout(&h->now);
    const bool has_returned = !node_set_is_empty(&h->now.returned);

    h->is_changed = false;
    h->has_checked = true;
    if (h->layout == 0 && is_every_store_up(h)) /* Without a stored state, the audit begins. */
        h->layout = layout;
    /* A pass that is continued explains the fragments that are missing. */
    if (h->is_small || layout != h->layout || (!is_resumed && may_have_damage(h, is_first))) {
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
    h->is_restored = true;
}

/* Begin the passes and the audit that are due. */
static void checks_begin(struct heal *h, int64_t now_ns)
{
    const bool is_pass_due = h->is_due && h->pass.phase == HEAL_IDLE;

    if ((!h->is_changed && !is_pass_due && h->audit_day == today(h)) || !h->is_restored ||
        h->now.count == 0 || heal_stores_unsettled(&h->now, now_ns) || library_measure(h) < 0)
        return;
    h->ctx.domains = store_domains(h->config.stores).known;
    if (h->is_changed)
        change_follow(h);
    if (h->is_due && h->pass.phase == HEAL_IDLE)
        pass_begin(h);
    if (h->audit_day == today(h))
        return;
    h->audit_day = today(h);
    if (!h->pass.is_auditing)
        heal_audit_begin(&h->pass);
    heal_files_begin(&h->files, HEAL_FILES_AUDIT);
}

/* Store the progress, at once if a walk has begun or ended. A small library needs no state. */
static void state_store(struct heal *h, int64_t now_ns)
{
    const struct heal_state *old = &h->stored;
    struct heal_state s = { .layout = h->layout, .audit_day = h->audit_day };
    const bool has_turned = (old->levels != 0) != (h->pass.phase == HEAL_SWEEP) ||
                            (old->files == HEAL_FILES_PASS && h->files.mode == HEAL_FILES_IDLE &&
                             !h->has_worked && !heal_files_is_looking(&h->files));

    if (h->is_changed || h->forms.is_stale ||
        (now_ns < h->store_at_ns && (!has_turned || h->is_small)))
        return;
    h->store_at_ns = now_ns + STORE_LOOKS * h->config.look_ns;
    for (unsigned i = 0; i < h->now.count; i++)
        if (h->now.at[i].state == HEAL_STORE_GONE)
            node_set_add(&s.gone, (h->now.at[i].node - 1) % NODES_MAX);
    heal_pass_save(&h->pass, &s);
    heal_files_save(&h->files, &s);
    s.pass_due = s.pass_due || h->is_due || h->failed.count > 0 || h->now.has_left_over ||
                 heal_weak_is_waiting(&h->weak);
    if (memcmp(&s, old, sizeof(s)) == 0 || (h->is_small && library_measure(h) < 0))
        return;
    if (h->is_small || heal_state_write(h->config.meta, h->config.clock, &s) == 0)
        h->stored = s;
}

/* ---- the job ---- */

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

static void report_update(struct heal *h)
{
    const bool is_surveying = h->pass.phase == HEAL_SURVEY;
    const uint64_t due = is_surveying ? 0 : h->ctx.queue[HEAL_REPAIR].count + h->pass.left;
    const bool has_more =
        h->is_due || h->pass.phase != HEAL_IDLE || heal_files_is_looking(&h->files);
    const int64_t now_ns = vs_now_ns(h->config.clock);
    struct repair_report *r = &h->report;
    uint64_t corrupt = 0;

    for (unsigned i = 0; i < h->now.count; i++)
        corrupt += h->now.at[i].corrupt_records;
    VS_LOCK_SCOPE(&h->lock);

    if (node_set_is_empty(&h->now.damaged))
        h->corrupt_taken = corrupt;
    r->is_known = true;
    r->is_looking = (h->is_changed && h->now.count > 0) || (due == 0 && has_more);
    r->is_auditing = h->pass.is_auditing || h->files.mode == HEAL_FILES_AUDIT;
    r->tolerates = h->count.result;
    r->is_counting = h->config.counts_tolerance && !h->count.result.is_known;
    r->due = due;
    r->recode_due = heal_files_due(&h->files, HEAL_RECODE);
    r->move_due = heal_files_due(&h->files, HEAL_BALANCE);
    r->gather_due = heal_files_due(&h->files, HEAL_GATHER);
    r->elsewhere = heal_files_elsewhere(&h->files);
    r->left_s = heal_estimate_seconds(&h->estimate, due, r->healed, now_ns);
    if (!is_surveying && due == 0)
        r->waiting = h->pass.waiting + (h->now.has_away ? h->pass.waiting_away : 0);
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
        if (heal_pass_step(&h->pass) < 0)
            return h->config.look_ns;
        if (was_surveying && h->pass.phase != HEAL_SURVEY && h->pass.total > 0)
            vs_info("%llu chunks are degraded or have to move -> repairing",
                    (unsigned long long)h->pass.total);
        return 0;
    }
    if (!was_surveying && h->ctx.queue[HEAL_REPAIR].count > 0)
        return heal_work_queued(h, HEAL_REPAIR);
    return -1;
}

static int64_t files_step(struct heal *h, int64_t now_ns)
{
    const bool may_audit = h->is_small || now_ns >= h->audit_at_ns[1];

    if (heal_files_is_ready(&h->files, may_audit)) {
        if (may_audit)
            h->audit_at_ns[1] = now_ns + h->config.look_ns / AUDIT_PAGES_PER_LOOK;
        return heal_files_step(&h->files, may_audit) < 0 ? h->config.look_ns : 0;
    }
    for (unsigned kind = HEAL_RECODE; kind < HEAL_KINDS; kind++)
        if (h->ctx.queue[kind].count > 0)
            return heal_work_queued(h, (enum heal_kind)kind);
    return -1;
}

static int64_t audit_step(struct heal *h, int64_t now_ns)
{
    if (!h->pass.is_auditing || now_ns < h->audit_at_ns[0])
        return -1;
    h->audit_at_ns[0] = now_ns + h->config.look_ns / AUDIT_PAGES_PER_LOOK;
    return heal_audit_step(&h->pass) < 0 ? h->config.look_ns : 0;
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
    if (!h->is_restored)
        state_restore(h);
    if (stores_look(h, now_ns)) {
        h->is_changed = true;
        heal_count_forget(&h->count);
        if (!h->has_checked)
            h->ctx.domains = store_domains(h->config.stores).known;
    }
    heal_work_retry(h, now_ns);
    checks_begin(h, now_ns);
    (void)heal_files_follow(&h->files); /* Without memory, the next step tries again. */
    if (h->is_restored && h->pass.phase != HEAL_SURVEY && heal_weak_take(&h->weak, &h->ctx))
        h->is_due = true;
    if (h->config.counts_tolerance)
        heal_count_step(&h->count);
    pause_ns = repairs_step(h);
    if (pause_ns < 0 && !h->is_changed)
        pause_ns = audit_step(h, now_ns);
    if (pause_ns < 0 && !h->is_changed)
        pause_ns = files_step(h, now_ns);
    if (pause_ns < 0)
        pause_ns = idle_step(h);
    if (h->forms.changed.len == 0 && !h->forms.has_new_rules)
        state_store(h, now_ns);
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
    if (c->small_registers == 0)
        c->small_registers = HEAL_SMALL_REGISTERS;
}

int heal_start(struct heal **ret, const struct heal_config *config)
{
    struct heal *h = calloc(1, sizeof(*h));

    if (h == NULL)
        return -ENOMEM;
    h->config = *config;
    config_complete(&h->config);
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
    h->ctx = (struct heal_context){ .env = &h->env,
                                    .forms = &h->forms,
                                    .queue_max = h->config.queue_max };
    h->pass.ctx = h->files.ctx = &h->ctx;
    h->files.balance_bytes = h->config.balance_bytes;
    h->batch.env = &h->env;
    h->batch.clock = config->clock;
    /* Each thread holds about three times the size of a chunk. */
    h->batch.threads = (unsigned)memory_scale(HEAL_THREADS_MAX, HEAL_RUN_THREADS_MIN);
    heal_count_init(&h->count, config->meta, config->stores);
    heal_weak_start(&h->weak, config->meta);
    pthread_mutex_init(&h->lock, NULL);
    pthread_cond_init(&h->ended, NULL);
    h->is_changed = h->is_running = true;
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
    h->batch.is_stopping = true;
    if (h->is_running && vs_exec_cancel_after(h->config.exec, &h->job) == 1)
        h->is_running = false;
    while (h->is_running)
        pthread_cond_wait(&h->ended, &h->lock);
    pthread_mutex_unlock(&h->lock);
    heal_batch_close(&h->batch);
    heal_files_close(&h->files);
    heal_weak_stop(&h->weak);
    heal_count_close(&h->count);
    heal_forms_close(&h->forms);
    chunk_fetch_env_close(&h->fetch);
    buf_pool_close(&h->mem);
    place_cache_close(&h->places);
    pthread_cond_destroy(&h->ended);
    pthread_mutex_destroy(&h->lock);
    for (unsigned kind = 0; kind < HEAL_KINDS; kind++)
        heal_queue_close(&h->ctx.queue[kind]);
    heal_queue_close(&h->failed);
    free(h);
}
