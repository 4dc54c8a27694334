/* recover_build: has the new metadata built in DIR.new beside each directory DIR, and then renames
 * them. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/recover/aside.h"
#include "fs/admin/recover/recover.h"
#include "fs/mount/start/path.h"
#include "meta/names/store.h"
#include "meta/report/connection.h"
#include "meta/rescue/history_mark.h"
#include "meta/rescue/restore_nodes.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

static const char *staged_dir(const struct recover_meta *m, char ret[CLI_PATH_BYTES])
{
    snprintf(ret, CLI_PATH_BYTES, "%s.new", m->dir);
    return ret;
}

static int set_aside(struct recover *rec, const char *path)
{
    char kept[CLI_PATH_BYTES];

    if (cli_set_aside(path, kept) != 0) {
        rec->why[0] = '\0';
        return -EIO;
    }
    if (kept[0] == '\0')
        return 0;
    rec->is_changed = true;
    vs_json_add_text(rec->set_aside, kept);
    if (!rec->cli->json)
        printf("%s is kept as %s\n", path, kept);
    fflush(stdout);
    return 0;
}

/* ---- the plan ---- */

static const char *old_metadata(const struct recover *rec)
{
    for (unsigned i = 0; i < rec->meta_count; i++)
        if (rec->metas[i].state == RECOVER_OLD || rec->metas[i].state == RECOVER_CURRENT)
            return rec->metas[i].dir;
    return NULL;
}

void recover_describe_plan(struct recover *rec, struct recover_plan *ret)
{
    static_assert(RECOVER_PATH_BYTES == CLI_PATH_BYTES, "a target is a path");
    for (unsigned i = 0; i < rec->node_count; i++)
        rec->places[i] = rec->nodes[i]->path;
    *ret = (struct recover_plan){ .state = rec->state,
                                  .action = rec->action,
                                  .data = rec->data,
                                  .places = rec->places,
                                  .node_count = rec->node_count,
                                  .old_metadata = old_metadata(rec),
                                  .key_file = rec->unit.key_file,
                                  .target_count = rec->meta_count };
    for (unsigned i = 0; i < rec->meta_count; i++) {
        staged_dir(&rec->metas[i], ret->targets[i].dir);
        ret->targets[i].id = rec->metas[i].id;
    }
    if (rec->options.dry_run) /* DIR.new may be left from an interrupted run. */
        recover_path(rec, "dry-run", ret->targets[0].dir);
}

/* ---- before and after the build ---- */

/* Lock a data directory that had no lock file. If it has one now, a mount has been here since. */
static int lock_new_data(struct recover *rec)
{
    char path[CLI_PATH_BYTES];
    int r = data_path_make(rec->data);

    if (r == 0) {
        rec->lock_fd =
            open(recover_path(rec, "lock", path), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (rec->lock_fd < 0 || flock(rec->lock_fd, LOCK_EX | LOCK_NB) < 0)
            r = -errno;
    }
    /* If the recovery fails, a mount must not begin an empty library here. */
    if (r == 0)
        r = data_path_make(recover_path(rec, "staging", path));
    if (r == -EEXIST || r == -EWOULDBLOCK)
        return recover_fail(rec, r,
                            "a mount has started in %.300s; stop it, and run this command "
                            "again",
                            rec->data);
    if (r < 0)
        return recover_fail(rec, r,
                            "cannot write to %.300s: %s; give another directory with --data",
                            rec->data, vs_err_text(r));
    return 0;
}

static int explain_install(struct recover *rec, int r)
{
    if (r == 0 || rec->why[0] != '\0')
        return r;
    return recover_fail(rec, r,
                        "cannot install the new metadata in %.300s: %s; run this command again",
                        rec->data, vs_err_text(r));
}

int recover_prepare(void *arg)
{
    struct recover *rec = arg;
    char path[CLI_PATH_BYTES];
    int r = rec->metas[0].id == 0 && rec->lock_fd < 0 ? lock_new_data(rec) : 0;

    VS_ASSERT((rec->state == RECOVER_CURRENT) == (rec->action == RECOVER_MERGE));
    if (r < 0)
        return r;
    rec->set_aside = vs_json_array();
    if (rec->is_cluster)
        r = cluster_run_stop(&rec->cluster, rec->why);
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++) /* of an interrupted run */
        r = set_aside(rec, staged_dir(&rec->metas[i], path));
    return explain_install(rec, r);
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
            r = recover_back_up_client(replicas.meta, rec->data, ret);
        meta_connection_close(&replicas);
    }
    cluster_run_undo(&rec->cluster);
    return r;
}

