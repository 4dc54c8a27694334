/* Writes the log of the trash.
 *
 * Happy path: a change in the library appends one record, with the path at that time. The inbox,
 * temporary names and directories with the policy `off` are outside the library: a file that comes
 * from there is added, and one that has never had an ordinary name is not kept. */
#include "meta/names/trash.h"

#include "common/base/err.h"
#include "meta/names/rules.h"

#include <string.h>
#include <sys/stat.h>

/* A place, and the memory of its path, which is filled from the end. */
struct place {
    struct trash_place at;
    bool is_ordinary;
    struct ns_subtrees in;
    char path[TRASH_PATH_BYTES_MAX];
};

static enum trash_policy policy_of(struct ns_tx *tx, const struct ns_inode *dir)
{
    struct ns_key key =
        ns_key_named(NS_T_XATTR, dir->attr.ino, TRASH_POLICY_XATTR, strlen(TRASH_POLICY_XATTR));
    const uint8_t *value;
    size_t len;
    int policy;

    if (dir->xattr_list_bytes == 0 || ns_tx_get(tx, &key, &value, &len) < 0)
        return TRASH_POLICY_INHERIT;
    policy = trash_policy_parse(value, len);
    return policy < 0 ? TRASH_POLICY_INHERIT : (enum trash_policy)policy;
}

/* Pass a directory on the way up to the root. */
static void subtrees_add(struct ns_subtrees *in, uint64_t dir, const struct ns_item *name)
{
    if (in->policy == TRASH_POLICY_INHERIT && trash_is_dated(name->name, name->name_len)) {
        in->count = 0;
        return;
    }
    memmove(in->dirs + 1, in->dirs, sizeof(in->dirs) - sizeof(in->dirs[0]));
    in->dirs[0] = dir;
    in->count += in->count < TRASH_SUBTREE_DEPTH;
}

/* Say whether a directory above was moved here from a place that has a trash. */
static bool was_moved_in(struct ns_tx *tx, uint64_t dir)
{
    struct ns_inode i;

    for (uint64_t depth = 0; depth <= tx->state.directories; depth++) {
        if (ns_tx_dir(tx, dir, &i) < 0 || policy_of(tx, &i) != TRASH_POLICY_INHERIT ||
            dir == NS_INO_ROOT)
            return false;
        if (ns_trash_inode(tx, dir).was_ordinary)
            return true;
        dir = i.attr.parent;
    }
    return false;
}

static void place_find(struct ns_tx *tx, struct ns_name name, uint32_t mode, struct place *p)
{
    size_t start = sizeof(p->path) - name.len;
    uint64_t dir = name.dir;
    bool fits = true;
    struct ns_inode i;
    struct ns_item item;

    p->at = (struct trash_place){ .dir = name.dir, .name = name.text, .name_len = name.len };
    p->in = (struct ns_subtrees){ .dirs = { NS_INO_ROOT } };
    memcpy(p->path + start, name.text, name.len);
    for (uint64_t depth = 0; depth <= tx->state.directories; depth++) {
        const bool inherits = ns_trash_has_subtrees(tx) && p->in.policy == TRASH_POLICY_INHERIT;

        if (dir == NS_INO_INBOX || ns_tx_dir(tx, dir, &i) < 0)
            break;
        if (depth == 0)
            p->at.dir_mtime = i.attr.mtime;
        if (inherits)
            p->in.policy = policy_of(tx, &i);
        if (dir == NS_INO_ROOT || ns_tx_item(tx, i.attr.parent, i.cookie, &item) < 0)
            break;
        if (inherits)
            subtrees_add(&p->in, dir, &item);
        fits = fits && start > item.name_len;
        if (fits) {
            p->path[--start] = '/';
            start -= item.name_len;
            memcpy(p->path + start, item.name, item.name_len);
        }
        dir = i.attr.parent;
    }
    p->at.path = p->path + start;
    p->at.path_len = fits && dir == NS_INO_ROOT ? sizeof(p->path) - start : 0;
    if (p->in.count == 0)
        p->in.dirs[p->in.count++] = NS_INO_ROOT;
    if (p->in.policy == TRASH_POLICY_OFF && was_moved_in(tx, name.dir))
        p->in.policy = TRASH_POLICY_NO_HOLD;
    p->is_ordinary = dir != NS_INO_INBOX && p->in.policy != TRASH_POLICY_OFF &&
                     (S_ISDIR(mode) || !trash_is_temporary(name.text, name.len));
}

