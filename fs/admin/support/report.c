/* report: reads the reports of a mount in .vstack/, also if the mount does not respond. */
#include "common/base/cleanup.h"
#include "fs/admin/support/command.h"
#include "fs/mount/point/mount_ask.h"
#include "fs/mount/point/mount_point.h"
#include "meta/report/verdict.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Make the status of a mount that does not respond: only the verdict and `mountpoint`. The cause
 * may be its disk, because the kernel locks the root while a change in it waits. */
static struct vs_json *silent_report(const char *mount)
{
    struct verdict_facts facts = { .mountpoint = mount, .is_mount_silent = true };
    char path[MOUNT_POINT_PATH_BYTES], data[MOUNT_POINT_PATH_BYTES];
    struct vs_json *j = vs_json_object();
    struct verdict verdict;
    long user;

    mount_point_resolve(mount, path);
    if (mount_point_find(path, data, &user)) {
        facts.data_dir = data;
        facts.data_disk_error = mount_ask_disk(data);
    }
    verdict_make(&facts, j, &verdict);
    vs_json_set_text(j, "mountpoint", mount);
    return j;
}

void cli_fail_control(const char *mount, const char *name, int error)
{
    char quoted[CLI_QUOTED_BYTES];
    struct vs_json *silent = error == -ETIME ? silent_report(mount) : NULL;

    if (silent != NULL)
        cli_fail("%s", cli_text(silent, "advice"));
    else if (error == -ENOTCONN)
        cli_fail("%s: the process of this mount has exited; mount it again as before, or remove it "
                 "with `vstackfs umount %s`",
                 mount, cli_quote(mount, quoted));
    else if (error == -EACCES && geteuid() != 0)
        cli_fail("%s/.vstack/%s: %s; run this command with sudo", mount, name, strerror(-error));
    else
        cli_fail("%s/.vstack/%s: %s%s", mount, name, strerror(-error),
                 error == -ENOENT ? "; is that a V-Stack mount?" : "");
    vs_json_free(silent);
}

char *cli_read_control(const char *mount, const char *name)
{
    char *text = NULL;
    int r = mount_ask_report(mount, name, &text);

    if (r < 0)
        cli_fail_control(mount, name, r);
    return text;
}

static struct vs_json *report_parse(const char *mount, const char *text)
{
    struct vs_json *j = NULL;

    if (text != NULL && vs_json_parse_report(text, strlen(text), &j) < 0)
        cli_fail_answer(mount);
    return j;
}

struct vs_json *cli_read_report(const char *mount, const char *name)
{
    VS_AUTO_FREE char *text = cli_read_control(mount, name);

    return report_parse(mount, text);
}

struct vs_json *cli_read_status(const char *mount)
{
    VS_AUTO_FREE char *text = NULL;
    int r = mount_ask_report(mount, "status", &text);

    if (r == -ETIME)
        return silent_report(mount);
    if (r < 0)
        cli_fail_control(mount, "status", r);
    return report_parse(mount, text);
}
