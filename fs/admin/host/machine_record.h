/* machine_record: what the system disk knows of a single machine's library, without secrets.
 *
 * The mount keeps the record in the metadata, and so on the disks. On a new machine `recover`
 * copies it into the data directory, from where `setup` applies it. docs/FORMAT.md has its members.
 *
 * Failure: a file that cannot be read is left out. Threads: any; calls block. */
#ifndef VS_FS_ADMIN_HOST_MACHINE_RECORD_H
#define VS_FS_ADMIN_HOST_MACHINE_RECORD_H

#include "common/base/buf.h"
#include "common/base/json.h"
#include "fs/admin/support/account_list.h"

#define MACHINE_RECORD_XATTR     "user.vstack.machine" /* of the root */
#define MACHINE_RECORD_FILE      "former-machine.json" /* in the data directory */
#define MACHINE_RECORD_BYTES_MAX (128u << 10)          /* of that file */
#define MACHINE_PEOPLE_GROUP     "vstack-people"       /* fs/admin/people/account.h */
#define MACHINE_SHARED_MODE      02775                 /* of the top of such a library */

/* Return the record, or NULL if mount.conf is not about this data directory, or if the mount would
 * refuse its options. */
struct vs_json *machine_record_make(const char *data);

/* Return the options of a record from the disks as the mount's parser reads them: one element for
 * each, also from a list after -o. What it refuses is "omitted". The caller frees the array. */
struct vs_json *machine_record_options(const struct vs_json *record);

/* If the text of a record says that files have not moved in, give the data directory the record of
 * that move (fs/mount/report/move_record.h), unless it has one. Returns 0 or a negative errno. */
int machine_record_restore_move(const struct vs_buf *text, const char *data);

/* Return whether nobody has given mount.conf an option, or has run setup. */
bool machine_is_unconfigured(void);

/* Return whether this word of a record needs no quotes in a settings file, and is no URL. */
bool machine_record_is_plain(const char *word);

#endif
