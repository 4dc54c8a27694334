/* Polling for a condition that another thread or process makes true. */
#ifndef VS_TESTS_AWAIT_H
#define VS_TESTS_AWAIT_H

#include "tests/support/timing.h"

#include <unistd.h>

/* Evaluate the condition every millisecond until it is true. The test fails if that takes HANG_S.
 * Needs cmocka.h. */
#define await_true(condition)                                                                      \
    do {                                                                                           \
        for (unsigned await_polls = 0; !(condition); await_polls++) {                              \
            if (await_polls == HANG_MS)                                                            \
                fail_msg("still false after %d s: %s", HANG_S, #condition);                        \
            usleep(1000);                                                                          \
        }                                                                                          \
    } while (0)

#endif
