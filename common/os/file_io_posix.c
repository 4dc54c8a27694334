/* struct vs_io on openat(2), relative to one directory descriptor.
 *
 * Happy path: each call is one system call, repeated until all bytes are transferred.
 * Failure modes: an interrupted call (EINTR) is repeated, except fdatasync and fsync: after any
 * error of those nobody knows what is on the disk (see file_io.h), so the error is returned to the
 * caller. A write that makes no progress is -EIO. */
#include "common/os/file_io_posix.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/list.h"
#include "common/os/device.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#define FILE_MODE 0600 /* Only the owner of the store may read the stored data. */

struct posix_io {
    struct vs_io io;
    int dir_fd;
    bool is_read_only;
    own_file_fn *is_own; /* NULL: files are not examined */
    pthread_mutex_t lock;
    struct device_identity device; /* found at the first use, under `lock` */
    _Atomic uint64_t reads, slow_reads, failed_reads;
};

struct posix_file {
    struct vs_file file;
    struct posix_io *io;
    int fd;
    char name[VS_IO_NAME_BYTES_MAX + 1];
    _Atomic off_t own_bytes; /* its size when it was last known to be V-Stack's own */
};

/* To a store, a quota that is used up is a full disk. */
static int last_error(void)
{
    return errno == EDQUOT ? -ENOSPC : -errno;
}

static int io_dir_fd(const struct vs_io *io)
{
    return vs_container_of(io, struct posix_io, io)->dir_fd;
}

static bool io_is_read_only(const struct vs_io *io)
{
    return vs_container_of(io, struct posix_io, io)->is_read_only;
}

static int file_fd(const struct vs_file *f)
{
    return vs_container_of(f, struct posix_file, file)->fd;
}

/* Open a file so that reads do not update its access time, which would wake a sleeping disk. Only
 * the owner of a file may ask for that. */
static int open_noatime(int dir_fd, const char *name, int flags)
{
    int fd = openat(dir_fd, name, flags | O_NOATIME, FILE_MODE);

    return fd < 0 && errno == EPERM ? openat(dir_fd, name, flags, FILE_MODE) : fd;
}

static int posix_open(struct vs_io *io, const char *name, unsigned how, struct vs_file **ret)
{
    int flags = O_CLOEXEC | O_NOFOLLOW;
    struct posix_file *f;
    int fd;

    if ((how & VS_IO_WRITE) != 0 && io_is_read_only(io))
        return -EROFS;
    flags |= (how & VS_IO_WRITE) != 0 ? O_RDWR : O_RDONLY;
    flags |= (how & VS_IO_CREATE) != 0 ? O_CREAT | O_EXCL : 0;
    flags |= (how & VS_IO_DIRECT) != 0 ? O_DIRECT : 0;

    f = malloc(sizeof(*f));
    if (f == NULL)
        return -ENOMEM;
    do
        fd = open_noatime(io_dir_fd(io), name, flags);
    while (fd < 0 && errno == EINTR);
    if (fd < 0) {
        int r = last_error();

        free(f);
        return r;
    }
    *f = (struct posix_file){ .io = vs_container_of(io, struct posix_io, io), .fd = fd };
    snprintf(f->name, sizeof(f->name), "%s", name);
    *ret = &f->file;
    return 0;
}

static int posix_fd(struct vs_file *f)
{
    return file_fd(f);
}

static void posix_close(struct vs_file *file)
{
    struct posix_file *f = vs_container_of(file, struct posix_file, file);

    close(f->fd);
    free(f);
}

/* Say whether the file ends at this offset or before it. */
static bool ends_at(const struct vs_file *f, uint64_t offset)
{
    struct stat st;

    return fstat(file_fd(f), &st) == 0 && (uint64_t)st.st_size <= offset;
}

static int64_t pread_all(struct vs_file *f, void *dst, size_t len, uint64_t offset)
{
    size_t done = 0;

    while (done < len) {
        ssize_t n = pread(file_fd(f), (uint8_t *)dst + done, len - done, (off_t)(offset + done));

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return last_error();
        if (n == 0)
            break;
        done += (size_t)n;
        /* A direct read that ends within a block cannot be continued: the next offset would be
         * unaligned. At the end of the file such a read is complete; anywhere else it is an
         * error. */
        if ((f->how & VS_IO_DIRECT) != 0 && done % VS_IO_BLOCK_BYTES != 0)
            return ends_at(f, offset + done) ? (int64_t)done : -EIO;
    }
    return (int64_t)done;
}

static int64_t posix_pread(struct vs_file *f, void *dst, size_t len, uint64_t offset)
{
    struct posix_io *p = vs_container_of(f, struct posix_file, file)->io;
    const int64_t began_ns = vs_now_ns(&vs_clock_system), result = pread_all(f, dst, len, offset);

    p->reads++;
    if (result == -EIO)
        p->failed_reads++;
    if (vs_now_ns(&vs_clock_system) - began_ns > VS_IO_SLOW_MS * VS_NS_PER_MS)
        p->slow_reads++;
    return result;
}

