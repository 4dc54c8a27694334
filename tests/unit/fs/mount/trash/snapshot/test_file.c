/* The attributes and the content of a file in a snapshot. */
#include "tests/support/trash_snapshot_rig.h"

#include <sys/stat.h>

static void a_version_is_followed_after_it_was_restored_as_a_file(void **state)
{
    struct names_rig *r = srig_start(state);
    struct snapshot_file before, after;
    uint64_t root;

    names_rig_put(r, AT(r, "a"), "original");
    root = srig_now();
    assert_int_equal(srig_find(root, "a", &before), 0);
    trig_overwrite(r, "a", "bad");
    trig_restore(r, "a");
    trig_overwrite(r, "a (2)", "worse");
    trig_link(r, "a", "b");
    srig_check(r, root, "a", "original");
    assert_int_equal(srig_find(root, "a", &after), 0);
    assert_int_equal(after.ino, names_rig_ino(r, AT(r, "a")));
    assert_int_equal(after.attr.version, before.attr.version);
    assert_int_equal(after.attr.size, strlen("original"));
    assert_int_equal(after.attr.nlink, 1);
}

static void content_that_has_yielded_keeps_its_name_and_gives_an_error(void **state)
{
    struct names_rig *r = srig_start(state);
    struct snapshot_file found;
    struct file *f;
    uint64_t root;

    names_rig_put(r, AT(r, "deleted"), "one");
    names_rig_put(r, AT(r, "rewritten"), "two");
    root = srig_now();
    trig_remove(r, "deleted");
    trig_overwrite(r, "rewritten", "longer");
    while (names_rig_is_orphan(r, srig_node(root, "deleted") - root + NS_INO_ROOT))
        names_rig_advance(r, 1);
    srig_yield(r);
    srig_yield(r);
    assert_string_equal(srig_list(root), "deleted rewritten ");
    for (unsigned n = 0; n < 2; n++) {
        assert_int_equal(srig_find(root, n == 0 ? "deleted" : "rewritten", &found), 0);
        assert_int_equal(found.attr.size, 3);
        assert_int_equal(snapshot_open(&srig, found.attr.ino, &f), -ENODATA);
    }
}

static void a_set_id_program_that_was_removed_has_no_privileges(void **state)
{
    struct names_rig *r = srig_start(state);
    struct snapshot_file f;
    uint64_t root;

    names_rig_put(r, AT(r, "tool"), "code");
    names_rig_setattr(r, names_rig_ino(r, AT(r, "tool")), NULL, NS_SET_MODE,
                      &(struct ns_attr){ .mode = 06755 }, NULL, 0);
    root = srig_now();
    assert_int_equal(srig_find(root, "tool", &f), 0);
    assert_int_equal(f.attr.mode, S_IFREG | 06755);
    trig_remove(r, "tool");
    assert_int_equal(srig_find(root, "tool", &f), 0);
    assert_int_equal(f.attr.mode, S_IFREG | 0755);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(a_version_is_followed_after_it_was_restored_as_a_file),
        SNAPSHOT_TEST(content_that_has_yielded_keeps_its_name_and_gives_an_error),
        SNAPSHOT_TEST(a_set_id_program_that_was_removed_has_no_privileges),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
