/* Appends increments to the journal of a checkpoint, and loads them.
 *
 * Happy path: an increment is built in memory, written to allocated space and synced. A start reads
 * the journal in one sequential pass.
 * Failure modes: a torn, damaged or unreadable increment ends the journal, and the start replays
 * the log from the increment before it. Changes that cannot be noted cause a full checkpoint. */
#include "node/disk/journal.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/checkpoint.h"

#include <string.h>

#define CHANGES_MAX       (1u << 20)
#define JOURNAL_BYTES_MIN (256u << 10) /* a smaller checkpoint is always written in full */
#define JOURNAL_BYTES_MAX (64u << 20)
#define JOURNAL_DIVISOR   16 /* a journal has this fraction of the size of its checkpoint */
#define READ_BYTES        (1u << 20)

void sb_changes_add(struct sb_changes *c, const struct frag_key *key)
{
    if (c->needs_full)
        return;
    if (c->count == CHANGES_MAX || vs_array_room(c->keys, c->count, c->cap) < 0)
        c->needs_full = true;
    else
        c->keys[c->count++] = *key;
}

void sb_journal_reset(struct sb_journal *j, uint64_t base, uint64_t base_bytes,
                      const uint8_t digest[VS_SHA256_BYTES])
{
    j->base = base;
    j->base_bytes = base_bytes;
    j->end = 0;
    memcpy(j->base_digest, digest, sizeof(j->base_digest));
    memcpy(j->digest, digest, sizeof(j->digest));
}

/* ---- appending an increment ---- */

/* Return the size of the journal; 0 if the checkpoint gets none. */
static uint64_t journal_capacity(const struct sb_store *s)
{
    uint64_t bytes = sb_padded(s->journal.base_bytes / JOURNAL_DIVISOR);

    if (s->config.journal_bytes != 0)
        return sb_padded(s->config.journal_bytes);
    if (s->journal.base_bytes < JOURNAL_BYTES_MIN)
        return 0;
    bytes = bytes < JOURNAL_BYTES_MIN ? JOURNAL_BYTES_MIN : bytes;
    return bytes < JOURNAL_BYTES_MAX ? bytes : JOURNAL_BYTES_MAX;
}

static bool file_has_changed(struct sb_store *s, const struct sb_ckpt_file *now)
{
    return memcmp(&sb_files_find(&s->files, now->sb)->saved, now, sizeof(*now)) != 0;
}

/* Return the header for `st`, without its checksums. */
static struct sb_increment increment_of(struct sb_store *s, const struct sb_ckpt_state *st)
{
    struct sb_increment inc = { .head = st->head, .entry_count = st->changes.count };

    inc.head.number = s->journal.base;
    inc.head.file_count = 0;
    for (uint32_t i = 0; i < st->head.file_count; i++)
        inc.head.file_count += file_has_changed(s, &st->files[i]);
    return inc;
}

bool sb_journal_takes(struct sb_store *s, const struct sb_ckpt_state *st, bool is_urgent)
{
    const struct sb_journal *j = &s->journal;
    uint64_t capacity = journal_capacity(s);
    struct sb_increment inc;

    if (st->changes.needs_full || j->base == 0 || j->base != j->number)
        return false;
    inc = increment_of(s, st);
    return j->end + sb_increment_bytes(&inc) <= (is_urgent ? capacity : capacity - capacity / 4);
}

/* Return the entry of `key` as it is now; its file id is 0 if there is no live one. */
static struct sb_entry entry_now(struct sb_store *s, const struct frag_key *key)
{
    struct sb_entry now = { .chunk = key->chunk,
                            .generation = key->generation,
                            .fragment = key->fragment };
    struct sb_entry e;
    VS_LOCK_SCOPE(&s->lock);

    if (sb_index_find(&s->index, key, &e) && (e.flags & SB_LIVE) != 0)
        now = e;
    now.flags &= SB_BAD;
    return now;
}

/* Encode the increment into `bytes`, which are zero and have its size. */
static void increment_fill(struct sb_store *s, const struct sb_ckpt_state *st,
                           struct sb_increment *inc, uint8_t *bytes)
{
    struct vs_buf payload = { .data = bytes + SB_BLOCK_BYTES,
                              .cap = sb_increment_bytes(inc) - SB_BLOCK_BYTES };
    struct vs_wr w = vs_wr_init(&payload, payload.cap);

