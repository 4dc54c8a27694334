/* gcm: the same bytes and tags as libcrypto gives, for every length around its steps. On a CPU
 * without the instructions there is nothing to compare, and the tests are skipped. */
#include "common/crypt/gcm.h"
#include "tests/support/rand_bytes.h"

#include <openssl/evp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define LEN_MAX   65536u
#define STEP      ((size_t)16 * GCM_AT_ONCE)
#define GUARD     64
#define GUARD_ANY 7

struct message {
    uint8_t key[GCM_KEY_BYTES], nonce[GCM_NONCE_BYTES], about[GCM_ABOUT_BYTES];
    uint8_t plain[LEN_MAX], expected[LEN_MAX], found[LEN_MAX + GUARD];
    uint8_t expected_tag[GCM_TAG_BYTES];
};

static struct message m;

/* Encrypt with libcrypto. */
static void expect(size_t len)
{
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    int n;

    assert_int_equal(EVP_EncryptInit_ex(ctx, EVP_aes_256_gcm(), NULL, m.key, m.nonce), 1);
    assert_int_equal(EVP_EncryptUpdate(ctx, NULL, &n, m.about, sizeof(m.about)), 1);
    assert_int_equal(EVP_EncryptUpdate(ctx, m.expected, &n, m.plain, (int)len), 1);
    assert_int_equal(EVP_EncryptFinal_ex(ctx, m.expected + len, &n), 1);
    assert_int_equal(EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, GCM_TAG_BYTES, m.expected_tag),
                     1);
    EVP_CIPHER_CTX_free(ctx);
}

static void check(struct vs_rand *r, size_t len)
{
    uint8_t tag[GCM_TAG_BYTES];
    struct gcm_key key;

    vs_rand_bytes(r, (uint8_t *)&m, offsetof(struct message, plain) + len);
    expect(len);
    memset(m.found, GUARD_ANY, sizeof(m.found));
    gcm_key_init(&key, m.key);
    gcm_run(&key, true, m.nonce, m.about, m.plain, m.found, len, tag);
    assert_memory_equal(m.found, m.expected, len);
    assert_memory_equal(tag, m.expected_tag, sizeof(tag));
    gcm_run(&key, false, m.nonce, m.about, m.found, m.found, len, tag); /* in place */
    assert_memory_equal(m.found, m.plain, len);
    assert_memory_equal(tag, m.expected_tag, sizeof(tag));
    for (size_t i = 0; i < GUARD; i++)
        assert_int_equal(m.found[len + i], GUARD_ANY);
}

static void every_length_gives_what_libcrypto_gives(void **state)
{
    struct vs_rand r;

    (void)state;
    if (!gcm_supported()) {
        print_message("this CPU has no AVX-512 with VAES\n");
        skip();
    }
    vs_rand_init(&r, 1);
    for (size_t len = 1; len <= 3 * STEP; len++)
        check(&r, len);
    for (size_t len = LEN_MAX - STEP; len <= LEN_MAX; len++)
        check(&r, len);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(every_length_gives_what_libcrypto_gives) };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
