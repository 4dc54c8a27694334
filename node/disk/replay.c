/* Applies the records of superblock files to the index.
 *
 * Happy path: a sealed file has a list of its records, which is applied; any other file is walked
 * and its payloads are checked. Failure modes: each broken record is remembered with its sequence
 * number and judged at the end (node/disk/settle.c); without memory the store does not open. */
#include "node/disk/replay.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"

#include <string.h>

void sb_replay_init(struct sb_replay *rp, struct sb_store *s)
{
    *rp = (struct sb_replay){ .store = s };
}

void sb_replay_close(struct sb_replay *rp)
{
    sb_tombs_close(&rp->named);
    free(rp->broken);
    free(rp->torn);
    free(rp->runs);
    *rp = (struct sb_replay){ 0 };
}

int sb_replay_synced(struct sb_replay *rp, uint64_t run_seq, uint64_t synced_seq)
{
    struct sb_run *run = NULL;

    for (uint32_t i = rp->runs_count; i-- > 0 && run == NULL;)
        if (rp->runs[i].run_seq == run_seq)
            run = &rp->runs[i];
    if (run == NULL) {
        if (vs_array_room(rp->runs, rp->runs_count, rp->runs_cap) < 0)
            return -ENOMEM;
        run = &rp->runs[rp->runs_count++];
        *run = (struct sb_run){ .run_seq = run_seq };
    }
    if (run->synced_seq < synced_seq)
        run->synced_seq = synced_seq;
    return 0;
}

int sb_replay_add_broken(struct sb_replay *rp, const struct sb_broken *b)
{
    if (vs_array_room(rp->broken, rp->broken_count, rp->broken_cap) < 0)
        return -ENOMEM;
    rp->broken[rp->broken_count++] = *b;
    return 0;
}

/* ---- applying one record ---- */

static void raise_next_seq(struct sb_store *s, uint64_t seq)
{
    if (s->next_seq <= seq)
        s->next_seq = seq + 1;
}

/* Of two records of one key the one with the lower birth is deleted. It gets a TOMB, so that it
 * stays deleted. */
static int add_tomb_for_older(struct sb_store *s, const struct frag_key *key, uint64_t sb,
                              uint32_t offset_block, uint32_t payload_bytes, uint64_t winner_birth)
{
    struct sb_tomb_work w = {
        .tomb = {
            .key = *key,
            .sb = sb,
            .offset = (uint64_t)offset_block * SB_BLOCK_BYTES,
            .birth = winner_birth,
        },
        .payload_bytes = payload_bytes,
    };

    return sb_tombs_add(&s->tombs, &w);
}

int sb_replay_data(struct sb_replay *rp, const struct sb_replay_data *d)
{
    struct sb_store *s = rp->store;
    struct sb_entry e;
    uint64_t birth;
    int r;

    if (sb_index_find(&s->index, &d->key, &e)) {
        bool dead = (e.flags & SB_DEAD) != 0;

        birth = sb_entry_birth(&e);
        if (dead ? birth > d->birth : birth == d->birth)
            return 0;
        if (birth > d->birth)
            return add_tomb_for_older(s, &d->key, d->sb, d->offset_block, d->payload_bytes, birth);
        if (!dead) {
            r = add_tomb_for_older(s, &d->key, e.sb, e.offset_block, e.payload_bytes, d->birth);
            if (r < 0)
                return r;
        }
    }
    e.sb = (uint32_t)d->sb;
    e.offset_block = d->offset_block;
    e.payload_bytes = d->payload_bytes;
    e.flags = SB_LIVE;
    sb_entry_set_birth(&e, d->birth);
    sb_changes_add(&s->changes, &d->key);
    return sb_index_set(&s->index, &e);
}

/* Apply a DATA record. A damaged record does not replace an older one yet: node/disk/settle.c
 * compares the two. */
static int apply_data(struct sb_replay *rp, const struct sb_replay_data *d, bool good)
{
    struct sb_entry e;

    rp->result.records++;
    if (good || !sb_index_find(&rp->store->index, &d->key, &e) || (e.flags & SB_DEAD) != 0 ||
        sb_entry_birth(&e) >= d->birth)
        return sb_replay_data(rp, d);
    if (vs_array_room(rp->torn, rp->torn_count, rp->torn_cap) < 0)
        return -ENOMEM;
    rp->torn[rp->torn_count++] = *d;
    return 0;
}

