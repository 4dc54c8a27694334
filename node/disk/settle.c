/* The end of recovery, when all files have been read.
 *
 * Happy path: every entry has its record in a file, and the counters are summed up.
 * Failure modes: entries whose file is missing or too short are dropped and counted; broken records
 * are counted as corrupt when they are known to have been durable, and as unknown otherwise.
 * Payloads that a TOMB deletes are punched again, because the crash may have come between the TOMB
 * and the punch; but only if the record at that place is the one that the TOMB names. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "node/disk/replay.h"

#include <string.h>

static uint64_t durable_to(const struct sb_replay *rp, uint64_t run_seq)
{
    for (uint32_t i = 0; i < rp->runs_count; i++)
        if (rp->runs[i].run_seq == run_seq)
            return rp->runs[i].synced_seq;
    return 0;
}

/* ---- records that replaced a damaged one and may be torn ---- */

/* Return the number of intact blocks of a record's payload on the disk; 0 if it cannot be read. */
static unsigned good_blocks(struct sb_store *s, uint64_t sb, uint32_t offset_block)
{
    alignas(SB_BLOCK_BYTES) uint8_t buf[FRAG_BLOCK_BYTES];
    const struct sb_file *f = sb_files_find(&s->files, sb);
    uint64_t at = (uint64_t)offset_block * SB_BLOCK_BYTES;
    char name[SB_NAME_BYTES];
    struct sb_record rec;
    struct vs_file *direct;
    unsigned good = 0;

    sb_name(sb, name);
    if (f == NULL || sb_open_direct(s->io, name, &direct) < 0)
        return 0;
    if (sb_file_read_record(direct, sb, f->salt, at, &rec) < 0)
        rec.payload_bytes = 0;
    for (unsigned i = 0; i < frag_blocks(rec.payload_bytes); i++) {
        size_t len = frag_block_bytes(rec.payload_bytes, i);

        at = rec.offset + SB_BLOCK_BYTES + (uint64_t)i * FRAG_BLOCK_BYTES;
        good += vs_file_pread_full(direct, buf, sb_padded(len), at) == 0 &&
                vs_crc32c(0, buf, len) == rec.crc[i];
    }
    vs_file_close(direct);
    return good;
}

/* Punch a torn record, as if its write had never begun. A TOMB is no solution, because it would
 * also delete the older record. Returns 1, or 0 when the disk has no room even for a punch. */
static int torn_erase(struct sb_store *s, const struct sb_replay_data *d)
{
    uint64_t at = (uint64_t)d->offset_block * SB_BLOCK_BYTES;
    uint64_t bytes = (uint64_t)sb_record_blocks(d->payload_bytes) * SB_BLOCK_BYTES;
    struct sb_file *f;
    int r;

    if (s->is_immutable)
        return 1; /* It is ignored now, and punched by the next writable open. */
    r = sb_files_pin(&s->files, d->sb, &f);
    if (r < 0)
        return r;
    r = vs_file_punch(f->fd, at, bytes);
    if (r == -ENOSPC && sb_ballast_release(s))
        r = vs_file_punch(f->fd, at, bytes);
    if (r == 0)
        r = vs_file_fdatasync(f->fd);
    sb_files_unpin(&s->files, f);
    return r == -ENOSPC ? 0 : r < 0 ? r : 1;
}

/* Decide between a torn record and the older one of its key. 1: the older one stays, and the torn
 * one was punched; 0: the torn one is to be applied like any other. */
static int settle_torn(struct sb_replay *rp, const struct sb_replay_data *d)
{
    struct sb_store *s = rp->store;
    struct sb_entry e;
    const struct sb_file *f = sb_files_find(&s->files, d->sb);

    if (!sb_index_find(&s->index, &d->key, &e) || f == NULL || (e.flags & SB_DEAD) != 0 ||
        sb_entry_birth(&e) > d->birth || d->birth <= durable_to(rp, f->run_seq))
        return 0;
    return good_blocks(s, e.sb, e.offset_block) > good_blocks(s, d->sb, d->offset_block)
               ? torn_erase(s, d)
               : 0;
}

static int settle_all_torn(struct sb_replay *rp)
{
    for (uint32_t i = 0; i < rp->torn_count; i++) {
        struct sb_replay_data *d = &rp->torn[i];
        int r = settle_torn(rp, d);

        if (r == 0) {
            r = sb_replay_data(rp, d);
            d->sb = 0;
        }
        if (r < 0)
            return r;
    }
    /* The last record comes first, because the record before a punched one may have been punched,
     * too. */
    for (uint32_t i = rp->torn_count; i-- > 0;) {
        struct sb_file *f = sb_files_find(&rp->store->files, rp->torn[i].sb);

        if (f == NULL)
            continue;
        f->records--;
        if (f->last_seq == rp->torn[i].birth)
            f->last_seq = rp->torn[i].seq_before;
    }
    return 0;
}

/* ---- entries without a record ---- */

/* Say whether the record of an entry is inside an existing file. */
static bool entry_in_file(const struct sb_entry *e, const struct sb_file *f)
{
    uint64_t end = (uint64_t)e->offset_block + sb_record_blocks(e->payload_bytes);

    return f != NULL && end * SB_BLOCK_BYTES <= f->allocated_to;
}

