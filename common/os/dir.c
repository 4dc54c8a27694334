/* dir: a directory that cannot be read to its end never counts as empty. */
#include "common/os/dir.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define LOCK_POLL_MS 10

static bool is_dot(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

static bool is_listed(const void *list, int dir_fd, const char *name)
{
    (void)dir_fd;
    for (const char *const *listed = list; *listed != NULL; listed++)
        if (strcmp(name, *listed) == 0)
            return true;
    return false;
}

int vs_dir_has_only(int at_fd, const char *path, const char *const ignored[],
                    char ret_other[NAME_MAX + 1])
{
    return vs_dir_has_only_matching(at_fd, path, is_listed, ignored, ret_other);
}

int vs_dir_has_only_matching(int at_fd, const char *path, vs_dir_match_fn *matches, const void *arg,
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
    } while (e != NULL && (is_dot(e->d_name) || matches(arg, fd, e->d_name)));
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
