/* heal_queue: the most urgent work comes first, also when there is too much of it. */
#include "meta/repair/heal_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct heal_due due(enum heal_kind kind, uint8_t spare, float gain, uint32_t number)
{
    return (struct heal_due){ .id = vs_id_make(1, 1, number, VS_ID_CHUNK),
                              .kind = (uint8_t)kind,
                              .spare = spare,
                              .move = { .gain = gain } };
}

static int setup(void **state)
{
    static struct heal_queue q;

    *state = &q;
    return heal_queue_init(&q);
}

static int teardown(void **state)
{
    heal_queue_close(*state);
    return 0;
}

static void repairs_come_first_and_moves_last(void **state)
{
    static const uint32_t order[] = { 5, 2, 4, 3, 1, 6 };
    const struct heal_due all[] = {
        due(HEAL_BALANCE, 2, 0.5F, 1), due(HEAL_REPAIR, 1, 0, 2), due(HEAL_BALANCE, 2, 0.75F, 3),
        due(HEAL_RECODE, 2, 0, 4),     due(HEAL_REPAIR, 0, 0, 5), due(HEAL_BALANCE, 0, 0.25F, 6)
    };
    struct heal_queue *q = *state;

    for (unsigned i = 0; i < 6; i++)
        heal_queue_add(q, &all[i]);
    heal_queue_sort(q);
    for (unsigned i = 0; i < 6; i++) {
        const struct vs_id id = vs_id_make(1, 1, order[i], VS_ID_CHUNK);

        assert_int_equal(heal_queue_waiting(q), 6 - i);
        assert_int_equal(vs_id_cmp(&heal_queue_next(q, true)->id, &id), 0);
    }
    assert_null(heal_queue_next(q, true));
}

static void recodes_that_must_wait_hold_up_nothing_else(void **state)
{
    const struct heal_due recode = due(HEAL_RECODE, 2, 0, 1), balance = due(HEAL_BALANCE, 2, 1, 2),
                          repair = due(HEAL_REPAIR, 2, 0, 3);
    struct heal_queue *q = *state;
    struct vs_buf ids = { 0 };

    heal_queue_add(q, &recode);
    heal_queue_add(q, &balance);
    heal_queue_add(q, &repair);
    assert_int_equal(heal_queue_next(q, false)->kind, HEAL_REPAIR);
    assert_int_equal(heal_queue_next(q, false)->kind, HEAL_BALANCE);
    assert_null(heal_queue_next(q, false));
    heal_queue_forget(q, HEAL_RECODE, &ids);
    assert_int_equal(ids.len, VS_ID_BYTES);
    assert_int_equal(heal_queue_waiting(q), 0);
    vs_buf_close(&ids);
}

static void a_full_queue_drops_what_is_least_urgent(void **state)
{
    struct heal_queue *q = *state;

    for (uint32_t i = 0; i < HEAL_QUEUE_MAX; i++) {
        const struct heal_due balance = due(HEAL_BALANCE, 2, 1, i);

        heal_queue_add(q, &balance);
    }
    assert_false(q->is_partial);
    for (uint32_t i = 0; i < HEAL_QUEUE_MAX; i++) {
        const struct heal_due repair = due(HEAL_REPAIR, 1, 0, i);

        heal_queue_add(q, &repair);
    }
    assert_true(q->is_partial);
    assert_int_equal(q->waiting[HEAL_BALANCE], 0);
    assert_in_range(q->waiting[HEAL_REPAIR], HEAL_QUEUE_MAX / 2, HEAL_QUEUE_MAX);
    heal_queue_clear(q);
    assert_int_equal(heal_queue_waiting(q), 0);
    assert_false(q->is_partial);
}

#define QUEUE_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        QUEUE_TEST(repairs_come_first_and_moves_last),
        QUEUE_TEST(recodes_that_must_wait_hold_up_nothing_else),
        QUEUE_TEST(a_full_queue_drops_what_is_least_urgent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
