/* A command loads the records of its PATH, and all of them if the index has forgotten some. */
#include "fs/mount/trash/plan.h"
#include "tests/support/trash_rig.h"

static size_t loaded(struct names_rig *r, size_t events_max, struct trash_request q,
                     const char *path)
{
    const struct trash_caller admin = { .is_admin = true };
    struct plan p;
    size_t count;

    snprintf(q.path, sizeof(q.path), "%s", path);
    plan_init(&p, r->fs, trash_index_new(r->fs->meta, events_max), &admin, &q);
    assert_int_equal(plan_open(&p), 0);
    count = p.record_count;
    plan_close(&p);
    trash_index_free(p.index);
    return count;
}

static void earlier_changes_are_not_loaded_unless_the_index_is_too_small(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request since;

    names_rig_put(r, AT(r, "kept"), "kept");
    names_rig_put(r, AT(r, "also kept"), "kept");
    names_rig_put(r, AT(r, "a"), "a");
    names_rig_advance(r, 2);
    since = trig_mark(r);
    trig_remove(r, "a");
    assert_int_equal(loaded(r, 0, since, ""), 2);
    assert_int_equal(loaded(r, 0, (struct trash_request){ .verb = TRASH_LIST }, ""), 1);
    assert_int_equal(loaded(r, 3, since, ""), 4);
}

/* The paths differ in two components, so their random hashes do not meet by chance. */
static void changes_in_other_folders_are_not_loaded(void **state)
{
    struct names_rig *r = trig_start(state);
    const struct trash_request since = trig_mark(r), list = { .verb = TRASH_LIST };

    names_rig_mkdir(r, AT(r, "a"));
    names_rig_mkdir(r, AT(r, "a/x"));
    names_rig_mkdir(r, AT(r, "b"));
    names_rig_mkdir(r, AT(r, "b/y"));
    names_rig_put(r, AT(r, "a/x/file"), "a");
    names_rig_put(r, AT(r, "b/y/file"), "b");
    trig_remove(r, "a/x/file");
    trig_remove(r, "b/y/file");
    assert_int_equal(loaded(r, 0, list, "a/x"), 1);
    assert_int_equal(loaded(r, 0, since, "a/x"), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(earlier_changes_are_not_loaded_unless_the_index_is_too_small),
        NAMES_TEST(changes_in_other_folders_are_not_loaded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
