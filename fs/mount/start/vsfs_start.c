/* vsfs_start: starts and stops the parts of a mount. */
#include "fs/mount/start/vsfs_start.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/memory_size.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/cache_guard.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/jobs/lost_files.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/jobs/store_watch.h"
#include "fs/mount/jobs/view_report.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/metadata_log/meta_copy_check.h"
#include "fs/mount/peers/mount_id.h"
#include "fs/mount/peers/mount_lease.h"
#include "fs/mount/read/read_ahead.h"
#include "fs/mount/start/clean_mark.h"
#include "fs/mount/start/cluster.h"
#include "fs/mount/start/disk.h"
#include "fs/mount/start/disk_cache_dir.h"
#include "fs/mount/start/key.h"
#include "fs/mount/start/members.h"
#include "fs/mount/start/stop_limit.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/tree/files.h"
#include "fs/mount/write/checkpoints.h"
#include "fs/mount/write/repacker.h"
#include "fs/mount/write/small_files.h"
#include "fs/mount/write/staging.h"
#include "meta/client/sums_read.h"
#include "meta/fence/id_fence.h"
#include "meta/inventory/census_keeper.h"
#include "meta/inventory/node_follow.h"
#include "meta/inventory/relocate.h"
#include "meta/inventory/step.h"
#include "sched/disk/disk_cache.h"
#include "sched/fetch/fetch.h"
#include <stdio.h>
#include <stdlib.h>

/* limit of the wait for the garbage collector, because a mount ends within 5 s; the next start
 * removes the remaining fragments */
#define VSFS_STOP_COLLECT_NS (1 * VS_NS_PER_S)

#define VSFS_AUDIT_REFRESH_NS (500 * VS_NS_PER_MS) /* longest wait for the digests of the nodes */

/* longest delay of a start by the search for moved fragments; repair continues it */
#define VSFS_RELOCATE_NS (20 * VS_NS_PER_S)

#define VSFS_FIXED_BYTES     (UINT64_C(128) << 20) /* code, threads, metadata and video parsers */
/* lower limits of the defaults */
#define VSFS_CACHE_BYTES_MIN (UINT64_C(32) << 20)
#define VSFS_WRITE_BYTES_MIN (UINT64_C(32) << 20)

static size_t vsfs_cache_bytes(const struct vsfs *fs)
{
    uint64_t quarter = memory_size("") / 4;

    if (fs->opt.cache_bytes > 0)
        return fs->opt.cache_bytes;
    if (!memory_is_ample()) /* The parts that do not shrink need their share first. */
        quarter -= quarter > VSFS_FIXED_BYTES / 4 ? VSFS_FIXED_BYTES / 4 : 0;
    return quarter > VSFS_CACHE_BYTES_MIN ? quarter : VSFS_CACHE_BYTES_MIN;
}

static bool vsfs_has_hard_disks(struct vsfs *fs)
{
    struct store_health h = { .disk_type = DISK_UNKNOWN };

    for (unsigned i = 0; i < fs->stores.count && h.disk_type != DISK_HDD; i++)
        store_set_health(&fs->stores, i, &h);
    return h.disk_type == DISK_HDD;
}

static size_t vsfs_write_bytes(struct vsfs *fs)
{
    if (fs->opt.write_bytes > 0)
        return fs->opt.write_bytes;
    /* The runs of concurrent uploads are as long as the buffer allows (ingest/put/burst.c). */
    if (memory_size("") >= MEMORY_AMPLE_BYTES / 2 * 3 && vsfs_has_hard_disks(fs))
        return (size_t)2 * UPLOAD_BUDGET_BYTES_DEFAULT;
    return memory_scale(UPLOAD_BUDGET_BYTES_DEFAULT, VSFS_WRITE_BYTES_MIN);
}

static int vsfs_start_paths(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    struct upload_env_config up = { .stores = &fs->stores,
                                    .meta = fs->meta,
                                    .budget_bytes = vsfs_write_bytes(fs),
                                    .mount = fs->mount,
                                    .missed = &fs->missed,
                                    .key = fs->key,
                                    .awaits_space = trash_keeper_awaits_space,
                                    .awaits_space_arg = fs,
                                    .clock = fs->clock };
    int r = vs_exec_start(&fs->exec, "cpu", VSFS_CPU_THREADS);

    if (r == 0)
        r = vs_exec_start(&fs->ops, "ops", VSFS_OPS_THREADS);
    if (r == 0)
        r = chunk_reader_new(&fs->reader, &fs->stores, fs->meta, fs->exec, vsfs_cache_bytes(fs));
    if (r == 0)
        chunk_reader_env(fs->reader)->policy = fs->opt.read_policy;
    if (r == 0)
        r = disk_cache_dir_open(fs, why);
    if (r == 0)
        chunk_reader_env(fs->reader)->key = fs->key;
    if (r == 0)
        r = read_ahead_new(&fs->ahead, fs->reader, fs->meta, fs->exec, fs->clock);
    if (r == 0 && cutter_start(&fs->cutter, "/proc/self/exe") < 0)
        vs_warn("cutter: cannot start -> videos are cut by size");
    up.exec = fs->exec;
    up.cutter = fs->cutter;
    if (r == 0)
        r = upload_env_new(&fs->uploads, &up);
    return r;
}

