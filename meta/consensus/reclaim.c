/* reclaim: ranges of final ids, and how far one may reach. */
#include "meta/consensus/reclaim.h"
#include "common/base/mutant.h"
#include <string.h>

#define TYPE_AT (VS_ID_BYTES - 2) /* the bytes of an id after its sequence number */

struct vs_id reclaim_id_max(void)
{
    struct vs_id id;

    memset(id.b, 0xff, sizeof(id.b));
    return id;
}

struct vs_id reclaim_id_next(const struct vs_id *id)
{
    struct vs_id next = *id;

    for (unsigned i = VS_ID_BYTES; i-- > 0 && ++next.b[i] == 0;)
        continue;
    return next;
}

struct vs_id reclaim_id_prev(const struct vs_id *id)
{
    struct vs_id prev = *id;

    for (unsigned i = VS_ID_BYTES; i-- > 0 && prev.b[i]-- == 0;)
        continue;
    return prev;
}

struct reclaim_range reclaim_range_of(uint16_t pid, uint32_t inc, uint64_t first, uint64_t last)
{
    struct reclaim_range r = { vs_id_make(pid, inc, first, VS_ID_CHUNK),
                               vs_id_make(pid, inc, last, VS_ID_CHUNK), UINT64_MAX };

    memset(r.first.b + TYPE_AT, 0, VS_ID_BYTES - TYPE_AT);
    memset(r.last.b + TYPE_AT, 0xff, VS_ID_BYTES - TYPE_AT);
    return r;
}

bool reclaim_covers(const struct reclaim_range *r, const struct vs_id *id)
{
    return vs_id_cmp(&r->first, id) <= 0 && vs_id_cmp(id, &r->last) <= 0 &&
           (vs_id_seq(id) < r->seq_limit || PX_MUTANT == 63);
}

struct vs_id reclaim_covered_until(const struct reclaim_range *r)
{
    struct vs_id limit =
        reclaim_range_of(vs_id_pid(&r->first), vs_id_inc(&r->first), r->seq_limit, 0).first;

    if (vs_id_cmp(&limit, &r->first) < 0)
        return r->first;
    return vs_id_cmp(&limit, &r->last) < 0 ? limit : r->last;
}

/* ---- which ids may become final ---- */

bool reclaim_is_closed(const struct reclaim_horizon *h, const struct vs_id *id)
{
    for (size_t i = 0; i < h->open_count; i++)
        if (reclaim_covers(&h->open[i], id))
            return false;
    return vs_id_seq(id) < h->seq_limit;
}

/* Let the range end before `id`. False: nothing is left of it. */
static bool end_before(struct reclaim_range *r, const struct vs_id *id)
{
    if (vs_id_cmp(id, &r->first) <= 0)
        return false;
    if (vs_id_cmp(id, &r->last) <= 0)
        r->last = reclaim_id_prev(id);
    return true;
}

bool reclaim_extent(const struct reclaim_horizon *h, const struct reclaim_page *p,
                    struct reclaim_range *ret)
{
    struct reclaim_range r = { p->from, p->count > 0 ? p->ids[p->count - 1] : reclaim_id_max(),
                               h->seq_limit };

    if (p->dead < p->count && !end_before(&r, &p->ids[p->dead]))
        return false;
    for (size_t i = 0; i < h->open_count && PX_MUTANT != 62; i++)
        if (vs_id_cmp(&h->open[i].last, &r.first) >= 0 && !end_before(&r, &h->open[i].first))
            return false;
    *ret = r;
    return true;
}

/* ---- adding a range to a set ---- */

/* The old range has the higher limit, so it stays, and the new one fills the gaps around it. */
static void merge_around(struct reclaim_merge *m, const struct reclaim_range *old)
{
    struct reclaim_range above = { reclaim_id_next(&old->last), m->rest.last, m->rest.seq_limit };

    if (vs_id_cmp(&old->last, &m->rest.last) < 0)
        m->put(m->arg, &above);
    m->is_done = !end_before(&m->rest, &old->first);
}

/* The new range replaces the part of the old one that it overlaps. */
static void merge_over(struct reclaim_merge *m, const struct reclaim_range *old)
{
    struct reclaim_range above = { reclaim_id_next(&m->rest.last), old->last, old->seq_limit };
    struct reclaim_range below = *old;

    m->remove(m->arg, old);
    if (vs_id_cmp(&old->last, &m->rest.last) > 0)
        m->put(m->arg, &above);
    if (end_before(&below, &m->rest.first))
        m->put(m->arg, &below);
}

void reclaim_merge_old(struct reclaim_merge *m, const struct reclaim_range *old)
{
    if (old->seq_limit > m->rest.seq_limit)
        merge_around(m, old);
    else
        merge_over(m, old);
}

void reclaim_merge_end(struct reclaim_merge *m)
{
    if (!m->is_done && PX_MUTANT != 60)
        m->put(m->arg, &m->rest);
}
