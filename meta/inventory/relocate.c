/* relocate: finds the fragments of a chunk on all nodes, and records them in its register. */
#include "meta/inventory/relocate.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/consensus/frag_rule.h"
#include "meta/inventory/chunk_walk.h"
#include "node/store/store_call.h"
#include <string.h>

#define FOUND_MAX 256 /* fragments of one chunk that are considered */

struct found {
    struct store_call call;
    const struct frag_list *list;
    bool is_named; /* by the register, with its checksums */
};

/* The fragments that have one redundancy scheme. */
struct group {
    struct vs_redundancy red;
    const struct found *at[VS_EC_N_MAX]; /* by fragment number; NULL: not found */
    int spare;                           /* negative: the chunk cannot be read from them */
};

/* List the fragments of the chunk. Returns their number, or 0 if the register names them all. */
static unsigned fragments_list(struct frag_lists *lists, const struct vs_id *id,
                               const struct place_value *v, struct found found[FOUND_MAX])
{
    struct frag_key keys[FRAG_LISTS_PAGE_MIN];
    unsigned count = 0, named = 0;

    for (unsigned i = 0; i < lists->count; i++) {
        const unsigned n = frag_lists_keys(lists, i, id, keys);

        for (unsigned k = 0; k < n && count < FOUND_MAX; k++) {
            const struct frag_list *list = &lists->list[i];
            const bool is_named =
                frag_facts_of(&keys[k], list->node, FRAG_SESSION_UNKNOWN, v).named &&
                place_frag_has_checksums(&v->frag[keys[k].fragment]);

            found[count++] = (struct found){ { .stat = { .key = keys[k] } }, list, is_named };
            named += is_named;
        }
    }
    return named < count ? count : 0;
}

/* Read the record of each fragment. One that cannot belong to the chunk gets an error. */
static void fragments_describe(const struct place_value *v, struct found *found, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        store_call_stat(&found[i].call, found[i].list->store);
    for (unsigned i = 0; i < count; i++) {
        struct store_stat *s = &found[i].call.stat;
        const struct vs_redundancy *red = &s->note.red;

        store_call_wait(&found[i].call);
        if (s->status == 0 &&
            (s->is_damaged || vs_redundancy_check(red) < 0 ||
             s->note.chunk_bytes != v->chunk_bytes || s->key.fragment >= red->k + red->m ||
             s->payload_bytes != vs_ec_fragment_bytes(v->chunk_bytes, red->k)))
            s->status = -VS_ECORRUPT;
    }
}

static struct group group_of(const struct vs_redundancy *red, const struct found *found,
                             unsigned count)
{
    struct group g = { .red = *red, .spare = -(int)red->k };

    for (const struct found *f = found; f < found + count; f++) {
        const struct found *rival;

        if (f->call.stat.status < 0 || !vs_redundancy_same(&f->call.stat.note.red, red))
            continue;
        rival = g.at[f->call.stat.key.fragment];
        g.spare += rival == NULL;
        if (rival == NULL || f->is_named ||
            (!rival->is_named && f->call.stat.key.generation > rival->call.stat.key.generation))
            g.at[f->call.stat.key.fragment] = f;
    }
    return g;
}

/* Return the most complete group. Another scheme is chosen only if the chunk is readable in it. */
static struct group group_choose(const struct place_value *v, const struct found *found,
                                 unsigned count)
{
    struct group best = group_of(&v->red, found, count);

    for (unsigned i = 0; i < count; i++) {
        struct group g;

        if (found[i].call.stat.status < 0)
            continue;
        g = group_of(&found[i].call.stat.note.red, found, count);
        if (g.spare >= 0 && g.spare > best.spare)
            best = g;
    }
    return best;
}

static unsigned fragments_on(const struct place_value *v, uint32_t node)
{
    unsigned count = 0;

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++)
        count += v->frag[i].node == node;
    return count;
}

/* A guessed node that has turned out to hold another fragment is exchanged for one that the
 * register has given up. Otherwise repair would write a second fragment to it. */
