/* listing_cache: when the kernel may keep a listing, and when it must drop one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/mount/inode/listing_cache.h"

#define INO 17

static struct fixture {
    struct listing_cache *cache;
    struct listing_dir dir;
    int64_t now_ns;
    unsigned drops;
} f;

static void count_drop(void *arg, uint64_t ino)
{
    assert_ptr_equal(arg, &f);
    assert_int_equal(ino, INO);
    f.drops++;
}

static int setup(void **state)
{
    (void)state;
    f = (struct fixture){ .now_ns = VS_NS_PER_S };
    return listing_cache_new(&f.cache, count_drop, &f);
}

static int teardown(void **state)
{
    (void)state;
    listing_cache_free(f.cache);
    return 0;
}

static enum listing_mode open_dir(struct listing_handle *h)
{
    return listing_cache_open(f.cache, h, &f.dir, INO, f.now_ns);
}

/* What `ls` causes. The kernel sends no readdir for a listing that it keeps. */
static enum listing_mode list_dir(void)
{
    struct listing_handle h = { 0 };
    const enum listing_mode mode = open_dir(&h);

    if (mode != LISTING_KEEP)
        listing_cache_complete(f.cache, &h, f.now_ns);
    listing_cache_close(f.cache, &h);
    return mode;
}

static void a_complete_listing_is_kept_until_a_change_or_its_expiry(void **state)
{
    (void)state;
    assert_int_equal(list_dir(), LISTING_FILL);
    assert_int_equal(list_dir(), LISTING_KEEP);
    listing_cache_note_change(f.cache);
    assert_int_equal(list_dir(), LISTING_FILL);
    f.now_ns += LISTING_CACHE_NS - 1;
    assert_int_equal(list_dir(), LISTING_KEEP);
    f.now_ns++;
    assert_int_equal(list_dir(), LISTING_FILL);
    assert_int_equal(f.drops, 0);
}

/* The kernel may not have processed the first opendir yet, and still have the old listing. */
static void an_opendir_alone_does_not_make_a_listing_current(void **state)
{
    struct listing_handle first = { 0 }, second = { 0 };

    (void)state;
    assert_int_equal(open_dir(&first), LISTING_FILL);
    assert_int_equal(open_dir(&second), LISTING_FILL);
    listing_cache_close(f.cache, &first);
    listing_cache_close(f.cache, &second);
}

static void a_handle_that_was_open_during_a_change_leaves_nothing_cached(void **state)
{
    struct listing_handle h = { 0 };

    (void)state;
    assert_int_equal(open_dir(&h), LISTING_FILL);
    listing_cache_note_change(f.cache);
    listing_cache_note_change(f.cache);
    assert_int_equal(f.drops, 1);
    assert_int_equal(list_dir(), LISTING_UNCACHED);
    listing_cache_complete(f.cache, &h, f.now_ns);
    assert_int_equal(f.drops, 2);
    listing_cache_close(f.cache, &h);
    assert_int_equal(list_dir(), LISTING_FILL);
    assert_int_equal(list_dir(), LISTING_KEEP);
}

static void a_rejected_listing_is_not_completed_by_another_handle(void **state)
{
    struct listing_handle rejected = { 0 }, other = { 0 };

    (void)state;
    assert_int_equal(list_dir(), LISTING_FILL);
    assert_int_equal(open_dir(&rejected), LISTING_KEEP);
    assert_int_equal(open_dir(&other), LISTING_KEEP);
    listing_cache_reject(f.cache, &rejected);
    listing_cache_complete(f.cache, &other, f.now_ns);
    assert_int_equal(f.drops, 2);
    listing_cache_close(f.cache, &rejected);
    listing_cache_close(f.cache, &other);
    assert_int_equal(list_dir(), LISTING_FILL);
}

static void kernels_that_never_drop_a_listing_are_not_supported(void **state)
{
    (void)state;
    assert_true(listing_cache_supports_kernel("6.1.0-37-amd64"));
    assert_true(listing_cache_supports_kernel("6.8.300"));
    assert_false(listing_cache_supports_kernel("6.9.0"));
    assert_false(listing_cache_supports_kernel("6.11.0-26-generic"));
    assert_false(listing_cache_supports_kernel("6.12.9"));
    assert_true(listing_cache_supports_kernel("6.12.43+deb13-amd64"));
    assert_true(listing_cache_supports_kernel("7.3.0"));
    assert_false(listing_cache_supports_kernel("6.12-amd64"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_complete_listing_is_kept_until_a_change_or_its_expiry),
        TEST(an_opendir_alone_does_not_make_a_listing_current),
        TEST(a_handle_that_was_open_during_a_change_leaves_nothing_cached),
        TEST(a_rejected_listing_is_not_completed_by_another_handle),
        TEST(kernels_that_never_drop_a_listing_are_not_supported),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
