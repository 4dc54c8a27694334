/* A share of the simulated years of the retention rules; all of them: make sim-retention. */
#include "tests/retention/year.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct year_result live(struct year_setting setting)
{
    struct year_result r;

    year_live(&setting, &r);
    if (year_violation(&r) != NULL)
        fail_msg("%u TB, %u %%, %s: %s", setting.terabytes, setting.percent_full,
                 incident_name(setting.incident), year_violation(&r));
    /* No turn looks at old records again. */
    assert_in_range(r.examinations, r.records / 2, r.records + r.records / 10);
    return r;
}

static void the_largest_library_has_an_ordinary_year(void **state)
{
    const struct year_result roomy = live((struct year_setting){ 100, 50, false, .seed = 1 });
    const struct year_result full = live((struct year_setting){ 100, 97, true, .seed = 2 });

    (void)state;
    assert_int_equal(roomy.early, 0);
    assert_true(roomy.shortest_stay_s < INT64_MAX); /* Some have expired. */
    assert_true(full.early > 0);
}

static void each_incident_meets_each_speed_and_level(void **state)
{
    static const unsigned percent_full[] = { 50, 80, 97 };

    (void)state;
    for (unsigned n = 0; n < YEAR_INCIDENTS * YEAR_SPEEDS; n++) {
        const unsigned incident = n / YEAR_SPEEDS, speed = n % YEAR_SPEEDS;

        live((struct year_setting){ .terabytes = speed == incident % YEAR_SPEEDS ? 20 : 1,
                                    .percent_full = percent_full[n % 3],
                                    .has_recorder = n % 2,
                                    .incident = incident,
                                    .duration_s = year_speeds_s[speed],
                                    .seed = n });
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_largest_library_has_an_ordinary_year),
        cmocka_unit_test(each_incident_meets_each_speed_and_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
