/* Matches the scanned stores with the nodes of the salvaged namespace, so that a mount finds every
 * fragment that the registers name.
 *
 * Happy path: each store has a node with its uuid and path. A store at another path updates its
 * node, and an unknown one is added. A node that was removed stays so, unless a chunk lacks a
 * fragment that only it has; then it becomes a draining member. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/http/identity.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include "node/s3/place.h"
#include <libgen.h>
#include <stdio.h>
#include <string.h>

struct node_list {
    struct ns_node at[NS_NODE_NUMBER_MAX];
    uint32_t count;
};

static int nodes_read(struct salvage *s, struct node_list *ret)
{
    struct meta_req req = { .op = META_NODES, .nodes = ret->at, .nodes_max = NS_NODE_NUMBER_MAX };
    const int r = ns_read(s->rebuild.ns, &req);

    ret->count = req.nodes_count;
    return r;
}

/* A NODE_PUT would refuse to change a node that was removed. */
static int node_write(struct salvage *s, const struct ns_node *node)
{
    const struct ns_key key = ns_key_u64(NS_T_NODE, node->node);

    return ns_write_record(s->rebuild.ns, &key, node);
}

static struct salvage_store *store_of(struct salvage *s, uint32_t node)
{
    for (unsigned i = 0; i < s->store_count; i++)
        if (s->stores[i].node == node)
            return &s->stores[i];
    return NULL;
}

static bool has_daemon(const struct ns_node *node)
{
    return http_origin_host(node->path) != NULL;
}

/* ---- stores that the namespace does not know ---- */

/* Return the name of the store's directory, or "" if that is no good name for a node. */
static const char *directory_name(const struct salvage_store *st)
{
    const char *slash = strrchr(st->path, '/');

    if (st->scan.store != NULL || slash == NULL || slash[1] == '.')
        return "";
    return slash + 1;
}

static struct ns_node *node_named(struct node_list *nodes, const char *name)
{
    for (uint32_t n = 0; n < nodes->count; n++)
        if (strcmp(nodes->at[n].name, name) == 0)
            return &nodes->at[n];
    return NULL;
}

/* Find the node of a cluster whose disk this store has replaced. Its daemon could not register
 * under a second record. */
static struct ns_node *node_replaced_by(struct salvage *s, struct node_list *nodes,
                                        const struct salvage_store *st)
{
    for (struct ns_node *n = nodes->at; n < nodes->at + nodes->count; n++) {
        const bool is_its_place =
            strcmp(n->path, st->path) == 0 || strcmp(n->name, directory_name(st)) == 0;

        if (is_its_place && has_daemon(n) && n->state != NS_NODE_GONE &&
            store_of(s, n->node) == NULL)
            return n;
    }
    return NULL;
}

static int node_add(struct salvage *s, struct node_list *nodes, struct salvage_store *st)
{
    struct ns_node node = { .node = s->node_last + 1, .uuid = st->scan.node };

    if (node.node > NS_NODE_NUMBER_MAX || nodes->count == NS_NODE_NUMBER_MAX)
        return salvage_fail(s, -ENOBUFS, "%.500s: the library has no number left for this node",
                            st->given);
    snprintf(node.name, sizeof(node.name), "%.63s",
             s3_place_is(st->path) ? "bucket" : directory_name(st));
    for (unsigned n = node.node; node.name[0] == '\0' || node_named(nodes, node.name) != NULL; n++)
        snprintf(node.name, sizeof(node.name), "s%u", n);
    memcpy(node.domain, node.name, sizeof(node.domain));
    snprintf(node.path, sizeof(node.path), "%s", st->path);
    st->node = ++s->node_last;
    nodes->at[nodes->count++] = node;
    return node_write(s, &node);
}

static int unknown_store_number(struct salvage *s, struct node_list *nodes,
                                struct salvage_store *st)
{
    struct ns_node *replaced = st->has_removed_mark ? NULL : node_replaced_by(s, nodes, st);

    if (replaced == NULL)
        return node_add(s, nodes, st);
    replaced->uuid = st->scan.node;
    st->node = replaced->node;
    return node_write(s, replaced);
}

/* ---- numbering ---- */

/* Note the nodes whose store was not given: those that were removed from the cluster, or the
 * others. */
static void missing_add(struct salvage *s, const struct node_list *nodes, bool is_gone)
{
    for (const struct ns_node *n = nodes->at; n < nodes->at + nodes->count; n++)
        if ((n->state == NS_NODE_GONE) == is_gone && store_of(s, n->node) == NULL)
            s->missing[s->missing_count++] = n->node;
}

