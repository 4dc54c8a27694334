/* setup_rebuild: salvages the directory of a single replica from the nodes of a recovery.
 *
 * The directory is new, and no daemon uses it before the list names its replica. So it is removed
 * again if the recovery does not go ahead. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "fs/admin/setup/directory.h"
#include "fs/admin/setup/setup_impl.h"
#include "meta/kv/kv.h"
#include "meta/model/schema.h"
#include "meta/replica/replica.h"
#include "meta/report/connection.h"
#include "meta/rescue/restore.h"
#include <stdio.h>
#include <string.h>

/* The salvaged namespace names the lost replicas. The next growth starts from epoch 1. */
static int forget_members(const struct recovery *rec)
{
    struct ns_key key = ns_key(NS_T_MEMBERS);
    char path[MACHINE_PATH_BYTES + 16];
    struct kv_batch *batch;
    struct kv *kv;
    int r;

    snprintf(path, sizeof(path), "%s/namespace", rec->dir);
    r = kv_rocks_open(&kv, path, false, KV_NAMESPACE);
    if (r < 0)
        return r;
    r = kv_batch_new(&batch);
    if (r == 0) {
        kv_batch_del(batch, key.b, key.len);
        r = kv_write(kv, batch, false);
        kv_batch_free(batch);
    }
    if (r == 0)
        r = kv_flush(kv);
    kv_close(kv);
    return r;
}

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

static int finish_directory(struct setup *s, struct recovery *rec)
{
    const struct meta_replica_config config = { .dir = rec->dir, .clock = &vs_clock_system };
    struct registry offline = { .meta = NULL };
    int r = forget_members(rec);

    if (r == 0)
        r = meta_replica_alone(&offline.meta, &config);
    if (r == 0)
        r = restore_node_names(rec, offline.meta);
    if (r < 0)
        r = setup_fail(s, r, "cannot prepare %.300s: %s", rec->dir, vs_err_text(r));
    else
        r = registry_read(&offline, &rec->salvaged_list, s->why);
    registry_close(&offline);
    return r;
}

static int back_up_present(struct setup *s, struct recover_backup *ret)
{
    char path[MACHINE_PATH_BYTES];
    struct meta_connection replicas;
    int r = meta_connection_open(&replicas, &s->file, machine_config_path(path, "cluster.json"));

    if (r == 0)
        r = recover_backup_make(replicas.meta, s->local.data, ret);
    meta_connection_close(&replicas);
    if (r < 0)
        return setup_fail(s, r, "cannot back up the present metadata: %s; nothing was changed",
                          vs_err_text(r));
    return 0;
}

static int salvage(struct setup *s, struct recovery *rec, const struct recover_backup *present)
{
    struct salvage_config config = recover_salvage_config(rec->options, present);
    const char *places[CLUSTER_NODES_MAX];

    for (unsigned i = 0; i < rec->source_count; i++)
        places[i] = rec->sources[i].place;
    config.dirs = places;
    config.dir_count = rec->source_count;
    config.into = rec->dir;
    config.id = (uint16_t)rec->replica;
    config.key_source = &rec->key;
    return salvage_run(&config, rec->result, s->why);
}

static int restore(struct setup *s, const struct recovery *rec,
                   const struct recover_backup *present)
{
    const struct meta_restore_config config = { .path = present->path,
                                                .into = rec->dir,
                                                .id = (uint16_t)rec->replica };
    struct meta_restored restored;

    return rec->options->dry_run ? 0 : meta_restore(&config, &restored, s->why);
}

int setup_rebuild(struct setup *s, struct recovery *rec)
{
    const enum recover_action action = rec->plan.action;
    struct recover_backup present = { .fd = -1 };
    int r = action != RECOVER_SALVAGE ? back_up_present(s, &present) : 0;

    if (r == 0)
        r = action == RECOVER_KEEP ? restore(s, rec, &present) : salvage(s, rec, &present);
    recover_backup_close(&present);
    rec->has_directory = r == 0 && !rec->options->dry_run;
    return rec->has_directory ? finish_directory(s, rec) : r;
}

void setup_rebuild_discard(struct recovery *rec)
{
    static const char *const databases[] = { "namespace", "acceptor" };
    char path[MACHINE_PATH_BYTES + 16], ignored[VS_WHY_BYTES];

    if (!rec->has_directory)
        return;
    for (unsigned i = 0; i < sizeof(databases) / sizeof(databases[0]); i++) {
        snprintf(path, sizeof(path), "%s/%s", rec->dir, databases[i]);
        (void)kv_rocks_remove(path);
    }
    (void)directory_remove(rec->dir, ignored); /* The next attempt skips a directory that exists. */
    rec->has_directory = false;
}
