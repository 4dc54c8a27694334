/* card_attrs: gives a directory that the inbox has made for a numbered card the attributes of the
 * card's own. Its counterpart in the library follows these changes.
 *
 * Failure: errors of the metadata. Threads: ops threads; the functions block. */
#ifndef VS_FS_MOUNT_INBOX_CARD_ATTRS_H
#define VS_FS_MOUNT_INBOX_CARD_ATTRS_H

#include "fs/mount/inode/vsfs.h"

/* The group and the access ACL. Those that `dir` has inherited may admit more users. */
int card_attrs_copy_access(struct vsfs *fs, const struct ns_attr *like, const struct ns_attr *dir);
/* The default ACL and the extended attributes. Make the subdirectories first, or they inherit. */
int card_attrs_copy_rest(struct vsfs *fs, const struct ns_attr *like, const struct ns_attr *dir);

#endif
