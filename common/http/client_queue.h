/* The structs of an HTTP client and its hosts, for common/http/client.c and
 * common/http/client_host.c only. */
#ifndef VS_COMMON_HTTP_CLIENT_QUEUE_H
#define VS_COMMON_HTTP_CLIENT_QUEUE_H

#include "common/http/client_impl.h"

#include <pthread.h>

struct http_client {
    struct vs_exec *exec; /* runs the callbacks; not owned, and NULL if the I/O thread runs them */
    struct http_transport *transport;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t host_idle; /* signalled when a host has no request left */
    /* `lock` guards the fields from here on. */
    struct vs_list hosts; /* struct http_host, linked by `link` */
    /* struct http_request, linked by `by_deadline`, the earliest deadline first */
    struct vs_list deadlines;
    struct vs_list dropped; /* struct http_request, linked by `link` */
    unsigned hosts_count;
    bool stopping;
};

/* As http_slot_begin() takes it. */
struct host_address {
    char origin[HTTP_ORIGIN_BYTES_MAX], connect_to[HTTP_ORIGIN_BYTES_MAX];
};

struct http_host {
    struct http_client *client;
    struct vs_list link;
    /* The host of its URLs if it is quick, or if TLS compares it with the certificate; else "". */
    char member[HTTP_MEMBER_HOST_BYTES];
    /* copy of the configuration, without its texts */
    struct http_host_config config;
    _Atomic uint64_t received_bytes;
    /* client->lock guards the fields from here on. */
    struct host_address address;
    struct vs_list waiting, active; /* struct http_request, linked by `link` */
    /* number of submitted requests whose callback has not returned */
    unsigned in_flight;
    unsigned rests; /* how many of them were made by request_leave_rest() */
    unsigned slots_made;
    struct http_slot **slots_free; /* slots_free_count unused slots; room for connections_max */
    unsigned slots_free_count;
    unsigned timeouts; /* exchanges that have timed out since the last one that did not */
    int64_t probe_ns;  /* earliest begin of the next exchange if the host is silent */
    bool closing;
};

#endif
