/* Ranges and whole chunks come back byte-exact whatever two stores do; with three gone it is an
 * error, never a wrong byte. What the cache in front of the fetches keeps, shares and lets go. */
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/waiter.h"
#include "sched/fetch/fetch.h"
#include "sched/plan/admission.h"
#include "tests/support/chunk_rig.h"
#include "tests/support/store_mem.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define PIECE 65536

/* ---- reading ---- */

struct read_wait {
    struct chunk_read read;
    struct waiter waiter;
    _Atomic unsigned dones;
};

static void read_done(struct chunk_read *r)
{
    struct read_wait *w = vs_container_of(r, struct read_wait, read);

    w->dones++;
    waiter_wake(&w->waiter);
}

/* Read and compare; the status. */
static int read_check(struct chunk_rig *f, unsigned c, uint32_t offset, uint32_t bytes, bool whole)
{
    struct read_wait w = { .read = { .chunk = f->at[c].chunk,
                                     .offset = offset,
                                     .bytes = bytes,
                                     .fetch_bytes = whole ? UINT32_MAX : 0,
                                     .done = read_done },
                           .waiter = WAITER_INIT };
    int at_once = chunk_read_start(f->reader, &w.read), status;

    if (at_once == 0) {
        waiter_wait(&w.waiter);
        assert_int_equal(w.dones, 1);
    }
    status = w.read.status;
    if (status == 0)
        assert_memory_equal(w.read.data, f->at[c].bytes + offset, bytes);
    else
        assert_null(w.read.data);
    chunk_read_put(&w.read);
    return status;
}

static unsigned bits(unsigned mask)
{
    return (unsigned)__builtin_popcount(mask);
}

/* Every set of stores down, whole chunks and ranges, all forms and awkward lengths. */
static void any_two_stores_may_be_down(void **state)
{
    struct chunk_rig *f = *state;
    static const size_t lens[] = { 1, 2, 3, 65536, 65537, 3 * 65536, 3 * 65536 + 1, 1000003 };
    const struct vs_redundancy forms[] = { rs32, rs22, three };
    struct vs_rand r;

    vs_rand_init(&r, 7);
    for (size_t i = 0; i < sizeof(lens) / sizeof(lens[0]); i++) {
        for (size_t form = 0; form < 3; form++) {
            unsigned c = chunk_rig_write(f, lens[i], forms[form]);
            uint32_t len = (uint32_t)lens[i];

            for (unsigned mask = 0; mask < 32; mask++) {
                if (bits(mask) > 2)
                    continue;
                chunk_rig_down(f, mask);
                for (unsigned n = 0; n < 8; n++) {
                    uint32_t from = (uint32_t)vs_rand_below(&r, len);
                    uint32_t bytes = 1 + (uint32_t)vs_rand_below(&r, len - from);

                    assert_int_equal(read_check(f, c, from, bytes, false), 0);
                }
                assert_int_equal(read_check(f, c, 0, len, true), 0);
                chunk_rig_fresh_reader(f);
            }
            chunk_rig_down(f, 0);
        }
    }
}

static void with_three_stores_down_a_read_fails_and_recovers(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 1000000, rs32);

    for (unsigned mask = 0; mask < 32; mask++) {
        if (bits(mask) < 3)
            continue;
        chunk_rig_down(f, mask);
        assert_int_equal(read_check(f, c, 0, 1000000, true), -VS_ELOST);
        chunk_rig_down(f, 0);
        assert_int_equal(read_check(f, c, 0, 1000000, false), 0);
        chunk_rig_fresh_reader(f);
    }
}

/* Only the fragment that holds the range is needed: with three others gone it still answers. */
static void a_range_inside_one_fragment_needs_no_other(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 3 * 200000, rs32);
    unsigned holder = (c + 1) % CHUNK_RIG_STORES; /* of fragment 1 */

    chunk_rig_down(f, 31u & ~(1u << holder));
    assert_int_equal(read_check(f, c, 200000 + 70000, 1000, false), 0);
    assert_int_equal(read_check(f, c, 100, 1000, false), -VS_ELOST);
    chunk_rig_down(f, 0);
}

