/* parity: which disks form a group, and which of them is suspected. */
#include "fs/admin/disks/parity.h"
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct uuid {
    uint64_t high, low;
};

static struct disk_list list;
static uint64_t seed;

/* splitmix64, whose outputs have no linear relation */
static uint64_t next_random(void)
{
    uint64_t z = seed += 0x9e3779b97f4a7c15;

    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return z ^ z >> 31;
}

static int reset(void **state)
{
    (void)state;
    memset(&list, 0, sizeof(list));
    seed = 0;
    return 0;
}

static void add_disk(struct uuid uuid)
{
    struct host_disk *d = &list.disks[list.count++];

    snprintf(d->fs_device, sizeof(d->fs_device), "/dev/any");
    snprintf(d->fs_uuid, sizeof(d->fs_uuid), "%016" PRIx64 "-%016" PRIx64, uuid.high, uuid.low);
    d->was_read = true;
}

/* Returns the UUID of their parity. */
static struct uuid add_data_disks(unsigned count)
{
    struct uuid parity = {};

    while (count-- > 0) {
        const uint64_t high = next_random(), low = next_random();

        add_disk((struct uuid){ high, low });
        parity.high ^= high;
        parity.low ^= low;
    }
    return parity;
}

static void each_member_finds_its_own_array(void **state)
{
    (void)state;
    add_disk(add_data_disks(3));
    (void)add_data_disks(1);
    add_disk(add_data_disks(27));
    for (unsigned i = 0; i < list.count; i++) {
        const struct parity_group group = parity_find_group(&list, &list.disks[i]);
        const unsigned first = i < 4 ? 0 : 5;

        if (i == 4)
            assert_int_equal(group.count, 0);
        else
            assert_int_equal(group.count, i < 4 ? 4 : 28);
        for (unsigned n = 0; n < group.count; n++)
            assert_int_equal(group.members[n], first + n);
    }
}

static void unrelated_disks_form_no_group_however_many(void **state)
{
    (void)state;
    (void)add_data_disks(HOST_DISKS_MAX);
    for (unsigned i = 0; i < list.count; i += 51)
        assert_int_equal(parity_find_group(&list, &list.disks[i]).count, 0);
}

static void a_clone_or_an_incomplete_array_is_no_group(void **state)
{
    (void)state;
    add_disk(add_data_disks(1));
    add_disk(add_data_disks(3));
    list.disks[3].fs_uuid[0] = '\0';
    for (unsigned i = 0; i < list.count; i++)
        assert_int_equal(parity_find_group(&list, &list.disks[i]).count, 0);
}

static void a_disk_is_suspected_only_if_all_others_are_readable_data_disks(void **state)
{
    struct parity_group group;

    (void)state;
    add_disk(add_data_disks(3));
    group = parity_find_group(&list, &list.disks[0]);
    assert_null(parity_find_suspect(&list, &group));
    list.disks[3].was_read = false;
    assert_ptr_equal(parity_find_suspect(&list, &group), &list.disks[3]);
    list.disks[1].was_read = false;
    assert_null(parity_find_suspect(&list, &group));
    list.disks[1].is_mounted = true;
    assert_ptr_equal(parity_find_suspect(&list, &group), &list.disks[3]);
    list.disks[0].is_parity = true;
    assert_null(parity_find_suspect(&list, &group));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(each_member_finds_its_own_array, reset),
        cmocka_unit_test_setup(unrelated_disks_form_no_group_however_many, reset),
        cmocka_unit_test_setup(a_clone_or_an_incomplete_array_is_no_group, reset),
        cmocka_unit_test_setup(a_disk_is_suspected_only_if_all_others_are_readable_data_disks,
                               reset),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
