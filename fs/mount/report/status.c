/* status: makes the report on the state of a mount. */
#include "fs/mount/report/status.h"
#include "common/base/disk_json.h"
#include "fs/mount/alerts/alert.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/point/mount_unit.h"
#include "fs/mount/read/read_ahead.h"
#include "fs/mount/report/evidence.h"
#include "fs/mount/report/schemes.h"
#include "fs/mount/start/cluster.h"
#include "fs/mount/start/key.h"
#include "meta/fence/id_fence.h"
#include "meta/inventory/store_domains.h"
#include "meta/report/nodes_report.h"
#include "node/s3/place.h"
#include "node/store/health_json.h"
#include "node/store/removed_mark.h"
#include "sched/disk/disk_cache.h"
#include <errno.h>
#include <string.h>
#include <unistd.h>

static bool store_is_full(const struct store_health *h)
{
    return h->state == STORE_UP && nodes_report_is_full(h->free_bytes, h->total_bytes);
}

/* How this mount finds the store, by the reads and writes that it sent there. */
static void status_speed(struct vs_json *j, struct vsfs *fs, unsigned i)
{
    struct node_view v;

    store_set_look(&fs->stores, i, 0, false, &v);
    if (v.latency_ms == 0) /* no small reads yet */
        store_set_look(&fs->stores, i, FRAG_BYTES_MAX, false, &v);
    vs_json_set_text(j, "breaker", node_breaker_text(v.breaker));
    vs_json_set_u64(j, "in_flight", v.in_flight);
    vs_json_set_u64(j, "read_bytes", v.read_bytes);
    if (v.latency_ms == 0)
        return;
    vs_json_set_u64(j, "score", (uint64_t)(v.score + 0.5));
    vs_json_set_u64(j, "latency_us", (uint64_t)(v.latency_ms * 1000));
    vs_json_set_u64(j, "p95_us", (uint64_t)(v.usual_ns / 1000));
}

static struct vs_json *status_node(struct vsfs *fs, unsigned i, const struct store_health *h)
{
    struct vs_json *j = vs_json_object();
    const struct store_set_entry *e = &fs->stores.entries[i];
    char path[STORE_SET_PATH_BYTES];

    vs_json_set_text(j, "id", e->name);
    vs_json_set_text(j, "state",
                     h->state == STORE_UP && atomic_load(&e->takes) == STORE_TAKES_NOTHING
                         ? "draining"
                         : store_state_text(h->state));
    vs_json_set_text(j, "path", store_set_path(&fs->stores, i, path));
    if (h->why[0] != '\0')
        vs_json_set_text(j, "why", h->why);
    store_health_to_row(h, j);
    vs_json_set_u64(j, "fragment_bytes", h->payload_bytes);
    if (fs->nodes == NULL) /* A daemon has an option of its own. */
        vs_json_set_u64(j, "reserve_percent", fs->opt.reserve_percent);
    if (h->dir[0] != '\0')
        vs_json_set_text(j, "data", h->dir);
    if (h->is_failing && h->state == STORE_UP)
        vs_json_set_text(j, "error", h->why);
    if (strstr(h->why, REMOVED_MARK_WORDS) != NULL)
        vs_json_set_bool(j, "marked_removed", true);
    if (store_is_full(h))
        vs_json_set_bool(j, "full", true);
    if (h->place == VS_PLACE_BUCKET || s3_place_is(path))
        vs_json_set_bool(j, "bucket", true);
    status_speed(j, fs, i);
    return j;
}

static void status_form(struct vs_json *j, struct vsfs *fs)
{
    struct store_domains d = store_domains(&fs->stores);
    const struct vs_redundancy configured = schemes_configured(vs_json_get(j, "space"));
    const struct vs_redundancy red = store_domains_fit(&d, &configured);
    char text[24];

    vs_redundancy_to_text(&red, text);
    if (red.kind == VS_RED_NONE)
        vs_json_set_text(j, "new_files_stored_as",
                         d.usable > 0 ? "none: uploads fail until a second node is up"
                                      : "none: uploads fail");
    else
        vs_json_set_text(j, "new_files_stored_as", text);
}

