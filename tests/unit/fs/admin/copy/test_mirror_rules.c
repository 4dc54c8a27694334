/* mirror_rules: which names a mirror may delete. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/admin/copy/mirror_rules.h"

static void only_a_listed_copy_is_the_mirrors_own(void **state)
{
    (void)state;
    for (unsigned bits = 0; bits < 32; bits++) {
        const struct mirror_evidence e = { .has_list = true,
                                           .has_origin = bits & 1,
                                           .is_listed = bits & 2,
                                           .is_directory = bits & 4,
                                           .has_source_path = bits & 8,
                                           .has_source_moved = bits & 16 };

        assert_int_equal(mirror_claim_decide(&e) == MIRROR_CLAIM_OWN, e.has_origin && e.is_listed);
        assert_int_equal(mirror_claim_decide(&e) == MIRROR_CLAIM_FOREIGN, !e.has_origin);
    }
}

static void without_a_list_the_source_must_explain_a_copy(void **state)
{
    struct mirror_evidence e = { .has_origin = true };

    (void)state;
    assert_int_equal(mirror_claim_decide(&e), MIRROR_CLAIM_UNPROVEN);
    e.has_source_moved = true;
    assert_int_equal(mirror_claim_decide(&e), MIRROR_CLAIM_OWN);
    e.has_origin = false;
    assert_int_equal(mirror_claim_decide(&e), MIRROR_CLAIM_FOREIGN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_listed_copy_is_the_mirrors_own),
        cmocka_unit_test(without_a_list_the_source_must_explain_a_copy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
