/* dump: the whole content of ordered key-value stores as one stream of bytes. Backups are dumps,
 * and so are the snapshots for replicas that were down for too long.
 *
 *   head block, blocks of pairs, end block      docs/FORMAT.md, "Dump", has every byte
 *
 * Every block has its CRC-32C; the end block has the number of pairs and the SHA-256 of everything
 * before it, so a dump that was truncated, or mixed from two, is always detected. Pairs belong to
 * sections (one store each); sections ascend, keys ascend within one, so the same content always
 * makes the same bytes.
 *
 * Writing: dump_out_begin(), dump_out_pair() in order, dump_out_end(); complete blocks are appended
 * to `to`, which the caller may empty at any time. Reading: pass pieces of any length to
 * dump_in_feed(), which returns the pairs of each complete block. The pairs may be used only after
 * dump_in_done() has returned 0.
 *
 * Pure: no I/O. Threads: one at a time per object. */
#ifndef VS_META_KV_DUMP_H
#define VS_META_KV_DUMP_H

#include "common/base/buf.h"
#include "common/base/id.h"
#include "common/base/sha.h"

#define DUMP_FORMAT          1
#define DUMP_KEY_BYTES_MAX   1024
#define DUMP_VALUE_BYTES_MAX (16u << 20)
/* size of the pairs in one block; a single larger pair has its own block */
#define DUMP_BLOCK_BYTES     (256u << 10)
#define DUMP_TO_BYTES_MAX    (64u << 20) /* limit for the length of `to` */

enum dump_kind {
    DUMP_SNAPSHOT = 1, /* the store namespace/, for another replica */
    DUMP_BACKUP = 2,
};

enum dump_section {
    DUMP_NAMESPACE = 1, /* keys and values of the store namespace/ */
    DUMP_REGISTERS = 2, /* ids and values of registers */
    DUMP_ABOUT = 3,     /* facts about the cluster, by name */
};

struct dump_head {
    uint8_t kind; /* enum dump_kind */
    struct vs_id cluster;
    uint64_t slot;   /* the namespace has the state after this slot of the journal */
    int64_t made_ns; /* time of the dump in nanoseconds since 1970; 0 when unknown */
};

struct dump_out {
    struct vs_buf pairs; /* pairs of the block that is being filled */
    struct vs_sha *sha;
    uint64_t count;
    uint8_t section;
    struct vs_buf last; /* last key of this section */
};

/* Begin a dump. `o` must be zeroed. The head block is appended to `to`. The only error is
 * -ENOMEM. */
int dump_out_begin(struct dump_out *o, const struct dump_head *head, struct vs_buf *to);
/* Add a pair. -EINVAL: it is not in order, or over a limit; -ENOMEM; -EMSGSIZE: `to` is full; empty
 * it and add the same pair again. */
int dump_out_pair(struct dump_out *o, uint8_t section, const void *key, size_t key_len,
                  const void *value, size_t value_len, struct vs_buf *to);
/* Write the last pairs and the end block. -ENOMEM, -EMSGSIZE. */
int dump_out_end(struct dump_out *o, struct vs_buf *to);
void dump_out_close(struct dump_out *o); /* A zeroed or closed struct is allowed. */

/* Called for each pair, whose memory is valid only during the call. A result other than 0 ends the
 * reading, which returns it. */
typedef int dump_pair_fn(void *arg, uint8_t section, const uint8_t *key, size_t key_len,
                         const uint8_t *value, size_t value_len);

struct dump_in {
    struct dump_head head; /* valid once `has_head` is true */
    bool has_head, is_ended;
    struct vs_buf block; /* the current block, which is incomplete */
    struct vs_sha *sha;
    uint64_t count;
    uint8_t section;
    struct vs_buf last;
    int err; /* first error; every later call returns it */
};

/* The only error is -ENOMEM. */
int dump_in_init(struct dump_in *in);
/* Read the next piece. Returns 0, -VS_ECORRUPT, -VS_ENEWER, -ENOMEM, or the result of `fn`. After
 * an error every later call returns the same one. */
int dump_in_feed(struct dump_in *in, const void *bytes, size_t len, dump_pair_fn *fn, void *arg);
/* Returns 0 if the whole dump was read and is intact; otherwise -VS_ECORRUPT. */
int dump_in_done(const struct dump_in *in);
void dump_in_close(struct dump_in *in); /* A zeroed or closed struct is allowed. */

#endif