int recover_back_up(void *arg, struct recover_backup *ret)
{
    struct recover *rec = arg;

    if (rec->options.dry_run) /* It would start the replicas, and their log is on the nodes. */
        return 0;
    if (rec->meta_count == 1)
        return recover_back_up_directory(rec->metas[0].dir, rec->data, ret);
    return back_up_replicas(rec, ret);
}

int recover_examine(void *arg)
{
    struct recover *rec = arg;

    salvage_view_clear(&rec->view);
    rec->has_result = rec->action != RECOVER_KEEP;
    if (rec->has_result && !rec->cli->json)
        salvage_view_print(&rec->view, &rec->result);
    return 0;
}

/* ---- installing ---- */

/* The namespace may name other paths for the nodes. */
static int adapt_staged(struct recover *rec, const struct recover_meta *m)
{
    char dir[CLI_PATH_BYTES];
    struct ns_store store;
    int r = ns_store_open(&store, staged_dir(m, dir), false);

    if (r < 0)
        return r;
    if (!rec->is_cluster)
        r = restore_nodes_record(store.kv, dir, rec->nodes, rec->node_count);
    if (r == 0 && rec->action != RECOVER_KEEP) /* Replicas get it through a restore. */
        r = history_mark_salvaged(store.kv);
    if (r == 0)
        r = kv_flush(store.kv);
    ns_store_close(&store);
    return r;
}

int recover_finish(void *arg)
{
    struct recover *rec = arg;
    int r = 0;

    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++)
        r = adapt_staged(rec, &rec->metas[i]);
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
static int set_aside_leftovers(struct recover *rec)
{
    char path[CLI_PATH_BYTES];
    int r = set_aside(rec, recover_path(rec, "setup", path));

    if (r == 0 && rec->state == RECOVER_EMPTY)
        r = set_aside(rec, recover_path(rec, "nodes", path));
    if (r == 0 && rec->state == RECOVER_EMPTY)
        r = set_aside(rec, recover_path(rec, "encrypted", path));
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
static int install(struct recover *rec)
{
    char path[CLI_PATH_BYTES];
    struct recover_meta staged = { .id = rec->metas[0].id, .marks_owners = !rec->is_cluster };
    int r;

    snprintf(staged.dir, sizeof(staged.dir), "%.2060s", staged_dir(&rec->metas[0], path));
    rec->member_count = 0;
    r = recover_read_meta(rec, &staged);
    if (r == 0 && staged.state != RECOVER_CURRENT)
        r = -VS_ECORRUPT;
    if (r == 0)
        r = rec->is_cluster ? update_cluster_nodes(rec) : set_aside_leftovers(rec);
    if (r == 0 && staged.is_encrypted && staged.id == 0) /* The mount then asks for the key. */
        r = text_file_save(recover_path(rec, "encrypted", path), "", 0600);
    if (r == 0)
        r = leave_machine_record(rec, &staged.machine);
    if (r == 0 && !rec->is_cluster)
        r = machine_record_restore_move(&staged.machine, rec->data);
    recover_meta_close(&staged);
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++)
        r = set_aside(rec, rec->metas[i].dir);
    for (unsigned i = 0; r == 0 && i < rec->meta_count; i++) {
        const char *dir = rec->metas[i].dir;

        r = rename(staged_dir(&rec->metas[i], path), dir) < 0 ? -errno : sync_parent(dir);
        rec->is_changed = true;
    }
    rec->metas[0].is_encrypted = staged.is_encrypted;
    return r;
}

static int replace_replicas(struct recover *rec)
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

int recover_install(void *arg)
{
    struct recover *rec = arg;

    if (rec->action == RECOVER_REPLACE)
        return replace_replicas(rec);
    return explain_install(rec, install(rec));
}
