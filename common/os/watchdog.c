/* watchdog: messages to systemd, each after an answer of the program. */
#include "common/os/watchdog.h"

#include "common/base/clock.h"
#include "common/os/conf.h"
#include "common/os/sd_notify.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ASKS_PER_LIMIT 4
#define NS_PER_US      1000

int64_t vs_watchdog_limit_ns(void)
{
    const char *limit = getenv("WATCHDOG_USEC"), *watched = getenv("WATCHDOG_PID");
    uint64_t us = 0, pid = 0;

    if (limit == NULL || vs_conf_number(limit, 1, INT64_MAX / NS_PER_US, &us) < 0)
        return 0;
    /* The variables may have been inherited from a process that is watched. */
    if (watched != NULL &&
        (vs_conf_number(watched, 1, INT32_MAX, &pid) < 0 || pid != (uint64_t)getpid()))
        return 0;
    return (int64_t)us * NS_PER_US;
}

static void ask(struct vs_worker *p)
{
    struct vs_watchdog *w = vs_container_of(p, struct vs_watchdog, asks);

    if (w->fn(w->arg))
        (void)vs_sd_notify("WATCHDOG=1");
}

int vs_watchdog_start(struct vs_watchdog *w, vs_watchdog_fn *fn, void *arg)
{
    int64_t limit_ns = vs_watchdog_limit_ns();
    char text[64];
    int r;

    *w = (struct vs_watchdog){ .fn = fn, .arg = arg };
    if (limit_ns == 0)
        return 0;
    r = vs_exec_start(&w->exec, "vs-watchdog", 1);
    if (r < 0)
        return r;
    /* vs_watchdog_stop() may have switched it off, before this process executed itself again. */
    snprintf(text, sizeof(text), "WATCHDOG_USEC=%" PRId64, limit_ns / NS_PER_US);
    (void)vs_sd_notify(text);
    vs_worker_start_on(&w->asks, w->exec, 0, limit_ns / ASKS_PER_LIMIT, ask);
    return 0;
}

void vs_watchdog_stop(struct vs_watchdog *w)
{
    if (w->exec == NULL)
        return;
    vs_worker_stop(&w->asks);
    vs_exec_stop(w->exec);
    w->exec = NULL;
    (void)vs_sd_notify("WATCHDOG_USEC=0");
}
