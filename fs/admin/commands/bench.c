/* vstackfs bench DIR [TEST ...]: measure any folder; or with --cluster FILE a mount of that
 * cluster, which exists only for that time.
 *
 * Exit code 0: all tests ran, and their figures are on standard output. Failure: one sentence, and
 * no file and no mount is left. */
#include "fs/admin/bench/run.h"
#include "fs/admin/bench/stop.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/up/cluster_mounts.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BENCH_MOUNT "bench-mount" /* beside cluster.json; always the same, as is what it keeps */

static int bench_folder(const struct bench_options *o, const char *dir)
{
    char why[VS_WHY_BYTES];

    return bench_run(o, dir, why) < 0 ? cli_fail("%s", why) : 0;
}

static int bench_cluster(const struct bench_options *o)
{
    char mount[CLI_PATH_BYTES];
    const char *slash = strrchr(o->cluster, '/');
    char opts[64];
    int r;

    if (snprintf(mount, sizeof(mount), "%.*s" BENCH_MOUNT,
                 slash != NULL ? (int)(slash - o->cluster) + 1 : 0,
                 o->cluster) >= (int)sizeof(mount))
        return cli_fail("the path %.200s... is too long; choose a shorter one", o->cluster);
    if (mkdir(mount, 0700) < 0 && errno != EEXIST)
        return cli_fail("cannot create %s: %s", mount, strerror(errno));
    snprintf(opts, sizeof(opts), "read-policy=%s", o->policy != NULL ? o->policy : "smart");
    r = cluster_mounts_start(o->cluster, mount, opts, o->key_file, true);
    if (r == 0) {
        r = bench_folder(o, mount);
        if (cli_umount(&(struct cli_args){ .rest = { mount } }) != 0)
            r = 1;
    }
    (void)rmdir(mount); /* another benchmark may use it */
    return r;
}

int cli_bench(struct cli_args *a)
{
    struct bench_options *o = &a->bench;
    char why[VS_WHY_BYTES];

    o->cluster = a->cluster;
    o->key_file = a->key_file;
    o->json = a->json;
    if (bench_options_finish(o, a->rest, why) < 0)
        return cli_fail("%s", why);
    bench_stop_on_signals();
    return o->cluster != NULL ? bench_cluster(o) : bench_folder(o, o->dir);
}
