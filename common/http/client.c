/* The queues and deadlines of an HTTP client, and its I/O thread.
 *
 * Happy path: submit puts a request at the end of its host's queue and wakes the thread; the thread
 * starts it when the host has a slot (a connection's worth of state) to spare, moves bytes, and
 * hands the finished request to the executor. While the thread sleeps, the submitter of a short
 * request sends it itself, and only the answer wakes the thread.
 * Failure modes: a full queue, a cancel, a deadline and the close of the host are handled alike:
 * the request is taken from its queue or slot and finished with the error code. A request is in
 * exactly one state, so it is finished once:
 *
 *   state      on the list                    in a slot   who moves it on
 *   WAITING    host->waiting                  no          the thread: to ACTIVE
 *   ACTIVE     host->active                   yes         the transport is done, or it is dropped
 *   DROPPED    client->dropped                maybe       the thread: to FINISHED
 *   FINISHED   none                           no          its callback runs, or has run
 *
 * With TLS, the answer to a cancelled GET runs out in its slot: request_leave_rest().
 *
 * WAITING and ACTIVE requests are on the list of deadlines too.
 *
 * Lock: one, client->lock, for all of the above. It is not held in a callback, nor in a call of the
 * transport except http_slot_new(), http_slot_needs_handshake(), http_transport_wake() and
 * http_transport_borrow(). */
#include "common/http/client_queue.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/lost_time.h"
#include "common/os/thread.h"

#include <stdlib.h>
#include <string.h>

/* Time that the rest of an answer has which nobody waits for. Meanwhile its connection is taken. */
#define REST_MS                 2000
/* A submitter may hold locks, so it sends only short requests. Under load the I/O thread sends,
 * because it then handles many requests per wake-up. */
#define SEND_HERE_IN_FLIGHT_MAX 4
#define SEND_HERE_BYTES_MAX     (16u << 10)

enum request_state { IDLE, WAITING, ACTIVE, DROPPED, FINISHED };

/* ---- finishing requests ---- */

/* The callback of a request that was made by request_leave_rest(). */
static void rest_done(struct http_request *rest)
{
    free(rest);
}

/* Run the callback. It may free the request or submit it again, so `r` is not used after it. */
static void request_answer(struct vs_job *job)
{
    struct http_request *r = vs_container_of(job, struct http_request, job);
    struct http_host *h = r->host;
    struct http_client *c = h->client;
    bool is_rest = r->done == rest_done;

    r->done(r);
    VS_LOCK_SCOPE(&c->lock);
    h->rests -= is_rest;
    if (--h->in_flight == 0)
        pthread_cond_broadcast(&c->host_idle);
}

/* Hand a finished request to the executor, or run its callback. Called by the I/O thread without
 * the lock. */
static void request_finish(struct http_client *c, struct http_request *r)
{
    r->job.fn = request_answer;
    if (c->exec != NULL)
        vs_exec_submit(c->exec, &r->job);
    else
        request_answer(&r->job);
}

/* Take a request from its queue or slot; the I/O thread will finish it with `status`. The caller
 * holds client->lock. */
static void request_drop_locked(struct http_client *c, struct http_request *r, int status)
{
    if (r->state != WAITING && r->state != ACTIVE)
        return;
    vs_list_del(&r->link);
    vs_list_del(&r->by_deadline);
    vs_list_add_tail(&c->dropped, &r->link);
    r->state = DROPPED;
    /* r->status is not used, because the transport may be writing to it. */
    r->drop_status = status;
}

/* ---- submitting and cancelling requests ---- */

/* Add a request to the list of deadlines. The search starts at the end, because most new deadlines
 * are the latest. The caller holds client->lock. */
static void deadline_add_locked(struct http_client *c, struct http_request *r)
{
    struct vs_list *before;

    for (before = c->deadlines.prev; before != &c->deadlines; before = before->prev)
        if (vs_container_of(before, struct http_request, by_deadline)->deadline_ns <=
            r->deadline_ns)
            break;
    vs_list_add(before, &r->by_deadline);
}

