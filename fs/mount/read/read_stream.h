/* read_stream: what one open handle reads, and what is asked of the metadata for it. Shared by
 * the files of read_ahead; for no other file.
 *
 * Happy path: the first read of a film asks for its description (struct content_times), and the
 * second one gets its probe pack. If the description came with the open, a large first read gets
 * the pack. Segments of the manifest are loaded before they are needed.
 * Failure: without an answer there is no pack, and chunks without times count by the pace.
 *
 * Threads: any, under the lock of struct read_ahead. */
#ifndef VS_FS_MOUNT_READ_READ_STREAM_H
#define VS_FS_MOUNT_READ_READ_STREAM_H

#include "fs/mount/read/read_ahead.h"
#include "sched/fetch/fetch.h"
#include "sched/plan/disk_plan.h"

#define AHEAD_SET_MAX    32 /* streams in one plan; more wait for the next one */
#define AHEAD_ORDERS_MAX (CHUNK_READER_PREFETCH_MAX + CHUNK_READER_BURSTS_MAX)
#define AHEAD_FILLS_MAX  4 /* chunks of batches on their way to the disk cache */

struct read_stream {
    struct vs_list link;
    struct read_pattern pattern;
    struct content *content; /* a reference to the version that was read last */
    int64_t closed_ns;       /* 0: open */
    bool is_due;             /* the next plan must look at it */
    enum read_kind planned;  /* kind at the last plan */
    uint64_t from, to;       /* the chunk at the position then */
    uint64_t run;            /* where the reading in order began that is looked at */
    uint64_t passed;         /* chunks of it before this offset were given up */
    uint64_t held_bytes;     /* by the last plan */
    uint64_t disk_run;       /* pattern.first, when disk_next was set */
    uint64_t disk_next;      /* the disk cache has the run up to here, or does not want it */
    bool disk_has_index;     /* the same for the index of the film */
    struct disk_plan disk_plan;
    struct vs_id located; /* the chunk whose nodes the next three fields describe */
    bool is_on_hard_disk, is_in_bucket, is_remote;
    uint32_t stalls;
    bool has_asked; /* for the media description */
    bool is_opened; /* the probe pack was fetched, or is not needed */
    bool is_asking; /* find or media has no answer yet */
    struct read_ahead *owner;
    struct content_find find;
    struct meta_req media;
};

/* How many bytes the nodes have delivered in how much time, while prefetches were on their way. */
struct ahead_rate {
    uint64_t bytes;
    int64_t ns;
    uint64_t total_bytes; /* this and what follows: at the last plan */
    int64_t at_ns;
    bool was_busy;
};

/* The fetch of one chunk for the disk cache. */
struct disk_fill {
    struct read_ahead *owner; /* NULL: unused */
    struct chunk_fetch fetch;
    unsigned section;
};

struct read_ahead {
    struct chunk_reader *reader;
    struct meta_client *meta;
    struct vs_exec *exec;
    const struct vs_clock *clock;
    _Atomic bool is_due;
    pthread_mutex_t lock; /* the fields below */
    struct vs_list streams;
    uint64_t stalls;  /* of all streams since the start */
    bool is_planning; /* `job` waits or runs */
    bool is_stopping;
    struct vs_job job;
    bool is_lingering; /* the timer is set */
    struct vs_job linger;
    unsigned asking;         /* streams whose questions have no answer yet */
    pthread_cond_t answered; /* a question, or a fill */
    struct disk_fill fills[AHEAD_FILLS_MAX];
    unsigned filling;     /* fills in use; each counts as `asking` */
    bool is_fill_delayed; /* `fill_timer` is set */
    struct vs_job fill_timer;
    struct ahead_rate rate;
    unsigned active;       /* open streams that play or copy, at the last plan */
    uint64_t memory_bytes; /* for all of them */
    /* The plan; of these streams. */
    struct read_stream *of[AHEAD_SET_MAX];
    struct prefetch_stream set[AHEAD_SET_MAX];
    struct prefetch_chunk chunks[AHEAD_SET_MAX][PREFETCH_WINDOW_MAX];
    struct chunk_prefetch orders[AHEAD_ORDERS_MAX];
};

/* Bytes per second at which the stream plays or is read; 0: not known. */
uint64_t stream_bps(const struct read_stream *s);

/* Fill `chunks` with up to PREFETCH_WINDOW_MAX chunks from the position on, and return their
 * number. Under a->lock. */
unsigned stream_window(struct read_ahead *a, struct read_stream *s, struct prefetch_chunk *chunks);

/* Decide how to fetch the read that was just noted. Under a->lock. */
struct read_advice stream_advise(struct read_ahead *a, struct read_stream *s);

/* Say whether so many other handles are being read that a copy should get no prefetch. That is
 * never so on hard disks and in buckets, where each request is expensive. Under a->lock. */
bool stream_is_crowded(struct read_ahead *a, struct read_stream *s);

/* Load the placements that the next burst will need. Otherwise each of its chunks waits for its own
 * answer, and the reads reach a hard disk in the order of those answers. Under a->lock. */
void stream_locate_window(struct read_ahead *a, const struct read_stream *s,
                          const struct prefetch_stream *p);

/* Load the segment of the manifest at this offset. Under a->lock. */
void stream_find(struct read_ahead *a, struct read_stream *s, uint64_t offset);

/* Ask for the description of the film, at most once. Under a->lock. */
void stream_ask_times(struct read_ahead *a, struct read_stream *s);

/* A read of `c` at this offset is about to be noted. Return the probe pack if the ranges are to be
 * fetched now, else NULL. *ret_asks: call stream_get_times() after the release of the lock. Under
 * a->lock. */
const struct probe_pack *stream_open(struct read_ahead *a, struct read_stream *s,
                                     const struct content *c, uint64_t offset, uint32_t bytes,
                                     bool *ret_asks);

/* Get the description for the first read. Metadata on the local disk answers on this thread: so the
 * second read finds the probe pack, however busy the machine is. Not under a->lock. */
void stream_get_times(struct read_ahead *a, struct read_stream *s);

/* ---- fs/mount/read/burst_ahead.c; all under a->lock ---- */

/* Take the measurements for the next plan. */
void burst_ahead_measure(struct read_ahead *a, const struct prefetch_limits *limits,
                         int64_t now_ns);
/* Find out whether the stream, whose position is in this chunk, reads from hard disks or buckets.
 */
void burst_ahead_locate(struct read_ahead *a, struct read_stream *s, const struct vs_id *chunk);
/* Set burst_bytes and share_bytes of `p`, by the states of its chunks. */
void burst_ahead_size(struct read_ahead *a, const struct read_stream *s, struct prefetch_stream *p);
enum store_priority burst_ahead_priority(const struct read_stream *s,
                                         const struct prefetch_stream *p);

/* ---- fs/mount/read/disk_ahead.c ---- */

/* The stream is about to get this chunk: tell the disk cache what it is worth. */
void disk_ahead_expect(struct read_ahead *a, const struct read_stream *s,
                       const struct vs_id *chunk);
/* Choose the next chunk for the disk cache. Returns the fetch to start after the release of the
 * lock, or NULL. Under a->lock, inside a read section. */
struct chunk_fetch *disk_ahead_next(struct read_ahead *a);
/* Nobody plays the file any more; 0: any file. Under a->lock. */
void disk_ahead_end(struct read_ahead *a, uint64_t ino);

#endif
