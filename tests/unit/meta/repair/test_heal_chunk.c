/* heal_chunk: a chunk is made whole on real metadata and stores in memory. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/inventory/step.h"
#include "meta/model/tail_record.h"
#include "meta/repair/heal_chunk.h"
#include "tests/support/collect_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_sync.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define CHUNK_BYTES 200000
#define AFTER_NS    (60 * VS_NS_PER_S)

static const struct vs_redundancy rs32 = { VS_RED_RS, 3, 2 };
static const struct vs_form coded = { .red = { VS_RED_RS, 3, 2 } };

struct heal_rig {
    struct collect_rig *f;
    struct vs_exec *compute;
    struct place_cache places;
    struct buf_pool mem;
    struct chunk_fetch_env fetch;
    struct heal_stores now;
    struct heal_env env;
    struct shared_node_set missed;
    int64_t time_ns;
    struct heal_result result;
};

static int setup(void **state)
{
    struct heal_rig *r = calloc(1, sizeof(*r));

    r->f = crig_new();
    for (unsigned i = CRIG_NODES; i < 6; i++)
        crig_add_node(r->f);
    assert_int_equal(vs_exec_start(&r->compute, "compute", 1), 0);
    place_cache_init(&r->places);
    buf_pool_init(&r->mem, 0);
    r->fetch.stores = &r->f->set;
    r->fetch.meta = r->f->meta;
    r->fetch.exec = r->compute;
    r->fetch.places = &r->places;
    r->fetch.mem = &r->mem;
    r->env = (struct heal_env){ r->f->meta, &r->f->set, &r->fetch, &r->now, &r->missed };
    r->time_ns = VS_NS_PER_S;
    crig_open_session(r->f, 64);
    *state = r;
    return 0;
}

static int teardown(void **state)
{
    struct heal_rig *r = *state;

    chunk_fetch_env_close(&r->fetch);
    vs_exec_stop(r->compute);
    buf_pool_close(&r->mem);
    place_cache_close(&r->places);
    crig_free(r->f);
    free(r);
    return 0;
}

static int heal(struct heal_rig *r, const struct vs_id *id, bool is_suspect)
{
    heal_stores_look(&r->now, &r->f->set, AFTER_NS, r->time_ns);
    return heal_chunk(&r->env, id, 0, is_suspect, NULL, NULL, &r->result);
}

static void lose(struct heal_rig *r, const struct vs_id *id, unsigned i)
{
    struct place_value v = crig_place(r->f, id);
    struct sync_store store = { .s = r->f->stores[v.frag[i].node - 1] };
    struct frag_key key = { *id, (uint8_t)i, v.frag[i].generation };

    assert_int_equal(sync_del(&store, &key), 0);
}

static void flip(struct heal_rig *r, const struct vs_id *id, unsigned i)
{
    struct place_value v = crig_place(r->f, id);
    struct frag_key key = { *id, (uint8_t)i, v.frag[i].generation };

    assert_int_equal(store_mem_flip(r->f->stores[v.frag[i].node - 1], &key, 0), 0);
}

static void any_two_missing_fragments_are_written_again(void **state)
{
    struct heal_rig *r = *state;

    for (unsigned a = 0; a < 5; a++) {
        for (unsigned b = a + 1; b < 5; b++) {
            struct vs_id id = crig_write_chunk(r->f, rs32, a * 5 + b, CHUNK_BYTES + a, 1);

            lose(r, &id, a);
            lose(r, &id, b);
            assert_false(crig_is_whole(r->f, &id));
            assert_int_equal(heal(r, &id, false), 0);
            assert_int_equal(r->result.verdict, HEAL_WORK);
            assert_int_equal(r->result.made, 2);
            assert_true(crig_is_whole(r->f, &id));
            assert_int_equal(crig_place(r->f, &id).generation, 1);
        }
    }
}

static void a_fragment_that_differs_from_its_digest_is_not_written(void **state)
{
    struct heal_rig *r = *state;

    for (unsigned i = 0; i < 2; i++) { /* one with a SHA-256, and one with a CRC-64 */
        struct vs_id id = crig_write_chunk(r->f, rs32, i, CHUNK_BYTES, 1);
        struct place_value v = crig_place(r->f, &id);
        struct meta_reg reg = { .id = id, .expect_generation = v.generation++ };
        struct meta_req req = { .op = META_REG_CHANGE, .regs = &reg, .reg_count = 1 };
        struct vs_buf value = { 0 };

        v.frag[i].sha256[VS_SHA256_BYTES - 1] ^= 1;
        assert_int_equal(place_value_encode(&v, &value), 0);
        reg.value = value.data;
        reg.value_len = value.len;
        assert_int_equal(meta_call(r->f->meta, &req), 0);
        assert_int_equal(reg.status, 0);
        meta_regs_close(&reg, 1);
        vs_buf_close(&value);
        lose(r, &id, i);
        assert_int_equal(heal(r, &id, false), -VS_ECORRUPT);
        assert_false(crig_is_whole(r->f, &id));
    }
}

