/* yield_debt: see the header. Pure. */
#include "fs/mount/jobs/yield_debt.h"

/* With large blocks, a deletion frees only a part of its size. That is still a gain. */
#define GAIN_SHARE 8

static uint64_t unseen_bytes(const struct yield_debt *d)
{
    return d->owed_bytes > d->gained_bytes ? d->owed_bytes - d->gained_bytes : 0;
}

static bool has_capacity_fallen(const struct yield_debt *d, uint64_t capacity_bytes)
{
    return capacity_bytes + unseen_bytes(d) / 2 < d->capacity_bytes;
}

static bool is_due(const struct yield_debt *d, int64_t now_s)
{
    return now_s - d->yielded_s >= YIELD_DEBT_ARRIVAL_S;
}

bool yield_debt_can_be_forgotten(const struct yield_debt *d, uint64_t capacity_bytes, int64_t now_s)
{
    const uint64_t share_bytes = d->owed_bytes / GAIN_SHARE;
    const bool has_seen_nearly_all = unseen_bytes(d) <= share_bytes;
    const bool has_seen_some = d->gained_bytes >= share_bytes;
    const bool is_measurable = d->owed_bytes >= YIELD_DEBT_MEASURABLE_BYTES || is_due(d, now_s);

    return has_seen_nearly_all || (has_seen_some && is_due(d, now_s)) ||
           (is_measurable && !has_capacity_fallen(d, capacity_bytes));
}

enum yield_debt_state yield_debt_judge(const struct yield_debt *d, uint64_t capacity_bytes,
                                       int64_t now_s)
{
    const bool is_missing =
        unseen_bytes(d) >= YIELD_DEBT_BYTES_MIN && has_capacity_fallen(d, capacity_bytes);

    if (!is_missing || yield_debt_can_be_forgotten(d, capacity_bytes, now_s))
        return YIELD_DEBT_PAID;
    return is_due(d, now_s) ? YIELD_DEBT_OVERDUE : YIELD_DEBT_PENDING;
}

void yield_debt_add(struct yield_debt *d, uint64_t device, uint64_t capacity_bytes, uint64_t bytes,
                    int64_t now_s)
{
    /* Small yields add up until they can be judged. */
    if (d->device != device || yield_debt_can_be_forgotten(d, capacity_bytes, now_s))
        *d = (struct yield_debt){ .device = device, .capacity_bytes = capacity_bytes };
    d->owed_bytes += bytes;
    d->yielded_s = now_s;
}
