/* prune: starts of clients do not grow the namespace, and a client that is still running loses
 * nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/err.h"
#include "meta/names/prune.h"
#include "meta/names/read.h"
#include "tests/support/ns_fixture.h"
#include <string.h>
#include <sys/stat.h>

static int count_one(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    (void)key;
    (void)key_len;
    (void)value;
    (void)value_len;
    ++*(unsigned *)arg;
    return 0;
}

static unsigned keys(struct nsf *f, enum ns_table table)
{
    struct ns_key all = ns_key(table);
    unsigned count = 0;

    assert_int_equal(ns_read_prefix(f->kv, &all, count_one, &count), 0);
    return count;
}

/* The first request of a client; a repetition returns the same number. */
static uint64_t reserve(struct nsf *f, uint64_t client)
{
    struct ns_entry e = { .kind = NS_E_RESERVE, .count = 10, .client = client, .request = 1 };

    assert_int_equal(nsf_do(f, &e), 0);
    return f->answer.first;
}

static void pass_slots(struct nsf *f)
{
    for (unsigned i = 0; i < NS_RETRY_KEPT_SLOTS; i++)
        assert_int_equal(nsf_do(f, &(struct ns_entry){ .kind = NS_E_NOP }), 0);
}

static void a_retry_record_expires_only_after_both_time_and_slots(void **state)
{
    struct nsf *f = *state;
    uint64_t first = reserve(f, 5);

    f->now.s += (int64_t)NS_RETRY_KEPT_S; /* a client whose clock is wrong */
    reserve(f, 9);
    f->now.s -= (int64_t)NS_RETRY_KEPT_S;
    pass_slots(f);
    reserve(f, 3);
    assert_int_equal(reserve(f, 5), first);
    assert_int_equal(keys(f, NS_T_RETRY), 3);
    f->now.s += 2 * (int64_t)NS_RETRY_KEPT_S;
    reserve(f, 7);
    assert_int_equal(keys(f, NS_T_RETRY), 2); /* that of client 3 is too few slots old */
}

static void the_retry_records_of_an_old_library_expire_too(void **state)
{
    struct nsf *f = *state;

    f->first_rules = true;
    for (uint64_t client = 1; client <= NS_RETRY_PRUNED; client++)
        reserve(f, client);
    f->first_rules = false;
    for (unsigned round = 0; round < 2; round++) {
        f->now.s += (int64_t)NS_RETRY_KEPT_S;
        pass_slots(f);
        reserve(f, 101 - round);
        assert_int_equal(keys(f, NS_T_RETRY), round == 0 ? NS_RETRY_PRUNED + 1 : 2);
    }
}

static int create(struct nsf *f, const char *name, uint64_t ino)
{
    struct ns_entry e = { .kind = NS_E_CREATE,
                          .parent = NS_INO_ROOT,
                          .name = name,
                          .name_len = strlen(name),
                          .ino = ino,
                          .attr = { .mode = S_IFREG | 0644 } };

    return nsf_do(f, &e);
}

static void old_ranges_of_inode_numbers_are_merged_and_stay_usable(void **state)
{
    struct nsf *f = *state;
    uint64_t first = reserve(f, 0);

    assert_int_equal(create(f, "used", first + 1), 0);
    f->first_rules = true;
    for (unsigned i = 0; i < 3 * NS_NUMBERS_KEPT; i++)
        reserve(f, 0);
    assert_int_equal(keys(f, NS_T_NUMBERS), 3 * NS_NUMBERS_KEPT + 2);
    f->first_rules = false;
    for (unsigned i = 0; i < 3; i++) {
        reserve(f, 0);
        assert_int_equal(keys(f, NS_T_NUMBERS), NS_NUMBERS_KEPT + 2);
    }
    assert_int_equal(create(f, "twice", first + 1), -EINVAL);
    assert_int_equal(create(f, "idle", first), 0);
    assert_int_equal(create(f, "idle too", first + 9), 0);
    assert_int_equal(create(f, "not reserved", f->answer.attr.ino + 100000), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(a_retry_record_expires_only_after_both_time_and_slots),
        NSF_TEST(the_retry_records_of_an_old_library_expire_too),
        NSF_TEST(old_ranges_of_inode_numbers_are_merged_and_stay_usable),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
