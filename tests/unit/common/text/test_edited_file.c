/* edited_file: the editor and its system do not change what a file means. */
#include "common/text/edited_file.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void line_ends_and_a_bom_do_not_matter(void **state)
{
    static const char *const texts[] = { "# a\n\n one \n;b\ntwo",
                                         "# a\r\n\r\n one \r\n;b\r\ntwo\r\n",
                                         UTF8_BOM "# a\r \r\tone\r;b\rtwo\r\r" };
    char why[VS_WHY_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        EDITED_FILE_AUTO struct edited_file f = { 0 };

        assert_int_equal(edited_file_init(&f, "name", texts[i], strlen(texts[i]), why), 0);
        assert_string_equal(edited_file_next_entry(&f), "one");
        assert_string_equal(edited_file_next_entry(&f), "two");
        assert_int_equal(edited_file_mistake(&f, why, "wrong"), -EINVAL);
        assert_string_equal(why, "name:5: wrong");
        assert_null(edited_file_next_entry(&f));
    }
}

static void a_password_keeps_its_blanks_and_signs(void **state)
{
    static const char text[] = UTF8_BOM " # 'a' \r\n";
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char why[VS_WHY_BYTES];

    (void)state;
    assert_int_equal(edited_file_init(&f, "name", text, strlen(text), why), 0);
    assert_string_equal(edited_file_next_line(&f), " # 'a' ");
    assert_null(edited_file_next_line(&f));
}

static void a_value_loses_its_quotes_and_its_comment(void **state)
{
    static const char *const rows[][2] = {
        { " a#b;c\t# d", "a#b;c" }, { "'a #b' ;c", "a #b" }, { "\"a", "\"a" },
        { "'a'b", "'a'b" },         { " # a", "" },          { "", "" }
    };
    char text[32];

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        snprintf(text, sizeof(text), "%s", rows[i][0]);
        assert_string_equal(edited_file_value(text), rows[i][1]);
    }
}

static void other_encodings_are_refused_with_their_line(void **state)
{
    struct edited_file f;
    char why[VS_WHY_BYTES];

    (void)state;
    assert_int_equal(edited_file_init(&f, "name", "\xff\xfex\0", 4, why), -EINVAL);
    assert_non_null(strstr(why, "name:1: the text is UTF-16"));
    edited_file_close(&f);
    assert_int_equal(edited_file_init(&f, "name", "a\nb\0c", 5, why), -EINVAL);
    assert_non_null(strstr(why, "name:2: the text has a NUL"));
    edited_file_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line_ends_and_a_bom_do_not_matter),
        cmocka_unit_test(a_password_keeps_its_blanks_and_signs),
        cmocka_unit_test(a_value_loses_its_quotes_and_its_comment),
        cmocka_unit_test(other_encodings_are_refused_with_their_line),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
