/* replay: applies records to the index of a store that is being recovered, and settles what can
 * only be decided when all files have been read.
 *
 * Rules: for each key the highest birth wins; a TOMB deletes lower births of its key, in whatever
 * order they are read. A damaged record counts only if no later record has replaced or deleted it.
 * If a put that replaced a damaged record may have been torn by the crash, the record with more
 * intact blocks wins. */
#ifndef VS_NODE_DISK_REPLAY_H
#define VS_NODE_DISK_REPLAY_H

#include "node/disk/impl.h"
#include "node/disk/walk.h"

/* A broken record, or a gap after a record. */
struct sb_broken {
    struct frag_key key; /* key of a DATA record; `generation` is 0 for a TOMB, a SEAL or a gap */
    /* `seq` is that of the record, or the first one that the gap may have held */
    uint64_t sb, seq;
    uint64_t run_seq;
    uint32_t offset_block;
};

/* A DATA record that was found in a file. */
struct sb_replay_data {
    struct frag_key key;
    uint64_t sb, birth;
    uint64_t seq_before; /* sequence number of the record before it in the file */
    uint32_t offset_block, payload_bytes;
};

/* How far the records of one run of the store are known to have been durable. */
struct sb_run {
    uint64_t run_seq, synced_seq;
};

struct sb_replay {
    struct sb_store *store; /* the store that is being recovered; it serves nobody yet */
    struct sb_recovery result;
    struct sb_file *file; /* the file that is being read */
    uint64_t walked_from; /* lowest id of a file that had to be walked; 0 when there is none */
    uint64_t apply_from;  /* offset in `file` up to which the checkpoint has the records */
    uint64_t last_seq;    /* sequence number of the last record found in `file` */
    /* whether the last record is a SEAL; whether a part of the file is broken */
    bool sealed, gaps;
    struct sb_tombs named; /* TOMB entries that were found; `payload_bytes` is 0 if unknown */
    struct sb_broken *broken;
    uint32_t broken_count, broken_cap;
    /* damaged records that are newer than another record of their key */
    struct sb_replay_data *torn;
    uint32_t torn_count, torn_cap;
    struct sb_run *runs;
    uint32_t runs_count, runs_cap;
};

void sb_replay_init(struct sb_replay *rp, struct sb_store *s);
void sb_replay_close(struct sb_replay *rp);

/* Note that the records of a run are durable up to `synced_seq`. The only error is -ENOMEM. */
int sb_replay_synced(struct sb_replay *rp, uint64_t run_seq, uint64_t synced_seq);

/* Return the lowest sequence number that the record after `seq` can have in this file. */
uint64_t sb_replay_next_seq(const struct sb_file *f, uint64_t seq);

/* Remember a broken record or gap. The only error is -ENOMEM. */
int sb_replay_add_broken(struct sb_replay *rp, const struct sb_broken *b);

/* Apply a DATA record: of each key the highest birth wins. The only error is -ENOMEM. */
int sb_replay_data(struct sb_replay *rp, const struct sb_replay_data *d);

/* Apply the records after the part `known` that the checkpoint covers (NULL: all records), by the
 * SEAL or by walking. Sets `state`, `records` and `last_seq` of `f`. *ret_keep_bytes is the length
 * to which the file may be truncated, because all bytes after it are zero. */
int sb_replay_file(struct sb_replay *rp, struct sb_file *f, struct vs_file *fd,
                   const struct sb_ckpt_file *known, uint64_t *ret_keep_bytes);

/* Finish the replay when all files have been read: drop entries whose records are missing, count
 * the broken records, set the counters of files and store. */
int sb_replay_settle(struct sb_replay *rp);

/* ---- functions of node/disk/recover.c ---- */

/* Fill the index and the file table of a store that does not serve yet. Walked files are synced,
 * and their unused ends are truncated. -ENOMEM, -VS_ENEWER, I/O errors. */
int sb_recover(struct sb_store *s, struct sb_recovery *ret);

#endif
