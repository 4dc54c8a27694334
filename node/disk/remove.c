/* Removes files without live records.
 *
 * Happy path, in this order: TOMBs in the file that are still needed, because the deleted record is
 * in a file that stays, are written again to the active file; a checkpoint marks the file as
 * doomed; the file is unlinked and the directory synced. A crash between these steps leaves either
 * the file with its TOMBs, or a checkpoint by which the next start removes it unread.
 * Failure modes: without room for TOMBs or checkpoint the file stays for now. A file that cannot be
 * read to its end is kept, because it may hold a TOMB that is needed. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/checkpoint.h"
#include "node/disk/impl.h"
#include "node/disk/walk.h"

#include <inttypes.h>

#define REMOVE_MAX 64u /* number of files that one pass removes */

struct removal {
    struct sb_store *s;
    uint64_t ids[REMOVE_MAX]; /* the chosen files, ascending */
    unsigned count;
    struct sb_tombs tombs; /* entries to write again */
    uint64_t walking;      /* id of the file that is being read */
    uint32_t records;      /* number of records found in it */
    bool broken;
};

/* ---- choosing the files ---- */

/* Say whether the file has no live or pending record and may be removed. The caller holds
 * s->lock. */
static bool removable(const struct sb_file *f)
{
    return f->live == 0 && f->pending == 0 && !f->to_seal && !f->keep &&
           (f->state == SB_STATE_SEALED || f->state == SB_STATE_CLOSED);
}

static void choose_files(struct removal *rm)
{
    struct sb_store *s = rm->s;
    struct sb_file *f;
    VS_LOCK_SCOPE(&s->lock);

    for (f = sb_files_after(&s->files, 0); f != NULL && rm->count < REMOVE_MAX;
         f = sb_files_after(&s->files, f->id))
        if (removable(f))
            rm->ids[rm->count++] = f->id;
}

/* ---- TOMBs that are still needed ---- */

/* Files are unlinked in ascending order. Say whether `sb` is removed before the file that is being
 * read. */
static bool is_removed_before(const struct removal *rm, uint64_t sb)
{
    for (unsigned i = 0; i < rm->count && rm->ids[i] < rm->walking; i++)
        if (rm->ids[i] == sb)
            return true;
    return false;
}

static bool is_tomb_needed(const struct removal *rm, const struct sb_tomb *t)
{
    return t->sb != rm->walking && sb_files_find(&rm->s->files, t->sb) != NULL &&
           !is_removed_before(rm, t->sb);
}

static int on_record(void *arg, const struct sb_walk_record *wr)
{
    struct removal *rm = arg;
    int count;

    if (sb_checkpoint_if_due(rm->s) < 0)
        return -VS_EDOWN;
    if (!wr->good)
        rm->broken = true;
    rm->records += wr->rec->type != SB_SEAL;
    if (!wr->good || wr->rec->type != SB_TOMB)
        return 0;
    count = sb_tomb_count(wr->rec->payload_bytes);
    for (int i = 0; i < count; i++) {
        struct sb_tomb_work w = { 0 };
        int r;

        if (sb_tomb_decode(wr->payload, (unsigned)i, &w.tomb) < 0 || !is_tomb_needed(rm, &w.tomb))
            continue;
        r = sb_tombs_add(&rm->tombs, &w);
        if (r < 0)
            return r;
    }
    return 0;
}

/* Collect the needed TOMB entries of one file. -VS_ECORRUPT: the file must be kept. */
static int collect_tombs(struct removal *rm, uint64_t id)
{
    struct sb_walk w = {
        .id = id,
        .from = SB_RECORDS_OFFSET,
        .check = SB_WALK_HEADERS,
        .arg = rm,
        .record = on_record,
    };
    struct sb_file *f;
    int r;

    r = sb_files_pin(&rm->s->files, id, &f);
    if (r == -ENOENT)
        return 0; /* The file was removed already, so it has no TOMBs to keep. */
    if (r < 0)
        return r;
    w.f = f->fd;
    w.salt = f->salt;
    w.to = f->allocated_to;
    w.last_seq = f->prev_seq;
    rm->walking = id;
    rm->broken = false;
    rm->records = 0;
    r = sb_walk_run(&w);
    /* A gap without a missing record is allowed: a torn write leaves one. */
    if (r == 0 && (rm->broken || rm->records != f->records))
        r = -VS_ECORRUPT;
    sb_files_unpin(&rm->s->files, f);
    return r;
}

