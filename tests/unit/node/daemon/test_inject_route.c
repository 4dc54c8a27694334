/* The faults of a node, set and read over HTTP. */
#include "common/base/err.h"
#include "common/base/json.h"
#include "tests/support/node_rig.h"
#include "tests/support/timing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static struct vs_json *faults(struct node_rig *rig)
{
    struct raw_answer a;
    struct vs_json *j;

    assert_int_equal(raw_ask(rig->port, &a, "GET /faults HTTP/1.1\r\nHost: h\r\n\r\n"), 200);
    assert_int_equal(vs_json_parse(a.body, a.body_bytes - 1, &j), 0);
    raw_answer_close(&a);
    return j;
}

static uint64_t number(const struct vs_json *j, const char *key)
{
    uint64_t v = 0;

    assert_int_equal(vs_json_get_u64(j, key, &v), 0);
    return v;
}

static void a_node_that_may_not_make_faults_refuses(void **state)
{
    struct node_rig *rig = *state;
    struct raw_answer a;

    assert_int_equal(node_rig_faults(rig, "{\"profile\":\"failure\"}", &a), 403);
    assert_non_null(strstr(a.body, "start it with --allow-faults"));
    raw_answer_close(&a);
    assert_int_equal(raw_ask(rig->port, NULL, "GET /faults HTTP/1.1\r\nHost: h\r\n\r\n"), 403);
    assert_int_equal(node_rig_put(rig, 1, 1000), 201);
    assert_int_equal(raw_ask(rig->port, &a, "GET /health HTTP/1.1\r\nHost: h\r\n\r\n"), 200);
    assert_null(strstr(a.body, "faults"));
    raw_answer_close(&a);
}

static void what_is_in_force_is_said(void **state)
{
    struct node_rig *rig = *state;
    const struct vs_json *rule;
    struct raw_answer a;
    struct vs_json *j;

    assert_int_equal(node_rig_faults(rig,
                                     "{\"profile\":\"degraded\",\"seconds\":500,\"seed\":7,"
                                     "\"delay\":{\"ms\":1,\"jitter_ms\":2,\"percent\":100},"
                                     "\"refuse\":{\"percent\":0},\"hang\":{\"percent\":0}}",
                                     NULL),
                     200);
    assert_int_equal(node_rig_put(rig, 1, 1000), 201);
    j = faults(rig);
    assert_string_equal(vs_json_get_text(j, "profile"), "custom");
    assert_int_equal(number(j, "seed"), 7);
    assert_int_equal(number(j, "requests"), 1);
    assert_null(vs_json_get(j, "refuse"));
    assert_null(vs_json_get(j, "hang"));
    rule = vs_json_get(j, "delay");
    assert_int_equal(number(rule, "ms"), 1);
    assert_int_equal(number(rule, "jitter_ms"), 2);
    assert_int_equal(number(rule, "hits"), 1);
    assert_in_range(number(rule, "seconds"), 500 - HANG_S, 500);
    rule = vs_json_get(j, "rate"); /* of the profile */
    assert_int_equal(number(rule, "percent"), 100);
    assert_true(number(rule, "bytes_per_s") > 0);
    vs_json_free(j);
    assert_int_equal(raw_ask(rig->port, &a, "GET /health HTTP/1.1\r\nHost: h\r\n\r\n"), 200);
    assert_non_null(strstr(a.body, "\"faults\":\"custom\""));
    raw_answer_close(&a);
}

static void a_wrong_plan_changes_nothing_and_is_named(void **state)
{
    static const struct {
        const char *json, *said;
    } rows[] = {
        { "", "line 1" },
        { "{\"profile\":", "line 1" },
        { "[]", "not a JSON object" },
        { "{\"profile\":\"bad\"}", "\\\"profile\\\" must be one of normal, high-latency" },
        { "{\"profile\":3}", "\\\"profile\\\" must be one of" },
        { "{\"slow\":1}", "unknown member \\\"slow\\\"" },
        { "{\"seconds\":0}", "\\\"seconds\\\" of the faults must be a number from 1 to 86400" },
        { "{\"seed\":-1}", "\\\"seed\\\" must be a number" },
        { "{\"health\":1}", "\\\"health\\\" must be true or false" },
        { "{\"hang\":false}", "\\\"hang\\\" must be an object" },
        { "{\"hang\":{\"ms\":1}}", "\\\"hang\\\" has no \\\"ms\\\"" },
        { "{\"hang\":{\"percent\":101}}",
          "\\\"percent\\\" of hang must be a number from 0 to 100" },
        { "{\"delay\":{}}", "\\\"delay\\\" needs \\\"ms\\\"" },
        { "{\"rate\":{\"bytes_per_s\":0}}",
          "\\\"bytes_per_s\\\" of rate must be a number from 1000" },
        { "{\"rate\":{\"percent\":10}}", "\\\"rate\\\" needs \\\"bytes_per_s\\\"" },
    };
    struct node_rig *rig = *state;
    struct vs_json *j;

    assert_int_equal(node_rig_faults(rig, "{\"profile\":\"loss\"}", NULL), 200);
    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct raw_answer a;

        assert_int_equal(node_rig_faults(rig, rows[i].json, &a), 400);
        if (strstr(a.body, rows[i].said) == NULL)
            fail_msg("%s: %s", rows[i].json, a.body);
        raw_answer_close(&a);
    }
    j = faults(rig);
    assert_string_equal(vs_json_get_text(j, "profile"), "loss");
    vs_json_free(j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_node_that_may_not_make_faults_refuses,
                                        node_rig_setup_disk, node_rig_teardown),
        cmocka_unit_test_setup_teardown(what_is_in_force_is_said, node_rig_setup_faults,
                                        node_rig_teardown),
        cmocka_unit_test_setup_teardown(a_wrong_plan_changes_nothing_and_is_named,
                                        node_rig_setup_faults, node_rig_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
