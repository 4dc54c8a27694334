/* probe: see the header. */
#include "fs/admin/copy/probe.h"
#include "common/base/cleanup.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

#define SAMPLE_TIME_S 1000000000
#define LIST_BYTES    256

struct probe {
    unsigned limits;
    mode_t mode; /* that the new file has got */
};

/* Whether a system call that has just returned `result` is one that the file system lacks. */
static bool is_unsupported(int result)
{
    return result < 0 && (errno == EOPNOTSUPP || errno == ENOSYS || errno == EPERM);
}

/* Most drivers report success, and change nothing. */
static bool drops_mode(int fd, mode_t mode)
{
    const int r = fchmod(fd, mode);
    struct stat st;

    if (r < 0)
        return is_unsupported(r);
    return fstat(fd, &st) == 0 && (st.st_mode & ACCESSPERMS) != mode;
}

static void probe_file(struct probe *p, int fd)
{
    const struct timespec times[2] = { { .tv_sec = SAMPLE_TIME_S }, { .tv_sec = SAMPLE_TIME_S } };
    struct stat st;

    if (fstat(fd, &st) == 0)
        p->mode = st.st_mode;
    if (drops_mode(fd, 0644) || drops_mode(fd, 0600))
        p->limits |= COPY_NO_MODES;
    if (copy_mark_unfinished(fd, times) == -EOPNOTSUPP)
        p->limits |= COPY_NO_XATTRS;
    if (is_unsupported(futimens(fd, times)))
        p->limits |= COPY_NO_TIMES;
    if (lseek(fd, (off_t)COPY_LARGE_FILE_BYTES, SEEK_SET) < 0 && errno == EINVAL)
        p->limits |= COPY_NO_LARGE_FILES;
}

/* `name` is a file in `dir`. */
static void probe_names(struct probe *p, int dir, const char *name)
{
    char second[COPY_NAME_BYTES], forbidden[COPY_NAME_BYTES + 1];

    copy_temporary_name(name, "", second);
    (void)unlinkat(dir, second, 0);
    if (is_unsupported(linkat(dir, name, dir, second, 0)))
        p->limits |= COPY_NO_HARD_LINKS;
    (void)unlinkat(dir, second, 0);
    if (is_unsupported(symlinkat(name, dir, second)))
        p->limits |= COPY_NO_SYMLINKS;
    (void)unlinkat(dir, second, 0);

    /* By default ntfs-3g accepts names that Windows then cannot open. */
    if ((p->limits & COPY_NO_MODES) != 0) {
        p->limits |= COPY_WINDOWS_NAMES;
        return;
    }
    snprintf(forbidden, sizeof(forbidden), "%s?", second);
    if (mknodat(dir, forbidden, S_IFREG | 0600, 0) < 0 && (errno == EINVAL || errno == ENOENT))
        p->limits |= COPY_WINDOWS_NAMES;
    (void)unlinkat(dir, forbidden, 0);
}

/* `source` is the locked source of an export, which keeps simultaneous probes apart. With "", only
 * the properties of a file are tried. Returns a negative errno if no file can be created. */
static int probe_directory(struct probe *p, int dir, const char *source)
{
    VS_AUTO_FD int unnamed = -1;
    char name[COPY_NAME_BYTES];
    struct stat before;
    int fd;

    if (fgetxattr(dir, "user.vstack.identity", NULL, 0) >= 0) /* A library keeps everything. */
        return 0;
    /* The native file systems of Linux have unnamed files, which leave no trace at all. */
    unnamed = openat(dir, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (unnamed >= 0) {
        probe_file(p, unnamed);
        if ((p->limits & COPY_NO_MODES) == 0)
            return 0;
    }
    if (fstat(dir, &before) < 0)
        return -errno;
    copy_temporary_name(source, "/probe", name); /* No entry has an absolute path. */
    (void)unlinkat(dir, name, 0);
    fd = openat(dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    probe_file(p, fd);
    close(fd); /* NFS and FUSE would only rename an open file. */
    if (source[0] != '\0')
        probe_names(p, dir, name);
    (void)unlinkat(dir, name, 0);
    /* exfat-fuse does not support UTIME_OMIT. */
    (void)futimens(dir, (struct timespec[]){ before.st_atim, before.st_mtim });
    return 0;
}

static void warn_of_limits(const struct copy_root *root)
{
    char list[LIST_BYTES] = "";

    for (const struct copy_limit_name *n = copy_limit_names; n->key != NULL; n++) {
        const size_t len = strlen(list);

        if (copy_has_limit(root, n->limit))
            snprintf(list + len, sizeof(list) - len, "%s%s", len > 0 ? ", " : "", n->text);
    }
    (void)cli_fail("warning: %s cannot keep %s%s", root->path, list,
                   copy_has_limit(root, COPY_NO_MODES)
                       ? "; whoever can read the disk can read every copy"
                       : "");
}

void copy_probe_export(struct copy *c)
{
    for (unsigned d = 0; d < c->destination_count; d++) {
        struct copy_root *root = &c->destinations[d];
        struct probe p = { 0 };
        const int r = probe_directory(&p, root->fd, c->sources->path);

        /* Where a copy can be made private, a refused attribute is an error of that one file. */
        if ((p.limits & COPY_NO_MODES) == 0)
            p.limits &= ~(unsigned)(COPY_NO_XATTRS | COPY_NO_TIMES);
        root->limits = p.limits;
        root->is_read_only = r == -EROFS;
        if (r < 0) /* Its subdirectories may be writable. */
            (void)cli_fail("warning: cannot create a file in %s: %s", root->path, strerror(-r));
        if (root->limits != 0)
            warn_of_limits(root);
    }
}

int copy_probe_check_mirror(const struct copy_root *destination)
{
    static const char remedy[] = "Use a disk with ext4, XFS or btrfs (formatting erases it), or "
                                 "copy the files to this one with vstackfs export";
    struct probe p = { 0 };
    struct mirror_mark mark;

    (void)probe_directory(&p, destination->fd, "");
    if ((p.limits & COPY_NO_XATTRS) != 0)
        return cli_fail("%s: it cannot hold a mirror, because its file system has no extended "
                        "attributes; nothing was copied. %s",
                        destination->path, remedy);
    if ((p.limits & COPY_NO_MODES) == 0)
        return 0;
    /* A mirror works if the mount options give the owner and mode that all its files have. The
     * defaults do not: they make every file executable. */
    if ((p.mode & S_IXUSR) != 0 && mirror_mark_read(destination->fd, &mark) < 0)
        return cli_fail("%s: it cannot hold a mirror, because its file system keeps no owners and "
                        "modes; nothing was copied. %s",
                        destination->path, remedy);
    (void)cli_fail("warning: %s gives all files the same owner and mode, so files with others "
                   "fail. %s",
                   destination->path, remedy);
    return 0;
}
