/* TRASH: configures the trash, purges it, and restores from it (enum trash_op).
 *
 * Happy path: purging scans the log from its oldest record that is not held. Restoring uses the
 * rules of LINK, UNLINK, RENAME and SWAP, so it is logged like any change and can be undone.
 * Failure modes: -EEXIST: a name is taken, which is never overwritten; -ESTALE: the file has
 * changed since the client has looked; -ENOENT: the content has left the trash. */
#include "meta/names/rules.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/mutant.h"
#include "meta/model/name.h"
#include "meta/names/trash.h"
#include "meta/names/trash_age.h"

#include <string.h>
#include <sys/stat.h>

#define PURGE_SCAN_MAX 4096 /* records that one entry examines */

/* ---- configuration and holds ---- */

static bool is_unused(struct ns_tx *tx, uint64_t dir)
{
    struct ns_inode i;

    return ns_tx_inode(tx, dir, &i) == 0 && i.attr.mtime.s == i.attr.btime.s &&
           i.attr.mtime.ns == i.attr.btime.ns;
}

static int op_config(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct trash_state s;
    bool exists = ns_trash_load(tx, &s);

    if (e->count > TRASH_DAYS_MAX)
        return -EINVAL;
    if (e->flags == TRASH_OP_INIT && (exists || tx->state.files > 0 || tx->state.directories > 2 ||
                                      tx->state.symlinks > 0 || !is_unused(tx, NS_INO_INBOX)))
        return -EEXIST;
    if (!exists)
        s.next_seq = 1;
    if (e->flags == TRASH_OP_CONFIG && s.days == 0)
        s.complete_since = tx->now;
    s.days = (uint32_t)e->count;
    (void)ns_trash_clock(tx, &s);
    if (s.days == 0 && ns_trash_has_guard(tx))
        a->first = ns_trash_count_archives(tx);
    ns_trash_store(tx, &s);
    return 0;
}

struct mass_release {
    struct ns_tx *tx;
    struct trash_state *s;
    unsigned count;
    bool has_policy_hold;
};

static int mass_release_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                             size_t value_len)
{
    struct mass_release *m = arg;
    struct trash_record was, t;
    int r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &was) : -VS_ECORRUPT;

    if (r < 0 || !trash_is_item(&was))
        return r;
    m->has_policy_hold = m->has_policy_hold || (was.flags & TRASH_F_POLICY) != 0;
    if ((was.flags & TRASH_F_MASS) == 0)
        return 0;
    t = was;
    t.flags &= (uint8_t)~TRASH_F_MASS;
    ns_trash_put(m->tx, m->s, &was, &t);
    ns_trash_retain_from_now(m->tx, t.seq);
    (void)ns_age_expect(m->tx, trash_kept_ino(&t));
    ns_trash_release_subtree(m->tx, t.seq);
    return ++m->count == PURGE_SCAN_MAX;
}

/* End the holds after mass changes. True: there may be more records to release. */
static bool mass_release(struct ns_tx *tx, struct trash_state *s)
{
    struct ns_key all = ns_key(NS_T_TRASH_LOG);
    struct mass_release m = { .tx = tx, .s = s };

    if (ns_trash_has_subtrees(tx))
        (void)ns_tx_keep_error(tx, ns_tx_scan(tx, &all, mass_release_item, &m));
    if (m.count == PURGE_SCAN_MAX)
        return true;
    if (s->hold_from < TRASH_FROM_POLICY) /* Expiry does not pass this record. */
        ns_trash_retain_from_now(tx, s->hold_from);
    ns_trash_hold_from(tx, s, 0);
    memset(s->losses, 0, sizeof(s->losses));
    s->expire_from = s->yield_from = 0;
    s->hold_from = m.has_policy_hold ? TRASH_FROM_POLICY : 0;
    return false;
}

