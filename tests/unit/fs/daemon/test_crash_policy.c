/* Repeated crashes end in errors; kills of workers that make progress never do. */
#include "fs/daemon/crash_policy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define CRASHES_MAX 1000

/* Return the number of the crash that ends the mount, or 0. *ret_fails: the same for requests. */
static unsigned repeat(struct crash c, unsigned *ret_fails)
{
    struct crash_policy p = { 0 };

    *ret_fails = 0;
    for (unsigned n = 1; n <= CRASHES_MAX; n++) {
        struct crash_decision d = crash_policy_decide(&p, &c);

        if (d.fails_resent && *ret_fails == 0)
            *ret_fails = n;
        if (d.gives_up)
            return n;
    }
    return 0;
}

static void workers_that_make_progress_are_always_replaced(void **state)
{
    unsigned fails;

    (void)state;
    assert_int_equal(repeat((struct crash){ .was_killed = true, .was_ready = true }, &fails), 0);
    assert_int_equal(fails, 0);
    assert_int_equal(
        repeat((struct crash){ .was_ready = true, .served_ms = CRASH_QUICK_MS }, &fails), 0);
}

static void a_fatal_request_fails_before_the_mount_ends(void **state)
{
    struct crash c = { .was_ready = true, .left_resent = true };
    unsigned fails;

    (void)state;
    assert_int_equal(repeat(c, &fails), 6);
    assert_int_equal(fails, 3);
    c.was_killed = true; /* for lack of memory */
    assert_int_equal(repeat(c, &fails), 24);
    assert_int_equal(fails, 12);
}

static void workers_that_do_not_last_end_the_mount(void **state)
{
    unsigned fails;

    (void)state;
    assert_int_equal(repeat((struct crash){ .was_ready = false }, &fails), 6);
    assert_int_equal(repeat((struct crash){ .was_ready = true }, &fails), CRASH_QUICK_MAX);
    assert_int_equal(fails, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(workers_that_make_progress_are_always_replaced),
        cmocka_unit_test(a_fatal_request_fails_before_the_mount_ends),
        cmocka_unit_test(workers_that_do_not_last_end_the_mount),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
