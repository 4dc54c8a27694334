/* Which fragments are read: the cheapest that suffice, others in time when a node is late, and
 * never many more than needed. */
#include "common/base/clock.h"
#include "common/base/rand.h"
#include "sched/plan/fetch_plan.h"
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MS    VS_NS_PER_MS
#define S     VS_NS_PER_S
#define NOW   (1000 * S)
#define BYTES 1400000u
#define USUAL (20 * MS)

/* 3+2 on equal nodes, of which the data fragments in `wanted` are needed. */
static struct fetch_plan_input coded(uint32_t wanted)
{
    struct fetch_plan_input in = {
        .k = 3, .count = 5, .bytes = BYTES, .extra_bytes = FETCH_EXTRA_BYTES
    };

    for (unsigned i = 0; i < 5; i++)
        in.part[i] = (struct fetch_plan_part){ .is_wanted = (wanted >> i & 1) != 0,
                                               .retry_ns = INT64_MAX,
                                               .node = { .score = 100,
                                                         .bytes_per_s = 1e8,
                                                         .usual_ns = USUAL,
                                                         .silent_at_ns = INT64_MAX } };
    return in;
}

static struct fetch_plan_input copies(void)
{
    struct fetch_plan_input in = coded(0);

    in.k = 1;
    in.count = 3;
    return in;
}

static struct fetch_plan plan_at(const struct fetch_plan_input *in, int64_t now_ns)
{
    struct fetch_plan p;

    fetch_plan(in, now_ns, &p);
    return p;
}

/* All of `set` are being read since NOW. */
static void reading(struct fetch_plan_input *in, uint32_t set)
{
    for (unsigned i = 0; i < in->count; i++)
        if ((set >> i & 1) != 0) {
            in->part[i].state = FETCH_READING;
            in->part[i].asked_ns = NOW;
        }
}

static void wanted_fragments_of_equal_nodes_are_read_and_no_others(void **state)
{
    (void)state;
    for (uint32_t wanted = 1; wanted < 8; wanted++) {
        struct fetch_plan_input in = coded(wanted);
        struct fetch_plan p = plan_at(&in, NOW);

        assert_int_equal(p.ask, wanted);
        assert_int_equal(p.extra_bytes, 0);
        assert_false(p.is_complete || p.is_lost || p.is_hedge);
        assert_int_equal(p.decide_at_ns, NOW + USUAL);
        in.part[0].node.score = 60; /* measured scores differ a little */
        in.part[4].node.score = 140;
        assert_int_equal(plan_at(&in, NOW).ask, wanted);
    }
}

static void parity_takes_the_place_of_a_suspected_slow_or_unreachable_node(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 3; how++) {
        struct fetch_plan_input in = coded(7);
        struct fetch_plan p;

        if (how == 0)
            in.part[1].node.breaker = NODE_OPEN;
        else if (how == 1)
            in.part[1].node.score = 20;
        else
            in.part[1].is_down = true;
        p = plan_at(&in, NOW);
        assert_int_equal(p.ask, 1 | 4 | 8);
        assert_int_equal(p.extra_bytes, 0); /* as many bytes as without */
        assert_int_equal(p.slow, how == 1 ? 2 : 0);
    }
}

/* A range in one fragment costs three times as much from the others: only for a node that is so
 * much slower, and when it matters. */
static void a_small_range_is_rebuilt_only_if_that_is_worth_three_reads(void **state)
{
    struct fetch_plan_input in = coded(2);

    (void)state;
    in.part[1].node.score = 20;
    assert_int_equal(plan_at(&in, NOW).ask, 2);
    in.part[1].node.score = 5;
    assert_int_equal(plan_at(&in, NOW).ask, 1 | 4 | 8);
    assert_int_equal(plan_at(&in, NOW).extra_bytes, 2 * BYTES);
    in.extra_bytes = BYTES;
    assert_int_equal(plan_at(&in, NOW).ask, 2);
    in.extra_bytes = FETCH_EXTRA_BYTES;
    in.deadline_ns = NOW + 20 * S;
    assert_int_equal(plan_at(&in, NOW).ask, 2);
    in.extra_bytes = 0;
    in.part[1].node.breaker = NODE_HALF_OPEN; /* suspected: whatever it costs */
    assert_int_equal(plan_at(&in, NOW).ask, 1 | 4 | 8);
}

