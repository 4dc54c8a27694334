/* Sends frames without an answer. Each replica has a queue for short and one for long frames, and a
 * few requests that empty them.
 *
 * Happy path: a frame is put into the queue, and sent in one request with all others that wait
 * there. Frames collect while requests are in flight, so a slow replica gets more frames per
 * request.
 * Failure modes: a full queue drops its oldest frames, which are the least useful. A failed request
 * loses its frames, and until another one is answered there is only one at a time. After a refused
 * connection the first frame after REPLICA_HTTP_PAUSE_MS tries again. Without memory a frame is
 * lost. */
#include "meta/replica/replica_http_impl.h"

#include "common/base/assert.h"
#include "common/base/err.h"

#include <stdlib.h>
#include <string.h>

#define PATIENCE_DOUBLED_MAX 2    /* times */
#define BYTES_PER_MS_MIN     1024 /* a long request gets more time, by this rate of 1 MiB/s */

struct queued_frame {
    struct vs_list link;
    size_t len;
    uint8_t bytes[];
};

/* ---- the queue; all functions need the peer's lock ---- */

static struct queued_frame *lane_first(struct frame_queue *lane)
{
    return vs_list_first(&lane->waiting, struct queued_frame, link);
}

static void lane_take(struct frame_queue *lane, struct queued_frame *t)
{
    vs_list_del(&t->link);
    lane->frames--;
    lane->bytes -= t->len;
}

/* Drop the oldest frames until there is room for one more. */
static void lane_make_room(struct frame_queue *lane, size_t len)
{
    struct queued_frame *t;

    while ((t = lane_first(lane)) != NULL &&
           (lane->frames == lane->frames_max || lane->bytes + len > lane->bytes_max)) {
        lane_take(lane, t);
        free(t);
        vs_counter_add(&lane->peer->http->count->dropped, 1);
    }
}

/* Move waiting frames to the request, up to its limit. */
static void post_fill(struct replica_post_out *post)
{
    struct frame_queue *lane = post->lane;
    struct queued_frame *t;

    post->body.len = 0;
    post->frames = 0;
    while ((t = lane_first(lane)) != NULL) {
        if (post->frames > 0 && post->body.len + t->len > lane->post_bytes_max)
            return;
        lane_take(lane, t);
        if (vs_buf_append(&post->body, t->bytes, t->len, REPLICA_HTTP_BULK_BYTES_MAX) == 0)
            post->frames++;
        else
            vs_counter_add(&lane->peer->http->count->failed, 1);
        free(t);
    }
}

/* How long to wait for the next answer. Each failure ends the connection, so on a busy machine the
 * next one must get more time, or its TLS handshake never ends. */
static unsigned lane_patience_ms(const struct frame_queue *lane)
{
    unsigned doubled = lane->failures;

    if (doubled > PATIENCE_DOUBLED_MAX)
        doubled = PATIENCE_DOUBLED_MAX;
    return lane->peer->http->tell_ms << doubled;
}

/* Return a request that is ready to be sent, or NULL. */
static struct replica_post_out *lane_next_locked(struct frame_queue *lane)
{
    unsigned max = lane->failures > 0 ? 1 : REPLICA_HTTP_POSTS;

    if (vs_list_empty(&lane->waiting) || lane->under_way >= max ||
        vs_now_ns(&vs_clock_system) < lane->not_before_ns)
        return NULL;
    for (unsigned i = 0; i < REPLICA_HTTP_POSTS; i++) {
        struct replica_post_out *post = &lane->post[i];

        if (post->busy)
            continue;
        post_fill(post);
        if (post->frames == 0)
            return NULL;
        post->busy = true;
        post->patience_ms = lane_patience_ms(lane);
        lane->under_way++;
        return post;
    }
    return NULL;
}

/* ---- sending requests ---- */

static void post_done(struct http_request *req);

