/* Rates from the last reports. */
#include "fs/admin/terminal/past.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void add(struct past *p, int64_t s, const char *text)
{
    struct vs_json *j = NULL;

    assert_int_equal(vs_json_parse(text, strlen(text), &j), 0);
    past_add(p, j, s * 1000000000);
}

static void a_rate_is_the_mean_of_all_reports_that_have_the_number(void **state)
{
    struct past p = { .count = 0 };

    (void)state;
    assert_null(past_now(&p));
    assert_true(past_rate(&p, NULL, NULL, NULL, "n") < 0);
    add(&p, 1, "{\"n\":10,\"g\":{\"n\":0},\"l\":[{\"id\":\"a\",\"n\":1}]}");
    assert_true(past_rate(&p, NULL, NULL, NULL, "n") < 0); /* one report has no rate */
    add(&p, 3, "{\"n\":11,\"g\":{\"n\":0},\"l\":[{\"id\":\"b\",\"n\":5},{\"id\":\"a\",\"n\":1}]}");
    add(&p, 5, "{\"n\":30,\"g\":{\"n\":8},\"l\":[{\"id\":\"a\",\"n\":0},{\"id\":\"b\",\"n\":9}]}");
    assert_true(past_rate(&p, NULL, NULL, NULL, "n") == 5);
    assert_true(past_rate(&p, "g", NULL, NULL, "n") == 2);
    assert_true(past_rate(&p, "l", "id", "b", "n") == 2);
    assert_true(past_rate(&p, "l", "id", "a", "n") < 0); /* it began anew */
    assert_true(past_rate(&p, "l", "id", "c", "n") < 0);
    past_close(&p);
}

static void old_reports_are_dropped(void **state)
{
    struct past p = { .count = 0 };
    char text[32];

    (void)state;
    for (int i = 0; i < 3 * PAST_MAX; i++) {
        snprintf(text, sizeof(text), "{\"n\":%d}", i * i);
        add(&p, i, text);
    }
    assert_int_equal(p.count, PAST_MAX);
    assert_int_equal(past_number(past_now(&p), "n"), 17 * 17);
    assert_true(past_rate(&p, NULL, NULL, NULL, "n") == (17 * 17 - 12 * 12) / 5.0);
    past_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rate_is_the_mean_of_all_reports_that_have_the_number),
        cmocka_unit_test(old_reports_are_dropped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
