/* Restore: content comes back by each path that it had, and into its own directory. */
#include "tests/support/trash_rig.h"

static unsigned listed(struct names_rig *r, const char *path)
{
    struct vs_json *j = trig_run(r, (struct trash_request){ .verb = TRASH_LIST }, path);
    unsigned count = 0;

    for (const struct vs_json *e = vs_json_first(vs_json_get(j, "entries")); e != NULL;
         e = vs_json_next(e))
        count++;
    vs_json_free(j);
    return count;
}

static void each_hard_link_is_listed_and_restored_in_any_order(void **state)
{
    static const char *const paths[] = { "dl/e", "tv/e" };
    struct names_rig *r = trig_start(state);

    names_rig_mkdir(r, AT(r, "dl"));
    names_rig_mkdir(r, AT(r, "tv"));
    names_rig_put(r, AT(r, "dl/e"), "episode");
    trig_link(r, "dl/e", "tv/e");
    for (unsigned order = 0; order < 4; order++) {
        const char *first = paths[order / 2], *second = paths[1 - order / 2];

        trig_remove(r, paths[order % 2]);
        trig_remove(r, paths[1 - order % 2]);
        assert_int_equal(listed(r, first), 1);
        trig_restore(r, first);
        assert_false(trig_exists(r, second));
        assert_int_equal(listed(r, first), 0);
        assert_int_equal(listed(r, second), 1);
        trig_restore(r, second);
        names_rig_check(r, AT(r, first), "episode");
        assert_int_equal(names_rig_nlink(r, names_rig_ino(r, AT(r, second))), 2);
        assert_int_equal(listed(r, ""), 0);
    }
}

static void a_version_is_restored_by_a_link_that_its_writer_has_not_used(void **state)
{
    struct names_rig *r = trig_start(state);

    names_rig_put(r, AT(r, "a"), "original");
    trig_overwrite(r, "a", "bad");
    trig_link(r, "a", "b");
    trig_restore(r, "b");
    names_rig_check(r, AT(r, "b (2)"), "original");
}

static void a_deleted_file_is_restored_by_an_earlier_name(void **state)
{
    struct names_rig *r = trig_start(state);

    names_rig_put(r, AT(r, "a"), "original");
    trig_move(r, "a", "a~");
    trig_remove(r, "a~");
    trig_restore(r, "a");
    names_rig_check(r, AT(r, "a"), "original");
    assert_int_equal(listed(r, ""), 0);
}

static void delete_from_show(struct names_rig *r)
{
    names_rig_mkdir(r, AT(r, "show"));
    names_rig_mkdir(r, AT(r, "show/1"));
    names_rig_put(r, AT(r, "show/1/a"), "first");
    names_rig_put(r, AT(r, "show/1/b"), "second");
    trig_remove(r, "show/1/a");
    trig_remove(r, "show/1/b");
}

static void a_file_returns_into_its_directory_after_that_has_moved(void **state)
{
    struct names_rig *r = trig_start(state);
    struct vs_json *j;

    delete_from_show(r);
    names_rig_mkdir(r, AT(r, "tv"));
    trig_move(r, "show", "tv/other");
    names_rig_mkdir(r, AT(r, "show"));
    j = trig_run(r, (struct trash_request){ .verb = TRASH_RESTORE }, "show/1/a");
    assert_string_equal(vs_json_get_text(vs_json_first(vs_json_get(j, "changes")), "path"),
                        "tv/other/1/a");
    vs_json_free(j);
    trig_restore(r, "show");
    names_rig_check(r, AT(r, "tv/other/1/a"), "first");
    names_rig_check(r, AT(r, "tv/other/1/b"), "second");
    assert_false(trig_exists(r, "show/1"));
    assert_int_equal(listed(r, ""), 0);
}

static void a_deleted_directory_returns_into_its_renamed_parent(void **state)
{
    struct names_rig *r = trig_start(state);

    delete_from_show(r);
    assert_int_equal(names_rmdir(r->fs, AT(r, "show/1"), 1), 0);
    trig_move(r, "show", "other");
    trig_restore(r, "show/1/b");
    names_rig_check(r, AT(r, "other/1/b"), "second");
    assert_false(trig_exists(r, "show"));
}

