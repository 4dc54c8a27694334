/* vstackfs backup FILE: writes the metadata of a running mount into one file, or, with --cluster
 * CLUSTER.json, the metadata of a cluster's replicas. */
#include "fs/mount/report/backup.h"
#include "common/base/cleanup.h"
#include "fs/admin/commands/cli.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Check that a backup may be written to `path`. Returns the exit code; if it is not 0, the reason
 * is on stderr. `mount` is the mount to back up, or NULL. */
static int backup_place(const char *path, const char *mount)
{
    VS_AUTO_FREE char *dir = strdup(path);
    struct stat there, store;

    if (dir == NULL)
        return cli_fail("out of memory");
    if (lstat(path, &there) == 0)
        return cli_fail("%s already exists, and a backup never replaces a file: choose another "
                        "name, or remove that file",
                        path);
    *(strrchr(dir, '/') + 1) = '\0';
    if (stat(dir, &there) < 0)
        return cli_fail("%s: %s; give a directory that exists", dir, strerror(errno));
    if (mount != NULL && stat(mount, &store) == 0 && there.st_dev == store.st_dev)
        return cli_fail(
            "%s is on the mount itself, and would be lost with it: choose a file on another disk",
            path);
    return 0;
}

static int of_mount(const char *mount, const char *path, struct vs_json **ret)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("backup", "path", path, NULL);

    return cli_command_ask(mount, cmd, ret);
}

static int of_cluster(const char *cluster, const char *path, struct vs_json **ret)
{
    struct meta_backup_result result;
    char why[VS_WHY_BYTES];

    if (backup_cluster(cluster, path, &result, why) < 0)
        return cli_fail("%s", why);
    *ret = vs_json_object();
    vs_json_set_u64(*ret, "slot", result.slot);
    vs_json_set_u64(*ret, "bytes", result.bytes);
    vs_json_set_u64(*ret, "registers", result.registers);
    return 0;
}

int cli_backup(struct cli_args *a)
{
    VS_AUTO_FREE char *path = NULL;
    char cwd[CLI_PATH_BYTES];
    CLI_AUTO_JSON struct vs_json *j = NULL;

    if (a->cluster != NULL && a->mount != NULL)
        return cli_fail("--mount and --cluster are mutually exclusive");
    if (getcwd(cwd, sizeof(cwd)) == NULL ||
        asprintf(&path, "%s%s%s", a->rest[0][0] == '/' ? "" : cwd, a->rest[0][0] == '/' ? "" : "/",
                 a->rest[0]) < 0)
        return cli_fail("%s: the current directory cannot be read; give an absolute path",
                        a->rest[0]);
    if (backup_place(path, a->mount) != 0 ||
        (a->cluster != NULL ? of_cluster(a->cluster, path, &j) : of_mount(a->mount, path, &j)) != 0)
        return 1;
    if (a->json)
        return cli_print_json(j);
    printf("%s: all names, small files and chunk placements as of slot %llu, %llu bytes; keep it "
           "on a disk that holds no node\n",
           path, cli_number(j, "slot"), cli_number(j, "bytes"));
    return 0;
}
