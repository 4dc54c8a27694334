/* redundancy: heat and the owner's setting decide the form of a chunk. */
#include "meta/model/redundancy.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define DAY_S INT64_C(86400)

static const struct vs_redundancy copies3 = { VS_RED_REPLICATE, 1, 2 };
static const struct vs_redundancy rs32 = { VS_RED_RS, 3, 2 };
static const struct redundancy_rules *const rules = &redundancy_rules_default;

static struct views watched(uint64_t views)
{
    return (struct views){ .views = views, .heat = views * VIEWS_HEAT_ONE };
}

static struct vs_redundancy form(enum redundancy_heat heat, struct vs_redundancy set,
                                 struct vs_redundancy has, unsigned count)
{
    struct redundancy_wish wish = { .heat = (uint8_t)heat, .set.red = set };
    const struct redundancy_domains domains = { .of = { count } };

    return redundancy_form(rules, &wish, &(struct vs_form){ .red = has }, &domains).red;
}

static void assert_form(struct vs_redundancy is, struct vs_redundancy should)
{
    assert_true(vs_redundancy_same(&is, &should));
}

static void a_file_is_hot_above_1000_and_not_at_1000(void **state)
{
    struct views at = watched(1000), above = watched(1001);

    (void)state;
    assert_int_equal(redundancy_heat(rules, &at, 0), REDUNDANCY_BETWEEN);
    assert_int_equal(redundancy_heat(rules, &above, 0), REDUNDANCY_HOT);
}

static void a_file_is_cold_seven_days_after_its_heat_fell_to_500(void **state)
{
    struct views v = watched(1000); /* it is 500 after one half-life */
    struct views never = watched(0);

    (void)state;
    assert_int_equal(redundancy_heat(rules, &v, VIEWS_HALF_LIFE_S), REDUNDANCY_BETWEEN);
    assert_int_equal(redundancy_heat(rules, &v, VIEWS_HALF_LIFE_S + 7 * DAY_S - 3600),
                     REDUNDANCY_BETWEEN);
    assert_int_equal(redundancy_heat(rules, &v, VIEWS_HALF_LIFE_S + 7 * DAY_S + 3600),
                     REDUNDANCY_COLD);
    assert_int_equal(redundancy_heat(rules, &never, 0), REDUNDANCY_COLD);
}

static void a_chunk_keeps_its_form_between_the_limits(void **state)
{
    const struct vs_redundancy none = { 0 };

    (void)state;
    assert_form(form(REDUNDANCY_HOT, none, rs32, 5), copies3);
    assert_form(form(REDUNDANCY_BETWEEN, none, copies3, 5), copies3);
    assert_form(form(REDUNDANCY_BETWEEN, none, rs32, 5), rs32);
    assert_form(form(REDUNDANCY_COLD, none, copies3, 5), rs32);
}

static void what_the_owner_set_comes_before_the_heat(void **state)
{
    const struct vs_redundancy rs43 = { VS_RED_RS, 4, 3 };

    (void)state;
    assert_form(form(REDUNDANCY_COLD, copies3, rs32, 5), copies3);
    assert_form(form(REDUNDANCY_HOT, rs32, copies3, 5), rs32);
    assert_form(form(REDUNDANCY_HOT, rs43, rs32, 7), rs43);
    assert_form(form(REDUNDANCY_HOT, rs43, rs32, 6), (struct vs_redundancy){ VS_RED_RS, 3, 3 });
}

/* Check a form in a store of so many disks and buckets. */
static int check(const char *text, unsigned disks, unsigned buckets)
{
    const struct redundancy_domains domains = { .of = { disks + buckets, disks, buckets } };
    struct vs_form set;

    assert_int_equal(redundancy_set_parse(text, strlen(text), &set), 0);
    return redundancy_set_check(&set, &domains);
}

