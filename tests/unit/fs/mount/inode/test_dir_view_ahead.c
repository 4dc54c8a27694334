/* dir_view_ahead: when pages are prefetched, what invalidates their entries, and the memory bound.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/base/err.h"
#include "fs/mount/inode/dir_view.h"

#define DIR       77u
#define FIRST_INO 1000u /* entry n is named "n", and has the inode FIRST_INO + n */

static int64_t now = VS_NS_PER_S;

static int64_t clock_now(const struct vs_clock *c)
{
    (void)c;
    return now;
}

static const struct vs_clock test_clock = { clock_now, clock_now };
static struct cache_guard *guard;
static struct dir_view *view;

static int setup(void **state)
{
    (void)state;
    if (cache_guard_new(&guard, &test_clock) < 0 || dir_view_new(&view, guard, &test_clock) < 0)
        return -1;
    cache_guard_renew(guard, now);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    dir_view_free(view);
    cache_guard_free(guard);
    return 0;
}

/* Count DIR_VIEW_MISSES misses. True: the last one asked for a page. */
static bool request_page(uint64_t dir, struct dir_view_page *ret)
{
    for (unsigned n = 1; n < DIR_VIEW_MISSES; n++)
        assert_false(dir_view_count_miss(view, dir, n, ret));
    return dir_view_count_miss(view, dir, DIR_VIEW_MISSES, ret);
}

static void answer_page(const struct dir_view_page *page, unsigned dir_size)
{
    static struct ns_dirent entries[DIR_VIEW_PAGE];
    uint32_t count = 0;

    for (unsigned n = (unsigned)page->cookie; n < dir_size && count < DIR_VIEW_PAGE; n++) {
        struct ns_dirent *e = &entries[count++];

        *e = (struct ns_dirent){ .cookie = n + 1, .attr = { .ino = FIRST_INO + n } };
        e->name_len = (uint8_t)snprintf(e->name, sizeof(e->name), "%u", n);
    }
    dir_view_add_page(view, page, entries, count);
}

static bool prefetch(uint64_t dir, unsigned dir_size)
{
    struct dir_view_page page;

    if (!request_page(dir, &page))
        return false;
    answer_page(&page, dir_size);
    return true;
}

static bool take(uint64_t dir, unsigned n)
{
    char name[16];
    size_t len = (size_t)snprintf(name, sizeof(name), "%u", n);
    struct ns_attr attr;
    uint64_t since;

    if (!dir_view_take_entry(view, dir, name, len, &attr, &since))
        return false;
    assert_int_equal(attr.ino, FIRST_INO + n);
    return true;
}

static void own_change(struct ns_entry e, struct ns_answer a)
{
    dir_view_end(view, dir_view_begin(view, &e, true), &e, &a);
}

static void an_entry_answers_one_lookup(void **state)
{
    (void)state;
    assert_true(prefetch(DIR, 3));
    assert_false(take(DIR + 1, 2));
    assert_true(take(DIR, 2));
    assert_false(take(DIR, 2));
    assert_false(take(DIR, 3));
}

static void pages_follow_each_other_and_restart_after_the_last(void **state)
{
    (void)state;
    for (unsigned pass = 0; pass < 2; pass++) {
        assert_true(prefetch(DIR, DIR_VIEW_PAGE + 1));
        assert_true(take(DIR, 0));
        assert_false(take(DIR, DIR_VIEW_PAGE));
        assert_true(prefetch(DIR, DIR_VIEW_PAGE + 1));
        assert_true(take(DIR, DIR_VIEW_PAGE));
    }
}

static void polling_and_removing_files_prefetch_nothing(void **state)
{
    struct dir_view_page page;

    (void)state;
    for (unsigned n = 0; n < 2 * DIR_VIEW_MISSES; n++)
        assert_false(dir_view_count_miss(view, DIR, FIRST_INO, &page));
    for (unsigned n = 0; n < 2 * DIR_VIEW_MISSES; n++) {
        assert_false(dir_view_count_miss(view, DIR, FIRST_INO + n, &page));
        own_change((struct ns_entry){ .kind = NS_E_UNLINK }, (struct ns_answer){ 0 });
    }
}

static void changes_by_other_mounts_invalidate_entries(void **state)
{
    struct dir_view_page page;

    (void)state;
    assert_true(request_page(DIR, &page));
    cache_guard_note_inode(guard, FIRST_INO); /* while the page is in flight */
    answer_page(&page, 9);
    cache_guard_note_inode(guard, FIRST_INO + 1);
    cache_guard_note_name(guard, DIR, "2", 1);
    for (unsigned n = 0; n < 4; n++)
        assert_int_equal(take(DIR, n), n == 3);
    cache_guard_note_all(guard);
    assert_false(take(DIR, 4));
}

