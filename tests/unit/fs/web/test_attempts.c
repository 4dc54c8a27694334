/* How long who guesses passwords must wait, and who need not. */
#include "fs/web/attempts.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define S INT64_C(1000000000)

static struct attempts attempts;

static int setup(void **state)
{
    (void)state;
    memset(&attempts, 0, sizeof(attempts));
    return 0;
}

static void delays_double_up_to_a_limit(void **state)
{
    int64_t now = 1000 * S, wait, last = 0;

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(attempts_begin(&attempts, "anna", "10.0.0.1", now), 0);
    for (unsigned i = 0; i < 14; i++) {
        wait = attempts_begin(&attempts, "anna", "10.0.0.1", now);
        assert_true(wait == (i == 0 ? S : 2 * last) || wait == 900 * S);
        /* Who asks too early gains and loses nothing. */
        assert_int_equal(attempts_begin(&attempts, "anna", "10.0.0.1", now + wait - 1), 1);
        now += wait;
        last = wait;
        assert_int_equal(attempts_begin(&attempts, "anna", "10.0.0.1", now), 0);
    }
    assert_int_equal(last, 900 * S);
    now += ATTEMPTS_FORGET_NS + 1;
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(attempts_begin(&attempts, "anna", "10.0.0.1", now), 0);
}

static void nobody_is_locked_out_by_others(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 100; i++)
        (void)attempts_begin(&attempts, "anna", "10.0.0.1", S);
    assert_true(attempts_begin(&attempts, "anna", "10.0.0.1", S) > 0);
    assert_int_equal(attempts_begin(&attempts, "anna", "10.0.0.2", S), 0);
    assert_int_equal(attempts_begin(&attempts, "bob", "10.0.0.1", S), 0);
}

static void many_names_from_one_address_wait_too(void **state)
{
    unsigned allowed = 0;
    char name[16];

    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        snprintf(name, sizeof(name), "user%u", i);
        allowed += attempts_begin(&attempts, name, "10.0.0.1", S) == 0;
    }
    assert_int_equal(allowed, 20);
}

static void who_succeeds_may_go_on(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        assert_int_equal(attempts_begin(&attempts, "anna", "10.0.0.1", S), 0);
        attempts_succeed(&attempts, "anna", "10.0.0.1");
    }
    /* But own successes do not hide guesses at the names of others. */
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(attempts_begin(&attempts, "bob", "10.0.0.1", S), 0);
    assert_int_equal(attempts_begin(&attempts, "anna", "10.0.0.1", S), 0);
    attempts_succeed(&attempts, "anna", "10.0.0.1");
    assert_true(attempts_begin(&attempts, "bob", "10.0.0.1", S) > 0);
}

static void a_full_table_forgets_the_oldest(void **state)
{
    char address[32];

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        (void)attempts_begin(&attempts, "anna", "first", S);
    for (unsigned i = 0; i < ATTEMPTS_MAX; i++) {
        if (i == ATTEMPTS_MAX / 4)
            assert_true(attempts_begin(&attempts, "anna", "first", 2 * S - 1) > 0);
        snprintf(address, sizeof(address), "address%u", i);
        assert_int_equal(attempts_begin(&attempts, "anna", address, 2 * S), 0);
    }
    assert_int_equal(attempts_begin(&attempts, "anna", "first", 2 * S - 1), 0);
}

#define ATTEMPT_TEST(t) cmocka_unit_test_setup(t, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ATTEMPT_TEST(delays_double_up_to_a_limit),
        ATTEMPT_TEST(nobody_is_locked_out_by_others),
        ATTEMPT_TEST(many_names_from_one_address_wait_too),
        ATTEMPT_TEST(who_succeeds_may_go_on),
        ATTEMPT_TEST(a_full_table_forgets_the_oldest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
