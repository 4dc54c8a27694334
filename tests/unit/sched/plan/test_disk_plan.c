/* Who gets batches, and how long the disks work for a two-hour video, on a virtual clock. */
#include "sched/plan/disk_plan.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#include <cmocka.h>

#define MB        UINT64_C(1000000)
#define GIB       (UINT64_C(1) << 30)
#define VIDEO_S   7200
/* The disks of a video deliver so much together, and stop after so long without a read. */
#define DISKS_BPS (200 * MB)
#define STANDBY_S 1200

struct reader {
    struct read_pattern pattern;
    struct disk_plan plan;
    int64_t now_ns;
};

static void read_for(struct reader *r, unsigned seconds, uint64_t bps)
{
    for (unsigned i = 0; i < seconds; i++) {
        r->now_ns += VS_NS_PER_S;
        read_pattern_note(&r->pattern, r->pattern.next, (uint32_t)bps, r->now_ns);
        disk_plan_observe(&r->plan, &r->pattern, r->now_ns);
    }
}

static bool gets_batches(uint64_t film_bps, unsigned seconds, uint64_t bps)
{
    struct reader r = { .pattern.film_bps = film_bps };

    read_for(&r, seconds, bps);
    return r.plan.is_batched;
}

static void players_and_transcoders_get_batches_after_a_minute(void **state)
{
    (void)state;
    assert_false(gets_batches(MB, 59, MB));
    assert_true(gets_batches(MB, 62, MB));
    assert_true(gets_batches(MB, 62, 12 * MB));
    assert_true(gets_batches(10 * MB, 62, 35 * MB));
}

static void a_throttled_transcoder_counts_by_its_average(void **state)
{
    struct reader r = { .pattern.film_bps = MB };

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        read_for(&r, 4, 100 * MB);
        r.now_ns += 100 * VS_NS_PER_S;
    }
    assert_true(r.plan.is_batched);
}

static void copies_and_other_files_get_none(void **state)
{
    struct reader r = { .pattern.film_bps = MB };

    (void)state;
    assert_false(gets_batches(MB, 600, 30 * MB));
    assert_false(gets_batches(10 * MB, 600, 110 * MB));
    assert_false(gets_batches(0, 600, MB));
    for (unsigned i = 0; i < 600; i++) { /* It is slow only because the disks are busy. */
        r.plan.waited_ns += VS_NS_PER_S / 2;
        read_for(&r, 1, 10 * MB);
    }
    assert_false(r.plan.is_batched);
}

static void scans_and_paused_previews_get_none(void **state)
{
    struct reader r = { .pattern.film_bps = MB };

    (void)state;
    for (uint64_t i = 0; i < 100; i++) {
        read_pattern_note(&r.pattern, i * 100 * MB, MB, r.now_ns);
        read_for(&r, 5, MB);
    }
    r.now_ns += 600 * VS_NS_PER_S;
    read_for(&r, 5, MB);
    assert_false(r.plan.is_batched);
}

struct activity {
    unsigned busy_s;  /* seconds in which the disks read anything */
    unsigned awake_s; /* including the wait for standby after the last read */
};

static struct activity play(uint64_t bps, uint64_t share_bytes, bool may_batch)
{
    struct reader r = { .pattern.film_bps = may_batch ? bps : 0 };
    struct activity a = { .busy_s = 0 };
    unsigned idle_s = 0;
    uint64_t cached = 0;

    for (unsigned s = 0; s < VIDEO_S || idle_s < STANDBY_S; s++) {
        uint64_t end;

        read_for(&r, s < VIDEO_S, bps);
        end = MIN(disk_plan_end(&r.plan, r.pattern.next, cached, bps, share_bytes), bps * VIDEO_S);
        idle_s = end > cached ? 0 : idle_s + 1;
        cached = MAX(cached, MIN(end, cached + DISKS_BPS));
        assert_in_range(cached, r.pattern.next, r.pattern.next + share_bytes);
        a.busy_s += idle_s == 0;
        a.awake_s += idle_s < STANDBY_S;
    }
    return a;
}

static void the_disks_are_busy_for_a_twentieth_of_a_video_at_most(void **state)
{
    static const unsigned rows[][2] = { { 1, 16 }, { 1, 2 }, { 4, 16 }, { 7, 16 } }; /* MB/s, GiB */

    (void)state;
    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct activity before = play(rows[i][0] * MB, rows[i][1] * GIB, false);
        const struct activity after = play(rows[i][0] * MB, rows[i][1] * GIB, true);

        print_message("%u MB/s, share %u GiB: busy %u -> %u s, awake %u -> %u s\n", rows[i][0],
                      rows[i][1], before.busy_s, after.busy_s, before.awake_s, after.awake_s);
        assert_true(before.busy_s > VIDEO_S * 9 / 10);
        assert_true(after.busy_s <= VIDEO_S / 20);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(players_and_transcoders_get_batches_after_a_minute),
        cmocka_unit_test(a_throttled_transcoder_counts_by_its_average),
        cmocka_unit_test(copies_and_other_files_get_none),
        cmocka_unit_test(scans_and_paused_previews_get_none),
        cmocka_unit_test(the_disks_are_busy_for_a_twentieth_of_a_video_at_most),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
