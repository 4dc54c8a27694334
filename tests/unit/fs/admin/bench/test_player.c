/* A player by a virtual clock: 1,000 bytes of video per second. */
#include "common/base/clock.h"
#include "fs/admin/bench/player.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define S(seconds) ((int64_t)((seconds)*1e9))

static struct player p;

/* One that has had 5 s of video since the 10th second. */
static int setup(void **state)
{
    (void)state;
    player_open(&p, 1000, S(9));
    player_receive(&p, 5000, S(10));
    return 0;
}

static void the_picture_starts_with_two_seconds_of_video(void **state)
{
    (void)state;
    player_open(&p, 1000, S(1));
    player_receive(&p, 1999, S(1.5));
    assert_int_equal(p.start_ns, -1);
    assert_int_equal(player_next_read_ns(&p, 100), S(1.5)); /* at once */
    player_receive(&p, 1, S(3));
    assert_int_equal(p.start_ns, S(2));
    assert_int_equal(p.rebuffers, 0);
}

static void a_full_buffer_is_read_into_when_there_is_room(void **state)
{
    (void)state;
    assert_int_equal(player_next_read_ns(&p, 500), S(10.5));
    player_receive(&p, 500, S(10.5));
    assert_int_equal(player_next_read_ns(&p, 500), S(11));
    player_receive(&p, 500, S(12)); /* late: 4 s are left */
    assert_int_equal(player_next_read_ns(&p, 500), S(12));
}

static void an_empty_buffer_stops_the_picture_until_there_is_enough(void **state)
{
    (void)state;
    player_receive(&p, 1000, S(18)); /* it was empty at 15 */
    assert_int_equal(p.rebuffers, 1);
    assert_int_equal(p.rebuffer_ns, S(3));
    player_receive(&p, 1000, S(19)); /* enough again */
    assert_int_equal(p.rebuffer_ns, S(4));
    player_receive(&p, 1000, S(20.5));
    assert_int_equal(p.rebuffers, 1);
    assert_int_equal(p.rebuffer_ns, S(4));
    player_close(&p, S(25)); /* empty at 22 */
    assert_int_equal(p.rebuffers, 2);
    assert_int_equal(p.rebuffer_ns, S(7));
    assert_int_equal(p.start_ns, S(1));
}

static void a_late_read_that_the_buffer_covers_costs_nothing(void **state)
{
    (void)state;
    player_receive(&p, 1000, S(14.9));
    assert_int_equal(p.rebuffers, 0);
    assert_int_equal(p.rebuffer_ns, 0);
}

static void the_mean_buffer_counts_each_moment(void **state)
{
    (void)state;
    player_close(&p, S(12)); /* from 5 s to 3 s */
    assert_int_equal(player_mean_buffer_s(&p) * 1000 + 0.5, 4000);
    setup(NULL);
    player_close(&p, S(20)); /* 5 s with 2.5 s in the mean, 5 s with none */
    assert_int_equal(player_mean_buffer_s(&p) * 1000 + 0.5, 1250);
    player_open(&p, 1000, 0);
    player_close(&p, S(1));
    assert_true(player_mean_buffer_s(&p) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_picture_starts_with_two_seconds_of_video),
        cmocka_unit_test_setup(a_full_buffer_is_read_into_when_there_is_room, setup),
        cmocka_unit_test_setup(an_empty_buffer_stops_the_picture_until_there_is_enough, setup),
        cmocka_unit_test_setup(a_late_read_that_the_buffer_covers_costs_nothing, setup),
        cmocka_unit_test_setup(the_mean_buffer_counts_each_moment, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
