/* Sends a request until it is answered.
 *
 * Happy path: one exchange; the answer is judged and `done` runs.
 * Failure: without an answer, or after one that asks for patience, the request waits and is sent
 * again, each time longer, until its time is over. SlowDown makes all requests of the store wait:
 * the pause doubles with each such answer, and is halved by each success. On a slow line fewer
 * large bodies are sent at once, since each of many would stand still for so long that it is given
 * up. If the keys are refused, they are read again and the request is repeated.
 *
 * A call is counted in s->calls from its start until `done` has returned, so a stop can wait for
 * all. */
#include "node/s3/impl.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/http/identity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AGAIN_FIRST_NS (100 * VS_NS_PER_MS)
#define AGAIN_MAX_NS   (5 * VS_NS_PER_S)
#define SLOW_FIRST_NS  (100 * VS_NS_PER_MS)
#define SLOW_MAX_NS    (10 * VS_NS_PER_S)
#define TELL_AGAIN_NS  (60 * VS_NS_PER_S)
/* An exchange gets this part of the time of its call, so that there is time for others. */
#define TRIES          3
/* More time for the bytes of an exchange: all connections together may be as slow as 1 Mbit/s. The
 * HTTP client ends an exchange whose bytes stop. */
#define BYTES_PER_MS   (128 / S3_CONNECTIONS_MAX)
#define OPTIONAL_MS    5000
#define LARGE_BYTES    (1u << 20)
#define LARGE_MIN      2
#define LARGE_SLOW_NS  (5 * VS_NS_PER_S) /* An exchange that takes longer shows a slow line. */

/* ---- preparing a request ---- */

void *s3_call_new(struct s3_store *s, size_t bytes)
{
    struct s3_call *c = calloc(1, bytes);

    if (c == NULL)
        return NULL;
    c->store = s;
    vs_list_init(&c->link);
    return c;
}

void s3_call_prepare(struct s3_call *c, enum http_method method, const char *name, s3_done_fn *done)
{
    struct s3_store *s = c->store;

    c->req = (struct http_request){
        .method = method, .path = c->path, .headers = c->headers, .picks = c->picks
    };
    c->headers_count = c->sent = 0;
    c->is_optional = c->were_keys_refused = false;
    c->done = done;
    c->timeout_ms = method == HTTP_GET || method == HTTP_HEAD ? s->config.get_timeout_ms
                                                              : s->config.put_timeout_ms;
    c->kind = method == HTTP_PUT                             ? STORE_COST_PUT
              : method == HTTP_POST || method == HTTP_DELETE ? STORE_COST_DELETE
                                                             : STORE_COST_GET;
    if (name != NULL)
        snprintf(c->path, sizeof(c->path), "%s%s", s->root, name);
    else
        snprintf(c->path, sizeof(c->path), "/%s", s->place.bucket);
    s3_call_pick(c, "Date", c->date, sizeof(c->date));
}

void s3_call_make_optional(struct s3_call *c)
{
    c->is_optional = true;
    c->timeout_ms = c->timeout_ms < OPTIONAL_MS ? c->timeout_ms : OPTIONAL_MS;
}

void s3_call_header(struct s3_call *c, const char *name, const char *value)
{
    VS_ASSERT(c->headers_count < HTTP_REQUEST_HEADERS_MAX - 2);
    c->headers[c->headers_count++] = (struct http_header){ name, value };
}

void s3_call_pick(struct s3_call *c, const char *name, char *text, size_t cap)
{
    VS_ASSERT(c->req.picks_count < sizeof(c->picks) / sizeof(c->picks[0]));
    c->picks[c->req.picks_count++] = (struct http_pick){ .name = name, .text = text, .cap = cap };
}

/* ---- sending it ---- */

static void call_answered(struct http_request *r);

static struct s3_lane *lane_of(const struct s3_call *c)
{
    return c->req.method == HTTP_PUT ? &c->store->writes : &c->store->reads;
}

/* Sign a listing that libcurl would sign wrongly, and add its headers after the first `n`. Returns
 * the new number of headers. */
static unsigned call_sign_listing(struct s3_call *c, const struct s3_keys *k, unsigned n)
{
    const char *host = http_origin_host(c->store->place.origin);
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;

    if (c->kind != STORE_COST_LIST || strstr(c->path, "%2B") == NULL ||
        s3_sign_get(k, host, c->path, now_s, &c->signature) < 0)
        return n;
    VS_ASSERT(c->headers_count == 0);
    c->headers[n++] = (struct http_header){ "Host", host };
    c->headers[n++] = (struct http_header){ "x-amz-date", c->signature.date };
    c->headers[n++] = (struct http_header){ "Authorization", c->signature.authorization };
    return n;
}

