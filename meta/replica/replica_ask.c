/* Carries out changes and strict reads: by this replica if it is the leader, otherwise by
 * forwarding them to the leader.
 *
 * Happy path: a change is put into the journal. A strict read waits until the journal has confirmed
 * that this replica is still the leader; then a reading thread answers it from the applied state.
 * Failure: if the asked replica is not the leader, the request is repeated after a pause, until
 * patience_ms have passed. If the result of a change is unknown, it is repeated with the same
 * client and request number. A change without a number is not repeated, because it could be applied
 * twice. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "meta/client/wire.h"
#include "meta/model/record.h"
#include "meta/names/read.h"
#include "meta/replica/replica_impl.h"
#include <stdlib.h>

#define PAUSE_NS_MIN        (4 * VS_NS_PER_MS)
#define PAUSE_DOUBLINGS_MAX 3
#define PASS_MS_MIN         250 /* shortest time-out of a forwarded request that may be repeated */
#define PASS_DOUBLINGS_MAX  2

static void ask_go(struct replica_ask *a);

void replica_enter(struct meta_replica *m)
{
    pthread_mutex_lock(&m->lock);
    m->asks++;
    pthread_mutex_unlock(&m->lock);
}

void replica_leave(struct meta_replica *m)
{
    pthread_mutex_lock(&m->lock);
    if (--m->asks == 0)
        pthread_cond_broadcast(&m->idle);
    pthread_mutex_unlock(&m->lock);
}

/* ---- the end of a request ---- */

static void ask_end(struct replica_ask *a, int status)
{
    struct meta_replica *m = a->m;
    struct meta_req *r = a->r;

    r->status = status;
    if (status < 0 && r->op == META_CHANGE && r->answer.status == 0)
        r->answer.status = status;
    vs_buf_close(&a->frame);
    vs_buf_close(&a->pass.answer);
    free(a);
    r->done(r); /* After this call `r` may be freed memory. */
    replica_leave(m);
}

/* End a request with an error and empty results. */
static void ask_end_without(struct replica_ask *a, int status)
{
    struct meta_req *r = a->r;

    r->answer = (struct ns_answer){ .status = status };
    r->dirents_count = r->nodes_count = r->scan_count = 0;
    r->bytes.len = 0;
    ask_end(a, status);
}

/* ---- repeating a request ---- */

static bool ask_is_over(const struct replica_ask *a)
{
    struct meta_replica *m = a->m;
    bool is_stopping;

    pthread_mutex_lock(&m->lock);
    is_stopping = m->is_stopping;
    pthread_mutex_unlock(&m->lock);
    return is_stopping || vs_now_ns(m->clock) >= a->deadline_ns;
}

static void ask_go_job(struct vs_job *job)
{
    struct replica_ask *a = vs_container_of(job, struct replica_ask, job);

    if (ask_is_over(a))
        ask_end_without(a, -VS_EDOWN);
    else
        ask_go(a);
}

static void ask_fail_job(struct vs_job *job)
{
    ask_end_without(vs_container_of(job, struct replica_ask, job), -VS_EDOWN);
}

static void ask_again(struct replica_ask *a)
{
    unsigned n = a->tries++;

    if (ask_is_over(a)) {
        a->job.fn = ask_fail_job;
        vs_exec_submit(a->m->readers, &a->job);
        return;
    }
    a->job.fn = ask_go_job;
    vs_exec_after(a->m->readers, &a->job,
                  PAUSE_NS_MIN << (n < PAUSE_DOUBLINGS_MAX ? n : PAUSE_DOUBLINGS_MAX));
}

/* Say whether the request may be carried out twice. */
static bool ask_is_repeatable(const struct replica_ask *a)
{
    return a->r->op != META_CHANGE || a->entry.client != 0;
}

/* Say whether repeating is useless: this is the only replica, and it cannot apply changes any
 * more. */
static bool ask_is_hopeless(const struct replica_ask *a)
{
    return a->m->is_alone && journal_member_failed(a->m->journal) < 0;
}

