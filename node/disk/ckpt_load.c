/* Loads a checkpoint of the index.
 *
 * Happy path: the newest file is read once, in sequence, and verified while it is loaded. Then
 * its journal is applied.
 * Failure modes: a damaged file is skipped for the one before it; without any, everything is read
 * from the superblock files. */
#include "node/disk/checkpoint.h"

#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/base/err.h"

#include <string.h>

#define CANDIDATES_MAX 8u
#define CKPT_BYTES_MAX (UINT64_C(1) << 37)
#define UNIT_BYTES     SB_CKPT_CRC_UNIT_BYTES
#define CRC_BYTES      4u
#define BATCH_ENTRIES  1024u /* whole leaves of the index, and less than one unit */

struct ckpt_in {
    struct sb_store *s;
    struct vs_file *f;
    uint64_t bytes, body_bytes;
    uint64_t entry_count;
    struct sb_ckpt_head head;
    /* in_begin() sets the fields from here on. */
    uint8_t *tail; /* what follows the body: the checksum of each unit, count and SHA-256 */
    struct vs_sha *sha;
    uint64_t at;  /* offset of the next unit */
    uint8_t *buf; /* two units; the bytes from `pos` to `have` are verified and not used yet */
    size_t pos, have;
    uint8_t digest[VS_SHA256_BYTES]; /* set by in_end() */
};

/* ---- verifying a checkpoint file ---- */

/* Check that the lengths in the header and at the end of the file fit each other. */
static int in_measure(struct ckpt_in *in)
{
    uint8_t block[SB_BLOCK_BYTES], tail[8];
    struct vs_rd rd = vs_rd_init(tail, sizeof(tail));
    int r;

    r = vs_file_size(in->f, &in->bytes);
    if (r < 0)
        return r;
    if (in->bytes < SB_BLOCK_BYTES + SB_CKPT_TAIL_BYTES || in->bytes > CKPT_BYTES_MAX)
        return -VS_ECORRUPT;
    r = vs_file_pread_full(in->f, block, sizeof(block), 0);
    if (r == 0)
        r = sb_ckpt_decode_head(block, &in->head);
    if (r == 0)
        r = vs_file_pread_full(in->f, tail, sizeof(tail), in->bytes - SB_CKPT_TAIL_BYTES);
    if (r < 0)
        return r;
    in->entry_count = vs_rd_u64(&rd);
    if (in->entry_count > SB_CKPT_ENTRIES_MAX ||
        sb_ckpt_total_bytes(&in->head, in->entry_count) != in->bytes ||
        vs_id_cmp(&in->head.cluster, &in->s->config.cluster) != 0 ||
        vs_id_cmp(&in->head.node, &in->s->config.node) != 0)
        return -VS_ECORRUPT;
    in->body_bytes = sb_ckpt_body_bytes(&in->head, in->entry_count);
    return 0;
}

/* Read the next unit of the body after the unused bytes, and compare it with its checksum. */
static int in_unit(struct ckpt_in *in)
{
    uint64_t left = in->body_bytes - in->at;
    size_t len = left < UNIT_BYTES ? left : UNIT_BYTES;
    struct vs_rd crc = vs_rd_init(in->tail + in->at / UNIT_BYTES * CRC_BYTES, CRC_BYTES);
    uint8_t *unit;
    int r;

    VS_ASSERT(len > 0 && in->have - in->pos < UNIT_BYTES);
    in->have -= in->pos;
    memmove(in->buf, in->buf + in->pos, in->have);
    in->pos = 0;
    unit = in->buf + in->have;
    r = vs_file_pread_full(in->f, unit, len, in->at);
    if (r < 0)
        return r;
    if (vs_rd_u32(&crc) != vs_crc32c(0, unit, len))
        return -VS_ECORRUPT;
    vs_sha_update(in->sha, unit, len);
    in->at += len;
    in->have += len;
    return 0;
}

/* Read the checksums and the first unit. */
static int in_begin(struct ckpt_in *in)
{
    int r = in_measure(in);

    if (r < 0)
        return r;
    in->tail = malloc(in->bytes - in->body_bytes);
    in->buf = malloc((size_t)2 * UNIT_BYTES);
    if (in->tail == NULL || in->buf == NULL || vs_sha_new(&in->sha) < 0)
        return -ENOMEM;
    r = vs_file_pread_full(in->f, in->tail, in->bytes - in->body_bytes, in->body_bytes);
    if (r == 0)
        r = in_unit(in);
    in->pos = SB_BLOCK_BYTES;
    return r;
}

