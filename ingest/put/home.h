/* home: keeps the metadata snapshot and log on a small fixed set of nodes, so that a change of the
 * metadata does not wake the other disks.
 *
 * Happy path: the usual placement has chosen a scheme and nodes. These nodes are replaced by as
 * many home nodes: SSDs first, then other disks, then buckets, and among equals those that were
 * added first. The result has one fragment per failure domain, and survives the loss of a machine
 * if the usual placement does. Failure: a node that is down or full is passed over. If too few are
 * left, the usual placement stays.
 *
 * Pure. Threads: any. */
#ifndef VS_INGEST_PUT_HOME_H
#define VS_INGEST_PUT_HOME_H

#include "ingest/put/decide.h"

/* `place` is a result of up_choose_stores(). `turn` decides which node gets fragment 0. */
void up_move_home(const struct up_candidate *stores, unsigned count, uint64_t turn,
                  uint32_t chunk_bytes, struct up_placement *place);

/* The same for the `copies` entries that up_choose_copies() has chosen among `usable`. */
void up_move_copies_home(const struct up_candidate *stores, unsigned count,
                         const struct node_set *usable, unsigned copies, uint16_t entry[]);

#endif
