/* Sends asks to other replicas: each has one request, one answer and exactly one callback.
 *
 * Happy path: the frame or forwarded request is the body of an HTTP request, and the body of its
 * response is the answer. Failure modes: the status of HTTP or the connection tells whether the ask
 * may have arrived. An ask that could not be sent is ended by a job. */
#include "meta/replica/replica_http_impl.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"

#include <stdlib.h>

#define ASK_TIMEOUT_MS_MAX 60000

struct asked {
    struct http_request req;
    struct history_header history;
    struct replica_link_ask *a;
    struct replica_peer *peer;
};

static int status_of(const struct http_request *req)
{
    switch (req->status) {
    case 0:
        if (req->http_status == 200 || req->http_status == 204)
            return 0;
        return req->http_status == 503 ? -EAGAIN : -ECONNREFUSED;
    case -ETIMEDOUT:
    case -EMSGSIZE:
    case -ECONNREFUSED:
        return req->status;
    case -VS_EOTHER_FORMAT:
        return -ECONNREFUSED;
    case -EAGAIN:
    case -ENOMEM:
        return -EAGAIN;
    default: /* The connection broke, or the answer was invalid, so the ask may have arrived. */
        return -ECONNRESET;
    }
}

static void count_answer(struct asked *s, const struct http_request *req)
{
    struct message_counts *c = s->peer->http->count;

    replica_peer_note_response(s->peer, req);
    if (req->status < 0 || req->http_status != 200)
        return;
    if (s->a->kind == REPLICA_LINK_REQUEST)
        message_count_one(c, MESSAGE_COUNT_IN, MESSAGE_COUNT_REPLY, req->body_bytes);
    else
        message_count_frames(c, MESSAGE_COUNT_IN, s->a->answer.data, req->body_bytes);
}

static void asked_done(struct http_request *req)
{
    struct asked *s = vs_container_of(req, struct asked, req);
    struct replica_link_ask *a = s->a;

    count_answer(s, req);
    a->status = a->kind == REPLICA_LINK_REQUEST && req->status == 0 && req->http_status == 400
                    ? -EOPNOTSUPP
                    : status_of(req);
    if (a->status < 0)
        vs_buf_close(&a->answer);
    free(s);
    a->done(a); /* This call may free `a`. */
}

/* ---- ending asks that were not sent ---- */

void replica_http_ask_end(struct vs_job *job)
{
    struct replica_http *h = vs_container_of(job, struct replica_http, end_job);
    struct replica_link_ask *a;

    for (;;) {
        pthread_mutex_lock(&h->lock);
        a = vs_list_first(&h->ended, struct replica_link_ask, link);
        if (a != NULL)
            vs_list_del(&a->link);
        else
            h->ending = false;
        pthread_mutex_unlock(&h->lock);
        if (a == NULL)
            return;
        a->done(a);
    }
}

static void end_soon(struct replica_http *h, struct replica_link_ask *a, int status)
{
    bool submit;

    a->status = status;
    pthread_mutex_lock(&h->lock);
    vs_list_add_tail(&h->ended, &a->link);
    submit = !h->ending;
    h->ending = true;
    pthread_mutex_unlock(&h->lock);
    if (submit)
        vs_exec_submit(h->exec, &h->end_job);
}

/* ---- sending asks ---- */

void replica_http_ask(struct replica_link *l, uint32_t to, struct replica_link_ask *a)
{
    struct replica_http *h = vs_container_of(l, struct replica_http, link);
    struct replica_peer *p = replica_http_peer_of(h, to);
    bool is_request = a->kind == REPLICA_LINK_REQUEST;
    struct asked *s;

    VS_ASSERT(a->done != NULL && a->timeout_ms >= 1 && a->answer_max > 0);
    a->answer = (struct vs_buf){ 0 };
    if (p == NULL) {
        end_soon(h, a, -ENOENT);
        return;
    }
    if (!replica_peer_may_send(p)) {
        end_soon(h, a, -ECONNREFUSED);
        return;
    }
    s = malloc(sizeof(*s));
    if (s == NULL) {
        end_soon(h, a, -EAGAIN);
        return;
    }
    if (is_request)
        message_count_one(h->count, MESSAGE_COUNT_OUT, MESSAGE_COUNT_REQUEST, a->len);
    else
        message_count_frames(h->count, MESSAGE_COUNT_OUT, a->bytes, a->len);
    vs_counter_add(&h->count->requests[MESSAGE_COUNT_OUT], 1);
    *s = (struct asked){ .a = a, .peer = p };
    s->req = (struct http_request){
        .method = HTTP_POST,
        .path = is_request ? REPLICA_HTTP_META_PATH : REPLICA_HTTP_PATH,
        .send = a->bytes,
        .send_bytes = a->len,
        .body_buf = &a->answer,
        .body_cap = a->answer_max,
        .timeout_ms = a->timeout_ms < ASK_TIMEOUT_MS_MAX ? a->timeout_ms : ASK_TIMEOUT_MS_MAX,
        .done = asked_done,
    };
    replica_peer_add_history(p, &s->req, &s->history);
    a->state = s;
    http_client_submit(is_request ? p->requests : p->asks, &s->req);
}
