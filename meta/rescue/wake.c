/* wake: one job and one thread per directory. */
#include "meta/rescue/wake.h"
#include "node/disk/probe.h"

#include <stdlib.h>
#include <string.h>

struct waking {
    struct vs_job job;
    char dir[];
};

static void wake_job(struct vs_job *job)
{
    struct waking *w = vs_container_of(job, struct waking, job);
    struct vs_io *io;

    if (vs_io_posix_new(&io, w->dir) == 0) {
        (void)sb_probe_read(io); /* The next use of the disk reports an error. */
        vs_io_free(io);
    }
    free(w);
}

void wake_disk(struct vs_exec **exec, const char *dir)
{
    const size_t bytes = strlen(dir) + 1;
    struct waking *w;

    if (*exec == NULL && vs_exec_start(exec, "wake", VS_EXEC_THREADS_MAX) < 0)
        return;
    w = calloc(1, sizeof(*w) + bytes);
    if (w == NULL)
        return;
    memcpy(w->dir, dir, bytes);
    vs_exec_run(*exec, &w->job, wake_job);
}
