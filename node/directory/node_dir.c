/* node_dir: node/directory/node_file.h knows which files are a node's. */
#include "node/directory/node_dir.h"
#include "common/foreign/foreign_file.h"
#include "common/os/dir.h"
#include "common/os/mount_table.h"
#include "node/directory/node_file.h"
#include "node/disk/format.h"
#include "node/disk/store.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

int node_dir_identify(const char *path, struct vs_id *ret_uuid)
{
    struct vs_id cluster;
    struct vs_io *io;
    int r = vs_io_posix_new_read_only(&io, path);

    if (r < 0)
        return r;
    r = sb_store_identify(io, &cluster, ret_uuid);
    vs_io_free(io);
    return r;
}

const char *node_dir_resolve(const char *dir, char buffer[PATH_MAX])
{
    struct vs_id uuid;
    struct stat st;

    if (snprintf(buffer, PATH_MAX, "%s/" NODE_DIR_HIDDEN, dir) >= PATH_MAX)
        return dir;
    if (stat(buffer, &st) < 0 || !S_ISDIR(st.st_mode))
        return dir;
    /* Version 1.0 could create a second node around the hidden one. Each keeps its own path. */
    return node_dir_identify(dir, &uuid) == -ENOENT ? buffer : dir;
}

int node_dir_check_disk(const char *path, char why[VS_WHY_BYTES])
{
    char mount_point[PATH_MAX];

    if (mount_table_disk_is_missing(path, mount_point))
        return vs_explain(-ENODEV, why,
                          "%.200s is in /etc/fstab, but is not mounted; no node was created: mount "
                          "that disk",
                          mount_point);
    if (mount_table_find_above(path, MOUNT_TABLE_LIBRARY, mount_point))
        return vs_explain(-ELOOP, why,
                          "%.200s is inside the library %.200s; no node was created: mount the "
                          "disk elsewhere, and give its directory",
                          path, mount_point);
    if (mount_table_find_above(path, MOUNT_TABLE_MERGERFS, mount_point))
        return vs_explain(-ELOOP, why,
                          "%.200s is in the mergerfs pool %.200s, which is no disk of its own; no "
                          "node was created: give a directory on one of its branches",
                          path, mount_point);
    return 0;
}

int node_dir_is_unused(int at_fd, const char *path, char ret_other[NAME_MAX + 1])
{
    static const char *const ignored[] = { VS_LOST_AND_FOUND, SB_IDENT_TMP_NAME, NULL };

    return vs_dir_has_only(at_fd, path, ignored, ret_other);
}

static bool is_expected_entry(const void *arg, int dir_fd, const char *name)
{
    struct stat st;

    (void)arg;
    /* e2fsck puts the files that it rescues there, and they may be the user's. */
    if (strcmp(name, VS_LOST_AND_FOUND) == 0)
        return vs_dir_is_empty(dir_fd, name) == 1;
    if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT; /* The node is closing, and has just renamed it. */
    return S_ISREG(st.st_mode) && foreign_file_check(dir_fd, name, node_file_is_own) == 0;
}

enum node_dir_content node_dir_inspect(const char *path, const struct vs_id *uuid,
                                       char ret_other[NAME_MAX + 1])
{
    struct vs_id found;
    int r = node_dir_identify(path, &found);

    if (r < 0 || vs_id_cmp(&found, uuid) != 0)
        return NODE_DIR_UNKNOWN;
    r = vs_dir_has_only_matching(AT_FDCWD, path, is_expected_entry, NULL, ret_other);
    if (r < 0)
        return NODE_DIR_UNKNOWN;
    return r == 1 ? NODE_DIR_ONLY_NODE : NODE_DIR_MIXED;
}
