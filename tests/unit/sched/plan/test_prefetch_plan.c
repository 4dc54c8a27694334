/* Which chunks are fetched ahead, for whom first, and what ends. A stream here has chunks of 4 MB
 * that play 4 s each, unless a test says otherwise. */
#include "sched/plan/prefetch_plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define CHUNK   4000000u
#define CHUNKS  40
#define NOW     (1000 * VS_NS_PER_S)
#define STREAMS 8

struct set {
    struct prefetch_stream at[STREAMS];
    struct prefetch_chunk chunks[STREAMS][CHUNKS];
    struct prefetch_limits limits;
};

/* Streams of this kind at the beginning of different films, of which `cached` chunks are there. */
static void set_make(struct set *x, unsigned count, enum read_kind kind, unsigned cached)
{
    *x = (struct set){ .limits = { .memory_bytes = UINT64_C(1) << 40, .fetches = 1000 } };
    for (unsigned i = 0; i < count; i++) {
        x->at[i] = (struct prefetch_stream){
            .kind = kind, .bps = CHUNK / 4, .chunks = x->chunks[i], .count = CHUNKS
        };
        for (unsigned n = 0; n < CHUNKS; n++)
            x->chunks[i][n] = (struct prefetch_chunk){
                .id = vs_id_make(1, i, n, VS_ID_CHUNK),
                .offset = (uint64_t)n * CHUNK,
                .bytes = CHUNK,
                .start_ms = n * 4000,
                .state = n < cached ? PREFETCH_CACHED : PREFETCH_ABSENT,
            };
    }
}

static void plan(struct set *x, unsigned count)
{
    prefetch_plan(x->at, count, &x->limits, NOW);
}

/* How many chunks are to be fetched; they are [first, first + result). */
static unsigned fetched(const struct set *x, unsigned stream, unsigned *first)
{
    unsigned sum = 0;

    *first = CHUNKS;
    for (unsigned n = 0; n < CHUNKS; n++) {
        if (!x->chunks[stream][n].fetch)
            continue;
        if (sum++ == 0)
            *first = n;
        assert_int_equal(n, *first + sum - 1);
    }
    return sum;
}

static void expect(const struct set *x, unsigned stream, unsigned first, unsigned count)
{
    unsigned got;

    assert_int_equal(fetched(x, stream, &got), count);
    if (count > 0)
        assert_int_equal(got, first);
}

static void playback_gets_fifteen_seconds_at_once_by_the_time_map(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 1);
    x.at[0].bps = 1; /* nonsense that must not count */
    plan(&x, 1);
    expect(&x, 0, 1, 3); /* the last of them begins at 12 s */
    assert_true(x.at[0].wants_more);
    assert_int_equal(x.chunks[0][7].due_ms, 28000);
    assert_int_equal(x.at[0].buffered_ms, 4000);
    assert_int_equal(x.at[0].held_bytes, 4 * CHUNK);
}

static void without_a_time_map_the_pace_counts(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 1);
    for (unsigned n = 0; n < CHUNKS; n++)
        x.chunks[0][n].start_ms = PREFETCH_TIME_NONE;
    x.at[0].bps = CHUNK / 2; /* 2 s for each chunk */
    plan(&x, 1);
    expect(&x, 0, 1, 7);
}

static void the_time_left_begins_at_the_position(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 3);
    x.at[0].position = 3000000;
    plan(&x, 1);
    assert_int_equal(x.at[0].buffered_ms, 9000);
    assert_int_equal(x.chunks[0][1].due_ms, 1000);
    expect(&x, 0, 3, 2); /* due at 9 s and 13 s */
}

static void above_low_water_one_chunk_is_fetched_at_a_time(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 4); /* 16 s */
    for (unsigned n = 4; n < 8; n++) {
        plan(&x, 1);
        expect(&x, 0, n, 1);
        assert_int_equal(x.at[0].wants_more, n < 7);
        x.chunks[0][n].state = PREFETCH_ON_ITS_WAY;
        plan(&x, 1);
        expect(&x, 0, 0, 0);
        x.chunks[0][n].state = PREFETCH_CACHED;
    }
    plan(&x, 1);
    expect(&x, 0, 0, 0);
}

/* The stores are as fast as usual, and the player reads on at its pace. */
static void a_buffer_stays_full_without_bursts(void **state)
{
    struct set x;
    uint64_t sum_ms = 0;
    unsigned first, looks = 0;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 8);
    for (uint64_t at = 0; at < 30ull * CHUNK; at += CHUNK / 4, looks++) {
        unsigned passed = (unsigned)(at / CHUNK), count;

        x.at[0].chunks = &x.chunks[0][passed];
        x.at[0].count = CHUNKS - passed;
        x.at[0].position = at;
        plan(&x, 1);
        sum_ms += x.at[0].buffered_ms;
        count = fetched(&x, 0, &first);
        assert_true(count <= 1);
        if (count > 0)
            x.chunks[0][first].state = PREFETCH_CACHED;
        x.chunks[0][first < CHUNKS ? first : 0].fetch = false;
    }
    assert_true(sum_ms / looks > 28000);
}