/* Take `written` bytes off the front of iov[0 .. count). Returns the index of the first entry that
 * has bytes left. */
static int iov_advance(struct iovec *iov, int count, size_t written)
{
    int first = 0;

    while (first < count && written >= iov[first].iov_len)
        written -= iov[first++].iov_len;
    if (first < count) {
        iov[first].iov_base = (uint8_t *)iov[first].iov_base + written;
        iov[first].iov_len -= written;
    } else {
        VS_ASSERT(written == 0);
    }
    return first;
}

/* Call this before a name is unlinked or replaced. Returns 1 if its file was set aside. */
static int guard_name(struct vs_io *io, const char *name)
{
    const struct posix_io *p = vs_container_of(io, struct posix_io, io);

    return p->is_own != NULL ? foreign_file_set_aside(p->dir_fd, name, p->is_own) : 0;
}

/* Call this before a file is changed. cp(1) overwrites a file in place, even an open one. */
static int guard_file(struct vs_file *file)
{
    struct posix_file *f = vs_container_of(file, struct posix_file, file);
    struct stat st;
    int r;

    if (f->io->is_own == NULL)
        return 0;
    if (fstat(f->fd, &st) < 0)
        return last_error();
    if (st.st_size == f->own_bytes)
        return 0;
    r = f->io->is_own(f->name, f->fd);
    if (r < 0)
        return r;
    if (r == 0) {
        r = guard_name(&f->io->io, f->name);
        return r < 0 ? r : -ENOENT;
    }
    f->own_bytes = st.st_size;
    return 0;
}

static int posix_pwritev(struct vs_file *f, const struct iovec *iov, int iovcnt, uint64_t offset)
{
    struct iovec rest[VS_IO_IOV_MAX];
    const int r = guard_file(f);
    int first = 0;

    VS_ASSERT(iovcnt <= VS_IO_IOV_MAX);
    if (r < 0)
        return r;
    memcpy(rest, iov, (size_t)iovcnt * sizeof(*iov));
    first = iov_advance(rest, iovcnt, 0); /* This call skips empty entries at the front. */
    while (first < iovcnt) {
        ssize_t n = pwritev(file_fd(f), rest + first, iovcnt - first, (off_t)offset);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return last_error();
        if (n == 0)
            return -EIO;
        offset += (uint64_t)n;
        first += iov_advance(rest + first, iovcnt - first, (size_t)n);
    }
    return 0;
}

static int posix_fdatasync(struct vs_file *f)
{
    return fdatasync(file_fd(f)) < 0 ? last_error() : 0;
}

static int do_fallocate(struct vs_file *f, int mode, uint64_t offset, uint64_t len)
{
    int r = guard_file(f);

    if (r < 0)
        return r;
    do
        r = fallocate(file_fd(f), mode, (off_t)offset, (off_t)len);
    while (r < 0 && errno == EINTR);
    if (r == 0)
        return 0;
    return errno == ENOSYS ? -EOPNOTSUPP : last_error();
}

static int posix_allocate(struct vs_file *file, uint64_t offset, uint64_t len)
{
    struct posix_file *f = vs_container_of(file, struct posix_file, file);
    const int r = do_fallocate(file, 0, offset, len);

    if (r == 0 && f->own_bytes < (off_t)(offset + len)) /* This saves reading the new zeros. */
        f->own_bytes = (off_t)(offset + len);
    return r;
}

static int posix_punch(struct vs_file *f, uint64_t offset, uint64_t len)
{
    return do_fallocate(f, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, len);
}

static int posix_truncate(struct vs_file *f, uint64_t file_bytes)
{
    int r = guard_file(f);

    if (r < 0)
        return r;
    do
        r = ftruncate(file_fd(f), (off_t)file_bytes);
    while (r < 0 && errno == EINTR);
    return r < 0 ? last_error() : 0;
}

static int posix_size(struct vs_file *f, uint64_t *ret_bytes)
{
    struct stat st;

    if (fstat(file_fd(f), &st) < 0)
        return last_error();
    *ret_bytes = (uint64_t)st.st_size;
    return 0;
}

static int posix_linked(struct vs_file *f)
{
    struct stat st, dir_st;

    if (fstat(file_fd(f), &st) < 0 || fstat(io_dir_fd(f->io), &dir_st) < 0)
        return last_error();
    return st.st_nlink > 0 && dir_st.st_nlink > 0;
}

static void posix_drop_cache(struct vs_file *f, uint64_t offset, uint64_t len)
{
    /* POSIX_FADV_DONTNEED skips dirty pages, so their write-back is started first. */
    (void)sync_file_range(file_fd(f), (off_t)offset, (off_t)len, SYNC_FILE_RANGE_WRITE);
    (void)posix_fadvise(file_fd(f), (off_t)offset, (off_t)len, POSIX_FADV_DONTNEED);
}

static int posix_unlink(struct vs_io *io, const char *name)
{
    const int r = io_is_read_only(io) ? -EROFS : guard_name(io, name);

    if (r != 0)
        return r < 0 ? r : 0;
    return unlinkat(io_dir_fd(io), name, 0) < 0 ? last_error() : 0;
}

