/* node_cluster: changes the nodes of a local cluster in three places: in the metadata, in
 * cluster.json, and as processes. */
#include "fs/cluster/node_cluster.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "fs/cluster/cluster_run.h"
#include "fs/cluster/member_ask.h"
#include "fs/command/cluster_view.h"
#include "fs/command/command.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the metadata ---- */

/* Tell one of the replicas, which passes it on to the leader. Returns the HTTP status, or a
 * negative code when none answers. */
static int tell_metas(const struct cluster_json *file, const char *id, const char *state,
                      char why[MEMBER_ASK_WHY_BYTES])
{
    char path[CLUSTER_ID_BYTES + 32], json[64];
    int r = -EHOSTDOWN;

    snprintf(path, sizeof(path), "/nodes/%s/state", id);
    snprintf(json, sizeof(json), "{\"state\":\"%s\"}", state);
    snprintf(why, MEMBER_ASK_WHY_BYTES,
             "no metadata replica answers; start the cluster: vstackfs up --dir DIR");
    for (unsigned i = 0; i < file->metas_count && (r < 0 || r == 503); i++)
        r = member_ask(file->metas[i].url, HTTP_POST, path, NULL, json, why);
    return r;
}

static unsigned long higher_number(const char *id, unsigned long highest)
{
    unsigned long number = id != NULL && id[0] == 'n' ? strtoul(id + 1, NULL, 10) : 0;

    return number > highest ? number : highest;
}

/* Find the highest number that any node of this cluster ever had. Removed nodes keep their number
 * in the metadata; nodes that have just started are in cluster.json only. */
static int highest_node(const struct cluster_run *c, unsigned long *ret, char *why)
{
    struct vs_json *j = NULL;
    int r = cluster_view(c->path, NULL, &j, why);

    *ret = 0;
    for (unsigned i = 0; i < c->file.nodes_count; i++)
        *ret = higher_number(c->file.nodes[i].id, *ret);
    for (const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes")); n != NULL;
         n = vs_json_next(n))
        *ret = higher_number(vs_json_get_text(n, "id"), *ret);
    vs_json_free(j);
    return r;
}

/* ---- processes and cluster.json ---- */

static int open_run(const char *cluster_file, struct cluster_run **ret)
{
    VS_AUTO_FREE struct cluster_run *c = calloc(1, sizeof(*c));
    VS_AUTO_FREE char *dir = strdup(cluster_file);
    char why[CLUSTER_RUN_WHY_BYTES];
    char *slash;

    if (c == NULL || dir == NULL)
        return cli_fail("out of memory");
    slash = strrchr(dir, '/');
    if (slash == NULL || strcmp(slash, "/cluster.json") != 0)
        return cli_fail("%s: give the cluster.json in the directory of `vstackfs up --dir`",
                        cluster_file);
    *slash = '\0';
    if (cluster_run_open(c, dir[0] != '\0' ? dir : "/", NULL, why) < 0)
        return cli_fail("%s", why);
    if (c->file.metas_count == 0) {
        cluster_run_close(c);
        return cli_fail(
            "the metadata of %s is kept by its mount, so the number of its nodes is fixed; copy "
            "the films into a cluster with replicas (vstackfs up --metas 3)",
            cluster_file);
    }
    *ret = vs_take(&c);
    return 0;
}

static void close_run(struct cluster_run *c)
{
    cluster_run_close(c);
    free(c);
}

static int run_add(struct cluster_run *c, const char *dir, const char *domain)
{
    char id[CLUSTER_ID_BYTES], why[CLUSTER_RUN_WHY_BYTES], ignored[CLUSTER_RUN_WHY_BYTES];
    unsigned long last;

    if (highest_node(c, &last, why) < 0)
        return cli_fail("%s", why);
    snprintf(id, sizeof(id), "n%lu", last + 1);
    if (cluster_run_add_node(c, id, dir, why) < 0)
        return cli_fail("%s", why);
    if (domain != NULL)
        snprintf(cluster_json_node(&c->file, id)->domain, CLUSTER_ID_BYTES, "%s", domain);
    if (cluster_run_start(c, true, why) < 0) {
        cluster_run_undo(c);
        (void)cluster_run_drop_node(c, id, ignored); /* `why` explains the failure of the start. */
        return cli_fail("%s", why);
    }
    printf("%s is a new node in %s; new films use it at once\n", id, dir);
    return 0;
}

static int run_remove(struct cluster_run *c, const char *id)
{
    char said[MEMBER_ASK_WHY_BYTES], why[CLUSTER_RUN_WHY_BYTES];
    int r = tell_metas(&c->file, id, "gone", said);

    /* 404: the node has never registered; 410: it was removed before */
    if (r != 200 && r != 404 && r != 410)
        return cli_fail("%s", said);
    if (cluster_json_node(&c->file, id) == NULL)
        return r == 200 ? 0 : cli_fail("there is no node %s; `vstackfs nodes` lists them", id);
    return cluster_run_drop_node(c, id, why) < 0 ? cli_fail("%s", why) : 0;
}

/* ---- commands ---- */

int node_cluster_add(const char *cluster_file, const char *dir, const char *domain)
{
    struct cluster_run *c;
    int r = open_run(cluster_file, &c);

    if (r != 0)
        return r;
    r = run_add(c, dir, domain);
    close_run(c);
    return r;
}

int node_cluster_remove(const char *cluster_file, const char *id)
{
    struct cluster_run *c;
    int r = open_run(cluster_file, &c);

    if (r != 0)
        return r;
    r = run_remove(c, id);
    close_run(c);
    if (r == 0)
        printf("%s was removed; its directory may be deleted\n", id);
    return r;
}

int node_cluster_replace(const char *cluster_file, const char *id, const char *dir,
                         const char *domain)
{
    struct cluster_run *c;
    int r = open_run(cluster_file, &c);

    if (r != 0)
        return r;
    r = run_remove(c, id);
    if (r == 0)
        r = run_add(c, dir, domain);
    close_run(c);
    return r;
}

int node_cluster_state(const char *cluster_file, const char *id, const char *state)
{
    char said[MEMBER_ASK_WHY_BYTES];
    struct cluster_run *c;
    int r = open_run(cluster_file, &c);

    if (r != 0)
        return r;
    r = tell_metas(&c->file, id, state, said);
    close_run(c);
    return r == 200 ? 0 : cli_fail("%s", said);
}
