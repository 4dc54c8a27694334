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

static struct nsf *with_trash(void **state)
{
    set_day(*state, 0);
    apply(*state, trash_op_init(7));
    return *state;
}

static void delete_new_file(struct nsf *f, uint64_t dir)
{
    const int64_t ino = nsf_file(f, dir, "file", "text");

    assert_int_equal(nsf_unlink(f, dir, "file"), 0);
    assert_int_equal(nsf_forget(f, (uint64_t)ino), 0);
}

/* Let the trash expire on this day, and return its files. */
static uint64_t files_on(struct nsf *f, int64_t day)
{
    struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state s;

    set_day(f, day);
    apply(f, trash_op_redate(false));
    apply(f, trash_op_expire());
    assert_int_equal(ns_read_record(f->kv, &key, NULL, &s), 0);
    return s.files;
}

static void a_clock_that_was_ahead_expires_nothing_and_blocks_nothing(void **state)
{
    struct nsf *f = with_trash(state);
    const unsigned many = 2100; /* Their records need two entries to be corrected. */

    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 365), 1);
    for (unsigned n = 0; n < many; n++)
        delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 371), 1 + many);
    assert_int_equal(files_on(f, 6), 1 + many);
    assert_int_equal(files_on(f, 12), many);
    assert_int_equal(files_on(f, 14), 0);
}

static void what_is_deleted_while_the_clock_is_behind_gets_its_retention(void **state)
{
    struct nsf *f = with_trash(state);

    set_day(f, -3650);
    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 6), 1);
    assert_int_equal(files_on(f, 8), 0);
}

static void a_real_pause_only_delays_the_expiry(void **state)
{
    struct nsf *f = with_trash(state);

    delete_new_file(f, NS_INO_ROOT);
    assert_int_equal(files_on(f, 100), 1);
    assert_int_equal(files_on(f, 108), 0);
}

static void a_release_begins_the_retention(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t dir = (uint64_t)nsf_mkdir(f, NS_INO_ROOT, "archive");
    const uint64_t removal_seq = 4; /* after the directory, its policy and the file */

    assert_int_equal(nsf_setxattr(f, dir, TRASH_POLICY_XATTR, "hold", 0), 0);
    delete_new_file(f, dir);
    assert_int_equal(files_on(f, 20), 1);
    apply(f, trash_op_release(removal_seq));
    assert_int_equal(files_on(f, 26), 1);
    assert_int_equal(files_on(f, 28), 0);
}

static void the_archives_of_an_older_format_are_found(void **state)
{
    struct nsf *f = with_trash(state);
    const uint64_t dir = (uint64_t)nsf_mkdir(f, NS_INO_ROOT, "archive");

    f->format = TRASH_GUARD_FORMAT - 1;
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
        NSF_TEST(a_real_pause_only_delays_the_expiry),
        NSF_TEST(a_release_begins_the_retention),
        NSF_TEST(the_archives_of_an_older_format_are_found),
        cmocka_unit_test(a_common_directory_ends_with_a_whole_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
