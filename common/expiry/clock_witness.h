/* clock_witness: a second witness for whoever deletes by age, because the wall clock may be wrong
 * by any amount.
 *
 * Ages are measured from an earlier reading of the wall clock, plus the running time since then.
 * While the clock is steady, that is the present time. A later reading takes its place only when
 * the user has had a day of running time to correct it. If it is far ahead, it must also have
 * lasted for as long as it is ahead, up to the retention. A pause looks like a jump, and so counts
 * late. Whenever the clock is behind a reading, the earlier time wins at once.
 *
 * Pure. */
#ifndef VS_COMMON_EXPIRY_CLOCK_WITNESS_H
#define VS_COMMON_EXPIRY_CLOCK_WITNESS_H

#include <stdint.h>

#define CLOCK_WITNESS_NOTICE_S 86400
#define CLOCK_WITNESS_S_MAX    (INT64_C(1) << 48)

/* Both times are from 0 to CLOCK_WITNESS_S_MAX. */
struct clock_reading {
    int64_t wall_s;    /* since 1970 */
    int64_t running_s; /* by a monotonic clock, summed over all starts */
    uint64_t serial;   /* for the owner, such as the number of its next record */
};

/* Both readings are carried forward to the last observation. */
struct clock_witness {
    struct clock_reading trusted, pending;
    int64_t pending_wall_s, pending_running_s; /* when `pending` was read */
};

/* `trusted_s` is the latest time that is known to have come. Its serial is 0. */
void clock_witness_init(struct clock_witness *w, int64_t trusted_s, struct clock_reading now);
/* Afterwards w->trusted.wall_s is the time by which ages are measured. */
void clock_witness_observe(struct clock_witness *w, struct clock_reading now, int64_t retention_s);
/* Return how far the clock has been set back since the last observation, or 0. */
int64_t clock_witness_setback_s(const struct clock_witness *w, struct clock_reading now);

#endif
