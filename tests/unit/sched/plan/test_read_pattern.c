/* What a reader is taken for, by the offsets and times that real ones were seen to use. */
#include "common/base/rand.h"
#include "sched/plan/read_pattern.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define KIB 1024u
#define MIB (1024u * KIB)

/* Read [from, from + bytes) in pieces, at this pace. Returns when it ended. */
static int64_t read_run(struct read_pattern *p, uint64_t from, uint64_t bytes, uint32_t piece,
                        uint64_t bps, int64_t now_ns)
{
    for (uint64_t at = 0; at < bytes; at += piece) {
        now_ns += (int64_t)((double)piece * VS_NS_PER_S / (double)bps);
        read_pattern_note(p, from + at, piece, now_ns);
    }
    return now_ns;
}

static void the_first_read_gets_what_it_asks_for(void **state)
{
    struct read_pattern p = { 0 };

    (void)state;
    assert_int_equal(read_pattern_kind(&p), READ_RANDOM);
    read_pattern_note(&p, 0, 128 * KIB, 1);
    assert_int_equal(read_pattern_kind(&p), READ_RANDOM);
    assert_int_equal(read_pattern_fetch_bytes(&p), 0);
}

static void jumps_are_random(void **state)
{
    struct read_pattern p = { 0 };
    struct vs_rand r;

    (void)state;
    vs_rand_init(&r, 1);
    for (unsigned n = 0; n < 1000; n++) {
        read_pattern_note(&p, vs_rand_below(&r, 1000) * 16 * MIB, 128 * KIB, n + 1);
        assert_int_equal(read_pattern_kind(&p), p.reads > 1 ? READ_SCAN : READ_RANDOM);
    }
}

/* VLC looks for packets in a transport stream by thousands of reads of 512 bytes. */
static void tiny_reads_near_each_other_are_random(void **state)
{
    struct read_pattern p = { 0 };
    struct vs_rand r;

    (void)state;
    vs_rand_init(&r, 2);
    read_pattern_note(&p, 0, 512, 1);
    read_pattern_note(&p, 3 * MIB, 512, 2);
    for (unsigned n = 0; n < 2000; n++) {
        read_pattern_note(&p, vs_rand_below(&r, 3 * MIB), 512, n + 3);
        assert_int_equal(read_pattern_kind(&p), READ_RANDOM);
    }
}

static void a_probe_that_reads_head_and_tail_is_a_scan(void **state)
{
    struct read_pattern p = { 0 };
    int64_t now = read_run(&p, 0, MIB, 128 * KIB, 500 * MIB, 0);

    (void)state;
    assert_int_equal(read_pattern_kind(&p), READ_SCAN);
    assert_int_equal(read_pattern_fetch_bytes(&p), READ_SCAN_STEP_BYTES);
    read_run(&p, 900 * MIB, 256 * KIB, 128 * KIB, 500 * MIB, now);
    assert_int_equal(read_pattern_kind(&p), READ_SCAN);
}

/* ffprobe reads 5 MB of most films, and the kernel up to 1 MiB more. */
static void what_opening_a_film_takes_is_a_scan(void **state)
{
    struct read_pattern p = { .probe_end = 6 * MIB };
    int64_t now = read_run(&p, 0, 7 * MIB, 128 * KIB, 500 * MIB, 0);

    (void)state;
    assert_int_equal(read_pattern_kind(&p), READ_SCAN);
    read_run(&p, 7 * MIB, MIB, 128 * KIB, 500 * MIB, now);
    assert_int_equal(read_pattern_kind(&p), READ_COPY);
}

static void a_starting_player_goes_on_but_a_probe_and_random_reads_do_not(void **state)
{
    struct read_pattern probe = { 0 }, large = { 0 }, copy = { 0 };

    (void)state;
    read_run(&probe, 0, MIB, 128 * KIB, 500 * MIB, 0);
    assert_false(read_pattern_goes_on(&probe, true));
    read_run(&large, 100 * MIB, MIB, MIB, 500 * MIB, 0);
    assert_true(read_pattern_goes_on(&large, true));
    assert_false(read_pattern_goes_on(&large, false));
    read_run(&copy, 0, 100 * MIB, 128 * KIB, 500 * MIB, 0);
    assert_true(read_pattern_goes_on(&copy, false));
}

static void full_speed_in_order_is_a_copy(void **state)
{
    struct read_pattern p = { 0 };

    (void)state;
    read_run(&p, 0, 4000ull * MIB, 128 * KIB, 500 * MIB, 0);
    assert_int_equal(read_pattern_kind(&p), READ_COPY);
    assert_int_equal(read_pattern_fetch_bytes(&p), UINT32_MAX);
}

/* The kernel has several requests in flight, and they overtake each other. */
static void slightly_out_of_order_is_in_order(void **state)
{
    struct read_pattern p = { 0 };

    (void)state;
    for (uint64_t n = 0; n < 64; n++)
        read_pattern_note(&p, (n ^ 3) * MIB, MIB, (int64_t)n + 1);
    assert_int_equal(read_pattern_kind(&p), READ_COPY);
    assert_int_equal(p.next, 64 * MIB);
}

