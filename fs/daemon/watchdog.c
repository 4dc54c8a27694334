/* watchdog: records when a request began, so that the supervisor can replace a hung worker. */
#include "fs/daemon/watchdog.h"

#include "common/base/clock.h"
#include "fs/mount/point/mount_ask.h"

static bool ask(void *arg)
{
    struct mount_watchdog *w = arg;
    bool has_answered;

    w->asked_ns = vs_now_ns(&vs_clock_system);
    has_answered = mount_ask_response(w->mountpoint, &w->is_stopping);
    w->asked_ns = 0;
    return has_answered;
}

int mount_watchdog_start(struct mount_watchdog *w, const char *mountpoint)
{
    *w = (struct mount_watchdog){ .mountpoint = mountpoint };
    return vs_watchdog_start(&w->watchdog, ask, w);
}

void mount_watchdog_stop(struct mount_watchdog *w)
{
    w->is_stopping = true;
    vs_watchdog_stop(&w->watchdog);
}
