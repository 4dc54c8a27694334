/* web_mount: mounts a cluster for the web page, and unmounts it when the page's process has ended.
 *
 * The folder of cluster.json is locked (flock(2)) by the page's process and its keeper, so whoever
 * has the lock may unmount what an earlier page has left. */
#include "common/base/cleanup.h"
#include "common/cluster/file.h"
#include "common/os/dir.h"
#include "fs/admin/up/cluster_mounts.h"
#include "fs/mount/point/mount_point.h"
#include "fs/web/process/web.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define MOUNT_OPTS   "cache=256M" /* other mounts may need the memory of this machine, too */
#define STEP_MS      20
#define LOCK_WAIT_MS 5000  /* An earlier page may still be unmounting. */
#define BUSY_MS      3000  /* after this time a mount that is in use is detached all the same */
#define END_MS       30000 /* limit for the mount's process to write everything to the stores */

static int folders_make(const char *dir, const char *mountpoint)
{
    VS_AUTO_FREE char *folder = NULL;

    if (asprintf(&folder, "%s" WEB_MOUNT_FOLDER, dir) < 0)
        return -ENOMEM;
    if ((mkdir(folder, 0700) < 0 && errno != EEXIST) ||
        (mkdir(mountpoint, 0700) < 0 && errno != EEXIST))
        return -errno;
    return 0;
}

static void folders_remove(const char *dir, const char *mountpoint)
{
    VS_AUTO_FREE char *folder = NULL;

    if (rmdir(mountpoint) == 0 && asprintf(&folder, "%s" WEB_MOUNT_FOLDER, dir) >= 0)
        (void)rmdir(folder); /* A folder that stays is used by the next start. */
}

/* Unmount, and wait for the end of the mount's process, which may still be starting. */
static void unmount(const char *dir, const char *mountpoint)
{
    char name[CLUSTER_MOUNTS_NAME_BYTES];

    cluster_mounts_name(mountpoint, name);
    for (unsigned ms = 0; ms < END_MS; ms += STEP_MS) {
        if (mount_point_is_ours(mountpoint))
            (void)mount_point_detach(mountpoint, ms >= BUSY_MS); /* The next step tries again. */
        else if (cluster_mounts_holder(dir, name) == 0)
            break;
        usleep(STEP_MS * 1000);
    }
    folders_remove(dir, mountpoint);
}

/* The keeper: wait until the page's process has ended, and clean up. `page_fd` is a socket that
 * closes with that process. */
static void keep(int page_fd, pid_t page, const char *dir, const char *mountpoint)
{
    struct pollfd p[] = { { .fd = page_fd, .events = POLLIN }, { .fd = STDOUT_FILENO } };

    setsid(); /* Ctrl-C in the terminal ends the page alone. */
    signal(SIGPIPE, SIG_IGN);
    while (poll(p, 2, -1) < 0 && errno == EINTR)
        ;
    if (p[0].revents == 0 && getppid() == page)
        kill(page, SIGTERM); /* Nobody reads the output of the page's process any more. */
    unmount(dir, mountpoint);
}

static int keeper_start(const char *dir, const char *mountpoint)
{
    pid_t page = getpid(), pid;
    int link;

    fflush(NULL);
    pid = vs_child_fork(SOCK_STREAM, &link);
    if (pid == 0) {
        keep(link, page, dir, mountpoint);
        _exit(0);
    }
    return pid < 0 ? pid : 0; /* `link` stays open until this process ends. */
}

/* Lock the folder until this process and its keeper have ended. */
static int lock(const char *dir)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int r = fd < 0 ? -errno : vs_dir_lock(fd, LOCK_WAIT_MS);

    if (r < 0 && fd >= 0)
        close(fd);
    return r;
}

/* Check that replicas hold the metadata of the cluster, so that it can have several mounts. */
static int check_cluster(const char *cluster_file)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    char why[VS_WHY_BYTES], word[CLI_QUOTED_BYTES];

    if (file == NULL)
        return cli_fail("out of memory");
    if (cluster_file_load(cluster_file, file, why) < 0)
        return cli_fail("%s", why);
    if (file->metas_count > 0)
        return 0;
    return cli_fail("%s has no metadata replicas, so it can have only one mount, which serves the "
                    "web interface: vstackfs --cluster %s --web HOST:PORT MOUNTPOINT",
                    cluster_file, cli_quote(cluster_file, word));
}

int web_mount_start(const char *cluster_file, const char *key_file, char ret[CLI_PATH_BYTES])
{
    VS_AUTO_FREE char *dir = NULL;
    int r;

    if (check_cluster(cluster_file) != 0)
        return 1;
    dir = realpath(cluster_file, NULL);
    if (dir == NULL)
        return cli_fail("%s: %s", cluster_file, strerror(errno));
    *strrchr(dir, '/') = '\0';
    if (snprintf(ret, CLI_PATH_BYTES, "%s" WEB_MOUNT_NAME, dir) >= CLI_PATH_BYTES)
        return cli_fail("the path %.200s... is too long; choose a shorter one", dir);
    r = lock(dir[0] != '\0' ? dir : "/");
    if (r == -EWOULDBLOCK)
        return cli_fail("another process already serves the web interface of %s; stop it first",
                        cluster_file);
    if (r == 0 && mount_point_is_ours(ret))
        unmount(dir, ret);
    if (r == 0)
        r = folders_make(dir, ret);
    if (r == 0)
        r = keeper_start(dir, ret);
    if (r < 0)
        return cli_fail("cannot create %s: %s; copy %s to a writable directory, and use that copy",
                        ret, strerror(-r), cluster_file);
    return cluster_mounts_start(cluster_file, ret, MOUNT_OPTS, key_file, true);
}
