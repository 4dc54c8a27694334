/* pieces: see the header. */
#include "fs/mount/write/pieces.h"

/* A chunk that ends at a keyframe is as long as it should be. */
static bool is_piece(const struct mf_chunk *c)
{
    return !vs_id_is_zero(&c->id) && c->cut == MF_CUT_END && c->bytes < PIECE_BYTES_MAX;
}

size_t pieces_count(const struct mf_chunk *chunks, size_t count)
{
    size_t pieces = 0;

    while (pieces < count && is_piece(&chunks[count - 1 - pieces]))
        pieces++;
    return pieces;
}

size_t pieces_to_merge(const struct mf_chunk *chunks, size_t count)
{
    const size_t pieces = pieces_count(chunks, count);
    uint64_t bytes = 0, longest = 0;
    size_t merged = 0;

    for (size_t taken = 1; taken <= pieces; taken++) {
        const struct mf_chunk *piece = &chunks[count - taken];

        bytes += piece->bytes;
        if (piece->bytes > longest)
            longest = piece->bytes;
        if (bytes >= PIECE_BYTES_MAX)
            return taken;
        if (bytes >= longest * PIECES_GROWTH)
            merged = taken;
    }
    return merged;
}
