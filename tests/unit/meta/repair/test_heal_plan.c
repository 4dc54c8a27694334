/* heal_plan: what can be done for a chunk with missing fragments. */
#include "meta/repair/heal_plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const struct vs_id chunk = { { 1, 2, 3 } };

/* 3+2 on nodes 1 .. 5, each a domain of its own, of `nodes` nodes. */
struct plan_rig {
    struct place_value v;
    enum heal_frag state[VS_EC_N_MAX];
    struct placement_map map;
    struct heal_plan plan;
};

static struct plan_rig rig(unsigned nodes, uint64_t unusable)
{
    struct plan_rig r = { .v = { .state = PLACE_LIVE,
                                 .generation = 1,
                                 .chunk_bytes = 9000,
                                 .red = { VS_RED_RS, 3, 2 } } };

    for (unsigned i = 0; i < 5; i++)
        r.v.frag[i] = (struct place_frag){ .node = i + 1, .generation = 1 };
    placement_clear(&r.map);
    for (unsigned n = 1; n <= nodes; n++)
        assert_int_equal(placement_add(&r.map, n, n, VS_PLACE_DISK, 100, (unusable >> n & 1) == 0),
                         0);
    return r;
}

static enum heal_verdict make(struct plan_rig *r, const struct vs_form *want)
{
    heal_plan_make_on(&chunk, &r->v, r->state, &r->map, want, NULL, &r->plan);
    return r->plan.verdict;
}

static void almost_full_nodes_take_a_wider_scheme_and_a_drain(void **state)
{
    const struct vs_form wider = { .red = { VS_RED_RS, 4, 2 } },
                         narrower = { .red = { VS_RED_RS, 2, 2 } };
    struct plan_rig r = rig(6, 0), drained = rig(5, 1u << 5);

    (void)state;
    r.map.weight_min = drained.map.weight_min = 1000;
    assert_int_equal(make(&r, &wider), HEAL_WHOLE); /* Its fragments do not fit. */
    r.v.chunk_bytes = drained.v.chunk_bytes = 60;
    assert_int_equal(make(&r, &wider), HEAL_WORK);
    assert_int_equal(make(&r, &narrower), HEAL_WHOLE);
    drained.state[4] = HEAL_FRAG_LEAVING;
    assert_int_equal(make(&drained, &narrower), HEAL_WORK);
}

static void a_missing_fragment_leaves_a_full_node_if_another_has_space(void **state)
{
    struct plan_rig spare = rig(6, 0), no_spare = rig(5, 0);

    (void)state;
    spare.state[2] = no_spare.state[2] = HEAL_FRAG_MISSING;
    spare.map.weight_min = no_spare.map.weight_min = 50;
    assert_int_equal(make(&spare, NULL), HEAL_WORK);
    assert_int_equal(spare.plan.frag[2].step, HEAL_PUT_BACK);
    spare.map.places[2].weight = no_spare.map.places[2].weight = 1;
    assert_int_equal(make(&spare, NULL), HEAL_WORK);
    assert_int_equal(spare.plan.frag[2].step, HEAL_MOVE);
    assert_int_equal(spare.plan.frag[2].to, 6);
    assert_int_equal(make(&no_spare, NULL), HEAL_WORK);
    assert_int_equal(no_spare.plan.frag[2].step, HEAL_PUT_BACK);
}

static enum heal_verdict make_in_hold(struct plan_rig *r, const struct vs_form *want)
{
    heal_plan_make_in_hold(&chunk, &r->v, r->state, &r->map, want, &r->plan);
    return r->plan.verdict;
}

static void a_hold_allows_another_scheme_only_for_more_redundancy(void **state)
{
    const struct vs_form narrower = { .red = { VS_RED_RS, 2, 2 } };
    struct plan_rig spare = rig(6, 1u << 5), no_spare = rig(5, 1u << 5);

    (void)state;
    assert_int_equal(make(&spare, &narrower), HEAL_WORK);
    assert_int_equal(make_in_hold(&spare, &narrower), HEAL_WHOLE);
    spare.state[4] = no_spare.state[4] = HEAL_FRAG_GONE;
    assert_int_equal(make_in_hold(&spare, &narrower), HEAL_WORK);
    assert_int_equal(spare.plan.red.k, 3);
    for (unsigned i = 0; i < 5; i++)
        assert_int_equal(spare.plan.frag[i].step, i == 4 ? HEAL_MOVE : HEAL_STAY);
    assert_int_equal(make_in_hold(&no_spare, &narrower), HEAL_WORK);
    assert_int_equal(no_spare.plan.red.k, 2);
}

