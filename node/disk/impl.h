/* A superblock store, its queues and the records that are being written. For this folder only.
 *
 *   put -> I/O thread: place, header, write -> outstanding -> commit thread: sync, index, answer
 *   delete -> commit thread: one TOMB record for all waiting deletes; then holes are punched
 *   get -> read thread: index, header, payload, index again
 *
 * Locks, outermost first:
 *   maint_lock   allows one checkpoint, sealing, removal or punching at a time
 *   append_lock  held to reserve the place of a record, and to create or grow a file
 *   lock         guards the other fields; never held during I/O or a callback
 *   files.lock   guards the descriptors */
#ifndef VS_NODE_DISK_IMPL_H
#define VS_NODE_DISK_IMPL_H

#include "node/disk/files.h"
#include "node/disk/history_watch.h"
#include "node/disk/index.h"
#include "node/disk/journal.h"
#include "node/disk/probe.h"
#include "node/disk/read.h"
#include "node/disk/scrub.h"
#include "node/disk/space.h"
#include "node/disk/stall.h"
#include "node/disk/tombs.h"
#include "node/drive/standby.h"
#include "node/store/store_hold.h"

#define SB_PREALLOCATE_BYTES  (64ull << 20)
#define SB_STEP_PARTS         32           /* a file grows by at most this part of the free room */
#define SB_SMALL_STEP_BYTES   (1ull << 20) /* step by which a file grows on a nearly full disk */
#define SB_BALLAST_BYTES      (1ull << 20)
#define SB_SEQ_JUMP           65536         /* sequence numbers to skip after a crash */
#define SB_CACHE_BEHIND_BYTES (64ull << 20) /* newest bytes, which stay in the page cache */
#define SB_CACHE_STEP_BYTES   (8ull << 20)
#define SB_TICK_NS            (VS_NS_PER_S / 2)
#define SB_GROUP_MAX          (CHUNK_STORE_QUEUE_MAX + 1) /* all puts in flight, and one TOMB */
#define SB_DEAD_MAX           SB_CKPT_DEAD_MAX /* deleted payloads that may wait to be punched */

/* A record that has a place and is not yet known to be durable. */
struct sb_append {
    struct vs_list link;  /* link in s->outstanding, which is ordered by `seq` */
    struct sb_file *file; /* pinned until the record is committed */
    uint64_t seq, synced_seq, offset;
    bool written; /* whether the write has ended, even if it failed; under s->lock */
    int status;
    struct sb_seal_entry written_as; /* its entry in the SEAL; set when it is written */
    struct store_put *put;           /* the put that this record stores; NULL for other records */
    struct sb_tombs *tombs;          /* the entries of a TOMB; NULL for other records */
    struct sb_tomb replaced;         /* damaged record that this put replaces, or `sb` is 0 */
    uint32_t replaced_payload;       /* length of its payload in bytes */
};

struct sb_store {
    struct chunk_store base;
    /* These fields do not change after the open. */
    struct sb_store_config config;
    struct vs_io *io;
    struct vs_exec *exec, *read_exec; /* A disk that blocks writes may still be readable. */
    struct vs_file *ident;   /* file store.id; its link count is 0 when the directory was deleted */
    _Atomic bool is_removed; /* see node/disk/ident.h */
    bool is_immutable;       /* opened on a read-only file system; `ident` may be NULL */
    bool threads;            /* whether the commit thread runs */
    pthread_t committer;
    pthread_mutex_t maint_lock, append_lock, lock;
    pthread_cond_t wake;    /* wakes the commit thread */
    pthread_cond_t changed; /* signalled when in_flight, commits, maint_running or state changes */
    struct sb_files files;
    struct sb_append *group[SB_GROUP_MAX]; /* only the commit thread uses it */

    /* Changing these fields needs both append_lock and lock; reading them needs either. */
    struct sb_file *active; /* pinned; NULL until the first put makes a file */
    uint64_t next_seq, next_sb;
    _Atomic uint16_t ident_version;
    _Atomic int crc64_status;      /* 1: store.id allows a CRC-64; 0: not tried; or an error */
    uint64_t last_sb, last_sb_seq; /* file before the active one, and its last record; or 0 */

    /* `lock` guards the fields from here on. */
    enum store_state state;
    char why[256];
    int fault_err;       /* errno value that took the store down, until the file `faults` has it */
    bool stopping, quit; /* `stopping` refuses new requests; `quit` ends the commit thread */
    struct sb_index index;
    uint64_t run_seq, synced_seq;
    uint64_t live, live_bytes, corrupt_records;
    struct store_held held;
    struct vs_list outstanding;  /* struct sb_append, linked by `link` */
    struct vs_list dels;         /* struct store_del, linked by `job.link` */
    struct vs_list blocked_dels; /* deletes whose key was busy; retried after the next group */
    struct vs_list blocked_puts; /* puts whose key was busy; retried after the next group */
    struct sb_tombs tombs;       /* entries to write with the next TOMB */
    bool tombs_busy;             /* whether entries taken from `tombs` are being written */
    bool replacing_paused;       /* set by sb_commit_pause_replacing() */
    bool tombs_postponed;        /* whether a TOMB found no room; the next tick or delete retries */
    struct sb_dead *dead;        /* deleted payloads to punch; at most SB_DEAD_MAX */
    uint32_t dead_count, dead_cap;
    bool punch_postponed;      /* whether no payload could be punched; the next tick retries */
    struct store_hold *holds;  /* records that are being sent from their file, by place */
    unsigned in_flight;        /* requests that were accepted and not answered yet */
    unsigned puts_waiting;     /* puts that were accepted and are not written yet */
    struct sb_changes changes; /* since the last checkpoint */
    bool maint_running;
    bool maint_wanted; /* whether there is a file to seal or to remove */
    struct vs_io_space space;
    struct sb_limit limit;
    uint64_t unused_bytes; /* preallocated bytes without records, reported as free space */
    int64_t tick_ns;
    int64_t round_ns, put_progress_ns; /* last signs of life of the commit thread, and of puts */
    struct sb_standby standby;
    struct sb_probe probe;
    struct sb_stall stall;
    uint64_t checks_begun, checks_done; /* of the directory, by the commit thread */
    struct vs_job maint_job;
    bool ballast, should_reopen; /* the ballast file exists; the immutable disk is writable now */
    struct read_queue reads;
    struct vs_job *reading; /* the read from `reads` that has the disk, or NULL */
    struct sb_scrubber scrubber;
    struct sb_history history;
    struct sb_journal journal; /* maint_lock guards it */
};