/* One flipped bit in each block of two fragments: never handed out, always rebuilt. */
static void flipped_bits_are_rebuilt_from_the_others(void **state)
{
    struct chunk_rig *f = *state;
    uint32_t len = 3 * 3 * 65536;

    for (uint32_t block = 0; block < 3; block++) {
        for (uint8_t a = 0; a < 5; a++) {
            unsigned c = chunk_rig_write(f, len, rs32);
            struct frag_key first = { f->at[c].chunk.id, a, 1 };
            struct frag_key second = { f->at[c].chunk.id, (uint8_t)((a + 1) % 5), 1 };

            assert_int_equal(store_mem_flip(f->mem[(c + a) % CHUNK_RIG_STORES], &first, block), 0);
            assert_int_equal(
                store_mem_flip(f->mem[(c + (a + 1) % 5) % CHUNK_RIG_STORES], &second, block), 0);
            for (uint32_t at = 0; at < len; at += 65536)
                assert_int_equal(read_check(f, c, at, 65536, false), 0);
            assert_int_equal(read_check(f, c, 0, len, true), 0);
        }
    }
}

static void a_chunk_in_the_cache_is_answered_at_once(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 500000, rs32);
    struct chunk_read r = { .chunk = f->at[c].chunk, .offset = 10, .bytes = 100 };

    assert_int_equal(read_check(f, c, 0, 500000, true), 0);
    chunk_rig_down(f, 31);
    assert_int_equal(chunk_read_start(f->reader, &r), 1);
    assert_int_equal(r.status, 0);
    assert_memory_equal(r.data, f->at[c].bytes + 10, 100);
    chunk_read_put(&r);
    chunk_rig_down(f, 0);
}

static void the_cache_keeps_to_its_budget(void **state)
{
    struct chunk_rig *f = *state; /* 4 MiB */
    unsigned first = f->count;

    for (unsigned i = 0; i < 8; i++)
        assert_int_equal(read_check(f, chunk_rig_write(f, 1000000, rs32), 0, 1000000, true), 0);
    chunk_rig_down(f, 31);
    assert_int_equal(read_check(f, first, 0, 10, false), -VS_ELOST); /* gone from the cache */
    assert_int_equal(read_check(f, first + 7, 0, 10, false), 0);
    chunk_rig_down(f, 0);
}

static void a_deleted_chunk_is_stale(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 100000, rs32);
    struct place_value tomb = { .state = PLACE_TOMB, .session = 1, .generation = 2 };

    chunk_rig_set_place(f, c, &tomb);
    assert_int_equal(read_check(f, c, 0, 100, false), -ESTALE);
}

/* A manifest that says another length than the chunk has must not make a reader run beyond it. */
static void a_chunk_has_one_length(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 500000, rs32);
    struct chunk_read r = { .chunk = f->at[c].chunk, .offset = 500000, .bytes = 100 };

    r.chunk.bytes = 600000;
    assert_int_equal(read_check(f, c, 0, 500000, true), 0); /* in the cache now */
    assert_int_equal(chunk_read_start(f->reader, &r), 1);
    assert_int_equal(r.status, -VS_ECORRUPT);
    assert_null(r.data);
    chunk_read_put(&r);
}

/* The same while the chunk is on its way, and by a fetch of its own. */
static void a_wrong_length_is_refused_at_every_stage(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 500000, rs32);
    struct read_wait good = { .read = { .chunk = f->at[c].chunk,
                                        .bytes = 500000,
                                        .fetch_bytes = UINT32_MAX,
                                        .done = read_done },
                              .waiter = WAITER_INIT };
    struct read_wait bad = {
        .read = { .chunk = f->at[c].chunk, .offset = 550000, .bytes = 100, .done = read_done },
        .waiter = WAITER_INIT
    };

    bad.read.chunk.bytes = 600000;
    if (chunk_read_start(f->reader, &bad.read) == 0)
        waiter_wait(&bad.waiter);
    assert_int_equal(bad.read.status, -VS_ECORRUPT);
    pthread_mutex_lock(&f->lock); /* holds the answer of the register up */
    assert_int_equal(chunk_read_start(f->reader, &good.read), 0);
    assert_int_equal(chunk_read_start(f->reader, &bad.read), 1);
    pthread_mutex_unlock(&f->lock);
    assert_int_equal(bad.read.status, -VS_ECORRUPT);
    waiter_wait(&good.waiter);
    assert_int_equal(good.read.status, 0);
    chunk_read_put(&good.read);
}

