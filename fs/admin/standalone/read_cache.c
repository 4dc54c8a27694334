/* read_cache: see the header. */
#include "fs/admin/standalone/read_cache.h"
#include "common/base/cleanup.h"
#include "common/os/device.h"
#include "sched/disk/disk_cache.h"
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#define SHARE     5
#define GIB_SHIFT 30

unsigned read_cache_gib(uint64_t total_bytes, uint64_t free_bytes)
{
    const uint64_t reserve = total_bytes / SHARE;
    const uint64_t wanted = MIN(free_bytes / SHARE, DISK_CACHE_BYTES_DEFAULT);

    if (free_bytes <= reserve)
        return 0;
    return (unsigned)(MIN(wanted, free_bytes - reserve) >> GIB_SHIFT);
}

static bool is_on(const char *directory, enum disk_type type)
{
    VS_AUTO_FD int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct device_identity device;

    if (fd < 0)
        return false;
    device_identify(fd, &device);
    return device.type == type;
}

static bool has_hard_disk(const struct standalone *s)
{
    char node[MACHINE_PATH_BYTES];

    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++) {
        const bool has_node = d->role == DISK_FOR_LIBRARY || d->content == DISK_NODE;

        if (has_node && d->is_mounted && is_on(library_node_directory(d, node), DISK_HDD))
            return true;
    }
    return false;
}

unsigned read_cache_choose_gib(const struct standalone *s)
{
    const bool fits_in_options = strpbrk(s->data, " \t\"'\\$") == NULL;
    struct statvfs st;

    if (!fits_in_options || !is_on(s->data, DISK_SSD) || !has_hard_disk(s))
        return 0;
    if (statvfs(s->data, &st) < 0)
        return 0;
    return read_cache_gib((uint64_t)st.f_blocks * st.f_frsize, (uint64_t)st.f_bavail * st.f_frsize);
}
