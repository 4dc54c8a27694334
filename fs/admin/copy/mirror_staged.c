/* mirror_staged: see the header. */
#include "fs/admin/copy/mirror_staged.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "fs/admin/copy/file.h"
#include "fs/admin/copy/mirror_paths.h"
#include "fs/admin/copy/rules.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define NAMELESS_PREFIX "staged-"

static const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

static int open_parent(int root, const char *path)
{
    VS_AUTO_FREE char *parent = strndup(path, (size_t)(base_name(path) - path));

    return parent != NULL ? copy_open_directory(root, parent, false) : -ENOMEM;
}

/* ---- listing ---- */

static int add(struct mirror_staged_list *list, const char *name, const char *path, uint8_t flags)
{
    struct mirror_staged s = { .is_wanted = (flags & MIRROR_PATH_WANTED) != 0,
                               .is_damage = (flags & MIRROR_PATH_DAMAGED) != 0 };

    if (vs_array_room(list->entries, list->count, list->cap) < 0)
        return -ENOMEM;
    snprintf(s.name, sizeof(s.name), "%s", name);
    s.path = strdup(path);
    if (s.path == NULL)
        return -ENOMEM;
    list->entries[list->count++] = s;
    return 0;
}

static int compare_inodes(const void *a, const void *b)
{
    const struct mirror_path *x = a, *y = b;

    return (x->inode > y->inode) - (x->inode < y->inode);
}

/* `paths` is sorted by inode. A file without a directory goes to the top. */
static int add_file(struct mirror_staged_list *list, int root, const struct mirror_paths *paths,
                    const char *name)
{
    const struct mirror_path key = { .inode = mirror_version_parse(name).inode };
    const struct mirror_path *e = NULL, *end = NULL;
    const size_t before = list->count;
    char nameless[COPY_NAME_BYTES];
    int r = 0;

    if (paths->count > 0) {
        e = bsearch(&key, paths->entries, paths->count, sizeof(key), compare_inodes);
        end = paths->entries + paths->count;
    }
    while (e != NULL && e > paths->entries && e[-1].inode == key.inode)
        e--;
    for (; r == 0 && e != NULL && e < end && e->inode == key.inode; e++) {
        VS_AUTO_FD int parent = -1;

        if (e->type == 'd' || (e->flags & (MIRROR_PATH_WANTED | MIRROR_PATH_FORMER)) == 0)
            continue;
        parent = open_parent(root, e->path);
        if (parent >= 0)
            r = add(list, name, e->path, e->flags);
        else
            r = add(list, name, base_name(e->path), 0);
    }
    if (r < 0 || list->count > before)
        return r;
    snprintf(nameless, sizeof(nameless), NAMELESS_PREFIX "%.*s", MIRRORS_IDENTITY_BYTES, name);
    return add(list, name, nameless, 0);
}

static int compare_staged(const void *a, const void *b)
{
    const struct mirror_staged *x = a, *y = b;
    const struct mirror_version u = mirror_version_parse(x->name);
    const struct mirror_version v = mirror_version_parse(y->name);
    const int order = strcmp(x->path, y->path);

    if (order != 0)
        return order;
    if (x->is_wanted != y->is_wanted)
        return y->is_wanted - x->is_wanted;
    if (u.version != v.version)
        return u.version > v.version ? -1 : 1;
    return strcmp(x->name, y->name);
}

/* Whether the mirror has made the file at the path of `s`, and that is the older one. */
static bool has_older_copy(int root, const char *id, const struct mirror_staged *s)
{
    const struct mirror_version staged = mirror_version_parse(s->name);
    char origin[MIRRORS_IDENTITY_BYTES];
    struct mirror_version placed;
    struct stat st;
    VS_AUTO_FD int dir = open_parent(root, s->path);
    VS_AUTO_FD int fd = dir < 0 ? dir : copy_open(dir, base_name(s->path), &st);

    if (fd < 0 || S_ISDIR(st.st_mode))
        return false;
    if (!S_ISREG(st.st_mode))
        return true;
    if (!mirror_origin(id, fd, origin))
        return false;
    placed = mirror_version_parse(origin);
    return placed.inode != staged.inode || placed.version < staged.version;
}