/* The caller holds store->lock, so that a stop cannot close the host meanwhile. */
static void call_send_locked(struct s3_call *c, int64_t now_ns)
{
    struct s3_store *s = c->store;
    const struct s3_keys *k = s->keys;
    unsigned n = c->headers_count;
    bool has_hash = false;

    for (unsigned i = 0; i < n; i++)
        has_hash = has_hash || strcmp(c->headers[i].name, "x-amz-content-sha256") == 0;
    if (!has_hash)
        c->headers[n++] = (struct http_header){ "x-amz-content-sha256", "UNSIGNED-PAYLOAD" };
    if (k->token[0] != '\0')
        c->headers[n++] = (struct http_header){ "x-amz-security-token", k->token };
    c->req.headers_count = call_sign_listing(c, k, n);
    c->req.keys = &k->http;
    c->req.done = call_answered;
    c->req.timeout_ms = c->timeout_ms / TRIES + c->extra_ms + 1;
    if (c->sent == 0)
        c->until_ns = now_ns + c->timeout_ms * VS_NS_PER_MS;
    s->costs.of[c->kind].requests++;
    s->costs.of[c->kind].sent_bytes += c->req.send_bytes;
    s->costs.repeated += c->sent++ > 0;
    c->sent_ns = now_ns;
    c->state = S3_CALL_SENT;
    lane_of(c)->sent++;
    http_client_submit(lane_of(c)->host, &c->req);
}

static bool call_is_over_locked(const struct s3_call *c, int64_t now_ns)
{
    const struct s3_store *s = c->store;

    return s->stopping || c->is_cancelled ||
           (c->sent > 0 && (now_ns >= c->until_ns || (s->is_hurried && s->state != STORE_UP)));
}

static void call_timer(struct vs_job *job);

/* Send the call in `delay_ns`, or later if the server has asked for patience. */
static void call_later_locked(struct s3_call *c, int64_t delay_ns)
{
    struct s3_store *s = c->store;
    int64_t now_ns = vs_now_ns(s->config.clock);

    if (now_ns + delay_ns < s->slow_until_ns) /* not all of them at the same time */
        delay_ns =
            s->slow_until_ns - now_ns + (int64_t)vs_rand_below(&s->rand, (uint64_t)s->slow_ns + 1);
    if (call_is_over_locked(c, now_ns))
        delay_ns = 0;
    c->state = S3_CALL_PAUSING;
    vs_list_add_tail(&s->pausing, &c->link);
    c->timer.fn = call_timer;
    vs_exec_after(s->exec, &c->timer, delay_ns);
}

static bool call_has_room_locked(const struct s3_call *c)
{
    bool is_large = c->sent == 0 && c->req.send_bytes >= LARGE_BYTES;

    return lane_of(c)->sent < (is_large ? lane_of(c)->large_max : S3_CONNECTIONS_MAX);
}

/* Send the call as soon as there is a connection for it. */
static void call_go_locked(struct s3_call *c)
{
    int64_t now_ns = vs_now_ns(c->store->config.clock);

    if (call_is_over_locked(c, now_ns) || now_ns < c->store->slow_until_ns) {
        call_later_locked(c, 0);
    } else if (call_has_room_locked(c)) {
        call_send_locked(c, now_ns);
    } else {
        c->state = S3_CALL_WAITING;
        vs_list_add_tail(&lane_of(c)->waiting, &c->link);
    }
}

static int status_of(const struct s3_call *c)
{
    if (c->req.status == -EAGAIN || c->req.status == -ENOMEM)
        return -EAGAIN;
    if (c->is_cancelled && c->verdict >= S3_SLOW_DOWN)
        return -ECANCELED;
    switch (c->verdict) {
    case S3_OK:
        return 0;
    case S3_MISSING:
        return -ENOENT;
    case S3_FULL:
        return -ENOSPC;
    default:
        return -VS_EDOWN;
    }
}

