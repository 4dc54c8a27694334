/* clock_wait: a timed wait on a condition whose deadline is a time of an injected clock. */
#ifndef VS_META_REPLICA_CLOCK_WAIT_H
#define VS_META_REPLICA_CLOCK_WAIT_H

#include "common/base/clock.h"
#include "common/os/thread.h"

/* Like vs_cond_wait_until(), but `until_ns` is a time of `clock`, which may differ from the
 * system's. If `clock` jumps forward, signal `cond` so that the caller waits again. */
static inline bool clock_wait_until(pthread_cond_t *cond, pthread_mutex_t *lock,
                                    const struct vs_clock *clock, int64_t until_ns)
{
    if (clock != &vs_clock_system && until_ns != INT64_MAX)
        until_ns -= vs_now_ns(clock) - vs_now_ns(&vs_clock_system);
    return vs_cond_wait_until(cond, lock, until_ns);
}

#endif
