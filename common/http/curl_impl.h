/* What the transport of the HTTP client is made of, for its files common/http/curl*.c
 * only. The holder of `owner` owns all of it, but for `woken`. */
#ifndef VS_COMMON_HTTP_CURL_IMPL_H
#define VS_COMMON_HTTP_CURL_IMPL_H

#include "common/http/answer.h"
#include "common/http/client_impl.h"
#include "common/http/libcurl.h"
#include "common/http/lost_time.h"

#include <pthread.h>
#include <stdatomic.h>

struct http_parsed_identity;

struct http_transport {
    pthread_mutex_t owner;  /* Only the I/O thread waits for it, and holds no other lock then. */
    bool may_lend;          /* whether other threads may borrow it; constant */
    int64_t sleep_until_ns; /* when the I/O thread wakes at the latest; INT64_MAX before it runs */
    int64_t begun_ns;       /* monotonic time at which the last exchange began */
    int exchanges;          /* number of handles in `multi` */
    CURLM *multi;
    int epoll_fd, wake_fd;
    atomic_bool woken; /* whether `wake_fd` is readable or will be at once */
    /* monotonic time at which libcurl wants to be called; INT64_MAX when it does not */
    int64_t timer_due_ns;
    int64_t warned_ns; /* monotonic time of the last warning about a failed exchange */
    /* struct http_slot, linked by `unread`: OpenSSL may have more records of their answers than
     * libcurl has taken */
    struct vs_list unread;
    struct http_parsed_identity *parsed; /* that of the last new connection with TLS, or NULL */
    struct lost_time_meter meter;        /* Only the I/O thread uses it. */
};

struct http_slot {
    struct http_transport *transport;
    CURL *easy;
    const struct http_identity *identity; /* who this process is to servers; NULL: plain HTTP */
    bool is_foreign;                      /* its host is no member of the cluster */
    bool is_unusable; /* libcurl refused an option that every exchange needs; see `error` */
    /* With TLS: the current exchange has finished its handshake, or the last one has left its
     * connection open. This is an estimate, because the server may have closed it since. */
    bool is_connected;
    /* The fields from here on belong to the current exchange. */
    struct http_request *request;
    struct curl_slist *headers, *connect_to;
    struct http_answer answer;
    bool tried_again;
    int64_t connect_until_ns;    /* by vs_scheduled_ns() */
    char error[CURL_ERROR_SIZE]; /* libcurl's sentence on a failure */
    int why; /* error for which a callback of this file ended the exchange, or 0 */
    int fd;  /* socket of the exchange, -1 before there is one */
    struct vs_list unread;
};

/* Set an option of the slot `s`, unless `ok` is false already. */
#define SET(option, value)                                                                         \
    (ok = ok && http_slot_check_option(s, #option, curl.easy_setopt(s->easy, option, value)))
/* Return whether `result` is success. If libcurl refused the option, set `why` and `error`. */
bool http_slot_check_option(struct http_slot *s, const char *option, CURLcode result);

/* ---- common/http/curl_tls.c ---- */

/* Trust only servers that the CA of the cluster has certified, and show them who this is. libcurl
 * keeps using connections for which the same was set, and makes others anew. False: an option
 * could not be set. */
bool http_slot_set_identity(struct http_slot *s, const struct http_identity *me);
/* NULL is allowed. */
void http_parsed_identity_free(struct http_parsed_identity *p);
/* Rate limit for warnings about failed exchanges. */
bool http_transport_may_warn(struct http_transport *t);
/* Warn that a server is not trusted, but not at each attempt to reach it. */
void http_slot_warn_distrust(struct http_slot *s);

#endif
