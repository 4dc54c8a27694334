/* restore_nodes: searches directories for nodes that a backup does not know. */
#include "meta/rescue/restore_nodes.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/rescue/node_search.h"
#include "meta/rescue/wake.h"
#include "node/s3/place.h"
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

struct search {
    struct kv *ns;
    struct vs_id cluster;
    char data[PATH_MAX]; /* the data directory, where relative paths begin */
    struct ns_node nodes[NS_NODE_NUMBER_MAX];
    unsigned count, changed;
};

static bool is_usable(const struct search *s, const struct found_node *found)
{
    return found->status == 0 && vs_id_cmp(&found->cluster, &s->cluster) == 0 &&
           strlen(found->path) < sizeof(s->nodes[0].path);
}

static struct ns_node *node_with(struct search *s, const struct vs_id *uuid)
{
    for (unsigned i = 0; i < s->count; i++)
        if (vs_id_cmp(&s->nodes[i].uuid, uuid) == 0)
            return &s->nodes[i];
    return NULL;
}

static int node_write(struct search *s, const struct ns_node *node)
{
    const struct ns_key key = ns_key_u64(NS_T_NODE, node->node);

    s->changed++;
    return ns_write_record(s->ns, &key, node);
}

static int node_add(struct search *s, const struct vs_id *uuid, const char *path)
{
    struct ns_node node = { .uuid = *uuid };
    unsigned long last_name = 0;

    for (unsigned i = 0; i < s->count; i++) {
        const struct ns_node *n = &s->nodes[i];
        const unsigned long name = n->name[0] == 'n' ? strtoul(n->name + 1, NULL, 10) : 0;

        last_name = name > last_name ? name : last_name;
        node.node = n->node > node.node ? n->node : node.node;
    }
    if (++node.node > NS_NODE_NUMBER_MAX || s->count == NS_NODE_NUMBER_MAX)
        return -ENOBUFS;
    snprintf(node.name, sizeof(node.name), "n%lu",
             last_name < node.node ? node.node : last_name + 1);
    memcpy(node.domain, node.name, sizeof(node.domain));
    snprintf(node.path, sizeof(node.path), "%.255s", path);
    s->nodes[s->count++] = node;
    return node_write(s, &node);
}

/* Write the absolute path of a node. False: it is no directory of this machine. */
static bool directory_of(const struct search *s, const struct ns_node *node, char path[PATH_MAX])
{
    const bool is_relative = node->path[0] != '/';

    return node->state != NS_NODE_GONE && strstr(node->path, "://") == NULL &&
           snprintf(path, PATH_MAX, "%s%s%s", is_relative ? s->data : "", is_relative ? "/" : "",
                    node->path) < PATH_MAX;
}

static void wake_disks(const struct search *s, const struct meta_restore_config *config)
{
    struct vs_exec *exec = NULL;
    char path[PATH_MAX];

    for (unsigned i = 0; i < s->count; i++)
        if (directory_of(s, &s->nodes[i], path))
            wake_disk(&exec, path);
    for (unsigned i = 0; i < config->disk_count; i++)
        wake_disk(&exec, config->disks[i]);
    vs_exec_stop(exec);
}

static int replaced_find(struct search *s, struct ns_node *node)
{
    char path[PATH_MAX], why[VS_WHY_BYTES];
    struct vs_id cluster, uuid;

    if (!directory_of(s, node, path) || node_identify(path, &cluster, &uuid, why) < 0)
        return 0;
    if (vs_id_cmp(&cluster, &s->cluster) != 0 || node_with(s, &uuid) != NULL)
        return 0;
    node->uuid = uuid;
    node->state = NS_NODE_IN;
    return node_write(s, node);
}

static int siblings_find(struct search *s, const struct ns_node *node)
{
    struct node_search found = { .count = 0 };
    char path[PATH_MAX];
    int r = directory_of(s, node, path) ? node_search_siblings(&found, path) : 0;

    for (size_t i = 0; r >= 0 && i < found.count; i++)
        if (is_usable(s, &found.nodes[i]) && node_with(s, &found.nodes[i].uuid) == NULL)
            r = node_add(s, &found.nodes[i].uuid, found.nodes[i].path);
    node_search_close(&found);
    return r < 0 ? r : 0;
}

static int node_use(struct search *s, const struct found_node *found)
{
    struct ns_node *node = node_with(s, &found->uuid);
    char recorded[PATH_MAX];

    if (node == NULL)
        return node_add(s, &found->uuid, found->path);
    if (node->state == NS_NODE_GONE || strcmp(node->path, found->path) == 0)
        return 0;
    if (directory_of(s, node, recorded) && strcmp(recorded, found->path) == 0)
        return 0; /* A relative path lets the data directory move. */
    snprintf(node->path, sizeof(node->path), "%s", found->path);
    return node_write(s, node);
}

static int given_use(struct search *s, const char *given, char *why)
{
    VS_AUTO_FREE char *path = s3_place_is(given) ? strdup(given) : realpath(given, NULL);
    struct node_search found = { .count = 0 };
    int r = path != NULL ? node_search_path(&found, path) : 0;
    bool has_node = false;

    for (size_t i = 0; r >= 0 && i < found.count; i++) {
        if (!is_usable(s, &found.nodes[i]))
            continue;
        has_node = true;
        r = node_use(s, &found.nodes[i]);
    }
    node_search_close(&found);
    if (r >= 0 && !has_node)
        return vs_explain(-ENOENT, why,
                          "%.500s holds no node of this library, or its path is too long; nothing "
                          "was created: is its disk mounted?",
                          given);
    return r < 0 ? r : 0;
}

static int search_init(struct search *s, struct kv *ns, const char *meta_dir)
{
    VS_AUTO_FREE char *into = strdup(meta_dir);
    struct meta_req req = { .op = META_NODES, .nodes_max = NS_NODE_NUMBER_MAX };
    int r;

    if (s == NULL || into == NULL)
        return -ENOMEM;
    if (realpath(dirname(into), s->data) == NULL)
        return -errno;
    s->ns = ns;
    req.nodes = s->nodes;
    r = ns_read_cluster(ns, &s->cluster);
    if (r == 0)
        r = ns_read(ns, &req);
    s->count = req.nodes_count;
    return r;
}

int restore_nodes_record(struct kv *ns, const char *meta_dir, const struct found_node *nodes[],
                         unsigned count)
{
    VS_AUTO_FREE struct search *s = calloc(1, sizeof(*s));
    int r = search_init(s, ns, meta_dir);

    for (unsigned i = 0; r == 0 && i < count; i++)
        if (is_usable(s, nodes[i]))
            r = node_use(s, nodes[i]);
    return r;
}

int restore_nodes_find(struct kv *ns, const struct meta_restore_config *config,
                       char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct search *s = calloc(1, sizeof(*s));
    int r = search_init(s, ns, config->into);

    if (r == 0)
        wake_disks(s, config);
    for (unsigned i = 0; r == 0 && i < s->count; i++)
        r = replaced_find(s, &s->nodes[i]);
    for (unsigned i = 0; r == 0 && i < config->disk_count; i++)
        r = given_use(s, config->disks[i], why);
    for (unsigned i = 0; r == 0 && i < s->count; i++)
        r = siblings_find(s, &s->nodes[i]);
    return r < 0 ? r : (int)s->changed;
}
