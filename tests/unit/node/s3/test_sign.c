/* Signatures of listings, compared with those of botocore for the same requests. */
#include "node/s3/sign.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define TARGET "/films?continuation-token=a%2Bb%3D&list-type=2"
#define NOW_S  1369353600

static void check(const char *token, const char *expected)
{
    struct s3_keys k = { .key = "testkey", .secret = "testsecret", .region = "us-east-1" };
    struct s3_signature s;

    memcpy(k.token, token, strlen(token) + 1);
    assert_int_equal(s3_sign_get(&k, "s3.example.org:9000", TARGET, NOW_S, &s), 0);
    assert_string_equal(s.date, "20130524T000000Z");
    assert_string_equal(s.authorization, expected);
    assert_int_equal(s3_sign_get(&k, "s3.example.org", "/films", NOW_S, &s), -EINVAL);
}

static void a_plus_in_the_query_is_signed_as_a_plus(void **state)
{
    (void)state;
    check("", "AWS4-HMAC-SHA256 Credential=testkey/20130524/us-east-1/s3/aws4_request, "
              "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
              "Signature=2871ce6a7ae8ee06bee1ff885c3209663d8936b390043be717492e34b69bb90c");
}

static void a_session_token_is_signed(void **state)
{
    (void)state;
    check("session", "AWS4-HMAC-SHA256 Credential=testkey/20130524/us-east-1/s3/aws4_request, "
                     "SignedHeaders=host;x-amz-content-sha256;x-amz-date;x-amz-security-token, "
                     "Signature=7fcc0ee9039dbce17a225c5271a1d9e2e3c78833114722b6e5d1f3c2b0e0ff00");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plus_in_the_query_is_signed_as_a_plus),
        cmocka_unit_test(a_session_token_is_signed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
