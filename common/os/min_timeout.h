/* min_timeout: a lower bound for the timeouts after which a node, a replica or a helper process
 * counts as failed. It is for slow or overloaded machines, and for tests (TROUBLESHOOTING.md).
 *
 * The bound is VSTACK_MIN_TIMEOUT seconds, read from the environment at the first use. An invalid
 * value is logged and ignored. Timeouts that only start a retry or a hedged request must not use
 * it, because a hung server would then stall its clients.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_MIN_TIMEOUT_H
#define VS_COMMON_OS_MIN_TIMEOUT_H

#include <stdint.h>

#define MIN_TIMEOUT_S_MAX 3600

/* Return the given timeout, or the bound if that is longer. */
unsigned vs_timeout_ms(unsigned ms);
int64_t vs_timeout_ns(int64_t ns);

/* For tests: replace the bound. 0 means none. */
void vs_min_timeout_set_ms(unsigned ms);

#endif