/* mpv: 155 MB in the first second, then 1.3 to 2 MB/s. */
static void a_player_that_fills_its_buffer_first_is_playback_soon_after(void **state)
{
    struct read_pattern p = { 0 };
    int64_t now = read_run(&p, 0, 155 * MIB, 128 * KIB, 155 * MIB, 0), until;

    (void)state;
    assert_int_equal(read_pattern_kind(&p), READ_COPY);
    until = read_run(&p, 155 * MIB, 8 * MIB, 128 * KIB, 2 * MIB, now);
    assert_true(until - now <= 4 * VS_NS_PER_S);
    assert_int_equal(read_pattern_kind(&p), READ_PLAYBACK);
}

/* VLC: pieces of 10 KiB at the pace of the film. */
static void small_pieces_at_the_pace_of_a_film_are_playback(void **state)
{
    struct read_pattern p = { 0 };

    (void)state;
    read_run(&p, 0, 4 * MIB, 10 * KIB, MIB, 0);
    assert_int_equal(read_pattern_kind(&p), READ_PLAYBACK);
    assert_in_range(p.pace_bps, MIB * 9 / 10, MIB * 11 / 10);
}

static void a_known_bit_rate_tells_a_slow_copy_from_playback(void **state)
{
    struct read_pattern p = { 0 };

    (void)state;
    read_run(&p, 0, 60 * MIB, 128 * KIB, 10 * MIB, 0);
    assert_int_equal(read_pattern_kind(&p), READ_PLAYBACK);
    p.film_bps = MIB;
    assert_int_equal(read_pattern_kind(&p), READ_COPY);
    p.film_bps = 5 * MIB;
    assert_int_equal(read_pattern_kind(&p), READ_PLAYBACK);
}

static void a_player_goes_on_playing_after_a_seek(void **state)
{
    struct read_pattern p = { 0 };
    int64_t now = read_run(&p, 0, 10 * MIB, 128 * KIB, MIB, 0);

    (void)state;
    read_pattern_note(&p, 500 * MIB, 128 * KIB, ++now);
    assert_int_equal(read_pattern_kind(&p), READ_RANDOM);
    read_run(&p, 500 * MIB + 128 * KIB, READ_SCAN_BYTES, 128 * KIB, 100 * MIB, now);
    assert_int_equal(read_pattern_kind(&p), READ_PLAYBACK);
}

static void a_pause_changes_nothing(void **state)
{
    struct read_pattern p = { 0 };
    int64_t now = read_run(&p, 0, 10 * MIB, 128 * KIB, MIB, 0);
    uint64_t pace = p.pace_bps;

    (void)state;
    now = read_run(&p, 10 * MIB, MIB, 128 * KIB, MIB, now + 3600 * VS_NS_PER_S);
    assert_int_equal(p.pace_bps, pace);
    read_run(&p, 11 * MIB, 4 * MIB, 128 * KIB, 2 * MIB, now);
    assert_in_range(p.pace_bps, pace * 3 / 2, pace * 5 / 2);
}

static void a_long_copy_that_waits_is_far_unless_its_line_is_slow(void **state)
{
    struct read_pattern near = { 0 }, far = { 0 };

    (void)state;
    read_pattern_waited(&near, READ_FAR_NS - 1);
    read_pattern_waited(&far, READ_FAR_NS);
    for (uint64_t at = 0; at < READ_FAR_BYTES; at += READ_AHEAD_BYTES) {
        assert_false(read_pattern_is_far(&far));
        read_pattern_note(&near, at, READ_AHEAD_BYTES, 1);
        read_pattern_note(&far, at, READ_AHEAD_BYTES, 1);
    }
    assert_false(read_pattern_is_far(&near));
    assert_true(read_pattern_is_far(&far));
    read_pattern_waited(&far, READ_SLOW_NS);
    read_pattern_waited(&far, READ_FAR_NS);
    assert_false(read_pattern_is_far(&far));
}

static void two_large_reads_that_are_near_by_chance_are_no_copy(void **state)
{
    struct read_pattern p = { 0 };

    (void)state;
    read_pattern_note(&p, 50 * MIB, MIB, 1);
    read_pattern_note(&p, 52 * MIB, MIB, 2);
    assert_int_equal(read_pattern_kind(&p), READ_SCAN);
    assert_int_equal(read_pattern_fetch_bytes(&p), 0);
    read_run(&p, 53 * MIB, 3 * MIB, MIB, 500 * MIB, 2);
    assert_int_equal(read_pattern_kind(&p), READ_COPY);
}

static void a_copy_in_a_crowd_fetches_at_most_a_step(void **state)
{
    struct read_pattern p = { .is_crowded = true };
    int64_t now = read_run(&p, 0, 8 * MIB, MIB, 500 * MIB, 0);

    (void)state;
    assert_int_equal(read_pattern_fetch_bytes(&p), 0);
    read_run(&p, 8 * MIB, MIB, 128 * KIB, 500 * MIB, now);
    assert_int_equal(read_pattern_fetch_bytes(&p), READ_SCAN_STEP_BYTES);
}

