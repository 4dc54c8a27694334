/* replica_http: a replica_link over HTTP, which sends frames to the other replicas with POST /px
 * (docs/API.md).
 *
 * Happy path: a frame without an answer ("tell") is put into the queue of its receiver. All waiting
 * frames are sent together in one request, and up to REPLICA_HTTP_POSTS requests are in flight.
 * Short frames (heartbeats, votes, acknowledgements) have their own queue, connections and thread,
 * so that they wait neither for long frames nor for callbacks. A frame with an answer ("ask") has
 * its own request. Failure: a full queue drops its oldest frames; a failed request loses its
 * frames. A replica that does not answer has at most one request in flight per queue, for
 * REPLICA_HTTP_TELL_MS or, after some failures, up to four times that, and does not delay the
 * others. A replica that was silent for REPLICA_HTTP_PING_MS gets a ping, only so that
 * replica_http_peers() knows whether it is reachable. A replica of another history counts as
 * silent, and gets only pings (meta/replica/history_gate.h).
 *
 * Threads: as for replica_link. Lock order: the lock of a peer, then that of the HTTP client. */
#ifndef VS_META_REPLICA_REPLICA_HTTP_H
#define VS_META_REPLICA_REPLICA_HTTP_H

#include "meta/consensus/count.h"
#include "meta/replica/replica_link.h"

/* path for frames; the answer is 200 with frames, or 204 */
#define REPLICA_HTTP_PATH       "/px"
/* path for short frames without an answer; the answer is 204 */
#define REPLICA_HTTP_TELL_PATH  "/px/tell"
#define REPLICA_HTTP_META_PATH  "/meta"
#define REPLICA_HTTP_PING_PATH  "/ping"
#define REPLICA_HTTP_PEERS_MAX  PAXOS_MEMBERS_MAX
#define REPLICA_HTTP_POSTS      2 /* requests in flight per queue */
#define REPLICA_HTTP_TELL_MS    1000
#define REPLICA_HTTP_PAUSE_MS   20 /* pause after a refused connection */
#define REPLICA_HTTP_PING_MS    500
#define REPLICA_HTTP_ORIGIN_MAX 300

#define REPLICA_HTTP_SHORT_BYTES_MAX      4096 /* longest frame that counts as short */
#define REPLICA_HTTP_SHORT_POST_BYTES_MAX (64u << 10)
#define REPLICA_HTTP_SHORT_FRAMES_MAX     256 /* short frames that wait */
#define REPLICA_HTTP_BULK_FRAMES_MAX      256
#define REPLICA_HTTP_BULK_BYTES_MAX       (16u << 20)
/* asks to one replica that wait or are in flight; further ones get -EAGAIN */
#define REPLICA_HTTP_ASKS_MAX             256
#define REPLICA_HTTP_REQUESTS_MAX         4096

struct replica_http;

struct replica_http_peer {
    uint32_t pid;
    const char *origin; /* address such as "http://127.0.0.1:7102", which is copied */
};

struct replica_http_config {
    const struct replica_http_peer *peers; /* the other replicas */
    unsigned peer_count;
    struct message_counts *count; /* must stay valid until the stop */
    struct history_gate *history; /* the same; may be NULL */
    unsigned tell_ms; /* timeout for connecting and for a tell; 0 means REPLICA_HTTP_TELL_MS */
};

/* -EINVAL: an address is malformed, a pid is 0 or occurs twice, or there are too many replicas;
 * -ENOMEM, -EMFILE, -EAGAIN. */
int replica_http_open(struct replica_http **ret, const struct replica_http_config *config);
/* End all requests in flight; asks get -ECONNRESET. Once this has begun, nothing may be sent except
 * by `done`. NULL is allowed. */
void replica_http_stop(struct replica_http *h);

/* Say whether this replica was named at the open or later (replica_link_learn). */
bool replica_http_knows(struct replica_http *h, uint32_t pid);

/* Reach a known replica at another address from now on. -ENOENT: it is unknown; -EINVAL. */
int replica_http_move(struct replica_http *h, uint32_t pid, const char *origin);

struct replica_link *replica_http_link(struct replica_http *h);

/* The last contact with another replica. Any thread may read it. */
struct replica_http_peer_state {
    uint32_t pid;
    char origin[REPLICA_HTTP_ORIGIN_MAX];
    bool reachable;      /* whether it has answered any request within 3 * REPLICA_HTTP_PING_MS */
    int64_t answered_ns; /* monotonic time of its last answer; 0 when there was none */
};
unsigned replica_http_peers(struct replica_http *h,
                            struct replica_http_peer_state ret[REPLICA_HTTP_PEERS_MAX]);
/* Return the number of reachable replicas. */
unsigned replica_http_reachable(struct replica_http *h);

#endif
