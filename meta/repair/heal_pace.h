/* heal_pace: lets repairs give way to users.
 *
 * Happy path: a chunk is healed as quickly as the quickest ones lately, so nobody else uses the
 * disks much, and there is no pause. When each of the last HEAL_PACE_LAST chunks took longer than
 * twice that, users are reading or writing: the pause is a multiple of the chunk's time. A single
 * slow chunk says nothing, since a disk takes longer now and then. (Background transfers that watch
 * delay do the same: LEDBAT, RFC 6817.) A chunk that would not survive another loss is never made
 * to wait. Pauses never make a repair take longer than HEAL_DEADLINE_NS, whatever its size.
 *
 * Pure. */
#ifndef VS_META_REPAIR_HEAL_PACE_H
#define VS_META_REPAIR_HEAL_PACE_H

#include "common/base/clock.h"
#include <stdint.h>

#define HEAL_PACE_FACTOR    4       /* pause, in times of the duration, while users are busy */
#define HEAL_PACE_BYTES_MIN 1000000 /* smaller chunks say nothing about the speed of the disks */
#define HEAL_PACE_LAST      3
#define HEAL_PACE_PAUSE_MAX (10 * VS_NS_PER_S)

/* Two days, less a margin for noticing the loss, for the survey and for restarts. */
#define HEAL_DEADLINE_NS     (VS_NS_PER_S * 40 * 3600)
/* Longest pause after each repaired chunk: so the 2,100 chunks that a node in six has lost of 10
 * GiB are whole again within ten minutes. */
#define HEAL_CHUNK_PAUSE_MAX (150 * VS_NS_PER_MS)

struct heal_pace {
    double best_ns; /* per byte; 0: not known yet */
    double last_ns[HEAL_PACE_LAST];
    unsigned next; /* the element of last_ns[] for the next chunk */
};

/* A chunk for which `bytes` bytes were read and written took took_ns; `spare`: fragments that could
 * still be lost before the chunk is. Returns the pause in ns. */
int64_t heal_pace_pause(struct heal_pace *p, uint64_t bytes, int64_t took_ns, unsigned spare);

/* Shorten the pause after `count` repaired chunks, which took took_ns, so that a repair of `total`
 * chunks meets the deadline. */
int64_t heal_pace_limit(int64_t pause_ns, unsigned count, int64_t took_ns, uint64_t total);
/* Say whether a repair of `total` chunks meets the deadline with one chunk at a time. */
static inline bool heal_pace_has_time(uint64_t total)
{
    return total <= (uint64_t)(HEAL_DEADLINE_NS / VS_NS_PER_S);
}

/* Zeroed before the first use. */
struct heal_estimate {
    int64_t began_ns;    /* time since which there are chunks to heal; 0 if there are none */
    uint64_t began_done; /* number of chunks that were healed before that time */
};

/* Estimate the seconds until `due` chunks are done, from the rate since the first of them was
 * begun. `done` is the number of such chunks since the start. 0: unknown. */
uint64_t heal_estimate_seconds(struct heal_estimate *e, uint64_t due, uint64_t done,
                               int64_t now_ns);

#endif
