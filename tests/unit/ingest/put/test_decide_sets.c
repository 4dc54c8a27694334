/* Rules of ingest/put/decide.h for the disk set of a file. */
#include "common/base/rand.h"
#include "ingest/put/decide.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MIB   (1u << 20)
#define GIB   (UINT64_C(1) << 30)
#define DISKS 12
#define FILES 200

static struct up_candidate s[DISKS];

static int setup(void **state)
{
    (void)state;
    for (unsigned i = 0; i < DISKS; i++)
        s[i] = (struct up_candidate){ .up = true, .free_bytes = 1000 * GIB };
    return 0;
}

static struct up_placement place(uint64_t turn)
{
    struct up_placement p;

    assert_int_equal(up_choose_stores(s, DISKS, turn, 4 * MIB, &(struct vs_form){ 0 }, false, &p),
                     0);
    return p;
}

/* Store a file with so many bytes on each disk of its set, and return the set. */
static unsigned file_store(uint64_t turn, uint64_t bytes)
{
    const struct up_placement p = place(turn);
    unsigned set = 0;

    for (unsigned f = 0; f < p.count; f++) {
        s[p.entry[f]].used_bytes += bytes;
        s[p.entry[f]].free_bytes -= bytes;
        set |= 1u << p.entry[f];
    }
    return set;
}

static void any_three_of_twelve_disks_leave_most_files_intact(void **state)
{
    unsigned set[FILES];

    (void)state;
    for (unsigned n = 0; n < FILES; n++)
        set[n] = file_store(n, GIB);
    for (unsigned dead = 0; dead < 1u << DISKS; dead++) {
        unsigned hit = 0;

        for (unsigned n = 0; n < FILES && __builtin_popcount(dead) == 3; n++)
            hit += (set[n] & dead) == dead;
        assert_in_range(hit, 0, FILES * 15 / 100);
    }
}

static void disks_of_any_size_fill_evenly(void **state)
{
    uint64_t least = UINT64_MAX, most = 0;
    struct vs_rand rand;

    (void)state;
    vs_rand_init(&rand, 1);
    for (unsigned i = 0; i < DISKS; i++)
        s[i].free_bytes *= 1 + i % 2;
    for (unsigned n = 0; n < 2 * FILES; n++)
        (void)file_store(n, 1 + vs_rand_below(&rand, 2 * GIB));
    for (unsigned i = 0; i < DISKS; i++) {
        const uint64_t used = s[i].used_bytes / (1 + i % 2);

        least = used < least ? used : least;
        most = used > most ? used : most;
    }
    assert_in_range(most - least, 0, most / 20);
}

static void a_fragment_goes_to_its_home_or_else_to_its_spare(void **state)
{
    static const uint16_t home[] = { 7, 2, 9, 0, 4 };

    (void)state;
    for (unsigned f = 0; f < 5; f++) {
        s[home[f]].home = (uint8_t)(f + 1);
        s[home[f]].used_bytes = 900 * GIB;
    }
    s[11].spare = 2;
    for (uint64_t turn = 0; turn < 20; turn++) {
        s[2].up = turn % 2 == 0;
        s[2].full = turn % 4 == 0;
        for (unsigned f = 0; f < 5; f++)
            assert_int_equal(place(turn).entry[f], f == 1 && turn % 4 != 2 ? 11 : home[f]);
    }
}

static void a_home_on_a_crowded_machine_is_not_used(void **state)
{
    unsigned held[3] = { 0 };

    (void)state;
    for (unsigned i = 0; i < DISKS; i++) {
        s[i].machine = 1 + i / 4;
        s[i].home = (uint8_t)(i < 5 ? i + 1 : 0);
    }
    for (unsigned f = 0; f < 5; f++)
        assert_in_range(++held[place(0).entry[f] / 4], 1, 2);
}

static void copies_of_segments_stay_on_the_disks_of_the_file(void **state)
{
    const struct node_set all = { { (1u << DISKS) - 1 } };
    uint16_t entry[5];

    (void)state;
    for (unsigned i = 0; i < DISKS; i++) {
        s[i].machine = 1 + i / 2;
        s[i].home = (uint8_t)(i >= 7 ? i - 6 : 0);
    }
    assert_int_equal(up_choose_copies(s, DISKS, &all, 0, 5, entry), 5);
    for (unsigned c = 0; c < 5; c++)
        assert_in_range(entry[c], 7, 11);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(any_three_of_twelve_disks_leave_most_files_intact, setup),
        cmocka_unit_test_setup(disks_of_any_size_fill_evenly, setup),
        cmocka_unit_test_setup(a_fragment_goes_to_its_home_or_else_to_its_spare, setup),
        cmocka_unit_test_setup(a_home_on_a_crowded_machine_is_not_used, setup),
        cmocka_unit_test_setup(copies_of_segments_stay_on_the_disks_of_the_file, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
