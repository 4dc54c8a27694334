/* mount_table: compares a path with the mount points of /etc/fstab and /proc/self/mountinfo. */
#include "common/os/mount_table.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include <libgen.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MOUNTINFO_BYTES_MAX (16u << 20)
#define DEVICE_BYTES        32 /* "MAJOR:MINOR" */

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

/* The kernel writes blanks and backslashes as \ooo. */
static void unescape(char *text)
{
    char *to = text;

    for (; *text != '\0'; text++) {
        if (text[0] == '\\' && strspn(text + 1, "01234567") >= 3) {
            *to++ = (char)((text[1] - '0') << 6 | (text[2] - '0') << 3 | (text[3] - '0'));
            text += 3;
        } else {
            *to++ = *text;
        }
    }
    *to = '\0';
}

/* Find the mount with the longest mount point above `path`, and return that length; or -1. */
static int find_mount(const char *path, char device[DEVICE_BYTES])
{
    VS_AUTO_FREE char *text = NULL;
    char *line;
    int best = -1;
    size_t len;

    if (text_file_load("/proc/self/mountinfo", MOUNTINFO_BYTES_MAX, &text, &len) < 0)
        return -1;
    for (char *rest = text; (line = strsep(&rest, "\n")) != NULL;) {
        char *field[5]; /* id, parent, device, root, mount point */
        int length;

        for (unsigned i = 0; i < 5; i++)
            field[i] = strsep(&line, " ");
        if (field[4] == NULL)
            continue;
        unescape(field[4]);
        length = prefix_length(field[4], path);
        if (length < 0 || length < best)
            continue;
        best = length;
        snprintf(device, DEVICE_BYTES, "%s", field[2]);
    }
    return best;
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

bool mount_table_disk_is_missing(const char *path, char ret[PATH_MAX])
{
    char real[PATH_MAX], device[DEVICE_BYTES], buffer[3 * PATH_MAX];
    const int mounted = resolve(path, real) ? find_mount(real, device) : -1;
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

static bool is_on_root_device(const char *path)
{
    char root[DEVICE_BYTES], own[DEVICE_BYTES];

    return find_mount("/", root) >= 0 && find_mount(path, own) >= 0 && strcmp(root, own) == 0;
}

bool mount_table_is_on_system_disk(const char *path)
{
    char real[PATH_MAX];

    return path[0] == '/' && is_on_root_device(path) && realpath(path, real) != NULL &&
           is_on_root_device(real);
}
