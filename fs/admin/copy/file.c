/* file: see the header. */
#include "fs/admin/copy/file.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/sha.h"
#include "common/os/text_file.h"
#include "fs/admin/copy/mirror_owners.h"
#include "fs/admin/copy/portable.h"
#include "fs/admin/copy/rules.h"
#include "fs/mount/report/safe.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

#define ACL_ACCESS        "system.posix_acl_access"
#define ACL_DEFAULT       "system.posix_acl_default"
#define USER_PREFIX       "user."
#define SAMBA_XATTR       "user.DOSATTRIB"
#define PAUSE_NS_MAX      (100 * VS_NS_PER_MS)
#define TIME_TOLERANCE_S  2 /* the resolution of FAT */
#define DIGESTS_BYTES_MAX (256u << 20)

const char *copy_fd_path(int fd, char ret[COPY_FD_PATH_BYTES])
{
    snprintf(ret, COPY_FD_PATH_BYTES, "/proc/self/fd/%d", fd);
    return ret;
}

/* `rest` is the path below this directory. O_PATH spares a mount two requests. */
static int open_on_the_way(int parent, const char *name, const char *rest, bool syncs)
{
    const int access = *rest == '\0' || syncs ? O_RDONLY : O_PATH;

    return openat(parent, name, access | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

int copy_open_directory(int root, const char *path, bool syncs)
{
    int fd = open_on_the_way(root, ".", path, syncs);

    while (fd >= 0) {
        const size_t len = strcspn(path, "/");
        const char *rest = path + len + (path[len] == '/');
        char name[COPY_NAME_BYTES];
        int next = -1, error;

        if (!syncs || fsync(fd) == 0) {
            if (len == 0)
                return fd;
            snprintf(name, sizeof(name), "%.*s", (int)len, path);
            next = open_on_the_way(fd, name, rest, syncs);
        }
        error = errno;
        close(fd);
        errno = error;
        fd = next;
        path = rest;
    }
    return -errno;
}

int copy_open(int dir, const char *name, struct stat *ret)
{
    VS_AUTO_FD int handle = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    char path[COPY_FD_PATH_BYTES];
    int fd;

    if (handle < 0 || mirror_owners_stat(handle, ret) < 0)
        return -errno;
    fd = S_ISREG(ret->st_mode) || S_ISDIR(ret->st_mode)
             ? open(copy_fd_path(handle, path), O_RDONLY | O_CLOEXEC)
             : fcntl(handle, F_DUPFD_CLOEXEC, 0);
    return fd < 0 ? -errno : fd;
}

int copy_rename(int dir, const char *from, const char *to)
{
    return copy_rename_between(dir, from, dir, to);
}

int copy_rename_between(int from_dir, const char *from, int dir, const char *to)
{
    struct stat st;

    if (renameat2(from_dir, from, dir, to, RENAME_NOREPLACE) == 0)
        return 0;
    if (errno != EINVAL)
        return -errno;
    /* NFS and some FUSE file systems lack the flag. */
    if (fstatat(dir, to, &st, AT_SYMLINK_NOFOLLOW) == 0)
        return -EEXIST;
    return errno == ENOENT && renameat(from_dir, from, dir, to) == 0 ? 0 : -errno;
}

/* ---- attributes ---- */

/* Returns the length of the value. -ENODATA also if the file system has no such attributes. */
static ssize_t xattr_get(int fd, const char *name, void *value)
{
    char path[COPY_FD_PATH_BYTES];
    const ssize_t len = getxattr(copy_fd_path(fd, path), name, value, value ? XATTR_SIZE_MAX : 0);

    if (len > 0 && value != NULL)
        mirror_owners_map_xattr(fd, name, value, (size_t)len);
    return len >= 0 ? len : errno == EOPNOTSUPP ? -ENODATA : -errno;
}

static bool xattr_matches(int from, int to, const char *name)
{
    VS_AUTO_FREE char *a = malloc(XATTR_SIZE_MAX), *b = malloc(XATTR_SIZE_MAX);
    const ssize_t len = a != NULL && b != NULL ? xattr_get(from, name, a) : -ENOMEM;

    return (len >= 0 || len == -ENODATA) && xattr_get(to, name, b) == len &&
           (len < 0 || memcmp(a, b, (size_t)len) == 0);
}

static bool xattr_is_copied(int fd, const char *name)
{
    VS_AUTO_FREE char *value = NULL;
    ssize_t len;

    if (strcmp(name, COPY_NFS4_ACL_XATTR) != 0)
        return copy_xattr_is_portable(name);
    value = malloc(XATTR_SIZE_MAX);
    len = value != NULL ? xattr_get(fd, name, value) : -ENOMEM;
    if (len < 0)
        return len != -ENODATA;
    return !copy_nfs4_acl_is_mode(value, (size_t)len);
}

/* Write the names of the attributes to copy, each with a NUL. Returns their total length. */
static ssize_t xattr_names(int fd, char *names)
{
    char path[COPY_FD_PATH_BYTES];
    ssize_t len, kept = 0;

    if (names == NULL)
        return -ENOMEM;
    len = listxattr(copy_fd_path(fd, path), names, XATTR_LIST_MAX);
    if (len < 0)
        return errno == EOPNOTSUPP ? 0 : -errno;
    for (ssize_t at = 0, n; at < len; at += n) {
        n = (ssize_t)strlen(names + at) + 1;
        if (!xattr_is_copied(fd, names + at))
            continue;
        memmove(names + kept, names + at, (size_t)n);
        kept += n;
    }
    return kept;
}

static bool is_user_xattr(const char *name)
{
    return strncmp(name, USER_PREFIX, strlen(USER_PREFIX)) == 0;
}

/* ACLs come last, because setting one grants access. */
static int xattrs_copy(int from, int to, bool skips_user_xattrs, char why[VS_WHY_BYTES])
{
    static const char *const acls[] = { ACL_DEFAULT, ACL_ACCESS };
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX), *value = malloc(XATTR_SIZE_MAX);
    const ssize_t len = value != NULL ? xattr_names(from, names) : -ENOMEM;
    char path[COPY_FD_PATH_BYTES];
    ssize_t at = 0;

    if (len < 0)
        return vs_explain((int)len, why, "cannot list its attributes: %s", strerror((int)-len));
    copy_fd_path(to, path);
    for (unsigned acl = 0; acl < 2;) {
        const bool is_listed = at < len;
        const char *name = is_listed ? names + at : acls[acl++];
        ssize_t n;

        at += is_listed ? (ssize_t)strlen(name) + 1 : 0;
        if (is_listed && (strcmp(name, ACL_ACCESS) == 0 || strcmp(name, ACL_DEFAULT) == 0))
            continue;
        if (skips_user_xattrs && is_user_xattr(name))
            continue;
        n = xattr_get(from, name, value);
        if (n >= 0)
            n = setxattr(path, name, value, (size_t)n, 0) < 0 ? -errno : 0;
        else if (n == -ENODATA) /* The copy may have inherited an ACL. */
            n = xattr_get(to, name, NULL) >= 0 && removexattr(path, name) < 0 ? -errno : 0;
        if (n < 0 && strcmp(name, COPY_NFS4_ACL_XATTR) == 0)
            return vs_explain((int)n, why,
                              "cannot copy its NFSv4 ACL, which names users or groups");
        if (n < 0)
            return vs_explain((int)n, why, "cannot copy the attribute %s: %s", name,
                              strerror((int)-n));
    }
    return 0;
}

bool copy_xattrs_match(int from, int to)
{
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX);
    const ssize_t len = xattr_names(from, names);

    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1)
        if (!xattr_matches(from, to, names + at))
            return false;
    return len >= 0;
}

