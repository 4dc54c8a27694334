/* run_workers: waits for each kind of background work in turn. */
#include "fs/mount/report/run_workers.h"
#include "common/base/cleanup.h"
#include "common/http/workers_route.h"
#include "common/os/min_timeout.h"
#include "common/os/worker.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/start/cluster.h"
#include "fs/mount/start/metas.h"
#include "fs/mount/tree/files.h"
#include "meta/gc/collect.h"
#include "meta/report/http_ask.h"

/* Periodic workers do not wake each other. In the second round they see the results of the first,
 * as when the repair finds what a scrub has reported. */
#define ROUNDS 2

static int64_t left_ns(int64_t until_ns)
{
    return until_ns - vs_now_ns(&vs_clock_system);
}

int run_workers_media(struct vsfs *fs, int64_t timeout_ns)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + timeout_ns;
    const int r = files_await_releases(fs, timeout_ns);

    return r < 0 ? r : media_worker_idle_wait(fs, left_ns(until_ns));
}

static int daemon_run(struct vsfs *fs, const char *origin)
{
    VS_AUTO_FREE struct http_ask *ask = calloc(1, sizeof(*ask));

    if (ask == NULL)
        return -ENOMEM;
    ask->origin = origin;
    ask->path = WORKERS_ROUTE_PATH;
    ask->is_post = true;
    ask->timeout_ms = RUN_WORKERS_S * 1000;
    http_ask_all(data_cluster_client(fs), ask, 1);
    vs_json_free(ask->json);
    return ask->status == -EBADMSG ? -EBUSY : ask->status;
}

static int nodes_run(struct vsfs *fs, int64_t until_ns)
{
    int r = 0;

    store_set_refresh(&fs->stores, left_ns(until_ns));
    for (unsigned i = 0; r == 0 && i < fs->stores.count; i++) {
        char origin[STORE_SET_PATH_BYTES];
        struct store_health health;

        store_set_health(&fs->stores, i, &health);
        if (store_health_is_readable(&health))
            r = daemon_run(fs, store_set_path(&fs->stores, i, origin));
    }
    return r;
}

static int replicas_run(struct vsfs *fs)
{
    struct meta_replica_status replicas[CLUSTER_METAS_MAX];
    const unsigned count = data_metas_ask(fs, replicas);
    int r = 0;

    for (unsigned i = 0; r == 0 && i < count; i++)
        if (replicas[i].reachable)
            r = daemon_run(fs, replicas[i].url);
    return r;
}

static int daemons_run(struct vsfs *fs, int64_t until_ns, const char **ret_unfinished)
{
    int r;

    *ret_unfinished = "a node";
    r = nodes_run(fs, until_ns);
    if (r == 0) {
        *ret_unfinished = "a metadata replica";
        r = replicas_run(fs);
    }
    store_set_refresh(&fs->stores, left_ns(until_ns)); /* The repair has changed their counts. */
    return r;
}

static int run_round(struct vsfs *fs, int64_t until_ns, const char **ret_unfinished)
{
    int r;

    *ret_unfinished = "the closing of files";
    r = files_await_releases(fs, left_ns(until_ns));
    if (r == 0 && fs->nodes != NULL)
        r = daemons_run(fs, until_ns, ret_unfinished);
    if (r == 0) {
        *ret_unfinished = "the description of videos";
        r = media_worker_idle_wait(fs, left_ns(until_ns));
    }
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
