/* Requests of the HTTP server: routes, bodies, what is refused. */
#include "common/base/err.h"
#include "tests/support/await.h"
#include "tests/support/raw_http.h"
#include "tests/support/server_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static void a_route_is_found_by_path_and_method(void **state)
{
    struct server_rig *x = *state;
    struct raw_answer a;

    assert_int_equal(raw_ask(x->port, &a, "GET /hello?name=b%%20c HTTP/1.1\r\nHost: h\r\n\r\n"),
                     200);
    assert_string_equal(a.body, "b c");
    assert_string_equal(raw_header(&a, "Content-Type"), "text/plain");
    raw_answer_close(&a);
    assert_int_equal(raw_ask(x->port, NULL, "GET /hello%%00more HTTP/1.1\r\nHost: h\r\n\r\n"), 404);
    assert_int_equal(raw_ask(x->port, NULL, "GET /h%%65ll%%6F HTTP/1.1\r\nHost: h\r\n\r\n"), 200);
    assert_int_equal(raw_ask(x->port, &a, "GET /hellO HTTP/1.1\r\nHost: h\r\n\r\n"), 404);
    assert_string_equal(a.body, "{\"error\":\"Not found: /hellO; check the path.\","
                                "\"code\":\"path\"}\n");
    raw_answer_close(&a);
    assert_int_equal(raw_ask(x->port, &a, "DELETE /hello HTTP/1.1\r\nHost: h\r\n\r\n"), 405);
    assert_string_equal(raw_header(&a, "Allow"), "GET, HEAD, OPTIONS");
    raw_answer_close(&a);
    assert_int_equal(raw_ask(x->port, NULL, "GET /hello/ HTTP/1.1\r\nHost: h\r\n\r\n"), 404);
    assert_int_equal(raw_ask(x->port, NULL, "BREW /hello HTTP/1.1\r\nHost: h\r\n\r\n"), 501);
}

/* RFC 9110, 9.3.7: of one path, or of the server. */
static void options_says_what_is_allowed(void **state)
{
    static const struct {
        const char *target, *allow;
    } rows[] = {
        { "/hello", "GET, HEAD, OPTIONS" },
        { "/echo/x", "PUT, OPTIONS" },
        { "*", "GET, HEAD, PUT, OPTIONS" },
        { "http://h:80/hello", "GET, HEAD, OPTIONS" },
    };
    struct server_rig *x = *state;
    struct raw_answer a;

    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(
            raw_ask(x->port, &a, "OPTIONS %s HTTP/1.1\r\nHost: h\r\n\r\n", rows[i].target), 204);
        assert_string_equal(raw_header(&a, "Allow"), rows[i].allow);
        assert_null(raw_header(&a, "Content-Length")); /* 8.6: never in a 204 */
        raw_answer_close(&a);
    }
    assert_int_equal(raw_ask(x->port, NULL, "OPTIONS /none HTTP/1.1\r\nHost: h\r\n\r\n"), 404);
    assert_int_equal(raw_ask(x->port, NULL, "GET * HTTP/1.1\r\nHost: h\r\n\r\n"), 404);
}

/* RFC 9112, 3.2.2: a server must accept it, whoever stands in Host. */
static void an_absolute_target_is_its_path(void **state)
{
    static const char *const targets[] = { "http://h/hello", "HTTP://127.0.0.1:7/hello?name=b",
                                           "http://[::1]:7001/hello" };
    struct server_rig *x = *state;

    for (unsigned i = 0; i < sizeof(targets) / sizeof(targets[0]); i++)
        assert_int_equal(
            raw_ask(x->port, NULL, "GET %s HTTP/1.1\r\nHost: other\r\n\r\n", targets[i]), 200);
    assert_int_equal(raw_ask(x->port, NULL, "GET http://h HTTP/1.1\r\nHost: h\r\n\r\n"), 404);
}

