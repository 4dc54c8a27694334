/* Rules of fs/inbox/moved.c: a writer that has found a file in the inbox never cuts the film that
 * it has become. */
#include "fs/inbox/inbox.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static const struct names_caller caller = { .uid = 1000, .gid = 1000, .thread = 1 };

/* "film" is published, its alias fresh. */
static int setup(void **state)
{
    names_rig_setup(state);
    names_rig_put(*state, INBOX, "film", "bytes");
    return 0;
}

/* The kernel looked it up in the inbox, it was published, and then the open arrives. */
static void published_between_lookup_and_open_it_is_not_cut(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, INBOX, "two");
    struct inode *i = inode_ref(f->inode, r->fs->inodes);
    bool keep;

    inbox_note_lookup(r->fs, i, INBOX);
    names_rig_write(r, f, 0, "one");
    assert_int_equal(names_rig_close_file(r, f), 0);
    assert_int_equal(inbox_open(r->fs, &caller, i->ino, O_WRONLY | O_TRUNC, &f, &keep), -ESTALE);
    names_rig_check(r, ROOT, "two", "one");
    /* who means the film in the tree comes through the tree */
    f = names_rig_open_file(r, ROOT, "two", O_WRONLY | O_TRUNC);
    names_rig_write(r, f, 0, "new");
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "two", "new");
    inode_put(r->fs->inodes, i);
}

/* A film that was looked up in the inbox and then published. */
static struct inode *looked_up_and_published(struct names_rig *r)
{
    struct file *f = names_rig_create(r, INBOX, "two");
    struct inode *i = inode_ref(f->inode, r->fs->inodes);

    inbox_note_lookup(r->fs, i, INBOX);
    names_rig_write(r, f, 0, "one");
    assert_int_equal(names_rig_close_file(r, f), 0);
    return i;
}

/* The metadata has answered a lookup before the publish, and that answer is noted after it. */
static void a_lookup_that_ends_after_the_publish_cuts_nothing(void **state)
{
    const int flags[] = { O_WRONLY | O_TRUNC, O_WRONLY };
    struct names_rig *r = *state;
    struct inode *i = looked_up_and_published(r);
    struct file *f;
    bool keep;

    for (unsigned n = 0; n < 2; n++) {
        names_set_last(i, INBOX, "two", 3);
        inbox_note_lookup(r->fs, i, INBOX);
        assert_int_equal(inbox_open(r->fs, &caller, i->ino, flags[n], &f, &keep), -ESTALE);
    }
    names_rig_check(r, ROOT, "two", "one");
    inode_put(r->fs->inodes, i);
}

/* A media scanner finds the new film while the open of a second copy is on its way. */
static void a_lookup_in_the_tree_before_the_open_cuts_nothing(void **state)
{
    struct names_rig *r = *state;
    struct inode *i = looked_up_and_published(r);
    struct file *f;
    bool keep;

    inbox_note_lookup(r->fs, i, ROOT);
    assert_int_equal(inbox_open(r->fs, &caller, i->ino, O_WRONLY | O_TRUNC, &f, &keep), -ESTALE);
    names_rig_check(r, ROOT, "two", "one");
    inode_put(r->fs->inodes, i);
}

/* The result of an open for writing by this thread, which is closed at once. */
static int opens(struct names_rig *r, uint32_t thread, uint64_t ino, int flags)
{
    struct file *f;
    bool keep;
    int e = inbox_open(r->fs, &(struct names_caller){ .thread = thread }, ino, flags, &f, &keep);

    if (e == 0)
        assert_int_equal(names_rig_close_file(r, f), 0);
    return e;
}

static void each_thread_has_to_look_again_by_itself(void **state)
{
    struct names_rig *r = *state;
    struct inode *i = looked_up_and_published(r);

    for (uint32_t thread = 2; thread < 5; thread++)
        assert_int_equal(opens(r, thread, i->ino, O_WRONLY | O_TRUNC), -ESTALE);
    assert_int_equal(opens(r, 2, i->ino, O_WRONLY), 0); /* it means the film */
    assert_int_equal(opens(r, 5, i->ino, O_WRONLY | O_TRUNC), -ESTALE);
    names_rig_advance(r, 60);
    inbox_note_lookup(r->fs, i, ROOT);
    assert_int_equal(opens(r, 6, i->ino, O_WRONLY), 0);
    names_rig_check(r, ROOT, "two", "one");
    inode_put(r->fs->inodes, i);
}