static void request_check(const struct http_request *r)
{
    VS_ASSERT(r->done != NULL && r->path != NULL && r->path[0] == '/');
    VS_ASSERT(strlen(r->path) < HTTP_PATH_BYTES_MAX);
    VS_ASSERT(r->headers_count <= HTTP_REQUEST_HEADERS_MAX);
    VS_ASSERT(r->timeout_ms >= 1 && r->timeout_ms <= HTTP_CLIENT_TIMEOUT_MS_MAX);
    VS_ASSERT(r->send != NULL || r->send_bytes == 0);
    VS_ASSERT(r->body != NULL || r->body_buf != NULL || r->body_cap == 0);
    for (unsigned i = 0; i < r->picks_count; i++)
        VS_ASSERT(r->picks[i].text != NULL && r->picks[i].cap > 0);
}

static void waiting_add_locked(struct http_host *h, struct http_request *r)
{
    struct vs_list *after = h->waiting.prev;

    r->turn_ns = vs_now_ns(&vs_clock_system) + (int64_t)r->defer_ms * VS_NS_PER_MS;
    while (after != &h->waiting &&
           vs_container_of(after, struct http_request, link)->turn_ns > r->turn_ns)
        after = after->prev;
    vs_list_add_tail(after->next, &r->link);
}

static bool host_is_silent(const struct http_host *h)
{
    return h->timeouts >= HTTP_SILENT_TIMEOUTS;
}

/* The request has a slot. The caller holds client->lock. */
static void request_activate_locked(struct http_host *h, struct http_request *r)
{
    vs_list_del(&r->link);
    vs_list_add_tail(&h->active, &r->link);
    r->state = ACTIVE;
    if (host_is_silent(h))
        h->probe_ns = vs_now_ns(&vs_clock_system) + HTTP_SILENT_PROBE_MS * VS_NS_PER_MS;
}

/* Say whether the thread that submits a request may send it: it is short, nothing waits before it,
 * and the next unused slot needs no handshake. The caller holds client->lock. */
static bool host_may_send_here(const struct http_host *h, const struct http_request *r)
{
    return r->state == WAITING && h->waiting.next == h->waiting.prev && h->slots_free_count > 0 &&
           h->in_flight <= SEND_HERE_IN_FLIGHT_MAX && r->send_bytes <= SEND_HERE_BYTES_MAX &&
           !r->own_connection && !h->config.foreign && !host_is_silent(h) &&
           !http_slot_needs_handshake(h->slots_free[h->slots_free_count - 1]);
}

/* Send a request with the borrowed transport. The caller holds client->lock, which is released. */
static void request_send_here(struct http_client *c, struct http_host *h, struct http_request *r)
{
    const struct host_address to = h->address;
    int e;

    r->slot = h->slots_free[--h->slots_free_count];
    request_activate_locked(h, r);
    pthread_mutex_unlock(&c->lock);
    e = http_slot_begin(r->slot, r, to.origin, to.connect_to, h->config.connect_timeout_ms);
    if (e < 0) {
        pthread_mutex_lock(&c->lock);
        h->slots_free[h->slots_free_count++] = vs_take(&r->slot);
        request_drop_locked(c, r, e);
        pthread_mutex_unlock(&c->lock);
        http_transport_wake(c->transport);
    }
    http_transport_give_back(c->transport); /* After this call `r` may be freed memory. */
}

void http_client_submit(struct http_host *h, struct http_request *r)
{
    struct http_client *c = h->client;

    request_check(r);
    /* Not written again on a second submit, because http_client_cancel() may be reading it. */
    if (r->host != h)
        r->host = h;
    r->slot = NULL;
    r->status = 0;
    r->http_status = 0;
    r->body_bytes = 0;
    r->error[0] = '\0';
    r->deadline_ns = vs_scheduled_ns() + (int64_t)r->timeout_ms * VS_NS_PER_MS;
    pthread_mutex_lock(&c->lock);
    r->state = WAITING;
    waiting_add_locked(h, r);
    deadline_add_locked(c, r);
    h->in_flight++;
    if (r->own_connection)
        h->probe_ns = 0;
    if (h->closing)
        request_drop_locked(c, r, -ECANCELED);
    else if (h->in_flight - h->rests > h->config.queue_max)
        request_drop_locked(c, r, -EAGAIN);
    if (host_may_send_here(h, r) &&
        http_transport_borrow(c->transport, r->deadline_ns + vs_lost_ns())) {
        request_send_here(c, h, r);
        return;
    }
    http_transport_wake(c->transport);
    pthread_mutex_unlock(&c->lock);
}

