/* control_gc: the command "gc" of the control file. It blocks. */
#ifndef VS_FS_MOUNT_REPORT_CONTROL_GC_H
#define VS_FS_MOUNT_REPORT_CONTROL_GC_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

/* List what garbage collection would remove. `answer` gets `brake` (a sentence if the brake is on),
 * `waiting` (number of released ids), and `nodes`. Only "yes": true releases the brake
 * (docs/CHUNKPAXOS.md, section 8), and then the listed fragments are removed in the background.
 * With "prepare": true in `cmd`, it only lets rebuilt metadata write its first snapshot.
 *
 * `unknown_count` and `unknown_files` are those of meta/gc/unknown_files.h. If there are any, "yes"
 * is refused and "prepare" does nothing, unless `cmd` has "give_up_files": true. The same
 * applies while a node is down that a salvage with losses has lacked. Unknown files begin a
 * deletion hold, by which `recover` knows of them. */
int control_gc(struct vsfs *fs, bool yes, const struct vs_json *cmd, struct vs_json *answer,
               char *why);

#endif
