/* Remembers failed requests while the identity can still be read, so that the store does not look
 * healthy: a quota, a missing permission, an archived object, a delete that the server refuses.
 *
 * Happy path: there is no failure, and nothing is sent.
 * Failure: the last one of each kind is logged and reported by the health. It is cleared only by
 * evidence: the same request succeeds. Callers may never repeat it, so the store does, after 1 s,
 * 2 s, ... up to the pause between looks. A PUT is repeated with the temporary object S3_PROBE. */
#include "node/s3/impl.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RECHECK_TIMEOUT_MS 15000

static const char *const kind_names[S3_FAILURE_KINDS] = { "writes", "reads", "listings",
                                                          "deletes" };

/* ---- recording and clearing ---- */

static void postpone_locked(struct s3_store *s, struct s3_failure *f)
{
    int64_t most_ns = s->config.look_ms * VS_NS_PER_MS;

    f->pause_ns = f->pause_ns == 0 ? VS_NS_PER_S : 2 * f->pause_ns;
    f->pause_ns = f->pause_ns < most_ns ? f->pause_ns : most_ns;
    f->due_ns = vs_now_ns(s->config.clock) + f->pause_ns;
}

/* Such a failure has its own cause. Any other one may be part of an outage of the whole store. */
static bool outlasts_outage(enum s3_verdict verdict)
{
    return verdict == S3_FULL || verdict == S3_ARCHIVED || verdict == S3_FORBIDDEN;
}

void s3_failure_record(const struct s3_call *c, enum s3_failure_kind kind,
                       const struct frag_key *key)
{
    struct s3_store *s = c->store;
    struct s3_failure *f = &s->failures[kind];
    char why[VS_WHY_BYTES];
    bool is_new;

    if (c->status == -ECANCELED || c->status == -EAGAIN)
        return;
    s3_explain(c, why);
    VS_LOCK_SCOPE(&s->lock);
    if (s->looks_begun == 0) /* The store is only being formatted or identified. */
        return;
    if (!outlasts_outage(c->verdict) &&
        (s->state != STORE_UP || (f->is_set && outlasts_outage(f->verdict))))
        return;
    is_new = !f->is_set || f->verdict != c->verdict;
    if (!f->is_set) {
        f->pause_ns = 0;
        postpone_locked(s, f);
    }
    /* A small object may fit under a quota that refuses the usual ones. */
    if (is_new || c->req.send_bytes > f->bytes)
        f->bytes = c->req.send_bytes;
    for (unsigned i = 0; i < c->headers_count; i++)
        if (strcmp(c->headers[i].name, S3_ABOUT_HEADER) == 0)
            f->about_bytes = strlen(c->headers[i].value);
    f->is_set = true;
    f->verdict = c->verdict;
    if (key != NULL)
        f->key = *key;
    memcpy(f->why, why, sizeof(why));
    if (c->code[0] != '\0')
        memcpy(f->code, c->code, sizeof(f->code));
    else if (c->req.http_status != 0)
        snprintf(f->code, sizeof(f->code), "HTTP-%u", c->req.http_status);
    else
        snprintf(f->code, sizeof(f->code), "NoResponse");
    if (is_new) {
        vs_warn("bucket %s: %s fail: %s", s->place.bucket, kind_names[kind], why);
        s3_health_look_soon_locked(s);
    }
}

void s3_failure_clear_locked(struct s3_store *s, enum s3_failure_kind kind)
{
    if (!s->failures[kind].is_set)
        return;
    s->failures[kind].is_set = false;
    vs_info("bucket %s at %s: %s succeed again", s->place.bucket, s->place.origin,
            kind_names[kind]);
    if (kind == S3_FAILURE_READ) /* More objects may be archived. */
        s3_survey_hurry_locked(s);
}

void s3_failure_resolve(struct s3_store *s, enum s3_failure_kind kind, const struct frag_key *key)
{
    VS_LOCK_SCOPE(&s->lock);

    if (frag_key_cmp(&s->failures[kind].key, key) == 0)
        s3_failure_clear_locked(s, kind);
}

void s3_failure_stored(struct s3_store *s, size_t bytes)
{
    const struct s3_failure *f = &s->failures[S3_FAILURE_WRITE];
    VS_LOCK_SCOPE(&s->lock);

    if (bytes >= f->bytes)
        s3_failure_clear_locked(s, S3_FAILURE_WRITE);
}

void s3_failures_outage_locked(struct s3_store *s)
{
    for (unsigned i = 0; i < S3_FAILURE_KINDS; i++) {
        struct s3_failure *f = &s->failures[i];

        f->is_set = f->is_set && outlasts_outage(f->verdict);
        f->due_ns = f->pause_ns = 0;
    }
}