    for (uint32_t i = 0; i < st->head.file_count; i++)
        if (file_has_changed(s, &st->files[i]))
            (void)vs_fields_write(&w, sb_ckpt_file_fields, &st->files[i]);
    for (uint32_t i = 0; i < st->head.dead_count; i++)
        (void)vs_fields_write(&w, sb_ckpt_dead_fields, &st->dead[i]);
    for (uint32_t i = 0; i < st->changes.count; i++) {
        struct sb_entry e = entry_now(s, &st->changes.keys[i]);

        (void)vs_fields_write(&w, sb_ckpt_entry_fields, &e);
    }
    VS_ASSERT(w.err == 0);
    vs_sha256(payload.data, payload.cap, inc->sha256);
    memcpy(inc->previous, s->journal.digest, sizeof(inc->previous));
    sb_increment_encode(inc, bytes);
}

/* Open the journal for writing. It is created for its first increment, and allocated in one piece
 * so that a start reads it without seeks. */
static int journal_open(struct sb_store *s, struct vs_file **ret)
{
    char name[SB_CKPT_NAME_BYTES];
    struct vs_file *f;
    int r;

    sb_journal_name(s->journal.base, name);
    if (s->journal.end > 0)
        return vs_io_open(s->io, name, VS_IO_WRITE, ret);
    r = vs_io_unlink(s->io, name);
    if (r == 0 || r == -ENOENT)
        r = vs_io_open(s->io, name, VS_IO_WRITE | VS_IO_CREATE, &f);
    if (r < 0)
        return r;
    r = vs_file_allocate(f, 0, journal_capacity(s));
    if (r < 0) {
        vs_file_close(f);
        (void)vs_io_unlink(s->io, name);
        return r;
    }
    *ret = f;
    return 0;
}

int sb_journal_append(struct sb_store *s, const struct sb_ckpt_state *st)
{
    struct sb_journal *j = &s->journal;
    struct sb_increment inc = increment_of(s, st);
    size_t len = sb_increment_bytes(&inc);
    VS_AUTO_FREE uint8_t *bytes = calloc(1, len);
    struct vs_file *f;
    int r;

    if (bytes == NULL)
        return -ENOMEM;
    increment_fill(s, st, &inc, bytes);
    r = journal_open(s, &f);
    if (r < 0)
        return r;
    r = vs_file_pwrite(f, bytes, len, j->end);
    if (r == 0)
        r = vs_file_fdatasync(f);
    vs_file_close(f);
    if (r == 0 && j->end == 0)
        r = vs_io_sync_dir(s->io);
    if (r < 0)
        return r;
    j->end += len;
    vs_sha256(bytes, SB_BLOCK_BYTES, j->digest);
    return 0;
}

/* ---- reading the journal ---- */

struct journal_in {
    uint8_t *bytes; /* the readable part of the file */
    uint64_t len;
    uint64_t at;                     /* offset of the next increment */
    uint8_t digest[VS_SHA256_BYTES]; /* what it must be chained to */
};

/* Read as much of the journal as can be read, around the page cache. The only error is -ENOMEM. */
static int in_open(struct journal_in *in, struct sb_store *s)
{
    char name[SB_CKPT_NAME_BYTES];
    uint64_t size = 0;
    struct vs_file *f;
    int r;

    *in = (struct journal_in){ 0 };
    memcpy(in->digest, s->journal.base_digest, sizeof(in->digest));
    sb_journal_name(s->journal.base, name);
    r = sb_open_direct(s->io, name, &f);
    if (r < 0)
        return r == -ENOMEM || r == -EMFILE || r == -ENFILE ? -ENOMEM : 0;
    (void)vs_file_size(f, &size);
    size = size < JOURNAL_BYTES_MAX ? size - size % SB_BLOCK_BYTES : JOURNAL_BYTES_MAX;
    in->bytes = aligned_alloc(SB_BLOCK_BYTES, size + SB_BLOCK_BYTES);
    while (in->bytes != NULL && in->len < size) {
        size_t len = size - in->len < READ_BYTES ? size - in->len : READ_BYTES;

        if (vs_file_pread_full(f, in->bytes + in->len, len, in->len) < 0)
            break;
        in->len += len;
    }
    vs_file_close(f);
    return in->bytes != NULL ? 0 : -ENOMEM;
}

