/* vstackfs up --dir DIR [--metas M] [--nodes N] [--replace-meta ID] [--repair-after S] [--degraded]
 * [--allow-faults] [--tls] [--encrypt] [--key-file FILE] [MNT]: start a local cluster, with
 * metadata replicas and storage nodes as processes of their own, and mount it.
 *
 * Happy path: exit code 0 when all processes serve and MNT is mounted. For an existing DIR the same
 * cluster is started again. Failure: the processes that this call started are ended, and one
 * sentence on stderr says why. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/conf.h"
#include "fs/cli/cli.h"
#include "fs/cluster/cluster_mounts.h"
#include "fs/cluster/cluster_run.h"
#include "fs/mounts/mount_point.h"
#include <stdio.h>
#include <string.h>

#define NOT_SAID UINT64_MAX

struct up_args {
    const char *dir, *mount;
    uint64_t metas, nodes;   /* NOT_SAID if not given */
    uint64_t replace_meta;   /* number of the lost replica that gets a successor; 0 if none */
    uint64_t repair_after_s; /* 0 for the default */
    bool degraded, allow_faults, tls, encrypt;
    const char *key_file;
};

static bool flag_has_value(const char *flag)
{
    return strcmp(flag, "--dir") == 0 || strcmp(flag, "--nodes") == 0 ||
           strcmp(flag, "--metas") == 0 || strcmp(flag, "--replace-meta") == 0 ||
           strcmp(flag, "--repair-after") == 0 || strcmp(flag, "--key-file") == 0;
}

/* Parse the arguments. The one that is neither a flag nor the value of a flag is the mount
 * point. */
static int up_parse(struct up_args *a, int argc, char **argv)
{
    const struct conf_flag flags[] = {
        { "--dir", CONF_TEXT, &a->dir, 0, 0, NULL, true },
        { "--metas", CONF_NUMBER, &a->metas, 0, CLUSTER_RUN_METAS_MAX, NULL, false },
        { "--nodes", CONF_NUMBER, &a->nodes, 1, CLUSTER_NODES_MAX, NULL, false },
        { "--replace-meta", CONF_NUMBER, &a->replace_meta, 1, UINT16_MAX, NULL, false },
        { "--repair-after", CONF_NUMBER, &a->repair_after_s, 1, UINT32_MAX, "seconds", false },
        { "--degraded", CONF_SWITCH, &a->degraded, 0, 0, NULL, false },
        { "--allow-faults", CONF_SWITCH, &a->allow_faults, 0, 0, NULL, false },
        { "--tls", CONF_SWITCH, &a->tls, 0, 0, NULL, false },
        { "--encrypt", CONF_SWITCH, &a->encrypt, 0, 0, NULL, false },
        { "--key-file", CONF_TEXT, &a->key_file, 0, 0, NULL, false },
    };
    char *flag_argv[2 * CLI_ARGS_MAX], why[CONF_WHY_BYTES];
    int flag_argc = 0;

    *a = (struct up_args){ .metas = NOT_SAID, .nodes = NOT_SAID };
    for (int i = 1; i < argc; i++) {
        if (flag_argc + 2 > 2 * CLI_ARGS_MAX)
            return cli_fail("too many arguments; vstackfs up --help lists them");
        if (strncmp(argv[i], "--", 2) == 0) {
            flag_argv[flag_argc++] = argv[i];
            if (flag_has_value(argv[i]) && i + 1 < argc)
                flag_argv[flag_argc++] = argv[++i];
        } else if (a->mount == NULL) {
            a->mount = argv[i];
        } else {
            return cli_fail("'%s' is one mount point too many; for another one, call vstackfs up "
                            "again",
                            argv[i]);
        }
    }
    if (vs_conf_flags(flags, sizeof(flags) / sizeof(flags[0]), flag_argc, flag_argv, why) < 0)
        return cli_fail("%s", why);
    if (a->metas != NOT_SAID && a->metas != 0 && a->metas % 2 == 0)
        return cli_fail("--metas is 1, 3 or 5 (replicas that agree by majority), or 0: the mount "
                        "holds the metadata itself");
    if (a->encrypt && a->mount == NULL)
        return cli_fail("--encrypt needs a mount point: the first mount makes the key");
    return 0;
}

static int up_mount(struct cluster_run *c, const struct up_args *a)
{
    char real[MOUNT_POINT_PATH_BYTES], why[CLUSTER_RUN_WHY_BYTES];
    struct cluster_json *f = &c->file;
    const char *mount = a->mount;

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
static int up_check(const struct cluster_run *c, const struct up_args *a)
{
    if (a->nodes != NOT_SAID && a->nodes != c->file.nodes_count)
        return cli_fail("%s has %u nodes already; leave --nodes out%s", c->dir, c->file.nodes_count,
                        c->file.metas_count > 0
                            ? " (vstackfs node add DIR --cluster CLUSTER.json adds one)"
                            : "");
    if (a->tls && c->file.tls[0] == '\0')
        return cli_fail("%s was made without --tls, and speaks plain HTTP on this machine; leave "
                        "--tls out, or copy the films into a new cluster",
                        c->dir);
    if (a->metas == NOT_SAID || a->metas == c->file.metas_count)
        return 0;
    if (c->file.metas_count == 0)
        return cli_fail("%s has its metadata with its mount; copy the films into a new cluster, or "
                        "leave --metas out",
                        c->dir);
    return cli_fail("%s has %u metadata replica%s already; leave --metas out", c->dir,
                    c->file.metas_count, c->file.metas_count == 1 ? "" : "s");
}

static int up_run(struct cluster_run *c, const struct up_args *a)
{
    char why[CLUSTER_RUN_WHY_BYTES], lost[8];

    if (up_check(c, a) != 0)
        return 1;
    if (a->replace_meta != 0) {
        snprintf(lost, sizeof(lost), "%u", (unsigned)a->replace_meta);
        if (cluster_run_replace(c, lost, why) < 0)
            return cli_fail("%s", why);
    }
    if (cluster_run_start(c, a->degraded, why) < 0) {
        cluster_run_undo(c);
        return cli_fail("%s", why);
    }
    if (a->mount != NULL && up_mount(c, a) != 0) {
        cluster_run_undo(c);
        return 1;
    }
    return 0;
}

int cli_up(int argc, char **argv)
{
    VS_AUTO_FREE struct cluster_run *c = calloc(1, sizeof(*c));
    char why[CLUSTER_RUN_WHY_BYTES];
    struct cluster_run_new fresh;
    struct up_args a;
    int r;

    if (up_parse(&a, argc, argv) != 0)
        return 1;
    if (c == NULL)
        return cli_fail("out of memory");
    fresh = (struct cluster_run_new){
        .metas = a.metas != NOT_SAID ? (unsigned)a.metas : CLUSTER_RUN_METAS_DEFAULT,
        .nodes = a.nodes != NOT_SAID ? (unsigned)a.nodes : CLUSTER_RUN_NODES_DEFAULT,
        .tls = a.tls,
    };
    r = cluster_run_open(c, a.dir, &fresh, why);
    if (r < 0)
        return cli_fail("%s", why);
    c->allow_faults = a.allow_faults;
    c->repair_after_s = (unsigned)a.repair_after_s;
    r = up_run(c, &a);
    cluster_run_close(c);
    return r;
}
