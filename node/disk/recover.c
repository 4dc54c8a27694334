/* Recovery: docs/FORMAT.md, "Recovery".
 *
 * Happy path, after a clean stop: the checkpoint covers every file to its end. After any other stop
 * each file is synced and then walked from the end of its covered part, around the page cache,
 * because after a failed sync the cache shows bytes that are not on the disk.
 * Failure modes: broken records are counted and left as they are: `corrupt` when they are known to
 * have been durable once, `unknown` otherwise; all readable records are served. Only a store that
 * cannot be read at all, or a newer format, refuses to open. */
#include "node/disk/replay.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "node/disk/checkpoint.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* ---- listing the directory of the store ---- */

struct found_file {
    uint64_t sb, bytes;
};

struct found_files {
    struct found_file *v;
    uint32_t count, cap;
    struct sb_store *s;
};

/* Add a superblock file to the list, notice the ballast file, and remove files whose creation was
 * not completed. */
static int found_add(void *arg, const char *name, uint64_t file_bytes)
{
    struct found_files *found = arg;
    uint64_t sb = sb_name_parse(name);
    size_t len = strlen(name);

    if (strcmp(name, SB_BALLAST_NAME) == 0)
        found->s->ballast = file_bytes >= SB_BALLAST_BYTES;
    if (len > 4 && strcmp(name + len - 4, ".tmp") == 0 && !found->s->is_immutable)
        (void)vs_io_unlink(found->s->io, name);
    if (sb == 0)
        return 0;
    if (found->count == SB_FILES_MAX)
        return -ENOSPC;
    if (vs_array_room(found->v, found->count, found->cap) < 0)
        return -ENOMEM;
    found->v[found->count++] = (struct found_file){ sb, file_bytes };
    return 0;
}

static int found_by_id(const void *a, const void *b)
{
    const struct found_file *x = a, *y = b;

    return x->sb < y->sb ? -1 : x->sb > y->sb;
}

/* ---- correcting the record counts of old checkpoints ---- */

struct recount {
    uint32_t met, met_durable;
    uint64_t durable; /* records up to this number are known to have been durable */
    uint64_t synced;  /* the highest such number that a record names */
};

static int recount_record(void *arg, const struct sb_walk_record *wr)
{
    struct recount *rc = arg;

    if (wr->rec->type == SB_SEAL)
        return 0;
    rc->met++;
    rc->met_durable += wr->rec->seq <= rc->durable;
    if (rc->synced < wr->rec->synced_seq)
        rc->synced = wr->rec->synced_seq;
    return 0;
}

/* In checkpoints of older versions the number of records can exceed the number of sequence numbers
 * in a file. Count again for the covered part: the records that exist, and those that are missing
 * although they were durable, so that scrub still reports them. Returns 0, also if the file cannot
 * be read, or -ENOMEM. */
static int recount(struct sb_store *s, struct sb_ckpt_file *known)
{
    const struct sb_file numbers = { .run_seq = known->run_seq };
    uint64_t first = sb_replay_next_seq(&numbers, known->prev_seq), last;
    uint64_t most = known->last_seq >= first ? known->last_seq - first + 1 : 0;
    struct recount rc = { 0 };
    char name[SB_NAME_BYTES];
    struct vs_file *direct;
    int r = 0;

    if (known->records <= most)
        return 0;
    s->changes.needs_full = true;
    known->records = (uint32_t)most;
    sb_name(known->sb, name);
    if (sb_open_direct(s->io, name, &direct) < 0)
        return 0;
    /* The first pass finds the value of rc.durable. */
    for (unsigned pass = 0; r == 0 && pass < 2; pass++) {
        struct sb_walk w = {
            .f = direct,
            .id = known->sb,
            .salt = known->salt,
            .from = SB_RECORDS_OFFSET,
            .to = known->scanned_to,
            .last_seq = known->prev_seq,
            .check = SB_WALK_HEADERS,
            .arg = &rc,
            .record = recount_record,
        };

        rc = (struct recount){ .durable = rc.synced };
        r = sb_walk_run(&w);
    }
    vs_file_close(direct);
    last = rc.durable < known->last_seq ? rc.durable : known->last_seq;
    if (r == 0)
        known->records =
            rc.met + (last >= first ? (uint32_t)(last - first + 1) : 0) - rc.met_durable;
    return r == -ENOMEM || r == -VS_ENEWER ? r : 0;
}

/* ---- opening one superblock file ---- */

/* Get the header of a file from the file itself or from the checkpoint. Returns 1, or 0 when the
 * file cannot be used, or an error. */
