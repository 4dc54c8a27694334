/* worker: a function that runs in the background, at intervals or on request.
 *
 * Happy path: a call, a pause, the next call. Calls of one worker never overlap. All workers of a
 * process share one pool, which starts a thread for each call that needs one, so a call may block
 * without delaying another worker. Pauses of a second or more are rounded to end at a whole second,
 * so that an idle process wakes once for all its workers.
 *
 * The struct is embedded in the object that the function works for. A zeroed one may be woken and
 * stopped, which does nothing.
 *
 * Threads: the owner starts. Any thread may wake, or stop, except that the function must not stop
 * its own worker. w->lock is not held during a call, and only locks of executors are taken under
 * it. */
#ifndef VS_COMMON_OS_WORKER_H
#define VS_COMMON_OS_WORKER_H

#include "common/base/list.h"
#include "common/os/exec.h"
#include <pthread.h>

#define VS_WORKER_NEVER   INT64_MAX /* as a pause: until vs_worker_wake() */
#define VS_WORKER_SOON_NS 250000000

struct vs_worker;
typedef void vs_worker_fn(struct vs_worker *w);

struct vs_worker {
    int64_t pause_ns;   /* after each call; only the function may change it */
    bool has_work_left; /* likewise; the pause is a rest in the middle of a task */
    /* private from here on */
    struct vs_exec *exec;
    const char *name; /* NULL unless `exec` is the shared pool */
    vs_worker_fn *fn;
    struct vs_job job;
    struct vs_list link;  /* in the list of all workers, from the start until the stop */
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    enum { VS_WORKER_IDLE, VS_WORKER_QUEUED, VS_WORKER_RUNNING } state;
    int64_t due_ns; /* of the next call; during a call, the earliest one that was requested */
    uint64_t calls; /* how many have begun */
    bool is_stopping, is_stopped, keeps_pace;
    bool is_call_owed; /* to vs_workers_run() */
};

/* Call `fn(w)` in `first_ns`, and then `pause_ns` after each call. `name` is static, has at most 15
 * characters, and names the thread during a call. */
void vs_worker_start(struct vs_worker *w, const char *name, int64_t first_ns, int64_t pause_ns,
                     vs_worker_fn *fn);
/* The same on an executor, which must outlive the stop. Pauses are not rounded. */
void vs_worker_start_on(struct vs_worker *w, struct vs_exec *exec, int64_t first_ns,
                        int64_t pause_ns, vs_worker_fn *fn);

/* Make another call begin within `delay_ns`, or right after the running one if that ends later. */
void vs_worker_wake(struct vs_worker *w, int64_t delay_ns);

/* For the function: wait for this long. False: the worker is being stopped. */
bool vs_worker_sleep(struct vs_worker *w, int64_t ns);

/* When this returns, no call runs and none will begin. It may be called more than once. */
void vs_worker_stop(struct vs_worker *w);

/* Give each worker of this process that has a call scheduled one that begins now, and wait until
 * all are idle: none runs, has work left, or is due within VS_WORKER_SOON_NS. Only pauses are
 * skipped, so a function must read the clock before it takes something as expired.
 *
 * -ETIMEDOUT: one is still busy at `until_ns` of vs_clock_system, and *ret_busy is its name.
 * Threads: any, but no worker's function. */
int vs_workers_run(int64_t until_ns, const char **ret_busy);
/* Exempt a started worker from vs_workers_run(), because its pauses are part of its result. */
void vs_worker_keep_pace(struct vs_worker *w);

#endif
