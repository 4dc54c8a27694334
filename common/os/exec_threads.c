/* An executor whose threads start on demand, and exit when they have been idle for a while.
 *
 * Happy path: a submit wakes the thread that went to sleep last, so that the others stay idle and
 * exit. If none sleeps, it starts one, up to the limit. At most one thread, the timekeeper, sleeps
 * until the earliest timer. A new timer wakes nobody if the timekeeper wakes before it anyway, so a
 * timeout that each request sets and cancels costs no context switch.
 *
 * A thread that takes a job recruits another one if more jobs, or a timer without a timekeeper, are
 * left. So at most one thread is being recruited at a time. It is signalled after the lock is
 * released; otherwise it would block on the lock at once, which costs more than most jobs.
 *
 * Failure: if no thread can be started, the jobs wait for the running ones. If there are none, the
 * submitter retries until the system has a thread for it. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/exec_impl.h"
#include "common/os/thread.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define THREAD_NAME_BYTES  16 /* limit of pthread_setname_np(3), NUL included */
#define START_RETRY_US     10000
#define STATIC_THREADS_MAX 4096 /* more than the workers of 1,024 nodes */

/* A slot outlives its thread, so that it can be signalled without the lock. */
struct slot {
    struct threads_exec *pool;
    struct vs_list link; /* in pool->sleepers or pool->vacant */
    pthread_cond_t wake;
    bool is_recruited;
};

struct threads_exec {
    struct vs_exec exec;
    char name[THREAD_NAME_BYTES];
    unsigned thread_max;
    int nice;
    atomic_uint recruiters; /* calls that use the pool after they have released the lock */
    pthread_mutex_t lock;   /* guards the rest; not held while a job runs */
    pthread_cond_t emptied; /* thread_count has become 0 */
    struct vs_exec_queue queue;
    struct vs_list sleepers; /* without the timekeeper; the most recent one first */
    struct vs_list vacant;
    struct slot *timekeeper;
    int64_t timekeeper_ns; /* when it wakes; its timer may have been cancelled since */
    bool is_recruiting;    /* A thread was signalled or started, and does not run yet. */
    bool is_stopping;
    bool has_exited;
    pthread_t exited; /* the last thread that exited, which has joined the one before it */
    unsigned thread_count, slot_count;
    struct slot *slots; /* thread_max of them; slot_count have been used */
};

/* What is left to do after the lock is released. `slot` is NULL if there is nothing. */
struct recruit {
    struct slot *slot;
    bool is_new;
};

/* The executor that the current thread belongs to: this thread must not stop it, because the stop
 * would wait for the thread itself. */
static __thread const struct threads_exec *threads_self;

static struct threads_exec static_pool;

static void *threads_main(void *arg);

static struct threads_exec *threads_of(struct vs_exec *e)
{
    return vs_container_of(e, struct threads_exec, exec);
}

/* ---- recruiting ---- */

static struct slot *slot_pop(struct vs_list *list)
{
    struct slot *s = vs_list_first(list, struct slot, link);

    if (s != NULL)
        vs_list_del(&s->link);
    return s;
}

/* The caller holds t->lock. */
static struct slot *slot_occupy(struct threads_exec *t)
{
    struct slot *s = slot_pop(&t->vacant);

    VS_ASSERT(t->thread_count < t->thread_max);
    if (s == NULL) {
        VS_ASSERT(t->slot_count == t->thread_count);
        s = &t->slots[t->slot_count++];
        *s = (struct slot){ .pool = t };
        vs_list_init(&s->link);
        vs_cond_init(&s->wake);
    }
    t->thread_count++;
    return s;
}

/* The caller holds t->lock. */
static void slot_vacate(struct threads_exec *t, struct slot *s)
{
    vs_list_add(&t->vacant, &s->link);
    if (--t->thread_count == 0)
        pthread_cond_signal(&t->emptied);
}

static bool needs_timekeeper(const struct threads_exec *t)
{
    return t->timekeeper == NULL && !t->is_stopping && vs_exec_queue_next_ns(&t->queue) < INT64_MAX;
}

/* Choose a thread for the jobs and timers that have none. The caller holds t->lock, and passes the
 * result to recruit_finish() after releasing it. */
