/* directory: checks and changes the directories that daemons use. */
#include "fs/admin/machines/directory.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/os/dir.h"
#include "fs/admin/host/units.h"
#include "fs/mount/start/store.h"
#include "node/directory/node_dir.h"
#include "node/s3/place.h"
#include <dirent.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define DEPTH_MAX 8

static bool is_within(const char *path, const char *dir)
{
    size_t len = strlen(dir);

    return strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static bool is_dot(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

static bool may_pass(const struct stat *st, const struct passwd *user)
{
    mode_t bit = st->st_gid == user->pw_gid ? S_IXGRP : S_IXOTH;

    return (st->st_mode & (st->st_uid == user->pw_uid ? S_IXUSR : bit)) != 0;
}

/* ---- checks ---- */

static int check_writable(const char *path, char *why)
{
    struct statvfs fs;

    if (statvfs(path, &fs) < 0 || (fs.f_flag & ST_RDONLY) == 0)
        return 0;
    return vs_explain(-EROFS, why, "%s is on a read-only file system; remount it read-write", path);
}

/* A node releases space by punching holes. The file has no name, so nothing is left behind. */
static int check_hole_punching(const char *path, char *why)
{
    VS_AUTO_FD int fd = open(path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

    if (fd < 0 || fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, BUFSIZ) == 0 ||
        errno != EOPNOTSUPP)
        return 0;
    return vs_explain(-EOPNOTSUPP, why,
                      "the file system of %.300s cannot punch holes; use ext4, XFS or Btrfs", path);
}

int directory_check_access(const struct machine_local *local, const char *path,
                           char why[VS_WHY_BYTES])
{
    static const char *const system_dirs[] = { "/boot", "/dev",       "/etc",
                                               "/proc", "/run",       "/sys",
                                               "/usr",  "/var/spool", "/var/lib/systemd" };
    const struct passwd *user = getpwnam(MACHINE_USER);
    char parent[CLUSTER_DATA_BYTES], *slash;
    struct stat st;
    int r;

    if (machine_check_path(path, why) < 0)
        return -EINVAL;
    for (unsigned i = 0; i < sizeof(system_dirs) / sizeof(system_dirs[0]); i++)
        if (is_within(path, system_dirs[i]))
            return vs_explain(-EPERM, why,
                              "%s is in the system directory %s; use one below /srv or /mnt", path,
                              system_dirs[i]);
    snprintf(parent, sizeof(parent), "%s", path);
    while (user != NULL && !unit_hides(path) && (slash = strrchr(parent, '/')) != NULL) {
        *slash = '\0';
        if (!is_within(parent, local->data) && stat(parent, &st) == 0 && !may_pass(&st, user))
            return vs_explain(-EACCES, why,
                              "the user " MACHINE_USER " cannot reach %s; run: chmod o+x '%s'",
                              path, parent);
    }
    r = unit_check_mounted(path, why);
    return r < 0 ? r : check_writable(path, why);
}

/* The disk of an embedded library has no name file. */
static bool holds_node(const char *path, const struct vs_id *cluster, const char *id)
{
    VS_AUTO_FREE char *name = NULL;
    struct vs_id whose, uuid;

    if (data_store_identify(path, &whose, &uuid) < 0 || vs_id_cmp(&whose, cluster) != 0)
        return false;
    if (cluster_ca_text(path, NODE_DIR_NAME_FILE, &name) < 0)
        return true;
    name[strcspn(name, "\n")] = '\0';
    return strcmp(name, id) == 0;
}

/* A node reads the keys of its bucket as the user, and sees no home directory. */
static int check_bucket(const char *path, char *why)
{
    const struct passwd *user = getpwnam(MACHINE_USER);
    struct s3_place place;
    struct stat st;

    if (s3_place_parse(path, &place, why) < 0)
        return -EINVAL;
    if (stat(place.keys, &st) == 0 &&
        (user == NULL || (st.st_uid == user->pw_uid && !unit_hides(place.keys))))
        return 0;
    return vs_explain(
        -EACCES, why,
        "the bucket %s needs a credentials file that belongs to the user " MACHINE_USER
        ", outside the home directories",
        path);
}

int directory_check_disk(const struct machine_local *local, const char *path,
                         const struct vs_id *cluster, const char *id, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *real = NULL;
    int r;

    if (s3_place_is(path))
        return check_bucket(path, why);
    real = realpath(path, NULL);
    r = real != NULL ? vs_dir_is_empty(AT_FDCWD, real) : -errno;
    if (real == NULL || r < 0)
        return vs_explain(-ENOENT, why,
                          "cannot use %.300s: %s; give an empty directory on a mounted disk", path,
                          vs_err_text(r));
    if (r == 0 && (id == NULL || !holds_node(real, cluster, id)))
        return vs_explain(-ENOTEMPTY, why, "%.300s is not empty%s; give an empty directory", path,
                          data_store_exists(real) ? ": it holds another node" : "");
    r = r == 1 ? node_dir_check_disk(real, why) : 0;
    if (r == 0)
        r = directory_check_access(local, real, why);
    return r < 0 ? r : check_hole_punching(real, why);
}

/* ---- changes ---- */

/* Takes over `fd`. The content comes first, so the user cannot rename anything during the walk. */
static int give_tree(int fd, const struct passwd *user, unsigned depth)
{
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *e;
    int r = dir == NULL ? -errno : depth > DEPTH_MAX ? -ELOOP : 0;

    while (r == 0 && (e = readdir(dir)) != NULL) {
        int child;

        if (is_dot(e->d_name) || strcmp(e->d_name, "lost+found") == 0)
            continue;
        child = openat(fd, e->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (child >= 0)
            r = give_tree(child, user, depth + 1);
        else if (fchownat(fd, e->d_name, user->pw_uid, user->pw_gid, AT_SYMLINK_NOFOLLOW) < 0)
            r = -errno;
    }
    if (r == 0 && fchown(fd, user->pw_uid, user->pw_gid) < 0)
        r = -errno;
    if (dir != NULL)
        closedir(dir);
    else if (fd >= 0)
        close(fd);
    return r;
}

static int explain_change(int err, const char *path, char *why)
{
    return vs_explain(err, why, "cannot give the user " MACHINE_USER " access to %.300s: %s", path,
                      vs_err_text(err));
}

int directory_give(const char *path, char why[VS_WHY_BYTES])
{
    const struct passwd *user = getpwnam(MACHINE_USER);
    int r = user != NULL ? give_tree(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), user, 0) : 0;

    return r < 0 ? explain_change(r, path, why) : 0;
}

int directory_allow_passage(const char *path, char why[VS_WHY_BYTES])
{
    const struct passwd *user = getpwnam(MACHINE_USER);
    struct stat st;

    if (user == NULL || stat(path, &st) < 0 || may_pass(&st, user))
        return 0;
    if (chmod(path, (st.st_mode & 07707) | S_IXGRP) < 0 || chown(path, (uid_t)-1, user->pw_gid) < 0)
        return explain_change(-errno, path, why);
    return 0;
}

bool directory_is_given(const char *path)
{
    const struct passwd *user = getpwnam(MACHINE_USER);
    struct stat st;

    return user != NULL && stat(path, &st) == 0 && st.st_uid == user->pw_uid;
}

int directory_remove(const char *path, char why[VS_WHY_BYTES])
{
    DIR *dir = opendir(path);
    const struct dirent *e;

    while (dir != NULL && (e = readdir(dir)) != NULL)
        if (!is_dot(e->d_name))
            (void)unlinkat(dirfd(dir), e->d_name, 0); /* rmdir() reports a failure. */
    if (dir != NULL)
        closedir(dir);
    if (rmdir(path) == 0 || errno == ENOENT)
        return 0;
    return vs_explain(-errno, why, "cannot remove %.300s: %s", path, strerror(errno));
}
