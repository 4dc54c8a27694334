/* The table of connections and their deadlines.
 *
 * Happy path: a connection moves from phase to phase and meets the deadline of each. Failure modes:
 * a connection past its deadline is cut off, once: by the thread that changes its phase to CUT. A
 * 408 is sent first where no answer can be under way. */
#include "common/http/conns.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/linger.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

#define FD_MAX 262144u

int http_conns_init(struct http_conns *t, unsigned count_max, int64_t linger_ns,
                    const struct vs_clock *clock)
{
    struct rlimit files = { 0 };

    *t = (struct http_conns){ .clock = clock, .count_max = count_max, .linger_ns = linger_ns };
    pthread_mutex_init(&t->lock, NULL);
    vs_list_init(&t->all);
    vs_list_init(&t->lingers);
    (void)getrlimit(RLIMIT_NOFILE, &files);
    t->fd_max = files.rlim_cur < FD_MAX ? (unsigned)files.rlim_cur : FD_MAX;
    t->by_fd = calloc(t->fd_max + 1, sizeof(struct http_conn *));
    return t->by_fd == NULL ? -ENOMEM : 0;
}

void http_conns_close(struct http_conns *t)
{
    struct http_conn *c;

    if (t->by_fd == NULL)
        return;
    while ((c = vs_list_first(&t->all, struct http_conn, link)) != NULL)
        http_conns_remove(t, c);
    VS_ASSERT(t->lingers_count == 0);
    free(t->by_fd);
    pthread_mutex_destroy(&t->lock);
    *t = (struct http_conns){ 0 };
}

/* Prepare for the close of the descriptor of `c`: the files that it was sending are given back
 * after linger_ns, or soon if the client has received them. The caller holds the lock. */
static void orphan_lingers(struct http_conns *t, const struct http_conn *c)
{
    int64_t until_ns = http_linger_is_sent(c->fd) ? 0 : vs_now_ns(t->clock) + t->linger_ns;
    struct http_linger *l;

    vs_list_each (l, &t->lingers, link) {
        if (l->conn != c)
            continue;
        l->conn = NULL;
        l->until_ns = until_ns;
    }
}

/* Take a connection out of the table and free it. The caller holds the lock. */
static void conn_free_locked(struct http_conns *t, struct http_conn *c)
{
    if (c->lingers > 0)
        orphan_lingers(t, c);
    t->by_fd[c->fd] = NULL;
    t->count--;
    vs_list_del(&c->link);
    vs_buf_close(&c->gathered);
    free(c->caller);
    free(c);
}

int http_conns_add(struct http_conns *t, int fd, int64_t deadline_ns, struct http_conn **ret)
{
    struct http_conn *c;
    VS_LOCK_SCOPE(&t->lock);

    if ((unsigned)fd >= t->fd_max)
        return -EMFILE;
    /* This entry belongs to a connection that was closed without http_conns_remove(). */
    if (t->by_fd[fd] != NULL)
        conn_free_locked(t, t->by_fd[fd]);
    if (t->count >= t->count_max)
        return -EMFILE;
    c = calloc(1, sizeof(*c));
    if (c == NULL)
        return -ENOMEM;
    c->fd = fd;
    atomic_init(&c->phase, HTTP_PEEK);
    atomic_init(&c->deadline_ns, deadline_ns);
    vs_list_add_tail(&t->all, &c->link);
    t->by_fd[fd] = c;
    t->count++;
    *ret = c;
    return 0;
}

void http_conns_remove(struct http_conns *t, struct http_conn *c)
{
    VS_LOCK_SCOPE(&t->lock);

    if (c != NULL)
        conn_free_locked(t, c);
}

struct http_conn *http_conns_find(struct http_conns *t, int fd)
{
    VS_LOCK_SCOPE(&t->lock);

    return fd >= 0 && (unsigned)fd < t->fd_max ? t->by_fd[fd] : NULL;
}

unsigned http_conns_count(struct http_conns *t)
{
    VS_LOCK_SCOPE(&t->lock);

    return t->count;
}

