/* mount_unit: looks at the control group of the process whose pid is in DATA/lock. */
#include "fs/mount/point/mount_unit.h"
#include "common/base/cleanup.h"
#include "fs/mount/point/mount_point.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES    4096
#define SYSTEM_SLICE  "/system.slice/"
#define PACKAGED_UNIT "vstackfs.service"

static bool read_start(const char *path, char ret[TEXT_BYTES])
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    ssize_t len = fd >= 0 ? read(fd, ret, TEXT_BYTES - 1) : -1;

    if (len <= 0)
        return false;
    ret[len] = '\0';
    return true;
}

static bool find_unit_of_process(pid_t pid, char ret[MOUNT_UNIT_NAME_BYTES])
{
    char path[64], groups[TEXT_BYTES];
    const char *name, *type;

    snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
    if (!read_start(path, groups))
        return false;
    /* In a container, the path may begin with the container's own group on the host. */
    name = strstr(groups, SYSTEM_SLICE);
    if (name == NULL)
        return false;
    groups[(size_t)(name - groups) + strcspn(name, "\n")] = '\0';
    name = strrchr(name, '/') + 1;
    type = strrchr(name, '.');
    snprintf(ret, MOUNT_UNIT_NAME_BYTES, "%s", name);
    return type != NULL && (strcmp(type, ".service") == 0 || strcmp(type, ".mount") == 0);
}

bool mount_unit_has_process(pid_t pid)
{
    char unit[MOUNT_UNIT_NAME_BYTES];

    return find_unit_of_process(pid, unit) && strcmp(unit, PACKAGED_UNIT) == 0;
}

bool mount_unit_of_data(const char *data, char ret[MOUNT_UNIT_NAME_BYTES])
{
    char path[MOUNT_POINT_PATH_BYTES + sizeof("/lock")], text[TEXT_BYTES];
    long pid;

    snprintf(path, sizeof(path), "%s/lock", data);
    pid = read_start(path, text) ? strtol(text, NULL, 10) : 0;
    return pid > 0 && pid <= INT_MAX && find_unit_of_process((pid_t)pid, ret);
}

bool mount_unit_has_data(const char *data)
{
    char unit[MOUNT_UNIT_NAME_BYTES];

    return mount_unit_of_data(data, unit) && strcmp(unit, PACKAGED_UNIT) == 0;
}

bool mount_unit_has_mount(const char *path)
{
    char data[MOUNT_POINT_PATH_BYTES];
    long user;

    return mount_point_find(path, data, &user) && mount_unit_has_data(data);
}
