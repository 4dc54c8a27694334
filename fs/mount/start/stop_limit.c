/* stop_limit: a thread that ends the process when a stop takes too long. */
#include "fs/mount/start/stop_limit.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "fs/mount/point/connection.h"
#include <stdint.h>
#include <unistd.h>

static struct {
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    const char *mountpoint; /* NULL after the unmount */
    unsigned ms;
    uintptr_t started,
        ended; /* numbers of the last stop that has begun, and of the last one that has ended */
} limit = { .lock = PTHREAD_MUTEX_INITIALIZER };

/* `arg` is the number of the stop. */
static void *limit_main(void *arg)
{
    unsigned ms;

    pthread_mutex_lock(&limit.lock);
    ms = limit.ms;
    pthread_mutex_unlock(&limit.lock);
    usleep(ms * 1000);
    VS_LOCK_SCOPE(&limit.lock);
    if (limit.ended >= (uintptr_t)arg)
        return NULL;
    vs_warn("mount: not stopped after %u ms -> exiting without a clean shutdown; acknowledged "
            "data is kept",
            ms);
    if (limit.mountpoint != NULL)
        (void)connection_cut(limit.mountpoint); /* After a failure the next mount detaches it. */
    _exit(1);
}

void stop_limit_start(const char *mountpoint, unsigned ms)
{
    pthread_t thread;

    VS_LOCK_SCOPE(&limit.lock);
    limit.mountpoint = mountpoint;
    limit.ms = ms;
    limit.started++;
    if (vs_thread_start(&thread, limit_main, (void *)limit.started) == 0)
        pthread_detach(thread);
}

void stop_limit_unmounted(void)
{
    VS_LOCK_SCOPE(&limit.lock);
    limit.mountpoint = NULL;
}

void stop_limit_end(void)
{
    VS_LOCK_SCOPE(&limit.lock);
    limit.ended = limit.started;
}
