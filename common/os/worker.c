/* worker: one job that submits itself again, and the pool that the workers share.
 *
 * vs_worker_stop() does not destroy the lock, because a later wake or stop needs it; on Linux an
 * unused lock holds no resources. */
#include "common/os/worker.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/exec_impl.h"
#include "common/os/thread.h"
#include <errno.h>
#include <unistd.h>

#define POOL_NAME    "vs-worker"
#define IDLE_POLL_US 10000

/* The pool exists while it has workers. */
static struct {
    pthread_mutex_t lock;
    struct vs_exec *exec;
    unsigned workers;
} pool = { .lock = PTHREAD_MUTEX_INITIALIZER };

/* All started workers. This lock is taken before that of a worker. */
static struct {
    pthread_mutex_t lock;
    struct vs_list list;
} all = { .lock = PTHREAD_MUTEX_INITIALIZER, .list = VS_LIST_INIT(all.list) };

/* A child process has none of the threads. */
static void pool_forget(void)
{
    pthread_mutex_init(&pool.lock, NULL);
    pool.exec = NULL;
    pool.workers = 0;
    pthread_mutex_init(&all.lock, NULL);
    vs_list_init(&all.list);
}

static void pool_watch_forks(void)
{
    (void)pthread_atfork(NULL, NULL, pool_forget);
}

static void watch_forks_once(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, pool_watch_forks);
}

static struct vs_exec *pool_get(void)
{
    watch_forks_once();
    VS_LOCK_SCOPE(&pool.lock);
    if (pool.workers++ == 0)
        pool.exec = vs_exec_start_static(POOL_NAME);
    return pool.exec;
}

static void pool_put(void)
{
    VS_LOCK_SCOPE(&pool.lock);

    VS_ASSERT(pool.workers > 0);
    if (--pool.workers == 0)
        vs_exec_stop(vs_take(&pool.exec));
}

/* The caller holds w->lock. */
static void worker_queue(struct vs_worker *w, int64_t now_ns, int64_t due_ns)
{
    w->due_ns = due_ns;
    w->state = due_ns == INT64_MAX ? VS_WORKER_IDLE : VS_WORKER_QUEUED;
    if (w->state == VS_WORKER_QUEUED)
        vs_exec_after(w->exec, &w->job, due_ns > now_ns ? due_ns - now_ns : 0);
}

static int64_t pause_end_ns(const struct vs_worker *w, int64_t now_ns)
{
    const int64_t end_ns = vs_exec_due_ns(now_ns, w->pause_ns);

    if (w->name == NULL || w->pause_ns < VS_NS_PER_S || end_ns > INT64_MAX - VS_NS_PER_S)
        return end_ns;
    return (end_ns + VS_NS_PER_S / 2) / VS_NS_PER_S * VS_NS_PER_S;
}

static void worker_job(struct vs_job *job)
{
    struct vs_worker *w = vs_container_of(job, struct vs_worker, job);
    int64_t now_ns, end_ns;

    pthread_mutex_lock(&w->lock);
    VS_ASSERT(w->state == VS_WORKER_QUEUED);
    w->state = VS_WORKER_RUNNING;
    w->due_ns = INT64_MAX;
    w->calls++;
    pthread_mutex_unlock(&w->lock);
    if (w->name != NULL)
        pthread_setname_np(pthread_self(), w->name);
    w->fn(w);
    if (w->name != NULL)
        pthread_setname_np(pthread_self(), POOL_NAME);
    now_ns = vs_now_ns(&vs_clock_system);
    end_ns = pause_end_ns(w, now_ns);
    VS_LOCK_SCOPE(&w->lock);
    if (w->is_stopping) {
        w->state = VS_WORKER_IDLE;
        pthread_cond_broadcast(&w->changed);
    } else {
        worker_queue(w, now_ns, w->due_ns < end_ns ? w->due_ns : end_ns);
    }
}

static void worker_init(struct vs_worker *w, struct vs_exec *exec, const char *name,
                        int64_t pause_ns, vs_worker_fn *fn)
{
    VS_ASSERT(w->exec == NULL);
    *w = (struct vs_worker){ .pause_ns = pause_ns,
                             .exec = exec,
                             .name = name,
                             .fn = fn,
                             .job.fn = worker_job,
                             .due_ns = INT64_MAX };
    pthread_mutex_init(&w->lock, NULL);
    vs_cond_init(&w->changed);
    watch_forks_once();
    VS_LOCK_SCOPE(&all.lock);
    vs_list_add_tail(&all.list, &w->link);
}

void vs_worker_start(struct vs_worker *w, const char *name, int64_t first_ns, int64_t pause_ns,
                     vs_worker_fn *fn)
{
    worker_init(w, pool_get(), name, pause_ns, fn);
    vs_worker_wake(w, first_ns);
}

