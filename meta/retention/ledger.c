/* ledger: see the header. */
#include "meta/retention/ledger.h"

#include "common/base/assert.h"
#include "common/base/mutant.h"
#include <stddef.h>

static struct retention_tally *tally_of(struct retention_ledger *l, const struct retention_item *i)
{
    VS_ASSERT(i->class < RETENTION_CLASSES);
    return i->hold == RETENTION_HOLD_NONE ? &l->classes[i->class] : &l->held;
}

/* NULL: its age does not matter. */
static struct retention_window *window_of(struct retention_ledger *l,
                                          const struct retention_item *i)
{
    if (i->hold != RETENTION_HOLD_NONE)
        return NULL;
    if (i->class == RETENTION_REPLACED)
        return &l->replaced;
    return i->class == RETENTION_LAST_COPY ? &l->last_copies : NULL;
}

static bool is_uncounted(const struct retention_ledger *l, const struct retention_item *i)
{
    return i->class == RETENTION_LAST_COPY && i->since_s > l->report_s;
}

void retention_ledger_add(struct retention_ledger *l, const struct retention_item *item)
{
    struct retention_window *window = window_of(l, item);

    retention_tally_add(tally_of(l, item), item->bytes);
    if (window != NULL)
        retention_window_add(window, item->since_s, item->bytes);
    if (item->hold == RETENTION_HOLD_POLICY)
        l->archived_bytes += item->bytes;
    if (is_uncounted(l, item))
        retention_tally_add(&l->uncounted, item->bytes);
}

void retention_ledger_remove(struct retention_ledger *l, const struct retention_item *item)
{
    struct retention_window *window = window_of(l, item);

    retention_tally_remove(tally_of(l, item), item->bytes);
    if (window != NULL)
        retention_window_remove(window, item->since_s, item->bytes);
    if (item->hold == RETENTION_HOLD_POLICY)
        l->archived_bytes = retention_excess(l->archived_bytes, item->bytes);
    if (is_uncounted(l, item))
        retention_tally_remove(&l->uncounted, item->bytes);
}

/* Return the time of the last report whose notice has ended. */
static int64_t noticed_report_time(const struct retention_ledger *l, int64_t now_s)
{
    return l->report_s <= now_s - RETENTION_NOTICE_S ? l->report_s : l->earlier_report_s;
}

void retention_ledger_note_report(struct retention_ledger *l, int64_t now_s)
{
    if (now_s <= l->report_s)
        return;
    l->earlier_report_s = noticed_report_time(l, now_s);
    l->report_s = now_s;
    l->uncounted = (struct retention_tally){ 0 };
}

int64_t retention_ledger_entry_time(const struct retention_ledger *l, int64_t now_s)
{
    return now_s > l->report_s ? now_s : l->report_s + 1;
}

int64_t retention_ledger_yield_limit(const struct retention_ledger *l, enum retention_class class,
                                     int64_t now_s)
{
    const int64_t week_ago_s = PX_MUTANT == 101 ? now_s : now_s - RETENTION_WEEK_S;
    const int64_t counted_s = PX_MUTANT == 102 ? now_s : noticed_report_time(l, now_s);

    switch (class) {
    case RETENTION_ROUTINE:
        return INT64_MAX;
    case RETENTION_REPLACED:
        return PX_MUTANT == 103 ? INT64_MIN : now_s - RETENTION_DAY_S;
    case RETENTION_LAST_COPY:
        return counted_s < week_ago_s ? counted_s : week_ago_s;
    default:
        return INT64_MIN;
    }
}

static uint64_t yielding_bytes(const struct retention_ledger *l, enum retention_class class,
                               const struct retention_window *recent, int64_t now_s)
{
    const int64_t limit_s = retention_ledger_yield_limit(l, class, now_s);

    /* Reports have failed for so long that the window does not show what is protected. */
    if (limit_s < now_s - RETENTION_MONTH_S)
        return 0;
    return retention_excess(l->classes[class].bytes, retention_window_sum(recent, limit_s).bytes);
}

uint64_t retention_writable_bytes(const struct retention_ledger *l, uint64_t free_bytes,
                                  int64_t now_s)
{
    return free_bytes + l->classes[RETENTION_ROUTINE].bytes +
           yielding_bytes(l, RETENTION_REPLACED, &l->replaced, now_s) +
           yielding_bytes(l, RETENTION_LAST_COPY, &l->last_copies, now_s);
}

uint64_t retention_df_bytes(const struct retention_ledger *l, uint64_t free_bytes)
{
    uint64_t bytes = free_bytes + retention_excess(l->held.bytes, l->archived_bytes);

    for (size_t class = 0; class < RETENTION_CLASSES; class ++)
        bytes += l->classes[class].bytes;
    return bytes;
}

uint64_t retention_recorder_df_bytes(const struct retention_ledger *l, uint64_t free_bytes,
                                     uint64_t own_bytes, int64_t now_s)
{
    const uint64_t bytes = retention_writable_bytes(l, free_bytes, now_s) + own_bytes;
    const uint64_t bytes_max = retention_df_bytes(l, free_bytes);

    return bytes < bytes_max ? bytes : bytes_max;
}
