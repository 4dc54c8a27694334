/* mirror_settings: the library's settings on a mirror. Those of a file or directory are an
 * attribute of its copy, so they follow its renames. docs/FORMAT.md lists them.
 *
 * Results are 0 or a negative errno. Threads: any. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_SETTINGS_H
#define VS_FS_ADMIN_COPY_MIRROR_SETTINGS_H

#include "fs/admin/copy/copy.h"
#include "fs/mount/report/listing_record.h"

#define SETTINGS_OF_INODE   "user.vstack.settings" /* fs/mount/report/settings.h */
#define SETTINGS_OF_LIBRARY "user.vstack.library_settings"
#define SETTINGS_OF_COPY    LISTING_SETTINGS_XATTR
#define SETTINGS_OF_MIRROR                                                                         \
    "user.vstackfs.library" /* It also has the "folder" that is mirrored.                          \
                             */
/* An empty directory in COPY_MIRROR_DIRECTORY has the owner, mode and ACL of this one. */
#define SETTINGS_INBOX_NAME "inbox"
/* Another has the attributes of the mirrored directory, because the top of a mirror is private. */
#define SETTINGS_TOP_NAME   "top"

/* Open the directory that has those attributes; in a mirror of version 1.2 or older, `root`. */
int mirror_settings_open_top(int root);
/* Return one of these attributes, for the caller to free, or NULL. */
struct vs_json *mirror_settings_load(int fd, const char *name);
/* This may make the copy writable, so its mode must be set afterwards. */
int mirror_settings_save_own(int source, const struct stat *st, int copy, char why[VS_WHY_BYTES]);
/* `source` is the directory `folder` of the library, and `state` is COPY_MIRROR_DIRECTORY of
 * `root`. */
int mirror_settings_save_library(int source, const char *folder, int root, int state);

#endif
