/* audit: removes the fragments of a store that no register names.
 *
 * The order of the requests matters: first the fragments are listed, then the open sessions, then
 * the registers. So the session of a listed fragment was opened before. If it is not open any more
 * and was committed, its registers were written before that, and are found.
 *
 * Failure: a fragment about which a request fails is kept. */
#include "meta/gc/audit.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/crypt/blocks.h"
#include "meta/consensus/frag_rule.h"
#include "meta/inventory/frag_lists.h"
#include <stdio.h>
#include <string.h>

/* open upload sessions at the same time; with more an audit ends with -EMSGSIZE */
#define SESSIONS_MAX 65536

/* The known facts about one page of fragments. */
struct audit_page {
    const struct frag_key *keys; /* keys of the fragments, ascending */
    uint32_t count;
    /* enum frag_session of each fragment; set only if its register has no value */
    uint8_t session[COLLECT_PAGE];
    uint8_t verdict[COLLECT_PAGE];      /* enum frag_verdict of each fragment */
    bool is_replaced[COLLECT_PAGE];     /* the register names another fragment in its place */
    struct meta_reg regs[COLLECT_PAGE]; /* registers of the chunks, each chunk once */
    struct vs_id ids[COLLECT_PAGE];
    uint32_t reg_of[COLLECT_PAGE]; /* keys[i] belongs to regs[reg_of[i]] */
    uint32_t reg_count;
    uint64_t *open; /* open upload sessions, ascending; owned by this struct */
    uint32_t open_count;
    struct frag_lists lists; /* of all stores; opened when they are first needed */
    uint32_t needed;         /* unnamed fragments that are kept for an incomplete chunk */
};

static int audit_open_sessions(struct audit_page *p, const struct collect_env *env)
{
    uint32_t cap = 0;
    uint64_t after = 0;
    int n;

    p->open_count = 0;
    do {
        if (p->open_count + META_LIST_MAX > cap) {
            uint64_t *more;

            if (cap >= SESSIONS_MAX)
                return -EMSGSIZE;
            cap = cap == 0 ? META_LIST_MAX : cap * 2;
            more = reallocarray(p->open, cap, sizeof(*more));
            if (more == NULL)
                return -ENOMEM;
            p->open = more;
        }
        n = meta_scan_u64(env->meta, META_SCAN_SESSIONS, after, p->open + p->open_count,
                          META_LIST_MAX);
        if (n > 0)
            after = p->open[p->open_count + (uint32_t)n - 1];
        p->open_count += n > 0 ? (uint32_t)n : 0;
    } while (n == META_LIST_MAX);
    return n < 0 ? n : 0;
}

static bool audit_is_open(const struct audit_page *p, uint64_t session)
{
    uint32_t low = 0, high = p->open_count;

    while (low < high) {
        uint32_t mid = low + (high - low) / 2;

        if (p->open[mid] < session)
            low = mid + 1;
        else
            high = mid;
    }
    return low < p->open_count && p->open[low] == session;
}

static int audit_registers(struct audit_page *p, const struct collect_env *env)
{
    meta_regs_close(p->regs, p->reg_count);
    p->reg_count = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        if (i == 0 || vs_id_cmp(&p->keys[i].chunk, &p->keys[i - 1].chunk) != 0)
            p->ids[p->reg_count++] = p->keys[i].chunk;
        p->reg_of[i] = p->reg_count - 1;
    }
    return meta_regs_read(env->meta, p->ids, p->reg_count, p->regs);
}

/* Return whether the fragment is known to have file content, and nothing that a salvage needs for
 * names or keys. `inode` is as stored, and 0 if the writer did not know it. */
static bool is_file_content(const struct crypt_key *key, const struct vs_id *id, uint64_t inode)
{
    if (vs_id_type(id) != VS_ID_CHUNK || inode == 0)
        return false;
    if (key != NULL && crypt_number(key, id, &inode) < 0)
        return false;
    return inode != NS_INO_COPY && inode != NS_INO_TAIL;
}

/* Find the session of each fragment whose register is missing. Such a fragment may belong to newer
 * metadata, so its session counts as unknown, and it is kept, unless a user has allowed all
 * removals. The ids of an aborted session get TOMBs, so a crash leaves no such fragment. */
