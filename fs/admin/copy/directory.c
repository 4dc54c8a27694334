/* directory: creates the directories of a copy, and completes them when their files have arrived.
 *
 * A new directory gets its name only after its owner, mode and the mark COPY_UNFINISHED_XATTR. One
 * that exists without the mark is used as it is, unless it would expose the files. */
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include "fs/admin/copy/copy.h"
#include "fs/admin/copy/mirror_owners.h"
#include "fs/admin/copy/mirror_settings.h"
#include "fs/admin/copy/restore.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>

static int fail(int error, char why[VS_WHY_BYTES], const struct copy_entry *dir)
{
    return vs_explain(error, why, "cannot create the directory %s: %s", dir->path,
                      strerror(-error));
}

static int create(const struct copy *c, const struct copy_entry *dir, int source,
                  const struct stat *st, int parent, const char *name)
{
    char temporary[COPY_NAME_BYTES], why[VS_WHY_BYTES];
    struct stat writable = *st;
    VS_AUTO_FD int fd = -1;
    int r;

    copy_temporary_name(c->sources[dir->source].path, dir->path, temporary);
    (void)unlinkat(parent, temporary, AT_REMOVEDIR);
    if (mkdirat(parent, temporary, 0700) < 0)
        return -errno;
    fd = copy_open_directory(parent, temporary, false);
    r = fd < 0 ? fd : copy_mark_unfinished(fd, &dir->mtime);
    /* A refused attribute leaves the directory private. finish() reports it. */
    writable.st_mode |= S_IRWXU;
    if (r == 0 || r == -EOPNOTSUPP) {
        (void)copy_attributes(source, &writable, fd, why);
        r = copy_rename(parent, temporary, name);
    }
    if (r < 0)
        (void)unlinkat(parent, temporary, AT_REMOVEDIR);
    return r;
}

/* The parent is ready. Under directory_lock. */
static int prepare(struct copy *c, const struct copy_entry *dir, unsigned destination,
                   char why[VS_WHY_BYTES])
{
    const struct copy_root *root = &c->destinations[destination];
    const char *name = copy_stored_name(root, dir);
    VS_AUTO_FD int source = copy_open_directory(c->sources[dir->source].fd, dir->path, false);
    VS_AUTO_FD int parent = copy_open_stored(root, dir->parent, false);
    VS_AUTO_FD int fd = parent < 0 ? parent : copy_open_directory(parent, name, false);
    struct stat theirs, ours;
    enum copy_event event;
    const char *obstacle;

    if (source < 0 || mirror_owners_stat(source, &theirs) < 0)
        return fail(source < 0 ? source : -errno, why, dir);
    if (fd == -ENOENT && parent >= 0) {
        const int r = create(c, dir, source, &theirs, parent, name);

        fd = r < 0 && r != -EEXIST ? r : copy_open_directory(parent, name, false);
    }
    if (fd < 0 || fstat(fd, &ours) < 0)
        return fail(fd < 0 ? fd : -errno, why, dir);
    obstacle = copy_boundary(c, parent, fd, &event);
    if (obstacle != NULL)
        return vs_explain(-EEXIST, why, "%s is %s in the destination", dir->path, obstacle);
    if (strcmp(name, dir->name) != 0)
        copy_report(c, COPY_RENAMED, dir, name);
    if (copy_has_limit(root, COPY_NO_MODES)) {
        const bool is_exposed =
            copy_directory_is_wider(&theirs, &ours) || copy_acl_is_missing(source, fd);

        if (is_exposed && c->deletes_source)
            return vs_explain(
                -EACCES, why,
                "the destination cannot keep the directory %s private; export it without --move",
                dir->path);
        return 0;
    }
    if (copy_directory_is_wider(&theirs, &ours) ||
        ((ours.st_mode & 077) != 0 && copy_acl_is_missing(source, fd)))
        return vs_explain(-EACCES, why,
                          "the directory %s grants more access in the destination; give both the "
                          "same owner, mode and ACL",
                          dir->path);
    if (c->is_restore) /* before its files, so that they get its scheme at once */
        restore_own_settings(c, dir, fd, copy_is_unfinished(fd, NULL));
    return 0;
}

int copy_directory_make(struct copy *c, struct copy_entry *dir, unsigned destination,
                        char why[VS_WHY_BYTES])
{
    const uint64_t bit = UINT64_C(1) << destination;
    VS_LOCK_SCOPE(&c->directory_lock);
    int r;

    while (dir->parent != NULL && (dir->made_on & bit) == 0) {
        struct copy_entry *top = dir;

        while (top->parent->parent != NULL && (top->parent->made_on & bit) == 0)
            top = top->parent;
        r = prepare(c, top, destination, why);
        if (r < 0)
            return r;
        top->made_on |= bit;
    }
    r = copy_open_stored(&c->destinations[destination], dir, false);
    return r < 0 ? fail(r, why, dir) : r;
}

/* On a file system without modes, a missing attribute matters only if the source is deleted. */
static int finish_without_modes(const struct copy *c, int source, const struct stat *st, int fd,
                                char why[VS_WHY_BYTES])
{
    if (copy_is_unfinished(fd, NULL)) {
        copy_accepted_attributes(source, st, fd);
        (void)copy_mark_finished(fd);
    }
    return c->deletes_source ? copy_xattrs_merge(source, fd, why) : 0;
}

