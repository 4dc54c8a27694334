/* What is fetched before anybody asks for it, and when that ends. The films here have chunks of 1
 * MB that play 4 s each; time passes only when a test says so. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/held.h"
#include "fs/mount/read/read_op.h"
#include "fs/mount/read/read_stream.h"
#include "sched/fetch/fetch.h"
#include "tests/support/await.h"
#include "tests/support/chunk_rig.h"
#include "tests/support/exec_counted.h"
#include "tests/support/exec_serial.h"
#include "tests/support/fault_io.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define CHUNK        1000000u
#define CHUNKS       30u
#define PIECE        100000u
#define PACE         (CHUNK / 4)
#define MEMORY       (36u << 20)
#define LONGEST_SCAN (READ_COPY_BYTES / PIECE * PIECE) /* One more piece makes it a copy. */

struct fixture {
    struct chunk_rig *rig;
    struct manual_clock clock; /* of the reader; that of the stores stands still */
    struct vs_exec *exec;      /* plans, and runs timers, when told */
    struct vsfs fs;
    struct inode inode;
    struct read_cursor cursor;
    unsigned file;
    uint32_t chunk_ms;
    bool has_pack;
    struct fault_io *sim; /* NULL: without a disk cache */
    struct disk_cache *disk;
};

/* The description of every film. */
static void describe(void *arg, struct meta_req *r)
{
    const struct fixture *x = arg;
    uint32_t starts[CHUNKS];
    struct mf_range pack[] = { { 0, 9 * PIECE }, { CHUNKS * CHUNK - PIECE, PIECE } };
    struct mf_media media = { .duration_ms = x->chunk_ms * CHUNKS,
                              .probe_pack = pack,
                              .probe_pack_count = x->has_pack ? 2 : 0,
                              .chunk_start_ms = starts,
                              .chunk_start_count = CHUNKS };

    if (r->op != META_MEDIA)
        return;
    for (unsigned n = 0; n < CHUNKS; n++)
        starts[n] = x->chunk_ms * n;
    r->status = mf_media_encode(&media, &r->bytes);
}

/* Open film `file`, as another file if one was open before. */
static void open_film(struct fixture *x, unsigned file)
{
    int64_t lens[CHUNKS];

    for (unsigned n = 0; n < CHUNKS; n++)
        lens[n] = CHUNK;
    while (x->rig->file_count <= file)
        chunk_rig_file(x->rig, lens, CHUNKS, rs32);
    content_put(x->inode.content);
    x->inode.content = NULL;
    x->file = file;
    x->inode.ino = 100 + file;
}

static int set_up(void **state)
{
    struct fixture *x = calloc(1, sizeof(*x));

    assert_non_null(x);
    x->rig = *state; /* of all tests: making films takes longer than they do */
    for (unsigned n = 0; n < CHUNK_RIG_STORES; n++) { /* forget what an earlier test did to them */
        struct store_set_entry *e = &x->rig->stores.entries[n];
        VS_LOCK_SCOPE(&e->stats_lock);

        node_stats_reset(&e->stats);
    }
    x->rig->answering = describe;
    x->rig->arg = x;
    x->chunk_ms = 4000;
    manual_clock_init(&x->clock);
    x->clock.now_ns = x->rig->clock.now_ns;
    x->fs.stores.clock = &x->rig->clock.clock;
    assert_int_equal(vs_exec_serial_new(&x->exec), 0);
    x->fs.meta = &x->rig->meta;
    assert_int_equal(
        chunk_reader_new(&x->fs.reader, &x->rig->stores, &x->rig->meta, x->rig->exec, MEMORY), 0);
    assert_int_equal(
        read_ahead_new(&x->fs.ahead, x->fs.reader, x->fs.meta, x->exec, &x->clock.clock), 0);
    pthread_mutex_init(&x->inode.lock, NULL);
    open_film(x, 0);
    *state = x;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *x = *state;

    read_ahead_stop(x->fs.ahead);
    disk_cache_stop(x->disk);
    vs_exec_stop(x->exec);
    chunk_reader_free(x->fs.reader);
    read_ahead_free(x->fs.ahead);
    disk_cache_free(x->disk);
    fault_io_free(x->sim);
    content_put(x->inode.content);
    pthread_mutex_destroy(&x->inode.lock);
    free(x);
    return 0;
}

