/* scan: lists the sources, joins the names of each inode, and adds up the space that they need.
 *
 * Failure: what cannot be listed, or must not be entered, is reported and marked COPY_FAILED. */
#include "common/base/cleanup.h"
#include "fs/admin/copy/copy.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define ENTRIES_MAX    50000000
#define PATH_BYTES_MAX 16384
#define BLOCK_BYTES    512 /* the unit of st_blocks */

static struct copy_entry *entry_add(struct copy *c, unsigned source, struct copy_entry *parent,
                                    const char *name)
{
    const size_t prefix = parent != NULL && parent->parent != NULL ? strlen(parent->path) + 1 : 0;
    const uint64_t number = c->last != NULL ? c->last->number + 1 : 0;
    const size_t len = prefix + strlen(name);
    struct copy_entry *e = number < ENTRIES_MAX ? calloc(1, sizeof(*e) + len + 1) : NULL;

    if (e == NULL)
        return NULL;
    *e = (struct copy_entry){ .previous = c->last,
                              .parent = parent,
                              .first_link = e,
                              .number = number,
                              .source = (uint8_t)source,
                              .destination = -1,
                              .name = e->path + prefix };
    snprintf(e->path, len + 1, "%s%s%s", prefix ? parent->path : "", prefix ? "/" : "", name);
    *(c->last != NULL ? &c->last->next : &c->first) = e;
    c->last = e;
    HASH_FIND(by_path, c->by_path, e->path, len, e->earlier);
    if (e->earlier != NULL)
        HASH_DELETE(by_path, c->by_path, e->earlier);
    HASH_ADD_KEYPTR(by_path, c->by_path, e->path, len, e);
    return e->by_path.tbl != NULL ? e : NULL;
}

static void entry_fail(struct copy *c, struct copy_entry *e, enum copy_event event,
                       const char *text)
{
    e->state = COPY_FAILED;
    copy_report(c, event, e, text);
}

static int fail_memory(void)
{
    return cli_fail("too many files for one run; copy one directory at a time");
}

/* Returns the exit code. */
static int entry_describe(struct copy *c, struct copy_entry *e, const struct stat *st)
{
    const uint64_t allocated = (uint64_t)st->st_blocks * BLOCK_BYTES;
    struct copy_entry *known;

    e->mode = st->st_mode;
    e->mtime = st->st_mtim;
    e->size = S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0;
    e->allocated_bytes = allocated < e->size ? allocated : e->size;
    e->identity[0] = st->st_dev;
    e->identity[1] = st->st_ino;
    if (!S_ISDIR(e->mode) && st->st_nlink < 2)
        return 0;
    HASH_FIND(hh, c->by_identity, e->identity, sizeof(e->identity), known);
    if (known == NULL)
        return vs_table_add(c->by_identity, identity, sizeof(e->identity), e) ? 0 : fail_memory();
    if (S_ISDIR(e->mode))
        return cli_fail("%s and %s overlap", c->sources[known->source].path,
                        c->sources[e->source].path);
    e->first_link = known;
    e->next_link = known->next_link;
    known->next_link = e;
    return 0;
}

/* Whether a directory has no entry but `except`. */
static bool is_empty(int parent, const char *name, const char *except)
{
    const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *d;

    if (dir == NULL) {
        vs_cleanup_fd(&fd);
        return false;
    }
    do
        d = readdir(dir);
    while (d != NULL && (strcmp(d->d_name, ".") == 0 || strcmp(d->d_name, "..") == 0 ||
                         strcmp(d->d_name, except) == 0));
    closedir(dir);
    return d == NULL;
}

/* Whether the mount manages this name. */
static bool is_reserved(const struct copy *c, const struct copy_entry *dir, const char *name)
{
    const struct copy_root *inside = c->is_import ? c->destinations : c->sources;

    return dir->parent == NULL && strcmp(inside->path, c->library.mount) == 0 &&
           (strcmp(name, "inbox") == 0 || strcmp(name, ".vstack") == 0);
}

static bool is_ignored(const struct copy *c, const struct copy_entry *dir, int fd, const char *name)
{
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || copy_is_temporary_name(name))
        return true;
    if (dir->parent == NULL && strcmp(name, COPY_MIRROR_DIRECTORY) == 0)
        return true;
    if (!c->is_import && is_reserved(c, dir, name))
        return c->is_mirror || name[0] == '.' || is_empty(fd, name, ".ignore");
    return c->is_import && dir->parent == NULL && strcmp(name, "lost+found") == 0 &&
           is_empty(fd, name, "");
}

