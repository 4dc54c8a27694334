/* burst: holds the chunks of concurrent uploads back, and sends those of one upload together.
 *
 * A node appends fragments in the order of their arrival. Without bursts the fragments of
 * concurrent uploads would alternate on a hard disk, and playback would seek for each of them.
 *
 * Happy path: a lone upload is never held back. Otherwise its chunks are sent when they make a full
 * burst, or when it has the longest burst and memory is getting short; with n uploads a burst has
 * about 1/n of the budget. A flush, a pause, or a writer that stops sends them, too. Held chunks
 * are not committed, so a crash loses nothing that it would not lose anyway. Nothing can fail. */
#include "ingest/put/chunk.h"

#define BURST_CHUNKS     16                /* a full burst: 22 MiB on each disk with 3+2 */
#define BURST_QUIET_NS   (5 * VS_NS_PER_S) /* without a new chunk: the writer has stopped */
/* Chunks in flight that keep the disks busy. A burst that is not full waits for fewer than these,
 * because it grows meanwhile. */
#define BURST_BUSY_SLOTS 6

void up_burst_note_stores_locked(struct upload_env *env, const struct up_candidate *stores,
                                 unsigned count)
{
    env->has_disks = false;
    for (unsigned i = 0; i < count && !env->has_disks; i++)
        env->has_disks = stores[i].up && stores[i].place != VS_PLACE_BUCKET;
}

static unsigned burst_chunks(struct upload *u)
{
    unsigned count = 0;

    for (const struct vs_list *l = u->burst.next; l != &u->burst; l = l->next)
        count++;
    return count;
}

static bool is_streaming(const struct upload *u, int64_t now_ns)
{
    return u->chunk_count > 0 && u->flush == NULL && u->status == 0 &&
           now_ns - u->last_cut_ns < BURST_QUIET_NS;
}

static bool has_rival(const struct upload *u, int64_t now_ns)
{
    struct upload *other;

    vs_list_each (other, &u->env->uploads, link)
        if (other->ino != u->ino && is_streaming(other, now_ns))
            return true;
    return false;
}

void upload_burst_send_locked(struct upload *u)
{
    vs_list_splice_tail(&u->env->queued, &u->burst);
    up_chunk_slots_locked(u->env);
}

void up_burst_free_memory_locked(struct upload_env *env)
{
    struct upload *longest = NULL, *u;
    unsigned most = 0;

    if (env->slots >= BURST_BUSY_SLOTS || !vs_list_empty(&env->queued))
        return;
    vs_list_each (u, &env->uploads, link) {
        unsigned count = burst_chunks(u);

        if (count > most) {
            most = count;
            longest = u;
        }
    }
    if (longest != NULL)
        upload_burst_send_locked(longest);
}

void up_burst_add_locked(struct up_chunk *c)
{
    struct upload *u = c->upload;
    struct upload_env *env = c->env;

    u->last_cut_ns = upload_now_ns(env);
    vs_list_add_tail(&u->burst, &c->queue);
    if (!env->has_disks || u->flush != NULL || u->paused || burst_chunks(u) >= BURST_CHUNKS ||
        !has_rival(u, u->last_cut_ns)) {
        upload_burst_send_locked(u);
        return;
    }
    up_watch_locked(env);
    if (env->used > env->budget - env->budget / 8) /* before the writers have to wait */
        up_burst_free_memory_locked(env);
}

bool up_burst_watch_locked(struct upload_env *env)
{
    int64_t now_ns = upload_now_ns(env);
    bool is_holding = false;
    struct upload *u;

    vs_list_each (u, &env->uploads, link) {
        if (!vs_list_empty(&u->burst) && !is_streaming(u, now_ns))
            upload_burst_send_locked(u);
        is_holding = is_holding || !vs_list_empty(&u->burst);
    }
    return is_holding;
}
