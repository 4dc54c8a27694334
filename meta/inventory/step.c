/* step: the requests of the garbage collector to the metadata and the stores.
 *
 * Happy path: a page of requests is sent, and then all answers are awaited. Failure: a store that
 * is down or fails keeps its fragments, which is no error here, because an audit finds them
 * later. */
#include "meta/inventory/step.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/identity.h"
#include "meta/client/reg_rule.h"
#include "meta/model/fence_state.h"
#include "meta/model/place_value.h"
#include "node/store/store_call.h"
#include <string.h>

#define STORE_TRIES_MAX 5
#define STORE_RETRY_US  20000 /* pause after -EAGAIN, which means that the store's queue is full */

/* ---- registers ---- */

int collect_is_braked(const struct collect_env *env)
{
    struct meta_req r = { .op = META_STATS };
    int status = meta_call(env->meta, &r);

    return status < 0 ? status : (int)hold_cause_of(r.stats.brake);
}

int collect_brake(const struct collect_env *env, const char *why)
{
    struct ns_entry e = { .kind = NS_E_BRAKE, .value = why, .value_len = strlen(why) };

    return meta_change(env->meta, &vs_clock_system, &e, NULL);
}

/* Returns 0 only if the metadata has just confirmed that there is no deletion hold. */
static int check_no_hold(struct meta_client *meta)
{
    const int held = collect_is_braked(&(struct collect_env){ .meta = meta });

    return held > 0 ? -EBUSY : held;
}

/* Append the value that is to replace that of `reg`: a TOMB, or if `raise` is not 0 the same
 * placement with that generation. Returns 1. Returns 0 if the register is a TOMB already
 * (*ret_is_done) or cannot be read. */
static int tomb_plan(const struct meta_reg *reg, uint32_t raise, struct vs_buf *values,
                     uint32_t *ret_generation, bool *ret_is_done)
{
    struct place_value v = { 0 };
    bool tomb = false;
    int r;

    *ret_is_done = false;
    if (reg->status < 0 && reg->status != -ENOENT)
        return 0;
    if (reg->status == 0) {
        r = reg_value_generation(reg->current.data, reg->current.len, ret_generation, &tomb);
        if (r < 0)
            /* An unreadable value is kept as it is, because a repair may still be possible. */
            return 0;
        (void)place_value_decode(reg->current.data, reg->current.len,
                                 &v); /* For a segment this fails, and `v` stays zeroed. */
    } else {
        *ret_generation = 0;
    }
    *ret_is_done = tomb;
    if (tomb)
        return 0;
    v.generation = raise != 0 ? raise : *ret_generation;
    if (raise == 0)
        v.state = PLACE_TOMB;
    r = place_value_encode(&v, values);
    return r < 0 ? r : 1;
}

int collect_tomb(const struct collect_env *env, const struct meta_reg *regs, uint32_t n,
                 const uint32_t *raise, bool *is_done)
{
    VS_AUTO_FREE struct meta_reg *changes = calloc(COLLECT_PAGE, sizeof(*changes));
    VS_AUTO_FREE size_t *at = calloc(COLLECT_PAGE, sizeof(*at));
    VS_AUTO_FREE uint32_t *of = calloc(COLLECT_PAGE, sizeof(*of));
    struct meta_req r = { .op = META_REG_CHANGE, .regs = changes };
    struct vs_buf values = { 0 };
    int err = 0;

    if (changes == NULL || at == NULL || of == NULL)
        return -ENOMEM;
    VS_ASSERT(n <= COLLECT_PAGE);
    for (uint32_t i = 0; i < n && err >= 0; i++) {
        uint32_t next = r.reg_count, generation;

        at[next] = values.len;
        err = tomb_plan(&regs[i], raise != NULL ? raise[i] : 0, &values, &generation, &is_done[i]);
        if (err != 1)
            continue;
        of[next] = i;
        changes[next] = (struct meta_reg){ .id = regs[i].id,
                                           .value_len = values.len - at[next],
                                           .expect_generation = generation };
        r.reg_count++;
    }
    for (uint32_t i = 0; i < r.reg_count; i++)
        changes[i].value = values.data + at[i];
    if (err >= 0)
        err = check_no_hold(env->meta);
    if (err == 0 && r.reg_count > 0)
        err = meta_call(env->meta, &r);
    for (uint32_t i = 0; i < r.reg_count && err == 0; i++)
        is_done[of[i]] = changes[i].status == 0;
    meta_regs_close(changes, r.reg_count);
    vs_buf_close(&values);
    return err;
}