static void threads_without_numbers_are_refused_until_one_looks_into_the_tree(void **state)
{
    struct names_rig *r = *state;
    int64_t begin_ns = vs_now_ns(&vs_clock_system);
    struct inode *i = looked_up_and_published(r);

    inbox_note_lookup(r->fs, i, ROOT);
    for (unsigned n = 0; n < 3; n++)
        assert_int_equal(opens(r, 0, i->ino, O_WRONLY | O_TRUNC), -ESTALE);
    assert_true(vs_now_ns(&vs_clock_system) - begin_ns >= INBOX_UNKNOWN_WAIT_MS * VS_NS_PER_MS);
    inbox_note_lookup(r->fs, i, ROOT);
    assert_int_equal(opens(r, 0, i->ino, O_WRONLY), 0);
    inode_put(r->fs->inodes, i);
}

/* One thread opens the new film in the tree, and another one truncates it. */
static void a_handle_from_the_tree_cuts_the_film(void **state)
{
    struct names_rig *r = *state;
    struct inode *i = looked_up_and_published(r);
    struct ns_attr now;
    uint64_t zero = 0;
    struct file *f;

    assert_int_equal(names_rig_open_name(r, ROOT, "two", O_WRONLY, &f), -ESTALE);
    f = names_rig_open_file(r, ROOT, "two", O_WRONLY);
    assert_int_equal(inbox_setattr(r->fs, &(struct names_caller){ .thread = 2 }, i->ino, f, 0,
                                   &(struct ns_attr){ 0 }, &zero, &now),
                     0);
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "two", "");
    inode_put(r->fs->inodes, i);
}

static void the_second_handle_of_an_alias_does_not_cut_the_film(void **state)
{
    struct names_rig *r = *state;
    uint64_t alias = names_rig_ino(r, INBOX, "film"), zero = 0;
    struct inode *i = inode_find(r->fs->inodes, alias); /* the kernel has it open */
    struct file *one = names_rig_open_file(r, INBOX, "film", O_WRONLY);
    struct file *other = names_rig_open_file(r, INBOX, "film", O_WRONLY);

    names_rig_setattr(r, alias, one, 0, &(struct ns_attr){ 0 }, &zero, 0);
    names_rig_setattr(r, alias, other, 0, &(struct ns_attr){ 0 }, &zero, -ESTALE);
    names_rig_write(r, one, 0, "second");
    assert_int_equal(names_rig_close_file(r, other), 0);
    assert_int_equal(names_rig_close_file(r, one), 0);
    /* A late open of the alias does not cut the film that the new upload has become. */
    assert_int_equal(opens(r, 2, alias, O_WRONLY | O_TRUNC), -ESTALE);
    inode_put(r->fs->inodes, i);
    names_rig_check(r, ROOT, "film", "bytes");
    names_rig_check(r, ROOT, "film (2)", "second");
}

/* The same without O_TRUNC, as truncate(1) does it: the cut comes by the handle. */
static void published_between_lookup_and_open_for_writing_the_alias_is_opened(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, INBOX, "two");
    struct inode *i = inode_ref(f->inode, r->fs->inodes);
    uint64_t zero = 0;
    bool keep;

    inbox_note_lookup(r->fs, i, INBOX);
    names_rig_write(r, f, 0, "one");
    assert_int_equal(names_rig_close_file(r, f), 0);
    assert_int_equal(inbox_open(r->fs, &caller, i->ino, O_WRONLY, &f, &keep), -ESTALE);
    f = names_rig_open_file(r, INBOX, "two", O_WRONLY); /* the kernel's second look */
    names_rig_setattr(r, names_rig_ino(r, INBOX, "two"), f, 0, &(struct ns_attr){ 0 }, &zero, 0);
    assert_int_equal(names_rig_close_file(r, f), 0);
    names_rig_check(r, ROOT, "two", "one");
    inode_put(r->fs->inodes, i);
}

struct closing {
    struct names_rig *r;
    struct file *f;
};

static void *close_soon(void *arg)
{
    struct closing *c = arg;

    inbox_release(c->r->fs, c->f);
    return NULL;
}

/* close() has returned, and RELEASE is on its way. */
static void opened_for_writing_before_its_publish_it_is_waited_for(void **state)
{
    struct names_rig *r = *state;
    struct closing c = { r, names_rig_create(r, INBOX, "two") };
    struct inode *i = inode_ref(c.f->inode, r->fs->inodes);
    struct file *f;
    pthread_t t;
    bool keep;

    inbox_note_lookup(r->fs, i, INBOX);
    names_rig_write(r, c.f, 0, "one");
    assert_int_equal(inbox_flush(r->fs, c.f), 0);
    assert_int_equal(pthread_create(&t, NULL, close_soon, &c), 0);
    assert_int_equal(inbox_open(r->fs, &caller, i->ino, O_WRONLY, &f, &keep), -ESTALE);
    pthread_join(t, NULL);
    names_rig_check(r, ROOT, "two", "one");
    inode_put(r->fs->inodes, i);
}