static int apply_tomb(struct sb_replay *rp, const struct sb_tomb *t)
{
    struct sb_store *s = rp->store;
    struct sb_entry e;
    struct sb_tomb_work named = { .tomb = *t };
    int r;

    raise_next_seq(s, t->birth);
    /* If the index knows the deleted record, its header need not be read before it is punched. */
    if (sb_index_find(&s->index, &t->key, &e) && (e.flags & SB_LIVE) != 0 &&
        sb_entry_birth(&e) < t->birth && e.sb == t->sb &&
        (uint64_t)e.offset_block * SB_BLOCK_BYTES == t->offset)
        named.payload_bytes = e.payload_bytes;
    r = sb_tombs_add(&rp->named, &named);
    if (r < 0)
        return r;
    if (e.flags != 0 && sb_entry_birth(&e) >= t->birth)
        return 0;
    e.flags = SB_DEAD;
    sb_entry_set_birth(&e, t->birth);
    sb_changes_add(&s->changes, &t->key);
    return sb_index_set(&s->index, &e);
}

static int apply_tombs(struct sb_replay *rp, const struct sb_record *rec, const uint8_t *payload)
{
    int count = sb_tomb_count(rec->payload_bytes);

    rp->result.records++;
    for (int i = 0; i < count; i++) {
        struct sb_tomb t;
        int r;

        if (sb_tomb_decode(payload, (unsigned)i, &t) < 0)
            /* The entry is invalid although its checksum is correct, so a bug wrote it. The other
             * entries are still valid. */
            continue;
        r = apply_tomb(rp, &t);
        if (r < 0)
            return r;
    }
    return 0;
}

static int broken_record(struct sb_replay *rp, const struct sb_record *rec)
{
    struct sb_broken b = {
        .key = rec->key,
        .sb = rp->file->id,
        .seq = rec->seq,
        .run_seq = rp->file->run_seq,
        .offset_block = (uint32_t)(rec->offset / SB_BLOCK_BYTES),
    };

    if (rec->type != SB_DATA)
        b.key.generation = 0;
    return sb_replay_add_broken(rp, &b);
}

/* ---- walking a file without a SEAL ---- */

static int on_record(void *arg, const struct sb_walk_record *wr)
{
    const struct sb_record *rec = wr->rec;
    struct sb_replay *rp = arg;
    struct sb_replay_data d = {
        .key = rec->key,
        .sb = rec->sb,
        .birth = rec->birth,
        .seq_before = rp->last_seq,
        .offset_block = (uint32_t)(rec->offset / SB_BLOCK_BYTES),
        .payload_bytes = rec->payload_bytes,
    };
    int r;

    rp->last_seq = rec->seq;
    raise_next_seq(rp->store, rec->seq);
    r = sb_replay_synced(rp, rp->file->run_seq, rec->synced_seq);
    if (r == 0 && rec->type == SB_SEAL) {
        /* A broken SEAL is harmless, because the records hold the same information. */
        rp->sealed = wr->good;
        return 0;
    }
    if (r == 0 && !wr->good)
        r = broken_record(rp, rec);
    if (r < 0)
        return r;
    rp->sealed = false;
    rp->file->records++;
    if (rec->type == SB_TOMB)
        return wr->good ? apply_tombs(rp, rec, wr->payload) : 0;
    return apply_data(rp, &d, wr->good);
}

uint64_t sb_replay_next_seq(const struct sb_file *f, uint64_t seq)
{
    return seq + 1 > f->run_seq ? seq + 1 : f->run_seq;
}

static int on_gap(void *arg, uint64_t from, uint64_t to, uint64_t seq)
{
    struct sb_replay *rp = arg;
    struct sb_broken b = {
        .sb = rp->file->id,
        .seq = sb_replay_next_seq(rp->file, seq),
        .run_seq = rp->file->run_seq,
        .offset_block = (uint32_t)(from / SB_BLOCK_BYTES),
    };

    (void)to;
    rp->gaps = true;
    return sb_replay_add_broken(rp, &b);
}

/* ---- applying the SEAL of a file ---- */

/* Read the SEAL, which the trailer in the file's last block points to. 1: *payload holds its
 * entries; 0: there is no intact SEAL. */
static int seal_read(const struct sb_file *f, struct vs_file *fd, struct sb_record *seal,
                     struct vs_buf *payload, struct sb_seal_head *head)
{
    /* aligned, because the file is open with VS_IO_DIRECT */
    alignas(SB_BLOCK_BYTES) uint8_t block[SB_BLOCK_BYTES];
    uint64_t offset;
    int r;

