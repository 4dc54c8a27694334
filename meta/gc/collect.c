/* collect: the garbage collector for chunks, segments and fragments.
 *
 * A single job handles one page of work and submits itself again while there is more: first
 * released ids, then audits. Failure: a failed pass ends, and the next collect_wake() begins
 * another one; the journal keeps a released id until its register is a TOMB. */
#include "meta/gc/collect.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "meta/gc/audit.h"
#include "meta/gc/log_gate.h"
#include "meta/gc/whole_segment.h"
#include "meta/inventory/chunk_walk.h"
#include "meta/inventory/step.h"
#include "meta/model/tail_record.h"
#include "meta/names/read_section.h"
#include "meta/report/hold_advice.h"
#include <stdio.h>
#include <string.h>

#define DRAIN_RETRY_NS     (10 * VS_NS_PER_MS)
/* pause between two pages of an audit, for the requests of users */
#define AUDIT_PAUSE_NS     VS_NS_PER_MS
#define AUDIT_PAUSE_MAX_NS (100 * VS_NS_PER_MS) /* Deletes and a stop wait for the pause. */
/* limit of a single wait for readers, so that a stop is noticed in time */
#define READERS_NS         VS_NS_PER_S
#define FIRST_SLOT         1 /* Every snapshot of this metadata has it. */

enum collect_pass {
    PASS_NONE,
    PASS_RELEASED, /* removes single ids */
    PASS_WHOLE,    /* removes segments together with the chunks that they name */
};

struct collect {
    struct collect_env env;
    struct shared_node_set missed;
    const struct crypt_key *key;
    struct vs_exec *exec;
    struct vs_job job;

    pthread_mutex_t lock;
    pthread_cond_t idle;
    /* `lock` guards the fields from here on. */
    bool is_woken, is_running, is_stopping;
    int pass_err; /* error of the last pass, or 0 */
    /* ids that the last pass could not remove, because their registers could not be read */
    uint64_t pass_left;
    struct node_set audits; /* entries of the store set whose audit is waiting */
    /* entries whose audit was requested, and none has succeeded since */
    struct node_set unaudited;
    struct node_set forced; /* entries on which a user has allowed all removals */
    /* entries whose forced audit has kept earlier snapshots, and is repeated after a new one */
    struct node_set postponed;
    enum collect_pass pass; /* only the job changes it */
    uint64_t pass_number;   /* of the last pass that has begun */
    uint64_t logged_slot;   /* see collect_set_logged() */
    bool has_need[COLLECT_NEEDS];
    bool awaits_log;  /* the pass pauses until `logged_slot` rises, or space is needed */
    bool is_auditing; /* only the job changes it */

    /* Only the job uses the fields from here on. */
    struct vs_id after; /* last id that the pass has handled */
    /* The next ids. They are kept while they wait, so that later changes cannot delay them. */
    struct vs_id page[COLLECT_PAGE];
    int page_count;
    uint64_t page_slot; /* they were released at or before this slot */
    unsigned auditing;  /* entry of the store set that is being audited */
    struct collect_audit audit;
    int64_t audit_work_ns;
};

static int change(struct collect *c, struct ns_entry *e)
{
    return meta_change(c->env.meta, &vs_clock_system, e, NULL);
}

/* ---- released ids ---- */

static int collect_forget(struct collect *c, const struct vs_id *ids, uint32_t n, const bool *gone)
{
    struct vs_id collected[COLLECT_PAGE];
    struct ns_entry e = { .kind = NS_E_COLLECTED, .collected = collected };

    for (uint32_t i = 0; i < n; i++)
        if (gone[i])
            collected[e.collected_count++] = ids[i];
    return e.collected_count == 0 ? 0 : change(c, &e);
}

/* Read the next page of released ids, and return their number. */
static int page_read(struct collect *c, enum collect_pass pass)
{
    const enum meta_scan scan = pass == PASS_WHOLE ? META_SCAN_RELEASED_WHOLE : META_SCAN_RELEASED;
    struct meta_req stats = { .op = META_STATS };
    const int n = meta_scan_ids(c->env.meta, scan, &c->after, c->page, COLLECT_PAGE);

    if (n <= 0)
        return n;
    if (meta_call(c->env.meta, &stats) < 0)
        return stats.status;
    c->page_count = n;
    c->page_slot = stats.stats.applied_slot;
    return n;
}

