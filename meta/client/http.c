/* http: sends requests to the metadata over HTTP.
 *
 * A submitted request gets a lane if it is a change. It is encoded once, and sent to one replica
 * after the other until one answers. Its state is on the heap until then. Failure modes: without
 * memory, or with a field beyond its limit, a job answers the request with an error. Without an
 * answer the next replica is asked, with a pause when all have been tried, until the deadline. If a
 * replica cannot read the request: -EOPNOTSUPP. */
#include "meta/client/http_impl.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "common/http/lost_time.h"
#include "common/os/min_timeout.h"

#include <stdlib.h>
#include <string.h>

#define CONNECTIONS_MAX     64
#define CONNECT_TIMEOUT_MS  2000
#define FIRST_MS_MAX        10000
#define OPEN_MS_DEFAULT     10000
#define PAUSE_NS_MIN        (10 * VS_NS_PER_MS)
#define PAUSE_DOUBLINGS_MAX 5
/* shortest time for a read while no request is answered */
#define READ_WAIT_NS_MIN    (250 * VS_NS_PER_MS)

struct ask {
    struct http_request req;
    struct meta_http *m;
    struct meta_req *r;
    struct vs_buf frame, answer;
    struct ns_entry entry;         /* the change as it is sent */
    int64_t began_ns, deadline_ns; /* by vs_scheduled_ns(), like m->silent_ns and m->down_ns */
    uint64_t moment;               /* result of meta_stale_moment() when the request began */
    unsigned tries;                /* number of tries */
    unsigned rounds;               /* number of times that all replicas have been tried */
    unsigned tried;                /* replicas that were tried in this round, as bits */
    unsigned replica;              /* replica that is being asked */
    int lane;                      /* -1 when the request has no lane */
    int status;                    /* result for the job that answers the request */
    struct vs_job job;             /* runs after a pause, or answers the request */
    struct vs_list link;
};

static void ask_begin(struct ask *a);
static void ask_encode_and_send(struct ask *a);

/* ---- ending a request ---- */

/* Set the result of a request that got no answer, and empty its outputs. For each register it is
 * unknown whether it was written. */
static void set_failed(struct meta_req *r, int status)
{
    r->status = status;
    r->answer = (struct ns_answer){ .status = status };
    r->dirents_count = r->nodes_count = r->scan_count = 0;
    r->bytes.len = 0;
    r->slot = 0;
    r->reset = false;
    if (!meta_wire_op_regs(r->op))
        return;
    for (uint32_t i = 0; i < r->reg_count; i++) {
        r->regs[i].status = status;
        r->regs[i].current.len = 0;
    }
}

static struct ask *ask_of(struct vs_list *link)
{
    return vs_container_of(link, struct ask, link);
}

/* Give the lane back. Returns the next change that waited for one, or NULL. */
static struct ask *lane_leave(struct meta_http *m, int lane)
{
    VS_LOCK_SCOPE(&m->lock);
    struct ask *next = NULL;

    if (lane < 0)
        return NULL;
    m->lanes[lane].busy = false;
    if (!vs_list_empty(&m->waiting)) {
        next = ask_of(m->waiting.next);
        vs_list_del(&next->link);
        m->lanes[lane].busy = true;
        next->lane = lane;
    }
    return next;
}

void meta_http_leave(struct meta_http *m)
{
    if (--m->in_flight == 0)
        pthread_cond_broadcast(&m->idle);
}

static void leave(struct meta_http *m)
{
    VS_LOCK_SCOPE(&m->lock);

    meta_http_leave(m);
}

/* ---- deadlines ---- */

static int64_t request_timeout_ns(const struct meta_http *m)
{
    return m->config.deadline_ms * VS_NS_PER_MS;
}

/* Say whether a single replica answers this request alone. Such an answer does not prove that a
 * majority is up. */
static bool is_for_one(const struct meta_req *r)
{
    return r->allow_stale || r->op == META_SNAPSHOT;
}

