/* yield_debt: see the header. Pure. */
#include "fs/mount/trash/keeper/yield_debt.h"

/* With large blocks, a deletion frees only a part of its size. That is still a gain. */
#define GAIN_SHARE 8

static uint64_t unseen_bytes(const struct yield_debt *d)
{
    return d->owed_bytes > d->gained_bytes ? d->owed_bytes - d->gained_bytes : 0;
}

static bool has_capacity_fallen(const struct yield_debt *d, const struct yield_reading *now)
{
    return now->capacity_bytes + unseen_bytes(d) / 2 < d->capacity_bytes;
}

static bool is_due(const struct yield_debt *d, const struct yield_reading *now)
{
    return now->time_s - d->yielded_s >= YIELD_DEBT_ARRIVAL_S;
}

static bool is_settled(const struct yield_debt *d, const struct yield_reading *now)
{
    const uint64_t share_bytes = d->owed_bytes / GAIN_SHARE;
    const bool has_seen_nearly_all = unseen_bytes(d) <= share_bytes;
    const bool has_seen_some = d->gained_bytes >= share_bytes;
    const bool is_measurable = d->owed_bytes >= YIELD_DEBT_MEASURABLE_BYTES || is_due(d, now);

    if (has_seen_nearly_all || (has_seen_some && is_due(d, now)))
        return true;
    return !d->is_overdue && is_measurable && !has_capacity_fallen(d, now);
}

enum yield_debt_state yield_debt_update(struct yield_debt *d, const struct yield_reading *now)
{
    bool is_missing;

    if (now->free_bytes > d->free_bytes)
        d->gained_bytes += now->free_bytes - d->free_bytes;
    d->free_bytes = now->free_bytes;
    if (is_settled(d, now))
        *d = (struct yield_debt){ .owed_bytes = 0 };
    is_missing =
        unseen_bytes(d) >= YIELD_DEBT_BYTES_MIN + d->hidden_bytes && has_capacity_fallen(d, now);
    if (is_missing && is_due(d, now))
        d->is_overdue = true;
    if (d->is_overdue)
        return YIELD_DEBT_OVERDUE;
    return is_missing ? YIELD_DEBT_PENDING : YIELD_DEBT_PAID;
}

void yield_debt_add(struct yield_debt *d, uint64_t device, const struct yield_reading *before,
                    uint64_t bytes)
{
    /* Small yields add up until they can be judged. */
    if (d->device != device || d->owed_bytes == 0)
        *d = (struct yield_debt){ .device = device,
                                  .capacity_bytes = before->capacity_bytes,
                                  .hidden_bytes = before->hidden_bytes };
    d->free_bytes = before->free_bytes;
    d->owed_bytes += bytes;
    d->yielded_s = before->time_s;
}
