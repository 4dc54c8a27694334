/* What is known of the objects of a bucket, from answers that come in any order. */
#include "node/s3/known.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const struct frag_key none;

/* Keys are letters here. */
static const struct frag_key *key(char letter)
{
    static struct frag_key keys[128];

    keys[(int)letter] = (struct frag_key){ { { (uint8_t)letter } }, 0, 1 };
    return &keys[(int)letter];
}

static void has(const struct s3_known *k, const char *letters, uint64_t bytes)
{
    struct frag_key at = none;
    char got[16] = "";

    for (size_t n = 0; n < sizeof(got) - 1 && s3_known_next(k, &at); n++)
        got[n] = (char)at.chunk.b[0];
    assert_string_equal(got, letters);
    assert_int_equal(k->objects, strlen(letters));
    assert_int_equal(k->bytes, bytes);
}

static void an_object_counts_once_however_often_it_is_seen(void **state)
{
    struct s3_known k = { 0 };

    (void)state;
    s3_known_there(&k, key('b'), 10, 1);
    s3_known_there(&k, key('a'), 0, 1);
    s3_known_there(&k, key('b'), 10, 2);
    has(&k, "ab", 10);
    s3_known_gone(&k, key('b'), 3);
    s3_known_gone(&k, key('b'), 4);
    s3_known_gone(&k, key('c'), 4);
    has(&k, "a", 0);
    s3_known_close(&k);
    has(&k, "", 0);
}

static void a_listing_removes_only_what_it_would_have_shown(void **state)
{
    struct s3_known k = { 0 };

    (void)state;
    for (const char *c = "abcdef"; *c != '\0'; c++)
        s3_known_there(&k, key(*c), 1, 1);
    s3_known_gap(&k, key('b'), key('d'), 2);
    has(&k, "abdef", 5);
    s3_known_gap(&k, key('d'), NULL, 2);
    s3_known_gap(&k, &none, key('b'), 2);
    has(&k, "bd", 2);
    s3_known_close(&k);
}

static void a_late_listing_undoes_no_put_and_no_delete(void **state)
{
    struct s3_known k = { 0 };

    (void)state;
    s3_known_there(&k, key('a'), 1, 20);
    s3_known_gone(&k, key('b'), 20);
    s3_known_gap(&k, &none, NULL, 30);
    has(&k, "", 0);
    s3_known_there(&k, key('a'), 1, 40);
    s3_known_gap(&k, &none, key('b'), 10);
    s3_known_there(&k, key('b'), 1, 10);
    has(&k, "a", 1);
    s3_known_close(&k);
}

static void objects_that_are_long_gone_take_no_memory(void **state)
{
    struct s3_known k = { 0 };

    (void)state;
    s3_known_gone(&k, key('a'), 5);
    s3_known_gap(&k, &none, NULL, 5 + S3_KNOWN_GONE_MS - 1);
    assert_int_equal(k.index.count, 1);
    s3_known_gap(&k, &none, NULL, 5 + S3_KNOWN_GONE_MS);
    assert_int_equal(k.index.count, 0);
    s3_known_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_object_counts_once_however_often_it_is_seen),
        cmocka_unit_test(a_listing_removes_only_what_it_would_have_shown),
        cmocka_unit_test(a_late_listing_undoes_no_put_and_no_delete),
        cmocka_unit_test(objects_that_are_long_gone_take_no_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
