/* put: sends the fragments of one attempt to the stores.
 *
 * Happy path: all puts are answered: the fragments are durable, and the stores report the same
 * checksums as those computed here. Then the chunk waits for its register. Failure modes: after a
 * failed put, or a different checksum, the chunk is coded again at once without that store. The
 * watch (ingest/put/watch.c) finds stores that owe an answer for too long; they are replaced if
 * possible, and waited for if not. Answers that arrive after the chunk has been coded again are
 * counted; fragments of a superseded generation that became durable are deleted. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/http/lost_time.h"
#include "ingest/put/chunk.h"

#include <stdlib.h>
#include <string.h>

/* ---- what is known of the stores ---- */

unsigned up_stores_get_health(struct upload_env *env, struct up_candidate stores[UP_STORES_MAX])
{
    unsigned count = env->stores->count; /* more stores may join meanwhile */

    for (unsigned i = 0; i < count; i++) {
        const struct store_set_entry *e = &env->stores->entries[i];
        struct store_health health;
        struct node_view view;

        store_set_health(env->stores, i, &health);
        store_set_look(env->stores, i, 0, true, &view);
        /* A suspected store that is due for a probe is not left out, because a put is a probe, too.
         */
        stores[i] =
            (struct up_candidate){ .up = health.state == STORE_UP || health.may_return,
                                   .silent = health.may_return,
                                   .suspect = atomic_load(&e->takes) == STORE_TAKES_LAST ||
                                              (view.breaker != NODE_CLOSED && !view.probe_due),
                                   .closed = atomic_load(&e->takes) >= STORE_TAKES_NOTHING,
                                   .is_leaving = !store_set_counts(env->stores, i, health.place),
                                   .place = health.place,
                                   .disk_type = health.disk_type,
                                   .is_idle = health.is_idle,
                                   .is_filling = health.free_bytes < health.total_bytes / 20,
                                   .domain = atomic_load(&e->domain),
                                   .machine = health.machine,
                                   .free_bytes = health.free_bytes,
                                   .used_bytes = health.payload_bytes };
    }
    return count;
}

/* Return what is remembered about the store of entry i. If another store has taken the entry,
 * nothing is remembered yet. */
struct up_store *up_store_record_locked(struct upload_env *env, unsigned i)
{
    const struct chunk_store *who = atomic_load(&env->stores->entries[i].store);

    if (env->store[i].who != who)
        env->store[i] = (struct up_store){ .who = who };
    return &env->store[i];
}

void up_stores_add_history_locked(struct up_chunk *c, struct up_candidate stores[UP_STORES_MAX],
                                  unsigned count)
{
    struct upload_env *env = c->env;
    int64_t now_ns = upload_now_ns(env);

    for (unsigned i = 0; i < count; i++) {
        const struct up_store *known = up_store_record_locked(env, i);

        stores[i].silent = stores[i].silent || known->silent;
        stores[i].left_out = node_set_has(&c->left_out, i);
        stores[i].full =
            node_set_has(&c->full, i) ||
            (known->full_ns != 0 && now_ns - known->full_ns < UPLOAD_FULL_MS * VS_NS_PER_MS);
    }
}

/* ---- references ---- */

static void attempt_unref_locked(struct up_attempt *a)
{
    struct upload_env *env = a->env;
    struct upload_session *session = a->session;
    bool asked = a->asked;

    VS_ASSERT(a->refs > 0);
    if (--a->refs > 0)
        return;
    pool_buf_put(a->buf);
    pool_buf_put(a->parity);
    free(a->ticket);
    free(a);
    if (asked) {
        upload_session_user_end_locked(session);
        upload_object_end_locked(env);
    }
}

/* ---- deleting fragments of superseded generations ---- */

static void del_done(struct store_del *d)
{
    struct up_put *p = vs_container_of(d, struct up_put, del);
    struct upload_env *env = p->attempt->env;

    /* If this failed, an audit of the store will find the fragment and delete it. */
    if (d->status < 0 && d->status != -ENOENT && env->missed != NULL)
        atomic_store(env->missed, true);
    VS_LOCK_SCOPE(&env->lock);
    attempt_unref_locked(p->attempt);
}

static void sweep_job(struct vs_job *job)
{
    struct up_attempt *a = vs_container_of(job, struct up_attempt, job);
    struct upload_env *env = a->env;
    struct up_put *due[VS_EC_N_MAX];
    unsigned count = 0;

    pthread_mutex_lock(&env->lock);
    a->sweeping = false;
    for (unsigned i = 0; i < a->place.count; i++) {
        struct up_put *p = &a->put[i];

        if (p->stored && !p->delete_asked) {
            p->delete_asked = true;
            due[count++] = p;
            a->refs++;
        }
    }
    pthread_mutex_unlock(&env->lock);
    for (unsigned i = 0; i < count; i++) {
        struct chunk_store *store = store_set_get(env->stores, a->frag[due[i] - a->put].node);

        due[i]->del = (struct store_del){ .key = due[i]->req.key,
                                          .ticket = a->ticket,
                                          .done = del_done,
                                          .status = store != NULL ? 0 : -VS_EDOWN };
        if (store != NULL)
            chunk_store_del(store, &due[i]->del);
        else
            del_done(&due[i]->del);
    }
    VS_LOCK_SCOPE(&env->lock);
    attempt_unref_locked(a);
}

