/* node_follow: updates a set of stores from the list of nodes. */
#include "meta/inventory/node_follow.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/http/identity.h"
#include "common/os/worker.h"
#include "meta/model/placement.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct node_follow {
    struct node_follow_config config;
    struct vs_worker turn;
    struct ns_node *nodes; /* buffers for read_list() */
    struct health_now *now;
    /* A bit for each node number: the log says that the node cannot be used, or not at its new
     * address. */
    uint64_t failure_logged[NS_NODE_NUMBER_MAX / 64 + 1];
};

/* ---- using one node ---- */

/* Decide whether the node gets new fragments. If the metadata gets no heartbeats from it, it may
 * still be up, so it is only the last choice. The requests of this mount show whether it
 * answers. */
static enum store_takes takes_of(const struct ns_node *node, const struct health_now *now)
{
    if (node->state != NS_NODE_IN)
        return node->state == NS_NODE_GONE ? STORE_REMOVED : STORE_TAKES_NOTHING;
    if (now == NULL || !now->known)
        return STORE_TAKES_ALL;
    if (now->state == HEALTH_SUSPECT || now->state == HEALTH_DOWN)
        return STORE_TAKES_LAST;
    return STORE_TAKES_ALL;
}

static struct store_set_entry *entry_of(struct node_follow *w, const struct ns_node *node,
                                        unsigned *ret)
{
    for (unsigned i = 0; i < w->config.stores->count; i++) {
        if (w->config.stores->entries[i].node != node->node)
            continue;
        *ret = i;
        return &w->config.stores->entries[i];
    }
    return NULL;
}

static uint64_t domain_of(const struct ns_node *node)
{
    return node->domain[0] != '\0' ? placement_domain(node->domain) : 0;
}

/* Say whether this result for a node must be logged as a failure. Only the first one in a row is,
 * because the list is read every NODE_FOLLOW_S, and the same node fails each time. */
static bool is_new_failure(struct node_follow *w, const struct ns_node *node, int result)
{
    uint64_t bit = UINT64_C(1) << node->node % 64, *word;
    bool was_logged;

    if (node->node > NS_NODE_NUMBER_MAX) /* The metadata never uses such a number. */
        return result < 0;
    word = &w->failure_logged[node->node / 64];
    was_logged = (*word & bit) != 0;
    *word = result < 0 ? *word | bit : *word & ~bit;
    return result < 0 && !was_logged;
}

static void join(struct node_follow *w, const struct ns_node *node, enum store_takes takes)
{
    struct chunk_store *store = NULL;
    char path[256], why[VS_WHY_BYTES] = "";
    int r;

    if (w->config.stores->count ==
        STORE_SET_MAX) { /* This stays so, because entries are never removed. */
        if (is_new_failure(w, node, -ENOBUFS))
            vs_warn("node %s: at most %d nodes can be used -> not used", node->name, STORE_SET_MAX);
        return;
    }
    r = w->config.open(w->config.arg, node, path, &store, why);
    if (r < 0)
        vs_warn("%s", why);
    r = store_set_add(w->config.stores, node->node, node->name, path, domain_of(node), store, why);
    if (r < 0) {
        vs_warn("node %s (%s): %s -> not used", node->name, path, vs_err_text(r));
        return;
    }
    atomic_store(&w->config.stores->entries[w->config.stores->count - 1].takes, (uint8_t)takes);
    vs_info("node %s (%s): has joined -> used from now on", node->name, path);
}

static void move(struct node_follow *w, const struct ns_node *node, unsigned i)
{
    struct chunk_store *store = NULL;
    char path[256], why[VS_WHY_BYTES] = "", old[STORE_SET_PATH_BYTES];
    int r;

    store_set_path(w->config.stores, i, old);
    r = w->config.open(w->config.arg, node, path, &store, why);
    if (r == 0)
        r = store_set_replace(w->config.stores, i, store, path);
    if (is_new_failure(w, node, r))
        vs_warn("node %s: it moved to %s and cannot be reached there (%s) -> mount again",
                node->name, node->path, vs_err_text(r));
    if (r < 0) {
        chunk_store_stop(store);
        return;
    }
    vs_info("node %s: moved from %s to %s -> used there", node->name, old, path);
}

static void log_takes(const struct ns_node *node, enum store_takes was, enum store_takes is)
{
    if (was == is || was == STORE_TAKES_LAST || is == STORE_TAKES_LAST)
        /* The node was silent for a short time. If its store is down, fs/mount/jobs/store_watch.h
         * logs that. */
        return;
    vs_info("node %s: %s", node->name,
            is == STORE_TAKES_ALL         ? "accepts new fragments again"
            : node->state == NS_NODE_GONE ? "was removed -> receives no new fragments"
                                          : "is being drained -> receives no new fragments");
}

/* Is the node no longer where it was reached? The metadata may be behind: a node that answers stays
 * where it is. */
static bool has_moved(struct node_follow *w, const struct ns_node *node, unsigned i)
{
    char path[STORE_SET_PATH_BYTES];
    struct store_health h;

    if (node->state == NS_NODE_GONE || http_origin_host(node->path) == NULL ||
        strcmp(node->path, store_set_path(w->config.stores, i, path)) == 0)
        return false;
    store_set_health(w->config.stores, i, &h);
    return !store_health_is_readable(&h);
}

static void follow(struct node_follow *w, const struct ns_node *node, const struct health_now *now)
{
    enum store_takes takes = takes_of(node, now), was;
    unsigned i;
    struct store_set_entry *e = entry_of(w, node, &i);

    if (e == NULL) {
        if (node->state != NS_NODE_GONE)
            join(w, node, takes);
        return;
    }
    if (has_moved(w, node, i))
        move(w, node, i);
    atomic_store(&e->domain, domain_of(node));
    was = (enum store_takes)atomic_exchange(&e->takes, (uint8_t)takes);
    log_takes(node, was, takes);
}

void node_follow_take(struct node_follow *w, const struct ns_node *nodes,
                      const struct health_now *now, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        follow(w, &nodes[i], now != NULL ? &now[i] : NULL);
}

/* ---- reading the list at intervals ---- */

static void read_list(struct vs_worker *p)
{
    struct node_follow *w = vs_container_of(p, struct node_follow, turn);
    struct meta_req r = { .op = META_NODES,
                          .allow_stale = true,
                          .nodes = w->nodes,
                          .nodes_now = w->now,
                          .nodes_max = NS_NODE_NUMBER_MAX };

    if (meta_call(w->config.meta, &r) == 0)
        node_follow_take(w, w->nodes, w->now, r.nodes_count);
}

int node_follow_start(struct node_follow **ret, const struct node_follow_config *config)
{
    struct node_follow *w = calloc(1, sizeof(*w));

    *ret = NULL;
    if (w == NULL)
        return -ENOMEM;
    w->config = *config;
    w->nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*w->nodes));
    w->now = calloc(NS_NODE_NUMBER_MAX, sizeof(*w->now));
    if (w->nodes == NULL || w->now == NULL) {
        node_follow_stop(w);
        return -ENOMEM;
    }
    *ret = w;
    if (config->exec != NULL)
        vs_worker_start_on(&w->turn, config->exec, 0, NODE_FOLLOW_S * VS_NS_PER_S, read_list);
    return 0;
}

void node_follow_stop(struct node_follow *w)
{
    if (w == NULL)
        return;
    vs_worker_stop(&w->turn);
    free(w->nodes);
    free(w->now);
    free(w);
}
