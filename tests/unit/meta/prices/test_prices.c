/* Prices are kept for all mounts, nonsense is refused, and the sums are right. */
#include "common/base/err.h"
#include "meta/prices/prices.h"
#include "tests/support/collect_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static int change(struct collect_rig *f, const char *text, struct prices *ret, char *why)
{
    struct vs_json *j = NULL;
    int r;

    assert_int_equal(vs_json_parse(text, strlen(text), &j), 0);
    r = prices_change(f->meta, &vs_clock_system, j, ret, why);
    vs_json_free(j);
    return r;
}

static void prices_stay_until_they_are_changed(void **state)
{
    struct collect_rig *f = crig_new();
    char why[VS_WHY_BYTES];
    struct prices p = { .read_1000 = 7 };

    (void)state;
    assert_int_equal(prices_read(f->meta, &p), 0);
    assert_true(p.read_1000 == 0 && p.month_gb == 0);
    assert_string_equal(p.currency, "");
    assert_int_equal(change(f, "{\"read_1000\":\"0.0004\",\"currency\":\"EUR\"}", &p, why), 0);
    assert_int_equal(change(f, "{\"month_gb\":0.023}", &p, why), 0);
    memset(&p, 0, sizeof(p));
    assert_int_equal(prices_read(f->meta, &p), 0);
    assert_true(p.read_1000 == 0.0004 && p.month_gb == 0.023 && p.out_gb == 0);
    assert_string_equal(p.currency, "EUR");
    crig_free(f);
}

static void nonsense_is_refused_with_a_sentence_and_changes_nothing(void **state)
{
    static const char *const wrong[][2] = {
        { "{\"read_1000\":\"1e3\"}", "a price must be a number" },
        { "{\"read_1000\":\"-1\"}", "a price must be a number" },
        { "{\"read_1000\":\"\"}", "a price must be a number" },
        { "{\"read_1000\":\"1.2.3\"}", "a price must be a number" },
        { "{\"read_1000\":-1}", "a price must be a number" },
        { "{\"read_1000\":true}", "a price must be a number" },
        { "{\"out_gb\":\"9999999999\"}", "a price must be a number" },
        { "{\"currency\":\"US dollars\"}", "one word" },
        { "{\"currency\":\"dollars-us\"}", "one word" },
        { "{\"read\":1}", "read is not a price setting; use" },
        { "{\"month_gb\":1,\"out_gb\":\"x\"}", "out_gb=x" },
    };
    struct collect_rig *f = crig_new();
    char why[VS_WHY_BYTES];
    struct prices p;

    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(change(f, wrong[i][0], &p, why), -EINVAL);
        if (strstr(why, wrong[i][1]) == NULL)
            fail_msg("%s: said '%s'", wrong[i][0], why);
    }
    assert_int_equal(prices_read(f->meta, &p), 0);
    assert_true(p.read_1000 == 0 && p.month_gb == 0);
    crig_free(f);
}

static bool is_near(double a, double b)
{
    return a > b - 1e-9 && a < b + 1e-9;
}

static void the_sums_are_right(void **state)
{
    const struct prices p = { .write_1000 = 5, .read_1000 = 2, .out_gb = 0.5, .month_gb = 0.25 };
    const struct price_use use = {
        .writes = 2000, .reads = 500, .out_bytes = 4000000000, .stored_bytes = 8000000000
    };

    (void)state;
    assert_true(is_near(prices_of_requests(&p, &use), 10 + 1 + 2));
    assert_true(is_near(prices_of_month(&p, &use, PRICES_MONTH_S), 13 + 2));
    assert_true(is_near(prices_of_month(&p, &use, PRICES_MONTH_S / 2), 26 + 2));
    assert_true(is_near(prices_of_month(&p, &use, 0), 13 * 720 + 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prices_stay_until_they_are_changed),
        cmocka_unit_test(nonsense_is_refused_with_a_sentence_and_changes_nothing),
        cmocka_unit_test(the_sums_are_right),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
