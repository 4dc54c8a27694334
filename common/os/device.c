/* device: walks from a file system down to its disks (sysfs-block in the kernel's ABI
 * documentation; proc(5) for mountinfo). */
#include "common/os/device.h"

#include "common/base/cleanup.h"
#include "common/base/mix.h"
#include "common/os/text_file.h"

#include <dirent.h>
#include <limits.h>
#include <linux/btrfs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define STACK_DEPTH_MAX 8 /* of block devices on top of each other */
#define ID_FILE_BYTES   64
#define BOOT_ID_FILE    "proc/sys/kernel/random/boot_id"
#define UUID_TEXT_BYTES 37

static uint64_t hash_text(uint64_t seed, const char *text, size_t len)
{
    for (size_t n = 0; n < len; n++)
        seed = vs_mix64(seed ^ (uint8_t)text[n]);
    return seed;
}

/* Hash the identifier in ROOT/NAME. A missing file counts as empty. */
static uint64_t hash_id_file(uint64_t seed, const char *root, const char *name)
{
    VS_AUTO_FREE char *text = NULL;
    char path[PATH_MAX];
    size_t len = 0;

    snprintf(path, sizeof(path), "%s/%s", root, name);
    if (text_file_load(path, ID_FILE_BYTES, &text, &len) < 0)
        len = 0;
    return hash_text(seed, text, len) | 1;
}

uint64_t device_machine_in(const char *root, const char *name)
{
    if (name != NULL && name[0] != '\0')
        return hash_text(2, name, strlen(name)) | 1;
    return hash_id_file(hash_id_file(1, root, BOOT_ID_FILE), root, "etc/machine-id");
}

static pthread_once_t ids_once = PTHREAD_ONCE_INIT;
static uint64_t kernel, machine;

static void ids_read(void)
{
    kernel = hash_id_file(1, "", BOOT_ID_FILE);
    machine = device_machine_in("", getenv("VSTACK_MACHINE"));
}

uint64_t device_machine(void)
{
    pthread_once(&ids_once, ids_read);
    return machine;
}

void device_machine_set(const char *name)
{
    pthread_once(&ids_once, ids_read);
    machine = device_machine_in("", name);
}

/* Device names belong to the kernel, whichever machine its containers claim to be. */
static uint64_t local_id(const char *name)
{
    pthread_once(&ids_once, ids_read);
    return hash_text(kernel, name, strlen(name));
}

/* Resolve DIR/NAME. False: it does not exist. */
static bool resolve(const char *dir, const char *name, char ret[PATH_MAX])
{
    char path[PATH_MAX];

    return snprintf(path, sizeof(path), "%s/%s", dir, name) < (int)sizeof(path) &&
           realpath(path, ret) != NULL;
}

static void add_block_device(const char *dir, const char *name, unsigned depth,
                             struct disk_set *disks);

/* Add the disks of all block devices that DIR/NAME links to. False: there are none. */
static bool add_members(const char *dir, const char *name, unsigned depth, struct disk_set *disks)
{
    char path[PATH_MAX];
    const struct dirent *e;
    bool has_members = false;
    DIR *list = depth < STACK_DEPTH_MAX && resolve(dir, name, path) ? opendir(path) : NULL;

    if (list == NULL)
        return false;
    while ((e = readdir(list)) != NULL) {
        if (e->d_name[0] == '.')
            continue;
        add_block_device(path, e->d_name, depth + 1, disks);
        has_members = true;
    }
    closedir(list);
    return has_members;
}

static void add_block_device(const char *dir, const char *name, unsigned depth,
                             struct disk_set *disks)
{
    char disk[PATH_MAX], other[PATH_MAX];

    if (!resolve(dir, name, disk))
        return;
    if (resolve(disk, "partition", other))
        *strrchr(disk, '/') = '\0';
    if (!add_members(disk, "slaves", depth, disks))
        /* The namespaces of an NVMe drive are block devices with the same `device`. */
        disk_set_add(disks, local_id(resolve(disk, "device", other) ? other : disk));
}

/* Identify a ZFS pool or a file server by the source of its mount. */
static void add_mount_source(const char *type, const char *source, struct device_identity *ret)
{
    if (strcmp(type, "zfs") == 0) {
        ret->pool = hash_text(local_id(type), source, strcspn(source, "/@"));
        disk_set_add(&ret->disks, ret->pool);
    } else if (strncmp(type, "nfs", 3) == 0 || strcmp(type, "cifs") == 0 ||
               strcmp(type, "smb3") == 0) { /* "host:/export" or "//host/share" */
        const char *host = source + strspn(source, "/");
        size_t len = strcspn(host, "/");

        disk_set_add(&ret->disks, hash_text(1, host, len - (len > 0 && host[len - 1] == ':')));
    }
}

static void add_mount(const char *root, dev_t dev, struct device_identity *ret)
{
    VS_AUTO_FREE char *line = NULL;
    char path[PATH_MAX], number[32], wanted[32], type[32], source[256];
    size_t cap = 0;
    FILE *mounts;

    snprintf(wanted, sizeof(wanted), "%u:%u", major(dev), minor(dev));
    snprintf(path, sizeof(path), "%s/proc/self/mountinfo", root);
    mounts = fopen(path, "re");
    if (mounts == NULL)
        return;
    while (getline(&line, &cap, mounts) > 0) {
        const char *rest = strstr(line, " - ");

        if (rest != NULL && sscanf(line, "%*s %*s %31s", number) == 1 &&
            strcmp(number, wanted) == 0 && sscanf(rest, " - %31s %255s", type, source) == 2) {
            add_mount_source(type, source, ret);
            break;
        }
    }
    fclose(mounts);
}

void device_identify_in(const char *root, dev_t dev, const char *btrfs_uuid,
                        struct device_identity *ret)
{
    char name[96];

    if (btrfs_uuid != NULL) /* Each subvolume has its own st_dev. */
        snprintf(name, sizeof(name), "sys/fs/btrfs/%s/devices", btrfs_uuid);
    else
        snprintf(name, sizeof(name), "sys/dev/block/%u:%u", major(dev), minor(dev));
    *ret = (struct device_identity){ .pool = btrfs_uuid != NULL ? local_id(name) : dev };
    if (btrfs_uuid != NULL)
        (void)add_members(root, name, 0, &ret->disks);
    else if (major(dev) != 0)
        add_block_device(root, name, 0, &ret->disks);
    else
        add_mount(root, dev, ret);
    if (ret->disks.count == 0)
        disk_set_add(&ret->disks, local_id(name));
}

static bool btrfs_uuid_of(int fd, char ret[UUID_TEXT_BYTES])
{
    struct btrfs_ioctl_fs_info_args info = { 0 };
    struct statfs vfs;

    if (fstatfs(fd, &vfs) < 0 || (uint32_t)vfs.f_type != BTRFS_SUPER_MAGIC ||
        ioctl(fd, BTRFS_IOC_FS_INFO, &info) < 0)
        return false;
    for (unsigned n = 0; n < BTRFS_FSID_SIZE; n++) {
        if (n == 4 || n == 6 || n == 8 || n == 10)
            *ret++ = '-';
        ret += snprintf(ret, 3, "%02x", info.fsid[n]);
    }
    return true;
}

void device_identify(int dir_fd, struct device_identity *ret)
{
    char uuid[UUID_TEXT_BYTES];
    struct stat st;

    if (fstat(dir_fd, &st) < 0)
        st.st_dev = 0;
    device_identify_in("", st.st_dev, btrfs_uuid_of(dir_fd, uuid) ? uuid : NULL, ret);
}
