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
    assert_true(admission_enter(&a, &e[0], ADMISSION_BYTES / 2, 0));
    assert_true(admission_enter(&a, &e[1], ADMISSION_BYTES / 2, 0));
    assert_false(admission_enter(&a, &e[2], 1, 0));
    assert_false(admission_enter(&a, &e[3], ADMISSION_BYTES / 2, 0));
    assert_false(admission_enter(&a, &e[4], 1, 0));
    admission_leave(&a, &never_entered, 1, &admitted);
    assert_true(vs_list_empty(&admitted));
    admission_leave(&a, &e[1], 1, &admitted);
    assert_ptr_equal(admitted.next, &e[2].link);
    assert_ptr_equal(admitted.prev, &e[3].link);
    admission_leave(&a, &e[0], 1, &admitted);
    assert_ptr_equal(admitted.prev, &e[4].link);
}

/* Let `e` leave, and return the one entry that takes its place. */
static struct admission_entry *replace(struct admission *a, struct admission_entry *e,
                                       int64_t now_ns)
{
    struct vs_list admitted = VS_LIST_INIT(admitted);
    struct admission_entry *next;

    admission_leave(a, e, now_ns, &admitted);
    assert_false(vs_list_empty(&admitted));
    assert_ptr_equal(admitted.next, admitted.prev);
    next = vs_list_first(&admitted, struct admission_entry, link);
    vs_list_del(&next->link);
    return next;
}

static void new_streams_wait_until_running_ones_have_a_reserve(void **state)
{
    const int64_t now_ns = 100 * VS_NS_PER_S, reserve_ns = now_ns + ADMISSION_URGENT_NS;
    struct admission_entry first, new_stream, stalled, urgent, soon, later;
    struct admission a;

    (void)state;
    admission_init(&a);
    assert_true(admission_enter(&a, &first, ADMISSION_BYTES, 0));
    assert_false(admission_enter(&a, &later, ADMISSION_BYTES, reserve_ns + 1));
    assert_false(admission_enter(&a, &new_stream, ADMISSION_BYTES, 0));
    assert_false(admission_enter(&a, &urgent, ADMISSION_BYTES, reserve_ns - 1));
    assert_false(admission_enter(&a, &soon, ADMISSION_BYTES, reserve_ns));
    assert_false(admission_enter(&a, &stalled, ADMISSION_BYTES, now_ns - 1));
    assert_ptr_equal(replace(&a, &first, now_ns), &stalled);
    assert_ptr_equal(replace(&a, &stalled, now_ns), &urgent);
    assert_ptr_equal(replace(&a, &urgent, now_ns), &new_stream);
    assert_ptr_equal(replace(&a, &new_stream, now_ns), &soon);
    assert_ptr_equal(replace(&a, &soon, now_ns), &later);
}

static void a_backlog_lasts_a_little_longer_than_the_queue(void **state)
{
    const int64_t now_ns = 100 * VS_NS_PER_S;
    struct admission_entry first, second;
    struct admission a;

    (void)state;
    admission_init(&a);
    assert_true(admission_enter(&a, &first, ADMISSION_BYTES, 0));
    assert_false(admission_has_backlog(&a, now_ns));
    assert_false(admission_enter(&a, &second, 1, now_ns));
    assert_true(admission_has_backlog(&a, now_ns));
    assert_ptr_equal(replace(&a, &first, now_ns), &second);
    assert_true(admission_has_backlog(&a, now_ns + ADMISSION_BACKLOG_NS - 1));
    assert_false(admission_has_backlog(&a, now_ns + ADMISSION_BACKLOG_NS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fetches_are_admitted_in_order_as_bytes_become_free),
        cmocka_unit_test(new_streams_wait_until_running_ones_have_a_reserve),
        cmocka_unit_test(a_backlog_lasts_a_little_longer_than_the_queue),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
