/* node_cluster: the hosts of a cluster's nodes, and the choice between them. */
#include "fs/admin/up/node_cluster.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/admin/machines/node_machine.h"
#include "fs/admin/support/command.h"
#include "fs/admin/up/cluster_run.h"
#include "meta/client/sums_read.h"
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* ---- clusters of `vstackfs up` ---- */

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

/* ---- clusters whose daemons are started by hand ---- */

/* Nothing here can start a daemon, so print the command that does. */
static int explain_start(void *host, const struct node_change *c, const struct ns_node *old,
                         struct ns_node *node, char *why)
{
    const struct cluster_json *file = host;
    char cluster[VS_ID_TEXT_BYTES], metas[400] = "";

    vs_id_to_text(&file->cluster, cluster);
    for (unsigned i = 0; i < file->metas_count; i++)
        snprintf(metas + strlen(metas), sizeof(metas) - strlen(metas), "%s%s", i > 0 ? "," : "",
                 file->metas[i].url);
    return vs_explain(
        -EOPNOTSUPP, why,
        "the daemons of this cluster are started by hand; nothing was changed. On the "
        "machine with the disk, run: vstack-node --id %s --listen HOST:PORT --data "
        "%.200s --cluster %s --metas %s%s%s%s%s%s",
        node->name, c->place, cluster, metas, c->domain != NULL ? " --domain " : "",
        c->domain != NULL ? c->domain : "",
        file->tls[0] != '\0' ? " --tls DIR" : " --trust-local-users",
        old != NULL ? "; then run: vstackfs node remove " : "", old != NULL ? old->name : "");
}

/* ---- choosing the host ---- */

static int change_local(const struct admin *a, const char *dir, const struct node_change *c,
                        struct ns_node *ret, char *why)
{
    VS_AUTO_FREE struct cluster_run *run = calloc(1, sizeof(*run));
    const struct node_admin admin = { .meta = a->connection.meta,
                                      .clock = &vs_clock_system,
                                      .host = run,
                                      .create = create,
                                      .apply = apply };
    int r = run != NULL ? cluster_run_open(run, dir, NULL, why) : -ENOMEM;

    if (r < 0)
        return r;
    r = node_admin_run(&admin, c, ret, why);
    if (r == -ENOENT && c->state == NS_NODE_GONE && cluster_json_node(&run->file, c->name) != NULL)
        r = cluster_run_drop_node(run, c->name, why); /* It has never registered. */
    cluster_run_close(run);
    return r;
}

/* Say whether `vstackfs up` created this file: it keeps the replicas below the same directory. */
static bool is_local(const char *path, const char *dir, const struct cluster_json *file)
{
    const char *slash = strrchr(path, '/');
    char metas[PATH_MAX];

    for (unsigned i = 0; i < file->metas_count; i++)
        if (file->metas[i].data[0] == '\0' || strstr(file->metas[i].url, "//127.0.0.1:") == NULL)
            return false;
    snprintf(metas, sizeof(metas), "%s/metas", dir);
    return strcmp(slash != NULL ? slash + 1 : path, "cluster.json") == 0 &&
           access(metas, F_OK) == 0;
}

static int change(struct admin *a, const struct node_change *c, struct ns_node *ret, char *why)
{
    const struct node_admin by_hand = { .meta = a->connection.meta,
                                        .clock = &vs_clock_system,
                                        .host = &a->file,
                                        .create = explain_start };
    char copy[sizeof(a->path)];
    const char *dir = dirname(memcpy(copy, a->path, sizeof(copy)));

    if (a->list.revision > 0)
        return node_machine_change(a, c, ret, why);
    if (c->machine == NULL && is_local(a->path, dir, &a->file))
        return change_local(a, dir, c, ret, why);
    return node_admin_run(&by_hand, c, ret, why);
}

int node_cluster_change(const char *cluster_file, const struct node_change *c, struct ns_node *ret)
{
    char why[VS_WHY_BYTES];
    struct admin *a;
    int r = admin_new(&a, cluster_file, why);

    if (r == 0)
        r = change(a, c, ret, why);
    admin_free(a);
    return r < 0 ? cli_fail("%s", why) : 0;
}

uint64_t node_cluster_stored_bytes(const char *cluster_file, const char *name)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;
    char why[VS_WHY_BYTES];
    uint64_t bytes = 0;
    struct admin *a;
    const int i = admin_new(&a, cluster_file, why) == 0 ? admin_find_node(a, name) : -1;

    if (i >= 0 && meta_sums_read(a->connection.meta, SUMS_WITH_SETS, &sums) == 0)
        bytes = chunk_sums_node_bytes(sums, a->nodes[i].node);
    admin_free(a);
    return bytes;
}
