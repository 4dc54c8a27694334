/* names: see the header. */
#include "fs/admin/copy/names.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/mount/trash/request.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>

#define BLOCK_BYTES             512 /* the unit of st_blocks */
/* The kernel allocates and clears as much as the caller offers. */
#define XATTR_NAMES_BYTES       1024
#define XATTR_SMALL_VALUE_BYTES 256

struct stat copy_names_stat(const struct listing_record *file)
{
    return (struct stat){
        .st_ino = file->ino,
        .st_mode = file->mode,
        .st_nlink = file->nlink,
        .st_uid = file->uid,
        .st_gid = file->gid,
        .st_size = (off_t)file->size,
        .st_blocks = (blkcnt_t)((file->data_bytes + BLOCK_BYTES - 1) / BLOCK_BYTES),
        .st_mtim = { .tv_sec = file->mtime_s, .tv_nsec = file->mtime_ns },
    };
}

/* ---- a library ---- */

/* A list that lacks its end would look like deletions, so its length is checked. */
static int ask_library(const struct copy_library *library, const struct listing_request *q,
                       struct vs_buf *ret)
{
    VS_AUTO_FD int fd = cli_open_control(library->mount, TRASH_FILE_NAME, O_RDONLY);
    struct listing_head head;

    if (fd < 0 || ioctl(fd, LISTING_IOCTL, q) < 0)
        return -EIO;
    if (fd_read_all(fd, &head, sizeof(head)) != sizeof(head))
        return -EIO;
    if (vs_buf_reserve(ret, head.bytes, LISTING_BYTES_MAX) < 0)
        return -ENOMEM;
    if (fd_read_all(fd, ret->data, head.bytes) != (ssize_t)head.bytes)
        return -EIO;
    ret->len = head.bytes;
    return 0;
}

/* ---- system calls ---- */

static int get_xattr(void *arg, const char *name, struct vs_buf *value)
{
    const int fd = *(const int *)arg;
    ssize_t len = XATTR_SMALL_VALUE_BYTES;

    value->len = 0;
    for (unsigned tries = 0; tries < 2 && len > 0; tries++) {
        if (vs_buf_reserve(value, (size_t)len, LISTING_BYTES_MAX) < 0)
            return -ENOMEM;
        len = fgetxattr(fd, name, value->data, (size_t)len);
        if (len >= 0) {
            value->len = (size_t)len;
            return 0;
        }
        len = fgetxattr(fd, name, NULL, 0);
    }
    return -EIO;
}

static bool describe_copy(int dir, const char *name, struct listing_record *ret,
                          char ret_origin[LISTING_TEXT_BYTES])
{
    VS_AUTO_FD int fd =
        openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    char names[XATTR_NAMES_BYTES];
    struct stat st;
    ssize_t len;

    if (fd < 0 || fstat(fd, &st) < 0 || !(S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)))
        return false;
    *ret = (struct listing_record){ .ino = st.st_ino,
                                    .size = (uint64_t)st.st_size,
                                    .data_bytes = (uint64_t)st.st_blocks * BLOCK_BYTES,
                                    .mtime_s = st.st_mtim.tv_sec,
                                    .mtime_ns = (uint32_t)st.st_mtim.tv_nsec,
                                    .mode = st.st_mode,
                                    .uid = st.st_uid,
                                    .gid = st.st_gid,
                                    .nlink = (uint32_t)st.st_nlink };
    len = flistxattr(fd, names, sizeof(names));
    return len >= 0 &&
           listing_digest_xattrs(names, (size_t)len, get_xattr, &fd, ret->xattrs, ret_origin) == 0;
}

/* Inodes are read in the order of their numbers, which is that on the disk. */
static int compare_inodes(const struct dirent **a, const struct dirent **b)
{
    return ((*a)->d_ino > (*b)->d_ino) - ((*a)->d_ino < (*b)->d_ino);
}

static int read_directory(int fd, bool describes_copies, struct vs_buf *ret)
{
    VS_AUTO_FREE struct dirent **entries = NULL;
    const int count = scandirat(fd, ".", &entries, NULL, describes_copies ? compare_inodes : NULL);
    int r = count < 0 ? -errno : 0;

    for (int i = 0; i < count; i++) {
        VS_AUTO_FREE struct dirent *d = entries[i];
        const bool is_wanted = describes_copies && (d->d_type == DT_REG || d->d_type == DT_DIR);
        char origin[LISTING_TEXT_BYTES];
        struct listing_record file;

        if (r < 0)
            continue;
        if (is_wanted && describe_copy(fd, d->d_name, &file, origin))
            r = listing_append(ret, &file, origin, d->d_name);
        else
            r = listing_append(ret, NULL, "", d->d_name);
    }
    return r;
}

/* ---- both ---- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(listing_name(*(const struct listing_record *const *)a),
                  listing_name(*(const struct listing_record *const *)b));
}

int copy_names_sort(struct copy_names *n)
{
    for (size_t at = 0; at < n->records.len;) {
        const struct listing_record *record = listing_next(&n->records, &at);

        if (record == NULL)
            return -EBADMSG;
        if (vs_array_room(n->sorted, n->count, n->cap) < 0)
            return -ENOMEM;
        n->sorted[n->count++] = record;
    }
    if (n->count > 0)
        qsort(n->sorted, n->count, sizeof(*n->sorted), compare_names);
    return 0;
}

int copy_names_read(const struct copy_library *library, int fd, enum copy_description description,
                    struct copy_names *ret)
{
    const bool is_in_library = library->status != NULL;
    struct listing_request q = { .wants_origins = description == COPY_WITH_ORIGINS };
    struct stat st;
    int r = -EOPNOTSUPP;

    if (description != COPY_NAMES_ONLY && is_in_library && fstat(fd, &st) == 0 &&
        st.st_dev == library->device) {
        q.directory = st.st_ino;
        r = ask_library(library, &q, &ret->records);
    }
    if (r < 0)
        r = read_directory(fd, q.wants_origins && !is_in_library, &ret->records);
    return r < 0 ? r : copy_names_sort(ret);
}

void copy_names_close(struct copy_names *n)
{
    free(n->sorted);
    vs_buf_close(&n->records);
    *n = (struct copy_names){ 0 };
}
