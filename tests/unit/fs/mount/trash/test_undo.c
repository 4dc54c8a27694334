/* Undo: it spares open files and what is outside PATH, and composes with restore. */
#include "tests/support/trash_rig.h"

static void undo(struct names_rig *r, struct trash_request q, const char *path)
{
    assert_int_equal(trig_number(r, q, path, "failed"), 0);
}

static void files_that_are_synced_and_still_open_are_left_alone(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since;
    struct file *open[2];

    names_rig_put(r, AT(r, "old"), "before");
    since = trig_mark(r);
    names_rig_put(r, AT(r, "closed"), "new");
    open[0] = names_rig_open_file(r, AT(r, "old"), O_WRONLY | O_TRUNC);
    open[1] = names_rig_create(r, AT(r, "new"));
    for (unsigned n = 0; n < 2; n++) {
        names_rig_write(r, open[n], 0, "first ");
        assert_int_equal(files_fsync(r->fs, open[n]), 0);
    }
    assert_int_equal(trig_number(r, since, "", "failed"), 2);
    for (unsigned n = 0; n < 2; n++) {
        names_rig_write(r, open[n], 6, "second");
        assert_int_equal(names_rig_close_file(r, open[n]), 0);
    }
    names_rig_check(r, AT(r, "old"), "first second");
    names_rig_check(r, AT(r, "new"), "first second");
    assert_false(trig_exists(r, "closed"));
}

static void a_version_that_was_restored_beside_its_file_gets_the_name_back(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since, undone;

    names_rig_put(r, AT(r, "a"), "original");
    since = trig_mark(r);
    trig_overwrite(r, "a", "bad");
    trig_restore(r, "a");
    undone = trig_mark(r);
    undo(r, since, "");
    names_rig_check(r, AT(r, "a"), "original");
    assert_false(trig_exists(r, "a (2)"));
    assert_int_equal(trig_number(r, since, "", "changed"), 0);
    undo(r, undone, "");
    names_rig_check(r, AT(r, "a"), "bad");
    names_rig_check(r, AT(r, "a (2)"), "original");
}

static void a_restored_version_is_followed_through_later_changes(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since;

    names_rig_put(r, AT(r, "a"), "original");
    since = trig_mark(r);
    trig_overwrite(r, "a", "bad");
    trig_restore(r, "a");
    trig_move(r, "a", "b");
    trig_overwrite(r, "a (2)", "worse");
    trig_remove(r, "a (2)");
    undo(r, since, "");
    names_rig_check(r, AT(r, "a"), "original");
    assert_false(trig_exists(r, "b") || trig_exists(r, "a (2)"));
}

static void a_hard_link_outside_the_path_is_neither_made_nor_removed(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since;

    names_rig_mkdir(r, AT(r, "dl"));
    names_rig_mkdir(r, AT(r, "tv"));
    names_rig_put(r, AT(r, "dl/e"), "episode");
    since = trig_mark(r);
    trig_link(r, "dl/e", "tv/e");
    trig_remove(r, "dl/e");
    undo(r, since, "dl");
    names_rig_check(r, AT(r, "dl/e"), "episode");
    names_rig_check(r, AT(r, "tv/e"), "episode");
    trig_remove(r, "dl/e");
    undo(r, since, "tv");
    assert_false(trig_exists(r, "tv/e") || trig_exists(r, "dl/e"));
}

static void another_directory_that_had_a_path_of_the_folder_is_outside(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since;

    names_rig_mkdir(r, AT(r, "show"));
    names_rig_mkdir(r, AT(r, "other"));
    since = trig_mark(r);
    names_rig_put(r, AT(r, "other/kept"), "kept");
    trig_move(r, "other", "third");
    trig_move(r, "show", "other");
    names_rig_put(r, AT(r, "other/new"), "new");
    undo(r, since, "show");
    assert_true(trig_exists(r, "show") && !trig_exists(r, "show/new"));
    names_rig_check(r, AT(r, "third/kept"), "kept");
}

static void a_file_whose_last_link_was_a_backup_name_comes_back(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since;

    names_rig_put(r, AT(r, "a"), "original");
    since = trig_mark(r);
    names_rig_put(r, AT(r, ".a.Ab12Cd"), "broken");
    trig_link(r, "a", "a~");
    trig_move(r, ".a.Ab12Cd", "a");
    trig_remove(r, "a~");
    undo(r, since, "");
    names_rig_check(r, AT(r, "a"), "original");
    assert_false(trig_exists(r, "a~"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(files_that_are_synced_and_still_open_are_left_alone),
        NAMES_TEST(a_version_that_was_restored_beside_its_file_gets_the_name_back),
        NAMES_TEST(a_restored_version_is_followed_through_later_changes),
        NAMES_TEST(a_hard_link_outside_the_path_is_neither_made_nor_removed),
        NAMES_TEST(another_directory_that_had_a_path_of_the_folder_is_outside),
        NAMES_TEST(a_file_whose_last_link_was_a_backup_name_comes_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
