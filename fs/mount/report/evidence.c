/* evidence: the timed calls of a status. The checks and the first read of the metadata run while
 * the replicas are asked. The count follows, and then the details, which need the count. */
#include "fs/mount/report/evidence.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "common/os/min_timeout.h"
#include "common/os/write_check.h"
#include "fs/mount/jobs/lost_files.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/report/control_folder.h"
#include "fs/mount/report/cost.h"
#include "fs/mount/report/failed_nodes.h"
#include "fs/mount/report/mirrors.h"
#include "fs/mount/report/move_record.h"
#include "fs/mount/report/space.h"
#include "fs/mount/start/metas.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/trash/keeper/trash_report.h"
#include "fs/mount/trash/trash.h"
#include "meta/inventory/census_keeper.h"
#include "meta/inventory/store_domains.h"
#include "meta/tiering/redundancy_config.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* After this time without an answer the last known state of a store is used. */
#define REFRESH_NS      (500 * VS_NS_PER_MS)
#define TASK_NS_MIN     (500 * VS_NS_PER_MS) /* for a task that starts late */
/* A request to unreachable metadata ends some seconds after its caller has left. */
#define ABANDONED_MAX   32
#define MOUNT_OF_NOBODY UINT64_C(0xffffffffffff)

/* The arguments and results of any of the calls. */
struct task {
    struct timed_call call;
    struct vsfs *fs;
    int64_t started_ns;
    int status;
    struct report_reader reader;
    bool is_full, is_recent_enough, is_held_folder_hidden;
    struct meta_stats stats;
    struct trash_state trash;
    struct trash_library trash_library;
    struct trash_clock trash_clock;
    struct trash_alarm alarm;
    struct trash_report trash_report;
    struct census_report count;
    int64_t lost_files;
    char setting[VS_WHY_BYTES];
    struct vs_json *report, *failed_nodes, *machines, *move;
};

static struct task *task_of(struct timed_call *c)
{
    return vs_container_of(c, struct task, call);
}

static void task_free(struct timed_call *c)
{
    struct task *t = task_of(c);

    census_report_close(&t->count);
    vs_json_free(t->report);
    vs_json_free(t->failed_nodes);
    vs_json_free(t->machines);
    vs_json_free(t->move);
    free(t);
}

/* Start a task with the arguments in `t`, whose buffers it takes over. NULL: out of memory. */
static struct task *task_start(struct timed_calls *group, unsigned abandoned_max,
                               void (*run)(struct timed_call *c), struct task *t)
{
    struct task *copy = malloc(sizeof(*copy));

    if (copy == NULL)
        return NULL;
    *copy = *t;
    t->count.lost = (struct vs_buf){ 0 };
    t->count.lost_text = NULL;
    copy->started_ns = vs_now_ns(&vs_clock_system);
    copy->call = (struct timed_call){ .run = run, .discard = task_free };
    timed_call_start(group, &copy->call, abandoned_max);
    return copy;
}

/* Wait for a task until `ms` after `began_ns`, and move its results to *ret. Returns its status, or
 * -ETIMEDOUT. */
static int task_finish(struct task *t, int64_t began_ns, unsigned ms, struct task *ret)
{
    int64_t until_ns = began_ns + ms * VS_NS_PER_MS;

    if (t == NULL)
        return -ENOMEM;
    if (until_ns < t->started_ns + vs_timeout_ns(TASK_NS_MIN))
        until_ns = t->started_ns + vs_timeout_ns(TASK_NS_MIN);
    if (!timed_call_wait(&t->call, until_ns))
        return -ETIMEDOUT;
    *ret = *t;
    free(t);
    return ret->status;
}

/* ---- the calls ---- */

