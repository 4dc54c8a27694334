/* Rules of fs/mount/inbox/sidecar.c: sidecar files take the number of their video. */
#include "fs/mount/inbox/inbox.h"
#include "tests/support/names_rig.h"
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static void put(struct names_rig *r, const char *name, const char *text)
{
    names_rig_put(r, INBOX, name, text);
    names_rig_advance(r, 0);
}

static void change_card(struct names_rig *r)
{
    names_rig_advance(r, INBOX_BATCH_GAP_S + 1);
}

static void a_sidecar_follows_its_video_in_either_order(void **state)
{
    struct names_rig *r = *state;

    put(r, "C1.MP4", "video 1");
    change_card(r);
    put(r, "C1.SRT", "text 2");
    put(r, "C10.MP4", "another video");
    put(r, "C1.MP4", "video 2");
    change_card(r);
    put(r, "C1.MP4", "video 3");
    put(r, "C1.en.srt", "text 3");
    put(r, "C1M01.XML", "xml 3");
    names_rig_check(r, ROOT, "C1 (2).MP4", "video 2");
    names_rig_check(r, ROOT, "C1 (2).SRT", "text 2");
    names_rig_check(r, ROOT, "C1 (3).en.srt", "text 3");
    names_rig_check(r, ROOT, "C1 (3)M01.XML", "xml 3");
    assert_int_equal(names_rig_kind(r, ROOT, "C1.SRT"), NAMES_NONE);
    assert_int_equal(names_rig_kind(r, INBOX, "C1.en.srt"), NAMES_ALIAS);
}

static void a_repeated_name_begins_the_next_card(void **state)
{
    struct names_rig *r = *state;

    put(r, "C1.SRT", "same text");
    names_rig_check(r, ROOT, "C1.SRT", "same text"); /* No video can need a number. */
    put(r, "C1.MP4", "video 1");
    put(r, "C1.SRT", "same text");
    put(r, "C1.MP4", "video 2");
    names_rig_check(r, ROOT, "C1 (2).SRT", "same text");
}

static void a_card_that_is_copied_twice_is_stored_once(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "C1.MP4", "video 1");
    for (unsigned n = 0; n < 2; n++) {
        put(r, "C1.SRT", "text 2");
        put(r, "C1.MP4", "video 2");
        change_card(r);
    }
    names_rig_check(r, ROOT, "C1 (2).SRT", "text 2");
    assert_int_equal(names_rig_kind(r, ROOT, "C1.SRT"), NAMES_NONE);
    assert_int_equal(names_rig_kind(r, ROOT, "C1 (2) (2).SRT"), NAMES_NONE);
}

static void a_sidecar_waits_while_its_directory_is_busy(void **state)
{
    struct names_rig *r = *state;
    struct file *video;

    names_rig_put(r, ROOT, "C1.MP4", "video 1");
    video = names_rig_create(r, INBOX, "C1.MP4");
    put(r, "C1.SRT", "text 2");
    for (unsigned n = 0; n < 5; n++) {
        inbox_dir_active(r->fs->inbox, INBOX); /* as each write does */
        names_rig_advance(r, INBOX_SIDECAR_WAIT_S - 1);
    }
    names_rig_write(r, video, 0, "video 2");
    assert_int_equal(names_rig_close_file(r, video), 0);
    names_rig_advance(r, 0);
    names_rig_check(r, ROOT, "C1 (2).SRT", "text 2");
}

static void subtitles_that_come_alone_join_the_last_video(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "old.mkv", "video");
    put(r, "new.mkv", "video 1");
    put(r, "new.mkv", "video 2");
    change_card(r);
    put(r, "old.srt", "old text");
    put(r, "new.srt", "new text");
    assert_int_equal(names_rig_kind(r, INBOX, "old.srt"), NAMES_STORED);
    names_rig_advance(r, INBOX_SIDECAR_WAIT_S + 1);
    names_rig_check(r, ROOT, "old.srt", "old text");
    names_rig_check(r, ROOT, "new (2).srt", "new text");
}

static void metadata_of_a_file_manager_replaces_its_earlier_version(void **state)
{
    struct names_rig *r = *state;

    put(r, ".DS_Store", "view 1");
    put(r, ".DS_Store", "view 2");
    put(r, "._a.pdf", "tags 1");
    put(r, "a.pdf", "file 1");
    put(r, "._a.pdf", "tags 2");
    names_rig_check(r, ROOT, ".DS_Store", "view 2");
    names_rig_check(r, ROOT, "._a.pdf", "tags 2");
}

static void an_apple_double_file_takes_the_number_of_its_file(void **state)
{
    struct names_rig *r = *state;
    struct file *f;

    names_rig_put(r, ROOT, "a.mov", "old");
    names_rig_put(r, ROOT, "._a.mov", "old tags");
    put(r, "._a.mov", "tags 1");
    f = names_rig_open_file(r, INBOX, "._a.mov", O_WRONLY | O_TRUNC);
    names_rig_write(r, f, 0, "tags 2");
    assert_int_equal(names_rig_close_file(r, f), 0);
    put(r, "a.mov", "new");
    names_rig_check(r, ROOT, "._a (2).mov", "tags 2");
    put(r, "._a.mov", "tags 3");
    names_rig_check(r, ROOT, "._a (2).mov", "tags 3");
    names_rig_check(r, ROOT, "._a.mov", "old tags");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(a_sidecar_follows_its_video_in_either_order),
        NAMES_TEST(a_repeated_name_begins_the_next_card),
        NAMES_TEST(a_card_that_is_copied_twice_is_stored_once),
        NAMES_TEST(a_sidecar_waits_while_its_directory_is_busy),
        NAMES_TEST(subtitles_that_come_alone_join_the_last_video),
        NAMES_TEST(metadata_of_a_file_manager_replaces_its_earlier_version),
        NAMES_TEST(an_apple_double_file_takes_the_number_of_its_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
