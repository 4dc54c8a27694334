/* trash_keeper: the background work on the trash, in rounds. */
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "common/os/worker.h"
#include "fs/mount/trash/keeper/examiner.h"
#include "fs/mount/trash/keeper/open_writers.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/keeper/trash_expiry.h"
#include "fs/mount/trash/keeper/trash_judge.h"
#include "fs/mount/trash/keeper/trash_policy.h"
#include "fs/mount/trash/keeper/trash_report.h"
#include "fs/mount/trash/keeper/trash_room.h"
#include "fs/mount/trash/keeper/trash_setup.h"
#include "fs/mount/trash/keeper/trash_yield.h"
#include "fs/mount/trash/keeper/yield_debt.h"
#include "meta/client/trash_read.h"
#include "meta/fence/id_fence.h"
#include "meta/model/record.h"
#include "meta/model/trash_op.h"
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CATCH_UP_POLL_US 10000
#define GATHER_NS        (200 * VS_NS_PER_MS) /* replacements are judged together */
#define RETRY_NS         (2 * VS_NS_PER_S)    /* for a replacement that cannot be judged yet */
#define POLL_NS          (20 * VS_NS_PER_MS)
#define DEBT_POLL_NS     (200 * VS_NS_PER_MS)
#define DEBT_ROUND_NS    (5 * VS_NS_PER_S)
#define PROOF_S          600 /* The proven time may lag so far while a write waits. */
/* Purged content is free once it is closed, collected, and punched out of the nodes' files. */
#define SETTLE_NS        (3 * VS_NS_PER_S)
#define COLLECT_NS       (60 * VS_NS_PER_S)

#define RESERVES_PERCENT 10 /* the defaults of a node and of ext4 */

struct trash_keeper {
    struct vsfs *fs;
    struct vs_worker worker;
    _Atomic bool is_unused;  /* the trash is off and empty, as of the last round */
    _Atomic bool is_started; /* trash_keeper_init_library() has had its turn */
    _Atomic bool is_stopping;
    _Atomic bool is_space_wanted; /* an upload has found the nodes low on space */
    _Atomic bool lacks_receiver;  /* of alerts */
    struct examiner *examiner;
    /* Only the worker uses these. */
    int64_t proof_s;                /* of the last report of the time for a write */
    struct yield_debt reserve_debt; /* It stops the purges for the reserve, and raises no alarm. */
    int64_t expiry_s;               /* of the next look for expired files, by vs_uptime_s() */
    bool is_settling;               /* space of purged files may still arrive */
    bool is_indexing;               /* the last round has found records without their keys */
    uint64_t last_query;
    struct trash_yield yield;
    struct trash_expiry expiry;
    _Atomic int64_t catch_up_s; /* any thread: the running time that a round is to report, or 0 */

    pthread_mutex_t lock;  /* guards the rest */
    int64_t due_ns;        /* of the next round */
    uint64_t begun, ended; /* numbers of rounds */
    uint64_t awaited;      /* the last round that a chunk waits for */
    bool has_freed;        /* the last round has freed space, so another one may, too */
    bool is_refused;       /* a node has refused a chunk since the last round began */
    bool has_query;

    pthread_mutex_t debt_lock;
    struct yield_debt debt;
};

static void schedule(struct trash_keeper *k, int64_t delay_ns)
{
    const int64_t due_ns = vs_now_ns(&vs_clock_system) + delay_ns;
    VS_LOCK_SCOPE(&k->lock);

    if (due_ns >= k->due_ns)
        return;
    k->due_ns = due_ns;
    vs_worker_wake(&k->worker, delay_ns);
}

/* ---- free space ---- */

static bool has_waiting_chunk(struct trash_keeper *k)
{
    VS_LOCK_SCOPE(&k->lock);

    return k->awaited > k->ended;
}

