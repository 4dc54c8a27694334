/* mount_unit: looks at the control group of the process whose pid is in DATA/lock. */
#include "fs/mount/point/mount_unit.h"
#include "common/base/cleanup.h"
#include "fs/mount/point/mount_point.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES 4096

static bool read_start(const char *path, char ret[TEXT_BYTES])
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    ssize_t len = fd >= 0 ? read(fd, ret, TEXT_BYTES - 1) : -1;

    if (len <= 0)
        return false;
    ret[len] = '\0';
    return true;
}

bool mount_unit_has_process(pid_t pid)
{
    char path[64], groups[TEXT_BYTES];

    snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
    return read_start(path, groups) && strstr(groups, "/system.slice/vstackfs.service\n") != NULL;
}

bool mount_unit_has_data(const char *data)
{
    char path[MOUNT_POINT_PATH_BYTES + sizeof("/lock")], text[TEXT_BYTES];
    long pid;

    snprintf(path, sizeof(path), "%s/lock", data);
    pid = read_start(path, text) ? strtol(text, NULL, 10) : 0;
    return pid > 0 && pid <= INT_MAX && mount_unit_has_process((pid_t)pid);
}

bool mount_unit_has_mount(const char *path)
{
    char data[MOUNT_POINT_PATH_BYTES];
    long user;

    return mount_point_find(path, data, &user) && mount_unit_has_data(data);
}
