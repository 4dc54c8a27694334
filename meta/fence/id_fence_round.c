/* id_fence_round: one round of the fence. It checks the nodes that are due, and then decides.
 *
 * Failure: a node whose check fails stays unchecked, and after an error of the metadata the status
 * stays as it is. The next round tries again. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/waiter.h"
#include "meta/fence/ahead.h"
#include "meta/fence/fence_client.h"
#include "meta/fence/id_fence_impl.h"
#include "node/s3/s3_store.h"
#include "node/store/store_version.h"

#include <stdio.h>
#include <stdlib.h>

/* A search is repeated if it finds ids that other mounts have reserved during it. */
#define SEARCHES_MAX     16
/* The mark of a checked store that does not report its run. Runs are odd. */
#define MARK_WITHOUT_RUN 2

/* ---- searching nodes ---- */

/* The search of one node. */
struct node_search {
    struct vs_job job;
    struct waiter done;
    const struct id_fence *fence;
    unsigned entry;
    struct chunk_store *store;
    uint64_t mark; /* from before the search */
    struct fence_search search;
    int status;                 /* result of fence_find_ahead() */
    uint64_t seq;               /* result, if `status` is 1 */
    enum fence_finding finding; /* result of a check */
    bool has_foreign;           /* likewise */
};

struct node_searches {
    struct node_search *of;
    unsigned count;
};

static uint64_t mark_of(const struct store_health *health)
{
    if (health->held.run == 0)
        return MARK_WITHOUT_RUN;
    return health->held.run;
}

bool id_fence_is_checked(struct chunk_store *store, const struct store_health *health)
{
    const uint64_t mark = store->gate_mark;
    const bool reports_run = store_health_is_readable(health) && health->held.run != 0;

    if (mark == 0)
        return false;
    return !reports_run || mark == health->held.run;
}

static bool is_reachable(const struct store_health *health)
{
    return (store_health_is_readable(health) || health->may_return) && !health->is_hung;
}

/* Prepare a search of the reachable nodes: of all, or of those that are due for a check. */
static int searches_prepare(struct id_fence *f, bool only_due, const struct fence_search *search,
                            struct node_searches *ret)
{
    struct store_set *stores = f->config.stores;
    const unsigned count = stores->count;
    const struct node_set were_down = shared_node_set_load(&f->were_down);

    *ret = (struct node_searches){ .of = calloc(count + 1, sizeof(*ret->of)) };
    if (ret->of == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < count; i++) {
        struct chunk_store *store = atomic_load(&stores->entries[i].store);
        struct store_health health;
        bool has_returned;

        if (store == NULL || store_set_is_removed(stores, i))
            continue;
        chunk_store_health(store, &health);
        has_returned = node_set_has(&were_down, i) && store_health_is_readable(&health);
        if (!is_reachable(&health))
            continue;
        if (only_due && id_fence_is_checked(store, &health) && !has_returned)
            continue;
        ret->of[ret->count++] = (struct node_search){ .done = WAITER_INIT,
                                                      .fence = f,
                                                      .entry = i,
                                                      .store = store,
                                                      .mark = mark_of(&health),
                                                      .search = *search };
    }
    return 0;
}

static void searches_run(struct id_fence *f, struct node_searches *s, vs_job_fn *fn)
{
    for (unsigned i = 0; i < s->count; i++)
        vs_exec_run(f->searches, &s->of[i].job, fn);
    for (unsigned i = 0; i < s->count; i++)
        waiter_wait(&s->of[i].done);
}

/* A node daemon has seen every put to its bucket, but a mount has not. */
static bool lists_from_memory(const struct id_fence *f)
{
    return !f->config.is_sole_replica;
}

/* ---- checking nodes ---- */

/* Returns 0 with n->finding, or a negative code. */
static int node_check(struct node_search *n)
{
    for (unsigned attempt = 0; attempt < SEARCHES_MAX; attempt++) {
        struct fence_state state;
        int r = fence_find_ahead(n->store, &n->search, &n->seq);

        n->finding = FENCE_CURRENT;
        if (r <= 0)
            return r;
        r = fence_client_read(n->fence->config.meta, &state);
        if (r < 0)
            return r;
        n->finding = fence_judge(&state, n->seq);
        if (n->finding != FENCE_CURRENT)
            return 0;
        VS_ASSERT(fence_limit(&state) > n->search.limit);
        n->search.lineage = NULL; /* It lacks the newer ids, and the older ones are searched. */
        n->search.limit = fence_limit(&state);
    }
    return -EAGAIN;
}

static void node_check_job(struct vs_job *job)
{
    struct node_search *n = vs_container_of(job, struct node_search, job);

    n->status = node_check(n);
    waiter_wake(&n->done);
}

