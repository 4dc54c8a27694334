/* purge: chooses the items that expire or give way, and their order.
 *
 * Happy path: the caller passes the first page of each queue, purges what the plan lists, and
 * repeats that while the plan `has_more`. Failure: if only protected content is left, the plan has
 * `missing_bytes`, and those writes fail with ENOSPC.
 *
 * Pure. */
#ifndef VS_META_RETENTION_PURGE_H
#define VS_META_RETENTION_PURGE_H

#include "meta/retention/ledger.h"
#include <stddef.h>

#define RETENTION_PURGE_MAX 128 /* items in a plan */

/* The first items of a queue. One is enough to learn whether there is work. */
struct retention_page {
    const struct retention_item *items;
    size_t count;
    bool has_more;
};

struct retention_settings {
    uint32_t days;
    bool keeps_routine; /* for the small files in the metadata: they expire after `days` too */
};

enum retention_cause {
    RETENTION_CAUSE_EXPIRED,
    RETENTION_CAUSE_SPACE,
};

struct retention_purge {
    const struct retention_item *item; /* in a page */
    enum retention_cause cause;
};

struct retention_plan {
    struct retention_purge purges[RETENTION_PURGE_MAX];
    size_t count;
    bool has_more;
    uint64_t missing_bytes; /* of `wanted_bytes`, after these purges; final unless `has_more` */
};

/* Return the free space below which items of this class give way. */
uint64_t retention_free_target(const struct retention_ledger *l, const struct retention_space *s,
                               enum retention_class class);
/* `pages` is indexed by class. That of RETENTION_UNEXAMINED is not read. */
void retention_plan_purge(const struct retention_ledger *l, const struct retention_space *s,
                          const struct retention_settings *settings,
                          const struct retention_page pages[RETENTION_CLASSES], int64_t now_s,
                          struct retention_plan *ret);

#endif
