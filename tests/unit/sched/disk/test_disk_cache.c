/* What players used comes from the disk, also after a restart; scans, damage, a full, a broken and
 * a slow disk change nothing but where bytes come from. */
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "sched/disk/chunk_file.h"
#include "sched/disk/disk_cache.h"
#include "tests/support/await.h"
#include "tests/support/fault_io.h"
#include "tests/support/rand_bytes.h"
#include "tests/support/temp_dir.h"
#include <dirent.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define CHUNK      (1u << 20)
#define FILE_BYTES (CHUNK + CHUNK_FILE_HEAD_BYTES)

struct fixture {
    char dir[TEMP_DIR_BYTES];
    struct fault_io *sim; /* NULL: real files */
    struct vs_exec *exec;
    struct buf_pool pool;
    struct disk_cache *cache;
};

static struct disk_cache_stats stats_of(struct fixture *x)
{
    struct disk_cache_stats s;

    disk_cache_get_stats(x->cache, &s);
    return s;
}

static void await_listed(struct fixture *x)
{
    await_true(stats_of(x).is_listed);
}

/* A cache for so many chunks, with what the directory has. */
static void start(struct fixture *x, unsigned chunks)
{
    struct disk_cache_config config = { .path = x->dir,
                                        .bytes_max = (uint64_t)chunks * FILE_BYTES,
                                        .exec = x->exec };

    if (x->sim != NULL)
        config.io = fault_io_boot(x->sim);
    else
        assert_int_equal(vs_io_posix_new(&config.io, x->dir), 0);
    assert_int_equal(disk_cache_new(&x->cache, &config), 0);
    await_listed(x);
}

/* All that was put is written then. */
static void stop(struct fixture *x)
{
    disk_cache_stop(x->cache);
    disk_cache_free(x->cache);
    x->cache = NULL;
}

static void restart(struct fixture *x, unsigned chunks)
{
    stop(x);
    start(x, chunks);
}

static int set_up(void **state)
{
    struct fixture *x = calloc(1, sizeof(*x));

    assert_non_null(x);
    temp_dir_make(x->dir);
    buf_pool_init(&x->pool, 0);
    assert_int_equal(vs_exec_start(&x->exec, "test", 1), 0);
    *state = x;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *x = *state;

    stop(x);
    vs_exec_stop(x->exec);
    buf_pool_close(&x->pool);
    fault_io_free(x->sim);
    temp_dir_remove(x->dir);
    free(x);
    return 0;
}

static struct vs_id id_of(unsigned n)
{
    return vs_id_make(1, 1, n + 1, VS_ID_CHUNK);
}

static void fill(unsigned n, uint8_t *bytes)
{
    struct vs_rand r;

    vs_rand_init(&r, n + 1);
    vs_rand_bytes(&r, bytes, CHUNK);
}

/* Chunk n is fetched for such a reader. */
static void fetch(struct fixture *x, unsigned n, enum disk_worth worth)
{
    struct pool_buf *mem = pool_buf_new(&x->pool, CHUNK);
    struct vs_id id = id_of(n);

    assert_non_null(mem);
    fill(n, mem->bytes);
    disk_cache_expect(x->cache, &id, worth);
    disk_cache_put(x->cache, &id, mem, mem->bytes, CHUNK);
    pool_buf_put(mem);
}

static void fetch_all(struct fixture *x, unsigned from, unsigned to, enum disk_worth worth)
{
    for (unsigned n = from; n < to; n++)
        fetch(x, n, worth);
}

struct getting {
    struct disk_get get;
    struct waiter waiter;
};

static void get_done(struct disk_get *g)
{
    waiter_wake(&vs_container_of(g, struct getting, get)->waiter);
}

/* -ENOENT: it is not there. The bytes are checked. */
static int get_when(struct fixture *x, unsigned n, uint32_t offset, uint32_t bytes, bool is_patient)
{
    struct getting g = { .get = { .chunk = id_of(n),
                                  .chunk_bytes = CHUNK,
                                  .offset = offset,
                                  .bytes = bytes,
                                  .is_patient = is_patient,
                                  .pool = &x->pool,
                                  .done = get_done },
                         .waiter = WAITER_INIT };
    static uint8_t want[CHUNK];

    if (!disk_cache_get(x->cache, &g.get))
        return -ENOENT;
    waiter_wait(&g.waiter);
    if (g.get.status == 0) {
        fill(n, want);
        assert_memory_equal(g.get.data, want + offset, bytes);
    }
    pool_buf_put(g.get.mem);
    return g.get.status;
}

/* However busy the machine is. */
static int get(struct fixture *x, unsigned n, uint32_t offset, uint32_t bytes)
{
    return get_when(x, n, offset, bytes, true);
}

/* How many of these chunks are there. */
static unsigned there(struct fixture *x, unsigned from, unsigned to)
{
    unsigned sum = 0;

    for (unsigned n = from; n < to; n++)
        sum += get(x, n, 0, CHUNK) == 0;
    return sum;
}

