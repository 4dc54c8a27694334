/* file: the attributes and the content of one file of any type, by descriptor.
 *
 * Directories are opened one name at a time and no symbolic link is followed, so a user who can
 * write to a tree cannot redirect root's copy. Results are 0 or a negative errno. Threads: any. */
#ifndef VS_FS_ADMIN_COPY_FILE_H
#define VS_FS_ADMIN_COPY_FILE_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include <stdatomic.h>
#include <sys/stat.h>

/* Marks a directory that is still being filled, or a file that lacks an attribute. Only what has it
 * is ever modified in a destination. Its value is the source's mtime, "SECONDS.NANOSECONDS". */
#define COPY_UNFINISHED_XATTR "user.vstackfs.unfinished"
#define COPY_FD_PATH_BYTES    32

/* Write a path that leads to the open file itself, also if it is a symbolic link. Returns `ret`. */
const char *copy_fd_path(int fd, char ret[COPY_FD_PATH_BYTES]);
/* Open the directory `path` below `root`; "" is `root`. Returns a descriptor. With `syncs`, all
 * directories on the way are made durable. */
int copy_open_directory(int root, const char *path, bool syncs);
/* Open a regular file or directory for reading, and anything else with O_PATH. */
int copy_open(int dir, const char *name, struct stat *ret);
/* Rename within a directory. -EEXIST: `to` exists. */
int copy_rename(int dir, const char *from, const char *to);
int copy_rename_between(int from_dir, const char *from, int dir, const char *to);

/* Give `to` the owner, extended attributes (ACLs are among them), mode and times of `from`, whose
 * status is `st`, and check them. On failure only the owner of `to` has access to it. */
int copy_attributes(int from, const struct stat *st, int to, char why[VS_WHY_BYTES]);
/* The same, but without the user attributes and times that `to` cannot store. Returns 1 if there
 * are any, and `why` names the last. */
int copy_attributes_that_fit(int from, const struct stat *st, int to, char why[VS_WHY_BYTES]);
/* For a file system without modes: give `to` those times and user attributes that it accepts. */
void copy_accepted_attributes(int from, const struct stat *st, int to);
/* Whether `to` has all extended attributes of `from`. */
bool copy_xattrs_match(int from, int to);
/* Whether `to` has the owner, mode, ACLs and all other extended attributes of `from`. */
bool copy_attributes_match(int from, const struct stat *st, int to);
/* Give the existing directory `to` the user attributes of `from` that it lacks. Returns 1 if it
 * keeps another value for one; -EEXIST: it lacks an ACL, or another attribute that is not a user's.
 */
int copy_xattrs_merge(int from, int to, char why[VS_WHY_BYTES]);
/* Remove the user attributes and the default ACL that `to` has and `from` has not. */
int copy_xattrs_prune(int from, int to);
/* Whether `from` has an access ACL, and `to` has another one or none. */
bool copy_acl_is_missing(int from, int to);

int copy_mark_unfinished(int fd, const struct timespec *mtime);
/* `ret_mtime` may be NULL. */
bool copy_is_unfinished(int fd, struct timespec *ret_mtime);
int copy_mark_finished(int fd);

/* What a long read reports to, and is stopped by (-ECANCELED). */
struct copy_meter {
    _Atomic uint64_t *bytes;
    const atomic_bool *is_stopped;
    uint64_t bytes_per_s; /* the highest average rate; 0: no limit */
    bool reads_holes;     /* Do not take the file system's word for them. */
};

/* Wait until `bytes`, whose copy began at `began_ns`, are within the rate limit. */
void copy_pace(struct copy_meter meter, int64_t began_ns, size_t bytes);

/* Read `size` bytes of `from`, and append the SHA-256 of each SAFE_RANGE_BYTES to `digests`. Unless
 * `to` is negative, write them to that empty file, without the holes. The caller sets its
 * attributes, and then syncs it. */
int copy_content(int from, uint64_t size, int to, struct vs_buf *digests, struct copy_meter meter,
                 char why[VS_WHY_BYTES]);

#endif
