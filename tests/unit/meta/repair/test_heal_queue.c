/* heal_queue: the most endangered chunks come first, in runs that use different disks. */
#include "meta/repair/heal_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct heal_limits wide = { HEAL_RUNS_MAX, 16, UINT64_MAX };

/* Add chunks that write 100 bytes to node `to`, and read node `also` unless that is 0. */
static void add(struct heal_queue *q, unsigned count, uint8_t spare, uint32_t to, uint32_t also)
{
    for (unsigned i = 0; i < count; i++) {
        const struct heal_due due = { .id = vs_id_make(1, 1, q->count, VS_ID_CHUNK),
                                      .spare = spare,
                                      .bytes = 100,
                                      .source = also,
                                      .set = { { VS_RED_REPLICATE, 1, 0 }, { to } } };

        assert_int_equal(heal_queue_add(q, &due), 0);
    }
}

static void assert_run(const struct heal_run *run, uint32_t first, unsigned count)
{
    assert_int_equal(run->count, count);
    for (unsigned i = 0; i < count; i++)
        assert_int_equal(run->at[i], first + i);
}

static int setup(void **state)
{
    static struct heal_queue q;

    *state = &q;
    return 0;
}

static int teardown(void **state)
{
    heal_queue_close(*state);
    return 0;
}

static void each_disk_gets_one_run_of_consecutive_chunks(void **state)
{
    struct heal_queue *q = *state;
    struct heal_runs runs;

    add(q, 40, 1, 7, 0);
    add(q, 40, 1, 7, 0); /* another file for the same disk */
    add(q, 40, 1, 8, 0);
    add(q, 40, 1, 8, 7); /* It would disturb both runs. */
    add(q, 5, 1, 9, 10);
    heal_queue_pick(q, &wide, &runs);
    assert_int_equal(runs.count, 3);
    assert_run(&runs.run[0], 0, 16);
    assert_run(&runs.run[1], 80, 16);
    assert_run(&runs.run[2], 160, 5);
}

static void endangered_chunks_share_the_disks_with_no_others(void **state)
{
    struct heal_queue *q = *state;
    struct heal_runs runs;

    add(q, 10, 1, 7, 0);
    add(q, 2, 0, 8, 0);
    heal_queue_pick(q, &wide, &runs);
    assert_int_equal(runs.count, 1);
    assert_run(&runs.run[0], 10, 2);
    q->due[10].is_done = q->due[11].is_done = true;
    heal_queue_remove_done(q);
    heal_queue_pick(q, &wide, &runs);
    assert_run(&runs.run[0], 0, 10);
}

static void a_chunk_is_picked_once_and_the_bytes_are_limited(void **state)
{
    struct heal_queue *q = *state;
    struct heal_runs runs;

    add(q, 10, 1, 7, 0);
    q->due[1].id = q->due[0].id;
    heal_queue_pick(q, &(struct heal_limits){ 1, 16, 250 }, &runs);
    assert_int_equal(runs.run[0].count, 3);
    assert_int_equal(runs.run[0].at[1], 2);
}

#define QUEUE_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        QUEUE_TEST(each_disk_gets_one_run_of_consecutive_chunks),
        QUEUE_TEST(endangered_chunks_share_the_disks_with_no_others),
        QUEUE_TEST(a_chunk_is_picked_once_and_the_bytes_are_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
