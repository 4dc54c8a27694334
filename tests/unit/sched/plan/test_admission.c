/* The order in which waiting fetches are admitted. */
#include "sched/plan/admission.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void fetches_are_admitted_in_order_as_bytes_become_free(void **state)
{
    struct vs_list admitted = VS_LIST_INIT(admitted);
    struct admission_entry e[5], never_entered = { 0 };
    struct admission a;

    (void)state;
    admission_init(&a);
    assert_true(admission_enter(&a, &e[0], ADMISSION_BYTES / 2));
    assert_true(admission_enter(&a, &e[1], ADMISSION_BYTES / 2));
    assert_false(admission_enter(&a, &e[2], 1));
    assert_false(admission_enter(&a, &e[3], ADMISSION_BYTES / 2));
    assert_false(admission_enter(&a, &e[4], 1));
    admission_leave(&a, &never_entered, &admitted);
    assert_true(vs_list_empty(&admitted));
    admission_leave(&a, &e[1], &admitted);
    assert_ptr_equal(admitted.next, &e[2].link);
    assert_ptr_equal(admitted.prev, &e[3].link);
    admission_leave(&a, &e[0], &admitted);
    assert_ptr_equal(admitted.prev, &e[4].link);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fetches_are_admitted_in_order_as_bytes_become_free),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