struct reading {
    struct read_op op;
    struct waiter waiter;
};

static void op_done(struct read_op *op)
{
    waiter_wake(&vs_container_of(op, struct reading, op)->waiter);
}

/* Read [from, to) in order at this pace. */
static void read_range(struct fixture *x, struct read_cursor *cursor, uint64_t from, uint64_t to,
                       uint64_t bps)
{
    for (; from < to; from += PIECE) {
        struct reading w = {
            .op = { .offset = from, .bytes = PIECE, .cursor = cursor, .done = op_done },
            .waiter = WAITER_INIT
        };

        x->clock.now_ns += (int64_t)(PIECE * (uint64_t)VS_NS_PER_S / bps);
        if (read_op_start(&x->fs, &x->inode, &w.op) == 0)
            waiter_wait(&w.waiter);
        assert_int_equal(w.op.status, 0);
        assert_memory_equal(w.op.iov[0].iov_base, x->rig->file[x->file].content + from,
                            w.op.iov[0].iov_len);
        read_op_put(&w.op);
        vs_exec_run_all(x->exec);
    }
}

static enum prefetch_state state_of(struct fixture *x, unsigned chunk)
{
    struct prefetch_chunk c = { .offset = (uint64_t)chunk * CHUNK, .bytes = CHUNK };
    struct mf_chunk found;
    uint64_t index;

    assert_int_equal(content_peek(x->inode.content, c.offset, &found, &index), 1);
    c.id = found.id;
    chunk_reader_look(x->fs.reader, &c, 1, c.offset, CHUNK_PASSED, 0);
    return c.state;
}

/* No chunk is being fetched or written, and no request for metadata is open. */
static bool is_idle(struct fixture *x)
{
    struct disk_cache_stats s = { .chunks = 0 };
    VS_LOCK_SCOPE(&x->fs.ahead->lock);

    if (x->fs.ahead->asking > 0 ||
        chunk_reader_limits(x->fs.reader).fetches < CHUNK_READER_PREFETCH_MAX ||
        chunk_reader_limits(x->fs.reader).burst_fetches < CHUNK_READER_BURSTS_MAX)
        return false;
    if (x->disk != NULL)
        disk_cache_get_stats(x->disk, &s);
    return s.bytes / CHUNK == s.chunks; /* `bytes` lacks those that wait for the writer */
}

static bool is_quiet(struct fixture *x)
{
    do
        vs_exec_await_idle(x->rig->exec);
    while (vs_exec_run_all(x->exec) > 0);
    return is_idle(x) && vs_exec_run_all(x->exec) == 0;
}

/* Wait until nothing more happens without a read or the passing of time. */
static void await_quiet(struct fixture *x)
{
    await_true(is_quiet(x));
}

static void await_state(struct fixture *x, unsigned chunk, enum prefetch_state state)
{
    await_true(is_quiet(x) && state_of(x, chunk) == state);
}

/* Without what hedges and probes of stores cost: that has a limit of its own. */
static uint64_t from_stores(struct fixture *x)
{
    struct chunk_reader_stats s;

    chunk_reader_get_stats(x->fs.reader, &s);
    return s.bytes_from_stores - s.bytes_extra;
}

static void a_copy_finds_the_next_chunks_in_the_cache(void **state)
{
    struct fixture *x = *state;

    read_range(x, &x->cursor, 0, 8 * CHUNK, 1000000000);
    await_state(x, 7 + PREFETCH_COPY_CHUNKS, PREFETCH_CACHED);
    assert_int_equal(state_of(x, 9 + PREFETCH_COPY_CHUNKS), PREFETCH_ABSENT);
    chunk_rig_down(x->rig, 31);
    read_range(x, &x->cursor, 8 * CHUNK, 13 * CHUNK, 1000000000);
    chunk_rig_down(x->rig, 0);
}

