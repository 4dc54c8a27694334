/* Passwords and signatures, by the vectors of their standards. */
#include "common/base/hex.h"
#include "common/crypt/secret.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void a_hash_depends_on_password_salt_and_cost(void **state)
{
    struct secret_cost cost = { .log_n = 4, .r = 1, .p = 1 };
    [[gnu::nonstring]] uint8_t salt[SECRET_SALT_BYTES] = "0123456789abcdef";
    uint8_t a[SECRET_BYTES], b[SECRET_BYTES];
    char hex[2 * SECRET_BYTES + 1];

    (void)state;
    assert_int_equal(secret_hash("secret", salt, &cost, a), 0);
    vs_hex(a, sizeof(a), hex);
    /* python3: hashlib.scrypt(b"secret", salt=b"0123456789abcdef", n=16, r=1, p=1, dklen=32) */
    assert_string_equal(hex, "1a3a0fc354ad14344156f82f778d6d4d6adeabc11d8405fe863e33ee04cc91c8");
    assert_int_equal(secret_hash("secret", salt, &cost, b), 0);
    assert_true(secret_is_same(a, b, sizeof(a)));
    assert_int_equal(secret_hash("secreT", salt, &cost, b), 0);
    assert_false(secret_is_same(a, b, sizeof(a)));
    cost.p = 2;
    assert_int_equal(secret_hash("secret", salt, &cost, b), 0);
    assert_false(secret_is_same(a, b, sizeof(a)));
    salt[0] = 'x';
    assert_int_equal(secret_hash("secret", salt, &cost, a), 0);
    assert_false(secret_is_same(a, b, sizeof(a)));
}

static void a_file_cannot_ask_for_all_the_memory(void **state)
{
    static const struct secret_cost too_much[] = { { 25, 8, 1 }, { 20, 64, 1 }, { 15, 8, 17 },
                                                   { 0, 8, 1 },  { 15, 0, 1 },  { 15, 8, 0 } };
    const struct secret_cost usual = { 15, 8, 3 };
    uint8_t salt[SECRET_SALT_BYTES] = "", hash[SECRET_BYTES];

    (void)state;
    assert_true(secret_cost_is_valid(&usual));
    for (unsigned i = 0; i < sizeof(too_much) / sizeof(too_much[0]); i++)
        assert_int_equal(secret_hash("secret", salt, &too_much[i], hash), -EINVAL);
}

/* RFC 4231, test case 1, whose key has 20 bytes: HMAC fills it up with zeros. */
static void a_signature_is_hmac_sha256(void **state)
{
    uint8_t key[SECRET_BYTES] = { 0 }, got[SECRET_BYTES];
    char hex[2 * SECRET_BYTES + 1];

    (void)state;
    memset(key, 0x0b, 20);
    assert_int_equal(secret_sign(key, "Hi There", 8, got), 0);
    vs_hex(got, sizeof(got), hex);
    assert_string_equal(hex, "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hash_depends_on_password_salt_and_cost),
        cmocka_unit_test(a_file_cannot_ask_for_all_the_memory),
        cmocka_unit_test(a_signature_is_hmac_sha256),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
