/* The gates of the fence, with real metadata and stores in memory. */
#include "common/base/err.h"
#include "meta/fence/fence_client.h"
#include "meta/fence/id_fence.h"
#include "meta/inventory/step.h"
#include "tests/support/collect_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_sync.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

struct fixture {
    struct collect_rig *rig;
    struct id_fence *fence;
    struct vs_id chunk; /* of the metadata's own, on nodes 1 and 2 */
};

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    f->rig = crig_new();
    *state = f;
    return 0;
}

static void fence_end(struct fixture *f)
{
    id_fence_stop(f->fence);
    store_set_put_gate(&f->rig->set, NULL);
    id_fence_free(f->fence);
    f->fence = NULL;
    for (unsigned i = 0; i < f->rig->set.count; i++)
        f->rig->stores[i]->gate_mark = 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    fence_end(f);
    crig_free(f->rig);
    free(f);
    return 0;
}

static enum id_fence_status fence_begin(struct fixture *f)
{
    const struct id_fence_config config = { .meta = f->rig->meta,
                                            .stores = &f->rig->set,
                                            .guards_changes = true };

    assert_int_equal(id_fence_start(&f->fence, &config), 0);
    return id_fence_status(f->fence);
}

static struct fence_state state_of(struct fixture *f)
{
    struct fence_state s;

    assert_int_equal(fence_client_read(f->rig->meta, &s), 0);
    return s;
}

static void put_own_chunk(struct fixture *f)
{
    crig_open_session(f->rig, 8);
    f->chunk = crig_put_chunk(f->rig, 1);
}

static void arm_and_put_own_chunk(struct fixture *f)
{
    assert_int_equal(fence_begin(f), ID_FENCE_OPEN);
    put_own_chunk(f);
    fence_end(f);
}

/* Store a fragment with the id that the metadata would reserve `skip` ids from now. */
static struct frag_key put_foreign_id(struct fixture *f, unsigned node, uint64_t skip)
{
    const struct frag_key key = { vs_id_make(9, 9, state_of(f).next_seq + skip, VS_ID_CHUNK), 0,
                                  1 };

    crig_put_frag(f->rig, node, &key.chunk, 0, 1);
    return key;
}

static int reserve_id(struct fixture *f)
{
    const struct ns_entry e = { .kind = NS_E_SESSION_OPEN, .count = 1 };

    return crig_change(f->rig, &e, NULL);
}

static bool has_hold(struct fixture *f)
{
    return collect_is_braked(&(struct collect_env){ .meta = f->rig->meta }) > 0;
}

/* collect_delete() would stop at the deletion hold, before the gate. */
static int delete_fragment(struct chunk_store *store, const struct frag_key *key)
{
    return sync_del(&(struct sync_store){ .s = store }, key);
}

static void current_metadata_passes_without_a_hold(void **state)
{
    struct fixture *f = *state;

    arm_and_put_own_chunk(f);
    assert_int_equal(fence_begin(f), ID_FENCE_OPEN);
    assert_int_equal(state_of(f).mode, FENCE_ARMED);
    assert_false(has_hold(f));
    assert_int_equal(delete_fragment(f->rig->stores[0], &(struct frag_key){ f->chunk, 0, 1 }), 0);
    assert_false(crig_has_frag(f->rig, 1, &f->chunk, 0, 1));
}

static void one_node_that_is_ahead_closes_all_gates(void **state)
{
    struct fixture *f = *state;

    arm_and_put_own_chunk(f);
    put_foreign_id(f, 3, 0);
    assert_int_equal(fence_begin(f), ID_FENCE_REJECTED);
    assert_string_equal(id_fence_rejected_by(f->fence), "n3");
    assert_true(has_hold(f));
    assert_int_equal(reserve_id(f), -EROFS);
    assert_int_equal(delete_fragment(f->rig->stores[0], &(struct frag_key){ f->chunk, 0, 1 }),
                     -EROFS);
    assert_true(crig_has_frag(f->rig, 1, &f->chunk, 0, 1));
}

static void rejected_metadata_reserves_nothing_for_any_client(void **state)
{
    struct fixture *f = *state;

    arm_and_put_own_chunk(f);
    put_foreign_id(f, 3, 0);
    assert_int_equal(fence_begin(f), ID_FENCE_REJECTED);
    fence_end(f);
    assert_int_equal(reserve_id(f), -EROFS);
    assert_int_equal(crig_change(f->rig, &(struct ns_entry){ .kind = NS_E_BRAKE }, NULL), -EROFS);
    assert_int_equal(fence_client_raise(f->rig->meta, FENCE_SEQ_RAISED), -EROFS);
    store_mem_set_down(f->rig->stores[2], true);
    assert_int_equal(fence_begin(f), ID_FENCE_REJECTED);
    assert_string_equal(id_fence_rejected_by(f->fence), "n3");
}

