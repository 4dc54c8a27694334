/* session: reserves ids in the journal before they are used.
 *
 * Happy path: the first id opens the session with a few ids; more are reserved in growing ranges
 * before they run out. Ids that uploads give up are collected for the commit entry, which releases
 * them. Failure modes: if the journal refuses, all waiting requests fail, and later ones, too. A
 * session that is freed without a commit is aborted after all its puts have been answered. So the
 * collector, which then removes what was written in the session, finds all of it. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "ingest/put/chunk.h"
#include "ingest/put/wait.h"

#include <stdlib.h>

static void session_ask_locked(struct upload_session *s);

int upload_session_new(struct upload_session **ret, struct upload_env *env)
{
    struct upload_session *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return -ENOMEM;
    s->env = env;
    s->mount = env->mount;
    vs_list_init(&s->id_requests);
    pthread_mutex_lock(&env->lock);
    upload_object_locked(env);
    pthread_mutex_unlock(&env->lock);
    *ret = s;
    return 0;
}

void upload_session_set_mount(struct upload_session *s, uint64_t mount)
{
    VS_LOCK_SCOPE(&s->env->lock);

    VS_ASSERT(s->last_count == 0);
    s->mount = mount;
}

void upload_session_set_metadata(struct upload_session *s)
{
    VS_LOCK_SCOPE(&s->env->lock);

    s->is_metadata = true;
}

void upload_session_set_single_ids(struct upload_session *s)
{
    VS_LOCK_SCOPE(&s->env->lock);

    VS_ASSERT(s->last_count == 0);
    s->has_single_ids = true;
}

uint64_t upload_session_number(const struct upload_session *s)
{
    VS_LOCK_SCOPE(&s->env->lock);

    return s->number;
}

/* The result is a copy, since the list may move: ids that were requested earlier can still
 * arrive. */
int upload_session_given_up(const struct upload_session *s, struct vs_id **ret, size_t *ret_count)
{
    VS_LOCK_SCOPE(&s->env->lock);
    size_t count = s->given_up_count;

    if (ret != NULL) {
        struct vs_id *ids = calloc(count + 1, sizeof(*ids));

        if (ids == NULL)
            return -ENOMEM;
        for (size_t i = 0; i < count; i++)
            ids[i] = s->given_up[i];
        *ret = ids;
    }
    *ret_count = count;
    return 0;
}

void upload_session_committed(struct upload_session *s)
{
    VS_LOCK_SCOPE(&s->env->lock);

    s->committed = true;
}

static void session_destroy_locked(struct upload_session *s)
{
    struct upload_env *env = s->env;

    VS_ASSERT(vs_list_empty(&s->id_requests));
    env->sessions -= s->number != 0 && s->mount == env->mount;
    while (s->tickets != NULL) {
        struct up_ticket *t = s->tickets;

        s->tickets = t->former;
        free(t->text);
        free(t);
    }
    free(s->given_up);
    free(s);
    upload_object_end_locked(env);
}

static void abort_done(struct meta_req *req)
{
    struct upload_session *s = vs_container_of(req, struct upload_session, req);
    struct upload_env *env = s->env;

    /* If this failed, the reaper or the next start aborts the session. */
    VS_LOCK_SCOPE(&env->lock);
    session_destroy_locked(s);
}

/* Return the current time for entries of the session. */
static struct ns_time entry_time(const struct upload_env *env)
{
    int64_t now_ns = vs_real_ns(env->clock);

    return (struct ns_time){ now_ns / VS_NS_PER_S, (uint32_t)(now_ns % VS_NS_PER_S) };
}

static void submit_job(struct vs_job *job)
{
    struct upload_session *s = vs_container_of(job, struct upload_session, job);

    meta_submit(s->env->meta, &s->req);
}

static void session_submit_locked(struct upload_session *s, const struct ns_entry *entry,
                                  meta_done_fn *done)
{
    s->entry = *entry;
    s->entry.now = entry_time(s->env);
    s->req = (struct meta_req){
        .op = META_CHANGE, .entry = &s->entry, .done = done, .with_tickets = entry->count > 0
    };
    vs_exec_run(s->env->exec, &s->job, submit_job);
}

static void session_end_if_unused_locked(struct upload_session *s)
{
    struct ns_entry entry = { .kind = NS_E_SESSION_ABORT, .session = s->number };

    if (!s->freed || s->users > 0)
        return;
    if (s->committed || s->number == 0) {
        session_destroy_locked(s);
        return;
    }
    session_submit_locked(s, &entry, abort_done);
}

void upload_session_free(struct upload_session *s)
{
    struct upload_env *env;

    if (s == NULL)
        return;
    env = s->env;
    VS_LOCK_SCOPE(&env->lock);
    VS_ASSERT(!s->freed);
    s->freed = true;
    session_end_if_unused_locked(s);
}

void upload_session_user_locked(struct upload_session *s)
{
    s->users++;
}

void upload_session_user_end_locked(struct upload_session *s)
{
    VS_ASSERT(s->users > 0);
    s->users--;
    session_end_if_unused_locked(s);
}

