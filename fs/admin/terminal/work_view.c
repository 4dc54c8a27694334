/* work_view: one function per kind of work fills in its progress and says whether it is complete.
 */
#include "fs/admin/terminal/work_view.h"
#include "fs/admin/terminal/past.h"
#include "meta/report/repair_report.h"
#include <stdio.h>
#include <string.h>

#define REPORT_AGE_MS 1000 /* A status may be so much older than its request. */

#define SET_TEXT(field, ...) snprintf(field, sizeof(field), __VA_ARGS__)

static const char *text_of(const struct vs_json *j, const char *key)
{
    const char *text = vs_json_get_text(j, key);

    return text != NULL ? text : "";
}

static const struct vs_json *find_node(const struct vs_json *status, const char *id)
{
    const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes"));

    while (n != NULL && strcmp(text_of(n, "id"), id) != 0)
        n = vs_json_next(n);
    return n;
}

/* Say whether the node has this state; any other is an obstacle. */
static bool require_state(struct work *w, const struct vs_json *node, const char *state)
{
    if (strcmp(text_of(node, "state"), state) == 0)
        return true;
    SET_TEXT(w->obstacle, "%.64s is %.32s", w->node,
             node != NULL ? text_of(node, "state") : "not listed");
    return false;
}

/* ---- repair and conversion ---- */

bool work_view_has_hold(const struct vs_json *status)
{
    return vs_json_get(status, "brake") != NULL ||
           vs_json_get(vs_json_get(status, "repair"), "deletion_hold") != NULL;
}

static void take_chunks(struct work *w, uint64_t done, uint64_t due, uint64_t left_s)
{
    w->done = done;
    w->total = due > 0 ? done + due : 0;
    w->left_s = left_s;
    if (due > 0)
        SET_TEXT(w->detail, "%llu chunk%s to go", (unsigned long long)due, due == 1 ? "" : "s");
    else
        SET_TEXT(w->detail, "checking");
}

/* Say whether the repair has looked at the library since the command, and has nothing queued. */
static bool is_settled(const struct repair_report *r, uint64_t elapsed_ms)
{
    return r->settings_age_ms > 0 && r->settings_age_ms + REPORT_AGE_MS < elapsed_ms &&
           !r->is_looking && r->due == 0;
}

static void take_repair(struct work *w, const struct repair_report *r)
{
    char outlook[REPAIR_OUTLOOK_BYTES];

    take_chunks(w, r->done, r->due, r->left_s);
    if (r->due == 0 && !r->is_looking && r->blocked + r->planned + r->failed > 0)
        SET_TEXT(w->obstacle, "%s", repair_report_outlook(r, outlook));
}

static bool drain_step(struct work *w, const struct vs_json *status, const struct repair_report *r)
{
    const struct vs_json *node = find_node(status, w->node);
    const bool is_read_only = strcmp(text_of(node, "state"), "readonly") == 0; /* hides a drain */
    uint64_t fragments;

    take_repair(w, r);
    if (!is_read_only && !require_state(w, node, "draining"))
        return false;
    if (vs_json_get_u64(node, "fragments", &fragments) < 0)
        return false;
    if (r->due == 0)
        SET_TEXT(w->detail, "%llu fragments on the node", (unsigned long long)fragments);
    w->is_held = work_view_has_hold(status) && r->due == 0 && w->obstacle[0] == '\0';
    if (w->is_held && !r->is_looking)
        SET_TEXT(w->obstacle, "the deletion hold keeps the fragments on %.64s", w->node);
    return fragments == 0;
}

static bool replace_step(struct work *w, const struct vs_json *status,
                         const struct repair_report *r, uint64_t elapsed_ms)
{
    take_repair(w, r);
    if (!require_state(w, find_node(status, w->node), "up") || !is_settled(r, elapsed_ms))
        return false;
    if (strcmp(text_of(status, "state"), "lost") == 0)
        SET_TEXT(w->obstacle, "some files have too few fragments to be rebuilt");
    return w->obstacle[0] == '\0' && r->waiting == 0 && !r->is_counting &&
           past_number(status, "chunks_degraded") == 0;
}

