/* window: files and bytes by day, for the last 32 days. Older days drop out without any work.
 *
 * Pure. */
#ifndef VS_META_RETENTION_WINDOW_H
#define VS_META_RETENTION_WINDOW_H

#include "meta/retention/retention.h"

#define RETENTION_WINDOW_DAYS 32

struct retention_window {
    int64_t days[RETENTION_WINDOW_DAYS]; /* the day that each slot counts */
    struct retention_tally tallies[RETENTION_WINDOW_DAYS];
};

/* Both ignore a time that has dropped out. */
void retention_window_add(struct retention_window *w, int64_t time_s, uint64_t bytes);
void retention_window_remove(struct retention_window *w, int64_t time_s, uint64_t bytes);
/* Sum the day of `from_s` and all later ones. */
struct retention_tally retention_window_sum(const struct retention_window *w, int64_t from_s);

#endif
