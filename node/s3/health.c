/* Health of an object store: a look at its identity from time to time.
 *
 * Happy path: one small GET a minute.
 * Failure: what is wrong with the identity becomes the sentence of the health. It is then looked at
 * again after 1 s, 2 s, ... up to the usual pause. A good look is followed by the failed requests
 * that are due to be repeated (node/s3/failure.h). */
#include "node/s3/impl.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "node/store/removed_mark.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* room of a bucket without --size: object stores do not say how much they take */
#define ROOM_BYTES      (UINT64_C(1) << 50)
#define LOOK_TIMEOUT_MS 5000

/* ---- when to look ---- */

static void look_begin(struct vs_job *job);

/* Look after `delay_ns`, instead of when it was planned. */
static void look_plan_locked(struct s3_store *s, int64_t delay_ns)
{
    if (s->stopping || s->is_looking ||
        (s->is_look_planned && vs_exec_cancel_after(s->exec, &s->look_timer) == 0))
        return; /* It is under way, or about to begin. */
    s->is_look_planned = true;
    s->look_due_ns = vs_now_ns(s->config.clock) + delay_ns;
    s->look_timer.fn = look_begin;
    vs_exec_after(s->exec, &s->look_timer, delay_ns);
}

static int64_t pause_locked(const struct s3_store *s)
{
    int64_t usual = s->config.look_ms * VS_NS_PER_MS;
    int64_t failed = VS_NS_PER_S << (s->looks_failed < 10 ? s->looks_failed : 10);
    int64_t due_ns = s3_failures_due_ns_locked(s), now_ns = vs_now_ns(s->config.clock);

    if (s->state != STORE_UP)
        return failed / 2 < usual ? failed / 2 : usual;
    if (due_ns <= now_ns) /* The look that has just ended starts that request. */
        return VS_NS_PER_S < usual ? VS_NS_PER_S : usual;
    return due_ns - now_ns < usual ? due_ns - now_ns : usual;
}

void s3_health_look_soon_locked(struct s3_store *s)
{
    /* A look that is planned for now, which somebody may wait for, must not be postponed. */
    if (!s->is_look_planned || s->look_due_ns > vs_now_ns(s->config.clock) + pause_locked(s))
        look_plan_locked(s, pause_locked(s));
}

void s3_health_check(struct s3_store *s, bool is_success)
{
    VS_LOCK_SCOPE(&s->lock);

    if (s->looks_begun > 0 && (is_success ? s->silent_since_ns != 0 : s->state == STORE_UP))
        look_plan_locked(s, 0);
}

/* ---- looking ---- */

struct look_op {
    struct s3_call call; /* It must be the first member, see struct s3_call. */
    char text[S3_IDENTITY_BYTES];
};

/* Say what is wrong with the identity. False: nothing is, and the store has taken its mark. */
static bool look_judge(struct look_op *o, char why[VS_WHY_BYTES])
{
    struct s3_store *s = o->call.store;
    const struct s3_place *p = &s->place;
    struct s3_identity id;

    if (o->call.verdict == S3_MISSING) {
        (void)vs_explain(
            0, why,
            "Bucket %s at %.60s has no node data under \"%s\" any more: it was deleted. `vstackfs "
            "node replace` creates a new node.",
            p->bucket, p->origin, p->prefix);
        return true;
    }
    if (o->call.status < 0) {
        s3_explain(&o->call, why);
        return true;
    }
    o->text[o->call.req.body_bytes] = '\0'; /* `body_cap` leaves room for this NUL. */
    if (s3_identity_from_text(o->text, &id) == 0 &&
        vs_id_cmp(&id.cluster, &s->config.cluster) == 0 &&
        vs_id_cmp(&id.store, &s->config.store) == 0) {
        s->is_removed = id.is_removed;
        s->is_raised = id.version == S3_IDENTITY_RAISED;
        return false;
    }
    (void)vs_explain(
        0, why,
        "Bucket %s at %.60s has the data of another cluster or node under \"%s\". Mount with the "
        "right bucket.",
        p->bucket, p->origin, p->prefix);
    return true;
}

