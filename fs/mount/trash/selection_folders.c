/* selection_folders: the paths that PATH and the directories below it have had.
 *
 * Happy path: they follow from the renames of directories. If there are too many of them, shorter
 * ones stand in. */
#include "common/base/array.h"
#include "fs/mount/trash/selection.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

bool folders_cover(const struct folders *f, const struct trash_path *path)
{
    for (size_t n = 0; n < f->count; n++)
        if (trash_path_may_be_within(path, &f->v[n]))
            return true;
    return false;
}

bool folders_lead_through(const struct folders *f, const struct trash_path *path)
{
    for (size_t n = 0; n < f->count; n++)
        if (trash_path_may_be_within(&f->v[n], path))
            return true;
    return false;
}

bool folders_cover_all(const struct folders *f)
{
    return folders_cover(f, &(struct trash_path){});
}

int folders_look_up(const struct folders *f, enum trash_key_kind kind, struct trash_lookup *l)
{
    int r = 0;

    for (size_t n = 0; r == 0 && n < f->count; n++)
        r = trash_lookup_add(l, trash_key_folder(kind, &f->v[n]));
    return r;
}

int folders_look_up_near(const struct folders *f, enum trash_key_kind kind, struct trash_lookup *l)
{
    int r = folders_look_up(f, kind, l);

    for (size_t n = 0; n < f->count; n++)
        for (unsigned depth = trash_path_depth(&f->v[n]); r == 0 && depth-- > 0;) {
            const struct trash_path above = trash_path_shorten(&f->v[n], depth);

            r = trash_lookup_add(l, trash_key_path(kind, &above));
        }
    return r;
}

/* ---- following the renames ---- */

/* Replace the deepest paths by their parents. */
static void folders_shorten(struct folders *f)
{
    const struct folders all = *f;
    unsigned deepest = 1;

    for (size_t n = 0; n < all.count; n++)
        if (trash_path_depth(&all.v[n]) > deepest)
            deepest = trash_path_depth(&all.v[n]);
    f->count = 0;
    for (size_t n = 0; n < all.count; n++) {
        const struct trash_path shorter = trash_path_shorten(&all.v[n], deepest - 1);

        if (!folders_cover(f, &shorter))
            f->v[f->count++] = shorter;
    }
}

static void folders_add(struct folders *f, struct trash_path path)
{
    if (folders_cover(f, &path))
        return;
    while (f->count == FOLDERS_MAX)
        folders_shorten(f);
    f->v[f->count++] = path;
}

/* Add the paths that those at, above or below the directory `to` have while that is at `from`. */
static void folders_take_back(struct folders *f, const struct trash_path *from,
                              const struct trash_path *to)
{
    const struct folders later = *f;

    if (folders_cover(&later, to)) {
        folders_add(f, *from);
        return;
    }
    for (size_t n = 0; n < later.count; n++)
        if (trash_path_may_be_within(&later.v[n], to))
            folders_add(f, trash_path_move(&later.v[n], to, from));
}

struct move {
    struct trash_path from, to;
};

/* Renames of directories, in their order. */
struct moves {
    struct move *v;
    size_t count, cap;
};

typedef void follow_fn(struct folders *f, const struct moves *moves);

static void follow_backwards(struct folders *f, const struct moves *moves)
{
    for (size_t n = moves->count; n-- > 0;)
        folders_take_back(f, &moves->v[n].from, &moves->v[n].to);
}

/* The scope mixes the parents of two times, so the renames count in any order and direction. Each
 * round covers more paths than the one before, so the rounds end. */
static void follow_both_ways(struct folders *f, const struct moves *moves)
{
    struct folders before = { .count = 0 };

    while (memcmp(&before, f, sizeof(before)) != 0) {
        before = *f;
        for (size_t n = moves->count; n-- > 0;) {
            folders_take_back(f, &moves->v[n].from, &moves->v[n].to);
            folders_take_back(f, &moves->v[n].to, &moves->v[n].from);
        }
    }
}

static int note_move(struct trash_scan *scan, const struct trash_record *t)
{
    struct moves *moves = scan->arg;

    if (!S_ISDIR(t->mode) || t->kind != TRASH_RENAMED)
        return 0;
    if (vs_array_room(moves->v, moves->count, moves->cap) < 0)
        return -ENOMEM;
    moves->v[moves->count++] =
        (struct move){ trash_path_of(t->place.path, t->place.path_len),
                       trash_path_of(t->new_place.path, t->new_place.path_len) };
    return 0;
}

/* A rename adds a folder only if it is at, above or below one that is known. So once the renames
 * near all folders have been followed, the other ones of the log would change nothing. */
static int folders_follow(struct plan *p, uint64_t from, follow_fn *follow, struct folders *ret)
{
    const struct folders asked = { .v = { trash_path_of(p->q->path, p->path_len) }, .count = 1 };
    struct moves moves = { 0 };
    struct trash_lookup near;
    int r = 0;

    *ret = asked;
    trash_lookup_init(&near, p->fs->meta, &p->state, from);
    while (!folders_cover_all(ret)) {
        const struct folders known = *ret;

        moves.count = 0;
        r = folders_look_up_near(&known, TRASH_BY_MOVE, &near);
        if (r == 0)
            r = trash_lookup_visit(&near, note_move, &moves);
        if (r < 0)
            break;
        *ret = asked;
        follow(ret, &moves);
        if (memcmp(&known, ret, sizeof(known)) == 0)
            break;
    }
    trash_lookup_close(&near);
    free(moves.v);
    return r;
}

int folders_find(struct selection *s, struct folders *ret)
{
    return folders_follow(s->p, 0, follow_backwards, ret);
}

int folders_find_scope(struct selection *s, struct folders *ret)
{
    return folders_follow(s->p, s->p->cut, follow_both_ways, ret);
}