int copy_xattrs_merge(int from, int to, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX), *value = malloc(XATTR_SIZE_MAX);
    const ssize_t len = value != NULL ? xattr_names(from, names) : -ENOMEM;
    char path[COPY_FD_PATH_BYTES];
    int differs = 0;

    if (len < 0)
        return vs_explain((int)len, why, "cannot list its attributes: %s", strerror((int)-len));
    for (const char *name = names; name < names + len; name += strlen(name) + 1) {
        ssize_t n;

        if (xattr_matches(from, to, name))
            continue;
        n = is_user_xattr(name) ? xattr_get(from, name, value) : -EPERM;
        if (n >= 0)
            n = setxattr(copy_fd_path(to, path), name, value, (size_t)n, XATTR_CREATE) < 0 ? -errno
                                                                                           : 0;
        if (n < 0 && n != -EEXIST)
            return vs_explain(-EEXIST, why, "the destination lacks its attribute %s", name);
        /* Samba stores each disk's own creation time there. */
        if (n == -EEXIST && strcmp(name, SAMBA_XATTR) != 0)
            differs =
                vs_explain(1, why, "its attribute %s: the destination has another value", name);
    }
    return differs;
}

int copy_xattrs_prune(int from, int to)
{
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX);
    const ssize_t len = xattr_names(to, names);
    char path[COPY_FD_PATH_BYTES];

    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1)
        if ((strncmp(names + at, "user.", 5) == 0 || strcmp(names + at, ACL_DEFAULT) == 0) &&
            xattr_get(from, names + at, NULL) == -ENODATA &&
            removexattr(copy_fd_path(to, path), names + at) < 0)
            return -errno;
    return len < 0 ? (int)len : 0;
}

