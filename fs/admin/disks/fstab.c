/* fstab: a broken line can stop the boot, so findmnt verifies each one first. */
#include "fs/admin/disks/fstab.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/admin/host/program.h"
#include "fs/admin/host/units.h"
#include "fs/admin/support/command.h"
#include <stdio.h>
#include <string.h>

/* The machine boots without a dead disk, and unmounts the others after the library has stopped. */
#define OPTIONS                                                                                    \
    "noatime,nodev,nosuid,nofail,x-systemd.device-timeout=30s,x-systemd.before=" MOUNT_UNIT        \
    ".service"
#define ESCAPED_BYTES (4 * DISK_PATH_BYTES)
#define LINES_BYTES   (ESCAPED_BYTES + 1024)

/* Resolving UUID= may read the disk, so a child does it, which can be given up. */
bool fstab_find_mount_point(const struct host_disk *d, char ret[DISK_PATH_BYTES])
{
    const char *const argv[] = { "findmnt",  "--fstab",    "--json", "--output=TARGET",
                                 "--source", d->fs_device, NULL };
    CLI_AUTO_JSON struct vs_json *output = NULL;
    char why[VS_WHY_BYTES];
    const char *target;

    if (d->fs_device[0] == '\0' || program_run_json(argv, &output, why) < 0)
        return false;
    target = cli_text(vs_json_first(vs_json_get(output, "filesystems")), "target");
    if (target[0] != '/' || strlen(target) >= DISK_PATH_BYTES)
        return false;
    memcpy(ret, target, strlen(target) + 1);
    return true;
}

/* findmnt would otherwise look for a device with this label, which several disks may have. */
static bool has_source(const char *source)
{
    char why[VS_WHY_BYTES];

    return program_run(PROGRAM_ARGV("findmnt", "--fstab", "--nocanonicalize", "--source", source),
                       NULL, NULL, why) == 0;
}

bool fstab_has_tag(const char *tag, const char *value)
{
    char plain[DISK_PATH_BYTES], quoted[DISK_PATH_BYTES];

    snprintf(plain, sizeof(plain), "%s=%s", tag, value);
    snprintf(quoted, sizeof(quoted), "%s=\"%s\"", tag, value);
    return value[0] != '\0' && (has_source(plain) || has_source(quoted));
}

static const char *escape_path(const char *path, char ret[ESCAPED_BYTES])
{
    char *end = ret;

    for (; *path != '\0'; path++) {
        if (strchr(" \t\n\\", *path) != NULL)
            end += snprintf(end, sizeof("\\040"), "\\%03o", (unsigned char)*path);
        else
            *end++ = *path;
    }
    *end = '\0';
    return ret;
}

/* The comment identifies the disk when it is dead. */
static void format_lines(const struct host_disk *d, const char *options, char ret[LINES_BYTES])
{
    char escaped[ESCAPED_BYTES];

    snprintf(ret, LINES_BYTES,
             "# Added by V-Stack: model \"%s\", serial \"%s\"\nUUID=%s %s %s %s 0 0\n", d->model,
             d->serial, d->fs_uuid, escape_path(d->mount_point, escaped), d->fs_type, options);
}

int fstab_add(const struct host_disk *d, char why[VS_WHY_BYTES])
{
    char lines[LINES_BYTES], error[VS_WHY_BYTES];

    VS_ASSERT(d->fs_uuid[0] != '\0' && d->mount_point[0] == '/');
    /* For findmnt, the line of a dead disk is an error, and so is a mount point that does not exist
     * yet, unless it has noauto. */
    format_lines(d, OPTIONS ",noauto", lines);
    if (program_run(PROGRAM_ARGV("findmnt", "--verify", "--tab-file", "/proc/self/fd/0"), lines,
                    NULL, error) < 0)
        return vs_explain(-EINVAL, why, "the line for %s was not added to " FSTAB_PATH ": %.600s",
                          d->name, error);
    format_lines(d, OPTIONS, lines);
    return machine_append_text(FSTAB_PATH, lines, why);
}
