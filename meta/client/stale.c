/* stale: keeps answers for the time when the metadata cannot be reached. `moment` counts the known
 * changes. Each change is noted for the inode and the name that it concerns. An answer is valid as
 * long as no change was noted for its inode or name since its request began. */
#include "meta/client/stale.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/mix.h"
#include "meta/model/feed_change.h"

#include <stdlib.h>
#include <string.h>

struct stale_attr { /* attributes of an inode; `ino` is 0 if the entry is unused */
    uint64_t since;
    struct ns_attr attr;
};

struct stale_name {
    uint64_t dir; /* 0 if the entry is unused */
    uint64_t since, ino;
    uint8_t len;
    char name[NS_NAME_BYTES_MAX];
};

struct stale_listing {
    uint64_t dir; /* 0 if the entry is unused */
    uint64_t since, used;
    bool is_whole;
    uint32_t count, room;
    struct ns_dirent *entries; /* in the order of their cookies, as they were listed */
};

struct meta_stale {
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    /* answers from before the moment `all_changed_at` are invalid */
    uint64_t moment, all_changed_at;
    uint64_t uses;
    uint32_t entries; /* number of entries in all listings */
    uint64_t changed_at[META_STALE_SLOTS];
    struct stale_attr attrs[META_STALE_SLOTS];
    struct stale_name names[META_STALE_SLOTS];
    struct stale_listing listings[META_STALE_LISTINGS];
};

int meta_stale_new(struct meta_stale **ret)
{
    /* Unused slots need no memory, because calloc() maps zero pages. */
    struct meta_stale *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return -ENOMEM;
    pthread_mutex_init(&s->lock, NULL); /* This cannot fail on Linux. */
    *ret = s;
    return 0;
}

