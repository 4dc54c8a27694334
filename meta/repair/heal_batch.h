/* heal_batch: works on several runs of chunks (meta/repair/heal_queue.h) at the same time.
 *
 * Happy path: each run gets some threads, which take its chunks in order. So one chunk is computed
 * while the next is read, and a store makes several fragments durable with one sync. After
 * HEAL_BATCH_NS no further chunk is begun, so that the owner sees changes of the stores.
 * Failure: each chunk has its own result. An error ends its run early.
 *
 * Threads: one at a time; heal_batch_run() waits for the stores and the metadata. */
#ifndef VS_META_REPAIR_HEAL_BATCH_H
#define VS_META_REPAIR_HEAL_BATCH_H

#include "common/base/clock.h"
#include "common/os/exec.h"
#include "meta/repair/heal_chunk.h"

#define HEAL_BATCH_NS        VS_NS_PER_S
#define HEAL_RUN_THREADS_MIN 4
#define HEAL_RUN_THREADS_MAX 8
#define HEAL_THREADS_MAX     32 /* HEAL_RUNS_MAX runs with the fewest threads */

/* One chunk or segment. */
struct heal_work {
    bool is_begun;
    int status; /* that of heal_chunk() */
    struct heal_result result;
};

struct heal_batch {
    const struct heal_env *env;
    const struct vs_clock *clock;
    unsigned threads;      /* HEAL_RUN_THREADS_MIN .. HEAL_THREADS_MAX */
    struct heal_runs runs; /* the input */
    struct heal_work work[HEAL_RUNS_MAX][HEAL_RUN_CHUNKS_MAX]; /* the results */
    _Atomic bool is_stopping; /* Any thread may set this: no further chunk is begun. */
    /* private from here on */
    struct vs_exec *exec; /* started at the first use */
    const struct heal_queue *queue;
    int64_t until_ns;
    _Atomic unsigned next[HEAL_RUNS_MAX];
};

/* Return how many threads each of so many runs gets. */
static inline unsigned heal_batch_depth(unsigned threads, unsigned runs)
{
    return threads / runs < HEAL_RUN_THREADS_MAX ? threads / runs : HEAL_RUN_THREADS_MAX;
}

/* Work on b->runs. */
void heal_batch_run(struct heal_batch *b, const struct heal_queue *queue);
/* Work on one chunk in this thread. `is_suspect`: a reader got wrong bytes. */
void heal_batch_one(const struct heal_env *env, const struct heal_due *due, bool is_suspect,
                    struct heal_work *ret);
void heal_batch_close(struct heal_batch *b);

#endif
