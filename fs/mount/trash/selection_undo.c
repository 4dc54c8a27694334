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
    bool has_nameless;
    void *present; /* an inode set: what has a name in the scope now */
    uint64_t *unlisted;
    size_t unlisted_count, unlisted_cap;
};

/* ---- the scope ---- */

static uint32_t hash_of(struct scope *scope, const char *text, size_t len)
{
    return trash_index_name(vs_container_of(scope, struct changes, scope)->s->p->index, text, len);
}

/* This spares the scope the directories of all other folders. An unknown path passes. */
static bool is_near(const struct changes *c, const struct trash_event *e)
{
    return folders_cover(&c->folders, e->path) || folders_lead_through(&c->folders, e->path);
}

static int note_name(void *arg, const struct trash_event *e)
{
    struct changes *c = arg;

    c->has_nameless = c->has_nameless || e->links == 0;
    if (e->links == 0 || !is_near(c, e))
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
        r = selection_each_event(c->s, p->cut, note_name, c);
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
    const int r = inode_set_add(&c->present, ino);

    if (r <= 0 || !may_be_dir)
        return r < 0 ? r : 0;
    if (vs_array_room(c->unlisted, c->unlisted_count, c->unlisted_cap) < 0)
        return -ENOMEM;
    c->unlisted[c->unlisted_count++] = ino;
    return 0;
}

static int note_listed(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    (void)fs;
    (void)dir;
    return note_present(arg, e->attr.ino, S_ISDIR(e->attr.mode));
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
        r = p->list.error;
    }
    return r;
}

/* ---- its changes ---- */

static bool may_matter(struct changes *c, const struct trash_event *e)
{
    if (e->links == 0)
        return inode_set_has(&c->present, e->ino) || folders_cover(&c->folders, e->path);
    if (!is_near(c, e))
        return false;
    /* The way to PATH leads through the directories that have had its names. */
    if (e->is_dir && inode_set_has(&c->parts, e->name))
        return true;
    if (e->is_dir && scope_has_directory(&c->scope, e->ino))
        return true;
    return scope_has_name(&c->scope, e->dir, e->name);
}

static int select_change(void *arg, const struct trash_event *e)
{
    struct changes *c = arg;

    return may_matter(c, e) ? selection_add(c->s, e->ino) : 0;
}

int selection_add_changes(struct selection *s)
{
    struct plan *p = s->p;
    struct changes c = { .s = s };
    int r = find_scope(&c);

    if (r == 0 && c.has_nameless && !c.scope.is_whole)
        r = list_scope(&c);
    if (r == 0)
        r = selection_each_event(s, p->cut, select_change, &c);
    scope_close(&c.scope);
    inode_set_clear(&c.parts);
    inode_set_clear(&c.present);
    free(c.unlisted);
    free(c.names.v);
    return r < 0 ? r : c.scope.error;
}
