/* mount_table: compares a path with the mount points of /etc/fstab and /proc/self/mountinfo. */
#include "common/os/mount_table.h"
#include <errno.h>
#include <libgen.h>
#include <libmount/libmount.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

/* It has no cache, so libmount resolves no path or tag, and a hung disk cannot block it. */
struct table {
    struct libmnt_table *entries;
    struct libmnt_iter *position;
};

static void table_close(struct table *t)
{
    mnt_free_iter(t->position);
    mnt_unref_table(t->entries);
}

#define AUTO_TABLE __attribute__((cleanup(table_close)))

static int table_read(struct table *t, const char *path,
                      int (*parse)(struct libmnt_table *, const char *))
{
    *t = (struct table){ mnt_new_table(), mnt_new_iter(MNT_ITER_FORWARD) };
    if (t->entries == NULL || t->position == NULL)
        return -ENOMEM;
    return parse(t->entries, path);
}

static bool fstab_read(struct table *t)
{
    return table_read(t, "/etc/fstab", mnt_table_parse_fstab) == 0;
}

/* Return the next entry that has a mount point and a type, or NULL. */
static struct libmnt_fs *table_next(struct table *t)
{
    struct libmnt_fs *fs;

    while (mnt_table_next_fs(t->entries, t->position, &fs) == 0)
        if (mnt_fs_get_target(fs) != NULL && mnt_fs_get_fstype(fs) != NULL)
            return fs;
    return NULL;
}

static bool has_option(struct libmnt_fs *fs, const char *name)
{
    return mnt_fs_get_option(fs, name, NULL, NULL) == 0;
}

static struct mount_line line_of(struct libmnt_fs *fs)
{
    const dev_t device = mnt_fs_get_devno(fs);
    struct mount_line line = { .id = (unsigned)mnt_fs_get_id(fs),
                               .allows_others = has_option(fs, "allow_other"),
                               .type = mnt_fs_get_fstype(fs),
                               .path = mnt_fs_get_target(fs),
                               .source = mnt_fs_get_source(fs),
                               .user = -1,
                               .device = { major(device), minor(device) } };
    unsigned long propagation = 0;
    char *user = NULL;
    size_t user_len;

    if (line.source == NULL)
        line.source = "";
    if (mnt_fs_get_propagation(fs, &propagation) == 0)
        line.is_shared = (propagation & MS_SHARED) != 0;
    if (mnt_fs_get_option(fs, "user_id", &user, &user_len) == 0 && user != NULL)
        line.user = strtol(user, NULL, 10);
    return line;
}

int mount_table_each(const char *mountinfo, const char *fstype, mount_table_fn *fn, void *arg)
{
    AUTO_TABLE struct table table = { 0 };
    struct libmnt_fs *fs;
    int r = table_read(&table, mountinfo, mnt_table_parse_file);

    while (r == 0 && (fs = table_next(&table)) != NULL) {
        const struct mount_line mount = line_of(fs);

        if (fstype == NULL || strcmp(mount.type, fstype) == 0)
            r = fn(arg, &mount);
    }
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

bool mount_table_fstab_has(const char *mount_point)
{
    AUTO_TABLE struct table fstab = { 0 };
    struct libmnt_fs *fs;

    if (!fstab_read(&fstab))
        return false;
    while ((fs = table_next(&fstab)) != NULL)
        if (mnt_fs_streq_target(fs, mount_point))
            return true;
    return false;
}

bool mount_table_disk_is_missing(const char *path, char ret[PATH_MAX])
{
    AUTO_TABLE struct table fstab = { 0 };
    char real[PATH_MAX];
    const int mounted = resolve(path, real) ? holder_of(real).length : -1;
    struct libmnt_fs *fs;

    if (mounted < 0 || !fstab_read(&fstab))
        return false;
    while ((fs = table_next(&fstab)) != NULL) {
        if (prefix_length(mnt_fs_get_target(fs), real) > mounted) {
            snprintf(ret, PATH_MAX, "%s", mnt_fs_get_target(fs));
            return true;
        }
    }
    return false;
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
static bool is_optional_at_boot(struct libmnt_fs *fs)
{
    static const char *const options[] = { "nofail", "noauto", "_netdev", "x-systemd.automount" };

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
        if (has_option(fs, options[i]))
            return true;
    return mnt_fs_is_netfs(fs);
}

bool mount_table_disk_blocks_boot(const char *path, char ret[PATH_MAX])
{
    AUTO_TABLE struct table fstab = { 0 };
    bool blocks_boot = false;
    struct libmnt_fs *fs;
    int longest = -1;

    if (!fstab_read(&fstab))
        return false;
    while ((fs = table_next(&fstab)) != NULL) {
        const char *point = mnt_fs_get_target(fs);
        const int length = prefix_length(point, path);

        if (length <= longest)
            continue;
        longest = length;
        blocks_boot = !is_system_directory(point) && !is_optional_at_boot(fs);
        snprintf(ret, PATH_MAX, "%s", point);
    }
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
