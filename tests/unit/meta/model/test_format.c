/* Which cluster format an entry needs, and how it is rewritten for an older one. */
#include "meta/model/entry.h"
#include "meta/model/format.h"
#include "meta/model/redundancy_rules.h"
#include "meta/model/trash_subtree.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct ns_entry set_xattr(uint64_t ino, const char *name, const char *value)
{
    return (struct ns_entry){ .kind = NS_E_SETXATTR,
                              .ino = ino,
                              .name = name,
                              .name_len = strlen(name),
                              .value = value,
                              .value_len = strlen(value) };
}

static void an_encoded_entry_carries_the_format_that_it_was_fitted_to(void **state)
{
    const uint8_t newer = 0xf1;

    (void)state;
    for (unsigned format = FORMAT_OLDEST; format <= FORMAT_NEWEST; format++) {
        struct ns_entry e = { .kind = NS_E_RESERVE, .count = 1 };
        struct vs_buf bytes = { 0 };

        assert_int_equal(format_needed(&e), FORMAT_OLDEST);
        assert_int_equal(format_fit(&e, format), 0);
        assert_int_equal(ns_entry_encode(&e, &bytes), 0);
        assert_int_equal(ns_entry_format(bytes.data, bytes.len), format);
        assert_non_null(format_version(format));
        vs_buf_close(&bytes);
    }
    assert_int_equal(ns_entry_format(NULL, 0), 0);
    assert_int_equal(ns_entry_format(&newer, 1), 0);
}

static void publishing_in_format_1_keeps_a_copy_that_would_repair_a_file(void **state)
{
    const struct ns_entry publish = { .kind = NS_E_PUBLISH,
                                      .taken = NS_TAKEN_REFUSE | NS_TAKEN_HEAL | NS_TAKEN_CHECKED,
                                      .ino = 20,
                                      .base_version = 2,
                                      .count = 3 };
    struct ns_entry e = publish;
    struct vs_buf bytes = { 0 };

    (void)state;
    assert_int_equal(format_needed(&e), 2);
    assert_int_equal(format_fit(&e, 2), 0);
    assert_int_equal(e.taken, publish.taken);
    assert_int_equal(e.ino, publish.ino);
    assert_int_equal(format_fit(&e, 1), 0);
    assert_int_equal(e.taken, NS_TAKEN_REFUSE | NS_TAKEN_LOST);
    assert_int_equal(ns_entry_encode(&e, &bytes), 0);
    assert_int_equal(bytes.data[0], 1); /* the only first byte of a PUBLISH in the first release */
    vs_buf_close(&bytes);
}

static void a_new_file_in_format_1_does_not_choose_its_group(void **state)
{
    struct ns_entry e = { .kind = NS_E_CREATE, .set = NS_SET_GID | NS_SET_MTIME };

    (void)state;
    assert_int_equal(format_needed(&e), 2);
    assert_int_equal(format_fit(&e, 1), 0);
    assert_int_equal(e.set, NS_SET_MTIME);
}

static void only_changes_that_format_1_cannot_express_are_refused(void **state)
{
    struct ns_entry refused[] = {
        { .kind = NS_E_MEDIA, .session = 1 },
        set_xattr(NS_INO_ROOT, NS_KEYS_XATTR, "{}"),
        set_xattr(20, REDUNDANCY_XATTR, "rs:9+2"),
        set_xattr(NS_INO_ROOT, REDUNDANCY_RULES_XATTR, "cold=rs:12+4"),
    };
    struct ns_entry accepted[] = {
        { .kind = NS_E_MEDIA },
        { .kind = NS_E_SETATTR, .set = NS_SET_GID },
        set_xattr(20, "user.comment", "rs:9+2"),
        set_xattr(20, REDUNDANCY_XATTR, "rs:8+2"),
        set_xattr(NS_INO_ROOT, REDUNDANCY_RULES_XATTR, "hot=replicate:4"),
    };

    (void)state;
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        assert_int_equal(format_needed(&refused[i]), 2);
        assert_int_equal(format_fit(&refused[i], 1), -EOPNOTSUPP);
        assert_int_equal(format_fit(&refused[i], 2), 0);
    }
    for (size_t i = 0; i < sizeof(accepted) / sizeof(accepted[0]); i++) {
        uint32_t set = accepted[i].set;

        assert_int_equal(format_needed(&accepted[i]), 1);
        assert_int_equal(format_fit(&accepted[i], 1), 0);
        assert_int_equal(accepted[i].set, set);
    }
}

static void format_2_has_no_trash(void **state)
{
    struct ns_entry trash = { .kind = NS_E_TRASH };
    struct ns_entry swap = {
        .kind = NS_E_SWAP, .parent = 1, .name = "a", .name_len = 1, .flags = NS_SWAP_CONTINUES
    };

    (void)state;
    assert_int_equal(format_fit(&trash, 2), -EOPNOTSUPP);
    assert_int_equal(format_needed(&swap), 3);
    assert_int_equal(format_fit(&swap, 2), 0);
    assert_int_equal(format_needed(&swap), 1);
}

static void format_4_has_no_policy_and_no_new_operations_of_the_trash(void **state)
{
    struct ns_entry refused[] = { { .kind = NS_E_TRASH, .flags = TRASH_OP_YIELD_SMALL },
                                  { .kind = NS_E_TRASH, .flags = TRASH_OP_REOPEN },
                                  { .kind = NS_E_SETXATTR,
                                    .name = TRASH_POLICY_XATTR,
                                    .name_len = strlen(TRASH_POLICY_XATTR) } };

    (void)state;
    for (size_t n = 0; n < sizeof(refused) / sizeof(refused[0]); n++) {
        assert_int_equal(format_needed(&refused[n]), 5);
        assert_int_equal(format_fit(&refused[n], 4), -EOPNOTSUPP);
    }
    assert_int_equal(
        format_needed(&(struct ns_entry){ .kind = NS_E_TRASH, .flags = TRASH_OP_EXTRACT }), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_encoded_entry_carries_the_format_that_it_was_fitted_to),
        cmocka_unit_test(publishing_in_format_1_keeps_a_copy_that_would_repair_a_file),
        cmocka_unit_test(a_new_file_in_format_1_does_not_choose_its_group),
        cmocka_unit_test(only_changes_that_format_1_cannot_express_are_refused),
        cmocka_unit_test(format_2_has_no_trash),
        cmocka_unit_test(format_4_has_no_policy_and_no_new_operations_of_the_trash),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
