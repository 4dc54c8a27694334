/* cluster_view: asks the metadata replicas for the state of a cluster and makes one report of
 * it. */
#include "fs/admin/support/cluster_view.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "common/cluster/identity_update.h"
#include "common/http/cluster_format.h"
#include "common/os/exec.h"
#include "meta/report/connection.h"
#include "meta/report/verdict.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Read the list of replicas from the status of a mount. */
static unsigned view_metas(const struct vs_json *said,
                           struct meta_replica_status metas[CLUSTER_METAS_MAX])
{
    const struct vs_json *n = vs_json_first(said);
    unsigned count = 0;

    for (; n != NULL && count < CLUSTER_METAS_MAX; n = vs_json_next(n)) {
        const char *id = vs_json_get_text(n, "id"), *url = vs_json_get_text(n, "url");
        const char *state = vs_json_get_text(n, "state"), *role = vs_json_get_text(n, "role");
        struct meta_replica_status *m = &metas[count++];

        snprintf(m->id, sizeof(m->id), "%s", id != NULL ? id : "");
        snprintf(m->url, sizeof(m->url), "%s", url != NULL ? url : "");
        snprintf(m->role, sizeof(m->role), "%s", role != NULL ? role : "");
        m->reachable = state != NULL && strcmp(state, "up") == 0;
    }
    return count;
}

static struct vs_json *view_json(const struct cluster_json *file, const char *cluster_file,
                                 const struct meta_replica_status *metas, unsigned count,
                                 struct vs_json *nodes, const struct meta_replica_status *by)
{
    struct vs_json *machines = cluster_file_machines(cluster_file);
    const struct verdict_facts facts = { .cluster_file = cluster_file,
                                         .machines = machines,
                                         .is_cluster = true,
                                         .is_local_cluster = verdict_is_local_cluster(file),
                                         .replicas = metas,
                                         .replica_count = count,
                                         .now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S,
                                         .nodes = nodes,
                                         .count = VERDICT_COUNT_NEVER,
                                         .repair = metas_ask_repair(metas, count) };
    struct vs_json *j = vs_json_object();
    struct verdict verdict;

    verdict_make(&facts, j, &verdict);
    verdict_tolerance_to_json(&facts, j);
    vs_json_free(machines);
    if (facts.repair.is_known)
        vs_json_set(j, "repair", repair_report_json(&facts.repair));
    vs_json_set_text(j, "cluster", cluster_file);
    vs_json_set_text(j, "metadata", "replicas");
    metas_ask_to_json(metas, count, j);
    vs_json_set_text(j, "nodes_said_by", by->id);
    vs_json_set(j, "nodes", nodes);
    return j;
}

static int view_ask(const struct cluster_json *file, const char *cluster_file,
                    const struct vs_json *said, struct vs_json **ret)
{
    struct meta_replica_status metas[CLUSTER_METAS_MAX] = { 0 };
    unsigned count = view_metas(said, metas);
    const struct meta_replica_status *by = NULL;
    struct http_client *client = NULL;
    struct vs_json *nodes = NULL;
    struct vs_exec *exec = NULL;
    int r = vs_exec_start(&exec, "ask", 1);

    if (r == 0)
        r = http_client_start(&client, exec);
    if (r == 0) {
        if (said == NULL) /* A second wait for a hung replica would exceed the time of a command. */
            count = meta_connection_ask(client, file, cluster_file, metas);
        r = metas_ask_nodes(client, metas, count, &nodes, &by);
    }
    for (unsigned i = 0; r == -VS_EDOWN && i < count; i++)
        if (metas[i].has_other_format)
            r = -VS_EOTHER_FORMAT;
    if (r == 0)
        *ret = view_json(file, cluster_file, metas, count, nodes, by);
    http_client_stop(client);
    vs_exec_stop(exec);
    return r;
}

int cluster_view(const char *cluster_file, const struct vs_json *metas, struct vs_json **ret,
                 char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    struct identity_update_config update = { .dir = NULL };
    char said[VS_WHY_BYTES] = "";
    int r = file != NULL ? cluster_file_load(cluster_file, file, said) : -ENOMEM;

    if (r < 0)
        return vs_explain(r, why, "%.900s", said[0] != '\0' ? said : vs_err_text(r));
    if (file->metas_count == 0) {
        vs_why_printf(
            why, "%.600s: the metadata of this cluster is held by its only mount; use --mount MNT",
            cluster_file);
        return -EINVAL;
    }
    for (unsigned i = 0; i < file->metas_count; i++)
        identity_update_add(&update, file->metas[i].url);
    identity_update_once(&update);
    r = view_ask(file, cluster_file, metas, ret);
    if (r == -VS_EDOWN)
        vs_why_printf(why, "no metadata replica of %.600s responds; start them (%s)", cluster_file,
                      cluster_file_start_advice(cluster_file));
    else if (r == -VS_EOTHER_FORMAT)
        vs_why_printf(
            why,
            "the metadata replicas of %.600s have another cluster format; " CLUSTER_FORMAT_REMEDY,
            cluster_file);
    else if (r == -EBADMSG || r == -EMSGSIZE)
        vs_why_printf(
            why,
            "%.600s: unexpected list of nodes from the metadata replicas; do they run another "
            "version of V-Stack?",
            cluster_file);
    else if (r < 0)
        vs_why_printf(why, "%.600s: the metadata replicas did not list the nodes: %s; try again",
                      cluster_file, vs_err_text(r));
    return r;
}