/* Make room for every reserved id, so that giving an id up cannot fail. */
static int given_up_reserve_locked(struct upload_session *s, unsigned more)
{
    struct vs_id *grown = realloc(s->given_up, (s->given_up_cap + more) * sizeof(*grown));

    if (grown == NULL)
        return -ENOMEM;
    s->given_up = grown;
    s->given_up_cap += more;
    return 0;
}

void upload_session_give_up_locked(struct upload_session *s, const struct vs_id *id)
{
    VS_ASSERT(s->given_up_count < s->given_up_cap);
    s->given_up[s->given_up_count++] = *id;
}

static unsigned session_left(const struct upload_session *s)
{
    return s->range[0].left + s->range[1].left;
}

bool upload_session_take_locked(struct upload_session *s, enum vs_id_type type, struct vs_id *ret)
{
    unsigned i = s->range[0].left > 0 ? 0 : 1;

    if (s->range[i].left == 0)
        return false;
    *ret = vs_id_make(s->pid, s->inc, s->range[i].next, type);
    s->range[i].next++;
    s->range[i].left--;
    if (s->range[0].left == 0) {
        s->range[0] = s->range[1];
        s->range[1].left = 0;
    }
    if (!s->has_single_ids && s->range[1].left == 0 &&
        up_ids_are_low(session_left(s), s->last_count))
        session_ask_locked(s);
    return true;
}

/* Keep the ticket that came with a range of ids. */
static int ticket_keep_locked(struct upload_session *s, char *text, uint64_t first)
{
    struct up_ticket *t;

    if (text == NULL)
        return 0;
    t = malloc(sizeof(*t));
    if (t == NULL) {
        free(text);
        return -ENOMEM;
    }
    *t = (struct up_ticket){ .former = s->tickets, .first = first, .text = text };
    s->tickets = t;
    return 0;
}

const char *upload_session_ticket_locked(const struct upload_session *s, const struct vs_id *id)
{
    const struct up_ticket *t = s->tickets;

    while (t != NULL && vs_id_seq(id) < t->first)
        t = t->former;
    return t != NULL ? t->text : NULL;
}

/* Serve requests in order of arrival, until the ids run out. */
static void session_serve_locked(struct upload_session *s)
{
    struct up_id_request *w;

    while ((w = vs_list_first(&s->id_requests, struct up_id_request, link)) != NULL) {
        if (s->status == 0 && session_left(s) == 0) {
            session_ask_locked(s);
            return;
        }
        vs_list_del(&w->link);
        w->served(w, s->status);
    }
}

static void ask_done(struct meta_req *req)
{
    struct upload_session *s = vs_container_of(req, struct upload_session, req);
    struct upload_env *env = s->env;
    /* -ECANCELED: the session was aborted meanwhile. */
    int r = req->status == -ECANCELED ? -EIO : req->status;

    VS_LOCK_SCOPE(&env->lock);
    s->asking = false;
    if (r == 0 && s->number == 0) {
        s->number = req->answer.session; /* From now on the session must be committed or aborted. */
        env->sessions += s->mount == env->mount;
    }
    if (r == 0)
        r = given_up_reserve_locked(s, (unsigned)s->entry.count);
    if (r == 0)
        r = ticket_keep_locked(s, vs_take(&req->ticket), req->answer.first);
    free(req->ticket);
    if (r < 0) {
        s->status = r;
    } else if (!s->is_ask_stale) {
        unsigned i = s->range[0].left == 0 ? 0 : 1;

        s->range[i].next = req->answer.first;
        s->range[i].left = (unsigned)s->entry.count;
    }
    session_serve_locked(s);
    upload_session_user_end_locked(s);
}

/* Reserve another range. One request at a time, and only while the second range is empty. */
static void session_ask_locked(struct upload_session *s)
{
    struct ns_entry entry = { .session = s->number };

    if (s->asking || s->status < 0 || s->range[1].left > 0)
        return;
    s->asking = true;
    s->is_ask_stale = false;
    s->last_count = s->has_single_ids ? 1 : up_ids_to_reserve(s->last_count);
    entry.kind = s->number == 0 ? NS_E_SESSION_OPEN : NS_E_SESSION_EXTEND;
    entry.count = s->last_count;
    entry.mount = s->mount;
    if (s->number == 0)
        /* The owner is part of all ids of this session. */
        meta_client_owner(s->env->meta, &s->pid, &s->inc);
    entry.pid = s->pid;
    entry.inc = s->inc;
    upload_session_user_locked(s);
    session_submit_locked(s, &entry, ask_done);
}

void upload_session_request_id_locked(struct upload_session *s, struct up_id_request *w)
{
    if (s->has_single_ids) { /* Discard an id that was reserved for a chunk which failed first. */
        s->range[0].left = 0;
        s->is_ask_stale = s->asking;
    }
    vs_list_add_tail(&s->id_requests, &w->link);
    session_serve_locked(s);
}

void upload_session_prepare_locked(struct upload_session *s)
{
    if (s->last_count == 0 && !s->has_single_ids)
        session_ask_locked(s);
}
