/* id_fence: the gates of the fence. A request for which a gate is closed waits for a round
 * (id_fence_round.c) that begins after it has arrived, and is then passed on or refused. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "meta/fence/id_fence_impl.h"

#include <stdlib.h>

#define SEARCH_THREADS 16

enum id_fence_status id_fence_status(struct id_fence *f)
{
    if (f == NULL)
        return ID_FENCE_OPEN;
    return f->status;
}

enum repair_fence id_fence_of_repair(struct id_fence *f)
{
    const enum id_fence_status status = id_fence_status(f);

    if (status == ID_FENCE_WAITING)
        return REPAIR_FENCE_WAITING;
    if (status == ID_FENCE_REJECTED)
        return REPAIR_FENCE_REJECTED;
    if (status == ID_FENCE_DEFERRED && f->is_behind)
        return REPAIR_FENCE_BEHIND;
    return REPAIR_FENCE_NONE;
}

const char *id_fence_rejected_by(struct id_fence *f)
{
    if (id_fence_status(f) != ID_FENCE_REJECTED)
        return "";
    return f->ahead_node;
}

static void round_run(struct id_fence *f)
{
    if (!f->is_stopped)
        id_fence_round(f);
}

/* ---- the gate before the stores ---- */

/* A put or a delete that waits for a round. */
struct held_request {
    struct vs_job job;
    struct id_fence *fence;
    uint64_t rounds, bucket_checks; /* that had begun when it arrived */
    struct chunk_store *store;
    struct store_put *put; /* one of these two is set */
    struct store_del *del;
};

static bool store_gate_is_open(struct store_gate *gate, struct chunk_store *store)
{
    struct id_fence *f = vs_container_of(gate, struct id_fence, store_gate);
    struct store_health health;

    chunk_store_health(store, &health);
    /* In this order, because a round changes the status before it marks the stores. */
    if (!id_fence_is_checked(store, &health))
        return false;
    return id_fence_allows_repair(f);
}

static bool is_bucket(struct chunk_store *store)
{
    struct store_health health;

    chunk_store_health(store, &health);
    return health.place == VS_PLACE_BUCKET;
}

/* A disk is locked while it is open, but another machine can take a bucket over at any time. */
static bool store_gate_admits_del(struct store_gate *gate, struct chunk_store *store)
{
    return !is_bucket(store) && store_gate_is_open(gate, store);
}

/* Returns 0 if the request may go to its store, or its error. */
static int held_request_admit(const struct held_request *h)
{
    struct id_fence *f = h->fence;
    const bool may_need_round = f->rounds == h->rounds && f->status != ID_FENCE_REJECTED;

    if (f->is_stopped)
        return -ECANCELED;
    if (may_need_round && !store_gate_is_open(&f->store_gate, h->store))
        round_run(f);
    if (store_gate_is_open(&f->store_gate, h->store)) {
        if (h->del != NULL && is_bucket(h->store))
            return id_fence_check_bucket(f, h->store, h->bucket_checks);
        return 0;
    }
    if (id_fence_allows_repair(f)) /* Only the check of this store has failed. */
        return -VS_EDOWN;
    return -EROFS;
}

static void held_request_job(struct vs_job *job)
{
    struct held_request *allocated = vs_container_of(job, struct held_request, job);
    const struct held_request h = *allocated;
    const int r = held_request_admit(&h);

    free(allocated);
    VS_ASSERT((h.put == NULL) != (h.del == NULL));
    if (h.put != NULL && r == 0) {
        h.store->ops->put(h.store, h.put);
    } else if (h.put != NULL) {
        h.put->status = r;
        h.put->done(h.put);
    } else if (r == 0) {
        VS_ASSERT(h.fence->status != ID_FENCE_REJECTED);
        h.store->ops->del(h.store, h.del);
    } else {
        h.del->status = r;
        h.del->done(h.del);
    }
}

/* False: out of memory. */
static bool request_hold(struct id_fence *f, struct held_request request)
{
    struct held_request *h = malloc(sizeof(*h));

    if (h == NULL)
        return false;
    *h = request;
    h->fence = f;
    h->rounds = f->rounds;
    h->bucket_checks = f->bucket_checks;
    vs_exec_run(f->requests, &h->job, held_request_job);
    return true;
}

static void put_without_memory_job(struct vs_job *job)
{
    struct store_put *p = vs_container_of(job, struct store_put, job);

    p->status = -EAGAIN;
    p->done(p);
}

static void del_without_memory_job(struct vs_job *job)
{
    struct store_del *d = vs_container_of(job, struct store_del, job);

    d->status = -EAGAIN;
    d->done(d);
}

static void store_gate_hold_put(struct store_gate *gate, struct chunk_store *store,
                                struct store_put *p)
{
    struct id_fence *f = vs_container_of(gate, struct id_fence, store_gate);

    if (!request_hold(f, (struct held_request){ .store = store, .put = p }))
        vs_exec_run(f->requests, &p->job, put_without_memory_job);
}

static void store_gate_hold_del(struct store_gate *gate, struct chunk_store *store,
                                struct store_del *d)
{
    struct id_fence *f = vs_container_of(gate, struct id_fence, store_gate);

    if (!request_hold(f, (struct held_request){ .store = store, .del = d }))
        vs_exec_run(f->requests, &d->job, del_without_memory_job);
}

/* ---- the gate before the metadata ---- */

