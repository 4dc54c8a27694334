/* yield_debt: file systems that free space at once, late, in part, or never. */
#include "fs/mount/trash/keeper/yield_debt.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MIB    (UINT64_C(1) << 20)
#define DEVICE 7
#define DUE_S  YIELD_DEBT_ARRIVAL_S

/* Both sizes are in MiB, and relative to the time before the first yield. */
static struct yield_reading reading(int capacity_change, int free_change, int64_t time_s)
{
    return (struct yield_reading){ .capacity_bytes = (uint64_t)(10000 + capacity_change) * MIB,
                                   .free_bytes = (uint64_t)(1000 + free_change) * MIB,
                                   .time_s = time_s };
}

static enum yield_debt_state update(struct yield_debt *d, int capacity_change, int free_change,
                                    int64_t time_s)
{
    const struct yield_reading now = reading(capacity_change, free_change, time_s);

    return yield_debt_update(d, &now);
}

static struct yield_debt owing(uint64_t mib)
{
    const struct yield_reading before = reading(0, 0, 0);
    struct yield_debt debt = { 0 };

    yield_debt_add(&debt, DEVICE, &before, mib * MIB);
    return debt;
}

static void space_that_uploads_have_taken_has_arrived(void **state)
{
    struct yield_debt debt = owing(20);

    (void)state;
    assert_int_equal(update(&debt, 0, 0, 1), YIELD_DEBT_PAID);
    assert_int_equal(update(&debt, 0, 0, DUE_S), YIELD_DEBT_PAID);
    assert_int_equal(update(&debt, -900, -900, DUE_S + 1), YIELD_DEBT_PAID);
}

static void space_that_another_program_takes_later_has_arrived(void **state)
{
    struct yield_debt debt = owing(200);

    (void)state;
    assert_int_equal(update(&debt, -100, 190, 1), YIELD_DEBT_PAID);
    assert_int_equal(update(&debt, -900, -900, 2), YIELD_DEBT_PAID);
}

static void missing_space_is_overdue_until_a_gain_is_seen(void **state)
{
    struct yield_debt debt = owing(20);

    (void)state;
    assert_int_equal(update(&debt, -20, 0, 1), YIELD_DEBT_PENDING);
    assert_int_equal(update(&debt, -20, 0, DUE_S), YIELD_DEBT_OVERDUE);
    assert_int_equal(update(&debt, 0, 0, DUE_S + 1), YIELD_DEBT_OVERDUE); /* uploads in progress */
    assert_int_equal(update(&debt, -20, -100, DUE_S + 2), YIELD_DEBT_OVERDUE);
    assert_int_equal(update(&debt, 0, -80, DUE_S + 3), YIELD_DEBT_PAID);
}

/* A commit came in the middle of the deletions, or the blocks are large. */
static void the_rest_of_a_partial_gain_is_awaited_but_never_overdue(void **state)
{
    struct yield_debt debt = owing(200);

    (void)state;
    assert_int_equal(update(&debt, -160, 40, 1), YIELD_DEBT_PENDING);
    assert_int_equal(update(&debt, -160, 40, DUE_S), YIELD_DEBT_PAID);
}

static void uploads_in_progress_cannot_hide_small_yields_for_long(void **state)
{
    const int step = 4, in_progress = 16;
    struct yield_debt debt = owing(step);

    (void)state;
    for (int yielded = step; update(&debt, in_progress - yielded, 0, 1) == YIELD_DEBT_PAID;
         yielded += step) {
        const struct yield_reading before = reading(in_progress - yielded, 0, 1);

        assert_true(yielded <= 2 * in_progress);
        yield_debt_add(&debt, DEVICE, &before, step * MIB);
    }
}

static void space_that_refills_the_reserves_is_not_missing(void **state)
{
    struct yield_reading before = reading(0, 0, 0);
    struct yield_debt debt = { 0 };

    (void)state;
    before.hidden_bytes = 100 * MIB;
    yield_debt_add(&debt, DEVICE, &before, 80 * MIB);
    assert_int_equal(update(&debt, -80, 0, DUE_S), YIELD_DEBT_PAID);
    before = reading(-80, 0, DUE_S);
    yield_debt_add(&debt, DEVICE, &before, 80 * MIB);
    assert_int_equal(update(&debt, -160, 0, DUE_S), YIELD_DEBT_PENDING);
}

static void another_file_system_has_its_own_debt(void **state)
{
    const struct yield_reading before = reading(-5000, 0, 1);
    struct yield_debt debt = owing(200);

    (void)state;
    yield_debt_add(&debt, DEVICE + 1, &before, 10 * MIB);
    assert_int_equal(update(&debt, -5000, 0, 2), YIELD_DEBT_PAID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(space_that_uploads_have_taken_has_arrived),
        cmocka_unit_test(space_that_another_program_takes_later_has_arrived),
        cmocka_unit_test(missing_space_is_overdue_until_a_gain_is_seen),
        cmocka_unit_test(the_rest_of_a_partial_gain_is_awaited_but_never_overdue),
        cmocka_unit_test(uploads_in_progress_cannot_hide_small_yields_for_long),
        cmocka_unit_test(space_that_refills_the_reserves_is_not_missing),
        cmocka_unit_test(another_file_system_has_its_own_debt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
