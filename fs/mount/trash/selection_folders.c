/* selection_folders: the paths that PATH and the directories below it have had.
 *
 * Happy path: they follow from the renames of directories. If there are too many of them, shorter
 * ones stand in. */
#include "common/base/array.h"
#include "fs/mount/trash/selection.h"
#include <stdlib.h>
#include <string.h>

bool folders_cover(const struct folders *f, uint64_t path)
{
    for (size_t n = 0; n < f->count; n++)
        if (trash_path_may_be_within(path, f->v[n]))
            return true;
    return false;
}

/* Replace the deepest paths by their parents. */
static void folders_shorten(struct folders *f)
{
    const struct folders all = *f;
    unsigned deepest = 1;

    for (size_t n = 0; n < all.count; n++)
        if (trash_path_depth(all.v[n]) > deepest)
            deepest = trash_path_depth(all.v[n]);
    f->count = 0;
    for (size_t n = 0; n < all.count; n++) {
        const uint64_t shorter = trash_path_shorten(all.v[n], deepest - 1);

        if (!folders_cover(f, shorter))
            f->v[f->count++] = shorter;
    }
}

static void folders_add(struct folders *f, uint64_t path)
{
    if (folders_cover(f, path))
        return;
    while (f->count == FOLDERS_MAX)
        folders_shorten(f);
    f->v[f->count++] = path;
}

/* Add the paths that those at, above or below the directory `to` have while that is at `from`. */
static void folders_take_back(struct folders *f, uint64_t from, uint64_t to)
{
    const struct folders later = *f;

    if (folders_cover(&later, to)) {
        folders_add(f, from);
        return;
    }
    for (size_t n = 0; n < later.count; n++)
        if (trash_path_may_be_within(later.v[n], to))
            folders_add(f, trash_path_move(later.v[n], to, from));
}

/* Each rename has two events: the old path, then the new one. */
static int note_move(void *arg, const struct trash_event *e)
{
    struct trash_events *moves = arg;

    if (!e->is_dir || e->kind != TRASH_RENAMED)
        return 0;
    if (vs_array_room(moves->v, moves->count, moves->cap) < 0)
        return -ENOMEM;
    moves->v[moves->count++] = *e;
    return 0;
}

static int find_moves(struct selection *s, uint64_t from, struct trash_events *ret)
{
    const int r = selection_each_unindexed(s, from, note_move, ret);

    if (r < 0)
        return r;
    return selection_each_found(s, TRASH_BY_FOLDER, TRASH_MOVED_DIRECTORIES, note_move, ret);
}

static struct folders folders_of_path(const struct plan *p)
{
    return (struct folders){ .v = { trash_index_path(p->index, p->q->path, p->path_len) },
                             .count = 1 };
}

int folders_find(struct selection *s, struct folders *ret)
{
    struct trash_events moves = { 0 };
    const int r = find_moves(s, 0, &moves);

    *ret = folders_of_path(s->p);
    for (size_t n = moves.count; r == 0 && n >= 2; n -= 2)
        folders_take_back(ret, moves.v[n - 2].path, moves.v[n - 1].path);
    free(moves.v);
    return r;
}

/* The scope mixes the parents of two times, so the renames count in any order and direction. Each
 * round covers more paths than the one before, so the rounds end. */
int folders_find_scope(struct selection *s, struct folders *ret)
{
    struct trash_events moves = { 0 };
    const int r = find_moves(s, s->p->cut, &moves);
    struct folders before = { .count = 0 };

    *ret = folders_of_path(s->p);
    while (r == 0 && memcmp(&before, ret, sizeof(before)) != 0) {
        before = *ret;
        for (size_t n = moves.count; n >= 2 && moves.v[n - 1].seq >= s->p->cut; n -= 2) {
            folders_take_back(ret, moves.v[n - 2].path, moves.v[n - 1].path);
            folders_take_back(ret, moves.v[n - 1].path, moves.v[n - 2].path);
        }
    }
    free(moves.v);
    return r;
}

bool folders_lead_through(const struct folders *f, uint64_t path)
{
    for (size_t n = 0; n < f->count; n++)
        if (trash_path_may_be_within(f->v[n], path))
            return true;
    return false;
}
