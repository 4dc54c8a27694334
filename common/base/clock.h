/* Clock vtable: real time for timestamps, monotonic time for deadlines. Pure code takes times as
 * arguments; drivers take a clock, so that tests can set the time. */
#ifndef VS_COMMON_BASE_CLOCK_H
#define VS_COMMON_BASE_CLOCK_H

#include <stdint.h>

#define VS_NS_PER_S  INT64_C(1000000000)
#define VS_NS_PER_MS INT64_C(1000000)

struct vs_clock {
    int64_t (*now_ns)(const struct vs_clock *c); /* monotonic time in nanoseconds, for deadlines */
    /* UTC time in nanoseconds since 1970, for timestamps */
    int64_t (*real_ns)(const struct vs_clock *c);
};

/* The clocks of the operating system. Any thread may use them. */
extern const struct vs_clock vs_clock_system;

static inline int64_t vs_now_ns(const struct vs_clock *c)
{
    return c->now_ns(c);
}

static inline int64_t vs_real_ns(const struct vs_clock *c)
{
    return c->real_ns(c);
}

/* Return the CPU time of the calling thread. */
int64_t vs_thread_cpu_ns(void);

/* Return the whole seconds for which the machine has run, without the time in suspend. They measure
 * days of running time, and never a timeout. */
int64_t vs_uptime_s(void);

#endif