/* The reads stop as soon as the player is known as one: its buffer fills all the same. */
static void a_player_gets_thirty_seconds_without_a_read_in_hand(void **state)
{
    struct fixture *x = *state;
    struct read_ahead_stats s;

    read_range(x, &x->cursor, 0, 2 * CHUNK + PIECE, PACE);
    await_state(x, 9, PREFETCH_CACHED);
    assert_int_equal(state_of(x, 11), PREFETCH_ABSENT);
    read_ahead_get_stats(x->fs.ahead, &s);
    assert_int_equal(s.streams[READ_PLAYBACK], 1);
    assert_in_range(s.buffered_ms_min, 28000, 36000);
    assert_true((int64_t)from_stores(x) < 12 * (int64_t)CHUNK);
    /* Paused for an hour: no timer, no fetch. */
    x->clock.now_ns += 3600 * VS_NS_PER_S;
    vs_exec_advance(x->exec, 3600 * VS_NS_PER_S);
    assert_int_equal(vs_exec_run_all(x->exec), 0);
    assert_int_equal(state_of(x, 11), PREFETCH_ABSENT);
    /* It goes on from the cache, which gets another chunk for each that was played. */
    read_range(x, &x->cursor, 2 * CHUNK + PIECE, 4 * CHUNK + PIECE, PACE);
    await_state(x, 11, PREFETCH_CACHED);
    assert_int_equal(state_of(x, 13), PREFETCH_ABSENT);
}

static void await_description(struct fixture *x)
{
    await_true(is_quiet(x) && atomic_load(&x->inode.content->times) != NULL);
}

/* Only who plays a film notices a wait, and only a long one. */
static void a_long_wait_of_a_player_is_a_stall(void **state)
{
    struct fixture *x = *state;
    struct read_cursor copy = { 0 }, none = { 0 };
    struct read_ahead_stream s[2];
    struct read_ahead_stats stats;

    read_range(x, &copy, 0, 6 * CHUNK, 1000000000);
    read_range(x, &x->cursor, 0, 2 * CHUNK + PIECE, PACE);
    await_description(x);
    read_ahead_waited(x->fs.ahead, &x->cursor, READ_AHEAD_STALL_NS - 1);
    read_ahead_waited(x->fs.ahead, &x->cursor, READ_AHEAD_STALL_NS);
    read_ahead_waited(x->fs.ahead, &copy, READ_AHEAD_STALL_NS);
    read_ahead_waited(x->fs.ahead, &none, READ_AHEAD_STALL_NS);
    read_ahead_waited(x->fs.ahead, NULL, READ_AHEAD_STALL_NS);
    read_ahead_get_stats(x->fs.ahead, &stats);
    assert_int_equal(stats.stalls, 1);
    assert_int_equal(read_ahead_list(x->fs.ahead, READ_PLAYBACK, s, 2), 1);
    assert_int_equal(s[0].ino, x->inode.ino);
    assert_int_equal(s[0].stalls, 1);
    assert_int_equal(s[0].position, 2 * CHUNK + PIECE);
    assert_int_equal(s[0].size, CHUNKS * CHUNK);
    assert_int_equal(s[0].film_bps, PACE);
    assert_true(s[0].buffered_ms > 0);
    assert_int_equal(read_ahead_list(x->fs.ahead, READ_COPY, s, 0), 1); /* counted, not listed */
    read_ahead_closed(x->fs.ahead, &copy);
    assert_int_equal(read_ahead_list(x->fs.ahead, READ_COPY, s, 2), 0);
}

static void probes_get_little_more_than_they_ask_for(void **state)
{
    struct fixture *x = *state;

    read_range(x, &x->cursor, 0, 4 * PIECE, 1000000000);
    read_range(x, &x->cursor, 29 * CHUNK, 29 * CHUNK + 2 * PIECE, 1000000000);
    await_quiet(x);
    assert_true((int64_t)from_stores(x) < 2 * (int64_t)CHUNK);
    assert_int_equal(state_of(x, 1), PREFETCH_ABSENT);
}