/* Say whether data that was released at `slot` may go. The caller holds c->lock. */
static bool log_allows(const struct collect *c, uint64_t slot)
{
    return c->logged_slot >= slot || c->has_need[COLLECT_FOR_LOG] ||
           c->has_need[COLLECT_FOR_UPLOADS];
}

/* 1: the page may be deleted; 0: the pass pauses for the log. */
static int page_check_log(struct collect *c)
{
    uint64_t known, logged;
    int r = 0;

    pthread_mutex_lock(&c->lock);
    known = logged = c->logged_slot;
    pthread_mutex_unlock(&c->lock);
    if (known != 0)
        r = log_gate_advance(c->env.meta, c->page_slot, &logged);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&c->lock);
    const bool has_progress = c->logged_slot != known; /* Then the check is repeated at once. */

    if (logged > c->logged_slot)
        c->logged_slot = logged;
    c->awaits_log = !log_allows(c, c->page_slot) && !has_progress;
    return log_allows(c, c->page_slot);
}

/* Handle one page of released ids. 1: there are more; 0: the pass is complete. */
static int collect_page(struct collect *c, enum collect_pass pass)
{
    const struct vs_id *ids = c->page;
    bool gone[COLLECT_PAGE] = { false };
    const int n = c->page_count > 0 ? c->page_count : page_read(c, pass);
    int r;

    if (n <= 0)
        return n;
    r = page_check_log(c);
    if (r < 0)
        return r;
    if (r == 0 || read_section_wait(READERS_NS) < 0)
        return 1; /* The next call has the same page. */
    VS_ASSERT(c->page_count == n && c->page_slot != 0);
    r = 0;
    c->page_count = 0;
    c->after = ids[n - 1];
    if (pass == PASS_RELEASED)
        r = collect_remove(&c->env, ids, (uint32_t)n, gone);
    for (int i = 0; pass == PASS_WHOLE && r == 0 && i < n; i++)
        r = collect_whole(&c->env, &ids[i], &gone[i]);
    if (r == 0)
        r = collect_forget(c, ids, (uint32_t)n, gone);
    VS_LOCK_SCOPE(&c->lock);
    for (int i = 0; i < n; i++)
        c->pass_left += !gone[i];
    return r < 0 ? r : n == COLLECT_PAGE;
}

/* ---- the job ---- */

static void collect_set_pass(struct collect *c, enum collect_pass pass, int err)
{
    VS_LOCK_SCOPE(&c->lock);

    if (pass == PASS_RELEASED) {
        c->is_woken = false; /* Ids that are released from now on need a new pass. */
        c->pass_left = 0;
        c->pass_number++;
    }
    c->pass = pass;
    c->pass_err = err;
    c->page_count = 0;
    memset(&c->after, 0, sizeof(c->after));
}

/* End the work until collect_wake() is called again. */
static void collect_wait_for_wake(struct collect *c)
{
    VS_LOCK_SCOPE(&c->lock);

    c->is_woken = false;
}

static void collect_released_step(struct collect *c)
{
    int r;

    /* A hold may have begun while a page was waiting. */
    if (c->pass == PASS_NONE || c->page_count > 0) {
        r = collect_is_braked(&c->env);
        if (r != 0) {
            collect_set_pass(c, PASS_NONE, r > 0 ? -EBUSY : r);
            collect_wait_for_wake(c);
            return;
        }
    }
    if (c->pass == PASS_NONE)
        collect_set_pass(c, PASS_RELEASED, 0);
    r = collect_page(c, c->pass);
    if (r > 0)
        return;
    if (r < 0 && r != -EBUSY) /* A deletion hold has begun during the pass. */
        vs_warn("garbage collection: %s -> retried after the next deletion", vs_err_text(r));
    collect_set_pass(c, r == 0 && c->pass == PASS_RELEASED ? PASS_WHOLE : PASS_NONE, r);
}