static void another_fragment_is_asked_for_when_a_read_is_late(void **state)
{
    struct fetch_plan_input in = coded(7);
    struct fetch_plan p;

    (void)state;
    reading(&in, 7);
    in.part[0].state = in.part[2].state = FETCH_READ;
    p = plan_at(&in, NOW + USUAL - 1);
    assert_int_equal(p.ask, 0);
    assert_int_equal(p.decide_at_ns, NOW + USUAL);
    p = plan_at(&in, NOW + USUAL);
    assert_int_equal(p.ask, 8);
    assert_int_equal(p.cancel, 0); /* it may still win */
    assert_true(p.is_hedge);
    assert_int_equal(p.extra_bytes, BYTES);
    reading(&in, 8);
    in.part[3].asked_ns = NOW + USUAL;
    assert_int_equal(plan_at(&in, NOW + 2 * USUAL - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 2 * USUAL).ask, 16); /* the other one is late, too */
}

static void no_read_is_late_before_10_ms_and_each_is_after_250_ms(void **state)
{
    struct fetch_plan_input in = coded(1);

    (void)state;
    reading(&in, 1);
    in.part[0].node.usual_ns = 1;
    assert_int_equal(plan_at(&in, NOW + 10 * MS - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 10 * MS).ask, 2 | 4 | 8);
    in.part[0].node.usual_ns = 5 * S;
    assert_int_equal(plan_at(&in, NOW + 250 * MS - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 250 * MS).ask, 2 | 4 | 8);
}

static void the_first_k_win_and_the_rest_is_cancelled(void **state)
{
    struct fetch_plan_input in = coded(7);
    struct fetch_plan p;

    (void)state;
    reading(&in, 15);
    in.part[0].state = in.part[2].state = in.part[3].state = FETCH_READ;
    p = plan_at(&in, NOW + USUAL);
    assert_true(p.is_complete);
    assert_int_equal(p.cancel, 2);
    in = coded(1);
    reading(&in, 15);
    in.part[0].state = FETCH_READ; /* what was wanted came after all */
    p = plan_at(&in, NOW + USUAL);
    assert_true(p.is_complete);
    assert_int_equal(p.cancel, 2 | 4 | 8);
}

static void nothing_is_hedged_while_playback_has_enough(void **state)
{
    struct fetch_plan_input in = coded(7);
    int64_t hurry_ns = NOW + 10 * S - FETCH_RESERVE_NS;

    (void)state;
    in.deadline_ns = NOW + 10 * S;
    reading(&in, 7);
    assert_int_equal(plan_at(&in, NOW + S).ask, 0);
    assert_int_equal(plan_at(&in, NOW + S).decide_at_ns, hurry_ns);
    assert_int_equal(plan_at(&in, hurry_ns).ask, 8 | 16);
}

static void without_allowance_only_a_silent_node_or_a_very_late_read_is_replaced(void **state)
{
    struct fetch_plan_input in = coded(7);

    (void)state;
    in.extra_bytes = BYTES - 1;
    reading(&in, 7);
    in.part[0].state = in.part[1].state = FETCH_READ;
    assert_int_equal(plan_at(&in, NOW + 2 * USUAL).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 2 * USUAL).decide_at_ns, NOW + FETCH_PATIENCE_NS);
    assert_int_equal(plan_at(&in, NOW + FETCH_PATIENCE_NS).ask, 8);
    in.part[2].node.silent_at_ns = NOW + 3 * USUAL;
    assert_int_equal(plan_at(&in, NOW + 3 * USUAL - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 3 * USUAL).ask, 8);
    in.part[2].node.silent_at_ns = INT64_MAX;
    in.part[2].node.breaker = NODE_OPEN;
    assert_int_equal(plan_at(&in, NOW + FETCH_HEDGE_NS_MIN).ask, 8);
    in.deadline_ns = NOW + 20 * S; /* nobody is in a hurry: but why wait for a dead node */
    assert_int_equal(plan_at(&in, NOW + FETCH_HEDGE_NS_MIN).ask, 8);
}