/* RFC 9112, 3.2: also in a later request of a connection. */
static void a_host_is_said_once_and_can_be_one(void **state)
{
    static const struct {
        const char *lines;
        int status;
    } rows[] = {
        { "Host: h\r\n", 200 },
        { "Host: h:7001\r\n", 200 },
        { "Host: [::1]:7001\r\n", 200 },
        { "Host:\r\n", 200 },
        { "", 400 },
        { "Host: h\r\nHost: h\r\n", 400 },
        { "Host: a b\r\n", 400 },
        { "Host: h/path\r\n", 400 },
        { "Host: h:port\r\n", 400 },
        { "Host: [::1\r\n", 400 },
        { "Host: me@h\r\n", 400 },
    };
    struct server_rig *x = *state;

    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        int fd = raw_connect(x->port, 0);
        struct raw_answer a;

        assert_int_equal(raw_ask(x->port, NULL, "GET /hello HTTP/1.1\r\n%s\r\n", rows[i].lines),
                         rows[i].status);
        raw_say(fd, "GET /hello HTTP/1.1\r\nHost: h\r\n\r\n");
        raw_read(fd, false, &a);
        raw_answer_close(&a);
        raw_say(fd, "GET /hello HTTP/1.1\r\n%s\r\n", rows[i].lines);
        raw_read(fd, false, &a);
        assert_int_equal(a.status, rows[i].status);
        raw_answer_close(&a);
        close(fd);
    }
}

/* Also where a route knows only GET. */
static void head_answers_as_get_does_without_the_body(void **state)
{
    struct server_rig *x = *state;
    struct raw_answer got, head;
    int fd = raw_connect(x->port, 0);

    raw_say(fd, "HEAD /memory?bytes=7 HTTP/1.1\r\nHost: h\r\n\r\n");
    raw_read(fd, true, &head);
    raw_say(fd, "GET /memory?bytes=7 HTTP/1.1\r\nHost: h\r\n\r\n"); /* no body came in between */
    raw_read(fd, false, &got);
    assert_int_equal(got.body_bytes, 7);
    assert_int_equal(head.status, got.status);
    *strstr(head.head, "Date: ") = *strstr(got.head, "Date: ") = '\0';
    assert_string_equal(head.head, got.head);
    raw_answer_close(&head);
    raw_answer_close(&got);
    close(fd);
}

/* RFC 9110, 13.1: what guards a change is not passed over. */
static void a_change_under_a_condition_is_not_made(void **state)
{
    struct server_rig *x = *state;

    assert_int_equal(raw_ask(x->port, NULL,
                             "PUT /echo/ HTTP/1.1\r\nHost: h\r\nIf-Match: \"a\"\r\n"
                             "Content-Length: 0\r\n\r\n"),
                     400);
    assert_int_equal(atomic_load(&x->begins), 0);
}

/* RFC 9112, 9.3 and 9.6. */
static void a_connection_ends_when_either_side_says_so(void **state)
{
    static const struct {
        const char *request;
        bool ends;
    } rows[] = {
        { "GET /hello HTTP/1.1\r\nHost: h\r\n\r\n", false },
        { "GET /hello HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n", true },
        { "GET /hello HTTP/1.0\r\n\r\n", true },
        { "GET /hello HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", false },
        { "PUT /echo/ HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n"
          "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
          true },
    };
    struct server_rig *x = *state;

    for (unsigned i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        int fd = raw_connect(x->port, 0);
        struct raw_answer a;

        raw_say(fd, "%s", rows[i].request);
        raw_read(fd, false, &a);
        assert_int_equal(a.status, rows[i].request[0] == 'P' ? 400 : 200);
        raw_answer_close(&a);
        if (rows[i].ends) {
            assert_true(raw_is_closed(fd));
        } else {
            raw_say(fd, "GET /hello HTTP/1.1\r\nHost: h\r\n\r\n");
            raw_read(fd, false, &a);
            assert_int_equal(a.status, 200);
            raw_answer_close(&a);
        }
        close(fd);
    }
}

