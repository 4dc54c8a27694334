/* heal_segment: see the header. */
#include "meta/repair/heal_segment.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/inventory/step.h"
#include "node/store/store_call.h"
#include <string.h>

#define COPIES_SAFE 3

/* Where the copies are: the store that has number f, or STORE_SET_MAX. */
struct copies {
    unsigned at[HEAL_SEGMENT_COPIES];
    struct node_set has;    /* the same, as a set */
    struct node_set leaves; /* those of them whose copy is to move */
};

static bool stays(const struct heal_store_now *n)
{
    return n->state == HEAL_STORE_UP;
}

static unsigned copies_wanted(const struct heal_stores *now)
{
    unsigned takes = 0, roomy = 0;

    for (unsigned i = 0; i < now->count; i++) {
        takes += now->at[i].takes_data;
        roomy += now->roomy.places[i].weight > 0;
    }
    /* Full nodes are only needed for the three copies that survive two failures. */
    if (takes > COPIES_SAFE)
        takes = roomy > COPIES_SAFE ? roomy : COPIES_SAFE;
    return takes < HEAL_SEGMENT_COPIES ? takes : HEAL_SEGMENT_COPIES;
}

static unsigned copies_staying(const struct heal_stores *now, const struct node_set *has)
{
    unsigned count = 0;

    for (unsigned i = 0; i < now->count; i++)
        count += node_set_has(has, i) && stays(&now->at[i]);
    return count;
}

/* Say whether store i is on a known machine where no copy stays. */
static bool is_on_new_machine(const struct heal_stores *now, const struct copies *c, unsigned i)
{
    struct node_set rest = c->has;
    unsigned other;

    node_set_remove_all(&rest, &c->leaves);
    while ((other = node_set_first(&rest)) < NODES_MAX) {
        if (now->at[other].machine == now->at[i].machine)
            return false;
        node_set_remove(&rest, other);
    }
    return now->at[i].machine != 0;
}

/* Return the stores whose copies are to move: those that are being emptied, or else one of them if
 * all are on one machine, and another machine has free space. */
static struct node_set copies_leaving(const struct heal_stores *now, const struct node_set *has)
{
    const unsigned first = node_set_first(has);
    struct node_set leaving = { 0 };
    bool is_spread = false, can_spread = false;

    if (first >= now->count)
        return leaving;
    for (unsigned i = 0; i < now->count; i++) {
        const struct heal_store_now *n = &now->at[i];
        bool is_elsewhere = n->machine != 0 && n->machine != now->at[first].machine;

        if (!node_set_has(has, i)) {
            can_spread = can_spread || (is_elsewhere && now->roomy.places[i].weight > 0);
            continue;
        }
        if (n->state == HEAL_STORE_LEAVING)
            node_set_add(&leaving, i);
        is_spread = is_spread || is_elsewhere || n->machine == 0;
    }
    /* If few stores accept data, a move would reduce the copies to that number. */
    can_spread = can_spread && copies_wanted(now) >= COPIES_SAFE;
    if (node_set_is_empty(&leaving) && !is_spread && can_spread &&
        copies_staying(now, has) >= copies_wanted(now))
        node_set_add(&leaving, first);
    return leaving;
}

bool heal_segment_leaves_last(const struct heal_stores *now)
{
    return now->map.domains_usable < COPIES_SAFE;
}

static bool may_drop_copies(const struct heal_stores *now)
{
    if (now->has_deletion_hold)
        return false;
    return !heal_segment_leaves_last(now) || now->are_chunks_drained;
}

bool heal_segment_is_due(const struct heal_stores *now, const struct node_set *has)
{
    const struct node_set leaving = copies_leaving(now, has);

    if (node_set_is_empty(has))
        return false;
    if (!node_set_is_empty(&leaving) && may_drop_copies(now))
        return copies_wanted(now) > 0;
    return copies_staying(now, has) < copies_wanted(now);
}

/* ---- one store ---- */

/* Find the copies: each store is asked for the keys that it lists of this segment. Returns the
 * error of a store that is being emptied, which may still have one; `ret` is valid even then. */
static int copies_find(const struct heal_env *env, const struct vs_id *id, struct copies *ret)
{
    int r = 0;

    node_set_clear(&ret->has);
    for (unsigned f = 0; f < HEAL_SEGMENT_COPIES; f++)
        ret->at[f] = STORE_SET_MAX;
    for (unsigned i = 0; i < env->now->count; i++) {
        const struct heal_store_now *n = &env->now->at[i];
        struct frag_key keys[HEAL_SEGMENT_COPIES], after = { .chunk = *id };
        int count = 0;

        if (n->store != NULL && (stays(n) || n->state == HEAL_STORE_LEAVING))
            count = collect_list(n->store, &after, keys, HEAL_SEGMENT_COPIES);
        if (count < 0 && !stays(n))
            r = count;
        for (int k = 0; k < count; k++) {
            if (vs_id_cmp(&keys[k].chunk, id) != 0 || keys[k].fragment >= HEAL_SEGMENT_COPIES)
                break;
            if (ret->at[keys[k].fragment] == STORE_SET_MAX || stays(n))
                ret->at[keys[k].fragment] = i;
            node_set_add(&ret->has, i);
        }
    }
    ret->leaves = copies_leaving(env->now, &ret->has);
    return r;
}

/* One copy in memory. */
struct segment_bytes {
    struct frag_note note;
    uint8_t sha256[VS_SHA256_BYTES];
    uint8_t *data;
    uint32_t len;
};

static int copy_read(struct chunk_store *store, const struct frag_key *key,
                     struct segment_bytes *ret)
{
    struct store_call io = { .stat = { .key = *key } };
    uint32_t table_crc;
    int r;