/* As ffprobe reads a film whose index is at its end. */
static void a_film_is_opened_in_two_round_trips(void **state)
{
    struct fixture *x = *state;
    struct chunk_reader_stats s;

    x->has_pack = true;
    read_range(x, &x->cursor, 0, PIECE, 1000000000);
    read_range(x, &x->cursor, CHUNKS * CHUNK - PIECE, CHUNKS * CHUNK, 1000000000);
    read_range(x, &x->cursor, PIECE, 16 * PIECE, 1000000000);
    await_quiet(x);
    chunk_reader_get_stats(x->fs.reader, &s);
    assert_in_range(s.round_trips, 1, 2); /* The pack may arrive before a read waits for it. */
    assert_in_range(from_stores(x), 0, 5 * CHUNK / 2);
    assert_int_equal(state_of(x, 3), PREFETCH_ABSENT);
    read_range(x, &x->cursor, 16 * PIECE, 8 * CHUNK, 1000000000); /* it is a copy after all */
    await_state(x, 9, PREFETCH_CACHED);
}

static void who_reads_only_once_or_begins_elsewhere_gets_no_pack(void **state)
{
    struct fixture *x = *state;
    struct read_cursor other = { 0 };

    x->has_pack = true;
    read_range(x, &x->cursor, 0, PIECE, 1000000000);
    await_description(x);
    read_range(x, &other, 15 * CHUNK, 15 * CHUNK + PIECE, 1000000000);
    read_range(x, &other, 20 * CHUNK, 20 * CHUNK + PIECE, 1000000000);
    await_quiet(x);
    assert_true((int64_t)from_stores(x) < (int64_t)CHUNK);
    read_ahead_closed(x->fs.ahead, &other);
}

/* Answers of the metadata are held up, so that fetches stay on their way. */
static void a_seek_keeps_what_is_on_its_way(void **state)
{
    struct fixture *x = *state;
    enum prefetch_state then;

    read_range(x, &x->cursor, 0, LONGEST_SCAN, 1000000000);
    pthread_mutex_lock(&x->rig->lock);
    read_range(x, &x->cursor, LONGEST_SCAN, LONGEST_SCAN + PIECE, 1000000000);
    then = state_of(x, 9);
    pthread_mutex_unlock(&x->rig->lock);
    assert_int_equal(then, PREFETCH_ON_ITS_WAY);
    read_range(x, &x->cursor, 20 * CHUNK, 20 * CHUNK + PIECE, 1000000000);
    await_state(x, 9, PREFETCH_CACHED);
}

static void pass_time(struct fixture *x, int64_t ns)
{
    x->clock.now_ns += ns;
    vs_exec_advance(x->exec, ns);
    vs_exec_run_all(x->exec);
}

static void nobody_s_fetches_end_after_the_linger(void **state)
{
    struct fixture *x = *state;
    enum prefetch_state early, late;
    struct chunk_reader_stats s;

    read_range(x, &x->cursor, 0, LONGEST_SCAN, 1000000000);
    pthread_mutex_lock(&x->rig->lock);
    read_range(x, &x->cursor, LONGEST_SCAN, LONGEST_SCAN + PIECE, 1000000000);
    read_ahead_closed(x->fs.ahead, &x->cursor);
    pass_time(x, PREFETCH_LINGER_NS - 1);
    early = state_of(x, 9);
    pass_time(x, VS_NS_PER_S);
    late = state_of(x, 9);
    pthread_mutex_unlock(&x->rig->lock);
    assert_int_equal(early, PREFETCH_ON_ITS_WAY);
    assert_int_equal(late, PREFETCH_ABSENT);
    chunk_reader_get_stats(x->fs.reader, &s);
    assert_true(s.cancelled > 0);
    await_quiet(x);
    vs_exec_advance(x->exec, 3600 * VS_NS_PER_S);
    assert_int_equal(vs_exec_run_all(x->exec), 0); /* silence */
}

static unsigned asked(struct chunk_rig *f)
{
    unsigned sum = 0;

    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        sum += store_twist_gets(f->twist[i]);
    return sum;
}

/* More than may be on their way at once: each that arrives makes room for the next. */
static void a_long_buffer_is_filled_in_turns(void **state)
{
    struct fixture *x = *state;

    x->chunk_ms = 1000;
    read_range(x, &x->cursor, 0, 4 * CHUNK, CHUNK);
    await_state(x, 28, PREFETCH_CACHED);
}

