/* fetch: the course of one fetch, from its start to the call of `done`.
 *
 * The range is divided into groups of fragments of which the same bytes are needed. When every
 * group is complete (sched/fetch/steer.c) and no answer is outstanding, the missing fragments are
 * rebuilt, and `done` is called. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "sched/fetch/impl.h"
#include "sched/fetch/piece.h"
#include <string.h>

/* ---- the end ---- */

static void groups_free(struct chunk_fetch *f)
{
    for (unsigned g = 0; g < f->group_count; g++)
        for (unsigned i = 0; i < VS_EC_N_MAX; i++)
            fetch_part_free(f->group[g].part[i]);
    memset(f->group, 0, sizeof(f->group));
    f->group_count = 0;
}

static struct fetch_part *good_part(const struct fetch_group *g, unsigned i)
{
    return g->part[i] != NULL && g->part[i]->state == FETCH_READ ? g->part[i] : NULL;
}

/* A whole copy: its memory becomes the answer's. */
static void take_copy(struct chunk_fetch *f)
{
    const struct fetch_group *g = &f->group[0];

    for (unsigned i = 0; i < VS_EC_N_MAX; i++) {
        const struct fetch_part *p = good_part(g, i);

        if (p == NULL)
            continue;
        if (i > 0)
            atomic_fetch_add(&f->env->stats.rebuilt, 1);
        f->mem = pool_buf_ref(p->mem);
        f->data = p->dst + (f->offset - g->a);
        return;
    }
}

/* The fragments of a range lie side by side. */
uint8_t *fetch_place_in_answer(const struct chunk_fetch *f, const struct fetch_group *g, unsigned i)
{
    unsigned first = f->offset / f->frag_bytes;

    return f->mem->bytes + ((uint64_t)(i - first) * f->frag_bytes + g->a - f->group[0].a);
}

static int rebuild(struct chunk_fetch *f, const struct fetch_group *g, unsigned i)
{
    const struct vs_redundancy *red = &f->place.red;
    const uint8_t *src[VS_EC_N_MAX];
    uint8_t have[VS_EC_N_MAX];
    unsigned count = 0;

    for (unsigned n = 0; n < VS_EC_N_MAX && count < red->k; n++) {
        const struct fetch_part *p = good_part(g, n);

        if (p == NULL)
            continue;
        have[count] = (uint8_t)n;
        src[count++] = p->dst;
    }
    VS_ASSERT(count == red->k);
    atomic_fetch_add(&f->env->stats.rebuilt, 1);
    atomic_fetch_add(&f->env->stats.rebuilt_bytes, g->b - g->a);
    return vs_ec_rebuild(red->k, red->m, have, src, i, fetch_place_in_answer(f, g, i), g->b - g->a);
}

/* A request that was left behind may still write to the memory of the answer: use another. */
static int leave_memory(struct chunk_fetch *f)
{
    struct pool_buf *mem = pool_buf_new(f->env->mem, f->mem->cap);

    if (mem == NULL)
        return -ENOMEM;
    f->data = mem->bytes + (f->data - f->mem->bytes);
    pool_buf_put(f->mem);
    f->mem = mem;
    for (unsigned n = 0; n < f->group_count; n++)
        for (unsigned i = 0; i < VS_EC_N_MAX; i++)
            if ((f->group[n].wanted >> i & 1) != 0 && good_part(&f->group[n], i) != NULL)
                memcpy(fetch_place_in_answer(f, &f->group[n], i), f->group[n].part[i]->dst,
                       f->group[n].b - f->group[n].a);
    return 0;
}

/* Put the answer together. */
static int assemble(struct chunk_fetch *f)
{
    int r = 0;

    if (f->place.red.kind == VS_RED_REPLICATE) {
        take_copy(f);
        return 0;
    }
    if (f->mem_is_lent)
        r = leave_memory(f);
    for (unsigned n = 0; n < f->group_count; n++)
        for (unsigned i = 0; i < VS_EC_N_MAX && r == 0; i++)
            if ((f->group[n].wanted >> i & 1) != 0 && good_part(&f->group[n], i) == NULL)
                r = rebuild(f, &f->group[n], i);
    return r;
}

/* The placement may be outdated: read it again, once. */
static bool begin_again(struct chunk_fetch *f)
{
    struct place_value newer;
    int r;

    if (f->status != -VS_ELOST || f->place_checked)
        return false;
    {
        VS_LOCK_SCOPE(&f->lock);
        if (f->is_cancelled)
            return false;
        f->is_decided = f->mem_is_lent = false;
        f->in_flight = 1;
        groups_free(f);
    }
    pool_buf_put(f->mem);
    f->mem = NULL;
    if (place_cache_get(f->env->places, &f->chunk.id, &newer) &&
        newer.generation > f->place.generation) {
        f->place = newer;
        fetch_placed(f, 0);
        return true;
    }
    f->place_checked = true;
    place_cache_forget(f->env->places, &f->chunk.id);
    r = fetch_place_read(f, false);
    if (r < 0)
        fetch_placed(f, r);
    return true;
}

void fetch_answered(struct chunk_fetch *f, struct pool_buf *mem, const uint8_t *data)
{
    {
        VS_LOCK_SCOPE(&f->lock);
        f->is_decided = true; /* who hurries it does not look at its groups any more */
    }
    groups_free(f);
    pool_buf_put(f->mem);
    f->mem = mem;
    f->data = data;
    f->status = 0;
    f->done(f);
}

