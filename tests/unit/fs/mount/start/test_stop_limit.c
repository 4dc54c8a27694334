/* stop_limit: who does not end in time is ended; who does is left alone. */
#include "fs/mount/start/stop_limit.h"
#include "tests/support/timing.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* The exit code of a process that needs `seconds` for its stop. */
static int exit_code_of(unsigned seconds, unsigned limit_ms)
{
    int status;
    pid_t pid = fork();

    if (pid == 0) {
        stop_limit_start("/nowhere", limit_ms);
        sleep(seconds);
        stop_limit_end();
        _exit(7);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void a_stop_that_takes_too_long_is_cut_short(void **state)
{
    (void)state;
    assert_int_equal(exit_code_of(HANG_S, 10), 1);
}

static void a_stop_in_time_is_left_alone(void **state)
{
    (void)state;
    assert_int_equal(exit_code_of(0, HANG_MS), 7);
    stop_limit_end(); /* forgives */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stop_that_takes_too_long_is_cut_short),
        cmocka_unit_test(a_stop_in_time_is_left_alone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
