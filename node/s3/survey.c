/* Keeps what is known of the objects of a store (node/s3/known.h) up to date.
 *
 * Happy path: a survey, which is a listing of the whole store, runs after the start. From then on
 * puts and deletes are added as they end. Later surveys find what others have changed: they run
 * only if objects were deleted or reports were made, and cost about one request for each look.
 * Each begins by asking whether the bucket keeps old versions.
 * Failure: a survey that fails is made again after the next look. After a put or delete with an
 * unknown outcome the store does not count as empty until a survey has found it so. */
#include "node/s3/impl.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The listings of some servers are behind their objects: by this part of look_ms, it is assumed. */
#define LISTING_LAG_DIVISOR 4
#define SETTING_BYTES_MAX   65536

static int64_t now_ms(const struct s3_store *s)
{
    return vs_now_ns(s->config.clock) / VS_NS_PER_MS;
}

/* Return a time at least `lag_ms` before the last exchange of a call began. */
static int64_t before_sent_ms(const struct s3_call *c, int64_t lag_ms)
{
    int64_t ms = c->sent_ns / VS_NS_PER_MS - lag_ms - 1;

    return ms > 0 ? ms : 0;
}

static void unsure_locked(struct s3_store *s)
{
    s->unsure_ns = vs_now_ns(s->config.clock);
    s->is_survey_wanted = true;
}

/* ---- what answers tell ---- */

void s3_survey_put(struct s3_store *s, const struct store_put *p)
{
    VS_LOCK_SCOPE(&s->lock);

    if (p->status == 0)
        s3_known_there(&s->known, &p->key, (uint32_t)p->bytes, now_ms(s));
    else
        unsure_locked(s);
}

void s3_survey_deleted(struct s3_store *s, const struct store_del *d)
{
    VS_LOCK_SCOPE(&s->lock);

    if (d->status == 0)
        s3_known_gone(&s->known, &d->key, now_ms(s));
    else
        unsure_locked(s);
    s->is_survey_wanted = true; /* Only a survey frees the memory of objects that are gone. */
}

void s3_survey_versioned(struct s3_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    s->is_versioned = true;
}

void s3_survey_read(const struct s3_read *r)
{
    struct s3_store *s = r->call.store;
    VS_LOCK_SCOPE(&s->lock);

    if (r->status == 0)
        s3_known_there(&s->known, &r->key, r->about.payload_bytes, before_sent_ms(&r->call, 0));
    else if (r->status == -ENOENT)
        s3_known_gone(&s->known, &r->key, before_sent_ms(&r->call, 0));
}

void s3_survey_listed(const struct s3_walk *w, const struct frag_key *key, uint64_t bytes)
{
    struct s3_store *s = w->call.store;
    int64_t at_ms = before_sent_ms(&w->call, s->config.look_ms / LISTING_LAG_DIVISOR);
    VS_LOCK_SCOPE(&s->lock);

    s3_known_gap(&s->known, &w->after, key, at_ms);
    if (key != NULL)
        s3_known_there(&s->known, key, bytes < UINT32_MAX ? (uint32_t)bytes : UINT32_MAX, at_ms);
}

/* ---- surveys ---- */

struct survey_op {
    struct s3_walk walk; /* It must be the first member, see struct s3_walk. */
    int64_t began_ns;
};

static void survey_done(struct s3_walk *w)
{
    struct survey_op *o = vs_container_of(w, struct survey_op, walk);
    struct s3_store *s = w->call.store;
    VS_LOCK_SCOPE(&s->lock);

    s->is_surveying = false;
    if (w->status == 0) {
        s->survey_began_ns = o->began_ns;
        s->survey_ended_ns = vs_now_ns(s->config.clock);
        s3_failure_clear_locked(s, S3_FAILURE_LIST);
    } else {
        s->is_survey_wanted = true;
    }
    free(o);
}

/* Make the operation of a survey, if one is due. */
static struct survey_op *survey_new(struct s3_store *s)
{
    int64_t now_ns = vs_now_ns(s->config.clock), pause_ns;
    struct survey_op *o;
    VS_LOCK_SCOPE(&s->lock);

