/* How names are sorted and searched. */
#include "common/text/name_order.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void numbers_count_by_value_and_letters_without_case(void **state)
{
    static const char *const sorted[] = {
        "",         "1",        "2 Fast",    "10 Things", "Alien", "alien 2",
        "Alien 03", "alien 10", "ALIEN 10b", "Blade",     "zebra", "\xc3\x84rger",
    };

    (void)state;
    for (int i = 0; i < (int)(sizeof(sorted) / sizeof(sorted[0])); i++)
        for (int j = 0; j < (int)(sizeof(sorted) / sizeof(sorted[0])); j++) {
            int r = name_order(sorted[i], sorted[j]);

            assert_int_equal((r > 0) - (r < 0), (i > j) - (i < j));
        }
    assert_true(name_order("a01", "a1") != 0); /* Different names are never equal. */
}

static void each_word_must_be_in_the_name(void **state)
{
    (void)state;
    assert_true(name_has_words("the big sleep.mkv", "sleep big"));
    assert_true(name_has_words("the big sleep.mkv", "  ee  "));
    assert_false(name_has_words("the big sleep.mkv", "big small"));
    assert_false(name_has_words("a", "aa"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_count_by_value_and_letters_without_case),
        cmocka_unit_test(each_word_must_be_in_the_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
