/* recovery_watch: the thread that surveys the replicas. */
#include "fs/admin/machines/recovery_watch.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/admin/machines/local.h"
#include "fs/admin/machines/registry.h"
#include "fs/admin/machines/survey.h"
#include <signal.h>
#include <time.h>

struct watch {
    struct vs_worker worker;
    struct cluster_json file; /* the cluster, and the one replica to ask */
    unsigned first_replica;   /* of the list that this process started with */
    struct machine_list surveyed, found, saved;
    struct surveyed_replica replicas[MACHINES_MAX];
    char why[VS_WHY_BYTES];
};

static int fetch_list(struct watch *w, const struct machine *from)
{
    struct registry registry;
    int r;

    w->file.metas_count = 1;
    machine_url(from, MACHINE_REPLICA_PORT, w->file.metas[0].url);
    r = registry_open(&registry, &w->file, w->why);
    if (r == 0)
        r = registry_read(&registry, &w->found, w->why);
    registry_close(&registry);
    return r;
}

static void save_if_later(struct watch *w, const struct machine *from)
{
    VS_AUTO_FD int lock = machine_lock(w->why);

    if (lock >= 0 && machine_saved_list(&w->saved, w->why) == 0 &&
        machine_list_first_replica(&w->found) > machine_list_first_replica(&w->saved) &&
        machine_save_list(&w->found, w->why) == 0)
        vs_info("machine %s: has recovered metadata -> following it", from->name);
}

/* On the machine that recovers, the command has saved the list. */
static void restart_if_recovered(struct watch *w)
{
    VS_AUTO_FREE char *program = NULL;
    VS_AUTO_FD int lock = -1;
    sigset_t none;

    if (machine_saved_list(&w->saved, w->why) < 0 ||
        machine_list_first_replica(&w->saved) == w->first_replica)
        return;
    lock = machine_lock(w->why); /* Let a change finish, though it could be repeated. */
    program = realpath("/proc/self/exe", NULL);
    /* This thread blocks all signals, and the new program would inherit that. */
    sigemptyset(&none);
    pthread_sigmask(SIG_SETMASK, &none, NULL);
    if (lock >= 0 && program != NULL)
        execl(program, program, "agent", (char *)NULL);
    _exit(EXIT_FAILURE); /* systemd starts it again. */
}

static void look_once(struct watch *w)
{
    if (machine_saved_list(&w->surveyed, w->why) < 0 ||
        survey_replicas(&w->surveyed, &w->file.cluster, w->replicas) < 0)
        return;
    for (unsigned i = 0; i < w->surveyed.machine_count; i++) {
        const struct machine *m = &w->surveyed.machines[i];

        if (w->replicas[i].has_quorum && w->replicas[i].id != m->replica && fetch_list(w, m) == 0)
            save_if_later(w, m);
    }
}

static void watch_run(struct vs_worker *worker)
{
    struct watch *w = vs_container_of(worker, struct watch, worker);

    look_once(w);
    restart_if_recovered(w);
}

int recovery_watch_start(const struct vs_id *cluster, const struct machine_list *current)
{
    struct watch *w = calloc(1, sizeof(*w));

    if (w == NULL)
        return -ENOMEM;
    w->file.cluster = *cluster;
    w->first_replica = machine_list_first_replica(current);
    vs_worker_start(&w->worker, "vs-recovery", 0, RECOVERY_WATCH_MS * VS_NS_PER_MS, watch_run);
    return 0;
}
