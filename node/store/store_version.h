/* store_version: makes a node unusable for the programs before version 1.3.
 *
 * A rollback of the system disk brings back an earlier program together with its old metadata.
 * Version 1.0 would delete every fragment that this metadata does not know. Version 1.2 cannot read
 * the segment copies of newer encrypted videos, so its `gc --yes` would take them for garbage.
 * Every release refuses a `store.id` of a higher version than its own, so raising that version
 * keeps them out.
 *
 * Threads: any that may block, except those of the store. */
#ifndef VS_NODE_STORE_STORE_VERSION_H
#define VS_NODE_STORE_STORE_VERSION_H

#include "node/store/chunk_store.h"

/* Raise the version durably, for good; 0 also if that was done before. -ESTALE: its place now
 * holds another store; -VS_EDOWN, -EAGAIN; I/O errors. */
int chunk_store_raise_version(struct chunk_store *s);

#endif
