/* size_doubt: which answers prove that the kernel has a file's size. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/mount/inode/size_doubt.h"

#define MARGIN SIZE_DOUBT_MARGIN_NS

static bool remains_after_answer(struct size_doubt *d, int64_t now_ns)
{
    size_doubt_note_answer(d, now_ns);
    return size_doubt_exists(d);
}

static void an_answer_needs_a_margin_on_both_sides(void **state)
{
    struct size_doubt d = { 0 };

    (void)state;
    assert_false(remains_after_answer(&d, 1));
    size_doubt_begin(&d, 1);
    assert_true(remains_after_answer(&d, MARGIN));
    assert_true(remains_after_answer(&d, 10 * MARGIN));
    assert_true(remains_after_answer(&d, 11 * MARGIN - 1));
    assert_false(remains_after_answer(&d, 11 * MARGIN));
    assert_false(remains_after_answer(&d, 11 * MARGIN));
}

static void an_invalidation_voids_the_answer_before_it(void **state)
{
    struct size_doubt d = { 0 };

    (void)state;
    size_doubt_begin(&d, 0);
    assert_true(remains_after_answer(&d, MARGIN));
    size_doubt_begin(&d, MARGIN);
    assert_true(remains_after_answer(&d, 2 * MARGIN));
    assert_false(remains_after_answer(&d, 3 * MARGIN));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_needs_a_margin_on_both_sides),
        cmocka_unit_test(an_invalidation_voids_the_answer_before_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
