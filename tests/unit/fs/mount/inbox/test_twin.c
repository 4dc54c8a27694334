/* Rules of fs/mount/inbox/twin.c and twin_index.c: no two names differ only in case. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/lease.h"
#include "fs/mount/inbox/parts.h"
#include "meta/names/file_lock.h"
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

/* ---- a second mount ---- */

#define OWN_MOUNT   7
#define OTHER_MOUNT 8

static void mount_entry(struct vsfs *fs, enum ns_entry_kind kind, uint64_t mount)
{
    assert_int_equal(vsfs_change(fs, &(struct ns_entry){ .kind = kind, .mount = mount }, NULL), 0);
}

static void become_only_mount(struct names_rig *r)
{
    r->fs->meta = meta_fail_new(r->fs->meta, r->fs->exec);
    r->fs->mount = OWN_MOUNT;
    mount_entry(r->fs, NS_E_MOUNT, OWN_MOUNT);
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

struct newcomer {
    struct vsfs *fs;
    uint32_t mode;       /* of what it publishes */
    bool outlasts_lease; /* The first mount is frozen until its lease has expired. */
    bool has_run, has_published;
};

/* A second mount starts, and publishes "clip" if it gets the lease and finds no twin. */
static void newcomer_publish(void *arg)
{
    struct newcomer *n = arg;
    const struct names_caller root = { 0 };
    struct ns_attr attr;

    n->has_run = true;
    mount_entry(n->fs, NS_E_MOUNT, OTHER_MOUNT);
    if (n->outlasts_lease)
        mount_entry(n->fs, NS_E_MOUNT_END, OWN_MOUNT);
    if (other_mount_lock(n->fs, FILE_LOCK_EXCLUSIVE) == 0) {
        n->has_published = inbox_stat(n->fs, inbox_name(ROOT, "CLIP", 4), &attr) == -ENOENT;
        if (n->has_published)
            assert_int_equal(names_make(n->fs, &root, ROOT, "clip", 4, n->mode, 0, NULL, &attr), 0);
        assert_int_equal(other_mount_lock(n->fs, FILE_LOCK_NONE), 0);
    }
    if (n->outlasts_lease)
        mount_entry(n->fs, NS_E_MOUNT, OWN_MOUNT);
}

static struct newcomer check_newcomer_after(unsigned requests, bool outlasts_lease)
{
    struct names_rig rig, *r = &rig;
    struct newcomer newcomer = { .mode = S_IFIFO | 0644, .outlasts_lease = outlasts_lease };

    names_rig_open(r);
    become_only_mount(r);
    newcomer.fs = r->fs;
    names_rig_put(r, INBOX, "CLIP", ""); /* An empty file waits. */
    names_rig_settle(r);
    meta_fail_interleave(r->fs->meta, requests, newcomer_publish, &newcomer);
    (void)inbox_publish(r->fs, "CLIP");
    meta_fail_interleave(r->fs->meta, 0, NULL, NULL);
    for (unsigned n = 0; n < 3; n++)
        names_rig_advance(r, INBOX_EMPTY_WAIT_S + 1);
    assert_int_equal(names_rig_kind(r, ROOT, "CLIP"),
                     newcomer.has_published ? NAMES_NONE : NAMES_STORED);
    assert_int_equal(name_count(r, INBOX), 0);
    names_rig_close(r);
    return newcomer;
}

static void a_mount_that_starts_at_any_moment_of_a_publish_makes_no_twin(void **state)
{
    (void)state;
    for (int outlasts_lease = 0; outlasts_lease <= 1; outlasts_lease++) {
        struct newcomer newcomer;
        unsigned requests = 0, wins = 0;

        do {
            newcomer = check_newcomer_after(requests++, outlasts_lease);
            wins += newcomer.has_published;
        } while (newcomer.has_run);
        assert_in_range(wins, 1, requests - 1);
    }
}

static void a_mount_that_is_frozen_at_any_moment_of_a_mkdir_makes_no_twin(void **state)
{
    const struct names_caller root = { 0 };
    struct newcomer newcomer;
    unsigned requests = 0;

    (void)state;
    do {
        struct names_rig rig, *r = &rig;
        struct ns_attr attr;
        int result;

        names_rig_open(r);
        become_only_mount(r);
        newcomer = (struct newcomer){ .fs = r->fs, .mode = S_IFDIR | 0755, .outlasts_lease = true };
        meta_fail_interleave(r->fs->meta, requests++, newcomer_publish, &newcomer);
        result = inbox_make(r->fs, &root, INBOX, "CLIP", 4, S_IFDIR | 0755, 0, NULL, &attr);
        meta_fail_interleave(r->fs->meta, 0, NULL, NULL);
        assert_int_equal(result, newcomer.has_published ? -ESTALE : 0); /* The kernel repeats it. */
        assert_int_equal(name_count(r, ROOT), 2);
        names_rig_mkdir(r, INBOX, "next");
        names_rig_close(r);
    } while (newcomer.has_run);
}

static void a_rename_by_another_mount_counts_before_the_feed_has_it(void **state)
{
    const struct ns_entry rename = { .kind = NS_E_RENAME,
                                     .parent = ROOT,
                                     .name = "a",
                                     .name_len = 1,
                                     .new_parent = ROOT,
                                     .new_name = "clip",
                                     .new_name_len = 4 };
    struct names_rig *r = *state;

    become_only_mount(r);
    mount_entry(r->fs, NS_E_MOUNT, OTHER_MOUNT);
    names_rig_put(r, INBOX, "a", "one");
    names_rig_settle(r);
    names_rig_put(r, INBOX, "b", "two"); /* The index has read "a" now. */
    names_rig_settle(r);
    assert_int_equal(vsfs_change(r->fs, &rename, NULL), 0);
    names_rig_put(r, INBOX, "CLIP", "three");
    names_rig_settle(r);
    names_rig_check(r, ROOT, "CLIP (2)", "three");
}

static void the_only_mount_takes_one_lease_for_a_run_of_files(void **state)
{
    struct names_rig *r = *state;

    become_only_mount(r);
    names_rig_put(r, INBOX, "a", "one");
    names_rig_settle(r);
    meta_fail_changes(r->fs->meta, NS_E_LOCK, -EIO);
    names_rig_put(r, INBOX, "b", "two");
    names_rig_settle(r);
    names_rig_check(r, ROOT, "b", "two");
    meta_fail_changes(r->fs->meta, NS_E_LOCK, 0);
    mount_entry(r->fs, NS_E_MOUNT, OTHER_MOUNT);
    assert_int_equal(other_mount_lock(r->fs, FILE_LOCK_EXCLUSIVE), -EBUSY);
    names_rig_advance(r, 1);
    assert_int_equal(other_mount_lock(r->fs, FILE_LOCK_EXCLUSIVE), 0);
}

static void the_lease_of_all_names_ends_with_its_last_user_once_there_is_another_mount(void **state)
{
    struct names_rig *r = *state;
    struct inbox_lease lease = { 0 };

    become_only_mount(r);
    assert_int_equal(inbox_lease_name(r->fs, inbox_name(INBOX, "a", 1), &lease), 0);
    mount_entry(r->fs, NS_E_MOUNT, OTHER_MOUNT);
    names_rig_advance(r, 1);
    assert_int_equal(other_mount_lock(r->fs, FILE_LOCK_EXCLUSIVE), -EBUSY);
    inbox_lease_close(&lease);
    assert_int_equal(other_mount_lock(r->fs, FILE_LOCK_EXCLUSIVE), 0);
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
        cmocka_unit_test(a_mount_that_starts_at_any_moment_of_a_publish_makes_no_twin),
        cmocka_unit_test(a_mount_that_is_frozen_at_any_moment_of_a_mkdir_makes_no_twin),
        NAMES_TEST(the_only_mount_takes_one_lease_for_a_run_of_files),
        NAMES_TEST(a_rename_by_another_mount_counts_before_the_feed_has_it),
        NAMES_TEST(the_lease_of_all_names_ends_with_its_last_user_once_there_is_another_mount),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