/* Handle a request of which it is unknown whether it was carried out. */
static void ask_doubt(struct replica_ask *a)
{
    if (a->r->answer_locally)
        /* The replica that forwarded the request decides what to do. */
        ask_end_without(a, -ETIMEDOUT);
    else if (ask_is_hopeless(a))
        ask_end_without(a, -EIO);
    else if (ask_is_repeatable(a))
        ask_again(a);
    else
        ask_end_without(a, -VS_EDOWN);
}

/* ---- answering as the leader ---- */

static void ask_read_job(struct vs_job *job)
{
    struct replica_ask *a = vs_container_of(job, struct replica_ask, job);

    ask_end(a, replica_read_locally(a->m, a->r));
}

static void ask_not_answered_locally(struct replica_ask *a, int status)
{
    if (status == -EREMOTE && a->r->answer_locally)
        ask_end_without(a, status);
    else if (ask_is_hopeless(a))
        ask_end_without(a, -EIO);
    else
        ask_again(a);
}

static void ask_read_confirmed(struct journal_member_read *read, int status)
{
    struct replica_ask *a = vs_container_of(read, struct replica_ask, read);

    if (status < 0) {
        ask_not_answered_locally(a, status);
        return;
    }
    a->job.fn = ask_read_job;
    vs_exec_submit(a->m->readers, &a->job);
}

static void ask_changed(struct meta_req *change)
{
    struct replica_ask *a = vs_container_of(change, struct replica_ask, change);
    int status = change->status;

    if (status == -EREMOTE || status == -EAGAIN) {
        ask_not_answered_locally(a, status);
    } else if (status == -ETIMEDOUT) {
        ask_doubt(a);
    } else {
        a->r->answer = change->answer;
        ask_end(a, status);
    }
}

static void ask_no_space_job(struct vs_job *job)
{
    ask_end_without(vs_container_of(job, struct replica_ask, job), -ENOSPC);
}

/* Say whether this change repeats one that was applied, because the response was lost. */
static bool ask_was_applied(const struct replica_ask *a)
{
    struct ns_key key = ns_key_u64(NS_T_RETRY, a->entry.client);
    struct ns_retry last;

    return a->entry.client != 0 && ns_read_record(a->m->ns, &key, NULL, &last) == 0 &&
           last.request == a->entry.request;
}

/* Say whether a change must be refused because the disk is full. The leader decides. */
static bool ask_lacks_space(const struct replica_ask *a)
{
    struct meta_replica *m = a->m;

    return (m->is_alone || journal_member_leader(m->journal) == m->client.pid) &&
           !disk_space_admits(m->space, &a->entry) && !ask_was_applied(a);
}

static void ask_locally(struct replica_ask *a)
{
    struct meta_replica *m = a->m;
    bool is_here;

    if (a->r->op != META_CHANGE) {
        a->read.done = ask_read_confirmed;
        journal_member_read(m->journal, &a->read);
        return;
    }
    if (ask_lacks_space(a)) {
        a->job.fn = ask_no_space_job;
        vs_exec_submit(m->readers, &a->job);
        return;
    }
    a->change = (struct meta_req){ .op = META_CHANGE, .entry = &a->entry, .done = ask_changed };
    is_here = a->is_here;
    a->is_here = false;
    /* After a success `a` may be freed memory. */
    if (!is_here || !journal_member_change_here(m->journal, &a->change))
        journal_member_change(m->journal, &a->change);
}

/* ---- forwarding to the leader ---- */

static void ask_answered(struct replica_ask *a)
{
    int status;

    if (meta_wire_answered(a->pass.answer.data, a->pass.answer.len, a->r) < 0) {
        ask_doubt(a);
        return;
    }
    a->r->was_forwarded = true;
    status = a->r->status;
    if (status == -EREMOTE || status == -EAGAIN || status == -VS_EDOWN)
        ask_again(a);
    else if (status == -ETIMEDOUT)
        ask_doubt(a);
    else
        ask_end(a, status);
}

static void ask_forwarded(struct replica_link_ask *pass)
{
    struct replica_ask *a = vs_container_of(pass, struct replica_ask, pass);

    switch (pass->status) {
    case 0:
        ask_answered(a);
        return;
    case -ECONNREFUSED:
    case -EAGAIN:
    case -ENOENT:
        ask_again(a);
        return;
    case -EOPNOTSUPP:
        ask_end_without(a, pass->status);
        return;
    default:
        ask_doubt(a);
    }
}

