/* piece: names pieces of chunks, and encrypts them for the probe cache. */
#include "sched/fetch/piece.h"
#include "common/base/err.h"
#include "sched/fetch/plain.h"
#include <string.h>

#define TYPE_AT    (VS_ID_BYTES - 2) /* common/base/id.h */
#define PIECE_TYPE 0x80u             /* plus the number of the piece */

static_assert(MF_CHUNK_BYTES_MAX / PIECE_BYTES < PIECE_TYPE, "the number fits into the type");

struct mf_chunk piece_at(const struct chunk_fetch_env *env, const struct mf_chunk *chunk,
                         uint64_t offset)
{
    uint64_t number = (offset - chunk->offset) / PIECE_BYTES;
    uint64_t left = chunk->bytes - number * PIECE_BYTES;
    struct mf_chunk piece = { .id = chunk->id,
                              .offset = chunk->offset + number * PIECE_BYTES,
                              .bytes = left < PIECE_BYTES ? left : PIECE_BYTES,
                              .encrypted = env->key != NULL };

    piece.id.b[TYPE_AT] = (uint8_t)(PIECE_TYPE | number);
    return piece;
}

bool piece_is(const struct vs_id *id)
{
    return (id->b[TYPE_AT] & PIECE_TYPE) != 0;
}

bool piece_find(const struct chunk_fetch_env *env, const struct mf_chunk *chunk, uint64_t offset,
                struct mf_chunk *ret)
{
    if (env->probes == NULL || vs_id_is_zero(&chunk->id))
        return false;
    *ret = piece_at(env, chunk, offset);
    return disk_cache_has(env->probes, &ret->id);
}

int piece_keep(const struct chunk_fetch_env *env, const struct mf_chunk *piece, const void *bytes)
{
    uint32_t stored_bytes = (uint32_t)plain_stored(piece).bytes;
    struct pool_buf *mem = pool_buf_new(env->mem, stored_bytes);
    int r = 0;

    if (mem == NULL)
        return -ENOMEM;
    if (piece->encrypted)
        r = crypt_encrypt(env->key, &piece->id, bytes, piece->bytes, mem->bytes);
    else
        memcpy(mem->bytes, bytes, piece->bytes);
    if (r == 0) {
        disk_cache_expect(env->probes, &piece->id, DISK_WORTH_PLAYED);
        disk_cache_put(env->probes, &piece->id, mem, mem->bytes, stored_bytes);
    }
    pool_buf_put(mem);
    return r;
}
