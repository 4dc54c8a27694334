/* Accepts connections, and refuses those that are too many or send no request.
 *
 * Happy path: one epoll for the listening socket and for connections that have sent nothing yet;
 * the first bytes are read with MSG_PEEK and stay in the socket. Every SWEEP_MS the table of
 * connections is searched for those past their deadline.
 * Failure modes: above the limit of connections, or without descriptors (one is kept in reserve for
 * this), a connection is answered with 503. It is closed when the client has closed its end, or
 * after ANSWERED_NS: a close with bytes unread would reset the connection, and the client could
 * lose the answer. */
#include "common/http/accept.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/linger.h"
#include "common/os/thread.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#define EVENTS_MAX    256
/* number of connections that are accepted in a row, before those that have sent something get their
 * turn */
#define ACCEPT_MAX    256
#define SWEEP_MS      100
#define ANSWERED_NS   VS_NS_PER_S
/* number of answered connections that are kept open; one more closes the oldest early */
#define ANSWERED_MAX  64
#define DISCARD_MAX   16 /* number of reads in a row that discard what a client has sent */
#define TLS_HANDSHAKE 22 /* type of the first record of a TLS connection */
/* pause in ms after an accept that failed although the reserve descriptor was closed */
#define SHORT_OF_MS   50

/* A connection that got its answer from the accept thread and waits until the client closes it. */
struct answered {
    int fd; /* -1 when the entry is unused */
    int64_t until_ns;
};

struct http_accept {
    struct http_accept_config config;
    int epoll_fd, wake_fd;
    int reserve_fd;
    pthread_t thread;
    bool running;
    /* Only the accept thread uses the fields from here on. */
    bool listening;
    struct answered answered[ANSWERED_MAX];
    unsigned answered_next; /* index of the entry to use next, which is the oldest one */
    _Atomic bool quiesce, stop;
    pthread_mutex_t lock;
    /* `lock` guards these. */
    unsigned waiting; /* number of connections that were not handed to a pool yet, or are watched */
    bool is_over;     /* nobody looks at the epoll any more */
    _Atomic uint64_t accepted, refused;
};

static void waiting_add(struct http_accept *a, int count)
{
    VS_LOCK_SCOPE(&a->lock);
    a->waiting += (unsigned)count;
}

/* ---- refusing connections ---- */

/* Discard what a client has sent; false when it has closed its end, or the connection is lost. */
static bool discard(int fd)
{
    char bytes[HTTP_PEEK_BYTES];
    ssize_t n;

    for (unsigned i = 0; i < DISCARD_MAX; i++) {
        n = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
        if (n <= 0)
            return n < 0 && (errno == EAGAIN || errno == EINTR);
    }
    return true;
}

static void answered_close(struct answered *r)
{
    if (r->fd < 0)
        return;
    (void)discard(r->fd);
    close(r->fd);
    r->fd = -1;
}

static bool is_answered(const struct http_accept *a, const void *of)
{
    return (uintptr_t)of >= (uintptr_t)a->answered &&
           (uintptr_t)of < (uintptr_t)(a->answered + ANSWERED_MAX);
}

static void on_answered(struct answered *r)
{
    if (!discard(r->fd))
        answered_close(r);
}

/* Return the oldest answered connection that is still open, or NULL. */
static struct answered *answered_oldest(struct http_accept *a)
{
    unsigned i = 0;

    while (i < ANSWERED_MAX - 1 && a->answered[(a->answered_next + i) % ANSWERED_MAX].fd < 0)
        i++;
    return &a->answered[(a->answered_next + i) % ANSWERED_MAX];
}

static void reserve(struct http_accept *a)
{
    a->reserve_fd = eventfd(0, EFD_CLOEXEC);
}

/* Close the answered connections whose time is over, and open the reserve descriptor again. */
static void answered_sweep(struct http_accept *a, int64_t now_ns)
{
    for (unsigned i = 0; i < ANSWERED_MAX; i++) {
        struct answered *r = &a->answered[i];

        if (r->until_ns <= now_ns)
            answered_close(r);
    }
    if (a->reserve_fd < 0) /* The last attempt to open it failed, because no descriptor was left. */
        reserve(a);
}

/* Answer a connection that no pool gets, and give its client ANSWERED_NS to close it: a close with
 * bytes unread would reset the connection, and the client could lose the answer. */
static void answer(struct http_accept *a, int fd, const char *status, const char *headers,
                   const char *body)
{
    struct answered *r = &a->answered[a->answered_next];
    struct epoll_event ev = { .events = EPOLLIN | EPOLLRDHUP, .data.ptr = r };

    http_send_raw(fd, status, headers, body);
    shutdown(fd, SHUT_WR);
    answered_close(r);
    *r = (struct answered){ fd, vs_now_ns(a->config.conns->clock) + ANSWERED_NS };
    a->answered_next = (a->answered_next + 1) % ANSWERED_MAX;
    /* If this fails, answered_sweep() closes the connection at its deadline. */
    (void)epoll_ctl(a->epoll_fd, EPOLL_CTL_ADD, fd, &ev);
}