static void a_repair_reads_no_more_than_it_needs_until_a_node_was_silent_for_2_s(void **state)
{
    struct fetch_plan_input in = coded(7);

    (void)state;
    in.deadline_ns = FETCH_NO_DEADLINE;
    reading(&in, 7);
    in.part[0].state = in.part[1].state = FETCH_READ;
    in.part[2].node.silent_at_ns = NOW + 3 * USUAL;
    in.part[2].node.breaker = NODE_OPEN; /* its disk is busy */
    assert_int_equal(plan_at(&in, NOW + 2 * S - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW).decide_at_ns, NOW + 2 * S);
    assert_int_equal(plan_at(&in, NOW + 2 * S).ask, 8);
}

static void a_read_that_playback_waits_for_needs_no_allowance(void **state)
{
    struct fetch_plan_input in = coded(7);

    (void)state;
    in.extra_bytes = 0;
    reading(&in, 7);
    in.part[0].state = in.part[1].state = FETCH_READ;
    in.part[2].node.usual_ns = 600 * MS;
    assert_int_equal(plan_at(&in, NOW + FETCH_PATIENCE_NS - 1).ask, 0);
    in.deadline_ns = NOW;
    assert_int_equal(plan_at(&in, NOW + FETCH_HEDGE_NS_MAX - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + FETCH_HEDGE_NS_MAX).ask, 8);
    in.deadline_ns = NOW + S;
    assert_int_equal(plan_at(&in, NOW + S - FETCH_HEDGE_NS_MAX - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + S - FETCH_HEDGE_NS_MAX).ask, 8);
}

static void when_all_nodes_are_busy_none_is_asked_in_the_place_of_another(void **state)
{
    struct fetch_plan_input in = coded(7);

    (void)state;
    in.extra_bytes = 0;
    reading(&in, 7);
    for (unsigned i = 0; i < in.count; i++)
        in.part[i].node.usual_ns = 3 * S;
    assert_int_equal(plan_at(&in, NOW + 6 * S - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 6 * S).ask, 8 | 16);
    in.deadline_ns = NOW;
    assert_int_equal(plan_at(&in, NOW + 6 * S - 1).ask, 0);
    for (unsigned i = 0; i < in.count; i++)
        in.part[i].node.breaker = NODE_OPEN;
    assert_int_equal(plan_at(&in, NOW + 3 * S - 1).ask, 0);
    assert_int_equal(plan_at(&in, NOW + 3 * S).ask, 8 | 16);
    /* Three that are fast could be asked, so the others are late. */
    for (unsigned i = 2; i < in.count; i++)
        in.part[i].node =
            (struct node_view){ .score = 100, .usual_ns = USUAL, .silent_at_ns = INT64_MAX };
    assert_int_equal(plan_at(&in, NOW + FETCH_HEDGE_NS_MIN).ask, 8 | 16);
}

static void avoided_nodes_are_asked_when_the_others_are_too_few(void **state)
{
    struct fetch_plan_input in = coded(7);

    (void)state;
    in.part[0].node.breaker = in.part[1].node.breaker = in.part[2].node.breaker = NODE_OPEN;
    assert_int_equal(plan_at(&in, NOW).ask, 1 | 8 | 16);
    in.part[0].is_down = true;
    assert_int_equal(plan_at(&in, NOW).ask, 2 | 8 | 16);
    in.part[1].state = in.part[2].state = FETCH_FAILED;
    assert_int_equal(plan_at(&in, NOW).ask, 1 | 8 | 16);
}

static void a_range_is_lost_only_when_too_few_fragments_can_still_come(void **state)
{
    struct fetch_plan_input in = coded(1);
    struct fetch_plan p;

    (void)state;
    reading(&in, 30);
    in.part[0].state = in.part[1].state = FETCH_FAILED;
    assert_false(plan_at(&in, NOW + 20 * S).is_lost);
    in.part[2].state = FETCH_FAILED;
    p = plan_at(&in, NOW);
    assert_true(p.is_lost);
    assert_int_equal(p.cancel, 8 | 16);
}