/* A debt matters only while space is low, and while its disk is up. */
static enum yield_debt_state debt_update(struct trash_keeper *k, const struct trash_room *space,
                                         const char **ret_node)
{
    struct yield_reading now;
    VS_LOCK_SCOPE(&k->debt_lock);

    if (k->debt.owed_bytes == 0)
        return YIELD_DEBT_PAID;
    now = trash_room_read_device(&k->fs->stores, k->debt.device, ret_node);
    if (*ret_node != NULL && space->free_bytes < space->wanted_bytes)
        return yield_debt_update(&k->debt, &now);
    k->debt = (struct yield_debt){ .owed_bytes = 0 };
    return YIELD_DEBT_PAID;
}

static bool is_debt_undecided(struct trash_keeper *k)
{
    VS_LOCK_SCOPE(&k->debt_lock);

    return k->debt.owed_bytes > 0 && !k->debt.is_overdue;
}

/* Let the collector work for a moment, update `space`, and return by how much it has grown. Only
 * increases count, because uploads use the space meanwhile. */
static uint64_t space_poll(struct trash_keeper *k, struct trash_room *space)
{
    const uint64_t before = space->free_bytes;
    const char *node;

    collect_set_need(k->fs->collect, COLLECT_FOR_UPLOADS, has_waiting_chunk(k));
    (void)vs_worker_sleep(&k->worker, POLL_NS);
    *space = trash_room_refresh(k->fs);
    (void)debt_update(k, space, &node);
    return space->free_bytes > before ? space->free_bytes - before : 0;
}

/* Wait for space that is on its way, as long as an upload needs it. Returns the state then. */
static enum yield_debt_state debt_await(struct trash_keeper *k, struct trash_room *space)
{
    const char *node;
    enum yield_debt_state state = debt_update(k, space, &node);

    while (state == YIELD_DEBT_PENDING && has_waiting_chunk(k) && !k->is_stopping) {
        (void)vs_worker_sleep(&k->worker, DEBT_POLL_NS);
        (void)space_poll(k, space);
        state = debt_update(k, space, &node);
    }
    collect_set_need(k->fs->collect, COLLECT_FOR_UPLOADS, false);
    return state;
}

const char *trash_keeper_node_keeping_space(struct trash_keeper *k)
{
    const char *node = NULL;
    struct trash_room space;

    if (k == NULL || k->is_unused)
        return NULL;
    space = trash_room_find(&k->fs->stores);
    return debt_update(k, &space, &node) == YIELD_DEBT_OVERDUE ? node : NULL;
}

/* Wait until the files that are already deleted are collected, and update `space`. With many small
 * files the collector is slower than a writer, and purging more would not speed it up.
 *
 * True: the trash need not yield, because there is enough space now, or more is still arriving. */
static bool backlog_await(struct trash_keeper *k, struct trash_room *space)
{
    const int64_t deadline_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ns(COLLECT_NS);
    const uint64_t pass = collect_wake(k->fs->collect);
    bool has_ended = false, is_enough = false;
    uint64_t gained = 0;

    while (!has_ended && !is_enough && !k->is_stopping &&
           vs_now_ns(&vs_clock_system) < deadline_ns) {
        has_ended = collect_has_ended(k->fs->collect, pass); /* before its result is measured */
        gained += space_poll(k, space);
        is_enough = space->free_bytes >= space->wanted_bytes;
    }
    collect_set_need(k->fs->collect, COLLECT_FOR_UPLOADS, false);
    return is_enough || (!has_ended && gained > 0);
}

/* Wait until the space of purged files arrives. The collector does not see them before all mounts
 * have closed them. False: it has not arrived. */
