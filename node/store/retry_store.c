/* retry_store: passes requests to the open store, closes it when it is down, and reopens it. */
#include "node/store/retry_store.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "common/os/worker.h"
#include "node/store/removed_mark.h"
#include "node/store/store_version.h"

#include <stdio.h>
#include <string.h>

struct retry_store {
    struct chunk_store base;
    struct retry_store_config config;
    struct vs_exec *exec;
    struct vs_worker timer;
    pthread_mutex_t check_lock; /* allows one check at a time; taken before `lock` */
    _Atomic bool is_retired;
    pthread_mutex_t close_lock; /* guards `is_closed`; never held during disk I/O */
    pthread_cond_t closed;
    bool is_closed; /* it is retired, and has no file open */
    /* Held for reading during a call into `inner`. Changing the fields below needs both locks. */
    pthread_rwlock_t lock;
    struct chunk_store *inner; /* NULL while the disk is down */
    char why[VS_WHY_BYTES];
    struct disk_condition condition; /* of the last store, which identifies a failed disk */
};

static const struct chunk_store_ops retry_ops;

static struct retry_store *retry_of(struct chunk_store *base)
{
    return vs_container_of(base, struct retry_store, base);
}

/* ---- requests ---- */

/* Define retry_OP(), which passes a request on or fails it on a thread of the retry store. */
#define RETRY_REQUEST(op)                                                                          \
    static void refuse_##op(struct vs_job *job)                                                    \
    {                                                                                              \
        struct store_##op *request = vs_container_of(job, struct store_##op, job);                 \
                                                                                                   \
        request->status = -VS_EDOWN;                                                               \
        request->done(request);                                                                    \
    }                                                                                              \
    static void retry_##op(struct chunk_store *base, struct store_##op *request)                   \
    {                                                                                              \
        struct retry_store *s = retry_of(base);                                                    \
                                                                                                   \
        pthread_rwlock_rdlock(&s->lock);                                                           \
        if (s->inner != NULL)                                                                      \
            chunk_store_##op(s->inner, request);                                                   \
        else                                                                                       \
            vs_exec_run(s->exec, &request->job, refuse_##op);                                      \
        pthread_rwlock_unlock(&s->lock);                                                           \
    }

RETRY_REQUEST(put)
RETRY_REQUEST(get)
RETRY_REQUEST(del)
RETRY_REQUEST(stat)
RETRY_REQUEST(list)

static void retry_health(struct chunk_store *base, struct store_health *ret)
{
    struct retry_store *s = retry_of(base);

    pthread_rwlock_rdlock(&s->lock);
    if (s->inner != NULL) {
        chunk_store_health(s->inner, ret);
    } else {
        ret->state = STORE_DOWN;
        ret->condition = s->condition;
        snprintf(ret->why, sizeof(ret->why), "%.*s", (int)sizeof(ret->why) - 1,
                 s->why[0] != '\0' ? s->why : "the node is not open");
    }
    pthread_rwlock_unlock(&s->lock);
}

static uint64_t retry_health_ask(struct chunk_store *base)
{
    struct retry_store *s = retry_of(base);
    uint64_t asked;

    pthread_rwlock_rdlock(&s->lock);
    asked = s->inner != NULL ? chunk_store_health_ask(s->inner) : 0;
    pthread_rwlock_unlock(&s->lock);
    return asked;
}

static void retry_health_wait(struct chunk_store *base, uint64_t asked, int64_t until_ns)
{
    struct retry_store *s = retry_of(base);

    pthread_rwlock_rdlock(&s->lock);
    if (s->inner != NULL)
        chunk_store_health_wait(s->inner, asked, until_ns);
    pthread_rwlock_unlock(&s->lock);
}

static int inner_call(struct chunk_store *base, int (*call)(struct chunk_store *s))
{
    struct retry_store *s = retry_of(base);
    int r;

    pthread_rwlock_rdlock(&s->lock);
    r = s->inner != NULL ? call(s->inner) : -VS_EDOWN;
    pthread_rwlock_unlock(&s->lock);
    return r;
}

static int retry_scrub(struct chunk_store *base)
{
    return inner_call(base, chunk_store_scrub);
}

static int retry_acknowledge(struct chunk_store *base)
{
    return inner_call(base, chunk_store_acknowledge);
}

static int retry_raise_version(struct chunk_store *base)
{
    return inner_call(base, chunk_store_raise_version);
}

static int retry_set_removed(struct chunk_store *base, bool is_removed)
{
    struct retry_store *s = retry_of(base);
    int r;

    pthread_rwlock_rdlock(&s->lock);
    r = s->inner != NULL ? chunk_store_set_removed(s->inner, is_removed) : -VS_EDOWN;
    pthread_rwlock_unlock(&s->lock);
    return r;
}

/* ---- closing and reopening ---- */

/* Use `next`, which may be NULL, and stop the previous store. No other check may run. */
static void switch_store(struct retry_store *s, struct chunk_store *next, const char *why)
{
    struct chunk_store *previous = s->inner;
    struct store_health last = { .condition = s->condition };

    if (previous != NULL)
        chunk_store_health(previous, &last);
    pthread_rwlock_wrlock(&s->lock);
    s->condition = last.condition;
    s->inner = next;
    snprintf(s->why, sizeof(s->why), "%s", why);
    pthread_rwlock_unlock(&s->lock);
    chunk_store_stop(previous); /* Without the lock, because callbacks may send new requests. */
}

static void close_retired(struct retry_store *s)
{
    switch_store(s, NULL, "the disk is no longer used");
    VS_LOCK_SCOPE(&s->close_lock);
    s->is_closed = true;
    pthread_cond_broadcast(&s->closed);
}

static void check_store(struct retry_store *s, bool is_requested)
{
    struct chunk_store *next = NULL;
    struct store_health h = { .state = STORE_UP };
    char why[VS_WHY_BYTES];
    VS_LOCK_SCOPE(&s->check_lock);

    retry_health(&s->base, &h);
    if (s->is_retired)
        close_retired(s);
    if (s->is_retired || (h.state != STORE_DOWN && !h.should_reopen))
        return;
    if (h.state == STORE_DOWN && s->inner != NULL) {
        /* It must have stopped writing before another store opens its files. */
        switch_store(s, NULL, h.why);
        if (!is_requested)
            return;
    }
    vs_why_printf(why, "%s", h.why);
    if (s->config.open(s->config.arg, is_requested, &next, why) == 0) {
        switch_store(s, next, "");
        if (!s->is_retired)
            s->config.opened(s->config.arg);
    } else if (s->inner == NULL) {
        switch_store(s, NULL, why);
    }
}

static void check_on_timer(struct vs_worker *timer)
{
    check_store(vs_container_of(timer, struct retry_store, timer), false);
}

void retry_store_check(struct chunk_store *base)
{
    if (base != NULL && base->ops == &retry_ops)
        check_store(retry_of(base), true);
}

bool retry_store_retire(struct chunk_store *base, int64_t timeout_ns)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + timeout_ns;
    struct retry_store *s;

    if (base == NULL || base->ops != &retry_ops)
        return true;
    s = retry_of(base);
    s->is_retired = true;
    vs_worker_wake(&s->timer, 0);
    VS_LOCK_SCOPE(&s->close_lock);
    while (!s->is_closed && vs_cond_wait_until(&s->closed, &s->close_lock, until_ns))
        ;
    return s->is_closed;
}