/* `*last` is the file of the entry before, or NULL. Neighbouring keys mostly share their file. */
static int settle_entry(struct sb_replay *rp, const struct sb_entry *e, struct sb_file **last)
{
    struct sb_store *s = rp->store;
    struct frag_key key = sb_entry_key(e);
    struct sb_file *f;

    if ((e->flags & SB_DEAD) != 0)
        return sb_index_remove(&s->index, &key);
    f = *last = *last != NULL && (*last)->id == e->sb ? *last : sb_files_find(&s->files, e->sb);
    if (!entry_in_file(e, f)) {
        rp->result.corrupt++;
        rp->result.clean = false;
        sb_changes_add(&s->changes, &key);
        return sb_index_remove(&s->index, &key);
    }
    f->live++;
    f->live_bytes += e->payload_bytes;
    s->live++;
    store_held_change(&s->held, &key, (e->flags & SB_BAD) != 0, 1);
    s->live_bytes += e->payload_bytes;
    return 0;
}

static int settle_entries(struct sb_replay *rp)
{
    struct sb_slice slice = { 0 };
    struct sb_file *last = NULL;
    int r = 0;

    while (r == 0 && sb_slice_next(rp->store, &slice))
        for (uint32_t i = 0; r == 0 && i < slice.count; i++)
            r = settle_entry(rp, &slice.v[i], &last);
    return r;
}

/* ---- counting broken records ---- */

/* Return the last sequence number that was reserved in file `sb`, which the header of the next file
 * tells; UINT64_MAX when it is unknown. */
static uint64_t last_reserved(const struct sb_replay *rp, uint64_t sb)
{
    struct sb_files *files = &rp->store->files;
    const struct sb_file *f;

    for (f = sb_files_after(files, sb); f != NULL; f = sb_files_after(files, f->id))
        if (f->prev_sb == sb)
            return f->prev_seq;
    return UINT64_MAX;
}

/* Say whether a broken end of file `f` may be an interrupted SEAL. Only the header of the next file
 * can rule that out, and that file may have been removed. */
static bool may_be_seal(const struct sb_replay *rp, const struct sb_file *f,
                        const struct sb_broken *b)
{
    return b->seq > f->last_seq && last_reserved(rp, f->id) == UINT64_MAX &&
           sb_files_after(&rp->store->files, f->id) != NULL;
}

static void settle_broken(struct sb_replay *rp, const struct sb_broken *b)
{
    struct sb_store *s = rp->store;
    struct sb_file *f = sb_files_find(&s->files, b->sb);
    bool was_durable = b->seq <= durable_to(rp, b->run_seq);

    if (b->key.generation != 0) {
        struct sb_entry e;

        if (!sb_index_find(&s->index, &b->key, &e) || e.sb != b->sb ||
            e.offset_block != b->offset_block)
            /* The fragment was deleted or replaced later, so its payload may have been punched. */
            return;
        s->held.damaged += (e.flags & SB_BAD) == 0 && frag_sum_counts(&b->key);
        e.flags |= SB_BAD;
        VS_ASSERT(sb_index_set(&s->index, &e) == 0);
        sb_changes_add(&s->changes, &b->key);
    } else if (b->seq > last_reserved(rp, b->sb)) {
        return; /* This is after all records of the file: a SEAL whose write was interrupted. */
    } else if (f != NULL && was_durable) {
        f->keep = true; /* The broken part may have held a TOMB that is still needed. */
        was_durable = !may_be_seal(rp, f, b);
    }
    if (was_durable)
        rp->result.corrupt++;
    else
        rp->result.unknown++;
}

/* Say whether a broken part was found at the end of file `f`. */
static bool broken_end(const struct sb_replay *rp, const struct sb_file *f)
{
    for (uint32_t i = 0; i < rp->broken_count; i++)
        if (rp->broken[i].sb == f->id && rp->broken[i].seq > f->last_seq)
            return true;
    return false;
}

/* Count the files whose last records are missing. The header of each file names the last sequence
 * number of the file before it. */
static void settle_tails(struct sb_replay *rp)
{
    struct sb_store *s = rp->store;
    struct sb_file *f;

    for (f = sb_files_after(&s->files, 0); f != NULL; f = sb_files_after(&s->files, f->id)) {
        const struct sb_file *before = sb_files_find(&s->files, f->prev_sb);

        if (before == NULL || before->last_seq >= f->prev_seq || broken_end(rp, before))
            continue;
        if (before->run_seq != f->run_seq ||
            sb_replay_next_seq(before, before->last_seq) <= durable_to(rp, before->run_seq))
            rp->result.corrupt++;
        else
            rp->result.unknown++;
    }
}

/* ---- punching again what TOMBs delete ---- */

/* Queue the record that a TOMB names for punching, if it is still there and older than the TOMB. */
static int settle_named(struct sb_store *s, const struct sb_tomb_work *w)
{
    const struct sb_tomb *t = &w->tomb;
    struct sb_record rec;
    struct sb_file *f;
    int r;

    if (w->payload_bytes > 0) {
        sb_dead_add(s, t->sb, t->offset, w->payload_bytes);
        return 0;
    }
    if (sb_files_pin(&s->files, t->sb, &f) < 0)
        return 0;
    r = sb_file_read_record(f->fd, f->id, f->salt, t->offset, &rec);
    sb_files_unpin(&s->files, f);
    if (r == -VS_ENEWER)
        return r;
    if (r == 0 && rec.type == SB_DATA && frag_key_cmp(&rec.key, &t->key) == 0 &&
        rec.birth < t->birth)
        sb_dead_add(s, t->sb, t->offset, rec.payload_bytes);
    return 0;
}

int sb_replay_settle(struct sb_replay *rp)
{
    int r = settle_all_torn(rp);

    if (r == 0)
        r = settle_entries(rp);
    for (uint32_t i = 0; r == 0 && i < rp->named.count; i++)
        r = settle_named(rp->store, &rp->named.v[i]);
    if (r < 0)
        return r;
    for (uint32_t i = 0; i < rp->broken_count; i++)
        settle_broken(rp, &rp->broken[i]);
    settle_tails(rp);
    return 0;
}
