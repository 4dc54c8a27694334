/* Reports of the mount are passed on as they are. */
#include "tests/support/web_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void reports_are_passed_on_whole(void **state)
{
    struct web_rig r;
    struct raw_answer a;
    size_t len = 300001;
    char *text = malloc(len);

    (void)state;
    memset(text, 'x', len);
    web_rig_start(&r, web_status_routes, web_status_routes_count);
    assert_int_equal(web_rig_get(&r, NULL, "/api/status", ""), 404);
    web_rig_write(&r, ".vstack/status", text, len);
    web_rig_write(&r, ".vstack/inbox", "{}", 2);
    web_rig_write(&r, ".vstack/live", "[]", 2);
    web_rig_write(&r, ".vstack/metrics", "a 1\n", 4);
    assert_int_equal(web_rig_get(&r, &a, "/api/status", ""), 200);
    assert_int_equal(a.body_bytes, len);
    assert_memory_equal(a.body, text, len);
    assert_string_equal(raw_header(&a, "Content-Type"), "application/json");
    raw_answer_close(&a);
    assert_int_equal(web_rig_get(&r, &a, "/api/inbox", ""), 200);
    assert_string_equal(a.body, "{}");
    raw_answer_close(&a);
    assert_int_equal(web_rig_get(&r, &a, "/api/live", ""), 200);
    assert_string_equal(a.body, "[]");
    raw_answer_close(&a);
    assert_int_equal(web_rig_get(&r, &a, "/metrics", ""), 200);
    assert_string_equal(a.body, "a 1\n");
    raw_answer_close(&a);
    r.web.device++; /* another file system is mounted there now */
    assert_int_equal(web_rig_get(&r, NULL, "/api/status", ""), 503);
    web_rig_stop(&r);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(reports_are_passed_on_whole) };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
