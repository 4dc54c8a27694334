/* Rules of fs/mount/inbox/stem.c: files of one stem that arrive together get one number. */
#include "tests/support/names_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static void put_pair(struct names_rig *r, uint64_t dir, const char *first, const char *second,
                     const char *text)
{
    names_rig_put(r, dir, first, text);
    names_rig_put(r, dir, second, text);
    names_rig_advance(r, INBOX_SIDECAR_WAIT_S + 1);
}

/* The library has the names `old`, of which the first is taken. */
static void check_pair(struct names_rig *r, const char *const old[2], const char *first,
                       const char *second)
{
    char name[NAMES_TEXT_MAX];
    uint64_t from, to;

    snprintf(name, sizeof(name), "%s %s %s %s", old[0], old[1], first, second);
    from = names_rig_mkdir(r, INBOX, name);
    to = names_rig_ino(r, ROOT, name);
    put_pair(r, to, old[0], old[1], "old");
    put_pair(r, from, first, second, "new");
    snprintf(name, sizeof(name), "A (2)%s", first + 1);
    names_rig_check(r, to, name, "new");
    snprintf(name, sizeof(name), "A (2)%s", second + 1);
    names_rig_check(r, to, name, "new");
}

static void any_two_types_share_a_number_in_either_order(void **state)
{
    struct names_rig *r = *state;
    static const char *const names[] = { "A.MXF", "A.MP4", "A.JPG", "A.WAV", "A.CR3", "A.BIM" };
    const size_t count = sizeof(names) / sizeof(names[0]);

    for (size_t n = 0; n < count * count; n++) {
        const char *taken = names[n / count], *other = names[n % count];

        for (size_t m = 0; taken != other && m < 2; m++) {
            const char *const old[] = { taken, m == 0 ? "B.MKV" : "A.MKV" };

            check_pair(r, old, taken, other);
            check_pair(r, old, other, taken);
        }
    }
}

static void the_number_is_free_for_the_whole_stem_and_is_found_again(void **state)
{
    struct names_rig *r = *state;

    put_pair(r, ROOT, "A.CR3", "A.JPG", "one");
    names_rig_put(r, ROOT, "A (2).JPG", "two");
    for (unsigned n = 0; n < 2; n++)
        put_pair(r, INBOX, "A.CR3", "A.JPG", "three");
    names_rig_check(r, ROOT, "A (3).CR3", "three");
    names_rig_check(r, ROOT, "A (3).JPG", "three");
    assert_int_equal(names_rig_kind(r, ROOT, "A (2).CR3"), NAMES_NONE);
    assert_int_equal(names_rig_kind(r, ROOT, "A (4).CR3"), NAMES_NONE);
}

static void a_duplicate_is_kept_if_its_stem_gets_a_number(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "A.BIM", "new");
    names_rig_put(r, ROOT, "A.MXF", "old");
    put_pair(r, INBOX, "A.BIM", "A.MXF", "new");
    names_rig_check(r, ROOT, "A (2).BIM", "new");
}

static void a_video_is_not_stored_twice_for_another_file(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "A.BIM", "old");
    names_rig_put(r, ROOT, "A.MXF", "new");
    put_pair(r, INBOX, "A.BIM", "A.MXF", "new");
    assert_int_equal(names_rig_kind(r, ROOT, "A (2).MXF"), NAMES_NONE);
}

static void files_with_free_names_get_no_number(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "A.srt", "old");
    put_pair(r, INBOX, "A.mkv", "A.txt", "new");
    names_rig_check(r, ROOT, "A.mkv", "new");
    names_rig_check(r, ROOT, "A.txt", "new");
}

static void a_copy_may_pause_between_taken_names(void **state)
{
    struct names_rig *r = *state;

    put_pair(r, ROOT, "A.CR3", "A.JPG", "old");
    put_pair(r, INBOX, "A.JPG", "B.JPG", "new");
    put_pair(r, INBOX, "A.CR3", "B.CR3", "new");
    names_rig_check(r, ROOT, "A (2).CR3", "new");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(any_two_types_share_a_number_in_either_order),
        NAMES_TEST(the_number_is_free_for_the_whole_stem_and_is_found_again),
        NAMES_TEST(a_duplicate_is_kept_if_its_stem_gets_a_number),
        NAMES_TEST(a_video_is_not_stored_twice_for_another_file),
        NAMES_TEST(files_with_free_names_get_no_number),
        NAMES_TEST(a_copy_may_pause_between_taken_names),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
