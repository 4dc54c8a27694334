/* heal_pace: repairs give way to users, and only to them. */
#include "meta/repair/heal_pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define BYTES 4000000
#define QUICK 20000000 /* ns */

static void nobody_is_waited_for_while_the_disks_are_free(void **state)
{
    struct heal_pace p = { 0 };

    (void)state;
    for (unsigned i = 0; i < 100; i++)
        assert_int_equal(heal_pace_pause(&p, BYTES, QUICK + (i % 7) * (QUICK / 10), 1), 0);
}

static void a_single_slow_chunk_is_no_user(void **state)
{
    struct heal_pace p = { 0 };

    (void)state;
    for (unsigned i = 0; i < 100; i++)
        assert_int_equal(heal_pace_pause(&p, BYTES, i % HEAL_PACE_LAST == 0 ? QUICK : 5 * QUICK, 1),
                         0);
}

/* Slow chunks until the next one is followed by a pause. */
static void be_busy(struct heal_pace *p)
{
    assert_int_equal(heal_pace_pause(p, BYTES, QUICK, 1), 0);
    for (unsigned i = 1; i < HEAL_PACE_LAST; i++)
        assert_int_equal(heal_pace_pause(p, BYTES, 3 * QUICK, 1), 0);
}

static void slow_chunks_are_followed_by_pauses(void **state)
{
    struct heal_pace p = { 0 };

    (void)state;
    be_busy(&p);
    assert_int_equal(heal_pace_pause(&p, BYTES, 3 * QUICK, 1), HEAL_PACE_FACTOR * 3 * QUICK);
    assert_int_equal(heal_pace_pause(&p, BYTES, HEAL_PACE_PAUSE_MAX, 1), HEAL_PACE_PAUSE_MAX);
    assert_int_equal(heal_pace_pause(&p, 2 * BYTES, 3 * QUICK, 1), 0); /* it is larger */
}

static void an_endangered_chunk_does_not_wait(void **state)
{
    struct heal_pace p = { 0 };

    (void)state;
    be_busy(&p);
    assert_int_equal(heal_pace_pause(&p, BYTES, 10 * QUICK, 0), 0);
}

static void disks_that_became_slower_are_not_taken_for_busy_for_ever(void **state)
{
    struct heal_pace p = { 0 };
    unsigned pauses = 0;

    (void)state;
    heal_pace_pause(&p, BYTES, QUICK, 1);
    for (unsigned i = 0; i < 200; i++)
        pauses += heal_pace_pause(&p, BYTES, 3 * QUICK, 1) > 0;
    assert_true(pauses > 10 && pauses < 100);
}

static void pauses_leave_time_for_the_deadline(void **state)
{
    const uint64_t total = 14400000; /* 20 TB, so 10 ms for each chunk */

    (void)state;
    assert_int_equal(heal_pace_limit(4 * VS_NS_PER_S, 150, VS_NS_PER_S, total), VS_NS_PER_S / 2);
    assert_int_equal(heal_pace_limit(4 * VS_NS_PER_S, 90, VS_NS_PER_S, total), 0);
    assert_int_equal(heal_pace_limit(4 * VS_NS_PER_S, 1, VS_NS_PER_S, 2100), HEAL_CHUNK_PAUSE_MAX);
    assert_int_equal(heal_pace_limit(QUICK, 1, QUICK, 0), QUICK);
    assert_true(heal_pace_has_time(2100) && !heal_pace_has_time(total));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nobody_is_waited_for_while_the_disks_are_free),
        cmocka_unit_test(pauses_leave_time_for_the_deadline),
        cmocka_unit_test(a_single_slow_chunk_is_no_user),
        cmocka_unit_test(slow_chunks_are_followed_by_pauses),
        cmocka_unit_test(an_endangered_chunk_does_not_wait),
        cmocka_unit_test(disks_that_became_slower_are_not_taken_for_busy_for_ever),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
