/* Accepting connections, and handing them over by their first bytes. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/accept.h"
#include "common/http/listen.h"
#include "tests/support/await.h"
#include "tests/support/manual_clock.h"
#include "tests/support/raw_http.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
    void (*on_plain)(void *arg, int fd); /* set for a port with TLS */
    struct manual_clock clock;
    struct http_conns conns;
    struct http_accept *a;
    uint16_t port;
    sem_t handed;
    int fd; /* the last one handed over, and its first bytes */
    char first[64];
    size_t first_len;
};

static void hand_over(void *arg, struct http_conn *c, const char *first, size_t len)
{
    struct fixture *x = arg;

    x->fd = c->fd;
    x->first_len = len < sizeof(x->first) ? len : sizeof(x->first);
    memcpy(x->first, first, x->first_len);
    sem_post(&x->handed);
}

static void start(struct fixture *x, unsigned connections, int64_t idle_ns)
{
    struct http_accept_config config = {
        .conns = &x->conns,
        .idle_ns = idle_ns,
        .head_ns = VS_NS_PER_S,
        .arg = x,
        .hand_over = hand_over,
        .on_plain = x->on_plain,
    };
    char why[VS_WHY_BYTES];

    manual_clock_init(&x->clock);
    assert_int_equal(http_conns_init(&x->conns, connections, VS_NS_PER_S, &x->clock.clock), 0);
    assert_int_equal(http_listen("127.0.0.1:0", false, &config.listen_fd, &x->port, why), 0);
    assert_int_equal(http_accept_start(&x->a, &config), 0);
}

static int set_up(void **state)
{
    struct fixture *x = *state = calloc(1, sizeof(*x));

    sem_init(&x->handed, 0, 0);
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *x = *state;

    http_accept_stop(x->a);
    http_accept_stop(NULL);
    http_conns_close(&x->conns);
    free(x);
    return 0;
}

static void silence_is_not_handed_over(void **state)
{
    struct fixture *x = *state;
    int fd;

    start(x, 10, 60 * VS_NS_PER_S);
    fd = raw_connect(x->port, 0);
    while (http_conns_count(&x->conns) == 0)
        usleep(1000);
    assert_int_equal(sem_trywait(&x->handed), -1);
    raw_say(fd, "GET /chunk");
    sem_wait(&x->handed);
    assert_int_equal(atomic_load(&http_conns_find(&x->conns, x->fd)->phase), HTTP_HEAD_READ);
    close(x->fd);
    close(fd);
}

static void the_first_bytes_are_shown_and_stay_in_the_socket(void **state)
{
    struct fixture *x = *state;
    char first[32] = "";
    int fd;

    start(x, 10, 60 * VS_NS_PER_S);
    fd = raw_connect(x->port, 0);
    raw_say(fd, "GET /ping HTTP/1.1\r\n");
    sem_wait(&x->handed);
    assert_int_equal(x->first_len, 20);
    assert_memory_equal(x->first, "GET /ping HTTP/1.1\r\n", 20);
    assert_int_equal(read(x->fd, first, sizeof(first) - 1), 20); /* nothing was taken */
    assert_string_equal(first, "GET /ping HTTP/1.1\r\n");
    close(x->fd);
    close(fd);
}

static void ignore_plain(void *arg, int fd)
{
    (void)arg;
    (void)fd;
}

/* Also while more comes behind it than anybody reads. */
static void plain_http_on_a_tls_port_is_answered_here(void **state)
{
    static const char garbage[200000] = "PUT / HTTP/1.1";
    struct fixture *x = *state;
    struct raw_answer a;
    int fd;

    x->on_plain = ignore_plain;
    start(x, 10, 60 * VS_NS_PER_S);
    fd = raw_connect(x->port, 0);
    (void)raw_send(fd, garbage, sizeof(garbage));
    raw_read(fd, false, &a);
    assert_int_equal(a.status, 400);
    assert_true(a.whole);
    assert_non_null(strstr(a.body, "only HTTPS"));
    raw_answer_close(&a);
    assert_true(raw_is_closed(fd));
    assert_int_equal(sem_trywait(&x->handed), -1);
    close(fd);
    while (http_conns_count(&x->conns) > 0)
        usleep(1000);
}

static void a_client_that_leaves_without_a_word_is_forgotten(void **state)
{
    struct fixture *x = *state;
    int fd;

    start(x, 10, 60 * VS_NS_PER_S);
    fd = raw_connect(x->port, 0);
    while (http_conns_count(&x->conns) == 0)
        usleep(1000);
    close(fd);
    while (http_conns_count(&x->conns) == 1)
        usleep(1000);
}

