/* former_owners: notes in the record of the former machine (fs/admin/host/machine_record.h) which
 * of its accounts the library refers to. Setup needs that for its plan, before the library is
 * mounted.
 *
 * Threads: any; it reads all inodes. */
#ifndef VS_FS_ADMIN_RECOVER_FORMER_OWNERS_H
#define VS_FS_ADMIN_RECOVER_FORMER_OWNERS_H

#include "common/base/buf.h"
#include "meta/kv/kv.h"

/* Add "recovery" and "has_files" to the text in `record`. One that is no JSON stays as it is. */
int former_owners_mark(struct kv *ns, struct vs_buf *record);

#endif
