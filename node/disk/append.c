/* Appends records to the active file: makes room, reserves a place, writes. A put is an append.
 *
 * Happy path: the CRC table is computed, a place is reserved under the locks, and one pwritev()
 * writes header, payload (not copied) and padding. The commit thread does the rest.
 * Writes go through the page cache: O_DIRECT would save only 0.1 to 0.2 s of CPU per GiB, because
 * most fragments would first have to be copied to aligned memory.
 * Failure modes: a full disk is found while the file grows, before a record has a place, and the
 * put ends with -ENOSPC. Any error of a write or a sync takes the store down: what is on the disk
 * is unknown from then on. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "node/disk/ident.h"
#include "node/disk/impl.h"
#include "node/store/frag_digest.h"
#include "node/store/store_request.h"

#include <inttypes.h>
#include <string.h>

/* ---- making room in the active file ---- */

static uint64_t round_up(uint64_t v, uint64_t unit)
{
    return (v + unit - 1) / unit * unit;
}

/* Check that the file system has room for `bytes` more bytes. Returns 0 or -ENOSPC; after another
 * error the store is down. */
static int space_allows(struct sb_store *s, uint64_t bytes, enum sb_space_use use)
{
    struct vs_io_space space;
    int r;

    if (use == SB_FOR_DELETES)
        return 0;
    r = vs_io_space(s->io, &space);
    if (r < 0) {
        sb_store_fail(s, r, "Its directory cannot be read");
        return -VS_EDOWN;
    }
    if (space.free_bytes < bytes || space.free_bytes - bytes < sb_space_reserve(s, &space, use))
        return -ENOSPC;
    return 0;
}

/* Allocate the file up to the offset `end`. Returns 0 or -ENOSPC; after another error the store is
 * down. */
static int grow_to(struct sb_store *s, struct sb_file *f, uint64_t end, enum sb_space_use use)
{
    int r;

    r = space_allows(s, end - f->allocated_to, use);
    if (r < 0)
        return r;
    r = vs_file_allocate(f->fd, f->allocated_to, end - f->allocated_to);
    if (r == -ENOSPC)
        return r;
    if (r == 0)
        r = vs_file_fdatasync(f->fd);
    if (r < 0) {
        sb_store_fail(s, r, "Growing superblock file %" PRIu64 " failed", f->id);
        return -VS_EDOWN;
    }
    f->allocated_to = end;
    return 0;
}

/* How far a file grows at once. On a disk with little room that is a small part of it, because
 * other stores may be on the same disk, and could take no puts if the room were in the file of this
 * one. */
static uint64_t grow_step(struct sb_store *s)
{
    struct vs_io_space space;
    uint64_t reserve, step = 0;

    if (vs_io_space(s->io, &space) == 0) {
        reserve = sb_space_reserve(s, &space, SB_FOR_FILES);
        step = space.free_bytes > reserve ? (space.free_bytes - reserve) / SB_STEP_PARTS : 0;
    }
    return step < SB_PREALLOCATE_BYTES ? step / SB_BLOCK_BYTES * SB_BLOCK_BYTES
                                       : SB_PREALLOCATE_BYTES;
}

static int append_grow(struct sb_store *s, struct sb_file *f, uint64_t need_end,
                       enum sb_space_use use)
{
    uint64_t limit = need_end > s->config.file_bytes ? need_end : s->config.file_bytes;
    uint64_t least = round_up(need_end, SB_SMALL_STEP_BYTES);
    uint64_t end = f->allocated_to + grow_step(s);
    /* The metadata preallocates nothing of the reserve, because files would fill it. */
    const enum sb_space_use step_use = use == SB_FOR_METADATA ? SB_FOR_FILES : use;
    int r;

    end = end < least ? least : end;
    r = grow_to(s, f, end < limit ? end : limit, step_use);
    if (r != -ENOSPC)
        return r;
    end = least;
    r = grow_to(s, f, end < limit ? end : limit, step_use);
    if (r != -ENOSPC || use == SB_FOR_FILES)
        return r;
    if (use == SB_FOR_DELETES)
        sb_ballast_release(s);
    return grow_to(s, f, need_end, use);
}

