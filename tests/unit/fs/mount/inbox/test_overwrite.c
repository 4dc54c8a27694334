/* Rules of fs/mount/inbox/overwrite.c: no writer changes published bytes through the inbox. */
#include "fs/mount/inbox/inbox.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static const struct names_caller caller = { .uid = 1000, .gid = 1000 };
static const struct ns_attr no_attr;

/* The states in which a second writer can find the complete file "clip". */
enum timing { PUBLISHED, BEFORE_RELEASE, AFTER_LOOKUP, AFTER_OPEN, BY_OTHER_MOUNT, TIMINGS };

static void publish_by_other_mount(struct names_rig *r, const char *name)
{
    struct ns_entry e = {
        .kind = NS_E_PUBLISH, .parent = INBOX, .name = name, .name_len = strlen(name)
    };

    assert_int_equal(vsfs_change(r->fs, &e, NULL), 0);
}

/* Write "first" to the name, and open it again. *ret_first is the first handle, if still open. */
static struct file *open_second(struct names_rig *r, const char *name, enum timing when,
                                struct file **ret_first)
{
    struct file *first = names_rig_create(r, INBOX, name), *second;
    uint64_t node;
    bool keep;

    names_rig_write(r, first, 0, "first");
    assert_int_equal(inbox_flush(r->fs, first), 0);
    if (when == PUBLISHED)
        inbox_release(r->fs, first);
    node = names_rig_lookup(r, INBOX, name);
    if (when == AFTER_LOOKUP)
        inbox_release(r->fs, first);
    assert_int_equal(inbox_open(r->fs, &caller, node, O_RDWR, &second, &keep), 0);
    if (when == AFTER_OPEN || when == BY_OTHER_MOUNT)
        inbox_release(r->fs, first);
    if (when == BY_OTHER_MOUNT)
        publish_by_other_mount(r, name);
    *ret_first = when == BEFORE_RELEASE ? first : NULL;
    return second;
}

/* At every timing, the change leaves "first" in the library, and the copy has `expected`. */
static void check_copy(struct names_rig *r, void (*change)(struct names_rig *r, struct file *f),
                       const char *expected, uint64_t size)
{
    for (enum timing when = 0; when < TIMINGS; when++) {
        char name[] = { (char)('a' + when), '\0' }, numbered[] = "? (2)";
        struct file *first, *f = open_second(r, name, when, &first);
        struct ns_attr attr;

        change(r, f);
        assert_int_equal(names_attr(r->fs, f->inode, &attr), 0);
        assert_int_equal(attr.size, size);
        assert_int_equal(names_rig_close_file(r, f), 0);
        if (first != NULL)
            inbox_release(r->fs, first);
        numbered[0] = name[0];
        names_rig_check(r, ROOT, name, "first");
        names_rig_check(r, ROOT, numbered, expected);
    }
}

static void overwrite(struct names_rig *r, struct file *f)
{
    names_rig_write(r, f, 1, "OR");
}

static void a_write_below_the_size_goes_to_a_copy(void **state)
{
    check_copy(*state, overwrite, "fORst", 5);
}

static void shorten(struct names_rig *r, struct file *f)
{
    names_rig_setattr(r, f->node->ino, f, 0, &no_attr, &(uint64_t){ 3 }, 0);
}

static void a_truncation_goes_to_a_copy(void **state)
{
    check_copy(*state, shorten, "fir", 3);
}

static void preallocate(struct names_rig *r, struct file *f)
{
    assert_int_equal(inbox_fallocate(r->fs, f, FALLOC_FL_KEEP_SIZE, 0, 6), 0);
    assert_int_equal(inbox_fallocate(r->fs, f, 0, 0, 6), 0);
    names_rig_write(r, f, 0, "second");
}

static void a_preallocation_goes_to_a_copy(void **state)
{
    check_copy(*state, preallocate, "second", 6);
}

static void punch(struct names_rig *r, struct file *f)
{
    assert_int_equal(inbox_fallocate(r->fs, f, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 2, 2),
                     0);
}

static void a_punched_hole_goes_to_a_copy(void **state)
{
    check_copy(*state, punch, "fi", 5);
}