static void a_body_arrives_whole_and_is_seen_on_its_way(void **state)
{
    struct server_rig *x = *state;
    uint8_t *body = malloc(SERVER_RIG_BODY_MAX);
    struct raw_answer a;
    int fd = raw_connect(x->port, 0);

    for (unsigned i = 0; i < SERVER_RIG_BODY_MAX; i++)
        body[i] = (uint8_t)(i * 7 + i / 256);
    raw_say(fd, "PUT /echo/some/tail HTTP/1.1\r\nHost: h\r\nContent-Length: %u\r\n\r\n",
            SERVER_RIG_BODY_MAX);
    assert_true(raw_send(fd, body, SERVER_RIG_BODY_MAX));
    raw_read(fd, false, &a);
    assert_int_equal(a.status, 200);
    assert_int_equal(a.body_bytes, SERVER_RIG_BODY_MAX);
    assert_memory_equal(a.body, body, SERVER_RIG_BODY_MAX);
    assert_string_equal(raw_header(&a, "X-Tail"), "some/tail");
    raw_answer_close(&a);
    server_rig_await(&x->ends, 1);
    assert_int_equal(atomic_load(&x->bodies), SERVER_RIG_BODY_MAX);
    assert_int_equal(atomic_load(&x->sent_status), 200);
    await_true(server_rig_stats(x).body_memory_bytes == 0);
    close(fd);
    free(body);
}

static void an_empty_body_is_a_body(void **state)
{
    struct server_rig *x = *state;

    assert_int_equal(
        raw_ask(x->port, NULL, "PUT /echo/ HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n"), 200);
}

static void memory_of_a_request_is_from_the_budget(void **state)
{
    struct server_rig *x = *state;
    struct raw_answer a;

    assert_int_equal(raw_ask(x->port, &a, "GET /memory?bytes=100000 HTTP/1.1\r\nHost: h\r\n\r\n"),
                     200);
    assert_int_equal(a.body_bytes, 100000);
    raw_answer_close(&a);
    assert_int_equal(
        raw_ask(x->port, NULL, "GET /memory?bytes=999999999 HTTP/1.1\r\nHost: h\r\n\r\n"), 503);
}

/* ---- what is refused --------------------------------------------------------------------------
 */

static void a_refused_body_is_thrown_away_and_the_connection_lives(void **state)
{
    struct server_rig *x = *state;
    static const char body[50000];
    struct raw_answer a;
    int fd = raw_connect(x->port, 0);

    for (unsigned i = 0; i < 3; i++) {
        raw_say(fd,
                "PUT /echo/ HTTP/1.1\r\nHost: h\r\nX-Refuse: 1\r\nContent-Length: 50000\r\n\r\n");
        assert_true(raw_send(fd, body, sizeof(body)));
        raw_read(fd, false, &a);
        assert_int_equal(a.status, 409);
        assert_string_equal(a.body,
                            "{\"error\":\"refused before the body\",\"code\":\"refused\"}\n");
        raw_answer_close(&a);
    }
    assert_int_equal(atomic_load(&x->bodies), 0);
    server_rig_await(&x->ends, 3);
    close(fd);
}

static void a_client_that_asks_first_is_refused_before_it_sends(void **state)
{
    struct server_rig *x = *state;

    assert_int_equal(raw_ask(x->port, NULL,
                             "PUT /echo/ HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\n"
                             "X-Refuse: 1\r\nContent-Length: 50000\r\n\r\n"),
                     409);
}

static void a_body_over_the_limit_is_413(void **state)
{
    struct server_rig *x = *state;
    struct raw_answer a;

    assert_int_equal(raw_ask(x->port, &a,
                             "PUT /echo/ HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\n"
                             "Content-Length: %u\r\n\r\n",
                             SERVER_RIG_BODY_MAX + 1),
                     413);
    assert_non_null(strstr(a.body, "the limit is 1048576"));
    raw_answer_close(&a);
    assert_int_equal(raw_ask(x->port, NULL,
                             "PUT /echo/ HTTP/1.1\r\nHost: h\r\n"
                             "Content-Length: 9000000000000000000\r\n\r\n"),
                     413);
    assert_int_equal(atomic_load(&x->begins), 0);
}

