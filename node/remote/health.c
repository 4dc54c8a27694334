/* Asks a storage node for its health at an interval, and keeps the last report.
 *
 * Happy path: a timer sends GET /health; the answer becomes the result of chunk_store_health(); the
 * timer is started again. The next GET is sent at once when a request cannot reach the node, or
 * when store_http_health_ask() wants a new report.
 * Failure modes: if there is no answer in time, or it names another node or is no report of a node,
 * the node is reported as down, with a sentence. GET /health has a queue and a connection of its
 * own, so that a busy node is not taken for one that is down. Nor is one whose report is late while
 * it answers other requests. */
#include "node/remote/impl.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/os/min_timeout.h"
#include "common/os/thread.h"
#include "node/store/health_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A node that waits for its disk still reports its health within this time. */
#define IDLE_REPORT_NS (250 * VS_NS_PER_MS)

static const char *node_or_origin(const struct store_http *s)
{
    return s->name[0] != '\0' ? s->name : s->origin;
}

/* Report the node as down. `fact` is the reason; the advice is always the same. */
static void health_down(const struct store_http *s, const char *fact, struct store_health *ret)
{
    *ret = (struct store_health){ .state = STORE_DOWN };
    snprintf(
        ret->why, sizeof(ret->why),
        "Storage node %.40s (%.48s) %.72s. The others serve its files. Start vstack-node there, "
        "or check its log.",
        node_or_origin(s), s->origin, fact);
}

/* ---- reading a report ---- */

/* Take the health from the report `j`. An invalid report means that the node is down. */
static void report_take(struct store_http *s, const struct vs_json *j, struct store_health *ret)
{
    const char *id = vs_json_get_text(j, "id"), *uuid = vs_json_get_text(j, "uuid");
    struct store_health h;
    bool takes_crc64 = false;
    char fact[80];

    if (id == NULL || store_health_from_message(j, &h) < 0) {
        health_down(s, "returns an invalid health report", ret);
        return;
    }
    if (s->name[0] != '\0' && strcmp(id, s->name) != 0) {
        snprintf(fact, sizeof(fact), "responds as another node, %.40s", id);
        health_down(s, fact, ret);
        return;
    }
    if (s->store[0] != '\0' && (uuid == NULL || strcmp(uuid, s->store) != 0)) {
        health_down(s, "has another uuid than the one it was registered with", ret);
        return;
    }
    (void)vs_json_get_bool(j, "crc64", &takes_crc64);
    s->takes_crc64 = takes_crc64;
    *ret = h;
}

static void report_read(struct store_http *s, struct store_health *ret)
{
    const struct http_request *r = &s->poll;
    struct vs_json *j = NULL;
    char fact[80];

    if (r->status == -ETIMEDOUT) {
        health_down(s, "does not respond", ret);
    } else if (r->status == -EINVAL) {
        *ret = (struct store_health){ .state = STORE_DOWN };
        snprintf(ret->why, sizeof(ret->why),
                 "Local error, no request was sent to storage node %.40s (%.48s): %.100s",
                 node_or_origin(s), s->origin, r->error);
    } else if (r->status != 0) {
        snprintf(fact, sizeof(fact), "cannot be reached (%s)", vs_err_text(r->status));
        health_down(s, fact, ret);
    } else if (r->http_status != 200 || vs_json_parse(s->poll_body, r->body_bytes, &j) < 0) {
        snprintf(fact, sizeof(fact), "returns HTTP %u without a health report", r->http_status);
        health_down(s, fact, ret);
    } else {
        report_take(s, j, ret);
    }
    vs_json_free(j);
}

/* ---- sending health requests ---- */

static void poll_send_locked(struct store_http *s);

/* Stop asking for the health. The caller holds s->lock. */
static void poll_end_locked(struct store_http *s)
{
    s->polling = s->poll_sent = false;
    pthread_cond_broadcast(&s->idle);
    pthread_cond_broadcast(&s->reported);
}

/* A node with a bucket has much time for a request, but only as long as it reports its health. */
static void health_set_locked(struct store_http *s, const struct store_health *h)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    char dir[sizeof(h->dir)]; /* The last known one identifies the disk of a node that is down. */
    const struct disk_condition condition =
        h->place != VS_PLACE_ANY ? h->condition : s->health.condition;
    bool was_idle = s->health.is_idle;

    memcpy(dir, h->dir[0] != '\0' ? h->dir : s->health.dir, sizeof(dir));
    s->health = *h;
    s->health.condition = condition;
    memcpy(s->health.dir, dir, sizeof(dir));
    if (h->place != VS_PLACE_ANY) { /* It is a report of the node. */
        s->has_bucket = h->place == VS_PLACE_BUCKET;
        s->reported_ns = now_ns;
    }
    s->health.may_return = h->may_return && !s->is_hurried;
    if (s->has_bucket && !s->stopping && h->state == STORE_DOWN &&
        (s->is_hurried || now_ns - s->reported_ns >= s->config.put_timeout_ms * VS_NS_PER_MS))
        http_host_expire(s->host);
    if (was_idle && !s->stopping && h->state == STORE_DOWN)
        http_host_expire(s->host); /* Its requests were given time for a spin-up. */
}

static bool has_answered_others(const struct store_http *s)
{
    return http_host_received_bytes(s->host) != s->poll_received_bytes;
}

