/* ahead: walks the owners of the ids on a node. */
#include "meta/fence/ahead.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "node/store/store_call.h"

/* A page covers many owners that have few fragments, which saves requests to a bucket. */
#define PAGE_KEYS    256
#define REQUESTS_MAX 1000000

/* Incarnations this far below that of the snapshot may belong to another history, because a rebuilt
 * replica begins with a random one. These are about 2,000 starts. */
#define INCARNATIONS_SKIPPED_MAX (1u << 24)

/* Returns the number of keys after `after`, at most `max`, or a negative code. */
static int page_read(struct frag_key keys[static PAGE_KEYS], struct chunk_store *store,
                     struct frag_key after, uint32_t max, bool from_memory)
{
    struct store_call c = {
        .list = { .after = after, .keys = keys, .keys_max = max, .from_memory = from_memory }
    };

    VS_ASSERT(max <= PAGE_KEYS);
    store_call_list(&c, store);
    store_call_wait(&c);
    return c.list.status < 0 ? c.list.status : (int)c.list.keys_count;
}

/* Return a key that sorts before all fragments of the ids with this owner and sequence number, and
 * after those with lower numbers. It is a valid key, because a request to a node names it. */
static struct frag_key key_before(uint16_t pid, uint32_t inc, uint64_t seq)
{
    VS_ASSERT(seq > 0);
    return (struct frag_key){ .chunk = vs_id_make(pid, inc, seq - 1, VS_ID_SEGMENT),
                              .fragment = UINT8_MAX,
                              .generation = UINT32_MAX };
}

static bool is_below_snapshot(const struct vs_id *id, const struct vs_id *snapshot)
{
    if (vs_id_is_zero(snapshot) || vs_id_pid(id) != vs_id_pid(snapshot))
        return false;
    return vs_id_inc(id) < vs_id_inc(snapshot) &&
           vs_id_inc(snapshot) - vs_id_inc(id) <= INCARNATIONS_SKIPPED_MAX;
}

/* Return the first sequence number of this id's owner that is foreign, or else ahead. */
static uint64_t foreign_from(const struct fence_search *search, const struct vs_id *id)
{
    uint64_t seq;

    if (search->lineage == NULL || *search->ret_has_foreign)
        return search->limit;
    seq = lineage_id_end(search->lineage, id);
    if (seq < search->examined_seq)
        seq = search->examined_seq;
    if (seq == 0) /* No journal reserves that number. */
        seq = 1;
    return seq < search->limit ? seq : search->limit;
}

/* Return the key after which the search continues. `last` is the last key of a full page. */
static struct frag_key next_position(const struct frag_key *last, const struct fence_search *search,
                                     uint64_t limit)
{
    const struct vs_id *snapshot = &search->snapshot;
    uint32_t inc = vs_id_inc(&last->chunk);
    struct frag_key next;

    if (is_below_snapshot(&last->chunk, snapshot))
        inc = vs_id_inc(snapshot);
    else if (foreign_from(search, &last->chunk) < search->limit)
        limit = foreign_from(search, &last->chunk);
    next = key_before(vs_id_pid(&last->chunk), inc, limit);
    if (frag_key_cmp(&next, last) < 0) /* The page ends with a malformed id. */
        return *last;
    return next;
}

int fence_find_ahead(struct chunk_store *store, const struct fence_search *search,
                     uint64_t *ret_seq)
{
    struct frag_key after = { 0 };
    uint64_t limit = search->limit, highest = 0;
    struct frag_key page[PAGE_KEYS];

    VS_ASSERT(limit > 0);
    for (unsigned request = 0; request < REQUESTS_MAX; request++) {
        const int count = page_read(page, store, after, PAGE_KEYS, search->from_memory);

        if (count < 0)
            return count;
        for (int i = 0; i < count; i++) {
            const struct vs_id *id = &page[i].chunk;

            if (!fence_id_is_well_formed(id))
                continue;
            if (vs_id_seq(id) < search->limit && vs_id_seq(id) >= foreign_from(search, id))
                *search->ret_has_foreign = true;
            if (vs_id_seq(id) < limit)
                continue;
            highest = vs_id_seq(id);
            limit = highest + FENCE_SEARCH_STEP;
        }
        if (count < PAGE_KEYS) {
            if (highest == 0)
                return 0;
            *ret_seq = highest;
            return 1;
        }
        after = next_position(&page[count - 1], search, limit);
    }
    return -E2BIG;
}

int fence_find_chunk(struct chunk_store *store, const struct vs_id *chunk, bool from_memory)
{
    struct frag_key page[PAGE_KEYS];
    int count;

    if (vs_id_seq(chunk) == 0) /* No journal reserves that number. */
        return 0;
    count = page_read(page, store, key_before(vs_id_pid(chunk), vs_id_inc(chunk), vs_id_seq(chunk)),
                      1, from_memory);
    if (count <= 0)
        return count;
    return vs_id_cmp(&page[0].chunk, chunk) == 0;
}
