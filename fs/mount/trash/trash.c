/* trash: runs a command, and reports its results as JSON. */
#include "fs/mount/trash/trash.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "fs/mount/trash/admin.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/trash/keeper/trash_setup.h"
#include "fs/mount/trash/plan.h"
#include "fs/mount/trash/snapshot/names.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define DELETION_PAUSE_MS 2000 /* the longest one between two steps of a recursive deletion */

static const char *cause_text(enum trash_hold cause)
{
    return cause >= TRASH_HOLD_MASS ? trash_hold_text(cause) : "damaged_replacement";
}

struct vs_json *trash_state_json(const struct trash_state *s, uint64_t small_bytes,
                                 const struct trash_alarm *alarm)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_u64(j, "days", s->days);
    vs_json_set_u64(j, "files", s->files);
    vs_json_set_u64(j, "bytes", s->bytes);
    vs_json_set_u64(j, "small_bytes", small_bytes);
    vs_json_set_u64(j, "held_files", s->held_files);
    vs_json_set_u64(j, "held_bytes", s->held_bytes);
    vs_json_set_u64(j, "last_copies", s->classes.ledger.classes[RETENTION_LAST_COPY].files);
    vs_json_set_u64(j, "last_copy_bytes", s->classes.ledger.classes[RETENTION_LAST_COPY].bytes);
    if (s->complete_since.s > 0)
        vs_json_set_u64(j, "history_since_s", (uint64_t)s->complete_since.s + 1);
    if (s->held_files == 0)
        return j;
    vs_json_set_text(j, "hold", cause_text(alarm->held_cause));
    vs_json_set_u64(j, "alarm_files", alarm->files);
    vs_json_set_u64(j, "held_since_s", (uint64_t)s->hold_time.s);
    return j;
}

/* ---- listing ---- */

static bool is_shown(struct plan *p, const struct trash_record *t)
{
    const bool is_link = t->kind == TRASH_REMOVED && !S_ISDIR(t->mode) &&
                         (t->flags & (TRASH_F_KEPT | TRASH_F_RESTORED | TRASH_F_PURGED)) == 0;
    struct ns_attr attr;

    return (is_link || trash_is_item(t) || (S_ISDIR(t->mode) && (t->flags & TRASH_F_KEPT) != 0)) &&
           plan_covers(p, &t->place) && plan_may_see(p, t) &&
           (!is_link || plan_getattr(p, t->ino, &attr) == 0);
}

/* The log has no record of a recursive deletion, only of its steps. */
struct deletion {
    const struct trash_record *with; /* the removal of its directory, if that is one deletion */
    struct deletion *top;            /* of the topmost such directory, or itself */
    struct ns_time began;            /* in `top`: the time of the earliest step */
};

/* A slow machine pauses for longer. */
static bool is_pause(struct ns_time from, struct ns_time to)
{
    const int64_t ms = (to.s - from.s) * 1000 + ((int64_t)to.ns - from.ns) / VS_NS_PER_MS;

    return ms > vs_timeout_ms(DELETION_PAUSE_MS);
}

/* Return an element for each record. A removal belongs to that of its directory if the removals
 * between them have no pause. */
static const struct deletion *find_deletions(struct plan *p)
{
    struct deletion *all = plan_alloc(p, (p->record_count + 1) * sizeof(*all));

    for (size_t n = p->record_count; all != NULL && n-- > 0;) {
        const struct trash_record *t = &p->records[n];
        const bool is_step = t->kind == TRASH_REMOVED && t->place.dir != 0;
        const struct plan_dir *dir = is_step ? plan_dir(p, t->place.dir) : NULL;
        struct deletion *top;

        all[n] = (struct deletion){ .top = &all[n], .began = t->time };
        if (dir == NULL || dir->removed == NULL || dir->removed <= t)
            continue;
        top = all[dir->removed - p->records].top;
        if (is_pause(t->time, top->began))
            continue;
        all[n] = (struct deletion){ .with = dir->removed, .top = top };
        top->began = t->time;
    }
    return all;
}