/* The position of a paused player stays: its full buffer asks for nothing, however late it is. */
static void a_paused_player_asks_for_nothing(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 8);
    prefetch_plan(x.at, 1, &x.limits, NOW + 3600 * VS_NS_PER_S);
    expect(&x, 0, 0, 0);
    assert_false(x.at[0].wants_more);
    assert_int_equal(x.at[0].buffered_ms, 32000);
}

static void what_is_on_its_way_is_not_fetched_again(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 1);
    x.chunks[0][1].state = x.chunks[0][2].state = PREFETCH_ON_ITS_WAY;
    plan(&x, 1);
    expect(&x, 0, 3, 1);
    assert_int_equal(x.at[0].buffered_ms, 4000); /* not there yet */
}

static void holes_need_no_fetch_and_no_memory(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 1);
    for (unsigned n = 1; n < 8; n++)
        x.chunks[0][n].id = (struct vs_id){ { 0 } };
    plan(&x, 1);
    expect(&x, 0, 0, 0); /* 32 s are there */
    assert_int_equal(x.at[0].buffered_ms, 32000);
    assert_int_equal(x.at[0].held_bytes, CHUNK);
}

static void who_has_least_gets_the_next_chunk(void **state)
{
    struct set x;
    unsigned first;

    (void)state;
    set_make(&x, 3, READ_PLAYBACK, 1);
    x.chunks[0][1].state = x.chunks[0][2].state = PREFETCH_CACHED; /* 12 s */
    x.chunks[1][1].state = PREFETCH_CACHED;                        /* 8 s */
    x.limits.fetches = 3;
    plan(&x, 3);
    expect(&x, 0, 0, 0);
    expect(&x, 1, 2, 1);
    expect(&x, 2, 1, 2);
    assert_true(x.at[0].wants_more);
    x.limits.fetches = 6;
    plan(&x, 3);
    for (unsigned i = 0; i < 3; i++) {
        unsigned n = fetched(&x, i, &first);

        assert_int_equal(first + n, 4); /* so many chunks each has then */
    }
}

static void streams_share_a_small_memory_by_seconds(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 4, READ_PLAYBACK, 1);
    x.limits.memory_bytes = 16ull * CHUNK * PREFETCH_COPY_SHARE / (PREFETCH_COPY_SHARE - 1);
    plan(&x, 4);
    for (unsigned i = 0; i < 4; i++) {
        expect(&x, i, 1, 3);
        assert_true(x.at[i].wants_more);
    }
}

static void a_copy_gets_a_few_chunks_ahead(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_COPY, 0);
    plan(&x, 1);
    expect(&x, 0, 1, PREFETCH_COPY_CHUNKS);
    assert_false(x.at[0].wants_more);
    x.at[0].is_far = true;
    plan(&x, 1);
    expect(&x, 0, 1, PREFETCH_FAR_CHUNKS);
}

static void playback_comes_before_a_copy(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 2, READ_COPY, 1);
    x.at[1].kind = READ_PLAYBACK;
    x.limits.fetches = 4;
    plan(&x, 2);
    expect(&x, 0, 1, 1);
    expect(&x, 1, 1, 3);
}

static void playback_leaves_a_share_of_the_memory_to_copies(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 2, READ_PLAYBACK, 1);
    x.at[1].kind = READ_COPY;
    x.limits.memory_bytes = 8ull * CHUNK; /* 7 for playback */
    x.chunks[0][1].state = x.chunks[0][2].state = x.chunks[0][3].state = PREFETCH_CACHED;
    x.chunks[0][4].state = x.chunks[0][5].state = PREFETCH_CACHED;
    plan(&x, 2);
    expect(&x, 0, 0, 0);
    expect(&x, 1, 1, 1);
}

/* ---- on hard disks ---- */

static void a_player_alternates_between_a_burst_and_silence(void **state)
{
    struct set x;
    unsigned first;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 8);
    x.limits = (struct prefetch_limits){ .memory_bytes = 1u << 30, .burst_fetches = 100 };
    x.at[0].burst_bytes = 10 * CHUNK;
    x.at[0].share_bytes = 1u << 30;
    for (unsigned passed = 0; passed < 22; passed++) {
        x.at[0].chunks = &x.chunks[0][passed];
        x.at[0].count = CHUNKS - passed;
        x.at[0].position = (uint64_t)passed * CHUNK;
        plan(&x, 1);
        assert_true(x.at[0].buffered_ms >= 28000);
        assert_int_equal(fetched(&x, 0, &first), passed % 10 == 1 ? 10 : 0);
        for (unsigned n = 0; n < CHUNKS; n++)
            if (x.chunks[0][n].fetch)
                x.chunks[0][n].state = PREFETCH_CACHED;
    }
}

