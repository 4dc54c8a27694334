/* list: takes the devices and their file systems from lsblk. */
#include "fs/admin/disks/list.h"
#include "common/base/cleanup.h"
#include "common/os/thread.h"
#include "fs/admin/disks/content.h"
#include "fs/admin/host/program.h"
#include "fs/admin/support/command.h"
#include "node/drive/smart.h"
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define COLUMNS                                                                                    \
    "--output=KNAME,TYPE,SIZE,MODEL,SERIAL,TRAN,RM,RO,ZONED,FSTYPE,LABEL,UUID,MOUNTPOINTS,FSROOTS"
#define FIXED_ARGUMENTS 6

/* What the partitions and volumes of one disk have shown. */
struct volume_summary {
    unsigned usable_count;
    bool is_system;
    char signature[DISK_NOTE_BYTES];   /* of the last volume that has one */
    char mount_point[DISK_PATH_BYTES]; /* of the last volume that is mounted */
};

void host_disk_describe(struct host_disk *d, enum disk_content content, const char *fmt, ...)
{
    va_list args;

    d->content = content;
    va_start(args, fmt);
    vsnprintf(d->note, sizeof(d->note), fmt, args);
    va_end(args);
}

void host_disk_add_note(struct host_disk *d, const char *clause)
{
    const size_t len = strlen(d->note);

    snprintf(d->note + len, sizeof(d->note) - len, "; %s", clause);
}

void disk_list_visit(struct disk_list *list, const char *notice,
                     bool (*is_due)(const struct host_disk *d), void *(*visit)(void *disk))
{
    pthread_t threads[HOST_DISKS_MAX];
    unsigned thread_count = 0;
    bool is_announced = false;

    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        if (!is_due(d))
            continue;
        if (!is_announced && isatty(STDERR_FILENO))
            fprintf(stderr, "%s\n\n", notice);
        is_announced = true;
        if (vs_thread_start(&threads[thread_count], visit, d) == 0)
            thread_count++;
        else
            visit(d);
    }
    for (unsigned n = 0; n < thread_count; n++)
        pthread_join(threads[n], NULL);
}

const char *host_disk_directory(const struct host_disk *d)
{
    return d->directory[0] != '\0' ? d->directory : d->mount_point;
}

static bool is_one_of(const char *text, const char *const words[])
{
    for (; *words != NULL; words++)
        if (strcmp(text, *words) == 0)
            return true;
    return false;
}

/* ---- volumes ---- */

/* lsblk has these from udev, without waking the disk. blkid is for where udev has not looked. */
static void read_tag(const struct vs_json *volume, const char *column, const char *tag,
                     char ret[DISK_LABEL_BYTES])
{
    char device[DISK_PATH_BYTES], why[VS_WHY_BYTES];
    VS_AUTO_FREE char *value = NULL;

    disk_label_copy(ret, DISK_LABEL_BYTES, vs_json_get_text(volume, column));
    if (vs_json_get_text(volume, "fstype") != NULL || vs_json_get(volume, "children") != NULL)
        return;
    snprintf(device, sizeof(device), "/dev/%s", cli_text(volume, "kname"));
    if (program_run(PROGRAM_ARGV("blkid", "-p", "-o", "value", "-s", tag, device), NULL, &value,
                    why) == 0)
        disk_label_copy(ret, DISK_LABEL_BYTES, value);
}

/* Return where the top of the volume is mounted, or NULL. lsblk lists the oldest mount last. */
static const char *read_mounts(const struct vs_json *volume, struct volume_summary *summary)
{
    static const char *const system_mounts[] = { "/",    "/boot", "/boot/efi", "/boot/firmware",
                                                 "/usr", "/var",  "/home",     "[SWAP]",
                                                 NULL };
    const struct vs_json *root = vs_json_first(vs_json_get(volume, "fsroots"));
    const struct vs_json *mount = vs_json_first(vs_json_get(volume, "mountpoints"));
    const char *top = NULL;

    for (; mount != NULL && vs_json_text(mount) != NULL; mount = vs_json_next(mount)) {
        const char *path = vs_json_text(mount);

        summary->is_system = summary->is_system || is_one_of(path, system_mounts);
        snprintf(summary->mount_point, sizeof(summary->mount_point), "%s", path);
        if (root == NULL || vs_json_text(root) == NULL)
            continue;
        if (strcmp(vs_json_text(root), "/") == 0 && strlen(path) < DISK_PATH_BYTES)
            top = path;
        root = vs_json_next(root);
    }
    return top;
}

