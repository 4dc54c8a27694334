/* stat_ahead: prefetched directory entries. `changes` counts the notes of this mount's changes, as
 * the moment of the cache guard counts those of other mounts. */
#include "fs/inode/stat_ahead.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/mix.h"
#include "common/base/table.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define CHANGED_SLOTS 4096 /* a collision costs one request */

struct ahead_entry {
    UT_hash_handle hh;
    uint64_t since, changes; /* of its page */
    struct ns_attr attr;
    char name[];
};

struct ahead_dir {
    uint64_t ino;       /* 0 when the slot is unused */
    uint64_t used;      /* value of stat_ahead.uses at its last lookup */
    uint64_t cookie;    /* the next page begins after this entry */
    uint64_t last_miss; /* inode that the last counted lookup found */
    unsigned misses;    /* since the last page */
    bool is_reading;    /* whether a page is in flight; the slot is not reused meanwhile */
    struct ahead_entry *by_name;
};

struct stat_ahead {
    const struct cache_guard *guard;
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    uint64_t uses, changes;
    uint64_t all_changed;            /* value of `changes` after the last stat_ahead_note_all() */
    uint64_t changed[CHANGED_SLOTS]; /* the same for stat_ahead_note_inode(), by inode */
    struct ahead_dir dirs[STAT_AHEAD_DIRS];
};

int stat_ahead_new(struct stat_ahead **ret, const struct cache_guard *guard)
{
    struct stat_ahead *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return -ENOMEM;
    s->guard = guard;
    pthread_mutex_init(&s->lock, NULL); /* This cannot fail on Linux. */
    *ret = s;
    return 0;
}

static void dir_clear(struct ahead_dir *d)
{
    struct ahead_entry *e = d->by_name, *next;

    HASH_CLEAR(hh, d->by_name);
    for (; e != NULL; e = next) {
        next = e->hh.next;
        free(e);
    }
    d->cookie = d->last_miss = 0;
    d->misses = 0;
}