static void silence_ends_in_time(void **state)
{
    struct fixture *x = *state;
    int fd;

    start(x, 10, VS_NS_PER_S / 20);
    fd = raw_connect(x->port, 0);
    await_true(http_conns_count(&x->conns) == 1);
    x->clock.now_ns += VS_NS_PER_S / 20;
    assert_true(raw_is_closed(fd));
    close(fd);
}

static void above_the_limit_it_is_503(void **state)
{
    struct fixture *x = *state;
    uint64_t accepted, refused;
    struct raw_answer a;
    int fd, over;

    start(x, 1, 60 * VS_NS_PER_S);
    fd = raw_connect(x->port, 0);
    while (http_conns_count(&x->conns) == 0)
        usleep(1000);
    over = raw_connect(x->port, 0);
    raw_read(over, false, &a);
    assert_int_equal(a.status, 503);
    assert_true(a.whole);
    raw_answer_close(&a);
    http_accept_counts(x->a, &accepted, &refused);
    assert_int_equal(accepted, 2);
    assert_int_equal(refused, 1);
    close(over);
    close(fd);
}

/* A close with bytes unread would reset the connection: the client could not send the rest, and
 * might not read the answer. */
static void a_refused_client_may_send_all_it_has(void **state)
{
    enum { CLIENTS = 100 }; /* more than are kept open at once */
    static const char body[200000];
    struct fixture *x = *state;
    int fd, over[CLIENTS];

    start(x, 1, 60 * VS_NS_PER_S);
    fd = raw_connect(x->port, 0);
    while (http_conns_count(&x->conns) == 0)
        usleep(1000);
    for (unsigned i = 0; i < CLIENTS; i++) {
        struct raw_answer a;

        over[i] = raw_connect(x->port, 0);
        raw_say(over[i], "PUT /chunk HTTP/1.1\r\nContent-Length: %zu\r\n\r\n", sizeof(body));
        assert_true(raw_send(over[i], body, sizeof(body)));
        raw_read(over[i], false, &a);
        assert_int_equal(a.status, 503);
        assert_true(a.whole);
        raw_answer_close(&a);
    }
    for (unsigned i = 0; i < CLIENTS; i++)
        close(over[i]);
    close(fd);
}

/* The reserve descriptor tells the client; afterwards all is as before. */
static void without_descriptors_it_is_503_too(void **state)
{
    struct fixture *x = *state;
    struct rlimit before, low;
    struct raw_answer a;
    int top, fd, other;

    start(x, 10, 60 * VS_NS_PER_S);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    fd = raw_connect(x->port, 0);
    /* Even an accept that finds no connection holds a descriptor for a moment. The thread has left
     * that call once it hands over a later connection. */
    other = raw_connect(x->port, 0);
    raw_say(other, "GET /ping");
    sem_wait(&x->handed);
    close(x->fd);
    close(other);
    top = dup(0);
    close(top);
    low = before;
    low.rlim_cur = (rlim_t)top + 1; /* room for one: the client's own end */
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
    top = raw_connect(x->port, 0);
    raw_read(top, false, &a);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(a.status, 503);
    raw_answer_close(&a);
    close(top);
    raw_say(fd, "GET /ping");
    sem_wait(&x->handed);
    close(x->fd);
    close(fd);
}

static void after_quiesce_nobody_gets_in_and_silence_is_closed(void **state)
{
    struct fixture *x = *state;
    int fd;

    start(x, 10, 60 * VS_NS_PER_S);
    fd = raw_connect(x->port, 0);
    while (http_conns_count(&x->conns) == 0)
        usleep(1000);
    http_accept_quiesce(x->a);
    assert_true(raw_is_closed(fd));
    while (http_conns_count(&x->conns) > 0) /* it is cut off first, then removed */
        usleep(1000);
    close(fd);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(silence_is_not_handed_over),
        T(the_first_bytes_are_shown_and_stay_in_the_socket),
        T(plain_http_on_a_tls_port_is_answered_here),
        T(a_client_that_leaves_without_a_word_is_forgotten),
        T(silence_ends_in_time),
        T(above_the_limit_it_is_503),
        T(a_refused_client_may_send_all_it_has),
        T(without_descriptors_it_is_503_too),
        T(after_quiesce_nobody_gets_in_and_silence_is_closed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