static void post_send(struct replica_post_out *post)
{
    struct frame_queue *lane = post->lane;
    struct message_counts *count = lane->peer->http->count;

    message_count_frames(count, MESSAGE_COUNT_OUT, post->body.data, post->body.len);
    vs_counter_add(&count->requests[MESSAGE_COUNT_OUT], 1);
    post->req = (struct http_request){
        .method = HTTP_POST,
        .path = lane->path,
        .send = post->body.data,
        .send_bytes = post->body.len,
        .timeout_ms = post->patience_ms + (unsigned)(post->body.len / BYTES_PER_MS_MIN),
        .done = post_done,
    };
    replica_peer_add_history(lane->peer, &post->req, &post->history);
    http_client_submit(lane->host, &post->req);
}

static void lane_go(struct frame_queue *lane)
{
    struct replica_post_out *post;

    pthread_mutex_lock(&lane->peer->lock);
    post = lane_next_locked(lane);
    pthread_mutex_unlock(&lane->peer->lock);
    if (post != NULL)
        post_send(post);
}

static void post_done(struct http_request *req)
{
    struct replica_post_out *post = vs_container_of(req, struct replica_post_out, req);
    struct frame_queue *lane = post->lane;
    struct replica_peer *p = lane->peer;
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    bool answered = req->status == 0, stopped = req->status == -ECANCELED;

    replica_peer_note_response(p, req);
    if (!answered || req->http_status >= 300)
        vs_counter_add(&p->http->count->failed, post->frames);
    pthread_mutex_lock(&p->lock);
    lane->failures = answered ? 0 : lane->failures + 1;
    if (req->status == -ECONNREFUSED || req->status == -ECONNRESET ||
        req->status == -VS_EOTHER_FORMAT)
        lane->not_before_ns = now_ns + REPLICA_HTTP_PAUSE_MS * VS_NS_PER_MS;
    post->busy = false;
    lane->under_way--;
    /* The memory of one long frame is not kept for ever. */
    if (post->body.cap > lane->post_bytes_max)
        vs_buf_close(&post->body);
    pthread_mutex_unlock(&p->lock);
    if (!stopped)
        lane_go(lane);
}

/* ---- functions for other files ---- */

void frame_queue_tell(struct frame_queue *lane, const void *frame, size_t len)
{
    struct queued_frame *t = malloc(sizeof(*t) + len);
    struct replica_post_out *post;

    if (t == NULL) {
        vs_counter_add(&lane->peer->http->count->failed, 1);
        return;
    }
    t->len = len;
    memcpy(t->bytes, frame, len);
    pthread_mutex_lock(&lane->peer->lock);
    lane_make_room(lane, len);
    vs_list_add_tail(&lane->waiting, &t->link);
    lane->frames++;
    lane->bytes += len;
    post = lane_next_locked(lane);
    pthread_mutex_unlock(&lane->peer->lock);
    if (post != NULL)
        post_send(post);
}

void frame_queue_init(struct frame_queue *lane, struct replica_peer *p, const char *path)
{
    bool brief = lane == &p->brief;

    *lane = (struct frame_queue){
        .peer = p,
        .path = path,
        .post_bytes_max = brief ? REPLICA_HTTP_SHORT_POST_BYTES_MAX : 1u << 20,
        .frames_max = brief ? REPLICA_HTTP_SHORT_FRAMES_MAX : REPLICA_HTTP_BULK_FRAMES_MAX,
        .bytes_max = brief ? REPLICA_HTTP_SHORT_FRAMES_MAX * REPLICA_HTTP_SHORT_BYTES_MAX
                           : REPLICA_HTTP_BULK_BYTES_MAX,
    };
    vs_list_init(&lane->waiting);
    for (unsigned i = 0; i < REPLICA_HTTP_POSTS; i++)
        lane->post[i].lane = lane;
}

void frame_queue_close(struct frame_queue *lane)
{
    struct queued_frame *t;

    VS_ASSERT(lane->under_way == 0);
    while ((t = lane_first(lane)) != NULL) {
        lane_take(lane, t);
        free(t);
    }
    for (unsigned i = 0; i < REPLICA_HTTP_POSTS; i++)
        vs_buf_close(&lane->post[i].body);
}
