/* The version of the programs, and the syntax of versions that other processes send. */
#include "common/base/version.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static bool is_accepted(const char *text)
{
    char copy[VS_VERSION_BYTES] = "old";

    vs_version_copy(copy, text);
    if (copy[0] != '\0')
        assert_string_equal(copy, text);
    return copy[0] != '\0';
}

static void the_version_begins_with_the_release(void **state)
{
    (void)state;
    assert_memory_equal(vs_version(), VS_VERSION "+", sizeof(VS_VERSION));
    assert_true(is_accepted(vs_version()));
}

static void a_version_that_is_too_long_or_not_printable_is_invalid(void **state)
{
    char text[VS_VERSION_BYTES + 1] = "";

    (void)state;
    assert_true(is_accepted("0.1.0+2f141ed.dirty"));
    assert_false(is_accepted(NULL));
    assert_false(is_accepted(""));
    assert_false(is_accepted("0.1.0\033[2J"));
    assert_false(is_accepted("0.1.0\"}"));
    memset(text, '1', VS_VERSION_BYTES - 1);
    assert_true(is_accepted(text));
    text[VS_VERSION_BYTES - 1] = '1';
    assert_false(is_accepted(text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_version_begins_with_the_release),
        cmocka_unit_test(a_version_that_is_too_long_or_not_printable_is_invalid),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
