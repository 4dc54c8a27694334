/* Scrub: reads a superblock file from end to end and verifies everything in it.
 *
 * Happy path: a walk with all checks, around the page cache, up to the last committed record.
 * Failure modes: a damaged live fragment is marked and reported; a damaged TOMB, SEAL or header of
 * a file is counted, and so is a missing record. A damaged header of a file is repaired from its
 * second copy. Fragments are repaired from other stores, by a put that replaces the damaged one. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/checkpoint.h"
#include "node/disk/ident.h"
#include "node/disk/walk.h"

#include <inttypes.h>

struct scrub {
    struct sb_store *s;
    const struct sb_file *f; /* pinned while it is read */
    /* number of records that the file should have and the walk has not found yet */
    uint32_t records;
    bool sealed; /* whether the walk has found the SEAL */
    int count;
    struct vs_file *direct;
    bool is_rereading; /* whether reread_record() runs */
};

/* ---- counting damage ---- */

/* Count damage that concerns no live fragment. */
static void count_other(struct scrub *sc)
{
    VS_LOCK_SCOPE(&sc->s->lock);

    sc->count++;
    sc->s->corrupt_records++;
}

enum { PLACE_LIVE, PLACE_DEAD };

/* Say whether the index points to this record. If it does and the record is not `good`, mark it as
 * damaged. */
static int place_of(struct scrub *sc, const struct sb_record *rec, bool good)
{
    struct sb_entry e;
    VS_LOCK_SCOPE(&sc->s->lock);

    if (!sb_index_find(&sc->s->index, &rec->key, &e) || (e.flags & SB_LIVE) == 0 ||
        e.sb != sc->f->id || (uint64_t)e.offset_block * SB_BLOCK_BYTES != rec->offset)
        return PLACE_DEAD;
    if (!good)
        sb_mark_bad(sc->s, &rec->key, sb_entry_birth(&e));
    return PLACE_LIVE;
}

/* Say whether this payload is in the list of payloads to punch. The caller holds no lock. */
static bool being_punched(struct scrub *sc, const struct sb_record *rec)
{
    struct sb_store *s = sc->s;
    VS_LOCK_SCOPE(&s->lock);

    for (uint32_t i = 0; i < s->dead_count; i++)
        if (s->dead[i].sb == sc->f->id && s->dead[i].offset == rec->offset + SB_BLOCK_BYTES)
            return true;
    return false;
}

/* ---- reading one file ---- */

static int on_record(void *arg, const struct sb_walk_record *wr);

/* Read a deleted payload again that was neither whole nor a hole, because it may have been punched
 * during the read. */
static int reread_record(struct scrub *sc, const struct sb_record *rec)
{
    struct sb_walk w = {
        .f = sc->direct,
        .id = sc->f->id,
        .salt = sc->f->salt,
        .from = rec->offset,
        .to = rec->offset + (uint64_t)rec->total_blocks * SB_BLOCK_BYTES,
        .last_seq = rec->seq - 1,
        .check = SB_WALK_CRC,
        .arg = sc,
        .record = on_record,
    };
    int r;

    sc->is_rereading = true;
    r = sb_walk_run(&w);
    sc->is_rereading = false;
    return r;
}

static int on_record(void *arg, const struct sb_walk_record *wr)
{
    struct scrub *sc = arg;
    int r;

    r = sb_scrubber_pace(sc->s, (uint64_t)wr->rec->total_blocks * SB_BLOCK_BYTES);
    if (r < 0)
        return r;
    if (sc->is_rereading)
        sc->records++; /* The first read has counted this record already. */
    if (wr->rec->type == SB_SEAL)
        sc->sealed = true;
    else if (sc->records > 0)
        sc->records--;
    if (wr->rec->type != SB_DATA) {
        if (!wr->good)
            count_other(sc);
        return 0;
    }
    if (place_of(sc, wr->rec, wr->good) == PLACE_LIVE) {
        if (!wr->good)
            sc->count++;
        return 0;
    }
    /* A deleted payload is either whole or a hole. It can be partly both only while it is being
     * punched. */
    if (!wr->good && !wr->zero && !sc->is_rereading && !being_punched(sc, wr->rec))
        return reread_record(sc, wr->rec);
    if (!wr->good && !wr->zero && sc->is_rereading)
        count_other(sc);
    return 0;
}

/* Count the live fragments whose records begin in [from, to) of the file. Their headers are
 * damaged. */
static void count_between(struct scrub *sc, uint64_t from, uint64_t to)
{
    struct sb_slice slice = { 0 };

    while (sb_slice_next(sc->s, &slice)) {
        VS_LOCK_SCOPE(&sc->s->lock);
        for (uint32_t i = 0; i < slice.count; i++) {
            uint64_t offset = (uint64_t)slice.v[i].offset_block * SB_BLOCK_BYTES;
            struct frag_key key = sb_entry_key(&slice.v[i]);

            if (slice.v[i].sb != sc->f->id || offset < from || offset >= to ||
                !sb_mark_bad(sc->s, &key, sb_entry_birth(&slice.v[i])))
                continue;
            sc->count++;
            if (sc->records > 0)
                sc->records--;
        }
    }
}

