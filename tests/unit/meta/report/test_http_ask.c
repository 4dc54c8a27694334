/* Reports of several processes, asked for at once: each is what it is. */
#include "common/base/err.h"
#include "meta/report/http_ask.h"
#include "tests/support/await.h"
#include "tests/support/server_rig.h"
#include "tests/support/timing.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static void each_answer_is_its_own(void **state)
{
    struct server_rig *x = *state;
    struct http_client *client;
    struct vs_exec *exec;
    struct http_ask *asks = calloc(3, sizeof(*asks));
    char origin[64];

    assert_non_null(asks);
    snprintf(origin, sizeof(origin), "http://127.0.0.1:%u", (unsigned)x->port);
    assert_int_equal(vs_exec_start(&exec, "ask", 1), 0);
    assert_int_equal(http_client_start(&client, exec), 0);
    asks[0] = (struct http_ask){ .origin = origin, .path = "/hello?name=1", .timeout_ms = HANG_MS };
    asks[1] = (struct http_ask){ .origin = origin, .path = "/hello", .timeout_ms = HANG_MS };
    asks[2] = (struct http_ask){ .origin = "", .path = "/hello", .timeout_ms = HANG_MS };
    http_ask_all(client, asks, 3);
    assert_int_equal(asks[0].status, 0); /* "1" is JSON */
    assert_non_null(asks[0].json);
    assert_int_equal(asks[1].status, -EBADMSG); /* "hello" is none */
    assert_null(asks[1].json);
    assert_int_equal(asks[2].status, -ENOENT);
    vs_json_free(asks[0].json);

    server_rig_teardown(state);
    *state = NULL;
    http_ask_all(client, asks, 1);
    assert_int_equal(asks[0].status, -ECONNREFUSED);
    http_client_stop(client);
    vs_exec_stop(exec);
    free(asks);
}

/* The server gives the connection to a quick thread, so no later request may use it. */
static void the_connection_of_a_report_is_not_used_again(void **state)
{
    struct server_rig *x = *state;
    struct http_client *client;
    struct http_ask *ask = calloc(1, sizeof(*ask));
    char origin[64];

    assert_non_null(ask);
    snprintf(origin, sizeof(origin), "http://127.0.0.1:%u", (unsigned)x->port);
    assert_int_equal(http_client_start(&client, NULL), 0);
    *ask = (struct http_ask){ .origin = origin, .path = "/hello?name=1", .timeout_ms = HANG_MS };
    http_ask_all(client, ask, 1);
    assert_int_equal(ask->status, 0);
    await_true(server_rig_stats(x).connections == 0);
    http_client_stop(client);
    vs_json_free(ask->json);
    free(ask);
}

static int teardown(void **state)
{
    return *state != NULL ? server_rig_teardown(state) : 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_answer_is_its_own, server_rig_setup, teardown),
        cmocka_unit_test_setup_teardown(the_connection_of_a_report_is_not_used_again,
                                        server_rig_setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
