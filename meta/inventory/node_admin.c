/* node_admin: the checks of each change of the nodes, and the order of its steps. */
#include "meta/inventory/node_admin.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/inventory/step.h"
#include "meta/report/hold_advice.h"
#include "node/store/removed_mark.h"
#include <stdio.h>
#include <string.h>

#define refuse(err, ...) vs_explain(err, why, __VA_ARGS__)

/* All nodes of the metadata, including removed ones. */
struct nodes {
    struct ns_node node[NS_NODE_NUMBER_MAX];
    struct health_now now[NS_NODE_NUMBER_MAX];
    unsigned count;
};

/* Fill in the health of node `i`. True: its disk is read-only. */
static bool observe(const struct node_admin *a, struct nodes *all, unsigned i)
{
    return !all->now[i].known && a->observe != NULL &&
           a->observe(a->host, &all->node[i], &all->now[i]);
}

static int check_files(const struct node_admin *a, struct nodes *all, unsigned leaving, char *why)
{
    struct removal removal = { .meta = a->meta,
                               .stores = a->stores,
                               .nodes = all->node,
                               .now = all->now,
                               .count = all->count,
                               .subject = all->node[leaving].name };

    for (unsigned i = 0; i < all->count; i++)
        if (i != leaving && all->node[i].state != NS_NODE_GONE)
            (void)observe(a, all, i);
    node_set_add(&removal.leaving, leaving);
    return removal_check(&removal, why);
}

/* Check that node `i` is empty, or has failed and is not needed. Otherwise its name may be a typing
 * error, or its disk only unplugged. */
static int check_dispensable(const struct node_admin *a, const struct node_change *c,
                             struct nodes *all, unsigned i, char *why)
{
    const bool is_replaced = c->place != NULL;
    const struct ns_node *node = &all->node[i];
    struct health_now *now = &all->now[i];
    bool is_read_only = observe(a, all, i);

    if (is_read_only || now->state == HEALTH_DOWN)
        return c->gives_up_files ? 0 : check_files(a, all, i, why);
    if (!now->has_reported) /* The replica that responded has only just started. */
        return refuse(-EBUSY, "the state of %s is not known yet; retry in a few seconds",
                      node->name);
    if (node->state != NS_NODE_DRAINING && !is_replaced)
        return refuse(-EBUSY, "%s is in use; drain it first: vstackfs node drain %s", node->name,
                      node->name);
    /* `status` shows what the node itself reports, which is newer than its last heartbeat. */
    if (now->known && removal_count_fragments(node, &now->fragments) == -VS_EDOWN &&
        now->fragments > 0)
        return refuse(-EBUSY,
                      "%s does not respond, but has not been declared down; if it has failed, "
                      "retry in a few seconds",
                      node->name);
    if (now->fragments == 0)
        return 0;
    if (!is_replaced && collect_is_braked(&(struct collect_env){ .meta = a->meta }) > 0)
        return refuse(
            -EBUSY,
            "%s still holds %llu fragments, which the deletion hold keeps there; " HOLD_ADVICE,
            node->name, (unsigned long long)now->fragments);
    return refuse(-EBUSY,
                  is_replaced ? "%s is up and holds %llu fragments, which would be lost; add the "
                                "new disk, and drain this one"
                              : "%s still holds %llu fragments, which are being moved to other "
                                "nodes; `vstackfs status` shows the progress",
                  node->name, (unsigned long long)now->fragments);
}

int node_admin_mark_store(struct store_set *stores, uint32_t node, bool is_removed)
{
    struct chunk_store *store = store_set_get(stores, node);
    struct store_health h = { .state = STORE_DOWN };

    if (store != NULL)
        chunk_store_health(store, &h);
    if (!store_health_is_readable(&h) || h.is_hung)
        return -VS_EDOWN;
    return chunk_store_set_removed(store, is_removed);
}

/* Set or clear the mark in the node's own directory. A node that is down must not delay or fail the
 * change, because that is the usual reason for a removal. */
static void update_mark(const struct node_admin *a, const struct ns_node *node,
                        const struct health_now *now)
{
    const bool is_removed = node->state == NS_NODE_GONE;
    int r = -VS_EDOWN;

    if (a->stores != NULL)
        r = node_admin_mark_store(a->stores, node->node, is_removed);
    else if (now->known && now->state != HEALTH_DOWN)
        r = removal_set_mark(node, is_removed);
    if (r < 0 && r != -VS_EDOWN && r != -EOPNOTSUPP)
        vs_warn("node %s: cannot be marked as %s: %s", node->name,
                is_removed ? "removed" : "in use", vs_err_text(r));
}

static int set_state(const struct node_admin *a, struct ns_node *node, const struct health_now *now,
                     enum ns_node_state state, char *why)
{
    static const char *const text[] = { "accepts new fragments", "is being drained",
                                        "was removed" };
    struct ns_entry e = { .kind = NS_E_NODE_PUT, .node = *node };
    int r;

