/* recover_build: builds new metadata in DIR.new beside each directory DIR, and then renames them.
 *
 * A salvage can take days, so the replicas of a cluster share one: its result is backed up, and
 * restored for each. The only directories that are removed are those that this command has made. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/recover.h"
#include "fs/admin/setup/directory.h"
#include "fs/admin/setup/machine_record.h"
#include "fs/mount/start/read_only.h"
#include "meta/names/store.h"
#include "meta/replica/replica.h"
#include "meta/report/connection.h"
#include "meta/rescue/history_mark.h"
#include "meta/rescue/rebuild.h"
#include "meta/rescue/restore_nodes.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

static const char *staged_dir(const struct recover_meta *m, char ret[CLI_PATH_BYTES])
{
    snprintf(ret, CLI_PATH_BYTES, "%s.new", m->dir);
    return ret;
}

static void discard_staged(const struct recover_meta *m)
{
    char dir[CLI_PATH_BYTES], acceptor[CLI_PATH_BYTES + 16], ignored[VS_WHY_BYTES];

    staged_dir(m, dir);
    VS_ASSERT(strcmp(dir, m->dir) != 0);
    snprintf(acceptor, sizeof(acceptor), "%s/acceptor", dir);
    (void)ns_store_remove(dir);
    (void)kv_rocks_remove(acceptor);
    (void)directory_remove(dir, ignored); /* The next run sets aside what is left. */
}

static int set_aside(struct recover *rec, const char *path, struct vs_json *list)
{
    char kept[CLI_PATH_BYTES];

    if (cli_set_aside(path, kept) != 0) {
        rec->why[0] = '\0';
        return -EIO;
    }
    if (kept[0] == '\0')
        return 0;
    rec->is_changed = true;
    vs_json_add_text(list, kept);
    if (!rec->cli->json)
        printf("%s is kept as %s\n", path, kept);
    fflush(stdout);
    return 0;
}

/* ---- backup and restore ---- */

static int back_up_directory(struct recover *rec, const char *dir, struct recover_backup *ret)
{
    char shadow[SHADOW_PATH_BYTES];
    const struct meta_replica_config config = { .dir = shadow, .clock = &vs_clock_system };
    struct meta_client *meta;
    int r = shadow_create_meta(dir, shadow);

    if (r == 0)
        r = meta_replica_alone(&meta, &config);
    if (r == 0) {
        r = recover_backup_make(meta, rec->data, ret);
        meta_client_stop(meta);
    }
    shadow_remove(shadow);
    return r;
}

/* Only a majority of the replicas has all registers. */
static int back_up_replicas(struct recover *rec, struct recover_backup *ret)
{
    struct meta_connection replicas;
    int r = cluster_run_start(&rec->cluster, true, rec->why);

    if (r == 0) {
        rec->why[0] = '\0';
        r = meta_connection_open(&replicas, &rec->cluster.file, rec->cluster.path);
        if (r == 0)
            r = recover_backup_make(replicas.meta, rec->data, ret);
        meta_connection_close(&replicas);
    }
    cluster_run_undo(&rec->cluster);
    return r;
}

static int back_up_present(struct recover *rec, struct recover_backup *ret)
{
    if (rec->meta_count == 1)
        return back_up_directory(rec, rec->metas[0].dir, ret);
    return back_up_replicas(rec, ret);
}

static int restore_all(struct recover *rec, const struct recover_backup *backup)
{
    char into[CLI_PATH_BYTES];
    struct meta_restored restored;
    int r = 0;

    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++) {
        const struct meta_restore_config config = { .path = backup->path,
                                                    .into = staged_dir(&rec->metas[i], into),
                                                    .id = rec->metas[i].id };

        r = meta_restore(&config, &restored, rec->why);
    }
    return r;
}

/* ---- salvage ---- */

static const char *old_metadata(const struct recover *rec)
{
    for (unsigned i = 0; i < rec->meta_count; i++)
        if (rec->metas[i].state == RECOVER_OLD || rec->metas[i].state == RECOVER_CURRENT)
            return rec->metas[i].dir;
    return NULL;
}

