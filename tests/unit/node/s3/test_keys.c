/* Keys of an object store: where they are found, and what a sentence about them may say. */
#include "node/s3/keys.h"

#include "common/base/assert.h"
#include "common/os/text_file.h"
#include "common/text/edited_file.h"
#include "tests/support/temp_dir.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static const char text[] =
    "# mine\n[default]\n aws_access_key_id = AAA\r\naws_secret_access_key=s/+=\n"
    "region = x\n\n[other]\naws_access_key_id=BBB\naws_secret_access_key = t\n"
    "aws_session_token = long\n";

static bool parses(const char *content, const char *profile, struct s3_keys *k)
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char why[VS_WHY_BYTES];

    assert_int_equal(edited_file_init(&f, "keys", content, strlen(content), why), 0);
    return s3_keys_parse(&f, profile, k, why) == 0;
}

static void a_profile_has_its_own_keys(void **state)
{
    struct s3_keys k = { .key = "" };

    (void)state;
    assert_true(parses("\xef\xbb\xbf"
                       "aws_access_key_id=A\r\naws_secret_access_key=s\r\n",
                       "default", &k));
    assert_true(parses("aws_access_key_id = A#1 # mine\naws_secret_access_key = \"s ;t\" ; old\n\n",
                       "default", &k));
    assert_string_equal(k.key, "A#1");
    assert_string_equal(k.secret, "s ;t");
    assert_true(parses(text, "default", &k));
    assert_string_equal(k.key, "AAA");
    assert_string_equal(k.secret, "s/+=");
    assert_string_equal(k.token, "");
    assert_true(parses(text, "other", &k));
    assert_string_equal(k.key, "BBB");
    assert_string_equal(k.token, "long");
    k = (struct s3_keys){ .key = "" };
    assert_false(parses(text, "oth", &k));
    assert_false(parses("", "default", &k));
    assert_false(parses("aws_access_key_id=A", "default", &k));
    assert_true(parses("aws_access_key_id=A\naws_secret_access_key=B", "any", &k));
}

static int setup(void **state)
{
    char *dir = malloc(TEMP_DIR_BYTES);

    VS_ASSERT(dir != NULL);
    temp_dir_make(dir);
    *state = dir;
    unsetenv("AWS_ACCESS_KEY_ID");
    unsetenv("AWS_SECRET_ACCESS_KEY");
    unsetenv("AWS_SESSION_TOKEN");
    unsetenv("AWS_PROFILE");
    unsetenv("AWS_SHARED_CREDENTIALS_FILE");
    setenv("HOME", dir, 1);
    return 0;
}

static int teardown(void **state)
{
    temp_dir_remove(*state);
    free(*state);
    return 0;
}

static void a_file_that_others_may_read_is_refused(void **state)
{
    struct s3_place p = { .region = "r" };
    char why[VS_WHY_BYTES] = "";
    struct s3_keys *k;

    snprintf(p.keys, sizeof(p.keys), "%s/keys", (char *)*state);
    assert_int_equal(s3_keys_load(&k, &p, why), -ENOENT);
    assert_int_equal(text_file_save(p.keys, text, 0640), 0);
    assert_int_equal(s3_keys_load(&k, &p, why), -EACCES);
    assert_non_null(strstr(why, "chmod 600"));
    assert_int_equal(chmod(p.keys, 0600), 0);
    assert_int_equal(s3_keys_load(&k, &p, why), 0);
    assert_string_equal(k->http.key, "AAA");
    assert_string_equal(k->http.region, "r");
    s3_keys_free(k);
    assert_int_equal(text_file_save(p.keys, "aws_access_key_id=hush", 0600), 0);
    assert_int_equal(s3_keys_load(&k, &p, why), -EINVAL);
    assert_null(strstr(why, "hush"));
}

static void the_environment_comes_before_the_profile(void **state)
{
    struct s3_place p = { .region = "r" };
    char why[VS_WHY_BYTES] = "", path[TEMP_DIR_BYTES + 32];
    struct s3_keys *k;

    assert_int_equal(s3_keys_load(&k, &p, why), -ENOENT);
    assert_non_null(strstr(why, "--credentials"));
    snprintf(path, sizeof(path), "%s/.aws", (char *)*state);
    assert_int_equal(mkdir(path, 0700), 0);
    snprintf(path, sizeof(path), "%s/.aws/credentials", (char *)*state);
    assert_int_equal(text_file_save(path, text, 0600), 0);
    assert_int_equal(s3_keys_load(&k, &p, why), 0);
    assert_string_equal(k->key, "AAA");
    s3_keys_free(k);
    setenv("AWS_PROFILE", "other", 1);
    assert_int_equal(s3_keys_load(&k, &p, why), 0);
    assert_string_equal(k->key, "BBB");
    s3_keys_free(k);
    setenv("AWS_ACCESS_KEY_ID", "CCC", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "u", 1);
    assert_int_equal(s3_keys_load(&k, &p, why), 0);
    assert_string_equal(k->key, "CCC");
    s3_keys_free(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_profile_has_its_own_keys),
        cmocka_unit_test_setup_teardown(a_file_that_others_may_read_is_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(the_environment_comes_before_the_profile, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
