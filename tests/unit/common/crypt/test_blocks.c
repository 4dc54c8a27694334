/* blocks: what was encrypted comes back from any place, and nothing else does. */
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/crypt/blocks.h"
#include "tests/support/rand_bytes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define LEN (3 * (size_t)CRYPT_DATA_BYTES + 77)

static const struct crypt_key key = { "a key of 32 bytes, or nearly so" };

struct fixture {
    struct vs_id id;
    uint8_t data[LEN], back[LEN + 64], stored[LEN + 4 * CRYPT_EXTRA_BYTES + 64];
    size_t stored_len;
};

static int setup(void **state)
{
    struct fixture *x = calloc(1, sizeof(*x));
    struct vs_rand r;

    vs_rand_init(&r, 1);
    x->id = vs_id_make(1, 2, 3, VS_ID_CHUNK);
    vs_rand_bytes(&r, x->data, LEN);
    x->stored_len = (size_t)crypt_stored_bytes(LEN);
    assert_int_equal(crypt_encrypt(&key, &x->id, x->data, LEN, x->stored), 0);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    free(*state);
    return 0;
}

static int open_all(struct fixture *x)
{
    return crypt_decrypt(&key, &x->id, LEN, 0, LEN, x->stored, x->back);
}

static void lengths_fit_in_both_directions(void **state)
{
    static const uint64_t lens[] = { 1,       CRYPT_DATA_BYTES - 1, CRYPT_DATA_BYTES,
                                     LEN,     CRYPT_DATA_BYTES + 1, 8 << 20,
                                     4 << 20, 2 * CRYPT_DATA_BYTES };

    (void)state;
    assert_int_equal(crypt_stored_bytes(0), 0);
    assert_int_equal(crypt_stored_bytes(CRYPT_DATA_BYTES), CRYPT_BLOCK_BYTES);
    for (size_t i = 0; i < sizeof(lens) / sizeof(lens[0]); i++)
        assert_int_equal(crypt_data_bytes(crypt_stored_bytes(lens[i])), lens[i]);
    assert_int_equal(crypt_data_bytes(CRYPT_EXTRA_BYTES), 0);
}

static void any_blocks_can_be_read_without_the_others(void **state)
{
    struct fixture *x = *state;

    for (uint64_t from = 0; from < LEN; from += CRYPT_DATA_BYTES)
        for (uint64_t to = from + CRYPT_DATA_BYTES; to < LEN + CRYPT_DATA_BYTES;
             to += CRYPT_DATA_BYTES) {
            uint64_t end = to < LEN ? to : LEN;

            memset(x->back, 0, sizeof(x->back));
            assert_int_equal(crypt_decrypt(&key, &x->id, LEN, from, end,
                                           x->stored + crypt_stored_bytes(from), x->back),
                             0);
            assert_memory_equal(x->back, x->data + from, end - from);
            assert_int_equal(x->back[end - from], 0);
        }
}

static void the_stored_bytes_show_nothing_and_differ_each_time(void **state)
{
    struct fixture *x = *state;
    uint8_t *again = malloc(x->stored_len);

    memset(x->data, 'x', LEN);
    assert_int_equal(crypt_encrypt(&key, &x->id, x->data, LEN, x->stored), 0);
    assert_int_equal(crypt_encrypt(&key, &x->id, x->data, LEN, again), 0);
    assert_null(memmem(x->stored, x->stored_len, "xxxxxxxx", 8));
    for (size_t at = 0; at < LEN; at += CRYPT_BLOCK_BYTES)
        assert_memory_not_equal(x->stored + at + 4, again + at + 4, 12);
    free(again);
}

static void a_changed_byte_is_noticed_anywhere(void **state)
{
    struct fixture *x = *state;

    for (size_t at = 0; at < x->stored_len; at += at < 40 ? 1 : 9973) {
        x->stored[at] ^= 1;
        assert_int_equal(open_all(x), -VS_ECORRUPT);
        x->stored[at] ^= 1;
    }
    x->stored[x->stored_len - 1] ^= 0x80;
    assert_int_equal(open_all(x), -VS_ECORRUPT);
    x->stored[x->stored_len - 1] ^= 0x80;
    assert_int_equal(open_all(x), 0);
}

static void blocks_cannot_be_exchanged_or_cut_off(void **state)
{
    struct fixture *x = *state;
    struct vs_id other = vs_id_make(1, 2, 4, VS_ID_CHUNK);
    struct crypt_key wrong = key;

    /* the second block in the place of the first */
    assert_int_equal(crypt_decrypt(&key, &x->id, LEN, 0, CRYPT_DATA_BYTES,
                                   x->stored + CRYPT_BLOCK_BYTES, x->back),
                     -VS_ECORRUPT);
    /* a chunk that ends earlier */
    assert_int_equal(
        crypt_decrypt(&key, &x->id, CRYPT_DATA_BYTES, 0, CRYPT_DATA_BYTES, x->stored, x->back),
        -VS_ECORRUPT);
    assert_int_equal(crypt_decrypt(&key, &other, LEN, 0, LEN, x->stored, x->back), -VS_ECORRUPT);
    wrong.bytes[31] ^= 1;
    assert_int_equal(crypt_decrypt(&wrong, &x->id, LEN, 0, LEN, x->stored, x->back), -VS_ECORRUPT);
}

static void a_number_is_hidden_and_found_again(void **state)
{
    struct fixture *x = *state;
    struct vs_id other = vs_id_make(1, 2, 4, VS_ID_CHUNK);
    uint64_t number = 17, elsewhere = 17;

    assert_int_equal(crypt_number(&key, &x->id, &number), 0);
    assert_int_equal(crypt_number(&key, &other, &elsewhere), 0);
    assert_int_not_equal(number, 17);
    assert_int_not_equal(number, elsewhere);
    assert_int_equal(crypt_number(&key, &x->id, &number), 0);
    assert_int_equal(number, 17);
}

/* Known answers in the released format (docs/FORMAT.md, "Encrypted blocks"). */
static void a_block_in_the_released_format_is_decrypted(void **state)
{
    static const char plain[] = "More than two blocks of AES, and a rest";
    static const char hex[] = "56534531"
                              "0102030405060708090a0b0c"
                              "4f95398abee9afe29ef1665a7de377a08f5b305e32cbb6ed704f937dc4be3701"
                              "97039d8f372d2a"
                              "f5d92d52e2ae5c48422540ba04e8ae38";
    enum { BYTES = sizeof(plain) - 1 };
    uint8_t stored[BYTES + CRYPT_EXTRA_BYTES], back[BYTES];
    uint64_t number = 0;
    struct vs_id id;

    (void)state;
    memcpy(id.b, "0123456789abcdef", VS_ID_BYTES);
    assert_int_equal(vs_hex_bytes(hex, stored, sizeof(stored)), 0);
    assert_int_equal(crypt_decrypt(&key, &id, BYTES, 0, BYTES, stored, back), 0);
    assert_memory_equal(back, plain, BYTES);
    assert_int_equal(crypt_number(&key, &id, &number), 0);
    assert_int_equal(number, UINT64_C(0x477735820c23e78c));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lengths_fit_in_both_directions),
        TEST(any_blocks_can_be_read_without_the_others),
        TEST(the_stored_bytes_show_nothing_and_differ_each_time),
        TEST(a_changed_byte_is_noticed_anywhere),
        TEST(blocks_cannot_be_exchanged_or_cut_off),
        TEST(a_number_is_hidden_and_found_again),
        cmocka_unit_test(a_block_in_the_released_format_is_decrypted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
