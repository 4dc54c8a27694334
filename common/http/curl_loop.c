/* The event loop of the HTTP client, on libcurl.
 *
 * Happy path: libcurl's multi interface tells which sockets to watch; one epoll watches them and an
 * eventfd, which http_transport_wake() writes to. Failure modes: those of an exchange end it
 * (common/http/curl.c).
 *
 * curl_multi_socket_action() and not curl_multi_perform(): the latter looks at every handle and
 * polls every socket at each step, which with a thousand exchanges costs more than the bytes. */
#include "common/http/curl_impl.h"

#include "common/base/assert.h"
#include "common/base/clock.h"
#include "common/base/err.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define TRANSPORT_EVENTS_MAX   64
#define TRANSPORT_SLEEP_MS_MAX 60000
/* For so long after a request the I/O thread sleeps only briefly. It then sees the deadline of the
 * next one in time, and need not be woken for it. It is longer than the journal's heartbeat
 * interval, so that an idle replica has no additional wake-ups. */
#define BRIEF_SLEEP_NS         (100 * VS_NS_PER_MS)
#define READS_ON_MAX           256 /* before other events are looked for */
/* Number of idle connections that libcurl keeps: as many as all hosts may have. With its own limit
 * it would close some. */
#define CONNECTIONS_KEPT_MAX   ((long)HTTP_CLIENT_HOSTS_MAX * HTTP_CLIENT_CONNECTIONS_MAX)

/* ---- start and end of libcurl ---- */

static pthread_once_t curl_once = PTHREAD_ONCE_INIT;
static int curl_started; /* 0, or the error of every later start of a client */

static void curl_start(void)
{
    curl_started = libcurl_load();
    if (curl_started == 0 && curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        curl_started = -ENOMEM;
}

static int64_t transport_now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

/* ---- sockets and timers that libcurl asks for ---- */

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *arg, void *known)
{
    struct http_transport *t = arg;
    struct epoll_event ev = { .data.fd = fd };
    struct http_slot *s = NULL;

    if (what == CURL_POLL_REMOVE) {
        /* If this fails, the socket is closed already and off the epoll. */
        epoll_ctl(t->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
        return 0;
    }
    if (what & CURL_POLL_IN)
        ev.events |= EPOLLIN;
    if (what & CURL_POLL_OUT)
        ev.events |= EPOLLOUT;
    if (curl.easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&s) == CURLE_OK && s != NULL)
        s->fd = fd;
    if (known == NULL)
        curl.multi_assign(t->multi, fd, t);
    if (epoll_ctl(t->epoll_fd, known == NULL ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, fd, &ev) == 0)
        return 0;
    /* A new socket may have the number of a closed one, so `known` can be wrong. The other
     * operation is tried then. */
    return epoll_ctl(t->epoll_fd, errno == EEXIST ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &ev) == 0
               ? 0
               : -1;
}

static int on_timer(CURLM *multi, long timeout_ms, void *arg)
{
    struct http_transport *t = arg;

    (void)multi;
    t->timer_due_ns = timeout_ms < 0 ? INT64_MAX : transport_now_ns() + timeout_ms * VS_NS_PER_MS;
    return 0;
}

/* ---- one step of the I/O thread ---- */

static int sleep_ms(int64_t until_ns)
{
    int64_t left_ns;

    if (until_ns == INT64_MAX)
        return TRANSPORT_SLEEP_MS_MAX;
    left_ns = until_ns - transport_now_ns();
    if (left_ns <= 0)
        return 0;
    if (left_ns > TRANSPORT_SLEEP_MS_MAX * VS_NS_PER_MS)
        return TRANSPORT_SLEEP_MS_MAX;
    return (int)((left_ns + VS_NS_PER_MS - 1) / VS_NS_PER_MS);
}

static void transport_event(struct http_transport *t, const struct epoll_event *ev)
{
    int what = 0, running;

    if (ev->data.fd == t->wake_fd) {
        uint64_t count;

        /* Read first, then clear the flag. A wake between these steps does not write, and need not:
         * the I/O thread looks at its queues after this. In the other order, the read would consume
         * what that wake wrote and the flag would stay set: no later wake would write. */
        VS_ASSERT(read(t->wake_fd, &count, sizeof(count)) == sizeof(count));
        atomic_store(&t->woken, false);
        return;
    }
    if (ev->events & (EPOLLIN | EPOLLHUP | EPOLLERR))
        what |= CURL_CSELECT_IN;
    if (ev->events & EPOLLOUT)
        what |= CURL_CSELECT_OUT;
    if (ev->events & EPOLLERR)
        what |= CURL_CSELECT_ERR;
    curl.multi_socket_action(t->multi, ev->data.fd, what, &running);
}

/* Let libcurl take what OpenSSL has read from sockets already (common/http/curl_tls.c), since epoll
 * does not tell of it. An exchange is here again as long as it gets something. */
static void transport_read_on(struct http_transport *t)
{
    struct http_slot *s;
    int running;

    for (unsigned i = 0; i < READS_ON_MAX; i++) {
        s = vs_list_first(&t->unread, struct http_slot, unread);
        if (s == NULL)
            return;
        vs_list_del(&s->unread);
        curl.multi_socket_action(t->multi, s->fd, CURL_CSELECT_IN, &running);
    }
}

