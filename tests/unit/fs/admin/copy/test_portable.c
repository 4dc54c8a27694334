/* portable: what belongs to a source's file system. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/admin/copy/portable.h"

#include <string.h>

#define WORD(n)        "\0\0\0" n
#define ACE(type, who) WORD(type) WORD("\0") WORD("\1") who
#define IS_MODE(bytes) copy_nfs4_acl_is_mode(bytes, sizeof(bytes) - 1)
#define OWNER          WORD("\6") "OWNER@\0\0"
#define EVERYONE       WORD("\11") "EVERYONE@\0\0\0"
#define SOMEBODY       WORD("\4") "4321"

static void only_the_attributes_of_users_and_acls_are_copied(void **state)
{
    static const char *const copied[] = { "user.DOSATTRIB", "security.NTACL", "trusted.note",
                                          "system.posix_acl_access", "system.nfs4_acl_xdr" };
    static const char *const left[] = { "btrfs.compression",    "user.vstack.size",
                                        "user.vstackfs.origin", "trusted.SGI_ACL_FILE",
                                        "system.nfs4_dacl",     "system.ntfs_times" };

    (void)state;
    for (size_t i = 0; i < sizeof(copied) / sizeof(copied[0]); i++)
        assert_true(copy_xattr_is_portable(copied[i]));
    for (size_t i = 0; i < sizeof(left) / sizeof(left[0]); i++)
        assert_false(copy_xattr_is_portable(left[i]));
}

static void an_nfs4_acl_that_names_somebody_is_more_than_the_mode(void **state)
{
    (void)state;
    assert_true(IS_MODE(WORD("\2") ACE("\0", OWNER) ACE("\1", EVERYONE)));
    assert_true(IS_MODE(WORD("\1") ACE("\2", SOMEBODY)));
    assert_false(IS_MODE(WORD("\2") ACE("\0", OWNER) ACE("\1", SOMEBODY)));
}

static void a_truncated_nfs4_acl_is_not_taken_for_the_mode(void **state)
{
    static const char acl[] = WORD("\2") ACE("\0", OWNER) ACE("\0", EVERYONE);

    (void)state;
    for (size_t len = 1; len < sizeof(acl) - 4; len++)
        assert_false(copy_nfs4_acl_is_mode(acl, len));
}

static void a_content_file_is_known_by_its_header(void **state)
{
    (void)state;
    assert_true(copy_may_be_snapraid("content"));
    assert_true(copy_is_snapraid("content", "SNAPCNT2", 8));
    assert_false(copy_is_snapraid("snapraid.content", "my notes", 8));
    assert_true(copy_is_snapraid("snapraid.2-parity", "", 0));
    assert_false(copy_may_be_snapraid("gender-parity.mkv"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_attributes_of_users_and_acls_are_copied),
        cmocka_unit_test(an_nfs4_acl_that_names_somebody_is_more_than_the_mode),
        cmocka_unit_test(a_truncated_nfs4_acl_is_not_taken_for_the_mode),
        cmocka_unit_test(a_content_file_is_known_by_its_header),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
