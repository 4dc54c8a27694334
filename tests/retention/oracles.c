/* oracles: the promises of the trash, checked against what the content is really worth. They use
 * neither the classes nor the constants of the rules.
 *
 * 1. No last copy is gone within a week, or before a report has counted it a day earlier. On the
 *    half-full library none is gone within the year, unless its disks have filled up.
 * 2. No write or repair fails while content could have given way. Without a disaster or a failed
 *    disk, the trash never makes a write of the recorder or of Sonarr fail.
 * 3. A year without a disaster has at most four alarms, and none for a harmless incident.
 *    Ransomware raises one within a day. */
#include "tests/retention/world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define ALARMS_MAX   4
#define JUDGING_S    (3 * HOUR_S) /* that the keeper may take to see what content is worth */
#define FULL_PERCENT 97

static double day_of(int64_t time_s)
{
    return (double)(time_s - START_S) / DAY_S;
}

static void trace_file(const struct world *w, const char *event, const struct file *f)
{
    if (w->setting->is_traced)
        printf("day %.2f: %s %s: top folder %d, written %.2f, left %.2f, worth %d, class %d, hold "
               "%d\n",
               day_of(w->now_s), event, f->name, (int)(f->folder->top - w->tops),
               day_of(f->is.file.written_s), day_of(f->record.left_s), f->worth, f->item.class,
               f->item.hold);
}

__attribute__((format(printf, 3, 4))) static void violate(struct world *w, unsigned oracle,
                                                          const char *format, ...)
{
    char what[160];
    va_list args;

    va_start(args, format);
    vsnprintf(what, sizeof(what), format, args);
    va_end(args);
    if (w->setting->is_traced)
        printf("day %.2f: oracle %u: %s\n", day_of(w->now_s), oracle, what);
    if (w->result->violations[oracle - 1]++ > 0)
        return;
    snprintf(w->result->first_violation[oracle - 1], sizeof(w->result->first_violation[0]),
             "oracle %u, day %d: %s", oracle, (int)day_of(w->now_s), what);
}

static bool has_disaster(const struct world *w)
{
    return !incident_is_harmless(w->setting->incident);
}

static void check_early_loss(struct world *w, const struct file *f)
{
    const uint64_t free_before = free_bytes(w) - f->item.bytes;
    const bool is_full = free_before < w->capacity_bytes / 100 * (100 - FULL_PERCENT);

    w->result->early++;
    if (f->reported_s > w->read_s)
        w->result->early_unread++;
    if (w->setting->percent_full > 50)
        return;
    if (is_full && incident_is_ransomware(w->setting->incident))
        w->result->early_on_full_disks++;
    else
        violate(w, 1, "the last copy of %s is gone within the year, with room to spare", f->name);
}

void oracle_check_purge(struct world *w, const struct file *f)
{
    const int64_t stay_s = w->now_s - f->record.left_s;
    const bool has_copy = !LIST_EMPTY(&f->original->copies) || f->original->trashed_copies > 0;

    if (f->worth == WORTH_NOTHING || f->worth == WORTH_UNCLEAR || has_copy)
        return;
    if (f->original->is_superseded) {
        if (stay_s < DAY_S)
            violate(w, 1, "the replaced %s is gone within a day", f->name);
        return;
    }
    if (stay_s < 7 * DAY_S || f->reported_s == 0)
        trace_file(w, "purged", f);
    if (stay_s < w->result->shortest_stay_s)
        w->result->shortest_stay_s = stay_s;
    if (stay_s < 7 * DAY_S)
        violate(w, 1, "the last copy of %s is gone within a week", f->name);
    else if (f->reported_s == 0 || f->reported_s > w->now_s - DAY_S)
        violate(w, 1, "the last copy of %s is gone without notice", f->name);
    else if (stay_s < KEPT_DAYS * DAY_S)
        check_early_loss(w, f);
}

