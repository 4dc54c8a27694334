/* A chunk store over HTTP: its start and stop, the functions that all operations share, put and
 * delete.
 *
 * Happy path: an operation on the heap holds the HTTP request and its texts; its callback checks
 * the answer, calls the caller's `done`, and frees the operation.
 * Failure modes: without memory for an operation a job answers it with -EAGAIN; any other failure
 * is a status of the HTTP client, which http_op_status() translates. */
#include "node/remote/impl.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/cluster/json.h"
#include "common/os/min_timeout.h"
#include "common/os/thread.h"
#include "node/store/frag_digest.h"
#include "node/store/store_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONNECTIONS_DEFAULT        16
#define CONNECT_TIMEOUT_MS_DEFAULT 1000
#define GET_TIMEOUT_MS_DEFAULT     10000
#define PUT_TIMEOUT_MS_DEFAULT     30000
#define HEALTH_MS_DEFAULT          1000
#define HEALTH_TIMEOUT_MS_DEFAULT  2000

/* ---- functions that all operations share ---- */

void *http_op_new(struct store_http *s, size_t bytes, enum http_method method, http_done_fn *done)
{
    struct http_op *op = malloc(bytes);

    if (op == NULL)
        return NULL;
    memset(op, 0, sizeof(*op));
    op->store = s;
    op->req.method = method;
    op->req.path = op->path;
    op->req.headers = op->headers;
    op->req.picks = op->picks;
    op->req.done = done;
    op->req.timeout_ms = store_http_timeout_ms(s, method == HTTP_PUT || method == HTTP_DELETE
                                                      ? s->config.put_timeout_ms
                                                      : s->config.get_timeout_ms);
    if (store_http_has_bucket(s)) /* The node itself ends a request that its bucket leaves open. */
        op->req.timeout_ms = HTTP_CLIENT_TIMEOUT_MS_MAX;
    http_op_pick(op, NODE_HEADER_ERROR, op->error_word, sizeof(op->error_word));
    if (s->name[0] != '\0')
        http_op_header(op, NODE_HEADER_NODE, s->name);
    if (s->store[0] != '\0')
        http_op_header(op, NODE_HEADER_STORE, s->store);
    return op;
}

void http_op_path(struct http_op *op, const struct frag_key *key)
{
    char text[FRAG_KEY_TEXT_BYTES];

    frag_key_to_text(key, text);
    snprintf(op->path, sizeof(op->path), "%s%s", NODE_CHUNK_PATH, text);
}

void http_op_header(struct http_op *op, const char *name, const char *value)
{
    VS_ASSERT(op->req.headers_count < sizeof(op->headers) / sizeof(op->headers[0]));
    op->headers[op->req.headers_count++] = (struct http_header){ name, value };
}

struct http_pick *http_op_pick(struct http_op *op, const char *name, char *text, size_t cap)
{
    struct http_pick *p = &op->picks[op->req.picks_count];

    VS_ASSERT(op->req.picks_count < sizeof(op->picks) / sizeof(op->picks[0]));
    op->req.picks_count++;
    *p = (struct http_pick){ .name = name, .text = text, .cap = cap };
    return p;
}

void http_op_send(struct http_op *op)
{
    http_client_submit(op->store->host, &op->req);
}

int http_op_status(struct http_op *op)
{
    const struct http_request *r = &op->req;

    switch (r->status) {
    case 0:
        return node_error_from_http(r->http_status, op->error_word);
    case -ECANCELED:
        return -ECANCELED;
    case -EAGAIN:
    case -ENOMEM:
        return -EAGAIN;
    default:
        store_http_check_health_now(op->store);
        return -VS_EDOWN;
    }
}

void store_http_refuse(struct store_http *s, struct vs_job *job, vs_job_fn *fn)
{
    pthread_mutex_lock(&s->lock);
    s->refused++;
    pthread_mutex_unlock(&s->lock);
    job->fn = fn;
    vs_exec_submit(s->config.exec, job);
}

void store_http_refuse_done(struct store_http *s)
{
    VS_LOCK_SCOPE(&s->lock);

    if (--s->refused == 0)
        pthread_cond_broadcast(&s->idle);
}

/* ---- put: storing a fragment ---- */

struct put_op {
    struct http_op op; /* It must be the first member, see struct http_op. */
    struct store_put *put;
    char sha[FRAG_SHA_TEXT_BYTES];
    char note[FRAG_NOTE_TEXT_BYTES];
    char known_crc[STORE_HTTP_NUMBER_BYTES];
    char table_crc[STORE_HTTP_NUMBER_BYTES];
};

static int put_result(struct put_op *o)
{
    uint32_t crc[FRAG_BLOCKS_MAX];
    int status = http_op_status(&o->op);

    if (status < 0)
        return status;
    /* Without this checksum the caller cannot know which bytes were stored. */
    if (frag_crcs_from_text(o->table_crc, crc) != 1)
        return -VS_EDOWN;
    o->put->table_crc = crc[0];
    return 0;
}