static void a_whole_chunk_is_left_alone(void **state)
{
    struct plan_rig r = rig(6, 0);

    (void)state;
    assert_int_equal(make(&r, NULL), HEAL_WHOLE);
    assert_int_equal(make(&r, &(struct vs_form){ .red = r.v.red }), HEAL_WHOLE);
    assert_int_equal(r.plan.spare, 2);
}

static void a_missing_fragment_returns_to_its_store(void **state)
{
    struct plan_rig r = rig(6, 0);

    (void)state;
    r.state[1] = HEAL_FRAG_MISSING;
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[1].step, HEAL_PUT_BACK);
    assert_int_equal(r.plan.frag[1].to, 2);
    assert_int_equal(r.plan.frag[0].step, HEAL_STAY);
    assert_int_equal(r.plan.spare, 1);
}

static void a_fragment_of_a_lost_store_moves_to_a_spare_domain(void **state)
{
    struct plan_rig r = rig(6, 1u << 3);

    (void)state;
    r.state[2] = HEAL_FRAG_GONE;
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[2].step, HEAL_MOVE);
    assert_int_equal(r.plan.frag[2].to, 6);
}

static void a_missing_fragment_moves_when_its_store_is_full(void **state)
{
    struct plan_rig r = rig(6, 1u << 3);

    (void)state;
    r.state[2] = HEAL_FRAG_MISSING;
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[2].step, HEAL_MOVE);
    assert_int_equal(r.plan.frag[2].to, 6);
}

static void without_a_spare_domain_the_chunk_waits(void **state)
{
    struct plan_rig r = rig(5, 1u << 3);

    (void)state;
    r.state[2] = HEAL_FRAG_GONE;
    assert_int_equal(make(&r, NULL), HEAL_WAIT);
    assert_int_equal(r.plan.no_place, 1);
    assert_int_equal(r.plan.frag[2].step, HEAL_STAY);
    r.state[3] = HEAL_FRAG_MISSING; /* what can be done is done */
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.no_place, 1);
    assert_int_equal(r.plan.frag[3].step, HEAL_PUT_BACK);
}

static void a_store_that_is_away_for_a_moment_is_waited_for(void **state)
{
    struct plan_rig r = rig(7, 1u << 3);

    (void)state;
    r.state[2] = HEAL_FRAG_AWAY;
    assert_int_equal(make(&r, NULL), HEAL_WAIT);
    assert_int_equal(r.plan.no_place, 0);
}

static void wrong_bytes_are_written_as_a_new_generation(void **state)
{
    struct plan_rig r = rig(5, 0);

    (void)state;
    r.state[4] = HEAL_FRAG_WRONG;
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[4].step, HEAL_MOVE);
    assert_int_equal(r.plan.frag[4].to, 5); /* the only domain without a fragment */
}

static void a_store_that_is_emptied_keeps_its_fragment_until_another_has_it(void **state)
{
    struct plan_rig r = rig(6, 1u << 1);

    (void)state;
    r.state[0] = HEAL_FRAG_LEAVING;
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.spare, 2); /* it can still be read */
    assert_int_equal(r.plan.frag[0].to, 6);
    r = rig(5, 1u << 1);
    r.state[0] = HEAL_FRAG_LEAVING;
    assert_int_equal(make(&r, NULL), HEAL_WAIT);
}

static void a_lost_fragment_is_not_put_beside_one_that_cannot_leave(void **state)
{
    struct plan_rig r = rig(5, 1u << 1 | 1u << 2);

    (void)state;
    assert_int_equal(placement_add(&r.map, 6, 1, VS_PLACE_DISK, 100, true),
                     0); /* the domain of node 1 */
    r.state[0] = HEAL_FRAG_LEAVING;
    r.state[1] = HEAL_FRAG_GONE;
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[0].step, HEAL_MOVE);
    assert_int_equal(r.plan.frag[0].to, 6);
    assert_int_equal(r.plan.frag[1].step, HEAL_STAY);
    assert_int_equal(r.plan.no_place, 1);
}