void vs_worker_start_on(struct vs_worker *w, struct vs_exec *exec, int64_t first_ns,
                        int64_t pause_ns, vs_worker_fn *fn)
{
    worker_init(w, exec, NULL, pause_ns, fn);
    vs_worker_wake(w, first_ns);
}

/* The caller holds w->lock. */
static void worker_advance(struct vs_worker *w, int64_t now_ns, int64_t due_ns)
{
    if (w->is_stopping || due_ns >= w->due_ns)
        return;
    if (w->state == VS_WORKER_RUNNING)
        w->due_ns = due_ns;
    else if (w->state == VS_WORKER_IDLE || vs_exec_cancel_after(w->exec, &w->job) == 1)
        worker_queue(w, now_ns, due_ns); /* Otherwise the call is about to begin. */
}

void vs_worker_wake(struct vs_worker *w, int64_t delay_ns)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);

    if (w->exec == NULL)
        return;
    VS_LOCK_SCOPE(&w->lock);
    worker_advance(w, now_ns, vs_exec_due_ns(now_ns, delay_ns));
}

bool vs_worker_sleep(struct vs_worker *w, int64_t ns)
{
    const int64_t until_ns = vs_exec_due_ns(vs_now_ns(&vs_clock_system), ns);
    VS_LOCK_SCOPE(&w->lock);

    while (!w->is_stopping && ns > 0 && vs_cond_wait_until(&w->changed, &w->lock, until_ns))
        ;
    return !w->is_stopping;
}

void vs_worker_stop(struct vs_worker *w)
{
    bool uses_pool;

    if (w->exec == NULL)
        return;
    pthread_mutex_lock(&w->lock);
    w->is_stopping = true;
    pthread_cond_broadcast(&w->changed);
    if (w->state == VS_WORKER_QUEUED && vs_exec_cancel_after(w->exec, &w->job) == 1)
        w->state = VS_WORKER_IDLE;
    while (w->state != VS_WORKER_IDLE)
        pthread_cond_wait(&w->changed, &w->lock);
    uses_pool = w->name != NULL && !w->is_stopped;
    w->is_stopped = true;
    pthread_mutex_unlock(&w->lock);
    pthread_mutex_lock(&all.lock);
    vs_list_del(&w->link);
    pthread_mutex_unlock(&all.lock);
    if (uses_pool)
        pool_put();
}

/* ---- all workers ---- */

void vs_worker_keep_pace(struct vs_worker *w)
{
    VS_LOCK_SCOPE(&w->lock);
    w->keeps_pace = true;
}

static void workers_owe_calls(void)
{
    struct vs_worker *w;

    VS_LOCK_SCOPE(&all.lock);
    vs_list_each (w, &all.list, link) {
        VS_LOCK_SCOPE(&w->lock);
        w->is_call_owed = true;
    }
}

/* Begin the call that is owed, and say whether the worker is busy. The caller holds w->lock. */
static bool worker_hurry(struct vs_worker *w, int64_t now_ns)
{
    /* Only the end of a running call shows whether it wants another one. */
    if (w->state == VS_WORKER_RUNNING)
        return true;
    if (w->state == VS_WORKER_IDLE) {
        w->is_call_owed = false;
        return false;
    }
    if (w->is_call_owed)
        worker_advance(w, now_ns, now_ns);
    w->is_call_owed = false;
    return w->has_work_left || w->due_ns - now_ns <= VS_WORKER_SOON_NS;
}

/* Returns the name of a busy worker, or NULL. *ret_calls is the sum of all calls. */
static const char *workers_hurry(uint64_t *ret_calls)
{
    const char *busy = NULL;
    struct vs_worker *w;

    *ret_calls = 0;
    VS_LOCK_SCOPE(&all.lock);
    vs_list_each (w, &all.list, link) {
        VS_LOCK_SCOPE(&w->lock);
        if (w->keeps_pace)
            continue;
        *ret_calls += w->calls;
        if (worker_hurry(w, vs_now_ns(&vs_clock_system)))
            busy = w->name != NULL ? w->name : POOL_NAME;
    }
    return busy;
}

int vs_workers_run(int64_t until_ns, const char **ret_busy)
{
    workers_owe_calls();
    for (;;) {
        uint64_t calls, calls_again = 0;
        const char *busy = workers_hurry(&calls);

        /* One that was seen late may have woken one that was seen early. */
        if (busy == NULL)
            busy = workers_hurry(&calls_again);
        if (busy == NULL && calls_again == calls)
            return 0;
        if (busy != NULL && vs_now_ns(&vs_clock_system) >= until_ns) {
            *ret_busy = busy;
            return -ETIMEDOUT;
        }
        usleep(IDLE_POLL_US);
    }
}