static int change_node(void *arg, const struct node_change *change, char why[VS_WHY_BYTES])
{
    struct vsfs *fs = arg;
    struct ns_node node;

    if (!id_fence_is_open(fs->fence)) /* It would count as the first change by a user. */
        return vs_explain(-EROFS, why, "the recovered library has not been changed yet");
    return data_member_change(fs, change, &node, why);
}

static void audit_leftover(void *arg, const struct node_set *entries)
{
    const struct vsfs *fs = arg;

    for (unsigned i = 0; i < fs->stores.count; i++)
        if (node_set_has(entries, i))
            collect_audit(fs->collect, i);
}

/* In a cluster with metadata replicas their leader repairs. So there is one repairer, which also
 * works while nothing is mounted. */
static int vsfs_start_heal(struct vsfs *fs)
{
    const struct heal_config config = { .meta = fs->meta,
                                        .stores = &fs->stores,
                                        .fence = fs->fence,
                                        .census = fs->census,
                                        .compute = fs->exec,
                                        .clock = &vs_clock_system,
                                        .repair_after_ns = fs->opt.repair_after_s * VS_NS_PER_S,
                                        .audit_delay_ns =
                                            fs->opt.is_backup ? VSFS_BACKUP_DELAY_NS : 0,
                                        .leftover = audit_leftover,
                                        .change_node = change_node,
                                        .arg = fs };

    return fs->metas != NULL || fs->is_viewer ? 0 : heal_start(&fs->heal, &config);
}

static int open_node(void *arg, const struct ns_node *node, char path[256],
                     struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    return data_cluster_store(arg, node, path, ret, why);
}

/* Nodes can join a running cluster only through its metadata replicas. */
static int vsfs_follow_nodes(struct vsfs *fs)
{
    const struct node_follow_config config = {
        .meta = fs->meta, .stores = &fs->stores, .exec = fs->ops, .open = open_node, .arg = fs
    };

    return fs->metas == NULL ? 0 : node_follow_start(&fs->node_follow, &config);
}

/* The way to `.vstack/status` leads through the root, so its attributes must be known even if the
 * metadata fails before the kernel has asked for them (fs/mount/fuse/attr.c). */
static void vsfs_note_root(struct vsfs *fs)
{
    struct meta_req req = { .op = META_GETATTR, .stale_if_down = true, .ino = NS_INO_ROOT };
    struct inode *root = inode_find(fs->inodes, NS_INO_ROOT);

    if (root != NULL && meta_call(fs->meta, &req) == 0)
        root->told = req.attr; /* No other thread uses the table yet. */
    inode_put(fs->inodes, root);
}

static int vsfs_start_names(struct vsfs *fs)
{
    int r = inode_table_new(&fs->inodes, fs, files_drop_state);

    if (r == 0 && fs->shared)
        vsfs_note_root(fs);
    if (r == 0 && fs->shared)
        r = cache_guard_new(&fs->guard, &vs_clock_system);
    if (r == 0 && fs->shared)
        /* This must be made before any name changes. */
        r = dir_view_new(&fs->dirs, fs->guard, &vs_clock_system);
    if (r == 0)
        r = vsfs_start_listing_cache(fs);
    if (r == 0)
        r = provisional_new(&fs->provisional, fs->inodes);
    if (r == 0)
        r = trash_alarms_new(&fs->trash_alarms, fs);
    if (r == 0 && !fs->is_viewer)
        r = trash_keeper_start(&fs->trash, fs);
    if (r == 0)
        r = usage_start(&fs->usage, fs);
    if (r == 0)
        r = inbox_start(&fs->inbox, fs);
    if (r == 0 && !fs->is_viewer && !fs->opt.is_backup) /* It would read each upload back. */
        r = media_worker_start(&fs->media, fs);
    if (r == 0 && !fs->is_viewer)
        r = repacker_start(&fs->repacker, fs);
    if (r == 0 && !fs->is_viewer)
        r = checkpoints_start(&fs->checkpoints, fs, files_commit);
    if (r == 0)
        r = announce_new(&fs->announce, fs, "/proc/self/exe");
    if (r == 0)
        r = store_watch_start(&fs->watch, fs);
    if (r == 0)
        r = vsfs_follow_nodes(fs);
    if (r == 0)
        r = view_report_start(&fs->view_report, fs);
    if (r == 0 && fs->mount != 0)
        r = mount_lease_start(&fs->lease, fs);
    if (r == 0 && !fs->is_viewer)
        small_files_refresh(fs);
    if (r == 0 && !fs->is_viewer)
        r = meta_copy_start(&fs->copy, fs);
    return r;
}