static bool has_owner_and_mode(const struct stat *copy, const struct stat *st)
{
    return copy->st_mode == st->st_mode && copy->st_uid == st->st_uid && copy->st_gid == st->st_gid;
}

bool copy_attributes_match(int from, const struct stat *st, int to)
{
    struct stat copy;

    return fstat(to, &copy) == 0 && has_owner_and_mode(&copy, st) && copy_xattrs_match(from, to) &&
           xattr_matches(from, to, ACL_ACCESS);
}

bool copy_acl_is_missing(int from, int to)
{
    return xattr_get(from, ACL_ACCESS, NULL) != -ENODATA && !xattr_matches(from, to, ACL_ACCESS);
}

static int refused(char why[VS_WHY_BYTES], const char *what)
{
    const int error = errno;

    return vs_explain(-error, why, "cannot copy its %s: %s", what, strerror(error));
}

int copy_attributes(int from, const struct stat *st, int to, char why[VS_WHY_BYTES])
{
    const struct timespec times[2] = { st->st_atim, st->st_mtim };
    const bool has_mode = !S_ISLNK(st->st_mode);
    char path[COPY_FD_PATH_BYTES];
    struct stat copy;
    int r = 0;

    copy_fd_path(to, path);
    if (utimensat(AT_FDCWD, path, times, 0) < 0)
        r = refused(why, "times");
    /* This precedes the rest, because it clears capabilities and the set-user-id bit. */
    if (r == 0 && fchownat(to, "", st->st_uid, st->st_gid, AT_EMPTY_PATH) < 0)
        r = refused(why, "owner and group");
    if (r == 0)
        r = xattrs_copy(from, to, false, why);
    if (r == 0 && has_mode && chmod(path, st->st_mode & ALLPERMS) < 0)
        r = refused(why, "mode");
    if (r == 0 && (!copy_attributes_match(from, st, to) || fstat(to, &copy) < 0 ||
                   llabs((long long)copy.st_mtime - st->st_mtime) > TIME_TOLERANCE_S))
        r = vs_explain(-EOPNOTSUPP, why, "the destination does not keep its attributes");
    if (r < 0 && has_mode)
        (void)chmod(path, S_ISDIR(st->st_mode) ? 0700 : 0600);
    return r;
}

static int remove_user_xattrs(int fd)
{
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX);
    const ssize_t len = xattr_names(fd, names);
    char path[COPY_FD_PATH_BYTES];

    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1)
        if (is_user_xattr(names + at) && removexattr(copy_fd_path(fd, path), names + at) < 0)
            return -errno;
    return len < 0 ? (int)len : 0;
}

/* Returns 1 if one does not fit. */
static int add_user_xattrs(int from, int to, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX), *value = malloc(XATTR_SIZE_MAX);
    const ssize_t len = value != NULL ? xattr_names(from, names) : -ENOMEM;
    char path[COPY_FD_PATH_BYTES];
    int r = 0;

    if (len < 0)
        return vs_explain((int)len, why, "cannot list its attributes: %s", strerror((int)-len));
    for (const char *name = names; name < names + len; name += strlen(name) + 1) {
        ssize_t n = is_user_xattr(name) ? xattr_get(from, name, value) : -ENODATA;

        if (n >= 0)
            n = setxattr(copy_fd_path(to, path), name, value, (size_t)n, 0) < 0 ? -errno : 0;
        if (n == -ENOSPC || n == -E2BIG || n == -ERANGE)
            r = vs_explain(1, why, "the disk cannot store its attribute %s", name);
        else if (n < 0 && n != -ENODATA)
            return vs_explain((int)n, why, "cannot copy the attribute %s: %s", name,
                              strerror((int)-n));
    }
    return r;
}