static struct recruit recruit_begin(struct threads_exec *t, bool may_start)
{
    struct recruit r = { .slot = NULL };

    if (t->is_recruiting || (vs_list_empty(&t->queue.ready) && !needs_timekeeper(t)))
        return r;
    r.slot = slot_pop(&t->sleepers);
    if (r.slot == NULL)
        r.slot = vs_take(&t->timekeeper);
    r.is_new = r.slot == NULL && may_start && t->thread_count < t->thread_max;
    if (r.is_new)
        r.slot = slot_occupy(t);
    if (r.slot != NULL) {
        r.slot->is_recruited = t->is_recruiting = true;
        atomic_fetch_add(&t->recruiters, 1);
    }
    return r;
}

/* A thread could not be started. Leave its work to the others; false if there are none. */
static bool recruit_give_up(struct threads_exec *t, struct slot *s)
{
    struct recruit other;
    VS_LOCK_SCOPE(&t->lock);

    if (t->thread_count == 1)
        return false;
    s->is_recruited = t->is_recruiting = false;
    slot_vacate(t, s);
    other = recruit_begin(t, false);
    if (other.slot != NULL) {
        pthread_cond_signal(&other.slot->wake);
        atomic_fetch_sub(&t->recruiters, 1);
    }
    return true;
}

static void recruit_finish(struct threads_exec *t, struct recruit r)
{
    pthread_t thread;

    if (r.slot == NULL)
        return;
    if (!r.is_new)
        pthread_cond_signal(&r.slot->wake);
    while (r.is_new && vs_thread_start(&thread, threads_main, r.slot) < 0 &&
           !recruit_give_up(t, r.slot))
        usleep(START_RETRY_US);
    atomic_fetch_sub(&t->recruiters, 1);
}

/* ---- the threads ---- */

/* Sleep until there may be work. False: none has come in time. The caller holds t->lock. */
static bool threads_sleep(struct threads_exec *t, struct slot *self)
{
    bool is_in_time = true;

    if (needs_timekeeper(t)) {
        t->timekeeper = self;
        t->timekeeper_ns = vs_exec_queue_next_ns(&t->queue);
        (void)vs_cond_wait_until(&self->wake, &t->lock, t->timekeeper_ns);
        if (t->timekeeper == self)
            t->timekeeper = NULL;
    } else {
        vs_list_add(&t->sleepers, &self->link);
        is_in_time = vs_cond_wait_until(&self->wake, &t->lock,
                                        vs_now_ns(&vs_clock_system) + VS_EXEC_IDLE_NS);
        vs_list_del(&self->link);
    }
    return is_in_time;
}

/* Run jobs until this thread is not needed. The caller holds t->lock. */
static void threads_work(struct threads_exec *t, struct slot *self)
{
    for (bool may_sleep = true;;) {
        struct vs_job *job;

        if (self->is_recruited)
            self->is_recruited = t->is_recruiting = false;
        vs_exec_queue_move_due(&t->queue, vs_now_ns(&vs_clock_system));
        job = vs_exec_queue_take(&t->queue);
        if (job != NULL) {
            const struct recruit next = recruit_begin(t, true);

            pthread_mutex_unlock(&t->lock);
            recruit_finish(t, next);
            job->fn(job); /* After this call `job` may be freed memory. */
            pthread_mutex_lock(&t->lock);
            may_sleep = true;
        } else if (!t->is_stopping && (may_sleep || needs_timekeeper(t))) {
            may_sleep = threads_sleep(t, self);
        } else {
            return;
        }
    }
}

static void *threads_main(void *arg)
{
    struct slot *self = arg;
    struct threads_exec *t = self->pool;
    pthread_t previous;
    bool has_previous;

    threads_self = t;
    pthread_setname_np(pthread_self(), t->name);
    (void)setpriority(PRIO_PROCESS, 0, t->nice); /* It has inherited that of the submitter. */
    pthread_mutex_lock(&t->lock);
    threads_work(t, self);
    has_previous = t->has_exited;
    previous = t->exited;
    t->has_exited = true;
    t->exited = pthread_self();
    slot_vacate(t, self);
    pthread_mutex_unlock(&t->lock);
    if (has_previous)
        VS_ASSERT(pthread_join(previous, NULL) == 0);
    return NULL;
}

