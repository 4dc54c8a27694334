/* machine: reads /proc. Failure: what cannot be read counts as 0 or as not found. */
#include "fs/admin/bench/machine.h"
#include "common/base/cleanup.h"
#include "common/os/mount_table.h"
#include "common/os/text_file.h"
#include "fs/admin/bench/stop.h"
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/sysmacros.h>

#define STAT_BYTES_MAX (1 << 20) /* /proc/stat has a line per processor and interrupt */
#define WARM_STEP      (1 << 20)

/* ---- which process serves a mount ---- */

/* The number of the FUSE connection that descriptor `fd` of a process belongs to; 0: it is no FUSE
 * device; -1: the kernel does not tell the number. */
static int fuse_connection(int fds, const char *pid, const char *fd)
{
    static const char device[] = "/dev/fuse";
    char path[64], target[sizeof(device)], line[256];
    ssize_t n = readlinkat(fds, fd, target, sizeof(target));
    int connection = -1;
    FILE *info;

    if (n != sizeof(device) - 1 || memcmp(target, device, sizeof(device) - 1) != 0)
        return 0;
    snprintf(path, sizeof(path), "/proc/%.16s/fdinfo/%.16s", pid, fd);
    info = fopen(path, "re");
    while (info != NULL && fgets(line, sizeof(line), info) != NULL)
        (void)sscanf(line, "fuse_connection: %d", &connection);
    if (info != NULL)
        fclose(info);
    return connection;
}

static bool command_line_names(const char *pid, const char *dir)
{
    VS_AUTO_FREE char *words = NULL;
    char path[64];
    size_t len = 0;

    snprintf(path, sizeof(path), "/proc/%.16s/cmdline", pid);
    if (text_file_load(path, STAT_BYTES_MAX, &words, &len) < 0)
        return false;
    for (const char *word = words; word < words + len; word += strlen(word) + 1)
        if (strcmp(word, dir) == 0)
            return true;
    return false;
}

/* A process keeps its descriptor for a while after its unmount, and a new mount gets the same
 * number meanwhile. False also if we may not look, which takes the right to trace the process. */
static bool connection_has_ended(const char *pid, const char *fd)
{
    VS_AUTO_FD int process = pidfd_open((pid_t)strtol(pid, NULL, 10), 0);
    VS_AUTO_FD int copy = process < 0 ? -1 : pidfd_getfd(process, (int)strtol(fd, NULL, 10), 0);
    struct pollfd p = { .fd = copy };

    return copy >= 0 && poll(&p, 1, 0) == 1 && (p.revents & POLLERR) != 0;
}

/* The number of a connection is the minor device number of its mount. Where the kernel does not
 * tell it, the process must name the mount point on its command line. */
static bool process_serves(const char *pid, int connection, const char *dir)
{
    const struct dirent *e;
    bool serves = false;
    char path[64];
    DIR *fds;

    snprintf(path, sizeof(path), "/proc/%.16s/fd", pid);
    fds = opendir(path);
    while (fds != NULL && !serves && (e = readdir(fds)) != NULL) {
        int found = fuse_connection(dirfd(fds), pid, e->d_name);

        serves = (found == connection || (found < 0 && command_line_names(pid, dir))) &&
                 !connection_has_ended(pid, e->d_name);
    }
    if (fds != NULL)
        closedir(fds);
    return serves;
}

/* A V-Stack mount has two such processes, of which the worker serves. */
static bool is_worker(const char *pid)
{
    VS_AUTO_FREE char *name = NULL;
    char path[64];
    size_t len;

    snprintf(path, sizeof(path), "/proc/%.16s/comm", pid);
    return text_file_load(path, 64, &name, &len) == 0 && strcmp(name, "vstackfs-worker\n") == 0;
}

static pid_t find_process(int connection, const char *dir)
{
    DIR *proc = opendir("/proc");
    const struct dirent *e;
    pid_t pid = 0;

    while (proc != NULL && (e = readdir(proc)) != NULL)
        if (e->d_name[0] >= '1' && e->d_name[0] <= '9' && (pid == 0 || is_worker(e->d_name)) &&
            process_serves(e->d_name, connection, dir))
            pid = (pid_t)strtol(e->d_name, NULL, 10);
    if (proc != NULL)
        closedir(proc);
    return pid;
}

struct mount_search {
    dev_t device;
    struct machine_mount *found;
};

static int note_type(void *arg, const struct mount_line *mount)
{
    const struct mount_search *s = arg;

    if (makedev(mount->device[0], mount->device[1]) == s->device)
        snprintf(s->found->type, sizeof(s->found->type), "%s", mount->type);
    return 0;
}

void machine_find_mount(struct machine_mount *m, const char *dir)
{
    struct stat st;

    *m = (struct machine_mount){ .type = "unknown" };
    if (stat(dir, &st) < 0)
        return;
    (void)mount_table_each(MOUNT_TABLE_OWN, NULL, note_type,
                           &(struct mount_search){ st.st_dev, m });
    if (strncmp(m->type, "fuse", 4) == 0)
        m->pid = find_process((int)minor(st.st_dev), dir);
}

/* ---- CPU time ---- */

struct machine_cpu machine_cpu_used(const struct machine_mount *m)
{
    unsigned long long user, nice, sys, irq, softirq, own[4];
    double tick = 1.0 / (double)sysconf(_SC_CLK_TCK);
    struct machine_cpu ret = { 0, 0 };
    VS_AUTO_FREE char *all = NULL, *mount = NULL;
    const char *rest;
    char path[64];
    size_t len;

    if (text_file_load("/proc/stat", STAT_BYTES_MAX, &all, &len) == 0 &&
        sscanf(all, "cpu %llu %llu %llu %*u %*u %llu %llu", &user, &nice, &sys, &irq, &softirq) ==
            5)
        ret.all = (double)(user + nice + sys + irq + softirq) * tick;
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)m->pid);
    if (m->pid == 0 || text_file_load(path, STAT_BYTES_MAX, &mount, &len) < 0)
        return ret;
    rest = strrchr(mount, ')'); /* its name may hold blanks */
    if (rest != NULL &&
        sscanf(rest, ") %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %llu %llu %llu %llu", &own[0],
               &own[1], &own[2], &own[3]) == 4)
        ret.mount = (double)(own[0] + own[1] + own[2] + own[3]) * tick;
    return ret;
}

/* ---- caches and memory ---- */

bool machine_drop_caches(void)
{
    VS_AUTO_FD int fd = open("/proc/sys/vm/drop_caches", O_WRONLY | O_CLOEXEC);

    if (fd < 0)
        return false;
    sync(); /* what is not on the disk stays in the cache */
    return write(fd, "3", 1) == 1;
}

void machine_drop_file(const char *path)
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd >= 0)
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}

/* Holes of a file are read: their pages belong to the cache, which the kernel can take back at any
 * time, so that no other program lacks memory. */
void machine_warm_memory(uint64_t bytes)
{
    VS_AUTO_FD int fd = open("/var/tmp", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    VS_AUTO_FREE char *to = malloc(WARM_STEP);
    struct sysinfo info;

    if (fd < 0 || to == NULL || sysinfo(&info) < 0)
        return;
    if (bytes > (uint64_t)info.freeram * info.mem_unit / 4 * 3)
        bytes = (uint64_t)info.freeram * info.mem_unit / 4 * 3;
    if (ftruncate(fd, (off_t)bytes) < 0)
        return;
    for (uint64_t at = 0; at < bytes && !bench_is_stopped(); at += WARM_STEP)
        if (pread(fd, to, WARM_STEP, (off_t)at) <= 0)
            break;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}