/* ACLs share their space with the user attributes, and get it first. */
static int set_attributes_that_fit(int from, const struct stat *st, int to, char why[VS_WHY_BYTES])
{
    const bool has_mode = !S_ISLNK(st->st_mode);
    char path[COPY_FD_PATH_BYTES];
    struct stat copy;
    int r = remove_user_xattrs(to);

    copy_fd_path(to, path);
    if (r < 0)
        return vs_explain(r, why, "cannot update its attributes: %s", strerror(-r));
    if (fchownat(to, "", st->st_uid, st->st_gid, AT_EMPTY_PATH) < 0)
        return refused(why, "owner and group");
    r = xattrs_copy(from, to, true, why);
    if (r < 0)
        return r;
    if (has_mode && chmod(path, (st->st_mode & ALLPERMS) | S_IWUSR) < 0)
        return refused(why, "mode");
    r = add_user_xattrs(from, to, why);
    if (r < 0)
        return r;
    if ((has_mode && chmod(path, st->st_mode & ALLPERMS) < 0) || fstat(to, &copy) < 0)
        return refused(why, "mode");
    if (!has_owner_and_mode(&copy, st) || !xattr_matches(from, to, ACL_ACCESS))
        return vs_explain(-EOPNOTSUPP, why, "the destination does not keep its attributes");
    if (llabs((long long)copy.st_mtime - st->st_mtime) > TIME_TOLERANCE_S)
        return vs_explain(1, why, "the disk cannot store its modification time");
    return r;
}

int copy_attributes_that_fit(int from, const struct stat *st, int to, char why[VS_WHY_BYTES])
{
    char path[COPY_FD_PATH_BYTES];
    int r = copy_attributes(from, st, to, why);

    if (r < 0) /* It has set the times as far as that is possible. */
        r = set_attributes_that_fit(from, st, to, why);
    if (r < 0 && !S_ISLNK(st->st_mode))
        (void)chmod(copy_fd_path(to, path), S_ISDIR(st->st_mode) ? 0700 : 0600);
    return r;
}

void copy_accepted_attributes(int from, const struct stat *st, int to)
{
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX), *value = malloc(XATTR_SIZE_MAX);
    const ssize_t len = value != NULL ? xattr_names(from, names) : -ENOMEM;
    const struct timespec times[2] = { st->st_atim, st->st_mtim };
    char path[COPY_FD_PATH_BYTES];

    copy_fd_path(to, path);
    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1) {
        const ssize_t n = xattr_get(from, names + at, value);

        if (n >= 0 && is_user_xattr(names + at))
            (void)setxattr(path, names + at, value, (size_t)n, 0);
    }
    (void)utimensat(AT_FDCWD, path, times, 0);
}

int copy_mark_unfinished(int fd, const struct timespec *mtime)
{
    char text[48];
    const int len =
        snprintf(text, sizeof(text), "%lld.%09ld", (long long)mtime->tv_sec, mtime->tv_nsec);

    return fsetxattr(fd, COPY_UNFINISHED_XATTR, text, (size_t)len, 0) < 0 ? -errno : 0;
}

bool copy_is_unfinished(int fd, struct timespec *ret_mtime)
{
    char text[48] = "", *rest;
    struct timespec mtime;

    if (fgetxattr(fd, COPY_UNFINISHED_XATTR, text, sizeof(text) - 1) < 0)
        return false;
    mtime.tv_sec = strtoll(text, &rest, 10);
    mtime.tv_nsec = *rest == '.' ? strtol(rest + 1, NULL, 10) : -1;
    if (ret_mtime != NULL && mtime.tv_nsec >= 0 && mtime.tv_nsec <= 999999999)
        *ret_mtime = mtime;
    return true;
}

int copy_mark_finished(int fd)
{
    struct stat st;
    int r;

    if (fremovexattr(fd, COPY_UNFINISHED_XATTR) == 0)
        return 0;
    /* Its owner needs write permission for that. */
    if (errno != EACCES || fstat(fd, &st) < 0 || fchmod(fd, (st.st_mode & ALLPERMS) | 0200) < 0)
        return -errno;
    r = fremovexattr(fd, COPY_UNFINISHED_XATTR) < 0 ? -errno : 0;
    return fchmod(fd, st.st_mode & ALLPERMS) < 0 ? -errno : r;
}

/* ---- content ---- */

/* Write the bytes from `start` to `end`, except where `from` has a hole. */
static int write_extents(int from, int to, const uint8_t *bytes, off_t start, off_t end)
{
    for (off_t at = start; at < end;) {
        off_t data = lseek(from, at, SEEK_DATA), hole;
        int r;

        if (data >= end || (data < 0 && errno == ENXIO))
            break;
        data = data < at ? at : data;
        hole = lseek(from, data, SEEK_HOLE);
        at = hole <= data || hole > end ? end : hole;
        if (lseek(to, data, SEEK_SET) < 0)
            return -errno;
        r = fd_write_all(to, bytes + (data - start), (size_t)(at - data));
        if (r < 0)
            return r;
    }
    return 0;
}

