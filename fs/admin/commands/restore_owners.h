/* restore_owners: a restore from a mirror gives files to the same names, whatever their ids are
 * now. Threads: that of the command, before any other starts. */
#ifndef VS_FS_ADMIN_COMMANDS_RESTORE_OWNERS_H
#define VS_FS_ADMIN_COMMANDS_RESTORE_OWNERS_H

#include "fs/admin/copy/copy.h"

/* `c` has scanned the mirror. Returns the exit code. */
int restore_owners(const struct copy *c, bool is_dry_run);
/* The same for any sources, with the ids of `record` (fs/admin/support/account_list.h). */
int restore_owners_from(const struct copy *c, struct vs_json *record, bool is_dry_run);

#endif
