/* acl: validity, permissions, and the marks by which older versions refuse ACLs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/model/acl.h"
#include "meta/model/entry.h"
#include "meta/model/record.h"
#include "tests/support/acl_sample.h"

#include <errno.h>
#include <unistd.h>

static const uint8_t shared[] = { ACL_SHARED };

static void only_complete_ordered_lists_are_valid(void **state)
{
    const uint8_t no_mask[] = { ACL_HEAD, ACL_BASE(1, 6), ACL_FOR(2, 7, 6), ACL_BASE(4, 4),
                                ACL_BASE(32, 0) };
    const uint8_t unordered[] = { ACL_HEAD, ACL_BASE(4, 4), ACL_BASE(1, 6), ACL_BASE(32, 0) };
    const uint8_t twice[] = { ACL_PLAIN, ACL_BASE(32, 0) },
                  unknown[] = { ACL_PLAIN, ACL_BASE(64, 0) };

    (void)state;
    for (size_t len = 0; len <= sizeof(shared); len++)
        assert_int_equal(acl_is_valid(shared, len), len == sizeof(shared));
    assert_false(acl_is_valid(no_mask, sizeof(no_mask)));
    assert_false(acl_is_valid(unordered, sizeof(unordered)));
    assert_false(acl_is_valid(twice, sizeof(twice)));
    assert_false(acl_is_valid(unknown, sizeof(unknown)));
}

static bool permits(uint32_t mode, uint32_t uid, uint32_t gid, uint32_t group, unsigned access)
{
    const struct acl_user who = { .uid = uid, .gid = gid, .groups = &group, .group_count = 1 };
    const struct ns_attr attr = { .mode = mode, .uid = 1, .gid = 2 };

    return acl_permits(&who, &attr, shared, sizeof(shared), access);
}

static void the_first_class_that_matches_decides_within_the_mask(void **state)
{
    (void)state;
    assert_false(permits(0074, 1, 8, 8, R_OK));
    assert_true(permits(0774, 7, 9, 9, R_OK | W_OK));
    assert_false(permits(0754, 7, 9, 9, W_OK));
    assert_false(permits(0774, 7, 2, 2, X_OK));
    assert_false(permits(0774, 3, 2, 2, R_OK));
    assert_true(permits(0774, 3, 2, 8, R_OK));
    assert_false(permits(0774, 3, 2, 8, R_OK | X_OK)); /* One entry must allow all of it. */
    assert_false(permits(0774, 3, 9, 9, R_OK));
    assert_true(permits(0774, 3, 4, 4, R_OK));
    assert_true(permits(0704, 3, 9, 9, R_OK)); /* as in Linux, with an empty mask */
}

static void attributes_with_an_acl_have_a_kind_of_content_that_older_versions_refuse(void **state)
{
    struct ns_attr attr = { .flags = NS_F_ACL, .content = NS_CONTENT_INLINE };
    struct vs_buf bytes = { 0 };
    struct vs_wr w = vs_wr_init(&bytes, 1000);
    struct vs_rd r;

    (void)state;
    ns_attr_fields(&(struct vs_fields){ .w = &w }, &attr);
    assert_int_equal(bytes.data[bytes.len - 1], 0x81);
    r = vs_rd_init(bytes.data, bytes.len);
    ns_attr_fields(&(struct vs_fields){ .r = &r }, &attr);
    assert_int_equal(vs_rd_done(&r), 0);
    assert_int_equal(attr.content, NS_CONTENT_INLINE);
    vs_buf_close(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_complete_ordered_lists_are_valid),
        cmocka_unit_test(the_first_class_that_matches_decides_within_the_mask),
        cmocka_unit_test(attributes_with_an_acl_have_a_kind_of_content_that_older_versions_refuse),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
