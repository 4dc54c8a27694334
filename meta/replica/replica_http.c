/* Opens and closes the connections to the other replicas, and checks whether they answer.
 *
 * Happy path: there are two HTTP clients, one of which is only for short frames. In both, each
 * replica has a host for each kind of traffic. Failure modes of an open: everything that was opened
 * is closed again. */
#include "meta/replica/replica_http_impl.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define THREADS            2
#define ASK_CONNECTIONS    8
#define LEADER_CONNECTIONS 64
#define GREET_POLL_NS      VS_NS_PER_MS
/* for a ping without which nothing else is sent, so that a slow link works too */
#define FIRST_PING_MS      4000
/* requests of one host, including those whose callback has not returned */
#define POSTS_QUEUE        (4 * REPLICA_HTTP_POSTS)

struct replica_peer *replica_http_peer_of(struct replica_http *h, uint32_t pid)
{
    for (unsigned i = 0; i < h->peer_count; i++)
        if (h->peer[i].pid == pid)
            return &h->peer[i];
    return NULL;
}

bool replica_peer_may_send(const struct replica_peer *p)
{
    struct history_gate *gate = p->http->link.history;

    return gate == NULL || history_gate_may_send(gate, p->pid);
}

void replica_peer_add_history(const struct replica_peer *p, struct http_request *req,
                              struct history_header *storage)
{
    if (p->http->link.history == NULL)
        return;
    history_gate_header(p->http->link.history, storage->text);
    storage->header = (struct http_header){ HISTORY_HEADER, storage->text };
    req->headers = &storage->header;
    req->headers_count = 1;
}

void replica_peer_note_response(struct replica_peer *p, const struct http_request *req)
{
    if (req->status == 0 && req->http_status != HISTORY_HTTP_REFUSED)
        atomic_store(&p->answered_ns, vs_now_ns(&vs_clock_system));
}

static void replica_http_tell(struct replica_link *l, uint32_t to, const void *frame, size_t len)
{
    struct replica_http *h = vs_container_of(l, struct replica_http, link);
    struct replica_peer *p = replica_http_peer_of(h, to);

    if (p == NULL || len > REPLICA_FRAME_JOURNAL_BYTES_MAX || !replica_peer_may_send(p))
        vs_counter_add(&h->count->dropped, 1);
    else
        frame_queue_tell(len <= REPLICA_HTTP_SHORT_BYTES_MAX ? &p->brief : &p->bulk, frame, len);
}

/* ---- checking which replicas answer ---- */

/* Take the history from the response to a ping. Returns false if it is another one. */
static bool ping_compare_history(struct replica_peer *p)
{
    struct history_gate *gate = p->http->link.history;

    if (gate == NULL || p->ping.status < 0 || !p->ping_pick.present)
        return true;
    return history_gate_meet(gate, p->pid, p->shown_history) != -EXDEV;
}

static void ping_done(struct http_request *req)
{
    struct replica_peer *p = vs_container_of(req, struct replica_peer, ping);

    if (ping_compare_history(p))
        replica_peer_note_response(p, req);
    VS_LOCK_SCOPE(&p->lock);
    p->pinging = false;
}

/* Send a ping to a replica. h->lock is held, so that no ping is sent after replica_http_stop() has
 * begun. */
static void peer_ping_locked(struct replica_peer *p)
{
    int64_t quiet_ns = vs_now_ns(&vs_clock_system) - atomic_load(&p->answered_ns);
    VS_LOCK_SCOPE(&p->lock);

    if (p->pinging || (quiet_ns < REPLICA_HTTP_PING_MS * VS_NS_PER_MS && !p->is_ping_due))
        return;
    p->pinging = true;
    p->is_ping_due = false;
    p->ping_pick = (struct http_pick){ .name = HISTORY_HEADER,
                                       .text = p->shown_history,
                                       .cap = sizeof(p->shown_history) };
    p->ping = (struct http_request){ .method = HTTP_GET,
                                     .path = REPLICA_HTTP_PING_PATH,
                                     .picks = &p->ping_pick,
                                     .picks_count = 1,
                                     .timeout_ms = REPLICA_HTTP_PING_MS,
                                     .done = ping_done };
    if (!replica_peer_may_send(p))
        p->ping.timeout_ms = FIRST_PING_MS;
    replica_peer_add_history(p, &p->ping, &p->ping_history);
    http_client_submit(p->brief.host, &p->ping);
}

