/* One opinion about each storage node: who is slow, who is silent, who is probed. */
#include "common/base/clock.h"
#include "common/base/rand.h"
#include "sched/plan/node_stats.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MS    VS_NS_PER_MS
#define S     VS_NS_PER_S
#define SMALL 65536u
#define LARGE 1400000u

static int64_t now; /* of each test */

static int begin_now(void **state)
{
    (void)state;
    now = 1000 * S;
    return 0;
}

static struct node_view look(struct node_stats *s, uint32_t bytes)
{
    struct node_view v;

    node_stats_look(s, bytes, false, now, &v);
    return v;
}

/* One request that takes `took_ns`. */
static void request(struct node_stats *s, uint32_t bytes, int64_t took_ns, enum node_outcome how)
{
    struct node_call c = { .bytes = bytes };

    node_stats_begin(s, &c, now);
    now += took_ns;
    node_stats_end(s, &c, how, now);
}

static void requests(struct node_stats *s, unsigned count, uint32_t bytes, int64_t took_ns)
{
    while (count-- > 0)
        request(s, bytes, took_ns, NODE_OK);
}

static void a_node_that_is_faster_or_more_reliable_has_the_better_score(void **state)
{
    struct node_stats fast = { 0 }, slow = { 0 }, far = { 0 }, faulty = { 0 };
    struct node_view best, v;

    (void)state;
    requests(&fast, 50, LARGE, 5 * MS);
    requests(&fast, 50, SMALL, MS);
    requests(&slow, 50, LARGE, 50 * MS);
    requests(&slow, 50, SMALL, MS);
    requests(&far, 50, LARGE, 5 * MS);
    requests(&far, 50, SMALL, 90 * MS);
    requests(&faulty, 50, LARGE, 5 * MS);
    requests(&faulty, 50, SMALL, MS);
    for (unsigned i = 0; i < 10; i++)
        request(&faulty, SMALL, MS, NODE_WRONG);
    best = look(&fast, SMALL);
    assert_float_equal(best.score, 280 / 1.1, 0.1); /* 280 MB/s at 1 ms */
    v = look(&slow, SMALL);
    assert_float_equal(node_view_gain(&best, &v), 10, 0.1);
    v = look(&far, SMALL);
    assert_float_equal(node_view_gain(&best, &v), 10 / 1.1, 0.1);
    v = look(&faulty, SMALL);
    assert_true(node_view_gain(&best, &v) > 3);
}

static void a_new_node_behind_a_slow_link_is_not_suspected_after_two_answers(void **state)
{
    struct node_stats s = { 0 };
    struct node_call c = { .bytes = LARGE };

    (void)state;
    requests(&s, 2, LARGE, 300 * MS);
    node_stats_begin(&s, &c, now);
    now += 300 * MS;
    assert_int_equal(look(&s, LARGE).breaker, NODE_CLOSED);
    now += S;
    assert_int_equal(look(&s, LARGE).breaker, NODE_OPEN);
}

static void requests_in_flight_lower_the_score(void **state)
{
    struct node_stats s = { 0 };
    struct node_call c[4] = {
        { .bytes = SMALL }, { .bytes = SMALL }, { .bytes = SMALL }, { .bytes = SMALL }
    };
    double idle;

    (void)state;
    requests(&s, 20, SMALL, MS);
    idle = look(&s, SMALL).score;
    for (unsigned i = 0; i < 4; i++)
        node_stats_begin(&s, &c[i], now);
    assert_int_equal(look(&s, SMALL).in_flight, 4);
    assert_float_equal(look(&s, SMALL).score, idle / 2, 1e-6);
    for (unsigned i = 0; i < 4; i++)
        node_stats_end(&s, &c[i], NODE_OK, now);
    assert_int_equal(look(&s, SMALL).in_flight, 0);
}

static void an_unknown_bandwidth_does_not_make_a_node_better_or_worse(void **state)
{
    struct node_stats known = { 0 }, unknown = { 0 };
    struct node_view a, b;

    (void)state;
    requests(&known, 20, SMALL, MS);
    requests(&unknown, 20, SMALL, MS);
    requests(&known, 20, LARGE, MS); /* 14 times the guess */
    a = look(&known, SMALL);
    b = look(&unknown, SMALL);
    assert_float_equal(node_view_gain(&a, &b), 1, 1e-6);
    assert_float_equal(node_view_gain(&b, &a), 1, 1e-6);
}

