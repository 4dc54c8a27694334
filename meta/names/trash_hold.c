/* Holds on the trash.
 *
 * Happy path: when a video is replaced, its record is pending, and the replacement is watched. Once
 * that is closed and described, a mount has it judged: the record becomes ordinary trash, or is
 * held. A damaged replacement stays watched, because its writer may not have finished.
 *
 * A replacement may take two steps, so the name that a video has lost is remembered. If a file
 * takes it soon, a deleted original becomes pending. One that still has another name becomes
 * pending when it loses that, too. */
#include "meta/names/trash.h"

#include "common/base/err.h"

#include <sys/stat.h>

#define VACATED_S  3600        /* a file that takes the name later is no replacement */
#define MOVED_S    TRASH_DAY_S /* an original that is deleted later was kept on purpose */
#define ROTATION_S 60

/* Read the description of the inode, which the caller closes. It is zeroed if there is none. */
static struct mf_media media_of(struct ns_tx *tx, const struct ns_inode *i)
{
    struct ns_key key = ns_key_u64(NS_T_MEDIA, i->attr.ino);
    struct mf_media media = { .duration_ms = 0 };
    const uint8_t *value;
    uint64_t version;
    int64_t bytes;
    size_t len;

    if (i->attr.content != NS_CONTENT_CHUNKS || ns_tx_get(tx, &key, &value, &len) < 0)
        return media;
    bytes = ns_versioned_decode(value, len, &version);
    (void)ns_tx_keep_error(tx,
                           bytes < 0 ? (int)bytes : mf_media_decode(value, (size_t)bytes, &media));
    return media;
}

uint64_t ns_trash_video_ms(struct ns_tx *tx, const struct ns_inode *i)
{
    struct mf_media media = media_of(tx, i);
    const uint64_t duration_ms = trash_video_ms(&media);

    mf_media_close(&media);
    return duration_ms;
}

/* Change the state of a watched record. False: it has left the trash, or was released. */
static bool watched_set(struct ns_tx *tx, struct trash_state *s, uint64_t seq, bool is_pending,
                        const struct mf_media *media)
{
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    bool is_watched = ns_trash_get(tx, seq, &texts, &was) == 0 && trash_is_item(&was) &&
                      ((was.flags & TRASH_F_PENDING) != 0 || was.hold != TRASH_HOLD_NONE);

    if (is_watched) {
        t = was;
        t.flags &= (uint8_t)~TRASH_F_PENDING;
        t.flags |= is_pending ? TRASH_F_PENDING : 0;
        t.hold = is_pending ? was.hold : trash_judge(t.duration_ms, media);
        ns_trash_put(tx, s, &was, &t);
        is_watched = is_pending || t.hold != TRASH_HOLD_NONE;
    }
    vs_buf_close(&texts);
    return is_watched;
}

bool ns_trash_may_be_damage(const struct ns_tx *tx, const struct ns_inode *i,
                            const struct trash_record *t)
{
    if (!tx->is_restoring)
        return true;
    if (!ns_trash_has_ages(tx) || tx->is_discarding)
        return false;
    if (t->kind == TRASH_REWRITTEN) /* The inode is older than the content that is reverted. */
        return trash_has_passed(i->attr.mtime, tx->now, TRASH_DAY_S);
    return trash_is_older(tx->now, &i->attr);
}

void ns_trash_replaced(struct ns_tx *tx, struct trash_state *s, const struct ns_inode *old,
                       uint64_t successor, bool continues, struct trash_record *t)
{
    struct ns_key from = ns_key_u64(NS_T_TRASH_PENDING, old->attr.ino);
    struct ns_key to = ns_key_u64(NS_T_TRASH_PENDING, successor);
    struct trash_watch watch = { .seq = 0 };

    if (ns_tx_load(tx, &from, &watch) == 0) {
        ns_tx_del(tx, &from);
        /* Deleted before it was judged: nothing shows that the old video may go. */
        if (successor == 0 && !watch.is_judged && !tx->is_restoring)
            (void)watched_set(tx, s, watch.seq, false, NULL);
        if (successor == 0 || (watch.is_judged && !continues) ||
            !watched_set(tx, s, watch.seq, true, NULL))
            watch.seq = 0;
    }
    if (successor == 0)
        return;
    /* If `old` is not judged yet, its successor is compared with the video before it. */
    if (watch.seq == 0 && t != NULL && trash_is_item(t) && ns_trash_may_be_damage(tx, old, t)) {
        t->duration_ms = ns_trash_video_ms(tx, old);
        t->flags |= t->duration_ms > 0 ? TRASH_F_PENDING : 0;
        watch.seq = t->duration_ms > 0 ? t->seq : 0;
    }
    watch.is_judged = false;
    if (watch.seq != 0)
        ns_tx_store(tx, &to, &watch);
}

void ns_trash_judge(struct ns_tx *tx, const struct ns_inode *i, uint64_t whole_bytes)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_PENDING, i->attr.ino);
    struct mf_media media;
    struct trash_watch watch;
    struct trash_state s;

    if (ns_tx_load(tx, &key, &watch) < 0 || !ns_trash_load(tx, &s))
        return;
    media = media_of(tx, i);
    if (whole_bytes / 100 > i->attr.size / 100) /* Only this share of the duration is there. */
        media.duration_ms = media.duration_ms / 100 * (i->attr.size / (whole_bytes / 100));
    watch.is_judged = true;
    if (watched_set(tx, &s, watch.seq, false, &media))
        ns_tx_store(tx, &key, &watch);
    else
        ns_tx_del(tx, &key);
    ns_trash_store(tx, &s);
    mf_media_close(&media);
}

/* ---- replacements in two steps ---- */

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

void ns_trash_check_successor(struct ns_tx *tx, const struct trash_state *s,
                              const struct ns_inode *i, struct trash_record *t)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_SUCCESSOR, i->attr.ino);
    struct trash_successor successor;
    struct ns_inode file;

    if (!ns_trash_has_subtrees(tx) || ns_tx_load(tx, &key, &successor) < 0)
        return;
    ns_tx_del(tx, &key);
    /* A recorder may rename each clip as soon as it ends, and begin the next one under its name. */
    if (s->classes.is_on && !trash_has_passed(i->attr.mtime, successor.time, ROTATION_S))
        return;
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