static void read_volume(struct host_disk *d, const struct vs_json *volume,
                        struct volume_summary *summary)
{
    static const char *const plain_types[] = { "disk", "loop", "part", NULL };
    static const char *const node_file_systems[] = { "xfs", "ext4", "btrfs", NULL };
    const char *mount_point = read_mounts(volume, summary);
    char type[DISK_LABEL_BYTES], label[DISK_LABEL_BYTES];

    for (const struct vs_json *child = vs_json_first(vs_json_get(volume, "children"));
         child != NULL; child = vs_json_next(child))
        read_volume(d, child, summary);
    read_tag(volume, "fstype", "TYPE", type);
    if (type[0] == '\0')
        return;
    read_tag(volume, "label", "LABEL", label);
    if (label[0] != '\0')
        snprintf(summary->signature, sizeof(summary->signature), "%s, \"%s\"", type, label);
    else
        snprintf(summary->signature, sizeof(summary->signature), "%s", type);
    if (!is_one_of(type, node_file_systems) || !is_one_of(cli_text(volume, "type"), plain_types))
        return;
    summary->usable_count++;
    snprintf(d->fs_device, sizeof(d->fs_device), "/dev/%s", cli_text(volume, "kname"));
    memcpy(d->fs_type, type, sizeof(type));
    memcpy(d->fs_label, label, sizeof(label));
    read_tag(volume, "uuid", "UUID", d->fs_uuid);
    d->is_mounted = mount_point != NULL;
    snprintf(d->mount_point, sizeof(d->mount_point), "%s", d->is_mounted ? mount_point : "");
}

/* ---- disks ---- */

/* The serial number is read with the sequence number, and is the one that `status` shows. */
static void read_identity(struct host_disk *d, const struct vs_json *device)
{
    struct smart_disk sysfs;

    smart_disk_init(&sysfs, "", cli_text(device, "kname"));
    snprintf(d->device, sizeof(d->device), "/dev/%s", sysfs.name);
    d->sequence = sysfs.sequence;
    d->bytes = cli_number(device, "size");
    memcpy(d->serial, sysfs.serial, sizeof(d->serial));
    if (d->serial[0] == '\0')
        disk_label_copy(d->serial, sizeof(d->serial), vs_json_get_text(device, "serial"));
    disk_label_copy(d->model, sizeof(d->model), vs_json_get_text(device, "model"));
    disk_label_copy(d->port, sizeof(d->port), vs_json_get_text(device, "tran"));
    for (char *letter = d->port; *letter != '\0'; letter++)
        *letter = (char)toupper((unsigned char)*letter);
}

static void read_disk(struct host_disk *d, const struct vs_json *device)
{
    struct volume_summary summary = { .usable_count = 0 };
    bool is_read_only = false;

    read_identity(d, device);
    if (d->bytes == 0) {
        host_disk_describe(d, DISK_REFUSED,
                           "unsupported: size 0, as with sectors of 520 bytes; see dmesg");
        return;
    }
    read_volume(d, device, &summary);
    (void)vs_json_get_bool(device, "ro", &is_read_only);
    if (summary.usable_count != 1 || d->fs_uuid[0] == '\0') {
        d->fs_device[0] = d->fs_uuid[0] = d->mount_point[0] = '\0';
        d->is_mounted = false;
    }
    d->is_system = summary.is_system;
    if (d->is_system)
        host_disk_describe(d, DISK_REFUSED, "in use: the system disk");
    else if (is_read_only)
        host_disk_describe(d, DISK_REFUSED, "read-only");
    else if (d->is_mounted)
        disk_content_read_directory(d);
    else if (summary.mount_point[0] != '\0')
        host_disk_describe(d, DISK_REFUSED, "in use: mounted at %s", summary.mount_point);
    else if (strcmp(cli_text(device, "zoned"), "host-managed") == 0)
        host_disk_describe(d, DISK_REFUSED, "unsupported: a host-managed zoned disk");
    else
        disk_content_read_device(d, summary.signature);
}

