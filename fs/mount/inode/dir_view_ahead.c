/* dir_view_ahead: prefetched directory entries, for a program that looks up many names of one
 * directory. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/table.h"
#include "fs/mount/inode/dir_view_impl.h"

#include <stdlib.h>
#include <string.h>

struct ahead_entry {
    UT_hash_handle hh;
    struct dir_view_moment moment; /* of its page */
    struct ns_attr attr;
    char name[];
};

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

void dir_view_ahead_clear(struct dir_view *v)
{
    for (unsigned n = 0; n < DIR_VIEW_AHEAD_DIRS; n++)
        dir_clear(&v->ahead[n]);
}

/* ---- directories; these functions need v->lock ---- */

static struct ahead_dir *dir_find(struct dir_view *v, uint64_t ino)
{
    for (unsigned n = 0; n < DIR_VIEW_AHEAD_DIRS; n++) {
        if (v->ahead[n].ino == ino) {
            v->ahead[n].used = ++v->uses;
            return &v->ahead[n];
        }
    }
    return NULL;
}

/* Find a directory, or give it the least recently used slot. NULL: all have a page in flight. */
static struct ahead_dir *dir_get(struct dir_view *v, uint64_t ino)
{
    struct ahead_dir *d = dir_find(v, ino);

    if (d != NULL)
        return d;
    for (unsigned n = 0; n < DIR_VIEW_AHEAD_DIRS; n++) {
        if (!v->ahead[n].is_reading && (d == NULL || v->ahead[n].used < d->used))
            d = &v->ahead[n];
    }
    if (d != NULL) {
        dir_clear(d);
        *d = (struct ahead_dir){ .ino = ino, .used = ++v->uses };
    }
    return d;
}

/* Evict other directories until one more page fits. False: `d` itself holds too many entries. */
static bool reserve_page(struct dir_view *v, const struct ahead_dir *d)
{
    for (;;) { /* Each turn empties one directory. */
        struct ahead_dir *oldest = NULL;
        unsigned entries = DIR_VIEW_PAGE;

        for (struct ahead_dir *o = v->ahead; o < v->ahead + DIR_VIEW_AHEAD_DIRS; o++) {
            entries += HASH_COUNT(o->by_name) + (o->is_reading ? DIR_VIEW_PAGE : 0);
            if (o != d && o->by_name != NULL && (oldest == NULL || o->used < oldest->used))
                oldest = o;
        }
        if (entries <= DIR_VIEW_ENTRIES_MAX || oldest == NULL)
            return entries <= DIR_VIEW_ENTRIES_MAX;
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

/* ---- lookups ---- */

bool dir_view_take_entry(struct dir_view *v, uint64_t dir, const char *name, size_t len,
                         struct ns_attr *ret, uint64_t *ret_since)
{
    if (v == NULL)
        return false;
    VS_LOCK_SCOPE(&v->lock);
    struct ahead_dir *d = dir_find(v, dir);
    VS_AUTO_FREE struct ahead_entry *e = d != NULL ? dir_remove(d, name, len) : NULL;

    if (e == NULL || *dir_view_noted(v, e->attr.ino) > e->moment.notes ||
        !dir_view_is_valid(v, &e->moment, dir, name, len, e->attr.ino))
        return false;
    *ret = e->attr;
    *ret_since = e->moment.since;
    return true;
}

bool dir_view_count_miss(struct dir_view *v, uint64_t dir, uint64_t ino, struct dir_view_page *ret)
{
    if (v == NULL)
        return false;
    VS_LOCK_SCOPE(&v->lock);
    struct ahead_dir *d = cache_guard_is_live(v->guard) ? dir_get(v, dir) : NULL;

    if (d == NULL || d->is_reading || d->last_miss == ino) /* Polling one name is not a scan. */
        return false;
    d->last_miss = ino;
    if (++d->misses < DIR_VIEW_MISSES)
        return false;
    d->misses = 0;
    if (!reserve_page(v, d))
        return false;
    d->is_reading = true;
    *ret = (struct dir_view_page){ .dir = dir,
                                   .cookie = d->cookie,
                                   .moment = dir_view_moment_locked(v, dir) };
    return true;
}

void dir_view_add_page(struct dir_view *v, const struct dir_view_page *page,
                       const struct ns_dirent *entries, uint32_t count)
{
    VS_LOCK_SCOPE(&v->lock);
    struct ahead_dir *d = dir_find(v, page->dir);

    VS_ASSERT(d != NULL && d->is_reading && count <= DIR_VIEW_PAGE);
    d->is_reading = false;
    if (!dir_view_is_valid(v, &page->moment, 0, NULL, 0, 0))
        return;
    d->cookie = count == DIR_VIEW_PAGE ? entries[count - 1].cookie : 0;
    for (uint32_t n = 0; n < count; n++) {
        const struct ns_dirent *from = &entries[n];
        struct ahead_entry *e = malloc(sizeof(*e) + from->name_len);

        if (e == NULL)
            return;
        e->moment = page->moment;
        e->attr = from->attr;
        memcpy(e->name, from->name, from->name_len);
        free(dir_remove(d, from->name, from->name_len));
        if (!vs_table_add(d->by_name, name, from->name_len, e))
            free(e);
    }
}
