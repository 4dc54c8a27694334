/* Rules of fs/mount/inbox/remove.c: an unlink or a rename in the inbox destroys no stored content.
 */
#include "fs/mount/inbox/inbox.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX
#define OWNER 1000 /* of the files that the rig makes */
/* an AVI header that announces more bytes */
#define HALF                                                                                       \
    "RIFF\x01\x01\x01\x01"                                                                         \
    "AVI half"

static void trash_on(struct names_rig *r)
{
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = TRASH_OP_CONFIG, .count = 7 };

    assert_int_equal(vsfs_change(r->fs, &e, NULL), 0);
}

static uint64_t trashed(struct names_rig *r)
{
    struct trash_state s;

    assert_int_equal(trash_state_read(r->fs->meta, &s), 0);
    return s.files;
}

static void put(struct names_rig *r, const char *name, const char *text)
{
    names_rig_put(r, INBOX, name, text);
    names_rig_advance(r, 0);
}

static void remove_name(struct names_rig *r, const char *name)
{
    assert_int_equal(names_rig_unlink(r, INBOX, name), 0);
    assert_int_equal(names_rig_kind(r, INBOX, name), NAMES_NONE);
}

static void move(struct names_rig *r, const char *from, const char *to)
{
    assert_int_equal(names_rig_rename(r, INBOX, from, INBOX, to, 0), 0);
    names_rig_advance(r, 0);
}

static void overwrite(struct names_rig *r, const char *name, const char *text)
{
    struct file *f = names_rig_open_file(r, INBOX, name, O_WRONLY | O_TRUNC);

    names_rig_write(r, f, 0, text);
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_advance(r, 0);
}

static void unlink_publishes_a_complete_file(void **state)
{
    struct names_rig *r = *state;

    put(r, "0001.ts", "may begin a recording");
    assert_int_equal(names_rig_kind(r, INBOX, "0001.ts"), NAMES_STORED);
    remove_name(r, "0001.ts");
    names_rig_check(r, ROOT, "0001.ts", "may begin a recording");
}

/* unlink(2) by a program that is not known. */
static int remove_as(struct names_rig *r, uint32_t uid, const char *name)
{
    return inbox_remove(r->fs, &(struct names_caller){ .uid = uid }, 0, INBOX, name, strlen(name));
}

static void a_removal_succeeds_only_if_the_file_is_not_published(void **state)
{
    struct names_rig *r = *state;

    put(r, "0001.ts", "no trash");
    assert_int_equal(remove_as(r, OWNER, "0001.ts"), -ENOENT);
    names_rig_check(r, ROOT, "0001.ts", "no trash");
    trash_on(r);
    put(r, "0002.ts", "of another user");
    assert_int_equal(remove_as(r, getuid() + OWNER + 1, "0002.ts"), -ENOENT);
    names_rig_check(r, ROOT, "0002.ts", "of another user");
    put(r, "a", "published");
    assert_int_equal(remove_as(r, OWNER, "a"), -ENOENT);
    names_rig_check(r, ROOT, "a", "published");
    put(r, "0003.ts", "waits");
    assert_int_equal(remove_as(r, OWNER, "0003.ts"), 0);
    assert_int_equal(names_rig_kind(r, ROOT, "0003.ts"), NAMES_NONE);
    assert_int_equal(trashed(r), 1);
    put(r, "0003.ts", "needs the name");
    names_rig_check(r, ROOT, "0003.ts", "waits");
}

static void an_unfinished_video_returns_from_the_trash_if_its_name_is_reused(void **state)
{
    struct names_rig *r = *state;

    trash_on(r);
    put(r, "a.avi", HALF);
    remove_name(r, "a.avi");
    assert_int_equal(names_rig_kind(r, ROOT, "a.avi"), NAMES_NONE);
    assert_int_equal(trashed(r), 1);
    put(r, "a.avi", "card 2");
    names_rig_check(r, ROOT, "a.avi", HALF);
    names_rig_check(r, ROOT, "a (2).avi", "card 2");
    assert_int_equal(trashed(r), 0);
}

static void an_unfinished_video_stays_in_the_trash_if_its_name_is_reused_late(void **state)
{
    struct names_rig *r = *state;

    trash_on(r);
    put(r, "a.avi", HALF);
    remove_name(r, "a.avi");
    names_rig_advance(r, INBOX_REUSE_WAIT_S + 1);
    put(r, "a.avi", "another");
    names_rig_check(r, ROOT, "a.avi", "another");
    assert_int_equal(trashed(r), 1);
}

static void without_a_trash_an_unfinished_video_is_published_and_replaces_nothing(void **state)
{
    struct names_rig *r = *state;

    r->fs->opt.taken = NS_TAKEN_REPLACE;
    names_rig_put(r, ROOT, "a.avi", "whole");
    put(r, "a.avi", HALF);
    remove_name(r, "a.avi");
    names_rig_check(r, ROOT, "a.avi", "whole");
    names_rig_check(r, ROOT, "a (2).avi", HALF);
}