static void a_lost_fragment_gets_the_last_place(void **state)
{
    struct plan_rig r = rig(6, 1u << 1 | 1u << 2);

    (void)state;
    r.state[0] = HEAL_FRAG_LEAVING;
    r.state[1] = HEAL_FRAG_GONE;
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[0].step, HEAL_STAY);
    assert_int_equal(r.plan.frag[1].to, 6);
}

static void two_fragments_in_one_domain_are_parted(void **state)
{
    struct plan_rig r = rig(4, 0);

    (void)state;
    assert_int_equal(placement_add(&r.map, 5, 4, VS_PLACE_DISK, 100, true),
                     0);                          /* the domain of node 4 */
    assert_int_equal(make(&r, NULL), HEAL_WHOLE); /* there is no other one */
    assert_int_equal(placement_add(&r.map, 6, 6, VS_PLACE_DISK, 100, true), 0);
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[3].step, HEAL_STAY);
    assert_int_equal(r.plan.frag[4].step, HEAL_MOVE);
    assert_int_equal(r.plan.frag[4].to, 6);
}

static void fewer_than_k_readable_fragments_are_a_loss(void **state)
{
    struct plan_rig r = rig(8, 0);

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        r.state[i] = HEAL_FRAG_GONE;
    assert_int_equal(make(&r, NULL), HEAL_LOST);
    for (unsigned i = 0; i < 5; i++)
        assert_int_equal(r.plan.frag[i].step, HEAL_STAY);
}

static void another_form_is_a_new_set_of_fragments(void **state)
{
    static const struct vs_form copies = { .red = { VS_RED_REPLICATE, 1, 2 } };
    struct plan_rig r = rig(5, 0);
    uint64_t nodes = 0;

    (void)state;
    r.state[0] = HEAL_FRAG_MISSING;
    assert_int_equal(make(&r, &copies), HEAL_WORK);
    assert_int_equal(r.plan.red.kind, VS_RED_REPLICATE);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(r.plan.frag[i].step, HEAL_MOVE);
        nodes |= 1u << r.plan.frag[i].to;
    }
    assert_int_equal(__builtin_popcountll(nodes), 3);
    assert_int_equal(r.plan.frag[3].step, HEAL_STAY);
}

static void a_form_for_more_domains_than_there_are_changes_nothing(void **state)
{
    static const struct vs_form wide = { .red = { VS_RED_RS, 4, 2 } };
    struct plan_rig r = rig(5, 0);

    (void)state;
    assert_int_equal(make(&r, &wide), HEAL_WHOLE);
    assert_int_equal(r.plan.red.k, 3);
}

/* Add buckets behind the nodes of the map. */
static void add_buckets(struct plan_rig *r, unsigned count)
{
    for (unsigned n = r->map.count + 1; count > 0; n++, count--)
        assert_int_equal(placement_add(&r->map, n, n, VS_PLACE_BUCKET, UINT64_C(1) << 50, true), 0);
}

static void a_cold_chunk_moves_into_the_bucket_and_a_hot_one_back(void **state)
{
    static const struct vs_form away = { { VS_RED_REPLICATE, 1, 0 }, VS_PLACE_BUCKET },
                                here = { { VS_RED_RS, 3, 2 }, VS_PLACE_DISK };
    struct plan_rig r = rig(5, 0);
    struct place_value moved;

    (void)state;
    add_buckets(&r, 1);
    assert_int_equal(make(&r, &here), HEAL_WHOLE);
    assert_int_equal(make(&r, &away), HEAL_WORK);
    assert_int_equal(r.plan.red.k + r.plan.red.m, 1);
    assert_int_equal(r.plan.frag[0].to, 6);
    assert_true(heal_plan_value(&r.plan, &r.v, &moved));
    r.v = moved;
    assert_int_equal(heal_plan_form(&r.v, &r.map).place, VS_PLACE_BUCKET);
    assert_int_equal(make(&r, &away), HEAL_WHOLE);
    assert_int_equal(make(&r, &here), HEAL_WORK);
    for (unsigned i = 0; i < 5; i++)
        assert_in_range(r.plan.frag[i].to, 1, 5);
}

