/* What an audit of a store removes, and what it must never remove. */
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/gc/audit.h"
#include "meta/model/place_value.h"
#include "tests/support/collect_rig.h"
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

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

static void an_audit_keeps_what_a_register_names(void **state)
{
    struct collect_rig *f = *state;
    struct rig_file file;

    crig_put_file(f, &file, 4);
    for (unsigned node = 1; node <= CRIG_NODES; node++)
        assert_int_equal(crig_audit(f, node), 0);
    for (unsigned i = 0; i < 4; i++)
        assert_true(crig_has_chunk(f, &file.chunks[i], 1));
}

static void an_audit_removes_what_a_register_does_not_name(void **state)
{
    struct collect_rig *f = *state;
    struct vs_id id;

    crig_open_session(f, 8);
    id = crig_put_chunk(f, 2);
    crig_put_frag(f, 1, &id, 0, 1); /* an older placement */
    crig_put_frag(f, 1, &id, 1, 2); /* named, but on node 2 */
    crig_put_frag(f, 1, &id, 2, 2); /* beyond k+m */
    assert_int_equal(crig_audit(f, 1), 3);
    assert_true(crig_has_chunk(f, &id, 2));
    assert_false(crig_has_frag(f, 1, &id, 0, 1));
    assert_false(crig_has_frag(f, 1, &id, 1, 2));
    assert_false(crig_has_frag(f, 1, &id, 2, 2));
}

/* The register is from a backup: one of its two fragments has moved to node 3 since. */
static void an_audit_keeps_the_fragments_that_an_incomplete_chunk_may_need(void **state)
{
    struct collect_rig *f = *state;
    struct frag_key moved = { .fragment = 0, .generation = 2 };

    crig_open_session(f, 8);
    moved.chunk = crig_put_chunk(f, 2);
    assert_int_equal(collect_delete(f->meta, f->stores[0], &moved, 1), 0);
    crig_put_frag(f, 3, &moved.chunk, 0, 3);
    crig_put_frag(f, 3, &moved.chunk, 0, 1);
    assert_int_equal(crig_audit(f, 3), 0);
    assert_int_equal(crig_place(f, &moved.chunk).generation, 2);

    crig_put_frag(f, 1, &moved.chunk, 0, 2);
    assert_int_equal(crig_audit(f, 3), 2);
}

static void replaced_fragments_do_not_count_for_the_brake(void **state)
{
    struct collect_rig *f = *state;
    struct collect_env env = { .meta = f->meta, .stores = &f->set };
    struct collect_audit a;
    int r;

    crig_open_session(f, AUDIT_BRAKE_FRAGMENTS + 1);
    for (unsigned i = 0; i <= AUDIT_BRAKE_FRAGMENTS; i++) {
        struct vs_id id = crig_put_chunk(f, 2);

        crig_put_frag(f, 3, &id, 0, 1); /* a repair moved it to node 1 while node 3 was away */
    }
    assert_int_equal(collect_audit_begin(&a, &env, 2, false), 0);
    while ((r = collect_audit_step(&a, &env)) > 0)
        ;
    assert_int_equal(r, 0);
    assert_false(a.is_above_limit);
    assert_int_equal(a.removed, AUDIT_BRAKE_FRAGMENTS + 1);
    collect_audit_close(&a);
}

static void placement_read(struct collect_rig *f, const struct vs_id *id, struct place_value *ret)
{
    struct meta_reg reg = { .id = *id };
    struct meta_req r = { .op = META_REG_READ, .regs = &reg, .reg_count = 1 };

    assert_int_equal(meta_call(f->meta, &r), 0);
    assert_int_equal(reg.status, 0);
    assert_int_equal(place_value_decode(reg.current.data, reg.current.len, ret), 0);
    vs_buf_close(&reg.current);
}

/* Two repairs wrote fragments of the next generations, and neither changed the register. Were they
 * removed at once, a repair that is only late could still make the register name them: so the
 * register's generation is raised first, which makes its compare-and-set fail. */