static void note_sent(struct ask *a)
{
    int64_t none = 0;

    if (!is_for_one(a->r))
        atomic_compare_exchange_strong(&a->m->silent_ns, &none, a->began_ns);
}

static void note_answered(struct ask *a, int status)
{
    struct meta_http *m = a->m;
    int64_t now_ns = vs_scheduled_ns();

    if (is_for_one(a->r))
        return;
    if (status != -VS_EDOWN) {
        atomic_store(&m->silent_ns, 0);
        atomic_store(&m->down_ns, 0);
    } else if (now_ns - a->began_ns >= request_timeout_ns(m)) {
        atomic_store(&m->down_ns, now_ns);
    }
}

/* Return the deadline of a request that begins now. While no request is answered, reads get a short
 * deadline. Requests of a mount's change feed follow each other and may wait the whole time. So one
 * of them is nearly always in flight, and notices when the replicas answer again. */
static int64_t deadline_of(struct meta_http *m, const struct meta_req *r, int64_t now_ns)
{
    int64_t silent_ns = atomic_load(&m->silent_ns), down_ns = atomic_load(&m->down_ns);
    int64_t whole_ns = now_ns + request_timeout_ns(m), least_ns = now_ns + READ_WAIT_NS_MIN, end_ns;

    if (r->op == META_SNAPSHOT) /* This request reads much from a disk, and no user waits for it. */
        return whole_ns + request_timeout_ns(m);
    if (r->op == META_CHANGE || is_for_one(r) || meta_op_feed(r->op) || silent_ns == 0)
        return whole_ns;
    end_ns = silent_ns + request_timeout_ns(m);
    if (meta_stale_has(m->stale, r)) {
        end_ns = silent_ns + META_HTTP_STALE_MS * VS_NS_PER_MS;
        least_ns = now_ns;
    }
    if (now_ns - (down_ns > silent_ns ? down_ns : silent_ns) > 2 * request_timeout_ns(m))
        return whole_ns; /* No request has waited for the whole time lately, so this one does. */
    return end_ns > least_ns ? end_ns : least_ns;
}

/* Say whether other requests were answered since this one began. Then the replicas are up, and this
 * request only takes long. */
static bool others_were_answered(const struct ask *a)
{
    int64_t silent_ns = atomic_load(&a->m->silent_ns);

    return !is_for_one(a->r) && (silent_ns == 0 || silent_ns > a->began_ns);
}

static void ask_finish(struct ask *a, int failed)
{
    struct meta_http *m = a->m;
    struct meta_req *r = a->r;
    struct ask *next = lane_leave(m, a->lane);

    if (failed < 0)
        set_failed(r, failed);
    note_answered(a, r->status);
    meta_stale_answered(m->stale, r, a->moment);
    if (failed == -VS_EDOWN)
        /* If no answer is kept, the request ends with the error. */
        (void)meta_stale_answer(m->stale, r);
    vs_buf_close(&a->frame);
    vs_buf_close(&a->answer);
    free(a);
    if (next != NULL)
        ask_begin(next);
    r->done(r); /* After this call `r` may be freed memory. */
    leave(m);
}

static void ask_finish_job(struct vs_job *job)
{
    struct ask *a = vs_container_of(job, struct ask, job);

    ask_finish(a, a->status);
}

/* Answer a request with an error by a job, because the call that submits it must not do that. */
static void ask_refuse(struct ask *a, int status)
{
    a->status = status;
    a->job.fn = ask_finish_job;
    vs_exec_submit(a->m->config.exec, &a->job);
}

/* ---- sending a request ---- */

static unsigned left_ms(const struct ask *a)
{
    int64_t left_ns = a->deadline_ns - vs_scheduled_ns();

    if (others_were_answered(a))
        left_ns += request_timeout_ns(a->m);
    return left_ns <= 0 ? 0 : (unsigned)(left_ns / VS_NS_PER_MS) + 1;
}

/* Return how long the replica may wait before it answers. */
static unsigned feed_wait_ms(const struct meta_req *r)
{
    return meta_op_feed(r->op) ? r->wait_ms : 0;
}

