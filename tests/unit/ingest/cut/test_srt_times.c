/* srt_times: incomplete times are completed, and nothing else changes. */
#include "ingest/cut/srt_times.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void check(const char *text, const char *expected)
{
    struct vs_buf got = { 0 };

    assert_int_equal(srt_times_complete((const uint8_t *)text, strlen(text), &got, 1000), 0);
    assert_int_equal(vs_buf_append(&got, "", 1, 1000), 0);
    assert_string_equal((const char *)got.data, expected != NULL ? expected : text);
    vs_buf_close(&got);
}

static void hours_and_milliseconds_are_added(void **state)
{
    (void)state;
    check("1\n01:02,5 --> 01:04\r\nHello\n", "1\n00:01:02,500 --> 00:01:04,000 \r\nHello\n");
    check("1:00:01-->1:00:03.25 X1:4", "01:00:01,000 --> 01:00:03,250 X1:4");
}

static void other_lines_stay(void **state)
{
    (void)state;
    check("", NULL);
    check("00:00:01,000 --> 00:00:02,5\n12:30 --> lunch\n12: --> 13:00\n1:2:\n--> \n01:02 --",
          NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hours_and_milliseconds_are_added),
        cmocka_unit_test(other_lines_stay),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
