/* tail_effects_fetch: gets the effects (meta/model/tail_record.h) for a record of the metadata
 * log.
 *
 * Happy path: a replica has them in memory. Failure: it has restarted or fallen behind since, or
 * they are too large. The record is then written without them, because salvage needs only the
 * entries, and the next snapshot makes up for it.
 *
 * The call blocks on the metadata. Threads: any. */
#ifndef VS_FS_MOUNT_METADATA_LOG_TAIL_EFFECTS_FETCH_H
#define VS_FS_MOUNT_METADATA_LOG_TAIL_EFFECTS_FETCH_H

#include "meta/client/client.h"
#include "meta/model/tail_record.h"

/* Add the effects to `rec` if possible. They are kept in `memory`, which the caller closes. */
void tail_effects_fetch(struct meta_client *meta, struct tail_record *rec, struct vs_buf *memory);

#endif