static void a_burst_waits_for_memory_unless_the_stream_runs_dry(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_COPY, 3);
    x.limits = (struct prefetch_limits){ .memory_bytes = 12 * CHUNK, .burst_fetches = 100 };
    x.at[0].burst_bytes = 12 * CHUNK;
    x.at[0].share_bytes = 1u << 30;
    plan(&x, 1);
    expect(&x, 0, 0, 0);
    x.limits.memory_bytes = 1u << 30;
    x.at[0].share_bytes = 14 * CHUNK;
    plan(&x, 1);
    expect(&x, 0, 0, 0);
    x.limits.memory_bytes = 12 * CHUNK;
    assert_true(x.at[0].wants_more);
    x.chunks[0][1].state = x.chunks[0][2].state = PREFETCH_ABSENT;
    plan(&x, 1);
    expect(&x, 0, 1, 11);
}

static void bursts_and_other_fetches_have_separate_limits(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 2, READ_COPY, 1);
    x.at[0].burst_bytes = 100 * CHUNK;
    x.at[0].share_bytes = 1u << 30;
    plan(&x, 2);
    expect(&x, 0, 0, 0);
    expect(&x, 1, 1, PREFETCH_COPY_CHUNKS);
    x.limits.fetches = 0;
    x.limits.burst_fetches = 100;
    plan(&x, 2);
    expect(&x, 0, 1, PREFETCH_BURST_CHUNKS);
    expect(&x, 1, 0, 0);
}

static void random_reads_and_scans_get_nothing(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 2, READ_SCAN, 0);
    x.at[1].kind = READ_RANDOM;
    plan(&x, 2);
    expect(&x, 0, 0, 0);
    expect(&x, 1, 0, 0);
}

/* Its window begins elsewhere; chunks of the old one are not among those to be cancelled. */
static void a_seek_cancels_nothing(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_RANDOM, 0);
    x.chunks[0][3].state = PREFETCH_ON_ITS_WAY;
    plan(&x, 1);
    assert_false(x.at[0].is_over);
    for (unsigned n = 0; n < CHUNKS; n++)
        assert_false(x.chunks[0][n].cancel);
}

static void a_closed_stream_lingers_and_then_its_fetches_end(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 1, READ_PLAYBACK, 1);
    x.chunks[0][1].state = PREFETCH_ON_ITS_WAY;
    x.at[0].closed_ns = NOW - PREFETCH_LINGER_NS + 1;
    plan(&x, 1);
    expect(&x, 0, 0, 0); /* nothing new from the close on */
    assert_false(x.at[0].is_over);
    assert_false(x.chunks[0][1].cancel);
    x.at[0].closed_ns--;
    plan(&x, 1);
    assert_true(x.at[0].is_over);
    assert_true(x.chunks[0][1].cancel);
    assert_false(x.chunks[0][0].cancel); /* it is there already */
}

static void what_another_stream_needs_is_not_cancelled(void **state)
{
    struct set x;

    (void)state;
    set_make(&x, 2, READ_PLAYBACK, 1);
    memcpy(x.chunks[1], x.chunks[0], sizeof(x.chunks[0])); /* the same film */
    x.chunks[0][1].state = x.chunks[1][1].state = PREFETCH_ON_ITS_WAY;
    x.chunks[0][2].state = PREFETCH_ON_ITS_WAY;
    x.at[1].count = 2;
    x.at[0].closed_ns = 1;
    plan(&x, 2);
    assert_false(x.chunks[0][1].cancel);
    assert_true(x.chunks[0][2].cancel);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(playback_gets_fifteen_seconds_at_once_by_the_time_map),
        cmocka_unit_test(without_a_time_map_the_pace_counts),
        cmocka_unit_test(the_time_left_begins_at_the_position),
        cmocka_unit_test(above_low_water_one_chunk_is_fetched_at_a_time),
        cmocka_unit_test(a_buffer_stays_full_without_bursts),
        cmocka_unit_test(a_paused_player_asks_for_nothing),
        cmocka_unit_test(what_is_on_its_way_is_not_fetched_again),
        cmocka_unit_test(holes_need_no_fetch_and_no_memory),
        cmocka_unit_test(who_has_least_gets_the_next_chunk),
        cmocka_unit_test(streams_share_a_small_memory_by_seconds),
        cmocka_unit_test(a_copy_gets_a_few_chunks_ahead),
        cmocka_unit_test(playback_comes_before_a_copy),
        cmocka_unit_test(playback_leaves_a_share_of_the_memory_to_copies),
        cmocka_unit_test(a_player_alternates_between_a_burst_and_silence),
        cmocka_unit_test(a_burst_waits_for_memory_unless_the_stream_runs_dry),
        cmocka_unit_test(bursts_and_other_fetches_have_separate_limits),
        cmocka_unit_test(random_reads_and_scans_get_nothing),
        cmocka_unit_test(a_seek_cancels_nothing),
        cmocka_unit_test(a_closed_stream_lingers_and_then_its_fetches_end),
        cmocka_unit_test(what_another_stream_needs_is_not_cancelled),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