static bool recode_step(struct work *w, const struct repair_report *r, uint64_t elapsed_ms)
{
    take_chunks(w, r->recode_done, r->recode_due, r->recode_left_s);
    w->is_held = r->has_deletion_hold && r->recode_due > 0;
    if (w->is_held) {
        w->left_s = 0;
        SET_TEXT(w->obstacle, "no file is converted during the deletion hold");
    } else if (r->is_recode_postponed) {
        w->left_s = 0;
        SET_TEXT(w->obstacle, "the daily limit is used up; `vstackfs redundancy config "
                              "day_bytes=BYTES` raises it");
    } else if (r->recode_due == 0 && r->recode_stuck_files > 0 && !r->is_looking) {
        SET_TEXT(w->obstacle, "%llu file%s cannot be converted: nodes are down or full",
                 (unsigned long long)r->recode_stuck_files, r->recode_stuck_files == 1 ? "" : "s");
    }
    return is_settled(r, elapsed_ms) && r->recode_due == 0 && r->recode_stuck_files == 0;
}

/* ---- scrub ---- */

static void note_damage(struct work *w, const char *id, uint64_t fragments)
{
    const size_t len = w->damaged > 0 ? strlen(w->damaged_nodes) : 0;

    snprintf(w->damaged_nodes + len, sizeof(w->damaged_nodes) - len, "%s%s", len > 0 ? ", " : "",
             id);
    w->damaged += fragments;
}

/* Return the percentage of a node's scrub; 100 only when it has finished. */
static uint64_t scrub_percent(struct work *w, const char *id, const struct vs_json *node)
{
    const struct vs_json *was = find_node(w->before, id);
    const bool is_down = node == NULL || strcmp(text_of(node, "state"), "down") == 0;
    uint64_t percent, fragments;

    if (past_number(node, "verified_s") > past_number(was, "verified_s") &&
        vs_json_get(node, "scrub_percent") == NULL) {
        if (past_number(node, "scrub_found") > 0)
            note_damage(w, id, past_number(node, "scrub_found"));
        return 100;
    }
    if (!is_down && vs_json_get_u64(node, "scrub_percent", &percent) == 0 &&
        vs_json_get(node, "scrub_paused") == NULL)
        return percent < 100 ? percent : 99;
    if (!is_down && vs_json_get_u64(node, "fragments", &fragments) == 0 && fragments == 0)
        return 100;
    SET_TEXT(w->obstacle, "%.64s %s", id, is_down ? "is down" : "has stopped scrubbing");
    return 0;
}

/* The nodes scrub in parallel, so the slowest one counts. */
static bool scrub_step(struct work *w, const struct vs_json *status, uint64_t elapsed_ms,
                       uint64_t *ret_mark)
{
    unsigned running = 0;

    w->done = w->total = 100;
    w->damaged = w->skipped = *ret_mark = 0;
    for (const struct vs_json *n = vs_json_first(w->asked); n != NULL; n = vs_json_next(n)) {
        const struct vs_json *node = find_node(status, text_of(n, "id"));
        uint64_t percent;

        if (vs_json_get(n, "why") != NULL) {
            w->skipped += vs_json_get(node, "bucket") == NULL;
            continue;
        }
        percent = scrub_percent(w, text_of(n, "id"), node);
        running += percent < 100;
        *ret_mark += percent;
        w->done = percent < w->done ? percent : w->done;
    }
    if (!w->has_first && w->obstacle[0] == '\0') { /* An unfinished pass is continued. */
        w->has_first = true;
        w->first_done = w->done;
    }
    w->left_s = w->has_first && w->done > w->first_done
                    ? 1 + elapsed_ms * (100 - w->done) / (w->done - w->first_done) / 1000
                    : 0;
    SET_TEXT(w->detail, "%u node%s to go", running, running == 1 ? "" : "s");
    return running == 0;
}

/* ---- steps and lines ---- */

enum work_state work_step(struct work *w, const struct vs_json *status, uint64_t elapsed_ms)
{
    const struct repair_report r = repair_report_read(vs_json_get(status, "repair"));
    const unsigned stall_s = w->kind == WORK_SCRUB ? WORK_SCRUB_STALL_S : WORK_STALL_S;
    uint64_t mark = r.healed + r.recoded;
    bool is_complete;

