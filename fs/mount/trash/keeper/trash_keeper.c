/* trash_keeper: the background work on the trash, in rounds. */
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "common/os/worker.h"
#include "fs/mount/trash/keeper/open_writers.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/keeper/trash_expiry.h"
#include "fs/mount/trash/keeper/trash_judge.h"
#include "fs/mount/trash/keeper/trash_yield.h"
#include "fs/mount/trash/keeper/yield_debt.h"
#include "meta/client/trash_read.h"
#include "meta/fence/id_fence.h"
#include "meta/inventory/store_domains.h"
#include "meta/model/record.h"
#include "meta/model/trash_op.h"
#include "meta/report/nodes_report.h"
#include <stdlib.h>
#include <string.h>

#define GATHER_NS     (200 * VS_NS_PER_MS) /* replacements are judged together */
#define RETRY_NS      (2 * VS_NS_PER_S)    /* for a replacement that cannot be judged yet */
#define POLL_NS       (20 * VS_NS_PER_MS)
#define DEBT_POLL_NS  (200 * VS_NS_PER_MS)
#define DEBT_ROUND_NS (5 * VS_NS_PER_S)
#define REFRESH_NS    (500 * VS_NS_PER_MS)
/* Purged content is free once it is closed, collected, and punched out of the nodes' files. */
#define SETTLE_NS     (3 * VS_NS_PER_S)
#define COLLECT_NS    (60 * VS_NS_PER_S)

#define RESERVES_PERCENT 10 /* the defaults of a node and of ext4 */

struct trash_keeper {
    struct vsfs *fs;
    struct vs_worker worker;
    _Atomic bool is_unused; /* the trash is off and empty, as of the last round */
    _Atomic bool is_stopping;
    _Atomic bool is_space_wanted; /* an upload has found the nodes low on space */
    /* Only the worker uses these. */
    int64_t expiry_s; /* of the next look for expired files, by vs_uptime_s() */
    bool is_settling; /* space of purged files may still arrive */
    uint64_t last_query;
    struct trash_yield yield;
    struct trash_expiry expiry;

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

static int change(struct vsfs *fs, struct ns_entry e, struct ns_answer *ret)
{
    return meta_change(fs->meta, fs->clock, &e, ret);
}

/* ---- free space ---- */

/* The failure domain with the least free space among those that a new chunk needs. */
struct space {
    uint64_t free_bytes, machine;
    uint64_t wanted_bytes;       /* below this the trash yields; below half of it uploads wait */
    uint64_t file_bytes_per_100; /* so much must be deleted to free 100 bytes there */
    uint64_t total_bytes, device;
};

static int space_cmp(const void *a, const void *b)
{
    const struct space *x = a, *y = b;

    return x->free_bytes > y->free_bytes ? -1 : x->free_bytes < y->free_bytes;
}

static unsigned index_of(uint64_t *list, unsigned *count, uint64_t value)
{
    unsigned n = 0;

    while (n < *count && list[n] != value)
        n++;
    list[n] = value;
    *count += n == *count;
    return n;
}

/* Choose `needed` of the sorted domains, at most `per_machine` on a machine, and return the last.
 */
static struct space space_last(const struct space *sorted, unsigned count, unsigned needed,
                               unsigned per_machine)
{
    struct space last = sorted[0];

    for (unsigned n = 0, chosen = 0; n < count && chosen < needed; n++) {
        unsigned before = 0;

        for (unsigned k = 0; k < n; k++)
            before += sorted[k].machine == sorted[n].machine;
        if (before >= per_machine)
            continue;
        last = sorted[n];
        chosen++;
    }
    return last;
}

/* The trash yields before a node counts as full, so that it causes no alert. */
static struct space space_find(struct store_set *set)
{
    const struct store_domains domains = store_domains(set);
    const struct vs_redundancy red = store_domains_form(&domains);
    struct space best[STORE_SET_MAX] = { { 0 } }, last, narrow;
    uint64_t domain[STORE_SET_MAX], device[STORE_SET_MAX];
    unsigned domain_count = 0, device_count = 0, needed = (unsigned)red.k + red.m;

