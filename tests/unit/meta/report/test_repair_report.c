/* repair_report: what is said of a repair survives its way as JSON. */
#include "meta/report/repair_report.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void a_report_reads_back_as_it_was(void **state)
{
    const struct repair_report r = { .is_known = true,
                                     .is_looking = true,
                                     .due = 7,
                                     .waiting = 2,
                                     .healed = 9,
                                     .written_bytes = 123,
                                     .read_bytes = 369,
                                     .move_due = 11,
                                     .moved = 12,
                                     .moved_bytes = 13,
                                     .elsewhere = 14,
                                     .left_s = 60 };
    struct vs_json *j = repair_report_json(&r);
    struct repair_report back = repair_report_read(j);

    (void)state;
    assert_true(back.is_known);
    assert_true(back.is_looking);
    assert_int_equal(back.due, 7);
    assert_int_equal(back.waiting, 2);
    assert_int_equal(back.healed, 9);
    assert_int_equal(back.written_bytes, 123);
    assert_int_equal(back.read_bytes, 369);
    assert_int_equal(back.move_due, 11);
    assert_int_equal(back.moved, 12);
    assert_int_equal(back.moved_bytes, 13);
    assert_int_equal(back.elsewhere, 14);
    assert_int_equal(back.left_s, 60);
    vs_json_free(j);
    assert_false(repair_report_read(NULL).is_known);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_report_reads_back_as_it_was),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
