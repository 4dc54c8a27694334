/* setup_rebuild: the metadata of a recovery: a backup of the present replicas, and the directory of
 * the rebuilt one. No daemon uses that directory before the list names its replica. */
#include "fs/admin/recover/setup_rebuild.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/model/schema.h"
#include "meta/replica/replica.h"
#include "meta/report/connection.h"
#include <stdio.h>
#include <string.h>

/* Salvage invents a name for a node that the snapshot lacks, under which it could not register. */
static int restore_node_names(const struct recovery *rec, struct meta_client *meta)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req q = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };
    int r = nodes != NULL ? meta_call(meta, &q) : -ENOMEM;

    for (unsigned n = 0; r == 0 && n < q.nodes_count; n++)
        for (unsigned i = 0; r == 0 && i < rec->source_count; i++) {
            const struct recovery_source *source = &rec->sources[i];
            struct ns_entry e = { .kind = NS_E_NODE_PUT, .node = nodes[n] };
            bool is_known = false;

            for (unsigned k = 0; k < q.nodes_count; k++)
                is_known |= strcmp(nodes[k].name, source->id) == 0;
            if (is_known || nodes[n].state == NS_NODE_GONE ||
                strcmp(nodes[n].path, source->place) != 0)
                continue;
            snprintf(e.node.name, sizeof(e.node.name), "%s", source->id);
            r = meta_change(meta, &vs_clock_system, &e, NULL);
        }
    return r;
}

int setup_adapt_rebuilt(struct setup *s, struct recovery *rec)
{
    const struct meta_replica_config config = { .dir = rec->dir, .clock = &vs_clock_system };
    struct registry offline = { .meta = NULL };
    int r = meta_replica_alone(&offline.meta, &config);

    if (r == 0)
        r = restore_node_names(rec, offline.meta);
    if (r < 0)
        r = setup_fail(s, r, "cannot prepare %.300s: %s", rec->dir, vs_err_text(r));
    else
        r = registry_read(&offline, &rec->salvaged_list, s->why);
    registry_close(&offline);
    return r;
}

int setup_back_up_present(struct setup *s, struct recover_backup *ret)
{
    char path[MACHINE_PATH_BYTES];
    struct meta_connection replicas;
    int r = meta_connection_open(&replicas, &s->file, machine_config_path(path, "cluster.json"));

    if (r == 0)
        r = recover_back_up_client(replicas.meta, s->local.data, ret);
    meta_connection_close(&replicas);
    if (r < 0)
        return setup_fail(s, r, "cannot back up the present metadata: %s; nothing was changed",
                          vs_err_text(r));
    return 0;
}
