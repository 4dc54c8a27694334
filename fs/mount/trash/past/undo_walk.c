/* undo_walk: finds the names of files whose records have none. An attribute has no path, and
 * content may have been written through a handle or another hard link.
 *
 * Pure. */
#include "fs/mount/trash/past/undo_impl.h"
#include <string.h>
#include <sys/stat.h>

struct walk {
    struct undo *u;
    uint64_t dir;
    char path[TRASH_PATH_BYTES_MAX];
    size_t len;
};

static bool is_over(const struct undo *u)
{
    return u->walks_left == 0 || u->list->error < 0;
}

/* `w->path` is the path of `ino`, and ends with its name. */
static void note_name(struct walk *w, uint64_t ino, size_t name_len)
{
    struct undo *u = w->u;
    struct subject *s = undo_subject(u, ino);
    char *path = s != NULL && s->needs_walk ? action_list_alloc(u->list, w->len + 1) : NULL;
    const struct undo_name *known;

    if (path == NULL)
        return;
    known = s->names;
    memcpy(path, w->path, w->len);
    undo_add_unchanged_name(u, s,
                            &(struct trash_place){ .dir = w->dir,
                                                   .name = path + w->len - name_len,
                                                   .name_len = name_len,
                                                   .path = path,
                                                   .path_len = w->len });
    /* A file that passes its names to another one needs all of them. */
    if (s->names != known && s->content.holder == s->ino) {
        s->needs_walk = false;
        u->walks_left--;
    }
}

static undo_name_fn walk_name;

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the length of the path */
static void walk_directory(struct walk *w, uint64_t ino)
{
    struct undo *u = w->u;
    const uint64_t above = w->dir;

    if (is_over(u) || ino == NS_INO_INBOX || !scope_visit(&u->scope, ino) ||
        !u->live->may_list(u->live, ino))
        return;
    w->dir = ino;
    u->live->each_name(u->live, ino, walk_name, w);
    w->dir = above;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static bool walk_name(void *arg, uint64_t ino, uint32_t mode, const char *name, size_t len)
{
    struct walk *w = arg;
    const size_t before = w->len;

    if (before + 1 + len > sizeof(w->path))
        return false;
    if (before > 0)
        w->path[w->len++] = '/';
    memcpy(w->path + w->len, name, len);
    w->len += len;
    note_name(w, ino, len);
    if (S_ISDIR(mode))
        walk_directory(w, ino);
    w->len = before;
    return is_over(w->u);
}

static void set_path(struct walk *w, const char *path, size_t len)
{
    w->len = len <= sizeof(w->path) ? len : 0;
    if (w->len > 0)
        memcpy(w->path, path, w->len);
}

static void walk_root(struct walk *w, const struct scope_root *root)
{
    struct undo *u = w->u;
    size_t name_len = 0;
    struct ns_attr attr;

    set_path(w, u->q->path, u->q->path_len);
    while (name_len < w->len && w->path[w->len - name_len - 1] != '/')
        name_len++;
    w->dir = root->dir;
    if (u->live->tree.getattr(&u->live->tree, root->ino, &attr) < 0)
        return;
    note_name(w, root->ino, name_len);
    if (S_ISDIR(attr.mode))
        walk_directory(w, root->ino);
}

void undo_walk(struct undo *u)
{
    struct walk w = { .u = u };

    for (size_t n = 0; n < u->scope.root_count && !is_over(u); n++)
        walk_root(&w, &u->scope.roots[n]);
    /* These directories may have left the folder. */
    for (const struct subject *s = u->subjects; s != NULL && !is_over(u); s = s->hh.next)
        for (const struct undo_name *n = s->names; s->events->is_dir && n != NULL; n = n->next)
            if (n->existed && n->is_inside) {
                set_path(&w, n->at.path, n->at.path_len);
                walk_directory(&w, s->ino);
            }
}
