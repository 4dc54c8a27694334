/* A command loads the records of its PATH, whatever else the log has. */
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

static void earlier_changes_are_not_loaded(void **state)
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
    assert_int_equal(loaded(r, 3, since, ""), 2);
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
    assert_int_equal(loaded(r, 0, since, "a/x"), 4); /* with both directories */
}

/* Each day has a directory with a clip that is written, overwritten, touched and deleted. */
static void record_days(struct names_rig *r, unsigned first, unsigned count)
{
    const struct ns_attr private = { .mode = 0600 };
    char dir[64], clip[80];

    for (unsigned day = first; day < first + count; day++) {
        snprintf(dir, sizeof(dir), "cameras/gate/%u", day);
        snprintf(clip, sizeof(clip), "%s/clip", dir);
        names_rig_mkdir(r, AT(r, dir));
        names_rig_put(r, AT(r, clip), "clip");
        trig_overwrite(r, clip, "other");
        names_rig_setattr(r, names_rig_ino(r, AT(r, clip)), NULL, NS_SET_MODE, &private, NULL, 0);
        trig_remove(r, clip);
        assert_int_equal(inbox_rmdir(r->fs, AT(r, dir), strlen(trig_name(dir))), 0);
    }
}

static size_t indexed_events(struct names_rig *r, const char *path)
{
    struct trash_index *index = trash_index_new(r->fs->meta, 0);
    const uint64_t folder = trash_index_path(index, path, strlen(path));
    struct trash_events events = { 0 };
    struct trash_window window;

    assert_int_equal(trash_index_update(index, &window), 0);
    assert_int_equal(trash_index_find(index, TRASH_BY_FOLDER, folder, 0, 0, &events), 0);
    trash_index_free(index);
    free(events.v);
    return events.count;
}

static void a_camera_costs_another_folder_nothing_also_beyond_the_index(void **state)
{
    static const uint16_t verbs[] = { TRASH_LIST, TRASH_RESTORE, TRASH_UNDO, TRASH_RELEASE,
                                      TRASH_EMPTY };
    struct names_rig *r = trig_start(state);
    struct trash_request q;

    names_rig_mkdir(r, AT(r, "cameras"));
    names_rig_mkdir(r, AT(r, "cameras/gate"));
    names_rig_mkdir(r, AT(r, "family"));
    names_rig_mkdir(r, AT(r, "family/2026"));
    names_rig_put(r, AT(r, "family/2026/deleted"), "a");
    names_rig_put(r, AT(r, "family/2026/edited"), "b");
    names_rig_advance(r, 2);
    q = trig_mark(r);
    trig_remove(r, "family/2026/deleted");
    record_days(r, 0, 40);
    trig_overwrite(r, "family/2026/edited", "c");
    record_days(r, 40, 2);
    assert_int_equal(indexed_events(r, "family/2026"), 2);
    for (size_t n = 0; n < sizeof(verbs) / sizeof(verbs[0]); n++) {
        /* The two files have four records, and a restore also selects the directory. */
        const size_t expected = verbs[n] == TRASH_RESTORE ? 5 : 4;

        q.verb = verbs[n];
        assert_in_range(loaded(r, 0, q, "family/2026"), 2, expected);
        assert_int_equal(loaded(r, 32, q, "family/2026"), expected);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(earlier_changes_are_not_loaded),
        NAMES_TEST(changes_in_other_folders_are_not_loaded),
        NAMES_TEST(a_camera_costs_another_folder_nothing_also_beyond_the_index),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
