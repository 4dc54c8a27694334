/* chunk: takes one chunk from its cut to its register.
 *
 * Happy path: it waits for one of the slots of the pipeline. It is coded on the executor while its
 * id is being reserved. Its fragments are put (ingest/put/put.c), and its register is created
 * (ingest/put/reg.c). Its memory is freed once it is also hashed. Failure modes: the upload fails
 * without memory, without an id, or with too few stores, and then ends this chunk and all later
 * ones. A chunk that a job, a store or the metadata is working on ends when that work is done. */
#include "ingest/put/chunk.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "ingest/put/home.h"

#include <stdlib.h>
#include <string.h>

bool up_chunk_is_wanted(const struct up_chunk *c)
{
    return c->upload != NULL && c->index < c->upload->failed_index;
}

static bool holds_slot(enum up_state s)
{
    return s == UP_CODING || s == UP_PUTTING;
}

void up_chunk_move_locked(struct up_chunk *c, enum up_state to)
{
    struct upload_env *env = c->env;
    bool held = holds_slot(c->state);

    VS_ASSERT(up_state_may_follow(c->state, to));
    vs_list_del(&c->queue);
    c->state = to;
    if (to == UP_PUTTING)
        vs_list_add_tail(&env->putting, &c->queue);
    if (to == UP_PLACING)
        vs_list_add_tail(&env->durable, &c->queue);
    if (held == holds_slot(to))
        return;
    if (held)
        env->slots--;
    else
        env->slots++;
}

/* ---- coding the chunk ---- */

/* The fragments are ready: put them, or wait for the id. Runs on the executor. */
static void chunk_coded(struct up_chunk *c, struct up_attempt *a)
{
    struct upload_env *env = c->env;
    bool put = false;

    pthread_mutex_lock(&env->lock);
    VS_ASSERT(c->attempt == NULL && c->state == UP_CODING);
    c->attempt = a;
    c->parity_charged = a->parity != NULL ? a->parity->used : 0;
    env->used += c->parity_charged;
    if (c->upload != NULL)
        upload_hash_locked(c->upload); /* Its bytes are in one buffer now, so it can be hashed. */
    if (!up_chunk_is_wanted(c)) {
        up_chunk_end_locked(c);
    } else if (!c->has_id) {
        c->coded = true;
    } else {
        up_chunk_move_locked(c, UP_PUTTING);
        up_attempt_put_ref_locked(c);
        put = true;
    }
    pthread_mutex_unlock(&env->lock);
    if (put)
        up_attempt_put(a);
}

#define SPACE_WAITS_MAX 8
#define SPACE_POLL_NS   (5 * VS_NS_PER_MS)

/* Say whether the chunk waits until space is freed. Afterwards full nodes get another try. */
static bool chunk_awaits_space(struct up_chunk *c, bool is_refused)
{
    struct upload_env *env = c->env;
    const bool has_waited = c->space_ticket != 0;
    const int64_t full_after_ns = upload_now_ns(env) - UPLOAD_FULL_MS * VS_NS_PER_MS;

    if (env->awaits_space == NULL || c->space_waits == SPACE_WAITS_MAX)
        return false;
    pthread_mutex_lock(&env->lock);
    is_refused = is_refused || !node_set_is_empty(&c->full);
    for (unsigned i = 0; i < env->stores->count; i++)
        is_refused |= env->store[i].full_ns != 0 && env->store[i].full_ns > full_after_ns;
    pthread_mutex_unlock(&env->lock);
    /* Otherwise the log records of a wipe would make its first files yield before they are held. */
    if (c->session->is_metadata && !is_refused && !has_waited)
        return false;
    if (env->awaits_space(env->awaits_space_arg, is_refused, &c->space_ticket))
        return true;
    VS_LOCK_SCOPE(&env->lock);
    c->space_waits += has_waited;
    if (has_waited)
        node_set_clear(&c->full);
    for (unsigned i = 0; has_waited && i < env->stores->count; i++)
        env->store[i].full_ns = 0;
    return false;
}

/* Choose again, with the nodes that have refused only other chunks: space may have been freed or
 * added since. */
static int choose_despite_refusals(struct up_chunk *c, struct up_candidate stores[UP_STORES_MAX],
                                   unsigned count, struct up_placement *ret)
{
    VS_LOCK_SCOPE(&c->env->lock);

    for (unsigned i = 0; i < count; i++) {
        stores[i].full = node_set_has(&c->full, i);
        /* A disk does not report its reserve, but lets the metadata use it. */
        if (c->session->is_metadata && stores[i].place != VS_PLACE_BUCKET)
            stores[i].free_bytes += c->stored_bytes + UP_RECORD_EXTRA_BYTES * 2;
    }
    return up_chunk_is_wanted(c) ? up_disks_choose_locked(c, stores, count, ret) : -ECANCELED;
}

