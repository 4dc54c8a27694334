/* Receives frames of the other replicas, and sends the answers.
 *
 * Happy path: one allocation per body holds all of its frames, and the last one that ends sends the
 * answer. The counter `left` has one for each frame that has not ended, and one more while they are
 * passed to the replica, so that the answer is sent exactly once. */
#include "meta/replica/frame_server.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"

#include <stdio.h>
#include <stdlib.h>

struct serve;

struct serve_frame {
    struct meta_replica_frame f;
    struct serve *v;
};

struct serve {
    struct frame_server *s;
    struct http_req *q;
    struct replica_post post;
    struct vs_buf out;
    /* number of frames that have not ended, and one more while they are passed to the replica */
    atomic_uint left;
    struct serve_frame frame[];
};

/* ---- the end of a frame and of a body ---- */

static void refuse(struct frame_server *s, struct http_req *q, int err)
{
    if (err != -EAGAIN && err != -ENOMEM &&
        err != -ENOBUFS) /* The queue of this replica is full, which is no fault of the sender. */
        vs_counter_add(&s->count->refused, 1);
    switch (err) {
    case -VS_ENEWER:
        http_reply_error(q, 400, "newer",
                         "The frame is from a newer version of V-Stack; upgrade this replica.");
        return;
    case -EXDEV:
        http_reply_error(q, 421, "other-cluster",
                         "This replica belongs to another cluster; check --peers and --cluster.");
        return;
    case -EPERM:
        http_reply_error(q, 403, "stranger",
                         "The sender is not one of the --peers of this replica.");
        return;
    case -ESTALE:
        http_reply_error(
            q, 409, "former-life",
            "The sender is an earlier incarnation of that replica; only the latest is accepted.");
        return;
    case -EAGAIN:
    case -ENOMEM:
    case -ENOBUFS:
        http_reply_error(q, 503, "busy", "Overloaded; retry in a moment.");
        return;
    default:
        http_reply_error(q, 400, "frame",
                         "The body is not a sequence of replica frames (docs/API.md).");
    }
}

static void serve_reply(struct serve *v)
{
    struct frame_server *s = v->s;
    int err = 0;

    for (unsigned i = 0; i < v->post.count; i++) {
        struct meta_replica_frame *f = &v->frame[i].f;

        if (f->status < 0)
            err = f->status;
        else if (f->answer.len > 0 && vs_buf_append(&v->out, f->answer.data, f->answer.len,
                                                    FRAME_SERVER_ANSWER_BYTES_MAX) < 0)
            err = -ENOMEM; /* The sender will send the frame again. */
    }
    if (v->out.len > 0) {
        message_count_frames(s->count, MESSAGE_COUNT_OUT, v->out.data, v->out.len);
        http_reply_lent(v->q, 200, "application/octet-stream", v->out.data, v->out.len);
    } else if (err < 0) {
        refuse(s, v->q, err);
    } else {
        http_reply(v->q, 204, NULL, NULL, 0);
    }
}

static void serve_put(struct serve *v)
{
    if (atomic_fetch_sub(&v->left, 1) == 1)
        serve_reply(v); /* After this call `v` may be freed memory. */
}

static void frame_done(struct meta_replica_frame *f)
{
    serve_put(vs_container_of(f, struct serve_frame, f)->v);
}

/* ---- receiving a body ---- */

/* Say whether the sender became a member after this replica was started. The caller holds
 * s->lock. */
static bool is_member_since(struct frame_server *s, const struct replica_post *post)
{
    struct replica_frame f;

    if (s->http == NULL || replica_frame_open(post->frame[0].bytes, post->frame[0].len, &f) < 0 ||
        !replica_http_knows(s->http, f.head.pid))
        return false;
    replica_post_know(&s->gate, f.head.pid);
    return true;
}

static int judge(struct frame_server *s, struct replica_post *post, bool tells)
{
    int r = 0;

    for (unsigned i = 0; tells && i < post->count; i++)
        if (post->frame[i].kind != REPLICA_FRAME_JOURNAL)
            return -VS_ECORRUPT;
    pthread_mutex_lock(&s->lock);
    r = replica_post_judge(&s->gate, post);
    if (r == -EPERM && is_member_since(s, post))
        r = replica_post_judge(&s->gate, post);
    for (unsigned i = 0; r == 0 && i < s->gate.peers; i++)
        if (s->gate.peer[i].pid == post->pid)
            atomic_store(&s->last_body_ns[i], vs_now_ns(&vs_clock_system));
    pthread_mutex_unlock(&s->lock);
    return r;
}

