/* offer: the same list and the same rule for formatting as on the terminal. */
#include "fs/admin/disks/offer.h"
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include "common/os/mount_table.h"
#include "fs/admin/disks/prepare.h"
#include "fs/admin/disks/replacement.h"
#include "fs/admin/host/config_dir.h"
#include "fs/admin/support/command.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

static int add_if_empty(void *list, const struct mount_line *m)
{
    const bool is_disk = strncmp(m->source, "/dev/", 5) == 0 || strcmp(m->type, "zfs") == 0;
    struct statvfs st;
    struct vs_json *j;

    if (!is_disk || strncmp(m->path, "/boot", 5) == 0 || access(m->path, W_OK) < 0)
        return 0;
    if (vs_dir_is_empty(AT_FDCWD, m->path) != 1 || statvfs(m->path, &st) < 0)
        return 0;
    j = vs_json_object();
    vs_json_set_text(j, "path", m->path);
    vs_json_set_text(j, "device", m->source);
    vs_json_set_u64(j, "free_bytes", (uint64_t)st.f_bavail * st.f_frsize);
    vs_json_set_u64(j, "mount_id", m->id);
    vs_json_add(list, j);
    return 0;
}

struct vs_json *disk_offer_mounted(void)
{
    struct vs_json *list = vs_json_array();

    (void)mount_table_each(MOUNT_TABLE_OWN, NULL, add_if_empty, list);
    return list;
}

int disk_offer_find_mounted(uint64_t mount_id, char ret[PATH_MAX], char why[VS_WHY_BYTES])
{
    CLI_AUTO_JSON struct vs_json *list = disk_offer_mounted();

    for (const struct vs_json *disk = vs_json_first(list); disk != NULL;
         disk = vs_json_next(disk)) {
        if (cli_number(disk, "mount_id") != mount_id)
            continue;
        snprintf(ret, PATH_MAX, "%s", cli_text(disk, "path"));
        return 0;
    }
    return vs_explain(-ENOENT, why, "that disk is no longer mounted and empty");
}

static struct vs_json *device_json(const struct host_disk *d)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_u64(j, "sequence", d->sequence);
    vs_json_set_text(j, "serial", d->serial);
    vs_json_set_text(j, "name", d->name);
    vs_json_set_text(j, "model", d->model);
    vs_json_set_text(j, "port", d->port);
    vs_json_set_u64(j, "bytes", d->bytes);
    vs_json_set_bool(j, "blank", d->content == DISK_BLANK);
    if (d->content != DISK_BLANK && d->content != DISK_EMPTY)
        vs_json_set_text(j, "refusal", d->note);
    return j;
}

int disk_offer_devices(struct vs_json *result, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct disk_list *list = NULL;
    const int r = disk_list_new(&list, why);
    struct vs_json *devices;

    if (r < 0)
        return r;
    devices = vs_json_array();
    for (const struct host_disk *d = list->disks; d < list->disks + list->count; d++)
        if (!d->is_system && (!d->is_mounted || d->content == DISK_FILES))
            vs_json_add(devices, device_json(d));
    vs_json_set(result, "devices", devices);
    return 0;
}

int disk_offer_prepare(uint64_t sequence, const char *serial, enum disk_role role,
                       const struct vs_json *replaced, char ret[PATH_MAX], char why[VS_WHY_BYTES])
{
    VS_AUTO_FD int lock = machine_lock(why);
    VS_AUTO_FREE struct disk_list *list = NULL;

    if (lock < 0 || disk_list_new(&list, why) < 0)
        return -EIO;
    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        if (d->sequence != sequence || strcmp(d->serial, serial) != 0)
            continue;
        if (d->content != DISK_BLANK && d->content != DISK_EMPTY)
            return vs_explain(-EINVAL, why, "cannot use %s (%s)", d->name, d->note);
        if (replaced != NULL && replacement_check(replaced, d->bytes, why) < 0)
            return -EINVAL;
        d->role = role;
        if (disks_plan(list, why) < 0 || disks_prepare(list, why) < 0)
            return -EIO;
        snprintf(ret, PATH_MAX, "%s", d->mount_point);
        return 0;
    }
    return vs_explain(-ESTALE, why, "that disk was disconnected since it was listed; choose again");
}
