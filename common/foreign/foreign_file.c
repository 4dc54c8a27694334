/* foreign_file: a kept file gets the lowest number that is free. */
#include "common/foreign/foreign_file.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEPT_INFIX                 ".foreign-"
#define KEPT_NUMBER_MAX            10000u
#define PIECE_BYTES                4096
/* Compressed data has one control character in ten bytes. Text may have a few, by damage. */
#define TEXT_BYTES_PER_CONTROL_MIN 32

/* ---- recognizing a file ---- */

/* Read the first piece that is not all zeros. Returns its length, 0 if there is none, or a negative
 * errno. */
static int read_first_data(int fd, uint8_t piece[PIECE_BYTES])
{
    for (off_t offset = 0;; offset += PIECE_BYTES) {
        const ssize_t len = pread(fd, piece, PIECE_BYTES, offset);

        if (len <= 0)
            return len < 0 ? -errno : 0;
        if (piece[0] != 0 || memcmp(piece, piece + 1, (size_t)len - 1) != 0)
            return (int)len;
    }
}

int own_file_is_blank(const char *name, int fd)
{
    uint8_t piece[PIECE_BYTES];
    const int len = read_first_data(fd, piece);

    (void)name;
    return len < 0 ? len : len == 0;
}

int own_file_is_text(const char *name, int fd)
{
    uint8_t piece[PIECE_BYTES];
    const int len = read_first_data(fd, piece);
    int controls = 0, nonzeros = 0;

    (void)name;
    if (len < 0)
        return len;
    for (int i = 0; i < len; i++) {
        if (piece[i] == 0)
            continue;
        nonzeros++;
        controls += piece[i] < ' ' && strchr("\t\n\r", piece[i]) == NULL;
    }
    return controls * TEXT_BYTES_PER_CONTROL_MIN <= nonzeros;
}

static int check_regular_file(int dir_fd, const char *path, own_file_fn *is_own)
{
    const int flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    const char *slash = strrchr(path, '/');
    VS_AUTO_FD int fd = openat(dir_fd, path, flags | O_NOATIME);

    if (fd < 0 && errno == EPERM) /* Only the owner may ask for O_NOATIME. */
        fd = openat(dir_fd, path, flags);
    return fd < 0 ? -errno : is_own(slash != NULL ? slash + 1 : path, fd);
}

int foreign_file_check(int dir_fd, const char *path, own_file_fn *is_own)
{
    struct stat st;
    int r;

    if (fstatat(dir_fd, path, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT ? 0 : -errno;
    if (!S_ISREG(st.st_mode))
        return 0;
    r = check_regular_file(dir_fd, path, is_own);
    if (r == 0 || r == -EIO || r == -EACCES)
        return 1;
    return r > 0 || r == -ENOENT ? 0 : r;
}

/* ---- keeping a file ---- */

/* Choose a name in `to_dir_fd`. Returns 0 if it is free, 1 if the file has it already, or a
 * negative errno. */
static int choose_kept_name(int dir_fd, const char *path, int to_dir_fd, char ret[PATH_MAX])
{
    struct stat file, other;

    if (fstatat(dir_fd, path, &file, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    for (unsigned number = 1; number <= KEPT_NUMBER_MAX; number++) {
        if (snprintf(ret, PATH_MAX, "%s" KEPT_INFIX "%u", path, number) >= PATH_MAX)
            return -ENAMETOOLONG;
        if (fstatat(to_dir_fd, ret, &other, AT_SYMLINK_NOFOLLOW) < 0)
            return errno == ENOENT ? 0 : -errno;
        if (other.st_ino == file.st_ino && other.st_dev == file.st_dev)
            return 1;
    }
    return -EEXIST;
}

static void log_kept(const char *path, const char *kept)
{
    vs_warn("%s: V-Stack did not write this file, or it is destroyed -> kept as %s", path, kept);
}

int foreign_file_set_aside(int dir_fd, const char *path, own_file_fn *is_own)
{
    char kept[PATH_MAX];
    int r = foreign_file_check(dir_fd, path, is_own);

    if (r <= 0)
        return r;
    r = choose_kept_name(dir_fd, path, dir_fd, kept);
    if (r < 0)
        return r;
    /* rename(2) does nothing if both names belong to one file. */
    r = r == 1 ? unlinkat(dir_fd, path, 0) : renameat(dir_fd, path, dir_fd, kept);
    if (r < 0)
        return -errno;
    log_kept(path, kept);
    return 1;
}

int foreign_file_link(int dir_fd, const char *name, int to_dir_fd)
{
    char kept[PATH_MAX];
    const int r = choose_kept_name(dir_fd, name, to_dir_fd, kept);

    if (r != 0)
        return r < 0 ? r : 0;
    if (linkat(dir_fd, name, to_dir_fd, kept, 0) < 0 || fsync(to_dir_fd) < 0)
        return -errno;
    log_kept(name, kept);
    return 0;
}

bool foreign_file_is_kept_name(const char *name)
{
    return fnmatch("*" KEPT_INFIX "[1-9]*", name, 0) == 0;
}
