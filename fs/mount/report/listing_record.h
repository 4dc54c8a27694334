/* listing_record: the names of a directory, each regular file and directory with all that a
 * mirror compares.
 *
 * The ioctl LISTING_IOCTL on `.vstack/trash` makes that the text of the open file: a struct
 * listing_head, then the records. Only root and the owner of the mount may ask. It is a shortcut:
 * after any error, and for a name that is not described, ordinary system calls give the answer.
 * The layout is not stored, and a change of it needs a new ioctl number.
 *
 * Results are 0 or a negative errno. Threads: any. */
#ifndef VS_FS_MOUNT_REPORT_LISTING_RECORD_H
#define VS_FS_MOUNT_REPORT_LISTING_RECORD_H

#include "common/base/buf.h"
#include "common/base/sha.h"
#include <linux/ioctl.h>

#define LISTING_BYTES_MAX  (512u << 20) /* about 3 million names */
#define LISTING_TEXT_BYTES 128

/* A mirror gives these to its copies (docs/FORMAT.md). */
#define LISTING_ORIGIN_XATTR   "user.vstackfs.origin"
#define LISTING_SETTINGS_XATTR "user.vstackfs.own"

struct listing_request {
    uint64_t directory;     /* its st_ino, in the library or in a snapshot */
    uint64_t wants_origins; /* instead of identities */
};

#define LISTING_IOCTL _IOW('V', 0xb1, struct listing_request)

struct listing_head {
    uint64_t bytes; /* of the records that follow */
};

/* One name. If it is not described, its numbers are 0, except for `bytes`. */
struct listing_record {
    uint64_t ino, size, data_bytes;
    int64_t mtime_s;
    uint32_t mtime_ns, mode, uid, gid, nlink;
    uint32_t bytes;                  /* of this record, with its padding */
    uint8_t xattrs[VS_SHA256_BYTES]; /* see listing_digest_xattrs() */
    /* Two strings: the identity of the file (fs/mount/report/mirrors.h) or its
     * LISTING_ORIGIN_XATTR, and then the name. */
    char texts[];
};

/* Append a record with the numbers of `file`. NULL: the name is not described. */
int listing_append(struct vs_buf *records, const struct listing_record *file, const char *text,
                   const char *name);
/* Return the record at *at, and advance that. NULL: there is no valid one. */
const struct listing_record *listing_next(const struct vs_buf *records, size_t *at);
const char *listing_name(const struct listing_record *record);

/* Replace `value` with that of an extended attribute. */
typedef int listing_xattr_fn(void *arg, const char *name, struct vs_buf *value);
/* Write a digest of the names and values of those attributes that a copy must share with its
 * source; zeros if there are none. `names` is as from listxattr(2). `ret_origin` may be NULL.
 * -EOPNOTSUPP: the file has settings, which its copy keeps in another form. */
int listing_digest_xattrs(const char *names, size_t len, listing_xattr_fn *get, void *arg,
                          uint8_t ret[VS_SHA256_BYTES], char ret_origin[LISTING_TEXT_BYTES]);

#endif