static bool space_await(struct trash_keeper *k, struct trash_room space, uint64_t expected)
{
    int64_t began_ns = vs_now_ns(&vs_clock_system), now_ns = began_ns, busy_ns = began_ns;
    uint64_t gained = 0;

    while (!k->is_stopping && now_ns - busy_ns < SETTLE_NS &&
           now_ns - began_ns < vs_timeout_ns(COLLECT_NS)) {
        struct meta_req req = { .op = META_STATS };

        collect_wake(k->fs->collect);
        gained += space_poll(k, &space);
        if (gained >= expected || meta_call(k->fs->meta, &req) < 0)
            break;
        now_ns = vs_now_ns(&vs_clock_system);
        busy_ns = req.stats.released_waiting > 0 ? now_ns : busy_ns;
    }
    collect_set_need(k->fs->collect, COLLECT_FOR_UPLOADS, false);
    return gained >= expected;
}

/* Make the ledger show all that may give way. Writes are admitted by it. */
static void prepare_yield(struct trash_keeper *k, const struct trash_state *s, bool is_refused)
{
    const int64_t now_s = vsfs_now(k->fs).s;
    const bool is_proof_old = s->classes.witness.trusted.wall_s < now_s - PROOF_S;

    (void)examiner_run(k->examiner, EXAMINER_DUE);
    (void)examiner_run(k->examiner, EXAMINER_SPACE);
    if (is_refused && is_proof_old && llabs(now_s - k->proof_s) >= PROOF_S) {
        k->proof_s = now_s;
        trash_yield_prove_time(&k->yield);
    }
}

/* Returns whether space was freed. */
static bool keeper_yield(struct trash_keeper *k, const struct trash_state *s, bool is_refused)
{
    struct meta_req req = { .op = META_STATS };
    const bool can_yield = s->bytes > s->held_bytes;
    /* A repair does not wait for the keeper, so it gets the margin of a write while a node is down.
     */
    const bool is_wanted = atomic_exchange(&k->is_space_wanted, false) || is_refused ||
                           !trash_room_is_known(&k->fs->stores);
    struct trash_room space = trash_room_find(&k->fs->stores);
    struct yield_reading before;
    uint64_t wanted, freed;
    const char *node;

    (void)debt_update(k, &space, &node);
    if (can_yield && (is_refused || (is_wanted && space.free_bytes < space.wanted_bytes)))
        prepare_yield(k, s, is_refused);
    if (!is_wanted || (!can_yield && !k->is_settling) ||
        (space.free_bytes >= space.wanted_bytes && !is_refused))
        return false;
    space = trash_room_refresh(k->fs);
    if (space.free_bytes >= space.wanted_bytes)
        return false;
    if (can_yield && backlog_await(k, &space))
        return true;
    /* While garbage collection is stopped, purging frees nothing. */
    if (meta_call(k->fs->meta, &req) < 0 || req.stats.brake[0] != '\0')
        return false;
    if (debt_await(k, &space) != YIELD_DEBT_PAID)
        return false;
    if (space.free_bytes >= space.wanted_bytes)
        return true;
    before = trash_room_read_device(&k->fs->stores, space.device, &node);
    if (space.free_bytes < space.wanted_bytes / 4) /* So little may be merely preallocated. */
        before.hidden_bytes = space.total_bytes / 100 * RESERVES_PERCENT;
    wanted = (space.wanted_bytes - space.free_bytes) * space.file_bytes_per_100 / 100 + 1;
    freed =
        can_yield ? trash_yield(&k->yield, (struct retention_space){ .wanted_bytes = wanted }) : 0;
    if (freed == 0) { /* Nothing is left, but the last of what has yielded may be on its way. */
        k->is_settling = k->is_settling && space_await(k, space, 1);
        return k->is_settling;
    }
    freed = (freed < wanted ? freed : wanted) * 100 / (space.file_bytes_per_100 + 1);
    pthread_mutex_lock(&k->debt_lock);
    yield_debt_add(&k->debt, space.device, &before, freed);
    pthread_mutex_unlock(&k->debt_lock);
    (void)space_await(k, space, freed / 2);
    k->is_settling = true;
    return true;
}

/* Keep space for a repair, and expire routine content. The free space counts only if all that was
 * purged has arrived. */
