/* report: see the header. */
#include "meta/retention/report.h"

#include <stddef.h>

#define SHORT_SHARE 10 /* of the capacity */

static bool is_space_short(const struct retention_ledger *l, const struct retention_space *s)
{
    const uint64_t spare_bytes =
        s->free_bytes + l->classes[RETENTION_ROUTINE].bytes + l->classes[RETENTION_REPLACED].bytes;

    return spare_bytes < s->wanted_bytes + s->capacity_bytes / SHORT_SHARE;
}

static int64_t later_time(int64_t a_s, int64_t b_s)
{
    return a_s > b_s ? a_s : b_s;
}

static void describe_oldest(struct retention_report *r, const struct retention_ledger *l,
                            uint32_t days, const struct retention_item *oldest, int64_t now_s)
{
    int64_t counted_s = now_s;

    if (oldest->since_s <= l->earlier_report_s)
        counted_s = l->earlier_report_s;
    else if (oldest->since_s <= l->report_s)
        counted_s = l->report_s;

    r->oldest_s = oldest->since_s;
    r->expires_s = oldest->since_s + days * RETENTION_DAY_S;
    r->safe_until_s =
        later_time(oldest->since_s + RETENTION_WEEK_S, counted_s + RETENTION_NOTICE_S);
    if (r->safe_until_s > r->expires_s)
        r->safe_until_s = r->expires_s;
}

struct retention_report retention_report_of(const struct retention_ledger *l,
                                            const struct retention_space *s, uint32_t days,
                                            const struct retention_item *oldest, int64_t now_s)
{
    struct retention_report r = {
        .is_space_short = is_space_short(l, s),
        .new_last_copies = l->uncounted,
        .last_copies = l->classes[RETENTION_LAST_COPY],
        .replaced = l->classes[RETENTION_REPLACED],
        .routine = l->classes[RETENTION_ROUTINE],
        .unexamined = l->classes[RETENTION_UNEXAMINED],
        .held = l->held,
        .writable_bytes = retention_writable_bytes(l, s->free_bytes, now_s),
    };
    const bool is_urgent = r.is_space_short && r.new_last_copies.files > 0;
    const int64_t interval_s = is_urgent ? RETENTION_DAY_S : RETENTION_WEEK_S;

    r.is_due = now_s >= l->report_s + interval_s;
    r.protected_bytes = retention_df_bytes(l, s->free_bytes) + l->archived_bytes - r.writable_bytes;
    if (oldest != NULL)
        describe_oldest(&r, l, days, oldest, now_s);
    return r;
}
