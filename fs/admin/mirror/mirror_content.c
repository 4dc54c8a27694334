/* mirror_content: see the header.
 *
 * A copy is accepted unread if it has the source's identity, size and time. The time matters
 * because a restored library uses content versions a second time. Nothing is deleted here. */
#include "fs/admin/mirror/mirror_content.h"
#include "common/base/cleanup.h"
#include "fs/admin/copy/mirror_settings.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include "fs/mount/trash/snapshot/names.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void mirror_report(struct mirror *m, enum mirror_event event, const struct copy *side,
                   const struct copy_entry *e, const char *text)
{
    VS_AUTO_FREE char *path = NULL;
    const char *top = side == &m->target ? mirror_destination(m) : side->sources->path;

    if (asprintf(&path, "%s/%s", top, e->path) < 0)
        path = NULL;
    m->events[event]++;
    m->report(m, event, path != NULL ? path : e->path, text);
}

struct mirror_name *mirror_twin(const struct mirror *m, const struct copy_entry *e)
{
    return m->files[e->number].twin;
}

int mirror_attributes(int from, const struct stat *st, int to, char why[VS_WHY_BYTES])
{
    struct stat copy;
    int r = mirror_settings_save_own(from, st, to, why);

    if (r < 0)
        return r;
    r = copy_xattrs_prune(from, to);
    if (r == 0 && fstat(to, &copy) == 0 && mirror_looks_equal(st, &copy) &&
        copy_attributes_match(from, st, to))
        return 0;
    mirror_make_writable(to);
    r = copy_xattrs_prune(from, to);
    return r < 0 ? vs_explain(r, why, "cannot update its attributes: %s", strerror(-r))
                 : copy_attributes_that_fit(from, st, to, why);
}

bool mirror_has_same_attributes(const struct copy_entry *e, const struct mirror_name *n)
{
    const struct listing_record *source = e->described, *copy = n->entry->described;
    struct stat source_st, copy_st;

    if (source == NULL || copy == NULL)
        return false;
    if (source->mode != copy->mode || source->uid != copy->uid || source->gid != copy->gid)
        return false;
    source_st = copy_names_stat(source);
    copy_st = copy_names_stat(copy);
    return mirror_looks_equal(&source_st, &copy_st) &&
           memcmp(source->xattrs, copy->xattrs, sizeof(source->xattrs)) == 0;
}

/* ---- comparing ---- */

static int fail(struct mirror_fetch *f, int error, const char *what)
{
    return vs_explain(error, f->why, "%s: %s", what, strerror(-error));
}

static int read_content(struct mirror_fetch *f, int from, int to, struct vs_buf *digests,
                        bool is_limited)
{
    const struct copy_meter meter = { .is_stopped = f->m->source.is_stopped,
                                      .bytes_per_s = is_limited ? f->bytes_per_s : 0 };

    digests->len = 0;
    (void)posix_fadvise(from, 0, 0, POSIX_FADV_DONTNEED);
    return copy_content(from, (uint64_t)f->st.st_size, to, digests, meter, f->why);
}

/* Return `r`, or -EBUSY if the source has changed since it was opened. */
static int unless_changed(struct mirror_fetch *f, int r)
{
    char now[MIRRORS_IDENTITY_BYTES];
    const int error = S_ISREG(f->st.st_mode) ? mirror_identity(f->source, now) : 1;

    if (error < 0)
        return fail(f, mirror_snapshot_error(f->m, error), "cannot identify it");
    return error == 0 && strcmp(now, f->file->identity) != 0 ? -EBUSY : r;
}

/* Read a copy from its disks. -EILSEQ: it is unreadable, or differs from `f->digests`. */
static int read_back(struct mirror_fetch *f, int fd)
{
    const struct mirror *m = f->m;
    struct vs_buf digests = { 0 };
    int r;

    if (m->verifies && m->target.library.status != NULL) {
        r = copy_library_read_back(&m->target.library, fd, &f->digests, m->source.is_stopped,
                                   f->why);
        return r == -EUCLEAN ? -EILSEQ : r;
    }
    r = read_content(f, fd, -1, &digests, false);
    if (r == -EIO ||
        (r == 0 && digests.len > 0 && memcmp(digests.data, f->digests.data, digests.len) != 0))
        r = vs_explain(-EILSEQ, f->why, "the copy differs when it is read back");
    vs_buf_close(&digests);
    return r;
}

/* The library learns of it at once, since the run may not get as far as replacing it. */
static int mark_damaged(struct mirror_fetch *f, int fd, struct mirror_name *n)
{
    struct mirror *m = f->m;
    int r;

    mirror_report(m, MIRROR_DAMAGED, &m->source, f->entry, f->why);
    if (m->is_dry_run)
        return 0;
    r = mirror_set_origin(m->mark.id, fd, MIRROR_ORIGIN_DAMAGED);
    if (r < 0)
        return fail(f, r, "cannot mark its copy as damaged");
    if (n != NULL) {
        n->is_damaged = true;
        (void)mirror_record_damage(m, cli_number(m->record, "damaged") + 1);
    }
    return 0;
}

