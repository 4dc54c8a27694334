/* lineage: lists the histories that a salvage has put into the metadata, so that the next salvage
 * knows their order without a clock.
 *
 * A history is identified by its snapshot, whose id is never used again. A lineage names only
 * snapshots that existed before its own first one, so no history can be its own ancestor. It stays
 * true in every later snapshot and backup. docs/FORMAT.md, "Histories", has the bytes.
 *
 * Pure. */
#ifndef VS_META_RESCUE_LINEAGE_H
#define VS_META_RESCUE_LINEAGE_H

#include "common/base/buf.h"
#include "common/base/id.h"

#define LINEAGE_EXTENTS_MAX 64

/* How much of one history a salvage could read. */
struct history_extent {
    struct vs_id snapshot; /* id of its last segment; zero if none could be read */
    uint64_t slot;         /* the last one of its log */
    uint64_t commits;      /* of files that are newer than the log */
};

struct lineage {
    unsigned count;
    struct history_extent extents[LINEAGE_EXTENTS_MAX];
};

/* An extent without a snapshot is ignored, and so is any beyond the maximum. Their histories are
 * then merged like those that are no ancestors. */
void lineage_add(struct lineage *l, const struct history_extent *extent);
/* Return whether the metadata with this lineage has every change of the extent. */
bool lineage_covers(const struct lineage *l, const struct history_extent *extent);

/* Append the record to `ret`. -ENOMEM. */
int lineage_encode(const struct lineage *l, struct vs_buf *ret);
/* This accepts any bytes. -VS_ECORRUPT, -VS_ENEWER. */
int lineage_decode(const void *bytes, size_t len, struct lineage *ret);

#endif
