/* Rules of fs/mount/inbox/synced.c: nothing leaves a directory that a two-way sync has marked. */
#include "fs/mount/inbox/parts.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static void files_stay_until_the_marker_is_removed(void **state)
{
    struct names_rig *r = *state;
    const uint64_t phone = names_rig_mkdir(r, INBOX, "Phone");
    const uint64_t card = names_rig_mkdir(r, phone, "AVCHD");

    names_rig_put(r, card, "index", "before the marker");
    names_rig_mkdir(r, phone, ".stfolder");
    names_rig_put(r, phone, "a", "text");
    names_rig_advance(r, INBOX_UNFINISHED_WAIT_S);
    assert_int_equal(names_rig_kind(r, phone, "a"), NAMES_STORED);
    assert_int_equal(names_rig_kind(r, card, "index"), NAMES_STORED);
    assert_int_equal(inbox_rmdir(r->fs, phone, ".stfolder", strlen(".stfolder")), 0);
    names_rig_advance(r, INBOX_REUSE_WAIT_S + 1);
    names_rig_advance(r, INBOX_REUSE_WAIT_S + 1);
    names_rig_check(r, names_rig_ino(r, ROOT, "Phone"), "a", "text");
    names_rig_check(r, inbox_dir_mirror(r->fs->inbox, card), "index", "before the marker");
}

static void an_uncommitted_marker_counts(void **state)
{
    struct names_rig *r = *state;
    const uint64_t dir = names_rig_mkdir(r, INBOX, "Cloud");
    struct file *journal = names_rig_create(r, dir, ".sync_0a1b2c.db");

    names_rig_put(r, dir, "a", "text");
    names_rig_write(r, journal, 0, "journal");
    assert_int_equal(names_rig_close_file(r, journal), 0);
    assert_int_equal(names_rig_kind(r, dir, "a"), NAMES_STORED);
    assert_int_equal(names_rig_kind(r, dir, ".sync_0a1b2c.db"), NAMES_STORED);
}

static void a_marker_of_another_mount_counts(void **state)
{
    struct names_rig *r = *state;
    const uint64_t dir = names_rig_mkdir(r, INBOX, "Phone");
    struct ns_attr attr;

    assert_int_equal(inbox_is_synced(r->fs, dir), 0);
    assert_int_equal(names_make(r->fs, &(struct names_caller){ 0 }, dir, ".sync", 5, S_IFDIR | 0755,
                                0, NULL, &attr),
                     0);
    inbox_name_changed_elsewhere(r->fs->inbox, dir, ".sync", 5);
    assert_int_equal(inbox_is_synced(r->fs, dir), 1);
}

static void empty_directories_are_neither_hidden_nor_swept(void **state)
{
    struct names_rig *r = *state;
    const uint64_t phone = names_rig_mkdir(r, names_rig_mkdir(r, INBOX, "Anna"), "Phone");
    const uint64_t camera = names_rig_mkdir(r, phone, "Camera");
    const uint64_t marker = names_rig_mkdir(r, phone, ".stfolder");

    names_rig_mkdir(r, INBOX, "Other");
    names_rig_put(r, camera, "a", "deleted on the phone");
    assert_int_equal(names_rig_unlink(r, camera, "a"), 0);
    assert_false(inbox_dir_hidden(r->fs->inbox, camera));
    assert_int_equal(inbox_recover(r->fs), 0);
    assert_int_equal(names_rig_ino(r, phone, "Camera"), camera);
    assert_int_equal(names_rig_ino(r, phone, ".stfolder"), marker);
    assert_int_equal(names_rig_ino(r, INBOX, "Other"), 0);
    assert_int_equal(names_rig_ino(r, inbox_dir_mirror(r->fs->inbox, camera), "a"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(files_stay_until_the_marker_is_removed),
        NAMES_TEST(an_uncommitted_marker_counts),
        NAMES_TEST(a_marker_of_another_mount_counts),
        NAMES_TEST(empty_directories_are_neither_hidden_nor_swept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
