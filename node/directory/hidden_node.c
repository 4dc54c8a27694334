/* hidden_node: open_tree(2) without AT_RECURSIVE clones a mount without the mounts on top of it. */
#include "node/directory/hidden_node.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/mount_table.h"
#include "node/directory/node_dir.h"
#include <fcntl.h>
#include <linux/mount.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* glibc has a wrapper only from 2.36 on. */
static int clone_mount(const char *directory)
{
    return (int)syscall(SYS_open_tree, AT_FDCWD, directory, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
}

bool hidden_node_find_below(const struct mount_place *place, struct vs_id *ret_uuid)
{
    const char *last_slash = strrchr(place->mount_point, '/');
    char parent[PATH_MAX], hidden[PATH_MAX];
    VS_AUTO_FD int below = -1;
    int parent_len, len;

    if (strcmp(place->mount_point, "/") == 0)
        return false;
    VS_ASSERT(last_slash != NULL);
    parent_len = (int)(last_slash - place->mount_point) + 1;
    snprintf(parent, sizeof(parent), "%.*s", parent_len, place->mount_point);

    below = clone_mount(parent);
    if (below < 0)
        return false;
    len = snprintf(hidden, sizeof(hidden), "/proc/self/fd/%d/%s", below, place->path + parent_len);
    return len < (int)sizeof(hidden) && node_dir_identify(hidden, ret_uuid) == 0;
}

bool hidden_node_find(const char *path, struct vs_id *ret_uuid)
{
    struct mount_place place;

    return mount_table_locate(path, &place) && hidden_node_find_below(&place, ret_uuid);
}
