/* frag_digest: both kinds have their published values, and are told apart. */
#include "node/store/frag_digest.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void digest_in_pieces(bool is_crc64, uint8_t ret[VS_SHA256_BYTES])
{
    struct frag_digest d;

    assert_int_equal(frag_digest_init(&d, is_crc64), 0);
    frag_digest_update(&d, "1234", 4);
    frag_digest_update(&d, NULL, 0);
    frag_digest_update(&d, "56789", 5);
    frag_digest_final(&d, ret);
    frag_digest_close(&d);
}

static void a_crc64_is_encoded_as_specified(void **state)
{
    static const uint8_t expected[VS_SHA256_BYTES] = { 'V',  'S',  'C',         'R',  'C',
                                                       '6',  '4',  [24] = 0x99, 0x5d, 0xc9,
                                                       0xbb, 0xdf, 0x19,        0x39, 0xfa };
    uint8_t digest[VS_SHA256_BYTES];
    char text[FRAG_CRC64_TEXT_BYTES];

    (void)state;
    digest_in_pieces(true, digest);
    assert_memory_equal(digest, expected, sizeof(digest));
    frag_crc64_to_text(digest, text);
    assert_string_equal(text, "995dc9bbdf1939fa");
    assert_int_equal(frag_crc64_from_text(text, digest), 0);
    assert_memory_equal(digest, expected, sizeof(digest));
    assert_int_equal(frag_crc64_from_text("995dc9bbdf1939f", digest), -EINVAL);
    assert_int_equal(frag_crc64_from_text("995dc9bbdf1939fa0", digest), -EINVAL);
}

static void every_bit_of_either_kind_is_compared(void **state)
{
    uint8_t digest[VS_SHA256_BYTES];

    (void)state;
    for (unsigned is_crc64 = 0; is_crc64 < 2; is_crc64++) {
        digest_in_pieces(is_crc64, digest);
        assert_int_equal(frag_digest_is_crc64(digest), is_crc64);
        assert_true(frag_digest_matches(digest, "123456789", 9));
        assert_false(frag_digest_matches(digest, "123456788", 9));
        for (unsigned bit = 0; bit < 8 * VS_SHA256_BYTES; bit++) {
            digest[bit / 8] ^= (uint8_t)(1u << bit % 8);
            assert_false(frag_digest_matches(digest, "123456789", 9));
            digest[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crc64_is_encoded_as_specified),
        cmocka_unit_test(every_bit_of_either_kind_is_compared),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
