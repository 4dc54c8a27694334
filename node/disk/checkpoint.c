/* Writes a checkpoint of the index.
 *
 * Happy path: note how far each file is covered, then copy the entries slice by slice while the
 * store serves, to a new file that gets its name when it is whole and synced. If the changes fit
 * into the journal of the last such file, only they are written.
 * Failure modes: without room there is no new checkpoint, and the next start walks more records.
 * Any other error of a write or a sync takes the store down. */
#include "node/disk/checkpoint.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/base/err.h"

#include <inttypes.h>
#include <string.h>

#define CKPT_TMP_NAME   "idx.tmp"
#define CKPT_SLACK      1024u /* room for entries that are added while the checkpoint is written */
#define CKPT_CRCS_BYTES (64u << 20)

/* ---- writing the file with its checksums ---- */

struct ckpt_out {
    struct vs_file *f;
    uint64_t offset;    /* offset in the file of the next unit */
    struct vs_buf unit; /* bytes that are not written yet, less than two units */
    struct vs_buf crcs;
    struct vs_sha *sha;
    uint8_t digest[VS_SHA256_BYTES]; /* set at the end */
    int err;                         /* first error; nothing is written after it */
};

/* Write one unit, or the rest at the end of the file, and keep its checksum. */
static void out_unit(struct ckpt_out *o)
{
    struct vs_wr crcs = vs_wr_init(&o->crcs, CKPT_CRCS_BYTES);
    size_t len = o->unit.len < SB_CKPT_CRC_UNIT_BYTES ? o->unit.len : SB_CKPT_CRC_UNIT_BYTES;

    if (o->err < 0 || len == 0)
        return;
    vs_wr_u32(&crcs, vs_crc32c(0, o->unit.data, len));
    vs_sha_update(o->sha, o->unit.data, len);
    o->err = crcs.err < 0 ? crcs.err : vs_file_pwrite(o->f, o->unit.data, len, o->offset);
    o->offset += len;
    o->unit.len -= len;
    memmove(o->unit.data, o->unit.data + len, o->unit.len);
}

static void out_put(struct ckpt_out *o, vs_fields_fn *fields, const void *item)
{
    struct vs_wr w = vs_wr_init(&o->unit, (size_t)2 * SB_CKPT_CRC_UNIT_BYTES);

    if (o->err == 0)
        o->err = vs_fields_write(&w, fields, item);
    if (o->unit.len >= SB_CKPT_CRC_UNIT_BYTES)
        out_unit(o);
}

static void out_end(struct ckpt_out *o, uint64_t entry_count)
{
    struct vs_wr w = vs_wr_init(&o->crcs, CKPT_CRCS_BYTES);

    out_unit(o);
    vs_wr_u64(&w, entry_count);
    if (o->err == 0)
        o->err = w.err;
    if (o->err < 0)
        return;
    vs_sha_update(o->sha, o->crcs.data, o->crcs.len);
    vs_sha_final(o->sha, o->digest);
    vs_wr_bytes(&w, o->digest, sizeof(o->digest));
    o->err = w.err < 0 ? w.err : vs_file_pwrite(o->f, o->crcs.data, o->crcs.len, o->offset);
    o->offset += o->crcs.len;
}

static void out_close(struct ckpt_out *o)
{
    vs_file_close(o->f);
    vs_buf_close(&o->unit);
    vs_buf_close(&o->crcs);
    vs_sha_free(o->sha);
}

/* ---- the state that a checkpoint describes ---- */

/* Return how much of the file `f` the checkpoint covers. It covers the store up to the first record
 * that is not yet durable, and nothing of later files: a start walks the records from there on, and
 * must also walk the TOMBs that deleted some of them, perhaps in later files. The caller holds
 * s->append_lock and s->lock. */
static struct sb_ckpt_file file_state(const struct sb_store *s, const struct sb_file *f)
{
    const struct sb_append *first = vs_list_first(&s->outstanding, struct sb_append, link);
    struct sb_ckpt_file c = {
        .sb = f->id,
        .salt = f->salt,
        .scanned_to = SB_RECORDS_OFFSET,
        .run_seq = f->run_seq,
        .prev_sb = f->prev_sb,
        .prev_seq = f->prev_seq,
        .last_seq = f->prev_seq,
        .state = f->state,
    };

    if (first != NULL && first->file->id < f->id)
        return c;
    c.scanned_to = sb_committed_to(s, f, &c.last_seq);
    c.scanned_to -= c.scanned_to % SB_BLOCK_BYTES; /* A torn or damaged file may end anywhere. */
    /* The next start counts the records that it walks, so they are subtracted here. Sequence
     * numbers have no gaps within a file of this run. */
    c.records = f->records - (uint32_t)(f->last_seq - c.last_seq);
    return c;
}

