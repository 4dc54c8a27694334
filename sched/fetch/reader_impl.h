/* The state that the files of the chunk reader share. For them only. */
#ifndef VS_SCHED_FETCH_READER_IMPL_H
#define VS_SCHED_FETCH_READER_IMPL_H

#include "sched/fetch/fetch.h"
#include "sched/plan/admission.h"

struct chunk_reader {
    struct chunk_fetch_env env;
    struct chunk_fetch_env drill; /* as `env`, with the stores of a drill */
    struct place_cache places;
    struct buf_pool mem;
    void (*ended)(void *arg); /* a prefetch; fixed */
    void *ended_arg;
    _Atomic uint64_t delivered;
    pthread_mutex_t lock;              /* guards the fields below */
    struct chunk_cache cache;          /* of cached_range.entry */
    struct admission admission;        /* of the fetches that reads have started */
    struct shared_fetch *by_id;        /* running fetches whose result will be kept */
    unsigned in_flight, prefetches[2]; /* by shared_fetch.is_burst */
    uint64_t parts_bytes;              /* of prefetches of parts of chunks that are on their way */
    uint64_t answers;                  /* fetches that reads have waited for, and that have ended */
    uint64_t round_trips;              /* see struct chunk_reader_stats */
    uint64_t next_trip; /* what began before so many answers belongs to a counted round trip */
    uint64_t never_read, cancelled;
    bool is_drilled;         /* new fetches use `drill` */
    unsigned drilled;        /* fetches that use it */
    uint64_t drill_failures; /* of them; all were done again with `env` */
    pthread_cond_t idle;     /* in_flight or drilled fell to 0 */
};

#endif
