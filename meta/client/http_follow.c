/* Keeps the list of replicas up to date, so that a replica that replaces a lost one is used.
 *
 * Happy path: the answer to a hello has the list and its epoch; a list of a newer epoch replaces
 * the one in use. Failure modes: without an answer or a list (the replica was replaced, or its
 * epoch is not open yet) another replica is asked soon. If an address is missing in the list, its
 * replicas are added and none is dropped. If there are more replicas than the client has room for,
 * this is logged. */
#include "meta/client/http_impl.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"

#include <string.h>

/* Return the index of the replica at this address, which is added if it is new.
 * META_HTTP_NO_REPLICA: it cannot be added. The caller holds m->lock. */
static unsigned host_of(struct meta_http *m, const char *origin)
{
    unsigned count = atomic_load(&m->host_count);
    int r;

    for (unsigned i = 0; i < count; i++)
        if (strcmp(m->origin[i], origin) == 0)
            return i;
    r = meta_http_add(m, origin);
    if (r == 0)
        return count;
    vs_warn("metadata: replica at %s cannot be used: %s -> mount again", origin, vs_err_text(r));
    return META_HTTP_NO_REPLICA;
}

/* Use the list if it is newer than the one in use. The list of epoch 1 is never used: the caller
 * has given the first replicas, and may reach them at other addresses than they use among
 * themselves. */
static bool use_list_locked(struct meta_http *m, const struct member_set *set)
{
    unsigned listed = 0;
    bool all = true;

    if (set->count == 0 || set->epoch <= m->list_refresh.epoch)
        return false;
    for (unsigned i = 0; i < set->count; i++) {
        unsigned at =
            set->member[i].url[0] == '\0' ? META_HTTP_NO_REPLICA : host_of(m, set->member[i].url);

        all = all && at != META_HTTP_NO_REPLICA;
        listed |= at != META_HTTP_NO_REPLICA ? 1u << at : 0;
    }
    if (all)
        atomic_store(&m->listed, listed);
    else
        atomic_fetch_or(&m->listed, listed);
    if (set->count > 1 && m->is_first_ms_default)
        m->first_ms = META_HTTP_FIRST_MS;
    m->list_refresh.epoch = set->epoch;
    return true;
}

void meta_http_use_list(struct meta_http *m, const struct member_set *set)
{
    bool is_new;

    pthread_mutex_lock(&m->lock);
    is_new = use_list_locked(m, set);
    pthread_mutex_unlock(&m->lock);
    if (is_new && m->config.moved != NULL)
        m->config.moved(m->config.arg, set);
}

void meta_http_learn(struct meta_client *c, const struct member_set *set)
{
    meta_http_use_list(vs_container_of(c, struct meta_http, base), set);
}

static void refresh_done(struct http_request *req)
{
    struct meta_http_list_refresh *f =
        vs_container_of(req, struct meta_http_list_refresh, hello.req);
    struct meta_http *m = f->hello.m;
    struct meta_wire_hello hello;
    bool said = meta_http_hello_answered(&f->hello, &hello) && hello.members.count > 0;

    if (said)
        meta_http_use_list(m, &hello.members);
    f->tried = said ? 0 : f->tried | 1u << f->hello.replica;
    if (!said && atomic_load(&m->host_count) > 1) /* A single replica lists nothing. */
        atomic_store(&f->due_ns, vs_now_ns(&vs_clock_system) + META_HTTP_PROBE_MS * VS_NS_PER_MS);
    pthread_mutex_lock(&m->lock);
    f->running = false;
    meta_http_leave(m);
    pthread_mutex_unlock(&m->lock);
}

static bool refresh_begin(struct meta_http *m)
{
    VS_LOCK_SCOPE(&m->lock);

    if (m->list_refresh.running || m->stopping)
        return false;
    m->list_refresh.running = true;
    m->in_flight++; /* The stop of the client waits for this request. */
    return true;
}

void meta_http_refresh_list(struct meta_http *m, int64_t now_ns)
{
    struct meta_http_list_refresh *f = &m->list_refresh;
    int64_t due_ns = atomic_load(&f->due_ns);
    unsigned replica;

    if (now_ns < due_ns ||
        !atomic_compare_exchange_strong(&f->due_ns, &due_ns,
                                        now_ns + META_HTTP_REFRESH_MS * VS_NS_PER_MS) ||
        !refresh_begin(m))
        return;
    replica = meta_http_next_replica(m, f->tried);
    if (replica == META_HTTP_NO_REPLICA)
        replica = meta_http_next_replica(m, f->tried = 0);
    meta_http_ask_hello(m, &f->hello, replica, meta_http_first_ms(m), false, refresh_done);
}
