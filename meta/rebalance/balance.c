/* balance: chooses the moves that make all stores equally full. */
#include "meta/rebalance/balance.h"
#include "common/base/assert.h"
#include <math.h>

void balance_clear(struct balance *b)
{
    b->count = 0;
    b->machines = NULL;
}

void balance_add(struct balance *b, uint32_t node, uint64_t domain, uint64_t used_bytes,
                 uint64_t free_bytes, bool takes)
{
    VS_ASSERT(b->count < PLACEMENT_NODES_MAX);
    b->at[b->count++] = (struct balance_store){ .node = node,
                                                .domain = domain,
                                                .takes = takes,
                                                .used = (double)used_bytes,
                                                .size = (double)used_bytes + (double)free_bytes };
}

/* ---- targets ---- */

/* Return how much the stores of this domain could hold. */
static double domain_size(const struct balance *b, uint64_t domain)
{
    double size = 0;

    for (unsigned i = 0; i < b->count; i++)
        size += b->at[i].takes && b->at[i].domain == domain ? b->at[i].size : 0;
    return size;
}

/* Distribute all bytes by size, but give no domain more than `cap`. What exceeds the cap of one
 * domain is distributed over the others, which may exceed theirs then: repeat until none does. */
static void targets_set(struct balance *b, double used, double cap)
{
    bool is_capped[PLACEMENT_NODES_MAX] = { false }, again = true;

    while (again) {
        double left = used, size = 0;

        again = false;
        for (unsigned i = 0; i < b->count; i++) {
            struct balance_store *s = &b->at[i];

            if (s->takes && is_capped[i])
                left -= s->target;
            else if (s->takes)
                size += s->size;
        }
        for (unsigned i = 0; i < b->count; i++) {
            struct balance_store *s = &b->at[i];
            double domain = domain_size(b, s->domain);

            if (!s->takes || is_capped[i] || size <= 0 || domain <= 0)
                continue;
            s->target = left * s->size / size;
            if (left * domain / size <= cap)
                continue;
            s->target = cap * s->size / domain;
            is_capped[i] = again = true;
        }
    }
}

static double fill(const struct balance_store *s, double more)
{
    return s->target > 0 ? (s->used + more) / s->target : INFINITY;
}

bool balance_begin(struct balance *b, unsigned width, uint64_t bytes_min)
{
    double used = 0, most = 0, least = INFINITY;
    unsigned count = 0;

    for (unsigned i = 0; i < b->count; i++) {
        used += b->at[i].takes ? b->at[i].used : 0;
        count += b->at[i].takes;
    }
    if (width == 0 || used <= 0)
        return false;
    targets_set(b, used, used / width);
    for (unsigned i = 0; i < b->count; i++) {
        const struct balance_store *s = &b->at[i];

        if (!s->takes || s->target <= 0)
            continue;
        most = fmax(most, fill(s, 0));
        least = fmin(least, fill(s, 0));
    }
    return most - least > BALANCE_BEGIN_PERCENT / 100.0 &&
           (most - least) * used / count > (double)bytes_min;
}

/* ---- moves ---- */

static struct balance_store *store_of(struct balance *b, uint32_t node)
{
    for (unsigned i = 0; i < b->count; i++)
        if (b->at[i].node == node)
            return &b->at[i];
    return NULL;
}

/* Return how much the two stores differ, or 0 if the move would not make them differ less. Half the
 * bytes decide: after the move the stores may have changed their order, but are closer. */
static double gain_of(const struct balance_store *from, const struct balance_store *to,
                      double bytes)
{
    if (!from->takes || !to->takes || fill(from, -bytes / 2) <= fill(to, bytes / 2))
        return 0;
    return fill(from, 0) - fill(to, 0);
}

/* Say whether the store may take fragment i: no other fragment of the chunk is in its domain. */
static bool may_take(const struct balance_store *to, struct balance_store *const holders[],
                     unsigned count, unsigned i)
{
    for (unsigned f = 0; f < count; f++)
        if (holders[f] == to || (f != i && holders[f]->domain == to->domain))
            return false;
    return true;
}

bool balance_choose(struct balance *b, const struct place_value *v, struct balance_move *ret)
{
    unsigned count = (unsigned)v->red.k + v->red.m;
    double bytes = (double)vs_ec_fragment_bytes(v->chunk_bytes, v->red.k);
    double best = BALANCE_END_PERCENT / 100.0;
    struct balance_store *holders[VS_EC_N_MAX], *from = NULL, *to = NULL;
    uint32_t nodes[VS_EC_N_MAX];

    for (unsigned i = 0; i < count; i++) {
        nodes[i] = v->frag[i].node;
        holders[i] = store_of(b, nodes[i]);
        if (holders[i] == NULL)
            return false;
    }
    for (unsigned n = 0; n < b->count; n++) {
        for (unsigned i = 0; i < count; i++) {
            double gain = gain_of(holders[i], &b->at[n], bytes);

            if (gain <= best || !may_take(&b->at[n], holders, count, i) ||
                (b->machines != NULL &&
                 !placement_machine_takes(b->machines, &v->red, nodes, i, b->at[n].node)))
                continue;
            best = gain;
            from = holders[i];
            to = &b->at[n];
        }
    }
    if (from == NULL)
        return false;
    from->used -= bytes;
    to->used += bytes;
    *ret = (struct balance_move){ from->node, to->node, (uint32_t)bytes, (float)best };
    return true;
}

bool balance_is_useful(struct balance *b, const struct balance_move *move)
{
    const struct balance_store *from = store_of(b, move->from), *to = store_of(b, move->to);

    return from != NULL && to != NULL && gain_of(from, to, move->bytes) > 0;
}