/* ---- fragments on one store ---- */

int collect_list_of(struct chunk_store *store, struct store_list *list)
{
    struct store_call r = {};

    for (unsigned tries = 0; tries < STORE_TRIES_MAX; tries++) {
        r.list = *list;
        r.list.status = 0;
        store_call_list(&r, store);
        store_call_wait(&r);
        if (r.list.status != -EAGAIN)
            break;
        usleep(STORE_RETRY_US);
    }
    return r.list.status < 0 ? r.list.status : (int)r.list.keys_count;
}

int collect_list(struct chunk_store *store, const struct frag_key *after, struct frag_key *keys,
                 uint32_t max)
{
    return collect_list_of(store,
                           &(struct store_list){ .after = *after, .keys = keys, .keys_max = max });
}

int collect_stat(struct chunk_store *store, const struct frag_key *keys, uint32_t n,
                 struct frag_origin *origins, int *status)
{
    VS_AUTO_FREE struct store_call *reqs = calloc(n + 1, sizeof(*reqs));

    if (reqs == NULL)
        return -ENOMEM;
    VS_ASSERT(n <= COLLECT_PAGE);
    for (uint32_t i = 0; i < n; i++) {
        reqs[i].stat.key = keys[i];
        store_call_stat(&reqs[i], store);
    }
    for (uint32_t i = 0; i < n; i++) {
        store_call_wait(&reqs[i]);
        status[i] = reqs[i].stat.status;
        origins[i] = (struct frag_origin){ reqs[i].stat.note.session, reqs[i].stat.note.inode };
    }
    return 0;
}

/* Send the deletes in reqs[0 .. n) that were not sent yet. Returns how many the store has refused
 * with -EAGAIN. */
static uint32_t delete_try(struct chunk_store *store, struct store_call *reqs, uint32_t n)
{
    uint32_t again = 0;

    for (uint32_t i = 0; i < n; i++)
        if (reqs[i].del.status == -EAGAIN)
            store_call_del(&reqs[i], store);
    for (uint32_t i = 0; i < n; i++) {
        store_call_wait(&reqs[i]);
        again += reqs[i].del.status == -EAGAIN;
    }
    return again;
}

/* Return the ticket of a chunk from regs[*at .. count), which ascend like the chunks that are asked
 * for. NULL: there is none. */
static const char *ticket_find(const struct meta_reg *regs, uint32_t count, uint32_t *at,
                               const struct vs_id *chunk)
{
    while (*at < count && vs_id_cmp(&regs[*at].id, chunk) < 0)
        ++*at;
    return *at < count && vs_id_cmp(&regs[*at].id, chunk) == 0 ? regs[*at].ticket : NULL;
}

/* Delete fragments with the tickets of `regs`, which ascend like the keys. */
static int delete_by(struct meta_client *meta, struct chunk_store *store,
                     const struct frag_key *keys, uint32_t n, const struct meta_reg *regs,
                     uint32_t reg_count)
{
    VS_AUTO_FREE struct store_call *reqs = calloc(n + 1, sizeof(*reqs));
    uint32_t at = 0;
    int r;

    if (reqs == NULL)
        return -ENOMEM;
    VS_ASSERT(n <= COLLECT_PAGE);
    if (n == 0)
        return 0;
    r = check_no_hold(meta);
    if (r < 0)
        return r;
    for (uint32_t i = 0; i < n; i++)
        reqs[i].del =
            (struct store_del){ .key = keys[i],
                                .ticket = ticket_find(regs, reg_count, &at, &keys[i].chunk),
                                .status = -EAGAIN };
    for (unsigned tries = 0; delete_try(store, reqs, n) > 0 && tries < STORE_TRIES_MAX; tries++)
        usleep(STORE_RETRY_US);
    for (uint32_t i = 0; i < n; i++)
        if (reqs[i].del.status < 0)
            return reqs[i].del.status;
    return 0;
}

int collect_delete(struct meta_client *meta, struct chunk_store *store, const struct frag_key *keys,
                   uint32_t n)
{
    return delete_by(meta, store, keys, n, NULL, 0);
}

