/* Rules of fs/mount/inbox/card.c and card_rules.c: a card is published as one unit. */
#include "fs/mount/inbox/card_rules.h"
#include "fs/mount/write/orphan.h"
#include "tests/support/meta_fail.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static uint64_t dir(struct names_rig *r, uint64_t parent, const char *name)
{
    const uint64_t ino = names_rig_ino(r, parent, name);

    return ino != 0 ? ino : names_rig_mkdir(r, parent, name);
}

static uint64_t bdmv(struct names_rig *r, uint64_t top, const char *card)
{
    return dir(r, dir(r, top, card), "BDMV");
}

/* Copy a file of the card, as cp does. */
static void put(struct names_rig *r, const char *name, const char *text)
{
    const uint64_t to = bdmv(r, INBOX, "AVCHD");
    struct file *f;

    if (names_rig_open_name(r, to, name, O_WRONLY | O_TRUNC, &f) < 0)
        f = names_rig_create(r, to, name);
    names_rig_write(r, f, 0, text);
    assert_int_equal(names_rig_close_file(r, f), 0);
}

static void put_card(struct names_rig *r, const char *text)
{
    put(r, "MOVIEOBJ", "always the same");
    put(r, "0.MTS", text);
    put(r, "INDEX", text);
}

static void pause_for(struct names_rig *r, int64_t seconds)
{
    names_rig_advance(r, seconds + 1);
}

static void publish_card(struct names_rig *r, const char *text)
{
    put_card(r, text);
    pause_for(r, CARD_WAIT_S);
}

static uint64_t file_count(struct names_rig *r, uint64_t top, const char *card)
{
    struct ns_attr attr;

    (void)inbox_stat(r->fs, inbox_name(names_rig_ino(r, top, card), "BDMV", 4), &attr);
    return attr.size;
}

static void check_card(struct names_rig *r, const char *card, const char *text, unsigned files)
{
    assert_int_equal(file_count(r, ROOT, card), files);
    names_rig_check(r, bdmv(r, ROOT, card), "MOVIEOBJ", "always the same");
    names_rig_check(r, bdmv(r, ROOT, card), "0.MTS", text);
    names_rig_check(r, bdmv(r, ROOT, card), "INDEX", text);
}

static void only_the_folders_of_cards_and_discs_are_units(void **state)
{
    static const char *const cards[] = { "AVCHD",
                                         "BDMV (2)",
                                         "video_ts",
                                         "XDROOT",
                                         "CONTENTS",
                                         "M4ROOT",
                                         "100GOPRO (2)",
                                         "A001_0101AB.RDM",
                                         "My Film (2).fcpbundle",
                                         "Photos Library.photoslibrary" };
    static const char *const others[] = { "",           "DCIM",  "Contents",    "AVCHD 2024",
                                          "BDMV (old)", "GoPro", "Certificate", ".app",
                                          "fcpbundle" };

    (void)state;
    for (size_t n = 0; n < sizeof(cards) / sizeof(cards[0]); n++)
        assert_true(card_is_folder_name(cards[n], strlen(cards[n])));
    for (size_t n = 0; n < sizeof(others) / sizeof(others[0]); n++)
        assert_false(card_is_folder_name(others[n], strlen(others[n])));
}

static void a_second_card_gets_a_numbered_folder_with_all_its_files(void **state)
{
    struct names_rig *r = *state;

    r->fs->opt.taken = NS_TAKEN_REPLACE;
    publish_card(r, "one");
    dir(r, dir(r, INBOX, "AVCHD"), "EMPTY");
    publish_card(r, "two");
    check_card(r, "AVCHD", "one", 3);
    check_card(r, "AVCHD (2)", "two", 3);
    assert_int_equal(names_rig_kind(r, dir(r, ROOT, "AVCHD (2)"), "EMPTY"), NAMES_STORED);
    assert_int_equal(names_rig_kind(r, INBOX, "AVCHD (2)"), NAMES_NONE);
}

