/* The inside of an executor; for the files exec*.c and the executors of the tests only. */
#ifndef VS_COMMON_OS_EXEC_IMPL_H
#define VS_COMMON_OS_EXEC_IMPL_H

#include "common/os/exec.h"

struct vs_exec_ops {
    void (*submit)(struct vs_exec *e, struct vs_job *job);
    void (*after)(struct vs_exec *e, struct vs_job *job, int64_t delay_ns);
    int (*cancel_after)(struct vs_exec *e, struct vs_job *job);
    void (*stop)(struct vs_exec *e);
};

/* The part that all executors share. Each implementation embeds it as its first member. */
struct vs_exec {
    const struct vs_exec_ops *ops;
};

/* The jobs of an executor, guarded by its lock. A job is on at most one of the lists, so it can be
 * taken off without knowing which one. */
struct vs_exec_queue {
    struct vs_list ready; /* jobs that may run now, in order of arrival */
    /* delayed jobs, the earliest `due_ns` first; jobs of equal time in order of arrival */
    struct vs_list timers;
};

/* Return now + delay, or INT64_MAX (never) when the sum would overflow. */
static inline int64_t vs_exec_due_ns(int64_t now_ns, int64_t delay_ns)
{
    return delay_ns < INT64_MAX - now_ns ? now_ns + delay_ns : INT64_MAX;
}

/* Start the executor of common/os/worker.c. It is in static storage, so this cannot fail, and it
 * must be stopped before it is started again. */
struct vs_exec *vs_exec_start_static(const char *name);

void vs_exec_queue_init(struct vs_exec_queue *q);
void vs_exec_queue_add(struct vs_exec_queue *q, struct vs_job *job);
/* Add a delayed job. True: it is now the earliest one. */
bool vs_exec_queue_add_timer(struct vs_exec_queue *q, struct vs_job *job, int64_t due_ns);
/* Move the delayed jobs that are due at `now_ns` to the ready jobs. */
void vs_exec_queue_move_due(struct vs_exec_queue *q, int64_t now_ns);
/* Take the next ready job off the queue; NULL when there is none. */
struct vs_job *vs_exec_queue_take(struct vs_exec_queue *q);
/* Take a job off the queue. Returns 1, or 0 when it is on no list any more. */
int vs_exec_queue_cancel(struct vs_job *job);
/* Take all delayed jobs off the queue that are not due yet. */
void vs_exec_queue_drop_timers(struct vs_exec_queue *q);
/* Return the time of the earliest delayed job; INT64_MAX when there is none. */
int64_t vs_exec_queue_next_ns(const struct vs_exec_queue *q);

#endif
