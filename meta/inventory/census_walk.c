/* census_walk: passes the chunks of one page to the listener and the tally. */
#include "meta/inventory/census_walk.h"
#include "common/base/assert.h"
#include "meta/inventory/catch_up.h"
#include <string.h>

struct page {
    const struct census_walk *walk;
    struct chunk_walk chunks;
    uint64_t digest; /* see meta/inventory/catch_up.h */
    int status;
};

void census_tally_init(struct census_tally *t, struct store_set *stores)
{
    memset(t, 0, offsetof(struct census_tally, map));
    tolerance_map_init(&t->map, stores);
    for (unsigned i = 0; i < stores->count; i++) {
        struct store_health h;

        store_set_health(stores, i, &h);
        t->nodes_away += !store_health_is_readable(&h) && !store_set_is_removed(stores, i);
    }
}

static void tally_add(struct census_tally *t, struct frag_lists *lists, const struct vs_id *id,
                      const struct place_value *v, enum chunk_left left)
{
    const struct chunk_set one = chunk_set_of(v->state == PLACE_LIVE ? v : NULL);
    const uint64_t present = left <= CHUNK_WEAK ? UINT64_MAX : frag_lists_present(lists, id, v);
    const bool is_gone = left == CHUNK_LOST && !frag_lists_returns(lists, id, v);
    struct census *c = &t->census;

    form_sums_add(&c->forms, &one);
    if (!is_gone)
        tolerance_map_add(&t->map, v, present);
    for (unsigned f = 0; f < one.key.node_count; f++)
        if ((present >> f & 1) == 0 && v->frag[f].node <= NODES_MAX)
            t->missing[v->frag[f].node]++;
    if (left == CHUNK_LOST) /* After an error one id is missing. */
        (void)vs_buf_append(&t->lost, id, sizeof(*id), CENSUS_LOST_MAX * sizeof(*id));
    c->chunks++;
    c->lost += left == CHUNK_LOST;
    c->gone += is_gone;
    c->degraded += left == CHUNK_DEGRADED || left == CHUNK_WEAK;
    c->weak += left == CHUNK_WEAK;
}

static void status_note(struct page *g, int r)
{
    g->status = r < 0 ? r : g->status;
}

static void chunk_found(void *arg, const struct vs_id *id, const struct place_value *v,
                        enum chunk_left left)
{
    struct page *g = arg;
    const struct census_listener *l = g->walk->listener;
    struct place_value value = *v;

    if (l != NULL && v->state == PLACE_LIVE)
        status_note(g, l->chunk(l->arg, &g->chunks.lists, id, &value, &left));
    if (g->walk->tally != NULL)
        tally_add(g->walk->tally, &g->chunks.lists, id, &value, left);
    if (g->walk->catches_up && value.state == PLACE_LIVE)
        g->digest += catch_up_hash(id, &value);
}

static void segment_found(void *arg, const struct vs_id *id)
{
    struct page *g = arg;
    const struct census_listener *l = g->walk->listener;

    status_note(g, l->segment(l->arg, &g->chunks.lists, id));
}

static void tally_end_page(struct census_tally *t, const struct page *g)
{
    const struct chunk_walk *chunks = &g->chunks;
    unsigned away = 0;

    VS_ASSERT(t->census.gone <= t->census.lost && t->census.weak <= t->census.degraded);
    t->census.tolerates = t->map.worst;
    for (unsigned i = 0; i < chunks->lists.count; i++)
        away += chunks->lists.list[i].is_away;
    t->is_void = t->is_void || g->status < 0 || away != t->nodes_away;
    if (g->status == 0 && g->walk->catches_up &&
        catch_up_registers(g->walk->meta, chunks->ids, chunks->id_count, g->digest) < 0)
        t->is_void = true;
}

int census_walk_page(struct census_walk *w)
{
    struct page g = { .walk = w };
    int r;

    VS_ASSERT(w->tally != NULL || (w->listener != NULL && !w->catches_up));
    g.chunks = (struct chunk_walk){ .meta = w->meta,
                                    .found = chunk_found,
                                    .segment = w->listener != NULL ? segment_found : NULL,
                                    .arg = &g,
                                    .from_memory = w->from_memory };
    r = chunk_walk_open(&g.chunks, w->stores);
    if (r < 0)
        return r;
    g.chunks.after = w->after;
    r = chunk_walk_page(&g.chunks);
    status_note(&g, r);
    if (g.status == 0)
        w->after = g.chunks.after;
    if (w->tally != NULL)
        tally_end_page(w->tally, &g);
    chunk_walk_close(&g.chunks);
    return g.status < 0 ? g.status : r;
}
