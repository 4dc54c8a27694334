/* web_actions: what an administrator can have the helper do. Every argument is checked here,
 * because the server that has sent it may be faulty. */
#include "common/base/cleanup.h"
#include "common/cluster/json.h"
#include "fs/admin/disks/offer.h"
#include "fs/admin/host/program.h"
#include "fs/admin/people/request.h"
#include "fs/admin/standalone/settings.h"
#include "fs/admin/support/command.h"
#include "fs/mount/point/mount_unit.h"
#include "fs/web/process/web_helper.h"
#include <ifaddrs.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#define DRILL_SECONDS_MAX 600

/* The code for disks and settings is for one thread. */
static pthread_mutex_t machine_mutex = PTHREAD_MUTEX_INITIALIZER;

/* ---- disks ---- */

/* Return the host name and the addresses of this machine, by which the page knows its nodes. */
static struct vs_json *own_hosts(void)
{
    struct vs_json *list = vs_json_array();
    struct ifaddrs *all;
    char host[NI_MAXHOST] = "";

    if (gethostname(host, sizeof(host) - 1) == 0)
        vs_json_add_text(list, host);
    if (getifaddrs(&all) < 0)
        return list;
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        const int family = a->ifa_addr != NULL ? a->ifa_addr->sa_family : AF_UNSPEC;
        const socklen_t len =
            family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);

        if ((family == AF_INET || family == AF_INET6) &&
            getnameinfo(a->ifa_addr, len, host, sizeof(host), NULL, 0, NI_NUMERICHOST) == 0)
            vs_json_add_text(list, host);
    }
    freeifaddrs(all);
    return list;
}

/* The line in /etc/fstab names that unit. A trial or a container has no business with devices. */
static bool may_format(const char *mountpoint)
{
    return geteuid() == 0 && mount_unit_has_mount(mountpoint);
}

static const struct vs_json *find_node(const struct vs_json *status, const char *id)
{
    const struct vs_json *node = vs_json_first(vs_json_get(status, "nodes"));

    while (node != NULL && strcmp(cli_text(node, "id"), id) != 0)
        node = vs_json_next(node);
    return node;
}

static int find_directory(const char *mountpoint, const struct helper_request *request,
                          enum disk_role role, char ret[PATH_MAX], char *why)
{
    const struct helper_disk *disk = &request->disk;
    CLI_AUTO_JSON struct vs_json *status = NULL;

    if (disk->sequence == 0)
        return disk_offer_find_mounted(disk->mount_id, ret, why);
    if (!may_format(mountpoint))
        return vs_explain(-EPERM, why, "only the library of vstackfs.service can format a disk");
    if (request->verb == HELPER_NODE_REPLACE)
        status = cli_read_status(mountpoint);
    return disk_offer_prepare(disk->sequence, disk->serial, role, find_node(status, request->name),
                              ret, why);
}

/* The step that has failed may say that it has changed nothing. Returns `err`. */
static int report_prepared_disk(int err, const struct helper_disk *disk, const char *directory,
                                char *why)
{
    char failure[VS_WHY_BYTES];

    if (err >= 0 || disk->sequence == 0)
        return err;
    memcpy(failure, why, sizeof(failure));
    return vs_explain(err, why,
                      "The new disk is now formatted, and mounted at %.100s. The next step has "
                      "failed: %.1200s",
                      directory, failure);
}

/* ---- commands ---- */

static int run_for_message(const char *const argv[], struct vs_json *result, char *why)
{
    VS_AUTO_FREE char *output = NULL;
    const int r = program_run(argv, NULL, &output, why);

    if (r == 0)
        vs_json_set_text(result, "message", output);
    return r;
}

