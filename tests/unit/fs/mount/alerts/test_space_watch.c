/* space_watch: when space is low, and how many days are left. */
#include "fs/mount/alerts/space_watch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define HOUR INT64_C(3600)
#define DAY  (24 * HOUR)

static struct space_outlook look(struct space_watch *w, int64_t now_s, uint64_t used,
                                 uint64_t capacity)
{
    return space_watch_update(
        w, &(struct space_facts){ now_s, used, capacity - used, capacity, false });
}

static void a_library_near_the_threshold_is_low_once(void **state)
{
    struct space_watch w = { .percent = 10 };

    assert_false(look(&w, 0, 900, 1000).is_low);
    assert_true(look(&w, 1, 901, 1000).is_low);
    assert_true(look(&w, 2, 880, 1000).is_low);
    assert_false(look(&w, 3, 870, 1000).is_low);
    (void)state;
}

static void fast_growth_warns_a_month_ahead_and_a_new_disk_ends_that(void **state)
{
    struct space_watch w = { .percent = 10 };

    for (int64_t hour = 0; hour <= 1700; hour++) { /* 1 byte per hour: 100 days in all */
        const struct space_outlook o = look(&w, hour * HOUR, (uint64_t)hour, 2400);

        assert_int_equal(o.is_low, hour > 1680);
        if (hour < 24 || hour % 24 != 0)
            assert_int_equal(o.days_left, hour < 24 ? -1 : (2400 - hour) / 24);
    }
    assert_false(look(&w, 1700 * HOUR, 1700, 4800).is_low);
    assert_int_equal(look(&w, 1700 * HOUR, 1700, 4800).days_left, 129);
    (void)state;
}

static void growth_before_the_last_week_is_forgotten(void **state)
{
    struct space_watch w = { .percent = 10 };

    (void)look(&w, 0, 0, 1000);
    assert_true(look(&w, DAY, 600, 1000).is_low);
    assert_int_equal(look(&w, 9 * DAY, 600, 1000).days_left, -1);
    assert_false(w.is_low);
    (void)state;
}

static void zero_percent_turns_it_off(void **state)
{
    struct space_watch w = { .percent = 0 };

    (void)look(&w, 0, 0, 1000);
    assert_false(look(&w, DAY, 1000, 1000).is_low);
    (void)state;
}

static void a_missing_node_changes_nothing(void **state)
{
    struct space_watch w = { .percent = 10 };

    assert_false(space_watch_update(&w, &(struct space_facts){ 0, 10, 0, 1000, true }).is_low);
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_library_near_the_threshold_is_low_once),
        cmocka_unit_test(fast_growth_warns_a_month_ahead_and_a_new_disk_ends_that),
        cmocka_unit_test(growth_before_the_last_week_is_forgotten),
        cmocka_unit_test(zero_percent_turns_it_off),
        cmocka_unit_test(a_missing_node_changes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