static void put_done(struct http_request *r)
{
    struct put_op *o = vs_container_of(r, struct put_op, op.req);
    struct store_put *p = o->put;

    p->status = put_result(o);
    p->done(p);
    free(o);
}

STORE_HTTP_REFUSED(put)

static void store_http_put(struct chunk_store *base, struct store_put *p)
{
    struct store_http *s = store_http_of(base);
    struct put_op *o = NULL;

    p->store = s;
    p->table_crc = 0;
    p->status = store_put_check(p);
    if (p->status == 0) {
        o = http_op_new(s, sizeof(*o), HTTP_PUT, put_done);
        p->status = -EAGAIN;
    }
    if (o == NULL) {
        store_http_refuse(s, &p->job, put_refused);
        return;
    }
    o->put = p;
    frag_note_to_text(p->note, o->note);
    o->table_crc[0] = '\0';
    http_op_path(&o->op, &p->key);
    if (frag_digest_is_crc64(p->sha256) && !s->takes_crc64) /* A bucket stores the SHA-256. */
        vs_sha256(p->data, p->bytes, p->sha256);
    if (frag_digest_is_crc64(p->sha256)) {
        frag_crc64_to_text(p->sha256, o->sha);
        http_op_header(&o->op, NODE_HEADER_CRC64, o->sha);
    } else {
        vs_hex(p->sha256, sizeof(p->sha256), o->sha);
        http_op_header(&o->op, NODE_HEADER_SHA256, o->sha);
    }
    http_op_header(&o->op, NODE_HEADER_RECORD, o->note);
    if (p->known_crc != NULL) {
        snprintf(o->known_crc, sizeof(o->known_crc), "%08x", *p->known_crc);
        http_op_header(&o->op, NODE_HEADER_TABLE_CRC, o->known_crc);
    }
    if (p->ticket != NULL)
        http_op_header(&o->op, NODE_HEADER_TICKET, p->ticket);
    if (p->is_metadata)
        http_op_header(&o->op, NODE_HEADER_METADATA, "1");
    http_op_pick(&o->op, NODE_HEADER_TABLE_CRC, o->table_crc, sizeof(o->table_crc));
    o->op.req.send = p->data;
    o->op.req.send_bytes = p->bytes;
    http_op_send(&o->op);
}

/* ---- delete ---- */

struct del_op {
    struct http_op op; /* It must be the first member, see struct http_op. */
    struct store_del *del;
};

static void del_done(struct http_request *r)
{
    struct del_op *o = vs_container_of(r, struct del_op, op.req);
    struct store_del *d = o->del;

    d->status = http_op_status(&o->op);
    if (d->status == -ENOENT)
        d->status = 0;
    d->done(d);
    free(o);
}

STORE_HTTP_REFUSED(del)

static void store_http_del(struct chunk_store *base, struct store_del *d)
{
    struct store_http *s = store_http_of(base);
    struct del_op *o = NULL;

    d->store = s;
    d->status = d->key.generation != 0 ? 0 : -EINVAL;
    if (d->status == 0) {
        o = http_op_new(s, sizeof(*o), HTTP_DELETE, del_done);
        d->status = -EAGAIN;
    }
    if (o == NULL) {
        store_http_refuse(s, &d->job, del_refused);
        return;
    }
    o->del = d;
    http_op_path(&o->op, &d->key);
    if (d->ticket != NULL)
        http_op_header(&o->op, NODE_HEADER_TICKET, d->ticket);
    http_op_send(&o->op);
}

/* ---- scrub ---- */

struct scrub_op {
    struct http_op op;
    bool is_done; /* under the store's lock */
};

static void scrub_done(struct http_request *r)
{
    struct scrub_op *o = vs_container_of(r, struct scrub_op, op.req);
    struct store_http *s = o->op.store;
    VS_LOCK_SCOPE(&s->lock);

    o->is_done = true;
    pthread_cond_broadcast(&s->reported);
}

/* Send a POST without a body, and wait for its result. */
static int post_and_wait(struct chunk_store *base, const char *path)
{
    struct store_http *s = store_http_of(base);
    struct scrub_op *o = http_op_new(s, sizeof(*o), HTTP_POST, scrub_done);
    int r;

    if (o == NULL)
        return -ENOMEM;
    o->is_done = false;
    snprintf(o->op.path, sizeof(o->op.path), "%s", path);
    http_op_send(&o->op);
    pthread_mutex_lock(&s->lock);
    while (!o->is_done)
        pthread_cond_wait(&s->reported, &s->lock);
    pthread_mutex_unlock(&s->lock);
    r = http_op_status(&o->op);
    if (o->op.req.status == 0 && o->op.req.http_status == 409)
        r = -EOPNOTSUPP;
    free(o);
    store_http_check_health_now(s);
    return r;
}

static int store_http_scrub(struct chunk_store *base)
{
    return post_and_wait(base, NODE_SCRUB_PATH);
}