static struct chunk_prefetch prefetch_of(struct chunk_rig *f, unsigned c)
{
    return (struct chunk_prefetch){ .chunk = f->at[c].chunk, .ino = 1, .use = CHUNK_PLAYED };
}

static void prefetch(struct chunk_rig *f, unsigned c)
{
    struct chunk_prefetch p = prefetch_of(f, c);

    chunk_reader_prefetch(f->reader, &p);
}

static void await_in_cache(struct chunk_rig *f, unsigned c)
{
    struct chunk_read r = { .chunk = f->at[c].chunk, .bytes = 1 };
    struct read_wait w = { .read = r, .waiter = WAITER_INIT };

    w.read.done = read_done;
    if (chunk_read_start(f->reader, &w.read) == 0) /* joins the prefetch on its way */
        waiter_wait(&w.waiter);
    assert_int_equal(w.read.status, 0);
    chunk_read_put(&w.read);
}

static void what_was_prefetched_is_answered_from_the_cache(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 900000, rs32);

    prefetch(f, c);
    prefetch(f, c); /* once is enough */
    await_in_cache(f, c);
    chunk_rig_down(f, 31);
    assert_int_equal(read_check(f, c, 0, 900000, false), 0);
    assert_int_equal(f->register_reads, 1);
}

/* Nobody waits for a prefetch: what cannot be had is not asked for again and again. */
static void a_prefetch_that_fails_says_nothing(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 900000, rs32);

    chunk_rig_down(f, 31);
    for (unsigned i = 0; i < 100; i++)
        prefetch(f, c);
    chunk_rig_fresh_reader(f); /* waits for what is in flight */
    chunk_rig_down(f, 0);
    assert_int_equal(read_check(f, c, 0, 900000, true), 0);
}

/* ---- ranges ---- */

static uint64_t from_stores(struct chunk_rig *f)
{
    struct chunk_reader_stats s;

    chunk_reader_get_stats(f->reader, &s);
    return s.bytes_from_stores;
}

/* Read 1000 bytes at `offset`, and let fetch_bytes be fetched with them. */
static int read_more(struct chunk_rig *f, unsigned c, uint32_t offset, uint32_t fetch_bytes)
{
    struct read_wait w = { .read = { .chunk = f->at[c].chunk,
                                     .offset = offset,
                                     .bytes = 1000,
                                     .fetch_bytes = fetch_bytes,
                                     .done = read_done },
                           .waiter = WAITER_INIT };

    if (chunk_read_start(f->reader, &w.read) == 0)
        waiter_wait(&w.waiter);
    if (w.read.status == 0)
        assert_memory_equal(w.read.data, f->at[c].bytes + offset, 1000);
    chunk_read_put(&w.read);
    return w.read.status;
}

static void a_range_that_was_fetched_with_a_read_is_kept(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 1000000, rs32);

    assert_int_equal(read_more(f, c, 200000, 300000), 0);
    chunk_rig_down(f, 31);
    assert_int_equal(read_more(f, c, 200500, 0), 0);
    assert_int_equal(read_more(f, c, 499000, 0), 0);
    assert_int_equal(read_more(f, c, 499001, 0), -VS_ELOST);
    assert_int_equal(read_more(f, c, 199999, 0), -VS_ELOST);
    chunk_rig_down(f, 0);
    assert_int_equal(read_more(f, c, 500000, UINT32_MAX), 0); /* goes on, and takes its place */
    chunk_rig_down(f, 31);
    assert_int_equal(read_more(f, c, 999000, 0), 0);
    chunk_rig_down(f, 0);
}

