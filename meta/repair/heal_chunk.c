/* heal_chunk: makes the missing fragments of one chunk and writes them.
 *
 * A crash or a race does no harm, because of the order of the steps: first the new fragments are
 * durable, then the register is changed, and then old fragments are removed. */
#include "meta/repair/heal_chunk.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/sha.h"
#include "common/os/waiter.h"
#include "meta/consensus/frag_rule.h"
#include "meta/inventory/step.h"
#include "meta/inventory/store_domains.h"
#include "meta/model/tail_record.h"
#include "meta/names/read_section.h"
#include "node/store/frag_digest.h"
#include "node/store/store_call.h"
#include <string.h>

/* The state of one chunk while it is healed. */
struct healing {
    const struct heal_env *env;
    struct vs_id id;
    struct place_value old, now; /* the value of the register, and the value that it gets */
    struct frag_note note;
    enum heal_frag state[VS_EC_N_MAX]; /* of the fragments in `old` */
    struct heal_plan plan;
    /* The fields from here on describe the chunk with the redundancy of `now`. */
    unsigned count; /* number of fragments */
    uint32_t frag_bytes;
    /* the k data fragments, one behind the other; the last one is padded with zeros */
    uint8_t *data;
    uint8_t *parity;              /* the m parity fragments; NULL if the fragments are copies */
    uint8_t *copied[VS_EC_N_MAX]; /* fragments as their old stores have them; or NULL */
};

/* ---- reading and changing the register ---- */

static int register_read(const struct heal_env *env, const struct vs_id *id,
                         struct place_value *ret)
{
    struct meta_reg reg = { .id = *id };
    int r = meta_regs_read(env->meta, id, 1, &reg);

    if (r == 0)
        r = reg.status == -ENOENT ? -ESTALE : reg.status;
    if (r == 0)
        r = place_value_decode(reg.current.data, reg.current.len, ret);
    if (r == 0 && ret->state != PLACE_LIVE)
        r = -ESTALE;
    meta_regs_close(&reg, 1);
    return r;
}

static int register_change(struct healing *h)
{
    struct vs_buf value = { 0 };
    struct meta_reg reg = { .id = h->id, .expect_generation = h->old.generation };
    struct meta_req req = { .op = META_REG_CHANGE, .regs = &reg, .reg_count = 1 };
    int r = place_value_encode(&h->now, &value);

    reg.value = value.data;
    reg.value_len = value.len;
    if (r == 0)
        r = meta_call(h->env->meta, &req);
    if (r == 0)
        r = reg.status;
    meta_regs_close(&reg, 1);
    vs_buf_close(&value);
    return r;
}

/* ---- reading the chunk and computing its fragments ---- */

static bool keeps_form(const struct healing *h)
{
    return memcmp(&h->now.red, &h->old.red, sizeof(h->now.red)) == 0;
}

/* Read the fragments that only change their store. Returns whether the plan writes no others; then
 * the chunk itself need not be read. */
static bool fragments_copy(struct healing *h)
{
    for (unsigned i = 0; i < h->count; i++) {
        const struct place_frag *f = &h->old.frag[i];
        const struct frag_key key = { h->id, (uint8_t)i, f->generation };
        const struct heal_store_now *n = heal_stores_find(h->env->now, f->node);

        if (h->plan.frag[i].step == HEAL_STAY)
            continue;
        if (!keeps_form(h) || n == NULL || n->store == NULL ||
            (h->state[i] != HEAL_FRAG_THERE && h->state[i] != HEAL_FRAG_LEAVING) ||
            heal_fragment_read(h->env, n->store, &key, f, h->frag_bytes, &h->copied[i]) < 0)
            return false;
    }
    return true;
}

struct fetch_wait {
    struct chunk_fetch fetch;
    struct waiter waiter;
};

static void fetch_done(struct chunk_fetch *f)
{
    waiter_wake(&vs_container_of(f, struct fetch_wait, fetch)->waiter);
}

