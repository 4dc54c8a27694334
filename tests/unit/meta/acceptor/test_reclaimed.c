/* reclaimed: an acceptor has either a record or a range for a register, and never forgets both. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/acceptor/reclaimed.h"
#include "meta/model/place_value.h"
#include <stdlib.h>

#define OWNERS 3
#define SEQS   12

struct fixture {
    struct kv *kv;
    struct acceptor_store *store;
};

static int setup(void **state)
{
    const struct vs_id cluster = { { 7 } };
    struct fixture *f = calloc(1, sizeof(*f));

    assert_int_equal(kv_mem_new(&f->kv), 0);
    assert_int_equal(acceptor_store_create(f->kv, &cluster, 1, "first", 5), 0);
    assert_int_equal(acceptor_store_open(&f->store, f->kv, NULL), 0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    acceptor_store_close(f->store);
    kv_close(f->kv);
    free(f);
    return 0;
}

static void reopen(struct fixture *f)
{
    acceptor_commit(f->store);
    acceptor_store_close(f->store);
    assert_int_equal(acceptor_store_open(&f->store, f->kv, NULL), 0);
}

static void store(struct fixture *f, const struct vs_id *id, uint8_t state)
{
    const struct paxos_reg reg = { { 1, 1, 1 },
                                   { 1, 1, 1 },
                                   { .version = 1, .value = &state, .value_len = 1 } };

    assert_int_equal(acceptor_reg_store(f->store, id, &reg), 0);
}

static bool is_final(struct fixture *f, const struct vs_id *id)
{
    struct vs_buf storage = { 0 };
    struct place_value v;
    struct paxos_reg reg;

    assert_int_equal(acceptor_reg_load(f->store, id, &reg, &storage), 0);
    vs_buf_close(&storage);
    if (!paxos_is_final(&reg.accepted))
        return false;
    assert_int_equal(place_value_decode(reg.accepted.value, reg.accepted.value_len, &v), 0);
    assert_int_equal(v.state, PLACE_TOMB);
    return true;
}

static struct vs_id id_at(unsigned n)
{
    return vs_id_make(1, 1 + n / SEQS, n % SEQS, VS_ID_CHUNK);
}

static void the_final_ids_are_exactly_those_of_all_ranges_that_were_added(void **state)
{
    unsigned seed = 1;

    for (unsigned round = 0; round < 25; round++) {
        struct fixture *f = *state;
        bool covered[OWNERS * SEQS] = { false };
        struct vs_id listed[OWNERS * SEQS];
        int left = OWNERS * SEQS;

        for (unsigned n = 0; n < OWNERS * SEQS; n++)
            store(f, (struct vs_id[]){ id_at(n) }, PLACE_TOMB);
        for (unsigned step = 0; step < 12; step++) {
            unsigned first = (unsigned)rand_r(&seed) % (OWNERS * SEQS);
            struct reclaim_range r = { id_at(first), id_at(first + (unsigned)rand_r(&seed) % 16),
                                       (uint64_t)rand_r(&seed) % (SEQS + 1) };

            assert_int_equal(acceptor_reclaim(f->store, &r), 0);
            assert_false(acceptor_batch_empty(f->store)); /* Answers must wait for a sync. */
            for (unsigned n = 0; n < OWNERS * SEQS; n++) {
                const struct vs_id id = id_at(n);

                left -= !covered[n] && reclaim_covers(&r, &id);
                covered[n] |= reclaim_covers(&r, &id);
                assert_int_equal(is_final(f, &id), covered[n]);
            }
            assert_int_equal(
                acceptor_reg_list(f->store, &(struct vs_id){ { 0 } }, listed, OWNERS * SEQS), left);
        }
        teardown(state);
        setup(state);
    }
}

static void a_long_range_is_reclaimed_in_steps_and_ends_as_one(void **state)
{
    const struct reclaim_range all = reclaim_range_of(1, 1, 0, 100000);
    struct fixture *f = *state;
    struct reclaim_range ranges[2];
    struct vs_id id;

    assert_int_equal(acceptor_sweep_put(f->store, &(struct acceptor_sweep){ 0 }), 0);
    for (unsigned n = ACCEPTOR_RECLAIM_RECORDS_MAX + 5; n > 0; n--)
        store(f, (struct vs_id[]){ vs_id_make(1, 1, n, VS_ID_CHUNK) }, PLACE_TOMB);
    assert_false(acceptor_queue_take(f->store, &id));
    assert_int_equal(acceptor_reclaim(f->store, &all), 1);
    assert_true(acceptor_queue_take(f->store, &id));
    assert_int_equal(vs_id_seq(&id), 1);
    assert_int_equal(acceptor_queue_next(f->store, &all.first, &id), 1);
    assert_int_equal(vs_id_seq(&id), ACCEPTOR_RECLAIM_RECORDS_MAX + 1);
    assert_int_equal(acceptor_reclaim(f->store, &all), 0);
    reopen(f);
    assert_true(is_final(f, &id));
    assert_int_equal(acceptor_queue_next(f->store, &all.first, &id), 0);
    assert_int_equal(acceptor_reg_list(f->store, &all.first, &id, 1), 0);
    assert_int_equal(acceptor_ranges_below(f->store, &all.last, ranges, 2), 1);
}

static uint8_t identity_format(struct fixture *f)
{
    struct vs_buf bytes = { 0 };
    uint8_t format;

    assert_int_equal(kv_get(f->kv, ACCEPTOR_KEY_IDENTITY, ACCEPTOR_KEY_BYTES, &bytes), 0);
    format = bytes.data[0];
    vs_buf_close(&bytes);
    return format;
}

static void older_versions_and_new_members_learn_of_the_first_range(void **state)
{
    const struct reclaim_range range = reclaim_range_of(1, 1, 1, 9);
    struct fixture *f = *state;
    uint64_t mark = acceptor_mark(f->store);

    assert_int_equal(identity_format(f), ACCEPTOR_FORMAT);
    assert_false(acceptor_ranges_changed(f->store, 0));
    assert_int_equal(acceptor_reclaim(f->store, &range), 0);
    assert_int_equal(identity_format(f), ACCEPTOR_FORMAT_RANGES);
    assert_true(acceptor_ranges_changed(f->store, mark));
    reopen(f);
    assert_int_equal(identity_format(f), ACCEPTOR_FORMAT_RANGES);
    assert_true(acceptor_ranges_changed(f->store, mark));
    assert_false(acceptor_ranges_changed(f->store, acceptor_mark(f->store)));
}

#define RECLAIMED_TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RECLAIMED_TEST(the_final_ids_are_exactly_those_of_all_ranges_that_were_added),
        RECLAIMED_TEST(a_long_range_is_reclaimed_in_steps_and_ends_as_one),
        RECLAIMED_TEST(older_versions_and_new_members_learn_of_the_first_range),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