static void poll_done(struct http_request *r)
{
    struct store_http *s = vs_container_of(r, struct store_http, poll);
    struct store_health h;
    bool heard = r->status != -EAGAIN && r->status != -ENOMEM && r->status != -ECANCELED;

    if (r->status == -ETIMEDOUT && has_answered_others(s))
        heard = false;
    if (heard)
        report_read(s, &h);
    VS_LOCK_SCOPE(&s->lock);
    if (heard)
        health_set_locked(s, &h);
    s->poll_sent = false;
    s->polls_done = s->polls_sent;
    pthread_cond_broadcast(&s->reported);
    if (s->stopping)
        poll_end_locked(s);
    else if (s->poll_again)
        poll_send_locked(s);
    else
        vs_exec_after(s->config.exec, &s->timer, s->config.health_ms * VS_NS_PER_MS);
}

/* Send a health request now. The caller holds s->lock. */
static void poll_send_locked(struct store_http *s)
{
    s->poll_sent = true;
    s->poll_again = false;
    s->polls_sent++;
    s->poll_ns = vs_now_ns(&vs_clock_system);
    s->poll_received_bytes = http_host_received_bytes(s->host);
    s->poll = (struct http_request){
        .method = HTTP_GET,
        .path = NODE_HEALTH_PATH,
        .body = s->poll_body,
        .body_cap = sizeof(s->poll_body),
        .timeout_ms = vs_timeout_ms(s->config.health_timeout_ms),
        .done = poll_done,
    };
    http_client_submit(s->health_host, &s->poll);
}

static void poll_timer(struct vs_job *job)
{
    struct store_http *s = vs_container_of(job, struct store_http, timer);
    VS_LOCK_SCOPE(&s->lock);

    if (s->stopping)
        poll_end_locked(s);
    else
        poll_send_locked(s);
}

void store_http_health_start(struct store_http *s)
{
    VS_LOCK_SCOPE(&s->lock);

    health_down(s, "has not responded yet", &s->health);
    s->health.state = STORE_UNHEARD;
    s->timer.fn = poll_timer;
    s->polling = true;
    poll_send_locked(s);
}

void store_http_health_stop(struct store_http *s)
{
    VS_LOCK_SCOPE(&s->lock);

    s->stopping = true;
    if (!s->poll_sent && vs_exec_cancel_after(s->config.exec, &s->timer) == 1)
        poll_end_locked(s);
}

void store_http_health_wait(struct store_http *s)
{
    VS_LOCK_SCOPE(&s->lock);

    while (s->polling)
        pthread_cond_wait(&s->idle, &s->lock);
}

void store_http_check_health_now(struct store_http *s)
{
    VS_LOCK_SCOPE(&s->lock);

    if (!s->stopping && store_health_is_readable(&s->health) && !s->poll_sent &&
        vs_exec_cancel_after(s->config.exec, &s->timer) == 1)
        poll_send_locked(s);
}

void store_http_health(struct chunk_store *base, struct store_health *ret)
{
    struct store_http *s = store_http_of(base);
    VS_LOCK_SCOPE(&s->lock);

    *ret = s->health;
    if (ret->is_idle && s->poll_sent &&
        vs_now_ns(&vs_clock_system) - s->poll_ns > vs_timeout_ns(IDLE_REPORT_NS))
        ret->is_idle = ret->is_waking = false;
}

unsigned store_http_timeout_ms(struct store_http *s, unsigned usual_ms)
{
    bool is_idle;

    pthread_mutex_lock(&s->lock);
    is_idle = s->health.is_idle;
    pthread_mutex_unlock(&s->lock);
    if (!is_idle || usual_ms > HTTP_CLIENT_TIMEOUT_MS_MAX - STORE_SPIN_UP_MS)
        return vs_timeout_ms(usual_ms);
    store_http_check_health_now(s);
    return vs_timeout_ms(usual_ms + STORE_SPIN_UP_MS);
}

/* The next health report ends the requests, if the bucket is down. */
void store_http_hurry(struct chunk_store *base)
{
    struct store_http *s = store_http_of(base);
    VS_LOCK_SCOPE(&s->lock);

    s->is_hurried = true;
}

bool store_http_has_bucket(struct store_http *s)
{
    VS_LOCK_SCOPE(&s->lock);

    return s->has_bucket;
}

/* Return the number of the next health request that will be sent, for store_http_health_await(). */
uint64_t store_http_health_ask(struct chunk_store *base)
{
    struct store_http *s = store_http_of(base);
    uint64_t next;
    VS_LOCK_SCOPE(&s->lock);

    next = s->polls_sent + 1;
    if (s->poll_sent)
        s->poll_again = true;
    else if (!s->stopping && vs_exec_cancel_after(s->config.exec, &s->timer) == 1)
        poll_send_locked(s); /* Otherwise the job of the timer is about to send one. */
    return next;
}

void store_http_health_await(struct chunk_store *base, uint64_t asked, int64_t until_ns)
{
    struct store_http *s = store_http_of(base);
    VS_LOCK_SCOPE(&s->lock);

    while (s->polling && s->polls_done < asked &&
           vs_cond_wait_until(&s->reported, &s->lock, until_ns))
        ;
}
