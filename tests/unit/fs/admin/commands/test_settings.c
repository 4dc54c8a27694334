/* vstackfs prices, status --cost: a table for people, the same as JSON for programs. */
#include "tests/support/cli_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define PRICES                                                                                     \
    "{\"write_1000\":0.005,\"read_1000\":0.0004,\"out_gb\":0.09,\"month_gb\":0,\"currency\":"      \
    "\"EUR\"}"
#define ROW                                                                                        \
    "\"writes\":12,\"reads\":3400,\"sent_bytes\":1048576,\"stored_bytes\":0,\"cost\":0.25,"        \
    "\"cost_per_month\":17.5"

static void the_table_has_a_row_for_each_store_and_the_sum(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/status",
                  "{\"state\":\"ok\",\"cost\":{" ROW ",\"seconds\":7260,\"prices\":" PRICES
                  ",\"stores\":[{\"id\":\"n1\"," ROW "}]}}");
    assert_int_equal(RUN(r, "status", "--cost", "--mount", r->mount), 0);
    assert_non_null(strstr(r->out, "\nn1               12       3400"));
    assert_non_null(strstr(r->out, "\nall              12       3400"));
    assert_non_null(strstr(r->out, "0.2500        17.50\n"));
    assert_non_null(strstr(r->out, "in EUR since the mount started 2 h 1 min ago"));
    assert_null(strstr(r->out, "No prices"));
    assert_int_equal(RUN(r, "status", "--cost", "--json", "--mount", r->mount), 0);
    assert_non_null(strstr(r->out, "\"cost_per_month\":\t17.5"));
    assert_null(strstr(r->out, "\"state\""));
}

static void without_prices_it_says_how_to_set_them(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/status", "{\"state\":\"ok\",\"cost\":{\"stores\":[]}}");
    assert_int_equal(RUN(r, "status", "--cost", "--mount", r->mount), 0);
    assert_non_null(strstr(r->out, "vstackfs prices read_1000="));
    cli_rig_write(r, ".vstack/status", "{\"state\":\"down\"}");
    assert_int_equal(RUN(r, "status", "--cost", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "costs are not available"));
}

static void prices_are_read_and_changed(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_answer(r, "{\"command\":\"prices\",\"set\":{\"out_gb\":\"0.09\"}}",
                   "{\"ok\":true,\"prices\":" PRICES "}");
    assert_int_equal(RUN(r, "prices", "out_gb=0.09", "--mount", r->mount), 0);
    assert_non_null(strstr(r->out, "read_1000=0.0004 "));
    assert_non_null(strstr(r->out, "currency=EUR\n"));
    assert_int_equal(RUN(r, "prices", "cheap", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "give KEY=VALUE"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(the_table_has_a_row_for_each_store_and_the_sum),
        CLI_TEST(without_prices_it_says_how_to_set_them),
        CLI_TEST(prices_are_read_and_changed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