    store_call_stat(&io, store);
    store_call_wait(&io);
    if (io.stat.status < 0)
        return io.stat.status;
    ret->note = io.stat.note;
    /* It may have been written while there were fewer stores, for fewer copies. */
    ret->note.red = (struct vs_redundancy){ VS_RED_REPLICATE, 1, HEAL_SEGMENT_COPIES - 1 };
    ret->len = io.stat.payload_bytes;
    table_crc = io.stat.table_crc;
    memcpy(ret->sha256, io.stat.sha256, sizeof(ret->sha256));
    ret->data = malloc(ret->len + 1);
    if (ret->data == NULL)
        return -ENOMEM;
    io.get = (struct store_get){ .key = *key, .bytes = ret->len, .dst = ret->data };
    store_call_get(&io, store);
    store_call_wait(&io);
    r = io.get.status < 0 ? io.get.status : frag_verify(&io.get, table_crc, ret->len);
    if (r < 0) {
        free(ret->data);
        ret->data = NULL;
    }
    return r;
}

static int copy_write(struct chunk_store *store, const struct frag_key *key,
                      const struct segment_bytes *bytes)
{
    struct store_call io = {
        .put = { .key = *key, .note = &bytes->note, .data = bytes->data, .bytes = bytes->len }
    };

    memcpy(io.put.sha256, bytes->sha256, sizeof(io.put.sha256));
    store_call_put(&io, store);
    store_call_wait(&io);
    return io.put.status;
}

/* ---- all stores ---- */

/* Read any copy that is good. */
static int copies_read(const struct heal_env *env, const struct vs_id *id, const struct copies *c,
                       struct segment_bytes *ret)
{
    int r = -ENOENT;

    for (unsigned f = 0; f < HEAL_SEGMENT_COPIES && r < 0; f++) {
        struct frag_key key = { *id, (uint8_t)f, 1 };

        if (c->at[f] != STORE_SET_MAX)
            r = copy_read(env->now->at[c->at[f]].store, &key, ret);
    }
    return r;
}

/* Say whether a new copy may get number f. A staying store reserves only one of its numbers, so
 * there is a free one for each missing copy. */
static bool is_number_free(const struct copies *c, unsigned f)
{
    for (unsigned lower = 0; lower < f; lower++)
        if (c->at[lower] == c->at[f])
            return true;
    return c->at[f] == STORE_SET_MAX || node_set_has(&c->leaves, c->at[f]);
}

/* Write copies until there are enough. The first round over the stores takes only machines without
 * a copy. */
static int copies_add(const struct heal_env *env, const struct vs_id *id, struct copies *c,
                      const struct segment_bytes *bytes)
{
    const struct heal_stores *now = env->now;
    unsigned have, want = copies_wanted(now), f = 0;
    struct node_set kept = c->has;
    int made = 0, error = -ENOSPC;

    node_set_remove_all(&kept, &c->leaves);
    have = copies_staying(now, &kept);
    for (unsigned turn = 0; turn < 2 * now->count && have < want; turn++) {
        unsigned i = turn % now->count;
        const struct heal_store_now *n = &now->at[i];
        struct frag_key key = { .chunk = *id, .generation = 1 };
        int r;

        if (!n->takes_data || n->store == NULL || node_set_has(&c->has, i) ||
            (turn < now->count && !is_on_new_machine(now, c, i)))
            continue;
        while (f < HEAL_SEGMENT_COPIES && !is_number_free(c, f))
            f++;
        if (f == HEAL_SEGMENT_COPIES)
            break;
        key.fragment = (uint8_t)f;
        r = copy_write(n->store, &key, bytes);
        if (r < 0) {
            error = r != -ENOSPC ? r : error;
            continue;
        }
        c->at[f] = i;
        node_set_add(&c->has, i);
        have++;
        made++;
    }
    return have >= want ? made : error;
}

/* Remove the copies that have moved. Returns the number of deletions, or the last error. */
static int copies_drop(const struct heal_env *env, const struct vs_id *id, const struct copies *c)
{
    int dropped = 0, error = 0;

    for (unsigned i = 0; i < env->now->count; i++) {
        const struct heal_store_now *n = &env->now->at[i];

        if (!node_set_has(&c->leaves, i))
            continue;
        for (unsigned f = 0; f < HEAL_SEGMENT_COPIES; f++) {
            struct frag_key key = { *id, (uint8_t)f, 1 };
            int r = collect_delete(env->meta, n->store, &key, 1); /* 0 also when it was not there */

            dropped += r == 0;
            error = r < 0 ? r : error;
        }
    }
    return error < 0 ? error : dropped;
}

int heal_segment(const struct heal_env *env, const struct vs_id *id)
{
    struct segment_bytes bytes = { .data = NULL };
    struct meta_reg reg = { .id = *id };
    struct copies c;
    int made, listed, r = meta_regs_read(env->meta, id, 1, &reg);

    if (r == 0)
        r = reg.status;
    if (r == 0 && (reg.current.len == 0 || reg.current.data[0] != PLACE_SEGMENT))
        r = -ESTALE;
    meta_regs_close(&reg, 1);
    if (r < 0)
        return r == -ENOENT ? -ESTALE : r;
    listed = copies_find(env, id, &c);
    if (!heal_segment_is_due(env->now, &c.has))
        return listed;
    r = copies_read(env, id, &c, &bytes);
    if (r < 0)
        return r;
    made = copies_add(env, id, &c, &bytes);
    free(bytes.data);
    if (made < 0)
        return made;
    r = may_drop_copies(env->now) ? copies_drop(env, id, &c) : 0;
    if (r < 0)
        return r;
    return listed < 0 ? listed : made + r;
}
