/* mass: says when the last copies of 30 days add up to a mass change, at whatever speed they left.
 *
 * The caller adds each examined item to the stock of its top folder and to that of the library. It
 * removes an item that is restored, released or emptied, but not one that gives way. While a stock
 * is a mass change, all its last copies from retention_stock_begin() on get
 * RETENTION_HOLD_MASS_CHANGE, which is an alarm.
 *
 * Pure. */
#ifndef VS_META_RETENTION_MASS_H
#define VS_META_RETENTION_MASS_H

#include "meta/retention/window.h"

struct retention_stock {
    struct retention_window all, media;
};

/* Both ignore an item without `is_in_stock`.
 * NEEDSWORK: the keeper is to call it. */
void retention_stock_add(struct retention_stock *s, const struct retention_item *item);
/* NEEDSWORK: the keeper is to call it. */
void retention_stock_remove(struct retention_stock *s, const struct retention_item *item);
/* The owner has released this mass change. What has given way no longer counts either.
 * NEEDSWORK: the keeper is to call it. */
void retention_stock_clear(struct retention_stock *s);

/* Return the lowest `since_s` that counts. */
int64_t retention_stock_begin(int64_t now_s);
/* Say whether the stock is large enough for `remaining` to matter, which may be costly to get.
 * NEEDSWORK: the keeper is to call it. */
bool retention_stock_needs_check(const struct retention_stock *s, int64_t now_s);
/* `remaining` is what the folder or library has now, in the units of `retention_item.bytes`.
 * NEEDSWORK: the keeper is to call it. */
bool retention_stock_is_mass(const struct retention_stock *s, struct retention_tally remaining,
                             int64_t now_s);

#endif
