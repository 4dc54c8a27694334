/* heal_look: asks the stores which fragments of a chunk are left (meta/repair/heal_chunk.h).
 *
 * All stores are asked at the same time. Failure: a store that does not answer counts as away. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/repair/heal_chunk.h"
#include "node/store/store_call.h"
#include <string.h>

struct look_at {
    struct store_call call;
    struct chunk_store *store; /* the store that was asked; NULL if none was */
};

static enum heal_frag state_without_answer(const struct heal_store_now *n)
{
    if (n == NULL || n->state == HEAL_STORE_GONE)
        return HEAL_FRAG_GONE;
    return HEAL_FRAG_AWAY;
}

static enum heal_frag state_of_answer(const struct heal_store_now *n, const struct store_stat *st,
                                      const struct place_frag *f, uint32_t frag_bytes)
{
    if (st->status == -ENOENT || st->status == -VS_ECORRUPT || (st->status == 0 && st->is_damaged))
        return HEAL_FRAG_MISSING;
    if (st->status < 0)
        return HEAL_FRAG_AWAY;
    if (st->table_crc != place_frag_table_crc(f, st->table_crc) || st->payload_bytes != frag_bytes)
        return HEAL_FRAG_WRONG;
    return n->state == HEAL_STORE_LEAVING ? HEAL_FRAG_LEAVING : HEAL_FRAG_THERE;
}

int heal_fragment_read(const struct heal_env *env, struct chunk_store *store,
                       const struct frag_key *key, const struct place_frag *f, uint32_t frag_bytes,
                       uint8_t **ret)
{
    uint8_t *bytes = malloc(frag_bytes);
    struct store_call w = { .get = { .key = *key, .bytes = frag_bytes, .dst = bytes } };

    if (bytes == NULL)
        return -ENOMEM;
    store_call_get(&w, store);
    store_call_wait(&w);
    if (w.get.status == 0)
        atomic_fetch_add(&env->fetch->stats.bytes, w.get.got_bytes);
    if (w.get.status == 0)
        w.get.status =
            frag_verify(&w.get, place_frag_table_crc(f, frag_own_table_crc(&w.get)), frag_bytes);
    if (w.get.status == 0)
        *ret = bytes;
    else
        free(bytes);
    return w.get.status;
}

static int verify(const struct heal_env *env, const struct look_at *at, const struct place_frag *f,
                  uint32_t frag_bytes)
{
    VS_AUTO_FREE uint8_t *bytes = NULL;

    return heal_fragment_read(env, at->store, &at->call.stat.key, f, frag_bytes, &bytes);
}

int heal_chunk_look(const struct heal_env *env, const struct vs_id *id, const struct place_value *v,
                    bool is_suspect, enum heal_frag state[], struct frag_note *ret_note)
{
    unsigned count = (unsigned)v->red.k + v->red.m;
    uint32_t frag_bytes = (uint32_t)vs_ec_fragment_bytes(v->chunk_bytes, v->red.k);
    VS_AUTO_FREE struct look_at *at = calloc(count, sizeof(*at));
    int r = 0;

    if (at == NULL)
        return -ENOMEM;
    *ret_note =
        (struct frag_note){ .red = v->red, .chunk_bytes = v->chunk_bytes, .session = v->session };
    for (unsigned i = 0; i < count; i++) {
        const struct heal_store_now *n = heal_stores_find(env->now, v->frag[i].node);

        /* A store that finds its own damage lists it from then on. */
        at[i].call.stat = (struct store_stat){ .key = { *id, (uint8_t)i, v->frag[i].generation },
                                               .verify = is_suspect };
        if (n != NULL && (n->state == HEAL_STORE_UP || n->state == HEAL_STORE_LEAVING))
            at[i].store = n->store;
        if (at[i].store != NULL)
            store_call_stat(&at[i].call, at[i].store);
    }
    for (unsigned i = 0; i < count; i++) {
        const struct heal_store_now *n = heal_stores_find(env->now, v->frag[i].node);

        state[i] = state_without_answer(n);
        if (at[i].store == NULL)
            continue;
        store_call_wait(&at[i].call);
        state[i] = state_of_answer(n, &at[i].call.stat, &v->frag[i], frag_bytes);
        if (at[i].call.stat.status == 0 && at[i].call.stat.note.inode != 0)
            *ret_note = at[i].call.stat.note;
    }
    for (unsigned i = 0; is_suspect && i < count && r != -ENOMEM; i++) {
        if (state[i] != HEAL_FRAG_THERE && state[i] != HEAL_FRAG_LEAVING)
            continue;
        r = verify(env, &at[i], &v->frag[i], frag_bytes);
        if (r == -VS_ECORRUPT)
            state[i] = HEAL_FRAG_WRONG;
        else if (r < 0)
            state[i] = r == -ENOENT ? HEAL_FRAG_MISSING : HEAL_FRAG_AWAY;
    }
    return r == -ENOMEM ? r : 0;
}
