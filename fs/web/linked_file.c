/* linked_file: a path is only a hint. The id is checked on each descriptor that is handed out. */
#include "fs/web/linked_file.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/web/sidecar.h"
#include "fs/web/web.h"
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#define ATTRIBUTE_BYTES 96

/* ---- ids ---- */

static int get_attribute(int fd, const char *name, char ret[ATTRIBUTE_BYTES])
{
    char path[WEB_FD_PATH_BYTES];
    const ssize_t len = getxattr(web_fd_path(fd, path), name, ret, ATTRIBUTE_BYTES - 1);

    if (len < 0)
        return -errno;
    ret[len] = '\0';
    return 0;
}

int file_id_get(int fd, bool with_version, char ret[FILE_ID_BYTES])
{
    char created[ATTRIBUTE_BYTES], identity[ATTRIBUTE_BYTES];
    const char *version = "";
    struct stat st;
    int r;

    if (fstat(fd, &st) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode))
        return S_ISDIR(st.st_mode) ? -EISDIR : -EACCES;
    r = get_attribute(fd, "user.vstack.created", created);
    if (r == 0 && with_version)
        r = get_attribute(fd, "user.vstack.identity", identity);
    if (r < 0)
        return r;
    if (with_version)
        version = strrchr(identity, '-');
    if (version == NULL)
        return -EINVAL;
    snprintf(ret, FILE_ID_BYTES, "%" PRIx64 "-%.32s%.17s", (uint64_t)st.st_ino, created, version);
    return 0;
}

/* Returns 0 if the file has this id, -ENOENT if not, or an error of file_id_get(). */
static int file_id_check(int fd, const char *id)
{
    const bool has_version = strchr(id, '-') != strrchr(id, '-');
    char actual[FILE_ID_BYTES];
    const int r = file_id_get(fd, has_version, actual);

    if (r == -EBUSY || r == -EISDIR)
        return -ENOENT;
    if (r < 0)
        return r;
    return strcmp(actual, id) == 0 ? 0 : -ENOENT;
}

/* ---- finding and opening ---- */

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
    struct search s = { .file = f, .inode = strtoull(f->id, NULL, 16), .folder = folder };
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
