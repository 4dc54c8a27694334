/* mount_table: compares a path with the mount points of /etc/fstab and /proc/self/mountinfo. */
#include "common/os/mount_table.h"
#include "common/base/cleanup.h"
#include <errno.h>
#include <libgen.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int mount_table_each(const char *mountinfo, const char *fstype, mount_table_fn *fn, void *arg)
{
    FILE *f = fopen(mountinfo, "re");
    VS_AUTO_FREE char *line = NULL;
    size_t cap = 0;
    int r = 0;

    if (f == NULL)
        return -errno;
    while (r == 0 && getline(&line, &cap, f) > 0) {
        struct mount_line mount;

        if (mount_line_parse(line, fstype, &mount))
            r = fn(arg, &mount);
    }
    fclose(f);
    return r;
}

/* Return the length of `point` without trailing slashes if `path` is at or below it; else -1. */
static int prefix_length(const char *point, const char *path)
{
    size_t len = strlen(point);

    while (len > 0 && point[len - 1] == '/')
        len--;
    return point[0] == '/' && strncmp(point, path, len) == 0 &&
                   (path[len] == '/' || path[len] == '\0')
               ? (int)len
               : -1;
}

/* The mount with the longest mount point above a path. */
struct holder {
    const char *path;
    int length; /* of its mount point; -1 if there is none */
    unsigned device[2];
};

static int holder_update(void *arg, const struct mount_line *mount)
{
    struct holder *h = arg;
    const int length = prefix_length(mount->path, h->path);

    if (length >= 0 && length >= h->length) {
        h->length = length;
        memcpy(h->device, mount->device, sizeof(h->device));
    }
    return 0;
}

static struct holder holder_of(const char *path)
{
    struct holder h = { .path = path, .length = -1 };

    (void)mount_table_each(MOUNT_TABLE_OWN, NULL, holder_update, &h);
    return h;
}

static bool resolve(const char *path, char ret[PATH_MAX])
{
    char copy[PATH_MAX];
    const char *name;

    if (realpath(path, ret) != NULL)
        return true;
    snprintf(copy, sizeof(copy), "%s", path);
    if (realpath(dirname(copy), ret) == NULL)
        return false;
    name = strrchr(path, '/');
    snprintf(ret + strlen(ret), PATH_MAX - strlen(ret), "%s%s", ret[1] != '\0' ? "/" : "",
             name != NULL ? name + 1 : path);
    return true;
}

bool mount_table_is_below(const char *path, const char *mount_point)
{
    return prefix_length(mount_point, path) >= 0;
}

bool mount_table_find_holder(const char *path, char ret[PATH_MAX])
{
    int length = holder_of(path).length;

    if (length < 0 || path[0] != '/')
        return false;
    if (length == 0) /* the root, whose slash is not counted */
        length = 1;
    snprintf(ret, PATH_MAX, "%.*s", length, path);
    return true;
}

bool mount_table_locate(const char *path, struct mount_place *ret)
{
    if (!resolve(path, ret->path))
        snprintf(ret->path, sizeof(ret->path), "%s", path);
    return mount_table_find_holder(ret->path, ret->mount_point);
}

bool mount_table_disk_is_missing(const char *path, char ret[PATH_MAX])
{
    char real[PATH_MAX], buffer[3 * PATH_MAX];
    const int mounted = resolve(path, real) ? holder_of(real).length : -1;
    FILE *fstab = mounted >= 0 ? setmntent("/etc/fstab", "re") : NULL;
    bool is_missing = false;
    struct mntent entry;

    if (fstab == NULL)
        return false;
    while (!is_missing && getmntent_r(fstab, &entry, buffer, sizeof(buffer)) != NULL)
        is_missing = prefix_length(entry.mnt_dir, real) > mounted;
    if (is_missing)
        snprintf(ret, PATH_MAX, "%s", entry.mnt_dir);
    endmntent(fstab);
    return is_missing;
}

/* The boot cannot do without these, whatever their options are. */
static bool is_system_directory(const char *point)
{
    static const char *const names[] = { "/usr", "/var/lib", "/home" }; /* and their parents */

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (prefix_length(point, names[i]) >= 0)
            return true;
    return false;
}

/* See systemd.mount(5): local-fs.target requires all other entries. */
static bool is_optional_at_boot(const struct mntent *entry)
{
    static const char *const options[] = { "nofail", "noauto", "_netdev", "x-systemd.automount" };
    static const char *const network_types[] = { "nfs", "nfs4", "cifs", "smb3" };

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
        if (hasmntopt(entry, options[i]) != NULL)
            return true;
    for (size_t i = 0; i < sizeof(network_types) / sizeof(network_types[0]); i++)
        if (strcmp(entry->mnt_type, network_types[i]) == 0)
            return true;
    return false;
}

bool mount_table_disk_blocks_boot(const char *path, char ret[PATH_MAX])
{
    FILE *fstab = setmntent("/etc/fstab", "re");
    char buffer[3 * PATH_MAX];
    bool blocks_boot = false;
    struct mntent entry;
    int longest = -1;

    if (fstab == NULL)
        return false;
    while (getmntent_r(fstab, &entry, buffer, sizeof(buffer)) != NULL) {
        const int length = prefix_length(entry.mnt_dir, path);

        if (length <= longest)
            continue;
        longest = length;
        blocks_boot = !is_system_directory(entry.mnt_dir) && !is_optional_at_boot(&entry);
        snprintf(ret, PATH_MAX, "%s", entry.mnt_dir);
    }
    endmntent(fstab);
    return blocks_boot;
}

struct search_above {
    const char *path;
    char *mount_point;
};

static int stop_if_above(void *arg, const struct mount_line *mount)
{
    struct search_above *search = arg;

    if (prefix_length(mount->path, search->path) < 0)
        return 0;
    snprintf(search->mount_point, PATH_MAX, "%s", mount->path);
    return 1;
}

bool mount_table_find_above(const char *path, const char *fstype, char ret[PATH_MAX])
{
    char real[PATH_MAX];
    struct search_above search = { .path = real, .mount_point = ret };

    return resolve(path, real) &&
           mount_table_each(MOUNT_TABLE_OWN, fstype, stop_if_above, &search) == 1;
}

static bool is_on_root_device(const char *path)
{
    const struct holder root = holder_of("/"), own = holder_of(path);

    return root.length >= 0 && own.length >= 0 &&
           memcmp(root.device, own.device, sizeof(own.device)) == 0;
}

bool mount_table_is_on_system_disk(const char *path)
{
    char real[PATH_MAX];

    return path[0] == '/' && is_on_root_device(path) && realpath(path, real) != NULL &&
           is_on_root_device(real);
}