static void a_chunk_in_the_right_form_moves_fragment_by_fragment(void **state)
{
    static const struct vs_form away = { { VS_RED_RS, 3, 2 }, VS_PLACE_BUCKET };
    struct plan_rig r = rig(5, 0);

    (void)state;
    add_buckets(&r, 4);
    assert_int_equal(make(&r, &away), HEAL_WORK);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(r.plan.frag[i].step, HEAL_MOVE);
        assert_in_range(r.plan.frag[i].to, 6, 9);
    }
    assert_int_equal(r.plan.frag[4].step, HEAL_STAY); /* There are only four buckets. */
}

static void without_room_where_it_belongs_a_chunk_stays_where_it_is(void **state)
{
    static const struct vs_form away = { { VS_RED_REPLICATE, 1, 0 }, VS_PLACE_BUCKET };
    struct plan_rig r = rig(5, 0);

    (void)state;
    assert_int_equal(placement_add(&r.map, 6, 6, VS_PLACE_BUCKET, 0, true), 0);
    assert_int_equal(make(&r, &away), HEAL_WHOLE);
    assert_true(r.plan.is_elsewhere);
    assert_int_equal(make(&r, NULL), HEAL_WHOLE);
    assert_false(r.plan.is_elsewhere);
}

static void a_lost_fragment_gets_any_place_rather_than_none(void **state)
{
    static const struct vs_form here = { { VS_RED_RS, 3, 2 }, VS_PLACE_DISK };
    struct plan_rig r = rig(5, 1u << 3);

    (void)state;
    add_buckets(&r, 1);
    r.state[2] = HEAL_FRAG_GONE;
    assert_int_equal(make(&r, &here), HEAL_WORK);
    assert_int_equal(r.plan.frag[2].to, 6);
    assert_int_equal(placement_add(&r.map, 7, 7, VS_PLACE_DISK, 1, true), 0);
    assert_int_equal(make(&r, &here), HEAL_WORK);
    assert_int_equal(r.plan.frag[2].to, 7);
}

/* Node n is on the machine that digit n of `machines` names. */
static struct plan_rig rig_on(const char *machines, uint64_t unusable)
{
    struct plan_rig r = rig(0, 0);

    for (unsigned n = 1; n <= strlen(machines); n++)
        assert_int_equal(placement_add_on(&r.map, (uint64_t)(machines[n - 1] - '0'), n, n,
                                          VS_PLACE_DISK, 100, (unusable >> n & 1) == 0),
                         0);
    return r;
}

static unsigned moves(const struct plan_rig *r)
{
    unsigned count = 0;

    for (unsigned i = 0; i < 5; i++)
        count += r->plan.frag[i].step == HEAL_MOVE;
    return count;
}

static void only_the_surplus_leaves_a_crowded_machine(void **state)
{
    struct plan_rig r = rig_on("111112233", 0);
    struct place_value after;

    (void)state;
    assert_true(heal_plan_can_part(&r.v, &r.map));
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(moves(&r), 3);
    assert_true(heal_plan_value(&r.plan, &r.v, &after));
    assert_false(heal_plan_is_crowded(&after, &r.map));
}

static void nothing_moves_where_the_machines_are_too_few_or_full(void **state)
{
    struct plan_rig two = rig_on("11111222", 0), full = rig_on("111112233", 0);

    (void)state;
    assert_false(heal_plan_can_part(&two.v, &two.map));
    assert_int_equal(make(&two, NULL), HEAL_WHOLE);
    full.map.weight_min = 101;
    assert_false(heal_plan_can_part(&full.v, &full.map));
    assert_int_equal(make(&full, NULL), HEAL_WHOLE);
}

static void a_lost_or_drained_fragment_avoids_a_crowded_machine_if_it_can(void **state)
{
    static const enum heal_frag states[] = { HEAL_FRAG_GONE, HEAL_FRAG_LEAVING };

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct plan_rig r = rig_on("112231112223", 1u << 5), none = rig_on("112231", 1u << 5);

        r.state[4] = none.state[4] = states[i];
        assert_int_equal(make(&r, NULL), HEAL_WORK);
        assert_int_equal(r.plan.frag[4].to, 12);
        assert_int_equal(moves(&r), 1);
        assert_int_equal(make(&none, NULL), HEAL_WORK);
        assert_int_equal(none.plan.frag[4].to, 6);
    }
}

