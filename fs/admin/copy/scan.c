/* scan: lists the sources, joins the names of each inode, and adds up the space that they need.
 *
 * Failure: what cannot be listed, or must not be entered, is reported and marked COPY_FAILED. */
#include "common/base/cleanup.h"
#include "fs/admin/copy/copy.h"
#include "fs/admin/copy/portable.h"
#include "fs/mount/tree/path_limit.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define ENTRIES_MAX    50000000
#define PATH_BYTES_MAX 16384
#define BLOCK_BYTES    512 /* the unit of st_blocks */

/* The names of a directory are sorted, so one that it has listed twice follows itself. */
static bool may_repeat_path(const struct copy *c, const struct copy_entry *e)
{
    if (e->source > 0 || c->sources[e->source].staged.count > 0)
        return true;
    return e->previous != NULL && strcmp(e->previous->path, e->path) == 0;
}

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
    if (may_repeat_path(c, e))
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
    if (S_ISDIR(e->mode) ? copy_volume_is_placeholder(st) : st->st_nlink < 2 && e->staged == NULL)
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

/* Whether the mount would refuse to create this directory of an import. One that it has already may
 * be beyond the limits. */
static bool is_beyond_limits(const struct copy *c, const struct copy_entry *e)
{
    const char *top = c->destinations->path + strlen(c->library.mount); /* "" or "/a/b" */
    VS_AUTO_FD int existing = -1;
    size_t depth = 0;

    for (const char *pos = top; *pos != '\0'; pos++)
        depth += *pos == '/';
    for (const struct copy_entry *above = e; above->parent != NULL; above = above->parent)
        depth++;
    if (depth <= PATH_LIMIT_DIR_DEPTH_MAX &&
        strlen(top) + strlen(e->path) <= PATH_LIMIT_DIR_BYTES_MAX)
        return false;
    existing = copy_open_directory(c->destinations->fd, e->path, false);
    return existing < 0;
}

static bool is_ignored(const struct copy *c, const struct copy_entry *dir, int fd, const char *name)
{
    const bool is_mirror_top = dir->parent == NULL && c->sources[dir->source].is_mirror;

    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || copy_is_temporary_name(name))
        return true;
    if (dir->parent == NULL && strcmp(name, COPY_MIRROR_DIRECTORY) == 0)
        return true;
    if (!c->is_import && is_reserved(c, dir, name))
        return c->is_mirror || name[0] == '.' || is_empty(fd, name, ".ignore");
    if (is_mirror_top && strcmp(name, "inbox") == 0) /* The mirror is a second library. */
        return is_empty(fd, name, ".ignore");
    return c->is_import && dir->parent == NULL && strcmp(name, "lost+found") == 0 &&
           is_empty(fd, name, "");
}

static bool is_snapraid_file(int dir, const char *name)
{
    char head[COPY_HEAD_BYTES];
    struct stat st;
    VS_AUTO_FD int fd = copy_may_be_snapraid(name) ? copy_open(dir, name, &st) : -1;
    const ssize_t len = fd >= 0 ? read(fd, head, sizeof(head)) : -1;

    return len >= 0 && copy_is_snapraid(name, head, (size_t)len);
}

/* Return why a file or directory is not the user's to copy, or NULL. */
static const char *reason_to_skip(struct copy *c, const struct copy_entry *e, int dir, int handle,
                                  const struct stat *st)
{
    const struct copy_root *root = &c->sources[e->source];
    char origin[MIRRORS_IDENTITY_BYTES];

    if (!root->is_mirror) {
        const bool is_snapraid =
            c->is_import && S_ISREG(st->st_mode) && is_snapraid_file(dir, e->name);

        return is_snapraid ? "a file of SnapRAID" : NULL;
    }
    if (!S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode))
        return NULL;
    /* An attribute that cannot be read says nothing. The copy then fails, and reports that. */
    if (faccessat(dir, e->name, R_OK, AT_EACCESS) < 0)
        return NULL;
    if (!mirror_origin(root->mark.id, handle, origin))
        return c->is_restore ? "the mirror did not create it; vstackfs import copies it" : NULL;
    if (strcmp(origin, MIRROR_ORIGIN_DAMAGED) == 0)
        copy_report(c, COPY_DAMAGED, e, "mirror --verify has found this copy damaged");
    return NULL;
}

