/* tree_walk: a stack of directories, each with the page of names that is being visited. */
#include "meta/client/tree_walk.h"
#include "common/base/array.h"
#include "common/base/assert.h"

#include <string.h>
#include <sys/stat.h>

#define PAGE_NAMES 128

struct level {
    uint64_t dir, cookie;
    size_t path_len;        /* of the directory, with its trailing slash */
    struct ns_dirent *page; /* names in [next, count) are not visited yet */
    uint32_t next, count;
};

struct walker {
    const struct tree_walk *walk;
    struct level *levels;
    size_t depth, levels_cap;
    struct vs_buf path;
};

static int level_read_page(const struct tree_walk *walk, struct level *level)
{
    struct meta_req req = { .op = META_READDIR,
                            .ino = level->dir,
                            .cookie = level->cookie,
                            .with_attr = walk->with_attr,
                            .dirents_max = PAGE_NAMES };
    struct ns_dirent *shrunk;
    int r;

    free(level->page);
    level->next = level->count = 0;
    level->page = req.dirents = malloc(PAGE_NAMES * sizeof(*level->page));
    if (level->page == NULL)
        return -ENOMEM;
    r = meta_call(walk->meta, &req);
    if (r < 0 || req.dirents_count == 0)
        return r;
    level->count = req.dirents_count;
    level->cookie = level->page[level->count - 1].cookie;
    /* Otherwise a deep chain of directories would hold a whole page for each name. */
    shrunk = realloc(level->page, level->count * sizeof(*level->page));
    if (shrunk != NULL)
        level->page = shrunk;
    return 0;
}

/* 1: *ret is the next name; 0: there is none; or an error. */
static int level_next_name(const struct tree_walk *walk, struct level *level,
                           const struct ns_dirent **ret)
{
    if (level->next == level->count) {
        const int r = level_read_page(walk, level);

        if (r < 0 || level->count == 0)
            return r;
    }
    *ret = &level->page[level->next++];
    return 1;
}

int tree_walk_list(const struct tree_walk *walk, uint64_t dir)
{
    struct level level = { .dir = dir };
    struct tree_walk_entry entry = { .dir = dir, .depth = 1 };
    int r;

    while ((r = level_next_name(walk, &level, &entry.dirent)) == 1) {
        r = walk->visit(walk->arg, &entry);
        if (r != 0)
            break;
    }
    free(level.page);
    return r;
}

static int handle_listing_error(const struct tree_walk *walk, int err)
{
    const bool is_directory_gone = err == -ENOENT || err == -ENOTDIR;

    if (is_directory_gone)
        return 0;
    if (walk->on_error == NULL)
        return err;
    return walk->on_error(walk->arg, err);
}

static int enter_directory(struct walker *w, uint64_t dir)
{
    if (w->depth == TREE_WALK_DEPTH_MAX)
        return handle_listing_error(w->walk, -ELOOP);
    if (vs_array_room(w->levels, w->depth, w->levels_cap) < 0)
        return -ENOMEM;
    w->levels[w->depth++] = (struct level){ .dir = dir, .path_len = w->path.len };
    return 0;
}

static void leave_directory(struct walker *w)
{
    VS_ASSERT(w->depth > 0);
    free(w->levels[--w->depth].page);
}

static int visit_name(struct walker *w, const struct level *level, const struct ns_dirent *dirent)
{
    struct tree_walk_entry entry = { .dir = level->dir,
                                     .dirent = dirent,
                                     .path_len = level->path_len + dirent->name_len,
                                     .depth = (unsigned)w->depth };
    int r;

    w->path.len = level->path_len;
    r = vs_buf_append(&w->path, dirent->name, dirent->name_len, SIZE_MAX);
    if (r == 0)
        r = vs_buf_append(&w->path, "", 1, SIZE_MAX);
    if (r < 0)
        return r;
    entry.path = (const char *)w->path.data;
    r = w->walk->visit(w->walk->arg, &entry);
    if (r != 0 || entry.is_pruned || !S_ISDIR(dirent->attr.mode))
        return r;
    w->path.data[entry.path_len] = '/';
    return enter_directory(w, dirent->attr.ino);
}

static int walk_step(struct walker *w)
{
    struct level *level = &w->levels[w->depth - 1];
    const struct ns_dirent *dirent = NULL;
    const int r = level_next_name(w->walk, level, &dirent);

    if (r == 1)
        return visit_name(w, level, dirent);
    leave_directory(w);
    if (r < 0)
        return handle_listing_error(w->walk, r);
    return 0;
}

int tree_walk_run(const struct tree_walk *walk, uint64_t top)
{
    struct walker w = { .walk = walk };
    int r = enter_directory(&w, top);

    while (r == 0 && w.depth > 0)
        r = walk_step(&w);
    while (w.depth > 0)
        leave_directory(&w);
    free(w.levels);
    vs_buf_close(&w.path);
    return r;
}