static void code_job(struct vs_job *job)
{
    struct up_chunk *c = vs_container_of(job, struct up_chunk, job);
    struct upload_env *env = c->env;
    struct up_candidate stores[UP_STORES_MAX];
    struct up_attempt *a = NULL;
    struct up_placement place;
    unsigned count;
    int r;

    if (chunk_awaits_space(c, false)) {
        vs_exec_after(env->exec, job, SPACE_POLL_NS);
        return;
    }
    count = up_stores_get_health(env, stores);
    pthread_mutex_lock(&env->lock);
    up_stores_add_history_locked(c, stores, count);
    up_burst_note_stores_locked(env, stores, count);
    r = up_chunk_is_wanted(c) ? up_disks_choose_locked(c, stores, count, &place) : -ECANCELED;
    pthread_mutex_unlock(&env->lock);

    if (r == -ENOSPC && chunk_awaits_space(c, true)) {
        vs_exec_after(env->exec, job, SPACE_POLL_NS);
        return;
    }
    if (r == -ENOSPC)
        r = choose_despite_refusals(c, stores, count, &place);
    if (r == 0 && c->session->is_metadata)
        up_move_home(stores, count, c->turn, c->stored_bytes, &place);
    if (r == 0)
        r = up_gather(c);
    if (r == 0)
        r = up_attempt_new(&a, c, &place);
    if (r == 0) {
        chunk_coded(c, a);
        return;
    }
    VS_LOCK_SCOPE(&env->lock);
    up_chunk_fail_locked(c, r);
}

static void code_start_job(struct vs_job *job)
{
    struct upload_env *env = vs_container_of(job, struct up_chunk, job)->env;

    pthread_mutex_lock(&env->lock);
    env->code_queue--;
    up_chunk_slots_locked(env);
    pthread_mutex_unlock(&env->lock);
    job->fn = code_job; /* It is submitted again while it waits for free space. */
    code_job(job);
}

void up_chunk_code_locked(struct up_chunk *c)
{
    up_chunk_move_locked(c, UP_CODING);
    c->coded = false;
    c->generation++;
    c->env->code_queue++;
    vs_exec_run(c->env->exec, &c->job, code_start_job);
}

/* Return the next chunk that can be coded. To be encrypted it needs its id. */
static struct up_chunk *next_queued_locked(struct upload_env *env)
{
    struct up_chunk *c;

    vs_list_each (c, &env->queued, queue)
        if (c->has_id || env->key == NULL)
            return c;
    return NULL;
}

void up_chunk_slots_locked(struct upload_env *env)
{
    struct up_chunk *c;

    while (env->slots < UPLOAD_SLOTS_MAX && env->code_queue < UPLOAD_CODE_QUEUE_MAX &&
           (c = next_queued_locked(env)) != NULL)
        up_chunk_code_locked(c);
}

/* ---- reserving the id ---- */

static void put_job(struct vs_job *job)
{
    struct up_chunk *c = vs_container_of(job, struct up_chunk, job);
    struct upload_env *env = c->env;
    struct up_attempt *a = c->attempt;

    pthread_mutex_lock(&env->lock);
    VS_ASSERT(c->state == UP_CODING && a != NULL);
    if (!up_chunk_is_wanted(c)) {
        c->coded = true; /* so that up_chunk_end_locked() does not wait for a job */
        up_chunk_end_locked(c);
        a = NULL;
    } else {
        up_chunk_move_locked(c, UP_PUTTING);
        up_attempt_put_ref_locked(c);
    }
    pthread_mutex_unlock(&env->lock);
    if (a != NULL)
        up_attempt_put(a);
}

static void take_id_locked(struct up_chunk *c)
{
    VS_ASSERT(upload_session_take_locked(c->session, VS_ID_CHUNK, &c->id));
    c->has_id = true;
}

static void id_served_locked(struct up_id_request *w, int status)
{
    struct up_chunk *c = vs_container_of(w, struct up_chunk, id_request);

    if (status < 0) {
        /* c->upload is set: a freed upload has removed its requests for ids. */
        upload_fail_locked(c->upload, c->index, status);
        return;
    }
    take_id_locked(c);
    if (c->state == UP_QUEUED) /* Only an encrypted chunk waits for that. */
        up_chunk_slots_locked(c->env);
    if (!c->coded)
        return;
    c->coded = false;
    vs_exec_run(c->env->exec, &c->job, put_job);
}

/* ---- creating and freeing a chunk ---- */

