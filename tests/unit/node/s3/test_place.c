/* Where a store is: what people type, and what is recorded. */
#include "node/s3/place.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void what_people_type_becomes_a_place_with_its_endpoint(void **state)
{
    const struct s3_place_options all = { "https://s3.example.org/", "eu-1", "/etc/keys", "500G" };
    const struct s3_place_options endpoint = { .endpoint = "http://127.0.0.1:9000" };
    char full[S3_PLACE_BYTES], why[VS_WHY_BYTES];
    struct s3_place p;

    (void)state;
    assert_int_equal(s3_place_complete("s3://films/a/b/", &all, full, why), 0);
    assert_string_equal(
        full, "s3+https://s3.example.org/films/a/b/?region=eu-1&size=500G&keys=/etc/keys");
    assert_int_equal(s3_place_parse(full, &p, why), 0);
    assert_string_equal(p.origin, "https://s3.example.org");
    assert_string_equal(p.bucket, "films");
    assert_string_equal(p.prefix, "a/b");
    assert_string_equal(p.region, "eu-1");
    assert_string_equal(p.keys, "/etc/keys");
    assert_int_equal(p.size_bytes, UINT64_C(500) << 30);

    assert_int_equal(s3_place_complete("s3://films", &endpoint, full, why), 0);
    assert_int_equal(s3_place_parse(full, &p, why), 0);
    assert_string_equal(p.origin, "http://127.0.0.1:9000");
    assert_string_equal(p.prefix, "");
    assert_string_equal(p.region, S3_REGION_USUAL);
    assert_string_equal(p.keys, "");
    /* The recorded form stands for itself. */
    assert_int_equal(s3_place_complete(full, &(struct s3_place_options){ 0 }, full, why), 0);
}

static void a_directory_is_no_bucket(void **state)
{
    (void)state;
    assert_true(s3_place_is("s3://films"));
    assert_true(s3_place_is("s3+http://h/films"));
    assert_false(s3_place_is("/mnt/s3://films"));
    assert_false(s3_place_is("s3"));
    assert_false(s3_place_is("http://h"));
}

static void what_no_request_could_carry_is_refused_with_a_sentence(void **state)
{
    static const char *const bad[] = {
        "s3://films",
        "s3+http://",
        "s3+http:///films",
        "s3+http://h",
        "s3+http://h/ab",
        "s3+http://key:secret@h/films",
        "s3+http://h/films/a//b",
        "s3+http://h/films/a/../b",
        "s3+http://h/films/..",
        "s3+http://h/films/./b",
        "s3+http://h/films/a b",
        "s3+http://h/films/%2f",
        "s3+http://h/films/a?region=",
        "s3+http://h/films/a?region=a b",
        "s3+http://h/films/a?keys=relative",
        "s3+http://h/films/a?secret=x",
        "s3+http://h/films/a?size=",
        "s3+http://h/films/a?size=much",
        "s3+http://h/films/a?size=0",
    };
    char why[VS_WHY_BYTES];
    struct s3_place p;

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        why[0] = '\0';
        if (s3_place_parse(bad[i], &p, why) != -EINVAL || strlen(why) < 20)
            fail_msg("%s: %s", bad[i], why);
    }
}

static void too_much_for_the_metadata_is_refused(void **state)
{
    struct s3_place_options o = { .endpoint = "http://h" };
    char keys[S3_PLACE_BYTES + 1], full[S3_PLACE_BYTES], why[VS_WHY_BYTES];

    (void)state;
    assert_int_equal(s3_place_complete("s3://films", &(struct s3_place_options){ 0 }, full, why),
                     -EINVAL);
    assert_non_null(strstr(why, "--endpoint"));
    memset(keys, 'k', sizeof(keys));
    keys[0] = '/';
    for (size_t len = 1; len < sizeof(keys); len++) {
        char path[sizeof(keys)];
        struct s3_place p;
        int r;

        snprintf(path, sizeof(path), "%.*s", (int)len, keys);
        o.keys = path;
        r = s3_place_complete("s3://films", &o, full, why);
        assert_int_equal(r, strlen("s3+http://h/films?keys=") + len < S3_PLACE_BYTES ? 0 : -EINVAL);
        if (r == 0) {
            assert_int_equal(s3_place_parse(full, &p, why), 0);
            assert_string_equal(p.keys, path);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_people_type_becomes_a_place_with_its_endpoint),
        cmocka_unit_test(a_directory_is_no_bucket),
        cmocka_unit_test(what_no_request_could_carry_is_refused_with_a_sentence),
        cmocka_unit_test(too_much_for_the_metadata_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
