/* small: many small files: written, listed, looked up. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "fs/admin/bench/run.h"
#include "fs/admin/bench/samples.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define SMALL_BYTES      4096
#define SMALL_FILES_MAX  1000
#define SMALL_FILES_MIN  10
#define SMALL_SIZE_SHARE (256u << 10) /* one small file for so much of --size */

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

/* What `ls -l` asks: all names, the attributes of each, and whether it has an access list. */
static int list_folder(const char *dir, unsigned *ret_count)
{
    DIR *d = opendir(dir);
    const struct dirent *e;
    int r = 0;

    if (d == NULL)
        return -errno;
    *ret_count = 0;
    while (r == 0 && (errno = 0, e = readdir(d)) != NULL) {
        char path[PLACE_PATH_BYTES + 256];
        struct stat st;

        snprintf(path, sizeof(path), "%s/%s", dir, e->d_name);
        r = lstat(path, &st) < 0 ? -errno : 0;
        (void)lgetxattr(path, "system.posix_acl_access", NULL, 0);
        *ret_count += e->d_name[0] != '.';
    }
    if (r == 0)
        r = -errno;
    closedir(d);
    return r;
}

static int stat_each(const struct bench *b, struct samples *took)
{
    char path[PLACE_PATH_BYTES];
    struct stat st;

    for (unsigned i = 0; i < b->place.smalls; i++) {
        int64_t began_ns = now_ns();

        place_small_path(&b->place, i, path);
        if (stat(path, &st) < 0)
            return -errno;
        samples_add(took, now_ns() - began_ns);
    }
    return 0;
}

/* Make what was written durable where a close() alone does not. */
static void sync_folder(const char *dir)
{
    VS_AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0)
        (void)syncfs(fd);
}

int bench_test_small(struct bench *b)
{
    uint64_t share = b->o->size / SMALL_SIZE_SHARE;
    unsigned count = share > SMALL_FILES_MAX ? SMALL_FILES_MAX : (unsigned)share, listed = 0;
    VS_AUTO_FREE struct samples *took = calloc(1, sizeof(*took));
    int64_t began_ns, written_ns;
    int r = took != NULL ? 0 : -ENOMEM;

    if (r == 0)
        r = place_begin_films(&b->place, 0, 0, b->why); /* the folder shall hold small files only */
    if (r < 0)
        return r;
    count = count < SMALL_FILES_MIN ? SMALL_FILES_MIN : count;
    report_test(&b->report, "small",
                "%u files of 4 KiB: written one by one, listed and looked up %s", count,
                b->drops_caches ? "cold" : "from the kernel's cache");
    report_amount(&b->report, "files", count);
    began_ns = now_ns();
    r = place_put_smalls(&b->place, count, SMALL_BYTES, b->why);
    if (r < 0)
        return r;
    sync_folder(b->place.read_dir);
    written_ns = now_ns() - began_ns;
    report_figure(&b->report, "files_per_s",
                  (double)count * (double)VS_NS_PER_S / (double)written_ns);
    bench_cool(b, 0);
    began_ns = now_ns();
    r = list_folder(b->place.read_dir, &listed);
    if (r < 0 || listed != count)
        return r < 0 ? bench_fail(b, r, b->place.read_dir)
                     : vs_explain(-EIO, b->why, "%s lists %u files; %u were written",
                                  b->place.read_dir, listed, count);
    report_figure(&b->report, "ls_ms", (double)(now_ns() - began_ns) / (double)VS_NS_PER_MS);
    bench_cool(b, 0);
    r = stat_each(b, took);
    if (r < 0)
        return bench_fail(b, r, b->place.read_dir);
    report_figure(&b->report, "stat_median_us", (double)samples_percentile(took, 50) / 1000);
    report_figure(&b->report, "stat_p99_us", (double)samples_percentile(took, 99) / 1000);
    return 0;
}
