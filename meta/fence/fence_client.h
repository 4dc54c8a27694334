/* fence_client: the requests that the fence makes to the metadata.
 *
 * The calls block. Threads: any except those of the client. */
#ifndef VS_META_FENCE_FENCE_CLIENT_H
#define VS_META_FENCE_FENCE_CLIENT_H

#include "meta/client/client.h"
#include "meta/history/lineage.h"
#include "meta/history/salvage_mark.h"
#include "meta/model/fence_state.h"
#include "meta/model/place_value.h"

/* Read the state, with every change that was acknowledged before the call. */
int fence_client_read(struct meta_client *meta, struct fence_state *ret);

/* Add the owners of the lineage to `l`. */
int fence_client_owners(struct meta_client *meta, struct lineage *l);
/* Read the run of a slot that has been applied. -ENODATA: the metadata has no runs. */
int fence_client_run_at(struct meta_client *meta, uint64_t slot, uint64_t *ret);
/* Metadata without a mark gets a zeroed one. */
int fence_client_salvage_mark(struct meta_client *meta, struct salvage_mark *ret);
/* 1: by its deletion hold, the nodes have or may have changes that the metadata lacks; 0; or a
 * negative code. */
int fence_client_is_behind(struct meta_client *meta);

/* Find the first chunk of the metadata's snapshot on the nodes. -ENOENT: there is no snapshot. */
int fence_client_snapshot(struct meta_client *meta, struct vs_id *ret);

/* Read where the fragments of a chunk are. -VS_ECORRUPT: its register is not that of a live one. */
int fence_client_placement(struct meta_client *meta, const struct vs_id *chunk,
                           struct place_value *ret);

/* `target` is from fence_raise_target(). */
int fence_client_raise(struct meta_client *meta, uint64_t target);
/* These two begin a deletion hold first. `node` is the name of a node that is ahead. */
int fence_client_defer(struct meta_client *meta, const char *node);
int fence_client_reject(struct meta_client *meta, const char *node);
/* Begin a deletion hold whose reason is that this node has changes of another history. */
int fence_client_note_behind(struct meta_client *meta, const char *node);

#endif
