/* path: makes paths below the data directory. data_dir_open() has refused paths that are too long
 * for these buffers. */
#include "fs/mount/start/path.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/foreign/foreign_file.h"
#include "node/s3/place.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

void data_path(const struct vsfs *fs, const char *name, char path[DATA_PATH_BYTES])
{
    int n = snprintf(path, DATA_PATH_BYTES, "%s/%s", fs->opt.data_dir, name);

    VS_ASSERT(n > 0 && n < DATA_PATH_BYTES);
}

void data_path_pinned(const struct vsfs *fs, const char *name, char path[DATA_PATH_BYTES])
{
    int n = snprintf(path, DATA_PATH_BYTES, "%s/%s",
                     fs->data_pinned != NULL ? fs->data_pinned : fs->opt.data_dir, name);

    VS_ASSERT(n > 0 && n < DATA_PATH_BYTES);
}

const char *data_path_reach(const struct vsfs *fs, const char *path, char buffer[DATA_PATH_BYTES])
{
    size_t len = strlen(fs->opt.data_dir);

    if (strncmp(path, fs->opt.data_dir, len) != 0 || path[len] != '/')
        return path;
    data_path_pinned(fs, path + len + 1, buffer);
    return buffer;
}

bool data_path_exists(const struct vsfs *fs, const char *name)
{
    char path[DATA_PATH_BYTES];
    struct stat st;

    data_path_pinned(fs, name, path);
    return lstat(path, &st) == 0;
}

int data_path_open_dir(const struct vsfs *fs, const char *name)
{
    char path[DATA_PATH_BYTES];
    int fd;

    data_path_pinned(fs, name, path);
    fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

int data_path_remove(const struct vsfs *fs, const char *name)
{
    VS_AUTO_FD int dir = data_path_open_dir(fs, ".");
    const int r = dir < 0 ? dir : foreign_file_set_aside(dir, name, own_file_is_text);

    if (r < 0)
        return r;
    if (r == 0 && unlinkat(dir, name, 0) < 0)
        return -errno;
    return fsync(dir) < 0 ? -errno : 0;
}

bool data_path_same(const char *a, const char *b)
{
    struct stat x, y;

    return strcmp(a, b) == 0 || s3_place_same(a, b) ||
           (stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino);
}

int data_path_make(const char *path)
{
    char part[DATA_PATH_BYTES];

    if (snprintf(part, sizeof(part), "%s", path) >= (int)sizeof(part))
        return -ENAMETOOLONG;
    for (char *slash = strchr(part + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(part, 0755) < 0 && errno != EEXIST)
            return -errno;
        *slash = '/';
    }
    return mkdir(part, 0700) < 0 && errno != EEXIST ? -errno : 0;
}