static int file_super(struct sb_replay *rp, const struct found_file *found,
                      const struct sb_ckpt_file *known, struct vs_file *fd, struct sb_super *super)
{
    struct sb_store *s = rp->store;
    unsigned bad = 0;
    int r;

    r = sb_file_read_super(fd, found->sb, super, &bad);
    if (r == -VS_ENEWER)
        return r;
    if (r == 0 && (vs_id_cmp(&super->cluster, &s->config.cluster) != 0 ||
                   vs_id_cmp(&super->node, &s->config.node) != 0)) {
        rp->result.corrupt++; /* The file belongs to another store and is left alone. */
        return 0;
    }
    if (r < 0 && known == NULL) {
        if (found->bytes > SB_RECORDS_OFFSET)
            rp->result.corrupt++;
        return 0;
    }
    if (r < 0)
        *super = (struct sb_super){ .cluster = s->config.cluster,
                                    .node = s->config.node,
                                    .sb = found->sb,
                                    .salt = known->salt,
                                    .run_seq = known->run_seq,
                                    .prev_sb = known->prev_sb,
                                    .prev_seq = known->prev_seq };
    if (bad > 0 && found->bytes >= SB_RECORDS_OFFSET && !s->is_immutable) {
        r = sb_file_write_super(fd, super);
        if (r < 0)
            return r;
    }
    return 1;
}

static struct sb_file *file_new(const struct found_file *found)
{
    struct sb_file *f = calloc(1, sizeof(*f));

    if (f == NULL)
        return NULL;
    f->id = found->sb;
    f->append = f->allocated_to = found->bytes;
    f->state = SB_STATE_CLOSED;
    return f;
}

/* Say whether the checkpoint covers the file to its end, so that the file need not be read. */
static bool file_covered(const struct found_file *found, const struct sb_ckpt_file *known)
{
    /* A part of a block holds no record, but nothing may be appended after it. */
    uint64_t partial = found->bytes % SB_BLOCK_BYTES;

    return known != NULL && known->scanned_to == found->bytes - partial &&
           (partial == 0 || known->state != SB_STATE_OPEN);
}

static void file_from_ckpt(struct sb_file *f, const struct sb_ckpt_file *known)
{
    f->salt = known->salt;
    f->run_seq = known->run_seq;
    f->prev_sb = known->prev_sb;
    f->prev_seq = known->prev_seq;
    f->last_seq = known->last_seq;
    f->records = known->records;
    f->state = known->state;
}

/* Truncate the zeros after the last record. */
static int file_trim(struct vs_file *fd, struct sb_file *f, uint64_t keep_bytes)
{
    int r = 0;

    if (keep_bytes < f->allocated_to) {
        r = vs_file_truncate(fd, keep_bytes);
        if (r == 0)
            r = vs_file_fdatasync(fd);
        f->append = f->allocated_to = keep_bytes;
    }
    return r;
}

/* Walk a file from the end of its covered part. The file is synced first, so that bytes which the
 * previous process left in the page cache either become durable or are found missing. The walk then
 * reads the disk itself. */
static int file_walk(struct sb_replay *rp, struct sb_file *f, struct vs_file *fd,
                     const struct sb_ckpt_file *known)
{
    char name[SB_NAME_BYTES];
    struct vs_file *direct;
    uint64_t keep_bytes;
    int r;

    r = rp->store->is_immutable ? 0 : vs_file_fdatasync(fd);
    if (r < 0)
        return r;
    sb_name(f->id, name);
    r = sb_open_direct(rp->store->io, name, &direct);
    if (r < 0)
        return r;
    r = sb_replay_file(rp, f, direct, known, &keep_bytes);
    vs_file_close(direct);
    return r < 0 || rp->store->is_immutable ? r : file_trim(fd, f, keep_bytes);
}

/* Open a file, apply its records, and add it to the table. */
static int file_open(struct sb_replay *rp, const struct found_file *found,
                     const struct sb_ckpt_file *known)
{
    struct sb_store *s = rp->store;
    struct sb_super super = { 0 };
    char name[SB_NAME_BYTES];
    struct sb_file *f;
    struct vs_file *fd;
    int r;

    sb_name(found->sb, name);
    if (known != NULL && known->state == SB_STATE_DOOMED)
        return s->is_immutable ? 0 : vs_io_unlink(s->io, name);
    f = file_new(found);
    if (f == NULL)
        return -ENOMEM;
    if (known != NULL)
        f->saved = *known;
    if (file_covered(found, known)) {
        file_from_ckpt(f, known);
        r = sb_files_add(&s->files, f);
        if (r < 0)
            free(f);
        return r;
    }
    rp->result.clean = false;
    if (rp->walked_from == 0)
        rp->walked_from = found->sb;
    r = vs_io_open(s->io, name, s->files.how, &fd);
    if (r < 0) {
        free(f);
        return r;
    }
    r = file_super(rp, found, known, fd, &super);
    if (r == 1) {
        f->salt = super.salt;
        f->run_seq = super.run_seq;
        f->prev_sb = super.prev_sb;
        f->prev_seq = f->last_seq = super.prev_seq;
        r = file_walk(rp, f, fd, known);
        if (r == 0)
            r = sb_files_add(&s->files, f);
        f = r == 0 ? NULL : f;
    } else if (r == 0 && found->bytes <= SB_RECORDS_OFFSET && !s->is_immutable) {
        r = vs_io_unlink(s->io, name); /* Its creation was interrupted, so it never got a record. */
    }
    vs_file_close(fd);
    free(f);
    return r == -ENOENT ? 0 : r; /* It was a foreign file, and now counts as missing. */
}

