/* cluster_new: prepares the directory of a new local cluster; the rules are in the header. */
#include "fs/admin/up/cluster_new.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/dir.h"
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_BYTES (CLUSTER_RUN_DIR_BYTES_MAX + 64)

static bool exists(const char *dir, const char *name)
{
    char path[PATH_BYTES];

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

/* Find a name in DIR/FOLDER (in DIR itself if `folder` is "") that an interrupted first `up` cannot
 * have left there. `ret` is "" if there is none. */
static int find_other(const char *dir, const char *folder, char ret[NAME_MAX + 1])
{
    static const char *const ours[] = {
        VS_LOST_AND_FOUND, "up.lock", "cluster.json.new", "nodes", "log", "metas", "tls", NULL
    };
    static const char *const none[] = { NULL };
    char path[PATH_BYTES];
    int r;

    snprintf(path, sizeof(path), "%s/%s", dir, folder);
    ret[0] = '\0';
    r = vs_dir_has_only(AT_FDCWD, path, folder[0] == '\0' ? ours : none, ret);
    return r < 0 && r != -ENOENT ? r : 0;
}

int cluster_new_check(const char *dir, char why[VS_WHY_BYTES])
{
    static const char *const folders[] = { "", "nodes", "log", "metas" };
    unsigned i, count = exists(dir, CLUSTER_NEW_SETUP) ? 1 : 4;
    char other[NAME_MAX + 1] = "";
    int r = 0;

    for (i = 0; r == 0 && other[0] == '\0' && i < count; i++)
        r = find_other(dir, folders[i], other);
    if (r < 0)
        return vs_explain(r, why, "cannot read %s: %s", dir, vs_err_text(r));
    if (other[0] == '\0')
        return 0;
    if (exists(dir, "meta/namespace") || exists(dir, "nodes/n1") || exists(dir, "metas/1"))
        vs_why_printf(
            why,
            "%s holds videos but no cluster.json: it is the data directory of a single mount "
            "(vstackfs --data %s MOUNTPOINT), or cluster.json is lost; choose another --dir, "
            "restore that file, or run: vstackfs recover --data %s",
            dir, dir, dir);
    else
        vs_why_printf(
            why,
            "%s holds other files (%s%s%s) and no cluster; choose a new or an empty directory "
            "as --dir",
            dir, folders[i - 1], i > 1 ? "/" : "", other);
    return -EEXIST;
}

/* ---- making the folders, and the mark of an unfinished first start ---- */

static int cannot(const char *what, const char *path, int err, char *why)
{
    return vs_explain(err, why, "cannot %s %s: %s; %s", what, path, vs_err_text(err),
                      err == -ENOSPC   ? "free space on its disk and try again"
                      : err == -EACCES ? "run this as a user with write access"
                                       : "check that its disk is mounted and working");
}

int cluster_new_folders(const char *dir, bool metas, char why[VS_WHY_BYTES])
{
    static const char *const names[] = { "nodes", "log", "metas" };
    char path[PATH_BYTES];

    for (unsigned i = 0; i < (metas ? 3 : 2); i++) {
        snprintf(path, sizeof(path), "%s/%s", dir, names[i]);
        if (mkdir(path, 0700) < 0 && errno != EEXIST)
            return cannot("make", path, -errno, why);
    }
    return 0;
}

static int sync_metas(const char *dir)
{
    char path[PATH_BYTES];
    VS_AUTO_FD int fd = -1;

    snprintf(path, sizeof(path), "%s/metas", dir);
    fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

int cluster_new_begin(const char *dir, char why[VS_WHY_BYTES])
{
    char path[PATH_BYTES];
    VS_AUTO_FD int fd = -1;
    int r;

    snprintf(path, sizeof(path), "%s/" CLUSTER_NEW_SETUP, dir);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    r = fd < 0 ? -errno : sync_metas(dir);
    return r < 0 ? cannot("make", path, r, why) : 0;
}

int cluster_new_end(const char *dir, char why[VS_WHY_BYTES])
{
    char path[PATH_BYTES];
    int r;

    snprintf(path, sizeof(path), "%s/" CLUSTER_NEW_SETUP, dir);
    r = unlink(path) < 0 && errno != ENOENT ? -errno : sync_metas(dir);
    return r < 0 ? cannot("remove", path, r, why) : 0;
}
