/* webvtt: styles are translated, and no text can become markup or another cue. */
#include "ingest/cut/webvtt.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void assert_cue(const char *text, const char *expected)
{
    struct vs_buf b = { 0 };
    char cue[256] = "";

    if (expected != NULL)
        snprintf(cue, sizeof(cue), "00:00:01.500 --> 01:02:03.004%s\n\n", expected);
    assert_int_equal(webvtt_add_cue(&b, 1500, 3723004, text, strlen(text)), 0);
    assert_int_equal(vs_buf_append(&b, "", 1, WEBVTT_BYTES_MAX), 0);
    assert_string_equal((const char *)b.data, cue);
    vs_buf_close(&b);
}

static void styles_are_kept_and_other_markup_is_dropped(void **state)
{
    (void)state;
    assert_cue("a {\\i1}b{\\b700}c{\\i0}d{\\r}e", "\na <i>b</i><i><b>c</b></i><b>d</b>e");
    assert_cue("{\\an8\\pos(1,2)\\blur3\\iclip(1,2,3,4)}top\\Nnext\\hword",
               " line:0\ntop\nnext\xc2\xa0word");
    assert_cue("{\\u1}open", "\n<u>open</u>");
    assert_cue("\\{a\\} {b \\", "\n{a} {b \\");
    assert_cue("{\\p1}m 0 0 l 9 9{\\p0}", NULL);
    assert_cue(" \\N{}", NULL);
}

static void text_stays_text(void **state)
{
    (void)state;
    assert_cue("<script>&lt;", "\n&lt;script&gt;&amp;lt;");
    assert_cue("a\r\n\r\n \n00:00.000 --> 00:09.000\\N\\Nb\n",
               "\na\n00:00.000 --&gt; 00:09.000\nb");
    assert_cue("caf\xe9\x01", "\ncaf\xef\xbf\xbd");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(styles_are_kept_and_other_markup_is_dropped),
        cmocka_unit_test(text_stays_text),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
