/* Checkpoint files and their journals: encode and decode.
 *
 * Happy path: a header block says how many files and dead ranges follow, the end of the file how
 * many entries; each item has a fixed size, which gives the length of the whole file. Failure
 * modes: counts beyond the limits are refused before memory is allocated for them. Pure. */
#include "node/disk/format.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "node/disk/block.h"
#include "node/disk/format_journal.h"
#include "node/disk/index.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CRC_BYTES 4

static const char ckpt_magic[4] = { 'V', 'S', 'C', 'K' };
static const char increment_magic[4] = { 'V', 'S', 'J', 'N' };

void sb_ckpt_name(uint64_t number, char name[SB_CKPT_NAME_BYTES])
{
    snprintf(name, SB_CKPT_NAME_BYTES, "idx-%016" PRIx64 ".ckpt", number);
}

uint64_t sb_ckpt_name_parse(const char *name)
{
    uint64_t number = strncmp(name, "idx-", 4) == 0 ? strtoull(name + 4, NULL, 16) : 0;
    char same[SB_CKPT_NAME_BYTES];

    sb_ckpt_name(number, same);
    return strcmp(name, same) == 0 ? number : 0;
}

uint64_t sb_ckpt_body_bytes(const struct sb_ckpt_head *h, uint64_t entry_count)
{
    return SB_BLOCK_BYTES + (uint64_t)h->file_count * SB_CKPT_FILE_BYTES +
           (uint64_t)h->dead_count * SB_CKPT_DEAD_BYTES + entry_count * SB_CKPT_ENTRY_BYTES;
}

uint64_t sb_ckpt_total_bytes(const struct sb_ckpt_head *h, uint64_t entry_count)
{
    uint64_t body = sb_ckpt_body_bytes(h, entry_count);
    uint64_t units = (body + SB_CKPT_CRC_UNIT_BYTES - 1) / SB_CKPT_CRC_UNIT_BYTES;

    return body + units * CRC_BYTES + SB_CKPT_TAIL_BYTES;
}

static void head_fields(struct vs_fields *f, void *s)
{
    struct sb_ckpt_head *h = s;

    vs_field_u32(f, &h->file_count);
    vs_field_u64(f, &h->number);
    vs_field_bytes(f, h->cluster.b, VS_ID_BYTES);
    vs_field_bytes(f, h->node.b, VS_ID_BYTES);
    vs_field_u64(f, &h->created_ns);
    vs_field_u64(f, &h->synced_seq);
    vs_field_u64(f, &h->run_seq);
    vs_field_u64(f, &h->next_seq);
    vs_field_u64(f, &h->next_sb);
    vs_field_u32(f, &h->dead_count);
}

void sb_ckpt_encode_head(const struct sb_ckpt_head *h, uint8_t block[SB_BLOCK_BYTES])
{
    VS_ASSERT(h->file_count <= SB_CKPT_FILES_MAX && h->dead_count <= SB_CKPT_DEAD_MAX);
    sb_block_encode(block, ckpt_magic, h->flags, 0, head_fields, h);
}

static bool head_is_valid(const struct sb_ckpt_head *h)
{
    return (h->flags & ~SB_CKPT_CLEAN) == 0 && h->file_count <= SB_CKPT_FILES_MAX &&
           h->dead_count <= SB_CKPT_DEAD_MAX && h->next_sb != 0 && h->next_seq != 0 &&
           h->next_seq <= 2 * SB_SEQ_MAX;
}

int sb_ckpt_decode_head(const uint8_t block[SB_BLOCK_BYTES], struct sb_ckpt_head *ret)
{
    struct sb_ckpt_head h;
    int r = sb_block_decode(block, ckpt_magic, &h.flags, 0, head_fields, &h);

    if (r < 0)
        return r;
    if (!head_is_valid(&h))
        return -VS_ECORRUPT;
    *ret = h;
    return 0;
}

void sb_ckpt_file_fields(struct vs_fields *f, void *s)
{
    struct sb_ckpt_file *file = s;

    vs_field_u64(f, &file->sb);
    vs_field_u64(f, &file->salt);
    vs_field_u64(f, &file->scanned_to);
    vs_field_u64(f, &file->run_seq);
    vs_field_u64(f, &file->prev_sb);
    vs_field_u64(f, &file->prev_seq);
    vs_field_u64(f, &file->last_seq);
    vs_field_u32(f, &file->state);
    vs_field_u32(f, &file->records);
}

int sb_ckpt_get_file(struct vs_rd *r, struct sb_ckpt_file *ret)
{
    struct sb_ckpt_file f;

    if (vs_fields_read(r, sb_ckpt_file_fields, &f) < 0 || f.sb == 0 || f.sb > SB_ID_MAX ||
        f.scanned_to % SB_BLOCK_BYTES != 0 || f.scanned_to / SB_BLOCK_BYTES > UINT32_MAX ||
        f.state < SB_STATE_OPEN || f.state > SB_STATE_DOOMED)
        return -VS_ECORRUPT;
    *ret = f;
    return 0;
}

