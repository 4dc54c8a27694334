/* run_workers: waits for each kind of background work in turn. */
#include "fs/mount/jobs/run_workers.h"
#include "common/os/min_timeout.h"
#include "common/os/worker.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "meta/gc/collect.h"

/* Periodic workers do not wake each other. In the second round they see the results of the first,
 * as when the repair finds what a scrub has reported. */
#define ROUNDS 2

static int64_t left_ns(int64_t until_ns)
{
    return until_ns - vs_now_ns(&vs_clock_system);
}

static int run_round(struct vsfs *fs, int64_t until_ns, const char **ret_unfinished)
{
    int r;

    *ret_unfinished = "the description of videos";
    r = media_worker_idle_wait(fs, left_ns(until_ns));
    if (r == 0)
        r = vs_workers_run(until_ns, ret_unfinished);
    /* Waiting would also write the entries that no user would miss, and wake disks for them. */
    if (r == 0 && fs->copy != NULL && meta_copy_lag_ms(fs->copy) > 0) {
        *ret_unfinished = "the metadata log";
        r = meta_copy_await(fs->copy);
    }
    if (r == 0 && fs->collect != NULL) {
        *ret_unfinished = "garbage collection";
        r = collect_drain(fs->collect, left_ns(until_ns));
        if (r == -EBUSY) /* During a deletion hold it has nothing to do. */
            r = 0;
    }
    return r;
}

int run_workers(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    const int64_t until_ns =
        vs_now_ns(&vs_clock_system) + vs_timeout_ns(RUN_WORKERS_S * VS_NS_PER_S);

    for (unsigned round = 0; round < ROUNDS; round++) {
        const char *unfinished;
        const int r = run_round(fs, until_ns, &unfinished);

        if (r < 0)
            return vs_explain(r, why, "%s has not finished: %s", unfinished, vs_err_text(r));
    }
    return 0;
}