/* Say whether a node holds exactly the chunk fragments that the registers name. */
static bool needs_no_audit(struct vsfs *fs, unsigned i, const struct chunk_sums *sums)
{
    const uint32_t node = fs->stores.entries[i].node;
    struct store_health h;

    store_set_health(&fs->stores, i, &h);
    return sums != NULL && sums->is_complete && node <= NODES_MAX && store_health_is_readable(&h) &&
           !h.is_unlisted && frag_sum_same(&h.held.sum, &sums->node[node].named);
}

/* Check the fragments of each store that may have some to remove. */
static void vsfs_audit(struct vsfs *fs, const struct clean_mark *mark)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;

    if (meta_sums_read(fs->meta, 0, &sums) == 0)
        store_set_refresh(&fs->stores, VSFS_AUDIT_REFRESH_NS);
    fs->audited_s = vsfs_now(fs).s;
    for (unsigned i = 0; i < fs->stores.count; i++) {
        if (clean_mark_has(mark, fs->stores.entries[i].node))
            fs->audited_s = mark->audited_s;
        else if (!needs_no_audit(fs, i, sums))
            collect_audit(fs->collect, i);
    }
}

/* A deletion hold means that the metadata may be older than the nodes. Find the fragments that have
 * moved before the first read fails on them. */
static void vsfs_relocate(struct vsfs *fs)
{
    int64_t found;

    if (collect_is_braked(&(struct collect_env){ .meta = fs->meta }) <= 0)
        return;
    found = relocate_all(fs->meta, &fs->stores, vs_now_ns(&vs_clock_system) + VSFS_RELOCATE_NS);
    if (found < 0)
        vs_warn("search for moved fragments: %s -> left to repair", vs_err_text((int)found));
    else if (found > 0)
        vs_info("%lld chunks have moved since the metadata was saved -> locations updated",
                (long long)found);
}

/* Start removing what is not needed, beginning with what an earlier run has left. */
static int vsfs_start_collect(struct vsfs *fs, const struct clean_mark *mark)
{
    int r = collect_start(&fs->collect, fs->meta, &fs->stores, fs->key, fs->ops);

    if (r == 0)
        r = handover_is_takeover() ? collect_sessions_of(fs->collect, fs->mount)
                                   : collect_abort_old_sessions(fs->collect, fs->mount);
    if (r == 0 && handover_is_takeover())
        collect_wake(fs->collect);
    if (r == 0)
        vsfs_audit(fs, mark);
    return r;
}

/* List the stores that the next start need not check. vsfs_stop() writes this mark only if no
 * removal fails until the end (fs->missed). */
static void vsfs_mark(struct vsfs *fs, struct clean_mark *ret)
{
    const struct node_set unaudited = collect_unaudited(fs->collect);

    *ret = (struct clean_mark){ .audited_s = fs->audited_s };
    if (fs->opt.is_backup && meta_copy_may_lack_fragments(fs))
        return; /* The next run must list its bucket, to copy again what is missing. */
    for (unsigned i = 0; i < fs->stores.count; i++) {
        struct store_health h;

        store_set_health(&fs->stores, i, &h);
        if (h.state == STORE_UP && !node_set_has(&unaudited, i))
            ret->nodes[ret->count++] = fs->stores.entries[i].node;
    }
}

static int explain_old_metadata(const struct vsfs *fs, char why[VS_WHY_BYTES])
{
    const char *node = id_fence_rejected_by(fs->fence);
    char key_option[400] = "";

    if (data_key_file(fs) != NULL)
        snprintf(key_option, sizeof(key_option), " --key-file '%.380s'", data_key_file(fs));
    if (fs->metas != NULL)
        return vs_explain(-VS_EFORGOT, why,
                          "the metadata of the replicas is older than node %s, or from another "
                          "history; the nodes were not changed; put the current metadata back, or "
                          "run `vstackfs recover%s`",
                          node, key_option);
    return vs_explain(-VS_EFORGOT, why,
                      "%.600s/meta is older than node %s, or from another history; the nodes were "
                      "not changed; put the current metadata back, or run `vstackfs recover --data "
                      "%.600s%s`",
                      fs->opt.data_dir, node, fs->opt.data_dir, key_option);
}

