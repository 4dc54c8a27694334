/* What the disk cache has needs neither stores nor metadata; what it has wrong comes from them. */
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "sched/disk/chunk_file.h"
#include "sched/fetch/fetch.h"
#include "tests/support/await.h"
#include "tests/support/chunk_rig.h"
#include "tests/support/fault_io.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define BYTES 500000u

struct fixture {
    struct chunk_rig *rig;
    struct fault_io *sim;
    struct disk_cache *disk;
    struct vs_io *io; /* of the disk */
};

static void open_disk(struct fixture *x)
{
    const struct disk_cache_config config = { .io = fault_io_boot(x->sim),
                                              .path = "/cache",
                                              .bytes_max = 64u << 20,
                                              .exec = x->rig->exec,
                                              .clock = &x->rig->clock.clock };
    struct disk_cache_stats s = { .is_listed = false };

    x->io = config.io;
    assert_int_equal(disk_cache_new(&x->disk, &config), 0);
    await_true((disk_cache_get_stats(x->disk, &s), s.is_listed));
    chunk_rig_fresh_reader(x->rig);
    chunk_reader_env(x->rig->reader)->disk = x->disk;
}

static void close_disk(struct fixture *x)
{
    struct disk_cache *old = x->disk;

    disk_cache_stop(old);
    chunk_rig_fresh_reader(x->rig); /* waits for its fetches */
    disk_cache_free(old);
    x->disk = NULL;
}

static int set_up(void **state)
{
    struct fixture *x = calloc(1, sizeof(*x));
    void *rig = NULL;

    assert_non_null(x);
    assert_int_equal(chunk_rig_setup(&rig), 0);
    x->rig = rig;
    x->sim = fault_io_new();
    open_disk(x);
    *state = x;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *x = *state;
    void *rig = x->rig;

    close_disk(x);
    chunk_rig_teardown(&rig);
    fault_io_free(x->sim);
    free(x);
    return 0;
}

struct fetching {
    struct chunk_fetch fetch;
    struct waiter waiter;
};

static void fetch_done(struct chunk_fetch *f)
{
    waiter_wake(&vs_container_of(f, struct fetching, fetch)->waiter);
}

static int fetch(struct fixture *x, unsigned c, uint32_t offset, uint32_t bytes)
{
    struct fetching g = { .fetch = { .env = chunk_reader_env(x->rig->reader),
                                     .chunk = x->rig->at[c].chunk,
                                     .offset = offset,
                                     .bytes = bytes,
                                     .done = fetch_done },
                          .waiter = WAITER_INIT };

    chunk_fetch_start(&g.fetch);
    waiter_wait(&g.waiter);
    if (g.fetch.status == 0)
        assert_memory_equal(g.fetch.data, x->rig->at[c].bytes + offset, bytes);
    pool_buf_put(g.fetch.mem);
    return g.fetch.status;
}

/* A player fetches the chunk whole, and the mount is started again. */
static unsigned played(struct fixture *x, struct vs_redundancy red)
{
    unsigned c = chunk_rig_write(x->rig, BYTES, red);

    disk_cache_expect(x->disk, &x->rig->at[c].chunk.id, DISK_WORTH_PLAYED);
    assert_int_equal(fetch(x, c, 0, BYTES), 0);
    close_disk(x);
    open_disk(x);
    return c;
}

static void with_all_stores_down_it_comes_from_the_disk(void **state)
{
    const struct vs_redundancy forms[] = { rs32, three };
    struct fixture *x = *state;

    for (unsigned i = 0; i < 2; i++) {
        unsigned c = played(x, forms[i]), reads = x->rig->register_reads;

        chunk_rig_down(x->rig, 31);
        assert_int_equal(fetch(x, c, 0, BYTES), 0);
        assert_int_equal(fetch(x, c, 100000, 300000), 0);
        assert_int_equal(fetch(x, c, BYTES - 1, 1), 0);
        assert_int_equal(x->rig->register_reads, reads);
        chunk_rig_down(x->rig, 0);
    }
}

static void wrong_bytes_on_the_disk_are_fetched_from_the_stores(void **state)
{
    struct fixture *x = *state;
    unsigned c = played(x, rs32);
    char name[VS_ID_TEXT_BYTES];
    struct disk_cache_stats s;

    vs_id_to_text(&x->rig->at[c].chunk.id, name);
    assert_int_equal(fault_io_flip_bit(x->sim, name, CHUNK_FILE_HEAD_BYTES + 200000, 1), 0);
    assert_int_equal(fetch(x, c, 0, BYTES), 0);
    disk_cache_get_stats(x->disk, &s);
    assert_int_equal(s.corrupt, 1);
    assert_int_equal(s.hits, 0);
}

/* Reads of files wait until the disk has counted as late. */
static struct vs_io_ops slow_ops;
static int64_t (*fast_pread)(struct vs_file *f, void *dst, size_t len, uint64_t offset);
static struct fixture *slow;

static int64_t slow_pread(struct vs_file *f, void *dst, size_t len, uint64_t offset)
{
    struct disk_cache_stats s = { .late = 0 };

    slow->rig->clock.now_ns += DISK_CACHE_LATE_NS;
    while (s.late == 0) {
        disk_cache_get_stats(slow->disk, &s);
        usleep(1000);
    }
    return fast_pread(f, dst, len, offset);
}

static void a_slow_disk_is_waited_for_when_the_stores_are_down(void **state)
{
    struct fixture *x = *state;
    unsigned c = played(x, rs32);

    slow_ops = *x->io->ops;
    fast_pread = slow_ops.pread;
    slow_ops.pread = slow_pread;
    x->io->ops = &slow_ops;
    slow = x;
    chunk_rig_down(x->rig, 31);
    assert_int_equal(fetch(x, c, 0, BYTES), 0);
    chunk_rig_down(x->rig, 0);
}

static void parts_of_chunks_are_not_written(void **state)
{
    struct fixture *x = *state;
    unsigned c = chunk_rig_write(x->rig, BYTES, rs32);
    struct disk_cache_stats s;

    disk_cache_expect(x->disk, &x->rig->at[c].chunk.id, DISK_WORTH_PLAYED);
    assert_int_equal(fetch(x, c, 0, BYTES - 1), 0);
    assert_int_equal(fetch(x, c, 1, BYTES - 1), 0);
    disk_cache_get_stats(x->disk, &s);
    assert_int_equal(s.chunks, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(with_all_stores_down_it_comes_from_the_disk),
        TEST(wrong_bytes_on_the_disk_are_fetched_from_the_stores),
        TEST(a_slow_disk_is_waited_for_when_the_stores_are_down),
        TEST(parts_of_chunks_are_not_written),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