static void a_file_does_not_follow_its_directory_into_a_hidden_one(void **state)
{
    struct names_rig *r = trig_start(state);

    delete_from_show(r);
    names_rig_mkdir(r, AT(r, ".Trash-1000"));
    trig_move(r, "show", ".Trash-1000/show");
    assert_int_equal(listed(r, ".Trash-1000"), 0);
    trig_restore(r, "show");
    names_rig_check(r, AT(r, "show/1/a"), "first");
    names_rig_check(r, AT(r, "show/1/b"), "second");
    assert_false(trig_exists(r, ".Trash-1000/show/1/a"));
}

static void a_folder_is_known_by_its_new_name_and_its_old_one(void **state)
{
    struct names_rig *r = trig_start(state);

    names_rig_mkdir(r, AT(r, "tv"));
    names_rig_mkdir(r, AT(r, "new"));
    names_rig_mkdir(r, AT(r, "new/show"));
    names_rig_mkdir(r, AT(r, "new/show/extras"));
    names_rig_put(r, AT(r, "new/show/extras/a"), "extra");
    names_rig_put(r, AT(r, "new/show/e.mkv"), "video");
    names_rig_put(r, AT(r, "new/show/e.en.srt"), "subtitles");
    names_rig_put(r, AT(r, "new/show/private"), "private");
    names_rig_put(r, AT(r, "new/other"), "other");
    trig_move(r, "new/show/e.mkv", "new/show/e.mkv.locked");
    trig_remove(r, "new/show/e.mkv.locked");
    trig_remove(r, "new/show/e.en.srt");
    trig_remove(r, "new/show/private");
    trig_remove(r, "new/show/extras/a");
    trig_remove(r, "new/other");
    assert_int_equal(names_rmdir(r->fs, AT(r, "new/show/extras"), strlen("extras")), 0);
    trig_move(r, "new", "newer");
    trig_move(r, "newer/show", "tv/Show");
    trig_move(r, "tv", "series");
    assert_int_equal(listed(r, "new/show"), 5);
    assert_int_equal(listed(r, "series"), 5);
    assert_int_equal(listed(r, "series/Show/extras"), 2);
    assert_int_equal(listed(r, "newer"), 1);

    trig_restore(r, "series/Show/e.mkv");
    names_rig_check(r, AT(r, "series/Show/e.mkv"), "video");
    names_rig_check(r, AT(r, "series/Show/e.en.srt"), "subtitles");
    assert_int_equal(trig_number(r, (struct trash_request){ .verb = TRASH_EMPTY },
                                 "series/Show/private", "deleted"),
                     1);
    trig_restore(r, "series/Show/extras");
    names_rig_check(r, AT(r, "series/Show/extras/a"), "extra");
    assert_int_equal(listed(r, "series"), 0);
    assert_int_equal(listed(r, ""), 1);
    assert_false(trig_exists(r, "new"));
}

/* They are more than the selection follows one by one, and deeper than the index hashes. */
static void many_folders_that_were_moved_in_bring_their_trash(void **state)
{
    static const char *const dirs[] = { "a", "a/b", "a/b/c", "a/b/c/d", "movies" };
    struct names_rig *r = trig_start(state);
    char from[64], to[64], file[80];

    for (size_t n = 0; n < sizeof(dirs) / sizeof(dirs[0]); n++)
        names_rig_mkdir(r, AT(r, dirs[n]));
    for (unsigned n = 0; n < 100; n++) {
        snprintf(from, sizeof(from), "%s/%u", dirs[n % 10 == 0 ? 3 : 1], n);
        snprintf(to, sizeof(to), "movies/m%u", n);
        snprintf(file, sizeof(file), "%s/sample", from);
        names_rig_mkdir(r, AT(r, from));
        names_rig_put(r, AT(r, file), "sample");
        trig_remove(r, file);
        trig_move(r, from, to);
    }
    assert_int_equal(listed(r, "movies"), 100);
    assert_int_equal(listed(r, "movies/m10/sample"), 1);
    trig_move(r, "movies", "a/b/c/d/movies");
    assert_int_equal(listed(r, "a/b/c/d/movies"), 100);
    assert_int_equal(listed(r, "a/b/c/d/movies/m11"), 1);
}

