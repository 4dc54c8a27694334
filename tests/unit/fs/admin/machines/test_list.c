/* The list of machines: its edits, and what it accepts. */
#include "common/base/err.h"
#include "fs/admin/machines/list.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct machine_list list, parsed;
static char why[VS_WHY_BYTES];

static int add(const char *name, const char *address, uint8_t uuid)
{
    struct machine m = { .uuid.b = { uuid } };

    snprintf(m.name, sizeof(m.name), "%s", name);
    snprintf(m.address, sizeof(m.address), "%s", address);
    return machine_list_add(&list, &m, why);
}

static int one_machine(void **state)
{
    (void)state;
    memset(&list, 0, sizeof(list));
    list.revision = 1;
    add("alpha", "10.0.0.1", 1);
    machine_list_add_replica(&list, &list.machines[0], 0);
    return machine_list_add_disk(&list, "alpha", "/disks/my disk", why);
}

static void a_list_is_parsed_as_it_was_printed(void **state)
{
    char *text, *again;

    (void)state;
    add("beta", "fd00::2", 2);
    machine_list_add_replica(&list, &list.machines[1], 1);
    snprintf(list.disks[0].error, sizeof(list.disks[0].error), "not empty");
    assert_int_equal(machine_list_print(&list, &text, why), 0);
    assert_int_equal(machine_list_parse(&parsed, text, strlen(text), why), 0);
    assert_int_equal(machine_list_print(&parsed, &again, why), 0);
    assert_string_equal(text, again);
    assert_int_equal(parsed.machines[0].replica, 0);
    assert_int_equal(parsed.machines[1].replaces, 1);
    assert_string_equal(parsed.disks[0].error, "not empty");
    free(text);
    free(again);
}

static void repeated_edits_change_nothing(void **state)
{
    (void)state;
    assert_int_equal(add("alpha", "10.0.0.1", 1), 0);
    assert_int_equal(machine_list_add_disk(&list, "alpha", "/disks/my disk", why), 0);
    assert_int_equal(list.machine_count, 1);
    assert_int_equal(list.disk_count, 1);
    assert_int_equal(add("alpha", "10.0.0.9", 9), -EEXIST);
    assert_int_equal(add("beta", "10.0.0.1", 2), -EEXIST);
}

static void ports_are_reused_and_ids_are_not(void **state)
{
    (void)state;
    assert_int_equal(machine_list_add_disk(&list, "alpha", "/disks/2", why), 1);
    machine_list_remove_disk(&list, "n1");
    assert_int_equal(machine_list_add_disk(&list, "alpha", "/disks/3", why), 1);
    assert_string_equal(list.disks[1].id, "n3");
    assert_int_equal(list.disks[1].port, MACHINE_NODE_PORT_FIRST);
    machine_list_remove(&list, "alpha");
    assert_int_equal(list.disk_count + list.machine_count, 0);
}

static void the_third_machine_makes_three_replicas(void **state)
{
    (void)state;
    add("beta", "10.0.0.2", 2);
    assert_false(machine_list_grow(&list));
    add("gamma", "10.0.0.3", 3);
    assert_true(machine_list_grow(&list));
    add("delta", "10.0.0.4", 4);
    assert_false(machine_list_grow(&list));
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(list.machines[i].replica, (i + 1) % 4);
}

static void values_that_would_change_a_unit_are_refused(void **state)
{
    static const char *const paths[] = { "disk", "/a\nB=c", "/a\"b", "/$HOME", "/a\\", "/\xff" };
    static const char *const addresses[] = { "", "a --insecure-lan", "nas:7100", "a,b", "[::1]" };
    char *text;

    (void)state;
    for (unsigned i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
        assert_int_equal(machine_list_add_disk(&list, "alpha", paths[i], why), -EINVAL);
    for (unsigned i = 0; i < sizeof(addresses) / sizeof(addresses[0]); i++)
        assert_int_equal(machine_check_address(addresses[i], why), -EINVAL);
    assert_int_equal(machine_list_print(&list, &text, why), 0);
    strstr(text, "\"n1\"")[1] = '/';
    assert_int_equal(machine_list_parse(&parsed, text, strlen(text), why), -EINVAL);
    free(text);
}

static void a_recovery_supersedes_all_replicas_and_all_later_lists_of_theirs(void **state)
{
    uint64_t old_revision = list.revision = 5000;
    char *text;

    (void)state;
    add("beta", "10.0.0.2", 2);
    add("gamma", "10.0.0.3", 3);
    assert_true(machine_list_grow(&list));
    assert_int_equal(machine_list_first_replica(&list), 1);
    machine_list_recover(&list, &list.machines[1], 4);
    assert_int_equal(machine_list_print(&list, &text, why), 0);
    assert_int_equal(machine_list_parse(&parsed, text, strlen(text), why), 0);
    free(text);
    assert_true(parsed.revision > 100 * old_revision);
    parsed.revision += old_revision;
    assert_int_equal(machine_list_first_replica(&parsed), 4);
    assert_int_equal(machine_list_replica_count(&parsed), 1);
    assert_int_equal(parsed.machines[1].replica, 4);
    assert_true(parsed.machines[0].is_pending && parsed.machines[2].is_pending);
    assert_false(parsed.machines[1].is_pending);
}

static void a_machine_that_has_not_followed_a_recovery_gets_no_replica(void **state)
{
    (void)state;
    add("beta", "10.0.0.2", 2);
    machine_list_recover(&list, &list.machines[1], 2);
    add("gamma", "10.0.0.3", 3);
    assert_false(machine_list_grow(&list));
    add("delta", "10.0.0.4", 4);
    assert_true(machine_list_grow(&list));
    assert_int_equal(list.machines[0].replica, 0);
    assert_int_equal(list.machines[3].replica, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_list_is_parsed_as_it_was_printed, one_machine),
        cmocka_unit_test_setup(repeated_edits_change_nothing, one_machine),
        cmocka_unit_test_setup(ports_are_reused_and_ids_are_not, one_machine),
        cmocka_unit_test_setup(the_third_machine_makes_three_replicas, one_machine),
        cmocka_unit_test_setup(values_that_would_change_a_unit_are_refused, one_machine),
        cmocka_unit_test_setup(a_recovery_supersedes_all_replicas_and_all_later_lists_of_theirs,
                               one_machine),
        cmocka_unit_test_setup(a_machine_that_has_not_followed_a_recovery_gets_no_replica,
                               one_machine),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
