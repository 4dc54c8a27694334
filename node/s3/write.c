/* Stores objects.
 *
 * Happy path: one PUT on the condition that there is no such object; its SHA-256 is in a
 * signed header, so the server refuses bytes that were changed on their way. If there is an object,
 * its description is read: the same content is a success, also when an earlier PUT without an
 * answer has stored it. Unless conditional PUT is known to work, the object is asked for first.
 * Some servers ignore the condition, so the first PUT is sent twice: the second must fail. Failure:
 * what the server does not confirm is -VS_EDOWN; -ENOSPC or -EROFS if it refuses puts. */
#include "node/s3/impl.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "node/store/frag_digest.h"
#include "node/store/store_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VERSION_ID_BYTES 1025 /* Amazon's limit, and a NUL */

/* ---- put ---- */

struct put_op {
    struct s3_read read; /* It must be the first member, see struct s3_read. */
    struct store_put *put;
    bool is_plain; /* whether the next PUT has no condition */
    char sha[2 * VS_SHA256_BYTES + 1], about[S3_ABOUT_TEXT_BYTES];
    char version[VERSION_ID_BYTES];
};

static void put_store(struct put_op *o);

static void put_finish(struct put_op *o, int status)
{
    struct store_put *p = o->put;

    p->status = status;
    s3_survey_put(o->read.call.store, p);
    p->done(p);
    free(o);
}

/* The description of the object that has this name is there, or there is none. */
static void put_compared(struct s3_read *r)
{
    struct put_op *o = vs_container_of(r, struct put_op, read);
    const struct store_put *p = o->put;

    if (r->status == -ENOENT || r->status == -VS_ECORRUPT) {
        /* An object without a valid description is of no use to anybody. */
        o->is_plain = true;
        put_store(o);
        return;
    }
    if (r->status == 0) {
        if (r->about.payload_bytes != p->bytes ||
            memcmp(r->about.sha256, p->sha256, VS_SHA256_BYTES) != 0)
            r->status = -VS_EEXISTS_OTHER;
        o->put->existed = r->status == 0;
    }
    put_finish(o, r->status);
}

static void put_compare(struct put_op *o)
{
    s3_read_start(&o->read, &o->put->key, 0, 0, NULL, put_compared);
}

static void put_send(struct put_op *o, bool is_conditional, s3_done_fn *done);

static void probe_answered(struct s3_call *c)
{
    struct s3_store *s = c->store;

    pthread_mutex_lock(&s->lock);
    if (c->verdict == S3_EXISTS)
        s->conditions = S3_CONDITIONS_WORK;
    else if (c->verdict == S3_AGAIN || c->verdict == S3_SLOW_DOWN)
        s->conditions = S3_CONDITIONS_UNKNOWN;
    else
        s->conditions = S3_CONDITIONS_NONE;
    pthread_mutex_unlock(&s->lock);
    put_finish(vs_container_of(c, struct put_op, read.call), 0);
}

/* Say whether this put is the one that probes for conditional PUT. */
static bool probe_claim(struct s3_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    if (s->conditions != S3_CONDITIONS_UNKNOWN)
        return false;
    s->conditions = S3_CONDITIONS_PROBING;
    return true;
}

static void put_answered(struct s3_call *c)
{
    struct put_op *o = vs_container_of(c, struct put_op, read.call);
    struct s3_store *s = c->store;

    if (c->verdict == S3_EXISTS) {
        put_compare(o);
        return;
    }
    if (c->verdict == S3_NO_CONDITIONS && !o->is_plain) {
        pthread_mutex_lock(&s->lock);
        s->conditions = S3_CONDITIONS_NONE;
        pthread_mutex_unlock(&s->lock);
        put_compare(o);
        return;
    }
    if (c->verdict == S3_FORBIDDEN)
        c->status = -EROFS;
    if (c->status < 0) {
        s3_failure_record(c, S3_FAILURE_WRITE, &o->put->key);
        put_finish(o, c->status);
        return;
    }
    s3_damaged_set(s, &o->put->key, false);
    s3_failure_stored(s, o->put->bytes);
    if (o->version[0] != '\0' && strcmp(o->version, "null") != 0)
        s3_survey_versioned(s);
    if (probe_claim(s))
        put_send(o, true, probe_answered);
    else
        put_finish(o, 0);
}

static void put_store(struct put_op *o)
{
    put_send(o, !o->is_plain, put_answered);
}

static void put_send(struct put_op *o, bool is_conditional, s3_done_fn *done)
{
    char name[S3_NAME_BYTES + sizeof(S3_CHUNKS)] = S3_CHUNKS;
    struct s3_call *c = &o->read.call;

    s3_name_to_text(&o->put->key, name + strlen(S3_CHUNKS));
    s3_call_prepare(c, HTTP_PUT, name, done);
    if (done == probe_answered)
        s3_call_make_optional(c);
    s3_call_pick(c, "x-amz-version-id", o->version, sizeof(o->version));
    s3_call_header(c, "x-amz-content-sha256", o->sha);
    s3_call_header(c, S3_ABOUT_HEADER, o->about);
    if (is_conditional)
        s3_call_header(c, "If-None-Match", "*");
    c->req.send = o->put->data;
    c->req.send_bytes = o->put->bytes;
    s3_call_start(c);
}

S3_REFUSED(put)

/* Compute the checksums of the payload, and write the description. */
static int put_describe(struct put_op *o, struct store_put *p)
{
    struct s3_about a = { .key = p->key, .payload_bytes = (uint32_t)p->bytes, .note = *p->note };

    p->table_crc = frag_table_crc(a.crc, frag_crc_table(p->data, p->bytes, a.crc));
    if (p->known_crc != NULL && *p->known_crc != p->table_crc)
        return -EINVAL;
    if (frag_digest_is_crc64(p->sha256)) /* The request is signed with the SHA-256. */
        vs_sha256(p->data, p->bytes, p->sha256);
    memcpy(a.sha256, p->sha256, sizeof(a.sha256));
    s3_about_to_text(&a, o->about);
    vs_hex(p->sha256, sizeof(p->sha256), o->sha);
    return 0;
}

void s3_store_put(struct chunk_store *base, struct store_put *p)
{
    struct s3_store *s = s3_store_of(base);
    struct put_op *o = NULL;
    bool no_conditions;

    p->store = s;
    p->table_crc = 0;
    p->status = s->is_removed ? -EROFS : store_put_check(p);
    if (p->status == 0) {
        o = s3_call_new(s, sizeof(*o));
        p->status = o != NULL ? put_describe(o, p) : -EAGAIN;
    }
    if (p->status < 0) {
        free(o);
        s3_answer(s, &p->job, put_refused);
        return;
    }
    o->put = p;
    /* The fragment is wanted again, so a failed delete of it must not be repeated. */
    s3_failure_resolve(s, S3_FAILURE_DELETE, &p->key);
    o->is_plain = s3_damaged_has(s, &p->key);
    pthread_mutex_lock(&s->lock);
    no_conditions = s->conditions != S3_CONDITIONS_WORK && !o->is_plain;
    pthread_mutex_unlock(&s->lock);
    if (no_conditions)
        put_compare(o);
    else
        put_store(o);
}
