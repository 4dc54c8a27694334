/* Requests run on the executor, up to a limit. */
#include "tests/support/web_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

static void answer(struct web *w, struct http_req *q)
{
    (void)w;
    http_reply(q, 200, NULL, "done", 4);
}

static void run(struct http_req *q)
{
    web_start(q, answer);
}

static void too_many_requests_are_told_to_come_again(void **state)
{
    const struct http_route route = { .path = "/x", .methods = HTTP_GET, .run = run };
    struct web_rig r;

    (void)state;
    web_rig_start(&r, &route, 1);
    assert_int_equal(web_rig_get(&r, NULL, "/x", ""), 200);
    web_rig_wait(&r);
    r.web.tasks = WEB_TASKS_MAX;
    assert_int_equal(web_rig_get(&r, NULL, "/x", ""), 503);
    assert_int_equal(r.web.tasks, WEB_TASKS_MAX);
    r.web.tasks = WEB_TASKS_MAX - 1;
    assert_int_equal(web_rig_get(&r, NULL, "/x", ""), 200);
    r.web.tasks -= WEB_TASKS_MAX - 1;
    web_rig_stop(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(too_many_requests_are_told_to_come_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
