/* rules: the decisions of a copy. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/admin/copy/rules.h"

#include <errno.h>
#include <string.h>

static void in_place_no_disk_gets_far_ahead_of_the_fullest(void **state)
{
    struct copy_lane l[2] = { { 900, 10, 10, true, false, true },
                              { 800, 10, 10, true, false, true } };

    (void)state;
    assert_int_equal(copy_pick_source(l, 2), 1);
    l[1].is_busy = true;
    assert_int_equal(copy_pick_source(l, 2), 0);
    l[0].next_bytes = 191;
    assert_int_equal(copy_pick_source(l, 2), -1);
    l[0].next_bytes = 10;
    l[0].free_bytes = 901;
    assert_int_equal(copy_pick_source(l, 2), -1);
    l[0].is_in_place = l[1].is_in_place = false;
    assert_int_equal(copy_pick_source(l, 2), 0);
}

static void export_takes_the_emptiest_idle_disk_with_space(void **state)
{
    struct copy_lane l[2] = { { 50, 40, 0, true, false, true }, { 90, 40, 0, true, false, true } };

    (void)state;
    assert_int_equal(copy_pick_destination(l, 2), 1);
    l[1].is_busy = true;
    assert_int_equal(copy_pick_destination(l, 2), 0);
    l[0].next_bytes = l[1].next_bytes = 91;
    assert_int_equal(copy_pick_destination(l, 2), -EBUSY);
    l[1].is_busy = false;
    assert_int_equal(copy_pick_destination(l, 2), -ENOSPC);
}

static void generated_names_fit_and_keep_the_extension(void **state)
{
    char name[COPY_NAME_BYTES] = "", ret[COPY_NAME_BYTES];

    (void)state;
    copy_numbered_name("a.b.mkv", 2, ret);
    assert_string_equal(ret, "a.b (2).mkv");
    copy_numbered_name(".hidden", 3, ret);
    assert_string_equal(ret, ".hidden (3)");
    for (unsigned i = 0; i < 254; i++)
        name[i] = "\xc3\xa9"[i % 2];
    copy_numbered_name(name, 1, ret);
    assert_string_equal(ret, name);
    copy_numbered_name(name, 2, ret);
    assert_string_equal(ret + 248, "\xc3\xa9 (2)");
    copy_temporary_name("/disk", "a", ret);
    assert_true(copy_is_temporary_name(ret));
    assert_false(copy_is_temporary_name(".vstackfs-notes.part"));
}

static void a_write_with_a_restored_mtime_is_a_change(void **state)
{
    struct stat a = { .st_ino = 1 }, b = a;

    (void)state;
    assert_true(copy_is_unchanged(&a, &b));
    b.st_ctim.tv_nsec++;
    assert_false(copy_is_unchanged(&a, &b));
}

static void a_directory_is_wider_if_anybody_gains_access(void **state)
{
    const struct stat shared = { .st_mode = 0750, .st_uid = 1, .st_gid = 1 };
    struct stat other = shared;

    (void)state;
    assert_false(copy_directory_is_wider(&shared, &other));
    other.st_gid = 2;
    assert_true(copy_directory_is_wider(&shared, &other));
    other.st_mode = 0700;
    assert_false(copy_directory_is_wider(&shared, &other));
    other.st_uid = 2;
    assert_true(copy_directory_is_wider(&shared, &other));
    assert_false(copy_directory_is_wider(&(struct stat){ .st_mode = 0755 }, &other));
    assert_true(copy_path_is_within("/a/b", "/"));
    assert_false(copy_path_is_within("/ab", "/a"));
}

static void a_file_is_wider_only_if_it_gains_readers(void **state)
{
    const struct stat open = { .st_mode = 0777, .st_uid = 1, .st_gid = 1 };

    (void)state;
    assert_false(copy_file_is_wider(&(struct stat){ .st_mode = 0644 }, &open));
    assert_true(copy_file_is_wider(&(struct stat){ .st_mode = 0640 }, &open));
}

static void a_listed_path_cannot_leave_its_mirror(void **state)
{
    static const char *const others[] = { "/a", "a/", "a//b", "..", "a/../b", "a/." };

    (void)state;
    assert_true(copy_path_is_plain("a/.../..b"));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_false(copy_path_is_plain(others[i]));
}

static void a_move_stops_only_if_it_needs_the_space_that_is_withheld(void **state)
{
    (void)state;
    assert_true(copy_space_is_withheld(100, -5, 501, 500));
    assert_false(copy_space_is_withheld(100, 50, 501, 500));
    assert_false(copy_space_is_withheld(100, 0, 500, 500));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(in_place_no_disk_gets_far_ahead_of_the_fullest),
        cmocka_unit_test(export_takes_the_emptiest_idle_disk_with_space),
        cmocka_unit_test(generated_names_fit_and_keep_the_extension),
        cmocka_unit_test(a_write_with_a_restored_mtime_is_a_change),
        cmocka_unit_test(a_directory_is_wider_if_anybody_gains_access),
        cmocka_unit_test(a_file_is_wider_only_if_it_gains_readers),
        cmocka_unit_test(a_listed_path_cannot_leave_its_mirror),
        cmocka_unit_test(a_move_stops_only_if_it_needs_the_space_that_is_withheld),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