static void the_usual_time_is_that_of_95_of_100_requests_of_the_same_size(void **state)
{
    struct node_stats s = { 0 };
    int64_t small, large;

    (void)state;
    assert_int_equal(look(&s, SMALL).usual_ns, NODE_USUAL_NS_GUESS);
    for (unsigned i = 0; i < 600; i++) {
        request(&s, SMALL, i % 25 == 0 ? 80 * MS : 2 * MS, NODE_OK);  /* 4 of 100 are slow */
        request(&s, LARGE, i % 10 == 0 ? 80 * MS : 20 * MS, NODE_OK); /* 10 of 100 */
    }
    small = look(&s, SMALL).usual_ns;
    large = look(&s, LARGE).usual_ns;
    assert_in_range(small, 2 * MS, 3 * MS);
    assert_in_range(large, 80 * MS, 120 * MS);
    requests(&s, 600, LARGE, 5 * MS); /* what was long ago is forgotten */
    assert_in_range(look(&s, LARGE).usual_ns, 5 * MS, 8 * MS);
}

/* For each time from 1 us to 3 min: the usual time is at least that, and at most half as much more.
 */
static void usual_times_are_known_to_one_and_a_half(void **state)
{
    (void)state;
    for (int64_t ns = 20000; ns < 60 * S; ns += ns / 7) {
        struct node_stats s = { 0 };

        for (unsigned i = 0; i < 500; i++) {
            struct node_call c = { .bytes = SMALL };

            node_stats_begin(&s, &c, now);
            node_stats_end(&s, &c, NODE_OK, now + ns);
        }
        assert_in_range(look(&s, SMALL).usual_ns, ns, ns + ns / 2 + 1);
    }
}

/* Who is asked again elsewhere after the usual time would else never learn that it has become
 * longer. */
static void requests_cancelled_late_count_as_slow(void **state)
{
    struct node_stats s = { 0 };
    int64_t before;

    (void)state;
    requests(&s, 100, SMALL, 2 * MS);
    before = look(&s, SMALL).usual_ns;
    for (unsigned i = 0; i < 20; i++) {
        request(&s, SMALL, before + MS, NODE_CANCELLED);
        request(&s, SMALL, 2 * MS, NODE_OK);
    }
    assert_true(look(&s, SMALL).usual_ns > 2 * before - 1);
}

static void a_silent_node_is_suspected_until_it_answers(void **state)
{
    struct node_stats s = { 0 };
    struct node_call c[2] = { { .bytes = SMALL }, { .bytes = SMALL } };
    struct node_view v;

    (void)state;
    requests(&s, 100, SMALL, 2 * MS);
    node_stats_begin(&s, &c[0], now);
    v = look(&s, SMALL);
    assert_int_equal(v.silent_at_ns, now + NODE_SILENT_NS_MIN);
    now += 10 * MS;
    node_stats_begin(&s, &c[1], now); /* a new request does not make it less silent */
    now = v.silent_at_ns - 1;
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    now++;
    assert_int_equal(look(&s, SMALL).breaker, NODE_OPEN);
    node_stats_end(&s, &c[0], NODE_CANCELLED, now);
    assert_int_equal(look(&s, SMALL).breaker, NODE_OPEN);
    node_stats_end(&s, &c[1], NODE_FAILED, now); /* be it with an error */
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
}

/* A hundred readers begin at once: the node has to fetch much before its first answer. */
static void a_node_with_many_requests_may_be_silent_for_longer(void **state)
{
    struct node_stats s = { 0 };
    struct node_call c[100];

    (void)state;
    requests(&s, 100, SMALL, 2 * MS);
    for (unsigned i = 0; i < 100; i++) {
        c[i] = (struct node_call){ .bytes = SMALL };
        node_stats_begin(&s, &c[i], now);
    }
    now += 25 * NODE_SILENT_NS_MIN - 1;
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    now++;
    assert_int_equal(look(&s, SMALL).breaker, NODE_OPEN);
}

static void a_slow_node_that_answers_is_not_suspected(void **state)
{
    struct node_stats s = { 0 };
    struct node_call stuck = { .bytes = SMALL }, c;

    (void)state;
    requests(&s, 100, SMALL, 2 * MS);
    node_stats_begin(&s, &stuck, now);
    for (unsigned i = 0; i < 100; i++) {
        c = (struct node_call){ .bytes = SMALL };
        node_stats_begin(&s, &c, now);
        now += NODE_SILENT_NS_MIN - 1;
        node_stats_end(&s, &c, NODE_OK, now);
        assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    }
}

/* Each read that asks others after a short time cancels its request: together they have waited
 * long. */
static void short_waits_in_vain_add_up(void **state)
{
    struct node_stats s = { 0 };

    (void)state;
    requests(&s, 100, SMALL, 2 * MS);
    request(&s, SMALL, NODE_SILENT_NS_MIN / 3 + 1, NODE_CANCELLED);
    now += 60 * S; /* not asked, not silent */
    request(&s, SMALL, NODE_SILENT_NS_MIN / 3 + 1, NODE_CANCELLED);
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    request(&s, SMALL, NODE_SILENT_NS_MIN / 3 + 1, NODE_CANCELLED);
    assert_int_equal(look(&s, SMALL).breaker, NODE_OPEN);
}