static int salvage(struct recover *rec, const char *into, const struct recover_backup *present)
{
    VS_AUTO_FREE const char **places = calloc(rec->node_count, sizeof(*places));
    struct key_source key = { .file = rec->options.key_file, .may_ask = isatty(STDIN_FILENO) == 1 };
    struct salvage_config config = recover_salvage_config(&rec->options, present);
    int r;

    if (places == NULL)
        return -ENOMEM;
    if (key.file == NULL)
        key.file = rec->unit.key_file;
    for (unsigned i = 0; i < rec->node_count; i++)
        places[i] = rec->nodes[i]->path;
    config.dirs = places;
    config.dir_count = rec->node_count;
    config.into = into;
    config.id = rec->metas[0].id;
    config.key_source = &key;
    config.base_meta = old_metadata(rec);
    r = salvage_run(&config, &rec->result, rec->why);
    salvage_view_clear(&rec->view);
    key_source_wipe(&key);
    rec->has_result = r == 0;
    if (r == 0 && !rec->cli->json)
        salvage_view_print(&rec->view, &rec->result);
    return r;
}

static int salvage_all(struct recover *rec, const struct recover_backup *present)
{
    struct recover_backup salvaged = { .fd = -1 };
    char dir[CLI_PATH_BYTES];
    int r = salvage(rec, staged_dir(&rec->metas[0], dir), present);

    if (r == 0)
        r = recover_check_losses(&rec->options, &rec->result, rec->why);
    if (r < 0 || rec->meta_count == 1)
        return r;
    r = back_up_directory(rec, dir, &salvaged);
    discard_staged(&rec->metas[0]);
    if (r == 0)
        r = restore_all(rec, &salvaged);
    recover_backup_close(&salvaged);
    return r;
}

/* ---- installing ---- */

/* The namespace may name other replicas, and other paths for the nodes. */
static int adapt_staged(struct recover *rec, const struct recover_meta *m)
{
    const struct ns_key members = ns_key(NS_T_MEMBERS);
    char dir[CLI_PATH_BYTES];
    struct ns_store store;
    int r = ns_store_open(&store, staged_dir(m, dir), false);

    if (r < 0)
        return r;
    r = meta_rebuild_drop(store.kv, &members);
    if (r == 0 && !rec->is_cluster)
        r = restore_nodes_record(store.kv, dir, rec->nodes, rec->node_count);
    if (r == 0 && rec->action != RECOVER_KEEP) /* Replicas get it through a restore. */
        r = history_mark_salvaged(store.kv);
    if (r == 0)
        r = kv_flush(store.kv);
    ns_store_close(&store);
    return r;
}

/* cluster.json may be as old as the metadata was, or the disks may have moved. */
static int update_cluster_nodes(struct recover *rec)
{
    struct cluster_json *file = &rec->cluster.file;

    for (unsigned i = 0; i < rec->member_count; i++) {
        const struct ns_node *member = &rec->members[i];
        const struct found_node *node = recover_member_node(rec, member);
        struct cluster_member *entry = cluster_json_node(file, member->name);

        if (node == NULL || member->state == NS_NODE_GONE)
            continue;
        for (unsigned k = 0; k < file->nodes_count; k++)
            if (strcmp(file->nodes[k].data, node->path) == 0)
                entry = &file->nodes[k];
        if (entry == NULL && file->nodes_count < CLUSTER_NODES_MAX) {
            entry = &file->nodes[file->nodes_count++];
            *entry = (struct cluster_member){ .pid = 0 };
            snprintf(entry->domain, sizeof(entry->domain), "%s", member->domain);
        }
        if (entry == NULL || strlen(node->path) >= sizeof(entry->data))
            continue;
        snprintf(entry->id, sizeof(entry->id), "%s", member->name);
        snprintf(entry->data, sizeof(entry->data), "%s", node->path);
    }
    for (unsigned i = 0; i < file->metas_count; i++)
        file->metas[i].replaces[0] = '\0';
    cluster_run_list(&rec->cluster);
    return cluster_run_save(&rec->cluster, rec->why);
}

/* The mark of an unfinished first start would make the next start remove the new metadata. An empty
 * library loses its nodes before its metadata, so that it never looks like one to recover. */
static int set_aside_leftovers(struct recover *rec, struct vs_json *list)
{
    char path[CLI_PATH_BYTES];
    int r = set_aside(rec, recover_path(rec, "setup", path), list);

    if (r == 0 && rec->state == RECOVER_EMPTY)
        r = set_aside(rec, recover_path(rec, "nodes", path), list);
    if (r == 0 && rec->state == RECOVER_EMPTY)
        r = set_aside(rec, recover_path(rec, "encrypted", path), list);
    return r;
}

/* The first mount will replace the record by that of this machine, so setup needs a copy. */
static int leave_machine_record(struct recover *rec, const struct vs_buf *record)
{
    char path[CLI_PATH_BYTES];

    if (rec->is_cluster || record->len == 0 || getuid() != 0 || !machine_is_unconfigured())
        return 0;
    rec->has_former_machine = true;
    if (recover_data_has(rec, MACHINE_RECORD_FILE))
        return 0;
    return text_file_save_bytes(recover_path(rec, MACHINE_RECORD_FILE, path), record->data,
                                record->len, 0600);
}

