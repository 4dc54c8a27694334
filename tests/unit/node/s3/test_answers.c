/* Answers of object stores, as real servers write them. */
#include "node/s3/answers.h"

#include "common/base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void the_code_of_an_answer_decides_then_its_status(void **state)
{
    static const struct {
        unsigned status;
        const char *code;
        enum s3_verdict want;
    } rows[] = {
        { 200, "", S3_OK },
        { 206, "", S3_OK },
        { 404, "NoSuchKey", S3_MISSING },
        { 404, "NoSuchBucket", S3_NO_BUCKET },
        { 404, "", S3_AGAIN },
        { 404, "NoSuchUpload", S3_ODD },
        { 520, "", S3_AGAIN },
        { 599, "SomethingNew", S3_AGAIN },
        { 400, "XMinioAdminBucketQuotaExceeded", S3_FULL },
        { 403, "InvalidObjectState", S3_ARCHIVED },
        { 412, "PreconditionFailed", S3_EXISTS },
        { 416, "InvalidRange", S3_BEYOND },
        { 501, "NotImplemented", S3_NO_CONDITIONS },
        { 503, "SlowDown", S3_SLOW_DOWN },
        { 503, "", S3_SLOW_DOWN },
        { 500, "InternalError", S3_AGAIN },
        { 409, "ConditionalRequestConflict", S3_AGAIN },
        { 400, "BadDigest", S3_AGAIN },
        { 0, "", S3_AGAIN },
        { 403, "QuotaExceeded", S3_FULL },
        { 403, "AccessDenied", S3_FORBIDDEN },
        { 403, "InvalidAccessKeyId", S3_KEYS },
        { 403, "RequestTimeTooSkewed", S3_CLOCK },
        { 400, "AuthorizationHeaderMalformed", S3_REGION },
        { 301, "PermanentRedirect", S3_REGION },
        { 400, "SomethingNew", S3_ODD },
        { 204, "", S3_OK },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char body[256], code[S3_CODE_BYTES];

        snprintf(body, sizeof(body),
                 "<?xml version=\"1.0\" encoding=\"UTF-8\"?><Error><Code>%s</Code><BucketName>"
                 "films</BucketName>",
                 rows[i].code);
        assert_int_equal(s3_judge(rows[i].status, rows[i].code[0] != '\0' ? body : "", code),
                         rows[i].want);
        assert_string_equal(code, rows[i].code);
    }
}

#define LIST(more, contents)                                                                       \
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?><ListBucketResult xmlns=\"http://s3.amazonaws.com/" \
    "doc/2006-03-01/\"><Name>films</Name><Prefix>a</Prefix><MaxKeys>2</MaxKeys><IsTruncated>" more \
    "</IsTruncated>" contents "</ListBucketResult>"
#define OBJECT(key, size)                                                                          \
    "<Contents><Key>" key                                                                          \
    "</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><ETag>&quot;"                      \
    "x&quot;</ETag><Size>" size "</Size><StorageClass>STANDARD</StorageClass></Contents>"

static void a_page_has_names_and_lengths(void **state)
{
    struct s3_page p;
    uint64_t bytes;
    char name[64];

    (void)state;
    assert_int_equal(s3_page_begin(&p, LIST("true", OBJECT("a/1", "7") OBJECT("a/2", "0"))), 0);
    assert_true(p.more);
    assert_int_equal(s3_page_next(&p, name, sizeof(name), &bytes), 1);
    assert_string_equal(name, "a/1");
    assert_int_equal(bytes, 7);
    assert_int_equal(s3_page_next(&p, name, sizeof(name), &bytes), 1);
    assert_string_equal(name, "a/2");
    assert_int_equal(bytes, 0);
    assert_int_equal(s3_page_next(&p, name, sizeof(name), &bytes), 0);
    assert_int_equal(s3_page_begin(&p, LIST("false", "")), 0);
    assert_false(p.more);
    assert_int_equal(s3_page_next(&p, name, sizeof(name), &bytes), 0);
}