/* Read the chunk from the fragments that are left. */
static int bytes_read(struct healing *h)
{
    VS_AUTO_FREE struct fetch_wait *w = calloc(1, sizeof(*w));

    h->data = calloc(h->now.red.k, h->frag_bytes);
    if (w == NULL || h->data == NULL)
        return -ENOMEM;
    w->waiter = (struct waiter)WAITER_INIT;
    w->fetch.env = h->env->fetch;
    w->fetch.chunk = (struct mf_chunk){ .id = h->id, .bytes = h->old.chunk_bytes };
    w->fetch.bytes = h->old.chunk_bytes;
    w->fetch.ino = h->note.inode;
    w->fetch.deadline_ns = FETCH_NO_DEADLINE;
    w->fetch.done = fetch_done;
    place_cache_put(h->env->fetch->places, &h->id, &h->old);
    chunk_fetch_start(&w->fetch);
    waiter_wait(&w->waiter);
    if (w->fetch.status < 0)
        return w->fetch.status;
    memcpy(h->data, w->fetch.data, h->old.chunk_bytes);
    pool_buf_put(w->fetch.mem);
    return 0;
}

static int parity_compute(struct healing *h)
{
    unsigned k = h->now.red.k, m = h->now.red.m;
    const uint8_t *data[VS_EC_K_MAX];
    uint8_t *parity[VS_EC_M_MAX];
    bool is_needed = false;

    for (unsigned i = k; i < k + m; i++)
        is_needed = is_needed || h->plan.frag[i].step != HEAL_STAY;
    if (h->now.red.kind != VS_RED_RS || !is_needed)
        return 0;
    h->parity = malloc((size_t)m * h->frag_bytes);
    if (h->parity == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < k; i++)
        data[i] = h->data + (size_t)i * h->frag_bytes;
    for (unsigned i = 0; i < m; i++)
        parity[i] = h->parity + (size_t)i * h->frag_bytes;
    vs_ec_encode(k, m, h->frag_bytes, data, parity);
    return 0;
}

static const uint8_t *fragment_bytes(const struct healing *h, unsigned i)
{
    if (h->copied[i] != NULL)
        return h->copied[i];
    if (h->now.red.kind != VS_RED_RS)
        return h->data;
    if (i < h->now.red.k)
        return h->data + (size_t)i * h->frag_bytes;
    return h->parity + (size_t)(i - h->now.red.k) * h->frag_bytes;
}

/* The checksums are unknown if the fragment was missing or unread when the register was rebuilt. */
static bool has_checksums(const struct place_frag *f)
{
    static const uint8_t none[VS_SHA256_BYTES];

    return memcmp(f->sha256, none, sizeof(none)) != 0 && !place_frag_is_unread(f);
}

/* A rebuilt fragment always gets a SHA-256, which every node accepts. */
static bool digest_is_same(const struct healing *h, unsigned i)
{
    const uint8_t *recorded = h->old.frag[i].sha256;

    if (frag_digest_is_crc64(recorded))
        return frag_digest_matches(recorded, fragment_bytes(h, i), h->frag_bytes);
    return memcmp(h->now.frag[i].sha256, recorded, VS_SHA256_BYTES) == 0;
}

/* Compute the checksums of fragment i. Copies are the same bytes: `copy` is one whose checksums are
 * known, or NULL. If the redundancy of the chunk does not change, they must equal those in the
 * register; otherwise the bytes are not those that were stored. */
static int fragment_describe(struct healing *h, unsigned i, const struct place_frag *copy)
{
    const uint8_t *bytes = fragment_bytes(h, i);
    struct place_frag *f = &h->now.frag[i];
    uint32_t table[FRAG_BLOCKS_MAX];
    char chunk[VS_ID_TEXT_BYTES];

    if (copy != NULL) {
        f->table_crc = copy->table_crc;
        memcpy(f->sha256, copy->sha256, sizeof(f->sha256));
    } else {
        f->table_crc = frag_table_crc(table, frag_crc_table(bytes, h->frag_bytes, table));
        vs_sha256(bytes, h->frag_bytes, f->sha256);
    }
    if (!keeps_form(h) || !has_checksums(&h->old.frag[i]) ||
        (f->table_crc == h->old.frag[i].table_crc && digest_is_same(h, i)))
        return 0;
    vs_id_to_text(&h->id, chunk);
    vs_error("chunk %s: rebuilt fragment %u does not match its recorded hash -> not written", chunk,
             i);
    return -VS_ECORRUPT;
}