    if (f->allocated_to % SB_BLOCK_BYTES != 0 || f->allocated_to <= SB_RECORDS_OFFSET ||
        vs_file_pread_full(fd, block, SB_BLOCK_BYTES, f->allocated_to - SB_BLOCK_BYTES) < 0 ||
        sb_seal_trailer(block, &offset) < 0 || offset >= f->allocated_to)
        return 0;
    r = sb_file_read_record(fd, f->id, f->salt, offset, seal);
    if (r == -VS_ENEWER)
        return r;
    if (r < 0 || seal->type != SB_SEAL ||
        offset + (uint64_t)seal->total_blocks * SB_BLOCK_BYTES != f->allocated_to)
        return 0;
    r = sb_file_read_payload(fd, seal, payload);
    if (r == -ENOMEM)
        return r;
    if (r < 0)
        return 0;
    return sb_seal_decode_head(payload->data, payload->len, head) == 0;
}

/* Read a TOMB of a sealed file, whose entries are not in the SEAL. */
static int seal_tomb(struct sb_replay *rp, struct vs_file *fd, uint64_t offset)
{
    struct vs_buf payload = { 0 };
    struct sb_record rec;
    int r;

    r = sb_file_read_record(fd, rp->file->id, rp->file->salt, offset, &rec);
    if (r == 0)
        r = sb_file_read_payload(fd, &rec, &payload);
    else
        rec = (struct sb_record){ .type = SB_TOMB, .offset = offset };
    if (r == -ENOMEM)
        return r;
    r = r == 0 ? apply_tombs(rp, &rec, payload.data) : broken_record(rp, &rec);
    vs_buf_close(&payload);
    return r;
}

static int seal_apply(struct sb_replay *rp, struct vs_file *fd, const uint8_t *index,
                      uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct sb_seal_entry e;
        struct sb_replay_data d;
        uint64_t offset;
        int r;

        if (sb_seal_decode(index, i, &e) < 0)
            /* The entry is invalid although its checksum is correct, so a bug wrote it. */
            continue;
        offset = (uint64_t)e.offset_block * SB_BLOCK_BYTES;
        if (offset < rp->apply_from)
            continue;
        d = (struct sb_replay_data){
            .key = e.key,
            .sb = rp->file->id,
            .birth = e.birth,
            .offset_block = e.offset_block,
            .payload_bytes = e.payload_bytes,
        };
        r = e.type == SB_DATA ? apply_data(rp, &d, true) : seal_tomb(rp, fd, offset);
        if (r < 0)
            return r;
    }
    return 0;
}

/* ---- applying one file ---- */

/* Apply the SEAL of a file. 1: done; 0: the file has no intact SEAL. */
static int replay_seal(struct sb_replay *rp, struct vs_file *fd)
{
    struct sb_file *f = rp->file;
    struct vs_buf payload = { 0 };
    struct sb_seal_head head;
    struct sb_record seal;
    int r;

    r = seal_read(f, fd, &seal, &payload, &head);
    if (r == 1) {
        raise_next_seq(rp->store, seal.seq);
        r = sb_replay_synced(rp, f->run_seq, seal.synced_seq);
        if (r == 0)
            r = seal_apply(rp, fd, payload.data, head.count);
        f->last_seq = seal.seq;
        f->records = head.count;
        f->state = SB_STATE_SEALED;
        r = r < 0 ? r : 1;
    }
    vs_buf_close(&payload);
    return r;
}

int sb_replay_file(struct sb_replay *rp, struct sb_file *f, struct vs_file *fd,
                   const struct sb_ckpt_file *known, uint64_t *ret_keep_bytes)
{
    struct sb_walk w = {
        .f = fd,
        .id = f->id,
        .salt = f->salt,
        .from = known != NULL ? known->scanned_to : SB_RECORDS_OFFSET,
        .to = f->allocated_to,
        .last_seq = known != NULL ? known->last_seq : f->prev_seq,
        .check = SB_WALK_CRC,
        .arg = rp,
        .record = on_record,
        .gap = on_gap,
    };
    int r;

    rp->file = f;
    rp->apply_from = w.from;
    rp->last_seq = w.last_seq;
    rp->sealed = rp->gaps = false;
    *ret_keep_bytes = f->allocated_to;
    f->last_seq = w.last_seq;
    f->records = known != NULL ? known->records : 0;
    r = replay_seal(rp, fd);
    if (r != 0)
        return r < 0 ? r : 0;
    if (w.from > w.to)
        /* The file is shorter than it was. sb_replay_settle() drops the entries whose records are
         * gone. */
        return 0;
    r = sb_walk_run(&w);
    if (r < 0)
        return r;
    f->last_seq = w.last_seq;
    if (rp->sealed && !rp->gaps)
        f->state = SB_STATE_SEALED;
    *ret_keep_bytes = w.nonzero_end;
    return 0;
}
