/* Two hosts of one client for the same server, without TLS: one for its quick routes, and one for
 * the others. */
#include "tests/support/http_rig.h"
#include "tests/support/server_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct http_host *open_host(struct http_client *client, unsigned port, bool quick)
{
    char origin[HTTP_ORIGIN_BYTES_MAX];
    const struct http_host_config config = { .origin = origin,
                                             .quick = quick,
                                             .connections_max = 1,
                                             .queue_max = 1,
                                             .connect_timeout_ms = HANG_MS };
    struct http_host *host;

    snprintf(origin, sizeof(origin), "http://127.0.0.1:%u", port);
    assert_int_equal(http_host_open(&host, client, &config), 0);
    return host;
}

static void expect_header(struct http_host *host, const char *path, const char *name,
                          const char *expected)
{
    struct http_call *call = http_call_new();
    char value[HTTP_ORIGIN_BYTES_MAX] = "";

    call->r.path = path;
    call->picks[0].name = name;
    call->picks[0].text = value;
    call->picks[0].cap = sizeof(value);
    http_client_submit(host, &call->r);
    http_call_wait(call);
    assert_int_equal(call->r.status, 0);
    assert_string_equal(value, expected);
    http_call_free(call);
}

/* The first request of a connection decides which threads of the server get all its requests. */
static void quick_and_other_requests_share_no_connection(void **state)
{
    const struct server_rig *server = *state;

    for (unsigned first = 0; first < 2; first++) {
        struct http_host *quick, *other;
        struct http_client *client;

        assert_int_equal(http_client_start(&client, NULL), 0);
        quick = open_host(client, server->port, true);
        other = open_host(client, server->port, false);
        for (unsigned turn = first; turn < first + 4; turn++) {
            if (turn % 2 == 0)
                expect_header(quick, "/hello", "X-Quick", "yes");
            else
                expect_header(other, "/slowhello", "X-Quick", "no");
        }
        http_client_stop(client);
    }
}

static void a_quick_request_names_the_servers_address_as_its_host(void **state)
{
    const struct server_rig *server = *state;
    char address[HTTP_ORIGIN_BYTES_MAX];
    struct http_client *client;

    snprintf(address, sizeof(address), "127.0.0.1:%u", server->port);
    assert_int_equal(http_client_start(&client, NULL), 0);
    expect_header(open_host(client, server->port, true), "/hello", "X-Host", address);
    http_client_stop(client);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, server_rig_setup, server_rig_teardown)
    const struct CMUnitTest tests[] = {
        TEST(quick_and_other_requests_share_no_connection),
        TEST(a_quick_request_names_the_servers_address_as_its_host),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