static int posix_rename(struct vs_io *io, const char *from, const char *to)
{
    const int r = io_is_read_only(io) ? -EROFS : guard_name(io, to);

    if (r < 0)
        return r;
    return renameat(io_dir_fd(io), from, io_dir_fd(io), to) < 0 ? last_error() : 0;
}

static int posix_sync_dir(struct vs_io *io)
{
    return fsync(io_dir_fd(io)) < 0 ? last_error() : 0;
}

static int list_entries(struct vs_io *io, DIR *dir, vs_io_list_fn *fn, void *arg)
{
    for (;;) {
        const struct dirent *entry;
        struct stat st;
        int r;

        errno = 0;
        entry = readdir(dir);
        if (entry == NULL)
            return last_error();
        if (strlen(entry->d_name) > VS_IO_NAME_BYTES_MAX || entry->d_type == DT_DIR)
            continue;
        if (fstatat(io_dir_fd(io), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
            /* another process unlinked the file after readdir() had returned it */
            if (errno == ENOENT)
                continue;
            return last_error();
        }
        if (!S_ISREG(st.st_mode))
            continue;
        r = fn(arg, entry->d_name, (uint64_t)st.st_size);
        if (r != 0)
            return r;
    }
}

static int posix_list(struct vs_io *io, vs_io_list_fn *fn, void *arg)
{
    DIR *dir;
    int fd, r;

    /* fdopendir() takes over its descriptor, and two lists must not share a position. So each list
     * opens the directory again. */
    fd = openat(io_dir_fd(io), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return last_error();
    dir = fdopendir(fd);
    if (dir == NULL) {
        r = last_error();
        close(fd);
        return r;
    }
    r = list_entries(io, dir, fn, arg);
    closedir(dir);
    return r;
}

static int posix_space(struct vs_io *io, struct vs_io_space *ret)
{
    struct posix_io *p = vs_container_of(io, struct posix_io, io);
    struct statfs vfs;

    if (fstatfs(p->dir_fd, &vfs) < 0)
        return last_error();
    VS_LOCK_SCOPE(&p->lock);
    if (p->device.disks.count == 0)
        device_identify(p->dir_fd, &p->device);
    /* f_bavail leaves out the blocks reserved for root, which f_bfree counts. They are for the
     * system, also when this program runs as root. */
    *ret = (struct vs_io_space){
        .total_bytes = (uint64_t)vfs.f_blocks * (uint64_t)vfs.f_frsize,
        .free_bytes = (uint64_t)vfs.f_bavail * (uint64_t)vfs.f_frsize,
        .device = p->device.pool,
        .disks = p->device.disks,
        .reads = { p->reads, p->slow_reads, p->failed_reads },
        .frees_whole_extents = (uint32_t)vfs.f_type == BTRFS_SUPER_MAGIC,
        .disk_type = p->device.type,
        .standby_s = p->device.type == DISK_HDD ? p->device.standby_s : 0,
    };
    memcpy(ret->disk_names, p->device.names, sizeof(ret->disk_names));
    return device_poll("", &p->device, &ret->io_count);
}

static void posix_free(struct vs_io *io)
{
    struct posix_io *p = vs_container_of(io, struct posix_io, io);

    close(p->dir_fd);
    free(p);
}

static const struct vs_io_ops posix_ops = {
    .open = posix_open,
    .close = posix_close,
    .pread = posix_pread,
    .pwritev = posix_pwritev,
    .fdatasync = posix_fdatasync,
    .allocate = posix_allocate,
    .punch = posix_punch,
    .truncate = posix_truncate,
    .size = posix_size,
    .linked = posix_linked,
    .drop_cache = posix_drop_cache,
    .fd = posix_fd,
    .unlink = posix_unlink,
    .rename = posix_rename,
    .sync_dir = posix_sync_dir,
    .list = posix_list,
    .space = posix_space,
    .free = posix_free,
};

int vs_io_posix_new(struct vs_io **ret, const char *path)
{
    struct posix_io *p;

    p = malloc(sizeof(*p));
    if (p == NULL)
        return -ENOMEM;
    *p = (struct posix_io){ .io.ops = &posix_ops, .lock = PTHREAD_MUTEX_INITIALIZER };
    p->dir_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (p->dir_fd < 0) {
        int r = last_error();

        free(p);
        return r;
    }
    *ret = &p->io;
    return 0;
}

int vs_io_posix_new_read_only(struct vs_io **ret, const char *path)
{
    const int r = vs_io_posix_new(ret, path);

    if (r == 0)
        vs_container_of(*ret, struct posix_io, io)->is_read_only = true;
    return r;
}

int vs_io_posix_new_guarded(struct vs_io **ret, const char *path, own_file_fn *is_own)
{
    const int r = vs_io_posix_new(ret, path);

    if (r == 0)
        vs_container_of(*ret, struct posix_io, io)->is_own = is_own;
    return r;
}
