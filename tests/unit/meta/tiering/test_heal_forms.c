/* Which files the change feed makes due for a check of their redundancy scheme. */
#include "meta/replica/replica.h"
#include "meta/tiering/heal_forms.h"
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>

#include <cmocka.h>

static void a_file_without_chunks_needs_no_check(void **state)
{
    struct meta_replica_config config = {
        .create = true, .in_memory = true, .clock = &vs_clock_system, .cluster = { { 9 } }
    };
    struct ns_entry create = {
        .kind = NS_E_CREATE,
        .parent = NS_INO_ROOT,
        .name = "small",
        .name_len = 5,
        .attr = { .mode = S_IFREG | 0644 },
        .content = { .kind = NS_CONTENT_INLINE, .bytes = "abc", .bytes_len = 3, .size = 3 }
    };
    struct heal_forms forms = { .clock = &vs_clock_system };

    (void)state;
    assert_int_equal(meta_replica_alone(&forms.meta, &config), 0);
    assert_true(heal_forms_update(&forms));
    assert_int_equal(meta_change(forms.meta, forms.clock, &create, NULL), 0);
    assert_true(heal_forms_update(&forms));
    assert_int_equal(forms.written.len, 0);
    heal_forms_close(&forms);
    meta_client_stop(forms.meta);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(a_file_without_chunks_needs_no_check) };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