/* Read 4 MiB/s, and wait for each read all the time until the next one. */
static int64_t read_held_up(struct read_pattern *p, int64_t now_ns)
{
    for (unsigned n = 0; n < 40; n++) {
        now_ns = read_run(p, p->next, MIB, MIB, 4 * MIB, now_ns);
        read_pattern_waited(p, VS_NS_PER_S / 4);
    }
    return now_ns;
}

static void waiting_in_a_crowd_does_not_make_a_player(void **state)
{
    struct read_pattern p = { .is_crowded = true },
                        video = { .is_crowded = true, .film_bps = 4 * MIB };
    int64_t now = read_held_up(&p, 0);

    (void)state;
    assert_int_equal(read_pattern_kind(&p), READ_COPY);
    now = read_run(&p, p.next, 20 * MIB, MIB, 4 * MIB, now);
    assert_int_equal(read_pattern_kind(&p), READ_PLAYBACK);
    read_held_up(&p, now);
    assert_int_equal(read_pattern_kind(&p), READ_PLAYBACK);
    read_held_up(&video, 0);
    assert_int_equal(read_pattern_kind(&video), READ_PLAYBACK);
}

/* Read 1 MiB of a video of 1 MiB/s, and return the deadline in whole seconds. */
static int64_t deadline_s(struct read_pattern *p, uint64_t at_mib, int64_t now_s)
{
    read_pattern_note(p, at_mib << 20, MIB, now_s * VS_NS_PER_S);
    return read_pattern_take_deadline(p, UINT64_C(1) << 20) / VS_NS_PER_S;
}

static void a_read_is_due_when_playback_would_reach_it(void **state)
{
    struct read_pattern p = { 0 };

    (void)state;
    assert_int_equal(deadline_s(&p, 0, 100), 0); /* a new stream may wait */
    assert_int_equal(deadline_s(&p, 1, 100), 101);
    assert_int_equal(deadline_s(&p, 2, 101), 102);
    assert_int_equal(deadline_s(&p, 3, 200), 200); /* after a pause or a stall */
    assert_int_equal(deadline_s(&p, 4, 200), 201);
    assert_int_equal(deadline_s(&p, 500, 200), 200); /* after a jump */
    for (uint64_t at = 501; at < 600; at++)          /* a copy */
        assert_in_range(deadline_s(&p, at, 200), 201, 200 + READ_LEAD_NS_MAX / VS_NS_PER_S);
    assert_int_equal(read_pattern_take_deadline(&p, 0), 0); /* not a video */
}

static void only_the_first_step_of_opening_has_no_deadline(void **state)
{
    struct read_pattern index_next = { 0 }, has_waited = { 0 };

    (void)state;
    read_pattern_note(&index_next, 0, MIB / 4, VS_NS_PER_S);
    assert_int_equal(read_pattern_take_deadline(&index_next, 0), 0); /* no bit rate yet */
    has_waited = index_next;
    assert_int_equal(deadline_s(&index_next, 500, 100), 100);

    read_pattern_note(&has_waited, MIB / 4, MIB / 4, VS_NS_PER_S); /* the kernel's readahead */
    assert_int_equal(read_pattern_take_deadline(&has_waited, MIB), 0);
    read_pattern_waited(&has_waited, VS_NS_PER_S);
    read_pattern_note(&has_waited, MIB / 2, MIB / 4, 2 * VS_NS_PER_S);
    assert_int_equal(read_pattern_take_deadline(&has_waited, MIB), 2 * VS_NS_PER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_read_gets_what_it_asks_for),
        cmocka_unit_test(jumps_are_random),
        cmocka_unit_test(tiny_reads_near_each_other_are_random),
        cmocka_unit_test(a_probe_that_reads_head_and_tail_is_a_scan),
        cmocka_unit_test(what_opening_a_film_takes_is_a_scan),
        cmocka_unit_test(a_starting_player_goes_on_but_a_probe_and_random_reads_do_not),
        cmocka_unit_test(full_speed_in_order_is_a_copy),
        cmocka_unit_test(slightly_out_of_order_is_in_order),
        cmocka_unit_test(a_player_that_fills_its_buffer_first_is_playback_soon_after),
        cmocka_unit_test(small_pieces_at_the_pace_of_a_film_are_playback),
        cmocka_unit_test(a_known_bit_rate_tells_a_slow_copy_from_playback),
        cmocka_unit_test(a_player_goes_on_playing_after_a_seek),
        cmocka_unit_test(a_pause_changes_nothing),
        cmocka_unit_test(a_long_copy_that_waits_is_far_unless_its_line_is_slow),
        cmocka_unit_test(two_large_reads_that_are_near_by_chance_are_no_copy),
        cmocka_unit_test(a_copy_in_a_crowd_fetches_at_most_a_step),
        cmocka_unit_test(waiting_in_a_crowd_does_not_make_a_player),
        cmocka_unit_test(a_read_is_due_when_playback_would_reach_it),
        cmocka_unit_test(only_the_first_step_of_opening_has_no_deadline),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