static int is_identity(const struct dirent *d)
{
    return d->d_name[0] != '.' && strlen(d->d_name) < MIRRORS_IDENTITY_BYTES;
}

int mirror_staged_load(int root, const char *id, struct mirror_staged_list *ret)
{
    VS_AUTO_FD int state = copy_open_directory(root, COPY_MIRROR_DIRECTORY, false);
    VS_AUTO_FREE struct dirent **names = NULL;
    struct mirror_paths paths = { 0 };
    VS_AUTO_FD int dir = state < 0 ? state : copy_open_directory(state, MIRROR_STAGED_NAME, false);
    int count, r = 0;

    if (dir < 0)
        return dir == -ENOENT ? 0 : dir;
    count = scandirat(dir, ".", &names, is_identity, NULL);
    if (count < 0)
        return -errno;
    /* Without their paths the files are still worth having. */
    if (count > 0 && mirror_paths_load(state, &paths) < 0)
        mirror_paths_close(&paths);
    if (paths.count > 0)
        qsort(paths.entries, paths.count, sizeof(*paths.entries), compare_inodes);
    for (int i = 0; i < count; i++) {
        if (r == 0)
            r = add_file(ret, root, &paths, names[i]->d_name);
        free(names[i]);
    }
    mirror_paths_close(&paths);
    if (ret->count > 0)
        qsort(ret->entries, ret->count, sizeof(*ret->entries), compare_staged);
    for (size_t i = 0; i < ret->count; i++) {
        struct mirror_staged *s = &ret->entries[i];
        const bool is_newest = i == 0 || strcmp(s[-1].path, s->path) != 0;

        s->displaces = is_newest && s->is_wanted && !s->is_damage && has_older_copy(root, id, s);
    }
    return r;
}

void mirror_staged_close(struct mirror_staged_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        free(list->entries[i].path);
    free(list->entries);
    *list = (struct mirror_staged_list){ 0 };
}

static int compare_path(const void *path, const void *entry)
{
    return strcmp(path, ((const struct mirror_staged *)entry)->path);
}

const struct mirror_staged *mirror_staged_displacing(const struct mirror_staged_list *list,
                                                     const char *path)
{
    const struct mirror_staged *s;

    if (list->count == 0)
        return NULL;
    s = bsearch(path, list->entries, list->count, sizeof(*s), compare_path);
    while (s != NULL && s > list->entries && strcmp(s[-1].path, path) == 0)
        s--;
    return s != NULL && s->displaces ? s : NULL;
}

/* ---- releasing ---- */

static int link_into_tree(int root, int stage, const struct mirror_staged *s)
{
    VS_AUTO_FD int dir = open_parent(root, s->path);
    const char *wanted = base_name(s->path);
    char name[COPY_NAME_BYTES];
    int r = -EEXIST;

    if (dir < 0)
        return dir;
    mirror_make_writable(dir);
    for (unsigned number = 2; s->displaces && r == -EEXIST && number <= COPY_NUMBER_MAX; number++) {
        copy_numbered_name(wanted, number, name);
        r = copy_rename(dir, wanted, name);
    }
    r = -EEXIST;
    for (unsigned number = 1; r == -EEXIST && number <= COPY_NUMBER_MAX; number++) {
        copy_numbered_name(wanted, number, name);
        r = linkat(stage, s->name, dir, name, 0) < 0 ? -errno : 0;
    }
    return r == 0 && fsync(dir) < 0 ? -errno : r;
}

int mirror_staged_release(int root, const char *id)
{
    VS_AUTO_FD int stage = copy_open_directory(root, MIRROR_STAGED_PATH, false);
    struct mirror_staged_list list = { 0 };
    int r = mirror_staged_load(root, id, &list);

    for (size_t i = 0; r == 0 && i < list.count; i++)
        r = link_into_tree(root, stage, &list.entries[i]);
    /* Each of them now has a durable name in the tree. */
    for (size_t i = 0; r == 0 && i < list.count; i++)
        if (unlinkat(stage, list.entries[i].name, 0) < 0 && errno != ENOENT)
            r = -errno;
    mirror_staged_close(&list);
    return r;
}
