/* Identity file, superblock header and record header: encode and decode.
 *
 * Happy path: fields in a row into a block of zeros, the block's checksum last.
 * Failure modes: a block with a wrong checksum is -VS_ECORRUPT. With a correct checksum it is
 * -VS_ENEWER when it has a newer format, and -VS_ECORRUPT when it breaks a rule of the format,
 * because only a bug can have written it. */
#include "node/disk/format.h"

#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "node/disk/block.h"
#include "node/disk/ident_version.h"
#include "node/store/frag_digest.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* version of a record header whose digest is a CRC-64 */
#define VERSION_CRC64  2
#define VERSION_OFFSET 4
#define CRC_OFFSET     8
/* offset of the fields, after magic, version, two own bytes and checksum */
#define BODY_OFFSET    12
#define CRC_BYTES      4
#define RECORD_FIXED   160 /* bytes of a record header before the name of the fragment */
#define RECORD_TABLE   (RECORD_FIXED + FRAG_NAME_BYTES_MAX + 1)
#define RECORD_CRCS    ((SB_BLOCK_BYTES - RECORD_TABLE) / CRC_BYTES)

static_assert(RECORD_CRCS >= FRAG_BLOCKS_MAX, "the CRC table of the largest fragment fits");

static const char ident_magic[4] = { 'V', 'S', 'I', 'D' };
static const char super_magic[4] = { 'V', 'S', 'S', 'B' };
static const char record_magic[4] = { 'V', 'S', 'R', 'C' };

/* ---- blocks with a checksum ---- */

uint32_t sb_block_crc(const uint8_t block[SB_BLOCK_BYTES])
{
    uint32_t crc;

    memcpy(&crc, block + CRC_OFFSET, sizeof(crc));
    return le32toh(crc);
}

static uint32_t block_crc(const uint8_t block[SB_BLOCK_BYTES], uint32_t seed)
{
    static const uint8_t zero[CRC_BYTES];
    uint32_t crc;

    crc = vs_crc32c(seed, block, CRC_OFFSET);
    crc = vs_crc32c(crc, zero, sizeof(zero));
    return vs_crc32c(crc, block + BODY_OFFSET, SB_BLOCK_BYTES - BODY_OFFSET);
}

static uint32_t salt_seed(uint64_t salt)
{
    uint64_t le = htole64(salt);

    return vs_crc32c(0, &le, sizeof(le));
}

static uint16_t block_version(const uint8_t block[SB_BLOCK_BYTES])
{
    uint16_t version;

    memcpy(&version, block + VERSION_OFFSET, sizeof(version));
    return le16toh(version);
}

static uint32_t block_encode(uint8_t block[SB_BLOCK_BYTES], const char magic[4], uint16_t version,
                             uint16_t own, uint32_t seed, vs_fields_fn *fields, const void *s)
{
    /* The buffer is as large as the writer's limit, so it never grows and the writer stays in the
     * block. */
    struct vs_buf b = { .data = block, .cap = SB_BLOCK_BYTES };
    struct vs_wr w = vs_wr_init(&b, SB_BLOCK_BYTES);
    uint32_t crc, le;

    memset(block, 0, SB_BLOCK_BYTES);
    vs_wr_bytes(&w, magic, 4);
    vs_wr_u16(&w, version);
    vs_wr_u16(&w, own);
    vs_wr_u32(&w, 0);
    VS_ASSERT(vs_fields_write(&w, fields, s) == 0);
    crc = block_crc(block, seed);
    le = htole32(crc);
    memcpy(block + CRC_OFFSET, &le, sizeof(le));
    return crc;
}

uint32_t sb_block_encode(uint8_t block[SB_BLOCK_BYTES], const char magic[4], uint16_t own,
                         uint32_t seed, vs_fields_fn *fields, const void *s)
{
    return block_encode(block, magic, SB_FORMAT_VERSION, own, seed, fields, s);
}