void s3_failures_health_locked(const struct s3_store *s, struct store_health *ret)
{
    const struct s3_failure *write = &s->failures[S3_FAILURE_WRITE];

    if (write->is_set && write->verdict == S3_FULL)
        ret->free_bytes = 0;
    if (ret->state != STORE_UP)
        return;
    if (write->is_set && write->verdict == S3_FORBIDDEN)
        ret->state = STORE_READONLY;
    for (unsigned i = 0; i < S3_FAILURE_KINDS && !ret->is_failing; i++) {
        ret->is_failing = s->failures[i].is_set;
        if (!ret->is_failing)
            continue;
        snprintf(ret->why, sizeof(ret->why), "%.*s", (int)sizeof(ret->why) - 1, s->failures[i].why);
        snprintf(ret->error_code, sizeof(ret->error_code), "%s", s->failures[i].code);
    }
}

/* ---- repeating a failed request ---- */

static void recheck_end(struct s3_store *s, enum s3_failure_kind kind)
{
    struct s3_failure *f = &s->failures[kind];
    VS_LOCK_SCOPE(&s->lock);

    f->is_checking = false;
    if (f->is_set) {
        postpone_locked(s, f);
        s3_health_look_soon_locked(s);
    }
}

struct probe_op {
    struct s3_call call; /* It must be the first member, see struct s3_call. */
    char about[S3_ABOUT_TEXT_BYTES];
    uint8_t zeros[];
};

static void probe_end(struct s3_call *c)
{
    recheck_end(c->store, S3_FAILURE_WRITE);
    free(c);
}

static void probe_stored(struct s3_call *c)
{
    if (c->status != 0) {
        s3_failure_record(c, S3_FAILURE_WRITE, NULL);
        probe_end(c);
        return;
    }
    s3_failure_stored(c->store, c->req.send_bytes);
    s3_call_prepare(c, HTTP_DELETE, S3_PROBE, probe_end);
    s3_call_make_optional(c);
    s3_call_start(c);
}

/* Store an object as large as the refused one, with as much metadata. False: out of memory. */
static bool recheck_write(struct s3_store *s, const struct s3_failure *f)
{
    struct probe_op *o = s3_call_new(s, sizeof(*o) + f->bytes);

    if (o == NULL)
        return false;
    memset(o->about, 'x', f->about_bytes);
    s3_call_prepare(&o->call, HTTP_PUT, S3_PROBE, probe_stored);
    s3_call_header(&o->call, S3_ABOUT_HEADER, o->about);
    o->call.timeout_ms = RECHECK_TIMEOUT_MS;
    o->call.req.send = o->zeros;
    o->call.req.send_bytes = f->bytes;
    s3_call_start(&o->call);
    return true;
}

static void recheck_read_done(struct s3_read *r)
{
    recheck_end(r->call.store, S3_FAILURE_READ);
    free(r);
}

static bool recheck_read(struct s3_store *s, const struct s3_failure *f)
{
    struct s3_read *r = s3_call_new(s, sizeof(*r));

    if (r != NULL)
        s3_read_start(r, &f->key, 0, 0, NULL, recheck_read_done);
    return r != NULL;
}

static void recheck_delete_done(struct store_del *d)
{
    recheck_end(d->store, S3_FAILURE_DELETE);
}

static void recheck_if_due(struct s3_store *s, enum s3_failure_kind kind)
{
    struct s3_failure f;
    bool is_due, is_started = false;

    pthread_mutex_lock(&s->lock);
    f = s->failures[kind];
    is_due = f.is_set && !f.is_checking && s->state == STORE_UP && !s->stopping &&
             vs_now_ns(s->config.clock) >= f.due_ns;
    if (is_due)
        s->failures[kind].is_checking = true;
    if (is_due && kind == S3_FAILURE_LIST)
        s3_survey_hurry_locked(s);
    pthread_mutex_unlock(&s->lock);
    if (!is_due)
        return;
    if (kind == S3_FAILURE_WRITE) {
        is_started = recheck_write(s, &f);
    } else if (kind == S3_FAILURE_READ) {
        is_started = recheck_read(s, &f);
    } else if (kind == S3_FAILURE_DELETE) {
        s->recheck_del = (struct store_del){ .key = f.key, .done = recheck_delete_done };
        s3_store_del(&s->base, &s->recheck_del);
        is_started = true;
    }
    if (!is_started)
        recheck_end(s, kind);
}

void s3_failures_recheck(struct s3_store *s)
{
    for (unsigned i = 0; i < S3_FAILURE_KINDS; i++)
        recheck_if_due(s, (enum s3_failure_kind)i);
}

int64_t s3_failures_due_ns_locked(const struct s3_store *s)
{
    int64_t due_ns = INT64_MAX;

    for (unsigned i = 0; i < S3_FAILURE_KINDS; i++) {
        const struct s3_failure *f = &s->failures[i];

        if (f->is_set && !f->is_checking && f->due_ns < due_ns)
            due_ns = f->due_ns;
    }
    return due_ns;
}