/* Read all chosen files. A file that cannot be read is taken out of the choice. */
static int collect_all_tombs(struct removal *rm)
{
    unsigned i = 0;

    while (i < rm->count) {
        uint32_t before = rm->tombs.count;
        int r = collect_tombs(rm, rm->ids[i]);

        if (r == -ENOMEM)
            return r;
        if (r == 0) {
            i++;
            continue;
        }
        pthread_mutex_lock(&rm->s->lock);
        sb_files_find(&rm->s->files, rm->ids[i])->keep = true;
        pthread_mutex_unlock(&rm->s->lock);
        rm->tombs.count = before;
        /* Dropping this file affects no other one: later files were not read yet, and the entries
         * of earlier ones do not depend on it. */
        for (unsigned j = i + 1; j < rm->count; j++)
            rm->ids[j - 1] = rm->ids[j];
        rm->count--;
    }
    return 0;
}

static int write_tombs(struct removal *rm)
{
    int r = 0;

    pthread_mutex_lock(&rm->s->lock);
    for (uint32_t i = 0; r == 0 && i < rm->tombs.count; i++)
        r = sb_tombs_add(&rm->s->tombs, &rm->tombs.v[i]);
    pthread_mutex_unlock(&rm->s->lock);
    return r < 0 ? r : sb_commit_tombs(rm->s);
}

/* ---- removing the chosen files ---- */

static void set_state(struct removal *rm, bool doomed)
{
    VS_LOCK_SCOPE(&rm->s->lock);

    for (unsigned i = 0; i < rm->count; i++) {
        struct sb_file *f = sb_files_find(&rm->s->files, rm->ids[i]);

        f->state = doomed ? SB_STATE_DOOMED : SB_STATE_CLOSED;
    }
}

static int unlink_one(struct sb_store *s, uint64_t id)
{
    char name[SB_NAME_BYTES];
    int r;

    sb_name(id, name);
    r = vs_io_unlink(s->io, name);
    if (r == 0 || r == -ENOENT)
        r = vs_io_sync_dir(s->io);
    if (r < 0) {
        sb_store_fail(s, r, "Removing superblock file %" PRIu64 " failed", id);
        return r;
    }
    /* A reader uses the file. The next pass takes it out of the table. */
    if (!sb_files_remove(&s->files, id)) {
        VS_LOCK_SCOPE(&s->lock);
        s->maint_wanted = true;
    }
    return 0;
}

/* Take files out of the table that were unlinked while a reader used them. */
static void forget_unlinked(struct sb_store *s)
{
    uint64_t ids[REMOVE_MAX];
    unsigned count = 0;
    struct sb_file *f;

    pthread_mutex_lock(&s->lock);
    for (f = sb_files_after(&s->files, 0); f != NULL && count < REMOVE_MAX;
         f = sb_files_after(&s->files, f->id))
        if (f->state == SB_STATE_DOOMED)
            ids[count++] = f->id;
    pthread_mutex_unlock(&s->lock);
    while (count > 0)
        (void)sb_files_remove(&s->files, ids[--count]);
}

void sb_maint_remove(struct sb_store *s)
{
    struct removal rm = { .s = s };
    int r;

    forget_unlinked(s);
    choose_files(&rm);
    if (rm.count == 0 || sb_store_is_down(s))
        return;
    r = collect_all_tombs(&rm);
    if (r == 0)
        r = write_tombs(&rm);
    sb_tombs_close(&rm.tombs);
    if (r < 0 || rm.count == 0)
        return;
    set_state(&rm, true);
    r = sb_checkpoint_write(s, SB_CKPT_SERVING);
    if (r < 0)
        set_state(&rm, false);
    for (unsigned i = 0; r == 0 && i < rm.count; i++)
        r = unlink_one(s, rm.ids[i]);
}