static void what_was_played_is_there_after_a_restart(void **state)
{
    struct fixture *x = *state;

    start(x, 10);
    fetch_all(x, 0, 4, DISK_WORTH_PLAYED);
    restart(x, 10);
    assert_int_equal(there(x, 0, 5), 4);
    assert_int_equal(get(x, 2, 12345, 70000), 0);
    assert_int_equal(get(x, 2, CHUNK - 1, 1), 0);
    assert_int_equal(stats_of(x).bytes, 4 * FILE_BYTES);
    assert_int_equal(stats_of(x).chunks, 4);
    assert_int_equal(stats_of(x).hits, 6);
    assert_int_equal(stats_of(x).hit_bytes, 4 * CHUNK + 70001);
}

static void a_copy_is_kept_when_it_is_repeated(void **state)
{
    struct fixture *x = *state;

    start(x, 10);
    fetch_all(x, 0, 4, DISK_WORTH_COPIED);
    restart(x, 10);
    assert_int_equal(there(x, 0, 4), 0);
    fetch_all(x, 0, 1, DISK_WORTH_COPIED);
    fetch_all(x, 0, 1, DISK_WORTH_COPIED);
    restart(x, 10);
    assert_int_equal(there(x, 0, 4), 1);
}

/* Only a player knows what it will read: other reads of whole chunks leave no trace. */
static void what_nobody_expects_is_not_written(void **state)
{
    struct fixture *x = *state;
    struct pool_buf *mem = pool_buf_new(&x->pool, CHUNK);
    struct vs_id id = id_of(0);

    start(x, 10);
    disk_cache_put(x->cache, &id, mem, mem->bytes, CHUNK);
    pool_buf_put(mem);
    restart(x, 10);
    assert_int_equal(stats_of(x).chunks, 0);
}

static void a_scan_does_not_push_out_what_was_played(void **state)
{
    struct fixture *x = *state;

    start(x, 40);
    fetch_all(x, 0, 30, DISK_WORTH_PLAYED);
    restart(x, 40);
    for (unsigned n = 100; n < 300; n++) { /* it looks like a player at the start of each film */
        fetch(x, n, n % 10 < 3 ? DISK_WORTH_PERHAPS : DISK_WORTH_COPIED);
        if (n % 20 == 19)
            restart(x, 40);
    }
    assert_int_equal(there(x, 0, 30), 30);
    assert_in_range(stats_of(x).bytes, 35 * FILE_BYTES, 40 * FILE_BYTES);
}

static void the_least_recently_played_goes_first(void **state)
{
    struct fixture *x = *state;

    start(x, 4);
    fetch_all(x, 0, 4, DISK_WORTH_PLAYED);
    restart(x, 4);
    assert_int_equal(get(x, 0, 0, 1), 0);
    fetch_all(x, 4, 6, DISK_WORTH_PLAYED);
    restart(x, 4);
    assert_int_equal(there(x, 0, 6), 4);
    assert_int_equal(get(x, 0, 0, 1), 0);
    restart(x, 2); /* the limit was lowered */
    assert_int_equal(there(x, 0, 6), 2);
}

static void a_damaged_file_is_removed_and_written_anew(void **state)
{
    struct fixture *x = *state;
    char path[TEMP_DIR_BYTES + VS_ID_TEXT_BYTES + 1], name[VS_ID_TEXT_BYTES];
    struct vs_id id = id_of(1);
    uint8_t byte = 0;
    int fd;

    start(x, 4);
    fetch_all(x, 0, 2, DISK_WORTH_PLAYED);
    restart(x, 4);
    vs_id_to_text(&id, name);
    snprintf(path, sizeof(path), "%s/%s", x->dir, name);
    fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0 && pread(fd, &byte, 1, FILE_BYTES / 2) == 1);
    byte ^= 4;
    assert_int_equal(pwrite(fd, &byte, 1, FILE_BYTES / 2), 1);
    close(fd);
    assert_int_equal(get(x, 1, 0, CHUNK), -VS_ECORRUPT);
    assert_int_equal(access(path, F_OK), -1);
    assert_true(disk_cache_wants(x->cache, &id));
    fetch(x, 1, DISK_WORTH_PLAYED);
    restart(x, 4);
    assert_int_equal(there(x, 0, 2), 2);
}

/* Somebody has emptied the directory. */
static void files_may_vanish(void **state)
{
    struct fixture *x = *state;
    char path[TEMP_DIR_BYTES + VS_ID_TEXT_BYTES + 1], name[VS_ID_TEXT_BYTES];
    struct vs_id id = id_of(0);

    start(x, 4);
    fetch(x, 0, DISK_WORTH_PLAYED);
    restart(x, 4);
    vs_id_to_text(&id, name);
    snprintf(path, sizeof(path), "%s/%s", x->dir, name);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(get(x, 0, 0, CHUNK), -ENOENT);
    assert_int_equal(stats_of(x).chunks, 0);
}

