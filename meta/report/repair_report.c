/* repair_report: writes and reads the report of the repair as JSON. */
#include "meta/report/repair_report.h"
#include "common/base/time_span.h"
#include "meta/model/fence_state.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *const fence_names[] = { [REPAIR_FENCE_WAITING] = "waiting",
                                           [REPAIR_FENCE_BEHIND] = "behind",
                                           [REPAIR_FENCE_REJECTED] = "rejected" };

static enum repair_fence fence_of_name(const char *name)
{
    for (unsigned i = REPAIR_FENCE_WAITING; name != NULL && i <= REPAIR_FENCE_REJECTED; i++)
        if (strcmp(name, fence_names[i]) == 0)
            return (enum repair_fence)i;
    return REPAIR_FENCE_NONE;
}

struct vs_json *repair_report_json(const struct repair_report *r)
{
    struct vs_json *j = vs_json_object();
    char outlook[REPAIR_OUTLOOK_BYTES];

    vs_json_set_text(j, "state", r->is_looking ? "looking" : r->due > 0 ? "healing" : "idle");
    vs_json_set_u64(j, "chunks_due", r->due);
    vs_json_set_u64(j, "chunks_waiting", r->waiting);
    vs_json_set_u64(j, "chunks_healed", r->healed);
    vs_json_set_u64(j, "written_bytes", r->written_bytes);
    vs_json_set_u64(j, "read_bytes", r->read_bytes);
    vs_json_set_u64(j, "chunks_to_recode", r->recode_due);
    vs_json_set_u64(j, "chunks_recoded", r->recoded);
    vs_json_set_u64(j, "recoded_bytes", r->recoded_bytes);
    vs_json_set_u64(j, "chunks_to_move", r->move_due);
    vs_json_set_u64(j, "chunks_moved", r->moved);
    vs_json_set_u64(j, "moved_bytes", r->moved_bytes);
    vs_json_set_u64(j, "chunks_elsewhere", r->elsewhere);
    vs_json_set_u64(j, "chunks_to_gather", r->gather_due);
    vs_json_set_u64(j, "chunks_gathered", r->gathered);
    vs_json_set_u64(j, "gathered_bytes", r->gathered_bytes);
    vs_json_set_u64(j, "chunks_planned", r->planned);
    vs_json_set_u64(j, "planned_bytes", r->planned_bytes);
    vs_json_set_u64(j, "chunks_blocked", r->blocked);
    vs_json_set_u64(j, "chunks_failed", r->failed);
    if (r->planned > 0 && r->start_s >= 0)
        vs_json_set_u64(j, "seconds_to_start", (uint64_t)r->start_s);
    if (repair_report_outlook(r, outlook)[0] != '\0')
        vs_json_set_text(j, "outlook", outlook);
    if (r->is_auditing)
        vs_json_set_bool(j, "auditing", true);
    if (r->left_s > 0)
        vs_json_set_u64(j, "seconds_left", r->left_s);
    if (r->tolerates.is_known) {
        vs_json_set(j, "tolerates", tolerance_json(&r->tolerates));
        vs_json_set_u64(j, "chunks_lost", r->lost);
    }
    if (r->is_loss_in_trash)
        vs_json_set_bool(j, "loss_in_trash", true);
    if (r->parity_min > 0)
        vs_json_set_u64(j, "parity_min", r->parity_min);
    if (r->is_counting)
        vs_json_set_bool(j, "counting", true);
    vs_json_set_u64(j, "chunks_done", r->done);
    vs_json_set_u64(j, "recode_done", r->recode_done);
    vs_json_set_u64(j, "recode_stuck_files", r->recode_stuck_files);
    if (r->recode_left_s > 0)
        vs_json_set_u64(j, "recode_seconds_left", r->recode_left_s);
    if (r->is_recode_postponed)
        vs_json_set_bool(j, "recode_postponed", true);
    if (r->has_deletion_hold)
        vs_json_set_bool(j, "deletion_hold", true);
    if (r->hold_cause > HOLD_PRECAUTION)
        vs_json_set_bool(j, r->hold_cause == HOLD_OLDER_BACKUP ? "older_backup" : "other_history",
                         true);
    if (r->fence != REPAIR_FENCE_NONE)
        vs_json_set_text(j, "fence", fence_names[r->fence]);
    if (r->settings_age_ms > 0)
        vs_json_set_u64(j, "settings_age_ms", r->settings_age_ms);
    return j;
}

struct repair_report repair_report_read(const struct vs_json *j)
{
    struct repair_report r = { .is_known = false };
    const char *state = j != NULL ? vs_json_get_text(j, "state") : NULL;
    uint64_t start_s, parity_min = 0;

