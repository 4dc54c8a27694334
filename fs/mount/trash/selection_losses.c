/* selection_losses: selects for every command but a plain undo, from the losses in the
 * folders that may have had the files of PATH. */
#include "common/base/file_kind.h"
#include "fs/mount/trash/selection.h"
#include <string.h>

struct losses {
    struct selection *s;
    struct folders folders;
    bool names_video;
    uint32_t last_part; /* hash of the name in PATH */
    void *video_dirs;   /* an inode set: where a video has had that name */
    struct trash_lookup in_video_dirs;
};

/* A video returns with the sidecars that were deleted beside it. */
static int select_sibling(void *arg, const struct trash_event *e, const struct trash_path *path)
{
    struct losses *l = arg;
    const bool is_sibling = e->kind == TRASH_REMOVED && inode_set_has(&l->video_dirs, e->dir);

    (void)path;
    return is_sibling ? selection_add(l->s, e->ino) : 0;
}

static int select_loss(void *arg, const struct trash_event *e, const struct trash_path *path)
{
    struct losses *l = arg;
    const bool loses_name = e->links < 0 && !e->is_dir;
    const bool is_former_name = loses_name && l->s->p->q->verb == TRASH_RESTORE;
    int r;

    if (e->kind != TRASH_REMOVED && e->kind != TRASH_REWRITTEN && !is_former_name)
        return 0;
    if (!folders_cover(&l->folders, path))
        return 0;
    r = selection_add(l->s, e->ino);
    if (r == 0 && l->names_video && loses_name && e->name == l->last_part)
        r = inode_set_add(&l->video_dirs, e->dir);
    return r > 0 ? trash_lookup_add(&l->in_video_dirs, trash_key_dir(e->dir)) : r;
}

static int select_in_folders(struct losses *l)
{
    struct plan *p = l->s->p;
    struct trash_lookup losses;
    int r = 0;

    trash_lookup_init(&losses, p->fs->meta, &p->state, 0);
    trash_lookup_init(&l->in_video_dirs, p->fs->meta, &p->state, 0);
    if (folders_cover_all(&l->folders)) /* A rewrite without a path has no such key. */
        trash_lookup_add_all(&losses);
    else
        r = folders_look_up(&l->folders, TRASH_BY_LOSS, &losses);
    if (r == 0)
        r = selection_each_event(l->s, &losses, select_loss, l);
    if (r == 0 && l->video_dirs != NULL)
        r = selection_each_event(l->s, &l->in_video_dirs, select_sibling, l);
    trash_lookup_close(&l->in_video_dirs);
    trash_lookup_close(&losses);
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
    int r = folders_find(s, &l.folders);

    if (r == 0 && restores && plan_resolve(p, p->q->path, p->path_len, &place, &file) == 0)
        r = selection_add(s, file.ino);
    if (r == 0)
        r = select_in_folders(&l);
    inode_set_clear(&l.video_dirs);
    return r;
}
