/* attempts: how long somebody must wait before the next password.
 *
 * Failures count for a name from one address, and for that address with any name. A few are free,
 * then each doubles the delay, up to a limit. Nobody can lock out a user who comes from another
 * address. An attempt counts as a failure from its beginning, so that many at once gain nothing.
 *
 * Limits: ATTEMPTS_MAX places; a new one takes that of the attempt that is longest ago.
 *
 * Pure. Threads: one at a time. Times are monotonic. */
#ifndef VS_FS_WEB_ATTEMPTS_H
#define VS_FS_WEB_ATTEMPTS_H

#include <stdint.h>

#define ATTEMPTS_MAX 4096u
#define ATTEMPTS_FORGET_NS                                                                         \
    (INT64_C(3600) * 1000000000) /* Without an attempt for so long all is forgotten. */

struct attempt {
    uint64_t who;   /* digest of a name and an address; 0: a free place */
    uint32_t count; /* failures */
    int64_t last_ns;
};

struct attempts {
    struct attempt v[ATTEMPTS_MAX];
};

/* Begin an attempt. Returns 0, or the time in ns until it is allowed; then it does not count. */
int64_t attempts_begin(struct attempts *a, const char *name, const char *address, int64_t now_ns);
/* The attempt that was begun last has succeeded: it was no failure, and the name's are forgotten.
 */
void attempts_succeed(struct attempts *a, const char *name, const char *address);

#endif
