/* doctor_blocks: finds nodes whose file system has large blocks. A deleted fragment frees only the
 * blocks that lie wholly inside it, and a fragment has about 1.4 MiB.
 *
 * Failure: a node that cannot be examined, such as one on another machine, gets no finding. */
#include "fs/admin/commands/doctor_impl.h"
#include "node/disk/format.h"
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define BLOCK_BYTES_MAX (UINT64_C(128) << 10) /* the default of ZFS, which loses about a tenth */

/* ZFS reports its record size. ext4 with bigalloc does not report its clusters, but gives a whole
 * one to a small file. */
static uint64_t block_bytes(const char *dir)
{
    char ident[PATH_MAX];
    struct statvfs file_system;
    struct stat st;
    uint64_t allocated_bytes;

    snprintf(ident, sizeof(ident), "%s/" SB_IDENT_NAME, dir);
    if (stat(ident, &st) < 0 || statvfs(ident, &file_system) < 0)
        return 0;
    allocated_bytes = (uint64_t)st.st_blocks * 512;
    return file_system.f_frsize > allocated_bytes ? file_system.f_frsize : allocated_bytes;
}

void doctor_check_block_size(struct doctor *d, const char *node, const char *path)
{
    const uint64_t bytes = path[0] == '/' ? block_bytes(path) : 0;

    if (bytes > BLOCK_BYTES_MAX)
        doctor_found(d, "blocks",
                     "on ZFS, set recordsize=128K; otherwise add a disk with small blocks, and "
                     "drain this one (docs/guide/PLANNING.md)",
                     "the file system of node %s has blocks of %llu KiB: deleting videos frees "
                     "only a part of their space",
                     node, (unsigned long long)(bytes >> 10));
}