static void neither_rebalancing_nor_recoding_crowds_a_machine(void **state)
{
    struct plan_rig r = rig_on("112231", 0);

    (void)state;
    assert_int_equal(make(&r, NULL), HEAL_WHOLE);
    heal_plan_make_on(&chunk, &r.v, r.state, &r.map, NULL,
                      &(struct file_set){ r.v.red, { 1, 2, 3, 4, 6 } }, &r.plan);
    assert_int_equal(r.plan.verdict, HEAL_WHOLE);
    heal_plan_make_on(&chunk, &r.v, r.state, &r.map, NULL,
                      &(struct file_set){ r.v.red, { 6, 2, 3, 4, 5 } }, &r.plan);
    assert_int_equal(r.plan.verdict, HEAL_WORK);

    r = rig_on("112231", 1u << 5);
    r.v.red.k = 2;
    assert_int_equal(make(&r, &(struct vs_form){ .red = { VS_RED_RS, 3, 2 } }), HEAL_WHOLE);
}

static void a_domain_has_one_fragment_even_if_its_machine_could_take_two(void **state)
{
    struct plan_rig r = rig_on("11123", 0);

    (void)state;
    assert_int_equal(placement_add_on(&r.map, 2, 6, 4, VS_PLACE_DISK, 100, true), 0);
    assert_int_equal(make(&r, NULL), HEAL_WHOLE);
    assert_int_equal(placement_add_on(&r.map, 2, 7, 7, VS_PLACE_DISK, 1, true), 0);
    assert_int_equal(make(&r, NULL), HEAL_WORK);
    assert_int_equal(r.plan.frag[2].to, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_whole_chunk_is_left_alone),
        cmocka_unit_test(a_hold_allows_another_scheme_only_for_more_redundancy),
        cmocka_unit_test(almost_full_nodes_take_a_wider_scheme_and_a_drain),
        cmocka_unit_test(a_missing_fragment_leaves_a_full_node_if_another_has_space),
        cmocka_unit_test(a_missing_fragment_returns_to_its_store),
        cmocka_unit_test(a_fragment_of_a_lost_store_moves_to_a_spare_domain),
        cmocka_unit_test(a_missing_fragment_moves_when_its_store_is_full),
        cmocka_unit_test(without_a_spare_domain_the_chunk_waits),
        cmocka_unit_test(a_store_that_is_away_for_a_moment_is_waited_for),
        cmocka_unit_test(wrong_bytes_are_written_as_a_new_generation),
        cmocka_unit_test(a_store_that_is_emptied_keeps_its_fragment_until_another_has_it),
        cmocka_unit_test(a_lost_fragment_is_not_put_beside_one_that_cannot_leave),
        cmocka_unit_test(a_lost_fragment_gets_the_last_place),
        cmocka_unit_test(two_fragments_in_one_domain_are_parted),
        cmocka_unit_test(fewer_than_k_readable_fragments_are_a_loss),
        cmocka_unit_test(another_form_is_a_new_set_of_fragments),
        cmocka_unit_test(a_form_for_more_domains_than_there_are_changes_nothing),
        cmocka_unit_test(a_cold_chunk_moves_into_the_bucket_and_a_hot_one_back),
        cmocka_unit_test(a_chunk_in_the_right_form_moves_fragment_by_fragment),
        cmocka_unit_test(without_room_where_it_belongs_a_chunk_stays_where_it_is),
        cmocka_unit_test(a_lost_fragment_gets_any_place_rather_than_none),
        cmocka_unit_test(only_the_surplus_leaves_a_crowded_machine),
        cmocka_unit_test(nothing_moves_where_the_machines_are_too_few_or_full),
        cmocka_unit_test(a_lost_or_drained_fragment_avoids_a_crowded_machine_if_it_can),
        cmocka_unit_test(neither_rebalancing_nor_recoding_crowds_a_machine),
        cmocka_unit_test(a_domain_has_one_fragment_even_if_its_machine_could_take_two),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
