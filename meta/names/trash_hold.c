/* Holds on the trash.
 *
 * Happy path: when a video is replaced, its record is pending, and the replacement is watched. Once
 * that is closed and described, a mount has it judged: the record becomes ordinary trash, or is
 * held. A damaged replacement stays watched, because its writer may not have finished. */
#include "meta/names/trash.h"

#include "common/base/err.h"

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

struct hold_change {
    struct ns_tx *tx;
    struct trash_state *s;
    uint64_t hold_from;
};

static int hold_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct hold_change *c = arg;
    const uint64_t before = c->s->hold_from;
    struct trash_record t;
    int r;

    (void)kv_batch_find(c->tx->batch, key, key_len, &value, &value_len);
    r = ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t);
    if (r < 0)
        return r;
    trash_count(c->s, &t, -1);
    c->s->hold_from = c->hold_from;
    trash_count(c->s, &t, 1);
    c->s->hold_from = before;
    return 0;
}

void ns_trash_hold_from(struct ns_tx *tx, struct trash_state *s, uint64_t seq)
{
    struct ns_key from = ns_key_u64(NS_T_TRASH_LOG, seq != 0 ? seq : s->hold_from);
    struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all);
    struct hold_change c = { tx, s, seq };

    (void)ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, hold_item, &c));
    s->hold_from = seq;
}
