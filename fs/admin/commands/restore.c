/* vstackfs restore FILE --data DIR: restores the metadata from a backup to DIR/meta. For a cluster
 * it is called once per replica, with --into DIR --id N. --set-aside first renames the old
 * metadata. */
#include "meta/rescue/restore.h"
#include "common/base/cleanup.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/recover/aside.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int restore_into(const struct cli_args *a, const char *into)
{
    char why[VS_WHY_BYTES], kept[CLI_PATH_BYTES] = "", when[CLI_SIZE_BYTES];
    const struct meta_restore_config config = { a->rest[0], into, a->id, a->disks, a->disk_count };
    struct meta_restored restored;
    int r;

    if (a->set_aside && cli_set_aside(into, kept) != 0)
        return 1;
    r = meta_restore(&config, &restored, why);
    cli_aside_settle(into, kept, r == 0);
    if (r < 0)
        return cli_fail("%s", why);
    if (restored.nodes_found > 0)
        printf("nodes found that were added, replaced or moved after the backup: %u\n",
               restored.nodes_found);
    printf("%s is ready, as of %s: mount it as before. Videos newer than the backup are on the "
           "nodes but have no names (vstackfs recover finds them); nothing is deleted until you "
           "run vstackfs gc --yes\n",
           into, cli_date(restored.made_ns / 1000000000, when));
    return 0;
}

static bool is_regular_file(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

int cli_restore(struct cli_args *a)
{
    VS_AUTO_FREE char *into = NULL;
    VS_AUTO_FD int lock = -1; /* so that nothing mounts the data directory meanwhile */
    char quoted[CLI_QUOTED_BYTES];

    if (a->data == NULL && a->into == NULL && !is_regular_file(a->rest[0]))
        return cli_fail("restore is for a backup of the metadata; for a mirror, see vstackfs help "
                        "mirror; for a deleted file or folder, "
                        "run: vstackfs trash restore %s",
                        cli_quote(a->rest[0], quoted));
    if (a->data == NULL && a->into == NULL)
        return cli_fail(
            "for a backup of the metadata, give either --data DIR or, for a replica of a cluster, "
            "--into DIR --id N; for an earlier version of a file, run: vstackfs trash restore %s",
            cli_quote(a->rest[0], quoted));
    if (a->data != NULL && a->into != NULL)
        return cli_fail("give either --data DIR or, for a replica of a cluster, --into DIR --id N");
    if (a->id != 0 && a->disk_count > 0)
        return cli_fail("the nodes of a cluster register themselves; leave out --disk");
    if (a->data == NULL)
        return restore_into(a, a->into);
    lock = cli_lock_data(a->data);
    if (lock == CLI_LOCK_TAKEN)
        return 1;
    return asprintf(&into, "%s/meta", a->data) < 0 ? cli_fail("out of memory")
                                                   : restore_into(a, into);
}
