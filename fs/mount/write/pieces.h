/* pieces: the short chunks that appends leave at the end of a file, and when to merge them.
 *
 * A commit stores only the bytes that were added, as a *piece*. The next append stores the last
 * pieces again, together with its own bytes, once that makes a chunk of PIECE_BYTES_MAX, or one
 * that is PIECES_GROWTH times as long as the longest of them. So a byte of a 1 KB append is stored
 * five times at most, and a file has at most PIECES_MAX pieces.
 *
 * Pure. */
#ifndef VS_FS_MOUNT_WRITE_PIECES_H
#define VS_FS_MOUNT_WRITE_PIECES_H

#include "meta/model/manifest.h"

#define PIECE_BYTES_MAX (1u << 20) /* A chunk of this length is no piece. */
#define PIECES_GROWTH   8
/* Unless they are merged, each piece adds more than a seventh to the length of the later ones. */
#define PIECES_MAX      100

/* `chunks` is the file in order. Return how many of its last chunks are pieces. */
size_t pieces_count(const struct mf_chunk *chunks, size_t count);
/* Return how many of its last chunks the next append stores again. */
size_t pieces_to_merge(const struct mf_chunk *chunks, size_t count);

#endif
