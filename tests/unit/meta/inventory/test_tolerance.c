/* tolerance: how many disks and machines may fail, by where the fragments are. */
#include "meta/inventory/tolerance.h"
#include "tests/support/collect_rig.h"
#include "tests/support/store_twist.h"
#include "tests/support/wfile_rig.h"
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BUCKET 0xb

/* Each hexadecimal digit of `disks` is a disk. */
static struct hardware {
    unsigned disks, machine;
} hardware[RIG_STORES];

static void report_hardware(void *arg, struct store_health *h)
{
    const struct hardware *of = arg;

    h->device = 7;
    h->machine = of->machine;
    h->place = of->disks == BUCKET ? VS_PLACE_BUCKET : VS_PLACE_DISK;
    h->disks.count = 0;
    for (unsigned left = of->disks; left != 0; left >>= 4)
        disk_set_add(&h->disks, left & 15);
}

static void map_init(struct tolerance_map *m, struct rig *r, const struct hardware of[RIG_STORES])
{
    for (unsigned i = 0; i < RIG_STORES; i++) {
        const struct store_twist twist = { .arg = &hardware[i], .healthy = report_hardware };

        hardware[i] = of[i];
        store_twist_set(store_twist_entry(&r->fs.stores, i), &twist);
    }
    tolerance_map_init(m, &r->fs.stores);
}

static struct place_value on_first_nodes(uint8_t k, uint8_t m)
{
    struct place_value v = { .state = PLACE_LIVE, .red = { VS_RED_RS, k, m } };

    for (unsigned f = 0; f < (unsigned)k + m; f++)
        v.frag[f].node = f + 1;
    return v;
}

static void the_units_with_the_most_fragments_fail_first(void **state)
{
    static const struct {
        struct hardware of[RIG_STORES];
        struct {
            unsigned disks, machines, of_disks, of_machines;
        } is;
    } rows[] = {
        { { { 1, 1 }, { 1, 1 }, { 1, 1 }, { 1, 1 }, { 1, 1 } }, { 0, 0, 1, 1 } },
        { { { 1, 1 }, { 2, 2 }, { 3, 3 }, { 4, 4 }, { 5, 5 } }, { 2, 2, 5, 5 } },
        { { { 1, 1 }, { 2, 1 }, { 3, 2 }, { 4, 2 }, { 5, 3 } }, { 2, 1, 5, 3 } },
        { { { 1, 1 }, { 2, 1 }, { 3, 1 }, { 1, 1 }, { 1, 1 } }, { 0, 0, 3, 1 } },
        { { { 0x16, 1 }, { 0x27, 1 }, { 3, 1 }, { 4, 1 }, { 5, 1 } }, { 2, 0, 7, 1 } },
        { { { 0x12, 1 }, { 2, 1 }, { 3, 1 }, { 4, 1 }, { 5, 1 } }, { 1, 0, 5, 1 } },
    };
    const struct place_value v = on_first_nodes(3, 2);
    struct tolerance_map m;

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        map_init(&m, *state, rows[i].of);
        for (int chunks = 0; chunks < 2; chunks++) { /* A new chunk would be placed like this. */
            assert_int_equal(m.worst.disks, rows[i].is.disks);
            assert_int_equal(m.worst.machines, rows[i].is.machines);
            assert_int_equal(m.worst.of_disks, rows[i].is.of_disks);
            assert_int_equal(m.worst.of_machines, rows[i].is.of_machines);
            tolerance_map_add(&m, &v, UINT64_MAX);
        }
    }
}

static void the_worst_chunk_counts(void **state)
{
    static const struct hardware of[] = { { 1, 1 }, { 2, 2 }, { 3, 3 }, { 4, 4 }, { 5, 5 } };
    const struct place_value coded = on_first_nodes(3, 2), copies = on_first_nodes(1, 3);
    struct tolerance_map m;

    map_init(&m, *state, of);
    tolerance_map_add(&m, &copies, UINT64_MAX);
    assert_int_equal(m.worst.disks, 3);
    tolerance_map_add(&m, &coded, 0x1e);
    tolerance_map_add(&m, &coded, 0x1f);
    assert_int_equal(m.worst.disks, 1);
    assert_int_equal(m.worst.machines, 1);
    tolerance_map_add(&m, &coded, 0x03); /* lost */
    assert_int_equal(m.worst.disks, 0);
}