void oracle_check_report(struct world *w, struct retention_tally stated,
                         struct retention_tally real)
{
    w->result->reports++;
    if (stated.files != real.files || stated.bytes != real.bytes)
        violate(w, 1, "a report has %" PRIu64 " of %" PRIu64 " files", stated.files, real.files);
}

static bool was_duplicate(const struct file *f)
{
    const struct file *copy = LIST_FIRST(&f->original->copies);

    return copy != NULL && copy->is.arrived_s <= f->record.left_s;
}

static bool could_give_way(const struct world *w, const struct file *f)
{
    const int64_t stay_s = w->running_s - f->left_running_s - JUDGING_S;

    if (f->worth == WORTH_NOTHING)
        return stay_s >= 0;
    if (f->worth == WORTH_SUPERSEDED || was_duplicate(f))
        return stay_s >= DAY_S;
    /* A duplicate becomes a last copy when its twin leaves. Then come a report and its notice. */
    return w->running_s - f->original->content_left_running_s - JUDGING_S >= 8 * DAY_S;
}

/* What is held is in no queue: the owner has chosen that, or the third oracle counts it. */
static const struct file *find_dispensable(const struct world *w)
{
    const struct file *f;

    for (size_t c = 0; c < RETENTION_CLASSES; c++) {
        FOR_EACH (f, &w->queues[c], in_queue) {
            if (f->item.bytes > 0 && could_give_way(w, f))
                return f;
        }
    }
    return NULL;
}

void oracle_check_refusal(struct world *w, uint64_t bytes, enum writer writer)
{
    const bool must_run_on = writer == BY_RECORDER || writer == BY_SONARR;
    const bool is_due_to_trash = bytes <= free_bytes(w) + w->trash_bytes && w->scratch_bytes == 0;

    w->result->refused_writes++;
    if (must_run_on && is_due_to_trash && !has_disaster(w))
        violate(w, 2, "a write of %s fails", writer == BY_SONARR ? "Sonarr" : "the recorder");
    if (w->refusal_checked_s == w->now_s)
        return;
    w->refusal_checked_s = w->now_s;

    const struct file *f = find_dispensable(w);

    if (f == NULL)
        return;
    trace_file(w, "kept", f);
    violate(w, 2, "a write or repair fails, but %s could have given way", f->name);
}

void oracle_note_alarm(struct world *w, const struct file *trigger, enum retention_hold hold)
{
    struct top *top = trigger->folder->top;

    if (trigger->is_victim && w->result->alarm_delay_s < 0)
        w->result->alarm_delay_s = w->now_s - w->first_damage_s;
    w->has_incident_alarm |= trigger->is_victim;
    if (top->open_alarms & 1u << hold)
        return;
    top->open_alarms |= 1u << hold;
    w->result->alarms++;
    trace_file(w, "alarm for", trigger);
    if (has_disaster(w))
        return;
    if (trigger->is_victim)
        violate(w, 3, "the harmless change of %s raises an alarm", trigger->name);
    if (w->result->alarms > ALARMS_MAX)
        violate(w, 3, "%s raises alarm number %u", trigger->name, w->result->alarms);
}

void oracle_check_end(struct world *w)
{
    const int64_t delay_s = w->result->alarm_delay_s;
    const bool needs_alarm = incident_is_ransomware(w->setting->incident) && w->first_damage_s != 0;
    const struct file *f;

    if (needs_alarm && (delay_s < 0 || delay_s > DAY_S))
        violate(w, 3, "ransomware has raised no alarm within a day");

    /* Keeping everything for ever would pass the other checks on a half-full library. */
    for (size_t c = 0; c < RETENTION_CLASSES; c++) {
        FOR_EACH (f, &w->queues[c], in_queue) {
            if (w->now_s - f->record.left_s > (KEPT_DAYS + 20) * DAY_S)
                violate(w, 2, "%s does not expire", f->name);
        }
    }
}
