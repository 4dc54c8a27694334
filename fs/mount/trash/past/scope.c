/* scope: see the header. */
#include "fs/mount/trash/past/scope.h"
#include "common/base/array.h"
#include "common/base/mutant.h"
#include "common/base/table.h"
#include <string.h>

enum side { SIDE_UNKNOWN, SIDE_INSIDE, SIDE_OUTSIDE };

struct scope_dir {
    uint64_t ino;
    uint64_t parents[2]; /* now and at the cut; 0: none, or the same */
    enum side side;
    bool has_parents, is_queued, is_visited;
    UT_hash_handle hh;
};

/* NULL sets s->error. */
static struct scope_dir *dir_of(struct scope *s, uint64_t ino)
{
    struct scope_dir *d;

    HASH_FIND(hh, s->dirs, &ino, sizeof(ino), d);
    if (d != NULL)
        return d;
    d = calloc(1, sizeof(*d));
    if (d != NULL)
        d->ino = ino;
    if (d != NULL && vs_table_add(s->dirs, ino, sizeof(d->ino), d))
        return d;
    free(d);
    s->error = -ENOMEM;
    return NULL;
}

/* ---- the roots ---- */

static void add_root(struct scope *s, size_t first, struct scope_root root)
{
    for (size_t n = first; n < s->root_count; n++)
        if (s->roots[n].ino == root.ino && s->roots[n].dir == root.dir)
            return;
    if (vs_array_room(s->roots, s->root_count, s->root_cap) < 0)
        s->error = -ENOMEM;
    else
        s->roots[s->root_count++] = root;
}

static bool is_root(const struct scope *s, size_t count, uint64_t ino)
{
    for (size_t n = 0; n < count; n++)
        if (s->roots[n].ino == ino)
            return true;
    return false;
}

/* Replace the roots by the inodes that have had this name in one of them. */
static void descend(struct scope *s, const char *name, size_t len)
{
    const size_t parents = s->root_count;

    s->last_part = s->number_of(s, name, len);
    for (size_t n = 0; n < parents; n++) {
        const uint64_t dir = s->roots[n].ino;
        struct ns_attr attr;

        if (s->live->lookup(s->live, dir, name, len, &attr) == 0)
            add_root(s, parents, (struct scope_root){ attr.ino, dir });
    }
    for (size_t n = 0; n < s->name_count; n++) {
        const struct trash_event *e = &s->names[n].first;

        if (e->name == s->last_part && is_root(s, parents, e->dir))
            add_root(s, parents, (struct scope_root){ e->ino, e->dir });
    }
    s->root_count -= parents;
    memmove(s->roots, s->roots + parents, s->root_count * sizeof(*s->roots));
}

void scope_open(struct scope *s, const char *path, size_t len)
{
    s->is_whole = len == 0;
    add_root(s, 0, (struct scope_root){ NS_INO_ROOT, NS_INO_ROOT });
    for (size_t at = 0; at < len && s->root_count > 0;) {
        const char *slash = memchr(path + at, '/', len - at);
        const size_t end = slash != NULL ? (size_t)(slash - path) : len;

        descend(s, path + at, end - at);
        at = end + 1;
    }
    for (size_t n = 0; n < s->root_count; n++) {
        struct scope_dir *d = dir_of(s, s->roots[n].ino);

        if (d != NULL)
            d->side = SIDE_INSIDE;
    }
}

void scope_close(struct scope *s)
{
    struct scope_dir *d = s->dirs;

    HASH_CLEAR(hh, s->dirs);
    while (d != NULL) {
        struct scope_dir *next = d->hh.next;

        free(d);
        d = next;
    }
    free(s->roots);
    free((void *)s->queue);
    s->roots = NULL;
    s->queue = NULL;
}

/* ---- directories ---- */

static void find_parents(struct scope *s, struct scope_dir *d)
{
    const struct past_name *name = past_names_of(s->names, s->name_count, d->ino);
    struct ns_attr attr;

    d->has_parents = true;
    if (d->ino == NS_INO_ROOT)
        return;
    if (s->live->getattr(s->live, d->ino, &attr) == 0 && attr.nlink > 0)
        d->parents[0] = attr.parent;
    for (; name < s->names + s->name_count && name->first.ino == d->ino; name++)
        if (name->existed && PX_MUTANT != 77)
            d->parents[1] = name->first.dir;
}

static void enqueue(struct scope *s, uint64_t ino)
{
    struct scope_dir *d = ino != 0 ? dir_of(s, ino) : NULL;

    if (d == NULL || d->is_queued || d->side == SIDE_OUTSIDE)
        return;
    if (vs_array_room(s->queue, s->queue_count, s->queue_cap) < 0) {
        s->error = -ENOMEM;
        return;
    }
    d->is_queued = true;
    s->queue[s->queue_count++] = d;
}

/* The parents of both times together can form a cycle, so this searches a graph. */
bool scope_has_directory(struct scope *s, uint64_t ino)
{
    bool is_inside = s->is_whole;

    s->queue_count = 0;
    if (!is_inside)
        enqueue(s, ino);
    for (size_t n = 0; n < s->queue_count && !is_inside; n++) {
        struct scope_dir *d = s->queue[n];

        is_inside = d->side == SIDE_INSIDE;
        if (!is_inside && !d->has_parents)
            find_parents(s, d);
        for (unsigned k = 0; k < 2 && !is_inside; k++)
            enqueue(s, d->parents[k]);
    }
    for (size_t n = 0; n < s->queue_count; n++) {
        s->queue[n]->is_queued = false;
        if (!is_inside || n == 0)
            s->queue[n]->side = is_inside ? SIDE_INSIDE : SIDE_OUTSIDE;
    }
    return is_inside;
}

bool scope_has_name(struct scope *s, uint64_t dir, uint32_t name)
{
    for (size_t n = 0; name == s->last_part && n < s->root_count; n++)
        if (s->roots[n].dir == dir)
            return true;
    return scope_has_directory(s, dir) || PX_MUTANT == 78;
}

bool scope_visit(struct scope *s, uint64_t ino)
{
    struct scope_dir *d = dir_of(s, ino);
    const bool is_first = d != NULL && !d->is_visited;

    if (d != NULL)
        d->is_visited = true;
    return is_first;
}