void http_client_cancel(struct http_request *r)
{
    struct http_client *c = r->host->client;
    VS_LOCK_SCOPE(&c->lock);

    request_drop_locked(c, r, -ECANCELED);
    http_transport_wake(c->transport);
}

/* ---- the I/O thread ----------------------------------------------------------------------------
 */

/* Take the most recently used of the unused slots that need no handshake; NULL if there is none.
 * The caller holds client->lock. */
static struct http_slot *host_take_connected_slot_locked(struct http_host *h)
{
    for (unsigned i = h->slots_free_count; i > 0; i--) {
        struct http_slot *s = h->slots_free[i - 1];

        if (!http_slot_needs_handshake(s)) {
            h->slots_free[i - 1] = h->slots_free[--h->slots_free_count];
            return s;
        }
    }
    return NULL;
}

/* Count the requests that wait for their own handshake. The caller holds client->lock. */
static unsigned host_count_handshakes_locked(struct http_host *h)
{
    struct http_request *r;
    unsigned count = 0;

    vs_list_each (r, &h->active, link)
        count += http_slot_needs_handshake(r->slot);
    return count;
}

/* Return a slot of the host that may be used now, or NULL. The caller holds client->lock. */
static struct http_slot *host_take_slot_locked(struct http_host *h)
{
    const bool are_all_in_use =
        h->slots_free_count == 0 && h->slots_made == h->config.connections_max;
    struct http_slot *s = host_take_connected_slot_locked(h);

    if (s != NULL)
        return s;
    if (are_all_in_use || host_count_handshakes_locked(h) >= HTTP_CLIENT_HANDSHAKES_MAX)
        return NULL;
    if (h->slots_free_count > 0)
        return h->slots_free[--h->slots_free_count];
    if (http_slot_new(&s, h->client->transport, &h->config) < 0)
        return NULL;
    h->slots_made++;
    return s;
}

/* Return the waiting request whose turn it is, or NULL. A silent host gets the last one, which has
 * the most time left. The caller holds client->lock. */
static struct http_request *host_next_locked(struct http_host *h)
{
    if (!host_is_silent(h) || vs_list_empty(&h->waiting))
        return vs_list_first(&h->waiting, struct http_request, link);
    if (vs_now_ns(&vs_clock_system) < h->probe_ns)
        return NULL;
    return vs_container_of(h->waiting.prev, struct http_request, link);
}

/* Return the next request that may be sent, ACTIVE and with a slot; NULL when there is none. */
static struct http_request *client_next_to_send(struct http_client *c)
{
    struct http_host *h;
    VS_LOCK_SCOPE(&c->lock);

    vs_list_each (h, &c->hosts, link) {
        struct http_request *r = host_next_locked(h);

        if (r == NULL)
            continue;
        r->slot = host_take_slot_locked(h);
        if (r->slot == NULL) {
            /* The host has no slot at all, so no other request will return one. */
            if (h->slots_made == 0) {
                request_drop_locked(c, r, -ENOMEM);
                /* The wake-up makes the thread finish the request before it sleeps. */
                http_transport_wake(c->transport);
            }
            continue;
        }
        request_activate_locked(h, r);
        return r;
    }
    return NULL;
}

/* Take a request off all lists, and free its slot for the next request. The caller holds
 * client->lock. */
static void request_settle_locked(struct http_request *r)
{
    struct http_host *h = r->host;

    vs_list_del(&r->link);
    vs_list_del(&r->by_deadline); /* no effect on a dropped request, which is off this list */
    if (r->slot != NULL) {
        h->slots_free[h->slots_free_count++] = r->slot;
        if (r->status == -ETIMEDOUT)
            h->timeouts += !host_is_silent(h);
        else if (r->status != -ECANCELED)
            h->timeouts = 0;
    }
    r->slot = NULL;
    r->state = FINISHED;
}

