/* purge: see the header. */
#include "meta/retention/purge.h"

#include "common/base/assert.h"

#define RESERVE_SHARE 10 /* of the capacity, beside one disk's share */
#define MARGIN_SHARE  50

struct planner {
    const struct retention_ledger *ledger;
    const struct retention_space *space;
    const struct retention_settings *settings;
    const struct retention_page *pages;
    int64_t now_s;
    size_t taken[RETENTION_CLASSES]; /* from each page */
    uint64_t free_bytes;             /* after the purges so far */
    struct retention_plan *plan;
};

uint64_t retention_free_target(const struct retention_ledger *l, const struct retention_space *s,
                               enum retention_class class)
{
    const uint64_t margin_bytes = s->capacity_bytes / MARGIN_SHARE;
    const uint64_t reserve_bytes = s->disk_bytes + s->capacity_bytes / RESERVE_SHARE;

    if (class != RETENTION_LAST_COPY)
        return s->wanted_bytes + reserve_bytes;

    /* A last copy does not go for a margin that other content will provide within a day. */
    const uint64_t coming_bytes =
        l->classes[RETENTION_UNEXAMINED].bytes + l->classes[RETENTION_REPLACED].bytes;

    return s->wanted_bytes + retention_excess(margin_bytes, coming_bytes);
}

/* Return the highest `since_s` that has expired. */
static int64_t expiry_limit(const struct planner *p, enum retention_class class)
{
    const int64_t retention_s = p->settings->days * RETENTION_DAY_S;
    const int64_t limit_s = p->now_s - retention_s;

    if (retention_s <= RETENTION_WEEK_S)
        return limit_s; /* The owner has asked for no more than that, with or without a report. */
    if (class == RETENTION_ROUTINE && !p->settings->keeps_routine)
        return p->now_s - RETENTION_WEEK_S;

    const int64_t yield_limit_s = retention_ledger_yield_limit(p->ledger, class, p->now_s);

    return limit_s < yield_limit_s ? limit_s : yield_limit_s;
}

/* Purge from the head of a queue, up to `limit_s`, while less than `target_bytes` are free. False:
 * the page or the plan has ended first. */
static bool purge_queue(struct planner *p, enum retention_class class, int64_t limit_s,
                        uint64_t target_bytes, enum retention_cause cause)
{
    const struct retention_page *page = &p->pages[class];

    while (p->free_bytes < target_bytes) {
        if (p->taken[class] == page->count)
            return !page->has_more;

        const struct retention_item *item = &page->items[p->taken[class]];

        if (item->since_s > limit_s)
            return true;
        if (p->plan->count == RETENTION_PURGE_MAX)
            return false;
        VS_ASSERT(item->class == class && item->hold == RETENTION_HOLD_NONE);
        p->plan->purges[p->plan->count++] = (struct retention_purge){ item, cause };
        p->taken[class]++;
        p->free_bytes += item->bytes;
    }
    return true;
}

/* An unfinished queue ends the plan, so nothing gives way while something cheaper still could. */
static bool purge_queues(struct planner *p)
{
    for (enum retention_class c = RETENTION_ROUTINE; c <= RETENTION_LAST_COPY; c++) {
        if (!purge_queue(p, c, expiry_limit(p, c), UINT64_MAX, RETENTION_CAUSE_EXPIRED))
            return false;
    }
    for (enum retention_class c = RETENTION_ROUTINE; c <= RETENTION_LAST_COPY; c++) {
        const int64_t limit_s = retention_ledger_yield_limit(p->ledger, c, p->now_s);
        const uint64_t target_bytes = retention_free_target(p->ledger, p->space, c);

        /* Last copies give way in a plan of their own, once the ledger shows the other purges. */
        if (c == RETENTION_LAST_COPY && p->plan->count > 0)
            return false;
        if (!purge_queue(p, c, limit_s, target_bytes, RETENTION_CAUSE_SPACE))
            return false;
    }
    return true;
}

void retention_plan_purge(const struct retention_ledger *l, const struct retention_space *s,
                          const struct retention_settings *settings,
                          const struct retention_page pages[RETENTION_CLASSES], int64_t now_s,
                          struct retention_plan *ret)
{
    struct planner p = { .ledger = l,
                         .space = s,
                         .settings = settings,
                         .pages = pages,
                         .now_s = now_s,
                         .free_bytes = s->free_bytes,
                         .plan = ret };

    ret->count = 0;
    ret->has_more = !purge_queues(&p);
    ret->missing_bytes = retention_excess(s->wanted_bytes, p.free_bytes);
}