static void release_record(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was)
{
    struct trash_record t = *was;
    struct ns_inode i;

    t.hold = TRASH_HOLD_NONE;
    t.flags &= (uint8_t) ~(TRASH_F_PENDING | TRASH_F_MASS | TRASH_F_POLICY);
    ns_trash_put(tx, s, was, &t);
    ns_trash_retain_from_now(tx, t.seq);
    if (trash_is_item(&t))
        (void)ns_age_expect(tx, trash_kept_ino(&t));
    if ((was->flags & TRASH_F_MASS) != 0)
        ns_trash_release_subtree(tx, t.seq);
    if (t.kind == TRASH_REMOVED && trash_is_item(&t) && ns_tx_inode(tx, t.ino, &i) == 0)
        ns_trash_protect(tx, &i, false);
}

static int op_release(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct vs_buf texts = { 0 };
    struct trash_record was;
    struct trash_state s;
    int r = 0;

    if (!ns_trash_load(tx, &s))
        return -ENOENT;
    (void)ns_trash_clock(tx, &s);
    if (e->count == 0 && s.hold_from != 0) {
        a->first = mass_release(tx, &s);
    } else if (e->count != 0 && (r = ns_trash_get(tx, e->count, &texts, &was)) == 0) {
        release_record(tx, &s, &was);
    }
    ns_trash_store(tx, &s);
    vs_buf_close(&texts);
    return r;
}

static int op_expect(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    (void)a;
    return ns_age_expect(tx, e->ino);
}

static int op_end_mass(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct trash_state s;

    (void)a;
    if (!ns_trash_load(tx, &s) || s.hold_from != TRASH_FROM_MASS || s.held_files != e->count)
        return -ESTALE;
    s.hold_from = TRASH_FROM_POLICY;
    ns_trash_store(tx, &s);
    return 0;
}

static int op_judge(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_inode i;
    int r = ns_tx_inode(tx, e->ino, &i);

    (void)a;
    if (r < 0 || i.attr.version != e->base_version || (i.attr.flags & NS_F_MEDIA_DUE) != 0)
        return r < 0 ? r : -ESTALE;
    ns_trash_judge(tx, &i, e->count);
    return 0;
}

static int op_redate(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct trash_state s;

    if (!ns_trash_load(tx, &s))
        return 0;
    a->first = ns_trash_redate(tx, &s, e->count != 0);
    ns_trash_store(tx, &s);
    return 0;
}

/* ---- purging ---- */

struct purge {
    struct ns_tx *tx;
    const struct ns_entry *e;
    struct trash_state s;
    struct clock_reading proven; /* of an expiry */
    uint64_t *cursor;
    bool is_cursor_fixed; /* a record was passed that must be examined again */
    bool has_more;
    unsigned seen, purged;
    uint64_t bytes, ids;
};

static bool is_yield(const struct ns_entry *e)
{
    return e->flags == TRASH_OP_YIELD || e->flags == TRASH_OP_YIELD_SMALL;
}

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

static bool purge_skips(const struct purge *p, const struct trash_record *t)
{
    if (trash_hold_of(&p->s, t) != TRASH_HOLD_NONE)
        return true;
    if (p->e->flags == TRASH_OP_YIELD_SMALL)
        return ns_trash_small_bytes(t) == 0 ||
               (p->e->ino != 0 && (t->kind != TRASH_REWRITTEN ||
                                   ns_trash_inode(p->tx, t->ino).versions <= p->e->ino));
    if (p->e->flags == TRASH_OP_YIELD)
        return (t->flags & TRASH_F_KEPT) == 0 || (t->kind == TRASH_REMOVED && t->bytes == 0) ||
               (t->kind == TRASH_REWRITTEN && trash_is_in_metadata(t));
    return is_needed_by_hold(p, t);
}

static bool purge_is_done(const struct purge *p, const struct trash_record *t)
{
    if (is_yield(p->e))
        return p->bytes >= p->e->count;
    if (p->e->flags == TRASH_OP_EMPTY)
        return t->seq >= p->e->count;
    return !ns_trash_has_expired(p->tx, &p->s, p->proven, t);
}

/* A record that yields stays without its content, and so does one that expires during a hold, so
 * that an undo can report what is missing. */
