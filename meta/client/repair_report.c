/* repair_report: writes and reads the report of the repair as JSON. */
#include "meta/client/repair_report.h"
#include <stdio.h>
#include <string.h>

struct vs_json *repair_report_json(const struct repair_report *r)
{
    struct vs_json *j = vs_json_object();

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
    if (r->is_auditing)
        vs_json_set_bool(j, "auditing", true);
    if (r->left_s > 0)
        vs_json_set_u64(j, "seconds_left", r->left_s);
    if (r->tolerates.is_known)
        vs_json_set(j, "tolerates", tolerance_json(&r->tolerates));
    if (r->is_counting)
        vs_json_set_bool(j, "counting", true);
    return j;
}

struct repair_report repair_report_read(const struct vs_json *j)
{
    struct repair_report r = { .is_known = false };
    const char *state = j != NULL ? vs_json_get_text(j, "state") : NULL;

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
    (void)vs_json_get_bool(j, "auditing", &r.is_auditing);
    (void)vs_json_get_u64(j, "seconds_left", &r.left_s);
    r.tolerates = tolerance_read(vs_json_get(j, "tolerates"));
    (void)vs_json_get_bool(j, "counting", &r.is_counting);
    return r;
}

const char *repair_report_pace(const struct repair_report *r, char text[REPAIR_PACE_BYTES])
{
    bool has_minutes = r->left_s > 90;
    char rate[32] = "";

    text[0] = '\0';
    if (r->left_s == 0)
        return text;
    /* The chunks that are due are about as large as those that were healed. */
    if (r->healed > 0 && r->written_bytes > 0)
        snprintf(rate, sizeof(rate), ", at %.1f MB/s",
                 (double)r->written_bytes / (double)r->healed * (double)r->due / (double)r->left_s /
                     1e6);
    snprintf(text, REPAIR_PACE_BYTES, "%s, for about %llu more %s", rate,
             (unsigned long long)(has_minutes ? (r->left_s + 30) / 60 : r->left_s),
             has_minutes ? "minutes" : "seconds");
    return text;
}
