/* clock_gap: recognises a wall clock that has jumped far ahead and returned, so that the times
 * which it has left behind can be corrected.
 *
 * In cluster format 9 it also guards the expiry, as common/expiry/clock_witness.h does later: a
 * long gap between two observations does not count towards any age until the retention has passed
 * again.
 *
 * Times are seconds since 1970. Pure. */
#ifndef VS_COMMON_EXPIRY_CLOCK_GAP_H
#define VS_COMMON_EXPIRY_CLOCK_GAP_H

#include <stdint.h>

/* A shorter pause is ordinary, as between two monthly backups. */
#define CLOCK_GAP_MIN_S (INT64_C(35) * 86400)

struct clock_gap {
    int64_t seen_s;         /* the last observation; 0: none */
    int64_t start_s, end_s; /* of the newest gap; both 0: none */
};

enum clock_gap_event {
    CLOCK_STEADY,
    CLOCK_JUMPED,   /* A gap ends now. */
    CLOCK_RETURNED, /* It is inside the newest gap: the times since that gap were wrong. */
    CLOCK_BEHIND,   /* It is before the last observation, which stays. */
};

enum clock_gap_event clock_gap_observe(struct clock_gap *g, int64_t now_s);

/* Return the time by which ages are measured. Observe `now_s` first. */
int64_t clock_gap_proven_s(const struct clock_gap *g, int64_t now_s, int64_t retention_s);

#endif
