/* watchdog: tells systemd that this program still does its work, as WatchdogSec= of its unit asks
 * for. When these messages end, systemd kills the program and starts it again.
 *
 * Happy path: a function of the program asks for a piece of real work, and each answer becomes one
 * message. The function must ask what could hang, because a thread that only sends messages would
 * go on beside a program that hangs. Without systemd nothing runs.
 *
 * Threads: one at a time; the function runs on a thread of the watchdog. */
#ifndef VS_COMMON_OS_WATCHDOG_H
#define VS_COMMON_OS_WATCHDOG_H

#include "common/os/worker.h"

/* Ask the program for work and wait. True: it answered, with whatever result. */
typedef bool vs_watchdog_fn(void *arg);

struct vs_watchdog {
    struct vs_exec *exec; /* All fields are private to watchdog.c. */
    struct vs_worker asks;
    vs_watchdog_fn *fn;
    void *arg;
};

/* Return the time after which systemd kills this process if it hears nothing; 0: systemd does not
 * watch it (sd_watchdog_enabled(3)). */
int64_t vs_watchdog_limit_ns(void);

/* Call `fn(arg)` four times in each limit. Returns 0 also if systemd does not watch this process;
 * -ENOMEM, -EAGAIN: no thread. */
int vs_watchdog_start(struct vs_watchdog *w, vs_watchdog_fn *fn, void *arg);

/* Wait for the call of `fn` that runs, and tell systemd to stop watching: an end, and a start in
 * the same process, may take longer. A zeroed struct is allowed. */
void vs_watchdog_stop(struct vs_watchdog *w);

#endif