static void note_in_use(struct ns_tx *tx, const struct trash_state *s)
{
    if (s->days > 0 && ns_trash_has_subtrees(tx))
        (void)ns_trash_library(tx, s);
}

static bool is_on(struct ns_tx *tx, struct trash_state *ret)
{
    (void)ns_trash_load(tx, ret);
    note_in_use(tx, ret);
    return ret->days > 0;
}

static bool is_logged(struct ns_tx *tx, const struct place *p, uint64_t ino)
{
    return p->is_ordinary || ns_trash_inode(tx, ino).was_ordinary;
}

static struct trash_record record_of(const struct ns_tx *tx, const struct trash_state *s,
                                     enum trash_kind kind, const struct ns_inode *i)
{
    return (struct trash_record){ .seq = s->next_seq,
                                  .time = tx->now,
                                  .kind = (uint8_t)kind,
                                  .ino = i->attr.ino,
                                  .mode = i->attr.mode,
                                  .uid = i->attr.uid,
                                  .gid = i->attr.gid,
                                  .atime = i->attr.atime,
                                  .mtime = i->attr.mtime,
                                  .size = i->attr.size };
}

static void append(struct ns_tx *tx, struct trash_state *s, const struct trash_record *t)
{
    s->next_seq++;
    ns_trash_put(tx, s, NULL, t);
    ns_trash_store(tx, s);
}

static void mark_ordinary(struct ns_tx *tx, uint64_t ino)
{
    struct trash_inode kept = ns_trash_inode(tx, ino);

    kept.was_ordinary = true;
    ns_trash_put_inode(tx, ino, &kept);
}

static bool checks_videos(const struct place *p)
{
    return p->in.policy <= TRASH_POLICY_AUTO;
}

/* An imported file with its old time is no turnover. */
static uint64_t new_bytes(const struct ns_tx *tx, const struct ns_inode *i)
{
    return S_ISREG(i->attr.mode) && !trash_is_older(tx->now, &i->attr) ? i->attr.data_bytes : 0;
}

void ns_trash_added(struct ns_tx *tx, struct ns_name at, const struct ns_inode *i)
{
    struct trash_record t;
    struct trash_state s;
    struct place p;

    if (!is_on(tx, &s))
        return;
    place_find(tx, at, i->attr.mode, &p);
    if (!is_logged(tx, &p, i->attr.ino))
        return;
    if (!tx->is_restoring && i->attr.nlink == 1)
        ns_trash_made(tx, &s, i);
    ns_trash_received(tx, &s, &p.in, NULL, new_bytes(tx, i));
    ns_trash_occupy(tx, &s, at, i);
    t = record_of(tx, &s, TRASH_ADDED, i);
    t.place = p.at;
    append(tx, &s, &t);
}

void ns_trash_removed(struct ns_tx *tx, struct ns_name at, uint64_t ino,
                      const struct ns_inode *successor)
{
    const uint64_t successor_ino = successor != NULL ? successor->attr.ino : 0;
    struct trash_record t;
    struct trash_state s;
    struct ns_inode i;
    struct place p;

    if (!is_on(tx, &s) || ns_tx_inode(tx, ino, &i) < 0)
        return;
    place_find(tx, at, i.attr.mode, &p);
    if (!is_logged(tx, &p, ino) || (tx->is_discarding && p.in.policy != TRASH_POLICY_HOLD))
        return;
    t = record_of(tx, &s, TRASH_REMOVED, &i);
    t.place = p.at;
    if (ns_is_dir(&i) || i.attr.nlink == 1) {
        struct trash_inode kept = ns_trash_inode(tx, ino);
        bool is_turnover;

        kept.removed_seq = t.seq;
        ns_trash_put_inode(tx, ino, &kept);
        t.flags = TRASH_F_KEPT;
        t.bytes = i.attr.content == NS_CONTENT_CHUNKS ? i.attr.data_bytes : 0;
        is_turnover = ns_trash_lost(tx, &s, &p.in, &i, true, &t);
        if (i.attr.content != NS_CONTENT_NONE || S_ISREG(i.attr.mode))
            ns_trash_replaced(tx, &s, &i, successor_ino, false, checks_videos(&p) ? &t : NULL);
        /* A recorder may rename each clip, and begin the next one under the same name. */
        if (checks_videos(&p) && (!is_turnover || trash_is_older(tx->now, &i.attr)))
            ns_trash_check_successor(tx, &i, &t);
    } else if (ns_trash_has_subtrees(tx) && p.is_ordinary) {
        mark_ordinary(tx, ino); /* Its other names may all be temporary. */
    }
    if (checks_videos(&p))
        ns_trash_vacate(tx, &t, &i, successor_ino);
    append(tx, &s, &t);
}