/* The audit would remove too many fragments: stop all removals until a user allows them. */
static void collect_audit_brake(struct collect *c)
{
    char why[NS_BRAKE_BYTES_MAX + 1];
    int r;

    snprintf(why, sizeof(why), "more than %u fragments on node %s are not known to the metadata",
             c->audit.doomed_max, c->audit.name);
    r = collect_brake(&c->env, why);
    vs_warn("%s -> deletion hold, nothing is removed%s%s; " HOLD_ADVICE, why,
            r < 0 ? ", and that could not be recorded: " : "", r < 0 ? vs_err_text(r) : "");
}

/* The caller holds c->lock. */
static bool has_snapshot(const struct collect *c)
{
    return c->logged_slot >= FIRST_SLOT;
}

/* The caller holds c->lock. */
static void postponed_resume(struct collect *c)
{
    if (!has_snapshot(c))
        return;
    node_set_add_all(&c->forced, &c->postponed);
    node_set_add_all(&c->audits, &c->postponed);
    node_set_add_all(&c->unaudited, &c->postponed);
    c->postponed = (struct node_set){ 0 };
}

/* An audit has ended with the error `r`, or 0. */
static void collect_audit_end(struct collect *c, int r)
{
    bool well = r == 0 && c->audit.is_removing && c->audit.needed == 0;

    if (r < 0 && r != -VS_EDOWN && r != -EBUSY)
        vs_warn("node %s: its fragments could not be checked: %s -> checked again at the next "
                "start",
                c->audit.name, vs_err_text(r));
    if (c->audit.is_above_limit)
        collect_audit_brake(c);
    collect_audit_close(&c->audit);
    VS_LOCK_SCOPE(&c->lock);
    c->is_auditing = false;
    node_set_remove(&c->forced, c->auditing);
    if (well)
        node_set_remove(&c->unaudited, c->auditing);
    if (c->audit.keeps_metadata && r == 0)
        node_set_add(&c->postponed, c->auditing);
    postponed_resume(c); /* The snapshot may have been written during the audit. */
}

static void collect_audit_next(struct collect *c)
{
    unsigned i;
    bool forced, keeps_metadata;
    int r;

    if (!c->is_auditing) {
        pthread_mutex_lock(&c->lock);
        i = node_set_first(&c->audits);
        node_set_remove(&c->audits, i);
        forced = node_set_has(&c->forced, i) && log_allows(c, FIRST_SLOT);
        keeps_metadata = forced && !has_snapshot(c);
        c->is_auditing = true;
        pthread_mutex_unlock(&c->lock);
        c->auditing = i;
        c->audit = (struct collect_audit){ .is_removing = false }; /* in case it never begins */
        r = collect_is_braked(&c->env);
        if (r == 0)
            r = collect_audit_begin(&c->audit, &c->env, i, forced);
        c->audit.keeps_metadata = keeps_metadata && r == 0;
        c->audit.key = c->key;
        if (r != 0)
            collect_audit_end(c, r < 0 ? r : 0);
        return;
    }
    r = collect_audit_step(&c->audit, &c->env);
    if (r <= 0)
        collect_audit_end(c, r);
}

/* The caller holds c->lock. */
static bool collect_has_pass(const struct collect *c)
{
    return !c->awaits_log && (c->is_woken || c->pass != PASS_NONE);
}

/* The caller holds c->lock. */
static bool may_begin_audit(const struct collect *c)
{
    const bool awaits_snapshot = !node_set_is_empty(&c->forced) && !log_allows(c, FIRST_SLOT);

    return !node_set_is_empty(&c->audits) && !awaits_snapshot;
}

/* Say whether the job has work. The caller holds c->lock. */
static bool collect_has_work(const struct collect *c)
{
    return !c->is_stopping && (collect_has_pass(c) || c->is_auditing || may_begin_audit(c));
}

/* After its first slice, an audit works only a quarter of the time. */
static int64_t audit_pause_ns(struct collect *c, int64_t step_ns)
{
    int64_t ns;

    c->audit_work_ns = c->is_auditing ? c->audit_work_ns + step_ns : 0;
    ns = AUDIT_PAUSE_NS + (c->audit_work_ns > WALK_SLICE_NS ? 3 * step_ns : 0);
    return ns < AUDIT_PAUSE_MAX_NS ? ns : AUDIT_PAUSE_MAX_NS;
}

