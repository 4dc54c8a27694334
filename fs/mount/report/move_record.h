/* move_record: DATA/move.json, which exists while files on the library's disks have not moved into
 * it (docs/FORMAT.md). `setup` creates it, `vstackfs move` updates and removes it, and the mount
 * reports it. `recover` restores it without its numbers, on which no deletion depends.
 *
 * Failure: negative errnos. Threads: any that may block; writers hold the lock. */
#ifndef VS_FS_MOUNT_REPORT_MOVE_RECORD_H
#define VS_FS_MOUNT_REPORT_MOVE_RECORD_H

#include "common/base/json.h"

/* `data` is the data directory. -ENOENT: there is no record. The caller frees *ret. */
int move_record_load(const char *data, struct vs_json **ret);
int move_record_save(const char *data, const struct vs_json *record);
int move_record_remove(const char *data);

/* On a new system disk the record has the "users" and "groups" of the former one, whose ids the
 * files on the sources have (fs/admin/support/account_list.h). */
bool move_record_has_accounts(const struct vs_json *record);
/* What `from` lacks is left out. */
void move_record_copy_accounts(struct vs_json *to, const struct vs_json *from);
void move_record_copy_member(struct vs_json *to, const struct vs_json *from, const char *key);

/* Returns a descriptor. The move counts as running until that is closed. -EBUSY: it runs. */
int move_record_lock(const char *data);

/* Return the member "move" of the status, or NULL. The caller frees it. */
struct vs_json *move_record_report(const char *data);

#endif
