/* xattr_crypt: encrypts the values of users' extended attributes in an encrypted library, because
 * they are content: Samba keeps streams and resource forks in them.
 *
 * A value is encrypted as it enters the mount, and decrypted as it leaves. It is bound to its name
 * but not to its inode, because the journal, which has no key, copies it to versions and
 * counterparts. ACLs and V-Stack's own settings stay in plain for the replicas and the jobs.
 *
 * Both functions change `value` in place, and do nothing if `key` is NULL. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_XATTR_CRYPT_H
#define VS_FS_MOUNT_FUSE_XATTR_CRYPT_H

#include "common/base/buf.h"
#include "common/crypt/blocks.h"

/* -E2BIG: the value has more than CRYPT_DATA_BYTES. */
int xattr_encrypt(const struct crypt_key *key, const char *name, struct vs_buf *value);
/* A value that an earlier version has stored in plain stays as it is. -EIO: it was changed. */
int xattr_decrypt(const struct crypt_key *key, const char *name, struct vs_buf *value);

#endif
