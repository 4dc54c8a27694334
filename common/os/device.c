/* device: walks from a file system down to its disks (sysfs-block in the kernel's ABI
 * documentation; proc(5) for mountinfo). */
#include "common/os/device.h"

#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/base/log.h"
#include "common/base/mix.h"
#include "common/os/mount_table.h"
#include "common/os/text_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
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
#include <sys/xattr.h>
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

/* LXC and systemd-nspawn mount a random boot id over that of the kernel. */
static bool is_boot_id_replaced(void)
{
    struct statfs vfs;

    return statfs("/" BOOT_ID_FILE, &vfs) == 0 && vfs.f_type != PROC_SUPER_MAGIC;
}

static void ids_set(const char *name)
{
    machine = device_machine_in("", name);
    kernel = is_boot_id_replaced() ? machine : hash_id_file(1, "", BOOT_ID_FILE);
}

static void ids_read(void)
{
    ids_set(getenv("VSTACK_MACHINE"));
}

uint64_t device_machine(void)
{
    pthread_once(&ids_once, ids_read);
    return machine;
}

void device_machine_set(const char *name)
{
    pthread_once(&ids_once, ids_read);
    ids_set(name);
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

/* Read a short file of sysfs. `ret` is "" on failure. */
static void read_attribute(const char *path, char *ret, size_t cap)
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? 0 : read(fd, ret, cap - 1);

    ret[len > 0 ? len : 0] = '\0';
}

static void read_attribute_in(const char *dir, const char *name, char *ret, size_t cap)
{
    char path[PATH_MAX];

    ret[0] = '\0';
    if (snprintf(path, sizeof(path), "%s/%s", dir, name) < (int)sizeof(path))
        read_attribute(path, ret, cap);
}

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Virtio, Xen and QEMU's emulated disks claim to rotate, whatever is behind them. */
static bool is_virtual(const char *disk)
{
    const char *name = strrchr(disk, '/') + 1;
    char model[8];

    read_attribute_in(disk, "device/model", model, sizeof(model));
    return has_prefix(name, "vd") || has_prefix(name, "xvd") || has_prefix(model, "QEMU ");
}

static enum disk_type type_of_disk(const char *disk)
{
    char text[4];

    read_attribute_in(disk, "queue/rotational", text, sizeof(text));
    if (text[0] == '0')
        return DISK_SSD;
    return text[0] == '1' && !is_virtual(disk) ? DISK_HDD : DISK_UNKNOWN;
}

static void add_disk(const char *disk, struct device_identity *found)
{
    enum disk_type type = type_of_disk(disk);
    const unsigned known = found->disks.count;
    const size_t used = strlen(found->names);
    const char *name = strrchr(disk, '/') + 1;
    char drive[PATH_MAX];

    if (found->disks.count == 0 || type == DISK_HDD || found->type == DISK_SSD)
        found->type = type;
    /* The namespaces of an NVMe drive are block devices with the same `device`. */
    disk_set_add(&found->disks, local_id(resolve(disk, "device", drive) ? drive : disk));
    if (found->disks.count > known && used + strlen(name) + 1 < sizeof(found->names))
        snprintf(found->names + used, sizeof(found->names) - used, "%s ", name);
}

static void add_block_device(const char *dir, const char *name, unsigned depth,
                             struct device_identity *found);

/* Add the disks of all block devices that DIR/NAME links to. False: there are none. */
static bool add_members(const char *dir, const char *name, unsigned depth,
                        struct device_identity *found)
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
        add_block_device(path, e->d_name, depth + 1, found);
        has_members = true;
    }
    closedir(list);
    return has_members;
}

static void add_block_device(const char *dir, const char *name, unsigned depth,
                             struct device_identity *found)
{
    char disk[PATH_MAX], other[PATH_MAX];

    if (!resolve(dir, name, disk))
        return;
    if (resolve(disk, "partition", other))
        *strrchr(disk, '/') = '\0';
    if (!add_members(disk, "slaves", depth, found))
        add_disk(disk, found);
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

static int add_if_own_mount(void *arg, const struct mount_line *mount)
{
    struct device_identity *ret = arg;

    if (makedev(mount->device[0], mount->device[1]) != ret->dev)
        return 0;
    add_mount_source(mount->type, mount->source, ret);
    return 1;
}

static void add_mount(const char *root, struct device_identity *ret)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s" MOUNT_TABLE_OWN, root);
    (void)mount_table_each(path, NULL, add_if_own_mount, ret);
}

void device_identify_in(const char *root, dev_t dev, const char *btrfs_uuid,
                        struct device_identity *ret)
{
    char name[DEVICE_SYSFS_BYTES];

