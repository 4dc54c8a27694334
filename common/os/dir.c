/* dir: a directory that cannot be read to its end never counts as empty. */
#include "common/os/dir.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define LOCK_POLL_MS 10

static bool is_ignored(const char *name, const char *const ignored[])
{
    for (; *ignored != NULL; ignored++)
        if (strcmp(name, *ignored) == 0)
            return true;
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

int vs_dir_has_only(int at_fd, const char *path, const char *const ignored[],
                    char ret_other[NAME_MAX + 1])
{
    const int fd = openat(at_fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *e;
    int r;

    if (dir == NULL) {
        r = -errno;
        if (fd >= 0)
            close(fd);
        return r;
    }
    do {
        errno = 0;
        e = readdir(dir);
    } while (e != NULL && is_ignored(e->d_name, ignored));
    r = e != NULL ? 0 : errno != 0 ? -errno : 1;
    if (e != NULL && ret_other != NULL)
        snprintf(ret_other, NAME_MAX + 1, "%s", e->d_name);
    closedir(dir);
    return r;
}

int vs_dir_is_empty(int at_fd, const char *path)
{
    return vs_dir_has_only(at_fd, path, (const char *const[]){ VS_LOST_AND_FOUND, NULL }, NULL);
}

int vs_dir_lock(int fd, unsigned wait_ms)
{
    for (unsigned ms = 0; flock(fd, LOCK_EX | LOCK_NB) < 0; ms += LOCK_POLL_MS) {
        if ((errno != EWOULDBLOCK && errno != EINTR) || ms >= wait_ms)
            return -errno;
        usleep(LOCK_POLL_MS * 1000);
    }
    return 0;
}