static void hand_out(struct serve *v)
{
    struct frame_server *s = v->s;
    unsigned count = v->post.count;

    atomic_store(&v->left, count + 1);
    for (unsigned i = 0; i < count; i++) {
        v->frame[i].v = v;
        v->frame[i].f = (struct meta_replica_frame){ .from = v->post.pid,
                                                     .bytes = v->post.frame[i].bytes,
                                                     .len = v->post.frame[i].len,
                                                     .done = frame_done };
    }
    for (unsigned i = 0; i < count; i++)
        s->receive(s->replica, &v->frame[i].f);
    serve_put(v);
}

/* Say whether the caller, if it has a certificate, is the replica that the first frame names;
 * judge() compares the other frames with the first. */
static bool is_sender(const struct http_req *q, const struct replica_post *post)
{
    const struct http_member *caller = http_req_caller(q);
    char sender[HTTP_MEMBER_BYTES];
    struct replica_frame f;

    if (caller == NULL || replica_frame_open(post->frame[0].bytes, post->frame[0].len, &f) < 0)
        return true; /* judge() refuses a frame that cannot be opened. */
    snprintf(sender, sizeof(sender), "meta/%u", (unsigned)f.head.pid);
    return strcmp(caller->name, sender) == 0;
}

static int serve_new(struct frame_server *s, struct http_req *q, bool tells, struct serve **ret)
{
    size_t len;
    const void *body = http_req_body(q, &len);
    struct replica_post post;
    struct serve *v;
    int r = replica_post_split(body, len, &post);

    if (r > 0)
        r = is_sender(q, &post) ? judge(s, &post, tells) : -EPERM;
    if (r == 0 && s->receive == NULL) /* A newcomer asks a replica that still runs alone. */
        r = -EPERM;
    if (r < 0)
        return r;
    v = calloc(1, sizeof(*v) + post.count * sizeof(v->frame[0]));
    if (v == NULL)
        return -ENOMEM;
    v->s = s;
    v->q = q;
    v->post = post;
    *ret = v;
    return 0;
}

void frame_server_run(struct frame_server *s, struct http_req *q, bool tells)
{
    struct serve *v = NULL;
    int r;

    if (atomic_fetch_add(&s->in_flight, 1) >= FRAME_SERVER_IN_FLIGHT)
        r = -EAGAIN;
    else
        r = serve_new(s, q, tells, &v);
    if (r < 0) {
        atomic_fetch_sub(&s->in_flight, 1);
        refuse(s, q, r);
        return;
    }
    http_req_set_state(q, v);
    vs_counter_add(&s->count->requests[MESSAGE_COUNT_IN], 1);
    for (unsigned i = 0; i < v->post.count; i++)
        message_count_one(s->count, MESSAGE_COUNT_IN, v->post.frame[i].kind, v->post.frame[i].len);
    hand_out(v);
}

void frame_server_end(struct http_req *q)
{
    struct serve *v = http_req_state(q);

    if (v == NULL)
        return;
    VS_ASSERT(atomic_load(&v->left) == 0);
    for (unsigned i = 0; i < v->post.count; i++)
        vs_buf_close(&v->frame[i].f.answer);
    vs_buf_close(&v->out);
    atomic_fetch_sub(&v->s->in_flight, 1);
    free(v);
}

void frame_server_init(struct frame_server *s, const struct vs_id *cluster, const uint32_t *peers,
                       unsigned count, struct message_counts *counted)
{
    VS_ASSERT(count <= PAXOS_MEMBERS_MAX);
    *s = (struct frame_server){ .count = counted };
    s->gate.cluster = *cluster;
    s->gate.peers = count;
    for (unsigned i = 0; i < count; i++)
        s->gate.peer[i].pid = peers[i];
    pthread_mutex_init(&s->lock, NULL);
}

void frame_server_close(struct frame_server *s)
{
    pthread_mutex_destroy(&s->lock);
}