static void chunks_of_a_few_bytes_are_healed(void **state)
{
    struct heal_rig *r = *state;

    for (uint32_t len = 1; len < 8; len++) {
        struct vs_id id = crig_write_chunk(r->f, rs32, len, len, 1);

        lose(r, &id, len % 5);
        assert_int_equal(heal(r, &id, false), 0);
        assert_true(crig_is_whole(r->f, &id));
    }
}

static void a_lost_store_is_replaced_after_a_while(void **state)
{
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);
    struct place_value v;

    store_mem_set_down(r->f->stores[1], true);
    assert_int_equal(heal(r, &id, false), 0);
    assert_int_equal(r->result.verdict, HEAL_WAIT); /* it may come back */
    r->time_ns += AFTER_NS;
    assert_int_equal(heal(r, &id, false), 0);
    assert_int_equal(r->result.made, 1);
    v = crig_place(r->f, &id);
    assert_int_equal(v.generation, 2);
    assert_int_equal(v.frag[1].node, 6);
    assert_true(crig_is_whole(r->f, &id));
    assert_int_equal(r->missed.word[0], 1 << 1); /* its store is checked when it is back */

    store_mem_set_down(r->f->stores[1], false);
    assert_int_equal(crig_audit(r->f, 2), 1); /* the old fragment */
    assert_int_equal(heal(r, &id, false), 0);
    assert_int_equal(r->result.verdict, HEAL_WHOLE);
}

static void wrong_bytes_are_found_and_replaced(void **state)
{
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);

    flip(r, &id, 0);
    flip(r, &id, 4);
    assert_int_equal(heal(r, &id, true), 0);
    assert_int_equal(r->result.made, 2);
    assert_true(crig_is_whole(r->f, &id));
    assert_true(crig_has_frag(r->f, 1, &id, 0, 1)); /* where it was: the store knew of its damage */
}

static void a_store_that_is_emptied_loses_its_fragment_last(void **state)
{
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);

    atomic_store(&r->f->set.entries[3].takes, STORE_TAKES_NOTHING);
    assert_int_equal(heal(r, &id, false), 0);
    assert_int_equal(crig_place(r->f, &id).frag[3].node, 6);
    assert_true(crig_is_whole(r->f, &id));
    assert_false(crig_has_frag(r->f, 4, &id, 3, 1));
}

static void a_chunk_changes_its_form_and_back(void **state)
{
    static const struct vs_form copies = { .red = { VS_RED_REPLICATE, 1, 2 } };
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);

    heal_stores_look(&r->now, &r->f->set, AFTER_NS, r->time_ns);
    assert_int_equal(heal_chunk(&r->env, &id, 0, false, &copies, NULL, &r->result), 0);
    assert_int_equal(crig_place(r->f, &id).red.kind, VS_RED_REPLICATE);
    assert_true(crig_is_whole(r->f, &id));
    for (unsigned i = 0; i < 5; i++)
        assert_false(crig_has_frag(r->f, i + 1, &id, (uint8_t)i, 1));
    assert_int_equal(heal_chunk(&r->env, &id, 0, false, &coded, NULL, &r->result), 0);
    assert_int_equal(crig_place(r->f, &id).generation, 3);
    assert_int_equal(crig_place(r->f, &id).red.k, 3);
    assert_true(crig_is_whole(r->f, &id));
}

static void a_fragment_moves_to_an_emptier_store(void **state)
{
    const struct file_set move = { rs32, { 1, 6, 3, 4, 5 } };
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);

    heal_stores_look(&r->now, &r->f->set, AFTER_NS, r->time_ns);
    assert_int_equal(
        heal_chunk(&r->env, &id, 0, false, &(struct vs_form){ .red = rs32 }, &move, &r->result), 0);
    assert_int_equal(r->result.verdict, HEAL_WHOLE); /* The set was for a scheme that it has. */
    assert_int_equal(heal_chunk(&r->env, &id, 0, false, NULL, &move, &r->result), 0);
    assert_int_equal(r->result.made, 1);
    assert_int_equal(crig_place(r->f, &id).frag[1].node, 6);
    assert_true(crig_is_whole(r->f, &id));
    assert_false(crig_has_frag(r->f, 2, &id, 1, 1));
    assert_int_equal(heal_chunk(&r->env, &id, 0, false, NULL, &move, &r->result), 0);
    assert_int_equal(r->result.verdict, HEAL_WHOLE); /* done already */
}

/* A fragment with wrong bytes is never copied: the others give the right ones. */
static void a_damaged_fragment_is_made_anew_when_it_moves(void **state)
{
    const struct file_set move = { rs32, { 1, 6, 3, 4, 5 } };
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);

    flip(r, &id, 1);
    heal_stores_look(&r->now, &r->f->set, AFTER_NS, r->time_ns);
    assert_int_equal(heal_chunk(&r->env, &id, 0, false, NULL, &move, &r->result), 0);
    assert_int_equal(crig_place(r->f, &id).frag[1].node, 6);
    assert_true(crig_is_whole(r->f, &id));
}

