/* part: reads of fragments: sent, verified, reported and stopped.
 *
 * Happy path: the answer matches the checksums that the placement has. Failure: wrong bytes count
 * as a failed read, and the fragment is listed for repair. A read that nobody needs any more is
 * cancelled; a store that cannot cancel (a local disk) keeps the read's memory until it answers. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "sched/fetch/impl.h"
#include "sched/fetch/sources.h"

unsigned fetch_entry(const struct chunk_fetch *f, unsigned fragment)
{
    if (!place_frag_has_checksums(&f->place.frag[fragment]))
        return STORE_SET_MAX;
    return store_set_index(f->env->stores, f->place.frag[fragment].node);
}

void fetch_part_free(struct fetch_part *p)
{
    if (p == NULL)
        return;
    pool_buf_put(p->mem);
    free(p);
}

/* ---- answers ---- */

/* The result of a read whose answer is here. */
static int part_verify(const struct fetch_part *p)
{
    int status = p->get.status;

    if (status == 0)
        status = frag_verify(&p->get, p->is_unread ? frag_own_table_crc(&p->get) : p->table_crc,
                             p->frag_bytes);
    if (status == 0 && p->get.got_bytes != p->get.bytes)
        status = -VS_ECORRUPT;
    return status > 0 ? -VS_ECORRUPT : status;
}

static void part_report(struct fetch_part *p, int status)
{
    store_set_end(p->env->stores, p->entry, &p->call, status);
    if (p->get.status == 0)
        atomic_fetch_add(&p->env->stats.bytes, p->get.got_bytes);
    if (status == 0)
        fetch_sources_note(p->ino, p->entry, p->get.got_bytes, store_set_now_ns(p->env->stores));
    if (status == -VS_ECORRUPT)
        atomic_fetch_add(&p->env->stats.corrupt, 1);
    if (status < 0 && status != -VS_EDOWN && status != -ECANCELED)
        fetch_report_part(p, status);
}

static void part_done(struct store_get *g)
{
    struct fetch_part *p = vs_container_of(g, struct fetch_part, get);
    struct chunk_fetch_env *env = p->env;
    struct chunk_fetch *f = p->fetch;
    int status = part_verify(p);

    part_report(p, status);
    if (!fetch_claim_take(&p->claim)) {
        fetch_part_free(p);
        fetch_loose_end(env);
        return;
    }
    pthread_mutex_lock(&f->lock);
    p->state = status == 0 ? FETCH_READ : FETCH_FAILED;
    if (status == -VS_EDOWN || status == -EAGAIN) /* it may be back soon */
        p->retry_ns = store_set_now_ns(f->env->stores) + FETCH_RETRY_NS;
    fetch_event_end_locked(f);
}

/* ---- requests ---- */

/* A read of [a, b) of a fragment, not sent yet. NULL: no memory. */
static struct fetch_part *part_new(struct chunk_fetch *f, unsigned fragment, uint32_t a, uint32_t b)
{
    const struct place_frag *frag = &f->place.frag[fragment];
    struct fetch_part *p = calloc(1, sizeof(*p));

    if (p == NULL)
        return NULL;
    p->fetch = f;
    p->env = f->env;
    p->ino = f->ino;
    p->is_place_checked = f->place_checked || f->is_rechecked;
    p->node = frag->node;
    p->table_crc = frag->table_crc;
    p->is_unread = place_frag_is_unread(frag);
    p->frag_bytes = f->frag_bytes;
    p->state = FETCH_READING;
    p->retry_ns = INT64_MAX;
    p->call.bytes = b - a;
    p->get = (struct store_get){ .key = { .chunk = f->chunk.id,
                                          .fragment = (uint8_t)fragment,
                                          .generation = frag->generation },
                                 .offset = a,
                                 .bytes = b - a,
                                 .priority = f->priority,
                                 .done = part_done };
    return p;
}

/* `dst` is inside `mem`; without them the read gets memory of its own. */
static int part_send(struct fetch_part *p, struct chunk_store *store, unsigned entry,
                     struct pool_buf *mem, uint8_t *dst)
{
    p->mem = mem != NULL ? pool_buf_ref(mem) : pool_buf_new(p->env->mem, p->get.bytes);
    if (p->mem == NULL)
        return -ENOMEM;
    p->dst = p->get.dst = dst != NULL ? dst : p->mem->bytes;
    p->store = store;
    p->entry = entry;
    store_set_begin(p->env->stores, entry, &p->call);
    chunk_store_get(store, &p->get);
    return 0;
}

static struct chunk_store *store_of(const struct chunk_fetch *f, unsigned entry)
{
    return entry < STORE_SET_MAX ? atomic_load(&f->env->stores->entries[entry].store) : NULL;
}

int fetch_part_ask_locked(struct chunk_fetch *f, struct fetch_group *g, unsigned fragment)
{
    unsigned entry = fetch_entry(f, fragment);
    struct chunk_store *store = store_of(f, entry);
    struct fetch_part *p = part_new(f, fragment, g->a, g->b);
    bool is_wanted = (g->wanted >> fragment & 1) != 0;
    int r;

    if (p == NULL)
        return -ENOMEM;
    fetch_part_free(g->part[fragment]); /* a read that was refused, and is tried again */
    g->part[fragment] = p;
    if (store == NULL) {
        p->state = FETCH_FAILED;
        return 0;
    }
    f->in_flight++;
    r = part_send(p, store, entry, is_wanted ? f->mem : NULL,
                  is_wanted ? fetch_place_in_answer(f, g, fragment) : NULL);
    if (r < 0)
        f->in_flight--;
    return r;
}

void fetch_part_stop_locked(struct chunk_fetch *f, struct fetch_group *g, unsigned fragment)
{
    struct fetch_part *p = g->part[fragment];

    if (p->state != FETCH_READING || p->is_stopped)
        return;
    p->is_stopped = true;
    if (p->store->ops->cancel != NULL) {
        chunk_store_cancel(p->store, &p->get); /* its callback cannot return without f->lock */
        return;
    }
    if (!fetch_claim_leave(&p->claim, f->env))
        return; /* the answer is here */
    f->mem_is_lent = f->mem_is_lent || p->mem == f->mem;
    g->part[fragment] = NULL;
    f->in_flight--;
}

void fetch_probe_locked(struct chunk_fetch *f, unsigned fragment, uint32_t bytes)
{
    unsigned entry = fetch_entry(f, fragment);
    struct chunk_store *store = store_of(f, entry);
    struct fetch_part *p = store != NULL ? part_new(f, fragment, 0, bytes) : NULL;

    if (p == NULL)
        return;
    p->call.is_probe = true;
    VS_ASSERT(fetch_claim_leave(&p->claim, f->env));
    if (part_send(p, store, entry, NULL, NULL) == 0) {
        atomic_fetch_add(&f->env->stats.probes, 1);
        return;
    }
    fetch_part_free(p);
    fetch_loose_end(f->env);
}
