/* reg_coord: starts and stops the coordinator of registers; its thread.
 *
 * Locks: c->lock guards the queues of requests and answers, and is not held during callbacks. */
#include "meta/replica/reg_coord.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "meta/replica/clock_wait.h"
#include "meta/replica/reg_coord_impl.h"
#include <stdlib.h>
#include <string.h>

void reg_coord_submit(struct reg_coord *c, struct meta_req *r)
{
    pthread_mutex_lock(&c->lock);
    VS_ASSERT(!c->is_stopping);
    vs_list_add_tail(&c->submitted, &r->link);
    pthread_cond_signal(&c->wake);
    pthread_mutex_unlock(&c->lock);
}

/* ---- the thread ---- */

/* Return the deadline of the oldest request that has not expired. */
static int64_t coord_deadline_ns(const struct reg_coord *c)
{
    const struct vs_list *pos;

    for (pos = c->calls.next; pos != &c->calls; pos = pos->next) {
        const struct reg_call *call = vs_container_of(pos, struct reg_call, link);

        if (!call->is_expired)
            return call->deadline_ns;
    }
    return INT64_MAX;
}

static int64_t coord_wake_ns(const struct reg_coord *c)
{
    uint64_t wake_us = paxos_coord_wake_us(&c->coord);
    int64_t wake_ns = wake_us > INT64_MAX / 1000 ? INT64_MAX : (int64_t)wake_us * 1000;
    int64_t deadline_ns = coord_deadline_ns(c);

    return wake_ns < deadline_ns ? wake_ns : deadline_ns;
}

/* Take the new requests and answers. False: the coordinator was stopped, and no request is left. */
static bool coord_take(struct reg_coord *c, struct vs_list *submitted, struct vs_list *returned)
{
    int64_t wake_ns = coord_wake_ns(c);
    bool is_more;

    pthread_mutex_lock(&c->lock);
    while (vs_list_empty(&c->submitted) && vs_list_empty(&c->returned) && !c->is_configured) {
        if (c->is_stopping && vs_list_empty(&c->calls) && c->frame_count == 0)
            break;
        if (!clock_wait_until(&c->wake, &c->lock, c->config.clock, wake_ns))
            break;
    }
    vs_list_splice_tail(submitted, &c->submitted);
    vs_list_splice_tail(returned, &c->returned);
    is_more = !c->is_stopping || !vs_list_empty(submitted) || !vs_list_empty(returned) ||
              !vs_list_empty(&c->calls) || c->frame_count > 0;
    pthread_mutex_unlock(&c->lock);
    return is_more;
}

/* Use a newer configuration. Answers that are still in flight belong to the old epoch and are
 * ignored. */
static void coord_take_config(struct reg_coord *c)
{
    bool is_new;

    pthread_mutex_lock(&c->lock);
    is_new = c->is_configured && c->next.epoch > c->head.epoch;
    c->is_configured = false;
    if (is_new) {
        c->config.set = c->next;
        c->head.epoch = c->next.epoch;
    }
    pthread_mutex_unlock(&c->lock);
    if (!is_new)
        return;
    c->own = member_set_find(&c->config.set, c->head.pid);
    paxos_coord_epoch(&c->coord, c->head.epoch, c->config.set.count, reg_now_us(c));
}

void reg_coord_configure(struct reg_coord *c, const struct member_set *set)
{
    pthread_mutex_lock(&c->lock);
    c->next = *set;
    c->is_configured = true;
    pthread_cond_signal(&c->wake);
    pthread_mutex_unlock(&c->lock);
}

/* Send the asks that may be sent, end the finished operations, and start those that waited for
 * them. */
static void coord_act(struct reg_coord *c)
{
    struct paxos_coord_op *done;
    unsigned n;
    bool again = true;

    while (again) {
        again = false;
        reg_calls_go_on(c);
        for (unsigned to = 0; to < c->config.set.count; to++)
            while ((n = paxos_coord_take(&c->coord, to, reg_now_us(c), c->ask,
                                         REG_SERVE_ASKS_MAX)) > 0)
                reg_frames_send(c, to, n);
        while ((done = paxos_coord_done(&c->coord)) != NULL) {
            reg_op_done(c, vs_container_of(done, struct reg_op, coord));
            again = !vs_list_empty(&c->waiting);
        }
    }
}

static void *coord_main(void *arg)
{
    struct vs_list submitted = VS_LIST_INIT(submitted), returned = VS_LIST_INIT(returned);
    struct reg_coord *c = arg;
    struct reg_frame *f;
    struct meta_req *r;

    pthread_setname_np(pthread_self(), "vs-registers");
    while (coord_take(c, &submitted, &returned)) {
        coord_take_config(c);
        while ((f = vs_list_first(&returned, struct reg_frame, link)) != NULL) {
            vs_list_del(&f->link);
            reg_frame_returned(c, f);
        }
        while ((r = vs_list_first(&submitted, struct meta_req, link)) != NULL) {
            vs_list_del(&r->link);
            reg_call_begin(c, r);
        }
        paxos_coord_tick(&c->coord, reg_now_us(c), vs_rand_u64(&c->rand));
        coord_act(c);
        reg_calls_expire(c);
    }
    return NULL;
}

/* ---- start and stop ---- */

static void coord_free(struct reg_coord *c)
{
    pthread_cond_destroy(&c->wake);
    pthread_mutex_destroy(&c->lock);
    free(c->memory);
    reg_fresh_close(&c->fresh);
    free(c);
}

static void coord_init(struct reg_coord *c, const struct reg_coord_config *config)
{
    const struct acceptor_identity *id = config->id;
    uint64_t seed;

    c->config = *config;
    c->head = (struct paxos_head){
        .cluster = id->cluster, .epoch = config->set.epoch, .pid = id->pid, .inc = id->inc
    };
    c->fresh = (struct reg_fresh){ .pid = (uint16_t)id->pid, .inc = id->inc };
    c->own = member_set_find(&config->set, id->pid);
    vs_list_init(&c->calls);
    vs_list_init(&c->waiting);
    vs_list_init(&c->submitted);
    vs_list_init(&c->returned);
    vs_rand_system(&seed, sizeof(seed));
    vs_rand_init(&c->rand, seed);
    pthread_mutex_init(&c->lock, NULL); /* These calls cannot fail on Linux. */
    vs_cond_init(&c->wake);
}

int reg_coord_new(struct reg_coord **ret, const struct reg_coord_config *config)
{
    struct paxos_proposer who = { .pid = config->id->pid,
                                  .inc = config->id->inc,
                                  .epoch = config->set.epoch,
                                  .acceptors = config->set.count };
    struct reg_coord *c = calloc(1, sizeof(*c));
    int r = -ENOMEM;

    if (c == NULL)
        return r;
    coord_init(c, config);
    c->memory = calloc(PAXOS_COORD_MEMORY(REG_COORD_OPS_MAX), sizeof(c->memory[0]));
    if (c->memory != NULL)
        r = paxos_coord_init(&c->coord, &who, c->memory, REG_COORD_OPS_MAX);
    if (r == 0 && c->own < 0)
        r = -EINVAL;
    if (r == 0)
        r = vs_thread_start(&c->thread, coord_main, c);
    if (r < 0) {
        coord_free(c);
        return r;
    }
    *ret = c;
    return 0;
}

void reg_coord_stop(struct reg_coord *c)
{
    if (c == NULL)
        return;
    pthread_mutex_lock(&c->lock);
    c->is_stopping = true;
    pthread_cond_signal(&c->wake);
    pthread_mutex_unlock(&c->lock);
    pthread_join(c->thread, NULL);
    coord_free(c);
}