/* Run `done`, which may free the call or start it again. */
static void call_finish(struct s3_call *c)
{
    struct s3_store *s = c->store;

    pthread_mutex_lock(&s->lock);
    c->is_cancelled = c->is_cancelled || s->stopping;
    c->status = status_of(c);
    pthread_mutex_unlock(&s->lock);
    if (c->status == 0 || (c->status == -VS_EDOWN && c->verdict >= S3_SLOW_DOWN &&
                           c->verdict != S3_ARCHIVED && !c->is_optional))
        s3_health_check(s, c->status == 0);
    c->done(c);
    s3_answered(s);
}

static void call_timer(struct vs_job *job)
{
    struct s3_call *c = vs_container_of(job, struct s3_call, timer);
    struct s3_store *s = c->store;
    bool is_over;

    pthread_mutex_lock(&s->lock);
    vs_list_del(&c->link);
    c->state = S3_CALL_IDLE;
    is_over = call_is_over_locked(c, vs_now_ns(s->config.clock));
    if (!is_over)
        call_go_locked(c);
    pthread_mutex_unlock(&s->lock);
    if (is_over)
        call_finish(c);
}

/* S3 requires a checksum for DeleteObjects, and for a PUT into a bucket with Object Lock. Every
 * server knows this one; some refuse the newer x-amz-checksum headers. */
static void call_add_md5(struct s3_call *c)
{
    uint8_t md5[VS_MD5_BYTES];

    vs_md5(c->req.send_bytes > 0 ? c->req.send : "", c->req.send_bytes, md5);
    vs_base64(md5, sizeof(md5), c->md5);
    s3_call_header(c, "Content-MD5", c->md5);
}

void s3_call_start(struct s3_call *c)
{
    struct s3_store *s = c->store;

    if (c->req.method == HTTP_PUT || c->req.method == HTTP_POST)
        call_add_md5(c);
    VS_LOCK_SCOPE(&s->lock);

    s->calls++;
    c->verdict = S3_AGAIN;
    c->sent = 0;
    c->extra_ms = (unsigned)((c->req.send_bytes + c->req.body_cap) / BYTES_PER_MS);
    call_go_locked(c);
}

/* End the wait or the pause of a call, so that its timer finishes it now. */
static void call_wake_locked(struct s3_call *c)
{
    struct s3_store *s = c->store;

    if (c->state == S3_CALL_WAITING) {
        vs_list_del(&c->link);
        call_later_locked(c, 0);
    } else if (c->state == S3_CALL_PAUSING && vs_exec_cancel_after(s->exec, &c->timer) == 1) {
        vs_exec_submit(s->exec, &c->timer);
    }
}

void s3_call_cancel(struct s3_call *c)
{
    VS_LOCK_SCOPE(&c->store->lock);

    c->is_cancelled = true;
    if (c->state == S3_CALL_SENT)
        http_client_cancel(&c->req);
    else
        call_wake_locked(c);
}

void s3_calls_wake_locked(struct s3_store *s)
{
    struct s3_call *c;

    vs_list_each (c, &s->pausing, link)
        call_wake_locked(c);
    vs_list_each (c, &s->reads.waiting, link)
        call_wake_locked(c);
    vs_list_each (c, &s->writes.waiting, link)
        call_wake_locked(c);
}

/* ---- its answer ---- */

/* Adapt the pause of all requests to an answer. Returns whether to tell people about it. */
static bool slow_adapt_locked(struct s3_store *s, enum s3_verdict verdict)
{
    int64_t now_ns = vs_now_ns(s->config.clock);

    if (verdict == S3_OK)
        s->slow_ns /= 2;
    /* Answers to requests that were sent before the pause say nothing new. */
    if (verdict != S3_SLOW_DOWN || now_ns < s->slow_until_ns)
        return false;
    s->slow_ns = s->slow_ns < SLOW_FIRST_NS     ? SLOW_FIRST_NS
                 : 2 * s->slow_ns > SLOW_MAX_NS ? SLOW_MAX_NS
                                                : 2 * s->slow_ns;
    s->slow_until_ns = now_ns + s->slow_ns;
    if (s->slow_told_ns != 0 && now_ns < s->slow_told_ns + TELL_AGAIN_NS)
        return false;
    s->slow_told_ns = now_ns;
    return true;
}

/* Return the pause before the call is sent again. It is random, because many calls fail together.
 */
static int64_t pause_locked(struct s3_call *c)
{
    int64_t most = AGAIN_FIRST_NS;

    for (unsigned i = 1; i < c->sent && most < AGAIN_MAX_NS; i++)
        most *= 2;
    return most / 2 + (int64_t)vs_rand_below(&c->store->rand, (uint64_t)most / 2);
}

