/* restore_folder: gives a restored folder the settings of fs/mount/folders/setting.h.
 *
 * A folder that existed before keeps its own, and each difference is reported.
 * Threads: as for fs/admin/copy/copy.h. */
#ifndef VS_FS_ADMIN_COPY_RESTORE_FOLDER_H
#define VS_FS_ADMIN_COPY_RESTORE_FOLDER_H

#include "fs/admin/copy/copy.h"

/* `fd` is the restored `e`, and `wanted` has its settings in the mirror. `is_new`: this restore has
 * made it. */
void restore_folder_settings(struct copy *c, const struct copy_entry *e, int fd,
                             const struct vs_json *wanted, bool is_new);

#endif