/* Allocate the next record of a sparse file. Its payload gets an extent of its own, because btrfs
 * frees an extent only when all of it is punched, and the header is never punched. */
static int sparse_allocate(struct sb_store *s, struct sb_file *f, uint64_t bytes)
{
    uint64_t end = f->append + bytes;
    int r = 0;

    if (end > f->allocated_to) {
        uint64_t size = round_up(end, SB_PREALLOCATE_BYTES);

        if (size > s->config.file_bytes)
            size = end > s->config.file_bytes ? end : s->config.file_bytes;
        r = vs_file_truncate(f->fd, size);
        if (r == 0)
            r = vs_file_fdatasync(f->fd);
        if (r == 0)
            f->allocated_to = size;
    }
    /* The last allocation was not used, and may have another size. */
    if (r == 0 && f->extents_to > f->append)
        r = vs_file_punch(f->fd, f->append, f->extents_to - f->append);
    if (r == 0) {
        f->extents_to = end;
        r = vs_file_allocate(f->fd, f->append, SB_BLOCK_BYTES);
    }
    if (r == 0 && bytes > SB_BLOCK_BYTES)
        r = vs_file_allocate(f->fd, f->append + SB_BLOCK_BYTES, bytes - SB_BLOCK_BYTES);
    if (r == 0 || r == -ENOSPC)
        return r;
    sb_store_fail(s, r, "Growing superblock file %" PRIu64 " failed", f->id);
    return -VS_EDOWN;
}

static int sparse_room(struct sb_store *s, struct sb_file *f, uint64_t bytes, enum sb_space_use use)
{
    int r = space_allows(s, bytes, use);

    if (r == 0)
        r = sparse_allocate(s, f, bytes);
    if (r == -ENOSPC && use == SB_FOR_DELETES && sb_ballast_release(s))
        r = sparse_allocate(s, f, bytes);
    return r;
}

static bool append_fits(const struct sb_store *s, const struct sb_file *f, uint64_t bytes)
{
    if (f->records == 0)
        /* An empty file takes any record, even one that is larger than the size of a file. */
        return true;
    return f->records < SB_SEAL_ENTRIES_MAX &&
           f->append + bytes + SB_BLOCK_BYTES + sb_seal_bytes(f->records + 1) <=
               s->config.file_bytes;
}

void sb_append_close_active(struct sb_store *s, bool to_seal)
{
    struct sb_file *f = s->active;

    f->state = SB_STATE_CLOSED;
    f->to_seal = to_seal;
    s->last_sb = f->id;
    s->last_sb_seq = f->last_seq;
    s->active = NULL;
    s->unused_bytes = 0;
    s->maint_wanted = true;
    sb_files_unpin(&s->files, f);
}

/* Make the next superblock file the active one. */
static int append_create(struct sb_store *s)
{
    struct sb_super super = {
        .cluster = s->config.cluster,
        .node = s->config.node,
        .sb = s->next_sb,
        .created_ns = (uint64_t)vs_real_ns(s->config.clock),
        .run_seq = s->run_seq,
        .prev_sb = s->last_sb,
        .prev_seq = s->last_sb_seq,
    };
    VS_AUTO_FREE struct sb_file *f = calloc(1, sizeof(*f));
    struct vs_io_space space;
    struct vs_file *fd;
    int r;

    if (f == NULL)
        return -ENOMEM;
    if (s->next_sb > SB_ID_MAX)
        return -ENOSPC;
    vs_rand_system(&super.salt, sizeof(super.salt));
    r = sb_file_create(s->io, &super, &fd);
    if (r == -ENOSPC || r == -ENOMEM || r == -EAGAIN)
        return r;
    if (r < 0) {
        sb_store_fail(s, r, "Creating superblock file %" PRIu64 " failed", super.sb);
        return -VS_EDOWN;
    }
    *f = (struct sb_file){
        .id = super.sb,
        .salt = super.salt,
        .run_seq = super.run_seq,
        .prev_sb = super.prev_sb,
        .prev_seq = super.prev_seq,
        .append = SB_RECORDS_OFFSET,
        .allocated_to = SB_RECORDS_OFFSET,
        .is_sparse = vs_io_space(s->io, &space) == 0 && space.frees_whole_extents,
        .state = SB_STATE_OPEN,
        .last_seq = super.prev_seq,
        /* Pinned before it is in the table, where the scrubber may find it at once. */
        .fd = fd,
        .pins = 1,
    };
    r = sb_files_add(&s->files, f);
    if (r < 0) {
        vs_file_close(fd); /* An empty file stays behind, which the next start removes. */
        s->next_sb++;
        return r;
    }
    VS_LOCK_SCOPE(&s->lock);
    s->active = vs_take(&f);
    s->next_sb++;
    return 0;
}