/* Verify the units that were not read yet, and the SHA-256 of the file. */
static int in_end(struct ckpt_in *in)
{
    size_t hashed = in->bytes - in->body_bytes - VS_SHA256_BYTES;

    while (in->at < in->body_bytes) {
        int r;

        in->pos = in->have;
        r = in_unit(in);
        if (r < 0)
            return r;
    }
    vs_sha_update(in->sha, in->tail, hashed);
    vs_sha_final(in->sha, in->digest);
    return memcmp(in->tail + hashed, in->digest, sizeof(in->digest)) == 0 ? 0 : -VS_ECORRUPT;
}

static void in_close(struct ckpt_in *in)
{
    vs_file_close(in->f);
    vs_sha_free(in->sha);
    free(in->tail);
    free(in->buf);
}

/* ---- loading the entries ---- */

/* Take the next `len` bytes of the body, at most one unit. */
static int in_take(struct ckpt_in *in, size_t len, struct vs_rd *ret)
{
    int r = in->have - in->pos < len ? in_unit(in) : 0;

    if (r < 0)
        return r;
    *ret = vs_rd_init(in->buf + in->pos, len);
    in->pos += len;
    return 0;
}

static int load_file(struct ckpt_in *in, struct sb_ckpt_files *files)
{
    struct sb_ckpt_file file;
    struct vs_rd rd;
    int r = in_take(in, SB_CKPT_FILE_BYTES, &rd);

    if (r == 0)
        r = sb_ckpt_get_file(&rd, &file);
    return r != 0 ? r : sb_ckpt_files_set(files, &file);
}

static int load_dead(struct ckpt_in *in)
{
    struct sb_dead dead;
    struct vs_rd rd;
    int r = in_take(in, SB_CKPT_DEAD_BYTES, &rd);

    if (r == 0)
        r = sb_ckpt_get_dead(&rd, &dead);
    if (r == 0)
        sb_dead_range(in->s, dead.sb, dead.offset, dead.bytes);
    return r;
}

static int load_entries(struct ckpt_in *in, uint32_t count)
{
    struct sb_entry v[BATCH_ENTRIES];
    struct vs_rd rd;
    int r = in_take(in, (size_t)count * SB_CKPT_ENTRY_BYTES, &rd);

    if (r < 0)
        return r;
    for (uint32_t i = 0; i < count; i++) {
        r = sb_ckpt_get_entry(&rd, &v[i]);
        if (r < 0)
            return r;
        v[i].flags |= SB_LIVE;
    }
    r = sb_index_append(&in->s->index, v, count);
    return r == -EINVAL ? -VS_ECORRUPT : r;
}

static int load_items(struct ckpt_in *in, struct sb_ckpt_files *files)
{
    int r = 0;

    for (uint32_t i = 0; r == 0 && i < in->head.file_count; i++)
        r = load_file(in, files);
    for (uint32_t i = 0; r == 0 && i < in->head.dead_count; i++)
        r = load_dead(in);
    for (uint64_t i = 0; r == 0 && i < in->entry_count; i += BATCH_ENTRIES) {
        const uint64_t left = in->entry_count - i;

        r = load_entries(in, left < BATCH_ENTRIES ? (uint32_t)left : BATCH_ENTRIES);
    }
    return r;
}

static int in_open(struct ckpt_in *in, uint64_t number)
{
    char name[SB_CKPT_NAME_BYTES];

    sb_ckpt_name(number, name);
    return vs_io_open(in->s->io, name, VS_IO_READ, &in->f);
}

/* Load one checkpoint file. On an error nothing of it stays in the index. */
static int load_one(struct sb_store *s, uint64_t number, struct sb_ckpt_head *ret_head,
                    struct sb_ckpt_files *files)
{
    struct ckpt_in in = { .s = s };
    int r;

    r = in_open(&in, number);
    if (r < 0)
        return r;
    r = in_begin(&in);
    if (r == 0)
        r = load_items(&in, files);
    if (r == 0)
        r = in_end(&in);
    in_close(&in);
    if (r == 0) {
        sb_journal_reset(&s->journal, number, in.bytes, in.digest);
        r = sb_journal_load(s, &in.head, files);
    }
    if (r < 0) {
        s->journal.base = s->journal.end = 0;
        sb_index_close(&s->index);
        s->dead_count = 0;
        free(files->v);
        *files = (struct sb_ckpt_files){ 0 };
        return r;
    }
    *ret_head = in.head;
    return 0;
}

/* ---- choosing among the checkpoints ---- */

struct candidates {
    uint64_t numbers[CANDIDATES_MAX]; /* numbers of the checkpoint files, descending */
    unsigned count;
};