static int block_decode(const uint8_t block[SB_BLOCK_BYTES], const char magic[4],
                        uint16_t version_max, uint16_t *ret_own, uint32_t seed,
                        vs_fields_fn *fields, void *s)
{
    struct vs_rd r = vs_rd_init(block + 4, SB_BLOCK_BYTES - 4);
    uint16_t version, own;

    if (memcmp(block, magic, 4) != 0 || sb_block_crc(block) != block_crc(block, seed))
        return -VS_ECORRUPT;
    version = vs_rd_u16(&r);
    own = vs_rd_u16(&r);
    (void)vs_rd_u32(&r);
    if (version > version_max)
        return -VS_ENEWER;
    if (version == 0 || (own != 0 && ret_own == NULL) || vs_fields_read(&r, fields, s) < 0 ||
        !sb_all_zero(r.pos, vs_rd_left(&r)))
        return -VS_ECORRUPT;
    if (ret_own != NULL)
        *ret_own = own;
    return 0;
}

int sb_block_decode(const uint8_t block[SB_BLOCK_BYTES], const char magic[4], uint16_t *ret_own,
                    uint32_t seed, vs_fields_fn *fields, void *s)
{
    return block_decode(block, magic, SB_FORMAT_VERSION, ret_own, seed, fields, s);
}

bool sb_all_zero(const uint8_t *bytes, size_t len)
{
    return len == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0);
}

void sb_name(uint64_t sb, char name[SB_NAME_BYTES])
{
    snprintf(name, SB_NAME_BYTES, "sb-%016" PRIx64 ".dat", sb);
}

uint64_t sb_name_parse(const char *name)
{
    uint64_t sb = strncmp(name, "sb-", 3) == 0 ? strtoull(name + 3, NULL, 16) : 0;
    char same[SB_NAME_BYTES];

    sb_name(sb, same); /* Comparing the names refuses other spellings of the same number. */
    return sb <= SB_ID_MAX && strcmp(name, same) == 0 ? sb : 0;
}

/* ---- identity file and header of a superblock file ---- */

static void ident_fields(struct vs_fields *f, void *s)
{
    struct sb_ident *id = s;

    vs_field_bytes(f, id->cluster.b, VS_ID_BYTES);
    vs_field_bytes(f, id->node.b, VS_ID_BYTES);
    vs_field_u64(f, &id->created_ns);
}

void sb_ident_encode(const struct sb_ident *id, uint8_t block[SB_BLOCK_BYTES])
{
    VS_ASSERT(id->version >= SB_IDENT_FIRST && id->version <= SB_IDENT_NEWEST);
    block_encode(block, ident_magic, id->version, 0, 0, ident_fields, id);
}

int sb_ident_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_ident *ret)
{
    struct sb_ident id;
    int r = block_decode(block, ident_magic, SB_IDENT_NEWEST, NULL, 0, ident_fields, &id);

    id.version = block_version(block);
    if (r == 0)
        *ret = id;
    return r;
}

static void super_fields(struct vs_fields *f, void *s)
{
    struct sb_super *super = s;
    uint32_t block_bytes = SB_BLOCK_BYTES;

    vs_field_u32(f, &block_bytes);
    if (block_bytes != SB_BLOCK_BYTES)
        f->r->err = -VS_ECORRUPT;
    vs_field_bytes(f, super->cluster.b, VS_ID_BYTES);
    vs_field_bytes(f, super->node.b, VS_ID_BYTES);
    vs_field_u64(f, &super->sb);
    vs_field_u64(f, &super->salt);
    vs_field_u64(f, &super->created_ns);
    vs_field_u64(f, &super->run_seq);
    vs_field_u64(f, &super->prev_sb);
    vs_field_u64(f, &super->prev_seq);
}

void sb_super_encode(const struct sb_super *s, uint8_t block[SB_BLOCK_BYTES])
{
    sb_block_encode(block, super_magic, 0, 0, super_fields, s);
}

int sb_super_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_super *ret)
{
    struct sb_super s;
    int r = sb_block_decode(block, super_magic, NULL, 0, super_fields, &s);

    if (r < 0)
        return r;
    if (s.sb == 0 || s.sb > SB_ID_MAX)
        return -VS_ECORRUPT;
    *ret = s;
    return 0;
}

/* ---- headers of records ---- */