static int store_http_acknowledge(struct chunk_store *base)
{
    return post_and_wait(base, NODE_ACKNOWLEDGE_PATH);
}

static int store_http_set_removed(struct chunk_store *base, bool is_removed)
{
    return post_and_wait(base, is_removed ? NODE_MARK_REMOVED_PATH : NODE_MARK_IN_USE_PATH);
}

static int store_http_raise_version(struct chunk_store *base)
{
    return post_and_wait(base, NODE_RAISE_VERSION_PATH);
}

/* ---- start and stop ---- */

static void store_http_free(struct store_http *s)
{
    http_host_close(s->host);
    http_host_close(s->health_host);
    pthread_cond_destroy(&s->reported);
    pthread_cond_destroy(&s->idle);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

static void store_http_stop(struct chunk_store *base)
{
    struct store_http *s = store_http_of(base);

    store_http_health_stop(s);
    http_host_close(s->health_host);
    /* This cancels the requests in flight and waits for their callbacks. */
    http_host_close(s->host);
    s->host = s->health_host = NULL;
    store_http_health_wait(s);
    pthread_mutex_lock(&s->lock);
    while (s->refused > 0)
        pthread_cond_wait(&s->idle, &s->lock);
    pthread_mutex_unlock(&s->lock);
    store_http_free(s);
}

static const struct chunk_store_ops store_http_ops = {
    .put = store_http_put,
    .get = store_http_get,
    .del = store_http_del,
    .stat = store_http_stat,
    .list = store_http_list,
    .health = store_http_health,
    .health_ask = store_http_health_ask,
    .health_wait = store_http_health_await,
    .cancel = store_http_cancel,
    .hurry = store_http_hurry,
    .scrub = store_http_scrub,
    .acknowledge = store_http_acknowledge,
    .set_removed = store_http_set_removed,
    .raise_version = store_http_raise_version,
    .stop = store_http_stop,
};

static void config_fill(struct store_http_config *c)
{
    if (c->connections_max == 0)
        c->connections_max = CONNECTIONS_DEFAULT;
    if (c->connect_timeout_ms == 0)
        c->connect_timeout_ms = CONNECT_TIMEOUT_MS_DEFAULT;
    if (c->get_timeout_ms == 0)
        c->get_timeout_ms = GET_TIMEOUT_MS_DEFAULT;
    if (c->put_timeout_ms == 0)
        c->put_timeout_ms = PUT_TIMEOUT_MS_DEFAULT;
    if (c->health_ms == 0)
        c->health_ms = HEALTH_MS_DEFAULT;
    if (c->health_timeout_ms == 0)
        c->health_timeout_ms = HEALTH_TIMEOUT_MS_DEFAULT;
}

static int store_http_open_host(struct store_http *s)
{
    const struct store_http_config *c = &s->config;
    char member[HTTP_MEMBER_BYTES] = "node";
    const struct http_host_config host = {
        .origin = c->origin,
        .member = member,
        .connections_max = c->connections_max,
        .queue_max = CHUNK_STORE_QUEUE_MAX,
        .connect_timeout_ms = vs_timeout_ms(c->connect_timeout_ms),
    };
    struct http_host_config health = host;
    int e;

    if (c->get_timeout_ms > HTTP_CLIENT_TIMEOUT_MS_MAX ||
        c->put_timeout_ms > HTTP_CLIENT_TIMEOUT_MS_MAX ||
        c->health_timeout_ms > HTTP_CLIENT_TIMEOUT_MS_MAX ||
        (c->name != NULL && /* The name is sent in a header, so its characters are checked. */
         !cluster_word_ok(c->name, STORE_HTTP_NAME_BYTES - 1, CLUSTER_ID_LETTERS)))
        return -EINVAL;
    health.connections_max = health.queue_max = 1;
    health.quick = true;
    if (c->name != NULL)
        snprintf(member, sizeof(member), "node/%s", c->name);
    e = http_host_open(&s->health_host, c->client, &health);
    return e < 0 ? e : http_host_open(&s->host, c->client, &host);
}

int store_http_new(struct chunk_store **ret, const struct store_http_config *config)
{
    struct store_http *s = calloc(1, sizeof(*s));
    int e;

    if (s == NULL)
        return -ENOMEM;
    s->base.ops = &store_http_ops;
    s->config = *config;
    config_fill(&s->config);
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->idle, NULL);
    vs_cond_init(&s->reported);
    e = store_http_open_host(s);
    if (e < 0) {
        store_http_free(s);
        return e;
    }
    snprintf(s->origin, sizeof(s->origin), "%s", config->origin);
    snprintf(s->name, sizeof(s->name), "%s", config->name != NULL ? config->name : "");
    if (config->store != NULL)
        vs_id_to_text(config->store, s->store);
    s->config.origin = s->origin;
    s->config.name = s->name;
    s->config.store = NULL;
    store_http_health_start(s);
    *ret = &s->base;
    return 0;
}