static void a_read_without_any_answer_has_failed_after_30_s(void **state)
{
    struct fetch_plan_input in = copies();
    struct fetch_plan p;

    (void)state;
    reading(&in, 7);
    in.part[2].asked_ns = NOW + S;
    p = plan_at(&in, NOW + FETCH_GIVE_UP_NS - 1);
    assert_int_equal(p.cancel, 0);
    assert_int_equal(p.decide_at_ns, NOW + FETCH_GIVE_UP_NS);
    p = plan_at(&in, NOW + FETCH_GIVE_UP_NS);
    assert_int_equal(p.cancel, 3);
    assert_false(p.is_lost);
    assert_true(plan_at(&in, NOW + S + FETCH_GIVE_UP_NS).is_lost);
    in.part[2].is_bucket = true;
    assert_false(plan_at(&in, NOW + 10 * FETCH_GIVE_UP_NS).is_lost);
}

static void of_copies_one_is_read_and_the_next_when_that_is_late(void **state)
{
    struct fetch_plan_input in = copies();

    (void)state;
    assert_int_equal(plan_at(&in, NOW).ask, 1);
    in.part[2].node.score = 1000;
    assert_int_equal(plan_at(&in, NOW).ask, 4);
    in = copies();
    reading(&in, 1);
    assert_int_equal(plan_at(&in, NOW + USUAL).ask, 2);
    reading(&in, 2);
    in.part[1].state = FETCH_READ;
    assert_true(plan_at(&in, NOW + USUAL).is_complete);
    assert_int_equal(plan_at(&in, NOW + USUAL).cancel, 1);
}

/* ---- many reads ---- */

/* Chunks are placed in turn on six equal nodes, whose measured scores differ by up to a third. The
 * standard deviation of their loads, in parts of the mean. */
static double spread(struct fetch_plan_input (*chunk)(void))
{
    double load[6] = { 0 }, mean = 0, variance = 0;
    struct vs_rand rand;

    vs_rand_init(&rand, 3);
    for (unsigned c = 0; c < 6000; c++) {
        struct fetch_plan_input in = chunk();
        uint32_t ask;

        for (unsigned i = 0; i < in.count; i++)
            in.part[i].node.score = 75 + (double)vs_rand_below(&rand, 50);
        ask = plan_at(&in, NOW).ask;
        for (unsigned i = 0; i < in.count; i++)
            load[(c + i) % 6] += ask >> i & 1;
    }
    for (unsigned n = 0; n < 6; n++)
        mean += load[n] / 6;
    for (unsigned n = 0; n < 6; n++)
        variance += (load[n] - mean) * (load[n] - mean) / 6;
    return sqrt(variance) / mean;
}

static struct fetch_plan_input whole_chunk(void)
{
    return coded(7);
}

static void equal_nodes_get_equal_loads(void **state)
{
    (void)state;
    assert_true(spread(whole_chunk) < 0.02);
    assert_true(spread(copies) < 0.02);
}

static void extra_bytes_are_at_most_a_twentieth_of_the_delivered_ones(void **state)
{
    int64_t allowance = FETCH_EXTRA_BYTES, extra = 0;
    uint64_t delivered = 0;

    (void)state;
    for (unsigned i = 0; i < 10000; i++) { /* each read is late, if that is allowed */
        struct fetch_plan_input in = coded(7);
        struct fetch_plan p;

        in.extra_bytes = allowance;
        reading(&in, 7);
        p = plan_at(&in, NOW + USUAL);
        extra += p.extra_bytes;
        allowance =
            fetch_allowance_grow(fetch_allowance_spend(allowance, p.extra_bytes), 3 * BYTES);
        delivered += 3 * BYTES;
    }
    assert_in_range(extra, delivered / 25, delivered / 20 + FETCH_EXTRA_BYTES);
}

