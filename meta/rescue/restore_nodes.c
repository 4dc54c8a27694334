/* restore_nodes: searches directories for nodes that a backup does not know. */
#include "meta/rescue/restore_nodes.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/rescue/wake.h"
#include "node/disk/store.h"
#include "node/s3/s3_store.h"
#include <dirent.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define SIBLING_LEVELS 2

struct search {
    struct kv *ns;
    struct vs_id cluster;
    char data[PATH_MAX]; /* the data directory, where relative paths begin */
    struct ns_node nodes[NS_NODE_NUMBER_MAX];
    unsigned count, changed;
};

/* Say whether `path` holds a node of this library. */
static bool identify(const struct search *s, const char *path, struct vs_id *ret_uuid)
{
    char why[VS_WHY_BYTES];
    struct vs_id cluster;
    struct vs_io *io;
    int r;

    if (s3_place_is(path)) {
        r = s3_store_identify(path, &cluster, ret_uuid, why);
    } else if ((r = vs_io_posix_new(&io, path)) == 0) {
        r = sb_store_identify(io, &cluster, ret_uuid);
        vs_io_free(io);
    }
    return r == 0 && vs_id_cmp(&cluster, &s->cluster) == 0;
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
    char path[PATH_MAX];
    struct vs_id uuid;

    if (!directory_of(s, node, path) || !identify(s, path, &uuid) || node_with(s, &uuid) != NULL)
        return 0;
    node->uuid = uuid;
    node->state = NS_NODE_IN;
    return node_write(s, node);
}

/* Try the paths `parent`/NAME`rest` for all names. */
static int siblings_try(struct search *s, const char *parent, const char *rest)
{
    struct dirent **names;
    const int count = scandir(parent[0] != '\0' ? parent : "/", &names, NULL, versionsort);
    int r = 0;

    for (int i = 0; i < count; i++) {
        char path[sizeof(s->nodes[0].path)];
        struct vs_id uuid;

        if (r == 0 && names[i]->d_name[0] != '.' &&
            snprintf(path, sizeof(path), "%s/%s%s", parent, names[i]->d_name, rest) <
                (int)sizeof(path) &&
            identify(s, path, &uuid) && node_with(s, &uuid) == NULL)
            r = node_add(s, &uuid, path);
        free(names[i]);
    }
    if (count >= 0)
        free(names);
    return r;
}

static int siblings_find(struct search *s, const struct ns_node *node)
{
    char path[PATH_MAX], parent[PATH_MAX];
    int r = 0;

    if (!directory_of(s, node, path))
        return 0;
    memcpy(parent, path, sizeof(parent));
    for (unsigned level = 0; r == 0 && level < SIBLING_LEVELS && parent[0] != '\0'; level++) {
        const char *rest = path + strlen(parent);

        *strrchr(parent, '/') = '\0';
        r = siblings_try(s, parent, rest);
    }
    return r;
}

static int given_use(struct search *s, const char *given, char *why)
{
    VS_AUTO_FREE char *path = s3_place_is(given) ? strdup(given) : realpath(given, NULL);
    struct ns_node *node;
    struct vs_id uuid;

    if (path == NULL || strlen(path) >= sizeof(node->path) || !identify(s, path, &uuid))
        return vs_explain(-ENOENT, why,
                          "%.500s holds no node of this library, or its path is too long; nothing "
                          "was created: is its disk mounted?",
                          given);
    node = node_with(s, &uuid);
    if (node == NULL)
        return node_add(s, &uuid, path);
    if (node->state == NS_NODE_GONE || strcmp(node->path, path) == 0)
        return 0;
    snprintf(node->path, sizeof(node->path), "%s", path);
    return node_write(s, node);
}

int restore_nodes_find(struct kv *ns, const struct meta_restore_config *config,
                       char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct search *s = calloc(1, sizeof(*s));
    VS_AUTO_FREE char *into = strdup(config->into);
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
