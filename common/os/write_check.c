/* write_check: unlink(2) gets write access to the file system before it looks up the name, and
 * fdatasync(2) of a clean file sends only a cache flush to the device. */
#include "common/os/write_check.h"
#include "common/base/cleanup.h"
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define MISSING_NAME ".vstack-write-check" /* never created */

static int disk_error(void)
{
    return errno == EROFS || errno == EIO ? -errno : 0;
}

int write_check(const char *dir, const char *flush_file)
{
    VS_AUTO_FD int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    VS_AUTO_FD int fd = -1;

    if (dir_fd < 0 || (unlinkat(dir_fd, MISSING_NAME, 0) < 0 && errno != ENOENT))
        return disk_error();
    if (flush_file == NULL)
        return 0;
    fd = openat(dir_fd, flush_file, O_RDONLY | O_CLOEXEC);
    return fd < 0 || fdatasync(fd) < 0 ? disk_error() : 0;
}
