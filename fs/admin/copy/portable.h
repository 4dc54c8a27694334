/* portable: tells a user's files and attributes from those that belong to the file system, or to
 * the parity tool, of a source, and decides what a destination such as exFAT can take.
 *
 * Pure. */
#ifndef VS_FS_ADMIN_COPY_PORTABLE_H
#define VS_FS_ADMIN_COPY_PORTABLE_H

#include "fs/admin/copy/rules.h"
#include <stddef.h>

#define COPY_NFS4_ACL_XATTR "system.nfs4_acl"
#define COPY_HEAD_BYTES     8

/* Whether a copy must have this extended attribute. That includes any ACL, also one of a kind that
 * the destination will refuse: dropping it silently could grant access. */
bool copy_xattr_is_portable(const char *name);
/* Whether an NFSv4 ACL (RFC 8881, section 6) concerns only the owner, the group and everyone. The
 * server then reflects it in the mode. */
bool copy_nfs4_acl_is_mode(const void *value, size_t len);

/* Whether SnapRAID may have given a file this name. */
bool copy_may_be_snapraid(const char *name);
/* Whether it is SnapRAID's parity, content or lock file. `head` has its first `len` bytes, at most
 * COPY_HEAD_BYTES. */
bool copy_is_snapraid(const char *name, const void *head, size_t len);

#define COPY_LARGE_FILE_BYTES (UINT64_C(1) << 32)

/* What the file system of a destination cannot keep, as bits. */
enum copy_limit {
    COPY_NO_MODES = 1 << 0, /* nor owners and ACLs */
    COPY_NO_XATTRS = 1 << 1,
    COPY_NO_TIMES = 1 << 2,
    COPY_NO_HARD_LINKS = 1 << 3,  /* nor holes */
    COPY_NO_SYMLINKS = 1 << 4,    /* nor special files */
    COPY_NO_LARGE_FILES = 1 << 5, /* of COPY_LARGE_FILE_BYTES or more */
    COPY_WINDOWS_NAMES = 1 << 6,
};

struct copy_limit_name {
    enum copy_limit limit;
    const char *key, *text; /* for JSON and for messages; NULL ends the table */
};
extern const struct copy_limit_name copy_limit_names[];

/* Return why a destination with these limits cannot hold the file at all, or NULL. */
const char *copy_limit_obstacle(unsigned limits, mode_t mode, uint64_t size);
/* Write the nearest name that Windows allows. A forbidden character, and a final dot or space,
 * becomes "_", and a device name gets "_" in front. A byte that is not UTF-8 becomes "%XX". If that
 * is too long, "_" replaces each offending byte instead. vstack-extract has the same rules. */
void copy_windows_name(const char *name, char ret[COPY_NAME_BYTES]);

#endif