static int scan_name(struct copy *c, struct copy_entry *dir, int fd, const char *name)
{
    struct copy_entry *e = entry_add(c, dir->source, dir, name);
    VS_AUTO_FD int handle = openat(fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    enum copy_event event = COPY_LEFT;
    const char *obstacle = NULL;
    struct stat st;

    if (e == NULL)
        return fail_memory();
    if (handle < 0 || fstat(handle, &st) < 0)
        obstacle = strerror(errno);
    else if (is_reserved(c, dir, name))
        obstacle = c->is_import ? "the library reserves this name; rename it"
                                : "it has unpublished files; see vstackfs inbox ls";
    else if (strlen(e->path) > PATH_BYTES_MAX)
        obstacle = strerror(ENAMETOOLONG);
    else if (!S_ISDIR(st.st_mode) || (obstacle = copy_boundary(c, fd, handle, &event)) == NULL)
        return entry_describe(c, e, &st);
    entry_fail(c, e, event, obstacle);
    return 0;
}

static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static int scan_directory(struct copy *c, struct copy_entry *dir)
{
    VS_AUTO_FD int fd = copy_open_directory(c->sources[dir->source].fd, dir->path, false);
    VS_AUTO_FREE struct dirent **names = NULL;
    const int count = fd >= 0 ? scandirat(fd, ".", &names, NULL, compare_names) : -1;
    int code = 0;

    if (count < 0)
        entry_fail(c, dir, COPY_LEFT, strerror(fd < 0 ? -fd : errno));
    for (int i = 0; i < count; i++) {
        if (code == 0 && !is_ignored(c, dir, fd, names[i]->d_name))
            code = scan_name(c, dir, fd, names[i]->d_name);
        free(names[i]);
    }
    return code;
}

/* Take over what an earlier run has left in the destinations. Returns whether one has a file of
 * this path and size. */
static bool find_earlier_work(struct copy *c, struct copy_entry *e)
{
    bool is_present = false;

    for (unsigned d = 0; d < c->destination_count; d++) {
        const bool is_directory = S_ISDIR(e->mode);
        VS_AUTO_FD int dir = copy_open_directory(c->destinations[d].fd,
                                                 is_directory ? e->path : e->parent->path, false);
        char temporary[COPY_NAME_BYTES];
        struct stat st;

        if (dir < 0)
            continue;
        if (is_directory) { /* Deletions have changed the mtime of the source. */
            (void)copy_is_unfinished(dir, &e->mtime);
            continue;
        }
        copy_temporary_name(c->sources[e->source].path, e->path, temporary);
        if (fstatat(dir, e->name, &st, AT_SYMLINK_NOFOLLOW) == 0 && !is_present) {
            e->first_link->destination = (int8_t)d;
            is_present = (uint64_t)st.st_size == e->size;
        } else if (e->first_link->destination < 0 &&
                   fstatat(dir, temporary, &st, AT_SYMLINK_NOFOLLOW) == 0) {
            e->first_link->destination = (int8_t)d;
        }
    }
    return is_present;
}

int copy_scan(struct copy *c)
{
    int code = 0;

    for (unsigned s = 0; code == 0 && s < c->source_count; s++) {
        struct copy_entry *e = entry_add(c, s, NULL, "");
        struct stat st;

        code = e == NULL ? fail_memory()
               : fstat(c->sources[s].fd, &st) < 0
                   ? cli_fail("%s: %s", c->sources[s].path, strerror(errno))
                   : entry_describe(c, e, &st);
        for (; code == 0 && e != NULL; e = e->next)
            if (S_ISDIR(e->mode))
                code = *c->is_stopped ? cli_fail("interrupted") : scan_directory(c, e);
    }
    for (struct copy_entry *e = c->first; code == 0 && e != NULL; e = e->next) {
        bool is_present;

        if (e->state == COPY_FAILED || e->parent == NULL)
            continue;
        is_present = !c->is_mirror && find_earlier_work(c, e);
        if (S_ISDIR(e->mode) || e->first_link != e)
            continue;
        c->files++;
        c->bytes += e->size;
        if (!is_present && (e->earlier == NULL || e->earlier->size != e->size))
            c->needed_bytes += e->allocated_bytes;
    }
    return code;
}

uint64_t copy_capacity(const struct copy *c)
{
    const uint64_t stored = cli_number(c->library.status, "logical_bytes");
    const double share = stored > c->bytes ? (double)c->bytes / (double)stored : 1;
    uint64_t freed[COPY_ROOTS_MAX] = { 0 }, total = 0;
    dev_t devices[COPY_ROOTS_MAX] = { 0 };

    if (c->is_import) {
        for (const struct copy_entry *e = c->first; e != NULL; e = e->next) {
            devices[e->source] = c->sources[e->source].device;
            freed[e->source] += e->first_link == e ? e->allocated_bytes : 0;
        }
        return copy_library_capacity(&c->library, devices, freed,
                                     c->deletes_source ? c->source_count : 0);
    }
    for (unsigned d = 0; d < c->destination_count; d++) {
        const struct copy_root *root = &c->destinations[d];
        bool is_counted = false;

        for (unsigned i = 0; i < d; i++)
            is_counted |= c->destinations[i].device == root->device;
        if (root->is_in_place)
            (void)copy_library_uses(&c->library, root->device, &freed[d]);
        total += is_counted ? 0 : copy_free_bytes(root) + (uint64_t)((double)freed[d] * share);
    }
    return total;
}
