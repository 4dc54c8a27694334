/* Rules of aliases (fs/mount/inbox/inbox.h): what reaches the film, what begins a new upload, what
 * only drops the name; and for how long. */
#include "fs/mount/inbox/parts.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static const struct names_caller caller = { .uid = 1000, .gid = 1000 };

/* "film" is published, its alias fresh. */
static int setup(void **state)
{
    names_rig_setup(state);
    names_rig_put(*state, INBOX, "film", "bytes");
    return 0;
}

/* ---- the film ---- */

static void an_alias_has_a_number_of_its_own(void **state)
{
    struct names_rig *r = *state;
    uint64_t alias = names_rig_lookup(r, INBOX, "film");

    assert_true(inode_is_inbox_node(alias));
    assert_true(names_rig_ino(r, ROOT, "film") != alias);
}

enum { DUPLICATE_INO = 1000, ORIGINAL_INO };

static void *finish_publish(void *arg)
{
    struct vsfs *fs = arg;

    usleep(50000); /* The lookup usually comes first; the result must be the same either way. */
    inbox_alias_set(fs->inbox, inbox_name(INBOX, "same", 4), ORIGINAL_INO,
                    inbox_name(ROOT, "same", 4));
    return NULL;
}

static void the_alias_of_a_duplicate_survives_a_lookup_during_its_publish(void **state)
{
    struct names_rig *r = *state;
    pthread_t publisher;
    bool was_dropped;

    assert_int_equal(inbox_alias_add(r->fs->inbox, inbox_name(INBOX, "same", 4), DUPLICATE_INO), 0);
    assert_int_equal(pthread_create(&publisher, NULL, finish_publish, r->fs), 0);
    was_dropped = inbox_alias_drop_gone(r->fs, INBOX, "same", 4, DUPLICATE_INO);
    assert_int_equal(pthread_join(publisher, NULL), 0);
    assert_false(was_dropped);
    assert_int_equal(inbox_alias_find(r->fs, INBOX, "same", 4), ORIGINAL_INO);
    assert_true(inbox_alias_drop_gone(r->fs, INBOX, "same", 4, ORIGINAL_INO));
    assert_int_equal(inbox_alias_find(r->fs, INBOX, "same", 4), 0);
}

static void attributes_and_appended_bytes_reach_the_film(void **state)
{
    struct names_rig *r = *state;
    struct ns_attr set = { .mtime = { .s = 1234 }, .mode = 0600 };
    struct meta_req req = { .op = META_LOOKUP, .ino = ROOT, .name = "film", .name_len = 4 };
    struct file *f;

    names_rig_setattr(r, names_rig_lookup(r, INBOX, "film"), NULL, NS_SET_MTIME | NS_SET_MODE, &set,
                      NULL, 0);
    assert_int_equal(meta_call(r->fs->meta, &req), 0);
    assert_int_equal(req.attr.mtime.s, 1234);
    assert_int_equal(req.attr.mode & 07777, 0600);
    names_rig_check(r, INBOX, "film", "bytes");
    f = names_rig_open_file(r, INBOX, "film", O_RDWR);
    names_rig_write(r, f, 5, "!");
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "film", "bytes!");
}

static void a_truncation_to_another_size_cuts_a_copy(void **state)
{
    struct names_rig *r = *state;
    uint64_t size = 2;

    names_rig_setattr(r, names_rig_lookup(r, INBOX, "film"), NULL, 0, &(struct ns_attr){ 0 }, &size,
                      0);
    names_rig_check(r, ROOT, "film", "bytes");
    names_rig_check(r, ROOT, "film (2)", "by");
}

static void after_its_time_the_name_is_gone_and_the_film_stays(void **state)
{
    struct names_rig *r = *state;

    names_rig_advance(r, 9);
    assert_int_equal(names_rig_kind(r, INBOX, "film"), NAMES_ALIAS);
    names_rig_advance(r, 2);
    assert_int_equal(names_rig_kind(r, INBOX, "film"), NAMES_NONE);
    names_rig_check(r, ROOT, "film", "bytes");
}

static void without_aliases_the_name_is_gone_at_once(void **state)
{
    struct names_rig *r = *state;

    r->fs->opt.alias_s = 0;
    names_rig_put(r, INBOX, "other", "bytes");
    assert_int_equal(names_rig_kind(r, INBOX, "other"), NAMES_NONE);
    names_rig_check(r, ROOT, "other", "bytes");
}

