/* The trash under a wrong clock, and the retention of what is released. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/model/record.h"
#include "meta/model/trash_guard.h"
#include "meta/model/trash_op.h"
#include "meta/model/trash_subtree.h"
#include "meta/names/read.h"
#include "tests/support/ns_fixture.h"

#include <stdio.h>

#define START_S INT64_C(1800000000)

static int64_t running_s;

static void apply(struct nsf *f, struct ns_entry e)
{
    do
        assert_int_equal(nsf_do(f, &e), 0);
    while (e.flags != TRASH_OP_CONFIG && trash_has_more(&f->answer));
}

static void set_day(struct nsf *f, int64_t day)
{
    f->now.s = START_S + day * TRASH_DAY_S;
}

static struct nsf *with_old_trash(void **state)
{
    running_s = 1;
    set_day(*state, 0);
    apply(*state, trash_op_init(7));
    return *state;
}

static struct nsf *with_trash(void **state)
{
    apply(with_old_trash(state), trash_op_upgrade(0));
    return *state;
}

static struct trash_state state_of(struct nsf *f)
{
    struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state s;

    assert_int_equal(ns_read_record(f->kv, &key, NULL, &s), 0);
    return s;
}

static void mark(struct nsf *f, enum trash_op op, uint64_t seq)
{
    struct trash_marks marks = { .count = 0 };

    trash_marks_add(&marks, (struct trash_mark){ .seq = seq, .class = RETENTION_LAST_COPY });
    apply(f, trash_op_mark(op, &marks));
}

static void delete_new_file(struct nsf *f, uint64_t dir)
{
    const int64_t ino = nsf_file(f, dir, "file", "text");

    assert_int_equal(nsf_unlink(f, dir, "file"), 0);
    assert_int_equal(nsf_forget(f, (uint64_t)ino), 0);
    if (state_of(f).classes.is_on)
        mark(f, TRASH_OP_CLASSIFY, state_of(f).next_seq - 1);
}

/* Set the clock to this day, let the trash expire, and return its files. */
static uint64_t files_on(struct nsf *f, int64_t day)
{
    set_day(f, day);
    apply(f, trash_op_redate(false));
    apply(f, trash_op_expire(running_s, INT64_MAX));
    return state_of(f).files;
}

/* The same after a mount has run until that day. */
static uint64_t files_after(struct nsf *f, int64_t last_day)
{
    int64_t day = (f->now.s - START_S) / TRASH_DAY_S;
    uint64_t files = files_on(f, day);

    while (day < last_day) {
        running_s += TRASH_DAY_S;
        files = files_on(f, ++day);
    }
    return files;
}

static void no_jump_expires_anything_within_a_day_of_running_time(void **state)
{
    struct nsf *f = with_trash(state);

    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_after(f, 5), 1);
    for (int64_t day = 8; day < 40000; day *= 2) {
        running_s += 3600;
        assert_int_equal(files_on(f, day), 1);
    }
}

static void a_slow_clock_that_no_mount_has_reported_expires_nothing(void **state)
{
    struct nsf *f = with_trash(state);

    assert_int_equal(files_after(f, 2), 0);
    running_s += INT64_C(20) * TRASH_DAY_S;
    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 22), 1);
    assert_int_equal(files_after(f, 24), 0);
}

static void format_9_still_expires_by_the_wall_clock(void **state)
{
    struct nsf *f = with_old_trash(state);

    f->format = 9;
    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 100), 1);
    assert_int_equal(files_on(f, 108), 0);
}

static void a_hold_without_an_alarm_keeps_only_the_records_of_its_paths(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t dir = (uint64_t)nsf_mkdir(f, NS_INO_ROOT, "archive");
    const uint64_t removal_seq = 4, rmdir_seq = 7;

    assert_int_equal(nsf_setxattr(f, dir, TRASH_POLICY_XATTR, "hold", 0), 0);
    delete_new_file(f, dir);
    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(nsf_rmdir(f, NS_INO_ROOT, "archive"), 0);
    assert_int_equal(files_after(f, 9), 1);
    for (uint64_t seq = removal_seq; seq <= rmdir_seq; seq++) {
        const struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, seq);
        struct vs_buf value = { 0 };

        assert_int_equal(kv_get(f->kv, key.b, key.len, &value) == 0,
                         seq == removal_seq || seq == rmdir_seq);
        vs_buf_close(&value);
    }
}

static void a_clock_that_was_ahead_expires_nothing_and_blocks_nothing(void **state)
{
    struct nsf *f = with_trash(state);
    const unsigned many = 2100; /* Their records need two entries to be corrected. */

    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 365), 1);
    for (unsigned n = 0; n < many; n++)
        delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_after(f, 371), 1 + many);
    assert_int_equal(files_on(f, 6), 1 + many);
    assert_int_equal(files_after(f, 12), many);
    assert_int_equal(files_after(f, 14), 0);
}

static void what_is_deleted_while_the_clock_is_behind_gets_its_retention(void **state)
{
    struct nsf *f = with_trash(state);

    set_day(f, -3650);
    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 6), 1);
    assert_int_equal(files_after(f, 8), 0);
}

static void a_real_pause_only_delays_the_expiry(void **state)
{
    struct nsf *f = with_trash(state);

    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 100), 1);
    assert_int_equal(files_after(f, 106), 1);
    assert_int_equal(files_after(f, 108), 0);
}

static void a_release_begins_the_retention(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t dir = (uint64_t)nsf_mkdir(f, NS_INO_ROOT, "archive");
    const uint64_t removal_seq = 4; /* after the directory, its policy and the file */

    assert_int_equal(nsf_setxattr(f, dir, TRASH_POLICY_XATTR, "hold", 0), 0);
    delete_new_file(f, dir);
    assert_int_equal(files_on(f, 20), 1);
    mark(f, TRASH_OP_END_HOLD, removal_seq);
    assert_int_equal(files_after(f, 26), 1);
    assert_int_equal(files_after(f, 28), 0);
}

static void the_archives_of_an_older_format_are_found(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t dir = (uint64_t)nsf_mkdir(f, NS_INO_ROOT, "archive");

    f->format = 8;
    assert_int_equal(nsf_setxattr(f, dir, TRASH_POLICY_XATTR, "hold", 0), 0);
    f->format = 0;
    for (unsigned round = 0; round < 2; round++) {
        apply(f, trash_op_config(0));
        assert_int_equal(trash_archives_of(&f->answer), 1);
    }
}

static void a_common_directory_ends_with_a_whole_name(void **state)
{
    (void)state;
    assert_int_equal(trash_common_directory("tv/ab", 5, "tv/abc", 6), 2);
    assert_int_equal(trash_common_directory("tv/ab/c", 7, "tv/ab", 5), 5);
    assert_int_equal(trash_common_directory("tv", 2, "", 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(a_clock_that_was_ahead_expires_nothing_and_blocks_nothing),
        NSF_TEST(what_is_deleted_while_the_clock_is_behind_gets_its_retention),
        NSF_TEST(no_jump_expires_anything_within_a_day_of_running_time),
        NSF_TEST(a_slow_clock_that_no_mount_has_reported_expires_nothing),
        NSF_TEST(format_9_still_expires_by_the_wall_clock),
        NSF_TEST(a_hold_without_an_alarm_keeps_only_the_records_of_its_paths),
        NSF_TEST(a_real_pause_only_delays_the_expiry),
        NSF_TEST(a_release_begins_the_retention),
        NSF_TEST(the_archives_of_an_older_format_are_found),
        cmocka_unit_test(a_common_directory_ends_with_a_whole_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
