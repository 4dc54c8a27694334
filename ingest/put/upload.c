/* upload: the functions that the owner of an upload calls. They are described in the header.
 *
 * Happy path: append copies bytes into the window and cuts it where the plan says so. A flush cuts
 * the rest, and is done when every chunk is placed and hashed. Failure modes: the first error is
 * sticky. It ends the failed chunk and all later ones as soon as nothing works on them, ends the
 * wait of a writer, and is returned by the flush. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "ingest/put/chunk.h"

#include <stdlib.h>
#include <string.h>

int upload_new(struct upload **ret, struct upload_env *env, const struct upload_config *config)
{
    struct upload *u = calloc(1, sizeof(*u));

    if (u == NULL)
        return -ENOMEM;
    if (vs_sha_new(&u->hash.sha) < 0) {
        free(u);
        return -ENOMEM;
    }
    u->env = env;
    u->session = config->session;
    u->disks = config->disks != NULL ? config->disks : &u->own_disks;
    u->ino = config->ino;
    u->start = u->end = u->window_from = config->offset;
    u->chunk_seq = config->chunk_seq;
    u->live_cut = config->live_cut && config->offset == 0;
    u->allow_inline = config->allow_inline;
    u->inline_bytes_max =
        config->inline_bytes_max > 0 ? config->inline_bytes_max : NS_INLINE_BYTES_MAX;
    u->is_one_chunk = config->is_one_chunk;
    u->name_bytes =
        (uint16_t)(config->name_len < sizeof(u->name) ? config->name_len : sizeof(u->name));
    if (u->name_bytes > 0)
        memcpy(u->name, config->name, u->name_bytes);
    u->next_start_ms = UINT32_MAX;
    u->failed_index = SIZE_MAX;
    u->hold_bytes = UPLOAD_HOLD_BYTES_MAX;
    if (u->hold_bytes > env->budget / 2)
        u->hold_bytes = env->budget / 2;
    if (u->hold_bytes < CUT_MAX_BYTES)
        u->hold_bytes = CUT_MAX_BYTES;
    u->hash.known = true;
    vs_list_init(&u->window);
    vs_list_init(&u->live);
    vs_list_init(&u->burst);
    vs_list_init(&u->room_link);

    pthread_mutex_lock(&env->lock);
    vs_list_add_tail(&env->uploads, &u->link);
    upload_object_locked(env);
    pthread_mutex_unlock(&env->lock);
    *ret = u;
    return 0;
}

void upload_set_form(struct upload *u, const struct vs_form *form)
{
    VS_LOCK_SCOPE(&u->env->lock);
    u->form = *form;
}

/* ---- creating and freeing an upload ---- */

static void destroy_job(struct vs_job *job)
{
    struct upload *u = vs_container_of(job, struct upload, destroy_job);
    struct upload_env *env = u->env;

    cutter_live_free(u->cut.cutter);
    cut_plan_close(&u->plan);
    vs_sha_free(u->hash.sha);
    free(u->chunks);
    free(u->start_ms);
    free(u);
    VS_LOCK_SCOPE(&env->lock);
    upload_object_end_locked(env);
}

static void destroy_if_unused_locked(struct upload *u)
{
    if (!u->freed || u->busy > 0)
        return;
    vs_exec_run(u->env->exec, &u->destroy_job, destroy_job);
}

void upload_job_begin_locked(struct upload *u)
{
    u->busy++;
}

void upload_job_end_locked(struct upload *u)
{
    VS_ASSERT(u->busy > 0);
    u->busy--;
    destroy_if_unused_locked(u);
}

/* Give up the ids of the placed chunks from index `first` on, which will not be in a manifest. */
static void give_up_placed_locked(struct upload *u, size_t first)
{
    for (size_t i = first; i < upload_valid_count(u); i++) {
        if (!vs_id_is_zero(&u->chunks[i].id))
            upload_session_give_up_locked(u->session, &u->chunks[i].id);
    }
}

void upload_free(struct upload *u)
{
    struct upload_env *env;
    struct up_chunk *c;

    if (u == NULL)
        return;
    env = u->env;
    VS_LOCK_SCOPE(&env->lock);
    VS_ASSERT(!u->freed && !u->appending && u->pause == NULL);
    if (!u->flushed || u->status < 0)
        give_up_placed_locked(u, u->committed_count);
    vs_list_del(&u->link);
    upload_room_end_locked(u, -ECANCELED);
    u->freed = true;
    while ((c = vs_list_first(&u->live, struct up_chunk, of_upload)) != NULL)
        up_chunk_detach_locked(c);
    upload_window_drop_locked(u);
    destroy_if_unused_locked(u);
}

