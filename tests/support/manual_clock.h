/* A monotonic clock that moves only when a test advances it, so that no timeout of the code under
 * test expires because the machine is slow. Its real time is the system's. Threads: any. */
#ifndef VS_TESTS_MANUAL_CLOCK_H
#define VS_TESTS_MANUAL_CLOCK_H

#include "common/base/clock.h"
#include "common/base/list.h"

struct manual_clock {
    struct vs_clock clock;
    _Atomic int64_t now_ns; /* add to it to advance the clock */
};

static inline int64_t manual_clock_now_ns(const struct vs_clock *c)
{
    return vs_container_of(c, const struct manual_clock, clock)->now_ns;
}

/* It starts at the system's monotonic time. */
static inline void manual_clock_init(struct manual_clock *c)
{
    c->clock = (struct vs_clock){ manual_clock_now_ns, vs_clock_system.real_ns };
    c->now_ns = vs_now_ns(&vs_clock_system);
}

#endif
