/* heal_stores: watches for a repair which stores are up, and since when others are down. */
#include "meta/repair/heal_stores.h"
#include "common/base/assert.h"
#include "common/base/clock.h"
#include "common/base/mix.h"
#include "meta/inventory/store_domains.h"
#include <math.h>

#define COPY_READ_BYTES (1u << 20) /* size of a typical read of a film that many people watch */
#define SPEED_MAX       10.0       /* Larger differences count as this one. */
/* A store with less room is almost full: it gets no whole copies, however fast it is. */
#define ROOM_BYTES      PLACEMENT_ROOM_BYTES
#define HOLD_MARK       (UINT64_C(1) << 32) /* a bit that heal_stores_layout() keeps */

static enum heal_store state_of(const struct store_set_entry *e, const struct store_health *h,
                                int64_t down_ns, int64_t repair_after_ns)
{
    enum store_takes takes = (enum store_takes)atomic_load(&e->takes);
    const bool is_overdue = h->state == STORE_DOWN && down_ns >= repair_after_ns;

    if (!store_health_is_readable(h))
        return takes == STORE_REMOVED || is_overdue ? HEAL_STORE_GONE : HEAL_STORE_AWAY;
    return takes >= STORE_TAKES_NOTHING ? HEAL_STORE_LEAVING : HEAL_STORE_UP;
}

/* Say whether a store that is being emptied has kept the rest of its fragments for HEAL_LEFT_NS:
 * uploads may have stored them after the last check of all chunks. One more check for each such
 * number is enough, because some may have no other place. */
static bool has_left_over(struct heal_store_now *n, const struct heal_store_now *was,
                          uint64_t fragments, int64_t now_ns)
{
    n->left = n->state == HEAL_STORE_LEAVING ? fragments : 0;
    n->left_since_ns = n->left == was->left ? was->left_since_ns : now_ns;
    if (n->left == 0 || n->left_since_ns == 0 || now_ns - n->left_since_ns < HEAL_LEFT_NS)
        return false;
    n->left_since_ns = 0;
    return true;
}

/* Say how many times better this entry serves reads than the first one. */
static double speed_of(struct store_set *set, unsigned i)
{
    struct node_view view, first;

    store_set_look(set, 0, COPY_READ_BYTES, false, &first);
    store_set_look(set, i, COPY_READ_BYTES, false, &view);
    return fmin(fmax(node_view_gain(&view, &first), 1 / SPEED_MAX), SPEED_MAX);
}

static void map_add(struct heal_stores *s, const struct heal_store_now *n, double speed,
                    const struct store_health *h)
{
    bool has_room = n->takes_data && h->free_bytes >= ROOM_BYTES;
    uint64_t copies = (uint64_t)((double)h->free_bytes * speed * speed) + 1;

    VS_ASSERT(placement_add_on(&s->map, n->machine, n->node, n->domain, h->place, h->free_bytes + 1,
                               n->takes_data) == 0 &&
              placement_add_on(&s->copies, n->machine, n->node, n->domain, h->place, copies,
                               has_room) == 0 &&
              placement_add_on(&s->roomy, n->machine, n->node, n->domain, h->place, h->free_bytes,
                               has_room) == 0);
}

/* Return how long entry i may be down before it counts as GONE. */
static int64_t gone_after_ns(struct heal_stores *s, unsigned i, bool is_down,
                             int64_t repair_after_ns)
{
    const unsigned bit = (s->at[i].node - 1) % NODES_MAX;

    if (!is_down)
        node_set_remove(&s->was_gone, bit);
    if (node_set_has(&s->expected_back, i))
        return INT64_MAX;
    return node_set_has(&s->was_gone, bit) && repair_after_ns > HEAL_SETTLE_NS ? HEAL_SETTLE_NS
                                                                               : repair_after_ns;
}

