/* Percentiles. */
#include "fs/admin/bench/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct samples s;

static void a_percentile_is_the_nearest_rank(void **state)
{
    (void)state;
    s.count = 0;
    assert_int_equal(samples_percentile(&s, 50), 0);
    for (int i = 200; i >= 1; i--)
        samples_add(&s, i);
    assert_int_equal(samples_percentile(&s, 50), 100);
    assert_int_equal(samples_percentile(&s, 99), 198);
    assert_int_equal(samples_percentile(&s, 100), 200);
    assert_int_equal(samples_percentile(&s, 1), 2);
}

static void of_a_few_samples_the_99th_percentile_is_the_largest(void **state)
{
    (void)state;
    s.count = 0;
    samples_add(&s, 7);
    assert_int_equal(samples_percentile(&s, 1), 7);
    assert_int_equal(samples_percentile(&s, 99), 7);
    samples_add(&s, 3);
    samples_add(&s, 5);
    assert_int_equal(samples_percentile(&s, 50), 5);
    assert_int_equal(samples_percentile(&s, 99), 7);
}

static void too_many_samples_are_not_kept(void **state)
{
    (void)state;
    s.count = 0;
    for (int i = 0; i < SAMPLES_MAX + 10; i++)
        samples_add(&s, i);
    assert_int_equal(s.count, SAMPLES_MAX);
    assert_int_equal(samples_percentile(&s, 100), SAMPLES_MAX - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_percentile_is_the_nearest_rank),
        cmocka_unit_test(of_a_few_samples_the_99th_percentile_is_the_largest),
        cmocka_unit_test(too_many_samples_are_not_kept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
