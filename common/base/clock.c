/* The system's clocks behind the vtable; no other file asks the system for the time. Cannot fail:
 * both clocks exist on every Linux. */
#include "common/base/clock.h"

#include "common/base/assert.h"

#include <time.h>

static int64_t clock_read(clockid_t id)
{
    struct timespec ts;

    VS_ASSERT(clock_gettime(id, &ts) == 0);
    return ts.tv_sec * VS_NS_PER_S + ts.tv_nsec;
}

static int64_t system_now_ns(const struct vs_clock *c)
{
    (void)c;
    return clock_read(CLOCK_MONOTONIC);
}

static int64_t system_real_ns(const struct vs_clock *c)
{
    (void)c;
    return clock_read(CLOCK_REALTIME);
}

const struct vs_clock vs_clock_system = {
    .now_ns = system_now_ns,
    .real_ns = system_real_ns,
};

int64_t vs_thread_cpu_ns(void)
{
    return clock_read(CLOCK_THREAD_CPUTIME_ID);
}

int64_t vs_uptime_s(void)
{
    return clock_read(CLOCK_MONOTONIC_COARSE) / VS_NS_PER_S;
}