static void unlinking_drops_the_alias_alone(void **state)
{
    struct names_rig *r = *state;

    assert_int_equal(names_rig_unlink(r, INBOX, "film"), 0);
    assert_int_equal(names_rig_unlink(r, INBOX, "film"), -ENOENT);
    names_rig_check(r, ROOT, "film", "bytes");
}

static void the_alias_of_dropped_content_reaches_what_was_there(void **state)
{
    struct names_rig *r = *state;
    struct ns_attr set = { .mtime = { .s = 77 } };
    struct meta_req req = { .op = META_LOOKUP, .ino = ROOT, .name = "film", .name_len = 4 };

    names_rig_put(r, INBOX, "film", "bytes"); /* the same again */
    names_rig_setattr(r, names_rig_lookup(r, INBOX, "film"), NULL, NS_SET_MTIME, &set, NULL, 0);
    assert_int_equal(meta_call(r->fs->meta, &req), 0);
    assert_int_equal(req.attr.mtime.s, 77);
}

/* ---- a new upload ---- */

static void expect_both(struct names_rig *r, const char *second)
{
    names_rig_settle(r);
    names_rig_check(r, ROOT, "film", "bytes");
    names_rig_check(r, ROOT, "film (2)", second);
}

static void opening_with_truncation_begins_a_new_upload(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_open_file(r, INBOX, "film", O_WRONLY | O_TRUNC);

    assert_int_equal(names_rig_kind(r, INBOX, "film"), NAMES_PROVISIONAL);
    names_rig_check(r, ROOT, "film", "bytes");
    names_rig_write(r, f, 0, "second");
    assert_int_equal(names_rig_close_file(r, f), 0);
    expect_both(r, "second");
}

static void making_the_name_anew_begins_a_new_upload(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, INBOX, "film", "second");
    expect_both(r, "second");
}

/* Between FLUSH and RELEASE the name is not an alias yet; close() has returned. */
static void opened_with_truncation_before_its_publish_it_is_published_first(void **state)
{
    struct names_rig *r = *state;
    struct file *one = names_rig_create(r, INBOX, "two"), *other;

    names_rig_write(r, one, 0, "one");
    assert_int_equal(inbox_flush(r->fs, one), 0);
    assert_int_equal(names_rig_open_name(r, INBOX, "two", O_WRONLY | O_TRUNC, &other), 0);
    names_rig_write(r, other, 0, "other");
    inbox_release(r->fs, one);
    assert_int_equal(names_rig_close_file(r, other), 0);
    names_rig_check(r, ROOT, "two", "one");
    names_rig_check(r, ROOT, "two (2)", "other");
}

/* A writer that has not closed it, and one that ended with fsync only, have promised nothing. */
static void what_is_not_complete_is_cut_as_anywhere_else(void **state)
{
    struct names_rig *r = *state;
    struct file *one = names_rig_create(r, INBOX, "two"), *other;

    names_rig_write(r, one, 0, "one");
    assert_int_equal(files_fsync(r->fs, one), 0);
    other = names_rig_open_file(r, INBOX, "two", O_WRONLY | O_TRUNC);
    names_rig_write(r, other, 0, "other");
    assert_int_equal(names_rig_close_file(r, one), 0);
    assert_int_equal(names_rig_close_file(r, other), 0);
    names_rig_check(r, ROOT, "two", "other");
    assert_int_equal(names_rig_kind(r, ROOT, "two (2)"), NAMES_NONE);
}

static void truncating_an_open_alias_turns_the_handle_to_a_new_upload(void **state)
{
    struct names_rig *r = *state;
    uint64_t alias = names_rig_lookup(r, INBOX, "film"), zero = 0;
    struct file *f = names_rig_open_file(r, INBOX, "film", O_RDWR);
    struct inode *i = inode_find(r->fs->inodes, alias), *now; /* the kernel has it open */

    names_rig_setattr(r, alias, f, 0, &(struct ns_attr){ 0 }, &zero, 0);
    names_rig_write(r, f, 0, "second");
    names_rig_check_file(r, f, "second");
    now = inode_resolve(r->fs->inodes, alias);
    assert_ptr_equal(now, f->inode); /* who asks by the old number sees the new file */
    inode_put(r->fs->inodes, now);
    names_rig_check(r, ROOT, "film", "bytes");
    assert_int_equal(names_rig_close_file(r, f), 0);
    inode_put(r->fs->inodes, i);
    expect_both(r, "second");
}