/* Return how often the time-out is doubled. The second round still has the time-out of the first,
 * because an election takes longer than one round. */
static unsigned doublings(const struct ask *a)
{
    unsigned n = a->rounds > 0 ? a->rounds - 1 : 0;

    return n < PAUSE_DOUBLINGS_MAX ? n : PAUSE_DOUBLINGS_MAX;
}

static void ask_send(struct ask *a)
{
    struct meta_http *m = a->m;
    unsigned left = left_ms(a);
    unsigned patience = (meta_http_first_ms(m) << doublings(a)) + feed_wait_ms(a->r);
    unsigned replica = meta_http_next_replica(m, a->tried);

    if (left == 0) {
        ask_refuse(a, -VS_EDOWN);
        return;
    }
    /* The remaining replicas have stopped answering meanwhile. */
    if (replica == META_HTTP_NO_REPLICA)
        replica = meta_http_next_replica(m, a->tried = 0);
    if (a->tries++ > 0) { /* Other requests should not begin with the silent replica either. */
        unsigned was = a->replica;

        if (atomic_compare_exchange_strong(&m->preferred, &was, replica))
            meta_http_find_leader(m);
    }
    a->replica = replica;
    a->tried |= 1u << replica;
    a->req.is_long_poll = feed_wait_ms(a->r) > 0;
    a->req.timeout_ms = left < patience ? left : patience;
    http_client_submit(m->hosts[replica], &a->req);
}

static void ask_send_job(struct vs_job *job)
{
    ask_send(vs_container_of(job, struct ask, job));
}

static bool is_stopping(struct meta_http *m)
{
    VS_LOCK_SCOPE(&m->lock);

    return m->stopping;
}

/* Ask the next replica at once, or after a pause if all were tried. */
static void ask_again(struct ask *a)
{
    if (left_ms(a) == 0 || is_stopping(a->m)) {
        ask_finish(a, -VS_EDOWN);
        return;
    }
    if (meta_http_next_replica(a->m, a->tried) != META_HTTP_NO_REPLICA) {
        ask_send(a);
        return;
    }
    a->tried = 0;
    a->rounds++;
    a->job.fn = ask_send_job;
    vs_exec_after(a->m->config.exec, &a->job, PAUSE_NS_MIN << doublings(a));
}

static void ask_done(struct http_request *req)
{
    struct ask *a = vs_container_of(req, struct ask, req);
    struct meta_http *m = a->m;
    int r = req->status;

    if (r == -ETIMEDOUT || r == -ECONNREFUSED || r == -ECONNRESET || r == -VS_EOTHER_FORMAT)
        meta_http_mark_silent(m, a->replica);
    if (r == 0 && req->http_status == 200)
        r = meta_wire_answered(a->answer.data, a->answer.len, a->r);
    else if (r == 0)
        r = req->http_status == 400 ? -EOPNOTSUPP : -VS_EDOWN;
    /* The replica has stopped waiting for a majority. Only this client's deadline ends a request.
     */
    if (r == 0 && a->r->status == -VS_EDOWN)
        r = -VS_EDOWN;
    switch (r) {
    case 0:
        if (a->tries > 1) /* From now on this replica, which has answered, is asked first. */
            atomic_store(&m->preferred, a->replica);
        if (a->r->was_forwarded)
            meta_http_find_leader(m);
        ask_finish(a, 0);
        return;
    case -EOPNOTSUPP:
    case -VS_ENEWER:
    case -EMSGSIZE: /* The answer is longer than any valid one. */
        ask_finish(a, r);
        return;
    default:
        ask_again(a);
    }
}

/* ---- submitting a request ---- */

/* Number the change. A session without an owner gets the replica that answered first, even if it
 * was restarted or replaced since. */
static void number_change(struct ask *a)
{
    struct meta_http *m = a->m;
    struct ns_entry *entry = &a->entry;

    *entry = *a->r->entry;
    if (a->lane >= 0) { /* No other request uses the lane while it is busy, so no lock is needed. */
        entry->client = m->first_client + (unsigned)a->lane;
        entry->request = ++m->lanes[a->lane].request;
    }
    if (entry->kind == NS_E_SESSION_OPEN && entry->pid == 0) {
        entry->pid = m->base.pid;
        entry->inc = m->base.inc;
    }
}