    for (unsigned i = 0; i < set->count; i++) {
        struct store_health h;
        struct space *s;

        store_set_health(set, i, &h);
        if (h.state != STORE_UP || atomic_load(&set->entries[i].takes) >= STORE_TAKES_NOTHING)
            continue;
        (void)index_of(device, &device_count, h.device);
        s = &best[index_of(domain, &domain_count, store_domain(&set->entries[i], i))];
        if (h.free_bytes < s->free_bytes)
            continue;
        *s =
            (struct space){ h.free_bytes,  h.machine, 2 * nodes_report_full_bytes(h.total_bytes), 0,
                            h.total_bytes, h.device };
        s->wanted_bytes = s->wanted_bytes < h.total_bytes / 4 ? s->wanted_bytes : h.total_bytes / 4;
    }
    if (red.kind == VS_RED_NONE || needed == 0 || domain_count == 0)
        return (struct space){ 0 }; /* Space would not help. */
    qsort(best, domain_count, sizeof(*best), space_cmp);
    last = space_last(best, domain_count, needed, domains.spreads ? red.m : needed);
    last.file_bytes_per_100 = 100 * red.k * device_count / needed;
    /* While some disks are full, chunks get narrower, and in the end whole copies go to the rest.
     */
    narrow = space_last(best, domain_count, red.m + 1u, domains.spreads ? red.m : needed);
    narrow.file_bytes_per_100 = 100;
    if (nodes_report_is_smaller(last.total_bytes, narrow.total_bytes))
        return narrow;
    narrow.file_bytes_per_100 = last.file_bytes_per_100;
    /* Equal disks fill together, so the chunks keep their width. A disk that is far ahead of the
     * others is filled by something else. */
    return narrow.free_bytes < narrow.wanted_bytes + narrow.wanted_bytes / 2 &&
                   last.free_bytes >= last.wanted_bytes / 2
               ? last
               : narrow;
}

static struct space space_refresh(struct vsfs *fs)
{
    store_set_refresh(&fs->stores, REFRESH_NS);
    return space_find(&fs->stores);
}

static bool has_waiting_chunk(struct trash_keeper *k)
{
    VS_LOCK_SCOPE(&k->lock);

    return k->awaited > k->ended;
}

/* *ret_node is a node on that file system, or NULL if none is up. */
static struct yield_reading device_read(struct store_set *set, uint64_t device,
                                        const char **ret_node)
{
    uint64_t free_bytes = 0, payload_bytes = 0;

    *ret_node = NULL;
    for (unsigned i = 0; i < set->count; i++) {
        struct store_health h;

        store_set_health(set, i, &h);
        if (!store_health_is_readable(&h) || h.device != device || store_set_is_removed(set, i))
            continue;
        *ret_node = set->entries[i].name;
        free_bytes = h.free_bytes > free_bytes ? h.free_bytes : free_bytes;
        payload_bytes += h.payload_bytes;
    }
    return (struct yield_reading){ .capacity_bytes = free_bytes + payload_bytes,
                                   .free_bytes = free_bytes,
                                   .time_s = vs_uptime_s() };
}

/* A debt matters only while space is low, and while its disk is up. */
static enum yield_debt_state debt_update(struct trash_keeper *k, const struct space *space,
                                         const char **ret_node)
{
    struct yield_reading now;
    VS_LOCK_SCOPE(&k->debt_lock);

    if (k->debt.owed_bytes == 0)
        return YIELD_DEBT_PAID;
    now = device_read(&k->fs->stores, k->debt.device, ret_node);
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
static uint64_t space_poll(struct trash_keeper *k, struct space *space)
{
    const uint64_t before = space->free_bytes;
    const char *node;

    collect_set_need(k->fs->collect, COLLECT_FOR_UPLOADS, has_waiting_chunk(k));
    (void)vs_worker_sleep(&k->worker, POLL_NS);
    *space = space_refresh(k->fs);
    (void)debt_update(k, space, &node);
    return space->free_bytes > before ? space->free_bytes - before : 0;
}

/* Wait for space that is on its way, as long as an upload needs it. Returns the state then. */
static enum yield_debt_state debt_await(struct trash_keeper *k, struct space *space)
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
    struct space space;

    if (k == NULL || k->is_unused)
        return NULL;
    space = space_find(&k->fs->stores);
    return debt_update(k, &space, &node) == YIELD_DEBT_OVERDUE ? node : NULL;
}

/* Wait until the files that are already deleted are collected, and update `space`. With many small
 * files the collector is slower than a writer, and purging more would not speed it up.
 *
 * True: the trash need not yield, because there is enough space now, or more is still arriving. */
static bool backlog_await(struct trash_keeper *k, struct space *space)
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
static bool space_await(struct trash_keeper *k, struct space space, uint64_t expected)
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

/* Returns whether space was freed. */
static bool keeper_yield(struct trash_keeper *k, const struct trash_state *s, bool is_refused)
{
    struct meta_req req = { .op = META_STATS };
    const bool can_yield = s->bytes > s->held_bytes;
    const bool is_wanted = atomic_exchange(&k->is_space_wanted, false) || is_refused;
    struct space space = space_find(&k->fs->stores);
    struct yield_reading before;
    uint64_t wanted, freed;
    const char *node;

    (void)debt_update(k, &space, &node);
    if (!is_wanted || (!can_yield && !k->is_settling) ||
        (space.free_bytes >= space.wanted_bytes && !is_refused))
        return false;
    space = space_refresh(k->fs);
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
    before = device_read(&k->fs->stores, space.device, &node);
    if (space.free_bytes < space.wanted_bytes / 4) /* So little may be merely preallocated. */
        before.hidden_bytes = space.total_bytes / 100 * RESERVES_PERCENT;
    wanted = (space.wanted_bytes - space.free_bytes) * space.file_bytes_per_100 / 100 + 1;
    freed = can_yield ? trash_yield(&k->yield, s, wanted) : 0;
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

bool trash_keeper_awaits_space(void *fs, bool is_refused, uint64_t *ticket)
{
    struct trash_keeper *k = ((struct vsfs *)fs)->trash;
    struct space space;
    bool waits;

    if (k == NULL || k->is_unused || k->is_stopping) {
        *ticket = 0;
        return false;
    }
    space = space_find(&k->fs->stores);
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
    const struct space space = space_refresh(fs);

    return space.free_bytes > space.wanted_bytes &&
           (space.free_bytes - space.wanted_bytes) / 100 * space.file_bytes_per_100 > bytes;
}

/* ---- time ---- */

int64_t trash_keeper_running_s(struct trash_keeper *k)
{
    return k != NULL ? trash_expiry_running_s(&k->expiry) : -ENODATA;
}

int trash_keeper_redate(struct vsfs *fs, bool is_confirmed)
{
    struct ns_answer answer;
    struct trash_clock clock;
    int r = trash_clock_read(fs->meta, &clock);

    if (r < 0 || !(is_confirmed || trash_clock_needs_redating(&clock, vsfs_now(fs).s)))
        return r;
    r = change(fs, trash_op_redate(is_confirmed), &answer);
    while (r == 0 && trash_has_more(&answer))
        r = change(fs, trash_op_redate(false), &answer);
    if (r == 0)
        vs_info("trash: the clock was ahead -> the changes of that time get the last right time");
    return r;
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

static void keeper_round(struct trash_keeper *k, bool is_refused)
{
    struct trash_state s;
    bool is_used = trash_state_read(k->fs->meta, &s) == 0, has_freed, is_expiry_due;

    if (is_used)
        k->is_unused = s.days == 0 && s.files == 0;
    is_used = is_used && s.next_seq > 1 && id_fence_is_open(k->fs->fence);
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
    if (s.hold_from == TRASH_FROM_MASS || (s.held_files > 0 && is_expiry_due))
        trash_alarms_settle(k->fs->trash_alarms);
    if (is_expiry_due) {
        k->expiry_s = vs_uptime_s() + TRASH_KEEPER_INTERVAL_S / 2;
        (void)trash_keeper_redate(k->fs, false);
        trash_expiry_run(&k->expiry, &s);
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
    if (is_due)
        keeper_round(k, is_refused);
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
    const char *text = getenv("VSTACK_TRASH_DAYS");
    struct meta_req req = { .op = META_STATS };
    uint64_t days = TRASH_DAYS_DEFAULT;
    struct trash_state s;
    int r;

    if (text != NULL && (vs_decimal(&text, TRASH_DAYS_MAX, &days) < 0 || *text != '\0')) {
        vs_warn("VSTACK_TRASH_DAYS is not a number from 0 to %u -> it is ignored", TRASH_DAYS_MAX);
        days = TRASH_DAYS_DEFAULT;
    }
    if (!id_fence_is_open(fs->fence))
        return;
    if (days == 0 || fs->trash == NULL || meta_call(fs->meta, &req) < 0 || req.stats.files > 0 ||
        trash_state_read(fs->meta, &s) < 0 || s.next_seq > 0)
        return;
    r = change(fs, trash_op_init((uint32_t)days), NULL);
    if (r < 0 && r != -EEXIST)
        vs_warn(
            "trash: cannot be turned on (%s) -> deletions are final; see `vstackfs trash config`",
            vs_err_text(r));
    trash_keeper_wake(fs->trash);
}

int trash_keeper_start(struct trash_keeper **ret, struct vsfs *fs)
{
    struct trash_keeper *k = calloc(1, sizeof(*k));

    if (k == NULL)
        return -ENOMEM;
    k->fs = fs;
    k->yield = (struct trash_yield){ .fs = fs, .is_stopping = &k->is_stopping };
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
    pthread_mutex_destroy(&k->debt_lock);
    pthread_mutex_destroy(&k->lock);
    free(k);
}
