/* yield_debt: file systems that free space at once, late, in part, or never. */
#include "fs/mount/jobs/yield_debt.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MIB      (UINT64_C(1) << 20)
#define CAPACITY (10000 * MIB)
#define DEVICE   7

static struct yield_debt owing(uint64_t bytes)
{
    struct yield_debt debt = { 0 };

    yield_debt_add(&debt, DEVICE, CAPACITY, bytes, 0);
    return debt;
}

static void space_that_has_arrived_is_forgotten(void **state)
{
    const struct yield_debt debt = owing(200 * MIB);

    (void)state;
    assert_int_equal(yield_debt_judge(&debt, CAPACITY, 1), YIELD_DEBT_PAID);
    assert_true(yield_debt_can_be_forgotten(&debt, CAPACITY, 1));
}

static void missing_space_is_pending_and_then_overdue(void **state)
{
    const struct yield_debt debt = owing(200 * MIB);
    const uint64_t capacity = CAPACITY - 200 * MIB;

    (void)state;
    assert_int_equal(yield_debt_judge(&debt, capacity, 1), YIELD_DEBT_PENDING);
    assert_int_equal(yield_debt_judge(&debt, capacity, YIELD_DEBT_ARRIVAL_S), YIELD_DEBT_OVERDUE);
    assert_false(yield_debt_can_be_forgotten(&debt, capacity, YIELD_DEBT_ARRIVAL_S));
}

static void space_that_another_program_has_taken_was_paid(void **state)
{
    struct yield_debt debt = owing(200 * MIB);

    (void)state;
    debt.gained_bytes = 190 * MIB;
    assert_int_equal(yield_debt_judge(&debt, CAPACITY - 900 * MIB, 1), YIELD_DEBT_PAID);
}

/* A commit came in the middle of the deletions, or the blocks are large. */
static void the_rest_of_a_partial_gain_is_awaited_but_never_overdue(void **state)
{
    const uint64_t capacity = CAPACITY - 160 * MIB;
    struct yield_debt debt = owing(200 * MIB);

    (void)state;
    debt.gained_bytes = 40 * MIB;
    assert_int_equal(yield_debt_judge(&debt, capacity, 1), YIELD_DEBT_PENDING);
    assert_int_equal(yield_debt_judge(&debt, capacity, YIELD_DEBT_ARRIVAL_S), YIELD_DEBT_PAID);
}

static void uploads_in_progress_cannot_hide_small_yields_for_long(void **state)
{
    const uint64_t step = 4 * MIB, in_progress = 16 * MIB;
    struct yield_debt debt = owing(step);
    uint64_t yielded = step;

    (void)state;
    while (yield_debt_judge(&debt, CAPACITY - yielded + in_progress, 1) == YIELD_DEBT_PAID) {
        assert_true(yielded <= 2 * in_progress);
        yield_debt_add(&debt, DEVICE, CAPACITY - yielded + in_progress, step, 1);
        yielded += step;
    }
}

static void another_file_system_has_its_own_debt(void **state)
{
    struct yield_debt debt = owing(200 * MIB);

    (void)state;
    yield_debt_add(&debt, DEVICE + 1, 500 * MIB, 10 * MIB, 1);
    assert_int_equal(debt.owed_bytes, 10 * MIB);
    assert_int_equal(yield_debt_judge(&debt, 500 * MIB, 2), YIELD_DEBT_PAID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(space_that_has_arrived_is_forgotten),
        cmocka_unit_test(missing_space_is_pending_and_then_overdue),
        cmocka_unit_test(space_that_another_program_has_taken_was_paid),
        cmocka_unit_test(the_rest_of_a_partial_gain_is_awaited_but_never_overdue),
        cmocka_unit_test(uploads_in_progress_cannot_hide_small_yields_for_long),
        cmocka_unit_test(another_file_system_has_its_own_debt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
