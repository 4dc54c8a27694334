/* Zeros ahead of the records of a real database, whose files are copied as a crash leaves them. */
#include "meta/kv/kv_rocks_impl.h"
#include "meta/kv/wal_check.h"
#include "tests/support/temp_dir.h"
#include <glob.h>
#include <linux/magic.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <cmocka.h>

#define VALUE_BYTES 4000
#define PER_STEP    (WAL_EXTEND_BYTES / VALUE_BYTES + 1) /* batches that use up one extension */

static char dir[TEMP_DIR_BYTES], db[TEMP_DIR_BYTES + 8];
static struct kv *kv;
static struct kv_rocks *impl;
static uint32_t keys;

static int setup(void **state)
{
    (void)state;
    temp_dir_make(dir);
    snprintf(db, sizeof(db), "%s/db", dir);
    assert_int_equal(kv_rocks_open(&kv, db, true, KV_ACCEPTOR), 0);
    impl = vs_container_of(kv, struct kv_rocks, kv);
    keys = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    kv_close(kv);
    temp_dir_remove(dir);
    return 0;
}

static size_t log_bytes(void)
{
    char pattern[sizeof(db) + 8];
    struct stat st;
    glob_t found;

    snprintf(pattern, sizeof(pattern), "%s/*.log", db);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    assert_int_equal(stat(found.gl_pathv[found.gl_pathc - 1], &st), 0);
    globfree(&found);
    return (size_t)st.st_size;
}

/* Write `count` batches. Returns how many of them changed the length of the log. */
static unsigned put(unsigned count, bool sync)
{
    uint8_t value[VALUE_BYTES];
    unsigned extending = 0;
    struct kv_batch *b;

    memset(value, 'v', sizeof(value));
    assert_int_equal(kv_batch_new(&b), 0);
    for (unsigned n = 0; n < count; n++, keys++) {
        size_t before = log_bytes();

        kv_batch_clear(b);
        kv_batch_put(b, &keys, sizeof(keys), value, sizeof(value));
        assert_int_equal(kv_write(kv, b, sync), 0);
        extending += log_bytes() != before;
    }
    kv_batch_free(b);
    return extending;
}

static bool overwrites_in_place(void)
{
    struct statfs fs;

    assert_int_equal(statfs(db, &fs), 0);
    return fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC;
}

static void records_overwrite_the_zeros_and_survive_a_crash(void **state)
{
    char copy[sizeof(db)], command[2 * sizeof(db) + 16];
    struct vs_buf value = { 0 };
    struct kv *after;

    (void)state;
    (void)put(2, true);
    wal_extend(impl->dir_fd);
    assert_true(log_bytes() > WAL_EXTEND_BYTES);
    assert_int_equal(put(20, true), 0);
    snprintf(copy, sizeof(copy), "%s/copy", dir);
    snprintf(command, sizeof(command), "cp -r '%s' '%s'", db, copy);
    assert_int_equal(system(command), 0);
    assert_int_equal(wal_check_dir(copy), WAL_INTACT);
    assert_int_equal(kv_rocks_open(&after, copy, false, KV_ACCEPTOR), 0);
    for (uint32_t key = 0; key < keys; key++)
        assert_int_equal(kv_get(after, &key, sizeof(key), &value), 0);
    vs_buf_close(&value);
    kv_close(after);
}

static void few_synced_batches_change_the_length_of_the_log(void **state)
{
    (void)state;
    (void)put(PER_STEP, true);
    assert_int_equal(put(3 * PER_STEP, true), overwrites_in_place() ? 3 : 3 * PER_STEP);
    assert_true(log_bytes() <= keys * (VALUE_BYTES + 50) + WAL_EXTEND_BYTES);
}

static void batches_may_stay_unsynced_only_after_the_zeros(void **state)
{
    (void)state;
    (void)put(PER_STEP, true);
    assert_int_equal(impl->wal.has_zeros, overwrites_in_place());
    for (unsigned n = 0; n < 2 * PER_STEP; n++) {
        bool is_synced = impl->wal.has_zeros;

        assert_true(put(1, false) == 1 || is_synced);
    }
    assert_false(impl->wal.has_zeros);
}

#define WAL_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WAL_TEST(records_overwrite_the_zeros_and_survive_a_crash),
        WAL_TEST(few_synced_batches_change_the_length_of_the_log),
        WAL_TEST(batches_may_stay_unsynced_only_after_the_zeros),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
