/* Deletes objects, many in one request.
 *
 * Happy path: a delete waits while a request is under way; the next one takes all that wait, up to
 * 1,000. An object that is not there counts as deleted. Failure: what the server does not confirm
 * is -VS_EDOWN, for all of a request or for those that its answer names. */
#include "node/s3/impl.h"

#include "common/base/err.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DELETE_MAX       1000u
#define DELETE_KEY_BYTES (S3_PREFIX_BYTES + S3_NAME_BYTES + 48) /* one object in the request */
#define DELETE_SAY_BYTES 1024 /* one object in the answer, if it was not deleted */

struct del_op {
    struct s3_call call; /* It must be the first member, see struct s3_call. */
    struct vs_list dels; /* struct store_del, linked by `job.link` */
    unsigned count;
    char *xml, *answer;
};

static void object_name(const struct s3_store *s, const struct frag_key *key,
                        char name[DELETE_KEY_BYTES])
{
    char text[S3_NAME_BYTES];

    s3_name_to_text(key, text);
    snprintf(name, DELETE_KEY_BYTES, "%s" S3_CHUNKS "%s", s->root + strlen(s->place.bucket) + 2,
             text);
}

/* Answer all deletes of a request, and send the next one. */
static void del_finish(struct del_op *o, int status)
{
    struct s3_store *s = o->call.store;
    char name[DELETE_KEY_BYTES];
    struct store_del *d;

    o->call.status = status;
    while ((d = vs_list_first(&o->dels, struct store_del, job.link)) != NULL) {
        vs_list_del(&d->job.link);
        object_name(s, &d->key, name);
        d->status = status == 0 && s3_kept(o->answer, name, o->call.code) ? -VS_EDOWN : status;
        if (d->status == 0) {
            s3_damaged_set(s, &d->key, false);
            s3_failure_resolve(s, S3_FAILURE_DELETE, &d->key);
            s3_failure_resolve(s, S3_FAILURE_READ, &d->key);
        } else {
            s3_failure_record(&o->call, S3_FAILURE_DELETE, &d->key);
        }
        s3_survey_deleted(s, d);
        d->done(d);
        s3_answered(s);
    }
    free(o->xml);
    free(o->answer);
    free(o);
    vs_exec_submit(s->exec, &s->del_job);
}

static void del_answered(struct s3_call *c)
{
    struct del_op *o = vs_container_of(c, struct del_op, call);

    if (c->status == 0)
        o->answer[c->req.body_bytes] = '\0'; /* `body_cap` leaves room for this NUL. */
    del_finish(o, c->status == -ENOENT ? -VS_EDOWN : c->status);
}

/* Write the request. False: out of memory. */
static bool del_write(struct del_op *o)
{
    size_t cap = 128 + (size_t)o->count * DELETE_KEY_BYTES, len;
    char name[DELETE_KEY_BYTES];
    struct store_del *d;

    o->xml = malloc(cap);
    o->answer = malloc(4096 + (size_t)o->count * DELETE_SAY_BYTES);
    if (o->xml == NULL || o->answer == NULL)
        return false;
    len = (size_t)snprintf(o->xml, cap, "<Delete><Quiet>true</Quiet>");
    vs_list_each (d, &o->dels, job.link) {
        object_name(o->call.store, &d->key, name);
        len += (size_t)snprintf(o->xml + len, cap - len, "<Object><Key>%s</Key></Object>", name);
    }
    len += (size_t)snprintf(o->xml + len, cap - len, "</Delete>");
    o->call.req.send_bytes = len;
    return true;
}

/* Send a request with the deletes that wait. */
static void del_send(struct vs_job *job)
{
    struct s3_store *s = vs_container_of(job, struct s3_store, del_job);
    struct del_op *o = s3_call_new(s, sizeof(*o));
    struct vs_list *first;
    size_t len;

    pthread_mutex_lock(&s->lock);
    s->is_deleting = s->dels_count > 0;
    if (o == NULL || !s->is_deleting) {
        /* Without memory they wait for the next delete or a look at the store. */
        s->is_deleting = false;
        pthread_mutex_unlock(&s->lock);
        free(o);
        return;
    }
    vs_list_init(&o->dels);
    while (o->count < DELETE_MAX && s->dels_count > 0) {
        first = s->dels.next;
        vs_list_del(first);
        vs_list_add_tail(&o->dels, first);
        o->count++;
        s->dels_count--;
    }
    pthread_mutex_unlock(&s->lock);
    s3_call_prepare(&o->call, HTTP_POST, NULL, del_answered);
    if (!del_write(o)) {
        del_finish(o, -EAGAIN);
        return;
    }
    len = strlen(o->call.path);
    snprintf(o->call.path + len, sizeof(o->call.path) - len, "?delete=");
    o->call.req.send = o->xml;
    o->call.req.body = o->answer;
    o->call.req.body_cap = 4095 + (size_t)o->count * DELETE_SAY_BYTES;
    s3_call_start(&o->call);
}

S3_REFUSED(del)

void s3_store_del(struct chunk_store *base, struct store_del *d)
{
    struct s3_store *s = s3_store_of(base);
    bool is_queued;

    d->store = s;
    d->status = -EAGAIN;
    pthread_mutex_lock(&s->lock);
    is_queued = s->dels_count < CHUNK_STORE_QUEUE_MAX;
    if (is_queued) {
        s->calls++;
        s->dels_count++;
        vs_list_add_tail(&s->dels, &d->job.link);
        if (!s->is_deleting) {
            s->is_deleting = true;
            s->del_job.fn = del_send;
            vs_exec_submit(s->exec, &s->del_job);
        }
    }
    pthread_mutex_unlock(&s->lock);
    if (!is_queued)
        s3_answer(s, &d->job, del_refused);
}