/* Read pieces [first, end) of a chunk, and return the bytes that the stores have sent. */
static uint64_t read_in_pieces(struct chunk_rig *f, unsigned c, uint32_t first, uint32_t end,
                               bool goes_on)
{
    struct chunk_reader_stats before, after;

    chunk_rig_fresh_reader(f);
    assert_int_equal(read_check(f, c, 0, 1, false), 0); /* loads the placement */
    chunk_reader_get_stats(f->reader, &before);
    for (uint32_t offset = first * PIECE; offset < end * PIECE; offset += PIECE) {
        struct read_wait w = { .read = { .chunk = f->at[c].chunk,
                                         .offset = offset,
                                         .bytes = PIECE,
                                         .goes_on = goes_on,
                                         .done = read_done },
                               .waiter = WAITER_INIT };

        if (chunk_read_start(f->reader, &w.read) == 0)
            waiter_wait(&w.waiter);
        assert_int_equal(w.read.status, 0);
        assert_memory_equal(w.read.data, f->at[c].bytes + offset, PIECE);
        chunk_read_put(&w.read);
    }
    chunk_reader_get_stats(f->reader, &after);
    return after.bytes_from_stores - before.bytes_from_stores;
}

static void a_degraded_chunk_is_fetched_once_for_a_reader_that_goes_on(void **state)
{
    struct chunk_rig *f = *state;
    const unsigned c = chunk_rig_write(f, 12 * PIECE, rs32);

    assert_int_equal(read_in_pieces(f, c, 2, 12, true), 10 * PIECE);
    chunk_rig_down(f, 1u << ((c + 1) % CHUNK_RIG_STORES)); /* has the pieces 4 to 7 */
    assert_int_equal(read_in_pieces(f, c, 2, 12, false), (10 + 4 * 2) * PIECE);
    assert_int_equal(read_in_pieces(f, c, 2, 12, true), 12 * PIECE);
    assert_int_equal(read_in_pieces(f, c, 7, 12, true), (5 + 2) * PIECE);
    chunk_rig_down(f, 31u & ~(1u << c % CHUNK_RIG_STORES)); /* Only the pieces 0 to 3 are left. */
    assert_int_equal(read_in_pieces(f, c, 0, 4, true), 4 * PIECE);
    chunk_rig_down(f, 0);
}

/* The kernel's requests overtake each other: the earlier one must not fetch all once more. */
static void a_read_before_a_kept_range_fetches_only_itself(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 3000000, rs32);
    uint64_t before;

    assert_int_equal(read_more(f, c, 140000, UINT32_MAX), 0);
    before = from_stores(f);
    assert_int_equal(read_more(f, c, 10000, UINT32_MAX), 0);
    assert_true((int64_t)(from_stores(f) - before) < 2000000);
    chunk_rig_down(f, 31);
    assert_int_equal(read_more(f, c, 2900000, 0), 0);
    chunk_rig_down(f, 0);
}

/* A film in fragments is opened by short reads at many places of a chunk. */
static void small_parts_of_a_chunk_are_kept_beside_each_other(void **state)
{
    static const uint32_t at[] = { 0, 300000, 700000 };
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 900000, rs32);
    struct chunk_prefetch p = prefetch_of(f, c);

    p.bytes = 1000;
    for (unsigned n = 0; n < 3; n++) {
        p.offset = at[n];
        p.is_beside = n > 0;
        chunk_reader_prefetch(f->reader, &p);
    }
    for (unsigned n = 0; n < 3; n++) /* joins the prefetch on its way */
        assert_int_equal(read_check(f, c, at[n], 1000, false), 0);
    chunk_rig_down(f, 31);
    for (unsigned n = 0; n < 3; n++)
        assert_int_equal(read_check(f, c, at[n] + 1, 999, false), 0);
    assert_int_equal(read_check(f, c, 500000, 1, false), -VS_ELOST);
    chunk_rig_down(f, 0);
}

/* Nor must a prefetch, when the reader has overtaken it. */
static void a_chunk_that_a_reader_has_begun_is_not_prefetched(void **state)
{
    struct chunk_rig *f = *state;
    unsigned before = chunk_rig_write(f, 1000, rs32), c = chunk_rig_write(f, 3000000, rs32);
    struct prefetch_chunk look[] = {
        { .id = f->at[before].chunk.id, .bytes = 1000 },
        { .id = f->at[c].chunk.id, .offset = 1000, .bytes = 3000000 }
    };
    uint64_t bytes;

    assert_int_equal(read_more(f, c, 140000, UINT32_MAX), 0);
    bytes = from_stores(f);
    chunk_reader_look(f->reader, look, 2, 0, CHUNK_PLAYED, 0);
    assert_int_equal(look[1].state, PREFETCH_CACHED);
    prefetch(f, c);
    await_in_cache(f, c); /* its first byte, alone */
    assert_true((int64_t)(from_stores(f) - bytes) < 1000000);
}