static int change_node(const char *mountpoint, const char *subcommand,
                       const struct helper_request *request, struct vs_json *result, char *why)
{
    enum { FIXED_ARGUMENTS = 6 };
    const char *argv[FIXED_ARGUMENTS + 3] = { "vstackfs", "node",     subcommand,
                                              "--mount",  mountpoint, "--" };
    const char *id = request->name, **operand = argv + FIXED_ARGUMENTS;
    char directory[PATH_MAX];

    if (request->verb != HELPER_NODE_ADD) {
        if (id[0] == '\0' || id[strspn(id, CLUSTER_ID_LETTERS)] != '\0')
            return vs_explain(-EINVAL, why, "there is no such node");
        *operand++ = id;
    }
    if (request->verb != HELPER_NODE_ADD && request->verb != HELPER_NODE_REPLACE)
        return run_for_message(argv, result, why);
    if (find_directory(mountpoint, request, DISK_FOR_LIBRARY, directory, why) < 0)
        return -EINVAL;
    *operand = directory;
    return report_prepared_disk(run_for_message(argv, result, why), &request->disk, directory, why);
}

static int run_drill(const char *mountpoint, uint64_t seconds, struct vs_json **ret, char *why)
{
    char text[sizeof("4294967295")];

    if (seconds > DRILL_SECONDS_MAX)
        return vs_explain(-EINVAL, why, "a drill takes at most %d seconds", DRILL_SECONDS_MAX);
    snprintf(text, sizeof(text), "%u", (unsigned)seconds);
    return program_run_json(
        PROGRAM_ARGV("vstackfs", "drill", "--json", "--mount", mountpoint, "--seconds", text), ret,
        why);
}

/* ---- all of them ---- */

static int change_settings(const char *mountpoint, const struct helper_request *request,
                           const char *payload, char *why)
{
    char directory[PATH_MAX];

    if (!settings_apply_to(mountpoint))
        return vs_explain(-EPERM, why, "this library has no such settings; run vstackfs setup");
    switch (request->verb) {
    case HELPER_MIRROR_DISK:
        if (find_directory(mountpoint, request, DISK_FOR_MIRROR, directory, why) < 0)
            return -EINVAL;
        return report_prepared_disk(settings_set_mirror(directory, why), &request->disk, directory,
                                    why);
    case HELPER_MIRROR_HOUR:
        return settings_set_mirror_hour(request->number, why);
    case HELPER_MIRROR_RUN:
        return settings_run_mirror(why);
    case HELPER_ALERT_ADDRESS:
        return settings_set_alert_url(payload, why);
    default:
        return vs_explain(-EINVAL, why, "the helper has no such action");
    }
}

static int act_on_machine(const char *mountpoint, const struct helper_request *request,
                          const char *payload, struct vs_json *result, char *why)
{
    VS_LOCK_SCOPE(&machine_mutex);

    switch (request->verb) {
    case HELPER_LIST_DEVICES:
        return may_format(mountpoint) ? disk_offer_devices(result, why) : 0;
    case HELPER_NODE_ADD:
        return change_node(mountpoint, "add", request, result, why);
    case HELPER_NODE_REPLACE:
        return change_node(mountpoint, "replace", request, result, why);
    case HELPER_SETTINGS:
        return settings_apply_to(mountpoint) ? settings_describe(result, why) : 0;
    default:
        return change_settings(mountpoint, request, payload, why);
    }
}

int web_action_run(const char *mountpoint, const struct helper_request *request,
                   const char *payload, struct vs_json **ret, char why[VS_WHY_BYTES])
{
    if (request->verb == HELPER_CHECK)
        return program_run_json(PROGRAM_ARGV("vstackfs", "fsck", "--json", mountpoint), ret, why);
    if (request->verb == HELPER_DRILL)
        return run_drill(mountpoint, request->number, ret, why);
    *ret = vs_json_object();
    switch (request->verb) {
    case HELPER_LIST_MOUNTED:
        vs_json_set(*ret, "disks", disk_offer_mounted());
        vs_json_set(*ret, "hosts", own_hosts());
        return 0;
    case HELPER_PEOPLE:
        return people_request_run(mountpoint, payload, *ret, why);
    case HELPER_NODE_REMOVE:
        return change_node(mountpoint, "remove", request, *ret, why);
    case HELPER_NODE_ACKNOWLEDGE:
        return change_node(mountpoint, "acknowledge", request, *ret, why);
    case HELPER_ALERT_TEST:
        return run_for_message(PROGRAM_ARGV("vstackfs", "alert", "test", "--mount", mountpoint),
                               *ret, why);
    default:
        return act_on_machine(mountpoint, request, payload, *ret, why);
    }
}
