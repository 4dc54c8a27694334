/* The repair during a deletion hold: it only adds, and the rest resumes after the release. */
#include "meta/inventory/step.h"
#include "tests/support/heal_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/store_twist.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define CHUNKS 40

static void begin_hold(struct heal_rig *r)
{
    assert_int_equal(collect_brake(&(struct collect_env){ .meta = r->f->meta }, "restored"), 0);
}

static uint64_t fragments_on(struct heal_rig *r, unsigned entry)
{
    struct store_health h;

    store_set_health(&r->f->set, entry, &h);
    return h.fragments;
}

/* Count the fragments that hrig_put() has written to nodes 1 to 5, and that still exist. */
static unsigned originals_of(struct heal_rig *r, const struct hrig_file *file)
{
    unsigned count = 0;

    for (unsigned c = 0; c < file->count; c++)
        for (uint8_t i = 0; i < 5; i++)
            count += crig_has_frag(r->f, i + 1, &file->chunks[c], i, 1);
    return count;
}

static void every_deletion_is_refused(void **state)
{
    struct heal_rig *r = hrig_new(5);
    const struct hrig_file file = hrig_put(r, NS_INO_ROOT, "a", 1, 1, 1);
    const struct collect_env env = { .meta = r->f->meta, .stores = &r->f->set };
    const struct frag_key key = { file.chunks[0], 0, 1 };
    bool is_gone = false;

    (void)state;
    begin_hold(r);
    assert_int_equal(collect_delete(env.meta, r->f->stores[0], &key, 1), -EBUSY);
    assert_int_equal(collect_delete_with_tickets(&env, r->f->stores[0], &key, 1), -EBUSY);
    assert_int_equal(collect_remove(&env, file.chunks, 1, &is_gone), -EBUSY);
    assert_false(is_gone);
    assert_int_equal(crig_reg_state(r->f, &file.chunks[0]), PLACE_LIVE);
    assert_int_equal(originals_of(r, &file), 5);
    hrig_free(r);
}

static void a_conversion_waits_for_the_release_even_across_a_restart(void **state)
{
    struct heal_rig *r = hrig_new(5);
    const struct hrig_file file = hrig_put(r, NS_INO_ROOT, "a", CHUNKS, 1, 1);

    (void)state;
    begin_hold(r);
    hrig_set_form(r, file.ino, "replicate:3");
    hrig_start(r);
    HRIG_AWAIT(r,
               r->report.recode_due == CHUNKS && !r->report.is_looking && !r->report.is_auditing);
    assert_true(r->report.has_deletion_hold && !r->report.is_recode_postponed);
    assert_true(hrig_is_stored_as(r, &file, "rs:3+2"));
    hrig_stop(r);
    assert_int_equal(collect_allow_removals(r->f->collect), 0);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.recoded == CHUNKS && hrig_is_idle(r));
    assert_true(hrig_is_stored_as(r, &file, "replicate:3"));
    hrig_free(r);
}

static void a_drain_copies_and_the_release_empties_the_node(void **state)
{
    struct heal_rig *r = hrig_new(6);
    const struct hrig_file file = hrig_put(r, NS_INO_ROOT, "a", CHUNKS, 1, 1);

    (void)state;
    begin_hold(r);
    r->f->set.entries[0].takes = STORE_TAKES_NOTHING;
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed == CHUNKS && hrig_is_idle(r));
    assert_int_equal(r->report.failed, 0);
    assert_int_equal(originals_of(r, &file), 5 * CHUNKS);
    assert_true(fragments_on(r, 5) >= CHUNKS);
    assert_int_equal(collect_allow_removals(r->f->collect), 0);
    HRIG_AWAIT(r, fragments_on(r, 0) == 0 && !r->report.has_deletion_hold);
    assert_true(hrig_is_on_one_set(r, &file));
    hrig_free(r);
}

