/* Rules of fs/mount/inbox/card.c and card_rules.c: a card is published as one unit. */
#include "fs/mount/inbox/card_rules.h"
#include "fs/mount/inbox/lease.h"
#include "meta/names/file_lock.h"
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

/* ---- two mounts ---- */

#define OWN_MOUNT   7
#define OTHER_MOUNT 8

static void mount_entry(struct vsfs *fs, enum ns_entry_kind kind, uint64_t mount)
{
    assert_int_equal(vsfs_change(fs, &(struct ns_entry){ .kind = kind, .mount = mount }, NULL), 0);
}

static void join_cluster(struct names_rig *r)
{
    r->fs->mount = OWN_MOUNT;
    mount_entry(r->fs, NS_E_MOUNT, OWN_MOUNT);
    mount_entry(r->fs, NS_E_MOUNT, OTHER_MOUNT);
}

/* Let the other mount take or release all leases. */
static int other_mount_lock(struct vsfs *fs, enum file_lock_type type)
{
    const struct file_lock lock = {
        .mount = OTHER_MOUNT, .holder = 1, .last = FILE_LOCK_END, .type = type
    };
    __attribute__((cleanup(vs_buf_close))) struct vs_buf value = { 0 };
    struct ns_entry e = { .kind = NS_E_LOCK, .ino = INBOX };

    assert_int_equal(file_locks_encode(&lock, 1, &value), 0);
    e.value = value.data;
    e.value_len = value.len;
    return vsfs_change(fs, &e, NULL);
}

static void a_card_waits_until_the_mount_with_its_lease_has_ended(void **state)
{
    struct names_rig *r = *state;

    join_cluster(r);
    put_card(r, "one");
    assert_int_equal(other_mount_lock(r->fs, FILE_LOCK_EXCLUSIVE), 0);
    pause_for(r, CARD_REST_WAIT_S);
    assert_int_equal(file_count(r, INBOX, "AVCHD"), 3);
    mount_entry(r->fs, NS_E_MOUNT_END, OTHER_MOUNT);
    pause_for(r, CARD_WAIT_S);
    check_card(r, "AVCHD", "one", 3);
}

static void a_lease_whose_release_has_failed_is_released_later(void **state)
{
    struct names_rig *r = *state;
    struct inbox_lease lease = { 0 };

    r->fs->meta = meta_fail_new(r->fs->meta, r->fs->exec);
    join_cluster(r);
    assert_int_equal(inbox_lease_name(r->fs, inbox_name(INBOX, "a", 1), &lease), 0);
    meta_fail_changes(r->fs->meta, NS_E_LOCK, -EIO);
    inbox_lease_close(&lease);
    meta_fail_changes(r->fs->meta, NS_E_LOCK, 0);
    assert_int_equal(other_mount_lock(r->fs, FILE_LOCK_EXCLUSIVE), -EBUSY);
    pause_for(r, VSFS_LOST_ANSWER_NS / VS_NS_PER_S);
    assert_int_equal(other_mount_lock(r->fs, FILE_LOCK_EXCLUSIVE), 0);
}

struct freeze {
    struct names_rig *r;
    bool has_run, has_lost_lease;
    uint64_t published; /* files in "AVCHD (2)" at that moment */
};

/* The mount was frozen for so long that the other one could take its lease, if it had one. */
static void freeze_mount(void *arg)
{
    struct freeze *f = arg;
    struct vsfs *fs = f->r->fs;
    struct ns_attr attr;

    f->has_run = true;
    f->has_lost_lease = other_mount_lock(fs, FILE_LOCK_EXCLUSIVE) == -EBUSY;
    mount_entry(fs, NS_E_MOUNT_END, OWN_MOUNT);
    assert_int_equal(other_mount_lock(fs, FILE_LOCK_EXCLUSIVE), 0);
    assert_int_equal(other_mount_lock(fs, FILE_LOCK_NONE), 0);
    mount_entry(fs, NS_E_MOUNT, OWN_MOUNT);
    (void)inbox_stat(fs, inbox_name(ROOT, "AVCHD (2)", strlen("AVCHD (2)")), &attr);
    (void)inbox_stat(fs, inbox_name(attr.ino, "BDMV", strlen("BDMV")), &attr);
    f->published = attr.size;
}

static struct freeze check_freeze_after(unsigned requests)
{
    struct names_rig rig, *r = &rig;
    struct freeze freeze = { .r = r };

    names_rig_open(r);
    r->fs->meta = meta_fail_new(r->fs->meta, r->fs->exec);
    join_cluster(r);
    publish_card(r, "one");
    put_card(r, "two");
    names_rig_settle(r);
    meta_fail_interleave(r->fs->meta, requests, freeze_mount, &freeze);
    (void)inbox_publish(r->fs, "AVCHD/BDMV/INDEX");
    meta_fail_interleave(r->fs->meta, 0, NULL, NULL);
    if (freeze.has_lost_lease)
        assert_int_equal(file_count(r, ROOT, "AVCHD (2)"), freeze.published);
    for (unsigned n = 0; n < 3; n++)
        pause_for(r, CARD_REST_WAIT_S);
    assert_int_equal(names_rig_kind(r, ROOT, "AVCHD (3)"), NAMES_NONE);
    check_card(r, "AVCHD", "one", 3);
    check_card(r, "AVCHD (2)", "two", 3);
    names_rig_close(r);
    return freeze;
}

static void a_mount_that_has_lost_the_lease_publishes_nothing_until_it_has_it_again(void **state)
{
    struct freeze freeze;
    unsigned requests = 0, losses = 0;

    (void)state;
    do {
        freeze = check_freeze_after(requests++);
        losses += freeze.has_lost_lease;
    } while (freeze.has_run);
    assert_true(losses > 10);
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
        NAMES_TEST(a_card_waits_until_the_mount_with_its_lease_has_ended),
        NAMES_TEST(a_lease_whose_release_has_failed_is_released_later),
        cmocka_unit_test(a_mount_that_has_lost_the_lease_publishes_nothing_until_it_has_it_again),
        NAMES_TEST(a_refused_card_stays_whole),
        NAMES_TEST(a_card_that_is_renamed_is_published_file_by_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
