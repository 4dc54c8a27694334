/* salvage_mark: what a salvage could not get, for the fence and for the next salvage.
 *
 * A salvage that lacks disks leaves ids on the nodes that it could not use. They are no news on the
 * nodes that it has read. On any other node they are, because together the nodes may now have whole
 * files. docs/FORMAT.md, "Histories", has the bytes.
 *
 * Pure. */
#ifndef VS_META_HISTORY_SALVAGE_MARK_H
#define VS_META_HISTORY_SALVAGE_MARK_H

#include "common/base/buf.h"
#include "meta/model/types.h"

/* The mark is this attribute of NS_INO_TAIL. The release of a deletion hold may write it, too. */
#define SALVAGE_MARK_XATTR "user.vstack.salvage"
/* Metadata with this attribute was rebuilt without a lineage, and may lack any change. */
#define LEGACY_MARK_XATTR  "user.vstack.history"

struct salvage_mark {
    bool has_lost_settings; /* There was no snapshot, so the settings are the defaults. */
    bool is_incomplete;     /* Other nodes may complete what it could not use. */
    uint64_t examined_seq;  /* On the nodes that were read, all ids below it were examined. */
    uint8_t read_nodes[NS_NODE_NUMBER_MAX / 8 + 1]; /* one bit for each node number */
};

void salvage_mark_add_node(struct salvage_mark *m, uint32_t node);
/* Return the sequence number below which the ids of this node are no news, or 0. */
uint64_t salvage_mark_examined(const struct salvage_mark *m, uint32_t node);

/* Append the record to `ret`. -ENOMEM. */
int salvage_mark_encode(const struct salvage_mark *m, struct vs_buf *ret);
/* This accepts any bytes. -VS_ECORRUPT, -VS_ENEWER. */
int salvage_mark_decode(const void *bytes, size_t len, struct salvage_mark *ret);

#endif