static int audit_sessions(struct audit_page *p, const struct collect_audit *a)
{
    VS_AUTO_FREE struct frag_key *keys = calloc(COLLECT_PAGE, sizeof(*keys));
    VS_AUTO_FREE uint32_t *of = calloc(COLLECT_PAGE, sizeof(*of));
    VS_AUTO_FREE struct frag_origin *origins = calloc(COLLECT_PAGE, sizeof(*origins));
    VS_AUTO_FREE int *status = calloc(COLLECT_PAGE, sizeof(*status));
    uint32_t n = 0;
    int r;

    if (keys == NULL || of == NULL || origins == NULL || status == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < p->count; i++) {
        p->session[i] = FRAG_SESSION_UNKNOWN;
        if (p->regs[p->reg_of[i]].status != -ENOENT || !a->is_forced)
            continue;
        of[n] = i;
        keys[n++] = p->keys[i];
    }
    r = n == 0 ? 0 : collect_stat(a->store, keys, n, origins, status);
    for (uint32_t i = 0; r == 0 && i < n; i++) {
        if (status[i] != 0)
            continue;
        if (a->keeps_metadata && !is_file_content(a->key, &keys[i].chunk, origins[i].inode))
            continue;
        p->session[of[i]] =
            audit_is_open(p, origins[i].session) ? FRAG_SESSION_OPEN : FRAG_SESSION_CLOSED;
    }
    return r;
}

/* Say whether the chunk is safe without a fragment that its register does not name. If the fragment
 * is newer than the register, the metadata may be an old copy, so all named fragments must exist.
 * An older fragment was replaced, and may go if the chunk survives another loss. */
static bool audit_is_dispensable(struct audit_page *p, const struct collect_env *env,
                                 const struct frag_key *key, const struct place_value *v)
{
    const bool is_replaced = key->generation <= v->generation && v->red.m > 0;

    if (p->lists.list == NULL && frag_lists_open(&p->lists, env->stores, COLLECT_PAGE) < 0)
        return false;
    return frag_lists_count(&p->lists, &key->chunk, v) >=
           (unsigned)v->red.k + (is_replaced ? 1 : v->red.m);
}

/* Judge one fragment. If its register cannot be read, it counts as unknown, and the fragment is
 * kept. */
static enum frag_verdict audit_fragment(struct audit_page *p, const struct collect_env *env,
                                        uint32_t i, uint32_t node)
{
    const struct meta_reg *reg = &p->regs[p->reg_of[i]];
    struct place_value value;
    struct frag_facts facts;

    if (reg->status == 0 && place_value_decode(reg->current.data, reg->current.len, &value) < 0)
        return FRAG_KEEP;
    facts = frag_facts_of(&p->keys[i], node, (enum frag_session)p->session[i],
                          reg->status == 0 ? &value : NULL);
    if (facts.present && !facts.tomb && !facts.named &&
        !audit_is_dispensable(p, env, &p->keys[i], &value)) {
        p->needed++;
        return FRAG_KEEP;
    }
    p->is_replaced[i] = facts.present && !facts.tomb && frag_rule(&facts) == FRAG_REMOVE;
    return frag_rule(&facts);
}

static int audit_judge(struct audit_page *p, const struct collect_audit *a,
                       const struct collect_env *env)
{
    int r = audit_open_sessions(p, env);

    if (r == 0)
        r = audit_registers(p, env);
    if (r == 0)
        r = audit_sessions(p, a);
    frag_lists_forget(&p->lists);
    for (uint32_t i = 0; r == 0 && i < p->count; i++)
        p->verdict[i] = (uint8_t)audit_fragment(p, env, i, a->node);
    return r;
}

static void audit_page_free(struct audit_page *p)
{
    meta_regs_close(p->regs, p->reg_count);
    frag_lists_close(&p->lists);
    free(p->open);
    free(p);
}

/* ---- the first walk: which fragments are to be removed ---- */

/* Remove the fragments of the page that were replaced by others, for instance by a repair while
 * this store was away. They do not count for the brake: these metadata know what took their place,
 * so they are no old copy. */
static int audit_remove_replaced(struct collect_audit *a, struct audit_page *p,
                                 const struct collect_env *env)
{
    VS_AUTO_FREE struct frag_key *keys = calloc(COLLECT_PAGE, sizeof(*keys));
    uint32_t n = 0;
    int r;

    if (keys == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < p->count; i++) {
        if (!p->is_replaced[i])
            continue;
        keys[n++] = p->keys[i];
        p->verdict[i] = FRAG_KEEP; /* nothing more is to be done */
    }
    r = collect_delete_with_tickets(env, a->store, keys, n);
    if (r == 0)
        a->removed += n;
    return r;
}

static int audit_list_page(struct collect_audit *a, const struct audit_page *p)
{
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->verdict[i] == FRAG_KEEP)
            continue;
        if (a->doomed_count == a->doomed_max)
            return -EOVERFLOW;
        a->doomed[a->doomed_count++] = p->keys[i];
    }
    return 0;
}

static int audit_list(struct collect_audit *a, const struct collect_env *env)
{
    VS_AUTO_FREE struct frag_key *keys = calloc(COLLECT_PAGE, sizeof(*keys));
    struct audit_page *p;
    int count, r;

    if (keys == NULL)
        return -ENOMEM;
    count = collect_list(a->store, &a->after, keys, COLLECT_PAGE);
    if (count < 0)
        return count;
    if (count == 0) {
        a->is_removing = true;
        return !a->is_dry_run;
    }
    p = calloc(1, sizeof(*p));
    if (p == NULL)
        return -ENOMEM;
    p->keys = keys;
    p->count = (uint32_t)count;
    r = audit_judge(p, a, env);
    if (r == 0 && !a->is_dry_run)
        r = audit_remove_replaced(a, p, env);
    if (r == 0)
        r = audit_list_page(a, p);
    a->needed += p->needed;
    audit_page_free(p);
    if (r == -EOVERFLOW) {
        a->is_above_limit = true;
        return 0;
    }
    a->seen += (uint64_t)count;
    a->after = keys[count - 1];
    return r < 0 ? r : 1;
}

