/* Lines for a terminal: nothing in them can do harm there, and none is too long. */
#include "fs/admin/terminal/lines.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void check(unsigned width, const char *text, const char *want)
{
    struct lines l = { .width = width };

    lines_add(&l, "%s", text);
    assert_int_equal(l.count, 1);
    assert_int_equal(l.text.len, strlen(want) + 1);
    assert_memory_equal(l.text.data, want, strlen(want));
    assert_int_equal(l.text.data[l.text.len - 1], '\n');
    vs_buf_close(&l.text);
}

static void what_moves_the_cursor_or_turns_the_text_is_written_out(void **state)
{
    (void)state;
    check(0, "a\033[2Jb", "a\\x1b[2Jb");
    check(0, "a\nb\177", "a\\x0ab\\x7f");
    check(0, "a\302\233b", "a\\xc2\\x9bb");
    check(0, "a\342\200\250b", "a\\xe2\\x80\\xa8b");
    check(0, "\303\244 \344\270\255", "\303\244 \344\270\255");
    check(0, "\302", "\302"); /* no UTF-8: the terminal shows what it likes */
    check(0, "", "");
}

static void a_long_line_ends_with_an_ellipsis(void **state)
{
    (void)state;
    check(5, "12345", "12345");
    check(5, "123456", "1234…");
    check(5, "1234\033", "1234…");
    check(5, "中中中", "中中…"); /* two columns each */
    check(4, "中中中", "中…");
    check(5, "e\314\201e\314\201e\314\201e\314\201e\314\201", /* accents take none */
          "e\314\201e\314\201e\314\201e\314\201e\314\201");
}

static void numbers_are_written_for_people(void **state)
{
    char cell[LINES_CELL_BYTES];

    (void)state;
    assert_string_equal(lines_size(1023, cell), "1023 B");
    assert_string_equal(lines_size(1536, cell), "1.5 KiB");
    assert_string_equal(lines_size(UINT64_MAX, cell), "16.0 EiB");
    assert_string_equal(lines_time(7, cell), "0:07");
    assert_string_equal(lines_time(3725, cell), "1:02:05");
    assert_string_equal(lines_time(UINT64_MAX, cell), "5124095576030431:00:15");
    assert_string_equal(lines_rate(-1, cell), "-");
    assert_string_equal(lines_rate(2048, cell), "2.0 KiB/s");
    assert_string_equal(lines_bar(0, 0, cell), "[----------]    ?");
    assert_string_equal(lines_bar(6, 10, cell), "[######----]  60 %");
    assert_string_equal(lines_bar(999, 1000, cell), "[#########-]  99 %");
    assert_string_equal(lines_bar(11, 10, cell), "[##########] 100 %");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_moves_the_cursor_or_turns_the_text_is_written_out),
        cmocka_unit_test(a_long_line_ends_with_an_ellipsis),
        cmocka_unit_test(numbers_are_written_for_people),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
