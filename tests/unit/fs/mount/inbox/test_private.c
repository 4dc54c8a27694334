/* Rules of fs/mount/inbox/private.c and route.c: publishing opens no file to further users. */
#include "fs/mount/inbox/card_rules.h"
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

static void set_mode(struct names_rig *r, uint64_t ino, uint32_t mode)
{
    names_rig_setattr(r, ino, NULL, NS_SET_MODE, &(struct ns_attr){ .mode = mode }, NULL, 0);
}

/* Make the directory in the library, and then in the inbox. */
static uint64_t dirs(struct names_rig *r, const char *name, uint32_t library, uint32_t inbox)
{
    uint64_t dir;

    set_mode(r, names_rig_mkdir(r, ROOT, name), library);
    dir = names_rig_mkdir(r, INBOX, name);
    set_mode(r, dir, inbox);
    return dir;
}

/* 0: the library has no such file. */
static uint32_t published_mode(struct names_rig *r, uint64_t dir)
{
    struct ns_attr attr;

    (void)inbox_stat(r->fs, inbox_target(r->fs->inbox, inbox_name(dir, "a", 1)), &attr);
    return attr.mode & 07777;
}

/* 0: the directory has no counterpart. */
static uint32_t library_mode(struct names_rig *r, uint64_t dir)
{
    struct meta_req q = { .op = META_GETATTR, .ino = inbox_dir_mirror(r->fs->inbox, dir) };

    return meta_call(r->fs->meta, &q) == 0 ? q.attr.mode & 07777 : 0;
}

static void an_empty_subdirectory_appears_when_it_is_private_no_more(void **state)
{
    struct names_rig *r = *state;
    const uint64_t dir = dirs(r, "copy", 0755, 0700);
    const uint64_t stays = names_rig_mkdir(r, dir, "stays"),
                   moves = names_rig_mkdir(r, dir, "moves");

    for (unsigned n = 0; n < 3; n++) { /* The copy goes on. */
        names_rig_advance(r, INBOX_PRIVATE_WAIT_S * 2 / 3);
        inbox_dir_active(r->fs->inbox, dir);
    }
    assert_int_equal(names_rig_kind(r, names_rig_ino(r, ROOT, "copy"), "stays"), NAMES_NONE);
    assert_int_equal(names_rig_rename(r, dir, "moves", INBOX, "moved", 0), 0);
    assert_int_equal(library_mode(r, moves), 0755);
    set_mode(r, dir, 0755);
    assert_int_equal(library_mode(r, stays), 0755);
}

static void a_file_loses_the_permissions_that_its_directory_withheld(void **state)
{
    struct names_rig *r = *state;
    const uint64_t own = dirs(r, "own", 0755, 0700), group = dirs(r, "group", 0755, 0750);
    const uint64_t below = names_rig_mkdir(r, own, "below");
    const uint64_t all[] = { own, group, below };

    for (size_t n = 0; n < sizeof(all) / sizeof(all[0]); n++) {
        names_rig_put(r, all[n], "a", "text");
        assert_int_equal(published_mode(r, all[n]), 0);
    }
    names_rig_advance(r, INBOX_PRIVATE_WAIT_S + 1);
    assert_int_equal(published_mode(r, own), 0600);
    assert_int_equal(library_mode(r, below), 0700);
    assert_int_equal(published_mode(r, below), 0644);
    assert_int_equal(published_mode(r, group), 0640);
}

static void a_file_keeps_its_mode_in_a_directory_that_is_as_private(void **state)
{
    struct names_rig *r = *state;
    const uint64_t all[] = { dirs(r, "same", 0750, 0750), dirs(r, "stricter", 0700, 0750),
                             names_rig_mkdir(r, INBOX, "new") };

    set_mode(r, all[2], 0700);
    for (size_t n = 0; n < sizeof(all) / sizeof(all[0]); n++) {
        names_rig_put(r, all[n], "a", "text");
        assert_int_equal(published_mode(r, all[n]), 0644);
    }
}

static void a_directory_that_is_opened_publishes_its_files_as_they_are(void **state)
{
    struct names_rig *r = *state;
    const uint64_t dir = dirs(r, "copy", 0755, 0700);

    names_rig_put(r, dir, "a", "text");
    for (unsigned n = 0; n < 3; n++) { /* The copy goes on. */
        names_rig_advance(r, INBOX_PRIVATE_WAIT_S * 2 / 3);
        inbox_dir_active(r->fs->inbox, dir);
    }
    assert_int_equal(published_mode(r, dir), 0);
    set_mode(r, dir, 0755);
    assert_int_equal(published_mode(r, dir), 0644);
}

static void a_card_in_a_private_directory_stays_private(void **state)
{
    struct names_rig *r = *state;
    const uint64_t card = names_rig_mkdir(r, dirs(r, "PRIVATE", 0755, 0700), "M4ROOT");

    names_rig_put(r, card, "a", "text");
    names_rig_advance(r, INBOX_PRIVATE_WAIT_S / 2);
    assert_int_equal(published_mode(r, card), 0);
    names_rig_advance(r, INBOX_PRIVATE_WAIT_S);
    names_rig_advance(r, CARD_WAIT_S); /* The end of that wait may have renewed the card's. */
    assert_int_equal(library_mode(r, card), 0700);
    assert_int_equal(published_mode(r, card), 0644);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(a_file_loses_the_permissions_that_its_directory_withheld),
        NAMES_TEST(a_file_keeps_its_mode_in_a_directory_that_is_as_private),
        NAMES_TEST(a_directory_that_is_opened_publishes_its_files_as_they_are),
        NAMES_TEST(an_empty_subdirectory_appears_when_it_is_private_no_more),
        NAMES_TEST(a_card_in_a_private_directory_stays_private),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