/* Memory, ZFS volumes and network devices have the type "disk" too, but no hardware. */
static bool is_physical_disk(const struct vs_json *device)
{
    char hardware[DISK_PATH_BYTES];

    snprintf(hardware, sizeof(hardware), "/sys/block/%s/device", cli_text(device, "kname"));
    return strcmp(cli_text(device, "type"), "disk") == 0 && access(hardware, F_OK) == 0;
}

/* A card reader without a card. */
static bool is_empty_drive(const struct vs_json *device)
{
    bool is_removable = false;

    (void)vs_json_get_bool(device, "rm", &is_removable);
    return is_removable && cli_number(device, "size") == 0;
}

static int compare_disks(const void *left, const void *right)
{
    const struct host_disk *a = left, *b = right;
    const int order = strverscmp(a->serial, b->serial);

    return order != 0 ? order : strverscmp(a->device, b->device);
}

/* USB enclosures omit or repeat serial numbers, and /etc/fstab cannot tell a disk from its clone.
 */
static void compare_with_others(const struct disk_list *list, struct host_disk *d)
{
    d->has_unique_serial = d->serial[0] != '\0';
    for (const struct host_disk *other = list->disks; other < list->disks + list->count; other++) {
        const bool has_same_uuid = d->fs_uuid[0] != '\0' && strcmp(d->fs_uuid, other->fs_uuid) == 0;

        if (other == d)
            continue;
        d->has_unique_serial &= strcmp(d->serial, other->serial) != 0;
        if (!has_same_uuid || d->is_mounted)
            continue;
        host_disk_describe(d, DISK_REFUSED, "not blank: the same file system as on %s",
                           other->device);
        d->fs_device[0] = '\0';
    }
    if (d->has_unique_serial)
        memcpy(d->name, d->serial, sizeof(d->serial));
    else
        memcpy(d->name, d->device, sizeof(d->device));
}

static int run_lsblk(const char *test_disks, struct vs_json **ret, char *why)
{
    const char *argv[FIXED_ARGUMENTS + HOST_DISKS_MAX + 1] = { "lsblk", "--json", "--bytes",
                                                               "--all", "--tree", COLUMNS };
    VS_AUTO_FREE char *words = NULL;
    char *rest;

    if (test_disks == NULL)
        return program_run_json(argv, ret, why);
    rest = words = strdup(test_disks);
    for (unsigned i = 0; words != NULL && i < HOST_DISKS_MAX; i++)
        argv[FIXED_ARGUMENTS + i] = strtok_r(NULL, " ", &rest);
    if (argv[FIXED_ARGUMENTS] == NULL)
        return 0;
    return program_run_json(argv, ret, why);
}

int disk_list_new(struct disk_list **ret, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct disk_list *list = calloc(1, sizeof(*list));
    const char *test_disks = getenv("VSTACK_TEST_DISKS");
    CLI_AUTO_JSON struct vs_json *output = NULL;
    int r;

    if (list == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    if (geteuid() != 0)
        return vs_explain(-EACCES, why, "only root can read the disks; run this command with sudo");
    r = run_lsblk(test_disks, &output, why);
    if (r < 0)
        return r;
    for (const struct vs_json *device = vs_json_first(vs_json_get(output, "blockdevices"));
         device != NULL; device = vs_json_next(device)) {
        if (is_empty_drive(device) || (test_disks == NULL && !is_physical_disk(device)))
            continue;
        if (list->count == HOST_DISKS_MAX)
            return vs_explain(-ENOBUFS, why, "cannot list more than %d disks", HOST_DISKS_MAX);
        read_disk(&list->disks[list->count++], device);
    }
    disk_content_confirm_blank(list);
    qsort(list->disks, list->count, sizeof(list->disks[0]), compare_disks);
    for (unsigned i = 0; i < list->count; i++)
        compare_with_others(list, &list->disks[i]);
    *ret = vs_take(&list);
    return 0;
}
