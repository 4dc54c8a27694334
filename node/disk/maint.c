/* Maintenance of a store: punches deleted payloads, seals full files, removes files without live
 * records, writes checkpoints, and keeps a ballast file that is removed when a delete finds no
 * room.
 *
 * Happy path: one job at a time on an I/O thread, started by the commit thread when something is
 * due.
 * Failure modes: without room a job is done later; any other error of a write or a sync takes the
 * store down. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/checkpoint.h"
#include "node/disk/impl.h"

#include <inttypes.h>

#define PUNCH_STEP 256u /* payloads that are punched between two checks for a checkpoint */

bool sb_maint_due(struct sb_store *s)
{
    return s->state != STORE_DOWN && !s->is_immutable &&
           ((s->dead_count > 0 && !s->punch_postponed) || s->maint_wanted ||
            sb_checkpoint_is_due(s));
}

/* ---- punching deleted payloads ---- */

static int punch_one(struct sb_store *s, const struct sb_dead *d)
{
    struct sb_file *f;
    int r;

    r = sb_files_pin(&s->files, d->sb, &f);
    if (r < 0)
        return 0; /* The file was removed, which freed its blocks. */
    r = vs_file_punch(f->fd, d->offset, d->bytes);
    sb_files_unpin(&s->files, f);
    if (r < 0 && r != -ENOSPC) {
        sb_store_fail(s, r, "Punching a hole into superblock file %" PRIu64 " failed", d->sb);
        return -VS_EDOWN;
    }
    return r;
}

/* Say whether a reader holds this payload, because it is being sent from its file. The caller holds
 * s->lock. */
static bool is_held(const struct sb_store *s, const struct sb_dead *d)
{
    /* the record's header is in the block before the payload */
    uint64_t place = sb_place(d->sb, d->offset / SB_BLOCK_BYTES - 1);
    const struct store_hold *h;

    HASH_FIND(hh, s->holds, &place, sizeof(place), h);
    return h != NULL;
}

/* Return the index of the last entry that may be punched now, or -1. The search passes at most as
 * many entries as there are holds. The caller holds s->lock. */
static int64_t punch_next(const struct sb_store *s)
{
    int64_t at = (int64_t)s->dead_count - 1;

    while (at >= 0 && is_held(s, &s->dead[at]))
        at--;
    return at;
}

/* An entry stays in the list while its hole is punched, because scrub looks there for payloads that
 * are being punched. Only this function removes entries. */
void sb_maint_punch(struct sb_store *s, unsigned max)
{
    for (unsigned done = 0; done < max; done++) {
        struct sb_dead d;
        int64_t at;
        int r;

        pthread_mutex_lock(&s->lock);
        at = punch_next(s);
        if (at < 0 || s->state == STORE_DOWN) {
            s->punch_postponed = s->dead_count > 0;
            pthread_mutex_unlock(&s->lock);
            return;
        }
        d = s->dead[at];
        pthread_mutex_unlock(&s->lock);
        r = punch_one(s, &d);
        VS_LOCK_SCOPE(&s->lock);
        s->punch_postponed = r < 0;
        if (r < 0)
            return;
        s->dead[at] = s->dead[--s->dead_count];
    }
}

static void punch_all(struct sb_store *s)
{
    bool has_more;

    do {
        sb_maint_punch(s, PUNCH_STEP);
        pthread_mutex_lock(&s->lock);
        has_more = s->dead_count > 0 && !s->punch_postponed;
        pthread_mutex_unlock(&s->lock);
    } while (has_more && sb_checkpoint_if_due(s) == 0);
}

/* ---- the ballast file, whose space deletes can use on a full disk ---- */

bool sb_ballast_release(struct sb_store *s)
{
    bool had;

    pthread_mutex_lock(&s->lock);
    had = s->ballast;
    s->ballast = false;
    pthread_mutex_unlock(&s->lock);
    return had && vs_io_unlink(s->io, SB_BALLAST_NAME) == 0;
}

/* Create the ballast file if the disk has room for it beyond the reserve. */
void sb_maint_ballast(struct sb_store *s)
{
    struct vs_io_space space;
    struct vs_file *f;
    int r;

    if (s->ballast || vs_io_space(s->io, &space) < 0 ||
        space.free_bytes < sb_space_reserve(s, &space, SB_FOR_FILES) + SB_BALLAST_BYTES)
        return;
    r = vs_io_open(s->io, SB_BALLAST_NAME, VS_IO_WRITE | VS_IO_CREATE, &f);
    if (r < 0 && r != -EEXIST)
        return;
    if (r == 0) {
        r = vs_file_allocate(f, 0, SB_BALLAST_BYTES);
        vs_file_close(f);
        if (r < 0) {
            (void)vs_io_unlink(s->io, SB_BALLAST_NAME);
            return;
        }
    }
    VS_LOCK_SCOPE(&s->lock);
    s->ballast = true;
}

/* ---- running all maintenance ---- */

void sb_maint_run(struct sb_store *s)
{
    bool wanted;
    VS_LOCK_SCOPE(&s->maint_lock);

    pthread_mutex_lock(&s->lock);
    wanted = s->maint_wanted;
    s->maint_wanted = false;
    pthread_mutex_unlock(&s->lock);
    punch_all(s);
    /* Both functions look at every file, so they run only when there is something to seal or to
     * remove. */
    if (wanted) {
        sb_maint_seal(s);
        sb_maint_remove(s);
    }
    if (sb_checkpoint_if_due(s) == 0)
        sb_maint_ballast(s);
}

void sb_maint_job(struct vs_job *job)
{
    struct sb_store *s = vs_container_of(job, struct sb_store, maint_job);

    sb_maint_run(s);
    VS_LOCK_SCOPE(&s->lock);
    s->maint_running = false;
    pthread_cond_broadcast(&s->changed);
}
