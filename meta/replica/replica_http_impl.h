/* The structs of the connections to the other replicas, and their queues. For the files
 * replica_http*.c. */
#ifndef VS_META_REPLICA_REPLICA_HTTP_IMPL_H
#define VS_META_REPLICA_REPLICA_HTTP_IMPL_H

#include "common/base/clock.h"
#include "common/http/client.h"
#include "meta/replica/history_gate.h"
#include "meta/replica/replica_http.h"

#include <pthread.h>
#include <stdatomic.h>

struct replica_peer;
struct frame_queue;

/* The header with this replica's history, which must stay valid as long as its request. */
struct history_header {
    struct http_header header;
    char text[HISTORY_HEADER_BYTES];
};

/* One request with frames that have no answer. */
struct replica_post_out {
    struct http_request req;
    struct history_header history;
    struct frame_queue *lane;
    struct vs_buf body;
    unsigned frames;
    bool busy;            /* whether the request is in flight; under the peer's lock */
    unsigned patience_ms; /* time for the answer */
};

/* Frames without an answer that wait to be sent to a replica, and their requests. */
struct frame_queue {
    struct replica_peer *peer;
    struct http_host *host;
    const char *path;
    size_t post_bytes_max; /* limit of one request; a single longer frame has its own request */
    unsigned frames_max;
    size_t bytes_max;
    /* The peer's lock guards the fields from here on. */
    struct vs_list waiting; /* struct queued_frame, linked by `link` */
    unsigned frames;
    size_t bytes;
    unsigned under_way;
    unsigned failures;     /* requests without an answer since the last one that had one */
    int64_t not_before_ns; /* time before which nothing is sent, after a refused connection */
    struct replica_post_out post[REPLICA_HTTP_POSTS];
};

struct replica_peer {
    struct replica_http *http;
    uint32_t pid;
    char origin[REPLICA_HTTP_ORIGIN_MAX]; /* under `lock` */
    struct http_host *asks, *requests;
    pthread_mutex_t lock;
    struct frame_queue brief, bulk;
    struct http_request ping;
    struct history_header ping_history;
    struct http_pick ping_pick;
    char shown_history[HISTORY_HEADER_BYTES];
    bool is_ping_due;            /* even if the replica is not silent; under `lock` */
    bool pinging;                /* under `lock` */
    _Atomic int64_t answered_ns; /* time of the last answer to any request */
};

struct replica_http {
    struct replica_link link;
    struct message_counts *count;
    unsigned tell_ms;
    struct http_client *brief, *bulk; /* the two clients do not share connections */
    struct vs_exec *exec;             /* runs the callbacks of `bulk` and the timer of the pings */
    atomic_uint peer_count;           /* It only grows; entries below it never move. */
    struct replica_peer peer[REPLICA_HTTP_PEERS_MAX];
    struct vs_job ping_job;
    pthread_mutex_t lock;
    struct vs_list ended; /* asks whose status is known without a request; under `lock` */
    bool ending;          /* whether `end_job` is submitted; under `lock` */
    bool stopping;        /* under `lock` */
    struct vs_job end_job;
};

struct replica_peer *replica_http_peer_of(struct replica_http *h, uint32_t pid);
/* Return whether anything but a ping may be sent to the replica. */
bool replica_peer_may_send(const struct replica_peer *p);
/* Add the history of this replica to a request. */
void replica_peer_add_history(const struct replica_peer *p, struct http_request *req,
                              struct history_header *storage);
/* Note the time of a response, unless it refuses this replica's history. */
void replica_peer_note_response(struct replica_peer *p, const struct http_request *req);

/* ---- functions of replica_http_tell.c ---- */

void frame_queue_init(struct frame_queue *lane, struct replica_peer *p, const char *path);
void frame_queue_close(struct frame_queue *lane);
/* Put a frame into the queue, and send it if a request is free. */
void frame_queue_tell(struct frame_queue *lane, const void *frame, size_t len);

/* ---- functions of replica_http_ask.c ---- */

void replica_http_ask(struct replica_link *l, uint32_t to, struct replica_link_ask *a);
void replica_http_ask_end(struct vs_job *job); /* The function of `end_job`. */

#endif
