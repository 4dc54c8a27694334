/* locate: loads many placements with one request, before fetches need them.
 *
 * Happy path: any one replica responds, and the values go to the placement cache. Failure: a fetch
 * whose placement is not cached reads it itself (sched/fetch/place.c). */
#include "sched/fetch/impl.h"
#include "sched/fetch/plain.h"

struct place_batch {
    struct chunk_fetch_env *env;
    struct meta_req req;
    struct meta_reg regs[FETCH_LOCATE_MAX];
    struct mf_chunk stored[FETCH_LOCATE_MAX];
};

static void batch_done(struct meta_req *req)
{
    struct place_batch *b = vs_container_of(req, struct place_batch, req);
    struct chunk_fetch_env *env = b->env;

    for (uint32_t n = 0; n < req->reg_count && req->status == 0; n++)
        if (b->regs[n].status == 0)
            chunk_fetch_hint_place(env, &b->stored[n], b->regs[n].current.data,
                                   b->regs[n].current.len);
    meta_regs_close(b->regs, req->reg_count);
    free(b);
    atomic_store(&env->is_locating, false);
    fetch_loose_end(env);
}

void chunk_fetch_locate(struct chunk_fetch_env *env, const struct mf_chunk *chunks, unsigned count)
{
    struct place_batch *b = calloc(1, sizeof(*b));
    struct place_value v;

    if (b == NULL)
        return;
    b->env = env;
    b->req = (struct meta_req){
        .op = META_REG_READ, .done = batch_done, .allow_stale = true, .regs = b->regs
    };
    for (unsigned n = 0; n < count && n < FETCH_LOCATE_MAX; n++) {
        if (vs_id_is_zero(&chunks[n].id) || place_cache_get(env->places, &chunks[n].id, &v))
            continue;
        b->stored[b->req.reg_count] = plain_stored(&chunks[n]);
        b->regs[b->req.reg_count++].id = chunks[n].id;
    }
    if (b->req.reg_count == 0 || atomic_exchange(&env->is_locating, true)) {
        free(b);
        return;
    }
    fetch_loose_begin(env);
    meta_submit(env->meta, &b->req);
}