void sb_ckpt_entry_fields(struct vs_fields *f, void *s)
{
    struct sb_entry *e = s;

    vs_field_bytes(f, e->chunk.b, VS_ID_BYTES);
    vs_field_u32(f, &e->generation);
    vs_field_u8(f, &e->fragment);
    vs_field_u8(f, &e->flags);
    vs_field_zeros(f, 2);
    vs_field_u32(f, &e->sb);
    vs_field_u32(f, &e->offset_block);
    vs_field_u32(f, &e->payload_bytes);
    vs_field_zeros(f, 4);
    vs_field_u32(f, &e->birth_low);
    vs_field_u16(f, &e->birth_high);
    vs_field_zeros(f, 2);
}

/* The layout of sb_ckpt_entry_fields(). A start decodes millions of entries, and reading them field
 * by field would take a quarter of its time. */
struct stored_entry {
    struct vs_id chunk;
    uint32_t generation;
    uint8_t fragment, flags;
    uint16_t zero_a;
    uint32_t sb, offset_block, payload_bytes, zero_b;
    uint64_t birth;
};
static_assert(sizeof(struct stored_entry) == SB_CKPT_ENTRY_BYTES, "no padding");

int sb_ckpt_get_entry(struct vs_rd *r, struct sb_entry *ret)
{
    const uint8_t *bytes = vs_rd_view(r, SB_CKPT_ENTRY_BYTES);
    struct stored_entry e;

    if (bytes == NULL)
        return -VS_ECORRUPT;
    memcpy(&e, bytes, sizeof(e));
    if (e.zero_a != 0 || e.zero_b != 0 || le64toh(e.birth) > SB_SEQ_MAX ||
        (e.flags & ~SB_BAD) != 0 || e.sb == 0 || e.generation == 0 ||
        le32toh(e.payload_bytes) > FRAG_BYTES_MAX ||
        (uint64_t)le32toh(e.offset_block) * SB_BLOCK_BYTES < SB_RECORDS_OFFSET)
        return -VS_ECORRUPT;
    *ret = (struct sb_entry){ .chunk = e.chunk,
                              .generation = le32toh(e.generation),
                              .sb = le32toh(e.sb),
                              .offset_block = le32toh(e.offset_block),
                              .payload_bytes = le32toh(e.payload_bytes),
                              .fragment = e.fragment,
                              .flags = e.flags };
    sb_entry_set_birth(ret, le64toh(e.birth));
    return 0;
}

void sb_ckpt_dead_fields(struct vs_fields *f, void *s)
{
    struct sb_dead *d = s;

    vs_field_u64(f, &d->sb);
    vs_field_u64(f, &d->offset);
    vs_field_u64(f, &d->bytes);
}

int sb_ckpt_get_dead(struct vs_rd *r, struct sb_dead *ret)
{
    struct sb_dead d;

    if (vs_fields_read(r, sb_ckpt_dead_fields, &d) < 0 || d.sb == 0 || d.sb > SB_ID_MAX ||
        d.offset % SB_BLOCK_BYTES != 0 || d.bytes % SB_BLOCK_BYTES != 0 ||
        d.offset / SB_BLOCK_BYTES > UINT32_MAX || d.bytes > FRAG_BYTES_MAX)
        return -VS_ECORRUPT;
    *ret = d;
    return 0;
}

/* ---- the journal of a checkpoint ---- */

void sb_journal_name(uint64_t number, char name[SB_CKPT_NAME_BYTES])
{
    snprintf(name, SB_CKPT_NAME_BYTES, "idx-%016" PRIx64 ".jnl", number);
}

uint64_t sb_journal_name_parse(const char *name)
{
    uint64_t number = strncmp(name, "idx-", 4) == 0 ? strtoull(name + 4, NULL, 16) : 0;
    char same[SB_CKPT_NAME_BYTES];

    sb_journal_name(number, same);
    return strcmp(name, same) == 0 ? number : 0;
}

static void increment_fields(struct vs_fields *f, void *s)
{
    struct sb_increment *inc = s;

    head_fields(f, &inc->head);
    vs_field_u32(f, &inc->entry_count);
    vs_field_bytes(f, inc->previous, sizeof(inc->previous));
    vs_field_bytes(f, inc->sha256, sizeof(inc->sha256));
}

void sb_increment_encode(const struct sb_increment *inc, uint8_t block[SB_BLOCK_BYTES])
{
    sb_block_encode(block, increment_magic, inc->head.flags, 0, increment_fields, inc);
}

int sb_increment_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_increment *ret)
{
    struct sb_increment inc;
    int r = sb_block_decode(block, increment_magic, &inc.head.flags, 0, increment_fields, &inc);

    if (r < 0)
        return r;
    if (!head_is_valid(&inc.head))
        return -VS_ECORRUPT;
    *ret = inc;
    return 0;
}

uint64_t sb_increment_bytes(const struct sb_increment *inc)
{
    uint64_t body = sb_ckpt_body_bytes(&inc->head, inc->entry_count);

    return (body + SB_BLOCK_BYTES - 1) / SB_BLOCK_BYTES * SB_BLOCK_BYTES;
}
