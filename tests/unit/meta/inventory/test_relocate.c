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

/* Make a fragment of the register what salvage records for one that it has not seen. */
static void guess(struct collect_rig *f, const struct vs_id *id, unsigned fragment, uint32_t node)
{
    struct place_value v = crig_place(f, id);
    struct meta_reg reg = { .id = *id, .expect_generation = v.generation++ };
    struct meta_req req = { .op = META_REG_CHANGE, .regs = &reg, .reg_count = 1 };
    struct vs_buf value = { 0 };

    v.frag[fragment] = (struct place_frag){ .node = node, .generation = 1 };
    assert_int_equal(place_value_encode(&v, &value), 0);
    reg.value = value.data;
    reg.value_len = value.len;
    assert_int_equal(meta_call(f->meta, &req), 0);
    assert_int_equal(reg.status, 0);
    meta_regs_close(&reg, 1);
    vs_buf_close(&value);
}

static unsigned usable_count(struct collect_rig *f, const struct vs_id *id)
{
    const struct place_value v = crig_place(f, id);
    struct frag_lists lists;
    unsigned count;

    assert_int_equal(frag_lists_open(&lists, &f->set, FRAG_LISTS_PAGE_MIN), 0);
    count = frag_lists_count(&lists, id, &v);
    frag_lists_close(&lists);
    return count;
}

static const struct vs_redundancy two_and_one = { VS_RED_RS, 2, 1 };

static void a_right_guess_counts_only_once_it_has_its_checksums(void **state)
{
    struct collect_rig *f = *state;
    const struct vs_id id = crig_write_chunk(f, two_and_one, 1, CRIG_CHUNK_BYTES, 1);

    guess(f, &id, 2, 3);
    assert_int_equal(usable_count(f, &id), 2);
    assert_int_equal(relocate(f), 1);
    assert_int_equal(usable_count(f, &id), 3);
    assert_true(crig_is_whole(f, &id));
}

static void a_guess_gives_way_to_the_fragment_that_its_node_holds(void **state)
{
    struct collect_rig *f = *state;
    const struct vs_id id = crig_write_chunk(f, two_and_one, 1, CRIG_CHUNK_BYTES, 1);

    guess(f, &id, 1, 3);
    guess(f, &id, 2, 2);
    lose(f, &id, 2);
    assert_int_equal(relocate(f), 1);
    assert_int_equal(crig_place(f, &id).frag[1].node, 2);
    assert_int_equal(crig_place(f, &id).frag[2].node, 3);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_lost_chunk_gets_the_scheme_and_nodes_that_it_has_now),
        T(a_complete_chunk_is_left_alone),
        T(a_right_guess_counts_only_once_it_has_its_checksums),
        T(a_guess_gives_way_to_the_fragment_that_its_node_holds),
        T(a_chunk_without_any_fragment_keeps_its_register),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