/* Say whether all stores are buckets of the same object store. */
static bool is_one_object_store(struct store_set *set)
{
    char path[STORE_SET_PATH_BYTES];
    struct store_health h, first;
    bool is_one = set->count > 0;

    for (unsigned i = 0; is_one && i < set->count; i++) {
        store_set_health(set, i, &h);
        first = i == 0 ? h : first;
        is_one = s3_place_is(store_set_path(set, i, path)) && h.device == first.device;
    }
    return is_one;
}

static struct vs_json *status_nodes(struct vsfs *fs, const struct vs_json *failed_nodes,
                                    uint64_t *ret_bytes)
{
    struct vs_json *nodes = vs_json_array();

    for (unsigned i = 0; i < fs->stores.count; i++) {
        const struct vs_json *failed = vs_json_get(failed_nodes, fs->stores.entries[i].name);
        const char *hidden_by = vs_json_get_text(failed, "hidden_by");
        struct store_health h;
        struct vs_json *node;
        uint64_t stored_bytes;

        if (store_set_is_removed(&fs->stores, i))
            continue;
        store_set_health(&fs->stores, i, &h);
        *ret_bytes += h.payload_bytes;
        if (failed != NULL && !store_health_is_readable(&h))
            disk_condition_from_json(failed, &h.condition);
        node = status_node(fs, i, &h);
        if (vs_json_get_u64(failed, "stored_bytes", &stored_bytes) == 0)
            vs_json_set_u64(node, "stored_bytes", stored_bytes);
        if (!store_health_is_readable(&h) && hidden_by != NULL)
            vs_json_set_text(node, "hidden_by", hidden_by);
        if (vs_json_get_text(failed, "uuid") != NULL)
            vs_json_set_text(node, "uuid", vs_json_get_text(failed, "uuid"));
        vs_json_add(nodes, node);
    }
    return nodes;
}

static int is_other_mount(void *mountpoint, const struct mount_line *mount)
{
    return strcmp(mount->path, mountpoint) != 0;
}

/* Add the facts that the mount has in memory. */
static void status_facts(struct vsfs *fs, const struct vs_json *report, struct verdict_facts *f)
{
    const struct vs_redundancy configured = schemes_configured(vs_json_get(report, "space"));
    const struct store_domains domains = store_domains(&fs->stores);
    uint64_t room_bytes;

    f->mountpoint = fs->opt.mountpoint;
    f->data_dir = fs->opt.data_dir;
    f->cluster_file = fs->opt.cluster_file;
    f->key_file = data_key_file(fs);
    f->is_cluster = fs->nodes != NULL;
    f->is_local_cluster = f->is_cluster && verdict_is_local_cluster(data_cluster_file(fs));
    f->now_s = vsfs_now(fs).s;
    f->has_other_mounts = mount_point_each(is_other_mount, (void *)fs->opt.mountpoint) != 0;
    f->has_managed_disks =
        !f->is_cluster && access(MOUNT_UNIT_ANSWERS, F_OK) == 0 && mount_unit_has_process(getpid());
    f->mirrors = vs_json_get(report, "mirrors");
    f->full_folders = vs_json_get(report, "full_folders");
    f->move = vs_json_get(report, "move");
    f->lost_paths = vs_json_get(report, "lost_files");
    f->space_warning = vs_json_get_text(vs_json_get(report, "space"), "warning");
    f->alert_error = alerts_setup_error(fs->alerts);
    if (handover_header() != NULL && handover_header()->has_page_error)
        f->page_error = handover_header()->page_error;
    f->lost_lock_pid = fs->lost_lock_pid;
    f->uploads_fail = store_domains_form(&domains).kind == VS_RED_NONE;
    f->is_out_of_space =
        vs_json_get_u64(vs_json_get(report, "space"), "room_bytes", &room_bytes) == 0 &&
        room_bytes < nodes_report_full_bytes(0);
    /* The next file gets this scheme, even if no chunk has it yet. */
    if (redundancy_is_single_parity(&configured) && f->tolerates.disks > 1)
        f->tolerates.disks = 1;
    f->is_single_device = fs->single_device;
    f->is_one_object_store = is_one_object_store(&fs->stores);
    f->repair = metas_ask_repair(f->replicas, f->replica_count);
    if (fs->heal != NULL)
        heal_get_report(fs->heal, &f->repair);
    if (f->metadata_answers) { /* The repair's report may be older, or missing. */
        const char *reason = vs_json_get_text(report, "brake");

        f->repair.has_deletion_hold = reason != NULL;
        f->repair.hold_cause = reason != NULL ? hold_cause_of(reason) : HOLD_NONE;
    }
    if (f->repair.fence != REPAIR_FENCE_REJECTED) /* The leader may know that first. */
        f->repair.fence = id_fence_of_repair(fs->fence);
}

