/* How the TLS sessions of libmicrohttpd use their sockets.
 *
 * Happy path: while a handshake waits for the client, its connection is suspended, and the accept
 * thread waits for the next bytes. Otherwise the library asks for them again and again, with all of
 * a thread's time: a client may need milliseconds, and one that stalls has ten seconds. The records
 * of an answer go to the network together. Failure modes: at the stop of the server, handshakes are
 * not suspended any more; their connections are cut off already. */
#include "common/http/impl.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <microhttpd.h>
#include <poll.h>
#include <sys/socket.h>

#define GATHER_BYTES (128u << 10) /* More is no faster. */

static void suspend(struct http_conn *c)
{
    MHD_suspend_connection(c->mhd);
}

void http_tls_go_on(struct http_conn *c)
{
    MHD_resume_connection(c->mhd);
}

static ssize_t pull(gnutls_transport_ptr_t arg, void *bytes, size_t max)
{
    struct http_conn *c = arg;
    ssize_t n = recv(c->fd, bytes, max, 0);

    if (n < 0 && errno == EAGAIN && !c->has_asked) {
        http_accept_watch(c->server->accept, c, suspend);
        errno = EAGAIN;
    }
    return n;
}

static int pull_timeout(gnutls_transport_ptr_t arg, unsigned ms)
{
    const struct http_conn *c = arg;
    struct pollfd p = { .fd = c->fd, .events = POLLIN };

    return poll(&p, 1, ms == GNUTLS_INDEFINITE_TIMEOUT ? -1 : (int)ms);
}

/* Send what was gathered. False, with errno: some of it is left. */
static bool send_gathered(struct http_conn *c)
{
    while (c->gathered_sent < c->gathered.len) {
        ssize_t n = send(c->fd, c->gathered.data + c->gathered_sent,
                         c->gathered.len - c->gathered_sent, MSG_NOSIGNAL | MSG_MORE);

        if (n < 0)
            return false;
        c->gathered_sent += (size_t)n;
    }
    c->gathered_sent = c->gathered.len = 0;
    return true;
}

/* Take records, each with 16 KiB of an answer. They are gathered as long as it is certain that more
 * follow: a copy costs less than a system call and a packet for each. */
static ssize_t push(gnutls_transport_ptr_t arg, const giovec_t *records, int count)
{
    struct http_conn *c = arg;
    struct msghdr message = { .msg_iov = (struct iovec *)(uintptr_t)records,
                              .msg_iovlen = (size_t)count };
    size_t bytes = records[0].iov_len;
    bool more_follow = count == 1 && c->unsent_bytes > bytes;

    if (c->gathered.len + bytes > GATHER_BYTES && !send_gathered(c))
        return -1;
    if (more_follow && vs_buf_append(&c->gathered, records[0].iov_base, bytes, GATHER_BYTES) == 0) {
        c->unsent_bytes -= bytes; /* A record is longer than what it has of the body. */
        return (ssize_t)bytes;
    }
    if (!send_gathered(c))
        return -1;
    vs_buf_close(&c->gathered);
    c->unsent_bytes = 0;
    return sendmsg(c->fd, &message, MSG_NOSIGNAL);
}

void http_tls_begin(struct http_server *s, struct http_conn *c, struct MHD_Connection *mhd,
                    void *session)
{
    c->server = s;
    c->mhd = mhd;
    gnutls_transport_set_ptr(session, c);
    gnutls_transport_set_pull_function(session, pull);
    gnutls_transport_set_pull_timeout_function(session, pull_timeout);
    gnutls_transport_set_vec_push_function(session, push);
}
