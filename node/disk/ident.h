/* ident: the file store.id, which names the cluster and the node that a store directory belongs to.
 *
 * The file holds two copies, and every superblock header and checkpoint also names cluster and
 * node: a store can be identified as long as one of them is intact.
 *
 * The empty file `removed` marks a node that has left that cluster (node/store/removed_mark.h).
 * Older versions ignore it. */
#ifndef VS_NODE_DISK_IDENT_H
#define VS_NODE_DISK_IDENT_H

#include "common/os/file_io.h"
#include "node/disk/format.h"
#include "node/disk/ident_version.h"

struct chunk_store;
struct sb_store;

/* Replace store.id by a new file and sync it. */
int sb_ident_write(struct vs_io *io, const struct sb_ident *id);

/* Find out which store the directory holds. *ret_damaged: store.id is missing or has a damaged
 * copy, but the answer is certain. -ENOENT: there is no store; -VS_ENEWER, -VS_ECORRUPT, I/O
 * errors. */
int sb_ident_find(struct vs_io *io, struct sb_ident *ret, bool *ret_damaged);

/* Compare both copies of store.id on the disk with `ident`, while the store runs. Damaged copies
 * are added to `*bad` and written again. Errors of the write are fatal for the store; -ENOMEM. */
int sb_ident_repair(struct vs_io *io, const struct sb_ident *id, unsigned *bad);

/* Give store.id at least this version. The caller holds s->append_lock, as for sb_ident_repair().
 */
int sb_ident_raise(struct sb_store *s, enum sb_ident_version version);
/* See chunk_store_raise_version(). */
int sb_ident_raise_version(struct chunk_store *base);

/* 1: the directory has the mark; 0: it has none; -ENOMEM. */
int sb_ident_is_removed(struct vs_io *io);
/* Set s->is_removed when the store opens. The only error is -ENOMEM. */
int sb_ident_read_removed(struct sb_store *s);
/* See chunk_store_set_removed(). */
int sb_ident_set_removed(struct chunk_store *base, bool is_removed);

#endif