static int candidate_add(void *arg, const char *name, uint64_t file_bytes)
{
    struct candidates *c = arg;
    uint64_t number = sb_ckpt_name_parse(name);
    unsigned at = 0;

    (void)file_bytes;
    if (number == 0)
        return 0;
    while (at < c->count && c->numbers[at] > number)
        at++;
    if (at == CANDIDATES_MAX)
        return 0;
    if (c->count < CANDIDATES_MAX)
        c->count++;
    memmove(&c->numbers[at + 1], &c->numbers[at], (c->count - 1 - at) * sizeof(c->numbers[0]));
    c->numbers[at] = number;
    return 0;
}

int sb_checkpoint_load(struct sb_store *s, struct sb_ckpt_head *ret_head,
                       struct sb_ckpt_files *ret_files)
{
    struct candidates c = { 0 };
    int r;

    r = vs_io_list(s->io, candidate_add, &c);
    if (r < 0)
        return r;
    s->journal.number = c.count > 0 ? c.numbers[0] : 0;
    for (unsigned i = 0; i < c.count; i++) {
        r = load_one(s, c.numbers[i], ret_head, ret_files);
        if (r == 0)
            return 1;
        if (r == -ENOMEM || r == -VS_ENEWER)
            return r;
    }
    return 0;
}

/* Verify a checkpoint as it is on the disk, around the page cache. */
static int check_one(struct sb_store *s, uint64_t number)
{
    struct ckpt_in in = { .s = s };
    int r;

    r = in_open(&in, number);
    if (r < 0)
        return r;
    r = vs_file_size(in.f, &in.bytes);
    if (r == 0)
        vs_file_drop_cache(in.f, 0, in.bytes);
    if (r == 0)
        r = in_begin(&in);
    if (r == 0)
        r = in_end(&in);
    in_close(&in);
    return r;
}

static int check_journal(struct sb_store *s)
{
    VS_LOCK_SCOPE(&s->maint_lock);

    return sb_journal_verify(s);
}

static int rewrite_checkpoint(struct sb_store *s)
{
    VS_LOCK_SCOPE(&s->maint_lock);

    pthread_mutex_lock(&s->lock);
    s->changes.needs_full = true;
    pthread_mutex_unlock(&s->lock);
    return sb_checkpoint_write(s, SB_CKPT_SERVING);
}

int sb_checkpoint_repair(struct sb_store *s, unsigned *bad)
{
    struct candidates c = { 0 };
    unsigned writes = 0;
    int r;

    r = vs_io_list(s->io, candidate_add, &c);
    for (unsigned i = 0; r == 0 && i < c.count; i++) {
        r = check_one(s, c.numbers[i]);
        if (r == -ENOMEM || r == -EMFILE || r == -ENFILE)
            return -ENOMEM;
        if (r < 0 && r != -ENOENT) {
            (*bad)++;
            /* A write keeps the newest older checkpoint. If that one is damaged, two writes replace
             * it. */
            writes = i == 0 ? 2 : writes > 0 ? writes : 1;
        }
        r = 0;
    }
    if (r == 0)
        r = check_journal(s);
    if (r == -VS_ECORRUPT) {
        (*bad)++;
        writes = 2;
        r = 0;
    }
    for (; r == 0 && writes > 0; writes--)
        r = rewrite_checkpoint(s);
    if (sb_store_is_down(s))
        return -VS_EDOWN;
    return r == -ENOMEM ? r : 0;
}

/* ---- the table of files ---- */

/* Return the position of the first file whose id is at least `sb`. */
static uint32_t files_lower(const struct sb_ckpt_files *files, uint64_t sb)
{
    uint32_t low = 0, high = files->count;

    while (low < high) {
        uint32_t mid = low + (high - low) / 2;

        if (files->v[mid].sb < sb)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

const struct sb_ckpt_file *sb_ckpt_files_find(const struct sb_ckpt_files *files, uint64_t sb)
{
    uint32_t at = files_lower(files, sb);

    return at < files->count && files->v[at].sb == sb ? &files->v[at] : NULL;
}

int sb_ckpt_files_set(struct sb_ckpt_files *files, const struct sb_ckpt_file *file)
{
    uint32_t at = files_lower(files, file->sb);

    if (at == files->count || files->v[at].sb != file->sb) {
        if (vs_array_room(files->v, files->count, files->cap) < 0)
            return -ENOMEM;
        memmove(&files->v[at + 1], &files->v[at], (files->count - at) * sizeof(files->v[0]));
        files->count++;
    }
    files->v[at] = *file;
    return 0;
}
