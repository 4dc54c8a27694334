/* salvage_holds: see the header. */
#include "meta/rescue/salvage_holds.h"
#include "common/base/array.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/names/trash.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* ---- what they hold ---- */

/* A manifest head names chunks, so it belongs to one file. Many small files have equal bytes. */
static int digest_read(struct kv *ns, uint64_t ino, uint64_t kept, uint64_t *ret)
{
    struct meta_req req = { .op = META_CONTENT, .ino = kept };
    const int r = ns_read(ns, &req);
    const uint64_t seed = req.attr.content == NS_CONTENT_CHUNKS ? 0 : ino;

    *ret = req.bytes.len > 0 ? vs_crc64(seed, req.bytes.data, req.bytes.len) : seed;
    vs_buf_close(&req.bytes);
    return r;
}

static bool is_sound_replacement(struct kv *ns, const struct trash_record *t, uint64_t ino)
{
    const struct ns_key key = ns_key_u64(NS_T_TRASH_PENDING, ino);
    struct meta_req req = { .op = META_MEDIA, .ino = ino };
    struct trash_watch watch;
    struct mf_media media;
    bool is_sound = false;

    if (ns_read_record(ns, &key, NULL, &watch) == 0 && watch.seq == t->seq)
        return false;
    if (ns_read(ns, &req) == 0 && mf_media_decode(req.bytes.data, req.bytes.len, &media) == 0) {
        is_sound = trash_judge(t->duration_ms, &media) == TRASH_HOLD_NONE;
        mf_media_close(&media);
    }
    vs_buf_close(&req.bytes);
    return is_sound;
}

static bool has_damaged_successor(struct kv *ns, const struct trash_record *t)
{
    struct meta_req req = {
        .op = META_LOOKUP, .ino = t->place.dir, .name = t->place.name, .name_len = t->place.name_len
    };

    if (t->hold == TRASH_HOLD_NONE)
        return false;
    if (t->kind == TRASH_REWRITTEN)
        return !is_sound_replacement(ns, t, t->ino);
    if (ns_read(ns, &req) < 0 || !S_ISREG(req.attr.mode))
        return false;
    return !is_sound_replacement(ns, t, req.attr.ino);
}

struct held_search {
    struct kv *ns;
    struct trash_state trash;
    struct held_contents *found;
};

static int held_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct held_search *search = arg;
    struct held_contents *l = search->found;
    struct held_content held;
    struct trash_record t;
    int r;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t) < 0 || !trash_is_item(&t))
        return 0;
    held = (struct held_content){ .duration_ms = t.duration_ms,
                                  .hold = t.hold,
                                  .flags = t.flags & (TRASH_F_MASS | TRASH_F_POLICY) };
    if (trash_hold_of(&search->trash, &t) == TRASH_HOLD_MASS)
        held.flags |= TRASH_F_MASS;
    /* Nobody will judge this replacement any more, so nothing shows that the video may go. */
    if ((t.flags & TRASH_F_PENDING) != 0 && t.hold == TRASH_HOLD_NONE)
        held.hold = TRASH_HOLD_UNREADABLE;
    if (held.hold == TRASH_HOLD_NONE && held.flags == 0)
        return 0;
    held.has_damaged_successor = has_damaged_successor(search->ns, &t);
    r = digest_read(search->ns, t.ino, trash_kept_ino(&t), &held.digest);
    if (r < 0) /* The merge reports it. */
        return salvage_is_fatal(r) ? r : 0;
    if (vs_array_room(l->at, l->count, l->cap) < 0)
        return -ENOMEM;
    l->at[l->count++] = held;
    return 0;
}

static int by_digest(const void *a, const void *b)
{
    const struct held_content *x = a, *y = b;

    return (x->digest > y->digest) - (x->digest < y->digest);
}

int held_contents_load(struct kv *theirs, struct held_contents *ret)
{
    const struct ns_key log = ns_key(NS_T_TRASH_LOG), state = ns_key(NS_T_TRASH);
    struct held_search search = { .ns = theirs, .found = ret };
    int r;

    if (ns_read_record(theirs, &state, NULL, &search.trash) < 0)
        search.trash = (struct trash_state){ 0 }; /* Each record also has flags for its hold. */
    r = ns_read_prefix(theirs, &log, held_item, &search);
    if (ret->count > 0)
        qsort(ret->at, ret->count, sizeof(*ret->at), by_digest);
    return r;
}

const struct held_content *held_contents_find(const struct held_contents *l, struct kv *ns,
                                              uint64_t ino, uint64_t kept)
{
    struct held_content key = { .digest = 0 };

    if (l->count == 0 || digest_read(ns, ino, kept, &key.digest) < 0)
        return NULL;
    return bsearch(&key, l->at, l->count, sizeof(key), by_digest);
}

/* ---- holding our records ---- */

struct marking {
    struct ns_tx *tx;
    struct trash_state trash;
    uint64_t first_seq;
    const struct held_contents *held;
    /* Add the reasons for a hold to `t`. */
    void (*decide)(struct marking *m, struct trash_record *t);
};

