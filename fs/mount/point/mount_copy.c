/* mount_copy: searches /proc for mounts and open files of one file system. */
#include "fs/mount/point/mount_copy.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#define PROC_PATH_BYTES 64

struct identify {
    const char *path;
    struct mount_identity *id;
    bool is_found;
};

/* The last match counts, because that mount is on top. */
static int identify_line(void *arg, const struct mount_line *mount)
{
    struct identify *s = arg;

    if (strcmp(mount->path, s->path) != 0)
        return 0;
    s->id->device = makedev(mount->device[0], mount->device[1]);
    s->id->user = mount->user;
    snprintf(s->id->data, sizeof(s->id->data), "%s", mount->source);
    s->is_found = true;
    return 0;
}

bool mount_copy_identify(const char *path, struct mount_identity *ret)
{
    struct identify s = { .path = path, .id = ret };

    return mount_point_each(identify_line, &s) == 0 && s.is_found;
}

struct find {
    const struct mount_identity *id;
    char *path;
};

static int find_line(void *arg, const struct mount_line *mount)
{
    struct find *s = arg;

    if (makedev(mount->device[0], mount->device[1]) != s->id->device ||
        strcmp(mount->source, s->id->data) != 0)
        return 0;
    snprintf(s->path, MOUNT_POINT_PATH_BYTES, "%s", mount->path);
    return 1;
}

bool mount_copy_find(const struct mount_identity *id, pid_t pid, char ret[MOUNT_POINT_PATH_BYTES])
{
    struct find s = { .id = id, .path = ret };

    return mount_point_each_of(pid, find_line, &s) > 0;
}

static bool has_mount(const struct mount_identity *id, pid_t pid)
{
    char path[MOUNT_POINT_PATH_BYTES];

    return mount_copy_find(id, pid, path);
}

static bool has_open_file(const struct mount_identity *id, pid_t pid)
{
    char path[PROC_PATH_BYTES];
    const struct dirent *e;
    bool is_open = false;
    struct statx st;
    DIR *fds;

    snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    fds = has_mount(id, pid) ? opendir(path) : NULL;
    if (fds == NULL)
        return false;
    /* With AT_STATX_DONT_SYNC the kernel asks no server, which might hang. */
    while (!is_open && (e = readdir(fds)) != NULL)
        is_open = statx(dirfd(fds), e->d_name, AT_STATX_DONT_SYNC, 0, &st) == 0 &&
                  makedev(st.stx_dev_major, st.stx_dev_minor) == id->device;
    closedir(fds);
    return is_open;
}

/* Return the first matching process that is not known to be in our mount namespace, or 0. */
static pid_t find_process(const struct mount_identity *id,
                          bool (*matches)(const struct mount_identity *id, pid_t pid))
{
    DIR *proc = opendir("/proc");
    struct stat own = { 0 }, other;
    const struct dirent *e;
    pid_t found = 0;

    if (proc == NULL)
        return 0;
    (void)stat("/proc/self/ns/mnt", &own);
    while (found == 0 && (e = readdir(proc)) != NULL) {
        pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);
        char path[PROC_PATH_BYTES];

        snprintf(path, sizeof(path), "/proc/%d/ns/mnt", (int)pid);
        if (pid > 0 && (stat(path, &other) < 0 || other.st_ino != own.st_ino) && matches(id, pid))
            found = pid;
    }
    closedir(proc);
    return found;
}

pid_t mount_copy_in_container(const struct mount_identity *id)
{
    return find_process(id, has_mount);
}

pid_t mount_copy_open_in_container(const struct mount_identity *id)
{
    return find_process(id, has_open_file);
}
