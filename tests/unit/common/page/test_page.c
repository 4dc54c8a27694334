/* The files of the page, and whom they are given to. */
#include "common/page/page.h"
#include "fs/web/web.h"
#include "tests/support/raw_http.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void admit(struct http_req *q)
{
    page_admit(q, "films.example");
}

static void change(struct http_req *q)
{
    http_reply(q, 204, NULL, "", 0);
}

static http_req_fn ask_which;

static int setup(void **state)
{
    static const struct http_route change_route = { .path = "/change",
                                                    .methods = HTTP_POST,
                                                    .run = change };
    static const struct http_route which_route = { .path = "/which",
                                                   .methods = HTTP_GET,
                                                   .run = ask_which };
    static struct http_route routes[3];
    const struct http_server_config config = {
        .listen = "127.0.0.1:0", .routes = routes, .route_count = 3, .admit = admit
    };
    char why[VS_WHY_BYTES];

    routes[0] = change_route;
    routes[1] = which_route;
    routes[2] = web_page_route;
    return http_server_start((struct http_server **)state, &config, why);
}

static int teardown(void **state)
{
    http_server_stop(*state, 0);
    return 0;
}

static int ask(void **state, struct raw_answer *a, const char *line, const char *headers)
{
    return raw_ask(http_server_port(*state), a, "%s HTTP/1.1\r\n%s\r\n", line, headers);
}

static void files_have_a_type_and_a_tag_that_saves_the_next_answer(void **state)
{
    struct raw_answer a;
    char headers[128];

    assert_int_equal(ask(state, &a, "GET /", "Host: localhost\r\n"), 200);
    assert_string_equal(raw_header(&a, "Content-Type"), "text/html; charset=utf-8");
    assert_non_null(strstr(a.body, "<title>V-Stack</title>"));
    snprintf(headers, sizeof(headers), "Host: localhost\r\nIf-None-Match: %s\r\n",
             raw_header(&a, "ETag"));
    raw_answer_close(&a);
    assert_int_equal(ask(state, NULL, "GET /", headers), 304);
    assert_int_equal(ask(state, NULL, "GET /style.css", headers), 200);
    assert_int_equal(ask(state, &a, "GET /main.js", "Host: localhost\r\n"), 200);
    assert_string_equal(raw_header(&a, "Content-Type"), "text/javascript; charset=utf-8");
    raw_answer_close(&a);
    assert_int_equal(ask(state, NULL, "GET /main.jsx", "Host: localhost\r\n"), 404);
}

static void every_answer_limits_what_the_browser_loads(void **state)
{
    static const char *const lines[] = { "GET /", "GET /none", "POST /none", "GET /change" };
    struct raw_answer a;

    for (unsigned i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        ask(state, &a, lines[i], "Host: localhost\r\n");
        assert_non_null(strstr(raw_header(&a, "Content-Security-Policy"), "default-src 'none'"));
        assert_null(strstr(raw_header(&a, "Content-Security-Policy"), "unsafe"));
        assert_string_equal(raw_header(&a, "X-Content-Type-Options"), "nosniff");
        raw_answer_close(&a);
    }
}

static void other_sites_are_refused(void **state)
{
    assert_int_equal(ask(state, NULL, "GET /", "Host: evil.example\r\n"), 421);
    assert_int_equal(ask(state, NULL, "GET /", "Host: films.example\r\n"), 200);
    assert_int_equal(ask(state, NULL, "POST /change", "Host: localhost\r\n"), 204);
    assert_int_equal(
        ask(state, NULL, "POST /change", "Host: localhost\r\nOrigin: http://localhost\r\n"), 204);
    assert_int_equal(
        ask(state, NULL, "POST /change", "Host: localhost\r\nOrigin: http://evil.example\r\n"),
        403);
}

/* A page for who follows a link, and JSON for programs and scripts. */
static void ask_which(struct http_req *q)
{
    http_reply(q, page_is_wanted(q) ? 200 : 204, NULL, "", 0);
}

static void browsers_that_follow_a_link_are_told_from_programs(void **state)
{
#define BROWSER "Accept: text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8\r\n"
    assert_int_equal(ask(state, NULL, "GET /which", "Host: localhost\r\n" BROWSER), 200);
    assert_int_equal(ask(state, NULL, "GET /which", "Host: localhost\r\nAccept: */*\r\n"), 204);
    assert_int_equal(ask(state, NULL, "GET /which", "Host: localhost\r\n"), 204);
}

#define PAGE_TEST(t) cmocka_unit_test_setup_teardown(t, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAGE_TEST(files_have_a_type_and_a_tag_that_saves_the_next_answer),
        PAGE_TEST(every_answer_limits_what_the_browser_loads),
        PAGE_TEST(other_sites_are_refused),
        PAGE_TEST(browsers_that_follow_a_link_are_told_from_programs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