int sb_append_room(struct sb_store *s, uint64_t payload_bytes, enum sb_space_use use)
{
    uint64_t bytes = (uint64_t)sb_record_blocks(payload_bytes) * SB_BLOCK_BYTES;
    struct sb_file *f;
    int r;

    if (sb_store_is_down(s))
        return -VS_EDOWN;
    if (s->next_seq > SB_SEQ_MAX)
        return -ENOSPC;
    if (s->active != NULL && !append_fits(s, s->active, bytes)) {
        VS_LOCK_SCOPE(&s->lock);
        sb_append_close_active(s, true);
    }
    if (s->active == NULL) {
        r = space_allows(s, SB_RECORDS_OFFSET + bytes, use);
        if (r < 0)
            return r;
        r = append_create(s);
        if (r == -ENOSPC && use == SB_FOR_DELETES && sb_ballast_release(s))
            r = append_create(s);
        if (r < 0)
            return r;
    }
    f = s->active;
    if (f->is_sparse)
        return sparse_room(s, f, bytes, use);
    if (f->append + bytes <= f->allocated_to)
        return 0;
    r = append_grow(s, f, f->append + bytes, use);
    if (r == 0) {
        VS_LOCK_SCOPE(&s->lock);
        s->unused_bytes = f->allocated_to - f->append;
    }
    return r;
}

void sb_append_reserve(struct sb_store *s, struct sb_append *a, uint64_t payload_bytes)
{
    struct sb_file *f = s->active;

    a->file = f;
    a->seq = s->next_seq++;
    a->synced_seq = s->synced_seq;
    a->offset = f->append;
    f->append += (uint64_t)sb_record_blocks(payload_bytes) * SB_BLOCK_BYTES;
    f->last_seq = a->seq;
    f->records++;
    f->pending++;
    VS_ASSERT(f->append <= f->allocated_to);
    s->unused_bytes = f->is_sparse ? 0 : f->allocated_to - f->append;
    sb_files_pin_again(&s->files, f);
    vs_list_add_tail(&s->outstanding, &a->link);
}

/* ---- writing a record ---- */

void sb_append_write(struct sb_store *s, struct sb_append *a, struct sb_record *rec,
                     const void *payload)
{
    static const uint8_t zeros[SB_BLOCK_BYTES];
    uint8_t header[SB_BLOCK_BYTES];
    size_t tail = rec->payload_bytes % SB_BLOCK_BYTES;
    struct iovec iov[3] = {
        { header, sizeof(header) },
        { (void *)(uintptr_t)payload, rec->payload_bytes },
        { (void *)(uintptr_t)zeros, tail > 0 ? SB_BLOCK_BYTES - tail : 0 },
    };
    int r;

    rec->seq = rec->birth = a->seq;
    rec->synced_seq = a->synced_seq;
    rec->sb = a->file->id;
    rec->offset = a->offset;
    a->written_as = (struct sb_seal_entry){
        .key = rec->key,
        .type = rec->type,
        .offset_block = (uint32_t)(rec->offset / SB_BLOCK_BYTES),
        .payload_bytes = rec->payload_bytes,
        .hdr_crc = sb_record_encode(rec, a->file->salt, header),
        .seq = a->seq,
        .birth = a->seq,
    };
    r = sb_store_is_down(s) ? -VS_EDOWN : vs_file_pwritev(a->file->fd, iov, 3, a->offset);
    /* On btrfs even a write into allocated space needs some more, for its own metadata. */
    if (r == -ENOSPC && sb_ballast_release(s))
        r = vs_file_pwritev(a->file->fd, iov, 3, a->offset);
    if (r < 0) {
        sb_store_fail(s, r, "Writing to superblock file %" PRIu64 " failed", a->file->id);
        a->status = -VS_EDOWN;
    }
    VS_LOCK_SCOPE(&s->lock);
    a->written = true;
    if (a->put != NULL)
        sb_puts_waiting_add(s, -1);
    pthread_cond_signal(&s->wake);
}

