/* file_xattrs: keeps the extended attributes in memory that are set on a file before its first
 * commit.
 *
 * Happy path: they are set while the file is written (cp --preserve=xattr, rsync -X), and stored in
 * the metadata right after the commit, before close() returns. Failure: -ENOSPC above the limits;
 * an error of the metadata is returned by the flush.
 *
 * Threads: any; `*x` is inode->xattrs, which inode->lock guards. file_xattrs_commit() blocks, so
 * only ops threads may call it, without any lock. */
#ifndef VS_FS_MOUNT_TREE_FILE_XATTRS_H
#define VS_FS_MOUNT_TREE_FILE_XATTRS_H

#include "common/base/buf.h"
#include "fs/mount/inode/inode_table.h"

#define FILE_XATTRS_MAX       64
#define FILE_XATTRS_BYTES_MAX (256u << 10)

/* Set an attribute like setxattr(2), with the flags XATTR_CREATE and XATTR_REPLACE. */
int file_xattrs_set(struct file_xattrs **x, const char *name, const void *value, size_t len,
                    int flags);
/* Append the value to *ret. -ENODATA: the attribute is not set. */
int file_xattrs_get(struct file_xattrs *x, const char *name, struct vs_buf *ret);
/* Append all names, each with its NUL. */
int file_xattrs_list(const struct file_xattrs *x, struct vs_buf *ret);
/* -ENODATA: the attribute is not set. */
int file_xattrs_remove(struct file_xattrs *x, const char *name);
void file_xattrs_free(struct file_xattrs *x); /* NULL is allowed. */

/* Store the attributes of a committed file in the metadata. This takes inode->names. */
int file_xattrs_commit(struct vsfs *fs, struct inode *i);

#endif
