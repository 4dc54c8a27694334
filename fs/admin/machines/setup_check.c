/* setup_check: finds what would keep a unit from starting, before this machine becomes a member.
 * The conversion of a library cannot be undone, and neither can the growth to three replicas. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/admin/machines/directory.h"
#include "fs/admin/machines/setup_impl.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/start/path.h"
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

static int check_port(struct setup *s, unsigned port)
{
    const struct sockaddr_in any = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port) };
    VS_AUTO_FD int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int on = 1;

    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
        bind(fd, (const struct sockaddr *)&any, sizeof(any)) == 0)
        return 0;
    return setup_fail(s, -EADDRINUSE,
                      "V-Stack needs TCP port %u: %s; stop the program that has it (see: ss -ltnp)",
                      port, strerror(errno));
}

static int check_settings_are_free(struct setup *s, const char *role, const char *id)
{
    char conf[MACHINE_PATH_BYTES];

    if (access(machine_config_path(conf, "%s-%s.conf", role, id), F_OK) < 0)
        return 0;
    return setup_fail(s, -EEXIST, "%.300s exists, but the cluster needs that name; move it away",
                      conf);
}

/* A V-Stack mount that is there is that of the unit, which is restarted. */
static int check_mountpoint(struct setup *s)
{
    char resolved[MOUNT_POINT_PATH_BYTES], data[MOUNT_POINT_PATH_BYTES];
    char configured[UNIT_VALUE_BYTES];
    size_t len = strlen(s->mountpoint);
    long user;
    int r;

    if (strncmp(s->local.data, s->mountpoint, len) == 0 &&
        (s->local.data[len] == '/' || s->local.data[len] == '\0'))
        return setup_fail(s, -EINVAL, "the data directory %s must not be below the mount point %s",
                          s->local.data, s->mountpoint);
    mount_point_resolve(s->mountpoint, resolved);
    if (mount_point_find(resolved, data, &user) &&
        unit_setting(s->mount_conf, "DATA", configured) && data_path_same(data, configured))
        return 0;
    r = data_path_make(s->mountpoint);
    if (r < 0)
        return setup_fail(s, r, "cannot create the mount point %s: %s", s->mountpoint,
                          vs_err_text(r));
    return mount_point_prepare(s->mountpoint, s->why);
}

int setup_check_start(struct setup *s, unsigned disk_count)
{
    int r = directory_check_access(&s->local, s->local.data, s->why);

    if (r == 0 && !s->local.is_client)
        r = check_port(s, MACHINE_REPLICA_PORT);
    for (unsigned i = 0; r == 0 && i < disk_count; i++)
        r = check_port(s, MACHINE_NODE_PORT_FIRST + i);
    return r < 0 || s->request->no_mount ? r : check_mountpoint(s);
}

int setup_check_first_daemons(struct setup *s)
{
    char path[MACHINE_PATH_BYTES];
    VS_AUTO_FREE char *metadata = NULL;
    int r = check_settings_are_free(s, "meta", "1");

    machine_replica_dir(&s->local, MACHINE_FIRST_REPLICA, path);
    metadata = realpath(path, NULL); /* It may be a link to another disk. */
    if (r == 0)
        r = directory_check_access(&s->local, metadata != NULL ? metadata : path, s->why);
    for (unsigned i = 0; r == 0 && i < s->list.disk_count; i++)
        r = check_settings_are_free(s, "node", s->list.disks[i].id);
    return r < 0 ? r : setup_check_start(s, s->list.disk_count);
}
