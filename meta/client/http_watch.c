/* Finds out which replicas answer, and which one is the leader.
 *
 * Happy path: a replica that did not answer in time, or whose connection failed, counts as silent.
 * It is skipped as long as another one answers, and gets a hello every META_HTTP_PROBE_MS, on a
 * connection of its own, until it answers. So a frozen replica delays the requests that were in
 * flight when it froze, and no later ones. Failure modes: a slow replica may count as silent; it
 * answers the next hello, and is used again.
 *
 * If a replica had to forward a request to the leader, its answer says so. Then all replicas are
 * asked, one after the other, until one is the leader. That one gets requests first from then
 * on. */
#include "meta/client/http_impl.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/http/lost_time.h"

static void probe_send(struct vs_job *job);

/* Return the listed replicas that are not silent, as bits. */
static unsigned answering_replicas(struct meta_http *m)
{
    unsigned listed = atomic_load(&m->listed), count = atomic_load(&m->host_count);
    unsigned answering = 0;

    for (unsigned i = 0; i < count; i++)
        if ((listed >> i & 1) != 0 && !atomic_load(&m->probes[i].silent))
            answering |= 1u << i;
    return answering;
}

/* A short timeout serves to try a faster replica. If all are slow there is none, and it does harm:
 * each timeout closes a connection, and the new TLS handshakes keep the replicas overloaded. */
unsigned meta_http_first_ms(struct meta_http *m)
{
    const bool are_all_slow = vs_scheduled_ns() < atomic_load(&m->all_slow_until_ns);

    if (are_all_slow && m->is_first_ms_default)
        return META_HTTP_PATIENT_MS;
    return m->first_ms;
}

/* A hello has ended. True: send the next one. Hellos must be sent as long as a replica counts as
 * silent, because nothing else would notice that it answers again, or that a new replica has its
 * address. */
static bool probe_again(struct meta_http *m, struct meta_http_probe *p, bool answered)
{
    VS_LOCK_SCOPE(&m->lock);

    if (!answered && !m->stopping && (atomic_load(&m->listed) >> p->hello.replica & 1) != 0)
        return true;
    atomic_store(&p->silent, false);
    p->running = false;
    meta_http_leave(m);
    return false;
}

static void probe_done(struct http_request *req)
{
    struct meta_http_probe *p = vs_container_of(req, struct meta_http_probe, hello.req);
    struct meta_http *m = p->hello.m;
    struct meta_wire_hello hello;

    /* A hello needs no majority and no disk, so a healthy replica answers it at once. */
    if (req->status == -ETIMEDOUT && answering_replicas(m) == 0)
        atomic_store(&m->all_slow_until_ns, vs_scheduled_ns() + META_HTTP_ALL_SLOW_NS);
    if (!probe_again(m, p, meta_http_hello_answered(&p->hello, &hello)))
        return; /* After this call `m` may be freed memory. */
    p->job.fn = probe_send;
    vs_exec_after(m->config.exec, &p->job, META_HTTP_PROBE_MS * VS_NS_PER_MS);
}

static void probe_send(struct vs_job *job)
{
    struct meta_http_probe *p = vs_container_of(job, struct meta_http_probe, job);
    struct meta_http *m = p->hello.m;

    meta_http_ask_hello(m, &p->hello, p->hello.replica, meta_http_first_ms(m), true, probe_done);
}

void meta_http_mark_silent(struct meta_http *m, unsigned replica)
{
    struct meta_http_probe *p = &m->probes[replica];
    bool start;

    if (atomic_load(&m->host_count) == 1)
        return; /* There is no other replica to ask, so this one cannot be skipped. */
    pthread_mutex_lock(&m->lock);
    start = !p->running && !m->stopping;
    if (start) {
        atomic_store(&p->silent, true);
        p->running = true;
        m->in_flight++; /* The stop of the client waits for this request. */
    }
    pthread_mutex_unlock(&m->lock);
    if (!start)
        return;
    p->hello.m = m;
    p->hello.replica = replica;
    p->job.fn = probe_send;
    vs_exec_submit(m->config.exec, &p->job);
}

unsigned meta_http_next_replica(struct meta_http *m, unsigned tried)
{
    unsigned preferred = atomic_load(&m->preferred), count = atomic_load(&m->host_count);
    unsigned answering = answering_replicas(m);

    if (answering == 0)
        answering = atomic_load(&m->listed);
    for (unsigned k = 0; k < count; k++) {
        unsigned i = (preferred + k) % count;

        if ((answering & ~tried) >> i & 1)
            return i;
    }
    return META_HTTP_NO_REPLICA;
}

/* ---- the search for the leader ---- */

static void find_end(struct meta_http_leader_search *l)
{
    struct meta_http *m = l->hello.m;
    VS_LOCK_SCOPE(&m->lock);

    l->running = false;
    meta_http_leave(m);
}

static void find_done(struct http_request *req);

static void find_send(struct vs_job *job)
{
    struct meta_http_leader_search *l = vs_container_of(job, struct meta_http_leader_search, job);
    struct meta_http *m = l->hello.m;
    /* The search begins with the preferred replica. */
    unsigned replica = meta_http_next_replica(m, l->asked);

    if (replica == META_HTTP_NO_REPLICA) {
        find_end(l);
        return;
    }
    l->asked |= 1u << replica;
    meta_http_ask_hello(m, &l->hello, replica, meta_http_first_ms(m), false, find_done);
}

static void find_done(struct http_request *req)
{
    struct meta_http_leader_search *l =
        vs_container_of(req, struct meta_http_leader_search, hello.req);
    struct meta_wire_hello hello;

    if (meta_http_hello_answered(&l->hello, &hello) && hello.leads) {
        atomic_store(&l->hello.m->preferred, l->hello.replica);
        find_end(l);
        return;
    }
    find_send(&l->job);
}

void meta_http_find_leader(struct meta_http *m)
{
    struct meta_http_leader_search *l = &m->leader_search;
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    bool start;

    pthread_mutex_lock(&m->lock);
    start = m->host_count > 1 && !l->running && !m->stopping &&
            (l->began_ns == 0 || now_ns - l->began_ns >= META_HTTP_FIND_LEADER_MS * VS_NS_PER_MS);
    if (start) {
        l->began_ns = now_ns;
        l->running = true;
        m->in_flight++; /* The stop of the client waits for this request. */
    }
    pthread_mutex_unlock(&m->lock);
    if (!start)
        return;
    l->hello.m = m;
    l->asked = 0;
    l->job.fn = find_send;
    vs_exec_submit(m->config.exec, &l->job);
}
