/* pinned_dir: a directory held by descriptor, with a path for code that only takes paths, such as
 * RocksDB.
 *
 * The path is /proc/self/fd/N. It leads to the directory that was opened, even after another file
 * system was mounted over that directory or one of its parents. File systems that are mounted below
 * it are still entered. The path is valid in this process only.
 *
 * Threads: any, between the open and the close. */
#ifndef VS_COMMON_OS_PINNED_DIR_H
#define VS_COMMON_OS_PINNED_DIR_H

struct pinned_dir {
    int fd;
    char path[32]; /* "" while no directory is pinned */
};

/* Pin the existing directory `path`. Returns 0 or a negative errno; -ENOSYS: /proc is not
 * mounted. */
int pinned_dir_open(struct pinned_dir *d, const char *path);
/* The same, but a missing directory is first created durably, with mode 0700. Its parent must
 * exist. */
int pinned_dir_make(struct pinned_dir *d, const char *path);
/* A zeroed or closed struct is allowed. */
void pinned_dir_close(struct pinned_dir *d);

/* Return whether `path` no longer leads to the pinned directory. False if nothing is pinned. */
bool pinned_dir_is_hidden(const struct pinned_dir *d, const char *path);

#endif
