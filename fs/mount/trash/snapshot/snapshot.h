/* snapshot: `.vstack/snapshots/`, the library as it was (docs/guide/TRASH.md, "Snapshots").
 *
 * Nothing is stored. A snapshot is the live tree, minus the records of the trash from a seq on, the
 * *cut*. Each function reads the live state first and the log afterwards, so whatever has changed
 * in between is in the log, and the first record of a name or an inode says what it was.
 *
 * A node id holds the point and the inode, so it needs no state and is valid in the next worker.
 * It is also the `ino` of all attributes that are returned.
 *
 * Errors: -ESTALE: the log no longer reaches back to the point; -ENODATA: the content has left the
 * trash; -EBUSY: the file was being written, and that content was never kept; -EACCES: see
 * fs/mount/trash/snapshot/reach.h; those of the metadata. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_SNAPSHOT_SNAPSHOT_H
#define VS_FS_MOUNT_TRASH_SNAPSHOT_SNAPSHOT_H

#include "fs/mount/inode/vsfs.h"
#include "fs/mount/trash/snapshot/names.h"
#include "meta/client/trash_index.h"
#include "meta/model/acl.h"

struct file;
struct snapshot_listing;

struct snapshot_env {
    struct vsfs *fs;
    struct trash_index *index;
    const struct acl_user *reader; /* NULL: an administrator */
    uint64_t folder; /* of the view that `reader` looks through, which ends their reach; or 0 */
};

/* A file or directory as it was. */
struct snapshot_file {
    struct ns_attr attr;  /* `version` is that of the live inode at the time */
    uint64_t ino;         /* the live inode; 0 for `snapshots` and `now` */
    uint64_t content_ino; /* the inode that has this content now; 0: it has left the trash */
    bool is_changed;      /* since the point */
    bool is_unkept;       /* Its content has changed without a version; `content_ino` is 0. */
};

/* ---- fs/mount/trash/snapshot/file.c ---- */

int snapshot_stat(const struct snapshot_env *s, uint64_t node, struct snapshot_file *ret);
/* The same for a reader of the content. It fails if there is none, or the reader may not have it.
 */
int snapshot_stat_content(const struct snapshot_env *s, uint64_t node, struct snapshot_file *ret);
/* Open a regular file for reading. The handle stays on its content; files_release() closes it. */
int snapshot_open(const struct snapshot_env *s, uint64_t node, struct file **ret);
/* Append the target, without a NUL. */
int snapshot_readlink(const struct snapshot_env *s, uint64_t node, struct vs_buf *ret);
/* Read a stored attribute, or with `name` NULL their names, each with a NUL. The caller closes
 * `ret`, also after an error. -ENODATA. */
int snapshot_xattr(const struct snapshot_env *s, uint64_t node, const char *name,
                   struct vs_buf *ret);

/* ---- fs/mount/trash/snapshot/dir.c ---- */

/* -ENOENT: there was no such name. */
int snapshot_lookup(const struct snapshot_env *s, uint64_t dir, const char *name,
                    struct snapshot_file *ret);
/* Return the number of entries after `cookie`, which count from 1 and have only `ino` and the type
 * in their attributes. The directory is read into *listing if that is NULL, or the cookie is 0. */
int snapshot_readdir(const struct snapshot_env *s, uint64_t dir, struct snapshot_listing **listing,
                     uint64_t cookie, struct ns_dirent *ret, unsigned max);
void snapshot_listing_free(struct snapshot_listing *l); /* NULL is allowed. */

#endif
