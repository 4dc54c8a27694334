/* log_queue: a log that blocks does not block those who write to it. */
#include "common/base/log.h"
#include "common/os/log_queue.h"
#include "common/os/min_timeout.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define LINES 4000 /* of 1000 bytes, which is more than the queue and a pipe hold */

static void a_blocked_log_keeps_the_order_and_counts_dropped_lines(void **state)
{
    unsigned long kept = 0, next = 0;
    char line[2000], *at;
    int ends[2];
    FILE *log;

    (void)state;
    assert_int_equal(pipe(ends), 0);
    log = fdopen(ends[0], "r");
    assert_non_null(log);
    vs_log_to_fd(ends[1]);
    vs_min_timeout_set_ms(0);
    assert_int_equal(log_queue_start(), 0);
    for (unsigned n = 0; n < LINES; n++)
        vs_info("line %01000u", n);
    while (fgets(line, sizeof(line), log) != NULL && (at = strstr(line, "line ")) != NULL) {
        assert_true(strtoul(at + 5, NULL, 10) >= next);
        next = strtoul(at + 5, NULL, 10) + 1;
        kept++;
    }
    at = strstr(line, "-> ");
    assert_non_null(at);
    assert_true(kept >= LOG_QUEUE_BYTES / sizeof(line));
    assert_int_equal(kept + strtoul(at + 3, NULL, 10), LINES);
    fclose(log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_blocked_log_keeps_the_order_and_counts_dropped_lines),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