static int sync_parent(const char *dir)
{
    VS_AUTO_FD int own = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    VS_AUTO_FD int parent = openat(own, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return parent < 0 || fsync(parent) < 0 ? -errno : 0;
}

/* All old replicas go before a new one comes, so that no interruption mixes the two. */
static int install(struct recover *rec, struct vs_json *list)
{
    char path[CLI_PATH_BYTES];
    struct recover_meta staged = { .id = rec->metas[0].id };
    int r;

    snprintf(staged.dir, sizeof(staged.dir), "%.2060s", staged_dir(&rec->metas[0], path));
    rec->member_count = 0;
    r = recover_read_meta(rec, &staged);
    if (r == 0 && staged.state != RECOVER_CURRENT)
        r = -VS_ECORRUPT;
    if (r == 0)
        r = rec->is_cluster ? update_cluster_nodes(rec) : set_aside_leftovers(rec, list);
    if (r == 0 && staged.is_encrypted && staged.id == 0) /* The mount then asks for the key. */
        r = text_file_save(recover_path(rec, "encrypted", path), "", 0600);
    if (r == 0)
        r = leave_machine_record(rec, &staged.machine);
    recover_meta_close(&staged);
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++)
        r = set_aside(rec, rec->metas[i].dir, list);
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++) {
        const char *dir = rec->metas[i].dir;

        r = rename(staged_dir(&rec->metas[i], path), dir) < 0 ? -errno : sync_parent(dir);
        rec->is_changed = true;
    }
    rec->metas[0].is_encrypted = staged.is_encrypted;
    return r;
}

static int build(struct recover *rec)
{
    struct recover_backup present = { .fd = -1 };
    int r = rec->action != RECOVER_SALVAGE ? back_up_present(rec, &present) : 0;

    if (r == 0)
        r = rec->action == RECOVER_KEEP ? restore_all(rec, &present) : salvage_all(rec, &present);
    recover_backup_close(&present);
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++)
        r = adapt_staged(rec, &rec->metas[i]);
    for (unsigned i = 0; r < 0 && i < rec->meta_count; i++)
        discard_staged(&rec->metas[i]);
    if (r < 0 && rec->why[0] == '\0')
        return recover_fail(rec, r, "cannot build the metadata in %.300s: %s" RECOVER_UNCHANGED,
                            rec->data, vs_err_text(r));
    return r;
}

int recover_rebuild(struct recover *rec)
{
    const struct recover_backup none = { .fd = -1 };
    char path[CLI_PATH_BYTES];
    struct vs_json *list;
    int r = 0;

    VS_ASSERT((rec->state == RECOVER_CURRENT) == (rec->action == RECOVER_MERGE));
    VS_ASSERT(rec->node_count > 0);
    if (rec->options.dry_run && rec->action == RECOVER_KEEP)
        return 0;
    if (rec->options
            .dry_run) /* A backup would start the replicas, and their log is on the nodes. */
        return salvage(rec, recover_path(rec, "dry-run", path), &none);
    if (rec->is_cluster)
        r = cluster_run_stop(&rec->cluster, rec->why);
    list = vs_json_array();
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++) /* of an interrupted run */
        r = set_aside(rec, staged_dir(&rec->metas[i], path), list);
    if (r == 0)
        r = build(rec);
    if (r == 0)
        r = install(rec, list);
    if (r < 0 && rec->why[0] == '\0')
        r = recover_fail(rec, r,
                         "cannot install the new metadata in %.300s: %s; run this command "
                         "again",
                         rec->data, vs_err_text(r));
    vs_json_set(rec->report, "set_aside", list);
    return r;
}

int recover_replace(struct recover *rec)
{
    bool is_running = false;
    int r = 0;

    VS_ASSERT(rec->is_cluster && rec->state == RECOVER_CURRENT);
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++) {
        char id[8];

        is_running = is_running || rec->metas[i].is_running;
        if (rec->metas[i].state == RECOVER_CURRENT)
            continue;
        snprintf(id, sizeof(id), "%u", rec->metas[i].id);
        r = cluster_run_replace(&rec->cluster, id, rec->why);
        rec->is_changed = rec->is_changed || r == 0;
    }
    if (r < 0 || !is_running)
        return r; /* The next `vstackfs up` starts the new replicas. */
    return cluster_run_start(&rec->cluster, true, rec->why);
}
