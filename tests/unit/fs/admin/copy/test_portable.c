/* portable: what belongs to a source's file system, and what a destination can take. */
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

static void only_what_windows_forbids_is_replaced(void **state)
{
    static const char *const pairs[][2] = {
        { ".Caf\xc3\xa9 100%.mkv", ".Caf\xc3\xa9 100%.mkv" },
        { "a\"*:<>?\\|\nb", "a_________b" },
        { "etc...", "etc.._" },
        { "end ", "end_" },
        { "Caf\xe9.mkv", "Caf%E9.mkv" },
        { "nul.tar.gz", "_nul.tar.gz" },
        { "COM1", "_COM1" },
        { "Con Air.mkv", "Con Air.mkv" },
    };
    char name[COPY_NAME_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        copy_windows_name(pairs[i][0], name);
        assert_string_equal(name, pairs[i][1]);
    }
}

static void the_longest_name_does_not_grow(void **state)
{
    char longest[COPY_NAME_BYTES] = "aux.", name[COPY_NAME_BYTES];

    (void)state;
    memset(longest + 4, 0xff, sizeof(longest) - 5);
    copy_windows_name(longest, name);
    assert_int_equal(strlen(name), COPY_NAME_BYTES - 1);
    assert_memory_equal(name, "_ux.__", 6);
}

static void fat_holds_directories_and_files_below_4_gib(void **state)
{
    const unsigned fat = COPY_NO_SYMLINKS | COPY_NO_LARGE_FILES;

    (void)state;
    assert_null(copy_limit_obstacle(fat, S_IFDIR, 0));
    assert_null(copy_limit_obstacle(fat, S_IFREG, UINT32_MAX));
    assert_non_null(copy_limit_obstacle(fat, S_IFREG, UINT64_C(1) + UINT32_MAX));
    assert_non_null(copy_limit_obstacle(fat, S_IFLNK, 0));
    assert_null(copy_limit_obstacle(COPY_NO_SYMLINKS, S_IFREG, UINT64_MAX));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_attributes_of_users_and_acls_are_copied),
        cmocka_unit_test(an_nfs4_acl_that_names_somebody_is_more_than_the_mode),
        cmocka_unit_test(a_truncated_nfs4_acl_is_not_taken_for_the_mode),
        cmocka_unit_test(a_content_file_is_known_by_its_header),
        cmocka_unit_test(only_what_windows_forbids_is_replaced),
        cmocka_unit_test(the_longest_name_does_not_grow),
        cmocka_unit_test(fat_holds_directories_and_files_below_4_gib),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
