/* Time in tests. A functional test must pass on any machine, however slow: its deadlines only catch
 * hangs, and its assertions on speed or latency count only in `make test-timing`, which sets
 * VS_TIMING=1 and runs one test at a time. tests/e2e/lib.sh and tests/e2e/timing.py do the same.
 *
 * - That an event happens: await_true(), or another wait up to HANG_MS. In a case: `await
 *   "$PATIENCE_S" COMMAND`, or HANG_S.
 * - Logic with timers: inject a clock (manual_clock.h, exec_serial.h). In a case: set the timer by
 *   an option, and wait for its effect.
 * - That something does not wait for a timeout: set the timeout to HANG_MS or more.
 * - A speed, a latency, or a count that depends on them: assert_timely(). In a case: `timely
 *   CHECK`, or `await SECONDS COMMAND`. `make test-timing` selects the tests that have one.
 *
 * A test raises the programs' own timeouts with vs_min_timeout_set_ms(HANG_MS). */
#ifndef VS_TESTS_TIMING_H
#define VS_TESTS_TIMING_H

#include <stdlib.h>

#include "common/base/clock.h"

/* The deadline for an event that must happen, and the value for a timeout that must not expire. */
#define HANG_S  120
#define HANG_MS (HANG_S * 1000)
#define HANG_NS (HANG_S * VS_NS_PER_S)

static inline bool timing_is_checked(void)
{
    const char *value = getenv("VS_TIMING");

    return value && *value;
}

/* Assert a condition that a slow machine can violate. It is always evaluated. Needs cmocka.h. */
#define assert_timely(condition) assert_true((condition) || !timing_is_checked())

#endif
