/* POST /meta: one request to the metadata, in a frame of meta/client/wire.h, and its answer.
 *
 * Happy path: the frame is decoded and submitted, and the callback answers with a frame.
 * Failure modes: a malformed request, one for another cluster, or one too many is refused with an
 * HTTP status and a sentence, and is not carried out. Every answer of the metadata itself, even an
 * error, is 200 and a frame. */
#include "meta/daemon/server.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/client/wire.h"
#include "meta/daemon/nodes.h"
#include "meta/daemon/tickets.h"

#include <stdlib.h>

/* One request in flight, which is freed at the end of its HTTP request. */
struct serve {
    struct meta_server *m;
    struct http_req *q;
    struct meta_wire_asked asked;
    struct vs_buf out;
    struct vs_job sign;
};

static void reply_frame(struct serve *s, int err)
{
    if (err < 0) {
        http_reply_error(s->q, 500, "answer", "The response cannot be sent: %s.", vs_err_text(err));
        return;
    }
    if (s->asked.req.answer_locally)
        message_count_one(&s->m->peers.count, MESSAGE_COUNT_OUT, MESSAGE_COUNT_REPLY, s->out.len);
    /* The answer must stay valid until meta_serve_end(), which may free `s` at once. */
    http_reply_lent(s->q, 200, "application/octet-stream", s->out.data, s->out.len);
}

