/* File I/O vtable: what a store may do with the files of one directory.
 *
 * One struct vs_io is one directory. Names are single path components made by the program (never
 * by a user), at most VS_IO_NAME_BYTES_MAX bytes. The posix implementation sits on openat(2); the
 * simulated disk of the tests (tests/support/fault_io.h) cuts the power, tears and reorders
 * unsynced writes, and fails chosen calls.
 *
 * Durability contract: bytes are durable after fdatasync of the file returned 0; a created,
 * renamed or unlinked name is durable after sync_dir returned 0. An error of a write or a sync
 * means the state of what was written since the last good sync is unknown, for ever: a later sync
 * that returns 0 proves nothing (PostgreSQL fsyncgate, 2018). Callers must stop using the store.
 *
 * Threads: any, also on the same file. Calls block; run them on the store's own threads.
 * Errors: negative errno. Short reads happen only at the end of the file; short writes never. */
#ifndef VS_COMMON_OS_FILE_IO_H
#define VS_COMMON_OS_FILE_IO_H

#include "common/base/disk_set.h"
#include <stdint.h>
#include <sys/uio.h>

#define VS_IO_NAME_BYTES_MAX 63
#define VS_IO_BLOCK_BYTES    4096u
#define VS_IO_IOV_MAX        64

struct vs_io;
struct vs_file; /* one open file; each implementation embeds it as its first member */

enum vs_io_open {
    VS_IO_READ = 0,
    VS_IO_WRITE = 1, /* open for reading and writing */
    /* create the file; needs VS_IO_WRITE, and fails if the file exists (O_EXCL) */
    VS_IO_CREATE = 2,
    /* bypass the page cache (O_DIRECT): offset, length and memory must be multiples of 4 KiB */
    VS_IO_DIRECT = 4,
};

#define VS_IO_SLOW_MS 1000 /* far more than a healthy disk needs, even under load */

/* Reads of files in a directory since it was opened. */
struct vs_io_reads {
    uint64_t all, slow, failed; /* failed: with EIO */
};

struct vs_io_space {
    /* sizes of the file system; `free_bytes` is what this process may use */
    uint64_t total_bytes, free_bytes;
    /* stores with the same value share the free space (common/os/device.h) */
    uint64_t device;
    struct disk_set disks;
    char disk_names[DISK_NAMES_BYTES];
    struct vs_io_reads reads;
    enum disk_type disk_type;
    unsigned standby_s; /* the disk may spin down after this time without I/O; 0: never */
    uint64_t io_count;  /* sectors transferred (device_poll()); 0: unknown */
    /* whether a punched hole frees space only if it covers a whole allocation, as on btrfs */
    bool frees_whole_extents;
};

typedef int vs_io_list_fn(void *arg, const char *name, uint64_t file_bytes);

struct vs_io_ops {
    int (*open)(struct vs_io *io, const char *name, unsigned how, struct vs_file **ret);
    void (*close)(struct vs_file *f);
    /* Returns the number of bytes read, which is less than `len` only at the end of the file. */
    int64_t (*pread)(struct vs_file *f, void *dst, size_t len, uint64_t offset);
    /* Writes all bytes or returns an error; `iovcnt` is at most VS_IO_IOV_MAX. */
    int (*pwritev)(struct vs_file *f, const struct iovec *iov, int iovcnt, uint64_t offset);
    int (*fdatasync)(struct vs_file *f);
    /* Reserve blocks for a range. A shorter file grows to offset + len; the new bytes are zero. */
    int (*allocate)(struct vs_file *f, uint64_t offset, uint64_t len);
    /* Free the blocks of a range and keep the file's size; the range reads as zeros. -EOPNOTSUPP
     * where the file system cannot. */
    int (*punch)(struct vs_file *f, uint64_t offset, uint64_t len);
    int (*truncate)(struct vs_file *f, uint64_t file_bytes);
    int (*size)(struct vs_file *f, uint64_t *ret_bytes);
    /* 1 while the file still has a name in this directory tree, 0 once it was unlinked or its
     * directory removed: what is written to it then is lost with the process. */
    int (*linked)(struct vs_file *f);
    /* Start writing back, and drop from the page cache what is clean. Advice: errors are ignored.
     */
    void (*drop_cache)(struct vs_file *f, uint64_t offset, uint64_t len);
    /* Returns the descriptor, for sendfile(2). The pointer is NULL in an implementation without
     * one. */
    int (*fd)(struct vs_file *f);
    int (*unlink)(struct vs_io *io, const char *name);
    int (*rename)(struct vs_io *io, const char *from, const char *to);
    int (*sync_dir)(struct vs_io *io);
    /* Call fn for each regular file until it returns non-zero, which is then the result. fn may
     * unlink the file. A name longer than VS_IO_NAME_BYTES_MAX is not the program's and is left
     * out. */
    int (*list)(struct vs_io *io, vs_io_list_fn *fn, void *arg);
    int (*space)(struct vs_io *io, struct vs_io_space *ret);
    void (*free)(struct vs_io *io);
};

struct vs_io {
    const struct vs_io_ops *ops;
};

struct vs_file {
    struct vs_io *io; /* directory of the file; vs_io_open() sets it and `how` */
    unsigned how;
};

/* Open the existing directory `path`. -ENOENT, -ENOTDIR, -EACCES, -ENOMEM. */
int vs_io_posix_new(struct vs_io **ret, const char *path);
/* The same, but the directory behaves as on a read-only file system: changes return -EROFS. */
int vs_io_posix_new_read_only(struct vs_io **ret, const char *path);

/* The calls, with the contract asserted around them (alignment of VS_IO_DIRECT, name length, iovec
 * count). vs_io_free() and vs_file_close() allow NULL. */
int vs_io_open(struct vs_io *io, const char *name, unsigned how, struct vs_file **ret);
void vs_file_close(struct vs_file *f);
int64_t vs_file_pread(struct vs_file *f, void *dst, size_t len, uint64_t offset);
/* Read exactly `len` bytes. -VS_ECORRUPT: the file ends before. */
int vs_file_pread_full(struct vs_file *f, void *dst, size_t len, uint64_t offset);
int vs_file_pwritev(struct vs_file *f, const struct iovec *iov, int iovcnt, uint64_t offset);
int vs_file_pwrite(struct vs_file *f, const void *src, size_t len, uint64_t offset);
int vs_file_fdatasync(struct vs_file *f);
int vs_file_allocate(struct vs_file *f, uint64_t offset, uint64_t len);
int vs_file_punch(struct vs_file *f, uint64_t offset, uint64_t len);
int vs_file_truncate(struct vs_file *f, uint64_t file_bytes);
int vs_file_size(struct vs_file *f, uint64_t *ret_bytes);
int vs_file_linked(struct vs_file *f);
void vs_file_drop_cache(struct vs_file *f, uint64_t offset, uint64_t len);
/* Return the descriptor of the file, which stays open and owned by `f`. -EOPNOTSUPP: it has
 * none. */
int vs_file_fd(struct vs_file *f);
int vs_io_unlink(struct vs_io *io, const char *name);
int vs_io_rename(struct vs_io *io, const char *from, const char *to);
int vs_io_sync_dir(struct vs_io *io);
int vs_io_list(struct vs_io *io, vs_io_list_fn *fn, void *arg);
int vs_io_space(struct vs_io *io, struct vs_io_space *ret);
void vs_io_free(struct vs_io *io);

#endif
