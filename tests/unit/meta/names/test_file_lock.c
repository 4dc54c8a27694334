/* file_lock: the ranges of a holder split and merge as a lock for each byte would. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/err.h"
#include "meta/names/file_lock.h"

#include <errno.h>
#include <stdlib.h>

#define HOLDERS 3
#define BYTES   12 /* The last one stands for all bytes up to FILE_LOCK_END. */

static struct file_locks locks;

static uint8_t type_at(uint64_t holder, uint64_t byte)
{
    uint8_t type = FILE_LOCK_NONE;

    for (const struct file_lock *l = locks.at; l < locks.at + locks.count; l++) {
        if (l->holder != holder || byte < l->first || byte > l->last)
            continue;
        assert_int_equal(type, FILE_LOCK_NONE);
        type = l->type;
    }
    return type;
}

static bool model_conflicts(uint8_t model[HOLDERS][BYTES], const struct file_lock *wanted)
{
    for (uint64_t holder = 0; holder < HOLDERS; holder++)
        for (uint64_t byte = wanted->first; byte < BYTES && byte <= wanted->last; byte++) {
            const uint8_t held = model[holder][byte];

            if (holder == wanted->holder || held == FILE_LOCK_NONE)
                continue;
            if (wanted->type == FILE_LOCK_EXCLUSIVE)
                return true;
            if (wanted->type == FILE_LOCK_SHARED && held == FILE_LOCK_EXCLUSIVE)
                return true;
        }
    return false;
}

static void assert_like_model(uint8_t model[HOLDERS][BYTES])
{
    size_t runs = 0;

    for (uint64_t holder = 0; holder < HOLDERS; holder++)
        for (uint64_t byte = 0; byte < BYTES; byte++) {
            const uint8_t type = model[holder][byte];

            assert_int_equal(type_at(holder, byte), type);
            runs += type != FILE_LOCK_NONE && (byte == 0 || model[holder][byte - 1] != type);
        }
    assert_int_equal(locks.count, runs);
}

static void ranges_behave_like_a_lock_for_each_byte(void **state)
{
    uint8_t model[HOLDERS][BYTES] = { 0 };
    unsigned seed = 1, refused = 0;

    (void)state;
    locks.count = 0;
    for (unsigned step = 0; step < 20000; step++) {
        struct file_lock wanted = { .mount = 1 };

        wanted.holder = (uint64_t)rand_r(&seed) % HOLDERS;
        wanted.type = (uint8_t)(rand_r(&seed) % 3);
        wanted.first = (uint64_t)rand_r(&seed) % BYTES;
        wanted.last = wanted.first + (uint64_t)rand_r(&seed) % 5;
        if (wanted.last >= BYTES - 1)
            wanted.last = FILE_LOCK_END;
        assert_int_equal(file_locks_find_conflict(&locks, &wanted) != NULL,
                         model_conflicts(model, &wanted));
        if (model_conflicts(model, &wanted)) {
            refused++;
            continue;
        }
        assert_int_equal(file_locks_set(&locks, &wanted), 0);
        for (uint64_t byte = wanted.first; byte < BYTES && byte <= wanted.last; byte++)
            model[wanted.holder][byte] = wanted.type;
        assert_like_model(model);
    }
    assert_in_range(refused, 1000, 19000);
}

static void flock_and_fcntl_do_not_conflict(void **state)
{
    const struct file_lock held = { 1, 1, 0, FILE_LOCK_END, .type = FILE_LOCK_EXCLUSIVE };
    struct file_lock wanted = held;

    (void)state;
    wanted.mount = 2; /* Mounts number their holders independently. */
    assert_true(file_lock_conflicts(&held, &wanted));
    wanted.is_flock = true;
    assert_false(file_lock_conflicts(&held, &wanted));
}

static void a_file_has_a_limited_number_of_locks(void **state)
{
    struct file_lock wanted = { .mount = 1, .type = FILE_LOCK_SHARED };

    (void)state;
    locks.count = 0;
    for (uint64_t n = 0; n < FILE_LOCKS_MAX; n++) {
        wanted.first = 4 * n;
        wanted.last = 4 * n + 2;
        assert_int_equal(file_locks_set(&locks, &wanted), 0);
    }
    wanted.first = wanted.last = 1; /* This splits a lock into three. */
    wanted.type = FILE_LOCK_EXCLUSIVE;
    assert_int_equal(file_locks_set(&locks, &wanted), -ENOLCK);
}

static void only_whole_and_valid_lists_decode(void **state)
{
    const struct file_lock two[] = { { 1, 2, 3, 4, 5, FILE_LOCK_SHARED, true, false },
                                     { 6, 7, 8, 9, 10, FILE_LOCK_EXCLUSIVE, false, true } };
    const struct file_lock reversed = { .mount = 1, .first = 2, .last = 1 };
    struct vs_buf bytes = { 0 }, again = { 0 };
    struct file_lock got[2];

    (void)state;
    assert_int_equal(file_locks_encode(two, 2, &bytes), 0);
    assert_int_equal(file_locks_decode(bytes.data, bytes.len, got, 2), 2);
    assert_int_equal(file_locks_encode(got, 2, &again), 0);
    assert_memory_equal(again.data, bytes.data, bytes.len);
    assert_int_equal(file_locks_decode(bytes.data, bytes.len, got, 1), -VS_ECORRUPT);
    assert_int_equal(file_locks_decode(bytes.data, bytes.len - 1, got, 2), -VS_ECORRUPT);
    bytes.data[0]++;
    assert_int_equal(file_locks_decode(bytes.data, bytes.len, got, 2), -VS_ENEWER);
    bytes.len = 0;
    assert_int_equal(file_locks_encode(&reversed, 1, &bytes), 0);
    assert_int_equal(file_locks_decode(bytes.data, bytes.len, got, 2), -VS_ECORRUPT);
    vs_buf_close(&bytes);
    vs_buf_close(&again);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranges_behave_like_a_lock_for_each_byte),
        cmocka_unit_test(flock_and_fcntl_do_not_conflict),
        cmocka_unit_test(a_file_has_a_limited_number_of_locks),
        cmocka_unit_test(only_whole_and_valid_lists_decode),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
