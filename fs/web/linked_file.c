/* linked_file: a path is only a hint. The id is checked on each descriptor that is handed out. */
#include "fs/web/linked_file.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/web/sidecar.h"
#include "fs/web/web.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

static int open_if_linked(const struct linked_file *f, int folder, const char *path, int flags)
{
    const int fd = web_open_present(folder, path, flags);
    int r = fd < 0 ? fd : caller_check_file(fd, R_OK);

    if (r == 0)
        r = file_id_check(fd, f->id);
    if (r == 0)
        return fd;
    if (fd >= 0)
        close(fd);
    return r;
}

/* Returns 0 if the file is at its `present_path`. Why it is not there is none of the holder's
 * business, so only a failure of the mount differs from -ENOENT. */
static int check_present_path(const struct linked_file *f, int folder)
{
    VS_AUTO_FD int fd = open_if_linked(f, folder, f->present_path, O_PATH);

    if (fd >= 0)
        return 0;
    return fd == -EIO || fd == -ENOTCONN ? fd : -ENOENT;
}

struct search {
    struct linked_file *file;
    uint64_t inode;
    int folder;
};

/* -EEXIST ends the walk when the file is found. */
static int try_entry(void *arg, const char *parent, const struct catalog_dir *dir,
                     const struct catalog_entry *e)
{
    struct search *s = arg;
    int r;

    (void)dir;
    if (e->inode != s->inode)
        return 0;
    snprintf(s->file->present_path, WEB_PATH_BYTES, "%s%s%s", parent, parent[0] != '\0' ? "/" : "",
             e->name);
    r = check_present_path(s->file, s->folder);
    if (r == -ENOENT) /* The entry is stale, but the file may have another name. */
        return 0;
    return r == 0 ? -EEXIST : r;
}

static int find_in_catalog(struct linked_file *f, struct catalog *c, int folder)
{
    struct search s = { .file = f, .inode = file_id_inode(f->id), .folder = folder };
    const int r = catalog_each(c, &s, try_entry);

    if (r == -EEXIST)
        return 0;
    return r < 0 ? r : -ENOENT;
}

int linked_file_find(struct linked_file *f, struct catalog *c, int folder)
{
    int r;

    VS_ASSERT(f->id[0] != '\0');
    memcpy(f->present_path, f->linked_path, sizeof(f->present_path));
    r = check_present_path(f, folder);
    if (r == -ENOENT)
        r = find_in_catalog(f, c, folder);
    if (r != -ENOENT)
        return r;
    r = catalog_refresh(c, folder);
    return r < 0 ? r : find_in_catalog(f, c, folder);
}

int linked_file_open(const struct linked_file *f, int folder, const char *path, int flags)
{
    char sidecar[WEB_PATH_BYTES];

    VS_ASSERT(f->present_path[0] != '\0');
    if (strcmp(path, f->linked_path) == 0)
        return open_if_linked(f, folder, f->present_path, flags);
    if (!sidecar_belongs_to(f->linked_path, path) ||
        !sidecar_follow(f->linked_path, f->present_path, path, sidecar, sizeof(sidecar)))
        return -ENOENT;
    return web_open_present(folder, sidecar, flags);
}