static void run_disk_check(struct timed_call *c)
{
    struct task *t = task_of(c);
    const struct vsfs *fs = t->fs;
    char meta[64];

    if (fs->data_pinned != NULL && !fs->is_viewer) {
        snprintf(meta, sizeof(meta), "%s/meta", fs->data_pinned); /* may be another file system */
        t->status = write_check(fs->data_pinned, NULL);
        if (t->status == 0)
            t->status = write_check(meta, "acceptor/CURRENT");
        if (t->status == 0)
            t->move = move_record_report(fs->data_pinned);
    }
    t->is_full = t->status == 0 && meta_client_is_full(fs->meta);
}

/* After a failed change, make one without any effect. Its result replaces the error. */
static void run_change_check(struct timed_call *c)
{
    const struct ns_entry touch = { .kind = NS_E_SESSION_TOUCH, .mount = MOUNT_OF_NOBODY };

    (void)vsfs_change(task_of(c)->fs, &touch, NULL);
}

static void run_stats(struct timed_call *c)
{
    struct task *t = task_of(c);
    struct meta_req req = { .op = META_STATS };

    /* Fragments on a store that has just gone down must not count. */
    store_set_refresh(&t->fs->stores, REFRESH_NS);
    t->status = meta_call(t->fs->meta, &req);
    t->stats = req.stats;
    if (t->status == 0)
        t->status = trash_state_read(t->fs->meta, &t->trash);
    if (t->status == 0 && t->trash.files > 0)
        t->status = trash_library_read(t->fs->meta, &t->trash_library);
    if (t->status == 0 && t->trash.days > 0)
        t->status = trash_clock_read(t->fs->meta, &t->trash_clock);
}

static void run_alarm(struct timed_call *c)
{
    struct task *t = task_of(c);

    t->status = trash_alarms_get(t->fs->trash_alarms, TRASH_ALARMS_RECENT, &t->alarm);
}

static void run_census(struct timed_call *c)
{
    struct task *t = task_of(c);

    t->status = census_keeper_get(t->fs->census, t->is_recent_enough ? CENSUS_RECENT : CENSUS_FRESH,
                                  &t->count);
}

static bool is_lost_file_shown(struct name_filter *filter, const struct vs_json *path)
{
    return vs_json_text(path) != NULL && name_filter_finds(filter, vs_json_text(path));
}

/* The path of a deleted file may now lead through other directories than those that protected it.
 * `vstackfs trash ls` shows users their entries. */
static bool is_trashed_file_shown(struct name_filter *filter, const struct vs_json *path)
{
    (void)path;
    return filter->reader->kind == READER_ADMIN;
}

static void hide_names(struct task *t)
{
    struct name_filter filter = { .fs = t->fs, .reader = &t->reader };

    t->is_held_folder_hidden = t->alarm.files > 0 && !name_filter_allows(&filter, t->alarm.folder);
    name_filter_apply(&filter, t->report, "lost_files", is_lost_file_shown);
    name_filter_apply(&filter, t->report, "lost_in_trash", is_trashed_file_shown);
    name_filter_apply(&filter, t->report, "lost_and_held", is_trashed_file_shown);
    mirrors_hide_sources(&filter, t->report);
}

static struct vs_json *trash_json(struct task *t)
{
    struct vs_json *j = trash_state_json(&t->trash, t->trash_library.small_bytes, &t->alarm);
    const struct retention_report *figures = &t->trash_report.figures;

    if (trash_report_read(t->fs, &t->trash, &t->trash_report) < 0 || figures->oldest_s == 0)
        return j;
    vs_json_set_u64(j, "oldest_last_copy_s", (uint64_t)figures->oldest_s);
    vs_json_set_u64(j, "safe_until_s", (uint64_t)figures->safe_until_s);
    vs_json_set_bool(j, "space_short", figures->is_space_short);
    return j;
}