static void a_card_that_is_copied_twice_is_stored_once(void **state)
{
    struct names_rig *r = *state;

    for (unsigned n = 0; n < 2; n++) {
        publish_card(r, "one");
        publish_card(r, "two");
    }
    check_card(r, "AVCHD", "one", 3);
    check_card(r, "AVCHD (2)", "two", 3);
    assert_int_equal(names_rig_kind(r, ROOT, "AVCHD (3)"), NAMES_NONE);
    assert_int_equal(file_count(r, INBOX, "AVCHD"), 0);
}

static void a_beginning_that_the_library_has_waits_for_its_rest(void **state)
{
    struct names_rig *r = *state;

    publish_card(r, "one");
    put(r, "MOVIEOBJ", "always the same");
    pause_for(r, CARD_REST_WAIT_S);
    put(r, "0.MTS", "two");
    put(r, "INDEX", "two");
    pause_for(r, CARD_WAIT_S);
    check_card(r, "AVCHD (2)", "two", 3);
}

static void the_rest_of_a_paused_copy_joins_its_beginning(void **state)
{
    struct names_rig *r = *state;

    publish_card(r, "one");
    put(r, "0.MTS", "two");
    put(r, "INDEX", "two");
    pause_for(r, CARD_WAIT_S);
    put(r, "MOVIEOBJ", "always the same");
    pause_for(r, CARD_REST_WAIT_S);
    check_card(r, "AVCHD (2)", "two", 3);
}

static void a_new_copy_completes_an_interrupted_one(void **state)
{
    struct names_rig *r = *state;

    publish_card(r, "one");
    put(r, "0.MTS", "tw");
    put(r, "INDEX", "");
    pause_for(r, INBOX_EMPTY_WAIT_S);
    pause_for(r, CARD_WAIT_S);
    assert_int_equal(file_count(r, ROOT, "AVCHD (2)"), 2);
    publish_card(r, "two");
    check_card(r, "AVCHD (2)", "two", 3);
}

/* The repeated name publishes the cut clip with the new files. No later file is new by its name. */
static void a_clip_that_completes_a_cut_one_is_the_rest_of_its_card(void **state)
{
    struct names_rig *r = *state;

    publish_card(r, "one");
    put(r, "0.MTS", "tw");
    put(r, "INDEX", "two");
    publish_card(r, "two");
    pause_for(r, CARD_REST_WAIT_S);
    check_card(r, "AVCHD (2)", "two", 3);
    assert_int_equal(file_count(r, INBOX, "AVCHD"), 0);
}

static void a_repeated_name_ends_the_card_at_the_last_pause(void **state)
{
    struct names_rig *r = *state;

    put_card(r, "one");
    put_card(r, "two");
    pause_for(r, INBOX_BATCH_GAP_S);
    put(r, "1.MTS", "three");
    publish_card(r, "three");
    check_card(r, "AVCHD", "one", 3);
    check_card(r, "AVCHD (2)", "two", 3);
    check_card(r, "AVCHD (3)", "three", 4);
}

static void a_card_waits_for_an_open_file(void **state)
{
    struct names_rig *r = *state;
    struct file *slow = names_rig_create(r, bdmv(r, INBOX, "AVCHD"), "1.MTS");

    put_card(r, "one");
    pause_for(r, CARD_PART_WAIT_S);
    assert_int_equal(file_count(r, ROOT, "AVCHD"), 0);
    names_rig_write(r, slow, 0, "clip");
    assert_int_equal(names_rig_close_file(r, slow), 0);
    pause_for(r, CARD_WAIT_S);
    check_card(r, "AVCHD", "one", 4);
}

static void a_card_waits_for_a_cut_clip_until_it_is_published_by_command(void **state)
{
    struct names_rig *r = *state;

    put_card(r, "one");
    put(r, "1.AVI", "RIFF0000AVI LIST");
    pause_for(r, CARD_REST_WAIT_S);
    assert_int_equal(file_count(r, ROOT, "AVCHD"), 0);
    assert_int_equal(inbox_publish(r->fs, "AVCHD/BDMV/INDEX"), 0);
    check_card(r, "AVCHD", "one", 4);
}

