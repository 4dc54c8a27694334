/* piece: a part of a chunk that the probe cache keeps on its own (fs/mount/jobs/probe_cache.h).
 *
 * A piece is read like a chunk, but exists only in that cache. Its id is that of its chunk with
 * another type, so it never changes either. Failure: a fetch of a piece that the cache does not
 * have ends with -ENOENT, and the reader turns to the chunk itself.
 *
 * Threads: any. */
#ifndef VS_SCHED_FETCH_PIECE_H
#define VS_SCHED_FETCH_PIECE_H

#include "sched/fetch/fetch.h"

#define PIECE_BYTES (128u << 10)

/* Return the piece of `chunk`, which is no hole, that has the byte at this offset of the file. */
struct mf_chunk piece_at(const struct chunk_fetch_env *env, const struct mf_chunk *chunk,
                         uint64_t offset);
bool piece_is(const struct vs_id *id);

/* The same, if the probe cache has that piece. `chunk` may be a hole. */
bool piece_find(const struct chunk_fetch_env *env, const struct mf_chunk *chunk, uint64_t offset,
                struct mf_chunk *ret);
/* Give the bytes of a piece to the probe cache, which writes them in the background. -ENOMEM. */
int piece_keep(const struct chunk_fetch_env *env, const struct mf_chunk *piece, const void *bytes);

#endif
