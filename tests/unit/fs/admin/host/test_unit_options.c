/* unit_options: every way to write an option means the same, also in a machine's record. */
#include "common/base/cleanup.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/unit_options.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define LIST_BYTES 512

static void append(void *arg, const char *name, const char *value)
{
    char *list = arg;
    const size_t len = strlen(list);

    snprintf(list + len, LIST_BYTES - len, "%s=%s;", name, value != NULL ? value : "(none)");
}

static void assert_listed(const char *options, int result, const char *expected)
{
    char text[LIST_BYTES], list[LIST_BYTES] = "", why[VS_WHY_BYTES];

    snprintf(text, sizeof(text), "%s", options);
    assert_int_equal(unit_options_each(text, why, append, list), result);
    assert_string_equal(list, expected);
}

static void all_forms_of_an_option_are_the_same(void **state)
{
    static const char *const forms[] = { "--key-file '/a b,c'", "--key-file=\"/a b,c\"",
                                         "\"--key-file=/a b,c\"", " --key-file\n/a\\ b,c ",
                                         "-o 'key-file=/a b\\\\,c'" };

    (void)state;
    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++)
        assert_listed(forms[i], 0, "--key-file=/a b,c;");
    assert_listed("-f -o ro,,encrypt,cache=2G,disk=/a --disk /b source", 0,
                  "-f=(none);-o=ro;--encrypt=(none);--cache=2G;--disk=/a;--disk=/b;");
    assert_listed("", 0, "");
}

static void what_the_mount_refuses_is_refused(void **state)
{
    (void)state;
    assert_listed("--encrypt --dsik /a --existing", -EINVAL, "--encrypt=(none);");
    assert_listed("-o dsik=/a", -EINVAL, "");
    assert_listed("-o --disk=/a", -EINVAL, "");
    assert_listed("-x", -EINVAL, "");
    assert_listed("--disk", -EINVAL, "");
}

static void the_last_value_counts_and_a_value_is_no_option(void **state)
{
    char value[16];

    (void)state;
    assert_true(unit_options_find("--web a -o web=b --web-tls c", "web", value, sizeof(value)));
    assert_string_equal(value, "b");
    assert_false(unit_options_find("--region cluster --size --cluster", "cluster", NULL, 0));
}

static void a_recorded_list_is_split_and_checked(void **state)
{
    static const char stored[] =
        "{\"options\":[{\"name\":\"-o\",\"value\":\"ro,key-file=/k,alert-command=/c\"},"
        "{\"name\":\"--web\",\"value\":\"a --insecure-lan\"},{\"name\":\"--unknown\"},"
        "{\"name\":\"--encrypt\"},{\"name\":\"word\"}]}";
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *record, *options;

    (void)state;
    assert_int_equal(vs_json_parse(stored, strlen(stored), &record), 0);
    options = machine_record_options(record);
    text = vs_json_print(options, false);
    assert_string_equal(
        text, "[{\"name\":\"-o\",\"value\":\"ro\"},{\"name\":\"--key-file\",\"value\":\"/k\"},"
              "{\"name\":\"--alert-command\",\"omitted\":true},"
              "{\"name\":\"--web\",\"omitted\":true},{\"name\":\"--unknown\",\"omitted\":true},"
              "{\"name\":\"--encrypt\"}]");
    vs_json_free(options);
    vs_json_free(record);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_forms_of_an_option_are_the_same),
        cmocka_unit_test(what_the_mount_refuses_is_refused),
        cmocka_unit_test(the_last_value_counts_and_a_value_is_no_option),
        cmocka_unit_test(a_recorded_list_is_split_and_checked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