static void a_lost_node_is_repaired(void **state)
{
    struct heal_rig *r = hrig_new(6);

    (void)state;
    (void)hrig_put(r, NS_INO_ROOT, "a", CHUNKS, 1, 1);
    begin_hold(r);
    store_mem_set_down(r->f->stores[2], true);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed == CHUNKS);
    assert_true(fragments_on(r, 5) >= CHUNKS);
    hrig_free(r);
}

static void rebalancing_waits_for_the_release(void **state)
{
    struct heal_rig *r = hrig_new(5);

    (void)state;
    for (char name[] = "a"; name[0] <= 'z'; name[0]++)
        (void)hrig_put(r, NS_INO_ROOT, name, 4, 1, 1);
    begin_hold(r);
    crig_add_node(r->f);
    r->config.balance_bytes = 1;
    hrig_start(r);
    HRIG_AWAIT(r, r->report.move_due > 0 && !r->report.is_looking && !r->report.is_auditing);
    assert_int_equal(r->report.moved, 0);
    assert_int_equal(collect_allow_removals(r->f->collect), 0);
    HRIG_AWAIT(r, r->report.moved > 0 && hrig_is_idle(r));
    hrig_free(r);
}

static void report_failure(void *arg, struct store_health *h)
{
    (void)arg;
    h->condition.has_failed = true;
    h->condition.warning[0] = '!';
}

static int drain_node(void *arg, const struct node_change *c, char why[VS_WHY_BYTES])
{
    struct heal_rig *r = arg;

    why[0] = '\0';
    r->f->set.entries[strtoul(c->name + 1, NULL, 10) - 1].takes = STORE_TAKES_NOTHING;
    return 0;
}

static void one_failing_disk_after_another_is_copied(void **state)
{
    struct heal_rig *r = hrig_new(7);
    const struct hrig_file file = hrig_put(r, NS_INO_ROOT, "a", CHUNKS, 1, 1);

    (void)state;
    begin_hold(r);
    for (unsigned i = 0; i < 2; i++)
        store_twist_set(store_twist_entry(&r->f->set, i),
                        &(struct store_twist){ .healthy = report_failure });
    r->config.change_node = drain_node;
    r->config.arg = r;
    hrig_start(r);
    HRIG_AWAIT(r, r->report.healed == 2 * CHUNKS);
    assert_true(fragments_on(r, 5) >= CHUNKS && fragments_on(r, 6) >= CHUNKS);
    assert_int_equal(originals_of(r, &file), 5 * CHUNKS);
    hrig_free(r);
}

static _Atomic bool has_begun;

/* The hold begins after a chunk was planned and written, and before its originals are deleted. */
static void begin_hold_at_first_change(void *arg, struct meta_req *q)
{
    if (q->op == META_REG_CHANGE && !atomic_exchange(&has_begun, true))
        begin_hold(arg);
}

static void a_hold_that_begins_during_a_pass_keeps_the_originals(void **state)
{
    struct heal_rig *r = hrig_new(5);
    const struct hrig_file file = hrig_put(r, NS_INO_ROOT, "a", 1, 1, 1);

    (void)state;
    hrig_set_form(r, file.ino, "replicate:3");
    r->answered = begin_hold_at_first_change;
    hrig_count(r);
    hrig_start(r);
    HRIG_AWAIT(r, r->report.recoded == 1 && r->report.has_deletion_hold);
    assert_int_equal(originals_of(r, &file), 5);
    hrig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_deletion_is_refused),
        cmocka_unit_test(a_conversion_waits_for_the_release_even_across_a_restart),
        cmocka_unit_test(a_drain_copies_and_the_release_empties_the_node),
        cmocka_unit_test(a_lost_node_is_repaired),
        cmocka_unit_test(rebalancing_waits_for_the_release),
        cmocka_unit_test(one_failing_disk_after_another_is_copied),
        cmocka_unit_test(a_hold_that_begins_during_a_pass_keeps_the_originals),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