/* Fill in the state. -VS_EDOWN: after a failed sync no record is outstanding any more, so the
 * checkpoint would cover records that are not durable. The caller holds s->append_lock and
 * s->lock. */
static int state_fill(struct sb_store *s, struct sb_ckpt_state *st)
{
    struct sb_file *f;
    uint32_t n = 0;

    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    st->files = malloc((s->files.count + 1) * sizeof(*st->files));
    st->dead = malloc((s->dead_count + 1) * sizeof(*st->dead));
    if (st->files == NULL || st->dead == NULL)
        return -ENOMEM;
    for (f = sb_files_after(&s->files, 0); f != NULL; f = sb_files_after(&s->files, f->id)) {
        VS_ASSERT(n < s->files.count);
        st->files[n++] = file_state(s, f);
    }
    if (s->dead_count > 0)
        memcpy(st->dead, s->dead, s->dead_count * sizeof(*st->dead));
    st->head.file_count = n;
    st->head.dead_count = s->dead_count;
    st->head.synced_seq = s->synced_seq;
    st->head.run_seq = s->run_seq;
    st->head.next_seq = s->next_seq;
    st->head.next_sb = s->next_sb;
    st->changes = s->changes;
    s->changes = (struct sb_changes){ 0 };
    return 0;
}

/* Take the state, if all TOMBs for replaced records are durable; otherwise -EAGAIN. A start does
 * not read the records that the checkpoint covers, so it could not find out again which of them
 * were replaced. */
static int state_try(struct sb_store *s, struct sb_ckpt_state *st)
{
    VS_LOCK_SCOPE(&s->append_lock);
    VS_LOCK_SCOPE(&s->lock);

    return s->tombs.count > 0 || s->tombs_busy ? -EAGAIN : state_fill(s, st);
}

/* Write the waiting TOMBs and take the state. -ENOSPC: there is no room for the TOMBs. */
static int state_take(struct sb_store *s, struct sb_ckpt_state *st, bool clean)
{
    int r;

    *st = (struct sb_ckpt_state){
        .head = {
            .flags = clean ? SB_CKPT_CLEAN : 0,
            .number = s->journal.number + 1,
            .cluster = s->config.cluster,
            .node = s->config.node,
            .created_ns = (uint64_t)vs_real_ns(s->config.clock),
        },
    };
    sb_commit_pause_replacing(s, true);
    do { /* Two turns are enough: during the first one a group was perhaps being committed. */
        r = sb_commit_tombs(s);
        if (r == 0)
            r = state_try(s, st);
    } while (r == -EAGAIN);
    sb_commit_pause_replacing(s, false);
    return r;
}

static void put_state(struct ckpt_out *o, const struct sb_ckpt_state *st)
{
    uint8_t block[SB_BLOCK_BYTES];

    sb_ckpt_encode_head(&st->head, block);
    o->err = vs_buf_append(&o->unit, block, sizeof(block), SB_CKPT_CRC_UNIT_BYTES);
    for (uint32_t i = 0; i < st->head.file_count; i++)
        out_put(o, sb_ckpt_file_fields, &st->files[i]);
    for (uint32_t i = 0; i < st->head.dead_count; i++)
        out_put(o, sb_ckpt_dead_fields, &st->dead[i]);
}

static uint64_t put_entries(struct sb_store *s, struct ckpt_out *o)
{
    struct sb_slice slice = { 0 };
    uint64_t count = 0;

    while (o->err == 0 && sb_slice_next(s, &slice)) {
        for (uint32_t i = 0; i < slice.count; i++) {
            struct sb_entry e = slice.v[i];

            if ((e.flags & SB_LIVE) == 0)
                continue;
            e.flags &= SB_BAD;
            out_put(o, sb_ckpt_entry_fields, &e);
            count++;
        }
    }
    return count;
}

/* ---- the checkpoint file ---- */

static int out_open(struct sb_store *s, struct ckpt_out *o, const struct sb_ckpt_state *st)
{
    uint64_t entries;
    int r;

    *o = (struct ckpt_out){ 0 };
    r = vs_io_unlink(s->io, CKPT_TMP_NAME);
    if (r < 0 && r != -ENOENT)
        return r;
    r = vs_sha_new(&o->sha);
    if (r == 0)
        r = vs_io_open(s->io, CKPT_TMP_NAME, VS_IO_WRITE | VS_IO_CREATE, &o->f);
    if (r < 0)
        return r;
    pthread_mutex_lock(&s->lock);
    entries = (uint64_t)s->index.count + CKPT_SLACK;
    pthread_mutex_unlock(&s->lock);
    return vs_file_allocate(o->f, 0, sb_ckpt_total_bytes(&st->head, entries));
}

