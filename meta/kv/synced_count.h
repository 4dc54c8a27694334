/* synced_count: the number of synced batches that the database acceptor/ has acknowledged, in a
 * small file beside it.
 *
 * A database that has fewer batches than the file says has lost promises, and must be treated as a
 * lost disk. The file is written from time to time, not with each batch, so it is a lower bound.
 * Two slots are written in turn, so a torn write leaves the older one.
 *
 * Threads: one at a time. */
#ifndef VS_META_KV_SYNCED_COUNT_H
#define VS_META_KV_SYNCED_COUNT_H

#include "common/base/id.h"
#include "common/os/file_io.h"

#define SYNCED_COUNT_NAME "acceptor.synced"

struct synced_count {
    struct vs_file *file; /* NULL when closed */
    struct vs_id cluster;
    uint64_t recorded; /* newest count in the file */
    unsigned slot;     /* index of the slot to write next */
};

/* Open the directory of the file, so that a foreign file with its name is kept. */
int synced_count_io_new(struct vs_io **ret, const char *path);

/* Open the file in the directory `io`, which must stay valid until the close, or make it. A missing
 * or unreadable file proves nothing, so it counts as 0. -VS_EFORGOT: it belongs to another
 * cluster. */
int synced_count_open(struct synced_count *s, struct vs_io *io, const struct vs_id *cluster);

/* Write and sync the count. After an error the file has the old count. */
int synced_count_record(struct synced_count *s, uint64_t count);

void synced_count_close(struct synced_count *s); /* A zeroed or closed struct is allowed. */

#endif
