/* The two parts of an HTTP client; for the files common/http/client*.c and curl*.c only.
 *
 * The queue (common/http/client.c) decides which request is sent when, and runs the callbacks; the
 * transport (common/http/curl.c) moves bytes and knows libcurl. All calls of the transport but
 * http_transport_wake() and http_slot_free() belong to the I/O thread, or to the thread that has
 * borrowed the transport. */
#ifndef VS_COMMON_HTTP_CLIENT_IMPL_H
#define VS_COMMON_HTTP_CLIENT_IMPL_H

#include "common/http/client.h"

struct http_transport;
struct http_slot; /* state of one exchange; reused for the next exchange */

/* The transport reports the bytes of answers with this. */
void http_host_note_received(struct http_host *h, size_t bytes);

int http_transport_new(struct http_transport **ret);
/* All slots must be freed before. NULL is allowed. */
void http_transport_free(struct http_transport *t);

int http_slot_new(struct http_slot **ret, struct http_transport *t,
                  const struct http_host_config *host);
void http_slot_free(struct http_slot *s);

/* Return whether the slot's exchange, or else its next one, still needs a TLS handshake with a
 * member of the cluster. Any thread may call this for a slot without an exchange. */
bool http_slot_needs_handshake(const struct http_slot *s);

/* Begin the exchange of a request. `origin` is the beginning of its URL. If the host there stands
 * for a member of the cluster or is quick, `connect_to` is "::HOST:PORT", where that is; else "".
 * Both are copied. Returns 0, or the error with which the request ends at once. */
int http_slot_begin(struct http_slot *s, struct http_request *r, const char *origin,
                    const char *connect_to, unsigned connect_timeout_ms);
/* Abort the exchange and close its connection. */
void http_slot_abort(struct http_slot *s);
/* Go on with the exchange for `rest`, a zeroed request, in the place of the one that began it,
 * whose memory is not used from then on. The rest of the answer is discarded, and the connection
 * can be used again. False, and nothing has changed: closing the connection costs less. */
bool http_slot_leave(struct http_slot *s, struct http_request *rest);

/* Send and receive what is possible. If there is nothing to do, sleep until http_transport_wake()
 * is called or the monotonic time is `until_ns`. */
void http_transport_run(struct http_transport *t, int64_t until_ns);
/* Report the time in which the I/O thread was not scheduled (common/http/lost_time.h). */
void http_transport_note_delays(struct http_transport *t);
/* End the sleep of http_transport_run(), or its next sleep. Any thread may call this. */
void http_transport_wake(struct http_transport *t);

/* The I/O thread calls these first and last. In between it owns the transport unless it sleeps. */
void http_transport_enter(struct http_transport *t);
void http_transport_leave(struct http_transport *t);
/* Borrow the transport without waiting. False: the I/O thread is awake or would sleep beyond
 * `deadline_ns`, or SIGPIPE was not ignored when the transport was made. Any thread may call this.
 */
bool http_transport_borrow(struct http_transport *t, int64_t deadline_ns);
/* Send what was begun meanwhile, and return the transport. The I/O thread is woken only if it has
 * something to do. */
void http_transport_give_back(struct http_transport *t);

/* Return the next request whose exchange is finished, with `status`, `http_status` and the other
 * results filled in; NULL when there is none. Its slot can be used again. */
struct http_request *http_transport_next_done(struct http_transport *t);

#endif
