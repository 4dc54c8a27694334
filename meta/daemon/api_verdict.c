/* GET /verdict: the verdict on the cluster, as `vstackfs status --cluster` gives it, for the page
 * of this replica.
 *
 * Failure modes: 503 if there is no memory. */
#include "meta/daemon/server.h"

#include "common/base/cleanup.h"
#include "meta/daemon/nodes.h"
#include "meta/report/nodes_report.h"
#include "meta/report/verdict.h"

#include <stdio.h>
#include <stdlib.h>

/* Ask all replicas. One that is alone, or does not vote, knows only itself. */
static unsigned ask_replicas(struct meta_server *m, struct http_client *client,
                             struct meta_replica_status replicas[MEMBER_SET_MAX])
{
    struct member_set set;
    struct vs_json *health;

    if (!meta_peers_members(&m->peers, &set)) {
        health = meta_health_json(m);
        snprintf(replicas[0].id, sizeof(replicas[0].id), "%u", m->id);
        metas_ask_read(&replicas[0], &m->meta->cluster, health);
        replicas[0].is_in_step = replicas[0].leads;
        vs_json_free(health);
        return 1;
    }
    for (unsigned i = 0; i < set.count; i++) {
        snprintf(replicas[i].id, sizeof(replicas[i].id), "%u", set.member[i].pid);
        snprintf(replicas[i].url, sizeof(replicas[i].url), "%s", set.member[i].url);
    }
    metas_ask(client, &m->meta->cluster, replicas, set.count);
    return set.count;
}

static struct vs_json *list_nodes(struct meta_server *m, struct meta_nodes_row *rows)
{
    const unsigned count = meta_nodes_list(m->nodes, rows, META_NODES_ROWS_MAX);
    struct vs_json *nodes = vs_json_array();

    for (unsigned i = 0; i < count; i++) {
        struct vs_json *row = vs_json_object();

        meta_node_set_row(row, &rows[i]);
        (void)nodes_report_add(row, nodes); /* The row is this replica's own. */
        vs_json_free(row);
    }
    return nodes;
}

void meta_verdict(struct meta_server *m, struct http_req *q)
{
    VS_AUTO_FREE struct meta_nodes_row *rows = calloc(META_NODES_ROWS_MAX, sizeof(*rows));
    struct meta_replica_status replicas[MEMBER_SET_MAX] = { 0 };
    struct verdict_facts f = { .is_cluster = true,
                               .replicas = replicas,
                               .now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S,
                               .count = VERDICT_COUNT_NEVER };
    struct http_client *client;
    struct vs_json *nodes, *j;
    struct verdict verdict;

    if (rows == NULL || http_client_start(&client, NULL) < 0) {
        http_reply_error(q, 503, "busy", "Out of memory; retry in a second.");
        return;
    }
    f.replica_count = ask_replicas(m, client, replicas);
    http_client_stop(client);
    f.repair = metas_ask_repair(replicas, f.replica_count);
    f.nodes = nodes = list_nodes(m, rows);
    j = vs_json_object();
    verdict_make(&f, j, &verdict);
    vs_json_free(nodes);
    http_reply_json(q, 200, j);
}
