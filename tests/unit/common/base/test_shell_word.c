/* shell_word: a shell reads the word as the bytes of the text. */
#include "common/base/shell_word.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void only_what_needs_quotes_gets_them(void **state)
{
    char word[SHELL_WORD_BYTES(16)];

    (void)state;
    assert_string_equal(shell_word("/mnt/disk-1", word, sizeof(word)), "/mnt/disk-1");
    assert_string_equal(shell_word("", word, sizeof(word)), "''");
    assert_string_equal(shell_word("Léa's $x", word, sizeof(word)), "'Léa'\\''s $x'");
    assert_string_equal(shell_word("a\\'\n\xe9", word, sizeof(word)), "$'a\\x5c\\x27\\x0a\\xe9'");
}

static void a_word_that_is_too_long_is_still_closed(void **state)
{
    char word[SHELL_WORD_BYTES(0)];

    (void)state;
    assert_string_equal(shell_word("''''", word, sizeof(word)), "''\\'''");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_needs_quotes_gets_them),
        cmocka_unit_test(a_word_that_is_too_long_is_still_closed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