static int mark_lost(struct mirror_fetch *f, int fd, struct mirror_name *n)
{
    vs_why_printf(f->why, "the backup has lost a part of its copy");
    if (n != NULL)
        f->m->names[n->entry->first_link->number].original = f->file;
    return mark_damaged(f, fd, n);
}

/* An interrupted run has marked this copy. Its checksum still shows which content it had. */
static void find_original(struct mirror_fetch *f, int fd, struct mirror_name *n)
{
    if (f->m->encrypted == NULL || n == NULL || !mirror_has_checksum(fd))
        return;
    if (read_content(f, f->source, -1, &f->digests, true) < 0 ||
        mirror_check_checksum(fd, (uint64_t)f->st.st_size, &f->digests) < 0)
        return;
    for (const struct copy_entry *e = n->entry->first_link; e != NULL; e = e->next_link)
        f->m->names[e->number].claim = MIRROR_CLAIM_OWN; /* --adopt has given that up. */
    f->m->names[n->entry->first_link->number].original = f->file;
}

/* Whether a copy that looks right must still be compared with its source. In its turn it is read,
 * and its checksum spares the library's disks. */
static bool is_in_doubt(struct mirror_fetch *f, int fd)
{
    if (f->m->verifies)
        return true;
    if (!mirror_share_has(f->m->share, snapshot_ino(f->entry->identity[1])))
        return false;
    if (!mirror_has_checksum(fd) || read_content(f, fd, -1, &f->digests, true) < 0 ||
        mirror_check_checksum(fd, (uint64_t)f->st.st_size, &f->digests) < 0)
        return true;
    f->m->verified++;
    return false;
}

/* Whether a copy looks equal but for a time that its disk cannot store. A directory in which no
 * lane writes shows what the disk makes of it. */
static bool has_nearest_time(const struct mirror_fetch *f, const struct stat *copy)
{
    const struct timespec times[2] = { f->st.st_atim, f->st.st_mtim };
    const bool is_in_every_range = f->st.st_mtime >= 0 && f->st.st_mtime <= INT32_MAX;
    struct stat stored = f->st, probe;

    if (is_in_every_range || f->m->is_dry_run)
        return false;
    if (futimens(f->m->state, times) < 0 || fstat(f->m->state, &probe) < 0)
        return false;
    stored.st_mtim = probe.st_mtim;
    return mirror_looks_equal(&stored, copy);
}

/* Returns 1 if `name` in `dir` is a copy of the source; its attributes are then up to date. `n` is
 * NULL for a staged file. */
static int try_copy(struct mirror_fetch *f, int dir, const char *name, struct mirror_name *n)
{
    const struct mirror *m = f->m;
    const bool is_own = n == NULL || n->claim == MIRROR_CLAIM_OWN;
    char origin[MIRRORS_IDENTITY_BYTES] = "";
    struct stat st;
    VS_AUTO_FD int fd = dir < 0 ? dir : copy_open(dir, name, &st);
    bool is_same_origin, looks_equal, may_be_equal;
    int r = 0;

    if (fd < 0)
        return fd == -ENOENT ? 0 : fail(f, fd, "cannot open its copy");
    looks_equal = mirror_looks_equal(&f->st, &st) || has_nearest_time(f, &st);
    is_same_origin =
        mirror_origin(m->mark.id, fd, origin) && strcmp(origin, f->file->identity) == 0;
    may_be_equal = S_ISREG(st.st_mode) && S_ISREG(f->st.st_mode) && st.st_size == f->st.st_size;
    if (!looks_equal && !(may_be_equal && (is_same_origin || !is_own)))
        return 0;
    if (strcmp(origin, MIRROR_ORIGIN_DAMAGED) == 0 && may_be_equal)
        find_original(f, fd, n);
    if (strcmp(origin, MIRROR_ORIGIN_DAMAGED) == 0 ||
        (S_ISLNK(st.st_mode) && !copy_is_same_link(f->source, fd)))
        return 0;
    if (S_ISREG(st.st_mode) && is_same_origin && is_own && m->seeks_losses &&
        mirror_encrypted_has_loss(fd))
        return mark_lost(f, fd, n);
    if (S_ISREG(st.st_mode) && (!is_same_origin || !looks_equal || is_in_doubt(f, fd))) {
        r = read_content(f, f->source, -1, &f->digests, true);
        r = unless_changed(f, r < 0 ? r : read_back(f, fd));
        f->m->verified += r == 0;
        if (r == -EILSEQ && is_same_origin && is_own)
            return m->encrypted != NULL && mirror_encrypted_finds_loss(fd) ? mark_lost(f, fd, n)
                                                                           : mark_damaged(f, fd, n);
        if (r < 0)
            return r == -EILSEQ ? 0 : r;
        if (!m->is_dry_run) /* Without it, the copy is compared again in its next turn. */
            (void)mirror_set_checksum(fd, (uint64_t)st.st_size, &f->digests);
    }
    if (m->is_dry_run)
        return 1;
    if (S_ISREG(st.st_mode) && !is_same_origin) {
        r = mirror_set_origin(m->mark.id, fd, f->file->identity);
        if (r < 0)
            return fail(f, r, "cannot mark its copy");
    }
    f->attributes = mirror_attributes(f->source, &f->st, fd, f->refused);
    return 1;
}

