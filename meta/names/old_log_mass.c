/* The holds after mass changes in old logs (meta/names/old_log.h).
 *
 * Happy path: a loss is offered to the directories of its subtree, the deepest first, and ends at
 * the first whose history explains it. What the top directory cannot explain may begin a hold of
 * that subtree. It also counts for the whole library, so that many small subtrees add up. */
#include "meta/names/trash.h"

#include "common/base/array.h"
#include "common/base/err.h"
#include "meta/names/old_log/history.h"
#include "meta/names/rules.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SUBTREE_DEPTH   3     /* deeper directories have no history */
#define WHOLE_LIBRARY   0     /* in place of a directory */
#define SIZE_NAMES_MAX  16384 /* a subtree with more is taken to be as large as the library */
#define LOSSES_WINDOW_S ((int64_t)TRASH_LOSS_SLOTS * TRASH_LOSS_SLOT_S)

/* ---- subtrees ---- */

/* The directories whose history a change of a file belongs to, from the top of its subtree down,
 * and the policy there. Without any such directory it is the root. */
struct subtrees {
    uint64_t dirs[SUBTREE_DEPTH];
    unsigned count;
    enum trash_policy policy;
};

/* Pass a directory on the way up to the root. */
static void subtrees_add(struct subtrees *in, uint64_t dir, const struct ns_item *name,
                         bool has_policy)
{
    if (!has_policy && trash_is_dated(name->name, name->name_len)) {
        in->count = 0;
        return;
    }
    memmove(in->dirs + 1, in->dirs, sizeof(in->dirs) - sizeof(in->dirs[0]));
    in->dirs[0] = dir;
    in->count += in->count < SUBTREE_DEPTH;
}

static struct subtrees subtrees_of(struct ns_tx *tx, const struct ns_place *p)
{
    struct subtrees in = { .dirs = { NS_INO_ROOT }, .policy = p->policy };
    bool is_top = !ns_trash_has_subtrees(tx);
    uint64_t dir = p->at.dir;
    struct ns_item item;
    struct ns_inode i;

    for (uint64_t depth = 0; !is_top && depth <= tx->state.directories; depth++) {
        if (dir == 0 || dir == NS_INO_INBOX || dir == NS_INO_ROOT)
            break;
        if (ns_tx_dir(tx, dir, &i) < 0 || ns_tx_item(tx, i.attr.parent, i.cookie, &item) < 0)
            break;
        is_top = ns_trash_policy_of(tx, &i) != TRASH_POLICY_INHERIT;
        subtrees_add(&in, dir, &item, is_top);
        dir = i.attr.parent;
    }
    if (in.count == 0)
        in.dirs[in.count++] = NS_INO_ROOT;
    return in;
}

/* ---- histories ---- */

void ns_old_trash_note_time(const struct ns_tx *tx, const struct trash_state *s, bool is_first,
                            struct trash_library *l)
{
    trash_library_advance(l, tx->now);
    if (is_first && s->made_hour != 0 && s->made_hour + TRASH_MADE_SLOTS > l->seen_s / 3600)
        l->format_3_until_s = l->seen_s + UINT64_C(3600) * TRASH_MADE_SLOTS;
}

static bool uses_format_3(struct ns_tx *tx, const struct trash_state *s)
{
    struct trash_library l;

    if (!ns_trash_has_subtrees(tx))
        return true;
    l = ns_trash_library(tx, s);
    return l.seen_s < l.format_3_until_s;
}

/* The losses that led to a hold which has ended are forgotten. */
static struct trash_subtree history_load(struct ns_tx *tx, const struct trash_state *s,
                                         const struct trash_library *l, uint64_t dir)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_SUBTREE, dir);
    struct trash_subtree h = { .seen_s = 0 };

    (void)ns_tx_load(tx, &key, &h);
    trash_subtree_advance(&h, l);
    if (h.hold_epoch != 0 && (s->hold_from != TRASH_FROM_MASS || h.hold_epoch != l->hold_epoch)) {
        h.hold_epoch = 0;
        memset(h.losses, 0, sizeof(h.losses));
    }
    return h;
}