static void collect_job(struct vs_job *job)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct collect *c = vs_container_of(job, struct collect, job);
    bool released, work;

    pthread_mutex_lock(&c->lock);
    work = collect_has_work(c);
    released = collect_has_pass(c);
    pthread_mutex_unlock(&c->lock);
    if (work && released)
        collect_released_step(c);
    else if (work)
        collect_audit_next(c);
    pthread_mutex_lock(&c->lock);
    if (!collect_has_work(c))
        c->is_running = false;
    else if (released)
        vs_exec_submit(c->exec, &c->job);
    else
        vs_exec_after(c->exec, &c->job, audit_pause_ns(c, vs_now_ns(&vs_clock_system) - began_ns));
    pthread_cond_broadcast(&c->idle);
    pthread_mutex_unlock(&c->lock);
}

/* Submit the job if it has work. The caller holds c->lock. */
static void collect_schedule(struct collect *c)
{
    if (c->is_running || !collect_has_work(c))
        return;
    c->is_running = true;
    vs_exec_submit(c->exec, &c->job);
}

/* ---- start, stop and requests ---- */

int collect_start(struct collect **ret, struct meta_client *meta, struct store_set *stores,
                  const struct crypt_key *key, struct vs_exec *exec)
{
    struct collect *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return -ENOMEM;
    c->env = (struct collect_env){ meta, stores, &c->missed };
    c->key = key;
    c->exec = exec;
    c->job.fn = collect_job;
    pthread_mutex_init(&c->lock, NULL);
    vs_cond_init(&c->idle);
    *ret = c;
    return 0;
}

uint64_t collect_wake(struct collect *c)
{
    VS_LOCK_SCOPE(&c->lock);

    c->is_woken = true;
    collect_schedule(c);
    return c->pass_number + 1;
}

bool collect_has_ended(struct collect *c, uint64_t pass_number)
{
    VS_LOCK_SCOPE(&c->lock);
    const bool is_idle = c->pass == PASS_NONE && !c->is_woken;

    VS_ASSERT(pass_number <= c->pass_number + 1);
    return is_idle || c->pass_number > pass_number;
}

void collect_set_logged(struct collect *c, uint64_t slot)
{
    VS_LOCK_SCOPE(&c->lock);

    if (slot <= c->logged_slot)
        return;
    c->logged_slot = slot;
    c->awaits_log = false;
    postponed_resume(c);
    collect_schedule(c);
}

void collect_set_need(struct collect *c, enum collect_need need, bool is_set)
{
    VS_LOCK_SCOPE(&c->lock);

    c->has_need[need] = is_set;
    c->awaits_log = c->awaits_log && !is_set;
    collect_schedule(c);
}

void collect_audit(struct collect *c, unsigned i)
{
    VS_LOCK_SCOPE(&c->lock);

    VS_ASSERT(i < STORE_SET_MAX);
    node_set_add(&c->audits, i);
    node_set_add(&c->unaudited, i);
    /* Failures that happen later add it again. */
    shared_node_set_remove(&c->missed, i);
    collect_schedule(c);
}

int collect_allow_removals(struct collect *c)
{
    int r = collect_brake(&c->env, "");

    if (r < 0)
        return r;
    {
        VS_LOCK_SCOPE(&c->lock);
        for (unsigned i = 0; i < c->env.stores->count; i++)
            node_set_add(&c->forced, i);
    }
    for (unsigned i = 0; i < c->env.stores->count; i++)
        collect_audit(c, i);
    collect_wake(c);
    return 0;
}

bool collect_has_allowed_removals(struct collect *c)
{
    VS_LOCK_SCOPE(&c->lock);

    return !node_set_is_empty(&c->forced) || !node_set_is_empty(&c->postponed);
}

bool collect_is_auditing(struct collect *c)
{
    VS_LOCK_SCOPE(&c->lock);

    return c->is_auditing || may_begin_audit(c);
}

