/* heal_count: walks over all chunks when their fault tolerance may have risen. */
#include "meta/repair/heal_count.h"
#include "common/base/cleanup.h"

static void walk_found(void *arg, const struct vs_id *id, const struct place_value *v,
                       enum chunk_left left)
{
    struct heal_count *c = arg;
    uint64_t present = left <= CHUNK_WEAK ? UINT64_MAX : frag_lists_present(&c->walk.lists, id, v);
    VS_LOCK_SCOPE(&c->lock);

    tolerance_map_add(&c->map, v, present);
}

static void walk_begin(struct heal_count *c)
{
    c->walk =
        (struct chunk_walk){ .meta = c->meta, .found = walk_found, .arg = c, .from_memory = true };
    c->began_ns = vs_now_ns(c->clock);
    c->is_walking = chunk_walk_open(&c->walk, c->stores) == 0;
    c->is_due = !c->is_walking;
    VS_LOCK_SCOPE(&c->lock);
    tolerance_map_init(&c->map, c->stores);
    c->has_changed = false;
}

static void walk_end(struct heal_count *c)
{
    if (c->is_walking)
        chunk_walk_close(&c->walk);
    c->is_walking = false;
}

void heal_count_init(struct heal_count *c, struct meta_client *meta, struct store_set *stores,
                     const struct vs_clock *clock)
{
    *c = (struct heal_count){ .meta = meta, .stores = stores, .clock = clock, .is_due = true };
    pthread_mutex_init(&c->lock, NULL);
}

void heal_count_close(struct heal_count *c)
{
    walk_end(c);
    pthread_mutex_destroy(&c->lock);
}

void heal_count_forget(struct heal_count *c)
{
    walk_end(c);
    c->result = (struct tolerance){ .is_known = false };
    c->is_due = true;
}

void heal_count_changed(struct heal_count *c, const struct place_value *v)
{
    VS_LOCK_SCOPE(&c->lock);

    c->has_changed = true;
    if (v != NULL)
        tolerance_map_add(&c->map, v, UINT64_MAX);
}

/* Take the result of a complete walk. Returns whether another walk may find a better one. */
static bool result_take(struct heal_count *c)
{
    const struct tolerance *t = &c->result, *possible = &c->map.of_new;
    VS_LOCK_SCOPE(&c->lock);

    c->result = c->map.worst;
    return c->has_changed && (t->disks < possible->disks || t->machines < possible->machines ||
                              (t->machines == 0 && t->of_machines > 1));
}

bool heal_count_step(struct heal_count *c)
{
    if (c->is_due && !c->is_walking)
        walk_begin(c);
    if (c->is_walking) {
        int r = chunk_walk_page(&c->walk);
        int64_t now_ns = vs_now_ns(c->clock);

        if (r > 0)
            return true;
        walk_end(c);
        c->is_due = c->is_due || r < 0;
        if (r == 0)
            (void)result_take(c);
        c->rest_until_ns = now_ns + HEAL_COUNT_REST * (now_ns - c->began_ns);
    }
    if (!c->is_due)
        c->is_due = result_take(c) && vs_now_ns(c->clock) >= c->rest_until_ns;
    return false;
}
