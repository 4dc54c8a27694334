/* dir_view: the validity rule, attributes of directories, and missing names. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/dir_view_impl.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

int dir_view_new(struct dir_view **ret, const struct cache_guard *guard,
                 const struct vs_clock *clock)
{
    struct dir_view *v = calloc(1, sizeof(*v));

    if (v == NULL)
        return -ENOMEM;
    v->guard = guard;
    v->clock = clock;
    pthread_mutex_init(&v->lock, NULL); /* This cannot fail on Linux. */
    *ret = v;
    return 0;
}

void dir_view_free(struct dir_view *v)
{
    if (v == NULL)
        return;
    dir_view_ahead_clear(v);
    pthread_mutex_destroy(&v->lock);
    free(v);
}

static struct dir_slot *slot_of(struct dir_view *v, uint64_t dir)
{
    return &v->dirs[vs_mix64(dir) % DIR_VIEW_SLOTS];
}

static struct missing_slot *missing_of(struct dir_view *v, uint64_t dir, const char *name,
                                       size_t len)
{
    uint64_t h = vs_mix64(dir);

    for (size_t n = 0; n < len; n++)
        h = vs_mix64(h ^ (uint8_t)name[n]);
    return &v->missing[h % DIR_VIEW_SLOTS];
}

struct dir_view_moment dir_view_moment_locked(struct dir_view *v, uint64_t dir)
{
    return (struct dir_view_moment){ .since = cache_guard_moment(v->guard),
                                     .changes = v->changes,
                                     .made = slot_of(v, dir)->made,
                                     .notes = v->notes };
}

struct dir_view_moment dir_view_moment(struct dir_view *v, uint64_t dir)
{
    if (v == NULL)
        return (struct dir_view_moment){ 0 };
    VS_LOCK_SCOPE(&v->lock);
    return dir_view_moment_locked(v, dir);
}

bool dir_view_is_valid(const struct dir_view *v, const struct dir_view_moment *m, uint64_t dir,
                       const char *name, size_t len, uint64_t ino)
{
    return v->changing == 0 && m->changes == v->changes &&
           (name == NULL || cache_guard_name(v->guard, dir, name, len, m->since)) &&
           (ino == 0 || cache_guard_inode(v->guard, ino, m->since));
}

/* ---- attributes of directories ---- */

/* Use the slot for this directory. False: the slot belongs to another directory in which files are
 * being created. */
static bool slot_take(struct dir_slot *s, uint64_t dir)
{
    if (s->ino == dir)
        return true;
    if (s->making > 0)
        return false;
    *s = (struct dir_slot){ .ino = dir, .made = s->made + 1 };
    return true;
}

void dir_view_cache_attr(struct dir_view *v, const struct dir_view_moment *m,
                         const struct ns_attr *dir)
{
    struct dir_slot *s;

    if (v == NULL || !S_ISDIR(dir->mode))
        return;
    VS_LOCK_SCOPE(&v->lock);
    s = slot_of(v, dir->ino);
    if (!dir_view_is_valid(v, m, 0, NULL, 0, 0) || s->made != m->made || !slot_take(s, dir->ino))
        return;
    s->attr = *dir;
    s->known = true;
    s->unsure = s->making > 0; /* It is unknown whether `attr` includes the new file. */
    s->moment = *m;
}

bool dir_view_attr(struct dir_view *v, uint64_t dir, struct ns_attr *ret, uint64_t *ret_since)
{
    struct dir_slot *s;

    if (v == NULL)
        return false;
    VS_LOCK_SCOPE(&v->lock);
    s = slot_of(v, dir);
    if (s->ino != dir || !s->known || (s->unsure && s->making == 0) ||
        !dir_view_is_valid(v, &s->moment, 0, NULL, 0, dir))
        return false;
    *ret = s->attr;
    *ret_since = s->moment.since;
    return true;
}

/* ---- missing names ---- */

void dir_view_missing(struct dir_view *v, const struct dir_view_moment *m, uint64_t dir,
                      const char *name, size_t len)
{
    struct missing_slot *s;

    if (v == NULL || len > NS_NAME_BYTES_MAX)
        return;
    VS_LOCK_SCOPE(&v->lock);
    s = missing_of(v, dir, name, len);
    s->dir = dir;
    s->moment = *m;
    s->until_ns = vs_now_ns(v->clock) + DIR_VIEW_ABSENT_NS;
    s->len = (uint8_t)len;
    memcpy(s->name, name, len);
}

