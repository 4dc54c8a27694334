/* sums_read: reads the totals over all chunks (meta/model/chunk_sums.h) from the metadata.
 *
 * They are those of the leader's acceptor. In a cluster it may have missed changes while it was
 * down; meta/inventory/census_keeper.h detects and corrects that.
 *
 * Threads: any that may wait for the metadata. */
#ifndef VS_META_CLIENT_SUMS_READ_H
#define VS_META_CLIENT_SUMS_READ_H

#include "meta/client/client.h"
#include "meta/model/chunk_sums.h"

enum sums_flags {
    SUMS_WITH_SETS = 1,
    SUMS_LOCAL = 2, /* `meta` is a replica: read its own sums, without a message */
};

/* The caller frees *ret. -EOPNOTSUPP: the replica cannot build its sums. */
int meta_sums_read(struct meta_client *meta, unsigned flags, struct chunk_sums **ret);

typedef void chunk_set_fn(void *arg, const struct chunk_set *set);
/* Call `fn` for sets that together contain each chunk once. They come from the sums if `may_use`
 * accepts those. Otherwise all registers are read. */
int meta_sets_each(struct meta_client *meta, bool (*may_use)(const struct chunk_sums *s),
                   chunk_set_fn *fn, void *arg);

#endif