static void write_last_piece_first(struct names_rig *r, struct file *f)
{
    names_rig_write(r, f, 7, "end");
    names_rig_write(r, f, 0, "start, ");
}

static void a_write_after_a_gap_goes_to_a_copy(void **state)
{
    check_copy(*state, write_last_piece_first, "start, end", 10);
}

static void repeated_bytes_and_more_continue_the_file(void **state)
{
    struct names_rig *r = *state;

    for (enum timing when = 0; when < TIMINGS; when++) {
        char name[] = { (char)('a' + when), '\0' }, numbered[] = "? (2)";
        struct file *first, *f = open_second(r, name, when, &first);

        names_rig_write(r, f, 0, "fi");
        names_rig_write(r, f, 2, "rst part");
        names_rig_write(r, f, 10, "s");
        assert_int_equal(names_rig_close_file(r, f), 0);
        if (first != NULL)
            inbox_release(r->fs, first);
        numbered[0] = name[0];
        names_rig_check(r, ROOT, name, "first parts");
        assert_int_equal(names_rig_kind(r, ROOT, numbered), NAMES_NONE);
    }
}

static void a_copy_keeps_holes(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, INBOX, "sparse");
    struct ns_attr attr;
    char got[4] = { 0 };

    names_rig_write(r, f, 0, "one");
    names_rig_write(r, f, UINT64_C(1) << 40, "two");
    names_rig_setattr(r, f->node->ino, f, 0, &no_attr, &(uint64_t){ UINT64_C(1) << 41 }, 0);
    assert_int_equal(names_rig_close_file(r, f), 0);
    assert_int_equal(inbox_publish(r->fs, "sparse"), 0);
    f = names_rig_open_file(r, INBOX, "sparse", O_RDWR);
    names_rig_write(r, f, 0, "ONE");
    assert_int_equal(wfile_read_wait(r->fs, f->inode, UINT64_C(1) << 40, got, 3), 3);
    assert_string_equal(got, "two");
    assert_int_equal(names_attr(r->fs, f->inode, &attr), 0);
    assert_int_equal(attr.size, UINT64_C(1) << 41);
    assert_int_equal(names_rig_close_file(r, f), 0);
    assert_int_equal(inbox_publish(r->fs, "sparse"), 0);
    names_rig_check(r, ROOT, "sparse", "one");
    names_rig_check(r, ROOT, "sparse (2)", "ONE");
}

static void a_writer_in_the_library_changes_the_file_itself(void **state)
{
    struct names_rig *r = *state;
    struct file *f;

    names_rig_put(r, INBOX, "clip", "first");
    f = names_rig_open_file(r, ROOT, "clip", O_WRONLY);
    names_rig_write(r, f, 0, "F");
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "clip", "First");
}

/* A child process that exits closes its copy of the descriptor. */
static void the_first_writer_may_patch_its_header_after_a_flush(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, INBOX, "clip");

    names_rig_write(r, f, 0, "first");
    assert_int_equal(inbox_flush(r->fs, f), 0);
    names_rig_write(r, f, 0, "F");
    assert_int_equal(inbox_flush(r->fs, f), 0);
    assert_int_equal(names_rig_rename(r, INBOX, "clip", ROOT, "moved", 0), 0);
    names_rig_write(r, f, 1, "I");
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "moved", "FIrst");
    assert_int_equal(names_rig_kind(r, ROOT, "clip"), NAMES_NONE);
}

static void a_change_in_place_is_refused_if_another_mount_publishes_first(void **state)
{
    struct names_rig *r = *state;
    struct file *f;

    names_rig_put(r, INBOX, "clip.part", "first");
    f = names_rig_open_file(r, INBOX, "clip.part", O_WRONLY);
    names_rig_write(r, f, 0, "F");
    publish_by_other_mount(r, "clip.part");
    assert_int_equal(names_rig_close_file(r, f), -ESTALE);
    names_rig_check(r, ROOT, "clip.part", "first");
}

