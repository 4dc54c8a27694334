/* What a handle gets in advance when many others read, and when it keeps seeking. Time stands
 * still, and all background work finishes after each read. */
#include "common/os/waiter.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/read/read_op.h"
#include "fs/mount/read/read_stream.h"
#include "tests/support/chunk_rig.h"
#include "tests/support/exec_counted.h"
#include "tests/support/exec_serial.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define CHUNK  1000000u
#define CHUNKS 60u
#define PIECE  100000u
#define MEMORY (128u << 20)

struct fixture {
    struct chunk_rig *rig;
    struct vs_exec *exec; /* plans when told */
    struct vsfs fs;
    struct inode inode;
    struct read_cursor cursor;
};

static int set_up(void **state)
{
    struct fixture *x = calloc(1, sizeof(*x));
    int64_t lens[CHUNKS];

    assert_non_null(x);
    x->rig = *state;
    for (unsigned n = 0; n < CHUNKS; n++)
        lens[n] = CHUNK;
    if (x->rig->file_count == 0)
        chunk_rig_file(x->rig, lens, CHUNKS, rs32);
    x->inode.ino = 100;
    pthread_mutex_init(&x->inode.lock, NULL);
    x->fs.stores.clock = &x->rig->clock.clock;
    x->fs.meta = &x->rig->meta;
    assert_int_equal(vs_exec_serial_new(&x->exec), 0);
    assert_int_equal(
        chunk_reader_new(&x->fs.reader, &x->rig->stores, x->fs.meta, x->rig->exec, MEMORY), 0);
    assert_int_equal(
        read_ahead_new(&x->fs.ahead, x->fs.reader, x->fs.meta, x->exec, x->fs.stores.clock), 0);
    *state = x;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *x = *state;

    read_ahead_stop(x->fs.ahead);
    vs_exec_stop(x->exec);
    chunk_reader_free(x->fs.reader);
    read_ahead_free(x->fs.ahead);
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

static void read_range(struct fixture *x, struct read_cursor *cursor, uint64_t from, uint64_t to)
{
    for (; from < to; from += PIECE) {
        struct reading w = {
            .op = { .offset = from, .bytes = PIECE, .cursor = cursor, .done = op_done },
            .waiter = WAITER_INIT
        };

        if (read_op_start(&x->fs, &x->inode, &w.op) == 0)
            waiter_wait(&w.waiter);
        assert_int_equal(w.op.status, 0);
        read_op_put(&w.op);
        do
            vs_exec_await_idle(x->rig->exec);
        while (vs_exec_run_all(x->exec) > 0);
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

static void a_thumbnail_gets_no_prefetch(void **state)
{
    struct fixture *x = *state;

    read_range(x, &x->cursor, 0, 4 * CHUNK);
    assert_int_equal(state_of(x, 5), PREFETCH_ABSENT);
}

static void a_copy_gets_no_more_ahead_than_it_has_read(void **state)
{
    struct fixture *x = *state;

    read_range(x, &x->cursor, 0, 5 * CHUNK + 4 * PIECE);
    assert_int_equal(state_of(x, 10), PREFETCH_CACHED);
    assert_int_equal(state_of(x, 11), PREFETCH_ABSENT);
}

/* Make a copy read beside enough other handles to be in a crowd. */
static void copy_in_a_crowd(struct fixture *x)
{
    struct read_cursor others[PREFETCH_CROWD] = { 0 };

    for (unsigned i = 0; i < PREFETCH_CROWD; i++)
        read_range(x, &others[i], 20 * CHUNK, 20 * CHUNK + PIECE);
    read_range(x, &x->cursor, 0, 7 * CHUNK);
    for (unsigned i = 0; i < PREFETCH_CROWD; i++)
        read_ahead_closed(x->fs.ahead, &others[i]);
}

static void a_copy_gets_no_prefetch_while_many_others_read(void **state)
{
    struct fixture *x = *state;

    copy_in_a_crowd(x);
    assert_int_equal(state_of(x, 8), PREFETCH_ABSENT);
    read_range(x, &x->cursor, 7 * CHUNK, 8 * CHUNK + PIECE);
    assert_int_equal(state_of(x, 8 + PREFETCH_COPY_CHUNKS), PREFETCH_CACHED);
}

static void report_hard_disk(void *arg, struct store_health *h)
{
    (void)arg;
    h->disk_type = DISK_HDD;
}

static void report_bucket(void *arg, struct store_health *h)
{
    (void)arg;
    h->place = VS_PLACE_BUCKET;
}

static void twist_stores(struct fixture *x, const struct store_twist *twist)
{
    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        store_twist_set(x->rig->twist[i], twist);
}

static void expect_prefetch_in_a_crowd(struct fixture *x, const struct store_twist *twist)
{
    twist_stores(x, twist);
    copy_in_a_crowd(x);
    twist_stores(x, NULL);
    assert_int_equal(state_of(x, 8), PREFETCH_CACHED);
}

static void hard_disks_get_prefetches_in_a_crowd(void **state)
{
    expect_prefetch_in_a_crowd(*state, &(struct store_twist){ .healthy = report_hard_disk });
}

static void buckets_get_prefetches_in_a_crowd(void **state)
{
    expect_prefetch_in_a_crowd(*state, &(struct store_twist){ .healthy = report_bucket });
}

static void bursts_after_the_first_do_not_wait_for_placements(void **state)
{
    struct fixture *x = *state;
    unsigned before;

    twist_stores(x, &(struct store_twist){ .healthy = report_hard_disk });
    read_range(x, &x->cursor, 0, 7 * CHUNK);
    assert_int_equal(state_of(x, 8), PREFETCH_CACHED);
    assert_int_equal(state_of(x, 2 * CHUNKS / 3), PREFETCH_ABSENT);
    before = x->rig->register_reads;
    read_range(x, &x->cursor, 7 * CHUNK, CHUNKS * CHUNK);
    twist_stores(x, NULL);
    assert_int_equal(x->rig->register_reads, before);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_thumbnail_gets_no_prefetch),
        TEST(a_copy_gets_no_more_ahead_than_it_has_read),
        TEST(a_copy_gets_no_prefetch_while_many_others_read),
        TEST(hard_disks_get_prefetches_in_a_crowd),
        TEST(buckets_get_prefetches_in_a_crowd),
        TEST(bursts_after_the_first_do_not_wait_for_placements),
    };

    return cmocka_run_group_tests(tests, chunk_rig_setup, chunk_rig_teardown);
}
