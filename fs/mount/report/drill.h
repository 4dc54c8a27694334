/* drill: a fire drill of this mount: for a while its reads find chosen stores dead, frozen, slow,
 * or with wrong bytes in their answers (node/store/drill_store.h).
 *
 * Happy path: drill_begin() makes sure that every file can be read without these stores; then reads
 * avoid them, or rebuild what they lack. Only reads of files are concerned: uploads, repairs and
 * everything else use the real stores as always, so nothing is stored or removed because of a
 * drill. Failure: a read that fails is done again with the real stores. So users of the mount may
 * wait longer, and never see an error.
 *
 * Threads: those of fs->ops, because the functions block. */
#ifndef VS_FS_MOUNT_REPORT_DRILL_H
#define VS_FS_MOUNT_REPORT_DRILL_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/start/dir.h"

#define DRILL_SECONDS_MAX 3600

struct drill;

/* `cmd` has "faults", an array of texts such as "n1=dead" (names: drill_fault_names), and
 * "seconds", after which the faults end in any case. With "real": true the caller makes the faults
 * itself; then this only checks them, and counts. On failure `why` is a sentence, and nothing has
 * changed. -EINVAL; -ENOENT: no such store; -VS_ELOST: files could not be read without these
 * stores; -EBUSY: there is a drill already. */
int drill_begin(struct vsfs *fs, const struct vs_json *cmd, struct drill **ret,
                char why[VS_WHY_BYTES]);
/* End the drill. `answer` may be NULL, or gets these members:
 *   reads_of_faulty_stores  requests that met a fault; not with "real"
 *   reads_failed            reads that needed the real stores after all; not with "real"
 *   rebuilt_bytes           by all reads of this mount since the begin
 * NULL is allowed for `d`. */
void drill_end(struct drill *d, struct vs_json *answer);

#endif
