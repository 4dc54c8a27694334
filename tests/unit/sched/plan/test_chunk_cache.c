/* The cache keeps to its budget, lets go first what is needed least, and loses nothing. */
#include "common/base/rand.h"
#include "sched/plan/chunk_cache.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define ENTRIES 64

#define NOW 1000

static struct chunk_cache_entry make(unsigned n, size_t bytes)
{
    return (struct chunk_cache_entry){ .id = vs_id_make(1, 1, n, VS_ID_CHUNK),
                                       .bytes = bytes,
                                       .use = CHUNK_PLAYED };
}

static struct chunk_cache_entry make_used(unsigned n, size_t bytes, enum chunk_use use)
{
    struct chunk_cache_entry e = make(n, bytes);

    e.use = use;
    return e;
}

static bool has(struct chunk_cache *c, const struct chunk_cache_entry *e)
{
    return chunk_cache_find(c, &e->id) == e;
}

static unsigned count(struct vs_list *l)
{
    struct vs_list *pos, *tmp;
    unsigned n = 0;

    vs_list_for_each (pos, tmp, l)
        n++;
    return n;
}

static void the_least_recently_used_goes_first(void **state)
{
    struct chunk_cache_entry a = make(1, 40), b = make(2, 40), c = make(3, 40);
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, 100);
    chunk_cache_add(&cache, &a, NOW, &out);
    chunk_cache_add(&cache, &b, NOW, &out);
    assert_ptr_equal(chunk_cache_find(&cache, &a.id), &a); /* now b is the oldest */
    chunk_cache_add(&cache, &c, NOW, &out);
    assert_int_equal(count(&out), 1);
    assert_ptr_equal(vs_list_first(&out, struct chunk_cache_entry, lru), &b);
    assert_null(chunk_cache_find(&cache, &b.id));
    assert_int_equal(cache.used_bytes, 80);
    chunk_cache_clear(&cache, &out);
    assert_int_equal(count(&out), 3);
}

static void an_entry_larger_than_the_cache_is_handed_back(void **state)
{
    struct chunk_cache_entry a = make(1, 50), big = make(2, 101);
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, 100);
    chunk_cache_add(&cache, &a, NOW, &out);
    chunk_cache_add(&cache, &big, NOW, &out);
    assert_ptr_equal(vs_list_first(&out, struct chunk_cache_entry, lru), &big);
    assert_ptr_equal(chunk_cache_find(&cache, &a.id), &a); /* nobody had to go for it */
    chunk_cache_clear(&cache, &out);
}

static void what_was_played_goes_before_copies_and_these_before_the_rest(void **state)
{
    struct chunk_cache_entry played = make(1, 25), copied = make_used(2, 25, CHUNK_COPIED);
    struct chunk_cache_entry passed = make_used(3, 25, CHUNK_PASSED), more[2];
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, 75);
    chunk_cache_add(&cache, &played, NOW, &out);
    chunk_cache_add(&cache, &copied, NOW, &out);
    chunk_cache_add(&cache, &passed, NOW, &out);
    for (unsigned n = 0; n < 2; n++) {
        more[n] = make(10 + n, 25);
        chunk_cache_add(&cache, &more[n], NOW, &out);
        assert_false(has(&cache, &passed));
        assert_int_equal(has(&cache, &copied), n < 1);
        assert_true(has(&cache, &played));
    }
    chunk_cache_clear(&cache, &out);
}

static void what_is_needed_soon_stays(void **state)
{
    struct chunk_cache_entry soon = make_used(1, 50, CHUNK_PASSED), old = make(2, 50);
    struct chunk_cache_entry next = make(3, 50), last = make(4, 50);
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, 100);
    soon.needed_ns = NOW + 1;
    next.needed_ns = NOW + 1;
    chunk_cache_add(&cache, &soon, NOW, &out);
    chunk_cache_add(&cache, &old, NOW, &out);
    chunk_cache_add(&cache, &next, NOW, &out);
    assert_true(has(&cache, &soon));
    assert_false(has(&cache, &old));
    assert_false(chunk_cache_reserve(&cache, 1, NOW, &out)); /* no room: nobody leaves */
    assert_int_equal(cache.used_bytes, 100);
    chunk_cache_add(&cache, &last, NOW + 1, &out); /* the time has come */
    assert_false(has(&cache, &soon));
    assert_true(has(&cache, &next));
    chunk_cache_clear(&cache, &out);
}

static const struct chunk_cache_entry *pinned;

static bool is_pinned(const struct chunk_cache_entry *e)
{
    return e == pinned;
}

