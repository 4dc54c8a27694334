/* A library for LD_PRELOAD that makes the superblock files of each node read like one hard disk:
 * one read at a time, at 200 MB/s, and 12 ms more for each read that does not continue the one
 * before. A gap that passes the head in less time is read through instead. The last 64 KiB that
 * were read count as cached, and so do the most recent record headers.
 *
 * Each directory has a struct disk in the file $SIMULATED_DISKS/INODE, where bench/seeks.sh reads
 * the counters. Writes are not simulated, nor are the direct reads of the scrub unless $SCRUB is
 * set. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define SEEK_NS        12000000
#define BYTE_NS        5
#define CACHED_BYTES   65536
#define CACHED_HEADERS 64
#define BLOCK_BYTES    4096
#define AHEAD_NS       1000000 /* the drive reads on for so long while the next request is made */
#define FDS_MAX        4096
#define NS_PER_S       1000000000

struct disk {
    uint64_t bytes, seeks;
    uint64_t gap_bytes, gaps; /* read through; `bytes` includes them */
    uint64_t file, head;      /* where the last read ended */
    int64_t busy_until_ns;
    struct {
        uint64_t file, at;
    } headers[CACHED_HEADERS];
    uint64_t header_count;
};

static struct {
    _Atomic(struct disk *) disk; /* NULL: no superblock file */
    _Atomic uint64_t file;
} fds[FDS_MAX];
static thread_local struct {
    uint64_t file, from, to;
} ahead; /* the last readahead() of this thread, which is cached */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards all disks */

static struct disk *disk_of(int fd)
{
    return fd >= 0 && fd < FDS_MAX ? fds[fd].disk : NULL;
}

static void attach(int dir_fd, int fd)
{
    struct stat dir, file;
    char path[4096];
    void *disk;
    int state_fd;

    if (fd >= FDS_MAX || fstat(dir_fd, &dir) < 0 || fstat(fd, &file) < 0)
        abort();
    snprintf(path, sizeof(path), "%s/%ju", getenv("SIMULATED_DISKS"), (uintmax_t)dir.st_ino);
    state_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (state_fd < 0 || ftruncate(state_fd, sizeof(struct disk)) < 0)
        abort();
    disk = mmap(NULL, sizeof(struct disk), PROT_READ | PROT_WRITE, MAP_SHARED, state_fd, 0);
    if (disk == MAP_FAILED)
        abort();
    close(state_fd);
    fds[fd].file = file.st_ino;
    fds[fd].disk = disk;
}

/* Say whether this block is cached. From now on it is. */
static bool header_is_cached(struct disk *d, uint64_t file, uint64_t at)
{
    bool is_cached = false;

    pthread_mutex_lock(&lock);
    for (unsigned i = 0; i < CACHED_HEADERS; i++)
        is_cached = is_cached || (d->headers[i].file == file && d->headers[i].at == at);
    d->headers[d->header_count % CACHED_HEADERS].file = file;
    d->headers[d->header_count++ % CACHED_HEADERS].at = at;
    pthread_mutex_unlock(&lock);
    return is_cached;
}

/* Queue a read behind those that the disk has accepted, and return when it ends. */
static int64_t schedule(struct disk *d, uint64_t file, uint64_t from, uint64_t to)
{
    struct timespec now;
    int64_t now_ns, end_ns;

    to += -to % BLOCK_BYTES;
    pthread_mutex_lock(&lock);
    clock_gettime(CLOCK_MONOTONIC, &now);
    now_ns = now.tv_sec * NS_PER_S + now.tv_nsec;
    if (file != d->file || from > d->head + SEEK_NS / BYTE_NS || from + CACHED_BYTES < d->head) {
        d->seeks++;
        d->busy_until_ns = (d->busy_until_ns > now_ns ? d->busy_until_ns : now_ns) + SEEK_NS;
        d->file = file;
        d->head = from;
    } else if (d->busy_until_ns < now_ns - AHEAD_NS) {
        d->busy_until_ns = now_ns - AHEAD_NS;
    }
    if (from > d->head) {
        d->gaps++;
        d->gap_bytes += from - d->head;
    }
    if (to > d->head) {
        d->bytes += to - d->head;
        d->busy_until_ns += (int64_t)(to - d->head) * BYTE_NS;
        d->head = to;
    }
    end_ns = d->busy_until_ns;
    pthread_mutex_unlock(&lock);
    return end_ns;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */
int openat(int dir_fd, const char *name, int flags, ...)
{
    va_list args;
    int fd;

    va_start(args, flags);
    fd = (int)syscall(SYS_openat, dir_fd, name, flags, va_arg(args, unsigned));
    va_end(args);
    if (fd >= 0 && strncmp(name, "sb-", 3) == 0 &&
        ((flags & O_DIRECT) == 0 || getenv("SCRUB") != NULL))
        attach(dir_fd, fd);
    return fd;
}

int close(int fd)
{
    struct disk *d = disk_of(fd);

    if (d != NULL) {
        fds[fd].disk = NULL;
        munmap(d, sizeof(*d));
    }
    return (int)syscall(SYS_close, fd);
}

static void wait_for_disk(int fd, uint64_t from, uint64_t to)
{
    int64_t end_ns = schedule(disk_of(fd), fds[fd].file, from, to);
    struct timespec end = { end_ns / NS_PER_S, end_ns % NS_PER_S };

    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR)
        continue;
}

static void read_unless_cached(int fd, uint64_t from, size_t bytes)
{
    struct disk *d = disk_of(fd);

    if (d != NULL && !(bytes == BLOCK_BYTES && header_is_cached(d, fds[fd].file, from)) &&
        !(fds[fd].file == ahead.file && from >= ahead.from && from < ahead.to))
        wait_for_disk(fd, from, from + bytes);
}

ssize_t readahead(int fd, off_t offset, size_t bytes)
{
    if (disk_of(fd) == NULL)
        return 0;
    if (bytes == BLOCK_BYTES) {
        read_unless_cached(fd, (uint64_t)offset, bytes);
        return 0;
    }
    ahead.file = fds[fd].file;
    ahead.from = (uint64_t)offset;
    ahead.to = ahead.from + bytes;
    wait_for_disk(fd, ahead.from, ahead.to);
    return 0;
}

ssize_t pread(int fd, void *dst, size_t bytes, off_t offset)
{
    read_unless_cached(fd, (uint64_t)offset, bytes);
    return syscall(SYS_pread64, fd, dst, bytes, offset);
}

ssize_t splice(int fd, off64_t *offset, int to_fd, off64_t *to_offset, size_t bytes, unsigned flags)
{
    ssize_t n = syscall(SYS_splice, fd, offset, to_fd, to_offset, bytes, flags);

    if (n > 0 && offset != NULL)
        read_unless_cached(fd, (uint64_t)(*offset - n), (size_t)n);
    return n;
}

/* A node asks with RWF_NOWAIT whether bytes are in the page cache. None are. */
ssize_t preadv2(int fd, const struct iovec *iov, int count, off_t offset, int flags)
{
    if (disk_of(fd) == NULL)
        return syscall(SYS_preadv2, fd, iov, count, offset, 0, flags);
    errno = EAGAIN;
    return -1;
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
