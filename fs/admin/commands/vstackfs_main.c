/* vstackfs: the program that mounts, and that holds every command for users and admins.
 *
 *   vstackfs MOUNTPOINT        mounts (a word without '/' is a command: use ./name)
 *   vstackfs COMMAND ...       runs a command (fs/admin/commands/commands.c)
 *   vstackfs --complete ...    lists the words that can follow, for shell completion
 *   vstackfs --check-settings FILE   reports the mistakes in the settings of a unit
 *   vstackfs --print-options ...     prints the options of a mount in one form, for its unit
 *   vstackfs --not-started WHY ...   sends the alert of a mount that its unit does not start
 *   vstackfs --announcer MNT   child of a mount, makes inotify events (fs/mount/inode/announce.h)
 *   vstackfs --cutter          child that runs libavformat (ingest/cut/cutter.h)
 *   vstackfs --guard MNT       child that aborts a mount's connection (fs/daemon/guard.h)
 *   vstackfs --page MNT ...    child that serves the web page (fs/web/process/web.h)
 *   vstackfs --worker FD ...   child that serves a mount (fs/daemon/supervisor.h)
 *
 * The last five are started by a mount, not by people. */
#include "common/os/usage.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/host/settings_check.h"
#include "fs/daemon/guard.h"
#include "fs/daemon/link.h"
#include "fs/daemon/mount.h"
#include "fs/daemon/mount_options.h"
#include "fs/daemon/worker.h"
#include "fs/mount/inode/announce_child.h"
#include "fs/web/process/web.h"
#include "ingest/cut/cutter.h"
#include <string.h>

int main(int argc, char **argv)
{
    int first = 1; /* of the arguments of a mount */

    if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)
        return cli_print_help(NULL) != 0 || argc < 2;
    if (strcmp(argv[1], "--complete") == 0)
        return cli_complete(argc - 2, argv + 2);
    if (strcmp(argv[1], SETTINGS_CHECK_WORD) == 0 && argc == 3)
        return settings_check_main(argv[2]);
    if (strcmp(argv[1], MOUNT_OPTIONS_PRINT_WORD) == 0)
        return mount_options_print_main(argc - 2, argv + 2);
    if (strcmp(argv[1], MOUNT_NOT_STARTED_WORD) == 0 && argc > 3)
        return mount_not_started_main(argv[2], argc - 3, argv + 3);
    if (strcmp(argv[1], LINK_WORKER_WORD) == 0)
        return worker_main(argc - 2, argv + 2);
    if (strcmp(argv[1], "--announcer") == 0)
        return announce_child_main(argc - 1, argv + 1);
    if (strcmp(argv[1], "--cutter") == 0)
        return cutter_main();
    if (strcmp(argv[1], GUARD_CHILD_WORD) == 0)
        return guard_child_main();
    if (strcmp(argv[1], WEB_CHILD_WORD) == 0)
        return web_child_main(argc - 1, argv + 1);
    if (argv[1][0] == '\0')
        return cli_fail("the mount point is empty; usage: vstackfs MOUNTPOINT");
    if (strcmp(argv[1], "mount") == 0)
        first++;
    else if (argv[1][0] != '-' && strchr(argv[1], '/') == NULL)
        return cli_run(argc - 1, argv + 1);
    if (vs_usage_answer(&mount_command, argc - first, argv + first))
        return 0;
    return mount_main(argc - first, argv + first);
}