/* Adapt the number of large bodies that are sent at once to the time that this one took. */
static void large_adapt_locked(const struct s3_call *c, int64_t spent_ns)
{
    unsigned *most = &lane_of(c)->large_max;

    if (c->req.method != HTTP_PUT || c->req.send_bytes < LARGE_BYTES)
        return;
    if (spent_ns > LARGE_SLOW_NS && *most > LARGE_MIN)
        (*most)--;
    else if (spent_ns <= LARGE_SLOW_NS && c->verdict == S3_OK && *most < S3_CONNECTIONS_MAX)
        (*most)++;
}

/* A connection is free: send what waits for one. */
static void call_next_locked(struct s3_lane *lane)
{
    struct s3_call *next;

    lane->sent--;
    /* One that was cancelled, or has to pause, does not take the connection. */
    while ((next = vs_list_first(&lane->waiting, struct s3_call, link)) != NULL &&
           call_has_room_locked(next)) {
        vs_list_del(&next->link);
        call_go_locked(next);
    }
}

/* Read the keys again after a refusal. Returns whether to repeat the request. */
static bool renew_keys(struct s3_call *c)
{
    struct s3_store *s = c->store;
    struct s3_keys *k = NULL;
    char why[VS_WHY_BYTES];
    bool is_first = !c->were_keys_refused;

    if (c->verdict != S3_KEYS && c->verdict != S3_FORBIDDEN)
        return false;
    c->were_keys_refused = true;
    (void)s3_keys_load(&k, &s->place, why); /* The file may be half written. */
    VS_LOCK_SCOPE(&s->lock);
    if (k != NULL && !s3_keys_same(k, s->keys)) {
        k->older = s->keys;
        s->keys = k;
        vs_info("object store %s: new keys were found -> used from now on", s->place.origin);
    } else {
        s3_keys_free(k);
    }
    /* Another request may have loaded the new keys already. */
    return c->req.keys != &s->keys->http || (is_first && c->verdict == S3_KEYS);
}

static void call_answered(struct http_request *r)
{
    struct s3_call *c = vs_container_of(r, struct s3_call, req);
    struct s3_store *s = c->store;
    bool is_refused = r->status == -ECANCELED || r->status == -EAGAIN || r->status == -ENOMEM;
    int64_t spent_ns = vs_now_ns(s->config.clock) - c->sent_ns;
    bool tell, again;

    /* An error counts even if the connection broke behind it: a server may refuse a body. */
    c->verdict =
        s3_judge(r->status == 0 || r->http_status >= 300 ? r->http_status : 0, r->error, c->code);
    if (r->status == -EMSGSIZE || r->status == -EKEYREJECTED || r->status == -EINVAL)
        c->verdict = S3_ODD;
    if (c->verdict == S3_AGAIN && c->sent == 2 && !is_refused && !c->is_optional)
        s3_health_check(s, false); /* Twice is no accident. */
    again = c->verdict == S3_AGAIN || c->verdict == S3_SLOW_DOWN || renew_keys(c);
    pthread_mutex_lock(&s->lock);
    c->state = S3_CALL_IDLE;
    large_adapt_locked(c, spent_ns);
    call_next_locked(lane_of(c));
    s->costs.of[c->kind].received_bytes += r->body_bytes;
    s->costs.slow_down += c->verdict == S3_SLOW_DOWN;
    if (c->sent == 1) /* The time that its bytes took is no time of trying again. */
        c->until_ns +=
            spent_ns < c->extra_ms * VS_NS_PER_MS ? spent_ns : c->extra_ms * VS_NS_PER_MS;
    tell = slow_adapt_locked(s, c->verdict);
    again = again && !is_refused && !call_is_over_locked(c, vs_now_ns(s->config.clock));
    if (again)
        call_later_locked(c, pause_locked(c));
    pthread_mutex_unlock(&s->lock);
    if (tell)
        vs_warn("object store %s: it asks for fewer requests (SlowDown) -> slower for a while",
                s->place.origin);
    if (!again)
        call_finish(c);
}

/* ---- answers without a request ---- */

void s3_answer(struct s3_store *s, struct vs_job *job, vs_job_fn *fn)
{
    pthread_mutex_lock(&s->lock);
    s->calls++;
    pthread_mutex_unlock(&s->lock);
    vs_exec_run(s->exec, job, fn);
}

void s3_answered(struct s3_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    if (--s->calls == 0)
        pthread_cond_broadcast(&s->changed);
}