/* What replies still use cannot be evicted; what cannot be kept is not fetched. */
static void without_room_a_read_gets_only_what_it_asks_for(void **state)
{
    struct chunk_rig *f = *state; /* a cache of 4 MiB */
    struct read_wait w[4];
    uint64_t before;

    for (unsigned n = 0; n < 4; n++) {
        unsigned c = chunk_rig_write(f, 1000000, rs32);

        w[n] = (struct read_wait){ .read = { .chunk = f->at[c].chunk,
                                             .bytes = 1,
                                             .fetch_bytes = UINT32_MAX,
                                             .done = read_done },
                                   .waiter = WAITER_INIT };
        assert_int_equal(chunk_read_start(f->reader, &w[n].read), 0);
        waiter_wait(&w[n].waiter);
    }
    before = from_stores(f);
    assert_int_equal(read_more(f, chunk_rig_write(f, 1000000, rs32), 0, UINT32_MAX), 0);
    prefetch(f, f->count - 1); /* is ignored */
    assert_int_equal(chunk_reader_limits(f->reader).fetches, CHUNK_READER_PREFETCH_MAX);
    assert_true((int64_t)(from_stores(f) - before) < 1000000);
    for (unsigned n = 0; n < 4; n++)
        chunk_read_put(&w[n].read);
    assert_int_equal(read_more(f, f->count - 1, 0, UINT32_MAX), 0);
    chunk_rig_down(f, 31);
    assert_int_equal(read_more(f, f->count - 1, 999000, 0), 0);
    chunk_rig_down(f, 0);
}

static void only_a_prefetch_that_nobody_waits_for_is_cancelled(void **state)
{
    struct chunk_rig *f = *state;
    unsigned a = chunk_rig_write(f, 900000, rs32), b = chunk_rig_write(f, 900000, rs32);
    struct read_wait w = { .read = { .chunk = f->at[b].chunk, .bytes = 9, .done = read_done },
                           .waiter = WAITER_INIT };
    struct chunk_reader_stats s;
    int started;

    pthread_mutex_lock(&f->lock); /* holds the answers of the registers up */
    prefetch(f, a);
    prefetch(f, b);
    started = chunk_read_start(f->reader, &w.read);
    chunk_reader_cancel(f->reader, &f->at[a].chunk.id);
    chunk_reader_cancel(f->reader, &f->at[b].chunk.id);
    pthread_mutex_unlock(&f->lock);
    assert_int_equal(started, 0);
    waiter_wait(&w.waiter);
    assert_int_equal(w.read.status, 0);
    chunk_read_put(&w.read);
    chunk_reader_get_stats(f->reader, &s);
    assert_int_equal(s.cancelled, 1);
    assert_int_equal(read_more(f, a, 0, 0), 0); /* it can be read all the same */
}

static void what_a_player_uses_stays_where_a_copy_has_passed(void **state)
{
    struct chunk_rig *f = *state; /* a cache of 4 MiB */
    unsigned film = chunk_rig_write(f, 1000000, rs32), c;

    prefetch(f, film);
    await_in_cache(f, film);
    chunk_reader_passed(f->reader, &f->at[film].chunk.id, CHUNK_COPIED, true);
    for (unsigned n = 0; n < 8; n++) {
        c = chunk_rig_write(f, 1000000, rs32);
        assert_int_equal(read_more(f, c, 0, UINT32_MAX), 0);
    }
    chunk_rig_down(f, 31);
    assert_int_equal(read_more(f, film, 500000, 0), 0);
    chunk_rig_down(f, 0);
}

