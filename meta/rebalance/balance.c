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

/* Targets assume the usual scheme. Narrower chunks make a large store exceed its target although it
 * has more free space than the others. */
static bool may_relieve(const struct balance_store *s, const struct balance_store *than)
{
    return s->used < s->size / 2 || s->used * than->size < than->used * s->size;
}

bool balance_begin(struct balance *b, unsigned width, uint64_t bytes_min)
{
    double used = 0, gap = 0;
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
        for (const struct balance_store *to = b->at; to < b->at + b->count; to++)
            if (to->takes && to->target > 0 && may_relieve(to, s))
                gap = fmax(gap, fill(s, 0) - fill(to, 0));
    }
    return gap > BALANCE_BEGIN_PERCENT / 100.0 && gap * used / count > (double)bytes_min;
}

/* ---- moves ---- */

/* With 0.5, a whole file would move for a gain of one byte. */
#define MOVE_SHARE 0.55

static struct balance_store *store_of(struct balance *b, uint32_t node)
{
    for (unsigned i = 0; i < b->count; i++)
        if (b->at[i].node == node)
            return &b->at[i];
    return NULL;
}

/* Return how much the two stores differ, or 0 if the move would not make them differ less. After
 * the move the stores may have changed their order, but are closer. */
static double gain_of(const struct balance_store *from, const struct balance_store *to,
                      double bytes)
{
    if (!from->takes || !to->takes || !may_relieve(to, from) ||
        fill(from, -bytes * MOVE_SHARE) <= fill(to, bytes * MOVE_SHARE))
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

bool balance_choose_file(struct balance *b, struct file_set *set, uint64_t file_bytes,
                         struct balance_move *ret)
{
    unsigned count = (unsigned)set->red.k + set->red.m, moved = 0;
    const double bytes = (double)file_bytes;
    const double needed = bytes + (b->machines != NULL ? b->machines->weight_min : 0);
    double best = BALANCE_END_PERCENT / 100.0;
    struct balance_store *holders[VS_EC_N_MAX], *from = NULL, *to = NULL;

    for (unsigned i = 0; i < count; i++) {
        holders[i] = store_of(b, set->node[i]);
        if (holders[i] == NULL)
            return false;
    }
    for (unsigned n = 0; n < b->count && file_bytes > 0; n++) {
        for (unsigned i = 0; i < count && b->at[n].size - b->at[n].used >= needed; i++) {
            double gain = gain_of(holders[i], &b->at[n], bytes);

            if (gain <= best || !may_take(&b->at[n], holders, count, i) ||
                (b->machines != NULL &&
                 !placement_machine_takes(b->machines, &set->red, set->node, i, b->at[n].node)))
                continue;
            best = gain;
            moved = i;
            from = holders[i];
            to = &b->at[n];
        }
    }
    if (from == NULL)
        return false;
    from->used -= bytes;
    to->used += bytes;
    set->node[moved] = to->node;
    *ret = (struct balance_move){ from->node, to->node, file_bytes, (float)best };
    return true;
}