static void purge_record(struct purge *p, const struct trash_record *was)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, was->seq);
    struct ns_key origin = ns_key_u64(NS_T_TRASH_ORIGIN, was->seq);
    struct ns_key retained = ns_key_u64(NS_T_TRASH_RETAINED, was->seq);
    struct trash_record t = *was;

    VS_ASSERT(trash_hold_of(&p->s, was) == TRASH_HOLD_NONE);
    p->purged++;
    if (p->e->flags == TRASH_OP_YIELD_SMALL)
        p->bytes += ns_trash_small_bytes(was);
    else if (trash_is_item(was))
        p->bytes += was->bytes;
    if (ns_trash_has_subtrees(p->tx)) {
        ns_tx_del(p->tx, &origin);
        ns_trash_forget_vacated(p->tx, was);
    }
    p->ids += ns_trash_unkeep(p->tx, &p->s, &t, true);
    ns_trash_put(p->tx, &p->s, was, &t);
    if (is_yield(p->e) || purge_skips(p, &t))
        return;
    ns_tx_del(p->tx, &key);
    if (ns_trash_has_guard(p->tx))
        ns_tx_del(p->tx, &retained);
    if (ns_time_before(p->s.complete_since, t.time))
        p->s.complete_since = t.time;
}

static int purge_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct purge *p = arg;
    struct trash_record t;
    /* Purging changes only older records, which the scan has passed. */
    int r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &t) : -VS_ECORRUPT;

    if (r < 0 || purge_is_done(p, &t))
        return r < 0 ? r : 1;
    p->has_more = p->purged == TRASH_PURGE_MAX || p->ids > NS_RELEASED_MAX ||
                  (!p->is_cursor_fixed && ++p->seen > PURGE_SCAN_MAX);
    if (p->has_more)
        return 1;
    if (p->e->flags == TRASH_OP_YIELD && (t.flags & TRASH_F_PENDING) != 0)
        p->is_cursor_fixed = true;
    else if (!purge_skips(p, &t))
        purge_record(p, &t);
    if (!p->is_cursor_fixed)
        *p->cursor = t.seq + 1;
    return p->tx->fail;
}

static int op_purge(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all), from;
    struct purge p = { .tx = tx, .e = e };
    uint64_t small_from = e->base_version;
    struct trash_clock clock;
    int r;

    if (!ns_trash_load(tx, &p.s))
        return 0;
    p.cursor = e->flags == TRASH_OP_YIELD ? &p.s.yield_from : &p.s.expire_from;
    if (e->flags == TRASH_OP_YIELD_SMALL)
        p.cursor = &small_from;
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

/* ---- restoring names ---- */

/* Give a nameless inode the name of the entry. */
static int relink(struct ns_tx *tx, const struct ns_entry *e, struct ns_inode *i)
{
    struct ns_key media = ns_key_u64(NS_T_MEDIA, i->attr.ino);
    struct ns_key due = ns_key_u64(NS_T_MEDIA_DUE, i->attr.ino);
    struct ns_inode dir;
    struct ns_link there;
    const uint8_t *value;
    size_t len;
    int r = ns_name_check(e->name, e->name_len);

    if (r == 0)
        r = ns_tx_dir(tx, e->parent, &dir);
    if (r == 0)
        r = ns_name_reserved(e->parent, e->name, e->name_len);
    if (r < 0)
        return r;
    r = ns_tx_find(tx, e->parent, e->name, e->name_len, &there);
    if (r != -ENOENT)
        return r < 0 ? r : -EEXIST;
    i->attr.nlink = ns_is_dir(i) ? 2 : 1;
    /* The kernel never revives a directory that it has seen removed. */
    i->attr.generation += ns_is_dir(i);
    i->attr.ctime = tx->now;
    if (i->attr.content == NS_CONTENT_CHUNKS && ns_tx_get(tx, &media, &value, &len) == -ENOENT) {
        i->attr.flags |= NS_F_MEDIA_DUE;
        ns_tx_put(tx, &due, NULL, 0);
    }
    ns_age_restored(tx, i);
    ns_tx_count(tx, i, 1);
    return ns_tx_add_name(tx, e->parent, e->name, e->name_len, i);
}

