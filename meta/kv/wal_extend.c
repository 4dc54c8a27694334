/* wal_extend: appends zeros to the newest write-ahead log. RocksDB's position in the log is
 * underestimated, which costs a few slower syncs. */
#include "meta/kv/wal_extend.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "meta/kv/wal_check.h"
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/vfs.h>

/* Returns a descriptor, or -1. */
static int open_newest_log(int dir_fd)
{
    struct dirent **logs;
    int count = scandirat(dir_fd, ".", &logs, wal_is_log, versionsort), fd = -1;

    if (count < 0)
        return -1;
    if (count > 0)
        fd = openat(dir_fd, logs[count - 1]->d_name, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
    while (count > 0)
        free(logs[--count]);
    free(logs);
    return fd;
}

void wal_extend(int dir_fd)
{
    VS_AUTO_FREE void *zeros = calloc(1, WAL_EXTEND_BYTES);
    VS_AUTO_FD int fd = open_newest_log(dir_fd);

    if (zeros != NULL && fd >= 0)
        (void)fd_write_all(fd, zeros, WAL_EXTEND_BYTES);
}

void wal_extend_after_batch(struct wal_extension *e, int dir_fd, size_t batch_bytes,
                            bool wanted_sync)
{
    struct statfs fs;

    e->written_bytes += batch_bytes;
    if (e->written_bytes < WAL_EXTEND_BYTES)
        return;
    e->has_zeros = false;
    if (!wanted_sync || batch_bytes > WAL_EXTEND_BATCH_BYTES_MAX)
        return;
    e->written_bytes = 0;
    e->has_zeros = fstatfs(dir_fd, &fs) == 0 &&
                   (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC);
    if (e->has_zeros)
        wal_extend(dir_fd);
}