    w->obstacle[0] = '\0';
    w->is_held = false;
    if (w->kind == WORK_DRAIN) {
        is_complete = drain_step(w, status, &r);
        mark -= past_number(find_node(status, w->node), "fragments") << 32;
    } else if (w->kind == WORK_REPLACE) {
        is_complete = replace_step(w, status, &r, elapsed_ms);
    } else if (w->kind == WORK_RECODE) {
        is_complete = recode_step(w, &r, elapsed_ms);
    } else {
        is_complete = scrub_step(w, status, elapsed_ms, &mark);
    }
    if (is_complete) {
        w->done = w->total = 1;
        w->left_s = 0;
        SET_TEXT(w->detail, "complete");
        return WORK_COMPLETE;
    }
    if (w->kind != WORK_SCRUB && r.fence == REPAIR_FENCE_BEHIND && r.has_deletion_hold) {
        w->is_held = true;
        SET_TEXT(w->obstacle, "the nodes have changes that the metadata lacks, so the deletion "
                              "hold stops all repair");
    }
    if (w->is_held && is_settled(&r, elapsed_ms))
        return WORK_BLOCKED;
    if (w->kind != WORK_SCRUB && !r.is_known)
        SET_TEXT(w->obstacle, "the repair does not report its state");
    else if (w->kind != WORK_SCRUB && w->kind != WORK_DRAIN && r.settings_age_ms == 0)
        SET_TEXT(w->obstacle, "the repair has not read the redundancy settings yet");
    if (mark != w->mark)
        w->moved_ms = elapsed_ms;
    if (mark != w->mark || w->obstacle[0] == '\0')
        w->clear_ms = elapsed_ms;
    w->mark = mark;
    if (elapsed_ms - w->clear_ms >= WORK_OBSTACLE_S * UINT64_C(1000))
        return WORK_BLOCKED;
    if (elapsed_ms - w->moved_ms < stall_s * UINT64_C(1000))
        return WORK_RUNNING;
    SET_TEXT(w->obstacle, "no progress for %u minutes", stall_s / 60);
    return WORK_BLOCKED;
}

static void add_line(struct lines *l, const char *indent, const char *name, const char *node,
                     const struct work *w)
{
    char bar[LINES_CELL_BYTES], left[LINES_CELL_BYTES];

    lines_add(l, "%s%s%s%s  %s%s%s%s%s%s", indent, name, node != NULL ? " " : "",
              node != NULL ? node : "", lines_bar(w->done, w->total, bar),
              w->detail[0] != '\0' ? "  " : "", w->detail, w->left_s > 0 ? ", " : "",
              w->left_s > 0 ? lines_time(w->left_s, left) : "", w->left_s > 0 ? " left" : "");
}

void work_view_line(struct lines *l, const struct work *w)
{
    static const char *const names[] = { "drain", "rebuild", "conversion", "scrub" };

    add_line(l, "", names[w->kind], w->node, w);
}

static bool has_problem_with_progress(const struct vs_json *status)
{
    const struct vs_json *problem = vs_json_first(vs_json_get(status, "problems"));

    while (problem != NULL && vs_json_get(problem, "rebuilt_percent") == NULL)
        problem = vs_json_next(problem);
    return problem != NULL;
}

void work_view_status(struct lines *l, const struct vs_json *status, const char *option)
{
    const struct repair_report r = repair_report_read(vs_json_get(status, "repair"));
    const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes"));
    struct work w = { .kind = WORK_RECODE };
    bool has_drain = false;

    (void)recode_step(&w, &r, 0);
    if (r.recode_due > 0)
        add_line(l, "  ", "conversion", NULL, &w);
    if (w.obstacle[0] != '\0')
        lines_add(l, "  conversion is blocked: %s", w.obstacle);
    for (; n != NULL; n = vs_json_next(n)) {
        w = (struct work){ .node = text_of(n, "id"),
                           .total = 100,
                           .left_s = past_number(n, "scrub_left_s") };
        if (vs_json_get_u64(n, "scrub_percent", &w.done) == 0 &&
            vs_json_get(n, "scrub_paused") == NULL)
            add_line(l, "  ", "scrub", w.node, &w);
        if (strcmp(text_of(n, "state"), "draining") != 0)
            continue;
        has_drain = true;
        if (drain_step(&w, status, &r))
            lines_add(l, "  drain %s is complete: vstackfs node remove %s%s", w.node, w.node,
                      option);
        else if (w.is_held && w.obstacle[0] != '\0')
            lines_add(l, "  drain %s is blocked: %s", w.node, w.obstacle);
        else
            add_line(l, "  ", "drain", w.node, &w);
    }
    take_repair(&w, &r);
    if (r.due > 0 && !has_drain && !has_problem_with_progress(status))
        add_line(l, "  ", "rebuild", NULL, &w);
}