static int marking_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct marking *m = arg;
    struct trash_record was, t;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_TRASH_LOG, value, value_len, &was) < 0)
        return 0;
    t = was;
    m->decide(m, &t);
    if (t.hold == was.hold && t.flags == was.flags)
        return m->tx->fail;
    if ((t.flags & (TRASH_F_MASS | TRASH_F_POLICY)) != 0 && m->trash.hold_from == 0)
        m->trash.hold_from = TRASH_FROM_POLICY;
    ns_trash_put(m->tx, &m->trash, &was, &t);
    return m->tx->fail;
}

static int records_mark(struct ns_tx *tx, void *arg)
{
    struct marking *m = arg;
    const struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all);
    const struct ns_key from = ns_key_u64(NS_T_TRASH_LOG, m->first_seq);
    int r;

    m->tx = tx;
    if (!ns_trash_load(tx, &m->trash))
        return 0;
    r = kv_scan(tx->kv, from.b, from.len, to.b, to.len, marking_item, m);
    ns_trash_store(tx, &m->trash);
    return r;
}

static void decide_by_content(struct marking *m, struct trash_record *t)
{
    const struct held_content *held =
        trash_is_item(t) ? held_contents_find(m->held, m->tx->kv, t->ino, trash_kept_ino(t)) : NULL;

    if (held == NULL)
        return;
    t->flags |= held->flags;
    if (t->hold == TRASH_HOLD_NONE && held->hold != TRASH_HOLD_NONE) {
        t->hold = held->hold;
        t->duration_ms = held->duration_ms;
    }
}

int held_contents_apply(struct salvage *s, const struct held_contents *l)
{
    if (l->count == 0)
        return 0;
    return salvage_edit(s, records_mark,
                        &(struct marking){ .held = l, .decide = decide_by_content });
}

static bool is_in_archive(struct ns_tx *tx, const struct trash_place *at, uint32_t mode)
{
    struct ns_place place;

    if (at->dir == 0)
        return false;
    ns_trash_place(tx, (struct ns_name){ at->dir, at->name, at->name_len }, mode, &place);
    return place.policy == TRASH_POLICY_HOLD;
}

static void decide_by_policy(struct marking *m, struct trash_record *t)
{
    struct ns_inode i;

    if (t->kind != TRASH_RENAMED && !trash_is_item(t))
        return;
    if (ns_tx_inode(m->tx, t->ino, &i) < 0)
        return;
    if (!ns_trash_is_protected(m->tx, &i) && !is_in_archive(m->tx, &t->place, t->mode))
        return;
    if (t->kind != TRASH_RENAMED)
        t->flags |= TRASH_F_POLICY;
    else if (!is_in_archive(m->tx, &t->new_place, t->mode))
        ns_trash_protect(m->tx, &i, true);
}

uint64_t salvage_trash_next_seq(const struct salvage *s)
{
    const struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state trash;

    return ns_read_record(s->rebuild.ns, &key, NULL, &trash) == 0 ? trash.next_seq : 0;
}

int salvage_holds_apply_policy(struct salvage *s, uint64_t first_seq)
{
    if (first_seq == salvage_trash_next_seq(s))
        return 0;
    return salvage_edit(s, records_mark,
                        &(struct marking){ .first_seq = first_seq, .decide = decide_by_policy });
}

static void decide_always(struct marking *m, struct trash_record *t)
{
    (void)m;
    if (trash_is_item(t))
        t->flags |= TRASH_F_POLICY;
}

int salvage_holds_apply_to_all(struct salvage *s, uint64_t first_seq)
{
    return salvage_edit(s, records_mark,
                        &(struct marking){ .first_seq = first_seq, .decide = decide_always });
}

/* ---- archives ---- */

bool salvage_is_archive(struct kv *ns, uint64_t dir)
{
    const struct ns_key key =
        ns_key_named(NS_T_XATTR, dir, TRASH_POLICY_XATTR, strlen(TRASH_POLICY_XATTR));
    struct vs_buf value = { 0 };
    const bool is_archive = kv_get(ns, key.b, key.len, &value) == 0 &&
                            trash_policy_parse(value.data, value.len) == TRASH_POLICY_HOLD;

    vs_buf_close(&value);
    return is_archive;
}

static int mark_put(struct ns_tx *tx, void *key)
{
    ns_tx_put(tx, key, NULL, 0);
    return 0;
}

int salvage_protection_copy(struct salvage *s, struct kv *theirs, const struct ns_attr *inode,
                            uint64_t ours)
{
    static const char policy[] = "hold";
    const enum ns_table table = S_ISDIR(inode->mode) ? NS_T_TRASH_ARCHIVE : NS_T_TRASH_PROTECTED;
    const bool is_archive = S_ISDIR(inode->mode) && salvage_is_archive(theirs, inode->ino);
    struct ns_key key = ns_key_u64(table, inode->ino);
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = ours,
                          .name = TRASH_POLICY_XATTR,
                          .name_len = strlen(TRASH_POLICY_XATTR),
                          .value = policy,
                          .value_len = strlen(policy) };
    struct vs_buf value = { 0 };
    const bool is_marked = kv_get(theirs, key.b, key.len, &value) == 0;
    int r = 0;

    vs_buf_close(&value);
    if (!is_archive && !is_marked)
        return 0;
    if (is_archive && !salvage_is_archive(s->rebuild.ns, ours))
        r = salvage_apply(s, &e, NULL);
    key = ns_key_u64(table, ours);
    return r < 0 ? r : salvage_edit(s, mark_put, &key);
}
