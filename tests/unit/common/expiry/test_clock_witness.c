/* The time by which ages are measured, under steady, wrong and interrupted clocks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/expiry/clock_witness.h"

#include <stdlib.h>

#define HOUR_S      INT64_C(3600)
#define DAY_S       (24 * HOUR_S)
#define RETENTION_S (7 * DAY_S)
#define START_S     INT64_C(1800000000)

static struct clock_witness new_witness(void)
{
    struct clock_witness w;

    clock_witness_init(&w, START_S, (struct clock_reading){ .wall_s = START_S });
    return w;
}

/* Both times count from the start, and so does the result. */
static int64_t observe(struct clock_witness *w, int64_t wall_s, int64_t running_s)
{
    clock_witness_observe(w, (struct clock_reading){ START_S + wall_s, running_s, 0 }, RETENTION_S);
    return w->trusted.wall_s - START_S;
}

static void a_steady_clock_is_trusted_at_once(void **state)
{
    struct clock_witness w = new_witness();

    (void)state;
    for (int64_t s = 1; s < 1000 * DAY_S; s *= 3)
        assert_int_equal(observe(&w, s, s), s);
}

static void errors_that_are_corrected_within_a_day_never_count(void **state)
{
    struct clock_witness w = new_witness();
    unsigned seed = 1;

    (void)state;
    for (int64_t hour = 0; hour < 100000; hour++) {
        const int64_t days = rand_r(&seed) % (hour % 2 == 0 ? 40 : 4000);
        const int64_t error_s = hour % 23 == 0 ? 0 : (days - hour / 1000 % 2) * DAY_S;

        assert_true(observe(&w, hour * HOUR_S + error_s, hour * HOUR_S) <= hour * HOUR_S);
    }
}

static void a_machine_that_runs_only_in_the_evening_lags_by_a_bounded_time(void **state)
{
    struct clock_witness w = new_witness();

    (void)state;
    for (int64_t day = 0; day < 1000; day++)
        assert_true(observe(&w, day * DAY_S, day * 4 * HOUR_S) >= day * DAY_S - 2 * RETENTION_S);
}

static void an_observer_that_has_counted_less_adds_no_running_time(void **state)
{
    struct clock_witness w = new_witness();

    (void)state;
    for (unsigned n = 0; n < 100; n++)
        assert_true(observe(&w, n * DAY_S, n % 2 * HOUR_S) <= HOUR_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_steady_clock_is_trusted_at_once),
        cmocka_unit_test(errors_that_are_corrected_within_a_day_never_count),
        cmocka_unit_test(a_machine_that_runs_only_in_the_evening_lags_by_a_bounded_time),
        cmocka_unit_test(an_observer_that_has_counted_less_adds_no_running_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
