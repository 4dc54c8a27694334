/* journal: incremental checkpoints, so that the cost of a checkpoint follows the change and not the
 * size of the index. For this folder only.
 *
 * A full checkpoint `idx-N.ckpt` is followed by the preallocated file `idx-N.jnl`, to which
 * increments are appended. An increment has the files and entries that changed since the one before
 * it. Each is chained to its predecessor by a SHA-256, and the journal ends at the first one that
 * is not valid. The journal is derived data: without it a start replays more of the log. */
#ifndef VS_NODE_DISK_JOURNAL_H
#define VS_NODE_DISK_JOURNAL_H

#include "common/base/sha.h"
#include "node/disk/format_journal.h"

struct sb_store;
struct sb_ckpt_state;
struct sb_ckpt_files;

/* What a hard disk reads in the time of one seek; the unit of `replay_bytes`. */
#define SB_SEEK_BYTES (2u << 20)
#define SB_TOMB_REPLAY_BYTES                                                                       \
    (16u << 10) /* cost of one deleted fragment, which is punched again                            \
                 */

/* What has happened since the last checkpoint. */
struct sb_changes {
    struct frag_key *keys; /* keys whose entry has changed; a key may occur several times */
    uint32_t count, cap;
    bool needs_full;       /* `keys` is incomplete, so the next checkpoint must be a full one */
    uint64_t replay_bytes; /* estimate of what a start after a crash would read from the log */
};

struct sb_journal {
    uint64_t number;     /* highest number of a checkpoint file */
    uint64_t base;       /* newest full checkpoint that is known to be valid; 0: there is none */
    uint64_t base_bytes; /* its size */
    uint8_t base_digest[VS_SHA256_BYTES]; /* the SHA-256 at its end */
    uint64_t end;                         /* offset of the next increment in its journal */
    uint8_t digest[VS_SHA256_BYTES];      /* what the next increment is chained to */
};

/* Note that the index entry of `key` was added, changed or removed. Needs s->lock. */
void sb_changes_add(struct sb_changes *c, const struct frag_key *key);

/* The functions from here on need s->maint_lock, or a store that does not serve yet. */

/* Begin an empty journal after the full checkpoint `base`. */
void sb_journal_reset(struct sb_journal *j, uint64_t base, uint64_t base_bytes,
                      const uint8_t digest[VS_SHA256_BYTES]);
/* Say whether `st` can be written as an increment. The last quarter of the journal is only for
 * `is_urgent` ones, so that a start or a stop need not write the whole index. */
bool sb_journal_takes(struct sb_store *s, const struct sb_ckpt_state *st, bool is_urgent);
/* Append `st` and sync. -ENOMEM, I/O errors. */
int sb_journal_append(struct sb_store *s, const struct sb_ckpt_state *st);
/* Apply the valid increments to the index, the dead ranges, `head` and `files`. -ENOMEM;
 * -VS_ECORRUPT: an increment with a valid checksum has an invalid item, and was applied in part. */
int sb_journal_load(struct sb_store *s, struct sb_ckpt_head *head, struct sb_ckpt_files *files);
/* Check that all increments are still on the disk. -VS_ECORRUPT, -ENOMEM. */
int sb_journal_verify(struct sb_store *s);

#endif
