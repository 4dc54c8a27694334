/* failed_nodes: asks the metadata nothing while all nodes work. */
#include "fs/mount/report/failed_nodes.h"
#include "common/base/cleanup.h"
#include "common/base/disk_json.h"
#include "common/cluster/file.h"
#include "common/os/mount_table.h"
#include "fs/mount/start/cluster.h"
#include "meta/client/sums_read.h"
#include "meta/report/disk_label.h"
#include "node/directory/hidden_node.h"
#include "node/directory/node_dir.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void add_hiding_mount(struct vs_json *node, const struct store_set *stores, unsigned entry,
                             const struct store_health *health)
{
    const bool is_hidden = strncmp(health->why, HIDDEN_NODE_WORDS, strlen(HIDDEN_NODE_WORDS)) == 0;
    char path[STORE_SET_PATH_BYTES];
    struct mount_place place;

    /* `why` can be a second old, and the mount below must not be taken for the one on top. */
    if (is_hidden && hidden_node_find(store_set_path(stores, entry, path), &(struct vs_id){ 0 }) &&
        mount_table_locate(path, &place))
        vs_json_set_text(node, "hidden_by", place.mount_point);
}

static bool find_in_cluster_file(const struct cluster_json *file, const char *name,
                                 char ret[PATH_MAX])
{
    for (unsigned i = 0; i < file->nodes_count; i++)
        if (strcmp(file->nodes[i].id, name) == 0)
            return snprintf(ret, PATH_MAX, "%s", file->nodes[i].data) > 0;
    return false;
}

/* A cluster from `setup` has the directories in its list of machines. */
static bool find_in_machine_list(const char *cluster_file, const char *name, char ret[PATH_MAX])
{
    struct vs_json *list = cluster_file_machines(cluster_file);
    const struct vs_json *disk = vs_json_first(vs_json_get(list, "disks"));
    bool is_found = false;

    for (; disk != NULL && !is_found; disk = vs_json_next(disk)) {
        const char *id = vs_json_get_text(disk, "id"), *path = vs_json_get_text(disk, "path");

        if (id != NULL && path != NULL && strcmp(id, name) == 0)
            is_found = snprintf(ret, PATH_MAX, "%s", path) > 0;
    }
    vs_json_free(list);
    return is_found;
}

/* A daemon that could not start has never reported its directory. */
static bool find_daemon_directory(const struct vsfs *fs, const char *name,
                                  const struct store_health *health, char ret[PATH_MAX])
{
    return snprintf(ret, PATH_MAX, "%s", health->dir) > 0 ||
           find_in_cluster_file(data_cluster_file(fs), name, ret) ||
           find_in_machine_list(fs->opt.cluster_file, name, ret);
}

static bool find_node_uuid(struct vsfs *fs, uint32_t number, struct vs_id *ret)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req req = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };

    if (nodes == NULL || meta_call(fs->meta, &req) < 0)
        return false;
    for (unsigned i = 0; i < req.nodes_count; i++) {
        if (nodes[i].node != number)
            continue;
        *ret = nodes[i].uuid;
        return true;
    }
    return false;
}

static bool node_has_uuid(struct vsfs *fs, uint32_t number, const struct vs_id *uuid)
{
    struct vs_id own;

    return find_node_uuid(fs, number, &own) && vs_id_cmp(&own, uuid) == 0;
}

/* The daemon of a hidden node does not start, so the mount looks for itself. The uuid shows that
 * the directory is on this machine. The disk on top is read last, because it may be the node's own,
 * and hang. */
static void add_mount_hiding_daemon(struct vs_json *node, struct vsfs *fs,
                                    const struct store_set_entry *entry,
                                    const struct store_health *health)
{
    struct mount_place place;
    struct vs_id below, on_top;
    int r;

    if (!find_daemon_directory(fs, entry->name, health, place.path) ||
        !mount_table_find_holder(place.path, place.mount_point))
        return;
    if (!hidden_node_find_below(&place, &below) || !node_has_uuid(fs, entry->node, &below))
        return;
    /* If the node is on top, or that disk fails, the one below may be an old copy. */
    r = node_dir_identify(place.path, &on_top);
    if (r == -ENOENT || r == -ENOTDIR || (r == 0 && vs_id_cmp(&on_top, &below) != 0))
        vs_json_set_text(node, "hidden_by", place.mount_point);
}

struct vs_json *failed_nodes_describe(struct vsfs *fs)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;
    struct vs_json *all = vs_json_object();
    bool has_asked_for_sums = false;

    for (unsigned i = 0; i < fs->stores.count; i++) {
        const struct store_set_entry *entry = &fs->stores.entries[i];
        struct store_health health;
        struct vs_json *node;
        struct vs_id uuid;

        store_set_health(&fs->stores, i, &health);
        if (health.state == STORE_UP || store_set_is_removed(&fs->stores, i))
            continue;
        if (!has_asked_for_sums)
            (void)meta_sums_read(fs->meta, SUMS_WITH_SETS, &sums);
        has_asked_for_sums = true;
        node = vs_json_object();
        if (health.state == STORE_DOWN)
            disk_label_recall(fs->meta, entry->name, &health.condition);
        if (health.state == STORE_DOWN && find_node_uuid(fs, entry->node, &uuid))
            vs_json_set_id(node, "uuid", &uuid);
        disk_condition_to_json(&health.condition, node);
        if (sums != NULL && sums->is_complete)
            vs_json_set_u64(node, "stored_bytes", chunk_sums_node_bytes(sums, entry->node));
        if (fs->opt.cluster_file == NULL)
            add_hiding_mount(node, &fs->stores, i, &health);
        else if (health.state == STORE_DOWN)
            add_mount_hiding_daemon(node, fs, entry, &health);
        vs_json_set(all, entry->name, node);
    }
    return all;
}