    if (state == NULL)
        return r;
    r.is_known = true;
    r.is_looking = strcmp(state, "looking") == 0;
    (void)vs_json_get_u64(j, "chunks_due", &r.due);
    (void)vs_json_get_u64(j, "chunks_waiting", &r.waiting);
    (void)vs_json_get_u64(j, "chunks_healed", &r.healed);
    (void)vs_json_get_u64(j, "written_bytes", &r.written_bytes);
    (void)vs_json_get_u64(j, "read_bytes", &r.read_bytes);
    (void)vs_json_get_u64(j, "chunks_to_recode", &r.recode_due);
    (void)vs_json_get_u64(j, "chunks_recoded", &r.recoded);
    (void)vs_json_get_u64(j, "recoded_bytes", &r.recoded_bytes);
    (void)vs_json_get_u64(j, "chunks_to_move", &r.move_due);
    (void)vs_json_get_u64(j, "chunks_moved", &r.moved);
    (void)vs_json_get_u64(j, "moved_bytes", &r.moved_bytes);
    (void)vs_json_get_u64(j, "chunks_elsewhere", &r.elsewhere);
    (void)vs_json_get_u64(j, "chunks_to_gather", &r.gather_due);
    (void)vs_json_get_u64(j, "chunks_gathered", &r.gathered);
    (void)vs_json_get_u64(j, "gathered_bytes", &r.gathered_bytes);
    (void)vs_json_get_u64(j, "chunks_planned", &r.planned);
    (void)vs_json_get_u64(j, "planned_bytes", &r.planned_bytes);
    (void)vs_json_get_u64(j, "chunks_failed", &r.failed);
    (void)vs_json_get_u64(j, "chunks_blocked", &r.blocked);
    r.start_s = vs_json_get_u64(j, "seconds_to_start", &start_s) == 0 ? (int64_t)start_s : -1;
    (void)vs_json_get_bool(j, "auditing", &r.is_auditing);
    (void)vs_json_get_u64(j, "seconds_left", &r.left_s);
    r.tolerates = tolerance_read(vs_json_get(j, "tolerates"));
    (void)vs_json_get_u64(j, "chunks_lost", &r.lost);
    (void)vs_json_get_bool(j, "loss_in_trash", &r.is_loss_in_trash);
    (void)vs_json_get_u64(j, "parity_min", &parity_min);
    r.parity_min = parity_min <= VS_EC_M_MAX ? (unsigned)parity_min : 0;
    (void)vs_json_get_bool(j, "counting", &r.is_counting);
    (void)vs_json_get_u64(j, "chunks_done", &r.done);
    (void)vs_json_get_u64(j, "recode_done", &r.recode_done);
    (void)vs_json_get_u64(j, "recode_stuck_files", &r.recode_stuck_files);
    (void)vs_json_get_u64(j, "recode_seconds_left", &r.recode_left_s);
    (void)vs_json_get_bool(j, "recode_postponed", &r.is_recode_postponed);
    (void)vs_json_get_bool(j, "deletion_hold", &r.has_deletion_hold);
    if (vs_json_get(j, "older_backup") != NULL)
        r.hold_cause = HOLD_OLDER_BACKUP;
    if (vs_json_get(j, "other_history") != NULL)
        r.hold_cause = HOLD_OTHER_HISTORY;
    r.fence = fence_of_name(vs_json_get_text(j, "fence"));
    (void)vs_json_get_u64(j, "settings_age_ms", &r.settings_age_ms);
    return r;
}

/* ---- the outlook ---- */

__attribute__((format(printf, 2, 3))) static void append(char *text, const char *fmt, ...)
{
    const size_t len = strlen(text);
    va_list args;

    va_start(args, fmt);
    vsnprintf(text + len, REPAIR_OUTLOOK_BYTES - len, fmt, args);
    va_end(args);
}

static void append_progress(char *text, const struct repair_report *r)
{
    char span[TIME_SPAN_BYTES];

    append(text, "repair is in progress");
    if (r->left_s == 0)
        return;
    /* The chunks that are due are about as large as those that were repaired. */
    if (r->healed > 0 && r->written_bytes > 0)
        append(text, ", at %.1f MB/s",
               (double)r->written_bytes / (double)r->healed * (double)r->due / (double)r->left_s /
                   1e6);
    append(text, ", with about %s left", time_span_text(r->left_s, span));
}

static void append_plan(char *text, const struct repair_report *r)
{
    char span[TIME_SPAN_BYTES];

    append(text, "%sthe missing data will be rebuilt on the other disks",
           r->blocked > 0 ? "part of " : "");
    if (r->start_s < 0)
        append(text, " unless it is back when the maintenance ends");
    else if (r->start_s > 0)
        append(text, " unless it is back within %s", time_span_text((uint64_t)r->start_s, span));
}

const char *repair_report_outlook(const struct repair_report *r, char text[REPAIR_OUTLOOK_BYTES])
{
    const bool has_work = r->due + r->planned + r->failed + r->blocked > 0;

    text[0] = '\0';
    if (has_work && r->fence == REPAIR_FENCE_BEHIND)
        append(text, "repair waits for the first change to the recovered library");
    else if (has_work && r->fence != REPAIR_FENCE_NONE)
        append(text, "repair waits until the metadata is known to be current");
    if (r->fence != REPAIR_FENCE_NONE)
        return text;
    if (r->due > 0)
        append_progress(text, r);
    else if (r->planned > 0)
        append_plan(text, r);
    else if (r->failed > 0)
        append(text, "a repair has failed, and will be retried");
    if (r->blocked > 0 && text[0] == '\0')
        append(text, "no spare disk can take the missing data");
    else if (r->blocked > 0)
        append(text, "; no spare disk can take the rest");
    return text;
}
