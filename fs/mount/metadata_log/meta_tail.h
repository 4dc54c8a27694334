/* meta_tail: stores the changes since the last copy of the metadata
 * (fs/mount/metadata_log/meta_copy.h). This "tail" of the copy consists of the later journal
 * entries, which are written in batches. Each batch is a chunk (meta/model/tail_record.h) on the
 * home nodes (ingest/put/home.h). So only the changes of the last META_TAIL_GATHER_MS, and of one
 * write, are missing on the stores.
 *
 * The chunks belong to no file, but to an upload session that stays open. When there is a newer
 * copy, the session is aborted, which deletes them. Entries that no user would miss
 * (tail_is_dispensable()) are not written at once, but together with the next important one.
 *
 * The id of each record is reserved after the record is encoded, and those of a snapshot after its
 * dump has begun. So metadata that lacks a change which the nodes have also lacks a reservation,
 * and can be recognized as outdated by the ids on the nodes.
 *
 * Happy path: a thread follows the journal (META_ENTRIES) and writes. Before each copy, meta_copy
 * calls meta_tail_begin_session(), which begins a new session, so that the copy includes that
 * session. When the copy is complete, it calls meta_tail_copied(). Failure: a failed write is
 * retried. If entries were lost meanwhile, the tail ends there, and a new copy is due
 * (meta_tail_state.is_missed).
 *
 * Records also carry the effects of their entries (fs/mount/metadata_log/tail_effects_fetch.h). If
 * one lacks them, a new copy is due.
 *
 * The garbage collector is notified of the progress, for which it waits (meta/gc/log_gate.h).
 *
 * A mount that starts continues the tail of the previous one (fs/mount/metadata_log/tail_resume.h).
 *
 * Of several mounts one keeps the tail: the one with the newest session, as long as that mount has
 * its lease (fs/mount/peers/mount_lease.h). It stores its progress in the metadata for the other
 * mounts.
 *
 * Threads: any. Locks: t->writing, then t->lock. */
#ifndef VS_FS_MOUNT_METADATA_LOG_META_TAIL_H
#define VS_FS_MOUNT_METADATA_LOG_META_TAIL_H

#include "fs/mount/inode/vsfs.h"

#define META_TAIL_GATHER_MS         100
/* Entries that no user would miss are written when they exceed this size. */
#define META_TAIL_DISPENSABLE_BYTES (1u << 20)
/* Entries that were read from the journal and are not written yet. Beyond this size reading
 * pauses. */
#define META_TAIL_PENDING_BYTES     (32u << 20)
#define META_TAIL_FRAG_BYTES        8192 /* least space that a fragment of a record needs */
#define META_TAIL_RETRY_MS          1000
/* Each record is a range of ids, and one entry aborts all ranges of a session. After so many
 * records, the log continues in a new session. */
#define META_TAIL_SESSION_RECORDS   1024

struct meta_tail;

int meta_tail_start(struct meta_tail **ret, struct vsfs *fs);
/* Write the remaining entries, and stop. The sessions stay open. Returns the final state. */
struct meta_tail_state meta_tail_stop(struct meta_tail *t);

struct meta_tail_state {
    bool is_ours; /* whether this mount keeps the tail */
    /* There is a copy, and copy and tail together have all entries except those that wait to be
     * written. */
    bool is_complete;
    /* not complete, and a change is missing on the stores that a user would miss */
    bool is_missed;
    int64_t since_ns; /* time at which `is_complete` last changed */
    uint64_t stored;  /* size of the tail since the last copy, in bytes */
    uint64_t durable; /* the tail has all entries up to this slot of the journal */
    /* time at which the oldest waiting entry was read that a user would miss; 0 when there is
     * none */
    int64_t needed_ns;
    bool has_failed; /* the last attempt to write a record */
    bool is_full;    /* whether META_TAIL_PENDING_BYTES wait to be written */
    /* slot of the newest entry that has changed the keys of the store; 0 when there is none */
    uint64_t keys_slot;
    /* A reader that needs the effects would stop at a record that is newer than the copy. */
    bool lacks_effects;
};
struct meta_tail_state meta_tail_state(struct meta_tail *t);

/* Call this before a copy. It begins a new session, unless there is one that no copy has followed
 * yet. The copy must include the slot *ret_slot of the journal. This blocks. */
int meta_tail_begin_session(struct meta_tail *t, uint64_t *ret_slot);
/* Call this before that snapshot is committed, with its upload session. -EAGAIN: a raise of the
 * fence has put it into another block of sessions than the log, so a salvage would not apply the
 * log to it. Begin again. */
int meta_tail_check_block(struct meta_tail *t, uint64_t snapshot_session);
/* That copy is complete up to `slot`: abort the earlier sessions. This blocks. */
void meta_tail_copied(struct meta_tail *t, uint64_t slot);
/* A copy is complete, and nothing changes any more: abort all sessions. This blocks. */
void meta_tail_drop(struct vsfs *fs);

/* Return for how many ms the stores have not had a change that a user would miss; 0 if they have
 * all. This blocks. */
int64_t meta_tail_lag_ms(struct meta_tail *t);
/* Say whether the stores are known to have every change up to this slot. If not, the next record is
 * written without the usual delay. This blocks. */
bool meta_tail_has_slot(struct meta_tail *t, uint64_t slot);
/* Say whether the snapshot on the nodes is known to have the current key slots. This blocks. */
bool meta_tail_has_keys(struct meta_tail *t);

#endif
