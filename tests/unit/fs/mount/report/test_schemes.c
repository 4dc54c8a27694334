/* The share of files that failed disks destroy, compared with a count of all cases. */
#include "fs/mount/report/schemes.h"
#include "fs/mount/write/statfs.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define DISKS_MAX 12

/* The file is on the first k+m disks. */
static double counted_share(const struct vs_redundancy *red, unsigned disks, unsigned failed)
{
    unsigned sets = 0, losses = 0;

    for (unsigned set = 0; set < 1u << disks; set++) {
        if ((unsigned)__builtin_popcount(set) != failed)
            continue;
        sets++;
        losses += __builtin_popcount(set & ((1u << (red->k + red->m)) - 1)) > red->m;
    }
    return (double)losses / sets;
}

static void the_loss_share_is_that_of_all_sets_of_failed_disks(void **state)
{
    (void)state;
    for (unsigned disks = 3; disks <= DISKS_MAX; disks++) {
        for (uint8_t m = 1; m <= 2; m++) {
            for (struct vs_redundancy red = { VS_RED_RS, 1, m }; red.k <= disks - m; red.k++) {
                for (unsigned failed = 2; failed <= 3; failed++)
                    assert_float_equal(schemes_loss_share(&red, disks, failed),
                                       counted_share(&red, disks, failed), 1e-6);
            }
        }
    }
}

/* The rest of the large disks only takes narrower chunks. */
static void the_smallest_disk_limits_a_scheme_that_uses_all(void **state)
{
    const struct statfs_store stores[] = {
        { 1, 1, 20, 0 }, { 2, 2, 20, 0 }, { 3, 3, 20, 0 }, { 4, 4, 4, 0 }
    };

    (void)state;
    assert_int_equal(statfs_room(stores, 4, &(struct vs_redundancy){ VS_RED_RS, 3, 1 }), 12);
    assert_int_equal(statfs_room(stores, 4, &(struct vs_redundancy){ VS_RED_RS, 2, 1 }), 42);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_loss_share_is_that_of_all_sets_of_failed_disks),
        cmocka_unit_test(the_smallest_disk_limits_a_scheme_that_uses_all),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
