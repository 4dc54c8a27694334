/* How evenly bytes are spread over nodes. */
#include "fs/admin/bench/spread.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void equal_nodes_do_not_deviate(void **state)
{
    struct spread s = { .count = 3, .bytes = { 50, 50, 50 } };

    (void)state;
    assert_true(spread_deviation(&s) == 0);
}

static void the_deviation_is_that_of_the_bytes_since_then(void **state)
{
    const struct spread before = { .count = 2, .bytes = { 1000, 2000 } };
    struct spread s = { .count = 2, .bytes = { 1300, 2100 } }; /* 300 and 100 */

    (void)state;
    spread_subtract(&s, &before);
    assert_true(spread_deviation(&s) == 50);
    s = (struct spread){ .count = 2, .bytes = { 100, 2100 } }; /* the first one began anew */
    spread_subtract(&s, &before);
    assert_int_equal(s.bytes[0], 100);
}

static void without_reads_there_is_no_deviation(void **state)
{
    struct spread s;

    (void)state;
    spread_read(&s, "/proc"); /* no mount of ours */
    assert_int_equal(s.count, 0);
    assert_true(spread_deviation(&s) < 0);
    s.count = 5;
    assert_true(spread_deviation(&s) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_nodes_do_not_deviate),
        cmocka_unit_test(the_deviation_is_that_of_the_bytes_since_then),
        cmocka_unit_test(without_reads_there_is_no_deviation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
