/* wal_extend: appends zeros to RocksDB's write-ahead log, ahead of its records.
 *
 * A sync after a write that extends a file must also store the new length, which about doubles its
 * cost; fallocate(2) does not avoid that. RocksDB writes at the offset of its own descriptor, so it
 * overwrites the zeros, and it skips the remaining ones when it reads the log. Copy-on-write file
 * systems gain nothing, so this is done only on ext4 and XFS.
 *
 * Overwritten blocks reach the disk in any order. So while there are zeros, every batch must be
 * synced before the next one is written; a gap would count as damage (meta/kv/wal_check.h).
 *
 * Failure is harmless, and not reported: the records then extend the log themselves. The log is
 * opened with O_APPEND, so no record can be overwritten.
 *
 * Threads: the writer of the database. */
#ifndef VS_META_KV_WAL_EXTEND_H
#define VS_META_KV_WAL_EXTEND_H

#include <stdbool.h>
#include <stddef.h>

#define WAL_EXTEND_BYTES           (128u << 10)
/* After a longer batch nothing is appended: writing such batches twice costs more than it saves. */
#define WAL_EXTEND_BATCH_BYTES_MAX (16u << 10)

/* All zero at first. */
struct wal_extension {
    size_t written_bytes; /* of the batches since zeros were last appended */
    bool has_zeros;       /* whether the next batch may overwrite zeros, and so must be synced */
};

/* Append WAL_EXTEND_BYTES of zeros to the newest log in this directory, on any file system. */
void wal_extend(int dir_fd);

/* Count a batch that was written, and call wal_extend() if that is due and useful. `wanted_sync`:
 * its caller asked for a sync. */
void wal_extend_after_batch(struct wal_extension *e, int dir_fd, size_t batch_bytes,
                            bool wanted_sync);

#endif
