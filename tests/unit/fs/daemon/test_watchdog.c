/* The watchdog of a mount runs only under systemd. */
#include "fs/daemon/watchdog.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void one_that_was_not_started_can_be_stopped(void **state)
{
    struct mount_watchdog w = { 0 };

    (void)state;
    mount_watchdog_stop(&w);
    assert_int_equal(mount_watchdog_start(&w, "/"), 0); /* Nobody watches this process. */
    assert_int_equal(w.asked_ns, 0);
    mount_watchdog_stop(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_that_was_not_started_can_be_stopped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
