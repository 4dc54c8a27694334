/* meta_stale: what was answered is told again, but nothing that a change has made untrue, and no
 * listing that lacks a name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/client/stale.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define DIR_INO 100u
#define NAMES   5u /* in the directory; their inodes follow its own */
#define PAGE    2u

struct fixture {
    struct meta_stale *s;
    struct ns_dirent page[NAMES];
};

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    assert_non_null(f);
    assert_int_equal(meta_stale_new(&f->s), 0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    meta_stale_free(f->s);
    free(f);
    return 0;
}

static struct ns_dirent entry(unsigned n)
{
    struct ns_dirent e = { .cookie = 16 + n, .attr = { .ino = DIR_INO + 1 + n, .nlink = 1 } };

    e.attr.mode = S_IFREG | 0644;
    e.name_len = (uint8_t)snprintf(e.name, sizeof(e.name), "%u.mkv", n);
    return e;
}

static struct meta_req page_req(struct fixture *f, uint64_t cookie, uint32_t max)
{
    return (struct meta_req){ .op = META_READDIR,
                              .stale_if_down = true,
                              .with_attr = true,
                              .ino = DIR_INO,
                              .cookie = cookie,
                              .dirents = f->page,
                              .dirents_max = max };
}

/* As the metadata answer it, up to page `upto` of it. */
static void list(struct fixture *f, unsigned upto)
{
    uint64_t since = meta_stale_moment(f->s), cookie = 0;

    for (unsigned n = 0; n < upto; n++) {
        struct meta_req r = page_req(f, cookie, PAGE);

        for (unsigned at = n * PAGE; at < NAMES && r.dirents_count < PAGE; at++)
            f->page[r.dirents_count++] = entry(at);
        cookie = r.dirents_count > 0 ? f->page[r.dirents_count - 1].cookie : cookie;
        meta_stale_answered(f->s, &r, since);
    }
}

static void list_whole(struct fixture *f)
{
    list(f, NAMES / PAGE + 2); /* the last page is empty */
}

static bool is_listed(struct fixture *f)
{
    struct meta_req r = page_req(f, 0, NAMES);
    bool has = meta_stale_has(f->s, &r);

    assert_int_equal(meta_stale_answer(f->s, &r), has);
    assert_int_equal(r.dirents_count, has ? NAMES : 0);
    return has;
}

static struct meta_req lookup_req(const char *name)
{
    return (struct meta_req){ .op = META_LOOKUP,
                              .stale_if_down = true,
                              .ino = DIR_INO,
                              .name = name,
                              .name_len = strlen(name) };
}

static void change(struct fixture *f, const struct ns_entry *e)
{
    struct meta_req r = { .op = META_CHANGE, .entry = e };

    meta_stale_answered(f->s, &r, 0);
}

static void a_listing_is_told_again_from_any_place_on(void **state)
{
    struct fixture *f = *state;
    struct meta_req r = page_req(f, entry(2).cookie, 8);

    list_whole(f);
    assert_true(is_listed(f));
    assert_true(meta_stale_answer(f->s, &r));
    assert_int_equal(r.dirents_count, NAMES - 3);
    assert_string_equal(f->page[0].name, "3.mkv");
    r.cookie = entry(NAMES - 1).cookie;
    assert_true(meta_stale_answer(f->s, &r));
    assert_int_equal(r.dirents_count, 0);
}

static void a_listing_that_was_not_seen_to_its_end_is_none(void **state)
{
    struct fixture *f = *state;

    assert_false(is_listed(f));
    list(f, NAMES / PAGE + 1);
    assert_false(is_listed(f));
    list_whole(f);
    assert_true(is_listed(f));
}

static void whoever_was_listed_is_found_by_name_and_number(void **state)
{
    struct fixture *f = *state;
    struct meta_req r = lookup_req("4.mkv"), none = lookup_req("5.mkv");
    struct meta_req attr = { .op = META_GETATTR, .stale_if_down = true, .ino = DIR_INO + 5 };

    list_whole(f);
    assert_true(meta_stale_answer(f->s, &r));
    assert_int_equal(r.attr.ino, DIR_INO + 5);
    assert_false(meta_stale_answer(f->s, &none));
    assert_true(meta_stale_answer(f->s, &attr));
    assert_int_equal(attr.attr.mode, S_IFREG | 0644);
    attr.stale_if_down = false;
    assert_false(meta_stale_has(f->s, &attr));
}

/* A lookup for this program's own use may tell the kernel of a name, too, which then never asks. */
static void what_anybody_looked_up_is_kept(void **state)
{
    struct fixture *f = *state;
    struct meta_req found = lookup_req("4.mkv"), r = found;
    struct meta_req attr = { .op = META_GETATTR, .stale_if_down = true, .ino = DIR_INO + 5 };

    found.stale_if_down = false;
    found.attr = entry(4).attr;
    meta_stale_answered(f->s, &found, meta_stale_moment(f->s));
    assert_true(meta_stale_answer(f->s, &r));
    assert_int_equal(r.attr.ino, DIR_INO + 5);
    assert_true(meta_stale_answer(f->s, &attr));
}