/* ---- the second walk: removing them ---- */

/* A change in flight could make a register name a fragment that is to be removed. Prevent that by a
 * TOMB, or by the generation of the highest such fragment. Returns the number of registers. */
static int audit_block_changes(struct audit_page *p, const struct collect_env *env)
{
    VS_AUTO_FREE struct meta_reg *regs = calloc(COLLECT_PAGE, sizeof(*regs));
    VS_AUTO_FREE uint32_t *raise = calloc(COLLECT_PAGE, sizeof(*raise));
    bool is_done[COLLECT_PAGE];
    uint32_t n = 0;
    int r;

    if (regs == NULL || raise == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < p->count; i++) {
        const struct frag_key *key = &p->keys[i];

        if (p->verdict[i] != FRAG_TOMB_FIRST && p->verdict[i] != FRAG_RAISE_FIRST)
            continue;
        if (n == 0 || vs_id_cmp(&regs[n - 1].id, &key->chunk) != 0)
            regs[n++] = p->regs[p->reg_of[i]]; /* The value stays owned by p->regs. */
        if (p->verdict[i] == FRAG_RAISE_FIRST && key->generation > raise[n - 1])
            raise[n - 1] = key->generation;
    }
    r = n == 0 ? 0 : collect_tomb(env, regs, n, raise, is_done);
    return r < 0 ? r : (int)n;
}

static int audit_delete(struct collect_audit *a, struct audit_page *p,
                        const struct collect_env *env)
{
    VS_AUTO_FREE struct frag_key *keys = calloc(COLLECT_PAGE, sizeof(*keys));
    uint32_t n = 0;
    int r;

    if (keys == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < p->count; i++)
        if (p->verdict[i] == FRAG_REMOVE)
            keys[n++] = p->keys[i];
    r = collect_delete_with_tickets(env, a->store, keys, n);
    if (r == 0)
        a->removed += n;
    return r;
}

static int audit_remove(struct collect_audit *a, const struct collect_env *env)
{
    uint32_t left = a->doomed_count - a->doomed_at;
    struct audit_page *p;
    int r;

    if (left == 0) {
        if (a->removed > 0)
            vs_info("node %s: %llu of %llu fragments were unreferenced -> removed", a->name,
                    (unsigned long long)a->removed, (unsigned long long)a->seen);
        return 0;
    }
    p = calloc(1, sizeof(*p));
    if (p == NULL)
        return -ENOMEM;
    p->keys = a->doomed + a->doomed_at;
    p->count = left < COLLECT_PAGE ? left : COLLECT_PAGE;
    a->doomed_at += p->count;
    r = audit_judge(p, a, env);
    if (r == 0)
        r = audit_block_changes(p, env);
    if (r > 0)
        /* Another change may have named a fragment before the registers were changed above. */
        r = audit_judge(p, a, env);
    if (r == 0)
        r = audit_delete(a, p, env);
    audit_page_free(p);
    return r < 0 ? r : 1;
}

/* ---- begin, step, end ---- */

int collect_audit_begin(struct collect_audit *a, const struct collect_env *env, unsigned i,
                        bool is_forced)
{
    const struct store_set_entry *entry = &env->stores->entries[i];
    struct chunk_store *store = atomic_load(&entry->store);
    struct store_health health;
    uint64_t share;

    *a = (struct collect_audit){ .node = entry->node, .store = store, .is_forced = is_forced };
    if (store == NULL)
        return -VS_EDOWN;
    chunk_store_health(store, &health);
    share = health.fragments / 100 * AUDIT_BRAKE_PERCENT;
    if (is_forced)
        /* This includes fragments that are written during the audit. */
        share = health.fragments + AUDIT_BRAKE_FRAGMENTS;
    a->doomed_max = share > AUDIT_BRAKE_FRAGMENTS ? (uint32_t)share : AUDIT_BRAKE_FRAGMENTS;
    snprintf(a->name, sizeof(a->name), "%s", entry->name);
    a->doomed = calloc(a->doomed_max, sizeof(*a->doomed));
    return a->doomed == NULL ? -ENOMEM : 0;
}

int collect_audit_step(struct collect_audit *a, const struct collect_env *env)
{
    return a->is_removing ? audit_remove(a, env) : audit_list(a, env);
}

void collect_audit_close(struct collect_audit *a)
{
    free(a->doomed);
    a->doomed = NULL;
}