void fetch_end(struct chunk_fetch *f)
{
    if (begin_again(f))
        return;
    if (f->status == 0)
        f->status = assemble(f);
    if (f->status < 0 && fetch_disk_again(f))
        return;
    if (f->status == -VS_ELOST) {
        atomic_fetch_add(&f->env->stats.lost, 1);
        fetch_report_lost(f);
    }
    groups_free(f);
    if (f->status < 0) {
        pool_buf_put(f->mem);
        f->mem = NULL;
        f->data = NULL;
    } else {
        fetch_extra_grow(f->env, f->bytes);
        fetch_disk_keep(f);
    }
    f->done(f); /* f may be gone; its lock is not destroyed, since a cancel may take it until now */
}

static void fetch_end_job(struct vs_job *job)
{
    fetch_end(vs_container_of(job, struct chunk_fetch, job));
}

void fetch_event_end_locked(struct chunk_fetch *f)
{
    bool is_over;

    VS_ASSERT(f->in_flight > 0);
    f->in_flight--;
    fetch_steer_locked(f);
    is_over = f->in_flight == 0;
    VS_ASSERT(!is_over || f->is_decided);
    pthread_mutex_unlock(&f->lock);
    if (is_over)
        fetch_end(f);
}

/* ---- the start ---- */

/* Range [first, last) of the chunk inside data fragment n, as whole blocks of the fragment. */
static void fetch_blocks(const struct chunk_fetch *f, unsigned n, uint32_t first, uint32_t last,
                         uint32_t *a, uint32_t *b)
{
    uint64_t base = (uint64_t)n * f->frag_bytes;
    uint32_t from = first > base ? (uint32_t)(first - base) : 0;
    uint32_t to = last - base < f->frag_bytes ? (uint32_t)(last - base) : f->frag_bytes;

    *a = from / FRAG_BLOCK_BYTES * FRAG_BLOCK_BYTES;
    *b = (to + FRAG_BLOCK_BYTES - 1) / FRAG_BLOCK_BYTES * FRAG_BLOCK_BYTES;
    if (*b > f->frag_bytes)
        *b = f->frag_bytes;
}

/* The placement is known: find out which bytes of which fragments are needed. */
static int fetch_divide(struct chunk_fetch *f)
{
    unsigned k = f->place.red.k, first, last;
    uint32_t to = f->offset + f->bytes;
    struct fetch_group *g = NULL;

    f->frag_bytes = (uint32_t)vs_ec_fragment_bytes(f->chunk.bytes, k);
    first = f->offset / f->frag_bytes;
    last = (to - 1) / f->frag_bytes;
    VS_ASSERT(last < k);
    for (unsigned n = first; n <= last; n++) {
        uint32_t a, b;

        fetch_blocks(f, n, f->offset, to, &a, &b);
        if (g == NULL || g->a != a || g->b != b) {
            VS_ASSERT(f->group_count < FETCH_GROUPS_MAX);
            g = &f->group[f->group_count++];
            *g = (struct fetch_group){ .a = a, .b = b };
        }
        if (f->place.red.kind == VS_RED_RS)
            g->wanted |= 1u << n;
    }
    if (f->place.red.kind != VS_RED_RS)
        return 0; /* each copy is read into memory of its own */
    f->mem =
        pool_buf_new(f->env->mem, (size_t)(last - first) * f->frag_bytes + g->b - f->group[0].a);
    if (f->mem == NULL)
        return -ENOMEM;
    f->data = f->mem->bytes + (f->offset - (uint64_t)first * f->frag_bytes - f->group[0].a);
    return 0;
}

void fetch_placed(struct chunk_fetch *f, int status)
{
    pthread_mutex_lock(&f->lock);
    if (status == 0 && !f->is_decided)
        status = fetch_divide(f);
    if (status < 0)
        fetch_decide_locked(f, status);
    fetch_event_end_locked(f);
}

void fetch_stores_start(struct chunk_fetch *f)
{
    bool is_placed = place_cache_get(f->env->places, &f->chunk.id, &f->place);
    bool is_over;
    int r = 0;

    f->turn = atomic_fetch_add(&f->env->turns, 1);
    pthread_mutex_lock(&f->lock); /* valid as zeroes, so that a cancel may come before the start */
    f->is_started = true;
    f->in_flight = 1;
    if (f->env->probes != NULL && piece_is(&f->chunk.id)) {
        r = -ENOENT; /* No store has it. */
    } else if (!is_placed) {
        pthread_mutex_unlock(&f->lock);
        r = fetch_place_read(f, true);
        if (r == 0)
            return;
        pthread_mutex_lock(&f->lock);
    } else {
        r = f->is_cancelled ? -ECANCELED : fetch_divide(f);
    }
    if (r < 0)
        fetch_decide_locked(f, r);
    f->in_flight--;
    fetch_steer_locked(f);
    is_over = f->in_flight == 0;
    pthread_mutex_unlock(&f->lock); /* if it is not over, `f` may be gone now */
    if (is_over)                    /* `done` must not run inside this call */
        vs_exec_run(f->env->exec, &f->job, fetch_end_job);
}

void chunk_fetch_start(struct chunk_fetch *f)
{
    VS_ASSERT(f->bytes > 0 && f->offset + (uint64_t)f->bytes <= f->chunk.bytes);
    if (!fetch_disk_start(f))
        fetch_stores_start(f);
}

void chunk_fetch_cancel(struct chunk_fetch *f)
{
    VS_LOCK_SCOPE(&f->lock);
    f->is_cancelled = true;
    if (!f->is_started || f->is_decided)
        return;
    fetch_decide_locked(f, -ECANCELED);
    if (f->in_flight == 0)
        vs_exec_run(f->env->exec, &f->job, fetch_end_job);
}