/* ---- put: storing a fragment ---- */

enum { PUT_PLACED = 0, PUT_LATER = 1, PUT_EXISTS = 2 };

/* Say whether a record may have a CRC-64. The first call marks store.id. If that fails, the store
 * uses SHA-256 until it is opened again. */
static bool store_allows_crc64(struct sb_store *s)
{
    if (s->crc64_status == 0) {
        VS_LOCK_SCOPE(&s->append_lock);

        if (s->crc64_status == 0 && !sb_store_is_down(s) && !sb_store_is_readonly(s)) {
            const int r = sb_ident_raise(s, SB_IDENT_CRC64);

            VS_LOCK_SCOPE(&s->lock);
            s->crc64_status = r < 0 ? r : 1;
        }
    }
    return s->crc64_status == 1;
}

/* Fill in the record's header, the checksums included. */
static int put_record(struct sb_store *s, struct store_put *p, struct sb_record *rec)
{
    int r;

    r = store_put_check(p);
    if (r < 0)
        return r;
    if (s->config.check_sha && !frag_digest_matches(p->sha256, p->data, p->bytes))
        return -EINVAL;
    if (frag_digest_is_crc64(p->sha256) && !store_allows_crc64(s))
        vs_sha256(p->data, p->bytes, p->sha256);
    rec->type = SB_DATA;
    rec->key = p->key;
    rec->payload_bytes = (uint32_t)p->bytes;
    memcpy(rec->sha256, p->sha256, sizeof(rec->sha256));
    rec->note = *p->note;
    p->table_crc = rec->table_crc =
        frag_table_crc(rec->crc, frag_crc_table(p->data, p->bytes, rec->crc));
    return 0;
}

/* Claim the key and reserve a place, unless the key is taken. `room` is the result of
 * sb_append_room(). The caller holds s->append_lock and s->lock. */
static int put_claim(struct sb_store *s, struct store_put *p, struct sb_append *a, int room,
                     struct sb_entry *ret_taken)
{
    struct sb_entry e;
    const bool exists = sb_index_find(&s->index, &p->key, &e);
    int r;

    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    if (exists && (e.flags & SB_BUSY) != 0) {
        vs_list_add_tail(&s->blocked_puts, &p->job.link);
        sb_puts_waiting_add(s, -1);
        return PUT_LATER;
    }
    if (exists && (e.flags & SB_BAD) == 0) {
        *ret_taken = e;
        return PUT_EXISTS;
    }
    if (room < 0)
        return room;
    if (exists) {
        r = sb_tombs_reserve(&s->tombs);
        if (r < 0)
            return r;
        a->replaced = (struct sb_tomb){
            .key = p->key,
            .sb = e.sb,
            .offset = (uint64_t)e.offset_block * SB_BLOCK_BYTES,
        };
        a->replaced_payload = e.payload_bytes;
    }
    e.flags |= SB_BUSY;
    r = sb_index_set(&s->index, &e);
    if (r < 0) {
        s->tombs.reserved -= exists;
        return r;
    }
    sb_append_reserve(s, a, p->bytes);
    return PUT_PLACED;
}

