/* vstackfs down --dir DIR [--force]: unmounts a local cluster and ends all its processes.
 *
 * Happy path: exit code 0 when no process of the cluster is left and all data is on the disks.
 * Failure: a mount that is in use is reported, and nothing is ended; --force unmounts it all the
 * same. A process that ignores SIGTERM is killed, which loses nothing: acknowledged data is durable
 * already. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/up/cluster_mounts.h"
#include "fs/admin/up/cluster_run.h"
#include "fs/admin/up/daemon.h"
#include "fs/mount/point/mount_point.h"
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define MOUNT_PROGRAM   "vstackfs"
#define MOUNT_END_MS    60000u
#define MOUNT_KILLED_MS 5000u

/* Unmount the mounts that `up` made. */
static int down_unmount(struct cluster_run *c, bool force)
{
    for (unsigned i = 0; i < c->file.mounts_count; i++) {
        const char *path = c->file.mounts[i].path;
        int r = cluster_mounts_is_on(c->dir, path) ? mount_point_detach(path, force) : 0;

        for (int n = 0; r == -EBUSY && n < MOUNT_POINT_BUSY_TRIES; n++) {
            usleep(MOUNT_POINT_BUSY_PAUSE_US);
            r = mount_point_detach(path, force);
        }
        if (r == -EBUSY)
            return cli_fail("%s is in use; close what is open there (fuser -vm %s), or add --force",
                            path, path);
        if (r < 0)
            return cli_fail("cannot unmount %s: %s; do it as the user who mounted it", path,
                            vs_err_text(r));
    }
    return 0;
}

/* End the process of a mount. After down_unmount() it exits by itself. A mount that was made by
 * hand is not unmounted there, so it gets a SIGTERM. */
static int down_end_mount(struct cluster_run *c, pid_t pid)
{
    int fd = daemon_open(pid, MOUNT_PROGRAM, c->path);

    if (fd < 0 && daemon_has_ended(pid))
        return 0; /* cluster_run_mounts_wait() waits until it releases its lock. */
    if (fd < 0)
        return cli_fail("process %d holds a lock in %s but is not a mount of this cluster; stop it "
                        "(kill %d) and try again",
                        (int)pid, c->dir, (int)pid);
    if (c->file.mounts_count == 0 || daemon_wait(fd, MOUNT_KILLED_MS) < 0)
        daemon_signal(fd, SIGTERM);
    if (daemon_wait(fd, MOUNT_END_MS) < 0)
        daemon_signal(fd, SIGKILL);
    (void)daemon_wait(fd, MOUNT_KILLED_MS);
    close(fd);
    return 0;
}

static int down_end_mounts(struct cluster_run *c)
{
    pid_t pids[CLUSTER_MOUNTS_MAX];
    unsigned count = cluster_mounts_all(c->dir, pids);
    int r = 0;

    for (unsigned i = 0; r == 0 && i < count; i++)
        r = down_end_mount(c, pids[i]);
    if (r != 0 || cluster_run_mounts_wait(c, MOUNT_KILLED_MS) == 0)
        return r;
    return cli_fail("a mount's process does not exit even after SIGKILL, because a disk is not "
                    "responding; its PID is in %s/lock or %s/mounts/*/lock",
                    c->dir, c->dir);
}

static int down_run(struct cluster_run *c, bool force)
{
    char why[VS_WHY_BYTES];

    cluster_run_resume(c);
    if (down_unmount(c, force) != 0 || down_end_mounts(c) != 0)
        return 1;
    c->file.mounts_count = 0;
    return cluster_run_stop(c, why) < 0 ? cli_fail("%s", why) : 0;
}

int cli_down(struct cli_args *a)
{
    VS_AUTO_FREE struct cluster_run *c = calloc(1, sizeof(*c));
    char why[VS_WHY_BYTES];
    int r;

    if (c == NULL)
        return cli_fail("out of memory");
    if (cluster_run_open(c, a->dir, NULL, why) < 0)
        return cli_fail("%s", why);
    r = down_run(c, a->force);
    cluster_run_close(c);
    return r;
}