static void keeper_keep_reserve(struct trash_keeper *k, const struct trash_state *s)
{
    struct store_set *set = &k->fs->stores;
    struct meta_req req = { .op = META_STATS };
    struct retention_space space = { .free_bytes = 0 };
    struct trash_room fullest;
    struct yield_reading before;
    const char *node;
    uint64_t freed;

    if (s->files == s->held_files || meta_call(k->fs->meta, &req) < 0 || req.stats.brake[0] != '\0')
        return;
    fullest = trash_room_find(set);
    before = trash_room_read_device(set, k->reserve_debt.device, &node);
    if (node == NULL)
        k->reserve_debt = (struct yield_debt){ .owed_bytes = 0 };

    const bool has_arrived = yield_debt_update(&k->reserve_debt, &before) == YIELD_DEBT_PAID &&
                             req.stats.released_waiting == 0;

    if (has_arrived && trash_room_is_known(set) && fullest.total_bytes > 0)
        space = trash_room_of_library(set, s, req.stats.logical_bytes);
    before = trash_room_read_device(set, fullest.device, &node);
    freed = trash_yield(&k->yield, space);
    if (freed > 0 && space.capacity_bytes > 0)
        yield_debt_add(&k->reserve_debt, fullest.device, &before,
                       freed * 100 / (fullest.file_bytes_per_100 + 1));
}

bool trash_keeper_awaits_space(void *fs, bool is_refused, uint64_t *ticket)
{
    struct trash_keeper *k = ((struct vsfs *)fs)->trash;
    struct trash_room space;
    bool waits;

    if (k == NULL || k->is_unused || k->is_stopping) {
        *ticket = 0;
        return false;
    }
    space = trash_room_find(&k->fs->stores);
    waits = is_refused || space.free_bytes < space.wanted_bytes / 2;
    if (waits || space.free_bytes < space.wanted_bytes)
        k->is_space_wanted = true;
    if (*ticket == 0 && (waits || space.free_bytes < space.wanted_bytes))
        schedule(k, waits ? 0 : POLL_NS);
    VS_LOCK_SCOPE(&k->lock);
    /* Other uploads may have taken what the round has freed. */
    if (*ticket != 0 && k->ended >= *ticket && k->has_freed &&
        space.free_bytes < space.wanted_bytes / 2)
        *ticket = 0;
    if (waits && *ticket == 0) {
        *ticket = k->awaited = k->begun + 1;
        k->is_refused = k->is_refused || is_refused;
        k->due_ns = 0;
        vs_worker_wake(&k->worker, 0);
    }
    if (!waits || k->ended >= *ticket)
        *ticket = 0;
    return *ticket != 0;
}

bool trash_keeper_has_room(struct vsfs *fs, uint64_t bytes)
{
    const struct trash_room space = trash_room_refresh(fs);

    return space.free_bytes > space.wanted_bytes &&
           (space.free_bytes - space.wanted_bytes) / 100 * space.file_bytes_per_100 > bytes;
}

uint64_t trash_keeper_df_bytes(struct vsfs *fs, const struct trash_state *s, uint64_t dir)
{
    const struct retention_ledger *l = &s->classes.ledger;
    const uint64_t all = s->bytes - l->archived_bytes;
    const uint64_t yielding = trash_yielding_bytes(&s->classes);

    if (yielding >= all || !s->classes.is_on || dir == 0)
        return all;
    if (fs->trash != NULL && examiner_knows_recorder(fs->trash->examiner, dir))
        return retention_recorder_df_bytes(l, 0, l->classes[RETENTION_UNEXAMINED].bytes,
                                           s->classes.witness.trusted.wall_s);

    const enum trash_policy policy = trash_policy_above(fs->meta, dir);

    return policy == TRASH_POLICY_NO_HOLD || policy == TRASH_POLICY_OFF ? yielding : all;
}

/* ---- classes ---- */

int trash_keeper_examine_all(struct trash_keeper *k)
{
    return k != NULL ? examiner_run(k->examiner, EXAMINER_ALL) : 0;
}

