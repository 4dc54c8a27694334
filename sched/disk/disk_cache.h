/* disk_cache: whole chunks on a disk of this machine, for a mount whose stores are far away.
 *
 * Happy path: a chunk that was fetched whole for a player is written in the background, and its
 * next reads, also after a restart, come from the disk. Chunks never change, so nothing is
 * invalidated. What a copy reads is kept only if it is read again; what players use goes last, and
 * among equal chunks the least recently used goes first. So a scan of the library does not push
 * films out. Failure: each block is checked when it is read; a wrong one costs the file, and the
 * chunk is fetched again. Without room, or with a disk that fails, chunks are not written; a disk
 * that is slow is not asked for a while. A reader never waits for a write, and for a read no longer
 * than DISK_CACHE_LATE_NS, unless the stores cannot answer either.
 *
 * Files: one for each chunk (sched/disk/chunk_file.h), named by its id; "new" is being written.
 * Threads: any. `done` runs exactly once, never inside the call, without locks. */
#ifndef VS_SCHED_DISK_DISK_CACHE_H
#define VS_SCHED_DISK_DISK_CACHE_H

#include "common/base/clock.h"
#include "common/base/id.h"
#include "common/os/buf_pool.h"
#include "common/os/exec.h"
#include "common/os/file_io.h"
#include "sched/disk/hints.h"

#define DISK_CACHE_LATE_NS       (500 * VS_NS_PER_MS)
#define DISK_CACHE_QUEUE_BYTES   (64u << 20) /* of chunks that wait to be written; others are not */
#define DISK_CACHE_FREE_PERCENT  5           /* of the disk stay free for others */
#define DISK_CACHE_BYTES_DEFAULT (UINT64_C(64) << 30)

struct disk_cache;

struct disk_cache_config {
    struct vs_io *io;     /* the directory; the cache owns it from now on, also on failure */
    const char *path;     /* of the directory, for messages; stays valid */
    uint64_t bytes_max;   /* of all files */
    struct vs_exec *exec; /* runs timers until disk_cache_stop() */
    const struct vs_clock *clock; /* decides when a read is late; NULL: vs_clock_system */
};

/* The files that are there are listed in the background; until then they are not found. */
int disk_cache_new(struct disk_cache **ret, const struct disk_cache_config *config);
/* Wait until the requests that run have ended; further ones find nothing. NULL is allowed. */
void disk_cache_stop(struct disk_cache *d);
void disk_cache_free(struct disk_cache *d); /* after the stop; NULL is allowed */

struct disk_get;
typedef void disk_get_fn(struct disk_get *g);
struct disk_get {
    struct vs_id chunk;
    uint32_t chunk_bytes, offset, bytes; /* the range is inside the chunk */
    bool is_patient;                     /* wait for a slow disk: the stores cannot answer */
    struct buf_pool *pool;               /* for the answer's memory */
    disk_get_fn *done;
    int status;           /* result: 0, or a negative code: ask the stores */
    struct pool_buf *mem; /* result: a reference to the memory of the bytes */
    const uint8_t *data;  /* result: the bytes, inside `mem` */
};
/* False: the chunk is not there, and `done` will not run. */
bool disk_cache_get(struct disk_cache *d, struct disk_get *g);

/* The chunk is about to be fetched whole. Without this call it is not written. */
void disk_cache_expect(struct disk_cache *d, const struct vs_id *chunk, enum disk_worth worth);

/* A whole chunk was fetched: write it, if it is worth it. `mem` holds `bytes` and is referenced
 * until they are written: nobody may change them. */
void disk_cache_put(struct disk_cache *d, const struct vs_id *chunk, struct pool_buf *mem,
                    const uint8_t *bytes, uint32_t chunk_bytes);

bool disk_cache_has(struct disk_cache *d, const struct vs_id *chunk);
/* Would the chunk be written if it were fetched for a player now? False also when it is there. */
bool disk_cache_wants(struct disk_cache *d, const struct vs_id *chunk);

struct disk_cache_stats {
    uint64_t bytes, bytes_max; /* of all files; the limit is lower while the disk is full */
    uint64_t queued_bytes;     /* of files that wait to be written */
    uint64_t chunks;
    uint64_t hits;      /* reads that were answered */
    uint64_t hit_bytes; /* that the stores were not asked for */
    uint64_t written_bytes;
    uint64_t corrupt; /* files that did not pass their check and were removed */
    uint64_t late;    /* reads that took too long and went to the stores */
    bool is_listed;   /* the files of earlier mounts are known */
    bool has_failed;  /* the disk has refused a write: nothing is written any more */
};
void disk_cache_get_stats(struct disk_cache *d, struct disk_cache_stats *ret);

#endif