/* Finish a request that the transport has completed. If it was dropped meanwhile, the drop came too
 * late, and the request keeps the result of the transport. */
static void client_settle(struct http_client *c, struct http_request *r)
{
    bool is_alone;

    pthread_mutex_lock(&c->lock);
    VS_ASSERT(r->state == ACTIVE || r->state == DROPPED);
    request_settle_locked(r);
    is_alone = vs_list_empty(&c->deadlines) && r->host->in_flight == 1;
    pthread_mutex_unlock(&c->lock);
    if (r->is_done_brief && is_alone && r->status == 0)
        request_answer(&r->job);
    else
        request_finish(c, r);
}

static void client_send_waiting(struct http_client *c)
{
    struct http_request *r;

    while ((r = client_next_to_send(c)) != NULL) {
        const struct http_host *h = r->host;
        struct host_address to;
        int e;

        pthread_mutex_lock(&c->lock);
        to = h->address;
        pthread_mutex_unlock(&c->lock);
        e = http_slot_begin(r->slot, r, to.origin, to.connect_to, h->config.connect_timeout_ms);
        if (e < 0) {
            r->status = e;
            client_settle(c, r);
        }
    }
}

/* Drop the requests past their deadline, and return the monotonic time of the next look. The caller
 * holds client->lock. */
static int64_t client_expire_locked(struct http_client *c)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system), lost_ns = vs_lost_ns();
    int64_t until_ns = INT64_MAX;
    struct http_request *r;

    vs_list_each (r, &c->deadlines, by_deadline) {
        const int64_t deadline_ns = r->deadline_ns + lost_ns;

        if (deadline_ns <= now_ns) {
            request_drop_locked(c, r, -ETIMEDOUT);
            continue;
        }
        if (deadline_ns < until_ns)
            until_ns = deadline_ns;
        if (!r->is_long_poll)
            return until_ns < now_ns + LOST_TIME_SLEEP_NS ? until_ns : now_ns + LOST_TIME_SLEEP_NS;
    }
    return until_ns;
}

/* Let the answer to a cancelled request run out, for a short time, with a request of its own that
 * nobody waits for: so its connection can be used again. False: that is not worth it. */
static bool request_leave_rest(struct http_client *c, struct http_request *r)
{
    struct http_host *h = r->host;
    struct http_request *rest;

    if (r->drop_status != -ECANCELED || r->done == rest_done)
        return false;
    rest = calloc(1, sizeof(*rest));
    if (rest == NULL || !http_slot_leave(r->slot, rest)) {
        free(rest);
        return false;
    }
    rest->host = h;
    rest->done = rest_done;
    rest->deadline_ns = vs_scheduled_ns() + REST_MS * VS_NS_PER_MS;
    VS_LOCK_SCOPE(&c->lock);
    rest->slot = r->slot;
    r->slot = NULL;
    rest->state = ACTIVE;
    vs_list_add_tail(&h->active, &rest->link);
    deadline_add_locked(c, rest);
    h->in_flight++;
    h->rests++;
    if (h->closing)
        request_drop_locked(c, rest, -ECANCELED);
    return true;
}

/* Finish the dropped requests. The transport aborts each one first, so that it no longer writes to
 * the request's memory. */
static void client_finish_dropped(struct http_client *c)
{
    for (;;) {
        struct http_request *r;

        pthread_mutex_lock(&c->lock);
        r = vs_list_first(&c->dropped, struct http_request, link);
        pthread_mutex_unlock(&c->lock);
        if (r == NULL)
            return;
        /* Only the owner of the transport sets and clears `slot`, so no lock is needed. */
        if (r->slot != NULL && !request_leave_rest(c, r))
            http_slot_abort(r->slot);
        pthread_mutex_lock(&c->lock);
        r->status = r->drop_status;
        request_settle_locked(r);
        pthread_mutex_unlock(&c->lock);
        request_finish(c, r);
    }
}

/* Set the time at which the I/O thread must wake up at the latest. False: the client is
 * stopping. */