static void no_form_is_weaker_than_the_usual_one_or_needs_more_domains(void **state)
{
    const struct vs_redundancy any = { 0 };

    (void)state;
    assert_int_equal(check("auto", 5, 0), 0);
    assert_int_equal(check("replicate:3", 5, 0), 0);
    assert_int_equal(check("replicate:1", 5, 0), -EPERM);
    assert_int_equal(check("replicate:2", 5, 0), -EPERM);
    assert_int_equal(check("replicate:2", 2, 0), 0);
    assert_int_equal(check("rs:6+2", 7, 0), -ENOSPC);
    assert_int_equal(check("rs:6+2", 8, 0), 0);
    assert_form(form(REDUNDANCY_HOT, any, rs32, 2),
                (struct vs_redundancy){ VS_RED_REPLICATE, 1, 1 });
}

static void one_copy_will_do_in_a_bucket_only(void **state)
{
    (void)state;
    assert_int_equal(check("replicate:1@bucket", 5, 1), 0);
    assert_int_equal(check("replicate:1@bucket", 5, 0), -ENOSPC);
    assert_int_equal(check("replicate:2@bucket", 5, 1), -ENOSPC);
    assert_int_equal(check("rs:3+2@disk", 5, 1), 0);
    assert_int_equal(check("rs:3+2@disk", 4, 1), -ENOSPC);
    /* Files have a copy on the disk and one in the bucket: they keep both. */
    assert_int_equal(check("replicate:1@disk", 1, 1), -EPERM);
    assert_int_equal(check("replicate:1@disk", 1, 0), 0);
}

static void hot_files_are_on_disks_and_cold_ones_in_buckets(void **state)
{
    const struct vs_form here = { { VS_RED_RS, 3, 2 }, VS_PLACE_DISK },
                         away = { { VS_RED_REPLICATE, 1, 0 }, VS_PLACE_BUCKET };
    const struct redundancy_rules mixed = { .hot = here, .cold = away };
    const struct redundancy_domains domains = { .of = { 6, 5, 1 } }, disks = { .of = { 5, 5, 0 } };
    struct redundancy_wish wish = { .heat = REDUNDANCY_HOT };
    struct vs_form want = redundancy_form(&mixed, &wish, &away, &domains);

    (void)state;
    assert_true(vs_form_same(&want, &here));
    wish.heat = REDUNDANCY_BETWEEN; /* It stays where it is. */
    want = redundancy_form(&mixed, &wish, &here, &domains);
    assert_true(vs_form_same(&want, &here));
    want = redundancy_form(&mixed, &wish, &away, &domains);
    assert_true(vs_form_same(&want, &away));
    wish.heat = REDUNDANCY_COLD;
    want = redundancy_form(&mixed, &wish, &here, &domains);
    assert_true(vs_form_same(&want, &away));
    want = redundancy_form(&mixed, &wish, &here, &disks); /* There is no bucket any more. */
    assert_true(vs_form_is_met(&want, &here));
}

