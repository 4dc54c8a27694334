/* frag_lists: finds out which fragments of a chunk the stores have. */
#include "meta/inventory/frag_lists.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/inventory/step.h"
#include "meta/inventory/store_domains.h"
#include <stdlib.h>

/* With so many stores a chunk should survive WEAK_LOSSES, even if they share failure domains. */
#define WEAK_STORES_MIN 5
#define WEAK_LOSSES     2

unsigned chunk_losses_wanted(struct store_set *stores)
{
    const struct redundancy_domains domains = store_domains(stores).known;

    return stores->count >= WEAK_STORES_MIN ? WEAK_LOSSES : redundancy_usual(&domains).m;
}

bool chunk_scheme_is_weak(const struct vs_redundancy *red, unsigned losses)
{
    return red->m < losses && !redundancy_is_single_parity(red);
}

int frag_lists_open(struct frag_lists *l, struct store_set *stores, uint32_t page)
{
    *l = (struct frag_lists){ .count = stores->count, .page = page };
    l->losses = chunk_losses_wanted(stores);
    VS_ASSERT(page >= FRAG_LISTS_PAGE_MIN && page <= FRAG_LISTS_PAGE_MAX);
    l->list = calloc(l->count + 1, sizeof(*l->list));
    if (l->list == NULL) {
        l->count = 0;
        return -ENOMEM;
    }
    for (unsigned i = 0; i < l->count; i++) {
        struct frag_list *s = &l->list[i];
        struct store_health h;

        store_set_health(stores, i, &h);
        s->node = stores->entries[i].node;
        if (store_health_is_readable(&h))
            s->store = store_set_get(stores, s->node);
        s->is_away = s->store == NULL && !store_set_is_removed(stores, i);
        s->is_unlisted = h.is_unlisted;
        s->is_bucket = h.place == VS_PLACE_BUCKET;
        s->keys = calloc(page, sizeof(*s->keys));
        if (s->keys == NULL) {
            frag_lists_close(l);
            return -ENOMEM;
        }
    }
    return 0;
}

void frag_lists_close(struct frag_lists *l)
{
    for (unsigned i = 0; i < l->count; i++)
        free(l->list[i].keys);
    free(l->list);
    l->list = NULL;
    l->count = 0;
}

void frag_lists_forget(struct frag_lists *l)
{
    for (unsigned i = 0; i < l->count; i++)
        l->list[i].read = false;
}

/* Read the page that begins with `key`, if that fragment exists. */
static void list_read(const struct frag_lists *l, struct frag_list *s, const struct frag_key *key)
{
    int count;

    s->after = *key;
    /* This is the key just before. No fragment has it, because generations begin at 1. */
    s->after.generation--;
    count = collect_list_of(s->store, &(struct store_list){ .after = s->after,
                                                            .keys = s->keys,
                                                            .keys_max = l->page,
                                                            .intact_only = true,
                                                            .from_memory = l->from_memory });
    if (count < 0) {
        s->store = NULL; /* The store went down meanwhile. */
        s->is_away = true;
        return;
    }
    s->count = (uint32_t)count;
    s->end = s->count < l->page;
    s->read = true;
}

/* Say whether the page in memory covers this key. */
static bool list_covers(const struct frag_list *s, const struct frag_key *key)
{
    return s->read && frag_key_cmp(key, &s->after) > 0 &&
           (s->end || frag_key_cmp(key, &s->keys[s->count - 1]) <= 0);
}

static int key_cmp(const void *a, const void *b)
{
    return frag_key_cmp(a, b);
}

static bool list_has(const struct frag_lists *l, struct frag_list *s, const struct frag_key *key)
{
    if (s->store != NULL && s->is_unlisted && l->from_memory)
        return true;
    if (s->store != NULL && !list_covers(s, key))
        list_read(l, s, key);
    return s->store != NULL && bsearch(key, s->keys, s->count, sizeof(*key), key_cmp) != NULL;
}