static void a_length_must_be_said_once(void **state)
{
    static const char *const heads[] = {
        "",
        "Transfer-Encoding: chunked\r\n",
        "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n",
        "Content-Length: 5\r\nContent-Length: 5\r\n",
        "Content-Length: x\r\n",
        "Content-Length: -1\r\n",
    };
    struct server_rig *x = *state;

    for (unsigned i = 0; i < sizeof(heads) / sizeof(heads[0]); i++)
        assert_int_equal(
            raw_ask(x->port, NULL, "PUT /echo/ HTTP/1.1\r\nHost: h\r\n%s\r\n0\r\n\r\n", heads[i]),
            400);
    assert_int_equal(
        raw_ask(x->port, NULL, "GET /hello HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nabcde"),
        400);
    assert_int_equal(atomic_load(&x->begins), 0);
}

static void bodies_beyond_the_memory_are_503_with_retry_after(void **state)
{
    struct server_rig *x = *state;
    struct raw_answer a;
    int held;

    x->config.body_memory_bytes_max = SERVER_RIG_BODY_MAX;
    server_rig_start(x);
    held = raw_connect(x->port, 0);
    raw_say(held, "PUT /echo/ HTTP/1.1\r\nHost: h\r\nContent-Length: 600000\r\n\r\n");
    server_rig_await(&x->begins, 1);
    assert_int_equal(raw_ask(x->port, &a,
                             "PUT /echo/ HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\n"
                             "Content-Length: 600000\r\n\r\n"),
                     503);
    assert_string_equal(raw_header(&a, "Retry-After"), "1");
    raw_answer_close(&a);
    assert_int_equal(server_rig_stats(x).out_of_memory, 1);
    close(held);
    server_rig_await(&x->ends, 2);
    assert_int_equal(
        raw_ask(x->port, NULL, "PUT /echo/ HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nabcde"),
        200);
}

static void connections_beyond_the_limit_are_503(void **state)
{
    struct server_rig *x = *state;
    struct raw_answer a;
    int fds[4];

    x->config.connections_max = 4;
    server_rig_start(x);
    for (unsigned i = 0; i < 4; i++)
        fds[i] = raw_connect(x->port, 0);
    raw_ask(x->port, &a, "GET /hello HTTP/1.1\r\nHost: h\r\n\r\n");
    assert_int_equal(a.status, 503);
    assert_string_equal(raw_header(&a, "Retry-After"), "1");
    assert_true(a.whole);
    raw_answer_close(&a);
    assert_int_equal(server_rig_stats(x).refused, 1);
    for (unsigned i = 0; i < 4; i++) /* the others are served */
    {
        raw_say(fds[i], "GET /hello HTTP/1.1\r\nHost: h\r\n\r\n");
        raw_read(fds[i], false, &a);
        assert_int_equal(a.status, 200);
        raw_answer_close(&a);
        close(fds[i]);
    }
}

#define STOPPED(t) cmocka_unit_test_setup_teardown(t, server_rig_setup_stopped, server_rig_teardown)
#define RUNNING(t) cmocka_unit_test_setup_teardown(t, server_rig_setup, server_rig_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RUNNING(memory_of_a_request_is_from_the_budget),
        RUNNING(an_empty_body_is_a_body),
        RUNNING(a_body_arrives_whole_and_is_seen_on_its_way),
        RUNNING(a_route_is_found_by_path_and_method),
        RUNNING(options_says_what_is_allowed),
        RUNNING(an_absolute_target_is_its_path),
        RUNNING(a_host_is_said_once_and_can_be_one),
        RUNNING(head_answers_as_get_does_without_the_body),
        RUNNING(a_change_under_a_condition_is_not_made),
        RUNNING(a_connection_ends_when_either_side_says_so),
        RUNNING(a_refused_body_is_thrown_away_and_the_connection_lives),
        RUNNING(a_client_that_asks_first_is_refused_before_it_sends),
        RUNNING(a_body_over_the_limit_is_413),
        RUNNING(a_length_must_be_said_once),
        STOPPED(bodies_beyond_the_memory_are_503_with_retry_after),
        STOPPED(connections_beyond_the_limit_are_503),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
