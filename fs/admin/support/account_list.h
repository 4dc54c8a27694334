/* account_list: the names and ids of this machine's users and groups, so that another machine can
 * give files to the same names. Those of a directory service keep their ids anyway, and are left
 * out. docs/FORMAT.md has the JSON. Threads: any. */
#ifndef VS_FS_ADMIN_SUPPORT_ACCOUNT_LIST_H
#define VS_FS_ADMIN_SUPPORT_ACCOUNT_LIST_H

#include "meta/client/renumbering.h"

#define MACHINE_GROUP "media" /* Its members may write to a library from setup. */

/* Set "users" and "groups". */
void account_list_add(struct vs_json *record);
/* Set "has_files" in the accounts with this id. */
void account_list_mark(struct vs_json *record, enum id_kind kind, uint32_t id);

#endif