static void history_store(struct ns_tx *tx, uint64_t dir, const struct trash_subtree *h)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_SUBTREE, dir);

    ns_tx_store(tx, &key, h);
}

static bool is_guessed(const struct subtrees *in)
{
    return in->policy <= TRASH_POLICY_AUTO;
}

/* Count new bytes in the subtrees of `to` that are not among those of `from`, which may be NULL. */
static void receive(struct ns_tx *tx, const struct trash_state *s, const struct subtrees *to,
                    const struct subtrees *from, uint64_t bytes)
{
    struct trash_library l;

    if (!ns_trash_has_subtrees(tx) || tx->is_restoring || bytes == 0 || !is_guessed(to))
        return;
    l = ns_trash_library(tx, s);
    for (unsigned n = to->count; n-- > 0;) {
        struct trash_subtree h;

        if (from != NULL && n < from->count && from->dirs[n] == to->dirs[n])
            return;
        h = history_load(tx, s, &l, to->dirs[n]);
        trash_subtree_receive(&h, bytes);
        history_store(tx, to->dirs[n], &h);
        if (trash_subtree_is_recorder(&h)) /* Its clips excuse no deletion beside it. */
            return;
    }
}

/* An imported file with its old time is no turnover. */
static uint64_t new_bytes(const struct ns_tx *tx, const struct ns_inode *i)
{
    return S_ISREG(i->attr.mode) && !trash_is_older(tx->now, &i->attr) ? i->attr.data_bytes : 0;
}

void ns_old_trash_added(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                        const struct ns_inode *i)
{
    if (!tx->is_restoring && i->attr.nlink == 1 && uses_format_3(tx, s))
        trash_note_made(s, tx->now, &i->attr);
    ns_old_trash_moved(tx, s, NULL, p, i);
}

void ns_old_trash_moved(struct ns_tx *tx, const struct trash_state *s, const struct ns_place *from,
                        const struct ns_place *to, const struct ns_inode *i)
{
    const struct subtrees target = subtrees_of(tx, to);
    struct subtrees source = { .count = 0 };

    if (from != NULL)
        source = subtrees_of(tx, from);
    receive(tx, s, &target, &source, new_bytes(tx, i));
}

/* Return the bytes that the SWAP adds to its subtree. */
static uint64_t swapped_bytes(const struct ns_tx *tx, const struct ns_entry *e,
                              const struct ns_inode *i, bool is_append)
{
    if (e->keep_times && trash_is_older(tx->now, &i->attr))
        return 0;
    if ((e->flags & NS_SWAP_CONTINUES) == 0 && !is_append && i->attr.content == NS_CONTENT_CHUNKS &&
        e->content.released_count < i->chunks)
        return 0; /* Only a part was rewritten. */
    if ((e->flags & NS_SWAP_CONTINUES) == 0 && !is_append)
        return e->content.data_bytes;
    return e->content.data_bytes > i->attr.data_bytes ? e->content.data_bytes - i->attr.data_bytes
                                                      : 0;
}

void ns_old_trash_written(struct ns_tx *tx, const struct trash_state *s, const struct ns_place *p,
                          const struct ns_inode *i, const struct ns_entry *e, bool is_append)
{
    const struct subtrees target = subtrees_of(tx, p);

    if (s->days > 0 && p->is_ordinary && p->at.dir != 0)
        receive(tx, s, &target, NULL, swapped_bytes(tx, e, i, is_append));
}

/* ---- the size of a subtree ---- */

struct size_walk {
    struct ns_tx *tx;
    uint64_t dir, lost_ino;
    uint64_t bytes, enough_bytes, names;
    uint64_t *dirs;
    size_t dir_count, dir_cap;
};

static bool is_part(struct size_walk *w, const struct ns_item *subdir)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_SUBTREE, subdir->ino);
    struct trash_subtree h;

    if (w->dir == NS_INO_ROOT)
        return trash_is_dated(subdir->name, subdir->name_len);
    return ns_tx_load(w->tx, &key, &h) < 0 || !trash_subtree_is_recorder(&h);
}