static void a_refused_file_goes_to_the_trash(void **state)
{
    struct names_rig *r = *state;

    trash_on(r);
    r->fs->opt.taken = NS_TAKEN_REFUSE;
    names_rig_put(r, ROOT, "a", "card 1");
    put(r, "a", "card 2");
    put(r, "a.part", "card 3");
    move(r, "a.part", "a");
    remove_name(r, "a");
    put(r, "a", "card 4");
    overwrite(r, "a", "card 5");
    assert_int_equal(trashed(r), 3);
    names_rig_check(r, INBOX, "a", "card 5");
    names_rig_check(r, ROOT, "a", "card 1");
    assert_int_equal(names_rig_kind(r, ROOT, "a (2)"), NAMES_NONE);
}

static void put_interrupted(struct names_rig *r, const char *name)
{
    struct ns_entry e = { .kind = NS_E_SETATTR, .set = NS_SET_FLAGS, .flags_clear = NS_F_FLUSHED };

    put(r, name, HALF);
    e.ino = names_rig_ino(r, INBOX, name);
    assert_int_equal(vsfs_change(r->fs, &e, NULL), 0);
}

static void an_interrupted_file_goes_to_the_trash(void **state)
{
    struct names_rig *r = *state;

    trash_on(r);
    put_interrupted(r, "a.avi");
    remove_name(r, "a.avi");
    put(r, "a.avi", "again");
    put_interrupted(r, "b.avi");
    overwrite(r, "b.avi", "again");
    names_rig_check(r, ROOT, "a.avi", "again");
    names_rig_check(r, ROOT, "b.avi", "again");
    assert_int_equal(trashed(r), 2);
}

static void a_renamed_alias_does_not_destroy_a_waiting_file(void **state)
{
    struct names_rig *r = *state;

    put(r, "a.avi", HALF);
    put(r, "b.avi", "published");
    move(r, "b.avi", "a.avi");
    names_rig_check(r, ROOT, "a.avi", "published");
    names_rig_check(r, ROOT, "a (2).avi", HALF);
}

static void cancel_deletes_a_waiting_file(void **state)
{
    struct names_rig *r = *state;

    put(r, "a.avi", HALF);
    assert_int_equal(inbox_cancel(r->fs, "a.avi"), 0);
    assert_int_equal(names_rig_kind(r, ROOT, "a.avi"), NAMES_NONE);
    assert_int_equal(names_rig_kind(r, INBOX, "a.avi"), NAMES_NONE);
    put(r, "b", "published");
    assert_int_equal(inbox_cancel(r->fs, "b"), -ENOENT);
}

static void a_track_that_nobody_deletes_is_published(void **state)
{
    struct names_rig *r = *state;

    put(r, "a.f1.mp4", "kept");
    put(r, "a.f2.m4a", "merged");
    put(r, "a.french.mp4", "no track");
    names_rig_check(r, ROOT, "a.french.mp4", "no track");
    names_rig_advance(r, INBOX_UNFINISHED_WAIT_S / 2);
    remove_name(r, "a.f2.m4a");
    assert_int_equal(names_rig_kind(r, ROOT, "a.f1.mp4"), NAMES_NONE);
    names_rig_advance(r, INBOX_UNFINISHED_WAIT_S);
    names_rig_check(r, ROOT, "a.f1.mp4", "kept");
    assert_int_equal(names_rig_kind(r, ROOT, "a.f2.m4a"), NAMES_NONE);
}

static void rewrite(struct names_rig *r, const char *text)
{
    put(r, "a.temp.mp4", text);
    names_rig_advance(r, 600); /* The alias has expired. */
    move(r, "a.temp.mp4", "a.mp4");
}

static void a_rewrite_replaces_only_its_original_and_only_with_a_trash(void **state)
{
    struct names_rig *r = *state;

    put(r, "a.mp4", "first");
    rewrite(r, "no trash");
    names_rig_check(r, ROOT, "a (2).mp4", "no trash");
    trash_on(r);
    rewrite(r, "with tags");
    names_rig_check(r, ROOT, "a (2).mp4", "with tags");
    names_rig_advance(r, 600);
    rewrite(r, "another download");
    names_rig_check(r, ROOT, "a (3).mp4", "another download");
    names_rig_check(r, ROOT, "a.mp4", "first");
    assert_int_equal(trashed(r), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(unlink_publishes_a_complete_file),
        NAMES_TEST(a_removal_succeeds_only_if_the_file_is_not_published),
        NAMES_TEST(an_unfinished_video_returns_from_the_trash_if_its_name_is_reused),
        NAMES_TEST(an_unfinished_video_stays_in_the_trash_if_its_name_is_reused_late),
        NAMES_TEST(without_a_trash_an_unfinished_video_is_published_and_replaces_nothing),
        NAMES_TEST(a_refused_file_goes_to_the_trash),
        NAMES_TEST(an_interrupted_file_goes_to_the_trash),
        NAMES_TEST(a_renamed_alias_does_not_destroy_a_waiting_file),
        NAMES_TEST(cancel_deletes_a_waiting_file),
        NAMES_TEST(a_track_that_nobody_deletes_is_published),
        NAMES_TEST(a_rewrite_replaces_only_its_original_and_only_with_a_trash),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