static void a_node_that_returns_is_checked_before_its_first_delete(void **state)
{
    struct fixture *f = *state;
    struct frag_key newer;

    arm_and_put_own_chunk(f);
    newer = put_foreign_id(f, 3, 0);
    store_mem_set_down(f->rig->stores[2], true);
    assert_int_equal(fence_begin(f), ID_FENCE_OPEN);
    assert_int_equal(delete_fragment(f->rig->stores[2], &newer), -VS_EDOWN);
    store_mem_set_down(f->rig->stores[2], false);
    assert_int_equal(delete_fragment(f->rig->stores[2], &newer), -EROFS);
    assert_true(crig_has_frag(f->rig, 3, &newer.chunk, 0, 1));
    assert_int_equal(state_of(f).mode, FENCE_REJECTED);
}

static void a_node_that_joins_takes_its_first_put(void **state)
{
    struct fixture *f = *state;

    arm_and_put_own_chunk(f);
    assert_int_equal(fence_begin(f), ID_FENCE_OPEN);
    crig_add_node(f->rig);
    crig_put_frag(f->rig, 4, &f->chunk, 0, 2);
    assert_true(crig_has_frag(f->rig, 4, &f->chunk, 0, 2));
}

static void nothing_is_reserved_before_a_node_is_checked(void **state)
{
    struct fixture *f = *state;

    for (unsigned i = 0; i < CRIG_NODES; i++)
        store_mem_set_down(f->rig->stores[i], true);
    assert_int_equal(fence_begin(f), ID_FENCE_WAITING);
    assert_int_equal(reserve_id(f), -EROFS);
    store_mem_set_down(f->rig->stores[1], false);
    assert_int_equal(reserve_id(f), 0);
}

static void empty_metadata_is_rejected_by_a_node_with_data(void **state)
{
    struct fixture *f = *state;

    put_foreign_id(f, 1, 0);
    assert_int_equal(fence_begin(f), ID_FENCE_REJECTED);
}

static void ids_of_a_drill_with_version_1_0_cause_one_hold_and_one_raise(void **state)
{
    struct fixture *f = *state;
    struct frag_key drill;

    put_own_chunk(f);
    drill = put_foreign_id(f, 2, FENCE_BLOCK);
    assert_int_equal(fence_begin(f), ID_FENCE_DEFERRED);
    assert_true(has_hold(f));
    assert_false(id_fence_allows_repair(f->fence));
    assert_int_equal(delete_fragment(f->rig->stores[1], &drill), -EROFS);
    assert_int_equal(collect_brake(&(struct collect_env){ .meta = f->rig->meta }, ""), 0);
    assert_int_equal(id_fence_status(f->fence), ID_FENCE_OPEN);
    assert_true(state_of(f).next_seq > vs_id_seq(&drill.chunk) + FENCE_BLOCK);
    fence_end(f);
    assert_int_equal(fence_begin(f), ID_FENCE_OPEN);
    assert_false(has_hold(f));
}

static void bookkeeping_does_not_end_the_deferral(void **state)
{
    struct fixture *f = *state;
    const struct ns_entry touch = { .kind = NS_E_SESSION_TOUCH, .mount = 1 };

    put_own_chunk(f);
    put_foreign_id(f, 2, 0);
    assert_int_equal(fence_begin(f), ID_FENCE_DEFERRED);
    assert_int_equal(crig_change(f->rig, &touch, NULL), 0);
    crig_abort_session(f->rig);
    assert_int_equal(id_fence_status(f->fence), ID_FENCE_DEFERRED);
    assert_int_equal(state_of(f).mode, FENCE_RESTORED);
}

static void a_repeated_raise_changes_nothing(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(fence_client_raise(f->rig->meta, FENCE_SEQ_END), -EINVAL);
    assert_int_equal(fence_client_raise(f->rig->meta, FENCE_SEQ_RAISED), 0);
    assert_int_equal(fence_client_raise(f->rig->meta, FENCE_SEQ_RAISED + FENCE_BLOCK), 0);
    assert_int_equal(state_of(f).next_seq, FENCE_SEQ_RAISED);
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(current_metadata_passes_without_a_hold),
        TEST(one_node_that_is_ahead_closes_all_gates),
        TEST(rejected_metadata_reserves_nothing_for_any_client),
        TEST(a_node_that_returns_is_checked_before_its_first_delete),
        TEST(a_node_that_joins_takes_its_first_put),
        TEST(nothing_is_reserved_before_a_node_is_checked),
        TEST(empty_metadata_is_rejected_by_a_node_with_data),
        TEST(ids_of_a_drill_with_version_1_0_cause_one_hold_and_one_raise),
        TEST(bookkeeping_does_not_end_the_deferral),
        TEST(a_repeated_raise_changes_nothing),
    };

    return cmocka_run_group_tests_name("id_fence", tests, NULL, NULL);
}
