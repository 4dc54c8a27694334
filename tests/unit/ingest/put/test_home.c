/* home: the metadata goes to the same few nodes, and survives as much as any other chunk. */
#include "ingest/put/home.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define STORES 12
#define BYTES  100000

static struct up_candidate stores[STORES];

static int setup(void **state)
{
    (void)state;
    for (unsigned i = 0; i < STORES; i++)
        stores[i] = (struct up_candidate){ .up = true,
                                           .place = VS_PLACE_DISK,
                                           .disk_type = DISK_HDD,
                                           .machine = 1,
                                           .free_bytes = (uint64_t)(i + 1) << 30 };
    return 0;
}

/* `expected` is a bit mask of entries. */
static void assert_home(unsigned expected)
{
    struct node_set all = { 0 };

    for (unsigned i = 0; i < STORES; i++)
        node_set_add(&all, i);
    for (unsigned turn = 0; turn < 20; turn++) {
        struct up_placement place = { .red = { VS_RED_RS, 3, 2 }, .count = 5 };
        unsigned chunk = 0, copies = 0;
        uint16_t entry[5];

        for (unsigned n = 0; n < 5; n++) /* at most two of any four in a row */
            entry[n] = place.entry[n] = (uint16_t)((turn + 5 * n) % STORES);
        up_move_home(stores, STORES, turn, BYTES, &place);
        up_move_copies_home(stores, STORES, &all, 5, entry);
        for (unsigned n = 0; n < 5; n++) {
            chunk |= 1u << place.entry[n];
            copies |= 1u << entry[n];
        }
        assert_int_equal(chunk, expected);
        assert_int_equal(copies, expected);
    }
}

static void ssds_come_first_and_buckets_last(void **state)
{
    (void)state;
    assert_home(0x01f);
    stores[10].disk_type = stores[11].disk_type = DISK_SSD;
    stores[0].place = VS_PLACE_BUCKET;
    assert_home(0xc0e);
}

static void nodes_that_are_down_full_or_in_the_same_domain_are_passed_over(void **state)
{
    (void)state;
    stores[0].up = false;
    stores[1].free_bytes = 0;
    stores[2].domain = stores[3].domain = 99;
    assert_home(0x0f4);
}

static void a_machine_gets_at_most_two_fragments(void **state)
{
    (void)state;
    for (unsigned i = 0; i < STORES; i++) {
        stores[i].machine = 1 + i / 4;
        stores[i].disk_type = i >= 8 ? DISK_SSD : DISK_HDD;
    }
    assert_home(0x313);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(ssds_come_first_and_buckets_last, setup),
        cmocka_unit_test_setup(nodes_that_are_down_full_or_in_the_same_domain_are_passed_over,
                               setup),
        cmocka_unit_test_setup(a_machine_gets_at_most_two_fragments, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
