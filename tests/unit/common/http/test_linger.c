/* Files on their way through sockets. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/linger.h"
#include "tests/support/manual_clock.h"
#include "tests/support/raw_http.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define QUEUED_BYTES (8u << 20)  /* more than two sockets hold */
#define AFTER_BYTES  (64u << 10) /* more than the client acknowledges at once */

struct fixture {
    struct manual_clock clock;
    struct http_conns t;
    int server, client;
    struct http_conn *c;
    unsigned done;
};

/* A TCP connection with a client that has not read: the server's queue is full. */
static int set_up(void **state)
{
    struct fixture *x = *state = calloc(1, sizeof(*x));
    struct sockaddr_in at = { .sin_family = AF_INET };
    socklen_t len = sizeof(at);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    char *bytes = calloc(1, QUEUED_BYTES);

    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(bind(listener, (struct sockaddr *)&at, len), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &len), 0);
    x->client = raw_connect(ntohs(at.sin_port), 4096);
    x->server = accept(listener, NULL, NULL);
    close(listener);
    assert_true(send(x->server, bytes, QUEUED_BYTES, MSG_DONTWAIT) > 0);
    free(bytes);
    manual_clock_init(&x->clock);
    assert_int_equal(http_conns_init(&x->t, 4, VS_NS_PER_S, &x->clock.clock), 0);
    assert_int_equal(http_conns_add(&x->t, x->server, INT64_MAX, &x->c), 0);
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *x = *state;

    http_linger_close(&x->t);
    http_conns_close(&x->t);
    close(x->client);
    if (x->server >= 0)
        close(x->server);
    free(x);
    return 0;
}

static void count(void *arg)
{
    struct fixture *x = arg;

    x->done++;
}

static void add(struct fixture *x, struct http_conn *c)
{
    struct http_linger *l = malloc(sizeof(*l));

    *l = (struct http_linger){ .done = count, .arg = x };
    http_linger_add(&x->t, c, l);
}

/* Let the client read up to `max` bytes. There may be none while the server's queue is not empty:
 * bytes stay in it until their acknowledgement arrives, which may be delayed. */
static void read_some(struct fixture *x, size_t max)
{
    static char bytes[1 << 20];

    if (poll(&(struct pollfd){ .fd = x->client, .events = POLLIN }, 1, 1) == 1)
        assert_true(recv(x->client, bytes, max < sizeof(bytes) ? max : sizeof(bytes), 0) > 0);
}

/* Read until the server's queue is empty. */
static void drain(struct fixture *x)
{
    while (!http_linger_is_sent(x->server))
        read_some(x, SIZE_MAX);
}

static void a_file_waits_for_its_queue_to_empty(void **state)
{
    struct fixture *x = *state;

    add(x, x->c);
    http_linger_sweep(&x->t, INT64_MAX);
    assert_int_equal(x->done, 0);
    drain(x);
    http_linger_sweep(&x->t, 0);
    assert_int_equal(x->done, 1);
    add(x, x->c); /* with an empty queue there is nothing to wait for */
    assert_int_equal(x->done, 2);
}

static void the_next_request_says_that_the_client_has_it(void **state)
{
    struct fixture *x = *state;

    add(x, x->c);
    add(x, x->c);
    drain(x);
    http_linger_next_request(&x->t, NULL);
    assert_int_equal(x->done, 0);
    http_linger_next_request(&x->t, x->c);
    assert_int_equal(x->done, 2);
}

static void a_pipelined_request_says_nothing_about_bytes_in_the_queue(void **state)
{
    struct fixture *x = *state;

    add(x, x->c);
    http_linger_next_request(&x->t, x->c);
    assert_int_equal(x->done, 0);
}

/* So a connection that is never idle does not keep all its files. */
static void a_file_does_not_wait_for_what_was_sent_after_it(void **state)
{
    struct fixture *x = *state;
    char *bytes = calloc(1, QUEUED_BYTES);
    size_t after = 0;

    add(x, x->c);
    while (after < AFTER_BYTES) {
        ssize_t n = send(x->server, bytes, QUEUED_BYTES, MSG_DONTWAIT);

        after += n > 0 ? (size_t)n : 0;
        if (n <= 0)
            read_some(x, 4096);
    }
    free(bytes);
    add(x, x->c);
    while (x->done == 0) {
        read_some(x, 4096);
        http_linger_next_request(&x->t, x->c);
    }
    assert_int_equal(x->done, 1);
    drain(x);
    http_linger_next_request(&x->t, x->c);
    assert_int_equal(x->done, 2);
}

static void after_a_close_only_time_helps(void **state)
{
    struct fixture *x = *state;

    add(x, x->c);
    http_conns_remove(&x->t, x->c);
    http_linger_sweep(&x->t, x->clock.now_ns + VS_NS_PER_S - 1);
    assert_int_equal(x->done, 0);
    http_linger_sweep(&x->t, x->clock.now_ns + VS_NS_PER_S);
    assert_int_equal(x->done, 1);
}

static void a_close_after_the_last_byte_is_the_end(void **state)
{
    struct fixture *x = *state;

    add(x, x->c);
    drain(x);
    http_conns_remove(&x->t, x->c);
    http_linger_sweep(&x->t, 0);
    assert_int_equal(x->done, 1);
}

static void without_a_connection_nothing_is_on_its_way(void **state)
{
    struct fixture *x = *state;

    add(x, NULL);
    assert_int_equal(x->done, 1);
    http_linger_add(&x->t, x->c, NULL);
}

static void the_end_gives_all_back(void **state)
{
    struct fixture *x = *state;

    add(x, x->c);
    http_linger_close(&x->t);
    assert_int_equal(x->done, 1);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(a_file_waits_for_its_queue_to_empty),
        T(the_next_request_says_that_the_client_has_it),
        T(a_pipelined_request_says_nothing_about_bytes_in_the_queue),
        T(a_file_does_not_wait_for_what_was_sent_after_it),
        T(after_a_close_only_time_helps),
        T(a_close_after_the_last_byte_is_the_end),
        T(without_a_connection_nothing_is_on_its_way),
        T(the_end_gives_all_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