void upload_fail_locked(struct upload *u, size_t index, int status)
{
    size_t failed_before = u->failed_index;
    struct up_chunk *c;

    VS_ASSERT(status < 0);
    if (index >= failed_before)
        return;
    give_up_placed_locked(u, index);
    u->failed_index = index;
    if (u->status == 0) {
        u->status = status;
        upload_room_end_locked(u, status);
        if (!u->appending) /* If the writer is appending, append_some_locked() drops it. */
            upload_window_drop_locked(u);
        upload_hash_give_up_locked(u);
    }
    vs_list_each (c, &u->live, of_upload)
        if (c->index >= index && c->index < failed_before)
            up_chunk_unwanted_locked(c);
    upload_finish_if_done_locked(u);
}

/* ---- writing bytes and holes ---- */

static void room_job(struct vs_job *job)
{
    struct upload_room *room = vs_container_of(job, struct upload_room, job);

    room->done(room);
}

void upload_room_end_locked(struct upload *u, int status)
{
    struct upload_room *room = u->room;

    if (room == NULL)
        return;
    u->room = NULL;
    vs_list_del(&u->room_link);
    room->status = status;
    vs_exec_run(u->env->exec, &room->job, room_job);
}

/* Copy as much as fits into one piece. Returns the number of bytes, or the upload's error. */
static int64_t append_some_locked(struct upload *u, const uint8_t *bytes, size_t len)
{
    struct up_piece *p;
    size_t n;

    if (!u->planned && upload_held(u) >= UPLOAD_SMALL_BYTES)
        upload_plan_locked(u, true);
    if (u->status < 0)
        return u->status;
    p = upload_window_tail_locked(u);
    if (p == NULL) {
        upload_fail_locked(u, u->chunk_count, -ENOMEM);
        return u->status;
    }
    n = p->bytes_max - p->bytes < len ? p->bytes_max - p->bytes : len;

    u->appending = true;
    pthread_mutex_unlock(&u->env->lock);
    memcpy(p->buf->bytes + p->from + p->bytes, bytes, n);
    pthread_mutex_lock(&u->env->lock);
    u->appending = false;
    if (u->status < 0) {
        upload_window_drop_locked(u);
        return u->status;
    }
    p->bytes += n;
    u->end += n;
    u->env->used += n;
    upload_cut_due_locked(u, false, false);
    return (int64_t)n;
}

int upload_append(struct upload *u, const void *bytes, size_t len, struct upload_room *room)
{
    struct upload_env *env = u->env;
    const uint8_t *at = bytes;
    VS_LOCK_SCOPE(&env->lock);

    VS_ASSERT(u->flush == NULL && u->room == NULL);
    while (len > 0) {
        int64_t n = append_some_locked(u, at, len);

        if (n < 0)
            return (int)n;
        at += n;
        len -= (size_t)n;
    }
    upload_live_feed_locked(u);
    if (u->status < 0)
        return u->status;
    if (env->used <= env->budget && !u->cut.lagging)
        return 0;
    u->room = room;
    vs_list_add_tail(&env->rooms, &u->room_link);
    upload_rooms_locked(env);
    return 1;
}

static int hole_entry_locked(struct upload *u, uint64_t bytes)
{
    struct mf_chunk hole = { .offset = u->end, .bytes = bytes, .cut = MF_CUT_END };

    u->hash.hole_bytes += bytes;
    if (u->hash.hole_bytes > UPLOAD_HASH_HOLES_MAX)
        upload_hash_give_up_locked(u);
    return upload_entry_locked(u, &hole, UINT32_MAX);
}

int upload_hole(struct upload *u, uint64_t bytes)
{
    int r;
    VS_LOCK_SCOPE(&u->env->lock);

    VS_ASSERT(u->flush == NULL && u->room == NULL && !u->paused);
    if (u->status == 0 && bytes > 0) {
        upload_cut_rest_locked(u);
        r = u->status == 0 ? hole_entry_locked(u, bytes) : u->status;
        if (r < 0)
            upload_fail_locked(u, u->chunk_count, r);
    }
    if (u->status < 0 || bytes == 0)
        return u->status;
    u->end += bytes;
    u->window_from = u->end;
    u->next_start_ms = UINT32_MAX;
    if (u->planned)
        cut_plan_reset(&u->plan, u->end);
    upload_hash_locked(u);
    return 0;
}

uint64_t upload_end(const struct upload *u)
{
    VS_LOCK_SCOPE(&u->env->lock);

    return u->end;
}

uint32_t upload_chunk_start_ms(const struct upload *u, size_t i)
{
    VS_LOCK_SCOPE(&u->env->lock);

    return i < u->chunk_count ? u->start_ms[i] : UINT32_MAX;
}