static void what_cannot_be_fetched_is_not_tried_again_without_a_read(void **state)
{
    struct fixture *x = *state;
    unsigned before;

    x->chunk_ms = 1000;
    read_range(x, &x->cursor, 0, 77 * PIECE, 1000000000);
    await_state(x, 7 + PREFETCH_COPY_CHUNKS, PREFETCH_CACHED);
    chunk_rig_down(x->rig, 31);
    read_range(x, &x->cursor, 77 * PIECE, 11 * CHUNK, CHUNK);
    await_quiet(x);
    before = asked(x->rig);
    await_quiet(x);
    assert_int_equal(asked(x->rig), before);
    chunk_rig_down(x->rig, 0);
}

static void a_version_that_was_replaced_is_not_prefetched(void **state)
{
    struct fixture *x = *state;

    read_range(x, &x->cursor, 0, 10 * PIECE, 1000000000);
    content_replaced(x->fs.meta, x->inode.ino, 2);
    read_range(x, &x->cursor, 10 * PIECE, 65 * PIECE, 1000000000);
    await_quiet(x);
    assert_int_equal(state_of(x, 8), PREFETCH_ABSENT);
}

/* Somebody else needs all memory but for two chunks. */
static void occupy(struct fixture *x)
{
    for (unsigned n = 0; n < (MEMORY >> 20) - 2; n++) {
        struct chunk_prefetch p = { .use = CHUNK_PLAYED, .needed_ns = INT64_MAX };
        uint64_t index;

        if (n % CHUNKS == 0) {
            open_film(x, 1 + n / CHUNKS);
            read_range(x, NULL, 0, PIECE, PACE); /* loads its manifest */
        }
        assert_int_equal(
            content_peek(x->inode.content, n % CHUNKS * (uint64_t)CHUNK, &p.chunk, &index), 1);
        chunk_reader_prefetch(x->fs.reader, &p);
        await_state(x, n % CHUNKS, PREFETCH_CACHED);
    }
    open_film(x, 0);
}

/* The plan sees room that is none, and more players than it looks at in one turn. Who reads must
 * not try for them again and again: the last read here would never be answered. */
static void many_players_and_no_memory_hold_up_nobody(void **state)
{
    struct fixture *x = *state;
    struct read_cursor cursor[40] = { 0 };

    occupy(x);
    for (unsigned i = 0; i < 40; i++)
        read_range(x, &cursor[i], i / 4 * CHUNK, (i / 4 + 2) * CHUNK + PIECE, PACE);
    await_quiet(x);
    for (unsigned i = 0; i < 40; i++)
        read_ahead_closed(x->fs.ahead, &cursor[i]);
}

static void it_goes_on_in_the_next_segment_of_the_manifest(void **state)
{
    struct fixture *x = *state;
    struct read_cursor cursor = { 0 };
    int64_t lens[300];
    struct mf_chunk chunk;
    uint64_t index;

    for (int n = 0; n < 300; n++)
        lens[n] = PIECE / 4;
    x->file = chunk_rig_file(x->rig, lens, 300, one);
    content_put(x->inode.content);
    x->inode.content = NULL;
    x->inode.ino = 100 + x->file;
    read_range(x, &cursor, 0, 63 * PIECE, 1000000000); /* up to chunk 252 */
    await_true(is_quiet(x) && content_peek(x->inode.content, 65 * PIECE, &chunk, &index) == 1);
    read_ahead_closed(x->fs.ahead, &cursor);
}

static void disk_open(struct fixture *x, uint64_t bytes)
{
    struct disk_cache_config config = {
        .path = "/cache", .bytes_max = bytes, .exec = x->rig->exec, .clock = &x->rig->clock.clock
    };
    struct disk_cache_stats s = { .is_listed = false };

    x->sim = fault_io_new();
    config.io = fault_io_boot(x->sim);
    assert_int_equal(disk_cache_new(&x->disk, &config), 0);
    await_true((disk_cache_get_stats(x->disk, &s), s.is_listed));
    chunk_reader_env(x->fs.reader)->disk = x->disk;
}

static uint64_t chunks_on_disk(struct fixture *x)
{
    struct disk_cache_stats s;

    disk_cache_get_stats(x->disk, &s);
    return s.bytes / CHUNK; /* those that are written */
}

static void await_on_disk(struct fixture *x, uint64_t chunks)
{
    await_true(is_quiet(x) && chunks_on_disk(x) >= chunks);
}

