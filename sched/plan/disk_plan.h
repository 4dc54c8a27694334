/* disk_plan: how far a video is prefetched into the disk cache.
 *
 * A player gets the next PREFETCH_DISK_S seconds, which keeps hard disks awake. So once a video on
 * hard disks has played for DISK_PLAN_PLAY_S, it is fetched to its end. If that exceeds its share
 * of the cache, it is fetched in batches, each of which begins when the last is almost used up.
 *
 * "Played" means read in order, at an average rate that a player or a transcoder has. Pauses are
 * part of the average, because a throttled transcoder reads in bursts. A copy is faster, or spends
 * its time waiting for the disks; a scan jumps or stops early. A wrong judgement costs cache space
 * or disk time, and nothing here can fail.
 *
 * Pure. Threads: none; the owner serialises calls. */
#ifndef VS_SCHED_PLAN_DISK_PLAN_H
#define VS_SCHED_PLAN_DISK_PLAN_H

#include "sched/plan/prefetch_plan.h"

#define DISK_PLAN_PLAY_S            60
/* A reader beyond READ_PLAY_FACTOR is a transcoder up to this multiple of the video's bit rate,
 * and up to this many bytes per second. */
#define DISK_PLAN_TRANSCODE_FACTOR  20
#define DISK_PLAN_TRANSCODE_BPS_MAX (24u << 20)

/* Of one open file. Zeroed: nothing was read yet. */
struct disk_plan {
    bool is_batched;   /* It has played for long enough. This outlasts pauses and jumps. */
    int64_t waited_ns; /* The owner adds the time for which reads have waited. */
    /* private from here */
    int64_t since_ns;   /* start of the measurement; 0: none */
    uint64_t run, from; /* read_pattern.first and read_pattern.next at that time */
    uint64_t batch_end; /* file offset */
};

/* Judge the reads of a file on hard disks. Call it at least once per chunk. */
void disk_plan_observe(struct disk_plan *d, const struct read_pattern *p, int64_t now_ns);

/* Return the file offset up to which the cache should be filled.
 *
 * position     of the reader
 * cached_end   the cache has everything from `position` up to this offset
 * bps          bytes per second that the reader consumes
 * share_bytes  the most that it may have ahead */
uint64_t disk_plan_end(struct disk_plan *d, uint64_t position, uint64_t cached_end, uint64_t bps,
                       uint64_t share_bytes);

#endif
