/* mount_point: prepares directories for mounts, and finds mounts. */
#include "fs/mount/point/mount_point.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/child.h"
#include "common/os/dir.h"
#include "common/os/mount_table.h"
#include "fs/mount/point/connection.h"
#include "fs/mount/point/mount_ask.h"
#include "fs/mount/point/mount_unit.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#define EMPTY_TREE_DEPTH_MAX 32
#define MOUNT_STACK_MAX      16 /* number of dead mounts on the same directory that are removed */

void mount_point_resolve(const char *path, char ret[MOUNT_POINT_PATH_BYTES])
{
    VS_AUTO_FREE char *real = NULL;
    VS_AUTO_FREE char *copy = NULL;
    size_t len = strlen(path);
    char *name;

    /* With a slash at the end, realpath() would send a request to a mount on that path. */
    while (len > 1 && path[len - 1] == '/')
        len--;
    copy = strndup(path, len);
    real = realpath(copy != NULL ? copy : path, NULL);
    snprintf(ret, MOUNT_POINT_PATH_BYTES, "%s", real != NULL ? real : path);
    if (real != NULL || copy == NULL)
        return;
    /* realpath() fails on a dead mount, but not on its parent directory. */
    name = strrchr(copy, '/');
    name = name != NULL ? name + 1 : copy;
    if (name[0] == '\0' || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return;
    if (name == copy) {
        real = realpath(".", NULL);
    } else {
        name[-1] = '\0';
        real = realpath(copy[0] != '\0' ? copy : "/", NULL);
    }
    if (real != NULL)
        snprintf(ret, MOUNT_POINT_PATH_BYTES, "%s/%s", strcmp(real, "/") == 0 ? "" : real, name);
}

int mount_point_each(mount_point_fn *fn, void *arg)
{
    return mount_table_each(MOUNT_TABLE_OWN, MOUNT_POINT_FSTYPE, fn, arg);
}

int mount_point_each_of(pid_t pid, mount_point_fn *fn, void *arg)
{
    char mountinfo[64];

    snprintf(mountinfo, sizeof(mountinfo), "/proc/%d/mountinfo", (int)pid);
    return mount_table_each(mountinfo, MOUNT_POINT_FSTYPE, fn, arg);
}

struct mount_wanted {
    const char *path, *data; /* one of them is searched for, the other is NULL */
    char *found;             /* memory for the other one */
    long user;
    bool is_there;
};

/* Compare one mount. The last match counts, because that mount is on top. */
static int mount_is(void *arg, const struct mount_line *mount)
{
    struct mount_wanted *w = arg;
    bool by_path = w->path != NULL;

    if (strcmp(by_path ? w->path : w->data, by_path ? mount->path : mount->source) != 0)
        return 0;
    snprintf(w->found, MOUNT_POINT_PATH_BYTES, "%s", by_path ? mount->source : mount->path);
    w->user = mount->user;
    w->is_there = true;
    return 0;
}

bool mount_point_find(const char *path, char data[MOUNT_POINT_PATH_BYTES], long *ret_user)
{
    struct mount_wanted w = { .path = path, .found = data };

    if (mount_point_each(mount_is, &w) < 0 || !w.is_there)
        return false;
    *ret_user = w.user;
    return true;
}

bool mount_point_of(const char *data, char path[MOUNT_POINT_PATH_BYTES])
{
    struct mount_wanted w = { .data = data, .found = path };

    return mount_point_each(mount_is, &w) == 0 && w.is_there;
}

bool mount_point_is_ours(const char *path)
{
    char data[MOUNT_POINT_PATH_BYTES];
    long user;

    return mount_point_find(path, data, &user);
}

int mount_point_set_flags(const char *path, unsigned long flags)
{
    return mount(NULL, path, NULL, MS_REMOUNT | flags, NULL) < 0 ? -errno : 0;
}

int mount_point_detach(const char *path, bool lazy)
{
    const char *const argv[] = { "fusermount3", lazy ? "-uqz" : "-uq", "--", path, NULL };
    sigset_t blocked; /* A signal that stops the mount must not interrupt its unmount. */
    const struct vs_spawn spawn = {
        .program = argv[0], .argv = argv, .env = environ, .blocked = &blocked, .searches_path = true
    };
    char data[MOUNT_POINT_PATH_BYTES];
    long user = -1;
    pid_t pid;
    int r;

    if (getuid() == 0) {
        r = umount2(path, (lazy ? MNT_DETACH : 0) | UMOUNT_NOFOLLOW) < 0 ? -errno : 0;
        return r;
    }
    if (mount_point_find(path, data, &user) && user != (long)getuid())
        return -EPERM;
    pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    r = vs_child_spawn(&spawn, &pid);
    if (r == 0)
        r = vs_child_wait(pid);
    return r > 0 ? -EBUSY : r;
}

/* Docker creates the missing source of a bind mount. Such directories hide nothing. */
static bool is_tree_without_files(const void *depth, int dir_fd, const char *name)
{
    const unsigned next_depth = *(const unsigned *)depth + 1;
    struct statx st;

    if (next_depth > EMPTY_TREE_DEPTH_MAX)
        return false;
    if (statx(dir_fd, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC, STATX_TYPE,
              &st) < 0)
        return false;
    if (!S_ISDIR(st.stx_mode) || (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
        return false;
    if (strcmp(name, VS_LOST_AND_FOUND) == 0) /* The path is the top of a disk. */
        return false;
    return vs_dir_has_only_matching(dir_fd, name, is_tree_without_files, &next_depth, NULL) == 1;
}

int mount_point_hides_nothing(const char *path, char ret_other[NAME_MAX + 1])
{
    const unsigned depth = 0;

    return vs_dir_has_only_matching(AT_FDCWD, path, is_tree_without_files, &depth, ret_other);
}

static int mount_point_check_empty(const char *path, char *why)
{
    char other[NAME_MAX + 1];
    const int empty = mount_point_hides_nothing(path, other);

    if (empty < 0) {
        int err = -empty;

        vs_why_printf(why, "cannot mount on %.300s: %s%s", path, strerror(err),
                      err == ENOENT    ? "; create it with mkdir"
                      : err == ENOTDIR ? "; choose an empty directory"
                                       : "");
        return -err;
    }
    if (!empty)
        vs_why_printf(why,
                      "%.200s is not empty: mounting would hide its files (%.100s); move them "
                      "away, or choose an empty directory",
                      path, other);
    return empty ? 0 : -ENOTEMPTY;
}

/* Detach the topmost mount on `path`, unless it may be alive. */
static int remove_dead_mount(const char *path, const char *data, char why[VS_WHY_BYTES])
{
    int r = mount_ask_state(path, data);

    if (r == MOUNT_ALIVE && mount_unit_has_data(data))
        return vs_explain(-EBUSY, why,
                          "%.300s is mounted already, by vstackfs.service; to change its options, "
                          "edit " MOUNT_UNIT_CONF " and run " MOUNT_UNIT_RESTART,
                          path);
    if (r == MOUNT_ALIVE || r == MOUNT_SILENT) {
        vs_why_printf(why,
                      "%.300s is mounted already%s; unmount it first: vstackfs umount %s%.100s",
                      path, r == MOUNT_SILENT ? ", and does not respond" : "",
                      r == MOUNT_SILENT ? "--force " : "", path);
        return -EBUSY;
    }
    if (r < 0) {
        vs_why_printf(why, "cannot check the mount on %.300s: %s", path, vs_err_text(r));
        return r;
    }
    r = r == MOUNT_ABANDONED ? connection_cut(path) : mount_point_detach(path, true);
    if (r < 0)
        vs_why_printf(why, "a dead mount is on %.300s and cannot be unmounted: %s", path,
                      vs_err_text(r));
    return r;
}

int mount_point_prepare(const char *path, char why[VS_WHY_BYTES])
{
    char real[MOUNT_POINT_PATH_BYTES], data[MOUNT_POINT_PATH_BYTES];
    long user;

    mount_point_resolve(path, real);
    for (unsigned n = 0; n < MOUNT_STACK_MAX && mount_point_find(real, data, &user); n++) {
        int r = remove_dead_mount(real, data, why);

        if (r < 0)
            return r;
        vs_info("mount %s: its process had exited -> unmounted, mounting again", real);
    }
    return mount_point_check_empty(real, why);
}