static void a_bucket_excuses_only_the_chunks_that_it_can_restore(void **state)
{
    static const struct hardware of[] = { { BUCKET, 9 }, { 1, 1 }, { 1, 1 }, { 1, 1 }, { 1, 1 } };
    const struct place_value only_bucket = on_first_nodes(1, 0), copies = on_first_nodes(1, 2);
    const struct place_value coded = on_first_nodes(3, 2);
    struct tolerance_map m;

    map_init(&m, *state, of);
    assert_true(m.worst.depends_on_one_disk); /* A new chunk would. */
    tolerance_map_add(&m, &only_bucket, UINT64_MAX);
    tolerance_map_add(&m, &copies, UINT64_MAX);
    assert_int_equal(m.worst.disks, 0);
    assert_false(m.worst.depends_on_one_disk || m.worst.is_lowered_by_sharing);
    tolerance_map_add(&m, &coded, UINT64_MAX);
    assert_true(m.worst.depends_on_one_disk && m.worst.is_lowered_by_sharing);
}

static void sharing_is_reported_only_if_it_lowers_the_tolerance(void **state)
{
    static const struct hardware of[] = { { 1, 1 }, { 2, 1 }, { 3, 1 }, { 4, 1 }, { 2, 1 } };
    const struct place_value single_parity = on_first_nodes(3, 1), coded = on_first_nodes(3, 2);
    struct rig *r = *state;
    struct tolerance_map m;

    map_init(&m, r, of);
    tolerance_map_add(&m, &single_parity, UINT64_MAX);
    assert_false(m.worst.is_lowered_by_sharing);
    tolerance_map_add(&m, &coded, UINT64_MAX);
    assert_true(m.worst.is_lowered_by_sharing && !m.worst.depends_on_one_disk);
    assert_int_equal(m.worst.separate_disks, 4);
    assert_string_equal(m.worst.sharing[0], r->fs.stores.entries[1].name);
    assert_string_equal(m.worst.sharing[1], r->fs.stores.entries[4].name);
}

/* Each node has a disk of its own, and two share a machine. */
static void report_numbered(void *arg, struct store_health *h)
{
    const struct store_set_entry *e = arg;

    h->machine = (e->node + 1) / 2;
    h->disks = (struct disk_set){ 1, { e->node } };
}

static void all_of_1024_nodes_count(void **state)
{
    static struct tolerance_map m;
    struct collect_rig *f = crig_new();
    struct place_value v = on_first_nodes(3, 2);

    (void)state;
    while (f->set.count < NODES_MAX)
        crig_add_node(f);
    for (unsigned i = 0; i < NODES_MAX; i++) {
        const struct store_twist twist = { .arg = &f->set.entries[i], .healthy = report_numbered };

        store_twist_set(store_twist_entry(&f->set, i), &twist);
    }
    tolerance_map_init(&m, &f->set);
    assert_int_equal(m.worst.of_disks, NODES_MAX);
    assert_int_equal(m.worst.of_machines, NODES_MAX / 2);
    assert_true(m.worst.disks == 2 && m.worst.machines == 1);
    for (unsigned i = 0; i < 5; i++)
        v.frag[i].node = NODES_MAX - 64 * i;
    tolerance_map_add(&m, &v, UINT64_MAX);
    assert_true(m.worst.disks == 2 && m.worst.machines == 2);
    crig_free(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(the_units_with_the_most_fragments_fail_first),
        RIG_TEST(the_worst_chunk_counts),
        RIG_TEST(a_bucket_excuses_only_the_chunks_that_it_can_restore),
        RIG_TEST(sharing_is_reported_only_if_it_lowers_the_tolerance),
        cmocka_unit_test(all_of_1024_nodes_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
