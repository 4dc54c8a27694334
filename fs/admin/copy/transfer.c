/* transfer: copies or moves one inode with all its names.
 *
 * All names exist in the destination before the first is deleted from the source. After an
 * interruption, one side therefore has them all, and the next run links or deletes the rest.
 * Nothing in the destination is ever replaced. Failure: the source stays. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/admin/copy/copy.h"
#include "fs/admin/copy/restore.h"
#include "fs/admin/copy/restore_folder.h"
#include "fs/admin/copy/trash.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

/* Where one name of the source is, or will be, in the destination. */
struct target {
    const struct copy_entry *entry;
    char name[COPY_NAME_BYTES];
    bool exists;
    struct stat st; /* of the file that was compared */
};

struct transfer {
    struct copy *c;
    struct copy_entry *file;
    unsigned destination;
    const struct copy_root *root; /* of `destination` */
    struct copy_meter meter;
    char *why;
    int source;
    struct stat st; /* of the source, before it was read */
    struct vs_buf digests;
    struct target *targets, *anchor; /* The missing names become links to `anchor`. */
    unsigned count;
    bool is_source_read, is_source_damaged; /* the second by the checksum of its mirror */
    char refused[VS_WHY_BYTES];             /* why the copy lacks an attribute, or "" */
};

static int fail(struct transfer *t, int error, const char *what)
{
    return vs_explain(error, t->why, "%s: %s", what, strerror(-error));
}

static int open_source_directory(const struct transfer *t, const struct copy_entry *e)
{
    const char *path = e->staged != NULL ? MIRROR_STAGED_PATH : e->parent->path;

    return copy_open_directory(t->c->sources[e->source].fd, path, false);
}

static const char *source_name(const struct copy_entry *e)
{
    return e->staged != NULL ? e->staged : e->name;
}

int copy_open_source(const struct copy *c, const struct copy_entry *e, struct stat *ret)
{
    const char *path = e->staged != NULL ? MIRROR_STAGED_PATH : e->parent->path;
    VS_AUTO_FD int dir = copy_open_directory(c->sources[e->source].fd, path, false);

    return dir < 0 ? dir : copy_open(dir, source_name(e), ret);
}

static void check_against_mirror(struct transfer *t, const struct copy_root *mirror)
{
    const int r = mirror_check_checksum(t->source, (uint64_t)t->st.st_size, &t->digests);
    char origin[MIRRORS_IDENTITY_BYTES];

    if (!mirror_origin(mirror->mark.id, t->source, origin))
        return;
    t->c->verified += r == 0;
    t->is_source_damaged = r == -EILSEQ;
    if (t->is_source_damaged && strcmp(origin, MIRROR_ORIGIN_DAMAGED) != 0)
        copy_report(t->c, COPY_DAMAGED, t->file, MIRROR_CHECKSUM_TEXT);
}

/* Set `digests`, and write the content to `to` unless that is negative. */
static int read_source(struct transfer *t, int to)
{
    const struct copy_root *root = &t->c->sources[t->file->source];
    int r;

    t->digests.len = 0;
    r = copy_content(t->source, (uint64_t)t->st.st_size, to, &t->digests, t->meter, t->why);
    if (r == 0 && root->is_mirror && !t->is_source_read)
        check_against_mirror(t, root);
    t->is_source_read = r == 0;
    return r;
}

static bool is_source_unchanged(const struct transfer *t)
{
    struct stat now;

    return fstat(t->source, &now) == 0 && copy_is_unchanged(&t->st, &now);
}

static int fail_changed(struct transfer *t)
{
    return vs_explain(-EBUSY, t->why, "it was changed during the copy");
}

/* ---- attributes ---- */

static int set_attributes(struct transfer *t, int fd)
{
    if (!copy_has_limit(t->root, COPY_NO_MODES))
        return copy_attributes(t->source, &t->st, fd, t->refused);
    copy_accepted_attributes(t->source, &t->st, fd);
    return 0;
}