static void note_rejected(struct id_fence *f, const char *node)
{
    if (f->status == ID_FENCE_REJECTED)
        return;
    snprintf(f->ahead_node, sizeof(f->ahead_node), "%s", node);
    f->status = ID_FENCE_REJECTED;
    vs_error("metadata: it is older than node %s, or from another history -> every change is "
             "refused; run `vstackfs recover`",
             node);
}

static void note_behind(struct id_fence *f, const char *node)
{
    if (f->is_behind || f->status == ID_FENCE_REJECTED)
        return;
    snprintf(f->ahead_node, sizeof(f->ahead_node), "%s", node);
    f->is_behind = true;
    vs_warn("metadata: node %s has data that it does not know -> that data is kept; if files are "
            "missing, run `vstackfs recover`",
            node);
}

/* Read what the metadata knows of ids, and let the searches use it. */
static int searches_add_lineage(struct id_fence *f, const struct fence_state *state,
                                struct node_searches *s, struct lineage *lineage)
{
    struct vs_id snapshot = { .b = { 0 } };
    struct salvage_mark mark;
    int r = fence_client_salvage_mark(f->config.meta, &mark);

    if (r == 0)
        r = fence_client_owners(f->config.meta, lineage);
    if (r < 0)
        return r;
    if (f->config.is_sole_replica && state->mode == FENCE_ARMED)
        (void)fence_client_snapshot(f->config.meta, &snapshot); /* It only saves requests. */
    for (struct node_search *n = s->of; n < s->of + s->count; n++) {
        const uint32_t number = f->config.stores->entries[n->entry].node;
        char path[STORE_SET_PATH_BYTES];

        n->search.lineage = lineage;
        n->search.examined_seq = salvage_mark_examined(&mark, number);
        n->search.ret_has_foreign = &n->has_foreign;
        if (s3_place_is(store_set_path(f->config.stores, n->entry, path)))
            n->search.snapshot = snapshot;
    }
    return 0;
}

/* The other history may need fragments that this one has released, such as its snapshot. So the
 * node stays unchecked, and gets no deletes, until the deletion hold has begun. */
static void hold_for_other_history(struct id_fence *f, const struct fence_state *state,
                                   struct node_search *n)
{
    const char *name = f->config.stores->entries[n->entry].name;
    const bool is_ahead = n->finding == FENCE_BEHIND && fence_is_rebuilt(state);

    if (n->status < 0 || f->status == ID_FENCE_REJECTED || !(n->has_foreign || is_ahead))
        return;
    n->status = fence_client_note_behind(f->config.meta, name);
    if (n->status == 0 && !f->has_logged_foreign && !is_ahead)
        vs_warn("metadata: node %s has changes that it lacks -> nothing is deleted; run "
                "`vstackfs recover`",
                name);
    f->has_logged_foreign |= n->status == 0;
}

static void searches_conclude(struct id_fence *f, const struct fence_state *state,
                              struct node_searches *s)
{
    for (const struct node_search *n = s->of; n < s->of + s->count; n++) {
        const char *name = f->config.stores->entries[n->entry].name;

        if (n->status == 0 && n->finding == FENCE_OLD)
            note_rejected(f, name);
        if (n->status == 0 && n->finding == FENCE_BEHIND)
            note_behind(f, name);
    }
    for (struct node_search *n = s->of; n < s->of + s->count; n++)
        hold_for_other_history(f, state, n);
    /* The marks come last, because each opens a gate unless the status above keeps it closed. */
    for (const struct node_search *n = s->of; n < s->of + s->count; n++) {
        if (n->status < 0)
            continue;
        n->store->gate_mark = n->mark;
        shared_node_set_remove(&f->were_down, n->entry);
        node_set_remove(&f->raised, n->entry);
    }
}

static int nodes_check(struct id_fence *f, const struct fence_state *state)
{
    const struct fence_search search = { .limit = fence_limit(state),
                                         .from_memory = lists_from_memory(f) };
    struct lineage lineage = { .legacy_seq = 0 };
    struct node_searches s;
    int r = searches_prepare(f, true, &search, &s);

    if (r == 0 && s.count > 0)
        r = searches_add_lineage(f, state, &s, &lineage);
    if (r == 0) {
        searches_run(f, &s, node_check_job);
        searches_conclude(f, state, &s);
    }
    lineage_close(&lineage);
    free(s.of);
    return r;
}

/* Return the store of entry `i` if it is up and checked, or NULL. */
static struct chunk_store *checked_store(struct id_fence *f, unsigned i)
{
    struct chunk_store *store = atomic_load(&f->config.stores->entries[i].store);
    struct store_health health;

