/* pinned_dir: opens a directory and names it by its descriptor. */
#include "common/os/pinned_dir.h"

#include "common/base/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

int pinned_dir_open(struct pinned_dir *d, const char *path)
{
    *d = (struct pinned_dir){ .fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) };
    if (d->fd < 0)
        return -errno;
    snprintf(d->path, sizeof(d->path), "/proc/self/fd/%d", d->fd);
    if (!pinned_dir_is_hidden(d, d->path))
        return 0;
    pinned_dir_close(d);
    return -ENOSYS;
}

static int sync_parent(const struct pinned_dir *d)
{
    VS_AUTO_FD int parent = openat(d->fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return parent < 0 || fsync(parent) < 0 ? -errno : 0;
}

int pinned_dir_make(struct pinned_dir *d, const char *path)
{
    int r = pinned_dir_open(d, path);

    if (r != -ENOENT)
        return r;
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return -errno;
    r = pinned_dir_open(d, path);
    if (r == 0)
        r = sync_parent(d);
    if (r < 0)
        pinned_dir_close(d);
    return r;
}

void pinned_dir_close(struct pinned_dir *d)
{
    if (d->path[0] != '\0')
        close(d->fd);
    *d = (struct pinned_dir){ .fd = -1 };
}

bool pinned_dir_is_hidden(const struct pinned_dir *d, const char *path)
{
    struct stat pinned, named;

    if (d->path[0] == '\0' || fstat(d->fd, &pinned) < 0)
        return false;
    return stat(path, &named) < 0 || named.st_dev != pinned.st_dev || named.st_ino != pinned.st_ino;
}