static void refuse(struct http_accept *a, int fd)
{
    atomic_fetch_add(&a->refused, 1);
    answer(a, fd, "503 Service Unavailable", "Retry-After: 1\r\n",
           "{\"error\":\"Too many connections; retry in a second.\",\"code\":\"busy\"}\n");
}

/* Take back a connection that was not handed to a pool, and return its descriptor. */
static int release_conn(struct http_accept *a, struct http_conn *c)
{
    int fd = c->fd;

    (void)epoll_ctl(a->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    waiting_add(a, -1);
    http_conns_remove(a->config.conns, c);
    return fd;
}

/* ---- accepting connections ---- */

static void add_conn(struct http_accept *a, int fd)
{
    int64_t deadline_ns = vs_now_ns(a->config.conns->clock) + a->config.idle_ns;
    struct epoll_event ev = { .events = EPOLLIN | EPOLLRDHUP };
    struct http_conn *c;
    int on = 1;

    atomic_fetch_add(&a->accepted, 1);
    if (http_conns_add(a->config.conns, fd, deadline_ns, &c) < 0) {
        refuse(a, fd);
        return;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    ev.data.ptr = c;
    if (epoll_ctl(a->epoll_fd, EPOLL_CTL_ADD, fd, &ev) < 0) {
        http_conns_remove(a->config.conns, c);
        refuse(a, fd);
        return;
    }
    waiting_add(a, 1);
}

/* No descriptor is left. Close the reserve one, or else the oldest answered connection, so that the
 * next connection can be accepted and refused. */
static void accept_without_descriptors(struct http_accept *a)
{
    struct timespec pause = { 0, SHORT_OF_MS * VS_NS_PER_MS };
    int fd;

    if (a->reserve_fd >= 0)
        close(a->reserve_fd);
    else
        answered_close(answered_oldest(a));
    fd = accept4(a->config.listen_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0)
        refuse(a, fd);
    else
        nanosleep(&pause, NULL);
    reserve(a);
}

static void accept_waiting(struct http_accept *a)
{
    for (unsigned i = 0; i < ACCEPT_MAX; i++) {
        int fd = accept4(a->config.listen_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd >= 0) {
            add_conn(a, fd);
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            accept_without_descriptors(a);
            return;
        } else if (errno == EAGAIN) {
            return;
        } /* otherwise the client has closed that connection, and the next one is accepted */
    }
}

/* ---- the first bytes of a connection ---- */

/* The library would let such a client wait, or close the connection without a word. */
static void refuse_other_scheme(struct http_accept *a, struct http_conn *c)
{
    const char *body = "{\"error\":\"This port has no TLS; use http://.\",\"code\":\"http\"}\n";

    if (a->config.on_plain != NULL) {
        a->config.on_plain(a->config.arg, c->fd);
        body = "{\"error\":\"This port accepts only HTTPS; use https://.\",\"code\":\"http\"}\n";
    }
    answer(a, release_conn(a, c), "400 Bad Request", "", body);
}

static void read_first_bytes(struct http_accept *a, struct http_conn *c)
{
    char first[HTTP_PEEK_BYTES];
    ssize_t n = recv(c->fd, first, sizeof(first), MSG_PEEK | MSG_DONTWAIT);
    int64_t deadline_ns = vs_now_ns(a->config.conns->clock) + a->config.head_ns;

    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (n <= 0) {
        close(release_conn(a, c));
        return;
    }
    if ((first[0] == TLS_HANDSHAKE) != (a->config.on_plain != NULL)) { /* RFC 8446, 5.1 */
        refuse_other_scheme(a, c);
        return;
    }
    if (!http_conn_enter(c, HTTP_HEAD_READ, deadline_ns)) {
        close(release_conn(a, c));
        return;
    }
    (void)epoll_ctl(a->epoll_fd, EPOLL_CTL_DEL, c->fd, NULL);
    waiting_add(a, -1);
    a->config.hand_over(a->config.arg, c, first, (size_t)n);
}

/* ---- connections that were handed over ---- */

static void watched_end(struct http_accept *a, struct http_conn *c)
{
    atomic_store(&c->is_watched, false);
    a->config.on_watched(c); /* `c` may be gone from here on. */
    waiting_add(a, -1);
}

void http_accept_watch(struct http_accept *a, struct http_conn *c,
                       void (*pause)(struct http_conn *c))
{
    struct epoll_event ev = { .events = EPOLLIN | EPOLLRDHUP, .data.ptr = c };

    {
        VS_LOCK_SCOPE(&a->lock);
        if (a->is_over)
            return;
        a->waiting++;
    }
    pause(c);
    atomic_store(&c->is_watched, true);
    if (epoll_ctl(a->epoll_fd, EPOLL_CTL_ADD, c->fd, &ev) < 0)
        watched_end(a, c);
}

static void on_event(struct http_accept *a, struct http_conn *c)
{
    if (atomic_load(&c->is_watched)) {
        (void)epoll_ctl(a->epoll_fd, EPOLL_CTL_DEL, c->fd, NULL);
        watched_end(a, c);
    } else if (atomic_load(&c->phase) == HTTP_CUT)
        close(release_conn(a, c));
    else
        read_first_bytes(a, c);
}

/* Close the listening socket and cut off all connections without a request. The accept thread
 * closes those that it has not handed over before it ends. */
static void stop_listening(struct http_accept *a)
{
    close(a->config.listen_fd); /* Closing the socket also removes it from the epoll. */
    a->config.listen_fd = -1;
    a->listening = false;
    http_conns_cut(a->config.conns, false);
}

/* Say whether the thread may end: it was stopped, and no connection needs it. */
static bool accept_is_over(struct http_accept *a)
{
    VS_LOCK_SCOPE(&a->lock);

    a->is_over = atomic_load(&a->stop) && !a->listening && a->waiting == 0;
    return a->is_over;
}

static void *accept_main(void *arg)
{
    struct http_accept *a = arg;
    struct epoll_event events[EVENTS_MAX];
    int64_t sweep_ns = 0;

    pthread_setname_np(pthread_self(), "http-accept");
    while (!accept_is_over(a)) {
        int n = epoll_wait(a->epoll_fd, events, EVENTS_MAX, SWEEP_MS);

        for (int i = 0; i < n; i++) {
            if (events[i].data.ptr == &a->wake_fd)
                continue;
            if (events[i].data.ptr == &a->config)
                accept_waiting(a);
            else if (is_answered(a, events[i].data.ptr))
                on_answered(events[i].data.ptr);
            else
                on_event(a, events[i].data.ptr);
        }
        if (a->listening && (atomic_load(&a->quiesce) || atomic_load(&a->stop)))
            stop_listening(a);
        if (vs_now_ns(&vs_clock_system) - sweep_ns >= SWEEP_MS * VS_NS_PER_MS) {
            int64_t now_ns = vs_now_ns(a->config.conns->clock);

            http_conns_sweep(a->config.conns, now_ns);
            http_linger_sweep(a->config.conns, now_ns);
            answered_sweep(a, now_ns);
            sweep_ns = vs_now_ns(&vs_clock_system);
        }
    }
    return NULL;
}

/* ---- start and stop ---- */

static void wake(struct http_accept *a)
{
    uint64_t one = 1;

    (void)!write(a->wake_fd, &one, sizeof(one));
}

void http_accept_quiesce(struct http_accept *a)
{
    atomic_store(&a->quiesce, true);
    wake(a);
}

void http_accept_counts(struct http_accept *a, uint64_t *ret_accepted, uint64_t *ret_refused)
{
    *ret_accepted = atomic_load(&a->accepted);
    *ret_refused = atomic_load(&a->refused);
}

void http_accept_stop(struct http_accept *a)
{
    if (a == NULL)
        return;
    atomic_store(&a->stop, true);
    if (a->running) {
        wake(a);
        VS_ASSERT(pthread_join(a->thread, NULL) == 0);
    }
    for (unsigned i = 0; i < ANSWERED_MAX; i++)
        answered_close(&a->answered[i]);
    if (a->config.listen_fd >= 0)
        close(a->config.listen_fd);
    if (a->epoll_fd >= 0)
        close(a->epoll_fd);
    if (a->wake_fd >= 0)
        close(a->wake_fd);
    if (a->reserve_fd >= 0)
        close(a->reserve_fd);
    pthread_mutex_destroy(&a->lock);
    free(a);
}

static int accept_open(struct http_accept *a)
{
    struct epoll_event listening = { .events = EPOLLIN, .data.ptr = &a->config };
    struct epoll_event waking = { .events = EPOLLIN | EPOLLET, .data.ptr = &a->wake_fd };

    a->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    a->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    reserve(a);
    if (a->epoll_fd < 0 || a->wake_fd < 0 || a->reserve_fd < 0 ||
        epoll_ctl(a->epoll_fd, EPOLL_CTL_ADD, a->config.listen_fd, &listening) < 0 ||
        epoll_ctl(a->epoll_fd, EPOLL_CTL_ADD, a->wake_fd, &waking) < 0)
        return -errno;
    return 0;
}

int http_accept_start(struct http_accept **ret, const struct http_accept_config *config)
{
    struct http_accept *a = malloc(sizeof(*a));
    int r;

    if (a == NULL) {
        close(config->listen_fd);
        return -ENOMEM;
    }
    *a = (struct http_accept){
        .config = *config, .epoll_fd = -1, .wake_fd = -1, .reserve_fd = -1, .listening = true
    };
    pthread_mutex_init(&a->lock, NULL);
    for (unsigned i = 0; i < ANSWERED_MAX; i++)
        a->answered[i].fd = -1;
    r = accept_open(a);
    *ret = a; /* Set before the thread runs, because the handler of a request may already use it. */
    if (r == 0) {
        r = vs_thread_start(&a->thread, accept_main, a);
        a->running = r == 0;
    }
    if (r < 0) {
        *ret = NULL;
        http_accept_stop(a);
        return r;
    }
    return 0;
}