static void a_rename_by_another_mount_does_not_disturb_the_writer(void **state)
{
    struct names_rig *r = *state;
    struct ns_entry e = { .kind = NS_E_RENAME,
                          .parent = INBOX,
                          .name = "a.part",
                          .name_len = 6,
                          .new_parent = INBOX,
                          .new_name = "b.part",
                          .new_name_len = 6 };
    struct file *f;

    names_rig_put(r, INBOX, "a.part", "first");
    f = names_rig_open_file(r, INBOX, "a.part", O_WRONLY);
    names_rig_write(r, f, 0, "F");
    assert_int_equal(vsfs_change(r->fs, &e, NULL), 0);
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, INBOX, "b.part", "First");
}

static void a_hard_link_left_in_the_inbox_does_not_reach_the_published_file(void **state)
{
    struct names_rig *r = *state;
    struct ns_attr attr;
    struct file *f;

    names_rig_put(r, INBOX, "clip.part", "first");
    assert_int_equal(
        inbox_link(r->fs, names_rig_ino(r, INBOX, "clip.part"), INBOX, "clip", 4, &attr), 0);
    names_rig_settle(r);
    f = names_rig_open_file(r, INBOX, "clip.part", O_WRONLY | O_TRUNC);
    names_rig_write(r, f, 0, "second");
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "clip", "first");
    names_rig_check(r, INBOX, "clip", "first");
    names_rig_check(r, INBOX, "clip.part", "second");
}

static void the_second_handle_of_a_node_does_not_overwrite_either(void **state)
{
    struct names_rig *r = *state;
    struct file *one, *other;

    names_rig_put(r, INBOX, "clip", "first");
    one = names_rig_open_file(r, INBOX, "clip", O_WRONLY);
    other = names_rig_open_file(r, INBOX, "clip", O_WRONLY);
    names_rig_write(r, one, 0, "second");
    assert_int_equal(inbox_write(r->fs, other, 0, "third", 5), -ESTALE);
    names_rig_setattr(r, other->node->ino, other, 0, &no_attr, &(uint64_t){ 0 }, -ESTALE);
    assert_int_equal(names_rig_close_file(r, other), 0);
    assert_int_equal(names_rig_close_file(r, one), 0);
    names_rig_check(r, ROOT, "clip", "first");
    names_rig_check(r, ROOT, "clip (2)", "second");
}

static void the_node_of_a_dropped_duplicate_leads_to_the_original(void **state)
{
    struct names_rig *r = *state;
    struct file *f;
    uint64_t node;
    bool keep;

    names_rig_put(r, INBOX, "clip", "first");
    f = names_rig_create(r, INBOX, "clip");
    node = names_rig_lookup(r, INBOX, "clip");
    names_rig_write(r, f, 0, "first");
    assert_int_equal(names_rig_close_file(r, f), 0);
    assert_int_equal(inbox_open(r->fs, &caller, node, O_WRONLY, &f, &keep), 0);
    assert_int_equal(f->inode->ino, names_rig_ino(r, ROOT, "clip"));
    names_rig_write(r, f, 0, "F");
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "clip", "first");
    names_rig_check(r, ROOT, "clip (2)", "First");
}

static void a_file_replaced_by_a_publish_is_not_written_to(void **state)
{
    struct names_rig *r = *state;
    struct file *f, *reader;
    bool keep;

    names_rig_put(r, INBOX, "clip", "first");
    reader = names_rig_open_file(r, ROOT, "clip", O_RDONLY);
    r->fs->opt.taken = NS_TAKEN_REPLACE;
    names_rig_put(r, INBOX, "clip", "new");
    assert_int_equal(inbox_open(r->fs, &caller, reader->inode->ino, O_WRONLY, &f, &keep), -ESTALE);
    names_rig_check_file(r, reader, "first");
    names_rig_check(r, ROOT, "clip", "new");
    inbox_release(r->fs, reader);
}

/* A publish clears the mark that a file is complete. */
static void a_published_file_that_is_moved_back_counts_as_complete(void **state)
{
    struct names_rig *r = *state;

    names_rig_put(r, INBOX, "clip", "first");
    assert_int_equal(names_rig_rename(r, ROOT, "clip", INBOX, "again", 0), 0);
    names_rig_settle(r);
    names_rig_check(r, ROOT, "again", "first");
}

/* ---- videos with holes ---- */

