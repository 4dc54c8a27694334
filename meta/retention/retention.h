/* retention: decides what the trash purges, holds and reports (docs/internals/RETENTION.md).
 *
 * The caller stores everything, and passes only what a step needs:
 *
 *   struct retention_item    for each file or version in the trash. Unless it is held, it is in
 *                            the queue of its class, which is sorted by `since_s`.
 *   struct retention_ledger  one for the nodes, and one for the small files in the metadata. Each
 *                            has its own queues, and counts each change to their items.
 *   struct retention_stock   for the library, and for each top folder with a loss in 30 days
 *   struct retention_flow    for each folder that has received a file in 31 days
 *
 * A turn of the keeper:
 *
 *   1. retention_examine() for each new record, with facts about the present tree (examine.h)
 *   2. retention_stock_is_mass() for the folders of the new last copies (mass.h)
 *   3. retention_flow_receive() for each new file (turnover.h)
 *   4. retention_report_of(), and if that is due, its delivery (report.h)
 *   5. retention_plan_purge() with the first items of each queue (purge.h)
 *
 * So a turn costs in proportion to the new records and to what it purges. All states are valid when
 * zeroed. Times are seconds since 1970 on a clock that never goes back, and whose jumps ahead have
 * been confirmed (common/expiry/clock_witness.h). Only `mtime_s` may be any value.
 *
 * Pure. Nothing here allocates or fails. */
#ifndef VS_META_RETENTION_RETENTION_H
#define VS_META_RETENTION_RETENTION_H

#include <stdint.h>

#define RETENTION_HOUR_S  INT64_C(3600)
#define RETENTION_DAY_S   (24 * RETENTION_HOUR_S)
#define RETENTION_WEEK_S  (7 * RETENTION_DAY_S)
#define RETENTION_MONTH_S (30 * RETENTION_DAY_S)

enum retention_class {
    RETENTION_UNEXAMINED, /* It is never purged. */
    RETENTION_ROUTINE,
    RETENTION_REPLACED,
    RETENTION_LAST_COPY,
};
#define RETENTION_CLASSES 4

enum retention_hold {
    RETENTION_HOLD_NONE,
    RETENTION_HOLD_UNREADABLE,
    RETENTION_HOLD_NO_VIDEO,
    RETENTION_HOLD_SHORTER,
    RETENTION_HOLD_MASS_CHANGE,
    RETENTION_HOLD_POLICY,
};

struct retention_item {
    uint64_t seq;    /* of its record in the log */
    uint64_t bytes;  /* that purging frees */
    int64_t since_s; /* when it got its class; a hold and its release do not change this */
    enum retention_class class;
    enum retention_hold hold; /* A release only clears this. */
    /* It counts towards a mass change, and as a video or photo. A release clears both. */
    bool is_in_stock, is_media;
};

/* In the units of `retention_item.bytes`. */
struct retention_space {
    uint64_t capacity_bytes;
    uint64_t free_bytes;   /* includes what is purged but not yet collected, and no trash */
    uint64_t disk_bytes;   /* the share of the largest disk in the capacity */
    uint64_t wanted_bytes; /* for the writes that wait, and for all outstanding repairs */
};

struct retention_tally {
    uint64_t files, bytes;
};

static inline uint64_t retention_excess(uint64_t amount, uint64_t limit)
{
    return amount > limit ? amount - limit : 0;
}

static inline void retention_tally_add(struct retention_tally *t, uint64_t bytes)
{
    t->files++;
    t->bytes += bytes;
}

static inline void retention_tally_remove(struct retention_tally *t, uint64_t bytes)
{
    t->files = retention_excess(t->files, 1);
    t->bytes = retention_excess(t->bytes, bytes);
}

#endif
