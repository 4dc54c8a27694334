/* window: days that drop out, and slots that are used again. */
#include "meta/retention/window.h"
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void the_sum_begins_with_the_whole_first_day(void **state)
{
    struct retention_window w = { 0 };

    (void)state;
    retention_window_add(&w, T0 - 1, 1);
    retention_window_add(&w, T0, 2);
    retention_window_add(&w, T0 + DAY, 4);
    assert_int_equal(retention_window_sum(&w, T0 + HOUR).bytes, 6);
    assert_int_equal(retention_window_sum(&w, T0 + HOUR).files, 2);
}

static void a_day_that_has_dropped_out_does_not_change_its_slot(void **state)
{
    struct retention_window w = { 0 };

    (void)state;
    retention_window_add(&w, T0, 1);
    retention_window_add(&w, T0 + RETENTION_WINDOW_DAYS * DAY, 8);
    retention_window_add(&w, T0, 2);
    retention_window_remove(&w, T0, 1);
    assert_int_equal(retention_window_sum(&w, 0).bytes, 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_sum_begins_with_the_whole_first_day),
        cmocka_unit_test(a_day_that_has_dropped_out_does_not_change_its_slot),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