    e.node.state = (uint8_t)state;
    r = node->state != state ? meta_change(a->meta, a->clock, &e, NULL) : 0;
    if (r < 0)
        return r;
    node->state = (uint8_t)state;
    vs_info("node %s: %s", node->name, text[state]);
    if (state != NS_NODE_DRAINING) /* before `apply`, which stops a removed node */
        update_mark(a, node, now);
    return a->apply != NULL ? a->apply(a->host, node, why) : 0;
}

static int attach(const struct node_admin *a, const struct node_change *c, struct ns_node *node,
                  char *why)
{
    struct health_now now;

    if (c->name != NULL && strcmp(c->name, node->name) != 0)
        return refuse(-EEXIST,
                      "%.300s holds node %s of this library, not %s; nothing was changed: keep its "
                      "files; if %s is down, `vstackfs node replace %s %.300s` uses it again",
                      c->place, node->name, c->name, node->name, node->name, c->place);
    (void)a->observe(a->host, node, &now);
    if (now.state != HEALTH_DOWN)
        return refuse(-EBUSY,
                      "%.300s holds node %s of this library, which is running; nothing was "
                      "changed: keep its files",
                      c->place, node->name);
    return a->attach(a->host, node, c->place, why);
}

/* Add a node, in place of node `old` unless that is all->count. */
static int create(const struct node_admin *a, const struct node_change *c, struct nodes *all,
                  unsigned old, struct ns_node *ret, char *why)
{
    unsigned long last = 0;
    int r;

    for (unsigned i = 0; i < all->count; i++) {
        const struct ns_node *n = &all->node[i];
        unsigned long named = n->name[0] == 'n' ? strtoul(n->name + 1, NULL, 10) : 0;

        if (n->state != NS_NODE_GONE && a->is_in != NULL && a->is_in(a->host, n, c->place)) {
            *ret = *n;
            return attach(a, c, ret, why);
        }
        last = named > last ? named : last;
        ret->node = n->node > ret->node ? n->node : ret->node;
    }
    ret->node++;
    snprintf(ret->name, sizeof(ret->name), "n%lu", (last < ret->node ? ret->node : last + 1));
    snprintf(ret->domain, sizeof(ret->domain), "%s", c->domain != NULL ? c->domain : ret->name);
    if (old == all->count && ret->node > NS_NODE_NUMBER_MAX)
        return refuse(-ENOBUFS, "a library has at most %d nodes, including removed ones",
                      NS_NODES_MAX);
    r = old < all->count ? check_dispensable(a, c, all, old, why) : 0;
    if (r == 0)
        r = a->create(a->host, c, old < all->count ? &all->node[old] : NULL, ret, why);
    if (r == 0 && old < all->count && ret->node != all->node[old].node)
        r = set_state(a, &all->node[old], &all->now[old], NS_NODE_GONE, why);
    return r;
}

static int change(const struct node_admin *a, const struct node_change *c, struct nodes *all,
                  struct ns_node *ret, char *why)
{
    bool removes = c->place == NULL && c->state == NS_NODE_GONE;
    unsigned i = 0;
    int r;

    while (i < all->count && (c->name == NULL || strcmp(all->node[i].name, c->name) != 0))
        i++;
    if (c->name != NULL && i == all->count)
        return refuse(-ENOENT, "there is no node %.100s; `vstackfs nodes` lists them", c->name);
    /* A removal may be repeated, so that the host can finish one that was interrupted. */
    if (c->name != NULL && all->node[i].state == NS_NODE_GONE && !removes)
        return refuse(-ESTALE, "node %s was permanently removed", c->name);
    if (c->place != NULL)
        return create(a, c, all, i, ret, why);
    *ret = all->node[i];
    r = removes && ret->state != NS_NODE_GONE ? check_dispensable(a, c, all, i, why) : 0;
    return r < 0 || c->is_dry_run ? r : set_state(a, ret, &all->now[i], c->state, why);
}

int node_admin_run(const struct node_admin *a, const struct node_change *c, struct ns_node *ret,
                   char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct nodes *all = calloc(1, sizeof(*all));
    struct meta_req req = { .op = META_NODES, .nodes_max = NS_NODE_NUMBER_MAX };
    int r = -ENOMEM;

    *ret = (struct ns_node){ .node = 0 };
    why[0] = '\0';
    if (all != NULL) {
        req.nodes = all->node;
        req.nodes_now = all->now;
        r = meta_call(a->meta, &req);
        all->count = req.nodes_count;
    }
    if (r == 0)
        r = change(a, c, all, ret, why);
    if (r < 0 && why[0] == '\0')
        return refuse(r, "cannot change %.300s: %s", c->name != NULL ? c->name : c->place,
                      vs_err_text(r));
    return r;
}
