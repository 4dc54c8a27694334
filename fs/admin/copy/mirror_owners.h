/* mirror_owners: the names behind the user and group ids on a mirror, and their translation in a
 * restore on a machine where the same names have other ids.
 *
 * Only a machine from `vstackfs setup` records or translates them. Threads: any, except for
 * mirror_owners_translate(). */
#ifndef VS_FS_ADMIN_COPY_MIRROR_OWNERS_H
#define VS_FS_ADMIN_COPY_MIRROR_OWNERS_H

#include "meta/client/renumbering.h"
#include <sys/stat.h>

#define MIRROR_OWNERS_NAME "accounts.json" /* in COPY_MIRROR_DIRECTORY */

/* Return whether this process is root on such a machine. */
bool mirror_owners_apply(void);
/* Record this machine's accounts (fs/admin/support/account_list.h). `state` is that directory. */
int mirror_owners_save(int state);
/* `root` is the top of a mirror. -ENOENT: it has no record. */
int mirror_owners_load(int root, struct vs_json **ret);

/* From now on, the functions below translate the ids of whatever is not on the device `library`.
 * Call it before any thread starts. */
void mirror_owners_translate(const struct renumbering *ids, dev_t library);
/* fstat(2), for a file that is to be copied. */
int mirror_owners_stat(int fd, struct stat *ret);
/* `value` has been read from the attribute `name` of `fd`. */
void mirror_owners_map_xattr(int fd, const char *name, void *value, size_t len);

#endif
