/* prefetch_plan: which chunks to fetch before they are read, and which fetches nobody needs.
 *
 * Playback is measured in seconds, not bytes. Up to PREFETCH_LOW_MS ahead, all chunks are fetched
 * at once. From there to PREFETCH_FULL_MS they are fetched one after the other, so a full buffer
 * stays full by one chunk at a time, and the stores have no bursts to carry. While a player pauses,
 * they are not asked at all. The stream with the least seconds gets the next chunk: if memory or
 * fetches are short, all streams have the same. A copy gets up to PREFETCH_COPY_CHUNKS, from what
 * playback leaves over, and a share that playback never takes. Random reads and scans get nothing.
 * Nor does a copy among more than PREFETCH_CROWD readers: their own requests keep the nodes busy,
 * so prefetches would only delay those, and take memory.
 *
 * A stream on hard disks gets a burst instead whenever it wants a chunk: that one and those that
 * follow. It then asks for nothing until it has consumed as much again. A burst waits until all of
 * it fits into the memory and the stream's share of it, unless the stream is about to run dry.
 *
 * After a jump the window lies elsewhere; what is on its way to the old one still arrives. A closed
 * stream asks for nothing; PREFETCH_LINGER_NS later, when it was not opened again, its fetches are
 * cancelled and its chunks may go.
 *
 * Pure. Threads: none. */
#ifndef VS_SCHED_PLAN_PREFETCH_PLAN_H
#define VS_SCHED_PLAN_PREFETCH_PLAN_H

#include "common/base/id.h"
#include "sched/plan/read_pattern.h"

#define PREFETCH_FULL_MS      30000
#define PREFETCH_LOW_MS       15000
#define PREFETCH_DISK_S       300 /* on the disk cache, while nothing else is to be fetched */
#define PREFETCH_COPY_CHUNKS  6
#define PREFETCH_FAR_CHUNKS   14 /* in their place, for a copy from distant stores */
#define PREFETCH_COPY_SHARE   8  /* playback leaves 1/8 of the memory to copies */
#define PREFETCH_CROWD        16 /* handles, other than players, that have read within this time: */
#define PREFETCH_CROWD_NS     VS_NS_PER_S
#define PREFETCH_BURST_CHUNKS 24
#define PREFETCH_LINGER_NS    (5 * VS_NS_PER_S)
#define PREFETCH_TIME_NONE    UINT32_MAX
#define PREFETCH_WINDOW_MAX   128 /* chunks of one stream that are looked at */

enum prefetch_state { PREFETCH_ABSENT, PREFETCH_ON_ITS_WAY, PREFETCH_CACHED };

struct prefetch_chunk {
    struct vs_id id; /* all zero: a hole, which needs no fetch and no memory */
    uint64_t offset; /* in the file */
    uint64_t bytes;
    uint32_t start_ms; /* from the time map; PREFETCH_TIME_NONE: not known */
    enum prefetch_state state;
    /* set by the plan */
    bool fetch, cancel;
    uint32_t due_ms; /* playback needs its first byte so long after now */
};

/* A stream is one open file that is read in order, or was until it was closed. */
struct prefetch_stream {
    enum read_kind kind;
    bool is_far;                   /* read_pattern_is_far() */
    bool is_crowded;               /* as in struct read_pattern */
    uint64_t position;             /* file offset, inside chunks[0] */
    uint64_t bps;                  /* bytes per second, for chunks without times; 0: not known */
    int64_t closed_ns;             /* 0: it is open */
    uint64_t burst_bytes;          /* the most that one burst may have; 0: no bursts */
    uint64_t share_bytes;          /* with bursts: the most that it may hold */
    struct prefetch_chunk *chunks; /* from the position on, in file order */
    unsigned count;
    /* set by the plan */
    uint32_t buffered_ms; /* can be played without any fetch */
    uint64_t held_bytes;  /* of chunks that are cached or on their way, also those to be fetched */
    bool wants_more;      /* it would get more if there were memory or fetches */
    bool is_over;         /* closed, and not opened again */
};

struct prefetch_limits {
    uint64_t memory_bytes;  /* for all chunks of these streams */
    unsigned fetches;       /* that may be started now */
    unsigned burst_fetches; /* the same for the chunks of bursts */
};

/* Set all outputs. */
void prefetch_plan(struct prefetch_stream *streams, unsigned count,
                   const struct prefetch_limits *limits, int64_t now_ns);

#endif