static bool meta_gate_is_open(struct meta_gate *gate, const struct ns_entry *e)
{
    const struct id_fence *f = vs_container_of(gate, struct id_fence, meta_gate);
    const enum id_fence_status status = f->status;

    if (status == ID_FENCE_OPEN)
        return true;
    switch (fence_change_of(e)) {
    case FENCE_CHANGE_BOOKKEEPING:
        return true;
    case FENCE_CHANGE_BACKGROUND:
        return status == ID_FENCE_DEFERRED;
    case FENCE_CHANGE_NODE:
        return status == ID_FENCE_WAITING;
    case FENCE_CHANGE_USER:
        break;
    }
    return false;
}

static void deferral_end(struct id_fence *f)
{
    if (f->status != ID_FENCE_DEFERRED)
        return;
    f->has_change = true;
    round_run(f);
}

static void held_change_job(struct vs_job *job)
{
    struct meta_req *r = vs_container_of(job, struct meta_req, job);
    struct id_fence *f = r->client;
    const bool is_by_user = fence_change_of(r->entry) != FENCE_CHANGE_BACKGROUND;

    if (f->status == ID_FENCE_WAITING) /* A node may have returned since the last poll. */
        round_run(f);
    if (is_by_user)
        deferral_end(f);
    if (meta_gate_is_open(&f->meta_gate, r->entry)) {
        f->config.meta->ops->submit(f->config.meta, r);
        return;
    }
    /* A deferred fence stays closed only if the raise has failed. */
    r->status = f->status == ID_FENCE_DEFERRED ? -VS_EDOWN : -EROFS;
    r->answer = (struct ns_answer){ .status = r->status };
    r->done(r);
}

static void meta_gate_hold(struct meta_gate *gate, struct meta_req *r)
{
    struct id_fence *f = vs_container_of(gate, struct id_fence, meta_gate);

    r->client = f;
    vs_exec_run(f->requests, &r->job, held_change_job);
}

struct deferral_request {
    struct vs_job job;
    struct waiter done;
    struct id_fence *fence;
};

static void deferral_end_job(struct vs_job *job)
{
    struct deferral_request *request = vs_container_of(job, struct deferral_request, job);

    deferral_end(request->fence);
    waiter_wake(&request->done);
}

int id_fence_end_deferral(struct id_fence *f)
{
    struct deferral_request request = { .done = WAITER_INIT, .fence = f };

    if (id_fence_status(f) != ID_FENCE_DEFERRED)
        return 0;
    vs_exec_run(f->requests, &request.job, deferral_end_job);
    waiter_wait(&request.done);
    return f->status == ID_FENCE_DEFERRED ? -VS_EDOWN : 0;
}

/* ---- polling ---- */

/* Return whether a node that is up awaits its check, and note the nodes that are down. */
static bool has_node_due(struct id_fence *f)
{
    struct store_set *stores = f->config.stores;
    const struct node_set were_down = shared_node_set_load(&f->were_down);
    bool is_due = false;

    for (unsigned i = 0; i < stores->count; i++) {
        struct chunk_store *store = atomic_load(&stores->entries[i].store);
        struct store_health health;

        if (store == NULL || store_set_is_removed(stores, i))
            continue;
        chunk_store_health(store, &health);
        if (!store_health_is_readable(&health))
            shared_node_set_add(&f->were_down, i);
        else if (node_set_has(&were_down, i) || !id_fence_is_checked(store, &health))
            is_due = true;
    }
    return is_due;
}

static void poll_job(struct vs_job *job)
{
    struct id_fence *f = vs_container_of(job, struct id_fence, poll);

    round_run(f);
    f->is_poll_queued = false;
}

void id_fence_poll(struct id_fence *f)
{
    bool is_due;

    if (f == NULL)
        return;
    is_due = f->status != ID_FENCE_REJECTED && has_node_due(f);
    if (!is_due && f->is_settled && !f->has_version_due)
        return;
    if (!atomic_exchange(&f->is_poll_queued, true))
        vs_exec_run(f->requests, &f->poll, poll_job);
}

/* ---- start and stop ---- */

int id_fence_start(struct id_fence **ret, const struct id_fence_config *config)
{
    struct id_fence *f = calloc(1, sizeof(*f));
    int r;

    if (f == NULL)
        return -ENOMEM;
    f->config = *config;
    f->status = ID_FENCE_WAITING;
    f->store_gate = (struct store_gate){ .admits_put = store_gate_is_open,
                                         .admits_del = store_gate_admits_del,
                                         .hold_put = store_gate_hold_put,
                                         .hold_del = store_gate_hold_del };
    f->meta_gate = (struct meta_gate){ .is_open = meta_gate_is_open, .hold = meta_gate_hold };
    r = vs_exec_start(&f->requests, "fence", 1);
    if (r == 0)
        r = vs_exec_start(&f->searches, "fence-list", SEARCH_THREADS);
    if (r < 0) {
        id_fence_free(f);
        return r;
    }
    store_set_put_gate(config->stores, &f->store_gate);
    id_fence_round(f);
    if (config->guards_changes)
        config->meta->gate = &f->meta_gate;
    *ret = f;
    return 0;
}

struct stopping {
    struct vs_job job;
    struct waiter done;
    struct id_fence *fence;
};

static void stop_job(struct vs_job *job)
{
    struct stopping *s = vs_container_of(job, struct stopping, job);

    s->fence->is_stopped = true;
    waiter_wake(&s->done);
}

void id_fence_stop(struct id_fence *f)
{
    struct stopping s = { .done = WAITER_INIT, .fence = f };

    if (f == NULL)
        return;
    vs_exec_run(f->requests, &s.job, stop_job);
    waiter_wait(&s.done);
}

void id_fence_free(struct id_fence *f)
{
    if (f == NULL)
        return;
    vs_exec_stop(f->requests);
    vs_exec_stop(f->searches);
    if (f->config.meta->gate == &f->meta_gate)
        f->config.meta->gate = NULL;
    free(f);
}
