/* balance: fragments move until all stores are equally full, and then no more. */
#include "common/base/rand.h"
#include "meta/rebalance/balance.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define CHUNKS_MAX 3000
#define CHUNKS_FEW 1000 /* With fewer chunks a single fragment may be more than 5 %. */
#define STORES_MAX 16
#define RUNS       200
#define PASSES_MAX 20

/* Chunks on stores, each in its place by register. */
struct world {
    struct vs_rand rand;
    unsigned stores, chunks;
    uint64_t domain[STORES_MAX], size[STORES_MAX], used[STORES_MAX];
    struct place_value chunk[CHUNKS_MAX];
    struct balance b;
};

static uint32_t frag_bytes(const struct place_value *v)
{
    return (uint32_t)vs_ec_fragment_bytes(v->chunk_bytes, v->red.k);
}

/* The stores as they are now. */
static void look(struct world *w)
{
    balance_clear(&w->b);
    for (unsigned i = 0; i < w->stores; i++)
        balance_add(&w->b, i + 1, w->domain[i], w->used[i], w->size[i] - w->used[i], true);
}

/* Is another fragment of the chunk in this domain? */
static bool is_taken(const struct world *w, const struct place_value *v, unsigned i,
                     uint64_t domain)
{
    for (unsigned f = 0; f < (unsigned)v->red.k + v->red.m; f++)
        if (f != i && v->frag[f].node != 0 && w->domain[v->frag[f].node - 1] == domain)
            return true;
    return false;
}

/* Write a chunk to any of the first `stores` stores. */
static void write_chunk(struct world *w, struct place_value *v, unsigned stores)
{
    *v = (struct place_value){ .state = PLACE_LIVE,
                               .generation = 1,
                               .chunk_bytes = 1000000 + (uint32_t)vs_rand_below(&w->rand, 7000000),
                               .red = { VS_RED_RS, 3, 2 } };
    if (vs_rand_below(&w->rand, 20) == 0)
        v->red = (struct vs_redundancy){ VS_RED_REPLICATE, 1, 2 };
    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        unsigned n;

        do
            n = (unsigned)vs_rand_below(&w->rand, stores);
        while (is_taken(w, v, i, w->domain[n]));
        v->frag[i].node = n + 1;
        w->used[n] += frag_bytes(v);
    }
}

/* The sum that each move must make smaller; so the moves come to an end. */
static double unevenness(const struct world *w)
{
    double sum = 0;

    for (unsigned i = 0; i < w->stores; i++)
        sum += (double)w->used[i] * (double)w->used[i] / w->b.at[i].target;
    return sum;
}

static void move(struct world *w, struct place_value *v, const struct balance_move *m)
{
    double before = unevenness(w);
    unsigned i = 0;

    while (v->frag[i].node != m->from)
        i++;
    assert_int_equal(m->bytes, frag_bytes(v));
    assert_false(is_taken(w, v, i, w->domain[m->to - 1]));
    v->frag[i].node = m->to;
    w->used[m->from - 1] -= m->bytes;
    w->used[m->to - 1] += m->bytes;
    assert_true(unevenness(w) <= before);
}

/* Choose a move for a file of one chunk. */
static bool chunk_choose(struct balance *b, const struct place_value *v, struct balance_move *ret)
{
    struct file_set set = { .red = v->red };

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++)
        set.node[i] = v->frag[i].node;
    return balance_choose_file(b, &set, vs_ec_fragment_bytes(v->chunk_bytes, v->red.k), ret);
}

/* Move until nothing is to be moved. Returns the number of moves. */
static unsigned settle(struct world *w)
{
    unsigned moves = 0, last = 1;

    for (unsigned pass = 0; last > 0; pass++) {
        assert_true(pass < PASSES_MAX);
        last = 0;
        look(w);
        if (!balance_begin(&w->b, 5, 1))
            break;
        for (unsigned c = 0; c < w->chunks; c++) {
            struct balance_move m;

            if (!chunk_choose(&w->b, &w->chunk[c], &m))
                continue;
            move(w, &w->chunk[c], &m);
            last++;
        }
        moves += last;
    }
    return moves;
}

/* How much the fullest and the emptiest store differ, in percent of their targets. */
static double spread(struct world *w)
{
    double most = 0, least = 1e9;

    look(w);
    (void)balance_begin(&w->b, 5, 1);
    for (unsigned i = 0; i < w->stores; i++) {
        double fill = (double)w->used[i] / w->b.at[i].target;

        most = fill > most ? fill : most;
        least = fill < least ? fill : least;
    }
    return 100 * (most - least);
}

static int setup(void **state)
{
    *state = malloc(sizeof(struct world));
    return *state != NULL ? 0 : -1;
}

static int teardown(void **state)
{
    free(*state);
    return 0;
}