static bool is_metadata_full(const struct verdict_facts *f)
{
    bool is_full = f->is_data_disk_full;

    for (unsigned i = 0; i < f->replica_count; i++)
        is_full = is_full || f->replicas[i].is_full;
    return is_full;
}

/* How files are read now, and what that costs. */
static struct vs_json *status_reads(struct vsfs *fs)
{
    static const char *const kinds[READ_KINDS] = { "random", "scan", "copy", "playback" };
    struct vs_json *j = vs_json_object(), *streams = vs_json_object();
    struct read_ahead_stats a;
    struct chunk_reader_stats r;

    read_ahead_get_stats(fs->ahead, &a);
    chunk_reader_get_stats(fs->reader, &r);
    for (unsigned kind = 0; kind < READ_KINDS; kind++)
        vs_json_set_u64(streams, kinds[kind], a.streams[kind]);
    vs_json_set(j, "streams", streams);
    vs_json_set_u64(j, "buffered_ms_min", a.buffered_ms_min);
    vs_json_set_u64(j, "buffered_ms_mean", a.buffered_ms_mean);
    vs_json_set_u64(j, "stalls", a.stalls);
    vs_json_set_u64(j, "cache_bytes", r.cache_bytes);
    vs_json_set_u64(j, "cache_bytes_max", r.cache_bytes_max);
    vs_json_set_u64(j, "bytes_from_stores", r.bytes_from_stores);
    vs_json_set_u64(j, "bytes_delivered", r.bytes_delivered);
    vs_json_set_u64(j, "round_trips", r.round_trips);
    vs_json_set_u64(j, "bytes_extra", r.bytes_extra);
    vs_json_set_u64(j, "bytes_never_read", r.bytes_never_read);
    vs_json_set_u64(j, "prefetches_cancelled", r.cancelled);
    return j;
}

static struct vs_json *status_disk_cache(struct vsfs *fs)
{
    struct vs_json *j = vs_json_object();
    struct disk_cache_stats s;

    disk_cache_get_stats(fs->disk, &s);
    vs_json_set_text(j, "path", fs->opt.cache_dir);
    vs_json_set_text(j, "state", s.has_failed ? "failed" : s.is_listed ? "up" : "starting");
    vs_json_set_u64(j, "bytes", s.bytes);
    vs_json_set_u64(j, "bytes_max", s.bytes_max);
    vs_json_set_u64(j, "chunks", s.chunks);
    vs_json_set_u64(j, "hits", s.hits);
    vs_json_set_u64(j, "bytes_saved", s.hit_bytes);
    vs_json_set_u64(j, "bytes_written", s.written_bytes);
    vs_json_set_u64(j, "corrupt_files", s.corrupt);
    vs_json_set_u64(j, "late_reads", s.late);
    return j;
}