static void a_setting_is_auto_or_a_form(void **state)
{
    static const char *const wrong[] = { "",           "Auto",      "rs:3",
                                         "rs:3+2 ",    "rs:13+2",   "replicate:0",
                                         "auto\n",     "auto@disk", "rs:3+2@",
                                         "rs:3+2@any", "@disk",     "replicate:3replicate:3" };
    struct vs_form set;

    (void)state;
    assert_int_equal(redundancy_set_parse("auto", 4, &set), 0);
    assert_int_equal(set.red.kind, VS_RED_NONE);
    assert_int_equal(redundancy_set_parse("replicate:3", 11, &set), 0);
    assert_form(set.red, copies3);
    assert_int_equal(redundancy_set_parse("rs:3+2xyz", 6, &set), 0);
    assert_form(set.red, rs32);
    assert_int_equal(set.place, VS_PLACE_ANY);
    assert_int_equal(redundancy_set_parse("rs:3+2@bucket", 13, &set), 0);
    assert_form(set.red, rs32);
    assert_int_equal(set.place, VS_PLACE_BUCKET);
    for (unsigned i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        assert_int_equal(redundancy_set_parse(wrong[i], strlen(wrong[i]), &set), -EINVAL);
    assert_int_equal(redundancy_set_parse("auto", 5, &set), -EINVAL); /* with its NUL */
}

static void a_day_has_a_limit_and_the_next_one_begins_anew(void **state)
{
    struct redundancy_day d = { 0 };

    (void)state;
    assert_true(redundancy_day_allows(&d, rules, 5 * DAY_S));
    d.bytes += rules->day_bytes;
    assert_false(redundancy_day_allows(&d, rules, 6 * DAY_S - 1));
    assert_false(redundancy_day_allows(&d, rules, 4 * DAY_S));
    assert_true(redundancy_day_allows(&d, rules, 6 * DAY_S));
}

static void the_machines_alone_recode_no_chunk_to_a_costlier_scheme(void **state)
{
    struct redundancy_domains d = { .of = { 6 }, .is_narrow = true, .may_be_narrow = true };
    const struct vs_form wide = { .red = { VS_RED_RS, 3, 2 } },
                         narrow = { .red = { VS_RED_RS, 2, 2 } };
    const struct vs_form copies = { .red = { VS_RED_REPLICATE, 1, 2 } };
    const struct redundancy_wish none = { 0 };
    struct redundancy_rules consent = *rules;

    (void)state;
    consent.cold = narrow;
    assert_form(redundancy_form(rules, &none, &wide, &d).red, wide.red);
    assert_form(redundancy_form(rules, &none, &copies, &d).red, narrow.red);
    assert_form(redundancy_form(&consent, &none, &wide, &d).red, narrow.red);
    d.is_narrow = false; /* The small machines are down. */
    assert_form(redundancy_form(rules, &none, &narrow, &d).red, narrow.red);
    d.may_be_narrow = false;
    assert_form(redundancy_form(rules, &none, &narrow, &d).red, wide.red);
}

static void a_narrow_chunk_is_converted_only_as_far_as_there_is_free_space(void **state)
{
    static const struct {
        unsigned full, has_k, has_m, k, m;
    } rows[] = { { 0, 1, 2, 3, 2 }, { 1, 1, 2, 2, 2 }, { 1, 3, 2, 3, 2 }, { 2, 1, 2, 1, 2 },
                 { 2, 2, 2, 2, 2 }, { 2, 1, 1, 1, 2 }, { 5, 1, 2, 1, 2 }, { 5, 1, 1, 3, 2 } };
    const struct redundancy_wish none = { 0 };

    (void)state;
    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct redundancy_domains d = { .of = { 5 }, .full = rows[i].full };
        const struct vs_form has = { .red = { rows[i].has_k > 1 ? VS_RED_RS : VS_RED_REPLICATE,
                                              (uint8_t)rows[i].has_k, (uint8_t)rows[i].has_m } };
        const struct vs_form want = redundancy_form(&redundancy_rules_default, &none, &has, &d);

        assert_int_equal(want.red.k, rows[i].k);
        assert_int_equal(want.red.m, rows[i].m);
    }
}

static void a_library_that_lost_disks_keeps_the_parity_of_its_wide_scheme(void **state)
{
    const struct vs_redundancy wide = { VS_RED_RS, 10, 2 };

    (void)state;
    for (uint8_t count = 12; count >= 4; count--)
        assert_form(form(REDUNDANCY_COLD, wide, rs32, count),
                    (struct vs_redundancy){ VS_RED_RS, (uint8_t)(count - 2), 2 });
    assert_form(form(REDUNDANCY_COLD, wide, rs32, 3), copies3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_narrow_chunk_is_converted_only_as_far_as_there_is_free_space),
        cmocka_unit_test(a_file_is_hot_above_1000_and_not_at_1000),
        cmocka_unit_test(a_file_is_cold_seven_days_after_its_heat_fell_to_500),
        cmocka_unit_test(a_chunk_keeps_its_form_between_the_limits),
        cmocka_unit_test(what_the_owner_set_comes_before_the_heat),
        cmocka_unit_test(no_form_is_weaker_than_the_usual_one_or_needs_more_domains),
        cmocka_unit_test(one_copy_will_do_in_a_bucket_only),
        cmocka_unit_test(hot_files_are_on_disks_and_cold_ones_in_buckets),
        cmocka_unit_test(a_setting_is_auto_or_a_form),
        cmocka_unit_test(a_day_has_a_limit_and_the_next_one_begins_anew),
        cmocka_unit_test(the_machines_alone_recode_no_chunk_to_a_costlier_scheme),
        cmocka_unit_test(a_library_that_lost_disks_keeps_the_parity_of_its_wide_scheme),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