int collect_count_doomed(struct collect *c, unsigned i, uint64_t *ret_seen, uint64_t *ret_doomed)
{
    struct collect_audit a;
    int r = collect_audit_begin(&a, &c->env, i, true);

    if (r < 0)
        return r;
    a.is_dry_run = true;
    while ((r = collect_audit_step(&a, &c->env)) > 0)
        ;
    *ret_seen = a.seen;
    *ret_doomed = a.doomed_count;
    collect_audit_close(&a);
    return r;
}

struct node_set collect_unaudited(struct collect *c)
{
    VS_LOCK_SCOPE(&c->lock);
    struct node_set ret = shared_node_set_load(&c->missed);

    node_set_add_all(&ret, &c->unaudited);
    return ret;
}

/* Delete all orphaned inodes. Call this only while no mount has a file open. */
static int collect_orphans(struct collect *c)
{
    uint64_t items[COLLECT_PAGE];
    uint64_t after = 0;
    int n;

    do {
        n = meta_scan_u64(c->env.meta, META_SCAN_ORPHANS, after, items, COLLECT_PAGE);
        for (int i = 0; i < n; i++) {
            struct ns_entry e = { .kind = NS_E_FORGET, .ino = items[i] };
            int r = change(c, &e);

            if (r < 0 && r != -ENOENT)
                return r;
            after = items[i];
        }
    } while (n == COLLECT_PAGE);
    return n < 0 ? n : 0;
}

/* Abort the sessions of one mount, or for 0 all sessions. Those that keep journal entries on the
 * stores stay; the next copy of the metadata ends them. */
int collect_sessions_of(struct collect *c, uint64_t mount)
{
    struct vs_id pairs[COLLECT_PAGE], after = meta_pair(0, 0);
    int n;

    do {
        n = meta_scan_ids(c->env.meta, META_SCAN_SESSION_MOUNTS, &after, pairs, COLLECT_PAGE);
        for (int i = 0; i < n; i++) {
            struct ns_entry e = { .kind = NS_E_SESSION_ABORT };
            uint64_t whose;
            int r = 0;

            after = pairs[i];
            meta_pair_get(&pairs[i], &e.session, &whose);
            if (mount != 0 ? whose == mount : (whose & NS_MOUNT_TAIL) == 0)
                r = change(c, &e);
            if (r < 0 && r != -ESTALE)
                return r;
        }
    } while (n == COLLECT_PAGE);
    return n < 0 ? n : 0;
}

int collect_abort_old_sessions(struct collect *c, uint64_t mount)
{
    int r = collect_sessions_of(c, mount);

    if (r == 0 && mount == 0)
        r = collect_orphans(c);
    if (r == 0)
        collect_wake(c);
    return r;
}

int collect_drain(struct collect *c, int64_t timeout_ns)
{
    int64_t deadline_ns = vs_now_ns(&vs_clock_system) + timeout_ns;

    for (;;) {
        bool in_time = true;
        uint64_t left;
        int r;

        collect_wake(c);
        pthread_mutex_lock(&c->lock);
        while (in_time && (c->is_woken || c->pass != PASS_NONE))
            in_time = vs_cond_wait_until(&c->idle, &c->lock, deadline_ns);
        r = c->pass_err;
        left = c->pass_left;
        pthread_mutex_unlock(&c->lock);
        if (!in_time || r < 0)
            return r < 0 ? r : -ETIMEDOUT;
        if (left == 0) /* Ids that other mounts may still read are not counted. */
            return 0;
        if (vs_now_ns(&vs_clock_system) + DRAIN_RETRY_NS > deadline_ns)
            return -ETIMEDOUT;
        usleep(DRAIN_RETRY_NS / 1000);
    }
}

void collect_stop(struct collect *c)
{
    if (c == NULL)
        return;
    pthread_mutex_lock(&c->lock);
    c->is_stopping = true;
    while (c->is_running)
        pthread_cond_wait(&c->idle, &c->lock);
    pthread_mutex_unlock(&c->lock);
    collect_audit_close(&c->audit);
    pthread_cond_destroy(&c->idle);
    pthread_mutex_destroy(&c->lock);
    free(c);
}
