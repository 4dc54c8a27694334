/* Writes the log of the trash.
 *
 * Happy path: a change in the library appends one record, with the path at that time. The inbox and
 * temporary names are outside the library: a file that comes from there is added, and one that has
 * never had an ordinary name is not kept. */
#include "meta/names/trash.h"

#include "common/base/err.h"
#include "meta/names/rules.h"

#include <string.h>
#include <sys/stat.h>

/* A place, and the memory of its path, which is filled from the end. */
struct place {
    struct trash_place at;
    bool is_ordinary;
    char path[TRASH_PATH_BYTES_MAX];
};

static void place_find(struct ns_tx *tx, struct ns_name name, uint32_t mode, struct place *p)
{
    size_t start = sizeof(p->path) - name.len;
    uint64_t dir = name.dir;
    bool fits = true;
    struct ns_inode i;
    struct ns_item item;

    p->at = (struct trash_place){ .dir = name.dir, .name = name.text, .name_len = name.len };
    memcpy(p->path + start, name.text, name.len);
    for (uint64_t depth = 0; depth <= tx->state.directories; depth++) {
        if (dir == NS_INO_INBOX || ns_tx_dir(tx, dir, &i) < 0)
            break;
        if (depth == 0)
            p->at.dir_mtime = i.attr.mtime;
        if (dir == NS_INO_ROOT || ns_tx_item(tx, i.attr.parent, i.cookie, &item) < 0)
            break;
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
    p->is_ordinary =
        dir != NS_INO_INBOX && (S_ISDIR(mode) || !trash_is_temporary(name.text, name.len));
}

static bool is_on(struct ns_tx *tx, struct trash_state *ret)
{
    return ns_trash_load(tx, ret) && ret->days > 0;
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

/* Begin a hold if this loss makes the last hour unusual. No record must have been appended yet. */
static void note_loss(struct ns_tx *tx, struct trash_state *s, const struct ns_inode *i)
{
    uint64_t first;

    if (tx->is_restoring || s->hold_from != 0)
        return;
    first = trash_note_loss(s, tx->now, &i->attr, s->next_seq, tx->state.logical_bytes);
    if (first != 0)
        ns_trash_hold_from(tx, s, first);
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
        trash_note_made(&s, tx->now, &i->attr);
    t = record_of(tx, &s, TRASH_ADDED, i);
    t.place = p.at;
    append(tx, &s, &t);
}

void ns_trash_removed(struct ns_tx *tx, struct ns_name at, uint64_t ino,
                      const struct ns_inode *successor)
{
    struct trash_record t;
    struct trash_state s;
    struct ns_inode i;
    struct place p;

    if (!is_on(tx, &s) || ns_tx_inode(tx, ino, &i) < 0)
        return;
    place_find(tx, at, i.attr.mode, &p);
    if (!is_logged(tx, &p, ino))
        return;
    t = record_of(tx, &s, TRASH_REMOVED, &i);
    t.place = p.at;
    if (ns_is_dir(&i) || i.attr.nlink == 1) {
        struct trash_inode kept = ns_trash_inode(tx, ino);

        kept.removed_seq = t.seq;
        ns_trash_put_inode(tx, ino, &kept);
        t.flags = TRASH_F_KEPT;
        t.bytes = i.attr.content == NS_CONTENT_CHUNKS ? i.attr.data_bytes : 0;
        note_loss(tx, &s, &i);
        if (i.attr.content != NS_CONTENT_NONE || S_ISREG(i.attr.mode))
            ns_trash_replaced(tx, &s, &i, successor != NULL ? successor->attr.ino : 0, false, &t);
    }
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
    if (!new.is_ordinary) {
        struct trash_inode kept = ns_trash_inode(tx, i->attr.ino);

        kept.was_ordinary = true;
        ns_trash_put_inode(tx, i->attr.ino, &kept);
    }
    t = record_of(tx, &s, TRASH_RENAMED, i);
    t.place = old.at;
    t.new_place = new.at;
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

void ns_trash_rewritten(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    struct place p = { .is_ordinary = true };
    struct trash_record t;
    struct trash_state s;
    struct ns_link link;

    if (i->attr.ino == NS_INO_COPY || !ns_trash_load(tx, &s) || keeps_content(tx, e, i))
        return;
    if (e->name_len > 0 && ns_tx_find(tx, e->parent, e->name, e->name_len, &link) == 0 &&
        link.ino == i->attr.ino)
        place_find(tx, (struct ns_name){ e->parent, e->name, e->name_len }, i->attr.mode, &p);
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
    if (i->attr.size > 0 && !was_just_rewritten(tx, i))
        note_loss(tx, &s, i);
    ns_trash_keep_version(tx, i, &t);
    ns_trash_replaced(tx, &s, i, i->attr.ino, is_append(e, i), &t);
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
