/* view_judge: decides whether an open file was watched, or only copied or opened briefly.
 *
 * A film was watched if three things are true, for the lesser of 30 s and a tenth of its duration:
 * it was read in order for at least half of the bytes of that time, it was open for that time, and
 * overall it was read at most VIEW_PACE_MAX times as fast as it plays. Players fill their buffers
 * fast and then wait; copies do not wait.
 *
 * Pure. */
#ifndef VS_FS_MOUNT_JOBS_VIEW_JUDGE_H
#define VS_FS_MOUNT_JOBS_VIEW_JUDGE_H

#include <stdint.h>

#define VIEW_MS_MIN      30000
#define VIEW_PACE_MAX    4
#define VIEW_BYTES_PER_S (1u << 20) /* rate that is assumed for a film of unknown duration */
/* tolerance, because read-ahead may be slightly out of order */
#define VIEW_NEAR_BYTES  (4u << 20)

struct view_facts {
    uint64_t held_ms;    /* time for which the file was open */
    uint64_t read_bytes; /* number of bytes that were read in order */
    uint64_t file_bytes;
    uint64_t duration_ms; /* 0 when unknown */
};

bool view_judge(const struct view_facts *f);

/* Say whether a read at `offset` continues near `next`, where the last one ended. */
bool view_is_sequential(uint64_t next, uint64_t offset);

#endif
