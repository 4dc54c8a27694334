/* free_space: compares the free space of a disk with what a database needs to start. */
#include "common/os/free_space.h"

#include "common/base/cleanup.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* ext4 counts up to this many blocks as free that not even root can use. */
#define INTERNAL_BLOCKS_MAX 4096

static struct free_space space_from(const struct statvfs *st)
{
    uint64_t unit = st->f_frsize, usable = st->f_bavail;

    if (st->f_blocks == 0) /* A tmpfs without a size limit reports 0 blocks. */
        return (struct free_space){ .free_bytes = UINT64_MAX, .usable_bytes = UINT64_MAX };
    if (st->f_files > 0 && st->f_ffree == 0)
        return (struct free_space){ .total_bytes = st->f_blocks * unit };
    if (geteuid() == 0 && st->f_bfree > usable + INTERNAL_BLOCKS_MAX)
        usable = st->f_bfree - INTERNAL_BLOCKS_MAX;
    return (struct free_space){ st->f_blocks * unit, st->f_bavail * unit, usable * unit };
}

struct free_space free_space_of(int fd)
{
    struct statvfs st;

    if (fstatvfs(fd, &st) < 0)
        st = (struct statvfs){ 0 };
    return space_from(&st);
}

int free_space_check(const char *dir)
{
    VS_AUTO_FREE char *parent = strdup(dir);
    char *slash = parent != NULL ? strrchr(parent, '/') : NULL;
    struct statvfs st;

    if (slash != NULL)
        slash[slash == parent ? 1 : 0] = '\0';
    if (statvfs(dir, &st) < 0 && statvfs(slash != NULL ? parent : ".", &st) < 0)
        return 0;
    if ((st.f_flag & ST_RDONLY) != 0)
        return -EROFS;
    return space_from(&st).usable_bytes < (uint64_t)FREE_SPACE_START_MIB << 20 ? -ENOSPC : 0;
}