static int encode_change(struct ask *a)
{
    const struct meta_req r = { .op = META_CHANGE,
                                .entry = &a->entry,
                                .with_tickets = a->r->with_tickets,
                                .encrypts = a->m->base.encrypts };

    a->frame.len = 0;
    return meta_wire_ask(&r, &a->m->base.cluster, &a->frame);
}

static void ask_encode_and_send(struct ask *a)
{
    struct meta_http *m = a->m;
    int r = a->r->op == META_CHANGE ? encode_change(a)
                                    : meta_wire_ask(a->r, &m->base.cluster, &a->frame);

    if (r < 0) {
        ask_refuse(a, r);
        return;
    }
    a->req = (struct http_request){ .method = HTTP_POST,
                                    .path = META_HTTP_PATH,
                                    .send = a->frame.data,
                                    .send_bytes = a->frame.len,
                                    .body_buf = &a->answer,
                                    .body_cap = meta_wire_answer_max(a->r),
                                    .done = ask_done };
    ask_send(a);
}

static void ask_begin(struct ask *a)
{
    if (a->r->op == META_CHANGE)
        number_change(a);
    ask_encode_and_send(a);
}

/* True: the change has a lane. False: it waits for one. */
static bool lane_enter(struct meta_http *m, struct ask *a)
{
    VS_LOCK_SCOPE(&m->lock);

    for (int i = 0; i < META_HTTP_LANES; i++) {
        if (!m->lanes[i].busy) {
            m->lanes[i].busy = true;
            a->lane = i;
            return true;
        }
    }
    vs_list_add_tail(&m->waiting, &a->link);
    return false;
}

static void no_memory(struct vs_job *job)
{
    struct meta_req *r = vs_container_of(job, struct meta_req, job);
    struct meta_http *m = r->client;

    set_failed(r, -ENOMEM);
    r->done(r);
    leave(m);
}

static void meta_http_submit(struct meta_client *c, struct meta_req *r)
{
    struct meta_http *m = vs_container_of(c, struct meta_http, base);
    struct ask *a = malloc(sizeof(*a));
    int64_t now_ns = vs_scheduled_ns();

    pthread_mutex_lock(&m->lock);
    m->in_flight++;
    pthread_mutex_unlock(&m->lock);
    r->client = m;
    r->with_tickets = r->with_tickets && http_identity() != NULL;
    if (a == NULL) {
        r->job.fn = no_memory;
        vs_exec_submit(m->config.exec, &r->job);
        return;
    }
    meta_http_refresh_list(m, vs_now_ns(&vs_clock_system));
    *a = (struct ask){ .m = m, .r = r, .lane = -1, .began_ns = now_ns };
    a->moment = meta_stale_moment(m->stale);
    note_sent(a);
    a->deadline_ns = deadline_of(m, r, now_ns) + feed_wait_ms(r) * VS_NS_PER_MS;
    if (r->op == META_CHANGE && r->entry->client == 0 && !lane_enter(m, a))
        return;
    ask_begin(a);
}

/* ---- open and stop ---- */

