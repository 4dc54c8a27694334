/* The sums of an acceptor equal the totals over its registers, whoever has written those. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "meta/acceptor/sums.h"
#include "meta/acceptor/writer.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define IDS_MAX (CHUNK_SETS_MAX + 2000)
#define HANG_NS (120 * VS_NS_PER_S)

struct fixture {
    struct kv *kv;
    struct acceptor_store *store;
    struct vs_rand rand;
    struct vs_buf value;
    unsigned nodes;
    /* The model: the value of chunk i follows from seed[i]; 0 if it has none. */
    uint64_t seed[IDS_MAX];
};

static void reopen(struct fixture *f)
{
    acceptor_store_close(f->store);
    assert_int_equal(acceptor_store_open(&f->store, f->kv, NULL), 0);
}

static int setup(void **state)
{
    const struct vs_id cluster = { { 1 } };
    struct fixture *f = *state = calloc(1, sizeof(*f));

    f->nodes = 8;
    assert_int_equal(kv_mem_new(&f->kv), 0);
    assert_int_equal(acceptor_store_create(f->kv, &cluster, 1, "x", 1), 0);
    reopen(f);
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    acceptor_store_close(f->store);
    kv_close(f->kv);
    vs_buf_close(&f->value);
    free(f);
    return 0;
}

static struct vs_id id_of(unsigned i)
{
    return vs_id_make(1, 1, i + 1, VS_ID_CHUNK);
}

/* Three copies on different nodes, or a TOMB for seed 0. */
static struct place_value value_of(const struct fixture *f, uint64_t seed)
{
    const unsigned third = f->nodes / 3;
    struct place_value v = { .state = seed != 0 ? PLACE_LIVE : PLACE_TOMB,
                             .session = 1,
                             .generation = 3,
                             .chunk_bytes = 1 + (uint32_t)(seed % 1000),
                             .red = { VS_RED_REPLICATE, 1, 2 } };

    for (unsigned n = 0; n < 3; n++) {
        seed = vs_mix64(seed);
        v.frag[n].node = 1 + (2 - n) * third + (uint32_t)(seed % third);
        v.frag[n].generation = 1 + (uint32_t)(seed >> 40) % 3;
        v.frag[n].table_crc = (uint32_t)(seed >> 50) % 8; /* 0: a guess of salvage */
    }
    return v;
}

static struct paxos_reg reg_of(struct fixture *f, unsigned i, bool is_live)
{
    const struct paxos_ballot ballot = { 1, 1, 1 };
    struct place_value v;

    f->seed[i] = is_live ? vs_rand_u64(&f->rand) | 1 : 0;
    v = value_of(f, f->seed[i]);
    f->value.len = 0;
    assert_int_equal(place_value_encode(&v, &f->value), 0);
    return (struct paxos_reg){
        .promised = ballot,
        .ballot = ballot,
        .accepted = { .version = 1, .value = f->value.data, .value_len = f->value.len }
    };
}

static void put(struct fixture *f, unsigned i, bool is_live)
{
    const struct paxos_reg reg = reg_of(f, i, is_live);
    const struct vs_id id = id_of(i);

    assert_int_equal(acceptor_reg_store(f->store, &id, &reg), 0);
}

static void churn(struct fixture *f, unsigned ids, unsigned changes)
{
    for (unsigned n = 0; n < changes; n++) {
        put(f, (unsigned)vs_rand_below(&f->rand, ids), vs_rand_below(&f->rand, 4) > 0);
        if (vs_rand_below(&f->rand, 50) == 0)
            acceptor_commit(f->store);
    }
    acceptor_commit(f->store);
}

/* Write registers as a version without sums does. */
static void put_as_older_version(struct fixture *f, unsigned ids)
{
    const uint64_t count = acceptor_synced(f->store) + 1;
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];
    struct vs_buf record = { 0 };
    struct kv_batch *b;

    assert_int_equal(kv_batch_new(&b), 0);
    for (unsigned i = 0; i < ids; i++) {
        const struct paxos_reg reg = reg_of(f, i, i % 7 != 0);
        const struct vs_id id = id_of(i);

        acceptor_reg_key(&id, key);
        assert_int_equal(acceptor_encode(acceptor_reg_fields, &reg, &record), 0);
        kv_batch_put(b, key, sizeof(key), record.data, record.len);
    }
    assert_int_equal(acceptor_encode(acceptor_count_fields, &count, &record), 0);
    kv_batch_put(b, ACCEPTOR_KEY_COUNT, 1, record.data, record.len);
    assert_int_equal(kv_write(f->kv, b, true), 0);
    kv_batch_free(b);
    vs_buf_close(&record);
}

static struct chunk_sums *sums_of(struct fixture *f)
{
    struct vs_buf bytes = { 0 };
    struct chunk_sums *s = NULL, *cut = NULL;

    assert_int_equal(acceptor_sums_answer(f->store, CHUNK_SUMS_ALL, 4, &bytes), 0);
    assert_int_equal(chunk_sums_decode(bytes.data, bytes.len, &s), 0);
    assert_int_equal(chunk_sums_decode(bytes.data, bytes.len - 1, &cut), -VS_ECORRUPT);
    vs_buf_close(&bytes);
    return s;
}

static bool is_complete(struct fixture *f)
{
    VS_AUTO_FREE struct chunk_sums *s = sums_of(f);

    return s->is_complete;
}