static void reply_with_tickets(struct serve *s)
{
    struct meta_req *r = &s->asked.req;

    meta_tickets_add(r, vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
    if (r->status == -VS_EDOWN && atomic_load(&s->m->is_ending))
        http_reply_error(s->q, 503, "stopping", "This replica is stopping; use another one.");
    else
        reply_frame(s, meta_wire_answer(r, &s->out));
}

static void sign_job(struct vs_job *job)
{
    reply_with_tickets(vs_container_of(job, struct serve, sign));
}

static void serve_done(struct meta_req *r)
{
    struct serve *s = r->waiter;

    if (r->op == META_NODES && r->status == 0)
        meta_nodes_tell(s->m->nodes, r);
    /* Signatures for many registers would hold up the thread of the metadata that calls this. */
    if (r->with_tickets && r->reg_count > 0 && s->m->signer != NULL)
        vs_exec_run(s->m->signer, &s->sign, sign_job);
    else
        reply_with_tickets(s);
}

static void reply_hello(struct serve *s)
{
    const struct meta_client *meta = s->m->meta;
    struct meta_wire_hello h = { .pid = meta->pid,
                                 .inc = meta->inc,
                                 .cluster = meta->cluster,
                                 .leads = meta_peers_leads(&s->m->peers) };

    if (!meta_peers_publish(&s->m->peers, &h.members))
        h.members.count = 0;
    reply_frame(s, meta_wire_answer_hello(&h, &s->out));
}

static void refuse(struct serve *s, int status, const char *code, const char *sentence)
{
    vs_counter_add(&s->m->refused, 1);
    http_reply_error(s->q, status, code, "%s", sentence);
}

/* Say whether this entry may open a session with ids of that owner. It may if the owner is this
 * replica, in this incarnation or an earlier one. It may also for any other replica: its
 * incarnations are not known here, and it may have been replaced since, because a mount keeps the
 * owner that it found first. The journal reserves each id of an owner only once. */
static bool may_own(const struct meta_server *m, const struct ns_entry *e)
{
    if (e->pid == m->meta->pid)
        return e->inc != 0 && e->inc <= m->meta->inc;
    return e->inc != 0 && m->peers.replica != NULL;
}

/* Say whether a request writes anything but views. */
static bool is_change(const struct meta_req *r)
{
    return r->op == META_CHANGE ? r->entry->kind != NS_E_VIEWS
                                : r->op == META_REG_CREATE || r->op == META_REG_CHANGE;
}

/* A viewer reads, says what was watched, and gets no tickets. Returns 0 or the error. */
static int limit_viewer(struct serve *s)
{
    const struct http_member *caller = http_req_caller(s->q);

    if (caller == NULL || caller->role != HTTP_ROLE_VIEWER)
        return 0;
    s->asked.req.with_tickets = false;
    if (!is_change(&s->asked.req))
        return 0;
    http_req_note_refusal(s->q, "may not change anything; its role is read-only");
    return -EROFS;
}

/* Say whether this request begins a mount or an upload that would store films in plain in an
 * encrypted store, as a mount does that was running before the library was encrypted. What another
 * replica has forwarded, that one has checked. */
static bool would_store_plain(const struct meta_server *m, const struct meta_req *r)
{
    struct meta_req keys = { .op = META_GETXATTR,
                             .allow_stale = true,
                             .ino = NS_INO_ROOT,
                             .name = NS_KEYS_XATTR,
                             .name_len = strlen(NS_KEYS_XATTR) };
    bool has_keys;

    if (r->encrypts || r->answer_locally ||
        (r->entry->kind != NS_E_MOUNT && r->entry->kind != NS_E_SESSION_OPEN))
        return false;
    has_keys = meta_answer(m->meta, &keys) && keys.status == 0;
    vs_buf_close(&keys.bytes);
    return has_keys;
}

/* Refuse changes that clients must not make. 0: the request is allowed. */
static int refuse_change(const struct meta_server *m, const struct meta_req *r)
{
    if (r->op != META_CHANGE)
        return 0;
    if (r->entry->kind == NS_E_CLUSTER || r->entry->kind == NS_E_RUN)
        return -EPERM;
    if (r->entry->kind == NS_E_SESSION_OPEN && r->entry->pid != 0 && !may_own(m, r->entry))
        return -ESTALE;
    return would_store_plain(m, r) ? -VS_ENEWER : 0;
}

/* Count a request that another replica has forwarded as a message between replicas. */
static void count_forwarded(struct serve *s, size_t len)
{
    struct message_counts *count = &s->m->peers.count;

    message_count_one(count, MESSAGE_COUNT_IN, MESSAGE_COUNT_REQUEST, len);
    vs_counter_add(&count->requests[MESSAGE_COUNT_IN], 1);
}

static void submit(struct serve *s, size_t len)
{
    struct meta_req *r = &s->asked.req;

    if (r->answer_locally)
        count_forwarded(s, len);
    r->done = serve_done;
    r->waiter = s;
    r->status = limit_viewer(s);
    if (r->status == 0)
        r->status = refuse_change(s->m, r);
    if (r->status < 0)
        serve_done(r);
    else
        meta_submit(s->m->meta, r);
}

static void serve(struct serve *s)
{
    size_t len;
    const void *body = http_req_body(s->q, &len);
    int err = meta_wire_asked(body, len, &s->asked);

    if (err == -VS_ENEWER)
        refuse(s, 400, "newer",
               "The request is from a newer version of V-Stack; upgrade this replica.");
    else if (err == -ENOMEM)
        refuse(s, 503, "busy", "Out of memory; retry in a second.");
    else if (err < 0)
        refuse(s, 400, "question", "Not a valid metadata request (docs/API.md).");
    else if (s->asked.hello)
        reply_hello(s);
    else if (vs_id_cmp(&s->asked.cluster, &s->m->meta->cluster) != 0)
        refuse(s, 421, "other-cluster",
               "This is the metadata of another cluster; look up the address in cluster.json.");
    else
        submit(s, len);
}

void meta_serve_run(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);
    struct serve *s = calloc(1, sizeof(*s));

    if (s == NULL) {
        http_reply_error(q, 503, "busy", "Out of memory; retry in a second.");
        return;
    }
    *s = (struct serve){ .m = m, .q = q };
    http_req_set_state(q, s);
    if (atomic_fetch_add(&m->in_flight, 1) >= META_SERVER_IN_FLIGHT)
        refuse(s, 503, "busy", "Too many concurrent requests; retry in a second.");
    else
        serve(s);
}

void meta_serve_end(struct http_req *q)
{
    struct serve *s = http_req_state(q);
    const struct meta_req *r;

    if (s == NULL)
        return;
    r = &s->asked.req;
    /* A forwarded request is counted by the replica that got it from the client. */
    if (r->done != NULL && !r->answer_locally && http_req_sent_status(q) == 200) {
        vs_histogram_add(&s->m->op[r->op].latency,
                         vs_now_ns(&vs_clock_system) - http_req_started_ns(q));
        if (r->status < 0)
            vs_counter_add(&s->m->op[r->op].failed, 1);
    }
    atomic_fetch_sub(&s->m->in_flight, 1);
    meta_wire_asked_close(&s->asked);
    vs_buf_close(&s->out);
    free(s);
}
