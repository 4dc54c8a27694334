/* drill_store: each get is wrapped in one of its own, because the real store uses the private
 * fields of the request that it gets.
 *
 * Happy path: a timer delays the get, which then fails or goes to the real store. Failure: without
 * memory for the wrapper the get is passed on as it is. */
#include "node/store/drill_store.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include <stdlib.h>
#include <string.h>

const char *const drill_fault_names[DRILL_FAULTS] = {
    [DRILL_DEAD] = "dead", [DRILL_FROZEN] = "frozen", [DRILL_SLOW] = "slow", [DRILL_WRONG] = "wrong"
};

struct drill_get {
    struct drill_store *drill;
    struct store_get *outer, inner;
    struct vs_job job;
};

static void get_end(struct drill_get *w, int status)
{
    struct store_get *outer = w->outer;

    outer->status = status;
    free(w);
    outer->done(outer);
}

static void inner_done(struct store_get *g)
{
    struct drill_get *w = vs_container_of(g, struct drill_get, inner);
    uint8_t *bytes = g->dst;

    w->outer->got_bytes = g->got_bytes;
    w->outer->payload_bytes = g->payload_bytes;
    memcpy(w->outer->crc, g->crc, sizeof(g->crc));
    if (w->drill->fault == DRILL_WRONG && g->status == 0 && g->got_bytes > 0)
        bytes[g->got_bytes / 2] ^= 1;
    get_end(w, g->status);
}

static void get_go(struct vs_job *job)
{
    struct drill_get *w = vs_container_of(job, struct drill_get, job);

    if (w->drill->fault == DRILL_DEAD || w->drill->fault == DRILL_FROZEN) {
        get_end(w, -VS_EDOWN);
        return;
    }
    w->inner = *w->outer;
    w->inner.done = inner_done;
    chunk_store_get(w->drill->inner, &w->inner);
}

static void drill_get(struct chunk_store *s, struct store_get *g)
{
    static const unsigned delay_ms[DRILL_FAULTS] = {
        [DRILL_FROZEN] = DRILL_FROZEN_MS, [DRILL_SLOW] = DRILL_SLOW_MS
    };
    struct drill_store *d = vs_container_of(s, struct drill_store, store);
    struct drill_get *w = vs_now_ns(&vs_clock_system) < d->until_ns ? calloc(1, sizeof(*w)) : NULL;

    if (w == NULL) {
        chunk_store_get(d->inner, g);
        return;
    }
    atomic_fetch_add(&d->met, 1);
    *w = (struct drill_get){ .drill = d, .outer = g, .job = { .fn = get_go } };
    vs_exec_after(d->exec, &w->job, delay_ms[d->fault] * VS_NS_PER_MS);
}

static void drill_health(struct chunk_store *s, struct store_health *ret)
{
    chunk_store_health(vs_container_of(s, struct drill_store, store)->inner, ret);
}

static const struct chunk_store_ops drill_ops = { .get = drill_get, .health = drill_health };

void drill_store_init(struct drill_store *d, struct chunk_store *inner, struct vs_exec *exec,
                      enum drill_fault fault, int64_t until_ns)
{
    *d = (struct drill_store){ .store = { .ops = &drill_ops },
                               .inner = inner,
                               .exec = exec,
                               .fault = fault,
                               .until_ns = until_ns };
}