void http_transport_run(struct http_transport *t, int64_t until_ns)
{
    struct epoll_event events[TRANSPORT_EVENTS_MAX];
    int64_t began_ns;
    int n, running, planned_ms;

    if (t->may_lend && t->begun_ns + BRIEF_SLEEP_NS < until_ns &&
        t->begun_ns + BRIEF_SLEEP_NS > transport_now_ns())
        until_ns = t->begun_ns + BRIEF_SLEEP_NS;
    if (t->timer_due_ns < until_ns)
        until_ns = t->timer_due_ns;
    if (!vs_list_empty(&t->unread))
        until_ns = 0;
    t->sleep_until_ns = until_ns;
    pthread_mutex_unlock(&t->owner);
    planned_ms = sleep_ms(until_ns);
    began_ns = transport_now_ns();
    n = epoll_wait(t->epoll_fd, events, TRANSPORT_EVENTS_MAX, planned_ms);
    lost_time_note_sleep(&t->meter, began_ns, planned_ms * VS_NS_PER_MS);
    pthread_mutex_lock(&t->owner);
    for (int i = 0; i < n; i++)
        transport_event(t, &events[i]);
    if (t->timer_due_ns <= transport_now_ns()) {
        /* Reset before the call, because the call may set the next timer. */
        t->timer_due_ns = INT64_MAX;
        curl.multi_socket_action(t->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    }
    transport_read_on(t);
}

void http_transport_note_delays(struct http_transport *t)
{
    lost_time_update(&t->meter);
}

void http_transport_wake(struct http_transport *t)
{
    const uint64_t one = 1;

    if (!atomic_exchange(&t->woken, true))
        VS_ASSERT(write(t->wake_fd, &one, sizeof(one)) == sizeof(one));
}

/* ---- sending on another thread ---- */

void http_transport_enter(struct http_transport *t)
{
    lost_time_update(&t->meter);
    pthread_mutex_lock(&t->owner);
}

void http_transport_leave(struct http_transport *t)
{
    pthread_mutex_unlock(&t->owner);
}

bool http_transport_borrow(struct http_transport *t, int64_t deadline_ns)
{
    if (!t->may_lend || pthread_mutex_trylock(&t->owner) != 0)
        return false;
    if (t->sleep_until_ns <= deadline_ns)
        return true;
    pthread_mutex_unlock(&t->owner);
    return false;
}

void http_transport_give_back(struct http_transport *t)
{
    int running = -1;

    if (t->timer_due_ns <= transport_now_ns()) {
        t->timer_due_ns = INT64_MAX;
        curl.multi_socket_action(t->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    }
    /* An exchange has finished already, or the I/O thread must run earlier than it would. */
    if (running != t->exchanges || t->timer_due_ns < t->sleep_until_ns ||
        !vs_list_empty(&t->unread))
        http_transport_wake(t);
    pthread_mutex_unlock(&t->owner);
}

/* ---- start and stop ---- */

/* A TLS library may write without MSG_NOSIGNAL. The I/O thread blocks all signals, but
 * a thread that borrows the transport may not. */
static bool sigpipe_is_ignored(void)
{
    struct sigaction action;

    return sigaction(SIGPIPE, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

static int transport_open(struct http_transport *t)
{
    struct epoll_event ev = { .events = EPOLLIN };

    t->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    t->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (t->epoll_fd < 0 || t->wake_fd < 0)
        return -errno;
    ev.data.fd = t->wake_fd;
    if (epoll_ctl(t->epoll_fd, EPOLL_CTL_ADD, t->wake_fd, &ev) < 0)
        return -errno;
    t->multi = curl.multi_init();
    if (t->multi == NULL)
        return -ENOMEM;
    curl.multi_setopt(t->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl.multi_setopt(t->multi, CURLMOPT_SOCKETDATA, t);
    curl.multi_setopt(t->multi, CURLMOPT_TIMERFUNCTION, on_timer);
    curl.multi_setopt(t->multi, CURLMOPT_TIMERDATA, t);
    curl.multi_setopt(t->multi, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING);
    curl.multi_setopt(t->multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_KEPT_MAX);
    return 0;
}

int http_transport_new(struct http_transport **ret)
{
    struct http_transport *t;
    int e;

    pthread_once(&curl_once, curl_start);
    if (curl_started < 0)
        return curl_started;
    t = calloc(1, sizeof(*t));
    if (t == NULL)
        return -ENOMEM;
    pthread_mutex_init(&t->owner, NULL);
    t->may_lend = sigpipe_is_ignored();
    t->timer_due_ns = t->sleep_until_ns = INT64_MAX;
    vs_list_init(&t->unread);
    t->epoll_fd = t->wake_fd = -1;
    e = transport_open(t);
    if (e < 0) {
        http_transport_free(t);
        return e;
    }
    *ret = t;
    return 0;
}

void http_transport_free(struct http_transport *t)
{
    if (t == NULL)
        return;
    if (t->multi != NULL)
        curl.multi_cleanup(t->multi);
    http_parsed_identity_free(t->parsed);
    if (t->epoll_fd >= 0)
        close(t->epoll_fd);
    if (t->wake_fd >= 0)
        close(t->wake_fd);
    pthread_mutex_destroy(&t->owner);
    free(t);
}
