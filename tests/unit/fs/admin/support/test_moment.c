/* moment: ages and dates. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/admin/support/moment.h"

#include <errno.h>
#include <stdlib.h>

static const struct timespec now = { 1000000, 5 };

static void ages_and_dates_are_understood(void **state)
{
    static const struct {
        const char *text;
        struct timespec is;
    } cases[] = {
        { "90s", { 999910, 5 } },
        { "2h", { 992800, 5 } },
        { "1d", { 913600, 5 } },
        { "@12.25", { 12, 250000000 } },
        { "1970-01-02", { 86400 - 3600, 0 } },
        { "1970-01-02 01:01", { 86460, 0 } },
        { "1970-01-02T00:00:01.5Z", { 86401, 500000000 } },
        { "1970-01-02 00:00:01 UTC", { 86401, 0 } },
        { "1970-01-02T02:00:00+02:00", { 86400, 0 } },
    };
    struct timespec t;

    (void)state;
    setenv("TZ", "CET-1", 1);
    for (size_t n = 0; n < sizeof(cases) / sizeof(cases[0]); n++) {
        assert_int_equal(moment_parse(cases[n].text, now, &t), 0);
        assert_int_equal(t.tv_sec, cases[n].is.tv_sec);
        assert_int_equal(t.tv_nsec, cases[n].is.tv_nsec);
    }
}

static void anything_else_is_refused(void **state)
{
    static const char *const texts[] = { "",   "90",         "2hh",          "-1h",
                                         "@x", "2026-02-30", "2026-02-03 1", "2026-02-03 01:00 x" };
    struct timespec t;

    (void)state;
    for (size_t n = 0; n < sizeof(texts) / sizeof(texts[0]); n++)
        assert_int_equal(moment_parse(texts[n], now, &t), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ages_and_dates_are_understood),
        cmocka_unit_test(anything_else_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