static int size_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct size_walk *w = arg;
    struct ns_item item;
    struct ns_inode i;
    int r = ns_record_decode(NS_T_COOKIE, value, value_len, &item);

    (void)key;
    (void)key_len;
    if (r == 0 && S_ISDIR(item.type) && is_part(w, &item)) {
        r = vs_array_room(w->dirs, w->dir_count, w->dir_cap);
        if (r == 0)
            w->dirs[w->dir_count++] = item.ino;
    } else if (r == 0 && S_ISREG(item.type) && item.ino != w->lost_ino &&
               ns_tx_inode(w->tx, item.ino, &i) == 0 &&
               (uint64_t)w->tx->now.s - (uint64_t)i.attr.mtime.s >= LOSSES_WINDOW_S) {
        w->bytes += i.attr.data_bytes; /* What the event itself has written does not count. */
    }
    return r < 0 ? r : ++w->names == SIZE_NAMES_MAX || w->bytes > w->enough_bytes;
}

/* Return the bytes that are left in a subtree, or as many as were found until they were more than
 * `enough_bytes`. */
static uint64_t bytes_left(struct ns_tx *tx, uint64_t dir, uint64_t lost_ino, uint64_t enough_bytes)
{
    struct size_walk w = { .tx = tx, .dir = dir, .lost_ino = lost_ino };

    w.enough_bytes = enough_bytes;
    for (;;) {
        struct ns_key names = ns_key_u64(NS_T_COOKIE, w.dir);

        if (ns_tx_keep_error(tx, ns_tx_scan(tx, &names, size_item, &w)) < 0 || w.dir_count == 0 ||
            w.names == SIZE_NAMES_MAX || w.bytes > enough_bytes)
            break;
        w.dir = w.dirs[--w.dir_count];
    }
    free(w.dirs);
    /* Hard links were counted once for each name. */
    return w.names == SIZE_NAMES_MAX || w.bytes > tx->state.logical_bytes ? tx->state.logical_bytes
                                                                          : w.bytes;
}

/* ---- holds ---- */

/* One loss, and the histories that may hold it. */
struct verdict {
    struct ns_tx *tx;
    struct trash_state *s;
    struct trash_library library;
    struct trash_origin origin;
    struct trash_subtree top, whole;
    uint64_t held_dir; /* while records are marked: origin.dir or WHOLE_LIBRARY */
};

static int hold_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct verdict *v = arg;
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_origin origin;

    if (key_len != 1 + 8 || ns_record_decode(key[0], value, value_len, &origin) < 0)
        return -VS_ECORRUPT;
    if ((v->held_dir == WHOLE_LIBRARY ? !origin.is_turnover : origin.dir == v->held_dir) &&
        ns_trash_get(v->tx, ns_key_get_u64(key, 0), &texts, &was) == 0 && trash_is_item(&was)) {
        t = was;
        t.flags |= TRASH_F_MASS;
        ns_trash_put(v->tx, v->s, &was, &t);
    }
    vs_buf_close(&texts);
    return v->tx->fail;
}

static void hold_begin(struct verdict *v, uint64_t dir)
{
    struct trash_subtree *h = dir == WHOLE_LIBRARY ? &v->whole : &v->top;
    struct ns_key from = ns_key_u64(NS_T_TRASH_ORIGIN, trash_subtree_losses(h).first_seq);
    struct ns_key all = ns_key(NS_T_TRASH_ORIGIN), to = ns_key_end(&all);
    struct ns_key library = ns_key(NS_T_TRASH_LIBRARY);

    v->library.hold_epoch += v->s->hold_from != TRASH_FROM_MASS;
    ns_tx_store(v->tx, &library, &v->library);
    v->s->hold_from = TRASH_FROM_MASS;
    h->hold_epoch = v->library.hold_epoch;
    if (dir != WHOLE_LIBRARY)
        trash_subtree_subtract(&v->whole, h);
    v->held_dir = dir;
    (void)ns_tx_keep_error(v->tx, kv_scan(v->tx->kv, from.b, from.len, to.b, to.len, hold_item, v));
}

static bool is_mass(const struct trash_subtree *h)
{
    const struct trash_loss lost = trash_subtree_losses(h);

    return lost.files >= TRASH_MASS_FILES_MIN &&
           lost.bytes * TRASH_MASS_SHARE >= lost.library_bytes;
}

