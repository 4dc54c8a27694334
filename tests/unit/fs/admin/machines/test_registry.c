/* The list of machines in real metadata: no change is lost. */
#include "common/base/err.h"
#include "fs/admin/machines/registry.h"
#include "meta/replica/replica.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct registry registry;
static struct machine_list first, list, other;
static char why[VS_WHY_BYTES];

static int open_metadata(void **state)
{
    const struct meta_replica_config config = {
        .in_memory = true, .create = true, .cluster.b = { 1 }, .clock = &vs_clock_system
    };

    (void)state;
    first = (struct machine_list){ .revision = 1, .last_replica = 1, .machine_count = 1 };
    first.machines[0] = (struct machine){ .name = "alpha", .address = "alpha", .replica = 1 };
    return meta_replica_alone(&registry.meta, &config);
}

static int close_metadata(void **state)
{
    (void)state;
    registry_close(&registry);
    return 0;
}

static int add_disk(void *path, struct machine_list *l, char reason[VS_WHY_BYTES])
{
    return machine_list_add_disk(l, "alpha", path, reason) < 0 ? -EINVAL : 0;
}

/* Let `*rivals` other changes overtake this one. */
static int add_disk_late(void *arg, struct machine_list *l, char reason[VS_WHY_BYTES])
{
    for (unsigned *rivals = arg; *rivals > 0; --*rivals) {
        char path[32];

        snprintf(path, sizeof(path), "/rival/%u", other.disk_count);
        assert_int_equal(registry_update(&registry, add_disk, path, &other, reason), 0);
    }
    return add_disk((char[]){ "/late" }, l, reason);
}

static void check_overtaken_by(unsigned count)
{
    unsigned rivals = count;

    other.disk_count = 0;
    assert_int_equal(registry_publish(&registry, &first, why), 0);
    assert_int_equal(registry_update(&registry, add_disk_late, &rivals, &list, why), 0);
    assert_int_equal(registry_read(&registry, &list, why), 0);
    assert_int_equal(list.disk_count, count + 1);
    assert_non_null(machine_list_disk_at(&list, "alpha", "/late"));
}

static void a_concurrent_change_is_repeated(void **state)
{
    (void)state;
    check_overtaken_by(1);
}

static void it_is_repeated_even_if_its_revision_was_deleted_meanwhile(void **state)
{
    (void)state;
    check_overtaken_by(20);
}

static void only_a_newer_list_is_published(void **state)
{
    (void)state;
    assert_int_equal(registry_update(&registry, add_disk, (char[]){ "/a" }, &list, why), -ENOENT);
    assert_int_equal(registry_publish(&registry, &first, why), 0);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(registry_update(&registry, add_disk, (char[]){ "/a" }, &list, why), 0);
    assert_int_equal(registry_publish(&registry, &first, why), 0);
    assert_int_equal(registry_read(&registry, &list, why), 0);
    assert_int_equal(list.revision, 2);
    first.revision = 30; /* The metadata is from an old backup. */
    assert_int_equal(registry_publish(&registry, &first, why), 0);
    assert_int_equal(registry_read(&registry, &list, why), 0);
    assert_int_equal(list.revision, 30);
    assert_int_equal(list.disk_count, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_metadata, close_metadata)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_concurrent_change_is_repeated),
        TEST(it_is_repeated_even_if_its_revision_was_deleted_meanwhile),
        TEST(only_a_newer_list_is_published),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
