/* A replica that only notes frames; see the header. */
#include "tests/support/replica_twin.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "meta/replica/replica_http.h"
#include "tests/support/timing.h"

#include <stdio.h>
#include <string.h>

static const struct vs_id cluster = { { 7 } };

void replica_twin_frame(struct vs_buf *buf, unsigned kind, uint32_t pid, uint64_t number,
                        size_t bytes)
{
    const struct paxos_head head = { cluster, number, pid, 1 };
    struct replica_frame_out f;
    static const uint8_t zeros[REPLICA_FRAME_JOURNAL_BYTES_MAX];

    VS_ASSERT(bytes >= REPLICA_FRAME_HEAD_BYTES + REPLICA_FRAME_CRC_BYTES &&
              bytes <= sizeof(zeros));
    VS_ASSERT(replica_frame_begin(&f, buf, (enum replica_frame_kind)kind, &head) == 0);
    f.count = 1;
    VS_ASSERT(vs_buf_append(buf, zeros, bytes - REPLICA_FRAME_HEAD_BYTES - REPLICA_FRAME_CRC_BYTES,
                            64u << 20) == 0);
    VS_ASSERT(replica_frame_end(&f) == 0);
}

static void end(struct replica_twin *t, struct meta_replica_frame *f)
{
    struct replica_frame in;

    VS_ASSERT(replica_frame_open(f->bytes, f->len, &in) == 0);
    f->status = t->status;
    if (f->status == 0 && in.kind == REPLICA_FRAME_ASKS)
        replica_twin_frame(&f->answer, REPLICA_FRAME_ANSWERS, t->serve.gate.peer[0].pid,
                           in.head.epoch, f->len);
    f->done(f);
}

static void receive(struct meta_replica *m, struct meta_replica_frame *f)
{
    struct replica_twin *t = (struct replica_twin *)m;
    struct replica_frame in;
    bool held = false;

    VS_ASSERT(replica_frame_open(f->bytes, f->len, &in) == 0);
    pthread_mutex_lock(&t->lock);
    VS_ASSERT(t->frames < REPLICA_TWIN_FRAMES_MAX);
    t->epoch[t->frames++] = in.head.epoch;
    t->from = f->from;
    t->kind = in.kind;
    if (t->hold) {
        VS_ASSERT(t->held_count < REPLICA_TWIN_FRAMES_MAX);
        t->held[t->held_count++] = f;
        held = true;
    }
    pthread_cond_broadcast(&t->wake);
    pthread_mutex_unlock(&t->lock);
    if (!held)
        end(t, f);
}

static void run_px(struct http_req *q)
{
    frame_server_run(&((struct replica_twin *)http_req_arg(q))->serve, q, false);
}

static void run_tell(struct http_req *q)
{
    frame_server_run(&((struct replica_twin *)http_req_arg(q))->serve, q, true);
}

static void run_meta(struct http_req *q)
{
    struct replica_twin *t = http_req_arg(q);
    size_t len;
    const void *body = http_req_body(q, &len);
    VS_LOCK_SCOPE(&t->lock);

    t->questions++;
    http_reply(q, 200, "application/octet-stream", body, len);
}

static void run_ping(struct http_req *q)
{
    http_reply(q, 200, "text/plain", "ok\n", 3);
}

static const struct http_route routes[] = {
    { .path = REPLICA_HTTP_PING_PATH,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_GET,
      .quick = true,
      .run = run_ping },
    { .path = REPLICA_HTTP_TELL_PATH,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_POST,
      .quick = true,
      .body_bytes_max = FRAME_SERVER_TELL_BYTES_MAX,
      .run = run_tell,
      .end = frame_server_end },
    { .path = REPLICA_HTTP_PATH,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_POST,
      .body_bytes_max = REPLICA_POST_BYTES_MAX,
      .run = run_px,
      .end = frame_server_end },
    { .path = REPLICA_HTTP_META_PATH,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_POST,
      .body_bytes_max = 1u << 20,
      .run = run_meta },
};

void replica_twin_start(struct replica_twin *t, uint32_t pid)
{
    uint32_t others[3];
    unsigned n = 0;
    char why[VS_WHY_BYTES];
    const struct http_server_config config = { .listen = "127.0.0.1:0",
                                               .routes = routes,
                                               .route_count = sizeof(routes) / sizeof(routes[0]),
                                               .identity = http_identity(),
                                               .arg = t };

    memset(t, 0, sizeof(*t));
    for (uint32_t i = 1; i <= 3; i++)
        if (i != pid)
            others[n++] = i;
    pthread_mutex_init(&t->lock, NULL);
    vs_cond_init(&t->wake);
    frame_server_init(&t->serve, &cluster, others, n, &t->count);
    t->serve.receive = receive;
    t->serve.replica = (struct meta_replica *)t;
    VS_ASSERT(http_server_start(&t->http, &config, why) == 0);
    t->port = http_server_port(t->http);
    snprintf(t->origin, sizeof(t->origin), "http%s://127.0.0.1:%u",
             http_identity() != NULL ? "s" : "", t->port);
}

void replica_twin_stop(struct replica_twin *t)
{
    replica_twin_release(t);
    http_server_stop(t->http, 1000);
    frame_server_close(&t->serve);
    pthread_cond_destroy(&t->wake);
    pthread_mutex_destroy(&t->lock);
}

void replica_twin_await(struct replica_twin *t, unsigned frames)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;
    VS_LOCK_SCOPE(&t->lock);

    while (t->frames < frames)
        VS_ASSERT(vs_cond_wait_until(&t->wake, &t->lock, until_ns));
}

void replica_twin_release(struct replica_twin *t)
{
    struct meta_replica_frame *held[REPLICA_TWIN_FRAMES_MAX];
    unsigned count;

    pthread_mutex_lock(&t->lock);
    count = t->held_count;
    memcpy(held, t->held, sizeof(held));
    t->held_count = 0;
    t->hold = false;
    pthread_mutex_unlock(&t->lock);
    for (unsigned i = 0; i < count; i++)
        end(t, held[i]);
}