static void note_size(struct trash_subtree *h, uint64_t bytes)
{
    struct trash_loss *slot = &h->losses[trash_subtree_losses(h).period % TRASH_LOSS_SLOTS];

    slot->library_bytes = bytes > slot->library_bytes ? bytes : slot->library_bytes;
}

static void hold_if_mass(struct verdict *v, uint64_t lost_ino)
{
    const struct trash_loss top = trash_subtree_losses(&v->top);
    const struct trash_loss whole = trash_subtree_losses(&v->whole);

    /* The size is looked up again only when the losses have doubled. */
    if (is_mass(&v->top))
        note_size(&v->top, top.bytes + bytes_left(v->tx, v->origin.dir, lost_ino,
                                                  top.bytes * 2 * TRASH_MASS_SHARE));
    if (is_mass(&v->top))
        hold_begin(v, v->origin.dir);
    else if (v->whole.hold_epoch == 0 && is_mass(&v->whole))
        /* A few deletions elsewhere do not make it a matter of the whole library. */
        hold_begin(v, top.files * 4 >= whole.files * 3 && top.bytes * 4 >= whole.bytes * 3
                          ? v->origin.dir
                          : WHOLE_LIBRARY);
}

/* Say whether a directory below the top of the subtree explains the loss. */
static bool is_turnover_below(struct verdict *v, const struct subtrees *in, uint64_t bytes,
                              bool is_older)
{
    for (unsigned n = in->count; n-- > 1;) {
        struct trash_subtree h = history_load(v->tx, v->s, &v->library, in->dirs[n]);

        if (h.received_s == 0)
            continue;
        trash_subtree_lose(&h, bytes, is_older, v->s->next_seq);
        history_store(v->tx, in->dirs[n], &h);
        if (trash_subtree_is_active(&h) && trash_subtree_is_turnover(&h))
            return true;
    }
    return false;
}

static bool subtree_lost(struct verdict *v, const struct subtrees *in, const struct ns_inode *i,
                         uint64_t lost_bytes, bool is_older, struct trash_record *t)
{
    struct ns_key origin = ns_key_u64(NS_T_TRASH_ORIGIN, t->seq);
    const bool is_all_held = v->s->hold_from != 0 && v->s->hold_from < TRASH_FROM_POLICY;

    if (is_turnover_below(v, in, lost_bytes, is_older))
        return true;
    v->origin.dir = in->dirs[0];
    v->top = history_load(v->tx, v->s, &v->library, v->origin.dir);
    v->whole = history_load(v->tx, v->s, &v->library, WHOLE_LIBRARY);
    trash_subtree_lose(&v->top, lost_bytes, is_older, t->seq);
    v->origin.is_turnover = v->top.hold_epoch == 0 && trash_subtree_is_turnover(&v->top);
    if (!v->origin.is_turnover && v->top.hold_epoch == 0 && is_older && !is_all_held &&
        v->library.seen_s >= v->library.format_3_until_s) {
        trash_subtree_lose(&v->whole, lost_bytes, true, t->seq);
        note_size(&v->whole, v->tx->state.logical_bytes);
        hold_if_mass(v, i->attr.ino);
        history_store(v->tx, WHOLE_LIBRARY, &v->whole);
    }
    if (v->top.hold_epoch != 0 || (v->whole.hold_epoch != 0 && !v->origin.is_turnover))
        t->flags |= TRASH_F_MASS;
    history_store(v->tx, v->origin.dir, &v->top);
    ns_tx_store(v->tx, &origin, &v->origin);
    return v->origin.is_turnover && trash_subtree_is_active(&v->top);
}

/* `t` is about to be logged for the loss of the content of `i`, of which `lost_bytes` are really
 * gone: begin a hold if the last hour is unusual, and mark `t` if it is held. Without `counts` it
 * begins none. True: it is turnover. */