/* Add what only a move in place needs to know, and the subvolumes. */
static void examine_volume(struct copy *c, const struct copy_entry *e, int dir)
{
    struct copy_root *root = &c->sources[e->source];
    const bool is_subvolume = S_ISDIR(e->mode) && copy_volume_is_possible(e->identity[1]);
    const bool may_share = root->is_in_place && S_ISREG(e->mode) && e->first_link == e;
    VS_AUTO_FD int fd = -1;
    struct stat st;

    if (is_subvolume || (may_share && copy_volume_can_share(dir)))
        fd = copy_open(dir, e->name, &st);
    if (fd >= 0 && is_subvolume)
        copy_volume_note(&c->volumes, fd);
    if (fd >= 0 && !is_subvolume) {
        const uint64_t shared = copy_volume_shared_bytes(fd);

        root->shared_bytes += shared < e->allocated_bytes ? shared : e->allocated_bytes;
    }
}

static int scan_name(struct copy *c, struct copy_entry *dir, int fd, const char *name)
{
    struct copy_entry *e = entry_add(c, dir->source, dir, name);
    VS_AUTO_FD int handle = openat(fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    enum copy_event event = COPY_LEFT;
    const char *obstacle = NULL;
    struct stat st = { 0 };

    if (e == NULL)
        return fail_memory();
    if (handle < 0 || fstat(handle, &st) < 0)
        obstacle = strerror(errno);
    else if (is_reserved(c, dir, name))
        obstacle = c->is_import ? "the library reserves this name; rename it"
                                : "it has unpublished files; see vstackfs inbox ls";
    else if (strlen(e->path) > PATH_BYTES_MAX)
        obstacle = strerror(ENAMETOOLONG);
    else if (S_ISDIR(st.st_mode) && c->is_import && is_beyond_limits(c, e))
        obstacle = "its path in the library would be too deep or too long; move it up";
    else if (S_ISDIR(st.st_mode))
        obstacle = copy_boundary(c, fd, handle, &event);
    if (obstacle == NULL) {
        event = COPY_SKIPPED;
        obstacle = reason_to_skip(c, e, fd, handle, &st);
    }
    if (obstacle != NULL) {
        entry_fail(c, e, event, obstacle);
        return 0;
    }
    if (entry_describe(c, e, &st) != 0)
        return 1;
    examine_volume(c, e, fd);
    return 0;
}

/* Returns the exit code. */
static int keep_description(struct copy_entry *e, const struct listing_record *record)
{
    const size_t bytes = sizeof(*record) + strlen(record->texts) + 1;

    e->described = malloc(bytes);
    if (e->described == NULL)
        return fail_memory();
    memcpy(e->described, record, bytes);
    return 0;
}

/* A mirror needs nothing else of a regular file. */
static int scan_described(struct copy *c, struct copy_entry *dir, const struct listing_record *file)
{
    struct copy_entry *e = entry_add(c, dir->source, dir, listing_name(file));
    struct stat st = copy_names_stat(file);

    if (e == NULL)
        return fail_memory();
    st.st_dev = dir->identity[0];
    return keep_description(e, file) || entry_describe(c, e, &st);
}

/* ---- the staged files of a mirror ---- */

static int scan_staged(struct copy *c, struct copy_entry *dir, const char *name,
                       const struct mirror_staged *s)
{
    VS_AUTO_FD int stage =
        copy_open_directory(c->sources[dir->source].fd, MIRROR_STAGED_PATH, false);
    struct copy_entry *e = entry_add(c, dir->source, dir, name);
    struct stat st;

    if (e == NULL)
        return fail_memory();
    e->staged = s->name;
    if (stage < 0 || fstatat(stage, s->name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        entry_fail(c, e, COPY_LEFT, "cannot read its staged copy");
    else if (S_ISDIR(st.st_mode))
        entry_fail(c, e, COPY_SKIPPED, "the mirror did not create it");
    else
        return entry_describe(c, e, &st);
    return 0;
}

/* Of several entries with one path, the first gets it. */
static int scan_displacing(struct copy *c, struct copy_entry *dir, const char *name)
{
    const struct mirror_staged_list *list = &c->sources[dir->source].staged;
    const struct mirror_staged *s;
    VS_AUTO_FREE char *path = NULL;

    if (list->count == 0)
        return 0;
    if (asprintf(&path, "%s%s%s", dir->path, dir->parent != NULL ? "/" : "", name) < 0) {
        path = NULL;
        return fail_memory();
    }
    s = mirror_staged_displacing(list, path);
    return s != NULL ? scan_staged(c, dir, name, s) : 0;
}

/* Add the staged files that scan_displacing() has not. `top` is the root of their source. */
static int scan_other_staged(struct copy *c, struct copy_entry *top)
{
    const struct mirror_staged_list *list = &c->sources[top->source].staged;
    int code = 0;

    for (size_t i = 0; code == 0 && i < list->count; i++) {
        const struct mirror_staged *s = &list->entries[i];
        const char *slash = strrchr(s->path, '/');
        const char *name = slash != NULL ? slash + 1 : s->path;
        struct copy_entry *dir = top;

        if (slash != NULL)
            HASH_FIND(by_path, c->by_path, s->path, (size_t)(slash - s->path), dir);
        while (dir != NULL && dir->staged != NULL)
            dir = dir->earlier;
        if (dir == NULL || dir->source != top->source || dir->state == COPY_FAILED)
            code = scan_staged(c, top, name, s); /* Its directory was not entered. */
        else if (!s->displaces)
            code = scan_staged(c, dir, name, s);
    }
    return code;
}

/* ---- directories ---- */

static int scan_listed(struct copy *c, struct copy_entry *dir, int fd,
                       const struct listing_record *listed)
{
    const char *name = listing_name(listed);
    const bool is_selected = c->selects == NULL || c->selects(c, dir, fd, name);
    const bool is_described = listed->mode != 0 && !c->sources[dir->source].is_mirror;
    const bool is_short = strlen(dir->path) + 1 + strlen(name) <= PATH_BYTES_MAX;
    bool is_same_directory;

    if (!is_selected || is_ignored(c, dir, fd, name))
        return 0;
    if (is_described && S_ISREG(listed->mode) && is_short)
        return scan_described(c, dir, listed);
    if (scan_displacing(c, dir, name) != 0 || scan_name(c, dir, fd, name) != 0)
        return 1;
    /* It may have been replaced since the listing, or be a mount point. */
    is_same_directory = S_ISDIR(c->last->mode) && c->last->identity[1] == listed->ino;
    return is_described && is_same_directory ? keep_description(c->last, listed) : 0;
}

static int scan_directory(struct copy *c, struct copy_entry *dir)
{
    VS_AUTO_FD int fd = copy_open_directory(c->sources[dir->source].fd, dir->path, false);
    const bool may_be_snapshot = dir->parent != NULL && copy_volume_is_possible(dir->identity[1]);
    struct copy_names names = { 0 };
    int r, code = 0;

    /* This is decided late, so that the scan has met the originals of the same depth. */
    if (fd >= 0 && may_be_snapshot && copy_volume_is_snapshot(&c->volumes, fd, dir->name)) {
        entry_fail(c, dir, COPY_SKIPPED, "a btrfs snapshot; to copy it, name it as a source");
        return 0;
    }
    r = fd < 0 ? fd : 0;
    if (r == 0 && (c->recalls == NULL || !c->recalls(c, dir, &names)))
        r = copy_names_read(&c->library, fd, c->description, &names);
    if (r < 0)
        entry_fail(c, dir, COPY_LEFT, strerror(-r));
    for (size_t i = 0; r == 0 && code == 0 && i < names.count; i++)
        code = scan_listed(c, dir, fd, names.sorted[i]);
    copy_names_close(&names);
    return code;
}

/* Take over what an earlier run has left in the destinations. Returns whether one has a file of
 * this path and size. */
static bool find_earlier_work(struct copy *c, struct copy_entry *e)
{
    bool is_present = false;

    for (unsigned d = 0; d < c->destination_count; d++) {
        const bool is_directory = S_ISDIR(e->mode);
        const struct copy_root *root = &c->destinations[d];
        VS_AUTO_FD int dir = copy_open_stored(root, is_directory ? e : e->parent, false);
        char temporary[COPY_NAME_BYTES];
        struct stat st;

        if (dir < 0 || !copy_can_hold(root, e))
            continue;
        if (is_directory) { /* Deletions have changed the mtime of the source. */
            (void)copy_is_unfinished(dir, &e->mtime);
            continue;
        }
        copy_temporary_name(c->sources[e->source].path, e->path, temporary);
        if (fstatat(dir, copy_stored_name(root, e), &st, AT_SYMLINK_NOFOLLOW) == 0 && !is_present) {
            e->first_link->destination = (int8_t)d;
            is_present = (uint64_t)st.st_size == e->size;
        } else if (e->first_link->destination < 0 &&
                   fstatat(dir, temporary, &st, AT_SYMLINK_NOFOLLOW) == 0) {
            e->first_link->destination = (int8_t)d;
        }
    }
    return is_present;
}

static int scan_source(struct copy *c, unsigned source)
{
    const struct copy_root *root = &c->sources[source];
    struct copy_entry *top = entry_add(c, source, NULL, "");
    struct stat st;
    int code;

    if (top == NULL)
        return fail_memory();
    if (fstat(root->fd, &st) < 0)
        return cli_fail("%s: %s", root->path, strerror(errno));
    code = entry_describe(c, top, &st);
    copy_volume_note(&c->volumes, root->fd);
    for (struct copy_entry *e = top; code == 0 && e != NULL; e = e->next)
        if (S_ISDIR(e->mode))
            code = *c->is_stopped ? cli_fail("interrupted") : scan_directory(c, e);
    return code != 0 ? code : scan_other_staged(c, top);
}

int copy_scan(struct copy *c)
{
    int code = 0;

    for (unsigned s = 0; code == 0 && s < c->source_count; s++)
        code = scan_source(c, s);
    if (code == 0 && !c->is_mirror && copy_adapt(c) < 0)
        code = fail_memory();
    for (struct copy_entry *e = c->first; code == 0 && e != NULL; e = e->next) {
        bool is_present;

        if (e->state == COPY_FAILED || e->parent == NULL)
            continue;
        is_present = !c->is_mirror && find_earlier_work(c, e);
        if (e->first_link != e && !is_present && copy_any_has_limit(c, COPY_NO_HARD_LINKS))
            c->needed_bytes += e->allocated_bytes;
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
    uint64_t freed[COPY_ROOTS_MAX] = { 0 }, pools[COPY_ROOTS_MAX] = { 0 }, total = 0;

    if (c->is_import) {
        for (const struct copy_entry *e = c->first; e != NULL; e = e->next)
            freed[e->source] += e->first_link == e ? e->allocated_bytes : 0;
        for (unsigned s = 0; s < c->source_count; s++) {
            pools[s] = c->sources[s].pool;
            freed[s] -= c->sources[s].shared_bytes;
        }
        return copy_library_capacity(&c->library, pools, freed,
                                     c->deletes_source ? c->source_count : 0);
    }
    for (unsigned d = 0; d < c->destination_count; d++) {
        const struct copy_root *root = &c->destinations[d];
        bool is_counted = false;

        for (unsigned i = 0; i < d; i++)
            is_counted |= c->destinations[i].pool == root->pool;
        if (root->is_in_place)
            (void)copy_library_uses(&c->library, root->pool, &freed[d]);
        total += is_counted ? 0 : copy_free_bytes(root) + (uint64_t)((double)freed[d] * share);
    }
    return total;
}
