/* The permissions of a file that replaces another. With real files: tests/e2e/cases/web_replace.sh.
 */
#include "fs/web/replacement.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

enum { ROOT, ANNA, BEN, OTHER, IDS };

static const uint32_t modes[] = { 0600, 0604, 0640, 0644, 0660, 0664, 0666, 0400 };
#define MODES (sizeof(modes) / sizeof(modes[0]))
#define FILES (MODES * OTHER * OTHER)

static void make_file(size_t n, struct permissions *ret)
{
    permissions_init(ret, (uint32_t)(n % OTHER), (uint32_t)(n / OTHER % OTHER),
                     modes[n / OTHER / OTHER]);
}

static bool may_read(const struct acl_user *who, const struct permissions *p)
{
    const struct ns_attr attr = { .mode = S_IFREG | p->mode, .uid = p->uid, .gid = p->gid };

    return acl_permits(who, &attr, p->acl, p->acl_bytes, R_OK);
}

static void check_readers(const struct permissions *file, const struct permissions *replaced,
                          const struct permissions *result)
{
    for (uint32_t n = IDS; n < IDS * IDS; n++) {
        const struct acl_user who = { .uid = n / IDS, .gid = n % IDS };

        if (who.uid == result->uid || who.uid == file->uid || who.uid == replaced->uid)
            continue; /* An owner could always run chmod. */
        if (may_read(&who, result))
            assert_true(may_read(&who, file) && may_read(&who, replaced));
    }
}

static void nobody_gains_access_to_the_name_or_the_content(void **state)
{
    struct permissions file, replaced, result;

    (void)state;
    for (size_t n = 0; n < FILES * FILES; n++) {
        make_file(n % FILES, &file);
        make_file(n / FILES, &replaced);
        for (uint32_t id = ROOT; id <= ANNA; id++) {
            replacement_decide(&file, &replaced, &(struct acl_user){ .uid = id, .gid = id },
                               &result);
            check_readers(&file, &replaced, &result);
            assert_true(result.uid == file.uid || (id == ROOT && file.uid == ROOT));
        }
    }
}

static void roots_file_goes_to_the_owner_only_if_she_could_read_it(void **state)
{
    const struct acl_user root = { .uid = ROOT };
    struct permissions file, replaced, result;

    (void)state;
    permissions_init(&replaced, ANNA, BEN, 0640);
    permissions_init(&file, ROOT, ROOT, 0644);
    replacement_decide(&file, &replaced, &root, &result);
    assert_memory_equal(&result, &replaced, sizeof(result));
    permissions_init(&file, ROOT, ROOT, 0600);
    replacement_decide(&file, &replaced, &root, &result);
    assert_memory_equal(&result, &file, sizeof(result));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nobody_gains_access_to_the_name_or_the_content),
        cmocka_unit_test(roots_file_goes_to_the_owner_only_if_she_could_read_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