    pause_ns = s->config.look_ms * VS_NS_PER_MS * (int64_t)(s->known.objects / S3_LIST_MAX + 1);
    if (now_ns < s->config.first_listing_ns && !s->is_survey_urgent)
        return NULL;
    if (s->state != STORE_UP || s->is_surveying || s->stopping ||
        (s3_survey_is_done_locked(s) && !s->is_survey_urgent &&
         (!s->is_survey_wanted || now_ns - s->survey_ended_ns < pause_ns)))
        return NULL;
    o = s3_call_new(s, sizeof(*o));
    if (o == NULL)
        return NULL;
    if (s->known.is_incomplete)
        s->survey_began_ns = 0;
    s->known.is_incomplete = s->is_survey_wanted = s->is_survey_urgent = false;
    s->is_surveying = true;
    o->began_ns = now_ns;
    return o;
}

void s3_survey_hurry_locked(struct s3_store *s)
{
    s->is_survey_urgent = true;
}

/* Ask for a setting of the bucket. The keys need not have the permission for that. */
static void ask_setting(struct s3_walk *w, const char *name, s3_done_fn *done)
{
    struct s3_call *c = &w->call;

    s3_call_prepare(c, HTTP_GET, NULL, done);
    s3_call_make_optional(c);
    snprintf(c->path + strlen(c->path), sizeof(c->path) - strlen(c->path), "?%s=", name);
    c->req.body = w->xml;
    c->req.body_cap = SETTING_BYTES_MAX;
    s3_call_start(c);
}

static void lifecycle_answered(struct s3_call *c)
{
    struct s3_walk *w = vs_container_of(c, struct s3_walk, call);
    struct s3_store *s = c->store;
    char prefix[sizeof(s->root) + sizeof(S3_CHUNKS)];

    snprintf(prefix, sizeof(prefix), "%s" S3_CHUNKS, s->root + strlen(s->place.bucket) + 2);
    w->xml[c->status == 0 ? c->req.body_bytes : 0] = '\0';
    pthread_mutex_lock(&s->lock);
    s->expires_versions = s3_expires_versions(w->xml, prefix);
    pthread_mutex_unlock(&s->lock);
    s3_walk_start(w);
}

static void versioning_answered(struct s3_call *c)
{
    struct s3_walk *w = vs_container_of(c, struct s3_walk, call);
    struct s3_store *s = c->store;
    bool is_versioned;

    w->xml[c->status == 0 ? c->req.body_bytes : 0] = '\0';
    pthread_mutex_lock(&s->lock);
    if (c->status == 0)
        s->is_versioned = s3_is_versioned(w->xml);
    is_versioned = s->is_versioned;
    pthread_mutex_unlock(&s->lock);
    if (is_versioned)
        ask_setting(w, "lifecycle", lifecycle_answered);
    else
        s3_walk_start(w);
}

void s3_survey_if_due(struct s3_store *s)
{
    struct survey_op *o = survey_new(s);

    if (o == NULL)
        return;
    o->walk.done = survey_done;
    o->walk.page_max = S3_LIST_MAX;
    ask_setting(&o->walk, "versioning", versioning_answered);
}

bool s3_survey_is_done_locked(const struct s3_store *s)
{
    return s->survey_began_ns != 0 && !s->known.is_incomplete;
}

bool s3_survey_is_sure_locked(const struct s3_store *s)
{
    return s3_survey_is_done_locked(s) && s->survey_began_ns > s->unsure_ns;
}

void s3_survey_health_locked(const struct s3_store *s, struct store_health *ret)
{
    ret->is_unlisted = !s3_survey_is_done_locked(s);
    ret->is_listing = ret->is_unlisted && s->is_surveying;
    /* 0 only if that is sure: an empty store may be removed. */
    ret->fragments = s->known.objects > 0 || s3_survey_is_sure_locked(s) ? s->known.objects : 1;
    ret->payload_bytes = s->known.bytes;
    ret->keeps_versions = s->is_versioned && !s->expires_versions;
}
