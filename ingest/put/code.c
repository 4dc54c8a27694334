/* code: codes a chunk: gathers its pieces, and computes parity, hashes and CRC tables. Runs on
 * executor threads, without the lock; the chunk's bytes do not change any more.
 *
 * Happy path: data fragments are slices of the chunk's own buffer; the last one extends into the
 * zeros after the chunk. Copies are the buffer itself. Only parity needs new memory. Failure modes:
 * -ENOMEM. */
#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "ingest/put/chunk.h"
#include "ingest/put/digest.h"
#include "node/store/frag_digest.h"

#include <stdlib.h>
#include <string.h>

static struct pool_buf *copy_pieces(struct up_chunk *c)
{
    struct pool_buf *b = pool_buf_new(&c->env->pool, c->bytes);
    const struct up_piece *p;

    if (b == NULL)
        return NULL;
    vs_list_each (p, &c->pieces, link) {
        memcpy(b->bytes + b->used, p->buf->bytes + p->from, p->bytes);
        b->used += p->bytes;
    }
    VS_ASSERT(b->used == c->bytes);
    return b;
}

/* Encrypt the chunk once: all attempts store the same bytes. */
static int chunk_encrypt(struct up_chunk *c, const uint8_t *bytes)
{
    struct pool_buf *b = pool_buf_new(&c->env->pool, c->stored_bytes);
    int r = b != NULL ? crypt_encrypt(c->env->key, &c->id, bytes, c->bytes, b->bytes) : -ENOMEM;

    if (r == 0)
        r = crypt_number(c->env->key, &c->id, &c->note.inode);
    if (r == 0)
        r = crypt_crc(c->env->key, &c->id, &c->crc);
    if (r < 0) {
        pool_buf_put(b);
        return r;
    }
    b->used = c->stored_bytes;
    memset(b->bytes + c->stored_bytes, 0, VS_EC_K_MAX);
    c->stored = b;
    return 0;
}

int up_gather(struct up_chunk *c)
{
    struct upload_env *env = c->env;
    const struct up_piece *first = vs_list_first(&c->pieces, struct up_piece, link);
    struct pool_buf *b;
    size_t from = 0;
    int r = 0;

    if (c->buf != NULL)
        return 0;
    if (c->in_place) {
        b = pool_buf_ref(first->buf);
        from = first->from;
    } else {
        b = copy_pieces(c);
        if (b == NULL)
            return -ENOMEM;
    }
    memset(b->bytes + from + c->bytes, 0, VS_EC_K_MAX);
    c->crc = vs_crc32c(0, b->bytes + from, c->bytes);
    if (env->key != NULL)
        r = chunk_encrypt(c, b->bytes + from);
    if (r < 0) {
        pool_buf_put(b);
        return r;
    }

    pthread_mutex_lock(&env->lock); /* upload_peek() reads either the pieces or the buffer */
    c->buf = b;
    c->from = from;
    if (c->stored == NULL) {
        c->stored = pool_buf_ref(b);
        c->stored_from = from;
    } else {
        c->charged += c->stored_bytes;
        env->used += c->stored_bytes;
    }
    upload_pieces_free(&c->pieces);
    pthread_mutex_unlock(&env->lock);
    return 0;
}

/* The hashes and CRC tables of the fragments while they are computed, block by block. */
struct describing {
    struct frag_digest digest[VS_EC_N_MAX];
    uint32_t table[VS_EC_N_MAX][FRAG_BLOCKS_MAX];
};

static int parity_new(struct up_attempt *a)
{
    unsigned k = a->place.red.k, m = a->place.red.m;

    a->parity = pool_buf_new(&a->env->pool, (size_t)m * a->fragment_bytes);
    if (a->parity == NULL)
        return -ENOMEM;
    a->parity->used = (size_t)m * a->fragment_bytes;
    for (unsigned i = 0; i < m; i++)
        a->fragment[k + i] = a->parity->bytes + (size_t)i * a->fragment_bytes;
    return 0;
}

static void code_block(struct up_attempt *a, size_t at, size_t len)
{
    unsigned k = a->place.red.k, m = a->place.red.m;
    const uint8_t *data[VS_EC_K_MAX];
    uint8_t *parity[VS_EC_M_MAX];

    for (unsigned i = 0; i < k; i++)
        data[i] = a->fragment[i] + at;
    for (unsigned i = 0; i < m; i++)
        parity[i] = a->parity->bytes + (size_t)i * a->fragment_bytes + at;
    vs_ec_encode(k, m, len, data, parity);
}

/* One pass over the memory: each block of all fragments is coded, checksummed and hashed while it
 * is in the CPU cache. */
static void fragments_describe(struct up_attempt *a, struct describing *d, unsigned count)
{
    unsigned block = 0;

    for (size_t at = 0; at < a->fragment_bytes; at += FRAG_BLOCK_BYTES, block++) {
        size_t left = a->fragment_bytes - at;
        size_t len = left < FRAG_BLOCK_BYTES ? left : FRAG_BLOCK_BYTES;

        if (a->parity != NULL)
            code_block(a, at, len);
        for (unsigned i = 0; i < count; i++) {
            frag_crc_table(a->fragment[i] + at, len, &d->table[i][block]);
            frag_digest_update(&d->digest[i], a->fragment[i] + at, len);
        }
    }
    for (unsigned i = 0; i < count; i++) {
        a->frag[i].table_crc = frag_table_crc(d->table[i], block);
        frag_digest_final(&d->digest[i], a->frag[i].sha256);
    }
}

static int attempt_code(struct up_attempt *a, const uint8_t *bytes)
{
    bool coded = a->place.red.kind == VS_RED_RS;
    unsigned count = coded ? a->place.count : 1; /* Copies are equal, so one hash is enough. */
    const bool is_crc64 = up_uses_crc64(a->env, &a->place);
    struct describing *d = calloc(1, sizeof(*d));
    int r = d != NULL ? 0 : -ENOMEM;

    for (unsigned i = 0; i < a->place.red.k; i++)
        a->fragment[i] = bytes + (size_t)i * a->fragment_bytes;
    if (r == 0 && coded)
        r = parity_new(a);
    for (unsigned i = 0; r == 0 && i < count; i++)
        r = frag_digest_init(&d->digest[i], is_crc64);
    if (r == 0)
        fragments_describe(a, d, count);
    for (unsigned i = count; i < a->place.count; i++) {
        a->fragment[i] = a->fragment[0];
        a->frag[i] = a->frag[0];
    }
    for (unsigned i = 0; d != NULL && i < count; i++)
        frag_digest_close(&d->digest[i]);
    free(d);
    return r;
}

int up_attempt_new(struct up_attempt **ret, struct up_chunk *c, const struct up_placement *place)
{
    struct up_attempt *a = calloc(1, sizeof(*a) + place->count * sizeof(a->put[0]));
    int r;

    if (a == NULL)
        return -ENOMEM;
    a->env = c->env;
    a->session = c->session;
    a->place = *place;
    a->refs = 1;
    a->generation = c->generation;
    a->note = c->note;
    a->note.red = place->red;
    a->fragment_bytes = (uint32_t)vs_ec_fragment_bytes(c->stored_bytes, place->red.k);
    vs_list_init(&a->link);
    r = attempt_code(a, c->stored->bytes + c->stored_from);
    if (r < 0) {
        pool_buf_put(a->parity);
        free(a);
        return r;
    }
    for (unsigned i = 0; i < place->count; i++)
        a->frag[i].node = c->env->stores->entries[place->entry[i]].node;
    a->buf = pool_buf_ref(c->stored);
    *ret = a;
    return 0;
}
