/* The operations of TRASH that delete content or records for good. None of them touches what is
 * held.
 *
 * Happy path: a sweep scans the log from its cursor, and a purge takes the records that its entry
 * names. Both check the protection of each item (meta/model/trash_standing.h), unless the owner has
 * asked for them. */
#include "meta/names/trash.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/model/trash_op.h"
#include "meta/trash_index/trash_table.h"

#include <sys/stat.h>

#define VERSIONS_PURGED_MAX 64 /* along with one file */

struct trash_record ns_trash_purge_content(struct ns_tx *tx, struct trash_state *s,
                                           const struct trash_record *was, uint64_t *ids)
{
    struct ns_key origin = ns_key_u64(NS_T_TRASH_ORIGIN, was->seq);
    const bool has_content =
        (was->flags & TRASH_F_KEPT) != 0 && S_ISREG(was->mode) && was->size > 0;
    const bool ends_snapshots = has_content && was->standing.class != RETENTION_ROUTINE;
    struct trash_record t = *was;

    VS_ASSERT(trash_hold_of(s, was) == TRASH_HOLD_NONE);
    if (ends_snapshots && was->seq > s->classes.yielded_seq)
        s->classes.yielded_seq = was->seq;
    if (ns_trash_has_subtrees(tx)) {
        ns_tx_del(tx, &origin);
        ns_trash_forget_vacated(tx, was);
    }
    *ids += ns_trash_unkeep(tx, s, &t, true);
    ns_trash_put(tx, s, was, &t);
    return t;
}

/* ---- sweeps ---- */

struct purge {
    struct ns_tx *tx;
    const struct ns_entry *e;
    struct trash_state s;
    struct clock_reading proven; /* of an expiry */
    uint64_t *cursor;
    bool has_more;
    unsigned seen, purged;
    uint64_t bytes, ids;
};

static bool is_name_of_held_file(const struct purge *p, const struct trash_record *t)
{
    const uint64_t seq = ns_trash_inode(p->tx, t->ino).removed_seq;
    struct vs_buf texts = { 0 };
    struct trash_record removal;
    const bool is_held = seq != 0 && ns_trash_get(p->tx, seq, &texts, &removal) == 0 &&
                         trash_hold_of(&p->s, &removal) != TRASH_HOLD_NONE;

    vs_buf_close(&texts);
    return is_held;
}

/* An undo after an alarm needs all later records. A hold without one may last for years, so it
 * keeps only those that lead back to its old paths. */
static bool is_needed_by_hold(const struct purge *p, const struct trash_record *t)
{
    const bool names_history =
        ns_trash_has_ages(p->tx) && p->e->flags == TRASH_OP_EXPIRE && p->e->base_version != 0;
    const bool follows_hold = !ns_time_before(t->time, p->s.hold_time);
    const bool loses_name = t->kind == TRASH_REMOVED || t->kind == TRASH_RENAMED;

    if (p->s.held_files == 0 || trash_is_item(t))
        return false;
    if (!names_history)
        return follows_hold;
    if (t->time.s >= (int64_t)p->e->base_version)
        return true;
    return follows_hold && loses_name && (S_ISDIR(t->mode) || is_name_of_held_file(p, t));
}

/* The record keeps more than routine content, or may lead to the path of something that is kept. */
static bool outlives_trim(const struct purge *p, const struct trash_record *t)
{
    const struct trash_inode kept = ns_trash_inode(p->tx, t->ino);

    if (trash_is_item(t))
        return t->standing.class != RETENTION_ROUTINE;
    if (t->kind != TRASH_REMOVED && t->kind != TRASH_RENAMED)
        return false;
    return S_ISDIR(t->mode) || kept.removed_seq != 0 || kept.versions > 0;
}

/* A file that is rewritten all the time would fill the disk before its versions are examined. */
static bool may_yield_small(const struct purge *p, const struct trash_record *t)
{
    const struct ns_key key = ns_key_u64(NS_T_TRASH_AGE, trash_kept_ino(t));
    const bool is_one_of_many = p->e->ino != 0;
    struct trash_age age;

    if (!p->s.classes.is_on || trash_may_yield(&p->s.classes, t))
        return true;
    return is_one_of_many && ns_tx_load(p->tx, &key, &age) == 0 &&
           !trash_has_passed(age.written, t->time, TRASH_SETTLE_S) && !trash_had_settled(t, &age);
}

static bool purge_skips(const struct purge *p, const struct trash_record *t)
{
    if (trash_hold_of(&p->s, t) != TRASH_HOLD_NONE)
        return true;
    if (p->e->flags == TRASH_OP_TRIM)
        return outlives_trim(p, t);
    if (p->e->flags == TRASH_OP_YIELD_SMALL)
        return ns_trash_small_bytes(t) == 0 || !may_yield_small(p, t) ||
               (p->e->ino != 0 && (t->kind != TRASH_REWRITTEN ||
                                   ns_trash_inode(p->tx, t->ino).versions <= p->e->ino));
    return is_needed_by_hold(p, t);
}

static bool purge_is_done(const struct purge *p, const struct trash_record *t)
{
    if (p->e->flags == TRASH_OP_YIELD_SMALL)
        return p->bytes >= p->e->count;
    if (p->e->flags == TRASH_OP_TRIM)
        return p->s.next_seq - t->seq <= p->e->count || t->time.s >= (int64_t)p->e->base_version;
    if (p->e->flags == TRASH_OP_EMPTY)
        return t->seq >= p->e->count;
    return !ns_trash_has_expired(p->tx, &p->s, p->proven, t);
}

/* A record that yields stays without its content, and so does one that expires during a hold, so
 * that an undo can report what is missing. */