static void retry_hurry(struct chunk_store *base)
{
    vs_worker_stop(&retry_of(base)->timer);
}

static void retry_stop(struct chunk_store *base)
{
    struct retry_store *s = retry_of(base);

    vs_worker_stop(&s->timer);
    switch_store(s, NULL, "the node is closed");
    vs_exec_stop(s->exec);
    pthread_rwlock_destroy(&s->lock);
    pthread_mutex_destroy(&s->check_lock);
    pthread_mutex_destroy(&s->close_lock);
    pthread_cond_destroy(&s->closed);
    free(s->config.arg);
    free(s);
}

int retry_store_new(struct chunk_store **ret, const struct retry_store_config *config,
                    struct chunk_store *first, const char *why)
{
    int64_t period_ns = config->period_ns > 0 ? config->period_ns : VS_NS_PER_S;
    struct retry_store *s = calloc(1, sizeof(*s));
    int r = s != NULL ? vs_exec_start(&s->exec, "disk-down", 1) : -ENOMEM;

    if (r < 0) {
        chunk_store_stop(first);
        free(config->arg);
        free(s);
        return r;
    }
    s->base.ops = &retry_ops;
    s->config = *config;
    s->inner = first;
    snprintf(s->why, sizeof(s->why), "%s", why);
    pthread_mutex_init(&s->check_lock, NULL);
    pthread_mutex_init(&s->close_lock, NULL);
    vs_cond_init(&s->closed);
    pthread_rwlock_init(&s->lock, NULL);
    *ret = &s->base;
    vs_worker_start(&s->timer, "disk-retry", period_ns, period_ns, check_on_timer);
    return 0;
}

static const struct chunk_store_ops retry_ops = {
    .put = retry_put,
    .get = retry_get,
    .del = retry_del,
    .stat = retry_stat,
    .list = retry_list,
    .health = retry_health,
    .health_ask = retry_health_ask,
    .health_wait = retry_health_wait,
    .hurry = retry_hurry,
    .scrub = retry_scrub,
    .acknowledge = retry_acknowledge,
    .set_removed = retry_set_removed,
    .raise_version = retry_raise_version,
    .stop = retry_stop,
};
