/* The order in which a hard disk serves queued reads. A record has 350 blocks here. */
#include "node/drive/read_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define RECORD_BLOCKS 350
#define READS_MAX     1024

static struct read_queue queue;
static struct queued_read reads[READS_MAX];

static int set_up(void **state)
{
    (void)state;
    read_queue_init(&queue);
    return 0;
}

static void add(uint64_t record, bool is_for_player)
{
    assert_true(queue.added < READS_MAX);
    reads[queue.added] = (struct queued_read){ .from = record * RECORD_BLOCKS,
                                               .to = (record + 1) * RECORD_BLOCKS,
                                               .is_for_player = is_for_player };
    read_queue_add(&queue, &reads[queue.added]);
}

static uint64_t take(void)
{
    const struct queued_read *r = read_queue_take(&queue);

    assert_non_null(r);
    return r->from / RECORD_BLOCKS;
}

static void interleaved_bursts_are_served_one_by_one_in_order_of_place(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < 16; n++)
        for (uint64_t burst = 10; burst > 0; burst--)
            add(burst * 1000 + (n ^ 1), false);
    for (uint64_t burst = 10; burst > 0; burst--)
        for (uint64_t n = 0; n < 16; n++)
            assert_int_equal(take(), burst * 1000 + n);
    assert_null(read_queue_take(&queue));
}

static void a_player_interrupts_a_copy(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < 160; n++)
        add(1000 + n, false);
    assert_int_equal(take(), 1000);
    add(501, true);
    add(500, true);
    assert_int_equal(take(), 500);
    assert_int_equal(take(), 501);
    assert_int_equal(take(), 1001);
}

static void an_endless_run_does_not_keep_the_disk(void **state)
{
    (void)state;
    add(1000, false);
    add(5, false);
    for (uint64_t n = 0; n < READ_QUEUE_RUN_MAX; n++) {
        add(1001 + n, false);
        assert_int_equal(take(), 1000 + n);
    }
    assert_int_equal(take(), 5);
}

static void players_do_not_starve_a_copy(void **state)
{
    uint64_t n = 0;

    (void)state;
    add(5, false);
    do
        add(1000 + 10 * n++, true);
    while (take() != 5);
    assert_in_range(n, READ_QUEUE_OVERTAKE, READ_QUEUE_OVERTAKE + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(interleaved_bursts_are_served_one_by_one_in_order_of_place, set_up),
        cmocka_unit_test_setup(a_player_interrupts_a_copy, set_up),
        cmocka_unit_test_setup(an_endless_run_does_not_keep_the_disk, set_up),
        cmocka_unit_test_setup(players_do_not_starve_a_copy, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