/* Whether the attributes of an existing file show that it is no copy of the source. */
static bool has_other_attributes(const struct transfer *t, const struct target *to, int fd,
                                 bool is_unfinished)
{
    if (copy_has_limit(t->root, COPY_NO_MODES))
        return false;
    if (is_unfinished)
        return to->st.st_uid != t->st.st_uid && to->st.st_uid != geteuid();
    return !copy_attributes_match(t->source, &t->st, fd);
}

/* A move to a file system without modes would delete the only record of who may read the file. */
static int check_stays_private(struct transfer *t, int fd)
{
    struct stat copy;

    if (!t->c->deletes_source || !copy_has_limit(t->root, COPY_NO_MODES))
        return 0;
    if (fstat(fd, &copy) < 0)
        return fail(t, -errno, "cannot check the copy");
    if (copy_file_is_wider(&t->st, &copy) || copy_acl_is_missing(t->source, fd))
        return vs_explain(-EACCES, t->why,
                          "the destination cannot keep it private; export it without --move");
    return 0;
}

/* Such a move gives up the owner and the mode, but nothing that a user has stored. */
static int check_loss_is_harmless(struct transfer *t, int fd)
{
    const int r = check_stays_private(t, fd);

    if (r == 0 && !copy_xattrs_match(t->source, fd))
        return vs_explain(-EPERM, t->why,
                          "it was copied without its extended attributes; delete it yourself if "
                          "you do not need them");
    return r;
}

/* ---- comparing ---- */

static int read_back_plain(struct transfer *t, int fd)
{
    const struct copy_meter meter = { .is_stopped = t->meter.is_stopped };
    struct vs_buf digests = { 0 };
    char why[VS_WHY_BYTES];
    int r = 0;

    if (t->c->deletes_source || t->c->is_restore) /* Only clean pages can be dropped. */
        r = fsync(fd) < 0 ? -errno : -posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    if (r == 0)
        r = copy_content(fd, (uint64_t)t->st.st_size, -1, &digests, meter, why);
    if (r < 0)
        r = fail(t, r, "cannot read the copy back");
    else if (digests.len > 0 && memcmp(digests.data, t->digests.data, digests.len) != 0)
        r = vs_explain(-EILSEQ, t->why, "the copy differs when it is read back");
    vs_buf_close(&digests);
    return r;
}

/* Compare a file of the same size with the source. -EILSEQ: it differs. */
static int read_back(struct transfer *t, int fd)
{
    int r = 0;

    if (!t->is_source_read)
        r = read_source(t, -1);
    if (r < 0)
        return r;
    return t->c->is_import && t->c->deletes_source
               ? copy_library_read_back(&t->c->library, fd, &t->digests, t->meter.is_stopped,
                                        t->why)
               : read_back_plain(t, fd);
}

/* Whether the file has the content that the mirror's copy should have. */
static bool is_recorded_content(struct transfer *t, int fd)
{
    const struct copy_meter meter = { .is_stopped = t->meter.is_stopped };
    const uint64_t size = (uint64_t)t->st.st_size;
    struct vs_buf digests = { 0 };
    const bool matches = copy_content(fd, size, -1, &digests, meter, t->why) == 0 &&
                         mirror_check_checksum(t->source, size, &digests) == 0;

    vs_buf_close(&digests);
    return matches;
}

/* Corruption that no scrub has found yet shows only now. A copy that cannot repair the file is
 * stored beside it, but a damaged copy is not stored beside its intact original. */
static int read_back_or_repair(struct transfer *t, const struct target *to, int fd)
{
    int r = read_back(t, fd);

    if (r == -EILSEQ && t->is_source_damaged && is_recorded_content(t, fd))
        return 0;
    if (r != -EIO || !t->is_source_read)
        return r;
    r = restore_repair_file(t->c, fd, t->source);
    if (r <= 0)
        return -EILSEQ;
    t->c->repaired++;
    copy_report(t->c, COPY_REPAIRED, to->entry, "from the mirror");
    return 0;
}

