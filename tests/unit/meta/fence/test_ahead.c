/* The search for ids that are ahead, and the number of requests that it takes. */
#include "common/base/err.h"
#include "meta/fence/ahead.h"
#include "tests/support/collect_rig.h"
#include "tests/support/store_mem.h"
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MANY 300 /* fragments of one owner: more than a page */

/* A store that counts the list requests, and passes them on. */
struct counted {
    struct chunk_store store;
    struct chunk_store *inner;
    unsigned lists;
};

static void counted_list(struct chunk_store *s, struct store_list *l)
{
    struct counted *c = vs_container_of(s, struct counted, store);

    c->lists++;
    chunk_store_list(c->inner, l);
}

static const struct chunk_store_ops counted_ops = { .list = counted_list };

static int setup(void **state)
{
    *state = crig_new();
    return 0;
}

static int teardown(void **state)
{
    crig_free(*state);
    return 0;
}

static void put_ids(struct collect_rig *f, uint16_t pid, uint32_t inc, uint64_t first,
                    unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const struct vs_id id = vs_id_make(pid, inc, first + i, VS_ID_CHUNK);

        crig_put_frag(f, 1, &id, 0, 1);
    }
}

/* Returns the sequence number that was found, or 0. */
static uint64_t find(struct chunk_store *store, struct fence_search search)
{
    uint64_t seq = 0;
    const int r = fence_find_ahead(store, &search, &seq);

    assert_int_equal(r, seq != 0);
    return seq;
}

static void an_id_that_is_ahead_is_found_under_any_owner(void **state)
{
    struct collect_rig *f = *state;

    put_ids(f, 1, 1, 1, MANY);
    put_ids(f, 1, 2, 1000, MANY);
    put_ids(f, 700, 1, 500, MANY);
    assert_int_equal(find(f->stores[0], (struct fence_search){ .limit = 1000 + MANY }), 0);
    assert_int_equal(find(f->stores[0], (struct fence_search){ .limit = 999 + MANY }), 999 + MANY);
    put_ids(f, 1, 1, 2000, 1);
    assert_int_equal(find(f->stores[0], (struct fence_search){ .limit = 2000 }), 2000);
}

static void the_highest_id_is_found_within_a_step(void **state)
{
    struct collect_rig *f = *state;

    put_ids(f, 1, 1, 1, MANY);
    put_ids(f, 2, 1, 3 * FENCE_BLOCK, MANY);
    put_ids(f, 3, 1, FENCE_BLOCK, MANY);
    assert_in_range(find(f->stores[0], (struct fence_search){ .limit = 1 }), 3 * FENCE_BLOCK,
                    3 * FENCE_BLOCK + MANY);
}

static void malformed_ids_are_ignored_and_hide_nothing(void **state)
{
    struct collect_rig *f = *state;

    put_ids(f, 1, 1, FENCE_SEQ_END, MANY);
    assert_int_equal(find(f->stores[0], (struct fence_search){ .limit = 5 }), 0);
    put_ids(f, 1, 2, 5, 1);
    assert_int_equal(find(f->stores[0], (struct fence_search){ .limit = 5 }), 5);
}

static void an_owner_costs_one_request_and_none_if_it_ended_before_the_snapshot(void **state)
{
    struct collect_rig *f = *state;
    struct counted c = { .store = { .ops = &counted_ops }, .inner = f->stores[0] };
    struct fence_search search = { .limit = 10000 };

    for (uint32_t inc = 1; inc <= 5; inc++)
        put_ids(f, 1, inc, (uint64_t)inc * 1000, 2 * MANY);
    assert_int_equal(find(&c.store, search), 0);
    assert_int_equal(c.lists, 5 + 1);
    c.lists = 0;
    search.snapshot = vs_id_make(1, 5, 5000, VS_ID_CHUNK);
    assert_int_equal(find(&c.store, search), 0);
    assert_int_equal(c.lists, 2);
    put_ids(f, 1, 5, 10000, 1);
    assert_int_equal(find(&c.store, search), 10000);
}

static void a_chunk_is_found_by_its_own_id_only(void **state)
{
    struct collect_rig *f = *state;

    put_ids(f, 1, 1, 4, 1);
    put_ids(f, 1, 1, 6, 1);
    for (uint64_t seq = 3; seq <= 7; seq++) {
        const struct vs_id id = vs_id_make(1, 1, seq, VS_ID_CHUNK);

        assert_int_equal(fence_find_chunk(f->stores[0], &id, false), seq == 4 || seq == 6);
    }
}

static void a_store_that_is_down_proves_nothing(void **state)
{
    struct collect_rig *f = *state;
    const struct fence_search search = { .limit = 5 };
    uint64_t seq;

    assert_int_equal(fence_find_ahead(f->stores[0], &search, &seq), 0);
    store_mem_set_down(f->stores[0], true);
    assert_int_equal(fence_find_ahead(f->stores[0], &search, &seq), -VS_EDOWN);
}

static bool has_foreign(struct collect_rig *f, const struct lineage *l, uint64_t examined_seq)
{
    bool is_found = false;
    const struct fence_search search = {
        .limit = 5000, .lineage = l, .examined_seq = examined_seq, .ret_has_foreign = &is_found
    };

    assert_int_equal(find(f->stores[0], search), 0);
    return is_found;
}

static void an_id_beyond_the_end_of_its_owner_is_foreign(void **state)
{
    struct collect_rig *f = *state;
    struct lineage l = { .legacy_seq = 10 };

    put_ids(f, 1, 1, 1, 9);
    put_ids(f, 1, 2, 10, 2 * MANY);
    put_ids(f, 1, 9, 1000, 1);
    assert_int_equal(lineage_add_owner(&l, lineage_owner(1, 9), 1001), 0);
    assert_true(has_foreign(f, &l, 0));
    assert_int_equal(lineage_add_owner(&l, lineage_owner(1, 2), 10 + 2 * MANY - 1), 0);
    assert_true(has_foreign(f, &l, 0));
    assert_false(has_foreign(f, &l, 10 + 2 * MANY));
    assert_int_equal(lineage_add_owner(&l, lineage_owner(1, 2), 10 + 2 * MANY), 0);
    assert_false(has_foreign(f, &l, 0));
    lineage_close(&l);
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_id_that_is_ahead_is_found_under_any_owner),
        TEST(the_highest_id_is_found_within_a_step),
        TEST(malformed_ids_are_ignored_and_hide_nothing),
        TEST(an_owner_costs_one_request_and_none_if_it_ended_before_the_snapshot),
        TEST(a_chunk_is_found_by_its_own_id_only),
        TEST(an_id_beyond_the_end_of_its_owner_is_foreign),
        TEST(a_store_that_is_down_proves_nothing),
    };

    return cmocka_run_group_tests_name("ahead", tests, NULL, NULL);
}