static void entries_prefetched_for_lookups_are_kept_beside_the_listing(void **state)
{
    struct fixture *f = *state;
    struct meta_req page = page_req(f, 0, PAGE), r = lookup_req("0.mkv");

    page.stale_if_down = false;
    f->page[page.dirents_count++] = entry(0);
    meta_stale_answered(f->s, &page, meta_stale_moment(f->s));
    assert_false(meta_stale_has(f->s, &r)); /* A background scan evicts nothing. */
    page.for_lookups = true;
    meta_stale_answered(f->s, &page, meta_stale_moment(f->s));
    assert_true(meta_stale_answer(f->s, &r));
    assert_int_equal(r.attr.ino, DIR_INO + 1);
    list_whole(f);
    meta_stale_answered(f->s, &page, meta_stale_moment(f->s));
    assert_true(is_listed(f));
}

static void extended_attributes_are_known_where_there_are_none(void **state)
{
    struct fixture *f = *state;
    struct meta_req r = { .op = META_GETXATTR, .stale_if_down = true, .ino = DIR_INO + 1 };
    struct meta_req attr = { .op = META_GETATTR, .stale_if_down = true, .ino = DIR_INO + 1 };

    list_whole(f);
    assert_true(meta_stale_answer(f->s, &r));
    assert_int_equal(r.status, -ENODATA);
    r.op = META_LISTXATTR;
    assert_true(meta_stale_answer(f->s, &r));
    assert_int_equal(r.status, 0);
    attr.attr = (struct ns_attr){ .ino = DIR_INO + 1, .flags = NS_F_XATTRS };
    meta_stale_answered(f->s, &attr, meta_stale_moment(f->s));
    assert_false(meta_stale_answer(f->s, &r));
}

static void an_own_change_makes_useless_what_it_is_about(void **state)
{
    struct fixture *f = *state;
    struct ns_entry touch = { .kind = NS_E_SESSION_TOUCH, .mount = 1 };
    struct ns_entry e = { .kind = NS_E_UNLINK, .parent = DIR_INO, .name = "1.mkv", .name_len = 5 };
    struct meta_req r = lookup_req("1.mkv");

    list_whole(f);
    change(f, &touch);
    assert_true(is_listed(f));
    change(f, &e);
    assert_false(is_listed(f));
    assert_false(meta_stale_has(f->s, &r));
    list_whole(f);
    assert_true(is_listed(f));
}

static void a_change_during_a_question_makes_its_answer_useless(void **state)
{
    struct fixture *f = *state;
    struct ns_entry e = { .kind = NS_E_SETATTR, .ino = DIR_INO + 1 };
    struct meta_req r = { .op = META_GETATTR, .stale_if_down = true, .ino = DIR_INO + 1 };
    uint64_t since = meta_stale_moment(f->s);

    change(f, &e);
    r.attr.ino = r.ino;
    meta_stale_answered(f->s, &r, since);
    assert_false(meta_stale_has(f->s, &r));
    meta_stale_answered(f->s, &r, meta_stale_moment(f->s));
    assert_true(meta_stale_has(f->s, &r));
}

static void after_a_feed_that_lacks_changes_nothing_is_known(void **state)
{
    struct fixture *f = *state;
    struct meta_req feed = { .op = META_CHANGES };

    list_whole(f);
    meta_stale_answered(f->s, &feed, 0);
    assert_true(is_listed(f));
    feed.reset = true;
    meta_stale_answered(f->s, &feed, 0);
    assert_false(is_listed(f));
}

/* More directories than there is room for: those that were used last stay. */
static void memory_for_listings_is_bounded(void **state)
{
    struct fixture *f = *state;
    uint64_t since = meta_stale_moment(f->s);

    for (uint64_t dir = 1000; dir < 1000 + 2 * META_STALE_LISTINGS; dir++) {
        struct meta_req r = page_req(f, 0, PAGE);

        r.ino = dir;
        f->page[0] = entry(0);
        r.dirents_count = 1;
        meta_stale_answered(f->s, &r, since);
        r.cookie = f->page[0].cookie;
        r.dirents_count = 0;
        meta_stale_answered(f->s, &r, since);
    }
    for (uint64_t dir = 1000; dir < 1000 + 2 * META_STALE_LISTINGS; dir++) {
        struct meta_req r = page_req(f, 0, PAGE);

        r.ino = dir;
        assert_int_equal(meta_stale_has(f->s, &r), dir >= 1000 + META_STALE_LISTINGS);
    }
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_listing_is_told_again_from_any_place_on),
        T(a_listing_that_was_not_seen_to_its_end_is_none),
        T(whoever_was_listed_is_found_by_name_and_number),
        T(what_anybody_looked_up_is_kept),
        T(entries_prefetched_for_lookups_are_kept_beside_the_listing),
        T(extended_attributes_are_known_where_there_are_none),
        T(an_own_change_makes_useless_what_it_is_about),
        T(a_change_during_a_question_makes_its_answer_useless),
        T(after_a_feed_that_lacks_changes_nothing_is_known),
        T(memory_for_listings_is_bounded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
