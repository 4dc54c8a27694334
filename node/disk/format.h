/* format: every byte of a superblock store: the identity file, superblock files with their records
 * (DATA, TOMB, SEAL), checkpoints. docs/FORMAT.md describes the same bytes in tables.
 *
 * All numbers are little-endian. Headers, the identity file and state files are 4 KiB blocks, each
 * of which begins with magic[4] | format version u16 | two bytes of its own | crc32c u32 of the
 * whole block with this field zero. Unused bytes are zero, and covered by that checksum.
 *
 * Decoders check everything: -VS_ECORRUPT for a wrong checksum or an impossible value, -VS_ENEWER
 * for an intact block that a newer format has written. `ret_` is written only on success.
 * Only the caller's vs_buf allocates memory. Threads: any. Pure. */
#ifndef VS_NODE_DISK_FORMAT_H
#define VS_NODE_DISK_FORMAT_H

#include "common/base/buf.h"
#include "common/base/codec.h"
#include "node/store/frag.h"

#define SB_FORMAT_VERSION      1
#define SB_BLOCK_BYTES         4096u
#define SB_RECORDS_OFFSET      (2 * (uint64_t)SB_BLOCK_BYTES) /* offset of the first record */
#define SB_ID_MAX              UINT32_MAX                /* highest id of a file; the lowest is 1 */
#define SB_SEQ_MAX             ((UINT64_C(1) << 48) - 1) /* highest sequence number */
#define SB_NAME_BYTES          24                        /* "sb-0123456789abcdef.dat" and a NUL */
#define SB_IDENT_NAME          "store.id"
#define SB_IDENT_TMP_NAME      SB_IDENT_NAME ".tmp" /* name of the file while it is being written */
#define SB_BALLAST_NAME        "ballast"
#define SB_TOMB_ENTRY_BYTES    48u
#define SB_TOMB_ENTRIES_MAX    4096u
#define SB_SEAL_ENTRY_BYTES    56u
#define SB_SEAL_ENTRIES_MAX    262144u
#define SB_CKPT_NAME_BYTES     26 /* "idx-0123456789abcdef.ckpt" and a NUL */
#define SB_CKPT_FILE_BYTES     64u
#define SB_CKPT_ENTRY_BYTES    48u
#define SB_CKPT_DEAD_BYTES     24u
#define SB_CKPT_FILES_MAX      (1u << 20)
#define SB_CKPT_ENTRIES_MAX    (UINT64_C(1) << 30)
#define SB_CKPT_DEAD_MAX       (1u << 20)
#define SB_CKPT_CRC_UNIT_BYTES 65536u

/* The file store.id, which consists of two equal blocks. */
struct sb_ident {
    struct vs_id cluster, node;
    uint64_t created_ns; /* nanoseconds since 1970 */
    uint16_t version;    /* ident_version.h; programs refuse one that they do not know */
};
void sb_ident_encode(const struct sb_ident *id, uint8_t block[SB_BLOCK_BYTES]);
int sb_ident_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_ident *ret);

/* The header of a superblock file. Blocks 0 and 1 are equal copies of it. */
struct sb_super {
    struct vs_id cluster, node;
    uint64_t sb;   /* id of the file, which is also in its name */
    uint64_t salt; /* seeds the checksums of the record headers in this file */
    uint64_t created_ns;
    /* First sequence number of the run of the store that made this file. Files of one run share it.
     * What a header says about durable records holds for that run only. */
    uint64_t run_seq;
    uint64_t prev_sb; /* id of the file that took records before this one; 0 when there is none */
    /* last sequence number of `prev_sb`, by which the loss of its end can be noticed */
    uint64_t prev_seq;
};
void sb_super_encode(const struct sb_super *s, uint8_t block[SB_BLOCK_BYTES]);
int sb_super_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_super *ret);
void sb_name(uint64_t sb, char name[SB_NAME_BYTES]);
/* Return the id in the name of a superblock file, or 0. */
uint64_t sb_name_parse(const char *name);

enum sb_type { SB_DATA = 1, SB_TOMB = 2, SB_SEAL = 3 };

/* The header of a record, one block. The payload follows, padded with zeros to whole blocks. */
struct sb_record {
    uint8_t type;          /* enum sb_type */
    uint32_t total_blocks; /* size with the header, in blocks; set by the encoder */
    uint64_t seq, synced_seq;
    uint64_t sb, offset; /* file and offset at which the record was written */
    uint64_t birth;      /* sequence number of the first copy of this record */
    struct frag_key key; /* only for type DATA */
    uint32_t payload_bytes;
    uint32_t table_crc;
    uint8_t sha256[FRAG_SHA256_BYTES]; /* digest of the payload; a CRC-64 only for type DATA */
    struct frag_note note;             /* only for type DATA */
    uint32_t crc[FRAG_BLOCKS_MAX];     /* CRC-32C of each 64 KiB of the payload */
};

/* Return the length of a payload with its padding. */
static inline size_t sb_padded(uint64_t payload_bytes)
{
    return (payload_bytes + SB_BLOCK_BYTES - 1) / SB_BLOCK_BYTES * SB_BLOCK_BYTES;
}
static inline uint32_t sb_record_blocks(uint64_t payload_bytes)
{
    return (uint32_t)(1 + sb_padded(payload_bytes) / SB_BLOCK_BYTES);
}
/* Encode a header and return its checksum. */
uint32_t sb_record_encode(struct sb_record *r, uint64_t salt, uint8_t block[SB_BLOCK_BYTES]);
/* Decode a header. The caller must compare `sb` and `offset` with the place of the block. */
int sb_record_decode(const uint8_t block[SB_BLOCK_BYTES], uint64_t salt, struct sb_record *ret);
/* Return the checksum that stands in a valid block. */
uint32_t sb_block_crc(const uint8_t block[SB_BLOCK_BYTES]);
/* Say whether every byte is zero. */
bool sb_all_zero(const uint8_t *bytes, size_t len);
/* Say whether a block may be the header of a record. One comparison excludes most other blocks. */
bool sb_record_maybe(const uint8_t block[SB_BLOCK_BYTES]);