static void run_list(struct plan *p, struct vs_json *list)
{
    static const char *const classes[] = { "unexamined", "routine", "replaced", "last_copy" };
    const struct deletion *deletions = find_deletions(p);

    if (deletions == NULL)
        return;
    for (const struct trash_record *t = p->records; t < p->records + p->record_count; t++) {
        const struct trash_record *directory = deletions[t - p->records].with;
        const uint8_t hold = trash_hold_of(&p->state, t);
        /* A held record outlives its snapshot. */
        const bool has_snapshot = t->seq >= p->oldest_snapshot_seq &&
                                  (p->grant == NULL || !p->was_elsewhere[t - p->records]);
        char snapshot[sizeof(SNAPSHOT_SEQ_PREFIX) + 20];
        struct vs_json *j;

        if (!is_shown(p, t))
            continue;
        j = vs_json_object();
        plan_path_json(p, j, "path", &t->place);
        vs_json_set_u64(j, "id", t->seq);
        vs_json_set_text(j, "type", S_ISDIR(t->mode) ? "directory" : "file");
        vs_json_set_text(j, "change", t->kind == TRASH_REMOVED ? "deleted" : "overwritten");
        if (directory != NULL && is_shown(p, directory))
            vs_json_set_u64(j, "deleted_with", directory->seq);
        vs_json_set_u64(j, "time_s", (uint64_t)t->time.s);
        vs_json_set_u64(j, "size", t->size);
        vs_json_set_u64(j, "uid", t->uid);
        snprintf(snapshot, sizeof(snapshot), SNAPSHOT_SEQ_PREFIX "%llu",
                 (unsigned long long)t->seq);
        if (has_snapshot)
            vs_json_set_text(j, "snapshot", snapshot);
        if (trash_is_item(t))
            vs_json_set_text(j, "class", classes[t->standing.class]);
        if (hold != TRASH_HOLD_NONE)
            vs_json_set_text(j, "hold", trash_hold_text(hold));
        if (hold != TRASH_HOLD_NONE && trash_alarms_include(p->fs->trash_alarms, t->seq)) {
            const bool is_mass = (t->flags & TRASH_F_MASS) != 0;

            vs_json_set_text(j, "alarm", cause_text(is_mass ? TRASH_HOLD_MASS : hold));
            vs_json_set_u64(j, "inode", t->ino);
            vs_json_set_u64(j, "time_ns", t->time.ns);
        }
        vs_json_add(list, j);
    }
}

/* ---- restoring ---- */

static const char *action_error(const struct action *a)
{
    switch (a->status) {
    case -ENODATA:
        return "its content is no longer in the trash";
    case -ERANGE:
        return "its content of that time was not kept; `vstackfs trash ls` lists its versions";
    case -ENOKEY:
        return "some changes are in directories that you may not list; root can undo them";
    case -ECANCELED:
        return "not removed, because something else cannot come back; --force removes it";
    case -EKEYREJECTED:
        return "its earlier owner, mode or ACL would give more access, and is restored only by "
               "vstackfs undo --permissions";
    case -EEXIST:
        return "another file has this name";
    case -ENOENT:
        return "the file or its directory is no longer in the trash";
    case -EMLINK:
    case -ESTALE:
        return "it was changed meanwhile; run the command again";
    case -EFBIG:
        return "it is too large to revert; `vstackfs trash restore` copies its earlier version";
    case -ETXTBSY:
        return "it is being written";
    case -EHOSTUNREACH:
        return "it may be open for writing on a mount that does not respond; see vstackfs status";
    default:
        return vs_err_text(a->status);
    }
}

/* Whether the action restores something at another path than the trash lists. */
static bool has_new_path(struct plan *p, const struct action *a)
{
    const struct trash_place *was = &a->record->place;

    if (a->kind != ACTION_LINK && a->kind != ACTION_EXTRACT && !a->is_copy)
        return false;
    /* A version may have been written under a name that the caller may not know. */
    if (was->path_len == 0 || !plan_covers(p, was))
        return false;
    return was->path_len != a->to.path_len || memcmp(was->path, a->to.path, was->path_len) != 0;
}

