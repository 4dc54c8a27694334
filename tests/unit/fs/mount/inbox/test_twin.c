/* Rules of fs/mount/inbox/twin.c and twin_index.c: no two names differ only in case. */
#include "fs/mount/inbox/parts.h"
#include "tests/support/meta_fail.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static void put(struct names_rig *r, uint64_t dir, const char *name, const char *text)
{
    names_rig_put(r, dir, name, text);
    names_rig_advance(r, INBOX_SIDECAR_WAIT_S + 1);
}

static uint64_t name_count(struct names_rig *r, uint64_t dir)
{
    struct meta_req q = { .op = META_GETATTR, .ino = dir };

    assert_int_equal(meta_call(r->fs->meta, &q), 0);
    return q.attr.size;
}

static void a_twin_is_a_taken_name_also_among_the_numbers(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "clip.bin", "one");
    put(r, INBOX, "CLIP.BIN", "two");
    put(r, INBOX, "clip.bin", "three");
    names_rig_check(r, ROOT, "clip.bin", "one");
    names_rig_check(r, ROOT, "CLIP (2).BIN", "two");
    names_rig_check(r, ROOT, "clip (3).bin", "three");
}

static void a_duplicate_of_a_twin_is_dropped(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "clip.bin", "one");
    put(r, INBOX, "CLIP.BIN", "one");
    assert_int_equal(name_count(r, ROOT), 2);
    assert_int_equal(name_count(r, INBOX), 0);
}

static void a_twin_is_never_replaced(void **state)
{
    struct names_rig *r = *state;

    r->fs->opt.taken = NS_TAKEN_REPLACE;
    names_rig_put(r, ROOT, "clip.bin", "one");
    put(r, INBOX, "CLIP.BIN", "one and more");
    put(r, INBOX, "CLIP.BIN", "three");
    names_rig_check(r, ROOT, "clip.bin", "one");
    names_rig_check(r, ROOT, "CLIP (2).BIN", "one and more");
    names_rig_check(r, ROOT, "CLIP (3).BIN", "three");
    r->fs->opt.taken = NS_TAKEN_REFUSE;
    put(r, INBOX, "Clip.bin", "four");
    assert_int_equal(names_rig_kind(r, INBOX, "Clip.bin"), NAMES_STORED);
}

static void accents_count_but_their_encoding_does_not(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "\xc3\xa9", "composed");
    put(r, INBOX, "E\xcc\x81", "decomposed");
    put(r, INBOX, "e", "plain");
    put(r, INBOX, "\xe9", "Latin-1");
    names_rig_check(r, ROOT, "E\xcc\x81 (2)", "decomposed");
    names_rig_check(r, ROOT, "e", "plain");
    names_rig_check(r, ROOT, "\xe9", "Latin-1");
}

static void subtitles_follow_a_video_that_has_a_twin(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "clip.mp4", "one");
    names_rig_put(r, INBOX, "CLIP.SRT", "of two");
    put(r, INBOX, "CLIP.MP4", "two");
    names_rig_check(r, ROOT, "CLIP (2).SRT", "of two");
}

static void renamed_and_removed_names_are_noticed(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, INBOX, "old", "one");
    names_rig_put(r, INBOX, "next", "two");
    assert_int_equal(names_rig_rename(r, ROOT, "old", ROOT, "new", 0), 0);
    names_rig_put(r, INBOX, "NEW", "three");
    names_rig_put(r, INBOX, "OLD", "four");
    names_rig_check(r, ROOT, "NEW (2)", "three");
    names_rig_check(r, ROOT, "OLD", "four");
    assert_int_equal(names_rig_rename(r, INBOX, "next", INBOX, "New", 0), -EEXIST);
}

static void a_directory_follows_a_new_spelling_of_its_counterpart(void **state)
{
    struct names_rig *r = *state;
    const uint64_t dir = names_rig_mkdir(r, INBOX, "holiday");

    assert_int_equal(names_rig_rename(r, ROOT, "holiday", ROOT, "Holiday", 0), 0);
    put(r, dir, "a", "text");
    names_rig_check(r, names_rig_ino(r, ROOT, "Holiday"), "a", "text");
    assert_int_equal(names_rig_kind(r, ROOT, "holiday"), NAMES_NONE);
}

static void set_flag(void *flag)
{
    *(bool *)flag = true;
}

static void a_large_directory_is_read_once(void **state)
{
    struct names_rig *r = *state;
    bool has_asked_more = false;
    char name[NAMES_TEXT_MAX];
    struct inbox_name at = inbox_name(ROOT, "N999", 4);
    struct ns_attr attr;

    r->fs->meta = meta_fail_new(r->fs->meta, r->fs->exec);
    for (unsigned n = 0; n < 1000; n++) {
        snprintf(name, sizeof(name), "n%u", n);
        names_rig_mkdir(r, ROOT, name);
    }
    assert_int_equal(inbox_stat_folded(r->fs, &at, &attr), 0);
    assert_memory_equal(at.text, "n999", 4);
    at = inbox_name(ROOT, "free", 4);
    meta_fail_interleave(r->fs->meta, 2, set_flag, &has_asked_more); /* a lookup, and one page */
    assert_int_equal(inbox_stat_folded(r->fs, &at, &attr), -ENOENT);
    meta_fail_interleave(r->fs->meta, 0, NULL, NULL);
    assert_false(has_asked_more);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(a_twin_is_a_taken_name_also_among_the_numbers),
        NAMES_TEST(a_duplicate_of_a_twin_is_dropped),
        NAMES_TEST(a_twin_is_never_replaced),
        NAMES_TEST(accents_count_but_their_encoding_does_not),
        NAMES_TEST(subtitles_follow_a_video_that_has_a_twin),
        NAMES_TEST(renamed_and_removed_names_are_noticed),
        NAMES_TEST(a_directory_follows_a_new_spelling_of_its_counterpart),
        NAMES_TEST(a_large_directory_is_read_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