/* Compare entry i with what it was. Returns whether anything has changed. */
static bool entry_compare(struct heal_stores *s, unsigned i, const struct heal_store_now *was)
{
    struct heal_store_now *n = &s->at[i];
    const bool responds = n->state != HEAL_STORE_AWAY && n->state != HEAL_STORE_GONE;
    const bool is_other = i >= s->count || n->state != was->state || n->store != was->store;
    const uint64_t role = (uint64_t)n->node << 8 | (uint64_t)n->state << 1 | n->takes_data;

    if (responds && is_other)
        node_set_add(&s->returned, i);
    if (responds && (is_other || n->corrupt_records != was->corrupt_records))
        node_set_add(&s->damaged, i);
    s->has_away = s->has_away || n->state == HEAL_STORE_AWAY;
    n->mark = n->state == HEAL_STORE_AWAY
                  ? was->mark
                  : vs_mix64(vs_mix64(vs_mix64(role) + n->domain) + (responds ? n->machine : 0));
    return is_other || n->takes_data != was->takes_data || n->machine != was->machine ||
           n->domain != was->domain;
}

bool heal_stores_look(struct heal_stores *s, struct store_set *set, int64_t repair_after_ns,
                      int64_t now_ns)
{
    unsigned count = set->count;
    bool is_new = count != s->count;

    s->has_away = false;
    placement_clear(&s->map);
    s->map.weight_min = (double)ROOM_BYTES;
    placement_clear(&s->copies);
    placement_clear(&s->roomy);
    for (unsigned i = 0; i < count; i++) {
        struct store_set_entry *e = &set->entries[i];
        struct heal_store_now *n = &s->at[i],
                              was = i < s->count ? *n : (struct heal_store_now){ 0 };
        struct store_health h;
        int64_t wait_ns;

        store_set_health(set, i, &h);
        *n = (struct heal_store_now){ .node = e->node,
                                      .store = atomic_load(&e->store),
                                      .machine = h.machine,
                                      .has_warning = h.condition.warning[0] != '\0',
                                      .has_failed = h.condition.has_failed,
                                      .domain = store_domain(e, i),
                                      .down_since_ns = was.down_since_ns,
                                      .corrupt_records = h.corrupt_records };
        if (store_health_is_readable(&h))
            n->down_since_ns = 0;
        else if (n->down_since_ns == 0)
            n->down_since_ns = now_ns;
        wait_ns = gone_after_ns(s, i, !store_health_is_readable(&h), repair_after_ns);
        n->state = state_of(e, &h, now_ns - n->down_since_ns, wait_ns);
        n->gone_at_ns = wait_ns < INT64_MAX - now_ns ? n->down_since_ns + wait_ns : INT64_MAX;
        n->takes_data =
            n->state == HEAL_STORE_UP && h.state == STORE_UP && atomic_load(&e->takes) == 0;
        if (has_left_over(n, &was, h.fragments, now_ns))
            is_new = s->has_left_over = true;
        is_new = entry_compare(s, i, &was) || is_new;
        map_add(s, n, speed_of(set, i), &h);
    }
    s->count = count;
    return is_new;
}

uint64_t heal_stores_layout(const struct heal_stores *s)
{
    uint64_t sum = s->has_deletion_hold ? HOLD_MARK : 0;

    for (unsigned i = 0; i < s->count; i++)
        sum += s->at[i].mark;
    return (sum >> 16) | 1;
}

bool heal_stores_unsettled(const struct heal_stores *s, int64_t now_ns)
{
    for (unsigned i = 0; i < s->count; i++)
        if (s->at[i].state == HEAL_STORE_AWAY && now_ns - s->at[i].down_since_ns < HEAL_SETTLE_NS)
            return true;
    return false;
}

const struct heal_store_now *heal_stores_find(const struct heal_stores *s, uint32_t node)
{
    const struct placement_place *p = placement_find(&s->map, node);

    return p != NULL ? &s->at[p - s->map.places] : NULL;
}
