/* Executors: queues of jobs with threads that run them. For tests there is one without threads,
 * which runs jobs when it is told to (tests/support).
 *
 * A job is the caller's memory, embedded in a request; its fn runs exactly once, on a thread of the
 * executor, never inside vs_exec_submit(). The queue is intrusive, so submit cannot fail; whoever
 * submits bounds the number of requests in flight.
 *
 * Threads: submit from any thread, also from inside a job. Locks: none held while fn runs. */
#ifndef VS_COMMON_OS_EXEC_H
#define VS_COMMON_OS_EXEC_H

#include "common/base/list.h"
#include <stdint.h>

struct vs_job;
typedef void vs_job_fn(struct vs_job *job);

struct vs_job {
    vs_job_fn *fn;
    struct vs_list link; /* private to the executor */
    int64_t due_ns;      /* time at which a delayed job is due; private to the executor */
};

struct vs_exec;

#define VS_EXEC_THREADS_MAX 64
#define VS_EXEC_IDLE_NS     INT64_C(5000000000) /* A thread exits after so long without a job. */

/* Make an executor that runs up to `threads` threads, as its jobs need them. The first 15
 * characters of `name` become their name. -EINVAL, -ENOMEM. */
int vs_exec_start(struct vs_exec **ret, const char *name, unsigned threads);

/* Run job->fn as soon as a thread is free. */
void vs_exec_submit(struct vs_exec *e, struct vs_job *job);

static inline void vs_exec_run(struct vs_exec *e, struct vs_job *job, vs_job_fn *fn)
{
    job->fn = fn;
    vs_exec_submit(e, job);
}

/* Run job->fn once, no earlier than `delay_ns` from now. */
void vs_exec_after(struct vs_exec *e, struct vs_job *job, int64_t delay_ns);

/* Take back a job given to vs_exec_after(): 1 = it will not run, 0 = it has run or is running. */
int vs_exec_cancel_after(struct vs_exec *e, struct vs_job *job);

/* Stop the executor and free it. Jobs that are due run first, later ones are dropped, and the
 * threads are joined. NULL is allowed. Once this has begun, only running jobs may submit further
 * jobs. */
void vs_exec_stop(struct vs_exec *e);

#endif
