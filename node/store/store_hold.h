/* store_hold: keeps a fragment's bytes at their place in a file while sendfile(2) sends them from
 * there.
 *
 * This is an operation of the chunk-store vtable (chunk_store.h has the contract) that only stores
 * with files support. While a fragment is held, its bytes stay readable at their place, even if it
 * is deleted; its space is freed after the hold.
 *
 *   chunk_store_hold(s, h) -> done(h), status 0 -> send from h->fd -> chunk_store_unhold(s, h)
 *
 * With another status the fragment is not held. Every hold must end before the store is stopped. */
#ifndef VS_NODE_STORE_STORE_HOLD_H
#define VS_NODE_STORE_STORE_HOLD_H

#include "common/base/table.h"
#include "node/store/chunk_store.h"

typedef void store_hold_fn(struct store_hold *h);

struct store_hold {
    struct frag_key key;
    /* Range that will be read. It is in the page cache when `done` runs, if there is room for it.
     * It may go beyond the end of the payload. */
    uint32_t first, bytes;
    enum store_priority priority;
    store_hold_fn *done;
    int status; /* result: 0 or a negative code */
    /* result: descriptor of the file, valid until the end of the hold, only for reading */
    int fd;
    uint64_t offset;                 /* result: offset of the payload in the file */
    uint32_t payload_bytes;          /* result: length of the payload in bytes */
    uint32_t table_crc;              /* result: frag_table_crc() of the stored CRC table */
    uint8_t sha256[VS_SHA256_BYTES]; /* result: SHA-256 of the payload */
    struct frag_note note;           /* result: description of the chunk */
    uint32_t crc[FRAG_BLOCKS_MAX];   /* result: CRC-32C of each block of the payload */
    struct vs_job job;               /* private to the store from here on */
    UT_hash_handle hh;
    uint64_t place;
    void *store;
    void *priv;
};

/* Say whether this store can hold fragments. */
static inline bool chunk_store_can_hold(const struct chunk_store *s)
{
    return s->ops->hold != NULL;
}

/* Begin a hold; `done` runs when it has begun or failed. Status -EOPNOTSUPP: the files of this
 * store cannot be sent, so use a get. */
void chunk_store_hold(struct chunk_store *s, struct store_hold *h);
/* Begin a hold without waiting and without a call of `done`. 0: the fragment is held; -EAGAIN: this
 * would have to wait for a disk or a queue, so use chunk_store_hold(); other codes are those of its
 * status. */
int chunk_store_hold_now(struct chunk_store *s, struct store_hold *h);
/* End a hold. Any thread may call this; it never blocks. */
void chunk_store_unhold(struct chunk_store *s, struct store_hold *h);

#endif
