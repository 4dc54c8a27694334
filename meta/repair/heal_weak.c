/* heal_weak: collects the short placements that the acceptor reports, and queues their repair. */
#include "meta/repair/heal_weak.h"
#include "common/base/cleanup.h"
#include "meta/repair/heal_plan.h"

struct weak_chunk {
    struct vs_id id;
    struct place_value value;
};

static unsigned fragments_of(const struct vs_redundancy *red)
{
    return (unsigned)red->k + red->m;
}

/* Runs on the acceptor's thread. */
static void place_stored(void *arg, const struct vs_id *id, const void *value, size_t len)
{
    struct heal_weak *w = arg;
    struct weak_chunk c = { .id = *id };
    bool is_live = place_value_decode(value, len, &c.value) == 0 && c.value.state == PLACE_LIVE;

    if (!is_live)
        return;
    VS_LOCK_SCOPE(&w->lock);
    if ((c.value.red.m >= w->parity || redundancy_is_single_parity(&c.value.red)) &&
        !heal_plan_is_crowded(&c.value, &w->map))
        return;
    if (vs_buf_append(&w->found, &c, sizeof(c), HEAL_WEAK_MAX * sizeof(c)) < 0)
        w->has_overflowed = true;
}

void heal_weak_start(struct heal_weak *w, struct meta_client *meta)
{
    *w = (struct heal_weak){ .meta = meta };
    pthread_mutex_init(&w->lock, NULL);
    meta_watch_places(meta, place_stored, w);
}

void heal_weak_stop(struct heal_weak *w)
{
    meta_watch_places(w->meta, NULL, NULL);
    vs_buf_close(&w->found);
    pthread_mutex_destroy(&w->lock);
}

/* Move what was found to *ret, which the caller closes. Returns whether some were dropped. */
static bool found_move(struct heal_weak *w, struct vs_buf *ret)
{
    VS_LOCK_SCOPE(&w->lock);
    bool has_overflowed = w->has_overflowed;

    *ret = w->found;
    w->found = (struct vs_buf){ 0 };
    w->has_overflowed = false;
    return has_overflowed;
}

void heal_weak_clear(struct heal_weak *w)
{
    struct vs_buf found;

    (void)found_move(w, &found);
    vs_buf_close(&found);
}

bool heal_weak_is_waiting(struct heal_weak *w)
{
    VS_LOCK_SCOPE(&w->lock);

    return w->found.len > 0;
}

bool heal_weak_take(struct heal_weak *w, struct heal_context *ctx)
{
    const struct heal_stores *stores = ctx->env->now;
    const struct vs_redundancy usual = redundancy_usual(&ctx->domains);
    const struct weak_chunk *chunks;
    struct vs_buf found;
    bool has_overflowed;

    w->parity = usual.m;
    pthread_mutex_lock(&w->lock);
    w->map = stores->map;
    pthread_mutex_unlock(&w->lock);
    if (stores->roomy.domains_usable < fragments_of(&usual) ||
        ctx->queue[HEAL_REPAIR].count >= 2 * ctx->queue_max)
        return false;
    has_overflowed = found_move(w, &found);
    chunks = (const void *)found.data;
    for (size_t i = 0; i < found.len / sizeof(*chunks); i++) {
        const struct weak_chunk *c = &chunks[i];
        const struct vs_form has = heal_plan_form(&c->value, &stores->map);
        struct heal_due due = { .id = c->id, .kind = HEAL_REPAIR, .spare = has.red.m };

        due.want = heal_forms_want(ctx->forms, NULL, &has, &ctx->domains);
        if ((heal_is_weak(&has.red, &usual, &due.want) ||
             heal_plan_can_part(&c->value, &stores->map)) &&
            heal_queue_add(&ctx->queue[HEAL_REPAIR], &due) < 0)
            has_overflowed = true;
    }
    vs_buf_close(&found);
    return has_overflowed;
}