static void a_fragment_of_a_lost_repair_goes_behind_a_raised_generation(void **state)
{
    struct collect_rig *f = *state;
    struct meta_reg late = { .expect_generation = 2 };
    struct meta_req req = { .op = META_REG_CHANGE, .regs = &late, .reg_count = 1 };
    struct place_value v;
    struct vs_buf value = { 0 };

    crig_open_session(f, 8);
    late.id = crig_put_chunk(f, 2);
    crig_put_frag(f, 3, &late.id, 0, 3);
    crig_put_frag(f, 3, &late.id, 1, 4);
    assert_int_equal(crig_audit(f, 3), 2);
    assert_false(crig_has_frag(f, 3, &late.id, 0, 3));
    assert_false(crig_has_frag(f, 3, &late.id, 1, 4));
    assert_true(crig_has_chunk(f, &late.id, 2));
    assert_int_equal(crig_reg_state(f, &late.id), PLACE_LIVE);

    placement_read(f, &late.id, &v);
    assert_int_equal(v.generation, 4);
    v.generation = 3; /* as the first repair would write it, which read generation 2 */
    v.frag[0] = (struct place_frag){ .node = 3, .generation = 3 };
    assert_int_equal(place_value_encode(&v, &value), 0);
    late.value = value.data;
    late.value_len = value.len;
    assert_int_equal(meta_call(f->meta, &req), 0);
    assert_int_equal(late.status, -ESTALE);
    vs_buf_close(&late.current);
    vs_buf_close(&value);
}

/* A repair moved fragment 1 from node 2 to node 3; fragment 0 is of the first placement still. */
static void an_audit_keeps_what_a_repair_left_alone(void **state)
{
    struct collect_rig *f = *state;
    struct meta_reg reg = { .expect_generation = 1 };
    struct meta_req req = { .op = META_REG_CHANGE, .regs = &reg, .reg_count = 1 };
    struct place_value v = { .state = PLACE_LIVE,
                             .generation = 2,
                             .chunk_bytes = CRIG_CHUNK_BYTES,
                             .red = { VS_RED_REPLICATE, 1, 1 },
                             .frag = { { .node = 1, .generation = 1 },
                                       { .node = 3, .generation = 2 } } };
    struct vs_buf value = { 0 };

    crig_open_session(f, 8);
    v.session = f->session;
    reg.id = crig_put_chunk(f, 1);
    crig_put_frag(f, 3, &reg.id, 1, 2);
    v.frag[0].table_crc = v.frag[1].table_crc = crig_place(f, &reg.id).frag[0].table_crc;
    assert_int_equal(place_value_encode(&v, &value), 0);
    reg.value = value.data;
    reg.value_len = value.len;
    assert_int_equal(meta_call(f->meta, &req), 0);
    assert_int_equal(reg.status, 0);
    for (unsigned node = 1; node <= 3; node++)
        assert_int_equal(crig_audit(f, node), node == 2 ? 1 : 0);
    assert_true(crig_has_frag(f, 1, &reg.id, 0, 1));
    assert_true(crig_has_frag(f, 3, &reg.id, 1, 2));
    vs_buf_close(&reg.current);
    vs_buf_close(&value);
}

static void an_audit_leaves_uploads_in_progress_alone(void **state)
{
    struct collect_rig *f = *state;
    struct vs_id id;

    crig_open_session(f, 8);
    id = crig_fresh(f, VS_ID_CHUNK);
    crig_put_frag(f, 1, &id, 0, 1);
    assert_int_equal(crig_audit(f, 1), 0);
    assert_true(crig_has_frag(f, 1, &id, 0, 1));
    assert_int_equal(crig_reg_state(f, &id), 0);
}

