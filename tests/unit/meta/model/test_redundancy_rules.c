/* redundancy_rules: settings read back as they were written; bad ones are refused with a reason. */
#include "meta/model/redundancy_rules.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const struct redundancy_domains domains = { .of = { 5, 5, 0 } };

static void settings_read_back_as_they_were_written(void **state)
{
    static const char *const values[REDUNDANCY_RULES] = {
        "200", "50", "3", "replicate:4@disk", "rs:4+2@bucket", "1099511627777", "yes", "no", "yes"
    };
    struct redundancy_rules r = redundancy_rules_default, back;
    char why[VS_WHY_BYTES], value[REDUNDANCY_VALUE_BYTES];
    struct vs_buf text = { 0 };

    (void)state;
    assert_int_equal(redundancy_rules_print(&r, &text), 0);
    assert_int_equal(text.len, 0); /* the defaults */
    redundancy_rules_parse(&back, NULL, 0);
    assert_true(redundancy_rules_same(&r, &back));
    for (unsigned i = 0; i < REDUNDANCY_RULES; i++)
        assert_int_equal(redundancy_rules_set(&r, redundancy_rules_names[i], values[i], why), 0);
    assert_int_equal(redundancy_rules_print(&r, &text), 0);
    redundancy_rules_parse(&back, text.data, text.len);
    assert_true(redundancy_rules_same(&r, &back));
    for (unsigned i = 0; i < REDUNDANCY_RULES; i++) {
        redundancy_rules_get(&back, redundancy_rules_names[i], value);
        assert_string_equal(value, values[i]);
    }
    vs_buf_close(&text);
}

static void settings_of_a_later_version_are_passed_over(void **state)
{
    static const char text[] = "later=1 hot_above=7 cold_days=never hot cold_at=3  =5 x=";
    struct redundancy_rules r;

    (void)state;
    redundancy_rules_parse(&r, text, strlen(text));
    assert_int_equal(r.hot_above, 7);
    assert_int_equal(r.cold_at, 3);
    assert_int_equal(r.cold_days, redundancy_rules_default.cold_days);
}

static void a_bad_value_is_refused_with_a_reason(void **state)
{
    static const char *const bad[][3] = { { "warm", "1", "hot_above" },
                                          { "hot_above", "-1", "a number from 0" },
                                          { "hot_above", "2000000000", "a number from 0" },
                                          { "cold_days", "", "a number from 0" },
                                          { "hot", "three", "replicate:3" },
                                          { "cold", "rs:13+4", "12+4" },
                                          { "day_bytes", "much", "500G" } };
    struct redundancy_rules r = redundancy_rules_default;
    char why[VS_WHY_BYTES];

    (void)state;
    for (unsigned i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(redundancy_rules_set(&r, bad[i][0], bad[i][1], why), -EINVAL);
        assert_non_null(strstr(why, bad[i][2]));
        assert_true(redundancy_rules_same(&r, &redundancy_rules_default));
    }
}

static int check(const char *name, const char *value, const char *reason)
{
    struct redundancy_rules r = redundancy_rules_default;
    char why[VS_WHY_BYTES] = "";
    int e;

    assert_int_equal(redundancy_rules_set(&r, name, value, why), 0);
    e = redundancy_rules_check(&r, &redundancy_rules_default, &domains, why);
    assert_non_null(strstr(why, reason));
    return e;
}

static void settings_must_fit_each_other_and_the_stores(void **state)
{
    (void)state;
    assert_int_equal(check("hot", "replicate:4", ""), 0);
    assert_int_equal(check("cold_at", "1000", ""), 0);
    assert_int_equal(check("cold_at", "1001", "higher"), -EINVAL);
    assert_int_equal(check("hot", "auto", "need a redundancy scheme"), -EINVAL);
    assert_int_equal(check("cold", "rs:8+4", "needs 12 disks"), -EINVAL);
    assert_int_equal(check("cold", "replicate:1@bucket", "there is no bucket"), -EINVAL);
    assert_int_equal(check("cold", "replicate:2", "survive the loss of 1 disks"), -EINVAL);
}

static void single_parity_needs_consent_for_as_long_as_it_is_used(void **state)
{
    const struct redundancy_domains three = { .of = { 3, 3 } }, two = { .of = { 2, 2 } };
    const struct redundancy_wish none = { 0 }, set = { .set.red = { VS_RED_RS, 3, 1 } };
    struct redundancy_rules allowed = redundancy_rules_default, revoked;
    char why[VS_WHY_BYTES];

    (void)state;
    assert_int_equal(check("cold", "rs:4+1", "single_parity=yes"), -EINVAL);
    assert_int_equal(check("hot", "rs:2+1", "single_parity=yes"), -EINVAL);
    assert_int_equal(redundancy_rules_set(&allowed, "single_parity", "1", why), -EINVAL);
    assert_int_equal(redundancy_rules_set(&allowed, "single_parity", "yes", why), 0);
    assert_int_equal(redundancy_rules_set(&allowed, "cold", "rs:3+1", why), 0);
    assert_int_equal(redundancy_rules_check(&allowed, &redundancy_rules_default, &domains, why), 0);
    revoked = allowed;
    revoked.single_parity = false;
    assert_int_equal(redundancy_rules_check(&revoked, &allowed, &domains, why), -EINVAL);
    /* A setting that was stored without consent has no effect. */
    assert_int_equal(redundancy_form(&revoked, &set, &set.set, &domains).red.m, 2);
    assert_int_equal(redundancy_form(&allowed, &set, &set.set, &domains).red.m, 1);
    /* With fewer disks it gets narrower, as long as that is possible. */
    assert_int_equal(redundancy_form(&allowed, &none, &set.set, &three).red.k, 2);
    assert_int_equal(redundancy_form(&allowed, &none, &set.set, &two).red.kind, VS_RED_REPLICATE);
    assert_int_equal(redundancy_rules_set(&allowed, "cold", "replicate:2", why), 0);
    assert_int_equal(redundancy_allows(&allowed, &allowed.cold, &domains), -EPERM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settings_read_back_as_they_were_written),
        cmocka_unit_test(settings_of_a_later_version_are_passed_over),
        cmocka_unit_test(a_bad_value_is_refused_with_a_reason),
        cmocka_unit_test(settings_must_fit_each_other_and_the_stores),
        cmocka_unit_test(single_parity_needs_consent_for_as_long_as_it_is_used),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
