/* timed_call: runs a function that may block for ever on a thread of its own, so that the caller
 * can stop waiting for it.
 *
 * Happy path: start, wait, use the results. Failure: the wait ends first, and the call is
 * abandoned. It runs on, and frees itself when it returns. A group limits the abandoned calls.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_TIMED_CALL_H
#define VS_COMMON_OS_TIMED_CALL_H

#include <stdint.h>

/* Calls of one kind. A zeroed struct is an empty group. */
struct timed_calls {
    _Atomic bool is_ending;      /* set by timed_calls_end(); a long call should return soon */
    unsigned running, abandoned; /* private */
};

/* Embedded in a struct on the heap, which holds the arguments and the results. */
struct timed_call {
    void (*run)(struct timed_call *c);
    void (*discard)(struct timed_call *c); /* frees the struct */
    struct timed_calls *group;             /* private from here on */
    bool is_done, is_abandoned;
};

/* Start c->run. Exactly one timed_call_wait() must follow. If the group has `abandoned_max`
 * abandoned calls, or there is no thread, the call is not run, and that wait fails at once. */
void timed_call_start(struct timed_calls *group, struct timed_call *c, unsigned abandoned_max);

/* Wait until the call has returned, or until `until_ns` of vs_clock_system. True: it has returned,
 * and the caller frees it. False: the caller must not touch it again; c->discard frees it. */
bool timed_call_wait(struct timed_call *c, int64_t until_ns);

/* Wait until all calls of the group have returned. */
void timed_calls_end(struct timed_calls *group);

#endif
