/* plan_compare: lists the sensible schemes for a set of disks, and recommends one. Nothing here can
 * fail. */
#include "common/base/assert.h"
#include "fs/admin/commands/plan.h"
#include "fs/mount/report/schemes.h"
#include "ingest/cut/cut_plan.h"
#include "meta/model/placement.h"

#define INDEX_FRAGMENT_BYTES 10 /* measured: docs/PERFORMANCE.md */
#define HEADROOM_PERCENT     20

static unsigned width_of(const struct vs_redundancy *red)
{
    return (unsigned)red->k + red->m;
}

static unsigned count_domains(const struct plan_disks *d)
{
    unsigned count = 0;

    for (unsigned i = 0; i < d->count; i++) {
        unsigned first = 0;

        while (d->stores[first].domain != d->stores[i].domain)
            first++;
        count += first == i;
    }
    return count;
}

/* Set ret[n] to the number of physical disks that hold n stores. Returns the number of disks. */
static unsigned count_physical(const struct plan_disks *d, unsigned ret[NODES_MAX + 1])
{
    unsigned count = 0;

    for (unsigned i = 0; i < d->count; i++) {
        unsigned stores = 0;
        bool is_first = true;

        for (unsigned n = 0; n < d->count; n++) {
            stores += d->physical[n] == d->physical[i];
            is_first = is_first && (n >= i || d->physical[n] != d->physical[i]);
        }
        ret[stores] += is_first;
        count += is_first;
    }
    return count;
}

/* In the worst case, the disks with the most stores fail. */
static unsigned disks_survived(const unsigned with_stores[NODES_MAX + 1], unsigned parity)
{
    unsigned disks = 0;

    for (unsigned stores = NODES_MAX; stores > 0; stores--) {
        for (unsigned n = 0; n < with_stores[stores]; n++, disks++) {
            if (stores > parity)
                return disks;
            parity -= stores;
        }
    }
    return disks;
}

static uint64_t index_bytes(const struct plan_disks *d, const struct plan_scheme *s)
{
    const uint64_t new_bytes =
        s->capacity_bytes > d->chunk_bytes ? s->capacity_bytes - d->chunk_bytes : 0;
    const unsigned width = width_of(&s->red);

    return (d->chunks + new_bytes / cut_target_bytes(width)) * width * INDEX_FRAGMENT_BYTES;
}

static void scheme_add(struct plan *p, const struct vs_redundancy *red, uint64_t capacity_bytes)
{
    VS_ASSERT(p->count < PLAN_SCHEMES_MAX);
    p->schemes[p->count++] = (struct plan_scheme){ .red = *red, .capacity_bytes = capacity_bytes };
}

/* List rs:k+m, unless it is listed, or a scheme with the same parity and no more data fragments
 * holds as much. */
static void scheme_offer(const struct plan_disks *d, struct plan *p, unsigned k, unsigned m)
{
    const struct vs_redundancy red = { VS_RED_RS, (uint8_t)k, (uint8_t)m };
    const uint64_t bytes = statfs_room(d->stores, d->count, &red);

    for (const struct plan_scheme *s = p->schemes; s < p->schemes + p->count; s++)
        if (vs_redundancy_same(&s->red, &red) ||
            (s->red.m >= m && s->red.k <= k && s->capacity_bytes >= bytes))
            return;
    if (bytes > 0)
        scheme_add(p, &red, bytes);
}

/* Offer the multiples of m, the widest scheme, and the widest one that leaves a spare. */
static void schemes_offer(const struct plan_disks *d, struct plan *p, unsigned m, unsigned k_min)
{
    for (unsigned k = k_min; k <= VS_EC_K_MAX && k + m <= p->domains; k++)
        if (k % m == 0 || k + m + 1 >= p->domains)
            scheme_offer(d, p, k, m);
}

static bool has_headroom(const struct plan_disks *d, const struct plan_scheme *s)
{
    return d->data_bytes <= s->capacity_bytes / 100 * (100 - HEADROOM_PERCENT);
}

/* Schemes with the same parity are listed by ascending width, and the default comes first. */
static void recommend(const struct plan_disks *d, struct plan *p)
{
    const struct plan_scheme *const end = p->schemes + p->count;
    const struct plan_scheme *current = NULL, *roomy = NULL, *largest = NULL, *weaker = NULL;

    for (const struct plan_scheme *s = p->schemes; s < end; s++) {
        const bool is_safe = s->red.m >= p->schemes[0].red.m;

        if (!s->fits)
            continue;
        if (s->is_current && has_headroom(d, s))
            current = s;
        if (is_safe && roomy == NULL && has_headroom(d, s))
            roomy = s;
        if (is_safe && (largest == NULL || s->capacity_bytes > largest->capacity_bytes))
            largest = s;
        if (!is_safe)
            weaker = s;
    }
    p->recommended = current != NULL   ? current
                     : roomy != NULL   ? roomy
                     : largest != NULL ? largest
                                       : weaker;
    p->reason = !d->has_data      ? "the default; --data SIZE finds a scheme for your data"
                : current != NULL ? "the library has it, and 20 % or more stays free"
                : roomy != NULL   ? "the narrowest scheme that leaves 20 % free"
                : largest != NULL ? "it holds the most, but less than 20 % stays free"
                : weaker != NULL  ? "only single parity fits; another disk would be safer"
                                  : "the data fits in no scheme; add a disk";
}

void plan_compare(const struct plan_disks *d, struct plan *ret)
{
    const unsigned domains = count_domains(d);
    const unsigned width = d->is_narrow ? PLACEMENT_NARROW_WIDTH : domains;
    const struct vs_redundancy usual =
        placement_form(&(struct vs_redundancy){ VS_RED_RS, 3, 2 }, width, domains);
    const struct vs_redundancy *current =
        d->configured.kind != VS_RED_NONE ? &d->configured : &usual;
    unsigned with_stores[NODES_MAX + 1] = { 0 };
    bool has_current = false;

    *ret = (struct plan){ .domains = domains, .physical_disks = count_physical(d, with_stores) };
    scheme_add(ret, &usual, statfs_film_bytes(d->stores, d->count, width, domains));
    schemes_offer(d, ret, 2, 4);
    schemes_offer(d, ret, 3, 3);
    if (domains < SCHEMES_DOUBLE_PARITY_DOMAINS_MIN)
        schemes_offer(d, ret, 1, 2);
    for (unsigned i = 0; i < ret->count; i++)
        has_current = has_current || vs_redundancy_same(&ret->schemes[i].red, current);
    if (!has_current)
        scheme_add(ret, current, statfs_room(d->stores, d->count, current));

    for (struct plan_scheme *s = ret->schemes; s < ret->schemes + ret->count; s++) {
        s->is_default = s == ret->schemes;
        s->is_current = d->mount[0] != '\0' && vs_redundancy_same(&s->red, current);
        s->has_spare = domains > width_of(&s->red);
        s->fits = d->data_bytes <= s->capacity_bytes;
        s->memory_bytes = index_bytes(d, s);
        s->survives = disks_survived(with_stores, s->red.m);
        s->whole_share = 1 - schemes_loss_share(&s->red, domains, s->red.m + 1u);
    }
    recommend(d, ret);
}
