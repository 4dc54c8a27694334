/* When a session ends. */
#include "fs/web/sessions.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define HOUR_NS (INT64_C(3600) * 1000000000)

static struct sessions sessions;
static struct user two[2] = { { .name = "anna", .salt = "a" }, { .name = "bob", .salt = "b" } };
static struct users users = { .v = two, .count = 2 };

static const uint8_t *key(unsigned n)
{
    static uint8_t keys[2][SESSION_KEY_BYTES];
    uint8_t *k = keys[n % 2];

    memset(k, 0, SESSION_KEY_BYTES);
    memcpy(k, &n, sizeof(n));
    return k;
}

static int setup(void **state)
{
    (void)state;
    memset(&sessions, 0, sizeof(sessions));
    users.count = 2;
    two[0].salt[0] = 'a';
    return 0;
}

static void a_key_finds_its_user_until_sign_out(void **state)
{
    (void)state;
    sessions_begin(&sessions, &two[0], key(1), 0);
    sessions_begin(&sessions, &two[1], key(2), 0);
    assert_ptr_equal(sessions_find(&sessions, &users, key(1), 1), &two[0]);
    assert_ptr_equal(sessions_find(&sessions, &users, key(2), 1), &two[1]);
    assert_null(sessions_find(&sessions, &users, key(3), 1));
    sessions_end(&sessions, key(1));
    assert_null(sessions_find(&sessions, &users, key(1), 1));
    assert_ptr_equal(sessions_find(&sessions, &users, key(2), 1), &two[1]);
}

static void it_ends_when_it_is_idle_or_old(void **state)
{
    int64_t now_ns = 0;

    (void)state;
    sessions_begin(&sessions, &two[0], key(1), 0);
    sessions_begin(&sessions, &two[0], key(2), 0);
    for (; now_ns <= SESSION_NS; now_ns += 23 * HOUR_NS)
        assert_non_null(sessions_find(&sessions, &users, key(1), now_ns));
    assert_null(sessions_find(&sessions, &users, key(1), now_ns));
    assert_null(sessions_find(&sessions, &users, key(2), SESSION_IDLE_NS + 1));
}

static void a_new_password_and_a_removed_user_end_it(void **state)
{
    (void)state;
    sessions_begin(&sessions, &two[0], key(1), 0);
    sessions_begin(&sessions, &two[1], key(2), 0);
    two[0].salt[0] = 'x';
    assert_null(sessions_find(&sessions, &users, key(1), 1));
    two[0].salt[0] = 'a'; /* It does not come back. */
    assert_null(sessions_find(&sessions, &users, key(1), 1));
    users.count = 1;
    assert_null(sessions_find(&sessions, &users, key(2), 1));
}

static void one_user_cannot_end_the_sessions_of_others(void **state)
{
    (void)state;
    sessions_begin(&sessions, &two[1], key(0), 0);
    for (unsigned i = 1; i <= 2 * SESSIONS_MAX; i++)
        sessions_begin(&sessions, &two[0], key(i), i);
    assert_non_null(sessions_find(&sessions, &users, key(0), SESSIONS_MAX * 2));
    assert_non_null(sessions_find(&sessions, &users, key(2 * SESSIONS_MAX), SESSIONS_MAX * 2));
    assert_null(sessions_find(&sessions, &users, key(2 * SESSIONS_MAX - SESSIONS_OF_USER_MAX),
                              SESSIONS_MAX));
}

/* With more users than places the one that was not used for the longest time makes room. */
static void a_full_table_forgets_the_idlest(void **state)
{
    struct user other = { .salt = "o" };

    (void)state;
    for (unsigned i = 0; i <= SESSIONS_MAX; i++) {
        snprintf(other.name, sizeof(other.name), "user%u", i / 8);
        sessions_begin(&sessions, i == 1 ? &two[0] : i == 2 ? &two[1] : &other, key(i), i);
        if (i == 2)
            assert_non_null(sessions_find(&sessions, &users, key(1), SESSIONS_MAX));
    }
    sessions_begin(&sessions, &other, key(SESSIONS_MAX + 1), SESSIONS_MAX + 1);
    sessions_begin(&sessions, &other, key(SESSIONS_MAX + 2), SESSIONS_MAX + 2);
    assert_non_null(sessions_find(&sessions, &users, key(1), SESSIONS_MAX));
    assert_null(sessions_find(&sessions, &users, key(2), SESSIONS_MAX));
}

#define SESSION_TEST(t) cmocka_unit_test_setup(t, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SESSION_TEST(a_key_finds_its_user_until_sign_out),
        SESSION_TEST(it_ends_when_it_is_idle_or_old),
        SESSION_TEST(a_new_password_and_a_removed_user_end_it),
        SESSION_TEST(one_user_cannot_end_the_sessions_of_others),
        SESSION_TEST(a_full_table_forgets_the_idlest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
