/* admin: asks the metadata and its replicas on behalf of a command. */
#include "fs/admin/machines/admin.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/file.h"
#include "common/os/min_timeout.h"
#include "meta/client/sums_read.h"
#include <stdio.h>
#include <string.h>

#define POLL_US 200000

static int explain(const struct admin *a, int err, char *why)
{
    return vs_explain(err, why, "cannot read the metadata of %.600s: %s", a->path,
                      err == -VS_EDOWN ? "no majority of its replicas responds; start them"
                                       : vs_err_text(err));
}

int admin_load(struct admin **ret, const char *path, char why[VS_WHY_BYTES])
{
    struct admin *a = *ret = calloc(1, sizeof(*a));
    int r;

    if (a == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    vs_log_set_level(VS_LOG_WARN);
    if (path != NULL)
        snprintf(a->path, sizeof(a->path), "%s", path);
    else if (access(machine_config_path(a->path, "cluster.json"), F_OK) < 0 && errno == ENOENT)
        return vs_explain(-ENOENT, why, "there is no %.600s; name the cluster with --cluster FILE",
                          a->path);
    r = cluster_file_load(a->path, &a->file, why);
    if (r < 0)
        return r;
    if (a->file.metas_count == 0)
        return vs_explain(-EINVAL, why,
                          "the metadata of %.600s is kept by its mount, so its members are fixed; "
                          "copy the videos into a cluster with replicas (vstackfs up --metas 3)",
                          a->path);
    return 0;
}

int admin_connect(struct admin *a, char why[VS_WHY_BYTES])
{
    int r = meta_connection_open(&a->connection, &a->file, a->path);

    if (r < 0)
        return explain(a, r, why);
    a->registry = (struct registry){ .meta = a->connection.meta };
    r = admin_read_nodes(a, why);
    return r < 0 ? r : registry_read(&a->registry, &a->list, why);
}

int admin_new(struct admin **ret, const char *path, char why[VS_WHY_BYTES])
{
    int r = admin_load(ret, path, why);

    return r < 0 ? r : admin_connect(*ret, why);
}

void admin_free(struct admin *a)
{
    if (a != NULL)
        meta_connection_close(&a->connection);
    free(a);
}

int admin_read_nodes(struct admin *a, char why[VS_WHY_BYTES])
{
    struct meta_req q = {
        .op = META_NODES, .nodes = a->nodes, .nodes_now = a->health, .nodes_max = NS_NODE_NUMBER_MAX
    };
    int r = meta_call(a->connection.meta, &q);

    a->node_count = r == 0 ? q.nodes_count : 0;
    return r < 0 ? explain(a, r, why) : 0;
}

void admin_ask_replicas(struct admin *a)
{
    a->replica_count = meta_connection_ask(a->connection.client, &a->file, a->path, a->replicas);
}

int admin_await(struct admin *a, unsigned ms, int (*is_done)(struct admin *a, void *arg), void *arg)
{
    int64_t end_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ms(ms) * VS_NS_PER_MS;
    int r;

    while ((r = is_done(a, arg)) == 0) {
        if (vs_now_ns(&vs_clock_system) >= end_ns)
            return -ETIMEDOUT;
        usleep(POLL_US);
    }
    return r;
}

static int is_settled(struct admin *a, void *why)
{
    int r = admin_read_nodes(a, why);

    if (r < 0)
        return r;
    for (unsigned i = 0; i < a->node_count; i++)
        if (a->health[i].state < HEALTH_DOWN && !admin_node_is_up(a, (int)i))
            return 0;
    admin_ask_replicas(a);
    for (unsigned i = 0; i < a->replica_count; i++)
        if (a->replicas[i].reachable && !a->replicas[i].is_in_step && !a->replicas[i].is_full)
            return 0;
    return 1;
}

int admin_settle(struct admin *a, char why[VS_WHY_BYTES])
{
    int r = admin_await(a, HEALTH_DOWN_MS, is_settled, why);

    if (r == -ETIMEDOUT)
        admin_ask_replicas(a);
    return r < 0 && r != -ETIMEDOUT ? r : 0;
}

int admin_find_node(const struct admin *a, const char *name)
{
    for (unsigned i = 0; i < a->node_count; i++)
        if (strcmp(a->nodes[i].name, name) == 0 && a->nodes[i].state != NS_NODE_GONE)
            return (int)i;
    return -1;
}

bool admin_node_is_up(const struct admin *a, int i)
{
    return i >= 0 && a->health[i].has_reported &&
           (a->health[i].state == HEALTH_UP || a->health[i].state == HEALTH_DRAINING);
}

const struct meta_replica_status *admin_replica(const struct admin *a, unsigned id)
{
    for (unsigned i = 0; i < a->replica_count; i++)
        if (strtoul(a->replicas[i].id, NULL, 10) == id)
            return &a->replicas[i];
    return NULL;
}

const struct machine *admin_machine(const struct admin *a, const char *name, char why[VS_WHY_BYTES])
{
    const struct machine *m = machine_list_find(&a->list, name);

    if (a->list.revision == 0)
        vs_why_printf(
            why, "this cluster has no list of machines, because vstackfs setup did not create it; "
                 "nothing was changed");
    else if (m == NULL)
        vs_why_printf(why, "there is no machine %.100s; `vstackfs machine list` lists them", name);
    return m;
}

unsigned admin_healthy_replicas(const struct admin *a, unsigned without)
{
    unsigned count = 0;

    for (unsigned i = 0; i < a->replica_count; i++) {
        const struct meta_replica_status *m = &a->replicas[i];

        count += m != admin_replica(a, without) && m->reachable && m->is_in_step && !m->is_full &&
                 m->disk_error == 0;
    }
    return count;
}

/* ---- the placements of all chunks ---- */

static bool names_all_nodes(const struct chunk_sums *s)
{
    return !chunk_sums_has_remainder(s);
}

/* The leader's sums are used only after it has checked them against the nodes. */
static int each_set(struct admin *a, chunk_set_fn *fn, void *arg, char *why)
{
    const bool is_checked = metas_ask_repair(a->replicas, a->replica_count).tolerates.is_known;
    int r = meta_sets_each(a->connection.meta, is_checked ? names_all_nodes : NULL, fn, arg);

    return r < 0 ? explain(a, r, why) : 0;
}

enum presence { ABSENT, PRESENT, IN_QUESTION };

struct dependence {
    uint8_t presence[NS_NODE_NUMBER_MAX + 1]; /* by node number */
    uint64_t chunks;
};

static void count_dependent(void *arg, const struct chunk_set *set)
{
    const unsigned k = set->key.red.k;
    struct dependence *d = arg;
    unsigned count[3] = { 0 };

    for (unsigned f = 0; f < set->key.node_count; f++)
        count[d->presence[set->key.node[f]]]++;
    if (count[PRESENT] < k && count[PRESENT] + count[IN_QUESTION] >= k)
        d->chunks += set->chunks;
}

int admin_count_dependent(struct admin *a, const bool nodes[NS_NODE_NUMBER_MAX], uint64_t *ret,
                          char why[VS_WHY_BYTES])
{
    struct dependence d = { .chunks = 0 };
    int r;

    for (unsigned i = 0; i < a->node_count; i++)
        if (a->nodes[i].node <= NS_NODE_NUMBER_MAX)
            d.presence[a->nodes[i].node] = nodes[i]                      ? IN_QUESTION
                                           : admin_node_is_up(a, (int)i) ? PRESENT
                                                                         : ABSENT;
    r = each_set(a, count_dependent, &d, why);
    *ret = d.chunks;
    return r;
}

static void note_width(void *arg, const struct chunk_set *set)
{
    unsigned *widest = arg, width = set->chunks > 0 ? set->key.node_count : 0;

    *widest = width > *widest ? width : *widest;
}

int admin_widest_chunk(struct admin *a, unsigned *ret, char why[VS_WHY_BYTES])
{
    *ret = 0;
    return each_set(a, note_width, ret, why);
}