/* The whole film has two minutes. Its first chunk was read in parts, and is there as well. */
static void the_next_minutes_of_a_player_are_on_the_disk(void **state)
{
    struct fixture *x = *state;

    disk_open(x, UINT64_C(1) << 30);
    read_range(x, &x->cursor, 0, 2 * CHUNK + PIECE, PACE);
    await_on_disk(x, CHUNKS);
    assert_int_equal(state_of(x, 11), PREFETCH_ABSENT); /* memory keeps its seconds */
    chunk_rig_down(x->rig, 31);
    read_range(x, &x->cursor, 2 * CHUNK + PIECE, CHUNKS * CHUNK, PACE);
    chunk_rig_down(x->rig, 0);
}

static void players_leave_half_of_a_small_disk_cache(void **state)
{
    struct fixture *x = *state;

    disk_open(x, 32 * CHUNK);
    read_range(x, &x->cursor, 0, 2 * CHUNK + PIECE, PACE);
    await_on_disk(x, 2 + 16);
    assert_in_range(chunks_on_disk(x), 18, 20);
}

static void report_hard_disk(void *arg, struct store_health *h)
{
    (void)arg;
    h->disk_type = DISK_HDD;
}

static void a_video_from_hard_disks_is_cached_to_its_end(void **state)
{
    const struct store_twist twist = { .healthy = report_hard_disk };
    struct fixture *x = *state;

    x->chunk_ms = 200000; /* so that PREFETCH_DISK_S is less than two chunks */
    disk_open(x, UINT64_C(1) << 30);
    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        store_twist_set(x->rig->twist[i], &twist);
    for (uint64_t at = 0; at < 9 * CHUNK; at += PIECE, await_quiet(x))
        read_range(x, &x->cursor, at, at + PIECE, CHUNK / 200);
    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        store_twist_set(x->rig->twist[i], NULL);
    await_on_disk(x, CHUNKS);
}

static void a_copy_leaves_the_disk_alone(void **state)
{
    struct fixture *x = *state;

    disk_open(x, UINT64_C(1) << 30);
    read_range(x, &x->cursor, 0, CHUNKS * CHUNK, 2000000); /* its pace is known after 2 s */
    await_quiet(x);
    assert_true(chunks_on_disk(x) <= 4 + PREFETCH_COPY_CHUNKS + 2);
}

static void nothing_goes_to_the_disk_for_a_player_that_has_gone(void **state)
{
    struct fixture *x = *state;
    uint64_t chunks;

    disk_open(x, UINT64_C(1) << 30);
    read_range(x, &x->cursor, 0, 2 * CHUNK, PACE);
    read_ahead_closed(x->fs.ahead, &x->cursor);
    pass_time(x, 2 * PREFETCH_LINGER_NS);
    await_quiet(x);
    chunks = chunks_on_disk(x);
    await_quiet(x);
    assert_int_equal(chunks_on_disk(x), chunks);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_copy_finds_the_next_chunks_in_the_cache),
        TEST(a_player_gets_thirty_seconds_without_a_read_in_hand),
        TEST(a_long_wait_of_a_player_is_a_stall),
        TEST(probes_get_little_more_than_they_ask_for),
        TEST(a_film_is_opened_in_two_round_trips),
        TEST(who_reads_only_once_or_begins_elsewhere_gets_no_pack),
        TEST(a_seek_keeps_what_is_on_its_way),
        TEST(nobody_s_fetches_end_after_the_linger),
        TEST(a_long_buffer_is_filled_in_turns),
        TEST(what_cannot_be_fetched_is_not_tried_again_without_a_read),
        TEST(a_version_that_was_replaced_is_not_prefetched),
        TEST(many_players_and_no_memory_hold_up_nobody),
        TEST(it_goes_on_in_the_next_segment_of_the_manifest),
        TEST(the_next_minutes_of_a_player_are_on_the_disk),
        TEST(players_leave_half_of_a_small_disk_cache),
        TEST(a_video_from_hard_disks_is_cached_to_its_end),
        TEST(a_copy_leaves_the_disk_alone),
        TEST(nothing_goes_to_the_disk_for_a_player_that_has_gone),
    };

    return cmocka_run_group_tests(tests, chunk_rig_setup, chunk_rig_teardown);
}
