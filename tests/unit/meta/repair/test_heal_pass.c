/* heal_pass: the repair of a large library takes linear time, and continues after a restart. */
#include "meta/inventory/step.h"
#include "meta/repair/heal_state.h"
#include "tests/support/heal_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_twist.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define FILE_CHUNKS 200

static void put_files(struct heal_rig *r, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char name[16];

        snprintf(name, sizeof(name), "video%u", i);
        (void)hrig_put(r, NS_INO_ROOT, name, FILE_CHUNKS, 1, 1);
    }
}

static uint64_t reads_of_a_repair(unsigned files)
{
    struct heal_rig *r = hrig_new(6);
    uint64_t reads;

    put_files(r, files);
    store_mem_set_down(r->f->stores[2], true);
    hrig_count(r);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed == files * FILE_CHUNKS && hrig_is_idle(r));
    reads = r->registers_read;
    hrig_free(r);
    return reads;
}

static void the_reads_of_a_repair_grow_in_proportion_to_the_library(void **state)
{
    const uint64_t few = reads_of_a_repair(2), many = reads_of_a_repair(8);

    (void)state;
    print_message("registers read: %llu for 400 chunks, %llu for 1600\n", (unsigned long long)few,
                  (unsigned long long)many);
    /* Two for the survey, two for the sweep, one to repair, one each for files and the audit. */
    assert_in_range(few, 400, 400 * 15 / 2);
    assert_in_range(many, 1600, 1600 * 15 / 2);
}

static struct vs_id first_endangered;
static _Atomic unsigned endangered_done, overtaken;

static void order_note(void *arg, struct meta_req *q)
{
    (void)arg;
    if (q->op != META_REG_CHANGE)
        return;
    if (vs_id_cmp(&q->regs[0].id, &first_endangered) >= 0)
        endangered_done++;
    else
        overtaken += endangered_done < 40;
}

static void the_most_endangered_chunks_go_first_although_the_queue_is_short(void **state)
{
    struct heal_rig *r = hrig_new(9);
    const struct hrig_file one_lost = hrig_put(r, NS_INO_ROOT, "a", 60, 2, 1),
                           two_lost = hrig_put(r, NS_INO_ROOT, "b", 40, 1, 1);

    (void)state;
    first_endangered = two_lost.chunks[0];
    store_mem_set_down(r->f->stores[0], true);
    store_mem_set_down(r->f->stores[1], true);
    r->answered = order_note;
    hrig_count(r);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed == 100 && hrig_is_idle(r));
    assert_int_equal(overtaken, 0);
    assert_true(hrig_is_on_one_set(r, &one_lost) && hrig_is_on_one_set(r, &two_lost));
    assert_int_equal(r->report.gathered, 0);
    hrig_free(r);
}

static _Atomic uint64_t changes, reads_until_done;
static _Atomic bool is_held;

/* Make the repair slow after 1,500 chunks, so that it does not finish before it is stopped. */
static void progress_note(void *arg, struct meta_req *q)
{
    struct heal_rig *r = arg;

    if (q->op != META_REG_CHANGE)
        return;
    reads_until_done = r->registers_read;
    if (++changes > 1500 && is_held)
        nanosleep(&(struct timespec){ .tv_nsec = 100 * VS_NS_PER_MS }, NULL);
}

static uint64_t stored_left(struct heal_rig *r)
{
    struct heal_state s;

    assert_int_equal(heal_state_read(r->f->meta, &s), 0);
    return s.levels != 0 ? s.left : UINT64_MAX;
}

static void a_restart_continues_where_the_repair_was(void **state)
{
    struct heal_rig *r = hrig_new(6);
    uint64_t left;

    (void)state;
    put_files(r, 12);
    store_mem_set_down(r->f->stores[2], true);
    r->answered = progress_note;
    is_held = true;
    hrig_count(r);
    hrig_start(r);
    HRIG_AWAIT(r, stored_left(r) < 900);
    hrig_stop(r);
    is_held = false;
    left = stored_left(r);
    hrig_start(r);
    HRIG_AWAIT(r, hrig_is_idle(r));
    assert_int_equal(changes, 12 * FILE_CHUNKS);
    assert_in_range(reads_until_done, 1, 3 * left + 64); /* Two by the sweep, one to repair. */
    hrig_free(r);
}