void meta_stale_free(struct meta_stale *s)
{
    if (s == NULL)
        return;
    for (unsigned i = 0; i < META_STALE_LISTINGS; i++)
        free(s->listings[i].entries);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

uint64_t meta_stale_moment(struct meta_stale *s)
{
    VS_LOCK_SCOPE(&s->lock);

    return s->moment;
}

/* ---- noting changes ----
 * The functions below need s->lock. */

static unsigned slot_of_inode(uint64_t ino)
{
    return vs_mix64(ino) % META_STALE_SLOTS;
}

static unsigned slot_of_name(uint64_t dir, const char *name, size_t len)
{
    uint64_t h = vs_mix64(~dir);

    for (size_t n = 0; n < len; n++)
        h = vs_mix64(h ^ (uint8_t)name[n]);
    return h % META_STALE_SLOTS;
}

static void mark_inode_changed(struct meta_stale *s, uint64_t ino)
{
    s->changed_at[slot_of_inode(ino)] = ++s->moment;
}

/* Note a change of this name. The listing of its directory is invalid then, too. */
static void mark_name_changed(struct meta_stale *s, uint64_t dir, const char *name, size_t len)
{
    s->changed_at[slot_of_name(dir, name, len)] = ++s->moment;
    mark_inode_changed(s, dir);
}

static bool has_changed(const struct meta_stale *s, unsigned slot, uint64_t since)
{
    return s->changed_at[slot] > since || s->all_changed_at > since;
}

/* Note the names and inodes of a change that this mount has requested, even if it was refused. */
static void invalidate_changed(struct meta_stale *s, const struct ns_entry *e,
                               const struct ns_answer *a)
{
    if (e->parent != 0)
        mark_name_changed(s, e->parent, e->name, e->name_len);
    if (e->new_parent != 0)
        mark_name_changed(s, e->new_parent, e->new_name, e->new_name_len);
    if (e->ino != 0)
        mark_inode_changed(s, e->ino);
    if (a->attr.ino != 0)
        mark_inode_changed(s, a->attr.ino);
    if (a->replaced.ino != 0)
        mark_inode_changed(s, a->replaced.ino);
    if (a->dir != 0)
        mark_name_changed(s, a->dir, a->name, a->name_len);
}

static void invalidate_by_feed(struct meta_stale *s, const struct meta_req *r)
{
    struct feed_walk walk = feed_walk_init(r->bytes.data, r->bytes.len);
    struct feed_change c;
    int more = r->reset ? -ESTALE : 1;

    while (more > 0 && (more = feed_walk_next(&walk, &c)) > 0) {
        if (c.what == FEED_NAME)
            mark_name_changed(s, c.dir, c.name, c.name_len);
        else
            mark_inode_changed(s, c.ino);
    }
    if (more < 0)
        s->all_changed_at = ++s->moment;
}

/* ---- keeping answers ---- */

static void keep_attr(struct meta_stale *s, const struct ns_attr *attr, uint64_t since)
{
    s->attrs[slot_of_inode(attr->ino)] = (struct stale_attr){ since, *attr };
}

static const struct ns_attr *find_attr(const struct meta_stale *s, uint64_t ino)
{
    unsigned slot = slot_of_inode(ino);
    const struct stale_attr *a = &s->attrs[slot];

    return a->attr.ino == ino && !has_changed(s, slot, a->since) ? &a->attr : NULL;
}

static void keep_name(struct meta_stale *s, uint64_t dir, const char *name, size_t len,
                      const struct ns_attr *attr, uint64_t since)
{
    struct stale_name *n = &s->names[slot_of_name(dir, name, len)];

    if (len > sizeof(n->name))
        return;
    *n = (struct stale_name){ dir, since, attr->ino, (uint8_t)len, "" };
    memcpy(n->name, name, len);
    keep_attr(s, attr, since);
}

static void keep_names(struct meta_stale *s, const struct meta_req *r, uint64_t since)
{
    for (uint32_t n = 0; n < r->dirents_count; n++) {
        const struct ns_dirent *e = &r->dirents[n];

        keep_name(s, r->ino, e->name, e->name_len, &e->attr, since);
    }
}

static void listing_drop(struct meta_stale *s, struct stale_listing *l)
{
    s->entries -= l->count;
    free(l->entries);
    *l = (struct stale_listing){ .dir = 0 };
}

static struct stale_listing *listing_of(struct meta_stale *s, uint64_t dir)
{
    for (unsigned i = 0; i < META_STALE_LISTINGS; i++)
        if (s->listings[i].dir == dir)
            return &s->listings[i];
    return NULL;
}

/* Return the least recently used listing other than `but`, or NULL. */
static struct stale_listing *listing_oldest(struct meta_stale *s, const struct stale_listing *but)
{
    struct stale_listing *oldest = NULL;

    for (unsigned i = 0; i < META_STALE_LISTINGS; i++) {
        struct stale_listing *l = &s->listings[i];

        if (l != but && l->dir != 0 && (oldest == NULL || l->used < oldest->used))
            oldest = l;
    }
    return oldest;
}

/* Begin to keep a new listing of `dir`. It may replace another listing. */
static struct stale_listing *listing_begin(struct meta_stale *s, uint64_t dir, uint64_t since)
{
    struct stale_listing *l = listing_of(s, dir);

    if (l == NULL)
        l = listing_of(s, 0);
    if (l == NULL)
        l = listing_oldest(s, NULL);
    listing_drop(s, l);
    l->dir = dir;
    l->since = since;
    l->used = ++s->uses;
    return l;
}

/* Make room for more entries. False: memory is short, or this directory alone exceeds the limit. */
static bool listing_grow(struct meta_stale *s, struct stale_listing *l, uint32_t more)
{
    uint32_t room = l->count + more > 2 * l->room ? l->count + more : 2 * l->room;
    struct ns_dirent *entries;

    if (l->count + more > META_STALE_ENTRIES_MAX)
        return false;
    while (s->entries + more > META_STALE_ENTRIES_MAX)
        listing_drop(s, listing_oldest(s, l));
    if (l->count + more <= l->room)
        return true;
    entries = realloc(l->entries, room * sizeof(*entries));
    if (entries == NULL)
        return false;
    l->entries = entries;
    l->room = room;
    return true;
}

/* Keep a page of a listing. An empty page ends the listing. */
static void keep_page(struct meta_stale *s, const struct meta_req *r, uint64_t since)
{
    struct stale_listing *l =
        r->cookie == 0 ? listing_begin(s, r->ino, since) : listing_of(s, r->ino);

    if (l == NULL || l->is_whole ||
        r->cookie != (l->count > 0 ? l->entries[l->count - 1].cookie : 0))
        /* Two listings of this directory are in progress. The one that began last is kept. */
        return;
    if (r->dirents_count == 0) {
        l->is_whole = true;
        return;
    }
    if (!listing_grow(s, l, r->dirents_count)) {
        listing_drop(s, l);
        return;
    }
    memcpy(l->entries + l->count, r->dirents, r->dirents_count * sizeof(*r->dirents));
    l->count += r->dirents_count;
    s->entries += r->dirents_count;
    for (uint32_t n = 0; r->with_attr && n < r->dirents_count; n++)
        keep_attr(s, &r->dirents[n].attr, since);
}

void meta_stale_answered(struct meta_stale *s, const struct meta_req *r, uint64_t since)
{
    VS_LOCK_SCOPE(&s->lock);

    if (r->op == META_CHANGE)
        invalidate_changed(s, r->entry, &r->answer);
    else if (r->op == META_CHANGES && r->status == 0)
        invalidate_by_feed(s, r);
    else if (r->status < 0)
        return;
    else if (r->op == META_LOOKUP)
        keep_name(s, r->ino, r->name, r->name_len, &r->attr, since);
    else if (r->op == META_GETATTR || r->op == META_OPEN)
        keep_attr(s, &r->attr, since);
    else if (r->op == META_READDIR && r->with_attr && r->for_lookups)
        keep_names(s, r, since);
    /* Other callers may ask for a part of the listing only. */
    else if (r->op == META_READDIR && r->stale_if_down)
        keep_page(s, r, since);
}

/* ---- answering from memory ---- */

static struct stale_listing *find_listing(struct meta_stale *s, uint64_t dir)
{
    struct stale_listing *l = listing_of(s, dir);

    return l != NULL && l->is_whole && !has_changed(s, slot_of_inode(dir), l->since) ? l : NULL;
}

static const struct ns_attr *find_name(struct meta_stale *s, const struct meta_req *r)
{
    unsigned slot = slot_of_name(r->ino, r->name, r->name_len);
    const struct stale_name *n = &s->names[slot];
    const struct stale_listing *l = find_listing(s, r->ino);

    if (n->dir == r->ino && n->len == r->name_len && memcmp(n->name, r->name, n->len) == 0 &&
        !has_changed(s, slot, n->since))
        return find_attr(s, n->ino);
    for (uint32_t i = 0; l != NULL && i < l->count; i++)
        if (l->entries[i].name_len == r->name_len &&
            memcmp(l->entries[i].name, r->name, r->name_len) == 0)
            return find_attr(s, l->entries[i].attr.ino);
    return NULL;
}

/* Count the entries after the cookie, and copy them to `ret` unless that is NULL. The page ends
 * before an entry whose attributes are not known any more. -ENOENT: that is the first entry. */
static int find_page(struct meta_stale *s, const struct meta_req *r, struct ns_dirent *ret)
{
    struct stale_listing *l = find_listing(s, r->ino);
    int count = 0;

    if (l == NULL)
        return -ENOENT;
    l->used = ++s->uses;
    for (uint32_t i = 0; i < l->count && (uint32_t)count < r->dirents_max; i++) {
        const struct ns_attr *attr = r->with_attr ? find_attr(s, l->entries[i].attr.ino) : NULL;

        if (l->entries[i].cookie <= r->cookie)
            continue;
        if (r->with_attr && attr == NULL)
            return count > 0 ? count : -ENOENT;
        if (ret != NULL) {
            ret[count] = l->entries[i];
            if (attr != NULL)
                ret[count].attr = *attr;
        }
        count++;
    }
    return count;
}

/* Return the attributes for any request except READDIR; NULL if they are not kept. */
static const struct ns_attr *find_inode(struct meta_stale *s, const struct meta_req *r)
{
    const struct ns_attr *attr;

    switch (r->op) {
    case META_LOOKUP:
        return find_name(s, r);
    case META_GETATTR:
        return find_attr(s, r->ino);
    case META_GETXATTR:
    case META_LISTXATTR:
        attr = find_attr(s, r->ino);
        return attr != NULL && (attr->flags & NS_F_XATTRS) == 0 ? attr : NULL;
    default:
        return NULL;
    }
}

bool meta_stale_has(struct meta_stale *s, const struct meta_req *r)
{
    VS_LOCK_SCOPE(&s->lock);

    if (!r->stale_if_down)
        return false;
    return r->op == META_READDIR ? find_page(s, r, NULL) >= 0 : find_inode(s, r) != NULL;
}

bool meta_stale_answer(struct meta_stale *s, struct meta_req *r)
{
    const struct ns_attr *attr;
    int count;
    VS_LOCK_SCOPE(&s->lock);

    if (!r->stale_if_down)
        return false;
    if (r->op == META_READDIR) {
        count = find_page(s, r, r->dirents);
        r->dirents_count = count > 0 ? (uint32_t)count : 0;
        r->status = count >= 0 ? 0 : r->status;
        return count >= 0;
    }
    attr = find_inode(s, r);
    if (attr == NULL)
        return false;
    r->attr = *attr;
    r->status = r->op == META_GETXATTR ? -ENODATA : 0;
    return true;
}