void stat_ahead_free(struct stat_ahead *s)
{
    if (s == NULL)
        return;
    for (unsigned n = 0; n < STAT_AHEAD_DIRS; n++)
        dir_clear(&s->dirs[n]);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* ---- directories; these functions need s->lock ---- */

static struct ahead_dir *dir_find(struct stat_ahead *s, uint64_t ino)
{
    for (unsigned n = 0; n < STAT_AHEAD_DIRS; n++) {
        if (s->dirs[n].ino == ino) {
            s->dirs[n].used = ++s->uses;
            return &s->dirs[n];
        }
    }
    return NULL;
}

/* Find a directory, or give it the least recently used slot. NULL: all have a page in flight. */
static struct ahead_dir *dir_get(struct stat_ahead *s, uint64_t ino)
{
    struct ahead_dir *d = dir_find(s, ino);

    if (d != NULL)
        return d;
    for (unsigned n = 0; n < STAT_AHEAD_DIRS; n++) {
        if (!s->dirs[n].is_reading && (d == NULL || s->dirs[n].used < d->used))
            d = &s->dirs[n];
    }
    if (d != NULL) {
        dir_clear(d);
        *d = (struct ahead_dir){ .ino = ino, .used = ++s->uses };
    }
    return d;
}

/* Evict other directories until one more page fits. False: `d` itself holds too many entries. */
static bool reserve_page(struct stat_ahead *s, const struct ahead_dir *d)
{
    for (;;) { /* Each turn empties one directory. */
        struct ahead_dir *oldest = NULL;
        unsigned entries = STAT_AHEAD_PAGE;

        for (struct ahead_dir *o = s->dirs; o < s->dirs + STAT_AHEAD_DIRS; o++) {
            entries += HASH_COUNT(o->by_name) + (o->is_reading ? STAT_AHEAD_PAGE : 0);
            if (o != d && o->by_name != NULL && (oldest == NULL || o->used < oldest->used))
                oldest = o;
        }
        if (entries <= STAT_AHEAD_ENTRIES_MAX || oldest == NULL)
            return entries <= STAT_AHEAD_ENTRIES_MAX;
        dir_clear(oldest);
    }
}

/* Return the entry of a name, which the caller then owns, or NULL. */
static struct ahead_entry *dir_remove(struct ahead_dir *d, const char *name, size_t len)
{
    struct ahead_entry *e;

    HASH_FIND(hh, d->by_name, name, len, e);
    if (e != NULL)
        HASH_DEL(d->by_name, e);
    return e;
}

static uint64_t *changed_slot(struct stat_ahead *s, uint64_t ino)
{
    return &s->changed[vs_mix64(ino) % CHANGED_SLOTS];
}

/* ---- lookups ---- */

bool stat_ahead_take(struct stat_ahead *s, uint64_t dir, const char *name, size_t len,
                     struct ns_attr *ret, uint64_t *ret_since)
{
    VS_LOCK_SCOPE(&s->lock);
    struct ahead_dir *d = dir_find(s, dir);
    VS_AUTO_FREE struct ahead_entry *e = d != NULL ? dir_remove(d, name, len) : NULL;

    if (e == NULL || *changed_slot(s, e->attr.ino) > e->changes ||
        !cache_guard_name(s->guard, dir, name, len, e->since) ||
        !cache_guard_inode(s->guard, e->attr.ino, e->since))
        return false;
    *ret = e->attr;
    *ret_since = e->since;
    return true;
}

bool stat_ahead_count_miss(struct stat_ahead *s, uint64_t dir, uint64_t ino,
                           struct stat_ahead_page *ret)
{
    VS_LOCK_SCOPE(&s->lock);
    struct ahead_dir *d = cache_guard_is_live(s->guard) ? dir_get(s, dir) : NULL;

    if (d == NULL || d->is_reading || d->last_miss == ino) /* Polling one name is not a scan. */
        return false;
    d->last_miss = ino;
    if (++d->misses < STAT_AHEAD_MISSES)
        return false;
    d->misses = 0;
    if (!reserve_page(s, d))
        return false;
    d->is_reading = true;
    *ret = (struct stat_ahead_page){ .dir = dir,
                                     .cookie = d->cookie,
                                     .since = cache_guard_moment(s->guard),
                                     .changes = s->changes };
    return true;
}

void stat_ahead_add(struct stat_ahead *s, const struct stat_ahead_page *page,
                    const struct ns_dirent *entries, uint32_t count)
{
    VS_LOCK_SCOPE(&s->lock);
    struct ahead_dir *d = dir_find(s, page->dir);

    VS_ASSERT(d != NULL && d->is_reading && count <= STAT_AHEAD_PAGE);
    d->is_reading = false;
    if (s->all_changed > page->changes)
        return;
    d->cookie = count == STAT_AHEAD_PAGE ? entries[count - 1].cookie : 0;
    for (uint32_t n = 0; n < count; n++) {
        const struct ns_dirent *from = &entries[n];
        struct ahead_entry *e = malloc(sizeof(*e) + from->name_len);

        if (e == NULL)
            return;
        e->since = page->since;
        e->changes = page->changes;
        e->attr = from->attr;
        memcpy(e->name, from->name, from->name_len);
        free(dir_remove(d, from->name, from->name_len));
        if (!vs_table_add(d->by_name, name, from->name_len, e))
            free(e);
    }
}

/* ---- changes by this mount ---- */

void stat_ahead_note_inode(struct stat_ahead *s, uint64_t ino)
{
    VS_LOCK_SCOPE(&s->lock);

    if (ino != 0)
        *changed_slot(s, ino) = ++s->changes;
}

/* This also resets the counts of misses, so that `rm` or `mv` of many files prefetches nothing. */
void stat_ahead_note_all(struct stat_ahead *s)
{
    VS_LOCK_SCOPE(&s->lock);

    s->all_changed = ++s->changes;
    for (unsigned n = 0; n < STAT_AHEAD_DIRS; n++)
        dir_clear(&s->dirs[n]);
}
