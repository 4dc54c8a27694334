/* lineage: see the header. Pure. */
#include "meta/history/lineage.h"
#include "common/base/array.h"
#include "common/base/assert.h"
#include <string.h>

/* Return the index of the first pair whose key is not below `key`. */
static size_t map_position(const struct lineage_map *m, uint64_t key)
{
    size_t low = 0, high = m->count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (m->at[middle].key < key)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static const struct lineage_pair *map_find(const struct lineage_map *m, uint64_t key)
{
    const size_t i = map_position(m, key);

    if (i == m->count || m->at[i].key != key)
        return NULL;
    return &m->at[i];
}

static int map_raise(struct lineage_map *m, uint64_t key, uint64_t value)
{
    const size_t i = map_position(m, key);

    if (i < m->count && m->at[i].key == key) {
        if (m->at[i].value < value)
            m->at[i].value = value;
        return 0;
    }
    if (vs_array_room(m->at, m->count, m->cap) < 0)
        return -ENOMEM;
    memmove(&m->at[i + 1], &m->at[i], (m->count - i) * sizeof(*m->at));
    m->at[i] = (struct lineage_pair){ key, value };
    m->count++;
    return 0;
}

static int map_unite(struct lineage_map *m, const struct lineage_map *other)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < other->count; i++)
        r = map_raise(m, other->at[i].key, other->at[i].value);
    return r;
}

void lineage_close(struct lineage *l)
{
    free(l->runs.at);
    free(l->owners.at);
    *l = (struct lineage){ .legacy_seq = 0 };
}

uint64_t lineage_owner(uint16_t pid, uint32_t inc)
{
    return (uint64_t)pid << 32 | inc;
}

static uint64_t owner_of(const struct vs_id *id)
{
    return lineage_owner(vs_id_pid(id), vs_id_inc(id));
}

int lineage_add_run(struct lineage *l, struct stamp last)
{
    VS_ASSERT(last.run == run_id_make(last.run));
    return map_raise(&l->runs, last.run, last.slot);
}

int lineage_add_owner(struct lineage *l, uint64_t owner, uint64_t end_seq)
{
    return map_raise(&l->owners, owner, end_seq);
}

int lineage_add_id(struct lineage *l, const struct vs_id *id)
{
    if (lineage_knows_id(l, id))
        return 0;
    return lineage_add_owner(l, owner_of(id), vs_id_seq(id) + 1);
}

int lineage_unite(struct lineage *l, const struct lineage *other)
{
    const int r = map_unite(&l->runs, &other->runs);

    if (other->legacy_seq > l->legacy_seq)
        l->legacy_seq = other->legacy_seq;
    return r < 0 ? r : map_unite(&l->owners, &other->owners);
}

bool lineage_covers(const struct lineage *l, struct stamp change)
{
    const struct lineage_pair *run = map_find(&l->runs, change.run);

    return run != NULL && change.slot <= run->value;
}

uint64_t lineage_id_end(const struct lineage *l, const struct vs_id *id)
{
    const struct lineage_pair *owner = map_find(&l->owners, owner_of(id));

    if (owner == NULL || owner->value < l->legacy_seq)
        return l->legacy_seq;
    return owner->value;
}

bool lineage_knows_id(const struct lineage *l, const struct vs_id *id)
{
    return vs_id_seq(id) < lineage_id_end(l, id);
}

enum lineage_order lineage_compare(const struct lineage *ours, struct stamp our_change,
                                   const struct lineage *theirs, struct stamp their_change)
{
    if (lineage_covers(ours, their_change))
        return LINEAGE_OURS_NEWER;
    if (lineage_covers(theirs, our_change))
        return LINEAGE_THEIRS_NEWER;
    return LINEAGE_CONCURRENT;
}