void trash_keeper_note_no_receiver(struct trash_keeper *k)
{
    if (k != NULL)
        k->lacks_receiver = true;
}

/* ---- time ---- */

int64_t trash_keeper_running_s(struct trash_keeper *k)
{
    return k != NULL ? trash_expiry_running_s(&k->expiry) : -ENODATA;
}

bool trash_keeper_catch_up(struct trash_keeper *k, int64_t running_s, int64_t wait_ns)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + wait_ns;

    if (k == NULL)
        return true;
    k->catch_up_s = running_s;
    schedule(k, 0);
    while (k->catch_up_s != 0 && !k->is_stopping && vs_now_ns(&vs_clock_system) < until_ns)
        usleep(CATCH_UP_POLL_US);
    return k->catch_up_s == 0;
}

/* ---- replacements of videos ---- */

/* Uploads that wait for space come first. */
static void keeper_judge(struct trash_keeper *k)
{
    struct vs_buf page;
    bool is_done = trash_page_read(k->fs->meta, TRASH_READ_PENDING, 0, &page) == 0 &&
                   page.len < TRASH_PAGE_BYTES;
    struct vs_rd rd = vs_rd_init(page.data, page.len);

    while (vs_rd_left(&rd) >= sizeof(uint64_t) && !k->is_stopping) {
        is_done = trash_judge_pending(k->fs, vs_rd_u64(&rd)) && is_done;
        VS_LOCK_SCOPE(&k->lock);
        is_done = is_done && !k->has_query;
        if (k->due_ns == 0 || k->has_query)
            break;
    }
    vs_buf_close(&page);
    if (!is_done)
        schedule(k, RETRY_NS);
}

/* ---- rounds ---- */

/* The work that time makes due. */
static void keeper_tend(struct trash_keeper *k, struct trash_state *s)
{
    if (s->held_files > 0)
        trash_alarms_settle(k->fs->trash_alarms);
    (void)trash_setup_redate(k->fs, false);
    (void)examiner_run(k->examiner, EXAMINER_DUE);
    if (trash_state_read(k->fs->meta, s) < 0)
        return;
    if (k->lacks_receiver)
        trash_report_note_shown(k->fs, s);
    trash_expiry_run(&k->expiry, s);
    keeper_keep_reserve(k, s);
}

/* Each round indexes a part of an older log, so that no write waits for all of it. */
static void keeper_continue_index(struct trash_keeper *k, const struct trash_state *s)
{
    const bool is_indexing = s->indexed.end < s->next_seq;
    struct ns_entry e = trash_op_index();

    if (is_indexing && !k->is_indexing)
        vs_info("trash: its log is being indexed -> commands and snapshots are slower until then");
    if (!is_indexing && k->is_indexing)
        vs_info("trash: its log is indexed");
    k->is_indexing = is_indexing;
    if (is_indexing && meta_change(k->fs->meta, k->fs->clock, &e, NULL) == 0)
        schedule(k, 0);
}

static void keeper_round(struct trash_keeper *k, bool is_refused)
{
    struct trash_state s;
    bool is_upgraded = false, is_used, has_freed, is_expiry_due;

    if (k->is_started && id_fence_is_open(k->fs->fence))
        is_upgraded = trash_setup_upgrade(k->fs, false) == 0;
    is_used = trash_state_read(k->fs->meta, &s) == 0;
    if (is_upgraded && is_used)
        keeper_continue_index(k, &s);
    if (is_used)
        k->is_unused = s.days == 0 && s.files == 0;
    is_used = is_used && s.classes.is_on && s.next_seq > 1 && id_fence_is_open(k->fs->fence);
    has_freed = is_used && keeper_yield(k, &s, is_refused);
    pthread_mutex_lock(&k->lock);
    k->has_freed = has_freed;
    k->ended = k->begun;
    pthread_mutex_unlock(&k->lock);
    if (!is_used)
        return;
    if (is_debt_undecided(k))
        schedule(k, DEBT_ROUND_NS);
    trash_yield_small(&k->yield, &s);
    keeper_judge(k);
    is_expiry_due = vs_uptime_s() >= k->expiry_s || s.days == 0;
    if (is_expiry_due) {
        k->expiry_s = vs_uptime_s() + TRASH_KEEPER_INTERVAL_S / 2;
        keeper_tend(k, &s);
    }
}

