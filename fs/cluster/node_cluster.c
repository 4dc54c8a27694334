/* node_cluster: the host of the nodes of a local cluster. */
#include "fs/cluster/node_cluster.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/cluster/cluster_run.h"
#include "fs/command/command.h"
#include "meta/client/connection.h"
#include <libgen.h>
#include <stdio.h>
#include <string.h>

static int create(void *host, const struct node_change *c, const struct ns_node *old,
                  struct ns_node *node, char *why)
{
    struct cluster_run *run = host;

    /* A node that has never registered is only in cluster.json. */
    while (cluster_json_node(&run->file, node->name) != NULL)
        snprintf(node->name, sizeof(node->name), "n%lu", strtoul(node->name + 1, NULL, 10) + 1);
    return cluster_run_add_node(run, node->name, c->place, c->domain, old != NULL ? old->name : "",
                                why);
}

static int apply(void *host, const struct ns_node *node, char *why)
{
    return node->state == NS_NODE_GONE ? cluster_run_drop_node(host, node->name, why) : 0;
}

static int change(struct cluster_run *run, const struct node_change *c, struct ns_node *ret,
                  char *why)
{
    struct meta_connection replicas;
    int r = meta_connection_open(&replicas, &run->file);
    const struct node_admin admin = { .meta = replicas.meta,
                                      .clock = &vs_clock_system,
                                      .host = run,
                                      .create = create,
                                      .apply = apply };

    if (r < 0)
        snprintf(why, NODE_ADMIN_WHY_BYTES, "no metadata replica of %s responds; start them",
                 run->path);
    else
        r = node_admin_run(&admin, c, ret, why);
    meta_connection_close(&replicas);
    if (r == -ENOENT && c->state == NS_NODE_GONE && cluster_json_node(&run->file, c->name) != NULL)
        r = cluster_run_drop_node(run, c->name, why);
    return r;
}

int node_cluster_change(const char *cluster_file, const struct node_change *c, struct ns_node *ret)
{
    VS_AUTO_FREE struct cluster_run *run = calloc(1, sizeof(*run));
    VS_AUTO_FREE char *dir = strdup(cluster_file);
    char why[NODE_ADMIN_WHY_BYTES] = "out of memory";
    int r = run != NULL && dir != NULL ? cluster_run_open(run, dirname(dir), NULL, why) : -ENOMEM;

    if (r < 0)
        return cli_fail("%s", why);
    vs_log_set_level(VS_LOG_WARN);
    if (run->file.metas_count == 0)
        r = vs_explain(
            -EINVAL, why, sizeof(why),
            "the metadata of %s is kept by its mount, so the number of its nodes is "
            "fixed; copy the videos into a cluster with replicas (vstackfs up --metas 3)",
            run->path);
    else
        r = change(run, c, ret, why);
    cluster_run_close(run);
    return r < 0 ? cli_fail("%s", why) : 0;
}