static void run_details(struct timed_call *c)
{
    struct task *t = task_of(c);
    struct vsfs *fs = t->fs;
    const struct redundancy_domains domains = store_domains(&fs->stores).known;
    struct vs_json *j = t->report = vs_json_object();
    struct redundancy_rules rules;

    /* A scheme for buckets, say, is impossible after the last bucket was removed. */
    if (redundancy_config_read(fs->meta, &rules) == 0)
        (void)redundancy_rules_check(&rules, &redundancy_rules_default, &domains, t->setting);
    vs_json_set_u64(j, "files", t->stats.files);
    vs_json_set_u64(j, "directories", t->stats.directories);
    vs_json_set_u64(j, "logical_bytes", t->stats.logical_bytes);
    vs_json_set(j, "space", space_json(fs, &t->stats, &t->count.census.forms));
    vs_json_set_u64(j, "synced_batches", t->stats.synced_batches);
    vs_json_set_u64(j, "waiting_to_be_collected", t->stats.released_waiting);
    if (t->stats.brake[0] != '\0')
        vs_json_set_text(j, "brake", t->stats.brake);
    vs_json_set(j, "trash", trash_json(t));
    cost_add(fs, j);
    (void)mirrors_add(fs, j);
    control_folder_add_full(fs, &t->reader, j);
    t->failed_nodes = failed_nodes_describe(fs);
    t->machines = cluster_file_machines(fs->opt.cluster_file);
    t->lost_files = lost_files_add_counted(fs, &t->count, j);
    hide_names(t);
}

/* ---- collecting ---- */

static void add_trash_facts(const struct task *t, struct evidence *e, struct verdict_facts *f)
{
    const struct trash_state *s = &t->trash;
    const struct retention_report *figures = &t->trash_report.figures;
    const int64_t now_s = vsfs_now(t->fs).s;

    f->trash_held_files = t->alarm.files;
    f->trash_held_since_s = t->alarm.since_s;
    f->trash_quiet_bytes = t->alarm.quiet_bytes;
    f->trash_quiet_last_copies = t->alarm.quiet_last_copies;
    (void)vs_json_get_u64(vs_json_get(e->report, "space"), "room_bytes", &f->room_bytes);
    f->room_bytes += s->classes.ledger.archived_bytes;
    f->trash_days = s->days;
    f->trash_bytes = s->bytes;
    f->trash_held_bytes = s->held_bytes;
    f->trash_protected_bytes = figures->protected_bytes;
    if (figures->is_space_short && figures->oldest_s != 0) {
        f->trash_endangered_files = figures->last_copies.files;
        f->trash_endangered_bytes = figures->last_copies.bytes;
        f->trash_safe_for_s = figures->safe_until_s - now_s;
    }
    f->node_keeping_space = trash_keeper_node_keeping_space(t->fs->trash);
    f->is_policy_hold = t->alarm.cause == TRASH_HOLD_POLICY;
    f->is_mass_change = t->alarm.cause == TRASH_HOLD_MASS;
    f->is_held_folder_hidden = t->is_held_folder_hidden;
    snprintf(e->held_in, sizeof(e->held_in), "%s", f->is_held_folder_hidden ? "" : t->alarm.folder);
    f->trash_held_in = e->held_in;
    if (trash_clock_is_behind(&t->trash_clock, now_s) &&
        !trash_clock_needs_redating(&t->trash_clock, now_s))
        f->clock_behind_s = t->trash_clock.gap.seen_s - now_s;
}

/* Set t->alarm. A search that takes too long goes on, and a later status gets its result. */
static void alarm_finish(struct task *search, int64_t began_ns, struct task *t)
{
    struct task done;
    const int r = task_finish(search, began_ns, EVIDENCE_CENSUS_MS, &done);

    (void)trash_alarms_get(t->fs->trash_alarms, TRASH_ALARMS_LAST, &t->alarm);
    if (r < 0 && r != -ETIMEDOUT) /* Nothing shows that any of them is harmless. */
        t->alarm =
            (struct trash_alarm){ .files = t->trash.held_files, .since_s = t->trash.hold_time.s };
}

/* Count the chunks and get the details. `t` has the statistics. False: the metadata has stopped
 * responding. */
static bool collect_details(struct task *t, int64_t began_ns, struct evidence *e,
                            struct verdict_facts *f)
{
    struct vsfs *fs = t->fs;
    const struct census *c = &t->count.census;
    struct task *search = NULL;
    int r;

