/* vstackfs up: starts a local cluster, with metadata replicas and nodes as daemons, and mounts it.
 *
 * Happy path: exit code 0 when all processes serve and MNT is mounted. For an existing DIR the same
 * cluster is started again. Failure: the processes that this call started are ended, and one
 * sentence on stderr says why. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/up/cluster_mounts.h"
#include "fs/admin/up/cluster_run.h"
#include "fs/mount/point/mount_point.h"
#include <stdio.h>
#include <string.h>

static int up_mount(struct cluster_run *c, const struct cli_args *a)
{
    char real[MOUNT_POINT_PATH_BYTES], why[VS_WHY_BYTES];
    struct cluster_json *f = &c->file;
    const char *mount = a->rest[0];

    mount_point_resolve(mount, real);
    if (cluster_run_mount_pid(c, real) > 0 && mount_point_is_ours(real) &&
        cluster_mounts_entry(f, real) != NULL)
        return 0; /* It is mounted already, and its nodes run again. */
    cluster_mounts_prune(c->dir, f);
    if (f->metas_count > 0 && f->mounts_count == CLUSTER_MOUNTS_MAX &&
        cluster_mounts_entry(f, real) == NULL)
        return cli_fail("%s cannot be mounted, too: a cluster has at most %d mounts; unmount one",
                        mount, CLUSTER_MOUNTS_MAX);
    if (cluster_mounts_start(c->path, mount, a->encrypt ? "encrypt" : NULL, a->key_file, false) !=
        0)
        return 1;
    if (f->metas_count == 0) /* A cluster without metadata replicas has one mount. */
        f->mounts_count = 0;
    /* cluster.json has room for another mount, as was checked before. */
    (void)cluster_mounts_record(f, real, cluster_run_mount_pid(c, real));
    if (cluster_run_save(c, why) == 0)
        return 0;
    mount_point_detach(real, false);
    /* Remove the entry: a path that cannot be saved would stop cluster_run_undo(), too. */
    cluster_mounts_prune(c->dir, f);
    return cli_fail("%s", why);
}

/* Refuse other numbers of nodes or replicas: `up` does not change the size of an existing
 * cluster. */
static int up_check(const struct cluster_run *c, const struct cli_args *a)
{
    if (a->nodes != 0 && a->nodes != c->file.nodes_count)
        return cli_fail("%s has %u nodes already; leave --nodes out%s", c->dir, c->file.nodes_count,
                        c->file.metas_count > 0
                            ? " (vstackfs node add DIR --cluster CLUSTER.json adds one)"
                            : "");
    if (a->metas == CLI_NOT_GIVEN || a->metas == c->file.metas_count)
        return 0;
    if (c->file.metas_count == 0)
        return cli_fail("%s keeps its metadata in its mount; leave --metas out, or copy the videos "
                        "into a new cluster",
                        c->dir);
    return cli_fail("%s has %u metadata replica%s already; leave --metas out", c->dir,
                    c->file.metas_count, c->file.metas_count == 1 ? "" : "s");
}

/* A cluster that is running keeps its protocol. Without an option that is no error, so that a
 * member that has failed can be started again. */
static int up_check_protocol(const struct cluster_run *c, const struct cli_args *a)
{
    const bool is_open = c->file.tls[0] == '\0';

    if (is_open == a->trust_local_users)
        return 0;
    if (!is_open)
        return cli_fail("%s is running with TLS; leave --trust-local-users out, or first run: "
                        "vstackfs down --dir %s",
                        c->dir, c->dir);
    (void)cli_fail("%s%s is running without TLS, and trusts every local user; to close it, run "
                   "vstackfs down --dir %s, and then this command again",
                   a->tls ? "" : "warning: ", c->dir, c->dir);
    return a->tls ? 1 : 0;
}

static int up_run(struct cluster_run *c, const struct cli_args *a)
{
    char why[VS_WHY_BYTES], lost[12];

    if (up_check(c, a) != 0 || up_check_protocol(c, a) != 0)
        return 1;
    if (a->replace_meta != 0) {
        snprintf(lost, sizeof(lost), "%u", a->replace_meta);
        if (cluster_run_replace(c, lost, why) < 0)
            return cli_fail("%s", why);
    }
    if (cluster_run_start(c, a->degraded, why) < 0) {
        cluster_run_undo(c);
        return cli_fail("%s", why);
    }
    if (a->rest[0] != NULL && up_mount(c, a) != 0) {
        cluster_run_undo(c);
        return 1;
    }
    return 0;
}

int cli_up(struct cli_args *a)
{
    VS_AUTO_FREE struct cluster_run *c = calloc(1, sizeof(*c));
    char why[VS_WHY_BYTES];
    const struct cluster_run_new fresh = {
        .metas = a->metas != CLI_NOT_GIVEN ? (unsigned)a->metas : CLUSTER_RUN_METAS_DEFAULT,
        .nodes = a->nodes != 0 ? a->nodes : CLUSTER_RUN_NODES_DEFAULT,
        .tls = !a->trust_local_users,
    };
    int r;

    if (fresh.metas != 0 && fresh.metas % 2 == 0)
        return cli_fail("--metas must be 1, 3 or 5, or 0 to keep the metadata in the mount");
    if (a->tls && a->trust_local_users)
        return cli_fail("--tls and --trust-local-users exclude each other");
    if (a->encrypt && a->rest_count == 0)
        return cli_fail("--encrypt needs a mount point: the first mount creates the key");
    if (c == NULL)
        return cli_fail("out of memory");
    r = cluster_run_open(c, a->dir, &fresh, why);
    if (r < 0)
        return cli_fail("%s", why);
    c->allow_faults = a->allow_faults;
    c->repair_after_s = a->repair_after_s;
    c->scrub_window = a->scrub_window;
    c->scrub_period = a->scrub_period;
    r = up_run(c, a);
    cluster_run_close(c);
    return r;
}
