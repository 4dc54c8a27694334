/* Finds videos that are replaced in two steps: the original is deleted or moved, and then another
 * file gets its name.
 *
 * Happy path: the name that a video has lost is remembered. If a file takes it soon, a deleted
 * original becomes pending, as if it had been overwritten (meta/names/trash_hold.c). One that still
 * has another name becomes pending when it loses that, too. */
#include "meta/names/trash.h"
#include "meta/names/trash_age.h"

#include <sys/stat.h>

#define VACATED_S 3600        /* a file that takes the name later is no replacement */
#define MOVED_S   TRASH_DAY_S /* an original that is deleted later was kept on purpose */

static bool is_within(const struct ns_tx *tx, struct ns_time since, uint64_t seconds)
{
    return tx->now.s <= since.s || (uint64_t)tx->now.s - (uint64_t)since.s < seconds;
}

static struct ns_key vacated_key(const struct trash_place *at)
{
    return ns_key_named(NS_T_TRASH_VACATED, at->dir, at->name, at->name_len);
}

static void note_successor(struct ns_tx *tx, uint64_t ino, uint64_t successor)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_SUCCESSOR, ino);

    ns_tx_store(tx, &key, &(struct trash_successor){ successor, tx->now });
}

/* Make `t` wait for the judgement of its successor, unless that has replaced another video. */
static void watch(struct ns_tx *tx, const struct ns_inode *old, uint64_t successor,
                  struct trash_record *t)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_PENDING, successor);
    const uint64_t duration_ms = ns_trash_video_ms(tx, old);
    struct trash_watch other;

    if (duration_ms == 0 || !trash_is_item(t) || t->duration_ms != 0 ||
        ns_tx_load(tx, &key, &other) == 0)
        return;
    t->duration_ms = duration_ms;
    t->flags |= TRASH_F_PENDING;
    ns_tx_store(tx, &key, &(struct trash_watch){ .seq = t->seq });
}

void ns_trash_vacate(struct ns_tx *tx, const struct trash_record *t, const struct ns_inode *i,
                     uint64_t successor)
{
    struct ns_key key = vacated_key(&t->place);

    if (!ns_trash_has_subtrees(tx) || tx->is_restoring || ns_trash_video_ms(tx, i) == 0)
        return;
    if (successor == 0)
        ns_tx_store(tx, &key, &t->seq);
    else if (i->attr.nlink > 1)
        note_successor(tx, i->attr.ino, successor);
}

void ns_trash_occupy(struct ns_tx *tx, struct trash_state *s, struct ns_name at,
                     const struct ns_inode *i)
{
    struct ns_key key = ns_key_named(NS_T_TRASH_VACATED, at.dir, at.text, at.len);
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct ns_inode old;
    uint64_t seq;

    if (!ns_trash_has_subtrees(tx) || ns_tx_load(tx, &key, &seq) < 0)
        return;
    ns_tx_del(tx, &key);
    if (!tx->is_restoring && S_ISREG(i->attr.mode) && ns_trash_get(tx, seq, &texts, &was) == 0 &&
        was.ino != i->attr.ino && is_within(tx, was.time, VACATED_S) &&
        ns_tx_inode(tx, was.ino, &old) == 0) {
        if (old.attr.nlink > 0) {
            note_successor(tx, was.ino, i->attr.ino);
        } else if (ns_trash_get(tx, ns_trash_inode(tx, was.ino).removed_seq, &texts, &was) == 0) {
            t = was;
            ns_age_replaced(tx, &old, i);
            watch(tx, &old, i->attr.ino, &t);
            ns_trash_put(tx, s, &was, &t);
        }
    }
    vs_buf_close(&texts);
}

void ns_trash_check_successor(struct ns_tx *tx, const struct ns_inode *i, struct trash_record *t)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_SUCCESSOR, i->attr.ino);
    struct trash_successor successor;
    struct ns_inode file;

    if (!ns_trash_has_subtrees(tx) || ns_tx_load(tx, &key, &successor) < 0)
        return;
    ns_tx_del(tx, &key);
    if (!tx->is_restoring && is_within(tx, successor.time, MOVED_S) &&
        ns_tx_inode(tx, successor.ino, &file) == 0 && file.attr.nlink > 0)
        watch(tx, i, successor.ino, t);
}

void ns_trash_forget_vacated(struct ns_tx *tx, const struct trash_record *t)
{
    struct ns_key key = vacated_key(&t->place);
    uint64_t seq;

    if (ns_tx_load(tx, &key, &seq) == 0 && seq == t->seq)
        ns_tx_del(tx, &key);
}
