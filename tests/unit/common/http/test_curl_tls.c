/* How many TLS handshakes a burst of requests begins. tests/unit/common/cluster/test_ca.c tests
 * whom the client trusts. */
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/http/server.h"
#include "tests/support/await.h"
#include "tests/support/http_rig.h"
#include "tests/support/temp_dir.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>

#include <cmocka.h>

#define BURST (3 * HTTP_CLIENT_HANDSHAKES_MAX)

static char dir[TEMP_DIR_BYTES];
static struct http_server *server;
static struct http_client *client;

/* Requests for "/held" wait here until the test answers them. */
static struct http_req *_Atomic held[BURST];
static atomic_uint held_count;

static void hold(struct http_req *q)
{
    held[held_count++] = q;
}

static void answer(struct http_req *q)
{
    http_reply(q, 200, "text/plain", "ok", 2);
}

static const struct http_route routes[] = {
    { .path = "/held", .callers = HTTP_ROLE_ANY, .methods = HTTP_GET, .run = hold },
    { .path = "/now", .callers = HTTP_ROLE_ANY, .methods = HTTP_GET, .run = answer },
};

static int setup(void **state)
{
    const int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    char ca[TEMP_DIR_BYTES + sizeof("/ca")], folder[CLUSTER_CA_PATH_BYTES], why[VS_WHY_BYTES];
    struct http_server_config config = { .listen = "127.0.0.1:0",
                                         .routes = routes,
                                         .route_count = sizeof(routes) / sizeof(routes[0]) };

    (void)state;
    temp_dir_make(dir);
    snprintf(ca, sizeof(ca), "%s/ca", dir);
    assert_int_equal(cluster_ca_make(ca, now_s, why), 0);
    assert_int_equal(cluster_ca_member(ca, "meta/1", now_s, 0, folder, why), 0);
    assert_int_equal(http_identity_load(folder, "meta/1", why), 0);
    config.identity = http_identity();
    assert_int_equal(http_server_start(&server, &config, why), 0);
    assert_int_equal(http_client_start(&client, NULL), 0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    http_client_stop(client);
    http_server_stop(server, 0);
    temp_dir_remove(dir);
    return 0;
}

static struct http_host *open_host(unsigned port)
{
    char origin[HTTP_ORIGIN_BYTES_MAX];
    const struct http_host_config config = { .origin = origin,
                                             .member = "meta/1",
                                             .connections_max = 2 * BURST,
                                             .queue_max = 2 * BURST,
                                             .connect_timeout_ms = HANG_MS };
    struct http_host *host;

    snprintf(origin, sizeof(origin), "https://127.0.0.1:%u", port);
    assert_int_equal(http_host_open(&host, client, &config), 0);
    return host;
}

static struct http_call *submit(struct http_host *host, const char *path)
{
    struct http_call *call = http_call_new();

    call->r.path = path;
    http_client_submit(host, &call->r);
    return call;
}

/* Wait for a call, free it, and return its status. */
static int finish(struct http_call *call)
{
    int status;

    http_call_wait(call);
    status = call->r.status;
    http_call_free(call);
    return status;
}

/* Return a listening socket that answers no handshake. */
static int listen_silently(unsigned *ret_port)
{
    struct sockaddr_in address = { .sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t address_bytes = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, address_bytes), 0);
    assert_int_equal(listen(fd, 2 * BURST), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &address_bytes), 0);
    *ret_port = ntohs(address.sin_port);
    return fd;
}

static void a_burst_begins_few_handshakes_and_each_failed_one_makes_room(void **state)
{
    unsigned port;
    const int listener = listen_silently(&port);
    struct http_host *silent = open_host(port), *other = open_host(http_server_port(server));
    struct http_call *calls[BURST];

    (void)state;
    for (unsigned i = 0; i < BURST; i++)
        calls[i] = submit(silent, "/now");
    for (unsigned seen = 0; seen < BURST; seen += HTTP_CLIENT_HANDSHAKES_MAX) {
        int fds[HTTP_CLIENT_HANDSHAKES_MAX];

        for (unsigned i = 0; i < HTTP_CLIENT_HANDSHAKES_MAX; i++)
            await_true((fds[i] = accept(listener, NULL, NULL)) >= 0);
        /* After this round trip the client has begun all that it may. */
        assert_int_equal(finish(submit(other, "/now")), 0);
        assert_int_equal(accept(listener, NULL, NULL), -1);
        for (unsigned i = 0; i < HTTP_CLIENT_HANDSHAKES_MAX; i++)
            close(fds[i]);
    }
    for (unsigned i = 0; i < BURST; i++)
        assert_true(finish(calls[i]) < 0);
    close(listener);
}

static void slow_requests_still_get_a_connection_each_and_keep_it(void **state)
{
    struct http_host *host = open_host(http_server_port(server));
    struct http_server_stats stats;

    (void)state;
    for (unsigned round = 0; round < 2; round++) {
        struct http_call *calls[BURST];

        held_count = 0;
        for (unsigned i = 0; i < BURST; i++)
            calls[i] = submit(host, "/held");
        for (unsigned i = 0; i < BURST; i++)
            await_true(held[i] != NULL);
        for (unsigned i = 0; i < BURST; i++)
            answer(atomic_exchange(&held[i], NULL));
        for (unsigned i = 0; i < BURST; i++)
            assert_int_equal(finish(calls[i]), 0);
    }
    http_server_stats(server, &stats);
    assert_int_equal(stats.handshakes, BURST);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_burst_begins_few_handshakes_and_each_failed_one_makes_room),
        TEST(slow_requests_still_get_a_connection_each_and_keep_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
