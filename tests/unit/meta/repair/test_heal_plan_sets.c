/* file_set: a file converges to one disk set, and a lost disk is replaced by one other disk. */
#include "common/base/rand.h"
#include "meta/model/file_set.h"
#include "meta/repair/heal_plan.h"
#include "tests/support/placement_choose.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define CHUNKS 60
#define GIB    (UINT64_C(1) << 30)

static const struct vs_id id = { { 1 } };
static struct placement_map map;
static struct place_value chunk[CHUNKS];
static struct node_set lost;

/* Bit n of `gone` and `full` stands for node n. */
static void nodes_make(unsigned count, unsigned machines, uint64_t gone, uint64_t full)
{
    placement_clear(&map);
    node_set_clear(&lost);
    map.weight_min = (double)PLACEMENT_ROOM_BYTES;
    for (unsigned n = 1; n <= count; n++) {
        assert_int_equal(placement_add_on(&map, 1 + n % machines, n, n, VS_PLACE_DISK,
                                          (full >> n & 1) != 0 ? 1 : GIB, (gone >> n & 1) == 0),
                         0);
        if ((gone >> n & 1) != 0)
            node_set_add(&lost, n - 1);
    }
}

/* Place each chunk by its own key, or all by the same one. */
static void file_make(uint64_t key, bool is_scattered)
{
    for (unsigned c = 0; c < CHUNKS; c++) {
        const struct vs_id of =
            vs_id_make(0, 0, key * CHUNKS + (is_scattered ? c : 0), VS_ID_CHUNK);
        struct placement p;

        chunk[c] = (struct place_value){
            .state = PLACE_LIVE, .generation = 1, .chunk_bytes = 3000, .red = { VS_RED_RS, 3, 2 }
        };
        assert_int_equal(placement_choose(&map, &of, &chunk[c].red, &p), 0);
        for (unsigned i = 0; i < 5; i++)
            chunk[c].frag[i].node = p.node[i];
    }
}

static struct file_set set_choose(uint64_t key)
{
    struct file_tally t;
    struct file_set set;

    file_tally_init(&t, NULL);
    for (unsigned c = 0; c < CHUNKS; c++)
        file_tally_add(&t, &chunk[c]);
    file_set_choose(&t, &map, &lost, key, &set);
    return set;
}

/* Carry out the plans of the first `count` chunks. Returns the number of fragments that moved. */
static unsigned file_repair(const struct file_set *set, unsigned count)
{
    unsigned moved = 0;

    for (unsigned c = 0; c < count; c++) {
        enum heal_frag state[VS_EC_N_MAX];
        struct place_value next;
        struct heal_plan plan;
        uint64_t nodes = 0;

        for (unsigned i = 0; i < 5; i++)
            state[i] =
                node_set_has(&lost, chunk[c].frag[i].node - 1) ? HEAL_FRAG_GONE : HEAL_FRAG_THERE;
        heal_plan_make_on(&id, &chunk[c], state, &map, NULL, set, &plan);
        (void)heal_plan_value(&plan, &chunk[c], &next);
        for (unsigned i = 0; i < 5; i++) {
            moved += next.frag[i].node != chunk[c].frag[i].node;
            nodes |= UINT64_C(1) << next.frag[i].node;
        }
        assert_int_equal(__builtin_popcountll(nodes), 5);
        assert_false(heal_plan_is_crowded(&next, &map));
        chunk[c] = next;
    }
    return moved;
}

static void check_one_set(void)
{
    for (unsigned c = 1; c < CHUNKS; c++)
        for (unsigned i = 0; i < 5; i++)
            assert_int_equal(chunk[c].frag[i].node, chunk[0].frag[i].node);
}

static void a_scattered_file_is_gathered_in_one_pass(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 60; run++) {
        struct file_set set;

        nodes_make(5 + run % 20, 1 + run % 3, 0, 0);
        file_make(run, true);
        set = set_choose(run);
        assert_true(file_repair(&set, CHUNKS) > 0);
        check_one_set();
        set = set_choose(run);
        assert_int_equal(file_repair(&set, CHUNKS), 0);
    }
}

static void a_lost_disk_is_replaced_by_one_disk_even_after_an_interruption(void **state)
{
    uint64_t targets = 0;

    (void)state;
    for (unsigned run = 0; run < 60; run++) {
        struct file_set set;
        unsigned moved;

        nodes_make(12, 1, 0, 0);
        file_make(0, false);
        nodes_make(12, 1, UINT64_C(1) << chunk[0].frag[1].node, 0);
        set = set_choose(run);
        moved = file_repair(&set, 3);
        set = set_choose(run + 1000); /* as if the weights had changed */
        assert_int_equal(moved + file_repair(&set, CHUNKS), CHUNKS);
        check_one_set();
        targets |= UINT64_C(1) << chunk[0].frag[1].node;
    }
    assert_int_equal(__builtin_popcountll(targets), 7); /* Files spread over all spare disks. */
}

static void a_repair_that_does_not_know_the_file_keeps_it_on_one_set(void **state)
{
    (void)state;
    nodes_make(12, 1, 0, 0);
    file_make(0, false);
    nodes_make(12, 1, UINT64_C(1) << chunk[0].frag[0].node, 0);
    assert_int_equal(file_repair(NULL, CHUNKS), CHUNKS);
    check_one_set();
}

static void nothing_is_gathered_on_a_full_disk_and_the_moves_end(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 60; run++) {
        const uint32_t full = 1 + run % 6;
        unsigned held = 0, passes = 0;
        struct file_set set;

        nodes_make(6, 1 + run % 3, 0, 0);
        file_make(run, true);
        nodes_make(6, 1 + run % 3, 0, UINT64_C(1) << full);
        for (unsigned n = 0; n < CHUNKS * 5; n++)
            held += chunk[n / 5].frag[n % 5].node == full;
        do {
            set = set_choose(run);
            assert_true(passes++ < 5);
        } while (file_repair(&set, CHUNKS) > 0);
        for (unsigned n = 0; n < CHUNKS * 5; n++)
            assert_true(chunk[n / 5].frag[n % 5].node != full || held-- > 0);
    }
}

static void a_disk_that_is_away_keeps_its_place_in_the_set(void **state)
{
    (void)state;
    nodes_make(12, 1, 0, 0);
    file_make(0, false);
    nodes_make(12, 1, UINT64_C(1) << chunk[0].frag[2].node, 0);
    node_set_clear(&lost);
    assert_int_equal(set_choose(0).node[2], chunk[0].frag[2].node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_scattered_file_is_gathered_in_one_pass),
        cmocka_unit_test(a_lost_disk_is_replaced_by_one_disk_even_after_an_interruption),
        cmocka_unit_test(a_repair_that_does_not_know_the_file_keeps_it_on_one_set),
        cmocka_unit_test(nothing_is_gathered_on_a_full_disk_and_the_moves_end),
        cmocka_unit_test(a_disk_that_is_away_keeps_its_place_in_the_set),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