static void guesses_correct(struct place_value *v, const struct place_value *old)
{
    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        struct place_frag *f = &v->frag[i];

        for (unsigned k = 0; k < (unsigned)old->red.k + old->red.m; k++) {
            const bool is_wrong = !place_frag_has_checksums(f) && fragments_on(v, f->node) > 1;

            if (is_wrong && fragments_on(v, old->frag[k].node) == 0)
                f->node = old->frag[k].node;
        }
    }
}

/* Make the next value. It has a generation above that of every fragment, so that no later repair
 * uses one of their keys. */
static struct place_value value_of(const struct group *g, const struct place_value *old,
                                   const struct found *found, unsigned count)
{
    struct place_value v = *old;

    for (unsigned i = 0; i < count; i++)
        if (found[i].call.stat.key.generation > v.generation)
            v.generation = found[i].call.stat.key.generation;
    v.generation++;
    v.red = g->red;
    for (unsigned i = 0; i < (unsigned)v.red.k + v.red.m; i++) {
        const struct found *f = g->at[i];

        if (f != NULL) {
            v.frag[i] = (struct place_frag){ .node = f->list->node,
                                             .generation = f->call.stat.key.generation,
                                             .table_crc = f->call.stat.table_crc };
            memcpy(v.frag[i].sha256, f->call.stat.sha256, sizeof(v.frag[i].sha256));
        } else if (!vs_redundancy_same(&v.red, &old->red)) {
            /* No node has this number, so repair treats the fragment as lost. */
            v.frag[i] = (struct place_frag){ .node = NS_NODE_NUMBER_MAX + 1 + i,
                                             .generation = v.generation };
        }
    }
    guesses_correct(&v, old);
    return v;
}

static int register_change(struct meta_client *meta, const struct vs_id *id, uint32_t expect,
                           const struct place_value *v)
{
    struct vs_buf value = { 0 };
    struct meta_reg reg = { .id = *id, .expect_generation = expect };
    struct meta_req req = { .op = META_REG_CHANGE, .regs = &reg, .reg_count = 1 };
    int r = place_value_encode(v, &value);

    reg.value = value.data;
    reg.value_len = value.len;
    if (r == 0)
        r = meta_call(meta, &req);
    if (r == 0)
        r = reg.status;
    meta_regs_close(&reg, 1);
    vs_buf_close(&value);
    return r;
}

int relocate_chunk(struct meta_client *meta, struct frag_lists *lists, const struct vs_id *id,
                   struct place_value *value)
{
    VS_AUTO_FREE struct found *found = malloc(FOUND_MAX * sizeof(*found));
    struct place_value next;
    struct group best;
    unsigned count;
    int r;

    if (found == NULL)
        return -ENOMEM;
    count = fragments_list(lists, id, value, found);
    if (count == 0)
        return 0;
    fragments_describe(value, found, count);
    best = group_choose(value, found, count);
    if (best.spare <= (int)frag_lists_count(lists, id, value) - value->red.k)
        return 0;
    next = value_of(&best, value, found, count);
    r = register_change(meta, id, value->generation, &next);
    if (r < 0)
        return r;
    *value = next;
    return 1;
}

struct relocation {
    struct chunk_walk walk;
    int64_t until_ns;
    int64_t result; /* number of changed registers, or the first error */
};

static bool relocation_is_over(const struct relocation *w)
{
    return w->result < 0 || vs_now_ns(&vs_clock_system) >= w->until_ns;
}

static void chunk_found(void *arg, const struct vs_id *id, const struct place_value *v,
                        enum chunk_left left)
{
    struct relocation *w = arg;
    struct place_value value = *v;
    int r;

    if (left < CHUNK_DEGRADED || v->state != PLACE_LIVE || relocation_is_over(w))
        return;
    r = relocate_chunk(w->walk.meta, &w->walk.lists, id, &value);
    if (r != -ESTALE)
        w->result = r < 0 ? r : w->result + r;
}

int64_t relocate_all(struct meta_client *meta, struct store_set *stores, int64_t until_ns)
{
    struct relocation w = { .walk = { .meta = meta, .found = chunk_found, .arg = &w },
                            .until_ns = until_ns };
    int r = chunk_walk_open(&w.walk, stores);

    if (r < 0)
        return r;
    do
        r = chunk_walk_page(&w.walk);
    while (r > 0 && !relocation_is_over(&w));
    chunk_walk_close(&w.walk);
    return r < 0 ? r : w.result;
}