static void what_is_no_listing_is_never_an_empty_one(void **state)
{
    static const char *const bad[] = {
        "",
        "<html>welcome</html>",
        "<ListBucketResult></ListBucketResult>",
        LIST("maybe", ""),
    };
    static const char *const bad_object[] = {
        LIST("false", "<Contents><Key>a</Key><Size>1</Size>"),
        LIST("false", "<Contents><Size>1</Size></Contents>" OBJECT("a", "1")),
        LIST("false", OBJECT("a", "-1")),
        LIST("false", OBJECT("a", "18446744073709551616")),
        LIST("false", OBJECT("a-name-that-is-longer-than-its-room", "1")),
    };
    struct s3_page p;
    uint64_t bytes;
    char name[16];

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        assert_int_equal(s3_page_begin(&p, bad[i]), -VS_ECORRUPT);
    for (size_t i = 0; i < sizeof(bad_object) / sizeof(bad_object[0]); i++) {
        assert_int_equal(s3_page_begin(&p, bad_object[i]), 0);
        assert_int_equal(s3_page_next(&p, name, sizeof(name), &bytes), -VS_ECORRUPT);
    }
}

static void only_an_error_names_what_was_kept(void **state)
{
    static const char xml[] = "<DeleteResult><Deleted><Key>a/1</Key></Deleted><Error><Key>a/2</Key>"
                              "<Code>InternalError</Code></Error><Deleted><Key>a/3</Key></Deleted>"
                              "</DeleteResult>";
    char code[S3_CODE_BYTES];

    (void)state;
    assert_false(s3_kept(xml, "a/1", code));
    assert_true(s3_kept(xml, "a/2", code));
    assert_string_equal(code, "InternalError");
    assert_false(s3_kept(xml, "a/3", code));
    assert_false(s3_kept(xml, "a/", code));
    assert_true(s3_kept("<html>maintenance</html>", "a/1", code));
    assert_true(s3_kept("<Error><Code>\033[2J</Code></Error>", "a/1", code));
    assert_string_equal(code, "");
}

static void a_token_is_encoded_for_a_query_or_refused(void **state)
{
    static const char xml[] = "<NextContinuationToken>a+/=&amp;~</NextContinuationToken>";
    char query[32];

    (void)state;
    assert_true(s3_page_token(xml, query, sizeof(query)));
    assert_string_equal(query, "a%2B%2F%3D%26~");
    assert_false(s3_page_token(xml, query, 8));
    assert_false(s3_page_token(LIST("true", ""), query, sizeof(query)));
}

#define RULE(status, filter, action) "<Rule><Status>" status "</Status>" filter action "</Rule>"
#define EXPIRE                       "<NoncurrentVersionExpiration>1</NoncurrentVersionExpiration>"

static void only_an_enabled_rule_for_our_prefix_expires_versions(void **state)
{
    (void)state;
    assert_true(s3_expires_versions(RULE("Enabled", "<Filter/>", EXPIRE), "a/chunk/"));
    assert_true(s3_expires_versions(
        RULE("Enabled", "", "") RULE("Enabled", "<Prefix>a/</Prefix>", EXPIRE), "a/chunk/"));
    assert_false(s3_expires_versions(RULE("Enabled", "<Prefix>b/</Prefix>", EXPIRE), "a/chunk/"));
    assert_false(s3_expires_versions(RULE("Enabled", "<Tag>t</Tag>", EXPIRE), "a/chunk/"));
    assert_false(
        s3_expires_versions(RULE("Enabled", "", "") RULE("Disabled", "", EXPIRE), "a/chunk/"));
}

static void the_message_of_a_server_is_printable_and_bounded(void **state)
{
    char text[S3_MESSAGE_BYTES], endless[2 * S3_MESSAGE_BYTES] = "<Message>";

    (void)state;
    s3_message("<Error><Message>Send &quot;x&quot; &amp;&b\033[2J\n</Message></Error>", text);
    assert_string_equal(text, "Send \"x\" &&b?[2J?");
    s3_message("<Error><Code>SlowDown</Code></Error>", text);
    assert_string_equal(text, "");
    memset(endless + strlen(endless), 'x', S3_MESSAGE_BYTES + 10);
    s3_message(endless, text);
    assert_int_equal(strlen(text), S3_MESSAGE_BYTES - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_code_of_an_answer_decides_then_its_status),
        cmocka_unit_test(the_message_of_a_server_is_printable_and_bounded),
        cmocka_unit_test(a_page_has_names_and_lengths),
        cmocka_unit_test(what_is_no_listing_is_never_an_empty_one),
        cmocka_unit_test(only_an_error_names_what_was_kept),
        cmocka_unit_test(a_token_is_encoded_for_a_query_or_refused),
        cmocka_unit_test(only_an_enabled_rule_for_our_prefix_expires_versions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
