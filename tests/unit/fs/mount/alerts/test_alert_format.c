/* alert_format: which service a URL is, the limits of a text, and secrets in errors. */
#include "fs/mount/alerts/alert_format.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void a_service_is_known_by_its_url(void **state)
{
    static const struct {
        const char *host, *path;
        enum alert_format format;
    } urls[] = {
        { "h", "/api/webhooks/12/abc?wait=true", ALERT_DISCORD },
        { "h", "/api/v10/webhooks/12/abc", ALERT_DISCORD },
        { "h", "/api/webhooks/12/abc/slack", ALERT_JSON },
        { "h", "/api/webhooks/mine", ALERT_JSON },
        { "h", "/api/webhook/12", ALERT_JSON },
        { "h", "/gotify/message?token=a", ALERT_GOTIFY },
        { "h", "/hook?token=a", ALERT_JSON },
        { "h", "/services/T0/B0/x", ALERT_SLACK },
        { "ntfy.example", "/topic?auth=a", ALERT_NTFY },
        { "ntfy.example", "/topic?tpl=1&m={{.text}}", ALERT_JSON },
    };

    for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++)
        assert_int_equal(alert_format_detect(urls[i].host, urls[i].path), urls[i].format);
    (void)state;
}

static void a_long_text_is_cut_between_characters(void **state)
{
    char json[8192], *end = mempcpy(json, "{\"text\":\"", 9);
    struct alert_request q;
    const char *content;

    for (unsigned i = 0; i < 2000; i++)
        end = mempcpy(end, "\xc3\xa4*", 3);
    memcpy(end, "\"}", 3);
    assert_int_equal(alert_format_request(ALERT_NTFY, json, &q), 0);
    assert_in_range(strlen(q.body), 3900, 4096);
    assert_string_equal(q.body + strlen(q.body) - 6, "\xc3\xa4*...");
    free(q.body);
    assert_int_equal(alert_format_request(ALERT_DISCORD, json, &q), 0);
    content = strstr(q.body, "\"content\":\"") + 11;
    assert_int_equal(strcspn(content, "\""), 499 * 5 + 3); /* JSON doubles the backslash. */
    free(q.body);
    (void)state;
}

static void an_error_does_not_quote_the_url(void **state)
{
    static const char *const bodies[][2] = {
        { "Cannot POST /hook?token=se-cret99\r\n", "Cannot POST /***?token=***-***" },
        { "%2Fhook%3Ftoken%3Dse-cret", "%2F***%3Ftoken%3D***-***" },
        { "invalid token\x1b[2J for myhost", "invalid token [2J for ***" },
        { "\n<html>", "" },
        { "{\"code\":40101,\"error\":\"no myhost\"}", "no ***" },
        { "{\"code\":40101,\"err", "" },
    };
    char reason[ALERT_REASON_BYTES];

    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        alert_format_reason(bodies[i][0], "http://myhost", "/hook?token=se-cret99", reason);
        assert_string_equal(reason, bodies[i][1]);
    }
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_service_is_known_by_its_url),
        cmocka_unit_test(a_long_text_is_cut_between_characters),
        cmocka_unit_test(an_error_does_not_quote_the_url),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
