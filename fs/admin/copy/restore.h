/* restore: what `mirror --restore` does besides an import. It only reads the mirror.
 *
 * Happy path: restore_check_target() compares the target with what was mirrored. restore_repair()
 * gives the damaged files their content back. The engine then copies what is missing, and applies
 * the settings.
 * Failure: each step can be repeated.
 *
 * Unless stated, the results are exit codes. Threads: as for fs/admin/copy/copy.h. */
#ifndef VS_FS_ADMIN_COPY_RESTORE_H
#define VS_FS_ADMIN_COPY_RESTORE_H

#include "fs/admin/copy/copy.h"

/* ---- restore_target.c ---- */

/* Set c->target. It asks before a restore into the wrong directory, unless `is_confirmed`. */
int restore_check_target(struct copy *c, bool is_confirmed);
/* Give the target the mirror's permissions if it is new, and otherwise take access away only. */
int restore_top_permissions(const struct copy *c);
/* Return the path of the target from the root of its library. */
const char *restore_folder(const struct copy *c);

/* ---- restore_repair.c ---- */

/* Repair the files below the target that are known to be unreadable, also if they were renamed.
 * Those without a copy are reported as COPY_LOST. */
int restore_repair(struct copy *c, bool is_dry_run);
/* Repair the open `file` of the library. Returns 1 if it did, 0 if `copy` has other bytes, or -EIO
 * after a message. */
int restore_repair_file(struct copy *c, int file, int copy);

/* The library has another file than the mirror at the path of `e`, as `name` in `dir`. Give it a
 * numbered name if the trash has raised an alarm because it replaced a file. Returns whether the
 * path is free now. */
bool restore_displace_damage(struct copy *c, const struct copy_entry *e, int dir, const char *name);

/* ---- restore_settings.c ---- */

/* These replace no setting of the library, and report each that they leave out. */
void restore_library_settings(struct copy *c);
/* `fd` is the restored `e`. `is_new`: this restore has made it. */
void restore_own_settings(struct copy *c, const struct copy_entry *e, int fd, bool is_new);

#endif
