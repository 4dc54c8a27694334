/* frame_server: answers POST /px and POST /px/tell, the requests with frames of the other replicas.
 *
 * Happy path: the body is split into frames, its sender is checked (meta/replica/replica_post.h),
 * and each frame is passed to the replica. When all frames have ended, their answers are sent: 200
 * with frames, or 204 if there are none. Failure: an invalid body is refused as a whole, with a
 * status and a sentence. If the replica refuses all frames, the status is that of the last one.
 *
 * Threads: the HTTP server calls frame_server_run and frame_server_end; the replica may answer from
 * any thread. */
#ifndef VS_META_REPLICA_FRAME_SERVER_H
#define VS_META_REPLICA_FRAME_SERVER_H

#include "common/http/server.h"
#include "meta/consensus/count.h"
#include "meta/replica/replica.h"
#include "meta/replica/replica_http.h"
#include "meta/replica/replica_post.h"

#include <pthread.h>

#define FRAME_SERVER_IN_FLIGHT        1024 /* limit of the bodies in flight */
#define FRAME_SERVER_ANSWER_BYTES_MAX (20u << 20)
#define FRAME_SERVER_TELL_BYTES_MAX   (64u << 10) /* limit of a body with short frames */

struct frame_server {
    /* Has the meaning of meta_replica_receive(). NULL: every frame is refused. */
    void (*receive)(struct meta_replica *m, struct meta_replica_frame *f);
    struct meta_replica *replica;
    struct message_counts *count; /* not owned */
    pthread_mutex_t lock;         /* guards `gate` */
    struct replica_post_gate gate;
    /* frames of replicas that it knows are accepted, too; not owned; may be NULL */
    struct replica_http *http;
    atomic_uint in_flight;
    /* time of the last body of each member, in the order of gate.peer */
    _Atomic int64_t last_body_ns[PAXOS_MEMBERS_MAX];
};

/* `peers` has the pids of the other replicas. */
void frame_server_init(struct frame_server *s, const struct vs_id *cluster, const uint32_t *peers,
                       unsigned count, struct message_counts *counted);
void frame_server_close(struct frame_server *s);

/* Answer one request. With `tells` only frames without an answer are accepted. */
void frame_server_run(struct frame_server *s, struct http_req *q, bool tells);
void frame_server_end(struct http_req *q);

#endif