static void purge_record(struct purge *p, const struct trash_record *was)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, was->seq);
    struct ns_key retained = ns_key_u64(NS_T_TRASH_RETAINED, was->seq);
    struct trash_record t;

    if (p->e->flags == TRASH_OP_YIELD_SMALL)
        p->bytes += ns_trash_small_bytes(was);
    else if (trash_is_item(was))
        p->bytes += was->bytes;
    p->purged++;
    t = ns_trash_purge_content(p->tx, &p->s, was, &p->ids);
    if (p->e->flags == TRASH_OP_YIELD_SMALL || purge_skips(p, &t))
        return;
    ns_tx_del(p->tx, &key);
    trash_table_drop(p->tx->batch, &p->s.indexed, &t);
    if (ns_trash_has_guard(p->tx))
        ns_tx_del(p->tx, &retained);
    if (ns_time_before(p->s.complete_since, t.time))
        p->s.complete_since = t.time;
}

static int purge_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct purge *p = arg;
    const unsigned purged_max = p->e->flags == TRASH_OP_TRIM ? TRASH_SCAN_MAX : TRASH_PURGE_MAX;
    struct trash_record t;
    /* Purging changes only older records, which the scan has passed. */
    int r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &t) : -VS_ECORRUPT;

    if (r < 0)
        return r;
    if (purge_is_done(p, &t)) {
        ns_trash_redate_standing(p->tx, &p->s, &t);
        return 1;
    }
    p->has_more = p->purged == purged_max || p->ids > NS_RELEASED_MAX || ++p->seen > TRASH_SCAN_MAX;
    if (p->has_more)
        return 1;
    if (!purge_skips(p, &t))
        purge_record(p, &t);
    *p->cursor = t.seq + 1;
    return p->tx->fail;
}

int ns_trash_rule_sweep(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all), from;
    struct purge p = { .tx = tx, .e = e };
    uint64_t small_from = e->base_version;
    struct trash_clock clock;
    int r;

    if (!ns_trash_load(tx, &p.s))
        return 0;
    p.cursor = &p.s.expire_from;
    if (e->flags == TRASH_OP_YIELD_SMALL)
        p.cursor = &small_from;
    else if (e->flags == TRASH_OP_TRIM)
        p.cursor = &p.s.classes.trim_from;
    clock = ns_trash_clock(tx, &p.s);
    if (e->flags == TRASH_OP_EXPIRE)
        p.proven = ns_trash_proven_time(tx, &p.s, &clock, e->count);
    if (ns_trash_has_subtrees(tx))
        (void)ns_trash_library(tx, &p.s);
    from = ns_key_u64(NS_T_TRASH_LOG, *p.cursor);
    r = ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, purge_item, &p));
    ns_trash_store(tx, &p.s);
    a->first = p.has_more && e->flags == TRASH_OP_YIELD_SMALL ? small_from : p.has_more;
    a->session = p.bytes;
    return r < 0 ? r : 0;
}

/* ---- named records ---- */

/* The chunks of a deleted file are released only with its last version. An empty version, or the
 * one before an append, must not keep them for a year. */
static void purge_versions(struct purge *p, uint64_t ino)
{
    struct vs_buf texts = { 0 };
    struct trash_record version;

    for (unsigned n = 0; n < VERSIONS_PURGED_MAX && p->ids <= NS_RELEASED_MAX; n++) {
        const uint64_t seq = ns_trash_newest_version(p->tx, &p->s, ino);

        if (seq == 0 || ns_trash_get(p->tx, seq, &texts, &version) < 0 ||
            trash_hold_of(&p->s, &version) != TRASH_HOLD_NONE)
            break;

        const bool is_part_of_file = (version.flags & TRASH_F_APPENDED) != 0;

        if (trash_is_item(&version) && !is_part_of_file &&
            !trash_may_yield(&p->s.classes, &version))
            break;
        ns_trash_purge_content(p->tx, &p->s, &version, &p->ids);
    }
    vs_buf_close(&texts);
}

/* The chunks of a version may pass to an older one, and then nothing is freed. */
static void purge_named(struct purge *p, const struct trash_record *t)
{
    const uint64_t released = p->tx->state.released;
    bool frees_chunks;

    ns_trash_purge_content(p->tx, &p->s, t, &p->ids);
    frees_chunks = p->tx->state.released != released;
    if (t->kind == TRASH_REMOVED) {
        purge_versions(p, t->ino);
        frees_chunks = ns_trash_inode(p->tx, t->ino).versions == 0;
    }
    if (frees_chunks)
        p->bytes += t->bytes;
}

int ns_trash_rule_purge(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    const bool is_owners_wish = e->flags == TRASH_OP_DELETE;
    struct trash_mark marks[TRASH_MARKS_MAX];
    const int count = trash_marks_decode(e, marks);
    struct purge p = { .tx = tx, .e = e };
    struct vs_buf texts = { 0 };
    struct trash_clock clock;
    struct trash_record t;
    int done = 0;

    if (count < 0)
        return count;
    (void)ns_trash_load(tx, &p.s);
    clock = ns_trash_clock(tx, &p.s);
    if (!is_owners_wish)
        (void)ns_trash_proven_time(tx, &p.s, &clock, e->count);
    for (; done < count && p.ids <= NS_RELEASED_MAX; done++) {
        if (ns_trash_get(tx, marks[done].seq, &texts, &t) < 0 || (t.flags & TRASH_F_KEPT) == 0)
            continue;
        if (S_ISDIR(t.mode) || trash_hold_of(&p.s, &t) != TRASH_HOLD_NONE)
            continue;
        if (is_owners_wish || trash_may_yield(&p.s.classes, &t))
            purge_named(&p, &t);
    }
    ns_trash_store(tx, &p.s);
    vs_buf_close(&texts);
    a->first = (uint64_t)done;
    a->session = p.bytes;
    return 0;
}
