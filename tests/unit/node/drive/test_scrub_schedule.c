/* The window of the scrub: its syntax, local time, and how long a pass takes in it. */
#include "node/drive/scrub_schedule.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

#define HOUR_S INT64_C(3600)
#define DAY_S  (24 * HOUR_S)

static struct scrub_window window(const char *text)
{
    struct scrub_window w;

    assert_int_equal(scrub_window_parse(text, &w), 0);
    return w;
}

/* Count the open minutes in the 24 hours from `from_s` on. */
static unsigned open_minutes(const char *text, int64_t from_s)
{
    unsigned count = 0;

    for (int64_t s = from_s; s < from_s + DAY_S; s += 60)
        count += scrub_window_is_open(window(text), s);
    return count;
}

static void malformed_and_empty_windows_are_refused(void **state)
{
    static const char *const bad[] = { "",           "1-6",         "01:00",      "01:00-",
                                       "1:0-6:00",   "01:60-06:00", "1:00-24:01", "25:00-1:00",
                                       "1:00-01:00", "24:00-00:00", "1:00-6:00x", "-1:00-6:00" };
    struct scrub_window w;

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        assert_int_equal(scrub_window_parse(bad[i], &w), -EINVAL);
}

static void a_window_may_span_midnight_or_the_whole_day(void **state)
{
    (void)state;
    assert_int_equal(setenv("TZ", "UTC", 1), 0);
    tzset();
    assert_int_equal(open_minutes("22:30-1:00", 0), 150);
    assert_int_equal(open_minutes("23:00-24:00", 0), 60);
    assert_int_equal(open_minutes("00:00-24:00", 0), 1440);
    assert_int_equal(open_minutes("always", 0), 1440);
    assert_true(scrub_window_is_open(window("22:30-01:00"), HOUR_S - 1));
    assert_false(scrub_window_is_open(window("22:30-01:00"), HOUR_S));
}

static void the_window_follows_the_time_zone_and_daylight_saving_time(void **state)
{
    const int64_t spring_s = 1774699200, autumn_s = 1792843200; /* noon before a change, 2026 */

    (void)state;
    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    tzset();
    assert_true(scrub_window_is_open(window("13:00-13:01"), spring_s));
    assert_true(scrub_window_is_open(window("14:00-14:01"), autumn_s));
    assert_int_equal(open_minutes("01:00-06:00", spring_s), 4 * 60);
    assert_int_equal(open_minutes("01:00-06:00", autumn_s), 6 * 60);
}

static void the_duration_of_a_pass_includes_its_pauses(void **state)
{
    const struct scrub_window night = window("01:00-06:00");

    (void)state;
    assert_int_equal(scrub_window_pass_s(night, 0, 1), 0);
    assert_int_equal(scrub_window_pass_s(night, 5 * HOUR_S, 1), 5 * HOUR_S);
    assert_int_equal(scrub_window_pass_s(night, 6 * HOUR_S, 1), DAY_S + HOUR_S);
    assert_int_equal(scrub_window_pass_s(window("always"), 3 * DAY_S, 1), 3 * DAY_S);
    assert_int_equal(scrub_window_pass_s(night, UINT64_C(20000000000000), 150000000) / DAY_S, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(malformed_and_empty_windows_are_refused),
        cmocka_unit_test(a_window_may_span_midnight_or_the_whole_day),
        cmocka_unit_test(the_window_follows_the_time_zone_and_daylight_saving_time),
        cmocka_unit_test(the_duration_of_a_pass_includes_its_pauses),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