static void sweep_locked(struct up_attempt *a)
{
    bool due = false;

    for (unsigned i = 0; i < a->place.count; i++)
        due = due || (a->put[i].stored && !a->put[i].delete_asked);
    if (!due || a->sweeping)
        return;
    a->sweeping = true;
    a->refs++;
    vs_exec_run(a->env->exec, &a->job, sweep_job);
}

void up_attempt_leave_locked(struct up_attempt *a, bool superseded)
{
    vs_list_del(&a->link);
    a->chunk = NULL;
    a->superseded = superseded;
    if (superseded)
        sweep_locked(a);
    attempt_unref_locked(a);
}

/* ---- answers ---- */

static void parity_uncharge_locked(struct up_chunk *c)
{
    uint64_t bytes = c->parity_charged;

    c->parity_charged = 0;
    upload_uncharge_locked(c->env, bytes);
}

void up_chunk_recode_locked(struct up_chunk *c)
{
    vs_list_add_tail(&c->old, &c->attempt->link);
    c->attempt = NULL;
    up_chunk_code_locked(c);
    parity_uncharge_locked(c);
}

static void chunk_durable_locked(struct up_chunk *c)
{
    pool_buf_put(c->attempt->parity); /* Every put was answered, so nobody reads it any more. */
    c->attempt->parity = NULL;
    up_chunk_move_locked(c, UP_PLACING);
    up_registers_start_locked(c->env);
    up_chunk_slots_locked(c->env);
    parity_uncharge_locked(c);
}

static void chunk_answered_locked(struct up_chunk *c)
{
    enum up_next_step verdict = up_step_after_put(c->attempt->state, c->attempt->place.count);

    if (verdict == UP_WAIT)
        return;
    if (!up_chunk_is_wanted(c))
        up_chunk_end_locked(c);
    else if (verdict == UP_DURABLE)
        chunk_durable_locked(c);
    else
        up_chunk_recode_locked(c);
}

static void put_answered_locked(struct up_put *p, int status, bool by_store)
{
    struct up_attempt *a = p->attempt;
    struct up_chunk *c = a->chunk;
    unsigned i = (unsigned)(p - a->put), entry = a->place.entry[i];
    struct up_store *known = up_store_record_locked(a->env, entry);

    if (by_store && known->who == p->who) {
        known->answered_ns = upload_now_ns(a->env);
        known->silent = false;
        if (status == -ENOSPC)
            known->full_ns = known->answered_ns;
    }
    p->stored = status == 0;
    if (status == 0 && p->req.table_crc != a->frag[i].table_crc)
        status = -VS_ECORRUPT; /* The store has written other bytes than those hashed here. */
    a->state[i] = status == 0 ? UP_PUT_DURABLE : UP_PUT_FAILED;
    if (c != NULL && c->attempt == a) {
        if (status == -ENOSPC)
            node_set_add(&c->full, entry);
        else if (status < 0)
            node_set_add(&c->left_out, entry);
        chunk_answered_locked(c);
    } else if (a->superseded) {
        sweep_locked(a);
    }
    attempt_unref_locked(a);
}

static void put_done(struct store_put *req)
{
    struct up_put *p = vs_container_of(req, struct up_put, req);
    struct upload_env *env = p->attempt->env;

    store_set_end(env->stores, p->attempt->place.entry[p - p->attempt->put], &p->call, req->status);
    VS_LOCK_SCOPE(&env->lock);
    put_answered_locked(p, req->status, true);
}

/* ---- sending puts ---- */

void up_attempt_put_ref_locked(struct up_chunk *c)
{
    struct up_attempt *a = c->attempt;

    VS_ASSERT(!a->asked);
    a->asked = true;
    a->chunk = c;
    a->refs += 1 + a->place.count;
    a->asked_ns = upload_now_ns(a->env);
    a->asked_lost_ns = vs_lost_ns();
    a->note.session = a->session->number;
    upload_session_user_locked(a->session);
    upload_object_locked(a->env);
    for (unsigned i = 0; i < a->place.count; i++) {
        struct up_put *p = &a->put[i];

        p->attempt = a;
        p->who = store_set_get(a->env->stores, a->frag[i].node);
        p->req = (struct store_put){ .key = { c->id, (uint8_t)i, a->generation },
                                     .note = &a->note,
                                     .data = a->fragment[i],
                                     .bytes = a->fragment_bytes,
                                     .known_crc = &a->frag[i].table_crc,
                                     .ticket = upload_session_ticket_locked(a->session, &c->id),
                                     .is_metadata = a->session->is_metadata,
                                     .done = put_done };
        memcpy(p->req.sha256, a->frag[i].sha256, sizeof(p->req.sha256));
    }
    up_watch_locked(a->env);
}

void up_attempt_put(struct up_attempt *a)
{
    struct upload_env *env = a->env;

    for (unsigned i = 0; i < a->place.count; i++) {
        struct up_put *p = &a->put[i];

        if (p->who != NULL) {
            p->call = (struct node_call){ .bytes = (uint32_t)p->req.bytes, .is_put = true };
            store_set_begin(env->stores, a->place.entry[i], &p->call);
            chunk_store_put(p->who, &p->req);
            continue;
        }
        pthread_mutex_lock(&env->lock);
        put_answered_locked(p, -VS_EDOWN, false);
        pthread_mutex_unlock(&env->lock);
    }
    VS_LOCK_SCOPE(&env->lock);
    attempt_unref_locked(a);
}
