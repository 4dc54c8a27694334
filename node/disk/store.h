/* store: the superblock store, one directory of append-only files (docs/FORMAT.md).
 *
 * Happy path: a put reserves its place in the active superblock file, writes one self-describing
 * record, joins the group commit (one fdatasync for all that wait), enters the index and is
 * answered.
 * Failure: any error of a write or a sync is fatal for the store: it goes down, reports the reason,
 * answers every request with -VS_EDOWN, and is usable again only after a new open. When this has
 * happened twice within an hour, later runs are STORE_READONLY (puts are -EROFS) until the file
 * `faults` is removed from the directory.
 *
 * On a read-only file system the store opens as STORE_READONLY, recovers in memory only, and
 * refuses puts and deletes with -EROFS.
 *
 * sb_store_format() makes a store directory, which keeps the uuids of the cluster and of the store.
 * A directory that is empty or has other uuids is refused and never initialised by itself.
 *
 * Threads: the chunk_store calls from any thread; each store has its own I/O threads. */
#ifndef VS_NODE_DISK_STORE_H
#define VS_NODE_DISK_STORE_H

#include "common/base/clock.h"
#include "common/os/file_io.h"
#include "node/drive/scrub_schedule.h"
#include "node/store/chunk_store.h"

#define SB_FILE_BYTES_MIN     (64ull << 20)
#define SB_FILE_BYTES_MAX     (1ull << 30)
#define SB_IO_THREADS_DEFAULT 2

/* A test sets this, so that the store has no threads of its own and works when the test calls
 * it. */
struct sb_serial {
    int (*exec_new)(struct vs_exec **ret);
    void (*run)(struct chunk_store *s); /* Does all queued work, completions included. */
};

struct sb_store_config {
    /* directory of the store, which owns it from sb_store_open() on, also on failure */
    struct vs_io *io;
    struct vs_id cluster; /* uuid of the cluster, which must match that of the directory */
    struct vs_id node;    /* uuid of this store, which must match that of the directory */
    /* size of a superblock file; 0 takes 1/256 of the file system, within the limits above */
    uint64_t file_bytes;
    unsigned reserve_percent; /* share of the file system that puts must leave free, 0 .. 50 */
    unsigned io_threads;      /* threads for reads, and for writes; 0: SB_IO_THREADS_DEFAULT */
    /* how long a group commit waits for more puts, in microseconds; 0 does not wait */
    unsigned gather_us;
    /* A checkpoint is written when a start would replay so much of the log; 0 means 128 MiB. */
    uint64_t checkpoint_bytes;
    /* size of a checkpoint's journal, at most 64 MiB; 0 derives it from that of the checkpoint */
    uint32_t journal_bytes;
    /* bytes per second that the background scrub may read; 0 disables it */
    uint64_t scrub_bytes_s;
    unsigned scrub_period_s; /* seconds from one scrub pass to the next; 0 means 14 days */
    struct scrub_window scrub_window;
    /* whether to check the SHA-256 of a put before it is stored, because its bytes came over a
     * network */
    bool check_sha;
    bool is_read_only; /* Change nothing in the directory, as on a read-only file system. */
    const struct sb_serial *serial; /* NULL for a store with threads; set by tests only */
    const struct vs_clock *clock;
};

struct sb_recovery {
    /* files in the store, records read from them, live fragments */
    uint64_t files, records, fragments;
    uint64_t corrupt; /* damaged records that were durable once */
    uint64_t unknown; /* damaged records that may never have been acknowledged */
    bool clean;       /* whether the last stop was a clean one */
    bool from_checkpoint;
};

/* Make an empty store in an empty directory, which may hold lost+found. The store is durable when
 * this returns 0. -ENOTEMPTY; -EOPNOTSUPP: the file system cannot punch holes; I/O errors. */
int sb_store_format(struct vs_io *io, const struct vs_id *cluster, const struct vs_id *node);

/* Undo sb_store_format(): the directory is empty again and synced. Returns 0 also when there is no
 * store. -ENOTEMPTY: the store has been written to; -ESTALE: it belongs to another cluster. */
int sb_store_unformat(struct vs_io *io, const struct vs_id *cluster);

/* Read the uuids of the store in a directory. -ENOENT: there is no store; -VS_ENEWER,
 * -VS_ECORRUPT. */
int sb_store_identify(struct vs_io *io, struct vs_id *ret_cluster, struct vs_id *ret_node);

/* Open a store and recover it. -ENOENT: there is no store; -ESTALE: it has other uuids; -VS_ENEWER;
 * I/O errors. `ret_recovery` may be NULL. */
int sb_store_open(struct chunk_store **ret, const struct sb_store_config *config,
                  struct sb_recovery *ret_recovery);

/* Progress of the background scrub. A pass reads all files, the newest first; files that an unclean
 * start had to walk come before. A pass continues where the last run of the store ended, file by
 * file. All fields are zero while `scrub_bytes_s` is 0 and no test has called a step. */
struct sb_scrub_progress {
    uint64_t pass;        /* number of the pass; the first is 1 */
    bool running;         /* whether this pass is not completed yet */
    bool paused;          /* whether it waits for the window */
    uint64_t done_bytes;  /* bytes that this pass has read */
    uint64_t total_bytes; /* bytes that this pass has read or will read */
    uint64_t began_ns;    /* begin of this pass in nanoseconds since 1970 */
    /* end of the last completed pass in nanoseconds since 1970; 0 when there is none */
    uint64_t ended_ns;
    uint64_t read_bytes; /* bytes read since the store was opened */
    uint64_t found;      /* damages found since the store was opened */
};
/* Return the progress. The call never waits for a disk. */
void sb_store_scrub_progress(struct chunk_store *base, struct sb_scrub_progress *ret);

#endif