void copy_pace(struct copy_meter meter, int64_t began_ns, size_t bytes)
{
    while (meter.bytes_per_s > 0 && !*meter.is_stopped) {
        const int64_t left_ns = began_ns + (int64_t)(bytes * VS_NS_PER_S / meter.bytes_per_s) -
                                vs_now_ns(&vs_clock_system);

        if (left_ns <= 0)
            return;
        usleep((useconds_t)((left_ns < PAUSE_NS_MAX ? left_ns : PAUSE_NS_MAX) / 1000));
    }
}

/* Return where the hole at `at` ends, which is `at` if there is none or that is unknown. */
static uint64_t end_of_hole(int fd, uint64_t at)
{
    const off_t data = lseek(fd, (off_t)at, SEEK_DATA);
    struct stat st;

    if (data >= 0)
        return (uint64_t)data;
    return errno == ENXIO && fstat(fd, &st) == 0 ? (uint64_t)st.st_size : at;
}

/* Read a range into `bytes`, and write its digest. */
static int read_range(int from, uint64_t at, uint8_t *bytes, size_t len,
                      uint8_t ret[VS_SHA256_BYTES], char why[VS_WHY_BYTES])
{
    const ssize_t n = lseek(from, (off_t)at, SEEK_SET) < 0 ? -errno : fd_read_all(from, bytes, len);

    if (n != (ssize_t)len)
        return vs_explain(-EIO, why, "cannot read it: %s",
                          n < 0 ? strerror((int)-n) : "it has become shorter");
    vs_sha256(bytes, len, ret);
    return 0;
}

/* A library stores the owner, mode and times in one commit with the content if they precede the
 * sync. But it takes only a few extended attributes for a file that is not committed. */
static int sync_if_xattrs_follow(int from, int to)
{
    VS_AUTO_FREE char *names = malloc(XATTR_LIST_MAX);

    return xattr_names(from, names) != 0 && fsync(to) < 0 ? -errno : 0;
}

int copy_content(int from, uint64_t size, int to, struct vs_buf *digests, struct copy_meter meter,
                 char why[VS_WHY_BYTES])
{
    const size_t range = size < SAFE_RANGE_BYTES ? size : SAFE_RANGE_BYTES;
    VS_AUTO_FREE uint8_t *bytes = malloc(range + 1);
    const bool skips_holes = !meter.reads_holes && size > range;
    uint8_t digest[VS_SHA256_BYTES], hole_digest[VS_SHA256_BYTES];
    bool has_hole_digest = false;
    uint64_t hole_end = 0;
    struct stat st;
    int r = bytes != NULL ? 0 : -ENOMEM;

    for (uint64_t at = 0; r == 0 && at < size; at += range) {
        const size_t len = size - at < range ? size - at : range;
        const int64_t began_ns = vs_now_ns(&vs_clock_system);
        bool is_hole;

        if (*meter.is_stopped)
            return vs_explain(-ECANCELED, why, "interrupted");
        if (skips_holes && hole_end <= at)
            hole_end = end_of_hole(from, at);
        is_hole = len == range && hole_end >= at + len;
        if (is_hole && !has_hole_digest) {
            memset(bytes, 0, range);
            vs_sha256(bytes, range, hole_digest);
            has_hole_digest = true;
        }
        if (!is_hole && read_range(from, at, bytes, len, digest, why) < 0)
            return -EIO;
        r = vs_buf_append(digests, is_hole ? hole_digest : digest, sizeof(digest),
                          DIGESTS_BYTES_MAX);
        if (r == 0 && to >= 0 && !is_hole)
            r = write_extents(from, to, bytes, (off_t)at, (off_t)(at + len));
        if (meter.bytes != NULL)
            *meter.bytes += len;
        copy_pace(meter, began_ns, is_hole ? 0 : len);
    }
    if (r == 0 && to >= 0 &&
        (fstat(to, &st) < 0 || ((uint64_t)st.st_size < size && ftruncate(to, (off_t)size) < 0)))
        r = -errno;
    if (r == 0 && to >= 0)
        r = sync_if_xattrs_follow(from, to);
    return r < 0 ? vs_explain(r, why, "cannot write the copy: %s", strerror(-r)) : 0;
}
