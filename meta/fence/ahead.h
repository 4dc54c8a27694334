/* ahead: searches a node for ids that the metadata has not reserved (meta/model/fence_state.h).
 *
 * The same walk finds *foreign* ids: their numbers have been reserved, but by another owner, so
 * other metadata has written them (meta/history/lineage.h).
 *
 * Happy path: ids sort by owner and then by sequence number, so one list request per owner finds
 * them. A disk responds from memory, and is not woken. Failure: the error of a list request; an
 * incomplete search proves nothing.
 *
 * The calls block. Threads: any except those of the store. */
#ifndef VS_META_FENCE_AHEAD_H
#define VS_META_FENCE_AHEAD_H

#include "meta/history/lineage.h"
#include "meta/model/fence_state.h"
#include "node/store/chunk_store.h"

/* The highest sequence number is found with this tolerance, so that few requests suffice. */
#define FENCE_SEARCH_STEP (UINT64_C(1) << 24)

struct fence_search {
    uint64_t limit; /* the first sequence number that is ahead */
    /* Optional, and read after `limit`. Without it no id is foreign. */
    const struct lineage *lineage;
    uint64_t examined_seq; /* No id below it is foreign (meta/history/salvage_mark.h). */
    bool *ret_has_foreign; /* is set if one is found; needed with `lineage` */
    /* Optional: an id of the metadata's snapshot, if there is only one replica. The lower
     * incarnations of its owner cannot be ahead, so they are skipped. This is for buckets: each
     * start adds an owner, and each request takes a round trip. */
    struct vs_id snapshot;
    bool from_memory; /* as in struct store_list */
};

/* 1: the store has an id that is ahead. *ret_seq is the sequence number of one, and all others are
 * below *ret_seq + FENCE_SEARCH_STEP. 0: it has none. Or a negative code. */
int fence_find_ahead(struct chunk_store *store, const struct fence_search *search,
                     uint64_t *ret_seq);

/* 1: the store has a fragment of this chunk; 0: it has none; or a negative code. */
int fence_find_chunk(struct chunk_store *store, const struct vs_id *chunk, bool from_memory);

#endif