/* Respond to a query, or else run a round if one is due. */
static void keeper_run(struct vs_worker *w)
{
    struct trash_keeper *k = vs_container_of(w, struct trash_keeper, worker);
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    bool has_query, is_refused, is_due;

    pthread_mutex_lock(&k->lock);
    has_query = k->has_query;
    is_refused = k->is_refused;
    is_due = !has_query && now_ns >= k->due_ns;
    k->has_query = false;
    if (is_due) {
        k->begun++;
        k->is_refused = false;
        k->due_ns = now_ns + TRASH_KEEPER_INTERVAL_S * VS_NS_PER_S;
    }
    pthread_mutex_unlock(&k->lock);
    if (has_query)
        open_writers_respond(k->fs, &k->last_query);
    if (is_due) {
        int64_t catch_up_s = k->catch_up_s;

        if (catch_up_s > 0) {
            trash_expiry_catch_up(&k->expiry, catch_up_s);
            k->expiry_s = 0;
        }
        keeper_round(k, is_refused);
        (void)atomic_compare_exchange_strong(&k->catch_up_s, &catch_up_s, 0);
    }
    VS_LOCK_SCOPE(&k->lock);
    vs_worker_wake(w, k->due_ns - vs_now_ns(&vs_clock_system));
}

void trash_keeper_wake(struct trash_keeper *k)
{
    if (k == NULL)
        return;
    k->is_unused = false;
    schedule(k, 0);
}

void trash_keeper_note_replaced(struct trash_keeper *k)
{
    if (k != NULL && !k->is_unused)
        schedule(k, GATHER_NS);
}

void trash_keeper_note_query(struct trash_keeper *k)
{
    if (k == NULL)
        return;
    VS_LOCK_SCOPE(&k->lock);
    k->has_query = true;
    vs_worker_wake(&k->worker, 0);
}

void trash_keeper_init_library(struct vsfs *fs)
{
    if (fs->trash == NULL)
        return;
    if (id_fence_is_open(fs->fence))
        trash_setup_library(fs);
    fs->trash->is_started = true;
    trash_keeper_wake(fs->trash);
}

int trash_keeper_start(struct trash_keeper **ret, struct vsfs *fs)
{
    struct trash_keeper *k = calloc(1, sizeof(*k));

    if (k == NULL)
        return -ENOMEM;
    k->fs = fs;
    k->examiner = examiner_new(fs, &k->is_stopping);
    if (k->examiner == NULL) {
        free(k);
        return -ENOMEM;
    }
    k->yield =
        (struct trash_yield){ .fs = fs, .expiry = &k->expiry, .is_stopping = &k->is_stopping };
    trash_expiry_init(&k->expiry, fs, &k->is_stopping);
    pthread_mutex_init(&k->lock, NULL);
    pthread_mutex_init(&k->debt_lock, NULL);
    *ret = k;
    vs_worker_start(&k->worker, "vs-trash", 0, VS_WORKER_NEVER, keeper_run);
    return 0;
}

void trash_keeper_stop(struct trash_keeper *k)
{
    if (k == NULL)
        return;
    k->is_stopping = true;
    vs_worker_stop(&k->worker);
}

void trash_keeper_free(struct trash_keeper *k)
{
    if (k == NULL)
        return;
    examiner_free(k->examiner);
    pthread_mutex_destroy(&k->debt_lock);
    pthread_mutex_destroy(&k->lock);
    free(k);
}
