/* census: counts the chunks that a walk over all of them finds, by how many fragments are left. */
#include "fs/report/census.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/inventory/chunk_walk.h"

/* The last count of a mount. */
struct census_memo {
    struct census last;
    int64_t ended_ns, took_ns;
    uint64_t down;    /* bits of the stores that were down */
    bool is_counting; /* somebody makes a new one */
};
static pthread_mutex_t memo_lock = PTHREAD_MUTEX_INITIALIZER; /* guards all of them */

struct census_taking {
    struct census *census;
    struct vs_buf *lost; /* may be NULL */
    struct chunk_walk *walk;
    struct tolerance_map *map;
};

static void census_add(void *arg, const struct vs_id *id, const struct place_value *v,
                       enum chunk_left left)
{
    struct census_taking *t = arg;
    struct census *c = t->census;
    const struct chunk_set one = chunk_set_of(v->state == PLACE_LIVE ? v : NULL);

    form_sums_add(&c->forms, &one);
    if (left == CHUNK_LOST && t->lost != NULL) /* After an error one id is missing. */
        (void)vs_buf_append(t->lost, id, sizeof(*id), CENSUS_LOST_MAX * sizeof(*id));
    tolerance_map_add(t->map, v,
                      left <= CHUNK_WEAK ? UINT64_MAX : frag_lists_present(&t->walk->lists, id, v));
    c->chunks++;
    c->lost += left == CHUNK_LOST;
    c->gone += left == CHUNK_LOST && !frag_lists_returns(&t->walk->lists, id, v);
    c->degraded += left == CHUNK_DEGRADED || left == CHUNK_WEAK;
    c->weak += left == CHUNK_WEAK;
}

int census_take(struct vsfs *fs, struct census *ret, struct vs_buf *ret_lost)
{
    struct chunk_walk w = { .meta = fs->meta, .found = census_add, .from_memory = true };
    VS_AUTO_FREE struct tolerance_map *map = malloc(sizeof(*map));
    struct census_taking t = { .census = ret, .lost = ret_lost, .walk = &w, .map = map };
    int r;

    *ret = (struct census){ 0 };
    if (map == NULL)
        return -ENOMEM;
    w.arg = &t;
    tolerance_map_init(map, &fs->stores);
    r = chunk_walk_open(&w, &fs->stores);
    if (r < 0)
        return r;
    while ((r = chunk_walk_page(&w)) > 0 && !fs->counts.is_ending)
        ;
    ret->tolerates = map->worst;
    chunk_walk_close(&w);
    return r > 0 ? -ECANCELED : r;
}

static uint64_t stores_down(struct vsfs *fs)
{
    uint64_t down = 0;

    for (unsigned i = 0; i < fs->stores.count; i++) {
        struct store_health h;

        store_set_health(&fs->stores, i, &h);
        down |= (uint64_t)(h.state == STORE_DOWN) << i;
    }
    return down;
}

bool census_last(struct vsfs *fs, struct census *ret, int64_t *ret_age_ns)
{
    const uint64_t down = stores_down(fs);

    VS_LOCK_SCOPE(&memo_lock);
    if (fs->census == NULL || fs->census->down != down)
        return false;
    *ret = fs->census->last;
    *ret_age_ns = vs_now_ns(fs->clock) - fs->census->ended_ns;
    return true;
}

/* Return whether the last count is good enough. If not, the caller makes a new one. */
static bool memo_find(struct vsfs *fs, struct census *ret)
{
    int64_t now_ns = vs_now_ns(fs->clock);
    const uint64_t down = stores_down(fs);
    struct census_memo *m;

    VS_LOCK_SCOPE(&memo_lock);
    m = fs->census;
    if (m == NULL || m->down != down)
        return false;
    *ret = m->last;
    if (m->is_counting || now_ns - m->ended_ns < CENSUS_REST * m->took_ns)
        return true;
    m->is_counting = true;
    return false;
}

int census_recent(struct vsfs *fs, struct census *ret)
{
    return memo_find(fs, ret) ? 0 : census_renew(fs, ret, NULL);
}

int census_renew(struct vsfs *fs, struct census *ret, struct vs_buf *ret_lost)
{
    const uint64_t down = stores_down(fs);
    int64_t began_ns = vs_now_ns(fs->clock), ended_ns;
    int r = census_take(fs, ret, ret_lost);

    ended_ns = vs_now_ns(fs->clock);
    VS_LOCK_SCOPE(&memo_lock);
    if (fs->census == NULL && r == 0)
        fs->census = calloc(1, sizeof(*fs->census));
    if (fs->census == NULL) /* The next report counts again. */
        return r;
    if (r == 0)
        *fs->census = (struct census_memo){ *ret, ended_ns, ended_ns - began_ns, down, false };
    fs->census->is_counting = false;
    return r;
}