static void a_publish_that_fails_halfway_is_finished_in_the_same_folder(void **state)
{
    struct names_rig *r = *state;

    r->fs->meta = meta_fail_new(r->fs->meta, r->fs->exec);
    publish_card(r, "one");
    meta_fail_changes(r->fs->meta, NS_E_PUBLISH, -EIO);
    publish_card(r, "two");
    assert_int_equal(file_count(r, INBOX, "AVCHD (2)"), 1);
    meta_fail_changes(r->fs->meta, NS_E_PUBLISH, 0);
    for (unsigned n = 0; n < 3; n++)
        pause_for(r, CARD_REST_WAIT_S);
    check_card(r, "AVCHD", "one", 3);
    check_card(r, "AVCHD (2)", "two", 3);
}

/* Another mount, which publishes one file of the waiting card into "AVCHD (2)". */
struct rival {
    struct names_rig *r;
    uint64_t card, files; /* the inbox directories AVCHD and AVCHD/BDMV */
    const char *name;
    bool has_run;
};

static uint64_t rival_mkdir(struct vsfs *fs, uint64_t parent, const char *name)
{
    struct names_caller owner;
    struct ns_attr attr;

    (void)inbox_stat(fs, inbox_name(INBOX, "AVCHD", strlen("AVCHD")), &attr);
    owner = (struct names_caller){ .uid = attr.uid, .gid = attr.gid };
    (void)names_make(fs, &owner, parent, name, strlen(name), S_IFDIR | 0755, 0, NULL, &attr);
    (void)inbox_stat(fs, inbox_name(parent, name, strlen(name)), &attr);
    return attr.ino;
}

/* The steps of card_publish(). Each may fail, because the mount under test was faster. */
static void rival_publish(void *arg)
{
    struct rival *v = arg;
    struct vsfs *fs = v->r->fs;
    const size_t len = strlen(v->name);
    struct ns_entry number = { .kind = NS_E_SETXATTR,
                               .ino = v->card,
                               .name = "user.vstack.card_number",
                               .name_len = strlen("user.vstack.card_number"),
                               .value = "2",
                               .value_len = 1 };
    struct ns_entry move = { .kind = NS_E_RENAME,
                             .parent = v->files,
                             .name = v->name,
                             .name_len = len,
                             .new_name = v->name,
                             .new_name_len = len };
    struct ns_entry publish = {
        .kind = NS_E_PUBLISH, .taken = NS_TAKEN_REPLACE, .name = v->name, .name_len = len
    };
    struct ns_answer answer;

    v->has_run = true;
    (void)vsfs_change(fs, &number, NULL);
    move.new_parent = rival_mkdir(fs, rival_mkdir(fs, INBOX, "AVCHD (2)"), "BDMV");
    publish.parent = move.new_parent;
    if (vsfs_change(fs, &move, NULL) < 0 || vsfs_change(fs, &publish, &answer) < 0)
        return;
    orphan_lost_name(fs, &answer.replaced);
    orphan_wait();
}

struct race {
    const char *name;  /* the file that the other mount publishes */
    bool by_command;   /* Otherwise the card has been idle. */
    bool is_same_copy; /* The inbox directory still has the number of the interrupted copy. */
};

/* The waiting card completes an interrupted copy in "AVCHD (2)". Returns false if its publishing
 * makes no more than `skipped` requests. */
static bool check_rival_after(unsigned skipped, const struct race *race)
{
    struct names_rig rig, *r = &rig;
    struct rival rival = { .r = r, .name = race->name };

    names_rig_open(r);
    r->fs->meta = meta_fail_new(r->fs->meta, r->fs->exec);
    publish_card(r, "one");
    put(r, "0.MTS", "tw");
    pause_for(r, CARD_WAIT_S);
    if (!race->is_same_copy)
        publish_card(r, "one");
    put_card(r, "two");
    names_rig_settle(r);
    rival.card = dir(r, INBOX, "AVCHD");
    rival.files = dir(r, rival.card, "BDMV");
    meta_fail_interleave(r->fs->meta, skipped, rival_publish, &rival);
    if (race->by_command)
        assert_int_equal(inbox_publish(r->fs, "AVCHD/BDMV/INDEX"), 0);
    else
        pause_for(r, CARD_WAIT_S);
    meta_fail_interleave(r->fs->meta, 0, NULL, NULL);
    for (unsigned n = 0; n < 2; n++)
        pause_for(r, CARD_REST_WAIT_S);
    assert_int_equal(names_rig_kind(r, ROOT, "AVCHD (3)"), NAMES_NONE);
    check_card(r, "AVCHD", "one", 3);
    check_card(r, "AVCHD (2)", "two", 3);
    names_rig_close(r);
    return rival.has_run;
}