static bool client_look_ahead(struct http_client *c, int64_t *ret_until_ns)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    struct http_host *h;
    VS_LOCK_SCOPE(&c->lock);

    *ret_until_ns = client_expire_locked(c);
    vs_list_each (h, &c->hosts, link) {
        /* A probe that is due is sent next, and then the one after it needs a wake-up. */
        int64_t probe_ns =
            h->probe_ns > now_ns ? h->probe_ns : now_ns + HTTP_SILENT_PROBE_MS * VS_NS_PER_MS;

        if (host_is_silent(h) && !vs_list_empty(&h->waiting) && probe_ns < *ret_until_ns)
            *ret_until_ns = probe_ns;
    }
    if (!vs_list_empty(&c->dropped))
        *ret_until_ns = 0;
    return !c->stopping;
}

static void *client_main(void *arg)
{
    struct http_client *c = arg;
    struct http_request *r;
    int64_t until_ns;

    pthread_setname_np(pthread_self(), "http-client");
    http_transport_enter(c->transport);
    while (client_look_ahead(c, &until_ns)) {
        client_finish_dropped(c);
        client_send_waiting(c);
        http_transport_run(c->transport, until_ns);
        while ((r = http_transport_next_done(c->transport)) != NULL)
            client_settle(c, r);
        http_transport_note_delays(c->transport);
    }
    http_transport_leave(c->transport);
    return NULL;
}

/* ---- ending all requests of a host ---- */

static void requests_drop_locked(struct http_client *c, struct vs_list *list, int status)
{
    struct http_request *r;

    vs_list_each (r, list, link)
        request_drop_locked(c, r, status);
}

void http_host_expire(struct http_host *h)
{
    struct http_client *c = h->client;
    VS_LOCK_SCOPE(&c->lock);

    requests_drop_locked(c, &h->waiting, -ETIMEDOUT);
    requests_drop_locked(c, &h->active, -ETIMEDOUT);
    http_transport_wake(c->transport);
}

void http_host_close(struct http_host *h)
{
    struct http_client *c;

    if (h == NULL)
        return;
    c = h->client;
    pthread_mutex_lock(&c->lock);
    VS_ASSERT(!h->closing);
    h->closing = true;
    requests_drop_locked(c, &h->waiting, -ECANCELED);
    requests_drop_locked(c, &h->active, -ECANCELED);
    http_transport_wake(c->transport);
    while (h->in_flight > 0)
        pthread_cond_wait(&c->host_idle, &c->lock);
    vs_list_del(&h->link);
    c->hosts_count--;
    pthread_mutex_unlock(&c->lock);
    VS_ASSERT(h->slots_free_count == h->slots_made);
    while (h->slots_made > 0)
        http_slot_free(h->slots_free[--h->slots_made]);
    free(h->slots_free);
    free(h);
}

/* ---- start and stop ---- */

static void client_free(struct http_client *c)
{
    http_transport_free(c->transport);
    pthread_cond_destroy(&c->host_idle);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

int http_client_start(struct http_client **ret, struct vs_exec *exec)
{
    struct http_client *c = calloc(1, sizeof(*c));
    int e;

    if (c == NULL)
        return -ENOMEM;
    c->exec = exec;
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->host_idle, NULL);
    vs_list_init(&c->hosts);
    vs_list_init(&c->deadlines);
    vs_list_init(&c->dropped);
    e = http_transport_new(&c->transport);
    if (e == 0)
        e = vs_thread_start(&c->thread, client_main, c);
    if (e < 0) {
        client_free(c);
        return e;
    }
    *ret = c;
    return 0;
}

static struct http_host *client_first_host(struct http_client *c)
{
    VS_LOCK_SCOPE(&c->lock);

    return vs_list_first(&c->hosts, struct http_host, link);
}

void http_client_stop(struct http_client *c)
{
    struct http_host *h;

    if (c == NULL)
        return;
    while ((h = client_first_host(c)) != NULL)
        http_host_close(h);
    pthread_mutex_lock(&c->lock);
    c->stopping = true;
    http_transport_wake(c->transport);
    pthread_mutex_unlock(&c->lock);
    VS_ASSERT(pthread_join(c->thread, NULL) == 0);
    client_free(c);
}
