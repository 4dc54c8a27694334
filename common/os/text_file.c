/* text_file: loads a small file, and replaces it atomically. */
#include "common/os/text_file.h"
#include "common/base/cleanup.h"
#include "common/foreign/foreign_file.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NEW_SUFFIX ".new"

ssize_t fd_read_all(int fd, void *to, size_t len)
{
    size_t got = 0;

    while (got < len) {
        ssize_t n = read(fd, (char *)to + got, len - got);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return -errno;
        if (n == 0)
            break;
        got += (size_t)n;
    }
    return (ssize_t)got;
}

int fd_write_all(int fd, const void *from, size_t len)
{
    const char *at = from;

    while (len > 0) {
        ssize_t n = write(fd, at, len);

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n < 0 ? -errno : -EIO;
        at += n;
        len -= (size_t)n;
    }
    return 0;
}

void text_file_stamp(const char *path, struct text_file_stamp *ret)
{
    struct stat st = { .st_ino = 0 };

    (void)text_file_stat(path, &st);
    *ret = (struct text_file_stamp){ st.st_ino, (uint64_t)st.st_size,
                                     (uint64_t)st.st_ctim.tv_sec * 1000000000 +
                                         (uint64_t)st.st_ctim.tv_nsec };
}

static int load_directly(const char *path, size_t bytes_max, char **ret_text, size_t *ret_len)
{
    /* A pipe that nobody writes to must not hold up the open, and is empty. */
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    VS_AUTO_FREE char *text = NULL;
    ssize_t len;

    if (fd < 0 || fcntl(fd, F_SETFL, O_RDONLY) < 0)
        return -errno;
    text = malloc(bytes_max + 1);
    if (text == NULL)
        return -ENOMEM;
    len = fd_read_all(fd, text, bytes_max + 1);
    if (len < 0 || (size_t)len > bytes_max)
        return len < 0 ? (int)len : -EMSGSIZE;
    text[len] = '\0';
    *ret_text = vs_take(&text);
    *ret_len = (size_t)len;
    return 0;
}

static int stat_directly(const char *path, struct stat *ret)
{
    return stat(path, ret) < 0 ? -errno : 0;
}

static struct text_file_source current_source = { stat_directly, load_directly };

void text_file_set_source(const struct text_file_source *source)
{
    current_source = *source;
}

int text_file_stat(const char *path, struct stat *ret)
{
    return current_source.stat(path, ret);
}

int text_file_load(const char *path, size_t bytes_max, char **ret_text, size_t *ret_len)
{
    return current_source.load(path, bytes_max, ret_text, ret_len);
}

/* ---- saving a file ---- */

static int sync_parent(const char *path)
{
    VS_AUTO_FREE char *dir = strdup(path);
    char *slash = dir != NULL ? strrchr(dir, '/') : NULL;
    VS_AUTO_FD int fd = -1;

    if (dir == NULL)
        return -ENOMEM;
    if (slash != NULL)
        slash[slash == dir ? 1 : 0] = '\0';
    fd = open(slash != NULL ? dir : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

int text_file_remove(const char *path)
{
    return unlink(path) < 0 ? -errno : sync_parent(path);
}

int text_file_save(const char *path, const char *text, mode_t mode)
{
    const int r = foreign_file_set_aside(AT_FDCWD, path, own_file_is_text);

    return r < 0 ? r : text_file_save_bytes(path, text, strlen(text), mode);
}

int text_file_save_bytes(const char *path, const void *bytes, size_t len, mode_t mode)
{
    VS_AUTO_FREE char *fresh = NULL;
    VS_AUTO_FD int fd = -1;
    int r;

    if (asprintf(&fresh, "%s" NEW_SUFFIX, path) < 0) {
        fresh = NULL;
        return -ENOMEM;
    }
    fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
    r = fd < 0 ? -errno : fd_write_all(fd, bytes, len);
    if (r == 0 && fsync(fd) < 0)
        r = -errno;
    if (r == 0 && rename(fresh, path) < 0)
        r = -errno;
    if (r < 0 && fd >= 0)
        unlink(fresh);
    return r == 0 ? sync_parent(path) : r;
}
