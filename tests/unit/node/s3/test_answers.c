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

#define LISTED_BYTES 64

static bool note_object(void *arg, const struct s3_listed *object)
{
    char *listed = arg;
    const size_t len = strlen(listed);

    snprintf(listed + len, LISTED_BYTES - len, "%s=%u ", object->name, (unsigned)object->bytes);
    return object->bytes > 0;
}

static void assert_page(const char *xml, int result, const char *expected)
{
    char listed[LISTED_BYTES] = "";

    assert_int_equal(s3_page_each(xml, note_object, listed), result);
    assert_string_equal(listed, expected);
}

static void a_page_has_names_and_lengths(void **state)
{
    (void)state;
    assert_page(LIST("true", OBJECT("a/1", "7") OBJECT("a/2", "0") OBJECT("a/3", "1")), 1,
                "a/1=7 a/2=0 ");
    assert_page("\n " LIST("false", ""), 0, "");
    assert_page(LIST("false", "\n<Contents >\n<Size>1</Size><Key>a&#x2F;<![CDATA[<]]></Key>"
                              "</Contents><!-- " OBJECT("b", "1") " -->"),
                0, "a/<=1 ");
}

static void what_is_no_listing_is_never_an_empty_one(void **state)
{
    static const char *const bad[] = {
        "",
        "<html>welcome</html>",
        "<ListBucketResult></ListBucketResult>",
        "<ListBucketResult><IsTruncated>false</IsTruncated>" OBJECT("a", "1"),
        "<!DOCTYPE a><ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>",
        LIST("maybe", ""),
        LIST("false", "<Contents><Key>a</Key><Size>1</Size>"),
        LIST("false", OBJECT("a", "1") "<Contents><Size>1</Size></Contents>"),
        LIST("false", OBJECT("a", "-1")),
        LIST("false", OBJECT("a", "18446744073709551616")),
    };
    char xml[4096];

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        assert_page(bad[i], -VS_ECORRUPT, "");
    snprintf(xml, sizeof(xml), LIST("false", OBJECT("%02000d", "1")), 0);
    assert_page(xml, -VS_ECORRUPT, "");
    snprintf(xml, sizeof(xml), LIST("false", "<a%0300d/>"), 0);
    assert_page(xml, -VS_ECORRUPT, "");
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
    assert_true(s3_kept("<DeleteResult><Error><Key>a/2", "a/1", code));
    assert_true(s3_kept("<html>maintenance</html>", "a/1", code));
    assert_true(s3_kept("<Error><Code>\033[2J</Code></Error>", "a/1", code));
    assert_string_equal(code, "");
}

static void a_token_is_encoded_for_a_query_or_refused(void **state)
{
    static const char xml[] =
        LIST("true", "<NextContinuationToken>a+/=&amp;~</NextContinuationToken>");
    char query[32];

    (void)state;
    assert_true(s3_page_token(xml, query, sizeof(query)));
    assert_string_equal(query, "a%2B%2F%3D%26~");
    assert_false(s3_page_token(xml, query, 8));
    assert_false(s3_page_token(LIST("true", ""), query, sizeof(query)));
}

#define RULE(status, filter, action) "<Rule><Status>" status "</Status>" filter action "</Rule>"
#define EXPIRE                       "<NoncurrentVersionExpiration>1</NoncurrentVersionExpiration>"

static bool expires(const char *rules)
{
    char xml[512];

    snprintf(xml, sizeof(xml), "<LifecycleConfiguration>%s</LifecycleConfiguration>", rules);
    return s3_expires_versions(xml, "a/chunk/");
}

static void only_an_enabled_rule_for_our_prefix_expires_versions(void **state)
{
    (void)state;
    assert_true(expires(RULE("Enabled", "<Filter/>", EXPIRE)));
    assert_true(expires(RULE("Enabled", "", "") RULE("Enabled", "<Prefix>a/</Prefix>", EXPIRE)));
    assert_false(expires(RULE("Enabled", "<Prefix>b/</Prefix>", EXPIRE)));
    assert_false(expires(RULE("Enabled", "<Tag>t</Tag>", EXPIRE)));
    assert_false(expires(RULE("Enabled", "", "") RULE("Disabled", "", EXPIRE)));
}

static void the_message_of_a_server_is_printable_and_bounded(void **state)
{
    char text[S3_MESSAGE_BYTES], endless[2 * S3_MESSAGE_BYTES] = "<Error><Message>";

    (void)state;
    s3_message("<Error><Message>Send &quot;x&quot; &amp;&#38;b\177[2J\n</Message></Error>", text);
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