/* Write the file. `o` is closed afterwards, and has its size and digest. */
static int write_tmp(struct sb_store *s, const struct sb_ckpt_state *st, struct ckpt_out *o)
{
    int r;

    r = out_open(s, o, st);
    if (r == 0) {
        put_state(o, st);
        out_end(o, put_entries(s, o));
        r = o->err;
    }
    if (r == 0)
        r = vs_file_truncate(o->f, o->offset);
    if (r == 0)
        r = vs_file_fdatasync(o->f);
    out_close(o);
    return r;
}

struct ckpt_keep {
    struct vs_io *io;
    uint64_t newest, before;
};

static int remove_old(void *arg, const char *name, uint64_t file_bytes)
{
    const struct ckpt_keep *keep = arg;
    uint64_t number = sb_ckpt_name_parse(name);

    (void)file_bytes;
    if (number == 0)
        number = sb_journal_name_parse(name);
    if (number != 0 && number != keep->newest && number != keep->before)
        (void)vs_io_unlink(keep->io, name);
    return 0;
}

static int publish_checkpoint(struct sb_store *s, uint64_t number, const struct ckpt_out *o)
{
    struct ckpt_keep keep = { s->io, number, s->journal.base };
    char name[SB_CKPT_NAME_BYTES];
    int r;

    sb_ckpt_name(number, name);
    r = vs_io_rename(s->io, CKPT_TMP_NAME, name);
    if (r == 0)
        r = vs_io_sync_dir(s->io);
    if (r < 0)
        return r;
    s->journal.number = number;
    sb_journal_reset(&s->journal, number, o->offset, o->digest);
    (void)vs_io_list(s->io, remove_old, &keep);
    return 0;
}

static int write_full(struct sb_store *s, const struct sb_ckpt_state *st)
{
    struct ckpt_out o;
    int r;

    r = write_tmp(s, st, &o);
    if (r == -ENOSPC && sb_ballast_release(s))
        r = write_tmp(s, st, &o);
    if (r == 0)
        return publish_checkpoint(s, st->head.number, &o);
    (void)vs_io_unlink(s->io, CKPT_TMP_NAME);
    return r;
}

static int write_state(struct sb_store *s, const struct sb_ckpt_state *st, bool is_urgent)
{
    int r = -ENOSPC;

    if (sb_journal_takes(s, st, is_urgent))
        r = sb_journal_append(s, st);
    if (r == -ENOSPC || r == -ENOENT) /* The journal is full, got no space, or was removed. */
        r = write_full(s, st);
    for (uint32_t i = 0; r == 0 && i < st->head.file_count; i++)
        sb_files_find(&s->files, st->files[i].sb)->saved = st->files[i];
    return r;
}

int sb_checkpoint_write(struct sb_store *s, enum sb_ckpt_when when)
{
    struct sb_ckpt_state st;
    bool is_taken;
    int r;

    r = state_take(s, &st, when == SB_CKPT_AT_STOP);
    is_taken = r == 0;
    if (is_taken)
        r = write_state(s, &st, when != SB_CKPT_SERVING);
    free(st.files);
    free(st.dead);
    free(st.changes.keys);
    if (r < 0 && r != -ENOSPC && r != -ENOMEM)
        sb_store_fail(s, r, "Writing checkpoint %" PRIu64 " failed", s->journal.number + 1);
    VS_LOCK_SCOPE(&s->lock);
    if (r < 0) {
        s->changes.needs_full |= is_taken;
        s->changes.replay_bytes = 0; /* The next attempt waits for more log, not for a timer. */
    }
    return r;
}

bool sb_checkpoint_is_due(const struct sb_store *s)
{
    return s->state != STORE_DOWN && s->changes.replay_bytes >= s->config.checkpoint_bytes;
}

int sb_checkpoint_if_due(struct sb_store *s)
{
    bool is_due;

    pthread_mutex_lock(&s->lock);
    is_due = sb_checkpoint_is_due(s);
    pthread_mutex_unlock(&s->lock);
    if (is_due)
        (void)sb_checkpoint_write(s, SB_CKPT_SERVING);
    return sb_store_is_down(s) ? -VS_EDOWN : 0;
}