static bool is_available(const struct mirror *m, const struct mirror_name *n)
{
    const struct copy_entry *found = n->entry->first_link;

    return m->names[found->number].owner == NULL && !S_ISDIR(found->mode);
}

static void take_copy(struct mirror_fetch *f, const struct mirror_name *n)
{
    const struct copy_entry *found = n->entry->first_link;

    f->m->names[found->number].owner = f->file;
    f->file->found = found;
    f->file->at = n->entry;
    for (struct copy_entry *e = f->entry; e != NULL; e = e->next_link) {
        struct mirror_name *twin = mirror_twin(f->m, e);

        if (twin != NULL && twin->entry->first_link == found) {
            twin->is_settled = true;
            e->state = COPY_DONE;
        }
    }
}

static int try_name(struct mirror_fetch *f, struct mirror_name *n)
{
    VS_AUTO_FD int dir = -1;
    int r;

    if (!is_available(f->m, n))
        return 0;
    dir = copy_open_directory(f->m->root, n->entry->parent->path, false);
    r = try_copy(f, dir, n->entry->name, n);
    if (r > 0)
        take_copy(f, n);
    return r;
}

/* Whether the two scans have already shown all that try_copy() would check, so that it would accept
 * this copy unread, and change nothing. */
static bool is_known_to_be_current(const struct mirror_fetch *f, const struct mirror_name *n)
{
    if (n->claim != MIRROR_CLAIM_OWN || !is_available(f->m, n))
        return false;
    if (f->m->verifies || f->m->seeks_losses ||
        mirror_share_has(f->m->share, snapshot_ino(f->entry->identity[1])))
        return false;
    return mirror_has_same_attributes(f->entry, n) &&
           strcmp(n->identity, f->entry->described->texts) == 0;
}

static struct mirror_name *earlier_copies(const struct mirror *m, const struct copy_entry *file)
{
    const uint64_t inode = snapshot_ino(file->identity[1]);
    struct mirror_name *n;

    HASH_FIND(hh, m->by_inode, &inode, sizeof(inode), n);
    return n;
}

/* Returns 1 if there is one. A file of another origin at the same path may be equal too, as after
 * the source was restored from this mirror. */
static int find_copy(struct mirror_fetch *f)
{
    struct mirror_name *twin = mirror_twin(f->m, f->entry);
    const bool is_twin_same = twin != NULL && strcmp(twin->identity, f->file->identity) == 0;
    int r = is_twin_same ? try_name(f, twin) : 0;

    for (struct mirror_name *n = earlier_copies(f->m, f->entry); r == 0 && n != NULL;
         n = n->same_inode)
        if (n != twin && n->claim == MIRROR_CLAIM_OWN &&
            strcmp(n->identity, f->file->identity) == 0)
            r = try_name(f, n);
    if (r == 0)
        r = try_copy(f, f->m->stage, f->file->identity, NULL);
    return r == 0 && twin != NULL && !is_twin_same ? try_name(f, twin) : r;
}

/* ---- writing ---- */

static int fill(struct mirror_fetch *f, int fd)
{
    const bool is_regular = S_ISREG(f->st.st_mode);
    int r = is_regular ? unless_changed(f, read_content(f, f->source, fd, &f->digests, true)) : 0;

    if (r < 0)
        return r;
    if (is_regular && (r = mirror_set_origin(f->m->mark.id, fd, f->file->identity)) < 0)
        return fail(f, r, "cannot mark the copy");
    if (is_regular && (r = mirror_set_checksum(fd, (uint64_t)f->st.st_size, &f->digests)) < 0)
        return fail(f, r, "cannot record the checksum of the copy");
    f->attributes = mirror_attributes(f->source, &f->st, fd, f->refused);
    if (is_regular && fsync(fd) < 0)
        return fail(f, -errno, "cannot write the copy");
    if (!is_regular || !f->m->verifies)
        return 0;
    r = read_back(f, fd);
    f->m->verified += r == 0;
    return r;
}