static void two_mounts_that_publish_one_card_choose_one_folder(void **state)
{
    static const struct race races[] = {
        { .name = "MOVIEOBJ", .by_command = true },
        { .name = "0.MTS", .is_same_copy = true },
    };

    (void)state;
    for (size_t n = 0; n < sizeof(races) / sizeof(races[0]); n++) {
        unsigned skipped = 0;

        while (check_rival_after(skipped, &races[n]))
            skipped++;
        assert_true(skipped > 10);
    }
}

static void a_refused_card_stays_whole(void **state)
{
    struct names_rig *r = *state;

    r->fs->opt.taken = NS_TAKEN_REFUSE;
    publish_card(r, "one");
    publish_card(r, "two");
    check_card(r, "AVCHD", "one", 3);
    assert_int_equal(file_count(r, INBOX, "AVCHD"), 3);
}

static void a_card_that_is_renamed_is_published_file_by_file(void **state)
{
    struct names_rig *r = *state;

    put_card(r, "one");
    assert_int_equal(names_rig_rename(r, dir(r, INBOX, "AVCHD"), "BDMV", INBOX, "clips", 0), 0);
    pause_for(r, CARD_WAIT_S);
    names_rig_check(r, dir(r, ROOT, "clips"), "INDEX", "one");
}

static void a_card_that_is_moved_from_the_library_is_not_dropped(void **state)
{
    struct names_rig *r = *state;
    struct file *original;

    publish_card(r, "one");
    original = names_rig_open_file(r, bdmv(r, ROOT, "AVCHD"), "0.MTS", O_RDONLY);
    files_note_reader(r->fs, original);
    put_card(r, "one");
    assert_int_equal(names_rig_close_file(r, original), 0);
    pause_for(r, CARD_PART_WAIT_S);
    assert_int_equal(names_rig_unlink(r, bdmv(r, ROOT, "AVCHD"), "INDEX"), 0);
    assert_int_equal(names_rig_unlink(r, bdmv(r, ROOT, "AVCHD"), "0.MTS"), 0);
    pause_for(r, INBOX_REMOVAL_WAIT_S);
    pause_for(r, CARD_WAIT_S);
    check_card(r, "AVCHD", "one", 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(only_the_folders_of_cards_and_discs_are_units),
        NAMES_TEST(a_second_card_gets_a_numbered_folder_with_all_its_files),
        NAMES_TEST(a_card_that_is_copied_twice_is_stored_once),
        NAMES_TEST(a_beginning_that_the_library_has_waits_for_its_rest),
        NAMES_TEST(the_rest_of_a_paused_copy_joins_its_beginning),
        NAMES_TEST(a_new_copy_completes_an_interrupted_one),
        NAMES_TEST(a_clip_that_completes_a_cut_one_is_the_rest_of_its_card),
        NAMES_TEST(a_repeated_name_ends_the_card_at_the_last_pause),
        NAMES_TEST(a_card_waits_for_an_open_file),
        NAMES_TEST(a_card_waits_for_a_cut_clip_until_it_is_published_by_command),
        NAMES_TEST(a_publish_that_fails_halfway_is_finished_in_the_same_folder),
        NAMES_TEST(a_card_that_is_moved_from_the_library_is_not_dropped),
        cmocka_unit_test(two_mounts_that_publish_one_card_choose_one_folder),
        NAMES_TEST(a_refused_card_stays_whole),
        NAMES_TEST(a_card_that_is_renamed_is_published_file_by_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
