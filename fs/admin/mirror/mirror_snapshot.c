/* mirror_snapshot: makes a run read a snapshot of its source, so that the copy is the state of one
 * moment. A library without a trash has no snapshots, and is read as it is. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/mount/trash/snapshot/names.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define SNAPSHOTS "%s/.vstack/" SNAPSHOT_DIR_NAME "/"

int mirror_open_snapshot(struct mirror *m)
{
    const char *mount = m->source.library.mount;
    char path[3 * CLI_PATH_BYTES], theirs[MIRRORS_IDENTITY_BYTES];
    VS_AUTO_FD int fd = -1;
    int r;

    m->began_ms = (uint64_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_MS);
    snprintf(path, sizeof(path), SNAPSHOTS SNAPSHOT_NOW_NAME, mount);
    r = readlink(path, m->snapshot, sizeof(m->snapshot) - 1) < 0 ? -errno : 0;
    if (r == -ENOENT)
        return 0;
    snprintf(path, sizeof(path), SNAPSHOTS "%s%s", mount, m->snapshot,
             m->named.path + strlen(mount));
    if (r == 0) {
        fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        r = fd < 0 ? -errno : mirror_identity(fd, theirs);
    }
    if (r < 0 || strcmp(theirs, m->identity) != 0)
        return cli_fail("%s: cannot open its snapshot: %s; run the command again", m->named.path,
                        r < 0 ? strerror(-r) : "the directory was replaced");
    if (dup3(fd, m->source.sources->fd, O_CLOEXEC) < 0)
        return cli_fail("%s: %s", m->named.path, strerror(errno));
    return 0;
}

int mirror_snapshot_error(struct mirror *m, int error)
{
    char identity[MIRRORS_IDENTITY_BYTES];

    if (m->snapshot[0] == '\0' || (error != -ESTALE && error != -ENODATA))
        return error;
    /* A copy without one file of the moment is not the state of that moment. */
    if (mirror_identity(m->source.sources->fd, identity) != -ESTALE)
        return error == -ENODATA ? error : -EBUSY;
    m->has_lost_snapshot = true;
    m->hold = "the snapshot that this run reads has left the trash; run it again";
    return -ECANCELED;
}