    if (store == NULL || store_set_is_removed(f->config.stores, i))
        return NULL;
    chunk_store_health(store, &health);
    if (!is_reachable(&health) || !id_fence_is_checked(store, &health))
        return NULL;
    return store;
}

/* ---- the witness ---- */

static bool is_removed(const struct ns_node *nodes, uint32_t count, uint32_t number)
{
    for (uint32_t i = 0; i < count; i++)
        if (nodes[i].node == number)
            return nodes[i].state == NS_NODE_GONE;
    return false;
}

/* Return whether a user has removed every node that had the snapshot. None of them can return. */
static bool are_witnesses_removed(struct id_fence *f, const struct vs_id *snapshot)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req req = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };
    struct place_value place;

    if (nodes == NULL || meta_call(f->config.meta, &req) < 0)
        return false;
    if (fence_client_placement(f->config.meta, snapshot, &place) < 0)
        return false;
    for (unsigned i = 0; i < (unsigned)place.red.k + place.red.m; i++)
        if (!is_removed(nodes, req.nodes_count, place.frag[i].node))
            return false;
    return true;
}

/* Look for a checked node that the log would have reached: one with a fragment of the snapshot. An
 * empty disk proves nothing. Without a snapshot, any checked node must do. Only armed metadata can
 * be proved current, so the others need no snapshot. */
static bool witness_find(struct id_fence *f, const struct fence_state *state)
{
    bool has_snapshot = false, has_checked_node = false;
    struct vs_id snapshot;

    if (state->mode == FENCE_ARMED) {
        const int r = fence_client_snapshot(f->config.meta, &snapshot);

        if (r < 0 && r != -ENOENT)
            return false;
        has_snapshot = r == 0;
    }
    for (unsigned i = 0; i < f->config.stores->count; i++) {
        struct chunk_store *store = checked_store(f, i);

        if (store == NULL)
            continue;
        if (!has_snapshot || fence_find_chunk(store, &snapshot, lists_from_memory(f)) == 1)
            return true;
        has_checked_node = true;
    }
    return has_checked_node && are_witnesses_removed(f, &snapshot);
}

/* ---- the raise ---- */

static void node_search_job(struct vs_job *job)
{
    struct node_search *n = vs_container_of(job, struct node_search, job);

    n->status = fence_find_ahead(n->store, &n->search, &n->seq);
    waiter_wake(&n->done);
}

/* Find a number above all ids on the reachable nodes. They are searched again, because the metadata
 * that this one replaces may have been in use since their check. -VS_EDOWN: none has responded. */
static int seq_bound_find(struct id_fence *f, const struct fence_state *state, uint64_t *ret)
{
    const struct fence_search search = { .limit = state->known_seq,
                                         .from_memory = lists_from_memory(f) };
    uint64_t bound = state->known_seq;
    struct node_searches s;
    int r = searches_prepare(f, false, &search, &s);

    if (r < 0)
        return r;
    searches_run(f, &s, node_search_job);
    r = -VS_EDOWN;
    for (const struct node_search *n = s.of; n < s.of + s.count; n++) {
        if (n->status >= 0)
            r = 0;
        if (n->status == 1 && n->seq + FENCE_SEARCH_STEP > bound)
            bound = n->seq + FENCE_SEARCH_STEP;
    }
    free(s.of);
    if (r == 0)
        *ret = bound;
    return r;
}

static void settle_by_raise(struct id_fence *f, const struct fence_state *state)
{
    uint64_t bound = 0;
    int r = 0;

    if (fence_is_rebuilt(state))
        r = seq_bound_find(f, state, &bound);
    if (r == 0)
        r = fence_client_raise(f->config.meta, fence_raise_target(state, bound));
    if (r == 0 && fence_is_rebuilt(state))
        vs_info("metadata: first change since it was rebuilt -> all earlier metadata is refused "
                "from now on");
    /* Metadata from version 1.0 stays usable even if it cannot be armed, as on a full disk. */
    if (r == 0 || state->mode == FENCE_UNARMED)
        f->status = ID_FENCE_OPEN;
    f->is_settled = r == 0;
}

/* ---- the version of the nodes ---- */

/* Return whether the attempt is to be repeated. Otherwise the next one follows the next check. */
static bool node_raise_version(struct id_fence *f, unsigned i, struct chunk_store *store)
{
    const int r = chunk_store_raise_version(store);

    if (r == -EAGAIN || r == -VS_EDOWN || r == -ENOMEM)
        return true;
    if (r < 0 && r != -EOPNOTSUPP)
        vs_warn("node %s: cannot raise its version: %s -> earlier releases can still open it",
                f->config.stores->entries[i].name, vs_err_text(r));
    node_set_add(&f->raised, i);
    return false;
}