static void chunks_that_no_node_can_take_are_counted_without_reading_a_disk(void **state)
{
    struct heal_rig *r = hrig_new(5);
    struct chunk_store *watched = store_twist_entry(&r->f->set, 0);

    (void)state;
    put_files(r, 1);
    store_mem_set_down(r->f->stores[2], true);
    hrig_count(r);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.waiting == FILE_CHUNKS && hrig_is_idle(r));
    assert_int_equal(store_twist_gets(watched), 0);
    assert_in_range(r->requests[META_REG_READ], 1, 20); /* The repair reads one at a time. */
    hrig_free(r);
}

/* Wait until the repair has looked at the stores several times. */
static void await_looks(struct heal_rig *r)
{
    const uint64_t looks = r->requests[META_STATS];

    HRIG_AWAIT(r, r->requests[META_STATS] > looks + 2);
}

static void neither_a_start_nor_a_short_outage_walks_a_healthy_library(void **state)
{
    struct heal_rig *r = hrig_new(6);

    (void)state;
    put_files(r, 1);
    r->config.repair_after_ns = INT64_MAX;
    hrig_count(r);
    hrig_start(r);
    hrig_await_audited(r);
    hrig_start(r);
    await_looks(r);
    HRIG_AWAIT(r, hrig_is_idle(r));
    for (unsigned i = 0; i < 3; i++) {
        store_mem_set_down(r->f->stores[2], true);
        await_looks(r);
        store_mem_set_down(r->f->stores[2], false);
        await_looks(r);
        HRIG_AWAIT(r, hrig_is_idle(r));
    }
    assert_int_equal(r->registers_read, 0);
    hrig_free(r);
}

static void a_start_finds_what_was_lost_or_stored_weakly_while_nothing_ran(void **state)
{
    struct heal_rig *r = hrig_new(5);
    const struct hrig_file file = hrig_put(r, NS_INO_ROOT, "a", 10, 1, 1);
    struct vs_id weak;

    (void)state;
    hrig_start(r);
    hrig_await_audited(r);
    hrig_stop(r);
    assert_int_equal(
        collect_delete(r->f->meta, r->f->stores[1], &(struct frag_key){ file.chunks[4], 1, 1 }, 1),
        0);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed == 1);
    hrig_await_audited(r);
    hrig_stop(r);
    crig_open_session(r->f, 1);
    weak = crig_write_chunk(r->f, (struct vs_redundancy){ VS_RED_REPLICATE, 1, 1 }, 1, 100, 1);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed == 1);
    assert_int_equal(crig_place(r->f, &weak).red.m, 2);
    hrig_free(r);
}

/* No node changes its state, and nothing reports the loss. */
static void what_the_count_finds_degraded_is_repaired(void **state)
{
    struct heal_rig *r = hrig_new(5);
    const struct hrig_file file = hrig_put(r, NS_INO_ROOT, "a", 10, 1, 1);

    (void)state;
    hrig_start(r);
    hrig_await_audited(r);
    for (uint8_t i = 1; i <= 2; i++) {
        assert_int_equal(collect_delete(r->f->meta, r->f->stores[i],
                                        &(struct frag_key){ file.chunks[i], i, 1 }, 1),
                         0);
        HRIG_AWAIT(r, r->report.healed == i && hrig_is_idle(r));
        assert_true(crig_is_whole(r->f, &file.chunks[i]));
    }
    hrig_free(r);
}

static void limit_free_space(void *arg, struct store_health *h)
{
    h->free_bytes = *(const uint64_t *)arg;
}