/* Add the numbers that are left out while the metadata does not respond. */
static void status_numbers(struct vs_json *j, struct vsfs *fs, uint64_t fragment_bytes)
{
    vs_json_set_u64(j, "fragment_bytes", fragment_bytes);
    status_form(j, fs);
    vs_json_set_bool(j, "one_file_system", fs->single_device);
    if (fs->copy != NULL)
        vs_json_set_u64(j, "metadata_copy_lag_ms", (uint64_t)meta_copy_lag_ms(fs->copy));
}

static bool has_audit(struct vsfs *fs)
{
    struct store_health h = { .is_listing = false };

    for (unsigned i = 0; i < fs->stores.count && !h.is_listing; i++)
        store_set_health(&fs->stores, i, &h);
    return h.is_listing || (fs->collect != NULL && collect_is_auditing(fs->collect));
}

/* Only evidence_collect() may wait; all else must come from memory. */
static struct vs_json *status_make(struct vsfs *fs, const struct report_reader *reader,
                                   bool is_recent_enough, struct verdict *verdict)
{
    /* This comes first, so that a report without it has what the audits have found. */
    const bool is_auditing = has_audit(fs);
    struct verdict_facts f = { .count = VERDICT_COUNT_PENDING };
    struct vs_json *j, *nodes;
    uint64_t fragment_bytes = 0;
    struct evidence e;

    evidence_collect(fs, reader, is_recent_enough, &e, &f);
    j = e.report;
    status_facts(fs, j, &f);
    f.nodes = nodes = status_nodes(fs, e.failed_nodes, &fragment_bytes);
    vs_json_free(e.failed_nodes);
    f.machines = e.machines;
    verdict_make(&f, j, verdict);
    vs_json_free(e.machines);
    verdict_tolerance_to_json(&f, j);
    vs_json_set_bool(j, "metadata_full", is_metadata_full(&f));
    if (is_auditing)
        vs_json_set_bool(j, "is_auditing", true);
    vs_json_set_text(j, "mountpoint", fs->opt.mountpoint);
    vs_json_set_text(j, "data", fs->opt.data_dir);
    vs_json_set_text(j, "version", vs_version());
    vs_json_set_u64(j, "worker_pid", (uint64_t)getpid());
    vs_json_set_text(j, "metadata",
                     fs->metas != NULL   ? "replicas"
                     : fs->nodes != NULL ? "this mount alone"
                                         : "this mount");
    if (fs->opt.cluster_file != NULL)
        vs_json_set_text(j, "cluster", fs->opt.cluster_file);
    if (f.metadata_answers)
        status_numbers(j, fs, fragment_bytes);
    if (f.repair.is_known)
        vs_json_set(j, "repair", repair_report_json(&f.repair));
    if (fs->metas != NULL)
        metas_ask_to_json(f.replicas, f.replica_count, j);
    vs_json_set(j, "nodes", nodes);
    /* found by reads of this mount, and not mended yet */
    vs_json_set_u64(j, "bad_fragments", bad_frags_count(&fs->stores.bad_frags));
    vs_json_set(j, "reads", status_reads(fs));
    if (fs->disk != NULL)
        vs_json_set(j, "disk_cache", status_disk_cache(fs));
    vs_json_set_u64(j, "written_bytes", atomic_load(&fs->written_bytes));
    return j;
}

struct vs_json *status_json(struct vsfs *fs, const struct report_reader *reader, int *ret_status)
{
    struct verdict verdict;
    struct vs_json *j = status_make(fs, reader, false, &verdict);

    *ret_status = j != NULL ? 0 : -ENOMEM;
    return j;
}

struct vs_json *status_json_recent(struct vsfs *fs, const struct report_reader *reader,
                                   int *ret_status)
{
    struct verdict verdict;
    struct vs_json *j = status_make(fs, reader, true, &verdict);

    *ret_status = j != NULL ? 0 : -ENOMEM;
    return j;
}

struct vs_json *status_json_with_verdict(struct vsfs *fs, const struct report_reader *reader,
                                         bool is_recent_enough, struct verdict *ret)
{
    return status_make(fs, reader, is_recent_enough, ret);
}
