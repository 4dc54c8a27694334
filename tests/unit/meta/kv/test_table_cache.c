/* A database with fewer table files than its limit of open files opens each of them only once. */
#include "meta/kv/kv.h"
#include "tests/support/temp_dir.h"
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <cmocka.h>

#define KEY_COUNT 40

static char dir[TEMP_DIR_BYTES];

static int setup(void **state)
{
    (void)state;
    temp_dir_make(dir);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    temp_dir_remove(dir);
    return 0;
}

/* The next open moves the key from the write-ahead log into a table file of its own. */
static void write_and_close(uint8_t key)
{
    struct kv_batch *batch;
    struct kv *kv;

    assert_int_equal(kv_rocks_open(&kv, dir, true, KV_NAMESPACE), 0);
    assert_int_equal(kv_batch_new(&batch), 0);
    kv_batch_put(batch, &key, sizeof(key), &key, sizeof(key));
    assert_int_equal(kv_write(kv, batch, false), 0);
    kv_batch_free(batch);
    kv_close(kv);
}

static size_t count_tables(void)
{
    char pattern[PATH_MAX];
    glob_t tables;
    size_t count;

    snprintf(pattern, sizeof(pattern), "%s/*.sst", dir);
    assert_int_equal(glob(pattern, 0, NULL, &tables), 0);
    count = tables.gl_pathc;
    globfree(&tables);
    return count;
}

static void read_all(struct kv *kv)
{
    for (uint8_t key = 0; key < KEY_COUNT; key++) {
        struct vs_buf value = { 0 };

        assert_int_equal(kv_get(kv, &key, sizeof(key), &value), 0);
        assert_int_equal(value.len, sizeof(key));
        assert_int_equal(value.data[0], key);
        vs_buf_close(&value);
    }
}

static void repeated_reads_open_no_table_again(void **state)
{
    const int watch = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    char events[4096];
    struct kv *kv;

    (void)state;
    assert_true(watch >= 0);
    for (uint8_t key = 0; key < KEY_COUNT; key++)
        write_and_close(key);
    assert_in_range(count_tables(), KEY_COUNT / 4, KEY_COUNT); /* Compaction may merge some. */

    /* Read-only, so that no compaction opens files. */
    assert_int_equal(kv_rocks_open_read_only(&kv, dir, KV_NAMESPACE), 0);
    read_all(kv);
    assert_true(inotify_add_watch(watch, dir, IN_OPEN) >= 0);
    read_all(kv);
    assert_int_equal(read(watch, events, sizeof(events)), -1);
    assert_int_equal(errno, EAGAIN);
    close(watch);
    kv_close(kv);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(repeated_reads_open_no_table_again, setup, teardown),
    };

    return cmocka_run_group_tests_name("table_cache", tests, NULL, NULL);
}
