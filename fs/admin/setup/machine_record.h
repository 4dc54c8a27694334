/* machine_record: what the system disk knows of a single machine's library, without secrets.
 *
 * The mount keeps the record in the metadata, and so on the disks. On a new machine `recover`
 * copies it into the data directory, from where `setup` applies it. docs/FORMAT.md has its members.
 *
 * Failure: a file that cannot be read is left out. Threads: any; calls block. */
#ifndef VS_FS_ADMIN_SETUP_MACHINE_RECORD_H
#define VS_FS_ADMIN_SETUP_MACHINE_RECORD_H

#include "common/base/json.h"

#define MACHINE_RECORD_XATTR "user.vstack.machine" /* of the root */
#define MACHINE_RECORD_FILE  "former-machine.json" /* in the data directory */

/* Return the record, or NULL if mount.conf is not about this data directory. */
struct vs_json *machine_record_make(const char *data);

/* Return whether nobody has given mount.conf an option, or has run setup. */
bool machine_is_unconfigured(void);

/* Return whether this word of a record needs no quotes in a settings file, and is no URL. */
bool machine_record_is_plain(const char *word);

#endif