int up_chunk_new_locked(struct upload *u, size_t index, uint32_t bytes)
{
    struct upload_env *env = u->env;
    struct up_chunk *c = calloc(1, sizeof(*c));
    int r;

    if (c == NULL)
        return -ENOMEM;
    c->env = env;
    c->upload = u;
    c->session = u->session;
    c->index = index;
    c->offset = u->window_from;
    c->bytes = bytes;
    c->stored_bytes = env->key != NULL ? (uint32_t)crypt_stored_bytes(bytes) : bytes;
    c->turn = u->ino + u->chunk_seq + index;
    c->form = u->form;
    c->note = (struct frag_note){ .chunk_bytes = c->stored_bytes, .inode = u->ino };
    if (env->key == NULL) {
        c->note.chunk_seq = u->chunk_seq + (uint32_t)index;
        c->note.file_offset = c->offset;
        c->note.name_bytes = u->name_bytes;
        memcpy(c->note.name, u->name, u->name_bytes);
    }
    vs_list_init(&c->pieces);
    vs_list_init(&c->old);
    vs_list_init(&c->of_upload);
    vs_list_init(&c->queue);
    vs_list_init(&c->id_request.link);
    c->id_request.served = id_served_locked;
    r = upload_window_take_locked(u, bytes, &c->pieces, &c->in_place);
    if (r < 0) {
        upload_pieces_free(&c->pieces);
        free(c);
        upload_uncharge_locked(env, bytes);
        return r;
    }
    c->charged = bytes;
    c->hashed = !u->hash.known;
    vs_list_add_tail(&u->live, &c->of_upload);
    u->unplaced++;
    env->chunks++;
    upload_object_locked(env);
    upload_session_user_locked(c->session);
    up_burst_add_locked(c);
    upload_session_request_id_locked(c->session, &c->id_request);
    return 0;
}

static void chunk_free_locked(struct up_chunk *c)
{
    struct upload_env *env = c->env;
    struct upload_session *session = c->session;
    struct up_attempt *a;
    uint64_t charged = c->charged + c->parity_charged;

    vs_list_del(&c->of_upload);
    vs_list_del(&c->queue);
    vs_list_del(&c->id_request.link);
    upload_pieces_free(&c->pieces);
    pool_buf_put(c->buf);
    pool_buf_put(c->stored);
    if (c->attempt != NULL)
        up_attempt_leave_locked(c->attempt, false);
    while ((a = vs_list_first(&c->old, struct up_attempt, link)) != NULL)
        up_attempt_leave_locked(a, false);
    free(c);
    env->chunks--;
    upload_uncharge_locked(env, charged);
    upload_session_user_end_locked(session);
    upload_object_end_locked(env);
}

/* Give up an id that will not be in a manifest, because fragments may be stored under it. */
static void give_up_locked(struct up_chunk *c)
{
    if (c->has_id && !c->given_up)
        upload_session_give_up_locked(c->session, &c->id);
    c->given_up = c->has_id;
}

void up_chunk_end_locked(struct up_chunk *c)
{
    struct upload_env *env = c->env;
    struct upload *u = c->upload;

    give_up_locked(c);
    up_chunk_move_locked(c, UP_ENDED);
    if (u != NULL)
        u->unplaced--;
    chunk_free_locked(c);
    up_chunk_slots_locked(env);
    if (u != NULL)
        upload_finish_if_done_locked(u);
}

void up_chunk_fail_locked(struct up_chunk *c, int status)
{
    if (c->upload != NULL)
        upload_fail_locked(c->upload, c->index, status);
    up_chunk_end_locked(c);
}

void up_chunk_release_if_done_locked(struct up_chunk *c)
{
    struct upload *u = c->upload;

    if (c->state != UP_PLACED || !c->hashed)
        return;
    chunk_free_locked(c);
    if (u != NULL)
        upload_finish_if_done_locked(u);
}

void up_chunk_placed_locked(struct up_chunk *c)
{
    struct upload *u = c->upload;
    struct mf_chunk *entry = &u->chunks[c->index];
    struct up_attempt *a;

    up_chunk_move_locked(c, UP_PLACED);
    entry->id = c->id;
    entry->crc = c->crc;
    entry->encrypted = entry->is_crc_keyed = c->env->key != NULL;
    entry->red = c->attempt->place.red;
    u->stored_bytes += (uint64_t)c->attempt->fragment_bytes * c->attempt->place.count;
    u->degraded += c->attempt->place.is_weak;
    u->unplaced--;
    up_attempt_leave_locked(c->attempt, false);
    c->attempt = NULL;
    while ((a = vs_list_first(&c->old, struct up_attempt, link)) != NULL)
        up_attempt_leave_locked(a, true);
    if (c->hashed)
        up_chunk_release_if_done_locked(c);
    else
        upload_finish_if_done_locked(u);
}

void up_chunk_unwanted_locked(struct up_chunk *c)
{
    vs_list_del(&c->id_request.link); /* it needs no id any more */
    if (c->state == UP_QUEUED || (c->state == UP_CODING && c->coded)) {
        up_chunk_end_locked(c);
    } else if (c->state == UP_PLACED) {
        c->hashed = true;
        up_chunk_release_if_done_locked(c);
    }
}

void up_chunk_detach_locked(struct up_chunk *c)
{
    if (c->state != UP_PLACED)
        give_up_locked(c);
    vs_list_del(&c->of_upload);
    c->upload = NULL;
    up_chunk_unwanted_locked(c);
}
