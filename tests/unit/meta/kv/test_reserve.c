/* The reserve, and databases that use it, on a real file system that is full. */
#include "common/base/rand.h"
#include "common/os/free_space.h"
#include "meta/kv/kv.h"
#include "meta/kv/reserve.h"
#include "tests/support/full_disk.h"
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define DISK_BYTES    (160u << 20)
#define RESERVE_FILES 2u /* on a disk of that size */
#define VALUE_BYTES   (200u << 10)
#define WRITES_MAX    1000u

struct fixture {
    struct loop_fs fs;
    int dir_fd;
    char db[96];
    struct kv *kv;
    uint32_t written; /* keys 0 .. written - 1 were acknowledged */
};

static int setup(void **state)
{
    *state = calloc(1, sizeof(struct fixture));
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    kv_close(f->kv);
    if (f->fs.mounted)
        close(f->dir_fd);
    loop_fs_close(&f->fs);
    free(f);
    return 0;
}

static struct fixture *begin(void **state)
{
    struct fixture *f = *state;

    full_disk_new(&f->fs, DISK_BYTES);
    f->dir_fd = open(f->fs.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* RocksDB's threads outlive a test, and stay in its mount namespace. */
    snprintf(f->db, sizeof(f->db), "/proc/self/fd/%d/db", f->dir_fd);
    return f;
}

static void value_of(uint32_t key, uint64_t value[VALUE_BYTES / 8])
{
    struct vs_rand rand;

    vs_rand_init(&rand, key);
    for (size_t i = 0; i < VALUE_BYTES / 8; i++)
        value[i] = vs_rand_u64(&rand);
}

static int write_next(struct fixture *f)
{
    static uint64_t value[VALUE_BYTES / 8];
    struct kv_batch *b;
    int r;

    assert_true(f->written < WRITES_MAX);
    value_of(f->written, value);
    assert_int_equal(kv_batch_new(&b), 0);
    kv_batch_put(b, &f->written, sizeof(f->written), value, sizeof(value));
    r = kv_write(f->kv, b, true);
    kv_batch_free(b);
    f->written += r == 0;
    return r;
}

static void assert_all_there(struct fixture *f)
{
    static uint64_t value[VALUE_BYTES / 8];
    struct vs_buf got = { 0 };

    for (uint32_t key = 0; key < f->written; key++) {
        value_of(key, value);
        assert_int_equal(kv_get(f->kv, &key, sizeof(key), &got), 0);
        assert_true(got.len == sizeof(value) && memcmp(got.data, value, sizeof(value)) == 0);
    }
    vs_buf_close(&got);
}

static void close_db(struct fixture *f)
{
    kv_close(f->kv);
    f->kv = NULL;
}

static void the_reserve_is_released_file_by_file_and_refilled(void **state)
{
    struct fixture *f = begin(state);

    assert_true(kv_reserve_refill(f->dir_fd, true));
    full_disk_fill(&f->fs, 0);
    for (unsigned n = 1; n <= RESERVE_FILES; n++) {
        assert_false(kv_reserve_refill(f->dir_fd, false));
        assert_true(kv_reserve_release(f->dir_fd));
        assert_true(free_space_of(f->dir_fd).free_bytes >= (uint64_t)n * KV_RESERVE_FILE_BYTES);
    }
    assert_false(kv_reserve_release(f->dir_fd));
    assert_false(kv_reserve_refill(f->dir_fd, false));
    full_disk_free(&f->fs);
    assert_true(kv_reserve_refill(f->dir_fd, false));
    assert_true(kv_reserve_release(f->dir_fd));
}

static void a_sparse_copy_of_the_reserve_is_allocated_again(void **state)
{
    struct fixture *f = begin(state);
    uint64_t before;
    int fd;

    assert_true(kv_reserve_refill(f->dir_fd, true));
    before = free_space_of(f->dir_fd).free_bytes;
    fd = openat(f->dir_fd, "reserve.1", O_WRONLY | O_TRUNC | O_CLOEXEC);
    assert_int_equal(ftruncate(fd, KV_RESERVE_FILE_BYTES), 0);
    close(fd);
    assert_true(kv_reserve_refill(f->dir_fd, true));
    assert_true(free_space_of(f->dir_fd).free_bytes <= before);
}

/* The other program takes whatever is free before each write. */
static void writes_use_up_the_reserve_then_fail_and_resume(void **state)
{
    struct fixture *f = begin(state);
    const uint8_t *key, *value;
    size_t key_len, value_len;
    struct kv_view *view;
    struct kv *second;
    int r;

    assert_int_equal(kv_rocks_open(&f->kv, f->db, true, KV_ACCEPTOR), 0);
    assert_true(kv_reserve_refill(f->dir_fd, true));
    assert_int_equal(write_next(f), 0);
    assert_int_equal(kv_view_open(f->kv, &view), 0);
    do {
        full_disk_fill(&f->fs, 0);
        r = write_next(f);
    } while (r == 0);
    assert_int_equal(r, -ENOSPC);
    assert_false(kv_reserve_release(f->dir_fd));
    assert_true(f->written * VALUE_BYTES > 6u << 20); /* more than one log holds */
    assert_all_there(f);
    assert_int_equal(kv_view_next(view, &key, &key_len, &value, &value_len), -ESTALE);
    kv_view_close(view);
    assert_int_equal(kv_rocks_open(&second, f->db, false, KV_ACCEPTOR), -EAGAIN);
    full_disk_free(&f->fs);
    assert_int_equal(write_next(f), 0);
    close_db(f);
    assert_int_equal(kv_rocks_open(&f->kv, f->db, false, KV_ACCEPTOR), 0);
    assert_all_there(f);
}

/* RocksDB 7 leaves a temporary file if it cannot store the options; later versions fail. */
static void the_options_can_be_stored(void **state)
{
    struct fixture *f = begin(state);
    char pattern[128];
    glob_t found;

    assert_int_equal(kv_rocks_open(&f->kv, f->db, true, KV_ACCEPTOR), 0);
    snprintf(pattern, sizeof(pattern), "%s/OPTIONS-*[0-9]", f->db);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    globfree(&found);
}

static void a_database_opens_on_a_full_disk(void **state)
{
    struct fixture *f = begin(state);

    assert_int_equal(kv_rocks_open(&f->kv, f->db, true, KV_NAMESPACE), 0);
    assert_true(kv_reserve_refill(f->dir_fd, true));
    assert_int_equal(write_next(f), 0);
    close_db(f);
    full_disk_fill(&f->fs, 0);
    assert_int_equal(kv_rocks_open(&f->kv, f->db, false, KV_NAMESPACE), 0);
    assert_int_equal(write_next(f), 0);
    assert_all_there(f);
}

/* An empty file in the reserve makes the open go ahead without freeing anything, so that the disk
 * fills at each step of the open in turn, and then at a write or flush. */
static void no_amount_of_free_space_ends_in_an_assertion(void **state)
{
    struct fixture *f = begin(state);

    for (uint64_t spare = 0; spare < 9u << 20; spare += spare < 32768 ? 4096 : spare / 2) {
        int r;

        assert_int_equal(kv_rocks_open(&f->kv, f->db, true, KV_ACCEPTOR), 0);
        close_db(f);
        close(openat(f->dir_fd, "reserve.1", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        full_disk_fill(&f->fs, spare);
        r = kv_rocks_open(&f->kv, f->db, false, KV_ACCEPTOR);
        while (r == 0 && (r = write_next(f)) == 0)
            r = f->written % 23 == 0 ? kv_flush(f->kv) : 0;
        assert_int_equal(r, -ENOSPC);
        if (f->kv != NULL) {
            r = kv_flush(f->kv);
            assert_true(r == 0 || r == -ENOSPC);
            assert_all_there(f);
        }
        close_db(f);
        full_disk_free(&f->fs);
        assert_int_equal(kv_rocks_open(&f->kv, f->db, false, KV_ACCEPTOR), 0);
        assert_all_there(f);
        close_db(f);
        assert_int_equal(kv_rocks_remove(f->db), 0);
        f->written = 0;
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_reserve_is_released_file_by_file_and_refilled),
        TEST(a_sparse_copy_of_the_reserve_is_allocated_again),
        TEST(writes_use_up_the_reserve_then_fail_and_resume),
        TEST(the_options_can_be_stored),
        TEST(a_database_opens_on_a_full_disk),
        TEST(no_amount_of_free_space_ends_in_an_assertion),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
