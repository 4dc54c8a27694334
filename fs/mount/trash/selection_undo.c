/* selection_undo: selects for a plain undo, from the events since its cut.
 *
 * Happy path: a changed name shows whether it is in the scope (fs/mount/trash/past/scope.h). An
 * attribute has no path, and content may have been written through another hard link, so for those
 * the directories of the scope are listed. */
#include "common/base/array.h"
#include "common/base/list.h"
#include "fs/mount/trash/past/scope.h"
#include "fs/mount/trash/selection.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct changes {
    struct selection *s;
    struct folders folders;
    /* By the hashes of names, so it may be larger than that of the planner, but never smaller. */
    struct scope scope;
    void *parts; /* an inode set of the hashes of the names in PATH */
    struct trash_events names;
    struct trash_lookup near; /* the changes since the cut that may be in the scope */
    void *present;            /* an inode set: what has a name in the scope now */
    uint64_t *unlisted;
    size_t unlisted_count, unlisted_cap;
    int error; /* of a lookup during a listing */
};

/* ---- the scope ---- */

static uint32_t hash_of(struct scope *scope, const char *text, size_t len)
{
    return trash_index_name(vs_container_of(scope, struct changes, scope)->s->p->index, text, len);
}

/* This spares the scope the directories of all other folders. An unknown path passes. */
static bool is_near(const struct changes *c, const struct trash_path *path)
{
    return folders_cover(&c->folders, path) || folders_lead_through(&c->folders, path);
}

static int look_up_near(struct changes *c)
{
    static const enum trash_key_kind kinds[] = { TRASH_BY_GAIN, TRASH_BY_LOSS, TRASH_BY_MOVE };
    int r = 0;

    if (folders_cover_all(&c->folders))
        trash_lookup_add_all(&c->near);
    for (size_t n = 0; r == 0 && n < sizeof(kinds) / sizeof(kinds[0]); n++)
        r = folders_look_up_near(&c->folders, kinds[n], &c->near);
    return r;
}

static int note_name(void *arg, const struct trash_event *e, const struct trash_path *path)
{
    struct changes *c = arg;

    if (e->links == 0 || !is_near(c, path))
        return 0;
    if (!e->is_dir && !inode_set_has(&c->parts, e->name))
        return 0;
    if (vs_array_room(c->names.v, c->names.count, c->names.cap) < 0)
        return -ENOMEM;
    c->names.v[c->names.count++] = *e;
    return 0;
}

static int find_scope(struct changes *c)
{
    struct plan *p = c->s->p;
    struct past_name *names;
    int r = folders_find_scope(c->s, &c->folders);

    for (size_t at = 0, len; r >= 0 && at < p->path_len; at += len + 1) {
        len = strcspn(p->q->path + at, "/");
        r = inode_set_add(&c->parts, trash_index_name(p->index, p->q->path + at, len));
    }
    if (r >= 0)
        r = look_up_near(c);
    if (r >= 0)
        r = selection_each_event(c->s, &c->near, note_name, c);
    names = plan_alloc(p, (c->names.count + 1) * sizeof(*names));
    if (r < 0 || names == NULL)
        return r < 0 ? r : -ENOMEM;
    c->scope = (struct scope){ .live = &p->live, .names = names, .number_of = hash_of };
    c->scope.name_count = past_names(c->names.v, c->names.count, names);
    scope_open(&c->scope, p->q->path, p->path_len);
    return 0;
}

/* ---- its present files ---- */

static int note_present(struct changes *c, uint64_t ino, bool may_be_dir)
{
    int r = inode_set_add(&c->present, ino);

    if (r <= 0)
        return r;
    r = trash_lookup_add(&c->near, trash_key_inode(ino));
    if (r < 0 || !may_be_dir)
        return r;
    if (vs_array_room(c->unlisted, c->unlisted_count, c->unlisted_cap) < 0)
        return -ENOMEM;
    c->unlisted[c->unlisted_count++] = ino;
    return 0;
}

static int note_listed(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct changes *c = arg;

    (void)fs;
    (void)dir;
    c->error = note_present(c, e->attr.ino, S_ISDIR(e->attr.mode));
    return c->error;
}

static int list_scope(struct changes *c)
{
    struct plan *p = c->s->p;
    int r = 0;

    for (size_t n = 0; r == 0 && n < c->scope.root_count; n++)
        r = note_present(c, c->scope.roots[n].ino, true);
    /* These directories may have left the folder. */
    for (size_t n = 0; r == 0 && n < c->scope.name_count; n++) {
        const struct trash_event *e = &c->scope.names[n].first;

        if (e->is_dir && scope_has_directory(&c->scope, e->ino))
            r = note_present(c, e->ino, true);
    }
    while (r == 0 && c->unlisted_count > 0) {
        const uint64_t dir = c->unlisted[--c->unlisted_count];

        (void)plan_check(p, vsfs_each_name(p->fs, dir, false, note_listed, c));
        r = c->error < 0 ? c->error : p->list.error;
    }
    return r;
}

/* ---- its changes ---- */

static bool may_matter(struct changes *c, const struct trash_event *e,
                       const struct trash_path *path)
{
    if (e->links == 0)
        return inode_set_has(&c->present, e->ino) || folders_cover(&c->folders, path);
    if (!is_near(c, path))
        return false;
    /* The way to PATH leads through the directories that have had its names. */
    if (e->is_dir && inode_set_has(&c->parts, e->name))
        return true;
    if (e->is_dir && scope_has_directory(&c->scope, e->ino))
        return true;
    return scope_has_name(&c->scope, e->dir, e->name);
}

static int select_change(void *arg, const struct trash_event *e, const struct trash_path *path)
{
    struct changes *c = arg;

    return may_matter(c, e, path) ? selection_add(c->s, e->ino) : 0;
}

int selection_add_changes(struct selection *s)
{
    struct plan *p = s->p;
    struct changes c = { .s = s };
    int r;

    trash_lookup_init(&c.near, p->fs->meta, &p->state, p->cut);
    r = find_scope(&c);
    if (r == 0 && p->cut < p->state.next_seq && !folders_cover_all(&c.folders))
        r = list_scope(&c);
    if (r == 0)
        r = selection_each_event(s, &c.near, select_change, &c);
    trash_lookup_close(&c.near);
    scope_close(&c.scope);
    inode_set_clear(&c.parts);
    inode_set_clear(&c.present);
    free(c.unlisted);
    free(c.names.v);
    return r < 0 ? r : c.scope.error;
}