static void look_answered(struct s3_call *c)
{
    struct look_op *o = vs_container_of(c, struct look_op, call);
    struct s3_store *s = c->store;
    char why[VS_WHY_BYTES] = "";
    bool is_known = c->status != -ECANCELED && c->status != -EAGAIN;
    bool is_bad = is_known && look_judge(o, why);

    pthread_mutex_lock(&s->lock);
    if (is_known) {
        s->state = is_bad ? STORE_DOWN : STORE_UP;
        memcpy(s->why, why, sizeof(why));
        if (c->verdict != S3_AGAIN && c->verdict != S3_SLOW_DOWN)
            s->silent_since_ns = 0;
        else if (s->silent_since_ns == 0)
            s->silent_since_ns = vs_now_ns(s->config.clock);
        s->looks_failed = is_bad ? s->looks_failed + 1 : 0;
        if (is_bad)
            s3_failures_outage_locked(s);
    }
    s->is_looking = false;
    s->looks_done = s->looks_begun;
    pthread_cond_broadcast(&s->changed);
    look_plan_locked(s, s->look_again ? 0 : pause_locked(s));
    pthread_mutex_unlock(&s->lock);
    free(o);
    s3_failures_recheck(s);
    s3_survey_if_due(s);
}

static void look_begin(struct vs_job *job)
{
    struct s3_store *s = vs_container_of(job, struct s3_store, look_timer);
    struct look_op *o = s3_call_new(s, sizeof(*o));

    pthread_mutex_lock(&s->lock);
    s->is_look_planned = false;
    if (s->stopping || o == NULL) {
        if (o == NULL)
            look_plan_locked(s, VS_NS_PER_S);
        pthread_mutex_unlock(&s->lock);
        free(o);
        return;
    }
    s->is_looking = true;
    s->look_again = false;
    s->looks_begun++;
    pthread_mutex_unlock(&s->lock);
    s3_call_prepare(&o->call, HTTP_GET, S3_IDENTITY, look_answered);
    o->call.timeout_ms = LOOK_TIMEOUT_MS;
    o->call.req.body = o->text;
    o->call.req.body_cap = sizeof(o->text) - 1;
    s3_call_start(&o->call);
}

void s3_health_start(struct s3_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    s->state = STORE_UNHEARD;
    snprintf(s->why, sizeof(s->why), "The object store %.60s has not responded yet.",
             s->place.origin);
    s->silent_since_ns = vs_now_ns(s->config.clock);
    look_plan_locked(s, 0);
}

/* ---- what it says ---- */

/* Stores with the same number share their room: buckets of one endpoint count as one device. */
static uint64_t device_of(const struct s3_place *p)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a */

    for (const char *c = p->origin; *c != '\0'; c++)
        hash = (hash ^ (uint8_t)*c) * UINT64_C(0x100000001b3);
    return hash;
}

void s3_store_health(struct chunk_store *base, struct store_health *ret)
{
    struct s3_store *s = s3_store_of(base);
    VS_LOCK_SCOPE(&s->lock);
    uint64_t room = s->place.size_bytes != 0 ? s->place.size_bytes : ROOM_BYTES;
    int64_t now_ns = vs_now_ns(s->config.clock);

    ret->state = s->state;
    ret->may_return = s->silent_since_ns != 0 && !s->is_hurried &&
                      now_ns - s->silent_since_ns < s->config.put_timeout_ms * VS_NS_PER_MS;
    ret->place = VS_PLACE_BUCKET;
    snprintf(ret->why, sizeof(ret->why), "%.*s", (int)sizeof(ret->why) - 1, s->why);
    s3_survey_health_locked(s, ret);
    ret->total_bytes = room;
    if (ret->payload_bytes < room)
        ret->free_bytes = room - ret->payload_bytes;
    ret->device = device_of(&s->place);
    ret->corrupt_records = s->damaged_count;
    ret->held = (struct store_held){ .run = 1, .sum = s->known.sum, .damaged = s->damaged_count };
    if (s->is_removed && s->state == STORE_UP) {
        ret->state = STORE_READONLY;
        snprintf(ret->why, sizeof(ret->why), REMOVED_MARK_WHY);
    }
    s3_failures_health_locked(s, ret);
}

/* Return the number of the next look, for s3_store_health_await(). */
uint64_t s3_store_health_ask(struct chunk_store *base)
{
    struct s3_store *s = s3_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    s->look_again = s->is_looking;
    look_plan_locked(s, 0);
    return s->looks_begun + 1;
}

void s3_store_health_await(struct chunk_store *base, uint64_t asked, int64_t until_ns)
{
    struct s3_store *s = s3_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    while (!s->stopping && s->looks_done < asked &&
           vs_cond_wait_until(&s->changed, &s->lock, until_ns))
        ;
}
