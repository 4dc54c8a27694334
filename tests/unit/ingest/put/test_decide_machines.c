/* decide: how machines affect the scheme and the stores of a new chunk. */
#include "ingest/put/decide.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MIB (1u << 20)
#define GIB (UINT64_C(1) << 30)

static const struct vs_form usual = { .red.kind = VS_RED_NONE };

static struct up_placement place(const struct up_candidate *s, unsigned count, uint64_t turn)
{
    struct up_placement p;

    assert_int_equal(up_choose_stores(s, count, turn, 4 * MIB, &usual, false, &p), 0);
    assert_int_equal(p.count, p.red.k + p.red.m);
    assert_int_equal(vs_redundancy_check(&p.red), 0);
    return p;
}

/* Store i is on the machine that digit i names. */
static void stores_on(struct up_candidate *s, const char *machines)
{
    for (unsigned i = 0; machines[i] != '\0'; i++)
        s[i] = (struct up_candidate){ .up = true,
                                      .free_bytes = 100 * GIB,
                                      .machine = (uint64_t)(machines[i] - '0') };
}

static void a_machine_that_is_away_stops_no_write_but_a_full_one_does(void **state)
{
    struct up_candidate s[6];
    struct up_placement p;

    (void)state;
    stores_on(s, "111123");
    assert_false(place(s, 6, 0).is_weak);
    s[5].up = false;
    assert_int_equal(place(s, 6, 0).red.k, 2); /* 3+2 would need consent to become safe again. */
    s[5].machine = 0;
    assert_int_equal(place(s, 6, 0).red.k, 2);
    stores_on(s, "111123");
    s[5].free_bytes = 0;
    assert_int_equal(up_choose_stores(s, 6, 0, 4 * MIB, &usual, false, &p), -ENOSPC);
}

static void a_domain_per_machine_still_means_one_fragment_each(void **state)
{
    struct up_candidate s[6];

    (void)state;
    stores_on(s, "112233");
    assert_int_equal(place(s, 6, 0).count, 5);
    for (unsigned i = 0; i < 6; i++)
        s[i].domain = s[i].machine;
    assert_int_equal(place(s, 6, 0).count, 3);
}

static void buckets_are_no_machines(void **state)
{
    struct up_candidate s[7];

    (void)state;
    stores_on(s, "1111100");
    s[5].place = s[6].place = VS_PLACE_BUCKET;
    assert_int_equal(place(s, 7, 0).red.k, 3);
}

static void copies_go_to_every_machine_first(void **state)
{
    struct up_candidate s[8];
    uint16_t entry[5];

    (void)state;
    stores_on(s, "11111123");
    assert_int_equal(up_choose_copies(s, 8, &(struct node_set){ { 0xfe } }, 0, 5, entry), 5);
    assert_memory_equal(entry, ((uint16_t[]){ 1, 6, 7, 2, 3 }), sizeof(entry));
    assert_int_equal(up_choose_copies(s, 8, &(struct node_set){ { 0x03 } }, 1, 5, entry), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_machine_that_is_away_stops_no_write_but_a_full_one_does),
        cmocka_unit_test(a_domain_per_machine_still_means_one_fragment_each),
        cmocka_unit_test(buckets_are_no_machines),
        cmocka_unit_test(copies_go_to_every_machine_first),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
