/* reserve: allocates and deletes the files of the reserve. They are made in ascending order and
 * deleted in descending order, so one stat(2) shows that the reserve is complete. */
#include "meta/kv/reserve.h"
#include "common/base/cleanup.h"
#include "common/foreign/foreign_file.h"
#include "common/os/free_space.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define NAME_BYTES 24

static const char *file_name(unsigned number, char name[NAME_BYTES])
{
    snprintf(name, NAME_BYTES, "reserve.%u", number);
    return name;
}

static int is_reserve_file(const char *name, int fd)
{
    /* Blocks that were never written are no data, which saves reading them. */
    if (lseek(fd, 0, SEEK_DATA) < 0 && errno == ENXIO)
        return 1;
    return own_file_is_blank(name, fd);
}

static int file_allocate(int dir_fd, unsigned number)
{
    char name[NAME_BYTES];
    VS_AUTO_FD int fd = -1;
    int r = foreign_file_set_aside(dir_fd, file_name(number, name), is_reserve_file);

    if (r < 0)
        return r;
    fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    do
        r = fallocate(fd, 0, 0, KV_RESERVE_FILE_BYTES) < 0 ? -errno : 0;
    while (r == -EINTR);
    /* An empty file stays where fallocate(2) is unsupported, so that it is not tried again. */
    if (r == -ENOSPC || r == -EDQUOT)
        (void)unlinkat(dir_fd, name, 0);
    return r;
}

bool kv_reserve_refill(int dir_fd, bool verify)
{
    struct free_space space = free_space_of(dir_fd);
    uint64_t fitting = space.total_bytes / KV_RESERVE_DISK_PARTS / KV_RESERVE_FILE_BYTES;
    unsigned wanted = fitting < KV_RESERVE_FILES_MAX ? (unsigned)fitting : KV_RESERVE_FILES_MAX;
    unsigned present = wanted;
    char name[NAME_BYTES];

    while (present > 0 && faccessat(dir_fd, file_name(present, name), F_OK, 0) < 0)
        present--;
    if (space.free_bytes < (uint64_t)(wanted - present + 1) * KV_RESERVE_FILE_BYTES)
        return false;
    for (unsigned number = verify ? 1 : present + 1; number <= wanted; number++) {
        int r = file_allocate(dir_fd, number);

        if (r == -ENOSPC || r == -EDQUOT)
            return false;
    }
    return true;
}

bool kv_reserve_release(int dir_fd)
{
    for (unsigned number = KV_RESERVE_FILES_MAX; number > 0; number--) {
        char name[NAME_BYTES];
        VS_AUTO_FD int fd = -1;

        if (foreign_file_set_aside(dir_fd, file_name(number, name), is_reserve_file) != 0)
            continue;
        fd = openat(dir_fd, name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0 || unlinkat(dir_fd, name, 0) < 0)
            continue;
        /* XFS frees the blocks of a deleted file in the background, but truncates at once. */
        if (ftruncate(fd, 0) == 0)
            (void)fsync(fd);
        return true;
    }
    return false;
}
