/* vstackfs: the program that mounts, and that holds every command for users and admins.
 *
 *   vstackfs MOUNTPOINT        mounts (a word without '/' is a command: use ./name)
 *   vstackfs COMMAND ...       runs a command; each has its file in fs/cli/
 *   vstackfs --announcer MNT   child of a mount, makes inotify events (fs/inode/announce.h)
 *   vstackfs --cutter          child that runs libavformat (ingest/cut/cutter.h)
 *   vstackfs --page MNT ...    child that serves the web page (fs/daemon/web.h)
 *   vstackfs --watchdog MNT    child that asks whether the mount answers (fs/daemon/watchdog.h)
 *
 * The last four are started by a mount, not by people. */
#include "common/os/service.h"
#include "fs/cli/cli.h"
#include "fs/daemon/mount.h"
#include "fs/daemon/watchdog.h"
#include "fs/daemon/web.h"
#include "fs/inode/announce_child.h"
#include "ingest/cut/cutter.h"
#include <string.h>

int main(int argc, char **argv)
{
    const struct cli_command *command;

    if (argc < 2) {
        cli_help(0, NULL);
        return 1;
    }
    if (strcmp(argv[1], "--announcer") == 0)
        return announce_child_main(argc - 1, argv + 1);
    if (strcmp(argv[1], "--cutter") == 0)
        return cutter_main();
    if (strcmp(argv[1], WEB_CHILD_WORD) == 0)
        return web_child_main(argc - 1, argv + 1);
    if (strcmp(argv[1], WATCHDOG_CHILD_WORD) == 0)
        return watchdog_child_main(argc - 1, argv + 1);
    if (argv[1][0] != '-' && strchr(argv[1], '/') == NULL) {
        command = cli_find(argv[1]);
        if (argv[1][0] == '\0')
            return cli_fail("the mount point is empty; give one: vstackfs MOUNTPOINT");
        if (command == NULL)
            return cli_fail("%s is no command; to mount on a directory of that name, add a slash: "
                            "vstackfs ./%s",
                            argv[1], argv[1]);
        return cli_run(command, argc - 1, argv + 1);
    }
    switch (vs_service_asked(argc, argv, "vstackfs")) {
    case VS_ASKED_HELP:
        return cli_help(0, NULL);
    case VS_ASKED_VERSION:
        return 0;
    case VS_ASKED_NOTHING:
        break;
    }
    return mount_main(argc - 1, argv + 1);
}