/* It was frozen, not slow: it is used again as before. */
static void a_node_that_is_back_has_nearly_its_old_score(void **state)
{
    struct node_stats s = { 0 };
    struct node_call waiting[3];
    struct node_view before, after;

    (void)state;
    requests(&s, 100, SMALL, 2 * MS);
    requests(&s, 100, LARGE, 10 * MS);
    before = look(&s, SMALL);
    for (unsigned i = 0; i < 3; i++) {
        waiting[i] = (struct node_call){ .bytes = SMALL };
        node_stats_begin(&s, &waiting[i], now);
    }
    now += 60 * S;
    for (unsigned i = 0; i < 3; i++)
        node_stats_end(&s, &waiting[i], NODE_OK, now);
    after = look(&s, SMALL);
    assert_int_equal(after.breaker, NODE_CLOSED);
    assert_true(node_view_gain(&before, &after) < 1.5);
}

/* A slow disk makes puts wait for seconds; that is no reason to read elsewhere. */
static void large_gets_correct_the_latency_of_one_slow_small_get(void **state)
{
    struct node_stats s = { 0 };

    (void)state;
    request(&s, SMALL, 200 * MS, NODE_OK);
    request(&s, LARGE, 5 * MS, NODE_OK);
    assert_float_equal(look(&s, SMALL).latency_ms, 5, 0.01);
}

static void puts_may_take_longer_than_gets(void **state)
{
    struct node_stats s = { 0 };
    struct node_call put = { .bytes = LARGE, .is_put = true };

    (void)state;
    requests(&s, 100, SMALL, 2 * MS);
    node_stats_begin(&s, &put, now);
    now += NODE_SILENT_NS_MAX - 1;
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    now++;
    assert_int_equal(look(&s, SMALL).breaker, NODE_OPEN);
    node_stats_end(&s, &put, NODE_OK, now);
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    assert_in_range(look(&s, SMALL).usual_ns, 2 * MS, 3 * MS);
}

static void one_probe_at_a_time_is_sent_to_a_suspected_node_and_more_seldom_each_time(void **state)
{
    struct node_stats s = { 0 };
    int64_t pause = NODE_PAUSE_NS_MIN;

    (void)state;
    for (unsigned i = 0; i < 20; i++) /* all that were in flight fail together */
        request(&s, SMALL, 0, NODE_DOWN);
    for (unsigned i = 0; i < 6; i++) {
        struct node_call probe = { .bytes = SMALL, .is_probe = true };

        assert_int_equal(look(&s, SMALL).breaker, NODE_OPEN);
        now += pause - 1;
        assert_false(look(&s, SMALL).probe_due);
        now++;
        assert_true(look(&s, SMALL).probe_due);
        node_stats_begin(&s, &probe, now);
        assert_int_equal(look(&s, SMALL).breaker, NODE_HALF_OPEN);
        now += S;
        assert_false(look(&s, SMALL).probe_due);
        node_stats_end(&s, &probe, i % 2 == 0 ? NODE_DOWN : NODE_CANCELLED, now);
        pause = 2 * pause < NODE_PAUSE_NS_MAX ? 2 * pause : NODE_PAUSE_NS_MAX;
    }
    assert_int_equal(pause, NODE_PAUSE_NS_MAX);
    request(&s, SMALL, MS, NODE_OK);
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    request(&s, SMALL, 0, NODE_DOWN);
    now += NODE_PAUSE_NS_MIN;
    assert_true(look(&s, SMALL).probe_due);
}

static void a_cancelled_request_does_not_postpone_a_probe(void **state)
{
    struct node_stats s = { 0 };

    (void)state;
    request(&s, SMALL, MS, NODE_DOWN);
    now += NODE_PAUSE_NS_MIN;
    assert_true(look(&s, SMALL).probe_due);
    request(&s, SMALL, MS, NODE_CANCELLED);
    assert_true(look(&s, SMALL).probe_due);
}

static void a_node_that_nobody_uses_is_probed_every_3_s(void **state)
{
    struct node_stats s = { 0 };
    unsigned probes = 0;

    (void)state;
    assert_false(look(&s, SMALL).probe_due);
    for (unsigned i = 0; i < 600; i++, now += 100 * MS) {
        struct node_call probe = { .bytes = SMALL, .is_probe = true };

        if (!look(&s, SMALL).probe_due)
            continue;
        probes++;
        node_stats_begin(&s, &probe, now);
        node_stats_end(&s, &probe, NODE_OK, now + MS);
    }
    assert_in_range(probes, 18, 20);
    for (unsigned i = 0; i < 100; i++) {
        request(&s, SMALL, S, NODE_OK);
        assert_false(look(&s, SMALL).probe_due);
    }
}

