/* crash_policy: decides what follows the death of a worker, so that callers never wait for ever.
 *
 * A worker that dies before it has answered the requests of its predecessor makes no progress.
 * After three such crashes in a row those requests get EIO, because one of them may be the cause.
 * After six, or after CRASH_QUICK_MAX crashes in a row that each came soon after the start, the
 * mount ends. A SIGKILL counts a quarter, because it usually has a cause outside the program.
 *
 * Pure. */
#ifndef VS_FS_DAEMON_CRASH_POLICY_H
#define VS_FS_DAEMON_CRASH_POLICY_H

#include <stdint.h>

#define CRASH_QUICK_MAX 10
#define CRASH_QUICK_MS  10000

struct crash_policy {
    unsigned stuck; /* crashes in a row without progress, in quarters */
    unsigned quick;
};

struct crash {
    bool was_killed; /* by a SIGKILL that the supervisor did not send */
    bool was_ready;
    bool left_resent; /* whether resent requests were unanswered */
    int64_t served_ms;
};

struct crash_decision {
    bool gives_up;
    bool fails_resent;
    unsigned delay_ms; /* before the next start */
};

struct crash_decision crash_policy_decide(struct crash_policy *p, const struct crash *c);

#endif