static bool guess_mass(struct ns_tx *tx, struct trash_state *s, const struct subtrees *in,
                       const struct ns_inode *i, uint64_t lost_bytes, bool counts,
                       struct trash_record *t)
{
    const bool obeys_policy = !tx->is_restoring || ns_trash_holds_undone(tx);
    struct verdict v = { .tx = tx, .s = s };

    if (obeys_policy && in->policy == TRASH_POLICY_HOLD && trash_is_item(t)) {
        t->flags |= TRASH_F_POLICY;
        s->hold_from = s->hold_from != 0 ? s->hold_from : TRASH_FROM_POLICY;
    }
    if (!ns_trash_may_be_damage(tx, i, t))
        return false;
    if (in->policy > TRASH_POLICY_AUTO)
        return in->policy != TRASH_POLICY_HOLD;
    if (counts && (s->hold_from == 0 || s->hold_from == TRASH_FROM_POLICY) &&
        uses_format_3(tx, s)) {
        uint64_t first = trash_note_loss(s, tx->now, &i->attr, t->seq, tx->state.logical_bytes);

        if (first != 0)
            ns_old_trash_hold_from(tx, s, first);
    }
    if (!ns_trash_has_subtrees(tx) || !is_guessed(in) || !trash_is_item(t))
        return false;
    v.library = ns_trash_library(tx, s);
    return subtree_lost(&v, in, i, lost_bytes,
                        counts && S_ISREG(i->attr.mode) && trash_is_older(tx->now, &i->attr), t);
}

bool ns_old_trash_removed(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                          const struct ns_inode *i, const struct ns_inode *successor,
                          struct trash_record *t)
{
    /* The same bytes under the same name are no loss. */
    const bool is_twin =
        ns_trash_has_guard(tx) && successor != NULL && ns_content_same(tx, i, successor) > 0;
    const struct subtrees in = subtrees_of(tx, p);

    return guess_mass(tx, s, &in, i, is_twin ? 0 : i->attr.data_bytes, !is_twin, t) &&
           !trash_is_older(tx->now, &i->attr);
}

/* Only a video counts with just the bytes that were overwritten: if these few make it unreadable,
 * its replacement is held for that. */
static uint64_t overwritten_bytes(struct ns_tx *tx, const struct ns_entry *e,
                                  const struct ns_inode *i)
{
    const uint64_t kept_256ths = (e->flags & NS_SWAP_KEPT_MASK) >> NS_SWAP_KEPT_SHIFT;

    if (!ns_trash_has_guard(tx) || kept_256ths == 0 || ns_trash_video_ms(tx, i) == 0)
        return i->attr.data_bytes;
    return i->attr.data_bytes - i->attr.data_bytes / 256 * kept_256ths;
}

void ns_old_trash_rewritten(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                            const struct ns_inode *i, const struct ns_rewrite *w,
                            struct trash_record *t)
{
    const bool is_same = ns_trash_has_guard(tx) && ns_content_is(tx, i, &w->entry->content) > 0;
    const bool is_first_loss = i->attr.size > 0 && !w->is_repeated;
    const bool is_in_archive = p->policy == TRASH_POLICY_HOLD && !tx->is_restoring;
    const struct subtrees in = subtrees_of(tx, p);
    bool is_loss = w->is_loss;

    /* Before format 9, the bursts of a copy through NFS could only be guessed. */
    if (!ns_trash_has_guard(tx) && is_in_archive && w->is_append)
        is_loss = is_first_loss;
    if (is_loss)
        (void)guess_mass(tx, s, &in, i, is_same ? 0 : overwritten_bytes(tx, w->entry, i),
                         is_first_loss && !is_same, t);
}

void ns_old_trash_released(struct ns_tx *tx, uint64_t seq)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_ORIGIN, seq), history;
    struct trash_origin origin;
    struct trash_subtree h;

    if (ns_tx_load(tx, &key, &origin) < 0)
        return;
    ns_tx_del(tx, &key); /* A later hold does not cover it again. */
    history = ns_key_u64(NS_T_TRASH_SUBTREE, origin.dir);
    if (ns_tx_load(tx, &history, &h) < 0)
        return;
    h.hold_epoch = 0;
    memset(h.losses, 0, sizeof(h.losses));
    ns_tx_store(tx, &history, &h);
}