/* ---- writing the new fragments ---- */

static void fragment_send(struct healing *h, unsigned i, struct store_call *w)
{
    const struct heal_store_now *n = heal_stores_find(h->env->now, h->plan.frag[i].to);

    w->put = (struct store_put){ .key = { h->id, (uint8_t)i, h->now.frag[i].generation },
                                 .note = &h->note,
                                 .data = fragment_bytes(h, i),
                                 .bytes = h->frag_bytes,
                                 .status = -VS_EDOWN };
    memcpy(w->put.sha256, h->now.frag[i].sha256, sizeof(w->put.sha256));
    if (n != NULL && n->store != NULL)
        store_call_put(w, n->store);
}

/* Write all fragments of the plan. Returns 0 when all of them are durable. */
static int fragments_write(struct healing *h)
{
    VS_AUTO_FREE struct store_call *waits = calloc(h->count, sizeof(*waits));
    const struct place_frag *copy = NULL;
    bool is_copy;
    int r = waits != NULL ? 0 : -ENOMEM;

    for (unsigned i = 0; i < h->count && r == 0; i++) {
        if (h->plan.frag[i].step == HEAL_STAY)
            continue;
        is_copy = h->now.red.kind != VS_RED_RS && fragment_bytes(h, i) == h->data;
        r = fragment_describe(h, i, is_copy ? copy : NULL);
        copy = is_copy ? &h->now.frag[i] : copy;
    }
    if (r < 0)
        return r;
    for (unsigned i = 0; i < h->count; i++)
        if (h->plan.frag[i].step != HEAL_STAY)
            fragment_send(h, i, &waits[i]);
    for (unsigned i = 0; i < h->count; i++) {
        if (h->plan.frag[i].step == HEAL_STAY)
            continue;
        store_call_wait(&waits[i]);
        if (waits[i].put.status == 0 && waits[i].put.table_crc != h->now.frag[i].table_crc)
            waits[i].put.status = -VS_ECORRUPT;
        if (waits[i].put.status < 0 && r == 0)
            r = waits[i].put.status;
    }
    return r;
}

/* ---- removing what is not needed any more ---- */

/* Remember that the node's store needs an audit, because it may have a fragment that nothing refers
 * to. */
static void audit_later(const struct healing *h, uint32_t node)
{
    for (unsigned i = 0; i < h->env->now->count; i++)
        if (h->env->now->at[i].node == node && h->env->missed != NULL)
            shared_node_set_add(h->env->missed, i);
}

/* Remember that the stores of this plan need an audit. Its fragments may be left over, because a
 * crash, a failure or another writer came between. */
static void audit_written(const struct healing *h)
{
    for (unsigned i = 0; i < h->count; i++)
        if (h->plan.frag[i].step != HEAL_STAY)
            audit_later(h, h->plan.frag[i].to);
}

/* Remove the fragments that the changed register no longer names. During a deletion hold they stay,
 * and the audit that follows its release removes them. */
static void old_fragments_remove(const struct healing *h)
{
    for (unsigned i = 0; i < (unsigned)h->old.red.k + h->old.red.m; i++) {
        struct frag_key key = { h->id, (uint8_t)i, h->old.frag[i].generation };
        uint32_t node = h->old.frag[i].node;
        const struct heal_store_now *n = heal_stores_find(h->env->now, node);
        struct frag_facts facts = frag_facts_of(&key, node, FRAG_SESSION_UNKNOWN, &h->now);

        if (frag_rule(&facts) != FRAG_REMOVE)
            continue;
        if (n == NULL || n->store == NULL || n->state == HEAL_STORE_AWAY ||
            n->state == HEAL_STORE_GONE || collect_delete(h->env->meta, n->store, &key, 1) < 0)
            audit_later(h, node);
    }
}