/* Repair sends a SHA-256 also for a fragment that was stored with a CRC-64. */
static bool digest_is_same(const struct store_put *p, const struct sb_record *there)
{
    if (frag_digest_is_crc64(there->sha256) != frag_digest_is_crc64(p->sha256))
        return frag_digest_matches(there->sha256, p->data, p->bytes);
    return memcmp(there->sha256, p->sha256, sizeof(p->sha256)) == 0;
}

/* The key is taken: compare the stored record with the new one. 0: they are equal;
 * -VS_EEXISTS_OTHER: they differ. 1: the stored record is damaged and now marked as such, so
 * another try will replace it. */
static int put_compare(struct sb_store *s, const struct store_put *p, const struct sb_entry *taken,
                       struct sb_record *there)
{
    struct sb_file *f;
    int r;

    r = sb_files_pin(&s->files, taken->sb, &f);
    if (r == 0) {
        r = sb_file_read_record(f->fd, f->id, f->salt,
                                (uint64_t)taken->offset_block * SB_BLOCK_BYTES, there);
        sb_files_unpin(&s->files, f);
    }
    if (r == 0 && (there->birth != sb_entry_birth(taken) || frag_key_cmp(&there->key, &p->key)))
        r = -VS_ECORRUPT;
    if (r < 0) {
        VS_LOCK_SCOPE(&s->lock);
        sb_mark_bad(s, &p->key, sb_entry_birth(taken));
        return 1;
    }
    return there->payload_bytes == p->bytes && there->table_crc == p->table_crc &&
                   digest_is_same(p, there)
               ? 0
               : -VS_EEXISTS_OTHER;
}

/* Reserve a place for the record of `p`. Returns PUT_PLACED, PUT_LATER, PUT_EXISTS or a negative
 * code. */
static int put_place(struct sb_store *s, struct store_put *p, struct sb_append *a,
                     struct sb_entry *ret_taken)
{
    int room = -EROFS;
    VS_LOCK_SCOPE(&s->append_lock);

    if (!sb_store_is_readonly(s))
        room = sb_append_room(s, p->bytes, p->is_metadata ? SB_FOR_METADATA : SB_FOR_FILES);
    if (room == -ENOSPC)
        sb_space_note_refusal(s, SB_RECORDS_OFFSET + sb_padded(p->bytes) + 2 * SB_SMALL_STEP_BYTES);
    VS_LOCK_SCOPE(&s->lock);
    return put_claim(s, p, a, room, ret_taken);
}

static int put_try(struct sb_store *s, struct store_put *p, struct sb_record *rec)
{
    struct sb_append *a = calloc(1, sizeof(*a));
    struct sb_entry taken = { 0 };
    int r;

    if (a == NULL)
        return -ENOMEM;
    a->put = p;
    r = put_place(s, p, a, &taken);
    if (r == PUT_PLACED) {
        /* From here on `a` and `p` belong to the commit thread. */
        sb_append_write(s, a, rec, p->data);
        return PUT_PLACED;
    }
    free(a);
    if (r != PUT_EXISTS)
        return r;
    r = put_compare(s, p, &taken, rec); /* This overwrites `rec`; the next try fills it in again. */
    return r == 0 ? PUT_EXISTS : r == 1 ? -ESTALE : r;
}

void sb_put_job(struct vs_job *job)
{
    struct store_put *p = vs_container_of(job, struct store_put, job);
    struct sb_store *s = p->store;
    struct sb_record rec = { 0 };
    int r = p->status;

    for (unsigned tries = 0; r == 0; tries++) {
        r = put_record(s, p, &rec);
        if (r == 0)
            r = put_try(s, p, &rec);
        if (r == PUT_PLACED || r == PUT_LATER)
            return;
        /* The stored record is marked as damaged now, so the next try replaces it. */
        if (r == -ESTALE)
            r = tries == 0 ? 0 : -VS_ECORRUPT;
    }
    p->existed = r == PUT_EXISTS;
    p->status = r == PUT_EXISTS ? 0 : r;
    pthread_mutex_lock(&s->lock);
    sb_puts_waiting_add(s, -1);
    pthread_mutex_unlock(&s->lock);
    p->done(p);
    sb_store_leave(s, 1);
}
