/* segment_copy: keeps copies of a manifest's new segments on stores, beside their registers, so
 * that the stores alone know which chunks a file has (meta/model/segment_note.h).
 *
 * Happy path: each segment is put on up to SEGMENT_COPY_STORES stores that are up, and all of them
 * answer that it is durable. Failure: after SEGMENT_COPY_WAIT_MS the rest is not waited for, if
 * more than half have the segment. A store that refuses is left out. A copy that is written after
 * its segment was given up stays on the store until the next audit finds it.
 *
 * No repair can make a first copy, so an upload fails without one, unless its writer has been
 * told of a failure already. The copies may use the reserve
 * of a full disk, so that the chunks that have filled it are not lost. Only the segment copies of
 * the metadata snapshot lead a salvage to its chunks and to the keys, so it requires more.
 *
 * Threads: any; it takes the lock of the env. */
#ifndef VS_INGEST_PUT_SEGMENT_COPY_H
#define VS_INGEST_PUT_SEGMENT_COPY_H

#include "ingest/put/env.h"

#define SEGMENT_COPY_STORES  5 /* At least three stores have a copy, so any two may be lost. */
#define SEGMENT_COPY_WAIT_MS 200

struct segment_copy;
/* Called once, when enough copies are durable or all stores have answered. It runs on a store's
 * thread or inside segment_copy_put(), and no lock is held. If required copies are missing,
 * `status` is -ENOSPC if a store was full, and otherwise -EIO. */
typedef void segment_copy_fn(void *arg, int status);

/* Prepare to copy up to `count` segments, at least 1. `note` describes all of them; its offset is
 * not used. The only error is -ENOMEM. */
int segment_copy_new(struct segment_copy **ret, struct upload_env *env,
                     struct upload_session *session, const struct frag_note *note, unsigned count);
/* Fail unless each segment gets this many durable copies, instead of one. Call it before the put.
 */
void segment_copy_require(struct segment_copy *c, unsigned copies);
/* Add a segment. `payload` belongs to `c` afterwards. */
void segment_copy_add(struct segment_copy *c, const struct vs_id *id, uint64_t offset,
                      struct vs_buf *payload);
/* Send all copies, to `disks` if possible, which may be NULL. `c` frees itself after the last
 * answer. */
void segment_copy_put(struct segment_copy *c, const struct upload_disks *disks,
                      segment_copy_fn *done, void *arg);
/* Free copies that were never sent. NULL is allowed. */
void segment_copy_free(struct segment_copy *c);

#endif