/* Subtract the model from the sums: nothing may be left. Returns whether there is a remainder. */
static bool check(struct fixture *f)
{
    VS_AUTO_FREE struct chunk_sums *s = sums_of(f);
    const bool has_remainder = chunk_sums_has_remainder(s);
    uint64_t chunks = 0, bytes = 0, first_nodes = 0;

    assert_true(s->is_complete && s->set_count <= CHUNK_SETS_MAX + 1);
    for (uint32_t i = 0; i < s->set_count; i++) {
        chunks += s->sets[i].chunks;
        bytes += s->sets[i].bytes;
        first_nodes += s->sets[i].chunks * s->sets[i].key.node[0];
    }
    assert_int_equal(chunks, s->chunks);
    for (unsigned i = 0; i < IDS_MAX; i++) {
        const struct place_value v = value_of(f, f->seed[i]);

        if (v.state != PLACE_LIVE)
            continue;
        chunks--;
        bytes -= v.chunk_bytes;
        first_nodes -= v.frag[2].node;
        for (uint8_t n = 0; n < 3; n++)
            frag_sum_change(&s->node[v.frag[n].node].named,
                            &(struct frag_key){
                                id_of(i), n, v.frag[n].table_crc != 0 ? v.frag[n].generation : 0 },
                            -1);
    }
    assert_true(chunks == 0 && bytes == 0 && (has_remainder || first_nodes == 0));
    for (unsigned n = 0; n <= NODES_MAX; n++)
        assert_true(frag_sum_same(&s->node[n].named, &(struct frag_sum){ 0 }));
    return has_remainder;
}

static void sums_follow_changes_and_need_no_build_after_a_restart(void **state)
{
    struct fixture *f = *state;

    churn(f, 20, 500); /* several changes of a register in one batch */
    (void)check(f);
    churn(f, 3 * ACCEPTOR_SUMS_PAGE, 3 * ACCEPTOR_SUMS_PAGE);
    reopen(f);
    (void)check(f);
}

static void a_batch_that_was_not_committed_is_not_counted_after_a_restart(void **state)
{
    struct fixture *f = *state;

    put(f, 0, true);
    acceptor_commit(f->store);
    put(f, 1, true);
    f->seed[1] = 0;
    reopen(f);
    (void)check(f);
}

static void sums_are_built_again_after_a_downgrade_while_registers_change(void **state)
{
    const unsigned ids = 3 * ACCEPTOR_SUMS_PAGE + 100;
    struct fixture *f = *state;

    churn(f, 100, 100);
    put_as_older_version(f, ids);
    reopen(f);
    assert_false(is_complete(f));
    churn(f, ids, 1000);
    reopen(f); /* The build resumes. */
    do
        churn(f, ids, 1000);
    while (acceptor_sums_build(acceptor_sums(f->store)));
    (void)check(f);
}

static void stamp_fields(struct vs_fields *f, void *synced)
{
    uint8_t is_complete = 1, counted_to[VS_ID_BYTES] = { 0 };

    vs_field_u64(f, synced);
    vs_field_u8(f, &is_complete);
    vs_field_bytes(f, counted_to, sizeof(counted_to));
}

static void sums_of_a_version_that_counted_guesses_are_built_again(void **state)
{
    struct fixture *f = *state;
    struct kv_batch *b;
    uint64_t synced;

    churn(f, 3 * ACCEPTOR_SUMS_PAGE, 3 * ACCEPTOR_SUMS_PAGE);
    synced = acceptor_synced(f->store);
    assert_int_equal(kv_batch_new(&b), 0);
    assert_int_equal(acceptor_encode(stamp_fields, &synced, &f->value), 0);
    kv_batch_put(b, "u", 1, f->value.data, f->value.len);
    assert_int_equal(kv_write(f->kv, b, true), 0);
    kv_batch_free(b);
    reopen(f);
    assert_false(is_complete(f));
}

static void an_idle_writer_builds_the_sums_and_stores_them(void **state)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct fixture *f = *state;
    struct acceptor_writer *w;

    put_as_older_version(f, 3 * ACCEPTOR_SUMS_PAGE);
    reopen(f);
    assert_int_equal(acceptor_writer_new(&w, f->store, &vs_clock_system), 0);
    while (!is_complete(f)) {
        assert_true(vs_now_ns(&vs_clock_system) < until_ns);
        usleep(1000);
    }
    acceptor_writer_free(w);
    reopen(f);
    (void)check(f);
}

static void the_number_of_sets_is_bounded_and_the_totals_stay_exact(void **state)
{
    struct fixture *f = *state;

    f->nodes = 240;
    for (unsigned i = 0; i < IDS_MAX; i++)
        put(f, i, true);
    acceptor_commit(f->store);
    assert_true(check(f));
    churn(f, IDS_MAX, 5000);
    reopen(f);
    (void)check(f);
    for (unsigned i = 0; i < IDS_MAX; i++)
        put(f, i, false);
    acceptor_commit(f->store);
    assert_false(check(f));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(sums_follow_changes_and_need_no_build_after_a_restart),
        TEST(a_batch_that_was_not_committed_is_not_counted_after_a_restart),
        TEST(sums_are_built_again_after_a_downgrade_while_registers_change),
        TEST(sums_of_a_version_that_counted_guesses_are_built_again),
        TEST(an_idle_writer_builds_the_sums_and_stores_them),
        TEST(the_number_of_sets_is_bounded_and_the_totals_stay_exact),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