/* Make the next value of the register. Returns whether it differs from the present one. */
static bool register_plan(struct healing *h)
{
    bool moves = heal_plan_value(&h->plan, &h->old, &h->now);

    for (unsigned i = 0; !moves && i < (unsigned)h->old.red.k + h->old.red.m; i++) {
        moves = h->plan.frag[i].step != HEAL_STAY && !has_checksums(&h->old.frag[i]);
        h->now.generation += moves;
    }
    h->note.red = h->now.red;
    h->count = (unsigned)h->now.red.k + h->now.red.m;
    h->frag_bytes = (uint32_t)vs_ec_fragment_bytes(h->old.chunk_bytes, h->now.red.k);
    return moves;
}

/* Make the register name the new fragments, which are durable now. */
static int register_settle(struct healing *h, bool moves)
{
    struct place_value again;
    int r;

    if (moves) {
        r = register_change(h);
        if (r == 0)
            old_fragments_remove(h);
        return r;
    }
    /* The fragments were written under keys that the register named. Check that it still does. */
    r = register_read(h->env, &h->id, &again);
    return r == 0 && again.generation != h->old.generation ? -ESTALE : r;
}

static int heal_carry_out(struct healing *h, struct heal_result *ret)
{
    bool moves = register_plan(h);
    int r = 0;

    if (!fragments_copy(h)) {
        r = bytes_read(h);
        if (r == 0)
            r = parity_compute(h);
    }
    if (r == 0) {
        r = fragments_write(h);
        if (r == 0)
            r = register_settle(h, moves);
        if (r < 0)
            audit_written(h);
    }
    place_cache_forget(h->env->fetch->places, &h->id);
    ret->read_bytes = h->old.chunk_bytes;
    for (unsigned i = 0; r == 0 && i < h->count; i++) {
        ret->made += h->plan.frag[i].step != HEAL_STAY;
        ret->written_bytes += h->plan.frag[i].step != HEAL_STAY ? h->frag_bytes : 0;
    }
    for (unsigned i = 0; i < h->count; i++)
        free(h->copied[i]);
    free(h->data);
    free(h->parity);
    return r;
}

/* Choose where new fragments may go. A chunk that only moves to another place can wait for room
 * there: a full disk must not refuse again and again what was read from a bucket. */
static const struct placement_map *map_for(const struct heal_stores *now, const struct vs_form *has,
                                           const struct vs_form *want)
{
    if (want != NULL && want->red.kind == VS_RED_REPLICATE)
        return &now->copies;
    return want != NULL && want->place != VS_PLACE_ANY && !vs_form_is_met(want, has) ? &now->roomy
                                                                                     : &now->map;
}

static void plan_make(const struct heal_stores *now, const struct vs_id *id,
                      const struct place_value *v, const enum heal_frag state[],
                      const struct vs_form *want, const struct file_set *set, struct heal_plan *ret)
{
    const struct vs_form has = heal_plan_form(v, &now->map);
    bool is_done = want != NULL && vs_form_is_met(want, &has);

    if (now->has_deletion_hold) {
        heal_plan_make_in_hold(id, v, state, &now->map, want, ret);
        return;
    }
    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++)
        is_done = is_done && state[i] == HEAL_FRAG_THERE;
    /* A chunk that was queued twice must not move again, to the set of the second entry. */
    heal_plan_make_on(id, v, state, map_for(now, &has, want), want, is_done ? NULL : set, ret);
}

static enum heal_frag state_from_memory(const struct heal_store_now *n, bool is_present)
{
    if (n == NULL || n->state == HEAL_STORE_GONE)
        return HEAL_FRAG_GONE;
    if (n->state == HEAL_STORE_AWAY)
        return HEAL_FRAG_AWAY;
    if (!is_present)
        return HEAL_FRAG_MISSING;
    return n->state == HEAL_STORE_LEAVING ? HEAL_FRAG_LEAVING : HEAL_FRAG_THERE;
}