static void truncating_by_name_leaves_an_empty_upload(void **state)
{
    struct names_rig *r = *state;
    uint64_t alias = names_rig_lookup(r, INBOX, "film"), zero = 0;
    struct inode *i = inode_find(r->fs->inodes, alias); /* the kernel remembers it */

    names_rig_setattr(r, alias, NULL, 0, &(struct ns_attr){ 0 }, &zero, 0);
    inode_put(r->fs->inodes, i);
    names_rig_check(r, ROOT, "film", "bytes");
    assert_int_equal(names_rig_kind(r, INBOX, "film"), NAMES_STORED);
    names_rig_check(r, INBOX, "film", "");
}

static void an_expired_alias_never_cuts_the_film(void **state)
{
    struct names_rig *r = *state;
    uint64_t alias = names_rig_lookup(r, INBOX, "film"), zero = 0;
    struct inode *i = inode_find(r->fs->inodes, alias); /* the kernel remembers it */
    struct file *f;
    bool keep;

    names_rig_advance(r, 11);
    names_rig_setattr(r, alias, NULL, 0, &(struct ns_attr){ 0 }, &zero, 0);
    assert_int_equal(inbox_open(r->fs, &caller, alias, O_WRONLY | O_TRUNC, &f, &keep), 0);
    names_rig_write(r, f, 0, "second");
    assert_int_equal(names_rig_close_file(r, f), 0);
    expect_both(r, "second");
    inode_put(r->fs->inodes, i);
}

/* ---- rename ---- */

static void renaming_onto_the_alias_leaves_the_film_alone(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, INBOX, "film.part", "second");
    assert_int_equal(names_rig_rename(r, INBOX, "film.part", INBOX, "film", 0), 0);
    expect_both(r, "second");
}

/* The renamed file is published in the background, perhaps before the rename has returned. */
static void a_file_that_is_renamed_onto_an_alias_keeps_the_name(void **state)
{
    struct names_rig *r = *state;

    for (int round = 0; round < 50; round++) {
        char text[NAMES_TEXT_MAX];

        snprintf(text, sizeof(text), "take %02d", round);
        names_rig_put(r, INBOX, "film.part", text);
        assert_int_equal(names_rig_rename(r, INBOX, "film.part", INBOX, "film", 0), 0);
        names_rig_settle(r);
        assert_int_equal(names_rig_kind(r, INBOX, "film"), NAMES_ALIAS);
        names_rig_check(r, INBOX, "film", text);
    }
}

static void an_alias_that_is_renamed_onto_an_alias_keeps_the_name(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, INBOX, "other", "second");
    assert_int_equal(names_rig_rename(r, ROOT, "film", ROOT, "elsewhere", 0), 0);
    assert_int_equal(names_rig_rename(r, INBOX, "other", INBOX, "film", 0), 0);
    assert_int_equal(names_rig_kind(r, INBOX, "film"), NAMES_ALIAS);
    names_rig_check(r, INBOX, "film", "second");
    names_rig_check(r, ROOT, "elsewhere", "bytes");
}

static void renaming_onto_what_is_about_to_be_published_leaves_it_alone(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, INBOX, "two");

    names_rig_put(r, INBOX, "two.part", "other");
    names_rig_write(r, f, 0, "one");
    assert_int_equal(inbox_flush(r->fs, f), 0);
    assert_int_equal(names_rig_rename(r, INBOX, "two.part", INBOX, "two", 0), 0);
    inbox_release(r->fs, f);
    names_rig_settle(r);
    names_rig_check(r, ROOT, "two", "one");
    names_rig_check(r, ROOT, "two (2)", "other");
}

/* Still being written when an uncommitted file is renamed onto it, and completed afterwards. */
static void renaming_onto_an_unfinished_upload_takes_its_name(void **state)
{
    struct names_rig *r = *state;
    struct file *one = names_rig_create(r, INBOX, "two"), *other;

    names_rig_write(r, one, 0, "one");
    assert_int_equal(files_fsync(r->fs, one), 0);
    other = names_rig_create(r, INBOX, "two.part");
    names_rig_write(r, other, 0, "other");
    assert_int_equal(names_rig_rename(r, INBOX, "two.part", INBOX, "two", 0), 0);
    assert_int_equal(names_rig_close_file(r, one), 0);
    assert_int_equal(names_rig_close_file(r, other), 0);
    names_rig_check(r, ROOT, "two", "other");
    assert_int_equal(names_rig_kind(r, ROOT, "two (2)"), NAMES_NONE);
}

