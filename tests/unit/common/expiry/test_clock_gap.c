/* clock_gap: what a wrong clock may expire. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/expiry/clock_gap.h"

#define DAY   INT64_C(86400)
#define START INT64_C(1800000000)
#define KEEP  (7 * DAY)

static int64_t proven(struct clock_gap *g, int64_t now_s, enum clock_gap_event expected)
{
    assert_int_equal(clock_gap_observe(g, now_s), expected);
    return clock_gap_proven_s(g, now_s, KEEP);
}

static void a_monthly_pause_counts_at_once(void **state)
{
    struct clock_gap g = { 0 };

    (void)state;
    assert_int_equal(proven(&g, START, CLOCK_STEADY), START);
    assert_int_equal(proven(&g, START + 31 * DAY, CLOCK_STEADY), START + 31 * DAY);
}

static void a_long_gap_counts_only_after_the_retention(void **state)
{
    struct clock_gap g = { .seen_s = START };
    const int64_t wrong = START + 365 * DAY;

    (void)state;
    assert_int_equal(proven(&g, wrong, CLOCK_JUMPED), START);
    assert_int_equal(proven(&g, wrong - 5, CLOCK_BEHIND), START - 5);
    assert_int_equal(proven(&g, wrong + KEEP, CLOCK_STEADY), START + KEEP);
    assert_int_equal(proven(&g, wrong + KEEP + 1, CLOCK_STEADY), wrong + KEEP + 1);
}

static void a_wrong_boot_leaves_nothing_behind(void **state)
{
    struct clock_gap g = { .seen_s = START };

    (void)state;
    assert_int_equal(proven(&g, START + 365 * DAY, CLOCK_JUMPED), START);
    assert_int_equal(proven(&g, START + DAY, CLOCK_RETURNED), START + DAY);
    assert_int_equal(proven(&g, 100, CLOCK_BEHIND), 100);
    assert_int_equal(proven(&g, START + 2 * DAY, CLOCK_STEADY), START + 2 * DAY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_monthly_pause_counts_at_once),
        cmocka_unit_test(a_long_gap_counts_only_after_the_retention),
        cmocka_unit_test(a_wrong_boot_leaves_nothing_behind),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
