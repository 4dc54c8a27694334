/* mirror_kept: the replaced and deleted files of a mirror. A plain disk has one directory of them
 * for each run, whose name begins with the time; a library has its trash. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/copy/mirror.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define KEPT            "kept"
#define TIME_FORMAT     "%Y-%m-%dT%H%M%SZ"
#define DESCRIPTORS_MAX 32

/* Create the directories of `path` below `root`. Returns a descriptor of the last one. */
static int make_path(int root, const char *path)
{
    int fd = copy_open_directory(root, "", false);

    while (fd >= 0 && *path != '\0') {
        const size_t len = strcspn(path, "/");
        VS_AUTO_FD int parent = fd;
        char name[COPY_NAME_BYTES];

        snprintf(name, sizeof(name), "%.*s", (int)len, path);
        fd = mkdirat(parent, name, 0700) < 0 && errno != EEXIST
                 ? -errno
                 : copy_open_directory(parent, name, false);
        path += len + (path[len] == '/');
    }
    return fd;
}

int mirror_retire(struct mirror *m, int dir, const char *name, const char *path)
{
    const time_t now = (time_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
    VS_AUTO_FD int run = -1, to = -1;
    char date[24] = "";
    struct tm tm;

    if (m->target.library.status != NULL)
        return unlinkat(dir, name, 0) < 0 ? -errno : 0;
    if (m->kept[0] == '\0' && gmtime_r(&now, &tm) != NULL) {
        strftime(date, sizeof(date), TIME_FORMAT, &tm);
        snprintf(m->kept, sizeof(m->kept), KEPT "/%s-%llu", date, cli_number(m->record, "runs"));
    }
    run = make_path(m->state, m->kept);
    to = run < 0 ? run : make_path(run, path);
    return to < 0 ? to : renameat(dir, name, to, name) < 0 ? -errno : 0;
}

/* Call `visit` for each name in a directory of COPY_MIRROR_DIRECTORY. */
static void visit_all(struct mirror *m, const char *directory,
                      int (*visit)(struct mirror *m, int dir, const char *name))
{
    VS_AUTO_FD int dir = copy_open_directory(m->state, directory, false);
    VS_AUTO_FREE struct dirent **names = NULL;
    const int count = dir >= 0 ? scandirat(dir, ".", &names, NULL, NULL) : 0;
    int r = count < 0 ? -errno : dir < 0 && dir != -ENOENT ? dir : 0;
    char why[VS_WHY_BYTES];

    for (int i = 0; i < count; i++) {
        if (r == 0 && names[i]->d_name[0] != '.')
            r = visit(m, dir, names[i]->d_name);
        free(names[i]);
    }
    if (r == 0)
        return;
    (void)vs_explain(r, why, "cannot clean up " COPY_MIRROR_DIRECTORY "/%s: %s", directory,
                     strerror(-r));
    mirror_report(m, MIRROR_FAILED, &m->target, m->target.first, why);
}

/* An interrupted run may have staged the only copy of a file that was deleted since. */
static int retire_staged(struct mirror *m, int dir, const char *name)
{
    return mirror_retire(m, dir, name, COPY_MIRROR_DIRECTORY);
}

void mirror_retire_staged(struct mirror *m)
{
    char temporary[COPY_NAME_BYTES];

    copy_temporary_name("", "", temporary);
    (void)unlinkat(m->stage, temporary, 0);
    visit_all(m, "staged", retire_staged);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *position)
{
    (void)st, (void)type, (void)position;
    return remove(path);
}

static int expire(struct mirror *m, int dir, const char *name)
{
    const int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    char path[COPY_FD_PATH_BYTES + COPY_NAME_BYTES], top[COPY_FD_PATH_BYTES];
    struct tm tm = { 0 };

    if (strptime(name, TIME_FORMAT "-", &tm) == NULL ||
        now_s - timegm(&tm) <= (int64_t)cli_number(m->record, "keep_s"))
        return 0;
    snprintf(path, sizeof(path), "%s/%s", copy_fd_path(dir, top), name);
    if (nftw(path, remove_entry, DESCRIPTORS_MAX, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) != 0)
        return -errno;
    m->expired++;
    return 0;
}

void mirror_expire(struct mirror *m)
{
    visit_all(m, KEPT, expire);
}