static void renaming_the_alias_renames_the_film(void **state)
{
    struct names_rig *r = *state;
    uint64_t film = names_rig_ino(r, ROOT, "film"), dir = names_rig_mkdir(r, INBOX, "d");

    assert_int_equal(names_rig_rename(r, INBOX, "film", dir, "better", 0), 0);
    assert_int_equal(names_rig_ino(r, names_rig_ino(r, ROOT, "d"), "better"), film);
    assert_int_equal(names_rig_kind(r, ROOT, "film"), NAMES_NONE);
    assert_int_equal(names_rig_kind(r, INBOX, "film"), NAMES_NONE);
    assert_int_equal(names_rig_kind(r, dir, "better"), NAMES_ALIAS);
    assert_int_equal(names_rig_rename(r, dir, "better", ROOT, "best", 0), 0);
    assert_int_equal(names_rig_ino(r, ROOT, "best"), film);
    assert_int_equal(names_rig_kind(r, dir, "better"), NAMES_NONE);
}

static void renaming_the_alias_never_replaces_what_is_published(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, ROOT, "other", "kept");
    assert_int_equal(names_rig_rename(r, INBOX, "film", INBOX, "other", 0), -EEXIST);
    names_rig_check(r, ROOT, "other", "kept");
    names_rig_check(r, ROOT, "film", "bytes");
}

static void a_film_that_moved_on_is_not_renamed_by_its_alias(void **state)
{
    struct names_rig *r = *state;

    assert_int_equal(names_rig_rename(r, ROOT, "film", ROOT, "elsewhere", 0), 0);
    assert_int_equal(names_rig_rename(r, INBOX, "film", INBOX, "x", 0), -ENOENT);
    names_rig_check(r, ROOT, "elsewhere", "bytes");
    names_rig_put(r, ROOT, "film", "another");
    assert_int_equal(names_rig_rename(r, INBOX, "film", INBOX, "x", 0), -ENOENT);
    names_rig_check(r, ROOT, "film", "another");
}

#define ALIAS_TEST(f) cmocka_unit_test_setup_teardown(f, setup, names_rig_teardown)

/* A thread that is woken then runs ahead of the one that has woken it. */
static bool use_one_core(void)
{
    cpu_set_t cores;

    CPU_ZERO(&cores);
    CPU_SET((size_t)sched_getcpu(), &cores);
    return sched_setaffinity(0, sizeof(cores), &cores) == 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ALIAS_TEST(an_alias_has_a_number_of_its_own),
        ALIAS_TEST(attributes_and_appended_bytes_reach_the_film),
        ALIAS_TEST(a_truncation_to_another_size_cuts_a_copy),
        ALIAS_TEST(after_its_time_the_name_is_gone_and_the_film_stays),
        ALIAS_TEST(without_aliases_the_name_is_gone_at_once),
        ALIAS_TEST(unlinking_drops_the_alias_alone),
        ALIAS_TEST(the_alias_of_dropped_content_reaches_what_was_there),
        ALIAS_TEST(opening_with_truncation_begins_a_new_upload),
        ALIAS_TEST(making_the_name_anew_begins_a_new_upload),
        ALIAS_TEST(opened_with_truncation_before_its_publish_it_is_published_first),
        ALIAS_TEST(what_is_not_complete_is_cut_as_anywhere_else),
        ALIAS_TEST(renaming_onto_what_is_about_to_be_published_leaves_it_alone),
        ALIAS_TEST(truncating_an_open_alias_turns_the_handle_to_a_new_upload),
        ALIAS_TEST(truncating_by_name_leaves_an_empty_upload),
        ALIAS_TEST(the_alias_of_a_duplicate_survives_a_lookup_during_its_publish),
        ALIAS_TEST(an_expired_alias_never_cuts_the_film),
        ALIAS_TEST(renaming_onto_the_alias_leaves_the_film_alone),
        ALIAS_TEST(a_file_that_is_renamed_onto_an_alias_keeps_the_name),
        ALIAS_TEST(an_alias_that_is_renamed_onto_an_alias_keeps_the_name),
        ALIAS_TEST(renaming_onto_an_unfinished_upload_takes_its_name),
        ALIAS_TEST(renaming_the_alias_renames_the_film),
        ALIAS_TEST(renaming_the_alias_never_replaces_what_is_published),
        ALIAS_TEST(a_film_that_moved_on_is_not_renamed_by_its_alias),
    };

    if (!use_one_core())
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