/* As `undo --since` takes it. */
static void set_time(struct vs_json *j, const char *key, struct ns_time time)
{
    char text[48];

    snprintf(text, sizeof(text), "@%lld.%09u", (long long)time.s, time.ns);
    vs_json_set_text(j, key, text);
}

static void actions_json(struct plan *p, struct vs_json *response)
{
    static const char *const words[] = { "restore", "remove", "rename", "restore",
                                         "restore", "revert", "xattr",  "attributes" };
    struct vs_json *list = vs_json_array();
    uint64_t changed = 0, failed = 0, last_copies = 0, last_copy_bytes = 0;

    for (size_t n = 0; n < p->list.count; n++) {
        const struct action *a = &p->list.v[n];
        struct vs_json *j;

        if (a->kind == ACTION_DIR_TIME || a->is_parking)
            continue;
        j = vs_json_object();
        vs_json_set_text(j, "action", words[a->is_copy ? ACTION_EXTRACT : a->kind]);
        if (a->ino == NS_INO_ROOT)
            vs_json_set_text(j, "path", ".");
        else
            plan_path_json(p, j, "path", a->kind == ACTION_UNLINK ? &a->from : &a->to);
        if (a->kind == ACTION_MOVE && !a->is_copy)
            plan_path_json(p, j, "from", &a->from);
        if (p->q->verb == TRASH_RESTORE && has_new_path(p, a))
            plan_path_json(p, j, "was", &a->record->place);
        if (a->status < 0)
            vs_json_set_text(j, "error", action_error(a));
        if (a->is_numbered || a->status == -EEXIST)
            vs_json_set_bool(j, "name_taken", true);
        if (a->status == -EKEYREJECTED)
            vs_json_set_bool(j, "would_widen", true);
        if (a->status == -EKEYREJECTED && p->undoes_damage)
            set_time(j, "since", a->record->time);
        if (a->status >= 0 && a->last_copy_bytes > 0) {
            vs_json_set_bool(j, "last_copy", true);
            last_copies++;
            last_copy_bytes += a->last_copy_bytes;
        }
        failed += a->status < 0;
        changed += a->status >= 0;
        vs_json_add(list, j);
    }
    vs_json_set(response, "changes", list);
    vs_json_set_u64(response, "changed", changed);
    vs_json_set_u64(response, "failed", failed);
    if (last_copies > 0) {
        vs_json_set_u64(response, "last_copies", last_copies);
        vs_json_set_u64(response, "last_copy_bytes", last_copy_bytes);
    }
    vs_json_set_bool(response, "dry_run", p->q->is_dry_run != 0);
    if (!p->q->is_dry_run && changed > 0)
        vs_info("trash: user %u restored /%s: %llu changes, %llu failed, %llu last copies trashed",
                p->who->uid, p->q->path, (unsigned long long)changed, (unsigned long long)failed,
                (unsigned long long)last_copies);
}

/* A sidecar that is selected along with its video has returned with that. */
static bool has_restored_entry(struct plan *p)
{
    for (const struct trash_record *t = p->records; t < p->records + p->record_count; t++) {
        const bool is_requested = t->seq - p->q->first_id < p->q->id_count;

        if (is_requested && (t->flags & TRASH_F_RESTORED) != 0 && plan_covers(p, &t->place))
            return t->kind == TRASH_REMOVED && plan_may_see(p, t);
    }
    return false;
}

static int run_restore(struct plan *p, struct vs_json *response, char *why)
{
    plan_restore(p);
    if (p->list.error == 0 && p->list.count == 0 && !has_restored_entry(p))
        return vs_explain(-ENOENT, why,
                          "%.600s: no deleted file here is in the trash; see `vstackfs trash ls`. "
                          "`vstackfs undo` restores the overwritten files of a folder",
                          p->path_len > 0 ? p->q->path : ".");
    plan_copy_shared(p);
    plan_apply(p);
    plan_remove_unused_copies(p);
    actions_json(p, response);
    return 0;
}