static void ping_all(struct vs_job *job)
{
    struct replica_http *h = vs_container_of(job, struct replica_http, ping_job);
    VS_LOCK_SCOPE(&h->lock);

    if (h->stopping)
        return;
    for (unsigned i = 0; i < h->peer_count; i++)
        peer_ping_locked(&h->peer[i]);
    vs_exec_after(h->exec, &h->ping_job, REPLICA_HTTP_PING_MS * VS_NS_PER_MS);
}

/* Send the pings that are due. Returns whether all have ended. */
static bool greet_step(struct replica_http *h, bool is_first)
{
    bool is_done = true;
    VS_LOCK_SCOPE(&h->lock);

    for (unsigned i = 0; i < h->peer_count && !h->stopping; i++) {
        struct replica_peer *p = &h->peer[i];
        bool is_due;

        pthread_mutex_lock(&p->lock);
        is_due = p->is_ping_due |= is_first;
        is_done &= !is_due && !p->pinging;
        pthread_mutex_unlock(&p->lock);
        if (is_due)
            peer_ping_locked(p);
    }
    return is_done;
}

/* A ping that is in flight does not count: it may have been refused before the peer listened. */
static void replica_http_greet(struct replica_link *l)
{
    struct replica_http *h = vs_container_of(l, struct replica_http, link);
    const int64_t end_ns = vs_now_ns(&vs_clock_system) + REPLICA_HTTP_PING_MS * VS_NS_PER_MS;
    const struct timespec pause = { 0, GREET_POLL_NS };
    bool is_done = greet_step(h, true);

    while (!is_done && vs_now_ns(&vs_clock_system) < end_ns) {
        nanosleep(&pause, NULL);
        is_done = greet_step(h, false);
    }
}

unsigned replica_http_peers(struct replica_http *h,
                            struct replica_http_peer_state ret[REPLICA_HTTP_PEERS_MAX])
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);

    for (unsigned i = 0; i < h->peer_count; i++) {
        struct replica_peer *p = &h->peer[i];

        ret[i] = (struct replica_http_peer_state){ .pid = p->pid };
        ret[i].answered_ns = atomic_load(&p->answered_ns);
        ret[i].reachable = ret[i].answered_ns > 0 &&
                           now_ns - ret[i].answered_ns < 3 * VS_NS_PER_MS * REPLICA_HTTP_PING_MS;
        pthread_mutex_lock(&p->lock);
        memcpy(ret[i].origin, p->origin, sizeof(ret[i].origin));
        pthread_mutex_unlock(&p->lock);
    }
    return h->peer_count;
}

unsigned replica_http_reachable(struct replica_http *h)
{
    struct replica_http_peer_state state[REPLICA_HTTP_PEERS_MAX];
    unsigned count = replica_http_peers(h, state), n = 0;

    for (unsigned i = 0; i < count; i++)
        n += state[i].reachable;
    return n;
}

/* ---- open and stop ---- */

static int host_open(struct replica_peer *p, struct http_client *client, bool quick,
                     unsigned connections, unsigned queue, struct http_host **ret)
{
    char member[HTTP_MEMBER_BYTES];
    const struct http_host_config config = { .origin = p->origin,
                                             .member = member,
                                             .quick = quick,
                                             .connections_max = connections,
                                             .queue_max = queue,
                                             .connect_timeout_ms = p->http->tell_ms };

    snprintf(member, sizeof(member), "meta/%u", (unsigned)p->pid);
    return http_host_open(ret, client, &config);
}

static void peer_close(struct replica_peer *p)
{
    frame_queue_close(&p->brief);
    frame_queue_close(&p->bulk);
    pthread_mutex_destroy(&p->lock);
}

