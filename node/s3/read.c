/* Reads objects: get and stat.
 *
 * Happy path: one GET of a range, which has the description in a header. HTTP has no empty range,
 * so one byte is read instead. If the range begins beyond the end of the object, a HEAD brings the
 * description. Failure: an object whose description is missing, damaged or of another object, or
 * contradicts the length, is -VS_ECORRUPT. The reader checks the bytes. */
#include "node/s3/impl.h"

#include "common/base/err.h"
#include "node/store/store_request.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- one object ---- */

/* Check the length of the answer. */
static bool read_fits(const struct s3_read *r)
{
    const struct http_request *q = &r->call.req;
    uint32_t total = r->about.payload_bytes, left = r->from < total ? total - r->from : 0;
    uint32_t want = left < r->asked ? left : r->asked;
    char range[64];

    if (q->http_status == 200) /* the whole object: a server that ignores ranges */
        return r->from == 0 && q->body_bytes == total;
    snprintf(range, sizeof(range), "bytes %" PRIu32 "-%" PRIu32 "/%" PRIu32, r->from,
             r->from + want - 1, total);
    return want > 0 && q->body_bytes == want && strcmp(r->content_range, range) == 0;
}

static int read_about(struct s3_read *r)
{
    int e = s3_about_from_text(r->about_text, &r->about);

    return e < 0 || frag_key_cmp(&r->about.key, &r->key) != 0 ? -VS_ECORRUPT : 0;
}

static void read_headed(struct s3_call *c)
{
    struct s3_read *r = vs_container_of(c, struct s3_read, call);

    r->got = 0;
    r->status = c->status < 0 ? c->status : read_about(r);
    if (r->status == 0 && r->from < r->about.payload_bytes)
        r->status = -VS_ECORRUPT; /* The server has said that the range is beyond the end. */
    r->done(r);
}

static void read_name(const struct s3_read *r, char name[S3_NAME_BYTES + sizeof(S3_CHUNKS)])
{
    memcpy(name, S3_CHUNKS, sizeof(S3_CHUNKS));
    s3_name_to_text(&r->key, name + strlen(S3_CHUNKS));
}

static void read_answered(struct s3_call *c)
{
    struct s3_read *r = vs_container_of(c, struct s3_read, call);
    char name[S3_NAME_BYTES + sizeof(S3_CHUNKS)];

    if (c->status == -VS_EDOWN && c->verdict == S3_BEYOND) {
        read_name(r, name);
        s3_call_prepare(c, HTTP_HEAD, name, read_headed);
        s3_call_pick(c, S3_ABOUT_HEADER, r->about_text, sizeof(r->about_text));
        s3_call_start(c);
        return;
    }
    r->status = c->status < 0 ? c->status : read_about(r);
    if (r->status == 0 && !read_fits(r))
        r->status = -VS_ECORRUPT;
    r->got = r->status == 0 ? (uint32_t)c->req.body_bytes : 0;
    if (c->status == 0 || c->status == -ENOENT)
        s3_failure_resolve(c->store, S3_FAILURE_READ, &r->key);
    else if (c->req.status != -EMSGSIZE)
        s3_failure_record(c, S3_FAILURE_READ, &r->key);
    s3_survey_read(r);
    r->done(r);
}

void s3_read_start(struct s3_read *r, const struct frag_key *key, uint32_t from, uint32_t bytes,
                   void *dst, void (*done)(struct s3_read *r))
{
    char name[S3_NAME_BYTES + sizeof(S3_CHUNKS)];

    r->key = *key;
    r->from = from;
    r->asked = bytes > 0 ? bytes : 1;
    r->done = done;
    r->about_text[0] = r->content_range[0] = '\0';
    read_name(r, name);
    s3_call_prepare(&r->call, HTTP_GET, name, read_answered);
    snprintf(r->range, sizeof(r->range), "bytes=%" PRIu32 "-%" PRIu32, from, from + r->asked - 1);
    s3_call_header(&r->call, "Range", r->range);
    s3_call_pick(&r->call, S3_ABOUT_HEADER, r->about_text, sizeof(r->about_text));
    s3_call_pick(&r->call, "Content-Range", r->content_range, sizeof(r->content_range));
    r->call.req.body = bytes > 0 ? dst : &r->one;
    r->call.req.body_cap = r->asked;
    s3_call_start(&r->call);
}