/* PATH and TIME name one version in `trash ls`. A held one outlives the records around it, and does
 * not need them. */
static bool reverts_named_version(const struct plan *p)
{
    for (size_t n = 0; n < p->list.count; n++) {
        const struct action *a = &p->list.v[n];
        const bool is_operand = p->path_len > 0 && a->to.path_len == p->path_len &&
                                memcmp(a->to.path, p->q->path, p->path_len) == 0;

        if (a->kind == ACTION_REVERT && is_operand && a->record->time.s == p->q->since_s)
            return true;
    }
    return false;
}

/* The undo is incomplete, but the names of these changes are secret. */
static void report_hidden_changes(struct plan *p)
{
    const char *path = p->path_len > 0 ? p->q->path : ".";

    if (p->list.has_hidden_changes)
        plan_add(p, (struct action){ .kind = ACTION_REVERT,
                                     .status = -ENOKEY,
                                     .to = { .path = path, .path_len = strlen(path) } });
}

static void run_undo_damage(struct plan *p, struct vs_json *response)
{
    plan_undo_damage(p);
    plan_mark_last_copies(p);
    if (!p->q->is_dry_run && p->list.error == 0)
        plan_expect_damage(p);
    plan_copy_shared(p);
    plan_apply(p);
    plan_remove_unused_copies(p);
    report_hidden_changes(p);
    actions_json(p, response);
    vs_json_set_u64(response, "damaged_files", p->damaged_files);
}

static int run_undo(struct plan *p, struct vs_json *response, char *why)
{
    const struct ns_time now = vsfs_now(p->fs);
    struct trash_clock clock;

    if (p->state.days == 0)
        return vs_explain(-EOPNOTSUPP, why,
                          "the trash is off, so changes were not recorded; `vstackfs trash config "
                          "days=365` turns it on");
    if (plan_check(p, trash_clock_read(p->fs->meta, &clock)) == 0 && !p->q->is_forced &&
        trash_clock_is_behind(&clock, now.s))
        return vs_explain(-ERANGE, why,
                          "the clock is behind the last recorded change, so this time may cover "
                          "older changes than you mean; see `vstackfs status`, or use --force");
    set_time(response, "began", now);
    if (p->undoes_damage) {
        run_undo_damage(p, response);
        return 0;
    }
    if (plan_undo(p) < 0)
        return vs_explain(-ENOENT, why,
                          "%.600s: there is no such file or directory, and there was none since "
                          "that time",
                          p->q->path);
    plan_mark_last_copies(p);
    plan_apply(p);
    plan_report_unkept(p);
    report_hidden_changes(p);
    actions_json(p, response);
    if (plan_lacks_history(p) && !reverts_named_version(p))
        vs_json_set_u64(response, "history_begins_s", (uint64_t)p->state.complete_since.s + 1);
    return 0;
}

/* ---- any command ---- */

static int request_check(const struct plan *p, char *why)
{
    const struct trash_request *q = p->q;
    const bool is_setting = q->verb == TRASH_CONFIG || q->verb == TRASH_POLICY;
    const bool is_read = q->verb == TRASH_LIST || (is_setting && q->days < 0) ||
                         (q->verb <= TRASH_UNDO && q->is_dry_run);

    if (q->verb < TRASH_LIST || q->verb > TRASH_CATCH_UP || q->since_ns >= VS_NS_PER_S ||
        memchr(q->path, '\0', sizeof(q->path)) == NULL)
        return vs_explain(-EINVAL, why, "not a command for the trash");
    if (!is_read && q->verb >= TRASH_RELEASE && !p->who->is_admin)
        return vs_explain(-EPERM, why,
                          "only root and the owner of the mount may empty or configure the trash, "
                          "or release a hold");
    if (!is_read && (p->fs->is_viewer || p->fs->opt.read_only))
        return vs_explain(-EROFS, why, "this mount is read-only");
    return 0;
}

