/* selection_losses: selects for every command but a plain undo.
 *
 * Happy path: the renames of directories, taken back from the newest on, give the paths that PATH
 * and the directories below it have had. All paths are hashes (trash_index_path()). If there are
 * too many of them, shorter ones stand in. */
#include "common/base/array.h"
#include "common/base/file_kind.h"
#include "fs/mount/trash/selection.h"
#include <stdlib.h>
#include <string.h>

#define FOLDERS_MAX 64

struct folders {
    uint64_t v[FOLDERS_MAX];
    size_t count;
};

struct losses {
    struct selection *s;
    struct folders folders;
    struct trash_events moves; /* of directories: the old path, then the new one */
    bool names_video;
    uint32_t last_part; /* hash of the name in PATH */
    void *video_dirs;   /* an inode set: where a video has had that name */
};

/* ---- earlier paths ---- */

static bool folders_cover(const struct folders *f, uint64_t path)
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

static int find_folders(struct losses *l)
{
    const struct plan *p = l->s->p;
    int r = selection_each_unindexed(l->s, 0, note_move, &l->moves);

    if (r == 0)
        r = selection_each_found(l->s, TRASH_BY_FOLDER, TRASH_MOVED_DIRECTORIES, note_move,
                                 &l->moves);
    folders_add(&l->folders, trash_index_path(p->index, p->q->path, p->path_len));
    for (size_t n = l->moves.count; r == 0 && n >= 2; n -= 2)
        folders_take_back(&l->folders, l->moves.v[n - 2].path, l->moves.v[n - 1].path);
    return r;
}

/* ---- their losses ---- */

/* A video returns with the sidecars that were deleted beside it. */
static int select_sibling(void *arg, const struct trash_event *e)
{
    struct losses *l = arg;
    const bool is_sibling = e->kind == TRASH_REMOVED && inode_set_has(&l->video_dirs, e->dir);

    return is_sibling ? selection_add(l->s, e->ino) : 0;
}

static int select_loss(void *arg, const struct trash_event *e)
{
    struct losses *l = arg;
    const bool loses_name = e->links < 0 && !e->is_dir;
    const bool is_former_name = loses_name && l->s->p->q->verb == TRASH_RESTORE;
    int r;

    if (e->kind != TRASH_REMOVED && e->kind != TRASH_REWRITTEN && !is_former_name)
        return 0;
    if (!folders_cover(&l->folders, e->path))
        return 0;
    r = selection_add(l->s, e->ino);
    if (r == 0 && l->names_video && loses_name && e->name == l->last_part)
        r = inode_set_add(&l->video_dirs, e->dir);
    return r > 0 ? selection_each_found(l->s, TRASH_BY_DIR, e->dir, select_sibling, l) : r;
}

static int select_in_folders(struct losses *l)
{
    int r;

    if (folders_cover(&l->folders, 0))
        return selection_each_event(l->s, 0, select_loss, l);
    r = selection_each_unindexed(l->s, 0, select_loss, l);
    for (size_t n = 0; r == 0 && n < l->folders.count; n++)
        r = selection_each_found(l->s, TRASH_BY_FOLDER, l->folders.v[n], select_loss, l);
    return r;
}

int selection_add_losses(struct selection *s)
{
    struct plan *p = s->p;
    const char *slash = memrchr(p->q->path, '/', p->path_len);
    const char *name = slash != NULL ? slash + 1 : p->q->path;
    const enum file_kind kind = file_kind_of(name, strlen(name));
    const bool restores = p->q->verb == TRASH_RESTORE;
    /* An entry may have another name than its owner knew. */
    const bool may_be_video =
        kind == FILE_KIND_VIDEO || (kind == FILE_KIND_OTHER && p->q->id_count > 0);
    struct losses l = { .s = s,
                        .names_video = restores && may_be_video,
                        .last_part = trash_index_name(p->index, name, strlen(name)) };
    struct trash_place place;
    struct ns_attr file;
    int r = find_folders(&l);

    if (r == 0 && restores && plan_resolve(p, p->q->path, p->path_len, &place, &file) == 0)
        r = selection_add(s, file.ino);
    if (r == 0)
        r = select_in_folders(&l);
    if (r == 0 && l.video_dirs != NULL)
        r = selection_each_unindexed(s, 0, select_sibling, &l);
    inode_set_clear(&l.video_dirs);
    free(l.moves.v);
    return r;
}
