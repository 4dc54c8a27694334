/* mirror_turn: see the header. */
#include "fs/admin/standalone/mirror_turn.h"
#include "common/base/cleanup.h"
#include "fs/admin/host/program.h"
#include "fs/admin/mirror/mirror_record.h"
#include "fs/admin/standalone/settings.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_mounted(const char *mount_point)
{
    char why[VS_WHY_BYTES];

    return program_run(PROGRAM_ARGV("mountpoint", "-q", mount_point), NULL, NULL, why) == 0;
}

static void name_disk(const char *mount_point, char ret[VS_WHY_BYTES])
{
    char disk[MIRROR_DISK_NAME_BYTES];

    if (mirror_name_disk(mount_point, disk))
        snprintf(ret, VS_WHY_BYTES, "%.100s (%.300s)", disk, mount_point);
    else
        snprintf(ret, VS_WHY_BYTES, "%.300s", mount_point);
}

int mirror_turn_begin(struct mirror_turn *t)
{
    const char *mount_point = t->mount_point;
    VS_AUTO_FREE char *device = NULL;
    char why[VS_WHY_BYTES];

    if (mount_point[0] != '/' ||
        program_run(PROGRAM_ARGV("findmnt", "--fstab", "--evaluate", "-nf", "-o", "SOURCE",
                                 "--mountpoint", mount_point),
                    NULL, &device, why) < 0)
        return cli_fail("%s: --take-turns needs a mount point as it is in /etc/fstab", mount_point);
    if (access(device, F_OK) < 0) {
        (void)cli_fail("%s: its disk is not connected", mount_point);
        return MIRROR_TURN_ABSENT;
    }
    if (!is_mounted(mount_point) &&
        program_run(PROGRAM_ARGV("mount", mount_point), NULL, NULL, why) < 0)
        return cli_fail("%s", why);
    name_disk(mount_point, t->disk);
    t->namespace = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    return t->namespace < 0 ? cli_fail("/proc/self/ns/mnt: %s", strerror(errno)) : 0;
}

static bool unmount_disk(const struct mirror_turn *t)
{
    char path[64], why[VS_WHY_BYTES];

    snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)getpid(), t->namespace);
    return program_run(PROGRAM_ARGV("umount", "--namespace", path, t->mount_point), NULL, NULL,
                       why) == 0;
}

void mirror_turn_end(struct mirror_turn *t, int code)
{
    const bool is_complete = code == 0 || code == CLI_DEGRADED;
    /* A disk that stays connected would otherwise cause a message every night. */
    const bool is_nightly = getenv("TRIGGER_UNIT") != NULL;
    char sentence[VS_WHY_BYTES], why[VS_WHY_BYTES];
    bool is_unmounted;

    is_unmounted = unmount_disk(t);
    vs_cleanup_fd(&t->namespace);
    snprintf(sentence, sizeof(sentence), "has %s its backup on the disk %.500s. %s",
             is_complete ? "completed" : "NOT completed", t->disk,
             is_unmounted ? "You can unplug it." : "It is still in use, so do not unplug it.");
    (void)cli_fail("the library %s", sentence);
    if ((!is_nightly || !is_complete) && settings_notify("mirror", sentence, why) < 0)
        (void)cli_fail("warning: that was not sent to the address for alerts: %s", why);
}