static int open_files(struct sb_replay *rp, struct found_files *found, struct sb_ckpt_files *known)
{
    struct sb_store *s = rp->store;
    int r;

    if (found->count > 0)
        qsort(found->v, found->count, sizeof(found->v[0]), found_by_id);
    for (uint32_t i = 0; i < known->count; i++) {
        r = recount(s, &known->v[i]);
        if (r < 0)
            return r;
    }
    for (uint32_t i = 0; i < found->count; i++) {
        r = file_open(rp, &found->v[i], sb_ckpt_files_find(known, found->v[i].sb));
        if (r < 0)
            return r;
        if (found->v[i].sb >= s->next_sb)
            s->next_sb = found->v[i].sb + 1;
    }
    /* An increment cannot drop a missing file. If the file came back, it would be taken as covered
     * although its entries are gone. */
    for (uint32_t i = 0; i < known->count; i++)
        if (known->v[i].state != SB_STATE_DOOMED &&
            sb_files_find(&s->files, known->v[i].sb) == NULL)
            s->changes.needs_full = true;
    return s->is_immutable ? 0 : vs_io_sync_dir(s->io);
}

/* ---- the state after all files were read ---- */

/* Continue to append to the last file. This is possible only after a clean stop. */
static int reopen_active(struct sb_store *s)
{
    struct sb_file *f = NULL, *pinned;
    int r;

    for (f = sb_files_after(&s->files, 0); f != NULL; f = sb_files_after(&s->files, f->id))
        if (f->state == SB_STATE_OPEN)
            break;
    if (f == NULL)
        return 0;
    r = sb_files_pin(&s->files, f->id, &pinned);
    if (r < 0)
        return r;
    s->active = f;
    return 0;
}

/* After an unclean stop, close the files that were open, and skip the sequence numbers that torn
 * records may have. */
static void close_last_run(struct sb_store *s)
{
    struct sb_file *f;

    for (f = sb_files_after(&s->files, 0); f != NULL; f = sb_files_after(&s->files, f->id))
        if (f->state == SB_STATE_OPEN)
            f->state = SB_STATE_CLOSED;
    s->next_seq += SB_SEQ_JUMP;
    s->run_seq = s->next_seq;
}

static void find_last_file(struct sb_store *s)
{
    struct sb_file *f;

    for (f = sb_files_after(&s->files, 0); f != NULL; f = sb_files_after(&s->files, f->id)) {
        if (s->active == f)
            continue;
        s->last_sb = f->id;
        s->last_sb_seq = f->last_seq;
    }
    s->synced_seq = s->next_seq - 1;
}

/* Load the checkpoint, walk the files, and settle what needs all files. */
static int recover_state(struct sb_replay *rp, struct found_files *found,
                         struct sb_ckpt_files *known)
{
    struct sb_store *s = rp->store;
    struct sb_ckpt_head head = { 0 };
    int r;

    r = sb_checkpoint_load(s, &head, known);
    if (r < 0)
        return r;
    rp->result.from_checkpoint = r == 1;
    s->changes.needs_full = r == 0;
    rp->result.clean = r == 1 && (head.flags & SB_CKPT_CLEAN) != 0;
    if (r == 1) {
        s->next_seq = head.next_seq;
        s->next_sb = head.next_sb;
        s->run_seq = head.run_seq;
        sb_replay_synced(rp, head.run_seq, head.synced_seq);
    }
    r = open_files(rp, found, known);
    if (r == 0)
        r = sb_replay_settle(rp);
    return r;
}

int sb_recover(struct sb_store *s, struct sb_recovery *ret)
{
    struct sb_replay rp;
    struct found_files found = { .s = s };
    struct sb_ckpt_files known = { 0 };
    int r;

    sb_replay_init(&rp, s);
    r = vs_io_list(s->io, found_add, &found);
    if (r == 0)
        r = recover_state(&rp, &found, &known);
    if (r == 0 && found.count == 0 && known.count == 0)
        rp.result.clean = true; /* The store never had a put. */
    if (r == 0 && rp.result.clean)
        r = reopen_active(s);
    else if (r == 0)
        close_last_run(s);
    if (r == 0) {
        find_last_file(s);
        sb_scrubber_open(s, rp.walked_from);
        s->maint_wanted = true; /* The last run may have left files to remove. */
        s->corrupt_records = rp.result.corrupt;
        rp.result.files = s->files.count;
        rp.result.fragments = s->live;
        *ret = rp.result;
    }
    if (s->is_immutable) {
        s->tombs.count = 0; /* The next writable open finds these replaced records again. */
    } else if (r == 0 && !rp.result.clean && s->files.count > 0) {
        r = sb_checkpoint_write(s, SB_CKPT_AT_START);
        if (r == -VS_EDOWN && s->fault_err != 0)
            r = -s->fault_err; /* the error that took the store down */
        r = r == -ENOSPC ? 0 : r;
    }
    free(found.v);
    free(known.v);
    sb_replay_close(&rp);
    return r;
}
