/* The functions of chunk_store.h: they assert the contract and call the implementation. Also the
 * checks of a request that all implementations share, and the reader's check of an answer.
 *
 * Happy path: the call is passed on; no state is kept. Failure modes: a request without a callback
 * or without memory behind its lengths is a bug of the caller and aborts; invalid numbers, which
 * may come from a network, are answered with -EINVAL by the implementation. */
#include "node/store/removed_mark.h"
#include "node/store/store_cost.h"
#include "node/store/store_gate.h"
#include "node/store/store_hold.h"
#include "node/store/store_version.h"

#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "node/store/store_request.h"

#include <string.h>

void chunk_store_put(struct chunk_store *s, struct store_put *p)
{
    VS_ASSERT(p->done != NULL && p->note != NULL && (p->data != NULL || p->bytes == 0));
    p->existed = false;
    if (s->gate == NULL || s->gate->admits_put(s->gate, s))
        s->ops->put(s, p);
    else
        s->gate->hold_put(s->gate, s, p);
}

void chunk_store_get(struct chunk_store *s, struct store_get *g)
{
    VS_ASSERT(g->done != NULL && (g->dst != NULL || g->bytes == 0));
    s->ops->get(s, g);
}

void chunk_store_del(struct chunk_store *s, struct store_del *d)
{
    VS_ASSERT(d->done != NULL);
    if (s->gate == NULL || s->gate->admits_del(s->gate, s))
        s->ops->del(s, d);
    else
        s->gate->hold_del(s->gate, s, d);
}

void chunk_store_stat(struct chunk_store *s, struct store_stat *st)
{
    VS_ASSERT(st->done != NULL);
    s->ops->stat(s, st);
}

void chunk_store_list(struct chunk_store *s, struct store_list *l)
{
    VS_ASSERT(l->done != NULL && (l->keys != NULL || l->keys_max == 0));
    s->ops->list(s, l);
}

void chunk_store_hold(struct chunk_store *s, struct store_hold *h)
{
    VS_ASSERT(h->done != NULL && s->ops->hold != NULL && s->ops->unhold != NULL);
    s->ops->hold(s, h);
}

int chunk_store_hold_now(struct chunk_store *s, struct store_hold *h)
{
    return s->ops->hold_now != NULL ? s->ops->hold_now(s, h) : -EAGAIN;
}

void chunk_store_unhold(struct chunk_store *s, struct store_hold *h)
{
    s->ops->unhold(s, h);
}

uint64_t chunk_store_health_ask(struct chunk_store *s)
{
    return s->ops->health_ask != NULL ? s->ops->health_ask(s) : 0;
}

void chunk_store_health_wait(struct chunk_store *s, uint64_t asked, int64_t until_ns)
{
    if (s->ops->health_wait != NULL)
        s->ops->health_wait(s, asked, until_ns);
}

void chunk_store_health(struct chunk_store *s, struct store_health *ret)
{
    *ret = (struct store_health){ 0 };
    s->ops->health(s, ret);
    VS_ASSERT((ret->state == STORE_UP && !ret->is_failing) == (ret->why[0] == '\0'));
}

void chunk_store_cancel(struct chunk_store *s, struct store_get *g)
{
    if (s->ops->cancel != NULL)
        s->ops->cancel(s, g);
}

void chunk_store_hurry(struct chunk_store *s)
{
    if (s->ops->hurry != NULL)
        s->ops->hurry(s);
}

int chunk_store_acknowledge(struct chunk_store *s)
{
    return s->ops->acknowledge != NULL ? s->ops->acknowledge(s) : -EOPNOTSUPP;
}

int chunk_store_set_removed(struct chunk_store *s, bool is_removed)
{
    return s->ops->set_removed != NULL ? s->ops->set_removed(s, is_removed) : -EOPNOTSUPP;
}

int chunk_store_raise_version(struct chunk_store *s)
{
    return s->ops->raise_version != NULL ? s->ops->raise_version(s) : -EOPNOTSUPP;
}

int chunk_store_scrub(struct chunk_store *s)
{
    return s->ops->scrub != NULL ? s->ops->scrub(s) : -EOPNOTSUPP;
}

bool chunk_store_costs(struct chunk_store *s, struct store_costs *ret)
{
    *ret = (struct store_costs){ .repeated = 0 };
    if (s->ops->costs == NULL)
        return false;
    s->ops->costs(s, ret);
    return true;
}

void chunk_store_stop(struct chunk_store *s)
{
    if (s != NULL)
        s->ops->stop(s);
}

int store_put_check(const struct store_put *p)
{
    return frag_check(&p->key, p->note, p->bytes);
}

int store_get_check(const struct store_get *g)
{
    if (g->offset % FRAG_BLOCK_BYTES != 0 || g->offset > FRAG_BYTES_MAX ||
        g->bytes > FRAG_BYTES_MAX)
        return -EINVAL;
    return 0;
}

bool store_list_wants(const struct store_list *l, bool is_damaged)
{
    return is_damaged ? !l->intact_only : !l->damaged_only;
}

int64_t store_get_bytes(const struct store_get *g, uint32_t payload_bytes)
{
    uint32_t left = g->offset < payload_bytes ? payload_bytes - g->offset : 0;

    if (g->bytes >= left)
        return left;
    return g->bytes % FRAG_BLOCK_BYTES == 0 ? (int64_t)g->bytes : -EINVAL;
}

uint32_t frag_own_table_crc(const struct store_get *g)
{
    return g->payload_bytes > FRAG_BYTES_MAX
               ? 0
               : frag_table_crc(g->crc, frag_blocks(g->payload_bytes));
}

int frag_verify(const struct store_get *g, uint32_t table_crc, uint32_t payload_bytes)
{
    uint32_t first = g->offset / FRAG_BLOCK_BYTES;
    uint32_t crc[FRAG_BLOCKS_MAX];
    unsigned blocks;

    if (g->status != 0 || payload_bytes > FRAG_BYTES_MAX || g->payload_bytes != payload_bytes ||
        g->offset % FRAG_BLOCK_BYTES != 0)
        return -VS_ECORRUPT;
    if (frag_table_crc(g->crc, frag_blocks(payload_bytes)) != table_crc)
        return -VS_ECORRUPT;
    if (g->got_bytes > g->bytes || (int64_t)g->got_bytes != store_get_bytes(g, payload_bytes))
        return -VS_ECORRUPT;
    blocks = frag_crc_table(g->dst, g->got_bytes, crc);
    return memcmp(crc, g->crc + first, blocks * sizeof(crc[0])) == 0 ? 0 : -VS_ECORRUPT;
}