/* Many at once on few chunks: one fetch serves all who want the same, everyone is answered once. */
static void readers_of_one_chunk_share_its_fetch(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 900000, rs32);
    enum { READERS = 200 };
    struct read_wait *w = calloc(READERS, sizeof(*w));
    int started[READERS];

    assert_non_null(w);
    for (unsigned i = 0; i < READERS; i++) {
        w[i] = (struct read_wait){ .read = { .chunk = f->at[c].chunk,
                                             .offset = i * 4000,
                                             .bytes = 4000,
                                             .fetch_bytes = UINT32_MAX,
                                             .done = read_done },
                                   .waiter = WAITER_INIT };
        started[i] = chunk_read_start(f->reader, &w[i].read);
    }
    for (unsigned i = 0; i < READERS; i++) {
        if (started[i] == 0)
            waiter_wait(&w[i].waiter);
        assert_int_equal(w[i].dones, started[i] == 0 ? 1 : 0);
        assert_int_equal(w[i].read.status, 0);
        assert_memory_equal(w[i].read.data, f->at[c].bytes + w[i].read.offset, 4000);
        chunk_read_put(&w[i].read);
    }
    assert_int_equal(f->register_reads, 1);
    free(w);
}

/* The metadata is held up, so that no fetch finishes. */
static void reads_beyond_the_limit_wait_for_earlier_ones(void **state)
{
    enum { BYTES = 1 << 20, ADMITTED = ADMISSION_BYTES / BYTES, READS = ADMITTED + 8 };
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, BYTES, rs32), waiting = 0, started;
    struct chunk_prefetch other = prefetch_of(f, chunk_rig_write(f, BYTES, rs32));
    struct read_wait *w = calloc(READS, sizeof(*w));
    struct prefetch_limits limits;
    bool has_prefetched;

    assert_non_null(w);
    pthread_mutex_lock(&f->lock);
    for (unsigned n = 0; n < READS; n++) {
        w[n] = (struct read_wait){
            .read = { .chunk = f->at[c].chunk, .bytes = BYTES, .done = read_done },
            .waiter = WAITER_INIT
        };
        waiting += chunk_read_start(f->reader, &w[n].read) == 0;
    }
    started = chunk_reader_env(f->reader)->turns;
    has_prefetched = chunk_reader_prefetch(f->reader, &other);
    limits = chunk_reader_limits(f->reader);
    pthread_mutex_unlock(&f->lock);
    assert_int_equal(waiting, READS);
    for (unsigned n = 0; n < READS; n++) {
        waiter_wait(&w[n].waiter);
        assert_int_equal(w[n].read.status, 0);
        assert_int_equal(memcmp(w[n].read.data, f->at[c].bytes, BYTES), 0);
        chunk_read_put(&w[n].read);
    }
    free(w);
    assert_int_equal(started, ADMITTED);
    assert_false(has_prefetched); /* it would delay the reads that wait */
    assert_int_equal(limits.fetches, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CHUNK_TEST(any_two_stores_may_be_down),
        CHUNK_TEST(with_three_stores_down_a_read_fails_and_recovers),
        CHUNK_TEST(a_range_inside_one_fragment_needs_no_other),
        CHUNK_TEST(flipped_bits_are_rebuilt_from_the_others),
        CHUNK_TEST(a_chunk_in_the_cache_is_answered_at_once),
        CHUNK_TEST(the_cache_keeps_to_its_budget),
        CHUNK_TEST(a_deleted_chunk_is_stale),
        CHUNK_TEST(a_chunk_has_one_length),
        CHUNK_TEST(a_wrong_length_is_refused_at_every_stage),
        CHUNK_TEST(what_was_prefetched_is_answered_from_the_cache),
        CHUNK_TEST(a_prefetch_that_fails_says_nothing),
        CHUNK_TEST(a_range_that_was_fetched_with_a_read_is_kept),
        CHUNK_TEST(a_degraded_chunk_is_fetched_once_for_a_reader_that_goes_on),
        CHUNK_TEST(a_read_before_a_kept_range_fetches_only_itself),
        CHUNK_TEST(small_parts_of_a_chunk_are_kept_beside_each_other),
        CHUNK_TEST(a_chunk_that_a_reader_has_begun_is_not_prefetched),
        CHUNK_TEST(without_room_a_read_gets_only_what_it_asks_for),
        CHUNK_TEST(only_a_prefetch_that_nobody_waits_for_is_cancelled),
        CHUNK_TEST(what_a_player_uses_stays_where_a_copy_has_passed),
        CHUNK_TEST(readers_of_one_chunk_share_its_fetch),
        CHUNK_TEST(reads_beyond_the_limit_wait_for_earlier_ones),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