/* ---- get ---- */

struct get_op {
    struct s3_read read; /* It must be the first member, see struct s3_read. */
    struct store_get *get;
};

static void get_done(struct s3_read *r)
{
    struct get_op *o = vs_container_of(r, struct get_op, read);
    struct store_get *g = o->get;
    int64_t got = r->status == 0 ? store_get_bytes(g, r->about.payload_bytes) : r->status;

    g->status = got < 0 ? (int)got : 0;
    if (got >= 0) {
        g->payload_bytes = r->about.payload_bytes;
        g->got_bytes = (uint32_t)got;
        memcpy(g->crc, r->about.crc, sizeof(g->crc));
    }
    g->done(g);
    free(o); /* Freed after `done`, because the request may be cancelled until then. */
}

S3_REFUSED(get)

void s3_store_get(struct chunk_store *base, struct store_get *g)
{
    struct s3_store *s = s3_store_of(base);
    struct get_op *o = NULL;

    g->store = s;
    g->priv = NULL;
    g->got_bytes = g->payload_bytes = 0;
    g->status = store_get_check(g);
    if (g->status == 0) {
        o = s3_call_new(s, sizeof(*o));
        g->status = -EAGAIN;
    }
    if (o == NULL) {
        s3_answer(s, &g->job, get_refused);
        return;
    }
    o->get = g;
    g->priv = o;
    s3_read_start(&o->read, &g->key, g->offset, g->bytes, g->dst, get_done);
}

void s3_store_cancel(struct chunk_store *base, struct store_get *g)
{
    struct get_op *o = g->priv;

    (void)base;
    if (o != NULL)
        s3_call_cancel(&o->read.call);
}

/* ---- stat ---- */

struct stat_op {
    struct s3_read read; /* It must be the first member, see struct s3_read. */
    struct store_stat *stat;
    uint8_t *payload; /* NULL until the payload is read for a check */
};

static void stat_finish(struct stat_op *o, int status)
{
    struct store_stat *st = o->stat;
    const struct s3_about *a = &o->read.about;

    if (status == 0) {
        st->payload_bytes = a->payload_bytes;
        st->table_crc = frag_table_crc(a->crc, frag_blocks(a->payload_bytes));
        memcpy(st->sha256, a->sha256, sizeof(st->sha256));
        st->note = a->note;
        st->is_damaged = s3_damaged_has(o->read.call.store, &st->key);
    }
    st->status = status;
    st->done(st);
    free(o->payload);
    free(o);
}

/* The payload is there: compare it with its checksums. */
static void stat_checked(struct s3_read *r)
{
    struct stat_op *o = vs_container_of(r, struct stat_op, read);
    uint32_t crc[FRAG_BLOCKS_MAX];
    unsigned blocks;

    if (r->status == 0) {
        blocks = frag_crc_table(o->payload, r->got, crc);
        if (r->got != r->about.payload_bytes ||
            memcmp(crc, r->about.crc, blocks * sizeof(crc[0])) != 0)
            r->status = -VS_ECORRUPT;
    }
    if (r->status == 0 || r->status == -VS_ECORRUPT)
        s3_damaged_set(r->call.store, &o->stat->key, r->status != 0);
    stat_finish(o, r->status);
}

static void stat_done(struct s3_read *r)
{
    struct stat_op *o = vs_container_of(r, struct stat_op, read);

    if (r->status == -VS_ECORRUPT)
        s3_damaged_set(r->call.store, &o->stat->key, true);
    if (r->status == 0 && o->stat->verify && r->about.payload_bytes > 0) {
        o->payload = malloc(r->about.payload_bytes);
        if (o->payload != NULL) {
            s3_read_start(r, &o->stat->key, 0, r->about.payload_bytes, o->payload, stat_checked);
            return;
        }
        r->status = -EAGAIN;
    }
    stat_finish(o, r->status);
}

S3_REFUSED(stat)

void s3_store_stat(struct chunk_store *base, struct store_stat *st)
{
    struct s3_store *s = s3_store_of(base);
    struct stat_op *o = s3_call_new(s, sizeof(*o));

    st->store = s;
    st->status = -EAGAIN;
    if (o == NULL) {
        s3_answer(s, &st->job, stat_refused);
        return;
    }
    o->stat = st;
    s3_read_start(&o->read, &st->key, 0, 0, NULL, stat_done);
}
