/* failed_nodes: asks the metadata nothing while all nodes work. */
#include "fs/mount/report/failed_nodes.h"
#include "common/base/cleanup.h"
#include "common/base/disk_json.h"
#include "common/os/mount_table.h"
#include "meta/client/sums_read.h"
#include "meta/report/disk_label.h"
#include "node/directory/hidden_node.h"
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

struct vs_json *failed_nodes_describe(struct vsfs *fs)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;
    struct vs_json *all = vs_json_object();
    bool has_asked_for_sums = false;

    for (unsigned i = 0; i < fs->stores.count; i++) {
        const struct store_set_entry *entry = &fs->stores.entries[i];
        struct store_health health;
        struct vs_json *node;

        store_set_health(&fs->stores, i, &health);
        if (health.state == STORE_UP || store_set_is_removed(&fs->stores, i))
            continue;
        if (!has_asked_for_sums)
            (void)meta_sums_read(fs->meta, SUMS_WITH_SETS, &sums);
        has_asked_for_sums = true;
        node = vs_json_object();
        if (health.state == STORE_DOWN)
            disk_label_recall(fs->meta, entry->name, &health.condition);
        disk_condition_to_json(&health.condition, node);
        if (sums != NULL && sums->is_complete)
            vs_json_set_u64(node, "stored_bytes", chunk_sums_node_bytes(sums, entry->node));
        add_hiding_mount(node, &fs->stores, i, &health);
        vs_json_set(all, entry->name, node);
    }
    return all;
}