void ns_trash_renamed(struct ns_tx *tx, struct ns_name from, struct ns_name to,
                      const struct ns_inode *i)
{
    struct place old, new;
    struct trash_record t;
    struct trash_state s;

    if (!is_on(tx, &s))
        return;
    place_find(tx, from, i->attr.mode, &old);
    if (!is_logged(tx, &old, i->attr.ino)) {
        ns_trash_added(tx, to, i);
        return;
    }
    place_find(tx, to, i->attr.mode, &new);
    if (!new.is_ordinary)
        mark_ordinary(tx, i->attr.ino);
    ns_trash_received(tx, &s, &new.in, &old.in, new_bytes(tx, i));
    ns_trash_occupy(tx, &s, to, i);
    t = record_of(tx, &s, TRASH_RENAMED, i);
    t.place = old.at;
    t.new_place = new.at;
    if (checks_videos(&old))
        ns_trash_vacate(tx, &t, i, 0);
    append(tx, &s, &t);
}

/* Say whether the SWAP keeps the content, and only releases further ids. */
static bool keeps_content(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    struct ns_key key = ns_key_u64(NS_T_CONTENT, i->attr.ino);
    const uint8_t *value;
    size_t len;

    return i->attr.content == NS_CONTENT_CHUNKS && e->content.kind == NS_CONTENT_CHUNKS &&
           ns_tx_get(tx, &key, &value, &len) == 0 &&
           len == e->content.bytes_len + sizeof(uint64_t) &&
           memcmp(value, e->content.bytes, e->content.bytes_len) == 0;
}

/* Say whether the file only grows. An NFS server opens a file again for each burst of writes. */
static bool is_append(const struct ns_entry *e, const struct ns_inode *i)
{
    uint64_t dropped = 0;

    for (size_t n = 0; n < e->content.released_count; n++)
        dropped += vs_id_type(&e->content.released[n]) == VS_ID_CHUNK;
    return e->content.size > i->attr.size && (dropped == 0 || dropped < i->chunks);
}

/* A file that is written again and again, such as a download, counts as one loss. */
static bool was_just_rewritten(struct ns_tx *tx, const struct ns_inode *i)
{
    return (uint64_t)tx->now.s - (uint64_t)i->attr.mtime.s <
               (uint64_t)TRASH_LOSS_SLOTS * TRASH_LOSS_SLOT_S &&
           ns_trash_inode(tx, i->attr.ino).versions > 0;
}

/* Return the bytes that the SWAP adds to its subtree. */
static uint64_t swapped_bytes(const struct ns_tx *tx, const struct ns_entry *e,
                              const struct ns_inode *i)
{
    if (e->keep_times && trash_is_older(tx->now, &i->attr))
        return 0;
    if ((e->flags & NS_SWAP_CONTINUES) == 0 && !is_append(e, i) &&
        i->attr.content == NS_CONTENT_CHUNKS && e->content.released_count < i->chunks)
        return 0; /* Only a part was rewritten. */
    if ((e->flags & NS_SWAP_CONTINUES) == 0 && !is_append(e, i))
        return e->content.data_bytes;
    return e->content.data_bytes > i->attr.data_bytes ? e->content.data_bytes - i->attr.data_bytes
                                                      : 0;
}

