/* alert: which changes of the verdict reach a command, and which configurations are refused. */
#include "fs/mount/alerts/alert.h"

#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "tests/support/await.h"
#include "tests/support/temp_dir.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct rig {
    char dir[TEMP_DIR_BYTES], command[TEMP_DIR_BYTES + 16], log[TEMP_DIR_BYTES + 16];
    struct alerts *alerts;
    /* One character for each check: '.' ok, '?' unknown, a digit: that node is down, a letter:
     * the disk of node 1, 2, ... is failing. The last one is repeated. */
    const char *script;
    _Atomic size_t checks;
};

static int setup(void **state)
{
    struct rig *x = calloc(1, sizeof(*x));

    temp_dir_make(x->dir);
    snprintf(x->command, sizeof(x->command), "%s/command", x->dir);
    snprintf(x->log, sizeof(x->log), "%s/command.log", x->dir);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct rig *x = *state;

    alerts_free(x->alerts);
    temp_dir_remove(x->dir);
    free(x);
    return 0;
}

static bool check(void *arg, struct alert_status *ret)
{
    struct rig *x = arg;
    size_t at = x->checks++, last = strlen(x->script) - 1;
    char c = x->script[at < last ? at : last];

    ret->verdict.state = c == '.' ? VERDICT_OK : VERDICT_DEGRADED;
    ret->verdict.cause = c == '.' ? "none" : "node_down";
    snprintf(ret->verdict.advice, sizeof(ret->verdict.advice), "check %zu", at);
    if (c >= 'a') {
        ret->verdict.cause = "disk_failing";
        c = (char)(c - 'a' + '1');
    }
    if (c != '.')
        snprintf(ret->nodes, sizeof(ret->nodes), "n%c", c);
    return c != '?';
}

/* `guard` is a line of shell before the command logs the alert. */
static void start(struct rig *x, const char *guard, const char *script)
{
    const struct alert_config config = {
        .command = x->command, .mountpoint = "/mnt", .interval_ms = 1, .retry_ms = 1
    };
    char text[256], why[VS_WHY_BYTES];

    snprintf(text, sizeof(text),
             "#!/bin/sh\n%s\necho \"$VSTACK_PREVIOUS_STATE>$VSTACK_STATE:$VSTACK_NODES\" "
             ">>\"$0.log\"\n",
             guard);
    assert_int_equal(text_file_save(x->command, text, 0700), 0);
    x->script = script;
    assert_int_equal(alerts_new(&x->alerts, &config, why), 0);
    assert_int_equal(alerts_start(x->alerts, check, x), 0);
}

static bool log_is(const struct rig *x, const char *want, bool only_end)
{
    VS_AUTO_FREE char *text = NULL;
    size_t len = 0;

    return text_file_load(x->log, 4096, &text, &len) == 0 && len >= strlen(want) &&
           strcmp(only_end ? text + len - strlen(want) : text, want) == 0;
}

static void only_confirmed_changes_are_sent(void **state)
{
    struct rig *x = *state;

    start(x, "", "??..3..4.111?1122.");
    await_true(log_is(x, "ok>degraded:n1\ndegraded>degraded:n2\ndegraded>ok:\n", false));
}

static void another_cause_or_node_is_sent_in_the_same_state(void **state)
{
    struct rig *x = *state;

    start(x, "", ".aabb22");
    await_true(log_is(x, "ok>degraded:n1\ndegraded>degraded:n2\ndegraded>degraded:n2\n", false));
}

static void a_fault_at_the_start_is_sent(void **state)
{
    struct rig *x = *state;

    start(x, "", "1");
    await_true(log_is(x, "unknown>degraded:n1\n", false));
}

static void a_failing_receiver_gets_the_newest_alerts_later(void **state)
{
    static const char script[] = "112211221122112211221122112211221122112233.";
    struct rig *x = *state;

    start(x, "[ -e \"$0.log\" ] || exit 1", script);
    await_true(x->checks > sizeof(script) + 1);
    assert_int_equal(text_file_save(x->log, "", 0600), 0);
    await_true(log_is(x, "degraded>degraded:n3\ndegraded>ok:\n", true));
}

static void a_bad_url_is_refused_without_being_quoted(void **state)
{
    static const char *const urls[] = {
        "secret",
        "file:///secret",
        "http:///secret",
        "http://user:secret@127.0.0.1/",
        "http://127.0.0.1/secret word",
        "http://127.0.0.1/secret\r\nX: y",
    };
    struct rig *x = *state;
    char why[VS_WHY_BYTES];

    for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++) {
        assert_int_equal(alerts_new(&x->alerts, &(struct alert_config){ .url = urls[i] }, why), 0);
        assert_non_null(alerts_setup_error(x->alerts));
        assert_null(strstr(alerts_setup_error(x->alerts), "secret"));
        alerts_free(vs_take(&x->alerts));
    }
}

static void a_url_file_works_as_people_write_it_or_its_line_is_named(void **state)
{
    static const struct {
        const char *text, *error;
    } files[] = {
        { "\n# the phone\n\n  http://127.0.0.1/secret \n\n", NULL },
        { "\xef\xbb\xbf# the phone\r\n\"http://127.0.0.1/secret\"\r\n", NULL },
        { "'http://127.0.0.1/secret'\t# the phone", NULL },
        { "\nURL=http://127.0.0.1/secret\n", ":2: the alert URL must" },
        { "\"http://127.0.0.1/secret\n", ":1: the alert URL must" },
        { "http://127.0.0.1/secret\n\nhttp://127.0.0.1/secret2\n", ":3: the file may have only" },
        { "# http://127.0.0.1/secret\n", "has no alert URL" },
        { "", "has no alert URL" },
    };
    struct rig *x = *state;
    char why[VS_WHY_BYTES];

    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        const char *error;

        assert_int_equal(text_file_save(x->log, files[i].text, 0600), 0);
        assert_int_equal(alerts_new(&x->alerts, &(struct alert_config){ .url_file = x->log }, why),
                         0);
        error = alerts_setup_error(x->alerts);
        assert_int_equal(error != NULL, files[i].error != NULL);
        if (error != NULL && files[i].error != NULL) {
            assert_non_null(strstr(error, x->log));
            assert_non_null(strstr(error, files[i].error));
            assert_null(strstr(error, "secret"));
        }
        alerts_free(vs_take(&x->alerts));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_url_file_works_as_people_write_it_or_its_line_is_named),
        TEST(only_confirmed_changes_are_sent),
        TEST(another_cause_or_node_is_sent_in_the_same_state),
        TEST(a_fault_at_the_start_is_sent),
        TEST(a_failing_receiver_gets_the_newest_alerts_later),
        TEST(a_bad_url_is_refused_without_being_quoted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