void heal_chunk_predict(const struct heal_stores *now, const struct place_value *v,
                        uint64_t present, struct heal_due *due, struct heal_plan *ret)
{
    enum heal_frag state[VS_EC_N_MAX];

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++)
        state[i] = state_from_memory(heal_stores_find(now, v->frag[i].node), present >> i & 1);
    plan_make(now, &due->id, v, state, due->want.red.kind != VS_RED_NONE ? &due->want : NULL,
              due->set.red.kind != VS_RED_NONE ? &due->set : NULL, ret);
    if (ret->verdict != HEAL_WORK)
        return;
    due->spare = (uint8_t)ret->spare;
    due->set.red = ret->red;
    for (unsigned i = 0; i < (unsigned)ret->red.k + ret->red.m; i++) {
        const bool stays = ret->frag[i].step == HEAL_STAY;
        const bool is_old = i < (unsigned)v->red.k + v->red.m;
        const bool is_readable =
            is_old && (state[i] == HEAL_FRAG_THERE || state[i] == HEAL_FRAG_LEAVING);

        due->set.node[i] = !stays ? ret->frag[i].to : is_readable ? v->frag[i].node : 0;
        if (!stays && is_readable && due->source == 0)
            due->source = v->frag[i].node;
        due->bytes += stays ? 0 : (uint32_t)vs_ec_fragment_bytes(v->chunk_bytes, ret->red.k);
    }
}

/* Say whether the chunk is a record of the metadata log: its session is an open one of the log. */
static bool is_log_record(const struct healing *h)
{
    const struct vs_id after = meta_pair(h->old.session - 1, UINT64_MAX);
    uint64_t session, mount;
    struct vs_id pair;

    if (meta_scan_ids(h->env->meta, META_SCAN_SESSION_MOUNTS, &after, &pair, 1) != 1)
        return false;
    meta_pair_get(&pair, &session, &mount);
    return session == h->old.session && (mount & NS_MOUNT_TAIL) != 0;
}

/* No redundancy rule applies to a log record. It belongs to no file, so nothing would ever convert
 * it back. If all nodes are buckets that are being drained, there is no usual form, and the record
 * keeps its own. */
static const struct vs_form *want_limit(const struct healing *h, const struct vs_form *want,
                                        struct vs_form *usual)
{
    struct redundancy_domains domains;

    if (want == NULL)
        return NULL;
    domains = store_domains(h->env->stores).known;
    *usual = (struct vs_form){ .red = redundancy_usual(&domains) };
    if (vs_redundancy_same(&want->red, &usual->red) && want->place != VS_PLACE_BUCKET)
        return want;
    if (!is_log_record(h))
        return want;
    return usual->red.kind != VS_RED_NONE ? usual : NULL;
}

int heal_chunk(const struct heal_env *env, const struct vs_id *id, uint64_t ino, bool is_suspect,
               const struct vs_form *want, const struct file_set *set, struct heal_result *ret)
{
    VS_AUTO_FREE struct healing *h = calloc(1, sizeof(*h));
    /* The read section keeps the chunk from being deleted while it is read. */
    unsigned section = read_section_enter();
    int r = -ENOMEM;

    *ret = (struct heal_result){ .verdict = HEAL_WHOLE };
    if (h != NULL) {
        h->env = env;
        h->id = *id;
        r = register_read(env, id, &h->old);
    }
    if (r == 0)
        r = heal_chunk_look(env, id, &h->old, is_suspect, h->state, &h->note);
    if (r == 0) {
        struct vs_form usual;

        if (ino == 0)
            want = want_limit(h, want, &usual);
        plan_make(env->now, id, &h->old, h->state, want, set, &h->plan);
        ret->verdict = h->plan.verdict;
        ret->no_place = h->plan.no_place;
        ret->is_elsewhere = h->plan.is_elsewhere;
        if (h->plan.verdict == HEAL_WORK)
            r = heal_carry_out(h, ret);
    }
    read_section_leave(section);
    return r;
}