/* It did not come in time: then the cut is refused, and nothing is lost. */
static void cut_by_a_handle_before_its_publish_it_is_published_instead(void **state)
{
    struct names_rig *r = *state;
    struct file *one = names_rig_create(r, INBOX, "two"), *other;
    uint64_t zero = 0;

    names_rig_write(r, one, 0, "one");
    assert_int_equal(inbox_flush(r->fs, one), 0);
    rig_start_clock(&r->rig);
    other = names_rig_open_file(r, INBOX, "two", O_WRONLY);
    names_rig_setattr(r, other->inode->ino, other, 0, &(struct ns_attr){ 0 }, &zero, -ESTALE);
    inbox_release(r->fs, one);
    inbox_release(r->fs, other);
    names_rig_check(r, ROOT, "two", "one");
}

static void cut_by_name_before_its_publish_it_is_published_first(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, INBOX, "two");
    uint64_t zero = 0;

    names_rig_write(r, f, 0, "one");
    assert_int_equal(inbox_flush(r->fs, f), 0);
    names_rig_setattr(r, f->inode->ino, NULL, 0, &(struct ns_attr){ 0 }, &zero, -ESTALE);
    names_rig_check(r, ROOT, "two", "one");
    inbox_release(r->fs, f);
    names_rig_check(r, ROOT, "two", "one");
}

/* The same content was there: the upload is dropped, and the kernel still has its number. */
static void an_upload_that_was_dropped_is_not_written_to(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, INBOX, "film"), *reader;
    struct inode *i = inode_ref(f->inode, r->fs->inodes);
    bool keep;

    inbox_note_lookup(r->fs, i, INBOX);
    names_rig_write(r, f, 0, "bytes");
    assert_int_equal(inbox_open(r->fs, &caller, i->ino, O_RDONLY, &reader, &keep), 0);
    assert_int_equal(names_rig_close_file(r, f), 0);
    assert_int_equal(names_rig_kind(r, ROOT, "film (2)"), NAMES_NONE);
    assert_int_equal(inbox_open(r->fs, &caller, i->ino, O_WRONLY | O_TRUNC, &f, &keep), -ESTALE);
    names_rig_check_file(r, reader, "bytes"); /* who has it open keeps it */
    inbox_release(r->fs, reader);
    assert_int_equal(inbox_open(r->fs, &caller, i->ino, O_WRONLY, &f, &keep), -ESTALE);
    inode_put(r->fs->inodes, i);
}

static void a_film_replaced_by_a_publish_is_not_written_to(void **state)
{
    struct names_rig *r = *state;
    struct inode *old = inode_get(r->fs->inodes, names_rig_ino(r, ROOT, "film"));
    struct file *f, *reader;
    bool keep;

    r->fs->opt.taken = NS_TAKEN_REPLACE;
    assert_int_equal(inbox_open(r->fs, &caller, old->ino, O_RDONLY, &reader, &keep), 0);
    names_rig_put(r, INBOX, "film", "new");
    assert_int_equal(inbox_open(r->fs, &caller, old->ino, O_WRONLY, &f, &keep), -ESTALE);
    names_rig_check_file(r, reader, "bytes");
    names_rig_check(r, ROOT, "film", "new");
    inbox_release(r->fs, reader);
    inode_put(r->fs->inodes, old);
}

#define MOVED_TEST(f) cmocka_unit_test_setup_teardown(f, setup, names_rig_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVED_TEST(published_between_lookup_and_open_it_is_not_cut),
        MOVED_TEST(a_lookup_that_ends_after_the_publish_cuts_nothing),
        MOVED_TEST(a_lookup_in_the_tree_before_the_open_cuts_nothing),
        MOVED_TEST(each_thread_has_to_look_again_by_itself),
        MOVED_TEST(threads_without_numbers_are_refused_until_one_looks_into_the_tree),
        MOVED_TEST(a_handle_from_the_tree_cuts_the_film),
        MOVED_TEST(the_second_handle_of_an_alias_does_not_cut_the_film),
        MOVED_TEST(published_between_lookup_and_open_for_writing_the_alias_is_opened),
        MOVED_TEST(opened_for_writing_before_its_publish_it_is_waited_for),
        MOVED_TEST(cut_by_a_handle_before_its_publish_it_is_published_instead),
        MOVED_TEST(cut_by_name_before_its_publish_it_is_published_first),
        MOVED_TEST(an_upload_that_was_dropped_is_not_written_to),
        MOVED_TEST(a_film_replaced_by_a_publish_is_not_written_to),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
