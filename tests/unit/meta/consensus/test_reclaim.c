/* reclaim: how far a range may reach, and what a final register answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/consensus/fence.h"
#include "meta/consensus/reclaim.h"

static struct vs_id chunk(uint32_t inc, uint64_t seq)
{
    return vs_id_make(1, inc, seq, VS_ID_CHUNK);
}

static bool covers(const struct reclaim_range *r, uint32_t inc, uint64_t seq)
{
    const struct vs_id id = chunk(inc, seq);

    return reclaim_covers(r, &id);
}

static void a_range_ends_before_the_first_live_register(void **state)
{
    const struct vs_id ids[] = { chunk(1, 10), chunk(1, 20), chunk(1, 30) };
    const struct reclaim_horizon h = { .seq_limit = 100 };
    struct reclaim_page page = { .from = ids[0], .ids = ids, .count = 3, .dead = 1 };
    struct reclaim_range r;

    (void)state;
    assert_true(reclaim_extent(&h, &page, &r));
    assert_true(covers(&r, 1, 10) && covers(&r, 1, 19));
    assert_false(covers(&r, 1, 9) || covers(&r, 1, 20));
    page.dead = 0;
    assert_false(reclaim_extent(&h, &page, &r));
}

static void a_range_ends_with_its_page_unless_that_is_empty(void **state)
{
    const struct vs_id id = chunk(1, 10);
    const struct reclaim_horizon h = { .seq_limit = 100 };
    struct reclaim_page page = { .from = id, .ids = &id, .count = 1, .dead = 1 };
    struct reclaim_range r;

    (void)state;
    assert_true(reclaim_extent(&h, &page, &r));
    assert_false(covers(&r, 1, 11));
    page.count = page.dead = 0;
    assert_true(reclaim_extent(&h, &page, &r));
    assert_true(covers(&r, 1, 99) && covers(&r, 7, 3));
    assert_false(covers(&r, 1, 100) || covers(&r, 7, 100));
}

static void a_range_has_no_id_of_an_open_session(void **state)
{
    struct reclaim_range r, open = reclaim_range_of(1, 1, 20, 29);
    const struct reclaim_horizon h = { .seq_limit = 100, .open = &open, .open_count = 1 };

    (void)state;
    for (uint64_t seq = 19; seq <= 30; seq++) {
        const struct reclaim_page page = { .from = vs_id_make(1, 1, seq, VS_ID_SEGMENT) };

        assert_int_equal(reclaim_extent(&h, &page, &r), seq == 19 || seq == 30);
        assert_int_equal(reclaim_is_closed(&h, &page.from), seq == 19 || seq == 30);
        assert_false(covers(&r, 1, 20) || covers(&r, 1, 29));
    }
}

static void a_final_register_takes_no_other_value_and_spreads(void **state)
{
    const struct paxos_acceptor a = { .epoch = 1, .votes = true };
    const struct paxos_head head = { .epoch = 1, .pid = 1, .inc = 1 };
    struct paxos_reg final = paxos_final((const uint8_t *)"tomb", 4);
    struct paxos_reg other = { .promised = { 9, 2, 1 } };
    struct paxos_ask ask = {
        .id = chunk(1, 1), .phase = PAXOS_ACCEPT0, .ballot = { 0, 1, 1 }, .value = { .version = 1 }
    };
    struct paxos_answer answer;

    (void)state;
    assert_int_equal(paxos_answer(&a, &head, &final, &ask, &answer), PAXOS_NACK);
    assert_int_equal(answer.promised.round, 0);
    ask.ballot.round = 1;
    ask.phase = PAXOS_ACCEPT;
    assert_int_equal(paxos_answer(&a, &head, &final, &ask, &answer), PAXOS_NACK);
    ask.phase = PAXOS_PREPARE;
    assert_int_equal(paxos_answer(&a, &head, &final, &ask, &answer), PAXOS_OK);
    ask.phase = PAXOS_ACCEPT;
    ask.value = answer.accepted;
    assert_int_equal(paxos_answer(&a, &head, &final, &ask, &answer), PAXOS_OK);
    assert_int_equal(paxos_answer(&a, &head, &other, &ask, &answer), PAXOS_STORE);
    paxos_fence_forget(&other);
    assert_true(paxos_is_final(&other.accepted));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_range_ends_before_the_first_live_register),
        cmocka_unit_test(a_range_ends_with_its_page_unless_that_is_empty),
        cmocka_unit_test(a_range_has_no_id_of_an_open_session),
        cmocka_unit_test(a_final_register_takes_no_other_value_and_spreads),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
