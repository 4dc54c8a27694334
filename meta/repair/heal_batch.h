/* heal_batch: heals several chunks at the same time, so that one is computed while another waits
 * for its disks, and the stores make many fragments durable with one sync.
 *
 * Happy path: heal_batch_run() gives each chunk to a thread of its own and returns when all are
 * done. Failure: each chunk has its own result, and none changes that of another.
 *
 * Threads: one at a time; heal_batch_run() waits for the stores and the metadata. */
#ifndef VS_META_REPAIR_HEAL_BATCH_H
#define VS_META_REPAIR_HEAL_BATCH_H

#include "common/os/exec.h"
#include "common/os/waiter.h"
#include "meta/repair/heal_chunk.h"
#include "meta/repair/heal_queue.h"

#define HEAL_AT_ONCE 4

/* One chunk or segment. */
struct heal_work {
    struct heal_due due;
    bool is_suspect; /* A reader got wrong bytes. */
    int status;      /* result: that of heal_chunk() */
    struct heal_result result;
    /* private from here on */
    const struct heal_env *env;
    struct vs_job job;
    struct waiter waiter;
};

/* Heal work[0 .. count), at most HEAL_AT_ONCE, on the threads of `exec`. A single one is healed by
 * this thread. */
void heal_batch_run(struct vs_exec *exec, const struct heal_env *env, struct heal_work *work,
                    unsigned count);

#endif
