/* fence: revokes superseded replicas, and restarts the mount. */
#include "fs/admin/machines/fence.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/cluster/member_file.h"
#include "common/http/revoked.h"
#include "fs/admin/host/units.h"
#include "fs/mount/start/path.h"
#include <stdio.h>
#include <string.h>

/* The end of the year 9999. A replica has the CA key, and could renew a certificate that was
 * revoked only up to now. */
#define FOREVER      "253402300799"
#define LINE_BYTES   32
#define RECOVERY_KEY "FIRST_REPLICA"

int fence_member(const struct machine_list *list, const char *dir, char why[VS_WHY_BYTES])
{
    unsigned first = machine_list_first_replica(list);
    VS_AUTO_FREE char *superseded = NULL, *current = NULL, *merged = NULL;
    size_t len = 0;
    int r;

    if (first == MACHINE_FIRST_REPLICA)
        return 0;
    r = cluster_ca_revoked(dir, &current, why);
    if (r < 0)
        return r;
    superseded = calloc(first, LINE_BYTES);
    for (unsigned id = 1; superseded != NULL && id < first; id++)
        len += (size_t)snprintf(superseded + len, LINE_BYTES, "meta/%u " FOREVER "\n", id);
    if (superseded != NULL)
        merged = http_revoked_merge(current, superseded);
    if (merged != NULL && strcmp(merged, current) == 0)
        return 0;
    return machine_save_member_file(dir, HTTP_REVOKED_FILE, merged, why);
}

/* The mount's directory is beside that of the replica, and may have been lost with it. The unit
 * refuses an empty one. */
static void reset_mount_data(const char *conf)
{
    char data[UNIT_VALUE_BYTES], path[UNIT_VALUE_BYTES + 16], ignored[VS_WHY_BYTES];

    if (!unit_setting(conf, "DATA", data) || unit_check_mounted(data, ignored) < 0)
        return;
    snprintf(path, sizeof(path), "%s/staging", data);
    (void)data_path_make(path); /* The mount reports a failure. */
    snprintf(path, sizeof(path), "%s/" MEMBER_FILE_NAME, data);
    (void)unlink(path); /* It lists revoked replicas, which only cost time. */
}

int fence_mount(const struct machine_list *list, char why[VS_WHY_BYTES])
{
    char conf[MACHINE_PATH_BYTES], path[MACHINE_PATH_BYTES], recorded[UNIT_VALUE_BYTES], first[16];
    int r;

    snprintf(first, sizeof(first), "%u", machine_list_first_replica(list));
    (void)unit_setting(machine_config_path(conf, "mount.conf"), RECOVERY_KEY, recorded);
    if (machine_list_first_replica(list) == MACHINE_FIRST_REPLICA || strcmp(recorded, first) == 0 ||
        !unit_mounts_cluster())
        return 0;
    (void)unlink(machine_config_path(path, MEMBER_FILE_NAME)); /* likewise */
    reset_mount_data(conf);
    r = unit_control("try-restart", "--no-block", MOUNT_UNIT, why);
    return r < 0 ? r : unit_set(conf, (const char *const[]){ RECOVERY_KEY, first, NULL }, why);
}