static inline struct sb_store *sb_store_of(struct chunk_store *s)
{
    return vs_container_of(s, struct sb_store, base);
}

/* ---- functions of node/disk/store.c ---- */

/* Take the store down after the error `err`. The reason of the first call is kept. */
void sb_store_fail(struct sb_store *s, int err, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool sb_store_is_down(struct sb_store *s);
bool sb_store_is_readonly(struct sb_store *s);
void sb_store_leave(struct sb_store *s, unsigned count);  /* `count` requests were answered */
void sb_puts_waiting_add(struct sb_store *s, int change); /* 1 or -1, under s->lock */
/* Check that the directory still exists, and how much room is left. */
void sb_store_check_directory(struct sb_store *s);

/* ---- functions of node/disk/append.c ---- */

/* Make sure that the active file has room for a record, by growing it or creating the next file.
 * -ENOSPC, -ENOMEM, -EAGAIN: only this request fails; -VS_EDOWN after a fatal error. Needs
 * s->append_lock. */
int sb_append_room(struct sb_store *s, uint64_t payload_bytes, enum sb_space_use use);
/* Reserve the next place in the active file for `a`. Needs s->append_lock and s->lock. */
void sb_append_reserve(struct sb_store *s, struct sb_append *a, uint64_t payload_bytes);
/* Write a reserved record. Errors are fatal for the store and set a->status. */
void sb_append_write(struct sb_store *s, struct sb_append *a, struct sb_record *rec,
                     const void *payload);
void sb_put_job(struct vs_job *job);
/* Stop appending to the active file. With `to_seal` it gets its SEAL later. Needs s->append_lock
 * and s->lock. */
void sb_append_close_active(struct sb_store *s, bool to_seal);

/* ---- functions of node/disk/commit.c ---- */

void *sb_commit_main(void *arg);
/* Commit one group. False: there was nothing to do. */
bool sb_commit_once(struct sb_store *s);
/* Wait until all entries of s->tombs are durable. -ENOSPC, -VS_EDOWN. */
int sb_commit_tombs(struct sb_store *s);
/* While `hold` is true, commit no puts that replace damaged records, because each of them adds an
 * entry to s->tombs. */
void sb_commit_pause_replacing(struct sb_store *s, bool hold);

/* Return the offset in the file before which every record is durable and in the index, and the last
 * sequence number before it. Needs s->append_lock and s->lock. */
uint64_t sb_committed_to(const struct sb_store *s, const struct sb_file *f, uint64_t *ret_last_seq);
/* Retry the requests whose key was busy. Needs s->lock. */
void sb_commit_retry_blocked(struct sb_store *s);

/* ---- functions of node/disk/delete.c ---- */

/* Write one TOMB for all waiting deletes. False: there was nothing to do. */
bool sb_delete_write(struct sb_store *s);
/* The TOMB is durable, or the store is down: change the index accordingly. Needs s->lock. */
void sb_delete_apply(struct sb_store *s, struct sb_append *a);
/* Answer the requests of a TOMB, free `a`, and return their number. The caller holds no lock. */
unsigned sb_delete_answer(struct sb_append *a);
/* Queue the payload of the record at `offset` for punching. Needs s->lock. */
void sb_dead_add(struct sb_store *s, uint64_t sb, uint64_t offset, uint32_t payload_bytes);
/* Queue these blocks for punching. Needs s->lock. */
void sb_dead_range(struct sb_store *s, uint64_t sb, uint64_t offset, uint64_t bytes);

/* ---- functions of node/disk/maint.c ---- */

/* Say whether any maintenance or a checkpoint is due. Needs s->lock. */
bool sb_maint_due(struct sb_store *s);
void sb_maint_job(struct vs_job *job);
void sb_maint_run(struct sb_store *s); /* Do all maintenance that is due. */
/* sb_maint_punch() punches up to `max` deleted payloads, sb_maint_seal() seals full files, and
 * sb_maint_remove() removes files without live records. Needs s->maint_lock. */
void sb_maint_punch(struct sb_store *s, unsigned max);
void sb_maint_seal(struct sb_store *s);
void sb_maint_remove(struct sb_store *s);
void sb_maint_ballast(struct sb_store *s);
/* Remove the ballast file to free its space. False: there was none. */
bool sb_ballast_release(struct sb_store *s);

#endif
