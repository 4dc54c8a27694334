/* The hello: a request that asks a replica for its identity and its cluster. The client sends it
 * when it opens, and later in the background.
 *
 * Happy path: the first replica answers. Failure modes: if no replica answers yet, because the
 * cluster is being started, each is asked again until the time is over. A server that is no
 * metadata replica, or belongs to another cluster, is skipped while there is another one to ask. */
#include "meta/client/http_impl.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/waiter.h"

#include <time.h>

#define HELLO_PAUSE_NS (20 * VS_NS_PER_MS)

void meta_http_ask_hello(struct meta_http *m, struct meta_http_hello *h, unsigned replica,
                         unsigned timeout_ms, bool own_connection, http_done_fn *done)
{
    h->m = m;
    h->replica = replica;
    h->req = (struct http_request){ .method = HTTP_POST,
                                    .path = META_HTTP_PATH,
                                    .send = m->hello.data,
                                    .send_bytes = m->hello.len,
                                    .body = h->answer,
                                    .body_cap = sizeof(h->answer),
                                    .own_connection = own_connection,
                                    .timeout_ms = timeout_ms,
                                    .done = done };
    http_client_submit(m->hosts[replica], &h->req);
}

static void note_owner(struct meta_http *m, unsigned replica, const struct meta_wire_hello *hello)
{
    atomic_store(&m->owner[replica], (uint64_t)hello->pid << 32 | hello->inc);
}

bool meta_http_hello_answered(struct meta_http_hello *h, struct meta_wire_hello *ret)
{
    if (h->req.status < 0 || h->req.http_status != 200 ||
        meta_wire_answered_hello(h->answer, h->req.body_bytes, ret) < 0 ||
        vs_id_cmp(&ret->cluster, &h->m->base.cluster) != 0)
        return false;
    note_owner(h->m, h->replica, ret);
    return true;
}

/* ---- the first hello, which the open waits for ---- */

struct first {
    struct meta_http_hello hello;
    struct waiter waiter;
};

static void first_done(struct http_request *r)
{
    waiter_wake(&vs_container_of(r, struct first, hello.req)->waiter);
}

static int first_judge(const struct meta_http_hello *h, struct meta_wire_hello *ret)
{
    if (h->req.status == -VS_EOTHER_FORMAT)
        return -VS_EOTHER_FORMAT;
    if (h->req.status < 0)
        return -VS_EDOWN;
    if (h->req.http_status == 400)
        return -VS_ENEWER; /* The server does not speak this protocol. */
    if (h->req.http_status != 200)
        return -VS_EDOWN;
    return meta_wire_answered_hello(h->answer, h->req.body_bytes, ret);
}

/* Send a hello to one replica and wait for the answer. */
static int first_ask(struct meta_http *m, unsigned replica, unsigned timeout_ms,
                     struct meta_wire_hello *ret)
{
    struct first f = { .waiter = WAITER_INIT };

    meta_http_ask_hello(m, &f.hello, replica, timeout_ms, false, first_done);
    waiter_wait(&f.waiter);
    return first_judge(&f.hello, ret);
}

/* Say whether the answer comes from the expected cluster. Another cluster may use this address by
 * now. */
static bool is_ours(const struct meta_http *m, const struct meta_wire_hello *h)
{
    return vs_id_is_zero(&m->config.cluster) || vs_id_cmp(&m->config.cluster, &h->cluster) == 0;
}

int meta_http_open_hello(struct meta_http *m, struct meta_wire_hello *ret)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    int64_t end_ns = now_ns + (int64_t)m->config.open_ms * VS_NS_PER_MS;
    struct timespec pause = { 0, HELLO_PAUSE_NS };
    /* number of answers in this round that did not come from replicas of this cluster */
    unsigned others = 0;
    unsigned timeouts = 0;
    int r;

    for (unsigned n = 0; now_ns < end_ns; n++) {
        unsigned left_ms = (unsigned)((end_ns - now_ns) / VS_NS_PER_MS) + 1;
        /* A timeout closes the connection, so a slow TLS handshake needs a longer one next time. */
        unsigned try_ms = m->first_ms * (1 + timeouts / m->host_count);
        int64_t sent_ns = now_ns;

        others = n % m->host_count == 0 ? 0 : others;
        r = first_ask(m, n % m->host_count, left_ms < try_ms ? left_ms : try_ms, ret);
        timeouts += vs_now_ns(&vs_clock_system) - sent_ns >= try_ms * VS_NS_PER_MS;
        if (r == 0 && is_ours(m, ret)) {
            note_owner(m, n % m->host_count, ret);
            atomic_store(&m->preferred, n % m->host_count);
            return 0;
        }
        r = r == 0 ? -ESTALE : r;
        others += r != -VS_EDOWN; /* A replica that does not answer may be starting. */
        if (n % m->host_count == m->host_count - 1) {
            if (others == m->host_count)
                return r;
            nanosleep(&pause, NULL);
        }
        now_ns = vs_now_ns(&vs_clock_system);
    }
    return -VS_EDOWN;
}
