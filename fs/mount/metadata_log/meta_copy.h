/* meta_copy: keeps a copy of the metadata on the stores, so that the library can be rebuilt from
 * the stores alone: names, attributes, small files and lists of chunks. Later changes are written
 * to the tail of the copy (fs/mount/metadata_log/meta_tail.h) a moment after they are made. The
 * chunk list of each film is also stored at its commit (ingest/put/segment_copy.h).
 *
 * The copy is the content of inode NS_INO_COPY, a file without a name on the home nodes of the
 * metadata (ingest/put/home.h): it is coded, replaced, repaired and deleted like any other file.
 * One is made when the tail is larger than META_COPY_TAIL_BYTES and than twice the copy, when the
 * tail cannot be continued (fs/mount/metadata_log/tail_resume.h) or lacks effects, when a drain
 * begins, when the keys of an encrypted store have changed, which are kept beside the copy, or when
 * chunks were lost or the copy is misplaced (fs/mount/metadata_log/meta_copy_check.h). So the size
 * of all copies is proportional to the changes, and on average at most META_COPY_BYTES_S are
 * written.
 *
 * None is made while the fence is closed (meta/fence/id_fence.h).
 *
 * Happy path: a job on fs->ops waits until a copy is due, begins a new tail, uploads the output of
 * meta_backup(), and makes it the content of the inode. Failure: it is logged once, and the copy is
 * retried with a growing delay, because each attempt writes to the stores that are up. It is
 * retried at once when a store accepts data again, or space was freed. Meanwhile films can be
 * written and read, and the tail of the previous copy continues. Threads: any. */
#ifndef VS_FS_MOUNT_METADATA_LOG_META_COPY_H
#define VS_FS_MOUNT_METADATA_LOG_META_COPY_H

#include "fs/mount/inode/vsfs.h"

#define META_COPY_REST_S      5 /* delay of a copy that no change calls for */
#define META_COPY_BYTES_S     (256u << 10)
#define META_COPY_TAIL_BYTES  (16u << 20)
/* first delay after a failure; the time for the bytes by META_COPY_BYTES_S is added */
#define META_COPY_RETRY_S     5
#define META_COPY_RETRY_S_MAX 600 /* limit of the delay, which each further failure doubles */
#define META_COPY_CHECK_S     5   /* interval of the checks for lost chunks */

#define META_COPY_AWAIT_S 40 /* A hard disk may have to spin up. */
#define META_COPY_STALL_S 30 /* A change that cannot be written for so long is a problem. */

/* An empty file in DATA: the mount has stopped with changes that the nodes lack. */
#define META_COPY_BEHIND_FILE "nodes-behind"

struct meta_copy;

int meta_copy_start(struct meta_copy **ret, struct vsfs *fs);
/* Write the changes that the stores do not have yet, and stop. NULL is allowed. */
void meta_copy_stop(struct meta_copy *m);

/* Replace a log that is long, or may have lost a record, by a snapshot without the usual pause.
 * Wait until no snapshot is being written. False: the time is over. */
bool meta_copy_compact(struct meta_copy *m, int64_t timeout_ns);

/* Return for how many ms the stores have not had a change of the metadata; 0 if they have all. This
 * blocks. */
int64_t meta_copy_lag_ms(struct meta_copy *m);
/* Wait until the nodes have every change that was made before the call. -ETIMEDOUT: they have not,
 * after META_COPY_AWAIT_S or a failed write; or an error of the metadata. */
int meta_copy_await(struct meta_copy *m);
/* Return for how many seconds this mount has failed to write a change to the nodes, or 0 if that is
 * less than META_COPY_STALL_S. This does not wait. */
int64_t meta_copy_stalled_s(struct meta_copy *m);
/* Say whether the nodes are known to have the current key slots. This blocks. */
bool meta_copy_has_keys(struct meta_copy *m);

#endif
