/* Logs that RocksDB has written, torn as by a power cut or damaged, and then opened. */
#include "common/base/err.h"
#include "common/os/text_file.h"
#include "meta/kv/kv.h"
#include "meta/kv/wal_check.h"
#include "tests/support/temp_dir.h"
#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define RECORDS     4
#define LAST        (RECORDS - 1)
#define LARGE_BYTES 100000 /* a record of several blocks */
#define SMALL_BYTES 1500

struct fixture {
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 16];
    char *log;
    size_t len, start[RECORDS]; /* of the log, and of each record in it */
};

static size_t log_bytes(struct fixture *f)
{
    struct stat st;
    glob_t found;

    snprintf(f->path, sizeof(f->path), "%s/*.log", f->dir);
    assert_int_equal(glob(f->path, 0, NULL, &found), 0);
    assert_int_equal(found.gl_pathc, 1);
    snprintf(f->path, sizeof(f->path), "%s", found.gl_pathv[0]);
    globfree(&found);
    assert_int_equal(stat(f->path, &st), 0);
    return (size_t)st.st_size;
}

static int setup_with(void **state, size_t last_bytes)
{
    static uint8_t value[LARGE_BYTES];
    struct fixture *f = calloc(1, sizeof(*f));
    struct kv_batch *b;
    struct kv *kv;

    temp_dir_make(f->dir);
    memset(value, 'v', sizeof(value));
    assert_int_equal(kv_rocks_open(&kv, f->dir, true, KV_ACCEPTOR), 0);
    assert_int_equal(kv_batch_new(&b), 0);
    for (uint8_t key = 0; key < RECORDS; key++) {
        f->start[key] = log_bytes(f);
        kv_batch_clear(b);
        kv_batch_put(b, &key, 1, value, key == LAST ? last_bytes : SMALL_BYTES);
        assert_int_equal(kv_write(kv, b, true), 0);
    }
    kv_batch_free(b);
    kv_close(kv);
    assert_int_equal(text_file_load(f->path, 1 << 20, &f->log, &f->len), 0);
    *state = f;
    return 0;
}

static int setup_small(void **state)
{
    return setup_with(state, SMALL_BYTES);
}

static int setup_large(void **state)
{
    return setup_with(state, LARGE_BYTES);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    temp_dir_remove(f->dir);
    free(f->log);
    free(f);
    return 0;
}

/* Store f->log and open the database. Returns the number of records that it has, or the error. */
static int open_and_count(struct fixture *f)
{
    int fd = open(f->path, O_WRONLY | O_TRUNC | O_CLOEXEC), r = 0;
    struct vs_buf value = { 0 };
    uint8_t key = 0;
    struct kv *kv;

    assert_int_equal(fd_write_all(fd, f->log, f->len), 0);
    close(fd);
    for (unsigned opens = 0; opens < 2 && r == 0; opens++) { /* The result must last. */
        r = kv_rocks_open(&kv, f->dir, false, KV_ACCEPTOR);
        for (key = 0; r == 0 && kv_get(kv, &key, 1, &value) == 0; key++)
            ;
        if (r == 0)
            kv_close(kv);
    }
    vs_buf_close(&value);
    return r < 0 ? r : key;
}

/* Check the log with zeros in [from, to). */
static enum wal_state check_zeroed(const struct fixture *f, size_t from, size_t to)
{
    uint8_t *copy = malloc(f->len);
    enum wal_state found;

    memcpy(copy, f->log, f->len);
    memset(copy + from, 0, (to < f->len ? to : f->len) - from);
    found = wal_check(copy, f->len);
    free(copy);
    return found;
}

static void an_intact_log_keeps_every_record(void **state)
{
    assert_int_equal(open_and_count(*state), RECORDS);
}

static void a_last_record_that_ends_in_zeros_is_dropped(void **state)
{
    struct fixture *f = *state;

    memset(f->log + f->len - 100, 0, 100);
    assert_int_equal(open_and_count(f), RECORDS - 1);
}

static void a_last_record_that_is_cut_off_is_dropped(void **state)
{
    struct fixture *f = *state;

    f->len -= 100;
    assert_int_equal(open_and_count(f), RECORDS - 1);
}

static void a_flipped_bit_in_the_last_record_is_refused(void **state)
{
    struct fixture *f = *state;

    f->log[f->len - 100] ^= 1;
    assert_int_equal(open_and_count(f), -VS_ECORRUPT);
}

static void zeros_in_an_acknowledged_record_are_refused(void **state)
{
    struct fixture *f = *state;

    memset(f->log + f->start[LAST] - 100, 0, 100);
    assert_int_equal(open_and_count(f), -VS_ECORRUPT);
    assert_int_equal(log_bytes(f), f->len); /* The evidence stays. */
}

/* RocksDB alone takes a header of zeros for preallocated space, and skips the rest of the block. */
static void a_zeroed_header_does_not_hide_acknowledged_records(void **state)
{
    struct fixture *f = *state;

    memset(f->log + f->start[1], 0, 512);
    assert_int_equal(open_and_count(f), -VS_ECORRUPT);
}

static void any_sectors_of_the_last_record_may_be_unwritten(void **state)
{
    const struct fixture *f = *state;

    for (size_t at = f->start[LAST]; at < f->len; at = (at / 512 + 1) * 512) {
        assert_int_equal(check_zeroed(f, at, f->len), WAL_TORN);
        assert_int_equal(check_zeroed(f, at, (at / 512 + 1) * 512), WAL_TORN);
    }
}

static void every_flipped_bit_before_the_last_record_is_damage(void **state)
{
    struct fixture *f = *state;

    for (size_t at = 0; at < f->start[LAST]; at++) {
        f->log[at] ^= 0x40;
        assert_int_equal(wal_check((uint8_t *)f->log, f->len), WAL_DAMAGED);
        f->log[at] ^= 0x40;
    }
}

#define SMALL(name) cmocka_unit_test_setup_teardown(name, setup_small, teardown)
#define LARGE(name) cmocka_unit_test_setup_teardown(name, setup_large, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LARGE(an_intact_log_keeps_every_record),
        SMALL(a_last_record_that_ends_in_zeros_is_dropped),
        LARGE(a_last_record_that_ends_in_zeros_is_dropped),
        LARGE(a_last_record_that_is_cut_off_is_dropped),
        SMALL(a_flipped_bit_in_the_last_record_is_refused),
        LARGE(zeros_in_an_acknowledged_record_are_refused),
        SMALL(a_zeroed_header_does_not_hide_acknowledged_records),
        SMALL(any_sectors_of_the_last_record_may_be_unwritten),
        LARGE(any_sectors_of_the_last_record_may_be_unwritten),
        SMALL(every_flipped_bit_before_the_last_record_is_damage),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
