/* mass: says when the last copies of 30 days add up to a mass change, at whatever speed they left.
 *
 * The caller adds the last copies that the trash still has, and that were not released, to the
 * stock of their top folder and to that of the library. While a stock is a mass change, all its
 * last copies from retention_stock_begin() on get RETENTION_HOLD_MASS_CHANGE, which is an alarm.
 *
 * Pure. */
#ifndef VS_META_RETENTION_MASS_H
#define VS_META_RETENTION_MASS_H

#include "meta/retention/window.h"

struct retention_stock {
    struct retention_window all, media;
};

/* This ignores an item without `is_in_stock`. */
void retention_stock_add(struct retention_stock *s, const struct retention_item *item);

/* Return the lowest `since_s` that counts. */
int64_t retention_stock_begin(int64_t now_s);
/* `remaining` is what the folder or library has now, in the units of `retention_item.bytes`. */
bool retention_stock_is_mass(const struct retention_stock *s, struct retention_tally remaining,
                             int64_t now_s);

#endif
