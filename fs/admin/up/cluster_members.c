/* cluster_members: who belongs to a local cluster: a new replica in the place of a lost one, nodes
 * that come and go. See fs/admin/up/cluster_run.h. */
#include "common/base/err.h"
#include "common/os/dir.h"
#include "fs/admin/up/cluster_run.h"
#include "node/directory/node_dir.h"
#include "node/s3/place.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- replicas ---- */

static struct cluster_member *replacing(struct cluster_run *c, const char *lost)
{
    for (unsigned i = 0; i < c->file.metas_count; i++) {
        struct cluster_member *m = &c->file.metas[i];

        if (m->replaces[0] != '\0' && (strcmp(m->replaces, lost) == 0 || strcmp(m->id, lost) == 0))
            return m;
    }
    return NULL;
}

/* One more than the highest number ever given. That one is still listed, even if its replica is the
 * lost one. */
static unsigned meta_number_next(const struct cluster_run *c)
{
    unsigned long highest = 0;

    for (unsigned i = 0; i < c->file.metas_count; i++) {
        unsigned long n = strtoul(c->file.metas[i].id, NULL, 10);

        highest = n > highest ? n : highest;
    }
    return (unsigned)highest + 1;
}

int cluster_run_replace(struct cluster_run *c, const char *lost, char why[VS_WHY_BYTES])
{
    struct cluster_member *m;
    unsigned at = 0;
    int r;

    if (replacing(c, lost) != NULL)
        return 0;
    while (at < c->file.metas_count && strcmp(c->file.metas[at].id, lost) != 0)
        at++;
    if (at == c->file.metas_count || c->file.metas_count < 3) {
        vs_why_printf(
            why,
            at == c->file.metas_count
                ? "there is no replica %s in %s; see its \"metas\""
                : "replica %s is the only one of %s, so it cannot be replaced; rebuild its "
                  "metadata with vstackfs recover",
            lost, c->path);
        return at == c->file.metas_count ? -ENOENT : -EINVAL;
    }
    r = cluster_proc_runs(&c->procs[at], why);
    if (r != 0) {
        if (r == 1)
            vs_why_printf(
                why, "replica %s is running; to replace it permanently, stop it first: kill %d",
                lost, (int)c->file.metas[at].pid);
        return r == 1 ? -EBUSY : r;
    }
    m = &c->file.metas[at];
    *m = cluster_run_member(c->dir, "metas", "", meta_number_next(c));
    snprintf(m->replaces, sizeof(m->replaces), "%s", lost);
    cluster_run_list(c);
    return cluster_run_save(c, why);
}

/* ---- nodes ---- */

static int check_empty(const char *path, char *why)
{
    const int empty = vs_dir_is_empty(AT_FDCWD, path);

    if (empty < 0)
        return vs_explain(empty, why,
                          "%.300s: %s; the new node needs an existing, empty directory (mkdir)",
                          path, vs_err_text(empty));
    if (!empty)
        return vs_explain(-ENOTEMPTY, why, "%.300s is not empty; give an empty directory", path);
    return node_dir_check_disk(path, why);
}

int cluster_run_add_node(struct cluster_run *c, const char *id, const char *data,
                         const char *domain, const char *old, char why[VS_WHY_BYTES])
{
    struct cluster_member m = { .pid = 0 };
    char ignored[VS_WHY_BYTES];
    int r = s3_place_is(data) ? 0 : check_empty(data, why); /* The node itself looks there. */

    if (r == 0 && (c->file.nodes_count == CLUSTER_NODES_MAX || strlen(data) >= sizeof(m.data)))
        r = vs_explain(-ENOBUFS, why,
                       "a cluster has at most %d nodes, with paths of at most %zu bytes",
                       CLUSTER_NODES_MAX, sizeof(m.data) - 1);
    for (unsigned i = 0; r == 0 && i < c->file.nodes_count; i++)
        if (strcmp(c->file.nodes[i].data, data) == 0)
            r = strcmp(c->file.nodes[i].id, old) == 0
                    ? cluster_run_drop_node(c, old, why)
                    : vs_explain(-EEXIST, why,
                                 "%s is the directory of node %s; mount its disk, or replace it",
                                 data, c->file.nodes[i].id);
    if (r < 0)
        return r;
    snprintf(m.id, sizeof(m.id), "%s", id);
    snprintf(m.domain, sizeof(m.domain), "%s", domain != NULL ? domain : id);
    snprintf(m.data, sizeof(m.data), "%s", data);
    c->file.nodes[c->file.nodes_count++] = m;
    cluster_run_list(c);
    r = cluster_run_start_last(c, why);
    if (r < 0)
        (void)cluster_run_drop_node(c, id, ignored); /* `why` explains the failure of the start. */
    return r;
}

int cluster_run_drop_node(struct cluster_run *c, const char *id, char why[VS_WHY_BYTES])
{
    unsigned at = 0;

    while (at < c->file.nodes_count && strcmp(c->file.nodes[at].id, id) != 0)
        at++;
    if (at == c->file.nodes_count)
        return 0;
    if (cluster_procs_end(&c->procs[c->file.metas_count + at], 1, false) > 0)
        return vs_explain(
            -EBUSY, why, "the process of %s does not exit, because its disk is not responding", id);
    c->file.nodes_count--;
    memmove(&c->file.nodes[at], &c->file.nodes[at + 1],
            (c->file.nodes_count - at) * sizeof(c->file.nodes[0]));
    c->nodes_made -= at < c->nodes_made;
    cluster_run_list(c);
    return cluster_run_save(c, why);
}