/* The content of the record has a name again. */
static int record_restored(struct ns_tx *tx, uint64_t seq)
{
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_state s;
    int r = ns_trash_load(tx, &s) ? ns_trash_get(tx, seq, &texts, &was) : -ENOENT;

    if (r == 0) {
        t = was;
        (void)ns_trash_unkeep(tx, &s, &t, false);
        ns_trash_put(tx, &s, &was, &t);
        ns_trash_store(tx, &s);
    }
    vs_buf_close(&texts);
    return r;
}

static int op_link(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key orphan = ns_key_u64(NS_T_ORPHAN, e->ino);
    struct ns_inode i;
    int r = ns_tx_inode(tx, e->ino, &i);

    if (r < 0 || i.attr.nlink > 0)
        return r < 0 ? r : ns_rule_link(tx, e, a);
    r = record_restored(tx, ns_trash_inode(tx, e->ino).removed_seq);
    if (r < 0)
        return r;
    ns_tx_del(tx, &orphan);
    ns_holders_drop(tx, e->ino);
    r = relink(tx, e, &i);
    a->attr = i.attr;
    return r;
}

static int op_reopen(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_REOPENED, e->ino);

    (void)a;
    if (ns_trash_inode(tx, e->ino).removed_seq == 0)
        return -ENOENT;
    ns_tx_put(tx, &key, NULL, 0);
    return 0;
}

static int op_unlink_or_move(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_entry rename = *e;
    struct ns_link link;
    struct ns_inode i;
    int r = ns_tx_find(tx, e->parent, e->name, e->name_len, &link);

    if (r == 0)
        r = link.ino == e->ino ? ns_tx_inode(tx, e->ino, &i) : -ESTALE;
    if (r < 0)
        return r == -ENOENT ? -ESTALE : r;
    tx->is_discarding = e->flags == TRASH_OP_DISCARD && !ns_is_dir(&i);
    rename.flags = NS_RENAME_NOREPLACE;
    if (e->flags == TRASH_OP_MOVE)
        return ns_rule_rename(tx, &rename, a);
    return ns_is_dir(&i) ? ns_rule_rmdir(tx, e, a) : ns_rule_unlink(tx, e, a);
}

/* ---- restoring versions ---- */

/* Read the version that the entry names, and take its ids out of the retired ones. */
static int version_adopt(struct ns_tx *tx, const struct ns_entry *e, struct vs_buf *texts,
                         struct trash_record *t, struct ns_inode *ret)
{
    int r = ns_trash_get(tx, e->count, texts, t);

    if (r == 0 && (t->kind != TRASH_REWRITTEN || t->ino != e->ino || !(t->flags & TRASH_F_KEPT)))
        r = -ENOENT;
    if (r == 0)
        r = ns_tx_inode(tx, e->ino, ret);
    if (r == 0)
        r = ret->attr.version == e->base_version ? ns_tx_inode(tx, t->version_ino, ret) : -ESTALE;
    for (size_t n = 0; r == 0 && n < e->collected_count; n++) {
        struct ns_key key = ns_key_retired(e->ino, &e->collected[n]);

        ns_tx_del(tx, &key);
    }
    return r;
}

static int op_extract(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct vs_buf texts = { 0 };
    struct trash_record t;
    struct ns_inode version;
    int r = version_adopt(tx, e, &texts, &t, &version);

    vs_buf_close(&texts);
    if (r == 0)
        r = record_restored(tx, e->count);
    if (r < 0)
        return r;
    if ((t.flags & TRASH_F_POLICY) != 0 && PX_MUTANT != 87)
        ns_trash_protect(tx, &version, true);
    version.attr.mtime = e->attr.mtime;
    r = relink(tx, e, &version);
    a->attr = version.attr;
    return r;
}