/* One entry in the payload of a TOMB. It deletes the record of its key at that place, and every
 * other record of the key with a lower birth. */
struct sb_tomb {
    struct frag_key key;
    uint64_t sb, offset;
    uint64_t birth;
};
int sb_tomb_append(struct vs_buf *payload, const struct sb_tomb *t);
/* Return the number of entries, or -VS_ECORRUPT. */
int sb_tomb_count(size_t payload_bytes);
int sb_tomb_decode(const uint8_t *payload, unsigned i, struct sb_tomb *ret);

/* The payload of a SEAL has counts, one entry per record before it in the file, zeros, and a
 * trailer. The trailer is the last 24 bytes of the payload and of the file. */
struct sb_seal_entry {
    struct frag_key key; /* only for type DATA */
    uint8_t type;
    uint32_t offset_block; /* offset in the file, in blocks of SB_BLOCK_BYTES */
    uint32_t payload_bytes;
    uint32_t hdr_crc; /* checksum of the record's header */
    uint64_t seq, birth;
};
struct sb_seal_head {
    uint32_t count;
    uint64_t data_bytes; /* sum of the payloads of the DATA records, deleted ones included */
};
static inline uint32_t sb_seal_bytes(uint32_t count)
{
    return (uint32_t)sb_padded(16 + (uint64_t)count * SB_SEAL_ENTRY_BYTES + 24);
}
int sb_seal_begin(struct vs_buf *payload, const struct sb_seal_head *head);
int sb_seal_append(struct vs_buf *payload, const struct sb_seal_entry *e);
/* Append padding and trailer. `seal_offset` is the offset of the SEAL's header in the file. */
int sb_seal_end(struct vs_buf *payload, uint64_t seal_offset);
int sb_seal_decode_head(const uint8_t *payload, size_t bytes, struct sb_seal_head *ret);
int sb_seal_decode(const uint8_t *payload, uint32_t i, struct sb_seal_entry *ret);
/* Read the offset of the SEAL's header from the last block of a file. -VS_ECORRUPT: the block does
 * not end in a trailer. */
int sb_seal_trailer(const uint8_t last_block[SB_BLOCK_BYTES], uint64_t *ret_offset);

enum sb_state {
    SB_STATE_OPEN = 1, /* takes new records */
    /* takes no new records and has no SEAL: it is full, or the store did not stop cleanly */
    SB_STATE_CLOSED = 2,
    SB_STATE_SEALED = 3,
    /* has no live record: the next start removes the file without reading it */
    SB_STATE_DOOMED = 4,
};
#define SB_CKPT_CLEAN                                                                              \
    1u /* flag of a checkpoint from a clean stop: it covers every file to its end */

/* The beginning of a checkpoint. The file has one header block, then files, dead ranges, and
 * entries in the order of their keys; then one CRC-32C per 64 KiB of all that, the number of
 * entries as u64, and the SHA-256 of everything before it. */
struct sb_ckpt_head {
    uint16_t flags;
    uint64_t number; /* number of the checkpoint, which counts up and is also in the file's name */
    struct vs_id cluster, node;
    uint64_t created_ns;
    uint64_t synced_seq; /* all records of the run up to this one are durable */
    uint64_t run_seq, next_seq, next_sb;
    uint32_t file_count, dead_count;
};
struct sb_ckpt_file {
    uint64_t sb, salt;
    /* offset up to which the checkpoint covers the file: earlier records are in its entries, or
     * deleted */
    uint64_t scanned_to;
    uint64_t run_seq, prev_sb, prev_seq; /* values of the file's header */
    uint64_t last_seq;
    uint32_t state; /* enum sb_state */
    uint32_t records;
};
/* A deleted payload whose TOMB is durable and whose blocks were not freed yet. */
struct sb_dead {
    uint64_t sb, offset, bytes; /* `offset` and `bytes` cover whole blocks */
};
#define SB_CKPT_TAIL_BYTES (8 + FRAG_SHA256_BYTES) /* number of entries and SHA-256 */
/* Length of the part that the checksums per 64 KiB cover, header included; length of the whole
 * file. */
uint64_t sb_ckpt_body_bytes(const struct sb_ckpt_head *h, uint64_t entry_count);
uint64_t sb_ckpt_total_bytes(const struct sb_ckpt_head *h, uint64_t entry_count);
void sb_ckpt_encode_head(const struct sb_ckpt_head *h, uint8_t block[SB_BLOCK_BYTES]);
int sb_ckpt_decode_head(const uint8_t block[SB_BLOCK_BYTES], struct sb_ckpt_head *ret);
/* The fields of each kind of item in a checkpoint, for vs_fields_write() and vs_fields_read(). Of
 * the flags of an entry only SB_BAD may be written. */
struct sb_entry;
vs_fields_fn sb_ckpt_file_fields, sb_ckpt_dead_fields, sb_ckpt_entry_fields;
int sb_ckpt_get_file(struct vs_rd *r, struct sb_ckpt_file *ret);
int sb_ckpt_get_dead(struct vs_rd *r, struct sb_dead *ret);
int sb_ckpt_get_entry(struct vs_rd *r, struct sb_entry *ret);
void sb_ckpt_name(uint64_t number, char name[SB_CKPT_NAME_BYTES]);
/* Return the number in the name of a checkpoint file, or 0. */
uint64_t sb_ckpt_name_parse(const char *name);

#endif