/* ---- the operations ---- */

static void threads_submit(struct vs_exec *e, struct vs_job *job)
{
    struct threads_exec *t = threads_of(e);
    struct recruit r;

    pthread_mutex_lock(&t->lock);
    vs_exec_queue_add(&t->queue, job);
    r = recruit_begin(t, true);
    pthread_mutex_unlock(&t->lock);
    recruit_finish(t, r);
}

static void threads_after(struct vs_exec *e, struct vs_job *job, int64_t delay_ns)
{
    struct threads_exec *t = threads_of(e);
    const int64_t due_ns = vs_exec_due_ns(vs_now_ns(&vs_clock_system), delay_ns);
    struct recruit r;

    pthread_mutex_lock(&t->lock);
    if (vs_exec_queue_add_timer(&t->queue, job, due_ns) && t->timekeeper != NULL &&
        t->timekeeper_ns > due_ns)
        pthread_cond_signal(&t->timekeeper->wake);
    r = recruit_begin(t, true);
    pthread_mutex_unlock(&t->lock);
    recruit_finish(t, r);
}

static int threads_cancel_after(struct vs_exec *e, struct vs_job *job)
{
    struct threads_exec *t = threads_of(e);
    VS_LOCK_SCOPE(&t->lock);

    return vs_exec_queue_cancel(job);
}

static void threads_stop(struct vs_exec *e)
{
    struct threads_exec *t = threads_of(e);

    VS_ASSERT(threads_self != t);
    pthread_mutex_lock(&t->lock);
    t->is_stopping = true;
    for (unsigned i = 0; i < t->slot_count; i++)
        pthread_cond_signal(&t->slots[i].wake);
    while (t->thread_count > 0)
        pthread_cond_wait(&t->emptied, &t->lock);
    pthread_mutex_unlock(&t->lock);
    if (t->has_exited)
        VS_ASSERT(pthread_join(t->exited, NULL) == 0);

    VS_ASSERT(vs_list_empty(&t->queue.ready));
    vs_exec_queue_drop_timers(&t->queue);
    /* A job may finish before the call that submitted it has returned. */
    while (atomic_load(&t->recruiters) > 0)
        sched_yield();
    for (unsigned i = 0; i < t->slot_count; i++)
        pthread_cond_destroy(&t->slots[i].wake);
    pthread_cond_destroy(&t->emptied);
    pthread_mutex_destroy(&t->lock);
    if (t != &static_pool)
        free(t);
}

static struct vs_exec *threads_init(struct threads_exec *t, const char *name, struct slot *slots,
                                    unsigned thread_max)
{
    static const struct vs_exec_ops ops = { .submit = threads_submit,
                                            .after = threads_after,
                                            .cancel_after = threads_cancel_after,
                                            .stop = threads_stop };

    *t = (struct threads_exec){ .exec.ops = &ops,
                                .thread_max = thread_max,
                                .nice = getpriority(PRIO_PROCESS, 0),
                                .slots = slots };
    snprintf(t->name, sizeof(t->name), "%s", name);
    pthread_mutex_init(&t->lock, NULL);
    vs_cond_init(&t->emptied);
    vs_exec_queue_init(&t->queue);
    vs_list_init(&t->sleepers);
    vs_list_init(&t->vacant);
    return &t->exec;
}

int vs_exec_start(struct vs_exec **ret, const char *name, unsigned threads)
{
    struct threads_exec *t;

    if (threads < 1 || threads > VS_EXEC_THREADS_MAX)
        return -EINVAL;
    t = malloc(sizeof(*t) + threads * sizeof(struct slot));
    if (t == NULL)
        return -ENOMEM;
    *ret = threads_init(t, name, (struct slot *)(t + 1), threads);
    return 0;
}

struct vs_exec *vs_exec_start_static(const char *name)
{
    static struct slot slots[STATIC_THREADS_MAX];

    return threads_init(&static_pool, name, slots, STATIC_THREADS_MAX);
}