bool http_conn_enter(struct http_conn *c, enum http_phase phase, int64_t deadline_ns)
{
    int was;

    if (c == NULL)
        return true;
    was = atomic_load(&c->phase);
    /* The old deadline is removed first, because it must not end the new phase. */
    atomic_store(&c->deadline_ns, INT64_MAX);
    atomic_store(&c->pause_ns, 0);
    do {
        if (was == HTTP_CUT)
            return false;
    } while (!atomic_compare_exchange_weak(&c->phase, &was, phase));
    atomic_store(&c->deadline_ns, deadline_ns);
    return true;
}

bool http_conn_send_long(struct http_conn *c, int64_t now_ns, int64_t pause_ns)
{
    if (!http_conn_enter(c, HTTP_SEND, now_ns + pause_ns))
        return false;
    if (c != NULL) {
        atomic_store(&c->received, http_linger_received_bytes(c->fd));
        atomic_store(&c->pause_ns, pause_ns);
    }
    return true;
}

/* Give a client that goes on receiving a long answer another deadline. False: it has paused. */
static bool goes_on(struct http_conn *c, int64_t now_ns)
{
    int64_t pause_ns = atomic_load(&c->pause_ns), deadline_ns = atomic_load(&c->deadline_ns);
    uint64_t received = pause_ns > 0 ? http_linger_received_bytes(c->fd) : 0;

    if (received <= atomic_exchange(&c->received, received))
        return false;
    /* If the answer has just ended, the next phase has set a deadline of its own. */
    (void)atomic_compare_exchange_strong(&c->deadline_ns, &deadline_ns, now_ns + pause_ns);
    return true;
}

void http_conn_extend(struct http_conn *c, int64_t deadline_ns)
{
    if (c != NULL)
        atomic_store(&c->deadline_ns, deadline_ns);
}

void http_send_raw(int fd, const char *status, const char *headers, const char *body)
{
    char text[HTTP_SAY_BYTES_MAX];
    int n = snprintf(text, sizeof(text),
                     "HTTP/1.1 %s\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n"
                     "Connection: close\r\n%s\r\n%s",
                     status, strlen(body), headers, body);

    VS_ASSERT(n > 0 && n < HTTP_SAY_BYTES_MAX);
    (void)!send(fd, text, (size_t)n, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* Cut off a connection that is in `phase`. The caller holds the lock. */
static void cut(struct http_conns *t, struct http_conn *c, int phase, bool late)
{
    if (!atomic_compare_exchange_strong(&c->phase, &phase, HTTP_CUT))
        return;
    if (late && phase != HTTP_PEEK)
        atomic_fetch_add(&t->timeouts, 1);
    if (late && !t->tls && (phase == HTTP_HEAD_READ || phase == HTTP_BODY))
        http_send_raw(c->fd, "408 Request Timeout", "",
                      "{\"error\":\"The request took too long to arrive; send it "
                      "again.\",\"code\":\"timeout\"}\n");
    shutdown(c->fd, SHUT_RDWR);
}

void http_conns_sweep(struct http_conns *t, int64_t now_ns)
{
    struct http_conn *c;
    VS_LOCK_SCOPE(&t->lock);

    vs_list_each (c, &t->all, link) {
        int phase = atomic_load(&c->phase);

        if (atomic_load(&c->deadline_ns) <= now_ns && phase != HTTP_CUT && phase != HTTP_WORK &&
            !(phase == HTTP_SEND && goes_on(c, now_ns)))
            cut(t, c, phase, true);
    }
}

void http_conns_cut(struct http_conns *t, bool hard)
{
    struct http_conn *c;
    VS_LOCK_SCOPE(&t->lock);

    vs_list_each (c, &t->all, link) {
        int phase = atomic_load(&c->phase);

        if (phase == HTTP_PEEK || phase == HTTP_HEAD_READ || phase == HTTP_IDLE ||
            (hard && (phase == HTTP_BODY || phase == HTTP_SEND)))
            cut(t, c, phase, false);
    }
}
