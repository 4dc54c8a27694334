/* What may be erased, and which answer confirms it. */
#include "fs/admin/disks/erase_rule.h"
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const struct erase_facts harmless = {
    .is_owner_asked = true, .has_unique_serial = true, .is_unused = true, .is_fully_read = true
};

#define assert_refused(change, words)                                                              \
    do {                                                                                           \
        struct erase_facts facts = harmless;                                                       \
                                                                                                   \
        facts.change;                                                                              \
        assert_non_null(erase_find_refusal(&facts));                                               \
        assert_non_null(strstr(erase_find_refusal(&facts), words));                                \
    } while (0)

static void each_fact_alone_refuses(void **state)
{
    (void)state;
    assert_null(erase_find_refusal(&harmless));
    assert_non_null(erase_find_refusal(&(struct erase_facts){ 0 }));
    assert_refused(is_owner_asked = false, "terminal");
    assert_refused(has_unique_serial = false, "serial");
    assert_refused(is_unused = false, "in use");
    assert_refused(is_fully_read = false, "cannot be read");
    assert_refused(has_mirror = true, "mirror");
    assert_refused(node_count = 1, "not removed");
    assert_refused(is_listed_as_node = true, "has a node");
    assert_refused(is_in_fstab = true, "fstab");
}

static void every_node_of_the_disk_must_be_removed(void **state)
{
    struct erase_facts facts = harmless;

    (void)state;
    facts.node_count = 2;
    facts.removed_node_count = 1;
    assert_non_null(erase_find_refusal(&facts));
    facts.removed_node_count = 2;
    assert_null(erase_find_refusal(&facts));
}

static void a_removed_node_is_marked_and_ours_and_not_listed(void **state)
{
    const struct vs_id ours = { { 1 } }, theirs = { { 2 } }, down[] = { { { 3 } }, { { 4 } } };
    const struct erase_library library = { true, ours, down, 2 };
    const struct erase_library unknown = { false, ours, NULL, 0 };
    const struct vs_id uuid = { { 5 } };

    (void)state;
    assert_true(erase_node_is_removed(&(struct erase_node){ true, ours, uuid, true }, &library));
    assert_false(erase_node_is_removed(&(struct erase_node){ true, ours, uuid, true }, &unknown));
    assert_false(erase_node_is_removed(&(struct erase_node){ false, ours, uuid, true }, &library));
    assert_false(erase_node_is_removed(&(struct erase_node){ true, theirs, uuid, true }, &library));
    assert_false(erase_node_is_removed(&(struct erase_node){ true, ours, uuid, false }, &library));
    assert_false(
        erase_node_is_removed(&(struct erase_node){ true, ours, down[1], true }, &library));
}

static void only_the_end_of_the_serial_number_confirms(void **state)
{
    static const char *const wrong[] = {
        "", "y", "yes", "no", "K7A", "WD-1", "3K7B", "xWD-123K7A"
    };

    (void)state;
    assert_true(erase_serial_matches("WD-123K7A", "3K7A"));
    assert_true(erase_serial_matches("WD-123K7A", "wd-123k7a"));
    assert_true(erase_serial_matches("A1", "A1"));
    assert_false(erase_serial_matches("A1", "1"));
    assert_false(erase_serial_matches("", ""));
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        assert_false(erase_serial_matches("WD-123K7A", wrong[i]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_fact_alone_refuses),
        cmocka_unit_test(every_node_of_the_disk_must_be_removed),
        cmocka_unit_test(a_removed_node_is_marked_and_ours_and_not_listed),
        cmocka_unit_test(only_the_end_of_the_serial_number_confirms),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