/* This comes before anything that changes a node. A worker that takes over keeps serving reads. */
static int vsfs_start_fence(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    const struct id_fence_config config = { .meta = fs->meta,
                                            .stores = &fs->stores,
                                            .guards_changes = true,
                                            .is_sole_replica = fs->metas == NULL };
    const int r = id_fence_start(&fs->fence, &config);

    if (r < 0 || handover_is_takeover())
        return r;
    if (id_fence_status(fs->fence) == ID_FENCE_REJECTED)
        return explain_old_metadata(fs, why);
    return 0;
}

int vsfs_start(struct vsfs *fs, struct data_dir *d, char why[VS_WHY_BYTES])
{
    int r = data_dir_lock(d, fs, why);

    return r < 0 ? r : vsfs_start_locked(fs, d, why);
}

int vsfs_start_locked(struct vsfs *fs, struct data_dir *d, char why[VS_WHY_BYTES])
{
    struct clean_mark mark;
    int r = data_dir_open_locked(d, fs, why);

    if (r < 0)
        return r;
    why[0] = '\0';
    fs->started_ns = vs_now_ns(fs->clock);
    fs->missed = false;
    clean_mark_take(fs, &mark);
    r = fs->is_viewer ? 0 : vsfs_start_fence(fs, why);
    if (r == 0)
        r = staging_clean(fs);
    fs->mount = 0;
    if (r == 0 && fs->metas != NULL && !fs->is_viewer)
        r = mount_id_take(fs, &fs->mount);
    if (r == 0 && !fs->is_viewer && !handover_is_takeover())
        vsfs_relocate(fs);
    if (r == 0)
        r = vsfs_start_paths(fs, why);
    if (r == 0 && !fs->is_viewer)
        r = vsfs_start_collect(fs, &mark);
    if (r == 0)
        r = lost_files_keeper_new(fs, &fs->census);
    if (r == 0)
        r = vsfs_start_names(fs);
    if (r == 0) /* Its survey may look for the names of lost files. */
        r = vsfs_start_heal(fs);
    if (r < 0) {
        if (why[0] == '\0')
            vs_why_printf(why, "cannot start: %s", vs_err_text(r));
        if (!handover_is_takeover()) /* A stop would end the lease that protects open files. */
            vsfs_stop(fs, d);
        return r;
    }
    return 0;
}

void vsfs_stop(struct vsfs *fs, struct data_dir *d)
{
    struct clean_mark mark = { .count = 0 };

    checkpoints_stop(fs->checkpoints);
    usage_stop(fs->usage);
    store_set_hurry(&fs->stores);
    repacker_stop(vs_take(&fs->repacker));
    trash_alarms_stop(fs->trash_alarms);
    timed_calls_end(&fs->counts);
    census_keeper_stop(fs->census);
    timed_calls_end(&fs->checks);
    timed_calls_end(&fs->disk_checks);
    timed_calls_end(&fs->change_checks);
    trash_keeper_stop(fs->trash);
    read_ahead_stop(fs->ahead);
    mount_lease_stop(fs->lease);
    view_report_stop(fs->view_report);
    fs->view_report = NULL; /* Handles that are closed from here on are not counted. */
    node_follow_stop(fs->node_follow);
    store_watch_stop(fs->watch);
    media_worker_stop(fs->media);
    inbox_stop(fs->inbox);
    announce_free(fs->announce);
    meta_copy_stop(fs->copy);
    heal_stop(fs->heal);
    census_keeper_free(fs->census);
    if (fs->collect != NULL && collect_drain(fs->collect, VSFS_STOP_COLLECT_NS) == 0 &&
        fs->audited_s != 0)
        vsfs_mark(fs, &mark);
    collect_stop(fs->collect);
    vs_exec_stop(fs->ops);
    provisional_free(fs->provisional);
    inode_table_free(fs->inodes);
    usage_free(fs->usage);
    checkpoints_free(fs->checkpoints);
    upload_env_free(fs->uploads);
    trash_keeper_free(fs->trash);
    trash_alarms_free(fs->trash_alarms);
    cutter_stop(fs->cutter);
    disk_cache_stop(fs->probes);
    disk_cache_stop(fs->disk); /* what it cannot answer any more goes to the stores */
    id_fence_stop(fs->fence);
    data_disks_close(&fs->stores); /* All requests to the stores have ended by now. */
    id_fence_free(fs->fence);
    vs_exec_stop(fs->exec);
    chunk_reader_free(fs->reader);
    read_ahead_free(fs->ahead);
    disk_cache_dir_close(fs);
    listing_cache_free(fs->listings);
    dir_view_free(fs->dirs);
    cache_guard_free(fs->guard);
    if (mark.count > 0 && !fs->missed)
        clean_mark_put(fs, &mark);
    data_dir_close(d, fs);
    *fs = (struct vsfs){ .opt = fs->opt, .clock = fs->clock, .staging_fd = -1 };
    stop_limit_end();
}
