/* Registers that are older than the nodes. */
#include "meta/inventory/relocate.h"
#include "meta/inventory/step.h"
#include "tests/support/collect_rig.h"
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int setup(void **state)
{
    *state = crig_new();
    crig_open_session(*state, 8);
    return 0;
}

static int teardown(void **state)
{
    crig_free(*state);
    return 0;
}

static int64_t relocate(struct collect_rig *f)
{
    return relocate_all(f->meta, &f->set, INT64_MAX);
}

static void lose(struct collect_rig *f, const struct vs_id *id, uint8_t fragment)
{
    const struct frag_key key = { *id, fragment, 1 };

    assert_int_equal(collect_delete(f->meta, f->stores[fragment], &key, 1), 0);
}

static void a_lost_chunk_gets_the_scheme_and_nodes_that_it_has_now(void **state)
{
    struct collect_rig *f = *state;
    const struct vs_id id = crig_put_chunk(f, 1);
    struct place_value v;

    lose(f, &id, 0);
    lose(f, &id, 1);
    crig_put_frag(f, 3, &id, 2, 7); /* one of five copies */
    assert_int_equal(relocate(f), 1);
    v = crig_place(f, &id);
    assert_int_equal(v.red.m, 4);
    assert_int_equal(v.frag[2].node, 3);
    assert_int_equal(v.frag[2].generation, 7);
    assert_int_equal(v.generation, 8);
    assert_null(store_set_get(&f->set, v.frag[0].node));
    assert_int_equal(relocate(f), 0);
}

static void a_complete_chunk_is_left_alone(void **state)
{
    struct collect_rig *f = *state;
    const struct vs_id id = crig_put_chunk(f, 1);

    for (uint8_t i = 0; i < 3; i++)
        crig_put_frag(f, i + 1, &id, i, 2);
    assert_int_equal(relocate(f), 0);
    assert_int_equal(crig_place(f, &id).generation, 1);
}

static void a_chunk_without_any_fragment_keeps_its_register(void **state)
{
    struct collect_rig *f = *state;
    const struct vs_id id = crig_put_chunk(f, 1);

    lose(f, &id, 0);
    lose(f, &id, 1);
    assert_int_equal(relocate(f), 0);
    assert_int_equal(crig_place(f, &id).frag[0].node, 1);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_lost_chunk_gets_the_scheme_and_nodes_that_it_has_now),
        T(a_complete_chunk_is_left_alone),
        T(a_chunk_without_any_fragment_keeps_its_register),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
