/* cluster_mounts: names, finds and records the mounts of a local cluster. */
#include "fs/admin/up/cluster_mounts.h"
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "common/os/child.h"
#include "fs/admin/support/command.h"
#include "fs/mount/point/mount_point.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>

#define MOUNTS         "mounts"
/* most bytes of the mount point in the name of its directory; they help people who list it */
#define TAIL_BYTES_MAX 32
#define PATH_BYTES_MAX 512
#define TAIL_LETTERS   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
#define ENTRIES_MAX    4096 /* most directory entries that are read */

void cluster_mounts_name(const char *mountpoint, char name[CLUSTER_MOUNTS_NAME_BYTES])
{
    const char *slash = strrchr(mountpoint, '/');
    const char *tail = slash != NULL ? slash + 1 : mountpoint;
    size_t len = strspn(tail, TAIL_LETTERS);

    snprintf(name, CLUSTER_MOUNTS_NAME_BYTES, MOUNTS "/%.*s-%08x",
             (int)(len < TAIL_BYTES_MAX ? len : TAIL_BYTES_MAX), tail,
             (unsigned)vs_crc32c(0, mountpoint, strlen(mountpoint)));
}

pid_t cluster_mounts_holder(const char *dir, const char *name)
{
    char path[PATH_BYTES_MAX], text[32] = "";
    VS_AUTO_FD int fd = -1;

    if (snprintf(path, sizeof(path), "%s/%s/lock", dir, name) >= (int)sizeof(path))
        return 0;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || flock(fd, LOCK_SH | LOCK_NB) == 0 || read(fd, text, sizeof(text) - 1) <= 0)
        return 0;
    return (pid_t)strtol(text, NULL, 10);
}

unsigned cluster_mounts_all(const char *dir, pid_t pids[CLUSTER_MOUNTS_MAX])
{
    char path[PATH_BYTES_MAX];
    const struct dirent *e;
    unsigned count = 0;
    DIR *mounts;

    pids[count] = cluster_mounts_holder(dir, ".");
    count += pids[count] > 0;
    snprintf(path, sizeof(path), "%.400s/" MOUNTS, dir);
    mounts = opendir(path);
    for (unsigned i = 0; mounts != NULL && i < ENTRIES_MAX && count < CLUSTER_MOUNTS_MAX; i++) {
        e = readdir(mounts);
        if (e == NULL)
            break;
        if (e->d_name[0] == '.')
            continue;
        snprintf(path, sizeof(path), MOUNTS "/%s", e->d_name);
        pids[count] = cluster_mounts_holder(dir, path);
        count += pids[count] > 0;
    }
    if (mounts != NULL)
        closedir(mounts);
    return count;
}

int cluster_mounts_start(const char *cluster_file, const char *mountpoint, const char *opts,
                         const char *key_file, bool quiet)
{
    char exe[4096];
    ssize_t n = readlink("/proc/self/exe", exe, sizeof(exe) - 1);
    const char *argv[9] = { exe, "--cluster", cluster_file, "-o", opts != NULL ? opts : "rw" };
    const struct vs_spawn spawn = { .program = exe,
                                    .argv = argv,
                                    .env = environ,
                                    .fds = { { VS_CHILD_NULL, STDOUT_FILENO } },
                                    .fd_count = quiet ? 1 : 0,
                                    .inherits_fds = true };
    unsigned argc = 5;
    int status, r;
    pid_t pid;

    if (key_file != NULL) {
        argv[argc++] = "--key-file";
        argv[argc++] = key_file;
    }
    argv[argc] = mountpoint; /* the last one, where people and scripts look for it */
    if (n <= 0)
        return cli_fail("cannot find this program: %s", strerror(errno));
    exe[n] = '\0';
    fflush(NULL);
    r = vs_child_spawn(&spawn, &pid);
    if (r < 0)
        return cli_fail("cannot start a process: %s", strerror(-r));
    status = vs_child_wait(pid);
    return status >= 0 && WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

/* ---- the list of mounts in cluster.json ---- */

struct cluster_mount *cluster_mounts_entry(struct cluster_json *file, const char *mountpoint)
{
    for (unsigned i = 0; i < file->mounts_count; i++)
        if (strcmp(file->mounts[i].path, mountpoint) == 0)
            return &file->mounts[i];
    return NULL;
}

bool cluster_mounts_is_on(const char *dir, const char *mountpoint)
{
    char data[MOUNT_POINT_PATH_BYTES];
    size_t len = strlen(dir);
    long user;

    return mount_point_find(mountpoint, data, &user) && strncmp(data, dir, len) == 0 &&
           (data[len] == '\0' || data[len] == '/');
}

void cluster_mounts_prune(const char *dir, struct cluster_json *file)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < file->mounts_count; i++)
        if (cluster_mounts_is_on(dir, file->mounts[i].path))
            file->mounts[kept++] = file->mounts[i];
    file->mounts_count = kept;
}

int cluster_mounts_record(struct cluster_json *file, const char *mountpoint, pid_t pid)
{
    struct cluster_mount *m = cluster_mounts_entry(file, mountpoint);

    if (m == NULL && file->mounts_count == CLUSTER_MOUNTS_MAX)
        return -ENOBUFS;
    if (m == NULL)
        m = &file->mounts[file->mounts_count++];
    snprintf(m->path, sizeof(m->path), "%s", mountpoint);
    m->pid = pid;
    return 0;
}