/* The version stays, so that an undo to an earlier time finds it again. */
static int revert_content(struct ns_tx *tx, const struct ns_entry *e,
                          const struct ns_inode *version, struct ns_answer *a)
{
    struct ns_entry swap = *e;
    struct vs_buf bytes = { 0 };
    struct ns_inode i;
    int r = version->attr.content != NS_CONTENT_NONE
                ? ns_content_load(tx, version->attr.ino, &bytes)
                : 0;

    swap.flags = 0;
    swap.content = (struct ns_new_content){ .kind = version->attr.content,
                                            .bytes = bytes.data,
                                            .bytes_len = bytes.len,
                                            .size = version->attr.size,
                                            .data_bytes = version->attr.data_bytes,
                                            .stored_bytes = version->attr.stored_bytes,
                                            .released = e->content.released,
                                            .released_count = e->content.released_count };
    if (r == 0)
        r = ns_rule_swap(tx, &swap, a);
    if (r == 0)
        r = ns_tx_inode(tx, e->ino, &i);
    vs_buf_close(&bytes);
    if (r < 0)
        return r;
    i.attr.mtime = e->attr.mtime;
    ns_tx_put_inode(tx, &i);
    a->attr = i.attr;
    return 0;
}

static int op_revert(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct ns_inode version;
    struct trash_state s;
    int r = version_adopt(tx, e, &texts, &was, &version);

    if (r == 0 && ns_trash_load(tx, &s)) {
        t = was;
        t.flags = (uint8_t)((t.flags | TRASH_F_RESTORED) & ~TRASH_F_PENDING);
        t.hold = TRASH_HOLD_NONE;
        ns_trash_put(tx, &s, &was, &t);
        ns_trash_store(tx, &s);
    }
    vs_buf_close(&texts);
    return r < 0 ? r : revert_content(tx, e, &version, a);
}

static int op_seal(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    (void)e;
    return ns_trash_has_seals(tx) ? ns_trash_seal(tx, &a->first) : -EINVAL;
}

int ns_rule_trash(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    static ns_rule_fn *const ops[] = {
        [TRASH_OP_INIT] = op_config,
        [TRASH_OP_CONFIG] = op_config,
        [TRASH_OP_EXPIRE] = op_purge,
        [TRASH_OP_YIELD] = op_purge,
        [TRASH_OP_EMPTY] = op_purge,
        [TRASH_OP_RELEASE] = op_release,
        [TRASH_OP_JUDGE] = op_judge,
        [TRASH_OP_LINK] = op_link,
        [TRASH_OP_UNLINK] = op_unlink_or_move,
        [TRASH_OP_MOVE] = op_unlink_or_move,
        [TRASH_OP_REVERT] = op_revert,
        [TRASH_OP_EXTRACT] = op_extract,
        [TRASH_OP_YIELD_SMALL] = op_purge,
        [TRASH_OP_REOPEN] = op_reopen,
        [TRASH_OP_DISCARD] = op_unlink_or_move,
        [TRASH_OP_REDATE] = op_redate,
        [TRASH_OP_EXPECT] = op_expect,
        [TRASH_OP_END_MASS] = op_end_mass,
        [TRASH_OP_SEAL] = op_seal,
    };
    struct trash_state s;

    if (e->flags >= sizeof(ops) / sizeof(ops[0]) || ops[e->flags] == NULL ||
        e->now.s < INT64_MIN / 2 ||
        (e->flags >= TRASH_OP_YIELD_SMALL && !ns_trash_has_subtrees(tx)))
        return -EINVAL;
    if (e->flags >= TRASH_OP_DISCARD && !ns_trash_has_guard(tx))
        return -EINVAL;
    if (e->flags >= TRASH_OP_EXPECT && !ns_trash_has_ages(tx))
        return -EINVAL;
    /* Without the trash, what these two remove could not be restored. */
    if ((e->flags == TRASH_OP_UNLINK || e->flags == TRASH_OP_REVERT) &&
        (!ns_trash_load(tx, &s) || s.days == 0))
        return -EOPNOTSUPP;
    tx->is_restoring = true;
    return ops[e->flags](tx, e, a);
}