/* Any state: the range is complete or lost, or something is on its way and will be looked at. */
static void every_plan_goes_on(void **state)
{
    struct vs_rand rand;
    unsigned ends[3] = { 0 };

    (void)state;
    vs_rand_init(&rand, 1);
    for (unsigned n = 0; n < 200000; n++) {
        struct fetch_plan_input in =
            vs_rand_below(&rand, 4) == 0 ? copies() : coded(1 + (uint32_t)vs_rand_below(&rand, 7));
        uint32_t reads = 0, unread = 0;
        struct fetch_plan p;

        in.extra_bytes = (int64_t)vs_rand_below(&rand, 4 * BYTES);
        in.deadline_ns =
            vs_rand_below(&rand, 2) == 0 ? 0 : NOW + (int64_t)vs_rand_below(&rand, 2 * S);
        for (unsigned i = 0; i < in.count; i++) {
            in.part[i].state = (enum fetch_read)vs_rand_below(&rand, 4);
            in.part[i].is_down = vs_rand_below(&rand, 4) == 0;
            in.part[i].asked_ns = NOW - (int64_t)vs_rand_below(&rand, S);
            in.part[i].node.breaker = (enum node_breaker)(vs_rand_below(&rand, 6) / 3);
            in.part[i].node.score = (double)vs_rand_below(&rand, 1000);
            reads |= in.part[i].state == FETCH_READING ? 1u << i : 0;
            unread |= in.part[i].state == FETCH_UNREAD ? 1u << i : 0;
        }
        p = plan_at(&in, NOW);
        assert_int_equal(p.ask & ~unread, 0);
        assert_int_equal(p.cancel & ~reads, 0);
        if (p.is_complete || p.is_lost) {
            assert_false(p.is_complete && p.is_lost);
            assert_int_equal(p.ask, 0);
            assert_int_equal(p.cancel, reads);
        } else {
            assert_int_not_equal(p.ask | (reads & ~p.cancel), 0);
            assert_true(p.decide_at_ns > NOW && p.decide_at_ns < INT64_MAX);
        }
        ends[p.is_complete ? 0 : p.is_lost ? 1 : 2]++;
    }
    assert_true(ends[0] > 1000 && ends[1] > 1000 && ends[2] > 1000);
}

static void a_node_that_refused_is_tried_again_while_another_keeps_silent(void **state)
{
    struct fetch_plan_input in = coded(7);
    struct fetch_plan p;

    (void)state;
    reading(&in, 0x1f);
    in.part[0].state = in.part[1].state = FETCH_READ;
    in.part[2].state = in.part[3].state = FETCH_FAILED; /* their nodes are started again */
    in.part[2].retry_ns = in.part[3].retry_ns = NOW + FETCH_RETRY_NS;
    in.part[4].node.breaker = NODE_OPEN; /* it is frozen */
    p = plan_at(&in, NOW + FETCH_RETRY_NS / 2);
    assert_int_equal(p.ask, 0);
    assert_true(p.decide_at_ns <= NOW + FETCH_RETRY_NS);
    p = plan_at(&in, NOW + FETCH_RETRY_NS);
    assert_int_equal(p.ask, 1 << 2);
    in.part[2].retry_ns = in.part[3].retry_ns = INT64_MAX; /* they gave wrong bytes */
    assert_int_equal(plan_at(&in, NOW + FETCH_RETRY_NS).ask, 0);
}

/* ---- other policies ---- */

static void naive_reads_the_data_fragments_whatever_is_known_of_their_nodes(void **state)
{
    struct fetch_plan_input in = coded(7);
    struct fetch_plan p;

    (void)state;
    in.policy = FETCH_NAIVE;
    in.part[1].node.breaker = NODE_OPEN;
    in.part[2].node.score = 0.1;
    assert_int_equal(plan_at(&in, NOW).ask, 7);
    reading(&in, 7);
    p = plan_at(&in, NOW + 10 * S);
    assert_int_equal(p.ask, 0);
    assert_false(p.is_hedge);
    in.part[1].state = FETCH_FAILED;
    assert_int_equal(plan_at(&in, NOW).ask, 8);
    in.part[1].state = FETCH_READING;
    p = plan_at(&in, NOW + FETCH_GIVE_UP_NS);
    assert_true(p.is_lost || p.ask != 0 || p.cancel == 7);
}

static void round_robin_begins_with_another_fragment_each_time(void **state)
{
    static const uint32_t sets[] = { 1 | 2 | 4, 2 | 4 | 8, 4 | 8 | 16, 8 | 16 | 1, 16 | 1 | 2 };
    struct fetch_plan_input in = coded(7);

    (void)state;
    in.policy = FETCH_ROUND_ROBIN;
    for (in.turn = 0; in.turn < 10; in.turn++)
        assert_int_equal(plan_at(&in, NOW).ask, sets[in.turn % 5]);
}

