/* incarnation: it grows with each start, and tells their number. */
#include "meta/acceptor/incarnation.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STARTS 200000u /* beyond the random ones */

static void every_start_is_counted_whatever_the_random_bits(void **state)
{
    uint32_t inc = 0;

    (void)state;
    for (uint32_t start = 1; start <= STARTS; start++) {
        const uint32_t next = incarnation_next(inc, start % 2 == 0 ? UINT32_MAX : start);

        assert_true(next > inc);
        assert_int_equal(incarnation_start_count(next), start);
        inc = next;
    }
    assert_true(inc > INCARNATION_RANDOM_END);
}

static void the_count_of_an_older_version_goes_on(void **state)
{
    (void)state;
    for (uint32_t old = 1; old < INCARNATION_RANDOM_BEGIN; old++) {
        assert_int_equal(incarnation_start_count(incarnation_next(old, 5)), old + 1);
        assert_int_not_equal(incarnation_next(old, 5), incarnation_next(old, 6));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_start_is_counted_whatever_the_random_bits),
        cmocka_unit_test(the_count_of_an_older_version_goes_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
