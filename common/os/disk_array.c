/* disk_array: a growing array in a mapped temporary file. */
#include "common/os/disk_array.h"
#include "common/base/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define STEP_BYTES_MIN ((size_t)64 << 10)
#define STEP_BYTES_MAX ((size_t)64 << 20)

/* Not every file system has O_TMPFILE. */
static int file_create(struct disk_array *a, const char *dir)
{
    VS_AUTO_FREE char *path = NULL;

    if (asprintf(&path, "%s/.vstack-XXXXXX", dir) < 0) {
        path = NULL;
        return -ENOMEM;
    }
    a->fd = mkostemp(path, O_CLOEXEC);
    if (a->fd < 0)
        return -errno;
    a->has_fd = true;
    return unlink(path) < 0 ? -errno : 0;
}

int disk_array_reserve(struct disk_array *a, const char *dir, size_t bytes)
{
    size_t step = a->bytes < STEP_BYTES_MIN   ? STEP_BYTES_MIN
                  : a->bytes < STEP_BYTES_MAX ? a->bytes
                                              : STEP_BYTES_MAX;
    void *items;
    int r;

    if (bytes <= a->bytes)
        return 0;
    if (bytes < a->bytes + step)
        bytes = a->bytes + step;
    r = a->has_fd ? 0 : file_create(a, dir);
    if (r == 0)
        r = -posix_fallocate(a->fd, (off_t)a->bytes, (off_t)(bytes - a->bytes));
    if (r < 0)
        return r;
    items = a->items != NULL ? mremap(a->items, a->bytes, bytes, MREMAP_MAYMOVE)
                             : mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, a->fd, 0);
    if (items == MAP_FAILED)
        return -errno;
    a->items = items;
    a->bytes = bytes;
    return 0;
}

void disk_array_finish(struct disk_array *a)
{
    if (a->has_fd)
        close(a->fd);
    a->has_fd = false;
}

void disk_array_close(struct disk_array *a)
{
    disk_array_finish(a);
    if (a->items != NULL)
        munmap(a->items, a->bytes);
    *a = (struct disk_array){ 0 };
}
