/* space_watch: the samples, and the thresholds. Pure. */
#include "fs/mount/alerts/space_watch.h"
#include <string.h>

#define HOUR_S        INT64_C(3600)
#define DAY_S         (24 * HOUR_S)
#define LOW_DAYS      30
#define DAYS_MAX      36500
/* Of the thresholds, so that a library near one causes a single alert. */
#define CLEAR_PERCENT 125

static void drop_oldest(struct space_watch *w)
{
    memmove(w->samples, w->samples + 1, --w->count * sizeof(w->samples[0]));
}

static void add_sample(struct space_watch *w, const struct space_facts *f)
{
    if (w->count > 0 && f->now_s - w->samples[w->count - 1].at_s < HOUR_S)
        return;
    while (w->count > 1 && f->now_s - w->samples[1].at_s >= (SPACE_WATCH_SAMPLES - 1) * HOUR_S)
        drop_oldest(w);
    w->samples[w->count++] = (struct space_sample){ f->now_s, f->file_bytes };
}

static int64_t days_left(const struct space_watch *w, const struct space_facts *f)
{
    const struct space_sample *first = &w->samples[0];
    const int64_t span_s = f->now_s - first->at_s;
    double days;

    /* A shorter span would extrapolate a single copy. */
    if (f->is_node_missing || span_s < DAY_S || f->file_bytes <= first->file_bytes)
        return -1;
    days = (double)f->free_bytes / (double)(f->file_bytes - first->file_bytes) * (double)span_s /
           (double)DAY_S;
    return days < DAYS_MAX ? (int64_t)days : DAYS_MAX;
}

struct space_outlook space_watch_update(struct space_watch *w, const struct space_facts *f)
{
    const double margin = w->is_low ? CLEAR_PERCENT / 100.0 : 1;
    const double free_percent =
        f->capacity_bytes > 0 ? 100 * (double)f->free_bytes / (double)f->capacity_bytes : 100;
    int64_t days;

    add_sample(w, f);
    days = days_left(w, f);
    /* The rate of a first import says little while most of the space is free. */
    if (w->percent > 0 && !f->is_node_missing)
        w->is_low = free_percent < w->percent * margin ||
                    (days >= 0 && (double)days < LOW_DAYS * margin && free_percent < 50 * margin);
    return (struct space_outlook){ w->is_low, days };
}
