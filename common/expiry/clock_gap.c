/* clock_gap: see the header. */
#include "common/expiry/clock_gap.h"

enum clock_gap_event clock_gap_observe(struct clock_gap *g, int64_t now_s)
{
    /* A small step back, as by NTP, does not disprove a long pause. */
    const bool is_in_gap = now_s >= g->start_s && now_s < g->end_s - CLOCK_GAP_MIN_S / 2;
    const int64_t before_s = g->seen_s;

    if (is_in_gap) {
        *g = (struct clock_gap){ .seen_s = now_s };
        return CLOCK_RETURNED;
    }
    if (now_s < before_s)
        return CLOCK_BEHIND;
    g->seen_s = now_s;
    if (before_s == 0 || now_s - before_s <= CLOCK_GAP_MIN_S)
        return CLOCK_STEADY;
    g->start_s = before_s;
    g->end_s = now_s;
    return CLOCK_JUMPED;
}

int64_t clock_gap_proven_s(const struct clock_gap *g, int64_t now_s, int64_t retention_s)
{
    if (now_s - g->end_s > retention_s)
        return now_s;
    return now_s - (g->end_s - g->start_s);
}