static int peer_open(struct replica_http *h, const struct replica_http_peer *who)
{
    struct replica_peer *p = &h->peer[h->peer_count];
    int r;

    if (who->pid == 0 || h->peer_count == REPLICA_HTTP_PEERS_MAX ||
        replica_http_peer_of(h, who->pid) != NULL || strlen(who->origin) >= sizeof(p->origin))
        return -EINVAL;
    *p = (struct replica_peer){ .http = h, .pid = who->pid };
    snprintf(p->origin, sizeof(p->origin), "%s", who->origin);
    pthread_mutex_init(&p->lock, NULL);
    frame_queue_init(&p->brief, p, REPLICA_HTTP_TELL_PATH);
    frame_queue_init(&p->bulk, p, REPLICA_HTTP_PATH);
    r = host_open(p, h->brief, true, REPLICA_HTTP_POSTS + 1, POSTS_QUEUE, &p->brief.host);
    if (r == 0)
        r = host_open(p, h->bulk, false, REPLICA_HTTP_POSTS, POSTS_QUEUE, &p->bulk.host);
    if (r == 0)
        r = host_open(p, h->bulk, false, ASK_CONNECTIONS, REPLICA_HTTP_ASKS_MAX, &p->asks);
    if (r == 0)
        r = host_open(p, h->bulk, false, LEADER_CONNECTIONS, REPLICA_HTTP_REQUESTS_MAX,
                      &p->requests);
    if (r < 0)
        peer_close(p);
    else
        h->peer_count++;
    return r;
}

bool replica_http_knows(struct replica_http *h, uint32_t pid)
{
    return replica_http_peer_of(h, pid) != NULL;
}

int replica_http_move(struct replica_http *h, uint32_t pid, const char *origin)
{
    struct replica_peer *p = replica_http_peer_of(h, pid);

    if (p == NULL)
        return -ENOENT;
    VS_LOCK_SCOPE(&p->lock);
    struct http_host *hosts[] = { p->brief.host, p->bulk.host, p->asks, p->requests };

    for (unsigned i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++)
        if (http_host_move(hosts[i], origin) < 0)
            return -EINVAL;
    snprintf(p->origin, sizeof(p->origin), "%s", origin);
    return 0;
}

/* Add a member that has joined later. The address of a known member stays, because the one in a
 * configuration may be older. */
static void replica_http_learn(struct replica_link *l, uint32_t pid, const char *url)
{
    struct replica_http *h = vs_container_of(l, struct replica_http, link);
    const struct replica_http_peer who = { pid, url };
    int r = 0;

    pthread_mutex_lock(&h->lock);
    if (!h->stopping && replica_http_peer_of(h, pid) == NULL)
        r = peer_open(h, &who);
    pthread_mutex_unlock(&h->lock);
    if (r < 0)
        vs_warn("metadata: replica %u at %s cannot be reached: %s -> restart this replica", pid,
                url, vs_err_text(r));
}

static const struct replica_link_ops replica_http_ops = { .tell = replica_http_tell,
                                                          .ask = replica_http_ask,
                                                          .learn = replica_http_learn,
                                                          .greet = replica_http_greet };

struct replica_link *replica_http_link(struct replica_http *h)
{
    return &h->link;
}

int replica_http_open(struct replica_http **ret, const struct replica_http_config *config)
{
    struct replica_http *h;
    int r;

    if (config->peer_count > REPLICA_HTTP_PEERS_MAX)
        return -EINVAL;
    h = calloc(1, sizeof(*h));
    if (h == NULL)
        return -ENOMEM;
    h->link.ops = &replica_http_ops;
    h->link.history = config->history;
    h->count = config->count;
    h->tell_ms = config->tell_ms > 0 ? config->tell_ms : REPLICA_HTTP_TELL_MS;
    h->ping_job.fn = ping_all;
    h->end_job.fn = replica_http_ask_end;
    pthread_mutex_init(&h->lock, NULL);
    vs_list_init(&h->ended);
    r = vs_exec_start(&h->exec, "vs-px", THREADS);
    if (r == 0)
        r = http_client_start(&h->brief, NULL);
    if (r == 0)
        r = http_client_start(&h->bulk, h->exec);
    for (unsigned i = 0; r == 0 && i < config->peer_count; i++)
        r = peer_open(h, &config->peers[i]);
    if (r < 0) {
        replica_http_stop(h);
        return r;
    }
    vs_exec_submit(h->exec, &h->ping_job);
    *ret = h;
    return 0;
}

void replica_http_stop(struct replica_http *h)
{
    if (h == NULL)
        return;
    pthread_mutex_lock(&h->lock);
    h->stopping = true;
    pthread_mutex_unlock(&h->lock);
    http_client_stop(h->brief);
    http_client_stop(h->bulk);
    vs_exec_stop(h->exec);
    for (unsigned i = 0; i < h->peer_count; i++)
        peer_close(&h->peer[i]);
    pthread_mutex_destroy(&h->lock);
    free(h);
}
