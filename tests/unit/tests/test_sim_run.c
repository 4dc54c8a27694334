/* Some thousand schedules of every simulated system, as part of every test run; many more:
 * make sim N=1000000. */
#include "tests/sim/sim_read.h"
#include "tests/sim/sim_reg.h"
#include "tests/sim/sim_system.h"
#include "tests/support/seeds.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SEEDS 4000

static struct sim_sum run(uint64_t seed, uint64_t count, const struct sim_system *only)
{
    struct sim_run what = { .seed = seed, .count = count, .only = only, .tell = 3 };
    struct sim_sum sum;

    assert_int_equal(sim_run(&what, false, stderr, &sum), 0);
    assert_int_equal(sum.schedules, count);
    return sum;
}

static void no_schedule_breaks_an_invariant(void **state)
{
    (void)state;
    for (unsigned i = 0; i < sim_systems_count; i++) {
        const uint64_t seeds = i < SIM_SYSTEMS_IN_TURN ? SEED_COUNT(SEEDS) : SEED_COUNT(SEEDS) / 4;
        struct sim_sum sum = run(SEED_FIRST, seeds, sim_systems[i]);

        assert_int_equal(sum.violations, 0);
        assert_int_equal(sum.outliers, 0);
        assert_true(sum.events > 100 * sum.schedules || i >= SIM_SYSTEMS_IN_TURN);
    }
}

/* A healthy disk is late several times in a row, and is suspected until it is probed. */
static void reads_around_a_silent_store_are_outside_the_allowance(void **state)
{
    (void)state;
    assert_int_equal(run(26626, 1, &sim_read_system).violations, 0);
    assert_int_equal(run(766422, 1, &sim_read_system).violations, 0);
}

static void a_read_waits_longer_for_stores_that_usually_take_seconds(void **state)
{
    (void)state;
    assert_int_equal(run(50015362, 1, &sim_read_system).violations, 0);
}

static void one_slow_probe_does_not_keep_a_store_unused(void **state)
{
    struct sim_sum sum = run(732146, 1, &sim_read_system);

    (void)state;
    assert_int_equal(sum.outliers + sum.violations, 0);
    assert_int_equal(run(50042154, 1, &sim_read_system).violations, 0);
}

/* A create falls back to phase 1, finds a later value that is never chosen, and starts again in
 * round 0 of the next epoch. */
static void a_create_forgets_what_it_found_in_an_earlier_epoch(void **state)
{
    (void)state;
    assert_int_equal(run(80761724, 1, &sim_reg_system).violations, 0);
}

static void the_same_seeds_have_the_same_trace(void **state)
{
    struct sim_sum a = run(7, 300, NULL), b = run(7, 300, NULL), other = run(8, 300, NULL);

    (void)state;
    assert_true(a.hash == b.hash);
    assert_true(a.hash != other.hash);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_schedule_breaks_an_invariant),
        cmocka_unit_test(reads_around_a_silent_store_are_outside_the_allowance),
        cmocka_unit_test(a_read_waits_longer_for_stores_that_usually_take_seconds),
        cmocka_unit_test(one_slow_probe_does_not_keep_a_store_unused),
        cmocka_unit_test(a_create_forgets_what_it_found_in_an_earlier_epoch),
        cmocka_unit_test(the_same_seeds_have_the_same_trace),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
