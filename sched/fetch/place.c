/* place: where the fragments of a fetch are, from the chunk's register.
 *
 * Happy path: any one replica is asked, without a majority. That is enough at first: the journal
 * links only chunks whose placement was decided, and bytes of a chunk never change. Failure: this
 * replica lacks the value, or has one that was never decided: a majority is asked. The metadata
 * client ends each request in time.
 *
 * A fetch that misses a fragment or is slow also reads the register again while it goes on: repair
 * may have moved fragments, and the remaining old ones may be on a machine that does not respond.
 */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "sched/fetch/impl.h"

/* On the heap, so that a cancelled fetch need not wait for the answer. */
struct fetch_place {
    struct chunk_fetch *fetch; /* valid while the answer is claimed by it */
    struct chunk_fetch_env *env;
    struct fetch_claim claim;
    struct meta_req req;
    struct meta_reg reg;
    uint32_t chunk_bytes;
    uint32_t generation; /* of the placement that a recheck compares with */
    /* The fragments that were missing before a recheck, as a bit mask, and their stores. */
    uint32_t missing;
    unsigned entry[VS_EC_N_MAX];
    uint64_t ino;
};

static int decode_live(const void *value, size_t len, uint64_t chunk_bytes, struct place_value *ret)
{
    int r = place_value_decode(value, len, ret);

    if (r < 0)
        return r;
    if (ret->state != PLACE_LIVE)
        return -ESTALE; /* deleted, or replaced by a newer version of the file */
    if (vs_redundancy_check(&ret->red) < 0 || ret->chunk_bytes != chunk_bytes)
        return -VS_ECORRUPT;
    return 0;
}

static int take_value(const struct fetch_place *p, struct place_value *ret)
{
    int r = p->req.status < 0 ? p->req.status : p->reg.status;

    if (r == -ENOENT)
        return -ESTALE;
    if (r == 0)
        r = decode_live(p->reg.current.data, p->reg.current.len, p->chunk_bytes, ret);
    if (r == 0)
        place_cache_put(p->env->places, &p->reg.id, ret);
    return r;
}

void chunk_fetch_hint_place(struct chunk_fetch_env *env, const struct mf_chunk *chunk,
                            const void *value, size_t len)
{
    struct place_value v;

    if (!place_cache_get(env->places, &chunk->id, &v) &&
        decode_live(value, len, chunk->bytes, &v) == 0)
        place_cache_put(env->places, &chunk->id, &v);
}

static void place_free(struct fetch_place *p)
{
    vs_buf_close(&p->reg.current);
    free(p);
}

static void place_done(struct meta_req *req)
{
    struct fetch_place *p = vs_container_of(req, struct fetch_place, req);
    struct chunk_fetch_env *env = p->env;
    struct chunk_fetch *f = p->fetch;
    bool allow_stale = req->allow_stale;
    int r;

    if (!fetch_claim_take(&p->claim)) {
        place_free(p);
        fetch_loose_end(env);
        return;
    }
    r = take_value(p, &f->place);
    {
        VS_LOCK_SCOPE(&f->lock);
        f->asking = NULL;
    }
    place_free(p);
    if (r < 0 && r != -VS_EDOWN && allow_stale) {
        r = fetch_place_read(f, false);
        if (r == 0)
            return;
    }
    fetch_placed(f, r);
}

static struct fetch_place *place_new(struct chunk_fetch *f, bool allow_stale,
                                     void (*done)(struct meta_req *req))
{
    struct fetch_place *p = calloc(1, sizeof(*p));

    if (p == NULL)
        return NULL;
    p->fetch = f;
    p->env = f->env;
    p->chunk_bytes = f->chunk.bytes;
    p->reg.id = f->chunk.id;
    p->req = (struct meta_req){
        .op = META_REG_READ,
        .done = done,
        .allow_stale = allow_stale,
        .regs = &p->reg,
        .reg_count = 1,
    };
    return p;
}

int fetch_place_read(struct chunk_fetch *f, bool allow_stale)
{
    struct chunk_fetch_env *env = f->env;
    struct fetch_place *p = place_new(f, allow_stale, place_done);

    if (p == NULL)
        return -ENOMEM;
    {
        VS_LOCK_SCOPE(&f->lock);
        if (f->is_cancelled) {
            free(p);
            return -ECANCELED;
        }
        f->asking = p;
    }
    meta_submit(env->meta, &p->req); /* from here on a cancel may end the fetch */
    return 0;
}

static void note_missing_locked(struct fetch_place *p, const struct chunk_fetch *f)
{
    p->ino = f->ino;
    for (unsigned n = 0; n < f->group_count; n++) {
        for (unsigned i = 0; i < VS_EC_N_MAX; i++) {
            const struct fetch_part *part = f->group[n].part[i];

            if (part != NULL && part->state == FETCH_FAILED && part->get.status == -ENOENT) {
                p->missing |= 1u << i;
                p->entry[i] = part->entry;
            }
        }
    }
}

static void log_missing(const struct fetch_place *p)
{
    for (uint8_t i = 0; i < VS_EC_N_MAX; i++)
        if ((p->missing >> i & 1) != 0)
            fetch_log_fragment(p->env, p->entry[i],
                               &(struct frag_key){ .chunk = p->reg.id, .fragment = i }, p->ino,
                               -ENOENT);
}

/* The cache gets the value even if the fetch has ended meanwhile. */
static void recheck_done(struct meta_req *req)
{
    struct fetch_place *p = vs_container_of(req, struct fetch_place, req);
    struct chunk_fetch_env *env = p->env;
    struct chunk_fetch *f = p->fetch;
    struct place_value v;
    bool is_live = take_value(p, &v) == 0, has_moved = is_live && v.generation > p->generation;

    if (is_live && !has_moved)
        log_missing(p);
    if (!fetch_claim_take(&p->claim)) {
        place_free(p);
        fetch_loose_end(env);
        return;
    }
    pthread_mutex_lock(&f->lock);
    f->asking = NULL;
    place_free(p);
    if (has_moved)
        fetch_decide_locked(f, -VS_ELOST); /* It begins again. */
    fetch_event_end_locked(f);
}

void fetch_place_recheck_locked(struct chunk_fetch *f)
{
    struct fetch_place *p = place_new(f, false, recheck_done);

    f->is_rechecked = true;
    if (p == NULL)
        return;
    p->generation = f->place.generation;
    note_missing_locked(p, f);
    f->asking = p;
    f->in_flight++;
    meta_submit(f->env->meta, &p->req);
}

void fetch_place_stop_locked(struct chunk_fetch *f)
{
    if (f->asking == NULL || !fetch_claim_leave(&f->asking->claim, f->env))
        return;
    f->asking = NULL;
    f->in_flight--;
}