int collect_delete_with_tickets(const struct collect_env *env, struct chunk_store *store,
                                const struct frag_key *keys, uint32_t n)
{
    VS_AUTO_FREE struct meta_reg *regs = calloc(COLLECT_PAGE, sizeof(*regs));
    VS_AUTO_FREE struct vs_id *ids = calloc(COLLECT_PAGE, sizeof(*ids));
    uint32_t count = 0;
    int r;

    if (http_identity() == NULL || n == 0)
        return collect_delete(env->meta, store, keys, n);
    if (regs == NULL || ids == NULL)
        return -ENOMEM;
    VS_ASSERT(n <= COLLECT_PAGE);
    for (uint32_t i = 0; i < n; i++)
        if (count == 0 || vs_id_cmp(&ids[count - 1], &keys[i].chunk) != 0)
            ids[count++] = keys[i].chunk;
    r = meta_regs_read_tickets(env->meta, ids, count, regs);
    if (r == 0)
        r = delete_by(env->meta, store, keys, n, regs, count);
    meta_regs_close(regs, count);
    return r;
}

/* ---- registers and their fragments ---- */

/* Return the first id at or behind *at that is not below `chunk`. */
static uint32_t ids_skip(const struct vs_id *ids, uint32_t n, uint32_t at,
                         const struct vs_id *chunk)
{
    while (at < n && vs_id_cmp(&ids[at], chunk) < 0)
        at++;
    return at;
}

/* Delete all fragments of the ids that are `gone`, of any number and generation. The store's list
 * is ordered by chunk, so contiguous ids need one walk, and distant ones a look-up each. `regs` has
 * the ticket of each id.
 *
 * The deletes are gathered, because a bucket is searched by the fence before each batch. `keys` has
 * room for two pages: the gathered ones, and the listed ones behind them. */
static int remove_fragments(struct meta_client *meta, struct chunk_store *store,
                            const struct vs_id *ids, uint32_t n, const bool *gone,
                            struct frag_key *keys, const struct meta_reg *regs)
{
    struct frag_key *const page = keys + COLLECT_PAGE;
    struct store_list list = {
        .after.chunk = ids[0], .keys = page, .keys_max = COLLECT_PAGE, .is_own_enough = true
    };
    uint32_t at = 0, doomed = 0;
    int count = COLLECT_PAGE, r = 0;

    while (r == 0 && at < n && count == COLLECT_PAGE) {
        count = collect_list_of(store, &list);
        for (int i = 0; r == 0 && i < count && at < n; i++) {
            at = ids_skip(ids, n, at, &page[i].chunk);
            if (at < n && gone[at] && vs_id_cmp(&ids[at], &page[i].chunk) == 0)
                keys[doomed++] = page[i];
            if (doomed == COLLECT_PAGE) {
                r = delete_by(meta, store, keys, doomed, regs, n);
                doomed = 0;
            }
        }
        if (count > 0)
            list.after = page[count - 1];
        if (at < n && vs_id_cmp(&ids[at], &list.after.chunk) > 0)
            list.after = (struct frag_key){ .chunk = ids[at] };
    }
    if (r == 0)
        r = delete_by(meta, store, keys, doomed, regs, n);
    return r == 0 && count < 0 ? count : r;
}

int collect_remove(const struct collect_env *env, const struct vs_id *ids, uint32_t n, bool *gone)
{
    VS_AUTO_FREE struct meta_reg *regs = calloc(COLLECT_PAGE, sizeof(*regs));
    VS_AUTO_FREE struct frag_key *keys = calloc(2, COLLECT_PAGE * sizeof(*keys));
    int r;

    if (regs == NULL || keys == NULL)
        return -ENOMEM;
    if (n == 0)
        return 0;
    r = meta_regs_read(env->meta, ids, n, regs);
    if (r == 0)
        r = collect_tomb(env, regs, n, NULL, gone);
    meta_regs_close(regs, n);
    for (uint32_t i = 0; i < n; i++)
        regs[i] = (struct meta_reg){ .id = ids[i] };
    if (r == 0 && http_identity() != NULL)
        r = meta_regs_read_tickets(env->meta, ids, n, regs);
    for (unsigned i = 0; r == 0 && i < env->stores->count; i++) {
        struct chunk_store *store = atomic_load(&env->stores->entries[i].store);

        int missed = store != NULL ? remove_fragments(env->meta, store, ids, n, gone, keys, regs)
                                   : -VS_EDOWN;

        if (missed < 0 &&
            /* collect_unaudited() reports this store until an audit succeeds. */
            env->missed != NULL)
            shared_node_set_add(env->missed, i);
    }
    meta_regs_close(regs, n);
    return r;
}
