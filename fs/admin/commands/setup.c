/* vstackfs setup, invite, join and agent: a cluster on several machines (fs/admin/machines), or
 * one machine by itself (fs/admin/standalone). */
#include "fs/admin/machines/setup.h"
#include "common/base/cleanup.h"
#include "common/cluster/x509.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/disks/operand.h"
#include "fs/admin/machines/agent.h"
#include "fs/admin/machines/enroll.h"
#include "fs/admin/machines/local.h"
#include "fs/admin/standalone/standalone.h"
#include <stdio.h>
#include <string.h>

#define VALID_S_MAX (INT64_C(30) * 86400)

static struct setup_request request_of(const struct cli_args *a, int mountpoint_index)
{
    return (struct setup_request){
        .name = a->name,
        .address = a->address,
        .data = a->data,
        .mountpoint = a->rest_count > mountpoint_index ? a->rest[mountpoint_index] : a->mount,
        .key_file = a->key_file,
        .disks = a->disks,
        .disk_count = a->disk_count,
        .encrypt = a->encrypt,
        .no_mount = a->no_mount,
        .force = a->force,
    };
}

/* On a machine of a cluster, setup is repeated without --address. */
static bool is_for_cluster(const struct cli_args *a)
{
    char path[MACHINE_PATH_BYTES];

    return a->address != NULL || access(machine_config_path(path, "machine.json"), F_OK) == 0;
}

static bool has_standalone_option(const struct cli_args *a)
{
    const bool has_mirror = a->mirror != NULL || a->mirror_hour != CLI_NOT_GIVEN;
    const bool has_backup = has_mirror || a->offsite != NULL || a->take_turns || a->plain;
    const bool has_user = a->user != NULL || a->password_file != NULL;

    return has_backup || has_user || a->alert_url_file != NULL || a->dry_run;
}

int cli_setup(struct cli_args *a)
{
    struct disk_operands disks = { .purpose = "set up the cluster", .is_confirmed = a->yes };
    const struct setup_request request = request_of(a, 0);
    const bool has_address =
        a->bucket.endpoint != NULL || a->bucket.keys != NULL || a->bucket.region != NULL;
    char why[VS_WHY_BYTES];
    int code;

    if (!is_for_cluster(a) && (a->name != NULL || a->no_mount || a->force))
        return cli_fail(
            "--name, --no-mount and --force are only for a cluster; for that, give --address");
    if (has_address && a->offsite == NULL)
        return cli_fail("--endpoint, --credentials and --region need --offsite");
    if (!is_for_cluster(a))
        return standalone_setup(a);
    if (has_standalone_option(a))
        return cli_fail("a cluster's setup has no --dry-run, and no options for a mirror, alerts "
                        "or a user; nothing was changed");
    code = disk_operands_resolve(&disks, a->disks, a->disk_count);
    if (code == 0 && setup_first(&request, why) < 0)
        code = cli_fail("%s", why);
    free(disks.list);
    return code;
}

int cli_join(struct cli_args *a)
{
    struct disk_operands disks = { .purpose = "join the cluster", .is_confirmed = a->yes };
    const struct setup_request request = request_of(a, 1);
    VS_AUTO_FREE struct invitation *i = calloc(1, sizeof(*i));
    char why[VS_WHY_BYTES] = "out of memory";
    int r;

    if (i == NULL || enroll_load(a->rest[0], i, why) < 0)
        return cli_fail("%s", why);
    r = disk_operands_resolve(&disks, a->disks, a->disk_count);
    if (r == 0 && setup_join(&request, i, why) < 0)
        r = cli_fail("%s", why);
    invitation_close(i);
    free(disks.list);
    return r;
}

/* Set the member from NAME, client/NAME or viewer/NAME. */
static int name_invitation(struct invitation *i, const char *given, char *why)
{
    bool is_client = strncmp(given, "client/", 7) == 0 || strncmp(given, "viewer/", 7) == 0;
    char name[HTTP_MEMBER_BYTES];

    if (machine_check_name(is_client ? strchr(given, '/') + 1 : given, why) < 0)
        return -1;
    snprintf(name, sizeof(name), "%s%s", is_client ? "" : INVITATION_MACHINE, given);
    return invitation_set_name(i, name) ? 0 : -1;
}

int cli_invite(struct cli_args *a)
{
    VS_AUTO_FREE struct invitation *i = calloc(1, sizeof(*i));
    char why[VS_WHY_BYTES] = "out of memory", ca[MACHINE_PATH_BYTES], *text = NULL;
    int64_t valid_s = ENROLL_VALID_S;
    struct machine_local local;
    int r;

    if (a->valid != NULL && vs_conf_seconds(a->valid, VALID_S_MAX, &valid_s) < 0)
        return cli_fail("--valid %s: expected a duration such as 30m or 12h, at most 30d",
                        a->valid);
    if (i == NULL || name_invitation(i, a->rest[0], why) < 0 || machine_local_load(&local, why) < 0)
        return cli_fail("%s", why);
    if (access(machine_config_path(ca, "tls/ca.key"), R_OK) < 0)
        return cli_fail("only root on a storage machine can invite: it needs %s", ca);
    r = machine_load_cluster(&i->cluster, why);
    if (r == 0)
        r = enroll_invite(machine_config_path(ca, "tls"), valid_s, i, &text, why);
    invitation_close(i);
    if (r < 0)
        return cli_fail("%s", why);
    r = puts(text) < 0 || fflush(stdout) != 0 ? cli_fail("cannot write the invitation") : 0;
    x509_key_free(text);
    if (r == 0 && isatty(STDOUT_FILENO))
        fprintf(stderr,
                "This invitation is a secret, and works once within %lld minutes. On the new "
                "machine, run this and paste it:\n  vstackfs join -%s\n",
                (long long)((valid_s + 59) / 60),
                i->is_machine ? " --address HOST --disk DIR" : "");
    return r;
}

int cli_agent(struct cli_args *a)
{
    char why[VS_WHY_BYTES];

    (void)a;
    (void)machine_agent_run(why); /* It returns only with an error. */
    return cli_fail("%s", why);
}