static void whole_copies_go_to_the_nodes_that_serve_reads_best(void **state)
{
    static const struct vs_form copies = { .red = { VS_RED_REPLICATE, 1, 2 } };
    struct heal_rig *r = *state;
    unsigned held[6] = { 0 };

    for (unsigned i = 0; i < 6; i++) /* nodes 1 and 4 are ten times slower */
        r->f->set.entries[i].stats.bytes_per_s = i % 3 == 0 ? 1e7 : 1e8;
    heal_stores_look(&r->now, &r->f->set, AFTER_NS, r->time_ns);
    for (unsigned c = 0; c < 60; c++) {
        struct vs_id id = crig_write_chunk(r->f, rs32, c, 1000, 1);

        assert_int_equal(heal_chunk(&r->env, &id, 0, false, &copies, NULL, &r->result), 0);
        for (unsigned i = 0; i < 3; i++)
            held[crig_place(r->f, &id).frag[i].node - 1]++;
    }
    for (unsigned i = 0; i < 6; i++)
        assert_in_range(held[i], i % 3 == 0 ? 0 : 30, i % 3 == 0 ? 10 : 60);
}

static void a_deleted_chunk_is_not_brought_back(void **state)
{
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);
    struct collect_env env = { .meta = r->f->meta, .stores = &r->f->set };
    bool gone;

    assert_int_equal(collect_remove(&env, &id, 1, &gone), 0);
    assert_true(gone);
    assert_int_equal(heal(r, &id, false), -ESTALE);
    for (unsigned i = 0; i < 5; i++)
        assert_false(crig_has_frag(r->f, i + 1, &id, (uint8_t)i, 1));
}

static void too_few_fragments_are_reported_and_left_alone(void **state)
{
    struct heal_rig *r = *state;
    struct vs_id id = crig_write_chunk(r->f, rs32, 1, CHUNK_BYTES, 1);

    for (unsigned i = 0; i < 3; i++)
        lose(r, &id, i);
    assert_int_equal(heal(r, &id, false), 0);
    assert_int_equal(r->result.verdict, HEAL_LOST);
    assert_true(crig_has_frag(r->f, 4, &id, 3, 1));
    assert_true(crig_has_frag(r->f, 5, &id, 4, 1));
}

/* The conversion was queued while a bucket still counted as a failure domain. */
static void a_log_record_keeps_its_form_if_all_buckets_are_drained(void **state)
{
    struct heal_rig *r = *state;
    const struct ns_entry open = { .kind = NS_E_SESSION_OPEN, .count = 1, .mount = NS_MOUNT_TAIL };
    const struct vs_redundancy one_copy = { VS_RED_REPLICATE, 1, 0 };
    const struct vs_form two_copies = { .red = { VS_RED_REPLICATE, 1, 1 } };
    struct ns_answer log;
    struct vs_id id;

    assert_int_equal(crig_change(r->f, &open, &log), 0);
    r->f->session = log.session;
    r->f->next_seq = log.first;
    id = crig_write_chunk(r->f, one_copy, 1, CHUNK_BYTES, 1);
    for (unsigned i = 0; i < r->f->set.count; i++) {
        atomic_store(&r->f->set.entries[i].place, VS_PLACE_BUCKET);
        atomic_store(&r->f->set.entries[i].takes, STORE_TAKES_NOTHING);
    }
    heal_stores_look(&r->now, &r->f->set, AFTER_NS, r->time_ns);

    assert_int_equal(heal_chunk(&r->env, &id, 0, false, &two_copies, NULL, &r->result), 0);
    assert_int_equal(r->result.verdict, HEAL_WAIT);
    assert_int_equal(crig_place(r->f, &id).red.m, 0);
    assert_true(crig_is_whole(r->f, &id));
}

#define HEAL_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        HEAL_TEST(any_two_missing_fragments_are_written_again),
        HEAL_TEST(a_fragment_that_differs_from_its_digest_is_not_written),
        HEAL_TEST(chunks_of_a_few_bytes_are_healed),
        HEAL_TEST(a_lost_store_is_replaced_after_a_while),
        HEAL_TEST(wrong_bytes_are_found_and_replaced),
        HEAL_TEST(a_store_that_is_emptied_loses_its_fragment_last),
        HEAL_TEST(a_chunk_changes_its_form_and_back),
        HEAL_TEST(a_fragment_moves_to_an_emptier_store),
        HEAL_TEST(a_damaged_fragment_is_made_anew_when_it_moves),
        HEAL_TEST(whole_copies_go_to_the_nodes_that_serve_reads_best),
        HEAL_TEST(a_deleted_chunk_is_not_brought_back),
        HEAL_TEST(too_few_fragments_are_reported_and_left_alone),
        HEAL_TEST(a_log_record_keeps_its_form_if_all_buckets_are_drained),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