static void nothing_is_used_or_prefetched_while_the_feed_is_late(void **state)
{
    (void)state;
    assert_true(prefetch(DIR, 9));
    now += CACHE_GUARD_LIVE_NS;
    assert_false(take(DIR, 0));
    assert_false(prefetch(DIR, 9));
}

static void own_changes_of_files_invalidate_their_entries(void **state)
{
    const struct ns_entry create = { .kind = NS_E_CREATE,
                                     .parent = FIRST_INO + 2,
                                     .attr = { .mode = S_IFREG } };
    struct dir_view_page page;

    (void)state;
    assert_true(request_page(DIR, &page));
    own_change((struct ns_entry){ .kind = NS_E_SWAP, .ino = FIRST_INO }, (struct ns_answer){ 0 });
    answer_page(&page, 9);
    own_change((struct ns_entry){ .kind = NS_E_SETATTR, .ino = FIRST_INO + 1 },
               (struct ns_answer){ .status = -VS_EDOWN });
    own_change(create, (struct ns_answer){ .replaced = { .ino = FIRST_INO + 3 } });
    for (unsigned n = 0; n < 5; n++)
        assert_int_equal(take(DIR, n), n == 4);
    own_change(create, (struct ns_answer){ .status = -VS_EDOWN });
    assert_false(take(DIR, 5));
}

static void own_changes_of_names_invalidate_all_entries(void **state)
{
    static const enum ns_entry_kind kinds[] = { NS_E_LINK,   NS_E_UNLINK,  NS_E_RMDIR,
                                                NS_E_RENAME, NS_E_PUBLISH, NS_E_TRASH };
    struct dir_view_page page;

    (void)state;
    for (unsigned n = 0; n < sizeof(kinds) / sizeof(kinds[0]); n++) {
        assert_true(prefetch(DIR, 9));
        assert_true(request_page(DIR + 1, &page));
        own_change((struct ns_entry){ .kind = kinds[n] }, (struct ns_answer){ 0 });
        answer_page(&page, 9);
        assert_false(take(DIR, 0));
        assert_false(take(DIR + 1, 0));
    }
}

static void memory_is_bounded(void **state)
{
    const unsigned dir_size = 2 * DIR_VIEW_ENTRIES_MAX;

    (void)state;
    for (unsigned n = 0; n < DIR_VIEW_ENTRIES_MAX / DIR_VIEW_PAGE; n++)
        assert_true(prefetch(DIR, dir_size));
    assert_false(prefetch(DIR, dir_size));
    for (unsigned n = 0; n < DIR_VIEW_PAGE; n++)
        assert_true(take(DIR, n));
    assert_true(prefetch(DIR, dir_size));
    assert_true(take(DIR, DIR_VIEW_ENTRIES_MAX));
    assert_true(prefetch(DIR + 1, 9)); /* This evicts the full directory. */
    assert_false(take(DIR, DIR_VIEW_PAGE));
    assert_true(take(DIR + 1, 0));
}

static void a_directory_with_a_page_in_flight_keeps_its_slot(void **state)
{
    struct dir_view_page pages[DIR_VIEW_AHEAD_DIRS], none;

    (void)state;
    for (unsigned n = 0; n < DIR_VIEW_AHEAD_DIRS; n++)
        assert_true(request_page(DIR + n, &pages[n]));
    assert_false(request_page(DIR, &none));
    assert_false(request_page(DIR + DIR_VIEW_AHEAD_DIRS, &none));
    for (unsigned n = 0; n < DIR_VIEW_AHEAD_DIRS; n++)
        answer_page(&pages[n], 9);
    assert_true(prefetch(DIR + DIR_VIEW_AHEAD_DIRS, 9));
    assert_false(take(DIR, 0)); /* the least recently used one */
    assert_true(take(DIR + 1, 0));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(an_entry_answers_one_lookup),
        TEST(pages_follow_each_other_and_restart_after_the_last),
        TEST(polling_and_removing_files_prefetch_nothing),
        TEST(changes_by_other_mounts_invalidate_entries),
        TEST(nothing_is_used_or_prefetched_while_the_feed_is_late),
        TEST(own_changes_of_files_invalidate_their_entries),
        TEST(own_changes_of_names_invalidate_all_entries),
        TEST(memory_is_bounded),
        TEST(a_directory_with_a_page_in_flight_keeps_its_slot),
    };

    return cmocka_run_group_tests_name("dir_view_ahead", tests, NULL, NULL);
}