/* Let the third node be down, and return the report of a repair that is still waiting for it. */
static struct repair_report forecast(struct heal_rig *r)
{
    r->config.repair_after_ns = 3600 * VS_NS_PER_S;
    store_mem_set_down(r->f->stores[2], true);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.planned + r->report.blocked > 0);
    return r->report;
}

static void the_forecast_is_what_the_repair_then_does(void **state)
{
    struct heal_rig *r = hrig_new(7);
    struct repair_report before;

    (void)state;
    (void)hrig_put(r, NS_INO_ROOT, "a", 10, 1, 1);
    crig_open_session(r->f, 3);
    for (unsigned i = 0; i < 3; i++)
        (void)crig_write_chunk(r->f, (struct vs_redundancy){ VS_RED_RS, 5, 2 }, i, 500, 1);
    before = forecast(r);
    assert_int_equal(before.planned, 10);
    assert_int_equal(before.blocked, 3);
    assert_in_range(before.start_s, 3600 - HANG_NS / VS_NS_PER_S, 3600);
    r->config.repair_after_ns = 1;
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed >= 10 && hrig_is_idle(r));
    assert_int_equal(r->report.blocked, 3);
    assert_int_equal(r->report.planned, 0);
    hrig_free(r);
}

static void no_repair_is_promised_beyond_the_free_space(void **state)
{
    struct heal_rig *r = hrig_new(7);
    uint64_t free_bytes = 7 * vs_ec_fragment_bytes(HRIG_CHUNK_BYTES, 3) / 2;

    (void)state;
    (void)hrig_put(r, NS_INO_ROOT, "a", 10, 1, 1);
    for (unsigned i = 5; i < 7; i++)
        store_twist_set(store_twist_entry(&r->f->set, i),
                        &(struct store_twist){ .arg = &free_bytes, .healthy = limit_free_space });
    assert_int_equal(forecast(r).planned, 6);
    assert_int_equal(r->report.blocked, 4);
    hrig_free(r);
}

static int64_t tomorrow_ns(const struct vs_clock *c)
{
    return hrig_clock.real_ns(c) + 86400 * VS_NS_PER_S;
}

static void the_audit_continues_after_a_restart(void **state)
{
    const struct vs_clock tomorrow = { hrig_clock.now_ns, tomorrow_ns };
    struct heal_rig *r = hrig_new(5);
    const struct hrig_file early = hrig_put(r, NS_INO_ROOT, "a", 50, 1, 1),
                           late = hrig_put(r, NS_INO_ROOT, "b", 10, 1, 1);
    struct heal_state s;

    (void)state;
    hrig_count(r);
    hrig_start(r);
    hrig_await_audited(r);
    hrig_stop(r);
    assert_int_equal(heal_state_read(r->f->meta, &s), 0);
    s.auditing = 1;
    s.audit_after = early.chunks[49];
    assert_int_equal(heal_state_write(r->f->meta, &vs_clock_system, &s), 0);
    hrig_start(r);
    hrig_await_audited(r);
    assert_in_range(r->registers_read, late.count, 49);

    hrig_stop(r);
    r->config.clock = &tomorrow;
    hrig_start(r);
    HRIG_AWAIT(r, r->registers_read >= 2 * 60 && hrig_is_idle(r));
    hrig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_reads_of_a_repair_grow_in_proportion_to_the_library),
        cmocka_unit_test(the_most_endangered_chunks_go_first_although_the_queue_is_short),
        cmocka_unit_test(a_restart_continues_where_the_repair_was),
        cmocka_unit_test(chunks_that_no_node_can_take_are_counted_without_reading_a_disk),
        cmocka_unit_test(neither_a_start_nor_a_short_outage_walks_a_healthy_library),
        cmocka_unit_test(a_start_finds_what_was_lost_or_stored_weakly_while_nothing_ran),
        cmocka_unit_test(what_the_count_finds_degraded_is_repaired),
        cmocka_unit_test(the_forecast_is_what_the_repair_then_does),
        cmocka_unit_test(no_repair_is_promised_beyond_the_free_space),
        cmocka_unit_test(the_audit_continues_after_a_restart),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