bool copy_is_same_link(int a, int b)
{
    char ours[CLI_PATH_BYTES], theirs[CLI_PATH_BYTES];
    const ssize_t len = readlinkat(a, "", ours, sizeof(ours));

    return len >= 0 && readlinkat(b, "", theirs, sizeof(theirs)) == len &&
           memcmp(ours, theirs, (size_t)len) == 0;
}

/* Whether a new name in `dir` appears beside the source, as it does through a share or a union
 * file system. What looks like a copy is then the source itself. */
static int check_distinct(struct transfer *t, const struct copy_entry *e, int dir, int fd)
{
    VS_AUTO_FD int source = open_source_directory(t, e);
    char probe[COPY_NAME_BYTES];
    struct stat st, before;
    bool is_visible;

    copy_temporary_name("", e->path, probe);
    if (source < 0 || fstat(dir, &before) < 0 ||
        (mknodat(dir, probe, S_IFREG | 0600, 0) < 0 && errno != EEXIST))
        return fail(t, source < 0 ? source : -errno, "cannot write to the destination");
    is_visible = fstatat(source, probe, &st, AT_SYMLINK_NOFOLLOW) == 0;
    (void)unlinkat(dir, probe, 0);
    (void)futimens(dir, (struct timespec[]){ { .tv_nsec = UTIME_OMIT }, before.st_mtim });
    if (is_visible || copy_library_is_same_file(t->source, fd))
        return vs_explain(-EROFS, t->why, "the source and the destination overlap");
    return 0;
}

/* Returns 1 if the existing file `fd` is a copy of the source. Attributes that an earlier run could
 * not set are tried again. */
static int compare(struct transfer *t, struct target *to, int dir, int fd)
{
    const bool is_unfinished = S_ISREG(to->st.st_mode) && copy_is_unfinished(fd, NULL);
    int r = 0;

    if ((to->st.st_mode & S_IFMT) != (t->st.st_mode & S_IFMT) || to->st.st_rdev != t->st.st_rdev ||
        to->st.st_size != t->st.st_size ||
        (S_ISLNK(t->st.st_mode) && !copy_is_same_link(t->source, fd)))
        return 0;
    if (has_other_attributes(t, to, fd, is_unfinished))
        return 0;
    if (t->c->deletes_source)
        r = check_distinct(t, to->entry, dir, fd);
    if (r == 0 && t->anchor != NULL && copy_is_unchanged(&t->anchor->st, &to->st))
        return 1;
    if (r == 0 && S_ISREG(t->st.st_mode))
        r = t->c->is_restore ? read_back_or_repair(t, to, fd) : read_back(t, fd);
    if (r < 0)
        return r == -EILSEQ ? 0 : r;
    if (is_unfinished && set_attributes(t, fd) == 0) {
        r = copy_mark_finished(fd);
        if (r < 0 || fsync(fd) < 0 || fstat(fd, &to->st) < 0)
            return fail(t, r < 0 ? r : -errno, "cannot complete the copy");
    }
    return 1;
}

