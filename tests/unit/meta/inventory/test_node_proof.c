/* What follows from a node's totals, and that a disk keeps them through damage and crashes. */
#include "meta/inventory/node_proof.h"
#include "tests/support/sb_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct node_finding check(struct node_proof *p, uint64_t held, uint64_t named)
{
    const struct chunk_node_sum sum = { { named, 1 }, 0 };

    return node_proof_check(p, &(struct store_held){ .run = 1, .sum = { held, 2 } }, &sum, &sum);
}

static void surveyed(struct node_proof *p, uint64_t missing)
{
    node_proof_surveyed(p, &(struct store_held){ .run = 1 }, missing);
}

static void deletes_and_uploads_around_the_report_are_no_deficit(void **state)
{
    const struct chunk_node_sum before = { { 100, 1 }, 0 }, after = { { 100, 3 }, 10 };
    const struct store_held held = { .run = 1, .sum = { 90, 2 } };
    struct node_proof p = { 0 };

    (void)state;
    assert_int_equal(node_proof_check(&p, &held, &before, &after).missing, 0);
}

static void a_deficit_is_surveyed_once_and_again_when_it_is_repaired(void **state)
{
    struct node_proof p = { 0 };

    (void)state;
    assert_true(check(&p, 50, 100).needs_survey);
    surveyed(&p, 55);
    assert_false(check(&p, 70, 100).needs_survey);
    assert_int_equal(check(&p, 70, 100).missing, 30);
    assert_true(check(&p, 100, 100).is_unknown);
    surveyed(&p, 5);
    assert_int_equal(check(&p, 100, 100).missing, 5);
}

static void an_survey_overrules_wrong_sums_but_not_a_later_loss(void **state)
{
    struct node_proof p = { 0 };

    (void)state;
    assert_int_equal(check(&p, 90, 100).missing, 10);
    surveyed(&p, 0);
    assert_int_equal(check(&p, 90, 100).missing, 0);
    assert_int_equal(check(&p, 90, 90).missing, 0);
    assert_int_equal(check(&p, 87, 90).missing, 3);
}

static struct store_held held_by(struct sb_rig *rig)
{
    struct store_health h;

    chunk_store_health(rig->ss.s, &h);
    return h.held;
}

static void a_disk_reports_what_it_holds_and_a_new_run_after_a_crash(void **state)
{
    struct sb_rig *rig = *state;
    const struct frag_key first = sync_key(1);
    struct store_held before, after;
    struct frag_sum want = { 0 };

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 1, 100000), 0);
    assert_int_equal(sb_rig_put(rig, 2, 100), 0);
    assert_int_equal(sb_rig_del(rig, 2), 0);
    frag_sum_change(&want, &first, 1);
    sb_rig_flip(rig, "sb-0000000000000001.dat", 50000, 0);
    (void)sync_verify(&rig->ss, &first);
    assert_int_equal(held_by(rig).damaged, 1);
    sb_rig_close(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(held_by(rig).damaged, 1);
    assert_int_equal(sb_rig_put(rig, 1, 100000), 0);
    before = held_by(rig);
    sb_rig_crash(rig);
    assert_int_equal(sb_rig_open(rig), 0);
    after = held_by(rig);
    assert_true(want.count == 1 && frag_sum_same(&before.sum, &want) && before.damaged == 0);
    assert_true(frag_sum_same(&after.sum, &want) && after.damaged == 0);
    assert_int_not_equal(after.run, before.run);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deletes_and_uploads_around_the_report_are_no_deficit),
        cmocka_unit_test(a_deficit_is_surveyed_once_and_again_when_it_is_repaired),
        cmocka_unit_test(an_survey_overrules_wrong_sums_but_not_a_later_loss),
        cmocka_unit_test_setup_teardown(a_disk_reports_what_it_holds_and_a_new_run_after_a_crash,
                                        sb_rig_setup_sim, sb_rig_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