bool dir_view_take_missing(struct dir_view *v, uint64_t dir, const char *name, size_t len)
{
    struct missing_slot *s;

    if (v == NULL || len > NS_NAME_BYTES_MAX)
        return false;
    VS_LOCK_SCOPE(&v->lock);
    s = missing_of(v, dir, name, len);
    if (s->dir != dir || s->len != len || memcmp(s->name, name, len) != 0)
        return false;
    s->dir = 0;
    return vs_now_ns(v->clock) < s->until_ns && dir_view_is_valid(v, &s->moment, dir, name, len, 0);
}

/* ---- changes by this mount ---- */

static enum dir_view_change change_kind(const struct ns_entry *e, bool is_file)
{
    switch (e->kind) {
    case NS_E_CREATE:
        return S_ISREG(e->attr.mode) ? DIR_VIEW_MAKES : DIR_VIEW_ANY;
    case NS_E_SETATTR:
    case NS_E_SETXATTR:
    case NS_E_REMOVEXATTR:
        return is_file || e->ino == NS_INO_COPY ? DIR_VIEW_NOTHING : DIR_VIEW_ANY;
    case NS_E_LINK:
    case NS_E_UNLINK:
    case NS_E_RMDIR:
    case NS_E_RENAME:
    case NS_E_PUBLISH:
    case NS_E_TRASH:
        return DIR_VIEW_ANY;
    default:
        return DIR_VIEW_NOTHING;
    }
}

bool dir_view_may_change_names(const struct ns_entry *e)
{
    /* The attributes of a directory are not part of its listing, so it counts as a file here. */
    return change_kind(e, true) != DIR_VIEW_NOTHING;
}

enum dir_view_change dir_view_begin(struct dir_view *v, const struct ns_entry *e, bool is_file)
{
    enum dir_view_change what = v != NULL ? change_kind(e, is_file) : DIR_VIEW_NOTHING;
    struct dir_slot *s;

    if (what == DIR_VIEW_NOTHING)
        return what;
    VS_LOCK_SCOPE(&v->lock);
    s = slot_of(v, e->parent);
    if (what == DIR_VIEW_MAKES && slot_take(s, e->parent)) {
        s->making++;
        return what;
    }
    v->changing++; /* This also counts a create whose directory got no slot. */
    v->changes++;
    return DIR_VIEW_ANY;
}

static bool is_later(struct ns_time a, struct ns_time b)
{
    return a.s > b.s || (a.s == b.s && a.ns > b.ns);
}

/* A create was answered: with success, an error, or -VS_EDOWN, after which it is unknown whether it
 * was carried out. */
static void slot_made(struct dir_slot *s, const struct ns_entry *e, const struct ns_answer *a)
{
    VS_ASSERT(s->making > 0 && s->ino == e->parent);
    s->making--;
    s->made++;
    s->unsure = s->unsure || s->making > 0;
    if (a->status == -VS_EDOWN)
        s->known = false;
    if (a->status < 0 || !s->known)
        return;
    s->attr.size += a->replaced.ino == 0;
    s->attr.flags &= ~(uint32_t)NS_F_DIR_TIMES;
    if (s->unsure && !is_later(e->now, s->attr.mtime))
        return;
    s->attr.mtime = s->attr.ctime = e->now;
}

static void note_inode(struct dir_view *v, uint64_t ino)
{
    if (ino != 0)
        *dir_view_noted(v, ino) = ++v->notes;
}

void dir_view_end(struct dir_view *v, enum dir_view_change what, const struct ns_entry *e,
                  const struct ns_answer *a)
{
    if (v == NULL)
        return;
    VS_LOCK_SCOPE(&v->lock);
    VS_ASSERT(what != DIR_VIEW_ANY || v->changing > 0);
    v->changing -= what == DIR_VIEW_ANY;
    if (what == DIR_VIEW_MAKES)
        slot_made(slot_of(v, e->parent), e, a);
    /* Without an answer it is unknown which file a create has replaced. */
    if (what == DIR_VIEW_ANY || (what == DIR_VIEW_MAKES && a->status == -VS_EDOWN)) {
        v->changes++;
        dir_view_ahead_clear(v); /* So `rm` or `mv` of many files prefetches nothing. */
        return;
    }
    note_inode(v, e->ino);
    note_inode(v, e->parent);
    note_inode(v, a->replaced.ino);
}
