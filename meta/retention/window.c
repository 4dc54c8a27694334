/* window: see the header. */
#include "meta/retention/window.h"

#include <stddef.h>

void retention_window_add(struct retention_window *w, int64_t time_s, uint64_t bytes)
{
    const int64_t day = time_s / RETENTION_DAY_S;
    const size_t slot = (uint64_t)day % RETENTION_WINDOW_DAYS;

    if (w->days[slot] > day)
        return;
    if (w->days[slot] < day) {
        w->days[slot] = day;
        w->tallies[slot] = (struct retention_tally){ 0 };
    }
    retention_tally_add(&w->tallies[slot], bytes);
}

void retention_window_remove(struct retention_window *w, int64_t time_s, uint64_t bytes)
{
    const int64_t day = time_s / RETENTION_DAY_S;
    const size_t slot = (uint64_t)day % RETENTION_WINDOW_DAYS;

    if (w->days[slot] == day)
        retention_tally_remove(&w->tallies[slot], bytes);
}

struct retention_tally retention_window_sum(const struct retention_window *w, int64_t from_s)
{
    const int64_t first_day = from_s / RETENTION_DAY_S;
    struct retention_tally sum = { 0 };

    for (size_t slot = 0; slot < RETENTION_WINDOW_DAYS; slot++) {
        if (w->days[slot] < first_day)
            continue;
        sum.files += w->tallies[slot].files;
        sum.bytes += w->tallies[slot].bytes;
    }
    return sum;
}
