/* The names in a snapshot. */
#include "tests/support/trash_snapshot_rig.h"

#include <pthread.h>

static void a_snapshot_has_the_names_of_its_moment(void **state)
{
    struct names_rig *r = srig_start(state);
    struct snapshot_file f;
    uint64_t root;

    names_rig_mkdir(r, AT(r, "dir"));
    names_rig_put(r, AT(r, "dir/kept"), "kept");
    names_rig_put(r, AT(r, "dir/replaced"), "first");
    names_rig_put(r, AT(r, "dir/back"), "back");
    root = srig_now();
    names_rig_put(r, AT(r, "dir/new"), "second");
    trig_move(r, "dir/new", "dir/replaced");
    trig_move(r, "dir/back", "dir/away");
    trig_move(r, "dir/away", "dir/back");
    trig_move(r, "dir", "other");
    assert_string_equal(srig_list(root), "dir ");
    assert_string_equal(srig_list(srig_node(root, "dir")), "back kept replaced ");
    srig_check(r, root, "dir/replaced", "first");
    srig_check(r, root, "dir/back", "back");
    assert_int_equal(srig_find(root, "dir/away", &f), -ENOENT);
    assert_int_equal(srig_find(root, "other", &f), -ENOENT);
}

static void exchanged_names_are_both_there(void **state)
{
    struct names_rig *r = srig_start(state);
    uint64_t root;

    names_rig_put(r, AT(r, "a"), "a");
    names_rig_put(r, AT(r, "b"), "b");
    root = srig_now();
    assert_int_equal(names_rig_rename(r, AT(r, "a"), AT(r, "b"), RENAME_EXCHANGE), 0);
    assert_string_equal(srig_list(root), "a b ");
    srig_check(r, root, "a", "a");
    srig_check(r, root, "b", "b");
}

static void *churn(void *arg)
{
    struct names_rig *r = arg;

    for (unsigned n = 0; n < 100; n++) {
        trig_move(r, "a", "b");
        trig_overwrite(r, "b", "later");
        trig_link(r, "b", "a");
        trig_remove(r, "b");
    }
    names_rig_put(r, AT(r, "done"), "");
    return NULL;
}

static void a_snapshot_stays_the_same_while_the_library_changes(void **state)
{
    struct names_rig *r = srig_start(state);
    pthread_t thread;
    uint64_t root;

    names_rig_put(r, AT(r, "a"), "original");
    root = srig_now();
    assert_int_equal(pthread_create(&thread, NULL, churn, r), 0);
    do {
        assert_string_equal(srig_list(root), "a ");
        srig_check(r, root, "a", "original");
    } while (!trig_exists(r, "done"));
    pthread_join(thread, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(a_snapshot_has_the_names_of_its_moment),
        SNAPSHOT_TEST(exchanged_names_are_both_there),
        SNAPSHOT_TEST(a_snapshot_stays_the_same_while_the_library_changes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