void mirror_fetch_write(struct mirror_fetch *f)
{
    const struct mirror *m = f->m;
    char temporary[COPY_NAME_BYTES];
    VS_AUTO_FD int fd = -1;
    int r;

    copy_temporary_name("", f->entry->path, temporary);
    fd = copy_create(f->source, &f->st, m->stage, temporary);
    r = fd < 0 ? fail(f, fd, "cannot create the copy") : fill(f, fd);
    if (r == 0 && renameat(m->stage, temporary, m->stage, f->file->identity) < 0)
        r = fail(f, -errno, "cannot name the copy");
    if (r < 0)
        (void)unlinkat(m->stage, temporary, 0);
    f->result = r;
}

/* ---- one file ---- */

/* -EBUSY: it is being written, or is no longer the file that the scan found. */
static int open_source(struct mirror_fetch *f)
{
    const struct copy_entry *e = f->entry;
    VS_AUTO_FD int dir = copy_open_directory(f->m->source.sources->fd, e->parent->path, false);
    int r;

    f->source = dir < 0 ? dir : copy_open(dir, e->name, &f->st);
    if (f->source == -ENOENT || (f->source >= 0 && f->st.st_ino != e->identity[1]))
        return -EBUSY;
    if (f->source < 0)
        return fail(f, mirror_snapshot_error(f->m, f->source), "cannot read it");
    if (!S_ISREG(f->st.st_mode)) {
        snprintf(f->file->identity, sizeof(f->file->identity), "%" PRIx64,
                 snapshot_ino(e->identity[1]));
        return 0;
    }
    r = mirror_identity(f->source, f->file->identity);
    if (r == 0 && fstat(f->source, &f->st) < 0) /* The size must not be older than the version. */
        r = -errno;
    return r < 0 ? fail(f, mirror_snapshot_error(f->m, r), "cannot identify it") : 0;
}

static bool has_foreign_twin(const struct mirror_fetch *f)
{
    for (const struct copy_entry *e = f->entry; e != NULL; e = e->next_link) {
        const struct mirror_name *twin = mirror_twin(f->m, e);

        if (twin != NULL && twin->claim == MIRROR_CLAIM_FOREIGN)
            return true;
    }
    return false;
}

/* Returns 1 if there is a copy. */
static int look_for_copy(struct mirror_fetch *f)
{
    const struct mirror_name *twin = mirror_twin(f->m, f->entry);
    const bool is_blocked = has_foreign_twin(f);
    int r;

    if (twin != NULL && !is_blocked && is_known_to_be_current(f, twin)) {
        memcpy(f->file->identity, twin->identity, sizeof(f->file->identity));
        take_copy(f, twin);
        return 1;
    }
    r = open_source(f);
    if (r == 0 && is_blocked)
        r = vs_explain(-EEXIST, f->why, "a foreign file has its path in the destination");
    return r < 0 ? r : find_copy(f);
}

void mirror_keep_copies(struct mirror *m, const struct copy_entry *file)
{
    for (struct mirror_name *n = earlier_copies(m, file); n != NULL; n = n->same_inode)
        n->is_settled = true;
    for (const struct copy_entry *e = file; e != NULL; e = e->next_link)
        if (mirror_twin(m, e) != NULL)
            mirror_twin(m, e)->is_settled = true;
}

bool mirror_fetch_begin(struct mirror_fetch *f, struct mirror *m, struct copy_entry *file)
{
    *f = (struct mirror_fetch){ .m = m,
                                .entry = file,
                                .file = &m->files[file->number],
                                .source = -1,
                                .bytes_per_s = m->bytes_per_s };
    f->result = look_for_copy(f);
    if (f->result == 0 && m->is_dry_run)
        mirror_report(m, MIRROR_PLANNED, &m->source, file, "copy it");
    return f->result == 0 && !m->is_dry_run;
}

void mirror_fetch_end(struct mirror_fetch *f)
{
    struct mirror *m = f->m;
    const struct copy_entry *file = f->entry;
    const int r = f->result;

    vs_cleanup_fd(&f->source);
    vs_buf_close(&f->digests);
    f->file->has_copy = r >= 0;
    m->copied += r == 0;
    m->written_bytes += r == 0 ? file->allocated_bytes : 0;
    m->no_space += r == -ENOSPC;
    m->missing_bytes += r == -ENOSPC ? file->allocated_bytes : 0;
    if (r == -EBUSY)
        mirror_report(m, MIRROR_BUSY, &m->source, file, "it is being changed");
    else if (r < 0 && r != -ECANCELED)
        mirror_report(m, MIRROR_FAILED, &m->source, file, f->why);
    else if (r >= 0 && f->attributes != 0)
        mirror_report(m, f->attributes < 0 ? MIRROR_FAILED : MIRROR_INEXACT, &m->source, file,
                      f->refused);
    if (r < 0)
        mirror_keep_copies(m, file);
}