/* Its memory would stay in use without being counted. */
static void what_a_reply_still_uses_stays(void **state)
{
    struct chunk_cache_entry a = make(1, 50), b = make(2, 50), c = make(3, 50);
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, 100);
    cache.is_pinned = is_pinned;
    pinned = &a;
    chunk_cache_add(&cache, &a, NOW, &out);
    chunk_cache_add(&cache, &b, NOW, &out);
    chunk_cache_add(&cache, &c, NOW, &out);
    assert_true(has(&cache, &a));
    assert_false(has(&cache, &b));
    chunk_cache_clear(&cache, &out);
}

static void what_is_being_fetched_counts(void **state)
{
    struct chunk_cache_entry a = make(1, 60);
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, 100);
    chunk_cache_add(&cache, &a, NOW, &out);
    assert_true(chunk_cache_reserve(&cache, 50, NOW, &out));
    assert_false(has(&cache, &a));
    assert_false(chunk_cache_reserve(&cache, 51, NOW, &out));
    chunk_cache_unreserve(&cache, 50);
    assert_int_equal(cache.used_bytes, 0);
}

static void a_copy_does_not_fill_the_cache(void **state)
{
    struct chunk_cache_entry film = make(0, 1 << 20), e[ENTRIES];
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, SIZE_MAX);
    chunk_cache_add(&cache, &film, NOW, &out);
    for (unsigned n = 0; n < ENTRIES; n++) {
        e[n] = make_used(n + 1, 4 << 20, CHUNK_COPIED);
        chunk_cache_add(&cache, &e[n], NOW, &out);
        assert_true(cache.used_bytes <= film.bytes + CHUNK_CACHE_READ_BYTES);
    }
    assert_true(has(&cache, &film));
    assert_true(has(&cache, &e[ENTRIES - 1]));
    chunk_cache_clear(&cache, &out);
}

static void a_newer_range_takes_the_place_of_the_older_one(void **state)
{
    struct chunk_cache_entry a = make(1, 50), b = make(1, 60);
    struct vs_list out = VS_LIST_INIT(out);
    struct chunk_cache cache;

    (void)state;
    chunk_cache_init(&cache, 100);
    chunk_cache_add(&cache, &a, NOW, &out);
    chunk_cache_add(&cache, &b, NOW, &out);
    assert_true(has(&cache, &b));
    assert_int_equal(cache.used_bytes, 60);
    assert_int_equal(count(&out), 1);
    chunk_cache_clear(&cache, &out);
}

static void the_budget_holds_whatever_comes(void **state)
{
    struct chunk_cache_entry e[ENTRIES];
    bool in[ENTRIES] = { false };
    struct chunk_cache cache;
    struct vs_rand r;

    (void)state;
    vs_rand_init(&r, 11);
    chunk_cache_init(&cache, 1000);
    for (unsigned n = 0; n < ENTRIES; n++)
        e[n] = make(n, 1 + vs_rand_below(&r, 300));
    for (unsigned step = 0; step < 20000; step++) {
        unsigned n = (unsigned)vs_rand_below(&r, ENTRIES);
        struct chunk_cache_entry *found = chunk_cache_find(&cache, &e[n].id);
        struct vs_list out = VS_LIST_INIT(out);
        size_t sum = 0;

        assert_ptr_equal(found, in[n] ? &e[n] : NULL);
        if (found == NULL) {
            chunk_cache_add(&cache, &e[n], NOW, &out);
            in[n] = true;
        }
        while (!vs_list_empty(&out)) {
            struct chunk_cache_entry *gone = vs_list_first(&out, struct chunk_cache_entry, lru);

            vs_list_del(&gone->lru);
            assert_true(in[gone - e]);
            in[gone - e] = false;
        }
        for (unsigned i = 0; i < ENTRIES; i++)
            sum += in[i] ? e[i].bytes : 0;
        assert_int_equal(sum, cache.used_bytes);
        assert_true(cache.used_bytes <= cache.cap_bytes);
    }
    struct vs_list out = VS_LIST_INIT(out);

    chunk_cache_clear(&cache, &out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_least_recently_used_goes_first),
        cmocka_unit_test(an_entry_larger_than_the_cache_is_handed_back),
        cmocka_unit_test(what_was_played_goes_before_copies_and_these_before_the_rest),
        cmocka_unit_test(what_is_needed_soon_stays),
        cmocka_unit_test(what_a_reply_still_uses_stays),
        cmocka_unit_test(what_is_being_fetched_counts),
        cmocka_unit_test(a_copy_does_not_fill_the_cache),
        cmocka_unit_test(a_newer_range_takes_the_place_of_the_older_one),
        cmocka_unit_test(the_budget_holds_whatever_comes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
