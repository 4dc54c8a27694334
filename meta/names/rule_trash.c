/* TRASH: configures the trash, classifies and holds its items, and restores from it (enum
 * trash_op).
 *
 * Happy path: restoring uses the
 * rules of LINK, UNLINK, RENAME and SWAP, so it is logged like any change and can be undone.
 * Failure modes: -EEXIST: a name is taken, which is never overwritten; -ESTALE: the file has
 * changed since the client has looked; -ENOENT: the content has left the trash. */
#include "meta/names/rules.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/mutant.h"
#include "meta/model/name.h"
#include "meta/model/trash_op.h"
#include "meta/names/trash.h"

#include <string.h>
#include <sys/stat.h>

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

void ns_trash_release(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was)
{
    struct trash_record t = *was;
    struct ns_inode i;

    t.hold = TRASH_HOLD_NONE;
    t.flags &= (uint8_t) ~(TRASH_F_PENDING | TRASH_F_MASS | TRASH_F_POLICY);
    if (t.standing.since_s != 0) {
        t.standing.since_s = ns_trash_standing_time(tx, s);
        t.standing.stock = TRASH_STOCK_NONE;
    }
    ns_trash_put(tx, s, was, &t);
    ns_trash_retain_from_now(tx, t.seq);
    if (trash_is_item(&t))
        (void)ns_age_expect(tx, trash_kept_ino(&t));
    if ((was->flags & TRASH_F_MASS) != 0)
        ns_old_trash_released(tx, t.seq);
    if (t.kind == TRASH_REMOVED && trash_is_item(&t) && ns_tx_inode(tx, t.ino, &i) == 0)
        ns_trash_protect(tx, &i, false);
}

static int op_expect(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    (void)a;
    return ns_age_expect(tx, e->ino);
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

/* ---- the keeper's decisions ---- */

static int op_reported(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct trash_state s;

    (void)a;
    (void)ns_trash_load(tx, &s);
    if (e->count != s.classes.last_copy_serial)
        return -ESTALE;
    (void)ns_trash_clock(tx, &s);
    retention_ledger_note_report(&s.classes.ledger, ns_trash_standing_time(tx, &s));
    ns_trash_store(tx, &s);
    return 0;
}

static void classify_record(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was,
                            const struct trash_mark *mark)
{
    struct trash_record t = *was;

    if (was->standing.since_s == 0 || was->standing.class != RETENTION_UNEXAMINED)
        return;
    t.standing = (struct trash_standing){ .since_s = ns_trash_standing_time(tx, s),
                                          .class = mark->class,
                                          .stock = mark->stock,
                                          .source = mark->source };
    if (t.hold == TRASH_HOLD_NONE)
        t.hold = mark->hold;
    ns_trash_put(tx, s, was, &t);
}

static void mark_record(struct ns_tx *tx, enum trash_op op, struct trash_state *s,
                        const struct trash_record *was, const struct trash_mark *mark)
{
    struct trash_record t = *was;

    if (op == TRASH_OP_CLASSIFY) {
        classify_record(tx, s, was, mark);
    } else if (op == TRASH_OP_HOLD_MASS && was->standing.stock != TRASH_STOCK_NONE) {
        t.flags |= TRASH_F_MASS;
        ns_trash_put(tx, s, was, &t);
    } else if (op == TRASH_OP_END_HOLD && trash_hold_of(s, was) != TRASH_HOLD_NONE) {
        ns_trash_release(tx, s, was);
    }
}

static int op_mark(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct trash_mark marks[TRASH_MARKS_MAX];
    const int count = trash_marks_decode(e, marks);
    struct vs_buf texts = { 0 };
    struct trash_record was;
    struct trash_state s;

    (void)a;
    if (count < 0)
        return count;
    (void)ns_trash_load(tx, &s);
    (void)ns_trash_clock(tx, &s);
    for (int n = 0; n < count; n++)
        if (ns_trash_get(tx, marks[n].seq, &texts, &was) == 0 && trash_is_item(&was))
            mark_record(tx, (enum trash_op)e->flags, &s, &was, &marks[n]);
    ns_trash_store(tx, &s);
    vs_buf_close(&texts);
    return 0;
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
    tx->logs_discard = tx->is_discarding && e->count == TRASH_DISCARD_LOGGED;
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
        if (t.standing.since_s != 0)
            t.standing.since_s = ns_trash_standing_time(tx, &s);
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

static bool suits_classes(const struct trash_state *s, uint32_t op)
{
    if (op == TRASH_OP_YIELD || op == TRASH_OP_RELEASE || op == TRASH_OP_END_MASS)
        return !s->classes.is_on;
    return op <= TRASH_OP_UPGRADE || s->classes.is_on;
}

int ns_rule_trash(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    static ns_rule_fn *const ops[] = {
        [TRASH_OP_INIT] = op_config,
        [TRASH_OP_CONFIG] = op_config,
        [TRASH_OP_EXPIRE] = ns_trash_rule_sweep,
        [TRASH_OP_YIELD] = ns_old_trash_rule_yield,
        [TRASH_OP_EMPTY] = ns_trash_rule_sweep,
        [TRASH_OP_RELEASE] = ns_old_trash_rule_release,
        [TRASH_OP_JUDGE] = op_judge,
        [TRASH_OP_LINK] = op_link,
        [TRASH_OP_UNLINK] = op_unlink_or_move,
        [TRASH_OP_MOVE] = op_unlink_or_move,
        [TRASH_OP_REVERT] = op_revert,
        [TRASH_OP_EXTRACT] = op_extract,
        [TRASH_OP_YIELD_SMALL] = ns_trash_rule_sweep,
        [TRASH_OP_REOPEN] = op_reopen,
        [TRASH_OP_DISCARD] = op_unlink_or_move,
        [TRASH_OP_REDATE] = op_redate,
        [TRASH_OP_EXPECT] = op_expect,
        [TRASH_OP_END_MASS] = ns_old_trash_rule_end_mass,
        [TRASH_OP_SEAL] = op_seal,
        [TRASH_OP_UPGRADE] = ns_trash_rule_upgrade,
        [TRASH_OP_TRIM] = ns_trash_rule_sweep,
        [TRASH_OP_REPORTED] = op_reported,
        [TRASH_OP_CLASSIFY] = op_mark,
        [TRASH_OP_HOLD_MASS] = op_mark,
        [TRASH_OP_END_HOLD] = op_mark,
        [TRASH_OP_PURGE] = ns_trash_rule_purge,
        [TRASH_OP_DELETE] = ns_trash_rule_purge,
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
    (void)ns_trash_load(tx, &s);
    if (!suits_classes(&s, e->flags))
        return -EINVAL;
    /* Without the trash, what these two remove could not be restored. */
    if ((e->flags == TRASH_OP_UNLINK || e->flags == TRASH_OP_REVERT) && s.days == 0)
        return -EOPNOTSUPP;
    tx->is_restoring = true;
    return ops[e->flags](tx, e, a);
}