static struct file *preallocated(struct names_rig *r, const char *name)
{
    struct file *f = names_rig_create(r, INBOX, name);

    assert_int_equal(inbox_fallocate(r->fs, f, 0, 0, 200000), 0);
    names_rig_write(r, f, 0, "head");
    return f;
}

static void fill(struct names_rig *r, struct file *f, uint64_t from, uint64_t to)
{
    static char bytes[200000];

    memset(bytes, 'x', sizeof(bytes));
    assert_int_equal(inbox_write(r->fs, f, from, bytes, to - from), 0);
    assert_int_equal(names_rig_close_file(r, f), 0);
}

static void a_file_waits_until_its_last_hole_is_filled(void **state)
{
    struct names_rig *r = *state;

    fill(r, preallocated(r, "a.ts"), 4, 100000);
    assert_int_equal(names_rig_kind(r, INBOX, "a.ts"), NAMES_STORED);
    fill(r, names_rig_open_file(r, INBOX, "a.ts", O_WRONLY), 90000, 199990);
    assert_int_equal(names_rig_kind(r, INBOX, "a.ts"), NAMES_STORED);
    assert_int_equal(names_rig_kind(r, ROOT, "a.ts"), NAMES_NONE);
    fill(r, names_rig_open_file(r, INBOX, "a.ts", O_WRONLY), 199990, 200000);
    assert_int_equal(names_rig_kind(r, ROOT, "a.ts"), NAMES_STORED);
    assert_int_equal(names_rig_kind(r, ROOT, "a (2).ts"), NAMES_NONE);
    fill(r, preallocated(r, "no video.img"), 4, 100000);
    assert_int_equal(names_rig_kind(r, ROOT, "no video.img"), NAMES_NONE);
}

static void only_a_complete_copy_replaces_a_video_with_holes(void **state)
{
    struct names_rig *r = *state;
    struct file *f;
    uint64_t complete;

    fill(r, preallocated(r, "a.ts"), 4, 100000);
    f = names_rig_open_file(r, INBOX, "a.ts", O_WRONLY | O_TRUNC);
    names_rig_write(r, f, 0, "HEAD");
    fill(r, f, 4, 200000);
    assert_int_equal(names_rig_kind(r, ROOT, "a (2).ts"), NAMES_STORED);
    f = names_rig_open_file(r, INBOX, "a.ts", O_WRONLY | O_TRUNC);
    complete = f->inode->ino;
    names_rig_write(r, f, 0, "head");
    fill(r, f, 4, 200000);
    assert_int_equal(names_rig_ino(r, ROOT, "a.ts"), complete);
    assert_int_equal(names_rig_kind(r, ROOT, "a (3).ts"), NAMES_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(a_write_below_the_size_goes_to_a_copy),
        NAMES_TEST(a_truncation_goes_to_a_copy),
        NAMES_TEST(a_preallocation_goes_to_a_copy),
        NAMES_TEST(a_punched_hole_goes_to_a_copy),
        NAMES_TEST(a_write_after_a_gap_goes_to_a_copy),
        NAMES_TEST(repeated_bytes_and_more_continue_the_file),
        NAMES_TEST(a_copy_keeps_holes),
        NAMES_TEST(a_writer_in_the_library_changes_the_file_itself),
        NAMES_TEST(the_first_writer_may_patch_its_header_after_a_flush),
        NAMES_TEST(a_change_in_place_is_refused_if_another_mount_publishes_first),
        NAMES_TEST(a_rename_by_another_mount_does_not_disturb_the_writer),
        NAMES_TEST(a_hard_link_left_in_the_inbox_does_not_reach_the_published_file),
        NAMES_TEST(the_second_handle_of_a_node_does_not_overwrite_either),
        NAMES_TEST(the_node_of_a_dropped_duplicate_leads_to_the_original),
        NAMES_TEST(a_file_replaced_by_a_publish_is_not_written_to),
        NAMES_TEST(a_published_file_that_is_moved_back_counts_as_complete),
        NAMES_TEST(a_file_waits_until_its_last_hole_is_filled),
        NAMES_TEST(only_a_complete_copy_replaces_a_video_with_holes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
