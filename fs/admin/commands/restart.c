/* vstackfs restart [MOUNT]: replaces the worker of a mount by the installed program, without
 * unmounting (fs/daemon/supervisor.h). */
#include "common/base/cleanup.h"
#include "fs/admin/commands/cli.h"
#include "fs/daemon/restart_socket.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/point/mount_unit.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

int cli_restart(struct cli_args *a)
{
    char mount[CLI_PATH_BYTES], word[CLI_QUOTED_BYTES], response[RESTART_RESPONSE_BYTES] = "";
    struct mount_identity id;
    VS_AUTO_FD int fd = -1;

    mount_point_resolve(a->mount, mount);
    if (!mount_copy_identify(mount, &id))
        return cli_fail("%s is not a V-Stack mount", mount);
    fd = restart_socket_connect(&id);
    if (fd == -ECONNREFUSED && mount_unit_has_data(id.data))
        return cli_fail("%s has no supervisor; run " MOUNT_UNIT_RESTART, mount);
    if (fd == -ECONNREFUSED || fd == -EPERM)
        return cli_fail("%s has no supervisor here: it has exited, or runs in a container; "
                        "run vstackfs umount %s, and mount it again",
                        mount, cli_quote(mount, word));
    if (fd < 0)
        return cli_fail("cannot reach the supervisor of %s: %s", mount, strerror(-fd));
    if (read(fd, response, sizeof(response) - 1) <= 0)
        return cli_fail("%s was not restarted: its supervisor has exited", mount);
    if (response[0] != RESTART_DONE)
        return cli_fail("%s was not restarted: %s", mount, response + 1);
    printf("%s is restarted\n", mount);
    return 0;
}
