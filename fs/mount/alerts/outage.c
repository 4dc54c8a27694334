/* outage: the record is named by a checksum of the mount point, whose path may be too long. */
#include "fs/mount/alerts/outage.h"
#include "common/base/crc.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RECORD_PATH_BYTES 64

static const char *record_path(const char *mountpoint, char ret[RECORD_PATH_BYTES])
{
    const uint32_t id = vs_crc32c(0, mountpoint, strlen(mountpoint));

    if (geteuid() == 0)
        snprintf(ret, RECORD_PATH_BYTES, "/run/vstack-outage-%08x", id);
    else
        snprintf(ret, RECORD_PATH_BYTES, "/run/user/%u/vstack-outage-%08x", geteuid(), id);
    return ret;
}

bool outage_is_reported(const char *mountpoint)
{
    char path[RECORD_PATH_BYTES];

    return access(record_path(mountpoint, path), F_OK) == 0;
}

void outage_note_reported(const char *mountpoint)
{
    char path[RECORD_PATH_BYTES];
    const int fd =
        open(record_path(mountpoint, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd >= 0)
        close(fd);
}

bool outage_end(const char *mountpoint)
{
    char path[RECORD_PATH_BYTES];

    return unlink(record_path(mountpoint, path)) == 0;
}