static void a_new_store_fills_up_and_then_nothing_moves(void **state)
{
    struct world *w = *state;

    memset(w, 0, sizeof(*w));
    vs_rand_init(&w->rand, 1);
    w->stores = 6;
    w->chunks = CHUNKS_MAX;
    for (unsigned i = 0; i < w->stores; i++) {
        w->domain[i] = i + 1;
        w->size[i] = UINT64_C(1) << 40;
    }
    for (unsigned c = 0; c < w->chunks; c++)
        write_chunk(w, &w->chunk[c], 5);
    assert_in_range(settle(w), 1,
                    CHUNKS_MAX * 5 / 6); /* a sixth of all fragments, and none twice */
    assert_true(spread(w) <= BALANCE_BEGIN_PERCENT);
    assert_int_equal(settle(w), 0);
}

static void any_loads_become_even_and_none_go_back_and_forth(void **state)
{
    struct world *w = *state;

    for (unsigned run = 0; run < RUNS; run++) {
        unsigned old;

        memset(w, 0, sizeof(*w));
        vs_rand_init(&w->rand, run);
        w->stores = 7 + (unsigned)vs_rand_below(&w->rand, STORES_MAX - 6);
        w->chunks = 1 + (unsigned)vs_rand_below(&w->rand, CHUNKS_MAX);
        if (run % 2 != 0)
            w->chunks = 1 + w->chunks % 50;
        old = 6 + (unsigned)vs_rand_below(&w->rand, w->stores - 6); /* the others are new */
        for (unsigned i = 0; i < w->stores; i++) {
            w->domain[i] = i < 6 ? i + 1 : 1 + vs_rand_below(&w->rand, w->stores);
            w->size[i] = (UINT64_C(1) << 38) * (1 + vs_rand_below(&w->rand, 4));
        }
        for (unsigned c = 0; c < w->chunks; c++)
            write_chunk(w, &w->chunk[c], old);
        settle(w);
        if (w->chunks > CHUNKS_FEW && spread(w) > BALANCE_BEGIN_PERCENT)
            fail_msg("run %u: %.1f %% between the fullest and the emptiest store", run, spread(w));
        assert_int_equal(settle(w), 0);
    }
}

static void small_differences_are_left_alone(void **state)
{
    struct balance b;

    (void)state;
    for (unsigned percent = 0; percent < 10; percent++) {
        balance_clear(&b);
        for (unsigned i = 0; i < 6; i++)
            balance_add(&b, i + 1, i + 1, 1000000 + (i == 0 ? percent * 10000 : 0), 100000000,
                        true);
        assert_int_equal(balance_begin(&b, 5, 1), percent > BALANCE_BEGIN_PERCENT);
        assert_false(balance_begin(&b, 5, 100000)); /* not worth a move */
    }
}

static void a_store_that_takes_nothing_is_left_as_it_is(void **state)
{
    struct place_value v = { .state = PLACE_LIVE, .chunk_bytes = 3, .red = { VS_RED_RS, 3, 2 } };
    struct balance_move m;
    struct balance b;

    (void)state;
    balance_clear(&b);
    for (unsigned i = 0; i < 8; i++)
        balance_add(&b, i + 1, i + 1, i < 6 ? 1000 : 0, 100000, i != 7 && i != 0);
    for (unsigned i = 0; i < 5; i++)
        v.frag[i].node = i + 1;
    assert_true(balance_begin(&b, 5, 1));
    assert_true(chunk_choose(&b, &v, &m));
    assert_int_not_equal(m.from, 1);
    assert_int_equal(m.to, 7);
}

static void an_empty_store_gets_no_third_fragment_for_its_machine(void **state)
{
    static const uint64_t machines[] = { 1, 1, 2, 2, 3, 1 };
    static struct placement_map map;
    static struct balance b;
    struct place_value v = { .chunk_bytes = 300, .red = { VS_RED_RS, 3, 2 } };
    struct balance_move move;

    (void)state;
    for (unsigned n = 1; n <= 6; n++) {
        uint64_t used = n == 6 ? 0 : n == 5 ? 9000 : 5000;

        v.frag[n - 1].node = n;
        assert_int_equal(placement_add_on(&map, machines[n - 1], n, n, VS_PLACE_DISK, 1, true), 0);
        balance_add(&b, n, n, used, 100000 - used, true);
    }
    b.machines = &map;
    assert_true(balance_begin(&b, 5, 1));
    assert_true(chunk_choose(&b, &v, &move));
    assert_int_equal(move.to, 6);
    assert_in_range(move.from, 1, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_new_store_fills_up_and_then_nothing_moves, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(any_loads_become_even_and_none_go_back_and_forth, setup,
                                        teardown),
        cmocka_unit_test(small_differences_are_left_alone),
        cmocka_unit_test(a_store_that_takes_nothing_is_left_as_it_is),
        cmocka_unit_test(an_empty_store_gets_no_third_fragment_for_its_machine),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