static unsigned pass_ms(const struct replica_ask *a)
{
    int64_t left_ns = a->deadline_ns - vs_now_ns(a->m->clock);
    unsigned left = left_ns <= 0 ? 1 : (unsigned)(left_ns / VS_NS_PER_MS) + 1;
    unsigned patience = PASS_MS_MIN
                        << (a->tries < PASS_DOUBLINGS_MAX ? a->tries : PASS_DOUBLINGS_MAX);

    return ask_is_repeatable(a) && patience < left ? patience : left;
}

static int pass_encode(struct replica_ask *a)
{
    struct meta_req request = *a->r;

    if (request.op == META_CHANGE)
        request.entry = &a->entry;
    request.answer_locally = true;
    a->frame.len = 0;
    return meta_wire_ask(&request, &a->m->client.cluster, &a->frame);
}

static void ask_refuse_job(struct vs_job *job)
{
    struct replica_ask *a = vs_container_of(job, struct replica_ask, job);

    ask_end_without(a, a->pass.status);
}

static void ask_pass_on(struct replica_ask *a, uint32_t leader)
{
    int r = pass_encode(a);

    vs_buf_close(&a->pass.answer);
    a->pass = (struct replica_link_ask){ .kind = REPLICA_LINK_REQUEST,
                                         .bytes = a->frame.data,
                                         .len = a->frame.len,
                                         .answer_max = meta_wire_answer_max(a->r),
                                         .timeout_ms = pass_ms(a),
                                         .done = ask_forwarded,
                                         .status = r };
    if (r == 0) {
        replica_link_ask(a->m->link, leader, &a->pass);
        return;
    }
    a->job.fn = ask_refuse_job;
    vs_exec_submit(a->m->readers, &a->job);
}

/* ---- the beginning of a request ---- */

static void ask_go(struct replica_ask *a)
{
    struct meta_replica *m = a->m;
    uint32_t leader = journal_member_leader(m->journal);

    if (a->r->answer_locally || leader == m->client.pid || m->is_alone)
        ask_locally(a);
    else if (leader != 0)
        ask_pass_on(a, leader);
    else
        ask_again(a);
}

static void no_memory_job(struct vs_job *job)
{
    struct meta_req *r = vs_container_of(job, struct meta_req, job);
    struct meta_replica *m = r->client;

    r->scan_count = 0;
    r->status = -ENOMEM;
    r->done(r);
    replica_leave(m);
}

void replica_no_memory(struct meta_replica *m, struct meta_req *r)
{
    r->job.fn = no_memory_job;
    vs_exec_submit(m->readers, &r->job);
}

static void ask_begin(struct meta_replica *m, struct meta_req *r, bool is_here)
{
    struct replica_ask *a = calloc(1, sizeof(*a));

    replica_enter(m);
    if (a == NULL) {
        replica_no_memory(m, r);
        return;
    }
    a->m = m;
    a->r = r;
    a->is_here = is_here;
    a->deadline_ns = m->is_alone ? INT64_MAX /* no other replica can be asked */
                                 : vs_now_ns(m->clock) + m->patience_ms * VS_NS_PER_MS;
    if (r->op == META_CHANGE) {
        a->entry = *r->entry;
        if (a->entry.kind == NS_E_SESSION_OPEN && a->entry.pid == 0) {
            /* The ids of the session belong to this replica, even if another one is the leader. */
            a->entry.pid = m->client.pid;
            a->entry.inc = m->client.inc;
        }
    }
    ask_go(a); /* Unless `is_here`, this neither blocks nor calls r->done itself. */
}

void replica_ask(struct meta_replica *m, struct meta_req *r)
{
    ask_begin(m, r, false);
}

static void change_here_done(struct meta_req *r)
{
    waiter_wake(r->waiter);
}

void replica_change_here(struct meta_replica *m, struct meta_req *r)
{
    struct waiter over = WAITER_INIT;

    r->client = m;
    r->done = change_here_done;
    r->waiter = &over;
    ask_begin(m, r, true);
    waiter_wait(&over);
}
