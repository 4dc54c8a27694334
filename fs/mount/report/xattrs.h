/* xattrs: the virtual attributes `user.vstack.*`: facts about a file, as text. They are not listed
 * (cp -a and rsync -X must not copy them); only user.vstack.redundancy can be set.
 *
 * Threads: those of fs->ops, because the functions may block. */
#ifndef VS_FS_MOUNT_REPORT_XATTRS_H
#define VS_FS_MOUNT_REPORT_XATTRS_H

#include "common/base/buf.h"
#include "fs/mount/inode/vsfs.h"

#define XATTRS_PREFIX     "user.vstack."
#define XATTRS_REDUNDANCY "user.vstack.redundancy" /* stored as REDUNDANCY_XATTR */
#define XATTRS_TEXT_MAX   65536

/* Return the value of a name that begins with XATTRS_PREFIX, without a NUL. -ENODATA: there is no
 * such attribute, or its value is unknown for this file. */
int xattrs_get(struct vsfs *fs, uint64_t ino, const char *name, struct vs_buf *ret);

/* Say whether user.vstack.redundancy may be set to this value. 1: yes; 0: yes, and it is "auto", so
 * the attribute is removed. -EINVAL: the value names no redundancy; -EOPNOTSUPP: there are too few
 * failure domains for it; -EPERM: it would survive fewer losses than the default scheme, and is
 * not single parity that the library allows. Other errors are those of the metadata. */
int xattrs_check_redundancy(struct vsfs *fs, const void *value, size_t len);

#endif
