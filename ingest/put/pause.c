/* pause: stops an upload between two chunks (see ingest/put/pause.h).
 *
 * Happy path: the chunks in flight are placed, and the list of chunks is returned. Failure modes:
 * the upload's error, which only shortens that list. */
#include "ingest/put/pause.h"
#include "common/base/assert.h"
#include "ingest/put/impl.h"

void upload_pause_finish_locked(struct upload *u)
{
    struct upload_flush *f = u->pause;

    if (f == NULL || u->unplaced > 0)
        return;
    u->pause = NULL;
    f->status = u->status;
    f->chunks = u->chunks;
    f->chunk_count = upload_valid_count(u);
    vs_exec_run(u->env->exec, &f->job, upload_flush_done_job);
}

void upload_pause(struct upload *u, struct upload_flush *f)
{
    upload_flush_fn *done = f->done;
    VS_LOCK_SCOPE(&u->env->lock);

    VS_ASSERT(!u->paused && !u->freed);
    *f = (struct upload_flush){ .done = done };
    u->paused = true;
    u->pause = f;
    upload_burst_send_locked(u);
    upload_room_end_locked(u, 0);
    upload_pause_finish_locked(u);
}

void upload_resume(struct upload *u, struct upload_session *next)
{
    VS_LOCK_SCOPE(&u->env->lock);

    VS_ASSERT(u->paused && u->pause == NULL && !u->appending);
    u->paused = false;
    if (next != NULL) {
        u->session = next;
        u->committed_count = upload_valid_count(u);
    }
    if (u->flush == NULL)
        upload_cut_due_locked(u, false, false);
    upload_rooms_locked(u->env);
}

void upload_session_give_up(struct upload_session *s, const struct vs_id *id)
{
    VS_LOCK_SCOPE(&s->env->lock);

    if (!vs_id_is_zero(id))
        upload_session_give_up_locked(s, id);
}

void upload_session_clear_error(struct upload_session *s)
{
    VS_LOCK_SCOPE(&s->env->lock);

    s->status = 0;
}
