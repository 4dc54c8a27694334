/* trash_expiry: see the header. */
#include "fs/mount/trash/keeper/trash_expiry.h"
#include "common/base/err.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include <stdlib.h>

#define REPORT_STEP_S 600        /* of running time, while the library is being changed */
#define ROUNDING_S    5          /* The witness counts whole seconds, and may lag by a few. */
#define LOG_RECORDS   (2u << 20) /* A longer log is trimmed. */

void trash_expiry_init(struct trash_expiry *x, struct vsfs *fs, const _Atomic bool *is_stopping)
{
    const int64_t now_s = vs_uptime_s();

    *x = (struct trash_expiry){ .fs = fs,
                                .is_stopping = is_stopping,
                                .started_s = now_s,
                                .running_from_s = now_s - 1,
                                .reported_s = now_s };
}

static void raise_running_s(struct trash_expiry *x, int64_t now_s, int64_t running_s)
{
    if (now_s - x->running_from_s < running_s)
        x->running_from_s = now_s - running_s;
}

/* Each mount counts on from the highest figure that it has seen, so no time counts twice. Without
 * a witness *ret is zeroed. */
static int64_t read_running_s(struct trash_expiry *x, struct clock_witness *ret)
{
    const int r = trash_witness_read(x->fs->meta, ret);
    const int64_t now_s = vs_uptime_s();

    if (r == -ENODATA)
        *ret = (struct clock_witness){ .pending_wall_s = 0 };
    else if (r < 0)
        return r;
    raise_running_s(x, now_s, ret->trusted.running_s);
    return now_s - x->running_from_s;
}

int64_t trash_expiry_running_s(struct trash_expiry *x)
{
    struct clock_witness witness;

    return read_running_s(x, &witness);
}

void trash_expiry_catch_up(struct trash_expiry *x, int64_t running_s)
{
    raise_running_s(x, vs_uptime_s(), running_s);
    x->has_caught_up = true;
}

/* ---- whether to send an entry ---- */

/* Whether the oldest record that expiry has not passed is due by the wall clock. */
static bool is_expiry_due(struct vsfs *fs, const struct trash_state *s)
{
    const int64_t limit_s = vsfs_now(fs).s - (int64_t)s->days * TRASH_DAY_S - ROUNDING_S;
    struct trash_record t;
    struct vs_buf page;
    const int r =
        trash_page_read(fs->meta, TRASH_READ_LOG, s->expire_from - (s->expire_from > 0), &page);
    struct vs_rd rd = vs_rd_init(page.data, page.len);
    const bool has_record = r == 0 && trash_page_next(&rd, &t);

    vs_buf_close(&page);
    return has_record && (s->days == 0 || t.time.s <= limit_s);
}

/* The witnesses need a day of running time after a change. */
static bool is_uptime_report_due(struct trash_expiry *x, const struct trash_state *s)
{
    if (s->next_seq != x->last_seq) {
        x->last_seq = s->next_seq;
        x->uptime_reports = 0;
    } else if (vs_uptime_s() < x->uptime_report_s || x->uptime_reports == TRASH_UPTIME_REPORTS) {
        return false;
    } else {
        x->uptime_reports++;
    }
    x->uptime_report_s = vs_uptime_s() + TRASH_UPTIME_S;
    return x->uptime_reports > 0;
}

static bool is_postponed(const struct trash_expiry *x, const struct trash_state *s)
{
    return x->postponed.seq == s->expire_from && x->postponed.days == s->days &&
           llabs(vsfs_now(x->fs).s - x->postponed.asked_wall_s) < x->postponed.for_s;
}

/* The intervals double, so that even a machine that is on only briefly gathers running time. */
static void postpone(struct trash_expiry *x, const struct trash_state *s)
{
    const int64_t for_s = vs_uptime_s() - x->started_s + REPORT_STEP_S;

    x->postponed.seq = s->expire_from;
    x->postponed.days = s->days;
    x->postponed.asked_wall_s = vsfs_now(x->fs).s;
    x->postponed.for_s = for_s < TRASH_UPTIME_S ? for_s : TRASH_UPTIME_S;
}

static bool is_entry_due(struct trash_expiry *x, const struct trash_state *s,
                         const struct clock_witness *witness, int64_t running_s)
{
    const struct clock_reading now = { .wall_s = vsfs_now(x->fs).s, .running_s = running_s };
    const bool is_set_back = witness->pending.running_s > 0 &&
                             clock_witness_setback_s(witness, now) > TRASH_CLOCK_MARGIN_S;

    if (is_uptime_report_due(x, s) || is_set_back || x->has_caught_up)
        return true;
    if (s->next_seq != x->reported_seq && vs_uptime_s() - x->reported_s >= REPORT_STEP_S)
        return true;
    return !is_postponed(x, s) && is_expiry_due(x->fs, s);
}

/* ---- expiring ---- */

/* Return the time from which an undo may need the log. */
static int64_t history_needed_s(struct vsfs *fs)
{
    struct trash_alarm alarm;

    if (trash_alarms_get(fs->trash_alarms, TRASH_ALARMS_RECENT, &alarm) < 0)
        return 0;
    return alarm.files > 0 ? alarm.since_s : INT64_MAX;
}

/* Cameras make more records in a year than the metadata's disk and its snapshots should hold. */
static void trim_log(struct trash_expiry *x, const struct trash_state *s, int64_t history_s)
{
    const uint64_t first =
        s->classes.trim_from > s->expire_from ? s->classes.trim_from : s->expire_from;
    const int64_t week_ago_s = s->classes.witness.trusted.wall_s - RETENTION_WEEK_S;
    struct ns_answer answer;

    if (s->next_seq - first <= LOG_RECORDS || week_ago_s < 0)
        return;
    do {
        struct ns_entry e =
            trash_op_trim(LOG_RECORDS, history_s < week_ago_s ? history_s : week_ago_s);

        if (meta_change(x->fs->meta, x->fs->clock, &e, &answer) < 0)
            return;
    } while (!*x->is_stopping && trash_has_more(&answer));
}

void trash_expiry_run(struct trash_expiry *x, const struct trash_state *s)
{
    struct clock_witness witness;
    const int64_t running_s = read_running_s(x, &witness);
    struct trash_state after;
    struct ns_answer answer;
    int64_t history_s;

    if (running_s < 0 || !is_entry_due(x, s, &witness, running_s))
        return;
    history_s = history_needed_s(x->fs);
    do {
        struct ns_entry e = trash_op_expire(vs_uptime_s() - x->running_from_s, history_s);

        if (meta_change(x->fs->meta, x->fs->clock, &e, &answer) < 0)
            return;
        collect_wake(x->fs->collect);
    } while (!*x->is_stopping && trash_has_more(&answer));
    x->reported_s = vs_uptime_s();
    x->reported_seq = s->next_seq;
    x->has_caught_up = false;
    if (trash_state_read(x->fs->meta, &after) < 0)
        return;
    if (after.days > 0 && is_expiry_due(x->fs, &after))
        postpone(x, &after);
    trim_log(x, &after, history_s);
}