/* The audit of `gc --yes`: how many fragments it removed. */
static uint64_t forced_audit(struct collect_rig *f, unsigned node)
{
    const struct collect_env env = { .meta = f->meta, .stores = &f->set };
    struct collect_audit a;
    int r = 1;

    assert_int_equal(collect_audit_begin(&a, &env, node - 1, true), 0);
    while (r > 0)
        r = collect_audit_step(&a, &env);
    assert_int_equal(r, 0);
    collect_audit_close(&a);
    return a.removed;
}

/* Mutant M21: without the TOMB a late writer could place what has just been removed. */
static void a_fragment_without_a_register_goes_only_if_allowed_and_behind_a_tomb(void **state)
{
    struct collect_rig *f = *state;
    struct rig_file file;
    struct vs_id spare;

    crig_put_file(f, &file, 1); /* commits its session */
    spare = crig_fresh(f, VS_ID_CHUNK);
    crig_put_frag(f, 1, &spare, 0, 1);
    assert_int_equal(crig_audit(f, 1), 0);
    assert_int_equal(crig_reg_state(f, &spare), 0);
    assert_int_equal(forced_audit(f, 1), 1);
    assert_false(crig_has_frag(f, 1, &spare, 0, 1));
    assert_int_equal(crig_reg_state(f, &spare), PLACE_TOMB);
    assert_true(crig_has_chunk(f, &file.chunks[0], 1));
}

static void fragments_from_the_future_of_old_metadata_stay(void **state)
{
    struct collect_rig *f = *state;
    struct vs_id later = vs_id_make(f->meta->pid, f->meta->inc + 1, 5, VS_ID_CHUNK);
    struct vs_id foreign = vs_id_make((uint16_t)(f->meta->pid + 1), 1, 5, VS_ID_CHUNK);

    f->session = 999;
    crig_put_frag(f, 1, &later, 0, 1);
    crig_put_frag(f, 1, &foreign, 0, 1);
    assert_int_equal(crig_audit(f, 1), 0);
    assert_true(crig_has_frag(f, 1, &later, 0, 1));
    assert_true(crig_has_frag(f, 1, &foreign, 0, 1));
}

static void too_many_unreferenced_fragments_stop_an_audit(void **state)
{
    struct collect_rig *f = *state;
    struct vs_id id = { { 0 } };
    int quiet = open("/dev/null", O_WRONLY);

    crig_open_session(f, AUDIT_BRAKE_FRAGMENTS + 1);
    crig_abort_session(f);
    crig_drain(f); /* All its ids have TOMBs now. */
    for (unsigned i = 0; i < AUDIT_BRAKE_FRAGMENTS + 1; i++) {
        id = crig_fresh(f, VS_ID_CHUNK);
        crig_put_frag(f, 1, &id, 0, 1);
        if (i < AUDIT_BRAKE_FRAGMENTS)
            crig_put_frag(f, 2, &id, 0, 1);
    }
    vs_log_to_fd(quiet);
    assert_int_equal(crig_audit(f, 1), 0);
    assert_true(crig_has_frag(f, 1, &id, 0, 1));
    assert_int_equal(crig_audit(f, 2), AUDIT_BRAKE_FRAGMENTS); /* one less is no alarm */
    vs_log_to_fd(2);
    close(quiet);
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_audit_keeps_what_a_register_names),
        TEST(an_audit_removes_what_a_register_does_not_name),
        TEST(an_audit_keeps_the_fragments_that_an_incomplete_chunk_may_need),
        TEST(replaced_fragments_do_not_count_for_the_brake),
        TEST(a_fragment_of_a_lost_repair_goes_behind_a_raised_generation),
        TEST(an_audit_keeps_what_a_repair_left_alone),
        TEST(an_audit_leaves_uploads_in_progress_alone),
        TEST(a_fragment_without_a_register_goes_only_if_allowed_and_behind_a_tomb),
        TEST(fragments_from_the_future_of_old_metadata_stay),
        TEST(too_many_unreferenced_fragments_stop_an_audit),
    };

    return cmocka_run_group_tests_name("collect_audit", tests, NULL, NULL);
}