    if (btrfs_uuid != NULL) /* Each subvolume has its own st_dev. */
        snprintf(name, sizeof(name), "sys/fs/btrfs/%s/devices", btrfs_uuid);
    else
        snprintf(name, sizeof(name), "sys/dev/block/%u:%u", major(dev), minor(dev));
    *ret = (struct device_identity){ .pool = btrfs_uuid != NULL ? local_id(name) : dev,
                                     .standby_s = DEVICE_STANDBY_S_DEFAULT,
                                     .dev = dev };
    if (btrfs_uuid != NULL)
        (void)add_members(root, name, 0, ret);
    else if (major(dev) != 0)
        add_block_device(root, name, 0, ret);
    else
        add_mount(root, ret);
    if (ret->disks.count > 0 && (btrfs_uuid != NULL || major(dev) != 0))
        memcpy(ret->sysfs, name, strlen(name) + 1);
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

/* False: the directory does not have this attribute. A value that is too long reads as "". */
static bool read_override(int dir_fd, const char *name, char ret[ID_FILE_BYTES])
{
    ssize_t len = fgetxattr(dir_fd, name, ret, ID_FILE_BYTES - 1);

    ret[len > 0 ? len : 0] = '\0';
    return len >= 0 || errno == ERANGE;
}

static void apply_overrides(int dir_fd, struct device_identity *found)
{
    char text[ID_FILE_BYTES];
    const char *pos = text;
    uint64_t seconds;

    if (read_override(dir_fd, DEVICE_TYPE_XATTR, text)) {
        if (disk_type_from_name(text) != DISK_UNKNOWN)
            found->type = disk_type_from_name(text);
        else
            vs_warn(DEVICE_TYPE_XATTR " of a node's directory is neither hdd nor ssd -> ignored");
    }
    if (!read_override(dir_fd, DEVICE_STANDBY_XATTR, text))
        return;
    if (vs_decimal(&pos, UINT_MAX, &seconds) >= 0 && *pos == '\0')
        found->standby_s = (unsigned)seconds;
    else
        vs_warn(DEVICE_STANDBY_XATTR " of a node's directory is no number of seconds -> ignored");
}

void device_identify(int dir_fd, struct device_identity *ret)
{
    char uuid[UUID_TEXT_BYTES];
    struct stat st;

    if (fstat(dir_fd, &st) < 0)
        st.st_dev = 0;
    device_identify_in("", st.st_dev, btrfs_uuid_of(dir_fd, uuid) ? uuid : NULL, ret);
    apply_overrides(dir_fd, ret);
}

/* Add two fields of DIR/stat (Documentation/block/stat.rst of the kernel). */
static uint64_t sum_of_stat(const char *dir, unsigned read_field, unsigned write_field)
{
    char text[256], *pos = text;
    uint64_t sum = 0;

    read_attribute_in(dir, "stat", text, sizeof(text));
    for (unsigned field = 1; field <= write_field; field++) {
        uint64_t value = strtoull(pos, &pos, 10);

        sum += field == read_field || field == write_field ? value : 0;
    }
    return sum;
}

static bool is_gone(const char *dir, unsigned depth, uint64_t *sectors);

/* An array with one working member may still serve, and a list that is empty proves nothing. */
static bool are_all_gone(const char *dir, unsigned depth, uint64_t *sectors)
{
    DIR *list = depth < STACK_DEPTH_MAX ? opendir(dir) : NULL;
    unsigned members = 0, gone = 0;
    const struct dirent *e;
    char path[PATH_MAX];

    if (list == NULL)
        return false;
    while ((e = readdir(list)) != NULL) {
        if (e->d_name[0] == '.')
            continue;
        members++;
        if (snprintf(path, sizeof(path), "%s/%s", dir, e->d_name) < (int)sizeof(path))
            gone += is_gone(path, depth + 1, sectors);
    }
    closedir(list);
    return members > 0 && gone == members;
}

/* Check the block device `dir`, and add the sectors that it has transferred to *sectors. */
static bool is_gone(const char *dir, unsigned depth, uint64_t *sectors)
{
    char text[24], slaves[PATH_MAX];
    uint64_t below = 0;

    if (access(dir, F_OK) < 0)
        return errno == ENOENT;
    *sectors += sum_of_stat(dir, 3, 7);
    read_attribute_in(dir, "size", text, sizeof(text));
    if (strcmp(text, "0\n") == 0)
        return true;
    read_attribute_in(dir, "device/state", text, sizeof(text));
    if (text[0] == '\0') /* The parent of a partition is its disk. */
        read_attribute_in(dir, "../device/state", text, sizeof(text));
    if (has_prefix(text, "offline") || has_prefix(text, "transport-offline") || /* SCSI, SATA */
        has_prefix(text, "dead"))                                               /* NVMe */
        return true;
    return snprintf(slaves, sizeof(slaves), "%s/slaves", dir) < (int)sizeof(slaves) &&
           are_all_gone(slaves, depth, &below);
}

int device_poll(const char *root, const struct device_identity *device, uint64_t *ret_sectors)
{
    uint64_t sectors = 0;
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/sys/dev/block", root);
    if (device->sysfs[0] != '\0' && access(path, F_OK) == 0) { /* sysfs may have been unmounted */
        snprintf(path, sizeof(path), "%s/%s", root, device->sysfs);
        if (has_prefix(device->sysfs, "sys/fs/") ? are_all_gone(path, 0, &sectors)
                                                 : is_gone(path, 0, &sectors))
            return -ENODEV;
    }
    *ret_sectors = sectors;
    return 0;
}