int salvage_nodes_number(struct salvage *s)
{
    VS_AUTO_FREE struct node_list *nodes = calloc(1, sizeof(*nodes));
    int r = nodes != NULL ? nodes_read(s, nodes) : -ENOMEM;

    if (r < 0)
        return r;
    for (unsigned i = 0; i < s->store_count; i++)
        s->stores[i].is_removed = s->stores[i].has_removed_mark;
    for (const struct ns_node *n = nodes->at; n < nodes->at + nodes->count; n++) {
        if (n->node > s->node_last)
            s->node_last = n->node;
        for (struct salvage_store *st = s->stores; st < s->stores + s->store_count; st++)
            if (vs_id_cmp(&st->scan.node, &n->uuid) == 0) {
                st->node = n->node;
                st->is_removed |= n->state == NS_NODE_GONE;
            }
    }
    for (unsigned i = 0; r == 0 && i < s->store_count; i++)
        if (s->stores[i].node == 0)
            r = unknown_store_number(s, nodes, &s->stores[i]);
    missing_add(s, nodes, false);
    s->absent_count = s->missing_count;
    missing_add(s, nodes, true);
    return r;
}

/* ---- states and paths ---- */

/* Say whether a mount would find the store by the node's path. A relative path begins in the data
 * directory. */
static bool path_leads_to(const struct salvage *s, const struct ns_node *node,
                          const struct salvage_store *st)
{
    VS_AUTO_FREE char *meta = strdup(s->rebuild.dir), *path = NULL, *real = NULL;
    VS_AUTO_FREE char *given = realpath(st->given, NULL);

    if (given == NULL || meta == NULL)
        return strcmp(node->path, st->given) == 0;
    if (node->path[0] == '/')
        path = strdup(node->path);
    else if (asprintf(&path, "%s/%s", dirname(meta), node->path) < 0)
        path = NULL;
    real = path != NULL ? realpath(path, NULL) : NULL;
    return real != NULL && strcmp(real, given) == 0;
}

/* A bucket that is given without a size limit keeps its recorded one. */
static void size_limit_keep(const char *recorded, char place[S3_PLACE_BYTES])
{
    char why[VS_WHY_BYTES], size[32];
    const size_t len = strlen(place);
    struct s3_place old, new;

    if (s3_place_parse(recorded, &old, why) < 0 || s3_place_parse(place, &new, why) < 0)
        return;
    snprintf(size, sizeof(size), "%csize=%llu", strchr(place, '?') != NULL ? '&' : '?',
             (unsigned long long)old.size_bytes);
    if (old.size_bytes != 0 && new.size_bytes == 0 && len + strlen(size) < S3_PLACE_BYTES)
        memcpy(place + len, size, strlen(size) + 1);
}

static void path_update(struct salvage *s, struct ns_node *node, const struct salvage_store *st)
{
    char path[S3_PLACE_BYTES];

    /* A daemon registers its own address. */
    if (has_daemon(node) || http_origin_host(st->given) != NULL || path_leads_to(s, node, st))
        return;
    if (strlen(st->path) + 1 == sizeof(st->path)) {
        salvage_say(s, SALVAGE_LOST,
                    "%s: this path is too long to be recorded; mount with --disk for it",
                    st->given);
        return;
    }
    snprintf(path, sizeof(path), "%s", st->path);
    size_limit_keep(node->path, path);
    salvage_say(s, SALVAGE_INFO, "node %s is now at %s", node->name, path);
    snprintf(node->path, sizeof(node->path), "%s", path);
}

static void removed_state_update(struct salvage *s, struct ns_node *node,
                                 const struct salvage_store *st)
{
    node->state = st->is_used ? NS_NODE_DRAINING : NS_NODE_GONE;
    if (!st->is_used)
        return;
    salvage_say(s, SALVAGE_CHANGED,
                "%s: this node was removed, but holds fragments that files need; it is now the "
                "draining node %s",
                st->given, node->name);
    /* Nothing starts the daemon of a removed node. */
    if (has_daemon(node) && http_origin_host(st->given) == NULL)
        salvage_say(s, st->is_essential ? SALVAGE_LOST : SALVAGE_CHANGED,
                    "the fragments on node %s cannot be read until you start it: vstack-node --id "
                    "%s --listen %s --data %s --metas URL",
                    node->name, node->name, http_origin_host(node->path), st->path);
}

int salvage_nodes_record(struct salvage *s)
{
    VS_AUTO_FREE struct node_list *nodes = calloc(1, sizeof(*nodes));
    int r = nodes != NULL ? nodes_read(s, nodes) : -ENOMEM;

    for (uint32_t n = 0; r == 0 && n < nodes->count; n++) {
        struct ns_node *node = &nodes->at[n];
        const struct salvage_store *st = store_of(s, node->node);

        if (st == NULL)
            continue;
        if (st->is_removed)
            removed_state_update(s, node, st);
        if (node->state != NS_NODE_GONE)
            path_update(s, node, st);
        r = node_write(s, node);
    }
    return r;
}
