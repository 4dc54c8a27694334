/* disks: keeps the chunks of a file on one disk set (meta/model/file_set.h).
 *
 * Happy path: the first chunk chooses the home of each fragment, and all others follow. Failure: a
 * home that is away or full gets one spare, and is used again as soon as it can be. */
#include "ingest/put/chunk.h"
#include "ingest/put/home.h"

#include <string.h>

bool upload_disks_are_known(struct upload_env *env, const struct upload_disks *d)
{
    VS_LOCK_SCOPE(&env->lock);
    return d->home[0] != 0;
}

void upload_disks_adopt(struct upload_env *env, struct upload_disks *d, const struct file_set *set)
{
    VS_LOCK_SCOPE(&env->lock);
    if (d->home[0] == 0)
        memcpy(d->home, set->node, sizeof(d->home));
}

static uint8_t position_of(const uint32_t nodes[VS_EC_N_MAX], uint32_t node)
{
    for (unsigned f = 0; f < VS_EC_N_MAX; f++)
        if (nodes[f] == node)
            return (uint8_t)(f + 1);
    return 0;
}

void up_disks_mark_locked(struct upload_env *env, const struct upload_disks *d,
                          struct up_candidate stores[UP_STORES_MAX], unsigned count)
{
    for (unsigned i = 0; d != NULL && i < count; i++) {
        stores[i].home = position_of(d->home, env->stores->entries[i].node);
        stores[i].spare = position_of(d->spare, env->stores->entries[i].node);
    }
}

/* A remote node reports its contents about once a second. Without the bytes assigned since, all
 * files of that second would choose the same disks. */
static void add_assigned_locked(struct upload_env *env, struct up_candidate stores[],
                                unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct up_store *known = up_store_record_locked(env, i);

        if (known->reported_bytes != stores[i].used_bytes)
            known->assigned_bytes = 0;
        known->reported_bytes = stores[i].used_bytes;
        stores[i].used_bytes += known->assigned_bytes;
    }
}

int up_disks_choose_locked(struct up_chunk *c, struct up_candidate stores[UP_STORES_MAX],
                           unsigned count, struct up_placement *ret)
{
    struct upload_env *env = c->env;
    struct upload_disks *d = c->upload->disks;
    int r;

    up_disks_mark_locked(env, d, stores, count);
    add_assigned_locked(env, stores, count);
    r = up_choose_stores(stores, count, c->upload->ino, c->stored_bytes, &c->form, true, ret);
    if (r == 0 && d->follows_metadata && d->home[0] == 0 && c->form.place != VS_PLACE_BUCKET)
        up_move_home(stores, count, c->upload->ino, c->stored_bytes, ret);
    for (unsigned f = 0; r == 0 && f < ret->count; f++) {
        const unsigned i = ret->entry[f];

        env->store[i].assigned_bytes += vs_ec_fragment_bytes(c->stored_bytes, ret->red.k);
        if (stores[i].home == 0 && stores[i].spare == 0)
            (d->home[f] == 0 ? d->home : d->spare)[f] = env->stores->entries[i].node;
    }
    return r;
}