static void random_gives_equal_nodes_about_equal_loads(void **state)
{
    struct fetch_plan_input in = coded(7);
    unsigned asked[5] = { 0 };

    (void)state;
    in.policy = FETCH_RANDOM;
    for (in.turn = 0; in.turn < 5000; in.turn++) {
        uint32_t ask = plan_at(&in, NOW).ask;

        assert_int_equal(__builtin_popcount(ask), 3);
        for (unsigned i = 0; i < 5; i++)
            asked[i] += ask >> i & 1;
    }
    for (unsigned i = 0; i < 5; i++)
        assert_in_range(asked[i], 2800, 3200);
}

static void every_policy_reads_a_small_range_from_one_fragment(void **state)
{
    struct fetch_plan_input in = coded(2), copy = copies();

    (void)state;
    for (in.policy = FETCH_SMART; in.policy < FETCH_POLICIES; in.policy++) {
        enum fetch_policy parsed;

        assert_int_equal(plan_at(&in, NOW).ask, 2);
        copy.policy = in.policy;
        assert_int_equal(__builtin_popcount(plan_at(&copy, NOW).ask), 1);
        assert_int_equal(fetch_policy_parse(fetch_policy_names[in.policy], &parsed), 0);
        assert_int_equal(parsed, in.policy);
    }
}

static void a_queued_read_is_late_only_when_its_disk_is_silent(void **state)
{
    struct fetch_plan_input in = coded(7);

    (void)state;
    for (unsigned i = 0; i < in.count; i++)
        in.part[i].node.disk.silent_ns = NODE_HDD_SILENT_NS;
    reading(&in, 7);
    assert_int_not_equal(plan_at(&in, NOW + 3 * S).ask, 0);
    in.may_queue = true;
    assert_int_equal(plan_at(&in, NOW + 3 * S).ask, 0);
    assert_int_not_equal(plan_at(&in, NOW + FETCH_QUEUE_NS).ask, 0);
    in.part[0].node.silent_at_ns = NOW + S;
    assert_int_equal(plan_at(&in, NOW + S).ask, 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_queued_read_is_late_only_when_its_disk_is_silent),
        cmocka_unit_test(naive_reads_the_data_fragments_whatever_is_known_of_their_nodes),
        cmocka_unit_test(round_robin_begins_with_another_fragment_each_time),
        cmocka_unit_test(random_gives_equal_nodes_about_equal_loads),
        cmocka_unit_test(every_policy_reads_a_small_range_from_one_fragment),
        cmocka_unit_test(a_node_that_refused_is_tried_again_while_another_keeps_silent),
        cmocka_unit_test(wanted_fragments_of_equal_nodes_are_read_and_no_others),
        cmocka_unit_test(parity_takes_the_place_of_a_suspected_slow_or_unreachable_node),
        cmocka_unit_test(a_small_range_is_rebuilt_only_if_that_is_worth_three_reads),
        cmocka_unit_test(another_fragment_is_asked_for_when_a_read_is_late),
        cmocka_unit_test(no_read_is_late_before_10_ms_and_each_is_after_250_ms),
        cmocka_unit_test(the_first_k_win_and_the_rest_is_cancelled),
        cmocka_unit_test(nothing_is_hedged_while_playback_has_enough),
        cmocka_unit_test(without_allowance_only_a_silent_node_or_a_very_late_read_is_replaced),
        cmocka_unit_test(a_repair_reads_no_more_than_it_needs_until_a_node_was_silent_for_2_s),
        cmocka_unit_test(a_read_that_playback_waits_for_needs_no_allowance),
        cmocka_unit_test(when_all_nodes_are_busy_none_is_asked_in_the_place_of_another),
        cmocka_unit_test(avoided_nodes_are_asked_when_the_others_are_too_few),
        cmocka_unit_test(a_range_is_lost_only_when_too_few_fragments_can_still_come),
        cmocka_unit_test(a_read_without_any_answer_has_failed_after_30_s),
        cmocka_unit_test(of_copies_one_is_read_and_the_next_when_that_is_late),
        cmocka_unit_test(equal_nodes_get_equal_loads),
        cmocka_unit_test(extra_bytes_are_at_most_a_twentieth_of_the_delivered_ones),
        cmocka_unit_test(every_plan_goes_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