static void record_fields(struct vs_fields *f, void *s)
{
    struct sb_record *rec = s;
    struct frag_note *n = &rec->note;

    vs_field_u32(f, &rec->total_blocks);
    vs_field_u64(f, &rec->seq);
    vs_field_u64(f, &rec->synced_seq);
    vs_field_u64(f, &rec->sb);
    vs_field_u64(f, &rec->offset);
    vs_field_u64(f, &rec->birth);
    vs_field_bytes(f, rec->key.chunk.b, VS_ID_BYTES);
    vs_field_u8(f, &rec->key.fragment);
    vs_field_u8(f, &n->red.kind);
    vs_field_u8(f, &n->red.k);
    vs_field_u8(f, &n->red.m);
    vs_field_u32(f, &rec->key.generation);
    vs_field_u32(f, &rec->payload_bytes);
    vs_field_zeros(f, 4); /* The field has 8 bytes, of which the length needs 4. */
    vs_field_bytes(f, rec->sha256, sizeof(rec->sha256));
    vs_field_u32(f, &rec->table_crc);
    vs_field_u32(f, &n->chunk_bytes);
    vs_field_u32(f, &n->chunk_seq);
    vs_field_u64(f, &n->inode);
    vs_field_u64(f, &n->file_offset);
    vs_field_u64(f, &n->session);
    vs_field_u16(f, &n->name_bytes);
    vs_field_zeros(f, 2);
    vs_field_bytes(f, n->name, FRAG_NAME_BYTES_MAX);
    vs_field_zeros(f, 1);
    VS_ASSERT(f->w == NULL || f->w->buf->len == RECORD_TABLE);
    for (unsigned i = 0; i < frag_blocks(rec->payload_bytes) && i < FRAG_BLOCKS_MAX; i++)
        vs_field_u32(f, &rec->crc[i]);
}

static uint16_t record_version(const struct sb_record *rec)
{
    return rec->type == SB_DATA && frag_digest_is_crc64(rec->sha256) ? VERSION_CRC64
                                                                     : SB_FORMAT_VERSION;
}

uint32_t sb_record_encode(struct sb_record *rec, uint64_t salt, uint8_t block[SB_BLOCK_BYTES])
{
    struct frag_note *n = &rec->note;

    VS_ASSERT(rec->payload_bytes <= FRAG_BYTES_MAX && n->name_bytes <= FRAG_NAME_BYTES_MAX);
    rec->total_blocks = sb_record_blocks(rec->payload_bytes);
    memset(n->name + n->name_bytes, 0, FRAG_NAME_BYTES_MAX - n->name_bytes);
    return block_encode(block, record_magic, record_version(rec), rec->type, salt_seed(salt),
                        record_fields, rec);
}

/* Check the rules for the fields of a record's header. */
static bool record_ok(const struct sb_record *rec)
{
    const struct frag_note *n = &rec->note;

    if (rec->type < SB_DATA || rec->type > SB_SEAL || rec->payload_bytes > FRAG_BYTES_MAX ||
        rec->total_blocks != sb_record_blocks(rec->payload_bytes) || rec->sb == 0 ||
        rec->sb > SB_ID_MAX || rec->offset % SB_BLOCK_BYTES != 0 ||
        rec->offset < SB_RECORDS_OFFSET ||
        rec->offset / SB_BLOCK_BYTES > UINT32_MAX - rec->total_blocks || rec->seq == 0 ||
        rec->seq > SB_SEQ_MAX || rec->birth > rec->seq || n->name_bytes > FRAG_NAME_BYTES_MAX ||
        !sb_all_zero((const uint8_t *)n->name + n->name_bytes, FRAG_NAME_BYTES_MAX - n->name_bytes))
        return false;
    return rec->type != SB_DATA || frag_check(&rec->key, n, rec->payload_bytes) == 0;
}

int sb_record_decode(const uint8_t block[SB_BLOCK_BYTES], uint64_t salt, struct sb_record *ret)
{
    uint16_t type;
    int r;

    *ret = (struct sb_record){ 0 };
    r = block_decode(block, record_magic, VERSION_CRC64, &type, salt_seed(salt), record_fields,
                     ret);
    if (r < 0)
        return r;
    ret->type = type <= SB_SEAL ? (uint8_t)type : 0;
    return record_ok(ret) && block_version(block) == record_version(ret) &&
                   frag_table_crc(ret->crc, frag_blocks(ret->payload_bytes)) == ret->table_crc
               ? 0
               : -VS_ECORRUPT;
}

bool sb_record_maybe(const uint8_t block[SB_BLOCK_BYTES])
{
    return memcmp(block, record_magic, sizeof(record_magic)) == 0;
}