static void meta_http_free(struct meta_http *m)
{
    for (unsigned i = 0; i < m->host_count; i++)
        http_host_close(m->hosts[i]);
    vs_buf_close(&m->hello);
    meta_stale_free(m->stale);
    pthread_cond_destroy(&m->idle);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

static void meta_http_stop(struct meta_client *c)
{
    struct meta_http *m = vs_container_of(c, struct meta_http, base);

    pthread_mutex_lock(&m->lock);
    m->stopping = true;
    while (m->in_flight > 0)
        pthread_cond_wait(&m->idle, &m->lock);
    pthread_mutex_unlock(&m->lock);
    meta_http_free(m);
}

static void meta_http_owner(struct meta_client *c, uint16_t *ret_pid, uint32_t *ret_inc)
{
    struct meta_http *m = vs_container_of(c, struct meta_http, base);
    uint64_t owner = atomic_load(&m->owner[atomic_load(&m->preferred)]);

    /* Until this replica has answered a hello, its incarnation is unknown, and that of the first
     * one is used. */
    if (owner == 0) {
        meta_http_find_leader(m);
        return;
    }
    *ret_pid = (uint16_t)(owner >> 32);
    *ret_inc = (uint32_t)owner;
}

static const struct meta_client_ops meta_http_ops = { .submit = meta_http_submit,
                                                      .stop = meta_http_stop,
                                                      .owner = meta_http_owner };

static void config_fill(struct meta_http_config *c)
{
    if (c->first_ms == 0)
        c->first_ms = c->origin_count > 1 ? META_HTTP_FIRST_MS : META_HTTP_PATIENT_MS;
    if (c->deadline_ms == 0)
        c->deadline_ms = vs_timeout_ms(META_HTTP_DEADLINE_MS);
    if (c->open_ms == 0)
        c->open_ms = vs_timeout_ms(OPEN_MS_DEFAULT);
}

int meta_http_add(struct meta_http *m, const char *origin)
{
    const struct http_host_config host = {
        .origin = origin,
        .member = "meta",
        .connections_max = CONNECTIONS_MAX,
        .queue_max = HTTP_CLIENT_QUEUE_MAX,
        .connect_timeout_ms = CONNECT_TIMEOUT_MS,
    };
    unsigned i = atomic_load(&m->host_count);
    int r;

    if (i == META_HTTP_HOSTS_MAX || strlen(origin) >= sizeof(m->origin[i]))
        return -EINVAL;
    r = http_host_open(&m->hosts[i], m->config.client, &host);
    if (r < 0)
        return r;
    memcpy(m->origin[i], origin, strlen(origin) + 1);
    atomic_store(&m->host_count, i + 1);
    atomic_fetch_or(&m->listed, 1u << i);
    return 0;
}

int meta_http_open(struct meta_client **ret, const struct meta_http_config *config)
{
    struct meta_wire_hello hello;
    struct meta_http *m;
    int r;

    if (config->origin_count == 0 || config->origin_count > META_HTTP_ORIGINS_MAX ||
        config->first_ms > FIRST_MS_MAX || config->deadline_ms > HTTP_CLIENT_TIMEOUT_MS_MAX)
        return -EINVAL;
    m = calloc(1, sizeof(*m));
    if (m == NULL)
        return -ENOMEM;
    m->base.ops = &meta_http_ops;
    m->config = *config;
    m->config.origins = NULL;
    config_fill(&m->config);
    m->first_ms = m->config.first_ms;
    m->is_first_ms_default = config->first_ms == 0;
    pthread_mutex_init(&m->lock, NULL);
    pthread_cond_init(&m->idle, NULL);
    vs_list_init(&m->waiting);
    vs_rand_system(&m->first_client, sizeof(m->first_client));
    m->list_refresh.epoch = 1;
    /* This bit makes sure that no client id is 0 and that no lane's number wraps to 0. */
    m->first_client |= UINT64_C(1) << 32;
    m->first_client &= ~(uint64_t)(META_HTTP_LANES - 1);
    r = meta_stale_new(&m->stale);
    for (unsigned i = 0; r == 0 && i < config->origin_count; i++)
        r = meta_http_add(m, config->origins[i]);
    if (r == 0)
        r = meta_wire_ask_hello(&m->hello);
    if (r == 0)
        r = meta_http_open_hello(m, &hello);
    if (r < 0) {
        meta_http_free(m);
        return r;
    }
    m->base.pid = hello.pid;
    m->base.inc = hello.inc;
    m->base.cluster = hello.cluster;
    m->base.own_first = m->first_client;
    m->base.own_count = META_HTTP_LANES;
    meta_http_use_list(m, &hello.members);
    *ret = &m->base;
    return 0;
}