struct node_set frag_lists_with(struct frag_lists *l, const struct vs_id *id, unsigned numbers)
{
    struct node_set with = { 0 };

    for (unsigned i = 0; i < l->count; i++)
        for (unsigned f = 0; f < numbers && !node_set_has(&with, i); f++)
            if (list_has(l, &l->list[i], &(struct frag_key){ *id, (uint8_t)f, 1 }))
                node_set_add(&with, i);
    return with;
}

unsigned frag_lists_keys(struct frag_lists *l, unsigned i, const struct vs_id *chunk,
                         struct frag_key keys[FRAG_LISTS_PAGE_MIN])
{
    const struct frag_key first = { *chunk, 0, 1 }, last = { *chunk, UINT8_MAX, UINT32_MAX };
    struct frag_list *s = &l->list[i];
    uint32_t low = 0;
    unsigned count = 0;

    if (s->store != NULL && !(list_covers(s, &first) && list_covers(s, &last)))
        list_read(l, s, &first);
    if (s->store == NULL)
        return 0;
    for (uint32_t high = s->count; low < high;) {
        const uint32_t mid = low + (high - low) / 2;

        if (frag_key_cmp(&s->keys[mid], &first) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    while (low < s->count && count < FRAG_LISTS_PAGE_MIN &&
           vs_id_cmp(&s->keys[low].chunk, chunk) == 0)
        keys[count++] = s->keys[low++];
    return count;
}

/* Return a bit for each fragment that a reader can use; with `with_away` also for those on stores
 * that are down, and those whose checksums relocation has yet to record. */
static uint64_t lists_present(struct frag_lists *l, const struct vs_id *chunk,
                              const struct place_value *v, bool with_away)
{
    unsigned total = (unsigned)v->red.k + v->red.m;
    uint64_t there = 0;

    for (unsigned f = 0; v->state == PLACE_LIVE && f < total; f++) {
        struct frag_key key = { *chunk, (uint8_t)f, v->frag[f].generation };

        if (!with_away && !place_frag_has_checksums(&v->frag[f]))
            continue;
        for (unsigned i = 0; i < l->count; i++)
            if (l->list[i].node == v->frag[f].node &&
                (list_has(l, &l->list[i], &key) || (with_away && l->list[i].is_away)))
                there |= UINT64_C(1) << f;
    }
    return there;
}

unsigned frag_lists_count(struct frag_lists *l, const struct vs_id *chunk,
                          const struct place_value *v)
{
    return (unsigned)__builtin_popcountll(lists_present(l, chunk, v, false));
}

uint64_t frag_lists_present(struct frag_lists *l, const struct vs_id *chunk,
                            const struct place_value *v)
{
    return lists_present(l, chunk, v, false);
}

bool frag_lists_returns(struct frag_lists *l, const struct vs_id *chunk,
                        const struct place_value *v)
{
    return v->state == PLACE_LIVE &&
           __builtin_popcountll(lists_present(l, chunk, v, true)) >= v->red.k;
}

/* Buckets keep copies themselves (redundancy_is_safe()). */
static bool is_in_buckets(const struct frag_lists *l, const struct place_value *v)
{
    for (unsigned f = 0; f < (unsigned)v->red.k + v->red.m; f++)
        for (unsigned i = 0; i < l->count; i++)
            if (l->list[i].node == v->frag[f].node && !l->list[i].is_bucket)
                return false;
    return true;
}

enum chunk_left frag_lists_judge(struct frag_lists *l, const struct vs_id *chunk,
                                 const struct place_value *v)
{
    unsigned there = frag_lists_count(l, chunk, v);

    if (v->state != PLACE_LIVE || there < v->red.k)
        return CHUNK_LOST;
    if (there < (unsigned)v->red.k + v->red.m)
        return CHUNK_DEGRADED;
    return chunk_scheme_is_weak(&v->red, l->losses) && !is_in_buckets(l, v) ? CHUNK_WEAK
                                                                            : CHUNK_WHOLE;
}