/* Returns 1 if the destination has the directory. It gets the attributes of the first source. */
static int finish(struct copy *c, struct copy_entry *dir, unsigned destination,
                  char why[VS_WHY_BYTES])
{
    VS_AUTO_FD int fd = copy_open_stored(&c->destinations[destination], dir, false);
    VS_AUTO_FD int source = -1, synced = -1;
    const struct copy_entry *first = dir;
    struct stat st;
    int r = 0;

    if (fd < 0)
        return 0;
    source = copy_open_directory(c->sources[dir->source].fd, dir->path, false);
    if (source < 0 || mirror_owners_stat(source, &st) < 0)
        return vs_explain(-EIO, why, "it can no longer be read");
    while (first->earlier != NULL && S_ISDIR(first->earlier->mode))
        first = first->earlier;
    st.st_mtim = dir->mtime;
    if (copy_has_limit(&c->destinations[destination], COPY_NO_MODES)) {
        r = finish_without_modes(c, source, &st, fd, why);
    } else if (first == dir && copy_is_unfinished(fd, NULL)) {
        r = copy_attributes(source, &st, fd, why);
        if (r == 0 && (r = copy_mark_finished(fd)) < 0)
            return fail(r, why, dir);
    } else {
        r = copy_xattrs_merge(source, fd, why);
    }
    if (r > 0)
        copy_report(c, COPY_SKIPPED, dir, why);
    if (r < 0)
        return r;
    synced = copy_open_stored(&c->destinations[destination], dir, true);
    return synced < 0 ? fail(synced, why, dir) : 1;
}

static bool is_managed_name(const void *arg, int dir, const char *name)
{
    (void)arg, (void)dir;
    return strcmp(name, "inbox") == 0 || strcmp(name, VS_LOST_AND_FOUND) == 0;
}

bool copy_directory_is_empty(int fd)
{
    return vs_dir_has_only_matching(fd, ".", is_managed_name, NULL, NULL) == 1;
}

static int copy_top(const struct copy_root *from, const struct copy_root *to)
{
    const bool is_empty = copy_directory_is_empty(to->fd);
    VS_AUTO_FD int top = mirror_settings_open_top(from->fd);
    char why[VS_WHY_BYTES];
    struct stat theirs, ours;

    if (fstat(top, &theirs) < 0 || fstat(to->fd, &ours) < 0)
        return cli_fail("%s: %s", to->path, strerror(errno));
    if (is_empty && (geteuid() == 0 || geteuid() == theirs.st_uid)) {
        if (copy_attributes(top, &theirs, to->fd, why) < 0)
            return cli_fail("%s: %s; run this as root", from->path, why);
        return fsync(to->fd) < 0 ? cli_fail("%s: %s", to->path, strerror(errno)) : 0;
    }
    if (copy_directory_is_wider(&theirs, &ours) || copy_acl_is_missing(top, to->fd))
        (void)cli_fail("warning: %s grants more access than the mirror %s; give both the same "
                       "owner, mode and ACL",
                       to->path, from->path);
    return 0;
}

int copy_directory_top(struct copy *c)
{
    int code = 0;

    if (c->is_restore) {
        code = restore_top_permissions(c);
        if (code == 0)
            restore_library_settings(c);
        return code;
    }
    for (unsigned d = 0; code == 0 && c->sources->is_mirror && d < c->destination_count; d++)
        if (!copy_has_limit(&c->destinations[d], COPY_NO_MODES))
            code = copy_top(c->sources, &c->destinations[d]);
    return code;
}

/* Create a directory that no file has needed. */
static void make_missing(struct copy *c, struct copy_entry *dir)
{
    char why[VS_WHY_BYTES];
    VS_AUTO_FD int fd = -1;

    for (unsigned d = 0; fd < 0 && d < c->destination_count; d++)
        fd = copy_open_stored(&c->destinations[d], dir, false);
    if (fd < 0 && (fd = copy_directory_make(c, dir, 0, why)) < 0) {
        dir->state = COPY_FAILED;
        copy_report(c, COPY_LEFT, dir, why);
    }
}

static bool is_pending_directory(const struct copy_entry *e)
{
    return S_ISDIR(e->mode) && e->parent != NULL && e->state != COPY_FAILED;
}

void copy_directories_finish(struct copy *c)
{
    for (struct copy_entry *e = c->first; e != NULL; e = e->next)
        if (is_pending_directory(e))
            make_missing(c, e);
    for (struct copy_entry *e = c->last; e != NULL && !*c->is_stopped; e = e->previous) {
        VS_AUTO_FD int parent = -1;
        char why[VS_WHY_BYTES];
        bool is_copied = false;
        int r = 0;

        if (!is_pending_directory(e))
            continue;
        for (unsigned d = 0; r >= 0 && d < c->destination_count; d++) {
            r = finish(c, e, d, why);
            is_copied |= r > 0;
        }
        if (r >= 0 && is_copied && c->deletes_source) {
            parent = copy_open_directory(c->sources[e->source].fd, e->parent->path, false);
            r = parent < 0 ? parent : unlinkat(parent, e->name, AT_REMOVEDIR) < 0 ? -errno : 0;
            /* What is still in it has been reported, unless it is new. */
            if (r == -ENOTEMPTY && (c->left > 0 || c->skipped > 0))
                r = 0;
            if (r < 0)
                (void)vs_explain(r, why, "cannot delete it: %s", strerror(-r));
        }
        if (r < 0)
            copy_report(c, COPY_LEFT, e, why);
    }
}
