/* volume: see the header. */
#include "fs/admin/copy/volume.h"
#include "common/base/cleanup.h"
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>

#define PLACEHOLDER_INODE 2 /* BTRFS_EMPTY_SUBVOL_DIR_OBJECTID */
#define SNAPPER_NAME      ".snapshots"
#define EXTENTS_PER_CALL  128
#define CALLS_MAX         8192
#define CIFS_MAGIC        0xff534d42 /* Headers before Linux 5.17 lack these two. */
#define SMB2_MAGIC        0xfe534d42

static_assert(COPY_VOLUME_UUID_BYTES == BTRFS_UUID_SIZE, "the size of a UUID");

static unsigned long file_system_type(int fd)
{
    struct statfs fs;

    return fstatfs(fd, &fs) == 0 ? (uint32_t)fs.f_type : 0;
}

bool copy_volume_is_remote(int fd)
{
    const unsigned long type = file_system_type(fd);

    return type == NFS_SUPER_MAGIC || type == CIFS_MAGIC || type == SMB2_MAGIC;
}

/* ---- subvolumes ---- */

/* The subvolume that has the open directory. */
static bool read_subvolume(int fd, struct btrfs_ioctl_get_subvol_info_args *ret)
{
    memset(ret, 0, sizeof(*ret));
    return file_system_type(fd) == BTRFS_SUPER_MAGIC &&
           ioctl(fd, BTRFS_IOC_GET_SUBVOL_INFO, ret) >= 0; /* Linux 6.18 can return 1. */
}

static bool is_read_only(const struct btrfs_ioctl_get_subvol_info_args *info)
{
    return (info->flags & BTRFS_ROOT_SUBVOL_RDONLY) != 0;
}

bool copy_volume_is_possible(uint64_t inode)
{
    return inode == BTRFS_FIRST_FREE_OBJECTID;
}

void copy_volume_note(struct copy_volumes *v, int fd)
{
    struct btrfs_ioctl_get_subvol_info_args info;

    if (v->count < COPY_VOLUMES_MAX && read_subvolume(fd, &info) && !is_read_only(&info))
        memcpy(v->uuids[v->count++], info.uuid, COPY_VOLUME_UUID_BYTES);
}

bool copy_volume_is_snapshot(const struct copy_volumes *v, int fd, const char *name)
{
    static const uint8_t none[COPY_VOLUME_UUID_BYTES];
    struct btrfs_ioctl_get_subvol_info_args info;

    if (!read_subvolume(fd, &info))
        return false;
    if (strcmp(name, SNAPPER_NAME) == 0)
        return true;
    if (memcmp(info.parent_uuid, none, sizeof(none)) == 0)
        return false;
    for (unsigned i = 0; i < v->count; i++)
        if (memcmp(info.parent_uuid, v->uuids[i], COPY_VOLUME_UUID_BYTES) == 0)
            return true;
    return is_read_only(&info);
}

bool copy_volume_is_placeholder(const struct stat *st)
{
    /* The root of ext4 has this number too, and at least two links. */
    return S_ISDIR(st->st_mode) && st->st_ino == PLACEHOLDER_INODE && st->st_nlink == 1;
}

/* ---- shared blocks ---- */

bool copy_volume_can_share(int fd)
{
    const unsigned long type = file_system_type(fd);

    return type == BTRFS_SUPER_MAGIC || type == XFS_SUPER_MAGIC;
}

uint64_t copy_volume_shared_bytes(int fd)
{
    VS_AUTO_FREE struct fiemap *map =
        calloc(1, sizeof(*map) + EXTENTS_PER_CALL * sizeof(map->fm_extents[0]));
    uint64_t bytes = 0;

    for (unsigned call = 0; map != NULL && call < CALLS_MAX; call++) {
        const struct fiemap_extent *last;

        map->fm_length = FIEMAP_MAX_OFFSET - map->fm_start;
        map->fm_flags = 0;
        map->fm_extent_count = EXTENTS_PER_CALL;
        if (ioctl(fd, FS_IOC_FIEMAP, map) < 0 || map->fm_mapped_extents == 0)
            break;
        for (unsigned i = 0; i < map->fm_mapped_extents; i++)
            if ((map->fm_extents[i].fe_flags & FIEMAP_EXTENT_SHARED) != 0)
                bytes += map->fm_extents[i].fe_length;
        last = &map->fm_extents[map->fm_mapped_extents - 1];
        if ((last->fe_flags & FIEMAP_EXTENT_LAST) != 0)
            break;
        map->fm_start = last->fe_logical + last->fe_length;
    }
    return bytes;
}
