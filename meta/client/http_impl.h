/* The structs of the metadata client over HTTP: the client, and its requests in the background. For
 * the files http*.c only. */
#ifndef VS_META_CLIENT_HTTP_IMPL_H
#define VS_META_CLIENT_HTTP_IMPL_H

#include "meta/client/http.h"
#include "meta/client/stale.h"
#include "meta/client/wire.h"

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>

#define META_HTTP_PATH           "/meta"
#define META_HTTP_FIRST_MS       300  /* default with several replicas */
#define META_HTTP_PATIENT_MS     2000 /* the same if no other replica would be faster */
#define META_HTTP_ALL_SLOW_NS    (30 * VS_NS_PER_S) /* how long that is assumed */
#define META_HTTP_PROBE_MS       200 /* pause between two hellos to a silent replica */
#define META_HTTP_FIND_LEADER_MS 500 /* least time between two searches for the leader */
#define META_HTTP_NO_REPLICA     UINT_MAX

/* A hello, which asks a replica for its identity (meta/client/http_hello.c). */
struct meta_http_hello {
    struct http_request req;
    uint8_t answer[META_WIRE_HELLO_BYTES_MAX];
    struct meta_http *m;
    unsigned replica;
};

/* The hellos that are sent to a silent replica until it answers (meta/client/http_watch.c). */
struct meta_http_probe {
    struct meta_http_hello hello;
    struct vs_job job;
    atomic_bool silent; /* whether the replica did not answer the last request */
    /* whether a hello is in flight, which then counts in `in_flight`; under lock */
    bool running;
};

/* The search for the leader among the replicas (meta/client/http_watch.c). */
struct meta_http_leader_search {
    struct meta_http_hello hello;
    unsigned asked; /* replicas that were asked, as bits */
    struct vs_job job;
    /* whether a search is running, which then counts in `in_flight`; under lock */
    bool running;
    int64_t began_ns; /* begin of the last search; under lock */
};

/* The regular request for the list of replicas (meta/client/http_follow.c). */
struct meta_http_list_refresh {
    struct meta_http_hello hello;
    unsigned tried; /* replicas that could not send a list, as bits */
    /* whether a request is in flight, which then counts in `in_flight`; under lock */
    bool running;
    uint64_t epoch; /* epoch of the list in use; 1 for the list of the caller; under lock */
    _Atomic int64_t due_ns;
};

struct meta_http {
    struct meta_client base;
    /* configuration with the defaults filled in; `origins` is not kept */
    struct meta_http_config config;
    /* time for the first answer; its default changes when a single replica gets company */
    atomic_uint first_ms;
    bool is_first_ms_default;
    _Atomic int64_t all_slow_until_ns; /* by vs_scheduled_ns(); see meta_http_first_ms() */
    struct http_host *hosts[META_HTTP_HOSTS_MAX];
    char origin[META_HTTP_HOSTS_MAX][HTTP_ORIGIN_BYTES_MAX];
    atomic_uint host_count; /* number of replicas that were ever known; it only grows */
    atomic_uint listed;     /* replicas of the current list, as bits; the others were replaced */
    struct meta_http_probe probes[META_HTTP_HOSTS_MAX];
    struct meta_http_list_refresh list_refresh;
    struct vs_buf hello; /* the encoded hello, which is always the same */
    struct meta_http_leader_search leader_search;
    atomic_uint preferred; /* index of the replica that gets requests first */
    /* pid << 32 | incarnation of each replica, from its last hello; 0 before the first one */
    _Atomic uint64_t owner[META_HTTP_HOSTS_MAX];
    uint64_t first_client; /* client id of lane 0; the other lanes have the next ones */
    struct meta_stale *stale;
    /* These two times concern requests that a majority must answer. Both are 0 once such a request
     * was answered. */
    _Atomic int64_t silent_ns; /* time at which the first unanswered request was sent */
    _Atomic int64_t down_ns;   /* time at which a request last failed after its whole deadline */

    /* It is locked before the lock of the HTTP client. */
    pthread_mutex_t lock;
    pthread_cond_t idle;
    /* `lock` guards the fields from here on. */
    struct meta_http_lane {
        uint64_t request; /* number of the last change in this lane */
        bool busy;
    } lanes[META_HTTP_LANES];
    struct vs_list waiting; /* changes that wait for a lane */
    unsigned in_flight;
    bool stopping;
};

/* Add a replica at the end of the list. -EINVAL: the address is invalid, or the list is full;
 * errors of http_host_open(). */
int meta_http_add(struct meta_http *m, const char *origin);

/* Report that a request which counted in `in_flight` has ended; the stop waits for the last one.
 * The caller holds m->lock. */
void meta_http_leave(struct meta_http *m);

/* ---- functions of meta/client/http_hello.c ---- */

/* Send a hello to one replica after the other, until one answers or `open_ms` have passed. */
int meta_http_open_hello(struct meta_http *m, struct meta_wire_hello *ret);
/* Send a hello to one replica. With `own_connection` it does not wait behind other requests. */
void meta_http_ask_hello(struct meta_http *m, struct meta_http_hello *h, unsigned replica,
                         unsigned timeout_ms, bool own_connection, http_done_fn *done);
/* Say whether a replica of this cluster has answered the hello. Its incarnation is then noted for
 * meta_client_owner(). */
bool meta_http_hello_answered(struct meta_http_hello *h, struct meta_wire_hello *ret);

/* ---- functions of meta/client/http_watch.c ---- */

/* Mark a replica that did not answer in time, or whose connection failed. */
void meta_http_mark_silent(struct meta_http *m, unsigned replica);
/* Return the timeout for the first try of a request, and for a hello. */
unsigned meta_http_first_ms(struct meta_http *m);
/* Return the replica to ask next: the preferred one, or the first after it, that is not in the
 * bits `tried` and not silent. If all are silent, any of them is used. META_HTTP_NO_REPLICA: all
 * were tried. */
unsigned meta_http_next_replica(struct meta_http *m, unsigned tried);
/* Search for the leader, because the replica that gets requests first is not the leader or has not
 * answered a hello yet. Does nothing if the last search was a moment ago. */
void meta_http_find_leader(struct meta_http *m);

/* ---- functions of meta/client/http_follow.c ---- */

/* A replica has sent this list of all replicas: use it if it is newer. */
void meta_http_use_list(struct meta_http *m, const struct member_set *set);
/* Ask a replica for the list of replicas if it is time. */
void meta_http_refresh_list(struct meta_http *m, int64_t now_ns);

#endif