bool ns_trash_rewrites_deleted(struct ns_tx *tx, const struct ns_entry *e)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_REOPENED, e->ino);
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_state s;
    const uint8_t *value;
    size_t len;

    if (!ns_trash_has_subtrees(tx) || ns_tx_get(tx, &key, &value, &len) < 0)
        return false;
    ns_tx_del(tx, &key);
    if (ns_trash_load(tx, &s) &&
        ns_trash_get(tx, ns_trash_inode(tx, e->ino).removed_seq, &texts, &was) == 0) {
        t = was;
        t.size = e->content.size;
        t.bytes = e->content.kind == NS_CONTENT_CHUNKS ? e->content.data_bytes : 0;
        ns_trash_put(tx, &s, &was, &t);
        ns_trash_store(tx, &s);
    }
    vs_buf_close(&texts);
    return true;
}

void ns_trash_rewritten(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    struct place p = { .is_ordinary = true, .in = { { NS_INO_ROOT }, 1, TRASH_POLICY_INHERIT } };
    struct trash_record t;
    struct trash_state s;
    struct ns_link link;
    bool counts;

    if (i->attr.ino == NS_INO_COPY || !ns_trash_load(tx, &s) || keeps_content(tx, e, i))
        return;
    note_in_use(tx, &s);
    if (e->name_len > 0 && ns_tx_find(tx, e->parent, e->name, e->name_len, &link) == 0 &&
        link.ino == i->attr.ino)
        place_find(tx, (struct ns_name){ e->parent, e->name, e->name_len }, i->attr.mode, &p);
    if (s.days > 0 && p.is_ordinary && p.at.dir != 0)
        ns_trash_received(tx, &s, &p.in, NULL, swapped_bytes(tx, e, i));
    /* A file with several names may have an ordinary one that the writer has not used. */
    if (s.days == 0 || (e->flags & NS_SWAP_CONTINUES) != 0 ||
        (i->attr.nlink == 1 && !is_logged(tx, &p, i->attr.ino))) {
        ns_trash_replaced(tx, &s, i, i->attr.ino, true, NULL);
        ns_trash_store(tx, &s);
        return;
    }
    t = record_of(tx, &s, TRASH_REWRITTEN, i);
    t.place = p.at;
    t.flags = e->keep_times ? TRASH_F_MTIME_SET : 0;
    counts = i->attr.size > 0 && !was_just_rewritten(tx, i);
    ns_trash_keep_version(tx, i, &t);
    /* An NFS server makes a version for each burst of a copy. A revert is no such burst. */
    if (p.in.policy != TRASH_POLICY_HOLD || counts || tx->is_restoring || !is_append(e, i))
        (void)ns_trash_lost(tx, &s, &p.in, i, counts, &t);
    ns_trash_replaced(tx, &s, i, i->attr.ino, is_append(e, i), checks_videos(&p) ? &t : NULL);
    append(tx, &s, &t);
}

void ns_trash_attr(struct ns_tx *tx, const struct ns_inode *i, uint32_t set)
{
    struct trash_record t;
    struct trash_state s;

    if ((set & ~(uint32_t)NS_SET_FLAGS) == 0 || i->attr.ino < NS_INO_FIRST || i->attr.nlink == 0 ||
        !is_on(tx, &s))
        return;
    t = record_of(tx, &s, TRASH_ATTR, i);
    t.flags = (set & NS_SET_MTIME) != 0 ? TRASH_F_MTIME_SET : 0;
    append(tx, &s, &t);
}

void ns_trash_xattr(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    struct ns_key key = ns_key_named(NS_T_XATTR, i->attr.ino, e->name, e->name_len);
    const uint8_t *value = NULL;
    struct trash_record t;
    struct trash_state s;

    /* The attributes of the root are the settings and keys of the library. */
    if (i->attr.ino < NS_INO_FIRST || i->attr.nlink == 0 || !is_on(tx, &s))
        return;
    t = record_of(tx, &s, TRASH_XATTR, i);
    t.place = (struct trash_place){ .name = e->name, .name_len = e->name_len };
    if (ns_tx_get(tx, &key, &value, &t.value_len) < 0)
        t.flags = TRASH_F_ABSENT;
    t.value = value;
    append(tx, &s, &t);
}