/* Handle a part of the file without a valid header. Live fragments in it are damaged. Other damage
 * shows in the number of records: a power cut may have torn a write, which leaves a gap without a
 * counted record. */
static int on_gap(void *arg, uint64_t from, uint64_t to, uint64_t seq)
{
    struct scrub *sc = arg;
    int r = sb_scrubber_pace(sc->s, to - from);

    (void)seq;
    if (r == 0)
        count_between(sc, from, to);
    return r;
}

/* Verify both copies of the file's header. A damaged one is written again. */
static int scrub_super(struct scrub *sc, struct vs_file *direct)
{
    struct sb_store *s = sc->s;
    struct sb_super super;
    unsigned bad = 2;
    int r;

    r = sb_file_read_super(direct, sc->f->id, &super, &bad);
    if (r == -VS_ENEWER)
        return r;
    if (r == 0 && bad == 0)
        return 0;
    if (r < 0) {
        bad = 2;
        super = (struct sb_super){ .cluster = s->config.cluster,
                                   .node = s->config.node,
                                   .sb = sc->f->id,
                                   .salt = sc->f->salt,
                                   .run_seq = sc->f->run_seq,
                                   .prev_sb = sc->f->prev_sb,
                                   .prev_seq = sc->f->prev_seq };
    }
    for (unsigned i = 0; i < bad; i++)
        count_other(sc);
    r = sb_file_write_super(sc->f->fd, &super);
    if (r < 0) {
        sb_store_fail(s, r, "Repairing the header of superblock file %" PRIu64 " failed",
                      sc->f->id);
        return -VS_EDOWN;
    }
    return 0;
}

/* Return the offset at which the walk ends, and set the number of records that it should find. */
static uint64_t scrub_begin(struct scrub *sc, bool *ret_sealed)
{
    uint64_t last_seq, end;
    VS_LOCK_SCOPE(&sc->s->append_lock);
    VS_LOCK_SCOPE(&sc->s->lock);

    end = sb_committed_to(sc->s, sc->f, &last_seq);
    /* Records after `end` may be committed already and are subtracted. Their sequence numbers have
     * no gaps. */
    sc->records = sc->f->records - (uint32_t)(sc->f->last_seq - last_seq);
    sc->sealed = false;
    *ret_sealed = sc->f->state == SB_STATE_SEALED;
    return end;
}

/* The file cannot be opened: count all its records as damaged, unless the cause is a lack of memory
 * or descriptors in this process. */
static int scrub_unreadable(struct scrub *sc, int r)
{
    if (r == -ENOMEM || r == -EMFILE || r == -ENFILE)
        return r;
    count_between(sc, 0, UINT64_MAX);
    return 0;
}

static int scrub_pinned(struct scrub *sc)
{
    char name[SB_NAME_BYTES];
    bool sealed;
    struct sb_walk w = {
        .id = sc->f->id,
        .salt = sc->f->salt,
        .from = SB_RECORDS_OFFSET,
        .to = scrub_begin(sc, &sealed),
        .last_seq = sc->f->prev_seq,
        .check = SB_WALK_ALL,
        .arg = sc,
        .record = on_record,
        .gap = on_gap,
    };
    int r;

    sb_name(sc->f->id, name);
    r = sb_open_direct(sc->s->io, name, &sc->direct);
    if (r < 0)
        return scrub_unreadable(sc, r);
    w.f = sc->direct;
    r = scrub_super(sc, w.f);
    if (r == 0)
        r = sb_walk_run(&w);
    vs_file_close(sc->direct);
    if (r < 0)
        return r;
    for (; sc->records > 0; sc->records--)
        count_other(sc);
    if (sealed && !sc->sealed)
        count_other(sc);
    return 0;
}

int sb_scrub_file(struct sb_store *s, uint64_t id)
{
    struct scrub sc = { .s = s };
    struct sb_file *f;
    int r;

    if (sb_store_is_down(s))
        return -VS_EDOWN;
    r = sb_files_pin(&s->files, id, &f);
    if (r < 0) {
        struct sb_file unreadable = { .id = id };

        sc.f = &unreadable;
        r = scrub_unreadable(&sc, r);
    } else {
        sc.f = f;
        r = scrub_pinned(&sc);
        sb_files_unpin(&s->files, f);
    }
    return r < 0 ? r : sc.count;
}

int sb_scrub_small_files(struct sb_store *s)
{
    const struct sb_ident id = { .cluster = s->config.cluster,
                                 .node = s->config.node,
                                 .version = s->ident_version };
    unsigned bad = 0;
    int r;

    if (sb_store_is_down(s))
        return -VS_EDOWN;
    pthread_mutex_lock(&s->append_lock); /* A put may be changing the file. */
    sb_stall_note_ident_io(s, true);
    r = sb_ident_repair(s->io, &id, &bad);
    sb_stall_note_ident_io(s, false);
    pthread_mutex_unlock(&s->append_lock);
    if (r < 0 && r != -ENOMEM) {
        sb_store_fail(s, r, "Repairing " SB_IDENT_NAME " failed");
        return -VS_EDOWN;
    }
    if (r == 0)
        r = sb_checkpoint_repair(s, &bad);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&s->lock);
    s->corrupt_records += bad;
    return (int)bad;
}