    if (t->trash.held_files > 0)
        search = task_start(&fs->checks, 1, run_alarm, &(struct task){ .fs = fs });
    r = task_finish(task_start(&fs->counts, 1, run_census, t), began_ns, EVIDENCE_CENSUS_MS, t);
    if (t->trash.held_files > 0)
        alarm_finish(search, began_ns, t);
    if (r < 0 && r != -ETIMEDOUT)
        return false;
    if (r == -ETIMEDOUT)
        (void)census_keeper_last(fs->census, &t->count);
    if (task_finish(task_start(&fs->checks, ABANDONED_MAX, run_details, t), began_ns, EVIDENCE_MS,
                    t) < 0)
        return false;
    e->report = t->report;
    e->failed_nodes = t->failed_nodes;
    e->machines = t->machines;
    add_trash_facts(t, e, f);
    memcpy(e->setting, t->setting, sizeof(e->setting));
    if (t->count.result == CENSUS_COUNTING)
        f->count = VERDICT_COUNT_RUNNING;
    if (t->count.result != CENSUS_COUNTED)
        return true;
    f->count = VERDICT_COUNT_DONE;
    f->chunks_degraded = c->degraded;
    f->chunks_lost = c->lost;
    f->chunks_gone = c->gone;
    f->lost_files = t->lost_files;
    (void)vs_json_get_bool(e->report, "lost_files_complete", &f->are_lost_files_complete);
    f->lost_in_trash = vs_json_get(e->report, "lost_in_trash");
    f->lost_and_held = vs_json_get(e->report, "lost_and_held");
    (void)vs_json_get_u64(e->report, "lost_in_trash_count", &f->lost_in_trash_count);
    f->lost_files_mirror = vs_json_get_text(e->report, "lost_files_mirror");
    (void)vs_json_get_u64(e->report, "lost_files_mirrored", &f->lost_files_mirrored);
    f->tolerates = c->tolerates;
    vs_json_set_u64(e->report, "chunks", c->chunks);
    vs_json_set_u64(e->report, "chunks_degraded", c->degraded);
    vs_json_set_u64(e->report, "chunks_lost", c->lost);
    if (t->count.age_ns >= 0)
        vs_json_set_u64(e->report, "chunks_counted_s_ago",
                        (uint64_t)(t->count.age_ns / VS_NS_PER_S));
    return true;
}

void evidence_collect(struct vsfs *fs, const struct report_reader *reader, bool is_recent_enough,
                      struct evidence *e, struct verdict_facts *f)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct task t = { .fs = fs, .reader = *reader, .is_recent_enough = is_recent_enough };
    struct task checked = t;
    struct task *disk = task_start(&fs->disk_checks, 1, run_disk_check, &t);
    struct task *stats = task_start(&fs->checks, ABANDONED_MAX, run_stats, &t);
    struct task *change =
        fs->change_error != 0 ? task_start(&fs->change_checks, 1, run_change_check, &t) : NULL;

    e->report = e->failed_nodes = e->machines = NULL;
    e->setting[0] = '\0';
    f->setting = e->setting;
    f->replicas = e->replicas;
    f->replica_count = data_metas_ask(fs, e->replicas);
    f->metadata_answers = task_finish(stats, began_ns, EVIDENCE_METADATA_MS, &t) == 0 &&
                          collect_details(&t, began_ns, e, f);
    census_report_close(&t.count);
    if (e->report == NULL)
        e->report = vs_json_object();
    f->data_disk_error = task_finish(disk, began_ns, EVIDENCE_METADATA_MS, &checked);
    f->is_data_disk_full = checked.is_full;
    if (checked.move != NULL)
        vs_json_set(e->report, "move", checked.move);
    (void)task_finish(change, began_ns, EVIDENCE_METADATA_MS, &checked);
    f->change_error = fs->change_error;
    f->log_stalled_s = fs->copy != NULL ? meta_copy_stalled_s(fs->copy) : 0;
}
