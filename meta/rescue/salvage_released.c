/* Takes the ids that files need out of the lists of released ids. One history may have released
 * what a file of another one needs.
 *
 * Happy path: no id of a segment is released, which a search in memory shows. Asking the namespace
 * for each chunk would take as long as the rest of the salvage. */
#include "common/base/array.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <stdlib.h>
#include <string.h>

static int range_add(struct salvage_released *l, uint64_t first, uint64_t last)
{
    if (vs_array_room(l->at, l->count, l->cap) < 0)
        return -ENOMEM;
    l->at[l->count++] = (struct salvage_seq_range){ first, last };
    return 0;
}

static int id_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                   size_t value_len)
{
    struct vs_id id;

    (void)value;
    (void)value_len;
    if (key_len != 1 + VS_ID_BYTES)
        return 0;
    memcpy(id.b, key + 1, VS_ID_BYTES);
    return range_add(arg, vs_id_seq(&id), vs_id_seq(&id));
}

/* The key ends with the last sequence number. If the first one is damaged, it may be any. */
static int aborted_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    const size_t number_bytes = sizeof(uint64_t);
    uint64_t first;

    if (key_len <= number_bytes)
        return 0;
    if (ns_record_decode(NS_T_ABORTED_IDS, value, value_len, &first) < 0)
        first = 0;
    return range_add(arg, first, ns_key_get_u64(key + key_len - number_bytes - 1, 0));
}

static int by_first(const void *a, const void *b)
{
    const struct salvage_seq_range *x = a, *y = b;

    return (x->first > y->first) - (x->first < y->first);
}

int salvage_released_load(struct salvage *s, struct salvage_released *ret)
{
    const struct ns_key alone = ns_key(NS_T_RELEASED), whole = ns_key(NS_T_RELEASED_WHOLE),
                        aborted = ns_key(NS_T_ABORTED_IDS);
    size_t kept = 0;
    int r = ns_read_prefix(s->rebuild.ns, &alone, id_item, ret);

    if (r == 0)
        r = ns_read_prefix(s->rebuild.ns, &whole, id_item, ret);
    if (r == 0)
        r = ns_read_prefix(s->rebuild.ns, &aborted, aborted_item, ret);
    if (r < 0 || ret->count == 0)
        return r;
    qsort(ret->at, ret->count, sizeof(*ret->at), by_first);
    for (size_t i = 1; i < ret->count; i++) {
        if (ret->at[i].first > ret->at[kept].last)
            ret->at[++kept] = ret->at[i];
        else if (ret->at[i].last > ret->at[kept].last)
            ret->at[kept].last = ret->at[i].last;
    }
    ret->count = kept + 1;
    return 0;
}

static int seq_against_range(const void *seq, const void *range)
{
    const struct salvage_seq_range *r = range;

    return (*(const uint64_t *)seq > r->last) - (*(const uint64_t *)seq < r->first);
}

static bool may_be_released(const struct salvage_released *l, const struct vs_id *id)
{
    const uint64_t seq = vs_id_seq(id);

    return l->count > 0 && !vs_id_is_zero(id) &&
           bsearch(&seq, l->at, l->count, sizeof(*l->at), seq_against_range) != NULL;
}

int salvage_released_undo(struct salvage *s, const struct salvage_released *l,
                          const struct vs_id *segment, const struct mf_chunk *chunks, int count)
{
    struct vs_id ids[MF_SEGMENT_CHUNKS + 1];
    struct ns_entry e = { .kind = NS_E_COLLECTED, .collected = ids };

    if (may_be_released(l, segment))
        ids[e.collected_count++] = *segment;
    for (int i = 0; i < count; i++)
        if (may_be_released(l, &chunks[i].id))
            ids[e.collected_count++] = chunks[i].id;
    return e.collected_count > 0 ? salvage_apply(s, &e, NULL) : 0;
}