/* Move past the next increment, and return it with a reader of its payload. False: it is not valid.
 * That includes one of a newer format, because the log has the same information. */
static bool in_next(struct journal_in *in, struct sb_increment *inc, struct vs_rd *payload)
{
    uint8_t digest[VS_SHA256_BYTES];
    const uint8_t *block;
    uint64_t len;

    if (in->at == in->len)
        return false;
    block = in->bytes + in->at;
    if (sb_increment_decode(block, inc) < 0 ||
        memcmp(inc->previous, in->digest, sizeof(in->digest)) != 0)
        return false;
    len = sb_increment_bytes(inc);
    if (len > in->len - in->at)
        return false;
    vs_sha256(block + SB_BLOCK_BYTES, len - SB_BLOCK_BYTES, digest);
    if (memcmp(digest, inc->sha256, sizeof(digest)) != 0)
        return false;
    *payload = vs_rd_init(block + SB_BLOCK_BYTES, len - SB_BLOCK_BYTES);
    vs_sha256(block, SB_BLOCK_BYTES, in->digest);
    in->at += len;
    return true;
}

int sb_journal_verify(struct sb_store *s)
{
    struct sb_increment inc;
    struct journal_in in;
    struct vs_rd payload;
    int r;

    if (s->journal.end == 0)
        return 0;
    r = in_open(&in, s);
    while (r == 0 && in.at < s->journal.end)
        r = in_next(&in, &inc, &payload) ? 0 : -VS_ECORRUPT;
    free(in.bytes);
    return r;
}

/* ---- loading the increments ---- */

static int apply_entry(struct sb_store *s, struct vs_rd *rd)
{
    struct vs_rd again = *rd;
    struct sb_entry loaded;
    struct frag_key key;
    int r;

    if (vs_fields_read(rd, sb_ckpt_entry_fields, &loaded) < 0)
        return -VS_ECORRUPT;
    key = sb_entry_key(&loaded);
    if (loaded.sb == 0)
        return sb_index_remove(&s->index, &key);
    r = sb_ckpt_get_entry(&again, &loaded);
    if (r < 0)
        return r;
    loaded.flags |= SB_LIVE;
    return sb_index_set(&s->index, &loaded);
}

static int apply_increment(struct sb_store *s, const struct sb_increment *inc, struct vs_rd *rd,
                           struct sb_ckpt_files *files)
{
    int r = 0;

    for (uint32_t i = 0; r == 0 && i < inc->head.file_count; i++) {
        struct sb_ckpt_file file;

        r = sb_ckpt_get_file(rd, &file);
        if (r == 0)
            r = sb_ckpt_files_set(files, &file);
    }
    s->dead_count = 0;
    for (uint32_t i = 0; r == 0 && i < inc->head.dead_count; i++) {
        struct sb_dead dead;

        r = sb_ckpt_get_dead(rd, &dead);
        if (r == 0)
            sb_dead_range(s, dead.sb, dead.offset, dead.bytes);
    }
    for (uint32_t i = 0; r == 0 && i < inc->entry_count; i++)
        r = apply_entry(s, rd);
    return r;
}

/* Make durable what the previous process left in the page cache, because this start acts on it. */
static int journal_sync(struct sb_store *s)
{
    char name[SB_CKPT_NAME_BYTES];
    struct vs_file *f;
    int r;

    sb_journal_name(s->journal.base, name);
    r = vs_io_open(s->io, name, VS_IO_WRITE, &f);
    if (r < 0)
        return r;
    r = vs_file_fdatasync(f);
    vs_file_close(f);
    return r < 0 ? r : vs_io_sync_dir(s->io);
}

int sb_journal_load(struct sb_store *s, struct sb_ckpt_head *head, struct sb_ckpt_files *files)
{
    struct sb_increment inc;
    struct journal_in in;
    struct vs_rd payload;
    int r;

    r = s->is_immutable ? 0 : journal_sync(s);
    if (r < 0) /* The first increment will replace the file, if there is one. */
        return r == -ENOMEM ? r : 0;
    r = in_open(&in, s);
    while (r == 0 && in_next(&in, &inc, &payload)) {
        r = apply_increment(s, &inc, &payload, files);
        *head = inc.head;
    }
    s->journal.end = in.at;
    memcpy(s->journal.digest, in.digest, sizeof(in.digest));
    free(in.bytes);
    return r;
}