static void foreign_files_stay_and_torn_ones_go(void **state)
{
    static const char *const names[] = { "new", "film.mkv", "lock",
                                         "0123456789ABCDEF0123456789abcdef" };
    struct fixture *x = *state;
    char path[2 * TEMP_DIR_BYTES];

    for (unsigned i = 0; i < 4; i++) {
        snprintf(path, sizeof(path), "%s/%s", x->dir, names[i]);
        close(open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    }
    start(x, 4);
    assert_int_equal(stats_of(x).chunks, 0);
    for (unsigned i = 0; i < 4; i++) {
        snprintf(path, sizeof(path), "%s/%s", x->dir, names[i]);
        assert_int_equal(access(path, F_OK), i == 0 ? -1 : 0);
    }
}

/* ---- disks that fail ---- */

static void a_full_disk_keeps_what_it_can(void **state)
{
    struct fixture *x = *state;

    x->sim = fault_io_new();
    fault_io_set_capacity(x->sim, 20 * FILE_BYTES);
    start(x, 100);
    for (unsigned n = 0; n < 30; n += 5) {
        fetch_all(x, n, n + 5, DISK_WORTH_PLAYED);
        restart(x, 100);
    }
    assert_in_range(there(x, 0, 30), 17, 19); /* a share stays free */
    assert_int_equal(get(x, 29, 0, CHUNK), 0);
    fault_io_set_capacity(x->sim, 18 * FILE_BYTES); /* others take what was free */
    fetch(x, 30, DISK_WORTH_PLAYED);
    restart(x, 100);
    assert_int_equal(get(x, 30, 0, CHUNK), 0);
    assert_in_range(stats_of(x).chunks, 14, 18);
    fault_io_set_capacity(x->sim, 0);
    fetch(x, 31, DISK_WORTH_PLAYED);
    restart(x, 100);
    assert_int_equal(there(x, 30, 32), 1);
    fault_io_set_capacity(x->sim, 20 * FILE_BYTES); /* there is room again */
    fetch_all(x, 40, 45, DISK_WORTH_PLAYED);
    restart(x, 100);
    assert_int_equal(there(x, 40, 45), 5);
}

static void a_disk_that_refuses_a_write_is_not_written_again(void **state)
{
    struct fixture *x = *state;
    struct vs_id id = id_of(7);

    x->sim = fault_io_new();
    start(x, 10);
    fetch(x, 0, DISK_WORTH_PLAYED);
    restart(x, 10);
    fault_io_fail_at(x->sim, FAULT_IO_WRITE, 0, -EIO, false);
    fetch(x, 1, DISK_WORTH_PLAYED);
    while (!stats_of(x).has_failed)
        usleep(1000);
    fetch(x, 2, DISK_WORTH_PLAYED);
    assert_false(disk_cache_wants(x->cache, &id));
    assert_int_equal(there(x, 0, 3), 1);
    restart(x, 10);
    assert_int_equal(there(x, 0, 3), 1);
}

/* Reads that wait until the test says so. */
static struct vs_io_ops slow_ops;
static int64_t (*fast_pread)(struct vs_file *f, void *dst, size_t len, uint64_t offset);
static struct waiter let_go = WAITER_INIT;

static int64_t slow_pread(struct vs_file *f, void *dst, size_t len, uint64_t offset)
{
    waiter_wait(&let_go);
    waiter_wake(&let_go);
    return fast_pread(f, dst, len, offset);
}

static void a_slow_disk_holds_nobody_up(void **state)
{
    struct fixture *x = *state;
    struct disk_cache_config config = { .path = x->dir,
                                        .bytes_max = 4 * FILE_BYTES,
                                        .exec = x->exec };
    int64_t began_ns;

    start(x, 4);
    fetch_all(x, 0, 2, DISK_WORTH_PLAYED);
    stop(x);
    assert_int_equal(vs_io_posix_new(&config.io, x->dir), 0);
    slow_ops = *config.io->ops;
    fast_pread = slow_ops.pread;
    slow_ops.pread = slow_pread;
    config.io->ops = &slow_ops;
    assert_int_equal(disk_cache_new(&x->cache, &config), 0);
    await_listed(x);
    began_ns = vs_now_ns(&vs_clock_system);
    assert_int_equal(get_when(x, 0, 0, CHUNK, false), -ETIMEDOUT);
    assert_true(vs_now_ns(&vs_clock_system) - began_ns >= DISK_CACHE_LATE_NS);
    assert_int_equal(get_when(x, 1, 0, CHUNK, false), -ENOENT); /* it is not asked meanwhile */
    assert_int_equal(stats_of(x).late, 1);
    waiter_wake(&let_go);
    await_true(get_when(x, 1, 0, CHUNK, false) == 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_was_played_is_there_after_a_restart),
        TEST(a_copy_is_kept_when_it_is_repeated),
        TEST(what_nobody_expects_is_not_written),
        TEST(a_scan_does_not_push_out_what_was_played),
        TEST(the_least_recently_played_goes_first),
        TEST(a_damaged_file_is_removed_and_written_anew),
        TEST(files_may_vanish),
        TEST(foreign_files_stay_and_torn_ones_go),
        TEST(a_full_disk_keeps_what_it_can),
        TEST(a_disk_that_refuses_a_write_is_not_written_again),
        TEST(a_slow_disk_holds_nobody_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
