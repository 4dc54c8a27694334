/* acl: validity, permissions, and the marks by which older versions refuse ACLs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/rand.h"
#include "meta/model/acl.h"
#include "meta/model/entry.h"
#include "meta/model/record.h"
#include "tests/support/acl_sample.h"

#include <errno.h>
#include <string.h>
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

/* ---- widening, compared with the access of every kind of user ---- */

struct sample {
    uint8_t bytes[ACL_PLAIN_BYTES + 5 * 8];
    struct acl_rights rights;
};

static void sample_add(struct sample *s, const uint8_t entry[8])
{
    memcpy(s->bytes + s->rights.len, entry, 8);
    s->rights.len += 8;
}

/* Entries are likely to allow much if `is_wide`, so that a fair share of changes only narrows. */
static uint8_t some_bits(struct vs_rand *rand, bool is_wide)
{
    const uint64_t a = vs_rand_u64(rand), b = vs_rand_u64(rand);

    return (is_wide ? a | b : a & b) & 6;
}

static void sample_draw(struct sample *s, struct vs_rand *rand, bool is_wide)
{
    const uint64_t has = vs_rand_u64(rand);

    *s = (struct sample){ .bytes = { ACL_HEAD }, .rights = { .acl = s->bytes, .len = 4 } };
    sample_add(s, (uint8_t[]){ ACL_BASE(1, 6) });
    if ((has & 1) != 0)
        sample_add(s, (uint8_t[]){ ACL_FOR(2, 7, some_bits(rand, is_wide)) });
    sample_add(s, (uint8_t[]){ ACL_BASE(4, some_bits(rand, is_wide)) });
    for (uint8_t group = 3; group <= 4; group++)
        if ((has >> group & 1) != 0)
            sample_add(s, (uint8_t[]){ ACL_FOR(8, group, some_bits(rand, is_wide)) });
    sample_add(s, (uint8_t[]){ ACL_BASE(16, some_bits(rand, true)) });
    sample_add(s, (uint8_t[]){ ACL_BASE(32, some_bits(rand, is_wide)) });
    s->rights.mode = acl_mode(s->bytes, s->rights.len, 0);
    if ((has & 0x300) == 0)
        s->rights.len = 0;
}

static bool allows(const struct acl_rights *r, const struct acl_user *who, unsigned access)
{
    const struct ns_attr attr = { .mode = r->mode, .uid = 1, .gid = 2 };

    return acl_permits(who, &attr, r->acl, r->len, access);
}

static bool somebody_gains(const struct acl_rights *from, const struct acl_rights *to)
{
    for (unsigned kind = 0; kind < 16; kind++) {
        const uint32_t groups[] = { kind & 1 ? 2 : 9, kind & 2 ? 3 : 9, kind & 4 ? 4 : 9 };
        const struct acl_user who = { kind & 8 ? 7 : 9, 9, groups, 3, false };

        for (unsigned access = 1; access <= 7; access++)
            if (allows(to, &who, access) && !allows(from, &who, access))
                return true;
    }
    return false;
}

static void a_change_widens_if_any_user_gains_access(void **state)
{
    unsigned narrowing = 0, accepted = 0;
    struct sample from, to;
    struct vs_rand rand;

    (void)state;
    vs_rand_init(&rand, 1);
    for (unsigned round = 0; round < 50000; round++) {
        sample_draw(&from, &rand, true);
        sample_draw(&to, &rand, round % 2 == 0);
        assert_false(acl_widens(&from.rights, &from.rights));
        if (somebody_gains(&from.rights, &to.rights)) {
            assert_true(acl_widens(&from.rights, &to.rights));
            continue;
        }
        narrowing++;
        accepted += !acl_widens(&from.rights, &to.rights);
    }
    assert_true(narrowing > 5000);
    assert_int_equal(accepted, narrowing);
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
        cmocka_unit_test(a_change_widens_if_any_user_gains_access),
        cmocka_unit_test(attributes_with_an_acl_have_a_kind_of_content_that_older_versions_refuse),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