static int run_verb(struct plan *p, struct vs_json *response, char *why)
{
    struct vs_json *list;

    switch (p->q->verb) {
    case TRASH_LIST:
        list = vs_json_array();
        run_list(p, list);
        vs_json_set(response, "entries", list);
        return 0;
    case TRASH_RESTORE:
        return run_restore(p, response, why);
    case TRASH_UNDO:
        return run_undo(p, response, why);
    case TRASH_RELEASE:
        return trash_admin_release(p, response);
    case TRASH_EMPTY:
        return trash_admin_empty(p, response, why);
    case TRASH_POLICY:
        return trash_admin_policy(p, response, why);
    case TRASH_DISCARD:
        return trash_admin_discard(p);
    case TRASH_EXPECT:
        return trash_admin_expect(p);
    case TRASH_CATCH_UP:
        return trash_admin_catch_up(p, response);
    case TRASH_CLOCK:
        return trash_setup_redate(p->fs, true);
    default:
        return trash_admin_config(p, response, why);
    }
}

static bool needs_records(const struct plan *p)
{
    return p->q->verb < TRASH_EMPTY || (p->q->verb == TRASH_EMPTY && p->path_len > 0);
}

int trash_run_confined(struct plan *p, struct vs_json *entries, struct vs_json *response)
{
    char why[VS_WHY_BYTES]; /* It would have paths of the library. */
    int r = request_check(p, why);

    if (r == 0 && p->q->verb != TRASH_POLICY)
        r = plan_open(p);
    if (r == 0 && p->q->verb == TRASH_LIST)
        run_list(p, entries);
    else if (r == 0)
        r = run_verb(p, response, why);
    return r < 0 ? r : p->list.error;
}

int trash_run(struct vsfs *fs, struct trash_index *index, const struct trash_caller *who,
              const struct trash_request *q, struct vs_json *response, char why[VS_WHY_BYTES])
{
    const bool is_for_one_file = q->verb == TRASH_DISCARD || q->verb == TRASH_EXPECT;
    const bool undoes_damage = q->verb == TRASH_UNDO_DAMAGE;
    struct trash_request undo;
    struct trash_alarm alarm;
    struct plan p;
    struct trash_library library;
    int r;

    why[0] = '\0';
    if (who->is_person)
        return trash_run_for_person(fs, index, who, q, response, why);
    if (undoes_damage) {
        undo = *q;
        undo.verb = TRASH_UNDO;
        q = &undo;
    }
    plan_init(&p, fs, index, who, q);
    p.undoes_damage = undoes_damage;
    r = request_check(&p, why);
    if (r == 0 && q->verb == TRASH_UNDO && !fs->is_viewer && !fs->opt.read_only)
        r = trash_setup_redate(fs, false);
    if (r == 0 && (q->verb == TRASH_RELEASE || q->verb == TRASH_EMPTY))
        r = trash_setup_upgrade(fs, false);
    if (r == 0)
        r = needs_records(&p) ? plan_open(&p) : trash_state_read(fs->meta, &p.state);
    if (r == 0 && q->verb == TRASH_LIST)
        r = trash_alarms_get(fs->trash_alarms, TRASH_ALARMS_FRESH, &alarm);
    if (r == 0)
        r = run_verb(&p, response, why);
    if (r == 0 && q->verb != TRASH_LIST)
        r = trash_alarms_get(fs->trash_alarms,
                             is_for_one_file ? TRASH_ALARMS_LAST : TRASH_ALARMS_FRESH, &alarm);
    if (r == 0)
        r = p.list.error < 0 ? p.list.error : trash_state_read(fs->meta, &p.state);
    if (r == 0)
        r = trash_library_read(fs->meta, &library);
    if (r == 0)
        vs_json_set(response, "trash", trash_state_json(&p.state, library.small_bytes, &alarm));
    if (r == 0 && q->verb != TRASH_LIST && !is_for_one_file)
        trash_keeper_wake(fs->trash);
    if (r < 0 && why[0] == '\0')
        vs_why_printf(why, "%s; see `vstackfs status`, then run the command again", vs_err_text(r));
    plan_close(&p);
    return r;
}
