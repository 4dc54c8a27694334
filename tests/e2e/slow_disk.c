/* slow_disk: presents a disk image as a file that is as slow as a hard disk, for a loop device.
 *
 *   slow_disk IMAGE MB_PER_S SEEK_MS FILE
 *
 * FILE must exist, and is the mount point. One request is served at a time. It takes SEEK_MS unless
 * it continues the previous one, and a gap that passes the head in less time is read through. A
 * flush costs nothing. The attribute user.seeks of FILE counts the seeks. The program ends when
 * FILE is unmounted. */
#define FUSE_USE_VERSION 31

#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S  INT64_C(1000000000)
#define NS_PER_MS INT64_C(1000000)
/* A request that comes so soon after the previous one has been waiting in the loop device. */
#define QUEUED_NS NS_PER_MS

static struct {
    int fd;
    int64_t mb_per_s, seek_ns;
    off_t head;      /* where the previous request ended */
    int64_t done_ns; /* when it ended */
    unsigned long seeks;
} disk;

static int64_t now_ns(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * NS_PER_S + t.tv_nsec;
}

static int64_t transfer_ns(int64_t bytes)
{
    return bytes * 1000 / disk.mb_per_s;
}

static void schedule(off_t offset, size_t bytes)
{
    const int64_t gap_ns = transfer_ns(offset - disk.head), arrival_ns = now_ns();
    const bool is_seek = offset < disk.head || gap_ns >= disk.seek_ns;

    if (arrival_ns > disk.done_ns + QUEUED_NS)
        disk.done_ns = arrival_ns;
    disk.done_ns += is_seek ? disk.seek_ns : gap_ns;
    disk.seeks += is_seek;
    disk.done_ns += transfer_ns((int64_t)bytes);
    disk.head = offset + (off_t)bytes;
}

/* Wait until the request is due, and convert the result of its system call. */
static int finish(ssize_t result)
{
    const struct timespec due = { disk.done_ns / NS_PER_S, disk.done_ns % NS_PER_S };

    if (result < 0)
        return -errno;
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, NULL);
    return (int)result;
}

static int disk_getattr(const char *path, struct stat *ret, struct fuse_file_info *fi)
{
    (void)path;
    (void)fi;
    return fstat(disk.fd, ret) < 0 ? -errno : 0;
}

static int disk_getxattr(const char *path, const char *name, char *value, size_t bytes)
{
    char text[32];
    const int length = snprintf(text, sizeof(text), "%lu", disk.seeks);

    (void)path;
    if (strcmp(name, "user.seeks") != 0)
        return -ENODATA;
    if (bytes == 0)
        return length;
    if (bytes < (size_t)length)
        return -ERANGE;
    memcpy(value, text, (size_t)length);
    return length;
}

static int disk_open(const char *path, struct fuse_file_info *fi)
{
    (void)path;
    fi->direct_io = 1;
    return 0;
}

static int disk_read(const char *path, char *buf, size_t bytes, off_t offset,
                     struct fuse_file_info *fi)
{
    (void)path;
    (void)fi;
    schedule(offset, bytes);
    return finish(pread(disk.fd, buf, bytes, offset));
}

static int disk_write(const char *path, const char *buf, size_t bytes, off_t offset,
                      struct fuse_file_info *fi)
{
    (void)path;
    (void)fi;
    schedule(offset, bytes);
    return finish(pwrite(disk.fd, buf, bytes, offset));
}

int main(int argc, char **argv)
{
    static const struct fuse_operations operations = { .getattr = disk_getattr,
                                                       .getxattr = disk_getxattr,
                                                       .open = disk_open,
                                                       .read = disk_read,
                                                       .write = disk_write };

    if (argc == 5) {
        disk.mb_per_s = strtol(argv[2], NULL, 10);
        disk.seek_ns = strtol(argv[3], NULL, 10) * NS_PER_MS;
    }
    if (disk.mb_per_s <= 0 || disk.seek_ns < 0) {
        fputs("usage: slow_disk IMAGE MB_PER_S SEEK_MS FILE\n", stderr);
        return 2;
    }
    disk.fd = open(argv[1], O_RDWR | O_CLOEXEC);
    if (disk.fd < 0) {
        perror(argv[1]);
        return 1;
    }
    return fuse_main(3, ((char *[]){ argv[0], (char *)"-s", argv[4], NULL }), &operations, NULL);
}