static void a_file_gets_the_name_that_its_owner_knew(void **state)
{
    static const char *const renames[][3] = {
        /* the first name, the last one, and the restored one */
        { "d/a.mkv", "d/a.mkv.locked", "d/a.mkv" },
        { "d/b.jpg", "d/8f3a.enc", "d/b.jpg" },
        { "d/c.pdf", "d/c.pdf.lock", "d/c.pdf" },
        { "d/d", "d/d~", "d/d" },
        { "d/e.mkv", "d/party.mkv", "d/party.mkv" },
        { "d/f.download", "d/f.mkv", "d/f.mkv" },
        { "d/._g", "d/._g.lock", "d/._g" },
        { "d/taken.mkv", "d/taken.old", "d/taken.old" },
    };
    struct names_rig *r = trig_start(state);

    names_rig_mkdir(r, AT(r, "d"));
    for (size_t n = 0; n < sizeof(renames) / sizeof(renames[0]); n++) {
        names_rig_put(r, AT(r, renames[n][0]), renames[n][0]);
        trig_move(r, renames[n][0], renames[n][1]);
        trig_remove(r, renames[n][1]);
    }
    names_rig_put(r, AT(r, "d/taken.mkv"), "newer");
    trig_restore(r, "d");
    for (size_t n = 0; n < sizeof(renames) / sizeof(renames[0]); n++)
        names_rig_check(r, AT(r, renames[n][2]), renames[n][0]);
    assert_int_equal(listed(r, ""), 0);

    trig_move(r, "d/a.mkv", "d/a.bak");
    trig_remove(r, "d/a.bak");
    trig_restore(r, "d/a.bak");
    names_rig_check(r, AT(r, "d/a.bak"), "d/a.mkv");
}

static void a_video_returns_with_its_own_sidecars(void **state)
{
    static const char *const paths[] = { "d/a.en.srt",  "d/a.mkv",     "d/a-poster.jpg", "d/a.nfo",
                                         "d/a.cut.mkv", "d/a.cut.srt", "d/b.srt",        "a.srt" };
    struct names_rig *r = trig_start(state);

    names_rig_mkdir(r, AT(r, "d"));
    for (size_t n = 0; n < sizeof(paths) / sizeof(paths[0]); n++) {
        names_rig_put(r, AT(r, paths[n]), paths[n]);
        trig_remove(r, paths[n]);
    }
    names_rig_put(r, AT(r, "d/a.nfo"), "newer");
    trig_move(r, "d", "e");
    trig_restore(r, "d/a.mkv");
    names_rig_check(r, AT(r, "e/a.en.srt"), "d/a.en.srt");
    names_rig_check(r, AT(r, "e/a-poster.jpg"), "d/a-poster.jpg");
    names_rig_check(r, AT(r, "e/a.nfo"), "newer");
    assert_int_equal(listed(r, ""), 5);

    names_rig_put(r, AT(r, "e/a.cut.mkv"), "another video");
    trig_restore(r, "d/a.cut.mkv");
    assert_false(trig_exists(r, "e/a.cut.srt"));
}

static void the_sidecars_that_were_renamed_with_a_video_follow_its_undo(void **state)
{
    struct names_rig *r = trig_start(state);
    struct trash_request undo;

    names_rig_put(r, AT(r, "a.mkv"), "video");
    names_rig_put(r, AT(r, "a.en.srt"), "subtitles");
    names_rig_put(r, AT(r, "a-poster.jpg"), "poster");
    names_rig_put(r, AT(r, "b.de.srt"), "of another video");
    undo = trig_mark(r);
    trig_move(r, "a.mkv", "b.mkv");
    trig_move(r, "a.en.srt", "b.en.srt");
    trig_move(r, "a-poster.jpg", "b-poster.jpg");
    assert_int_equal(trig_number(r, undo, "b.mkv", "changed"), 3);
    names_rig_check(r, AT(r, "a.mkv"), "video");
    names_rig_check(r, AT(r, "a.en.srt"), "subtitles");
    names_rig_check(r, AT(r, "a-poster.jpg"), "poster");
    assert_true(trig_exists(r, "b.de.srt"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(each_hard_link_is_listed_and_restored_in_any_order),
        NAMES_TEST(a_version_is_restored_by_a_link_that_its_writer_has_not_used),
        NAMES_TEST(a_deleted_file_is_restored_by_an_earlier_name),
        NAMES_TEST(a_file_returns_into_its_directory_after_that_has_moved),
        NAMES_TEST(a_deleted_directory_returns_into_its_renamed_parent),
        NAMES_TEST(a_file_does_not_follow_its_directory_into_a_hidden_one),
        NAMES_TEST(a_folder_is_known_by_its_new_name_and_its_old_one),
        NAMES_TEST(many_folders_that_were_moved_in_bring_their_trash),
        NAMES_TEST(a_file_gets_the_name_that_its_owner_knew),
        NAMES_TEST(a_video_returns_with_its_own_sidecars),
        NAMES_TEST(the_sidecars_that_were_renamed_with_a_video_follow_its_undo),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