/* Nobody reads from a node whose score is low, so that only probes can raise it. */
static void five_good_probes_bring_back_a_node_that_was_slow(void **state)
{
    struct node_stats s = { 0 }, other = { 0 };
    struct node_view slow, best;

    (void)state;
    requests(&other, 50, SMALL, MS);
    requests(&s, 50, SMALL, 200 * MS);
    best = look(&other, SMALL);
    slow = look(&s, SMALL);
    assert_true(node_view_gain(&best, &slow) > 10);
    for (unsigned i = 0; i < 5; i++) {
        struct node_call probe = { .bytes = SMALL, .is_probe = true };

        node_stats_begin(&s, &probe, now);
        now += MS;
        node_stats_end(&s, &probe, NODE_OK, now);
    }
    slow = look(&s, SMALL);
    assert_true(node_view_gain(&best, &slow) < 2);
}

static void answers_to_the_store_that_was_replaced_are_ignored(void **state)
{
    struct node_stats s = { 0 };
    struct node_call old = { .bytes = SMALL }, new = { .bytes = SMALL };

    (void)state;
    node_stats_begin(&s, &old, now);
    node_stats_reset(&s);
    assert_int_equal(look(&s, SMALL).in_flight, 0);
    node_stats_end(&s, &old, NODE_DOWN, now);
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    node_stats_begin(&s, &new, now);
    node_stats_end(&s, &new, NODE_OK, now);
}

/* Reads less than 3 s apart prevent probes, so they must have the same effect. */
static void five_rare_reads_bring_back_a_node_that_was_slow(void **state)
{
    struct node_stats slow = { 0 }, fast = { 0 };

    (void)state;
    requests(&fast, 20, SMALL, 20 * MS);
    requests(&slow, 20, SMALL, 200 * MS);
    for (unsigned n = 0; n < 5; n++) {
        now += 2 * S;
        request(&slow, SMALL, 20 * MS, NODE_OK);
    }
    assert_true(look(&slow, SMALL).score > 0.8 * look(&fast, SMALL).score);
}

#define RULE(name) cmocka_unit_test_setup(name, begin_now)

static void a_hard_disk_is_not_probed_and_not_suspected_while_it_spins_up(void **state)
{
    struct node_disk disk = { .silent_ns = NODE_HDD_SILENT_NS, .is_idle = true };
    struct node_call get = { .bytes = SMALL }, put = { .bytes = LARGE, .is_put = true };
    struct node_stats s = { 0 };

    begin_now(state);
    node_stats_set_disk(&s, &disk, now);
    (void)look(&s, SMALL);
    now += 60 * S;
    assert_false(look(&s, SMALL).probe_due);
    node_stats_begin(&s, &get, now);
    node_stats_begin(&s, &put, now);
    now += 10 * S;
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    disk.is_idle = false;
    node_stats_set_disk(&s, &disk, now);
    now += NODE_HDD_SILENT_NS - 1;
    assert_int_equal(look(&s, SMALL).breaker, NODE_CLOSED);
    now += 1;
    assert_int_equal(look(&s, SMALL).breaker, NODE_OPEN);
    now += NODE_PAUSE_NS_MIN;
    assert_true(look(&s, SMALL).probe_due);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hard_disk_is_not_probed_and_not_suspected_while_it_spins_up),
        RULE(a_node_that_is_faster_or_more_reliable_has_the_better_score),
        RULE(requests_in_flight_lower_the_score),
        RULE(an_unknown_bandwidth_does_not_make_a_node_better_or_worse),
        RULE(the_usual_time_is_that_of_95_of_100_requests_of_the_same_size),
        RULE(usual_times_are_known_to_one_and_a_half),
        RULE(requests_cancelled_late_count_as_slow),
        RULE(a_silent_node_is_suspected_until_it_answers),
        RULE(a_node_with_many_requests_may_be_silent_for_longer),
        RULE(a_slow_node_that_answers_is_not_suspected),
        RULE(a_new_node_behind_a_slow_link_is_not_suspected_after_two_answers),
        RULE(short_waits_in_vain_add_up),
        RULE(a_node_that_is_back_has_nearly_its_old_score),
        RULE(large_gets_correct_the_latency_of_one_slow_small_get),
        RULE(puts_may_take_longer_than_gets),
        RULE(one_probe_at_a_time_is_sent_to_a_suspected_node_and_more_seldom_each_time),
        RULE(a_cancelled_request_does_not_postpone_a_probe),
        RULE(a_node_that_nobody_uses_is_probed_every_3_s),
        RULE(five_good_probes_bring_back_a_node_that_was_slow),
        RULE(five_rare_reads_bring_back_a_node_that_was_slow),
        RULE(answers_to_the_store_that_was_replaced_are_ignored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