/* Keep earlier programs off the nodes once they can no longer run this metadata. A drill and
 * rejected metadata never get here, so they leave the nodes usable for the original. */
static void nodes_raise_version(struct id_fence *f)
{
    const bool has_metadata = f->config.is_sole_replica || !f->config.guards_changes;
    bool is_due = false;

    VS_ASSERT(f->status == ID_FENCE_OPEN);
    if (!has_metadata)
        return;
    for (unsigned i = 0; i < f->config.stores->count; i++) {
        struct chunk_store *store = checked_store(f, i);
        struct store_health health;

        if (store == NULL || node_set_has(&f->raised, i))
            continue;
        chunk_store_health(store, &health);
        if (store_health_is_writable(&health))
            is_due |= node_raise_version(f, i, store);
    }
    f->has_version_due = is_due;
}

/* ---- the decision ---- */

static void settle_rejected(struct id_fence *f, const struct fence_state *state)
{
    f->has_version_due = false;
    if (state->mode == FENCE_REJECTED)
        f->is_settled = true;
    else
        f->is_settled = fence_client_reject(f->config.meta, f->ahead_node) == 0;
}

/* Metadata of version 1.0 has found unknown ids. They may be from a drill, or it may be old. */
static void settle_by_deferral(struct id_fence *f)
{
    const int r = fence_client_defer(f->config.meta, f->ahead_node);

    if (r == 0 && f->status == ID_FENCE_WAITING)
        f->status = ID_FENCE_DEFERRED;
}

static void settle(struct id_fence *f, const struct fence_state *state)
{
    VS_ASSERT(f->has_witness && f->status != ID_FENCE_REJECTED);
    if (state->mode == FENCE_ARMED) {
        f->status = ID_FENCE_OPEN;
        f->is_settled = true;
    } else if (state->mode == FENCE_UNARMED && f->is_behind) {
        settle_by_deferral(f);
    } else if (fence_is_deferred(state) && !f->has_change) {
        f->status = ID_FENCE_DEFERRED;
    } else {
        settle_by_raise(f, state);
    }
}

static void log_wait(struct id_fence *f, const struct fence_state *state)
{
    /* The leader begins without any node, which is no reason for a warning. */
    if (f->has_logged_wait || !f->config.guards_changes || state->mode != FENCE_ARMED)
        return;
    f->has_logged_wait = true;
    vs_warn("metadata: no node that is up has its snapshot, so it may be an old copy -> read-only "
            "until one returns; see `vstackfs status`");
}

void id_fence_round(struct id_fence *f)
{
    struct fence_state state;
    int r;

    f->rounds++;
    r = fence_client_read(f->config.meta, &state);
    if (r < 0)
        return;
    if (state.mode == FENCE_REJECTED)
        note_rejected(f, state.node);
    if (f->status != ID_FENCE_REJECTED && nodes_check(f, &state) < 0)
        return;
    if (f->status == ID_FENCE_REJECTED) {
        settle_rejected(f, &state);
        return;
    }
    if (!f->has_witness)
        f->has_witness = witness_find(f, &state);
    if (f->has_witness)
        settle(f, &state);
    else
        log_wait(f, &state);
    if (f->status == ID_FENCE_OPEN)
        nodes_raise_version(f);
}

/* ---- the takeover of a bucket ---- */

static int bucket_search(struct id_fence *f, unsigned entry, struct chunk_store *store)
{
    struct node_search n = { .fence = f, .store = store };
    struct fence_state state;

    if (fence_client_read(f->config.meta, &state) < 0)
        return -VS_EDOWN;
    /* A takeover begins with a raise, which is far beyond what this metadata reserves meanwhile. */
    n.search.limit = fence_limit(&state) + FENCE_SEARCH_STEP;
    if (f->config.is_sole_replica && state.mode == FENCE_ARMED)
        (void)fence_client_snapshot(f->config.meta, &n.search.snapshot); /* It saves requests. */
    if (node_check(&n) < 0)
        return -VS_EDOWN;
    if (n.finding != FENCE_OLD)
        return 0;
    note_rejected(f, f->config.stores->entries[entry].name);
    settle_rejected(f, &state);
    return -EROFS;
}

int id_fence_check_bucket(struct id_fence *f, struct chunk_store *store, uint64_t since)
{
    for (unsigned i = 0; i < f->config.stores->count; i++) {
        struct bucket_check *last = &f->bucket_check[i];

        if (atomic_load(&f->config.stores->entries[i].store) != store)
            continue;
        if (last->number <= since) {
            last->number = ++f->bucket_checks;
            last->status = bucket_search(f, i, store);
        }
        return last->status;
    }
    return -VS_EDOWN; /* The store has been replaced. */
}