static bool is_in_sources(const struct transfer *t, const struct target *to)
{
    for (unsigned s = 0; s < t->c->source_count; s++) {
        VS_AUTO_FD int dir =
            copy_open_directory(t->c->sources[s].fd, to->entry->parent->path, false);

        if (dir >= 0 && faccessat(dir, to->name, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
            return true;
    }
    return false;
}

/* As in a mergerfs pool, the path belongs to the first source that has it. */
static bool is_path_claimed(const struct transfer *t, const struct copy_entry *e)
{
    VS_LOCK_SCOPE(&t->c->lock);

    for (const struct copy_entry *other = e->earlier; other != NULL; other = other->earlier)
        if (other->first_link != t->file && other->first_link->state != COPY_DONE)
            return true;
    return false;
}

static bool is_damage_displaced(struct transfer *t, const struct target *to, int dir)
{
    const bool are_files = S_ISREG(t->st.st_mode) && S_ISREG(to->st.st_mode);

    if (!t->c->is_restore || !are_files || t->is_source_damaged)
        return false;
    return restore_displace_damage(t->c, to->entry, dir, to->name);
}

/* Find the first numbered name that has a copy of the source, or is free. */
static int find_target(struct transfer *t, struct target *to)
{
    const struct copy_entry *e = to->entry;
    VS_AUTO_FD int dir = copy_directory_make(t->c, e->parent, t->destination, t->why);
    char temporary[COPY_NAME_BYTES];

    if (dir < 0)
        return dir;
    copy_temporary_name(t->c->sources[e->source].path, e->path, temporary);
    (void)unlinkat(dir, temporary, 0);
    for (unsigned number = 1; number <= COPY_NUMBER_MAX; number++) {
        VS_AUTO_FD int fd = -1;
        int r;

        copy_numbered_name(copy_stored_name(t->root, e), number, to->name);
        fd = copy_open(dir, to->name, &to->st);
        if (fd == -ENOENT && (number == 1 ? is_path_claimed(t, e) : is_in_sources(t, to)))
            continue;
        if (fd < 0)
            return fd == -ENOENT ? 0 : fail(t, fd, "cannot open its path in the destination");
        r = compare(t, to, dir, fd);
        if (r == 0 && number == 1 && is_damage_displaced(t, to, dir))
            return 0;
        to->exists = r > 0;
        if (to->exists && t->anchor == NULL)
            t->anchor = to;
        if (r != 0)
            return r < 0 ? r : 0;
    }
    return vs_explain(-EEXIST, t->why, "too many different files have this path");
}

/* ---- writing ---- */

int copy_create(int source, const struct stat *like, int dir, const char *name)
{
    char text[CLI_PATH_BYTES + 1] = "";
    struct stat st;
    int r;

    if (S_ISREG(like->st_mode)) {
        r = openat(dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        return r < 0 ? -errno : r;
    }
    if (S_ISLNK(like->st_mode))
        r = readlinkat(source, "", text, sizeof(text) - 1) < 0 ? -1 : symlinkat(text, dir, name);
    else
        r = mknodat(dir, name, (like->st_mode & S_IFMT) | 0600, like->st_rdev);
    if (r < 0)
        return -errno;
    r = copy_open(dir, name, &st);
    if (r >= 0 && ((st.st_mode & S_IFMT) != (like->st_mode & S_IFMT) || st.st_nlink != 1)) {
        close(r); /* Somebody has replaced it. */
        return -EEXIST;
    }
    return r;
}

static int fill_temporary(struct transfer *t, int fd)
{
    const bool is_regular = S_ISREG(t->st.st_mode);
    int r = check_stays_private(t, fd);

    if (r == 0 && is_regular && t->c->is_restore) {
        restore_own_settings(t->c, t->file, fd, true);
        restore_beyond_limit(t->c, fd);
    }
    if (r == 0 && is_regular)
        r = read_source(t, fd);
    if (r < 0)
        return r;
    t->c->written_bytes += t->file->allocated_bytes;
    r = set_attributes(t, fd);
    /* Without the mark, a later run could not tell this copy from another file. */
    if (r < 0 && (!is_regular || copy_mark_unfinished(fd, &t->st.st_mtim) < 0))
        return vs_explain(r, t->why, "%s", t->refused);
    if (is_regular && fsync(fd) < 0)
        return fail(t, -errno, "cannot write the copy");
    r = is_regular && (t->c->deletes_source || t->c->is_restore) ? read_back(t, fd) : 0;
    return r == 0 && !is_source_unchanged(t) ? fail_changed(t) : r;
}

static int write_copy(struct transfer *t, struct target *to)
{
    VS_AUTO_FD int dir = copy_directory_make(t->c, to->entry->parent, t->destination, t->why);
    char temporary[COPY_NAME_BYTES];
    VS_AUTO_FD int fd = -1;
    int r;

    if (dir < 0)
        return dir;
    copy_temporary_name(t->c->sources[to->entry->source].path, to->entry->path, temporary);
    fd = copy_create(t->source, &t->st, dir, temporary);
    r = fd < 0 ? fail(t, fd, "cannot create the copy") : fill_temporary(t, fd);
    if (r == 0 && fstat(fd, &to->st) < 0)
        r = fail(t, -errno, "cannot check the copy");
    if (r == 0 && (r = copy_rename(dir, temporary, to->name)) < 0)
        r = fail(t, r, "cannot name the copy");
    if (r < 0) {
        (void)unlinkat(dir, temporary, 0);
        return r;
    }
    to->exists = true;
    t->c->copied += t->anchor == NULL;
    t->anchor = to;
    return 0;
}

static int link_copy(struct transfer *t, struct target *to)
{
    VS_AUTO_FD int from = copy_open_stored(t->root, t->anchor->entry->parent, false);
    VS_AUTO_FD int dir = copy_open_stored(t->root, to->entry->parent, false);

    if (from < 0 || dir < 0 || linkat(from, t->anchor->name, dir, to->name, 0) < 0)
        return fail(t, from < 0 ? from : dir < 0 ? dir : -errno, "cannot create its hard link");
    to->st = t->anchor->st;
    return 0;
}

/* ---- deleting ---- */

/* Make the name durable, and check that it leads to the file that was verified. New names have
 * changed its ctime. */
static int confirm(struct transfer *t, const struct target *to)
{
    VS_AUTO_FD int dir = copy_open_stored(t->root, to->entry->parent, true);
    struct stat now;
    VS_AUTO_FD int fd = dir < 0 ? dir : copy_open(dir, to->name, &now);

    if (fd < 0)
        return fail(t, fd, "cannot make the copy durable");
    now.st_ctim = to->st.st_ctim;
    if (!copy_is_unchanged(&to->st, &now))
        return vs_explain(-EBUSY, t->why, "another program has changed the copy");
    if (copy_has_limit(t->root, COPY_NO_MODES))
        return check_loss_is_harmless(t, fd);
    return t->c->is_import && S_ISREG(now.st_mode)
               ? copy_library_check_redundancy(fd, t->c->must_survive_disk, t->why)
               : 0;
}

static int fail_lease(struct transfer *t, int error)
{
    if (copy_volume_is_remote(t->source))
        return vs_explain(-EBUSY, t->why,
                          "it was copied, but the server does not say whether it is in use; check "
                          "it with vstackfs safe --original, and delete it yourself");
    if (error == -EAGAIN)
        return vs_explain(-EBUSY, t->why, "it was copied, but is in use");
    return fail(t, error, "it was copied, but may be in use");
}

/* The kernel grants a write lease only if no other descriptor or mapping of the file exists, and
 * delays every open() until the lease ends. */
static int delete_source(struct transfer *t)
{
    const bool is_regular = S_ISREG(t->st.st_mode);
    int r = is_regular ? copy_library_check_writers(t->source, t->why) : 0;

    VS_ASSERT(t->anchor != NULL && !t->c->sources[t->file->source].is_mirror);
    if (r < 0 && (r != -ENODATA || !t->c->is_import)) /* An import may read another library. */
        return r;
    if (is_regular && fcntl(t->source, F_SETLEASE, F_WRLCK) < 0)
        return fail_lease(t, -errno);
    if (!is_source_unchanged(t))
        return fail_changed(t);
    for (const struct copy_entry *e = t->file; e != NULL; e = e->next_link) {
        VS_AUTO_FD int dir = open_source_directory(t, e);
        struct stat st;

        if (dir < 0 || fstatat(dir, e->name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
            st.st_ino != t->st.st_ino || st.st_dev != t->st.st_dev)
            return fail_changed(t);
        if (is_regular && fcntl(t->source, F_GETLEASE) != F_WRLCK)
            return vs_explain(-EBUSY, t->why, "it was copied, but is in use");
        if (t->c->is_import)
            r = unlinkat(dir, e->name, 0) < 0 ? -errno : 0;
        else
            r = copy_trash_bypass(t->c, dir, e->path, st.st_ino);
        if (r < 0)
            return vs_explain(-EPERM, t->why, "it was copied, but cannot be deleted: %s",
                              strerror(-r));
    }
    t->c->sources[t->file->source].deleted_bytes += t->file->allocated_bytes;
    t->c->deleted++;
    return 0;
}

/* ---- one file ---- */

static int open_source(struct transfer *t)
{
    for (const struct copy_entry *e = t->file; e != NULL; e = e->next_link) {
        VS_AUTO_FD int dir = open_source_directory(t, e);
        struct stat st;

        t->count++;
        if (e == t->file) {
            t->source = dir < 0 ? dir : copy_open(dir, source_name(e), &t->st);
            if (t->source < 0)
                return fail(t, t->source, "cannot read it");
        } else if (dir < 0 || fstatat(dir, source_name(e), &st, AT_SYMLINK_NOFOLLOW) < 0 ||
                   !copy_is_unchanged(&t->st, &st)) {
            return fail_changed(t);
        }
    }
    if (S_ISDIR(t->st.st_mode))
        return fail_changed(t);
    /* A read lease is refused while the file is open for writing. */
    if (S_ISREG(t->st.st_mode) && !copy_volume_is_remote(t->source) &&
        fcntl(t->source, F_SETLEASE, F_RDLCK) < 0 && errno == EAGAIN)
        return vs_explain(-EBUSY, t->why, "it is open for writing");
    (void)fcntl(t->source, F_SETLEASE, F_UNLCK);
    return 0;
}

static int transfer(struct transfer *t)
{
    const struct copy_entry *e = t->file;
    int r = open_source(t);

    if (r < 0)
        return r;
    t->targets = calloc(t->count, sizeof(*t->targets));
    if (t->targets == NULL)
        return fail(t, -ENOMEM, "cannot copy it");
    for (unsigned i = 0; r == 0 && e != NULL; i++, e = e->next_link) {
        t->targets[i].entry = e;
        r = find_target(t, &t->targets[i]);
    }
    t->c->identical += r == 0 && t->anchor != NULL;
    for (unsigned i = 0; r == 0 && i < t->count; i++) {
        struct target *to = &t->targets[i];
        const bool can_link = t->anchor != NULL && !copy_has_limit(t->root, COPY_NO_HARD_LINKS);

        if (!to->exists)
            r = can_link ? link_copy(t, to) : write_copy(t, to);
        if (r == 0 && strcmp(to->name, to->entry->name) != 0)
            copy_report(t->c, COPY_RENAMED, to->entry, to->name);
    }
    for (unsigned i = 0; r == 0 && t->c->deletes_source && i < t->count; i++)
        r = confirm(t, &t->targets[i]);
    if (r == 0 && t->refused[0] != '\0')
        r = vs_explain(-EPERM, t->why, "%s; only its owner can read the copy", t->refused);
    return r == 0 && t->c->deletes_source ? delete_source(t) : r;
}

int copy_transfer(struct copy *c, struct copy_entry *file, unsigned destination,
                  struct copy_meter meter, char why[VS_WHY_BYTES])
{
    struct transfer t = { .c = c,
                          .file = file,
                          .destination = destination,
                          .root = &c->destinations[destination],
                          .meter = meter,
                          .why = why,
                          .source = -1 };
    const int r = transfer(&t);

    vs_cleanup_fd(&t.source);
    vs_buf_close(&t.digests);
    free(t.targets);
    return r;
}
