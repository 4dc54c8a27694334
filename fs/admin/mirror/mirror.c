/* mirror: the passes of a run, which give the copies their names and remove the obsolete ones.
 *
 * An entry of the source is COPY_DONE once the destination has it under that path. */
#include "fs/admin/mirror/mirror.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/admin/copy/mirror_settings.h"
#include "fs/admin/copy/trash.h"
#include "fs/admin/mirror/mirror_content.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

bool mirror_may_delete(const struct mirror *m)
{
    return m->hold == NULL && !m->has_failed && !*m->source.is_stopped;
}

static bool is_complete(const struct mirror *m)
{
    return mirror_may_delete(m) && m->events[MIRROR_FAILED] == 0 && m->frozen == 0;
}

static void fail(struct mirror *m, const struct copy *side, const struct copy_entry *e,
                 const char *what, int error)
{
    char why[VS_WHY_BYTES];

    (void)vs_explain(error, why, "%s: %s", what, strerror(-error));
    m->no_space += error == -ENOSPC;
    mirror_report(m, MIRROR_FAILED, side, e, why);
}

/* A full disk says nothing against the source, and only deletions can cure it. */
static void fail_run(struct mirror *m, const char *what, int error)
{
    m->has_failed |= error != -ENOSPC;
    fail(m, &m->target, m->target.first, what, error);
}

bool mirror_check_lost_disk(struct mirror *m)
{
    if (!m->has_lost_disk && m->encrypted != NULL && mirror_encrypted_has_lost_disk(m->encrypted)) {
        m->has_lost_disk = true;
        fail_run(m, MIRROR_LOST_DISK_TEXT, -EIO);
    }
    return m->has_lost_disk;
}

/* Open the directory of the destination that has, or gets, the name `e`. */
static int open_parent(const struct mirror *m, const struct copy_entry *e)
{
    const char *path = e->parent->path;
    const int fd = copy_open_directory(m->root, path, false);
    const struct copy_entry *dir;

    HASH_FIND(by_path, m->target.by_path, path, strlen(path), dir);
    if (dir != NULL)
        m->names[dir->number].is_touched = true;
    if (fd >= 0)
        mirror_make_writable(fd);
    return fd;
}

bool mirror_is_obsolete(const struct mirror_name *n)
{
    return n->claim == MIRROR_CLAIM_OWN && !n->is_settled;
}

/* ---- giving names ---- */

static int open_copy_of_directory(const struct mirror *m, const struct copy_entry *e)
{
    if (e->parent != NULL)
        return copy_open_directory(m->root, e->path, false);
    if (mkdirat(m->state, SETTINGS_TOP_NAME, 0700) < 0 && errno != EEXIST)
        return -errno;
    return copy_open_directory(m->state, SETTINGS_TOP_NAME, false);
}

/* Give a directory of the destination the attributes of its source. Each gets a final call, which
 * reports the result. */
static void copy_directory_attributes(struct mirror *m, const struct copy_entry *e, bool is_final)
{
    VS_AUTO_FD int from = copy_open_directory(m->source.sources->fd, e->path, false);
    VS_AUTO_FD int to = open_copy_of_directory(m, e);
    char why[VS_WHY_BYTES];
    struct stat st;
    int r;

    if (m->has_lost_snapshot || from == -ENOENT ||
        (from == -ESTALE && mirror_snapshot_error(m, from) != from))
        return; /* It was deleted or renamed during the run, or the snapshot is gone. */
    if (from < 0 || to < 0 || fstat(from, &st) < 0) {
        if (is_final)
            fail(m, &m->source, e, "cannot copy it", from < 0 ? from : to < 0 ? to : -errno);
        return;
    }
    r = mirror_attributes(from, &st, to, why);
    if (!is_final)
        return;
    if (r != 0)
        mirror_report(m, r < 0 ? MIRROR_FAILED : MIRROR_INEXACT, &m->source, e, why);
    if (m->copied + m->renamed + m->removed > 0 && fsync(to) < 0)
        fail(m, &m->source, e, "cannot make its copy durable", -errno);
}

static void update_directory(struct mirror *m, const struct copy_entry *e, bool is_final)
{
    const struct mirror_name *twin = mirror_twin(m, e);

    if (twin == NULL || twin->is_touched || !twin->has_origin ||
        !mirror_has_same_attributes(e, twin))
        copy_directory_attributes(m, e, is_final);
}

/* A directory that exists is taken over, because a run may have been killed before marking it. */
static int place_directory(struct mirror *m, const struct copy_entry *e)
{
    struct mirror_name *twin = mirror_twin(m, e);
    const bool is_twin_directory = twin != NULL && S_ISDIR(twin->entry->mode);
    VS_AUTO_FD int dir = -1, fd = -1;
    int r;

    if (twin != NULL &&
        (twin->entry->state == COPY_FAILED || !(twin->has_origin || is_twin_directory)))
        return -EPERM;
    if (!is_twin_directory || !twin->has_origin) {
        dir = open_parent(m, e);
        if (dir < 0 || (!is_twin_directory && mkdirat(dir, e->name, 0700) < 0))
            return dir < 0 ? dir : errno == EEXIST && twin == NULL ? -EPERM : -errno;
        fd = copy_open_directory(dir, e->name, false);
        r = fd < 0 ? fd : mirror_set_origin(m->mark.id, fd, MIRROR_ORIGIN_DIRECTORY);
        if (r < 0)
            return r;
    }
    if (is_twin_directory)
        twin->is_settled = true;
    update_directory(m, e, false);
    return 0;
}

/* Rename the copy if it is staged or has an obsolete name, and otherwise link it. */
static int place_file(struct mirror *m, const struct copy_entry *e)
{
    struct mirror_file *file = &m->files[e->first_link->number];
    const struct copy_entry *old = mirror_may_delete(m) ? file->found : NULL, *at;
    VS_AUTO_FD int dir = open_parent(m, e), from = -1;
    int r;

    while (old != NULL && !mirror_is_obsolete(&m->names[old->number]))
        old = old->next_link;
    at = old != NULL ? old : file->at;
    from = at != NULL ? open_parent(m, at) : copy_open_directory(m->stage, "", false);
    if (dir < 0 || from < 0)
        return dir < 0 ? dir : from;
    if (at == NULL || old != NULL)
        r = copy_rename_between(from, at != NULL ? at->name : file->identity, dir, e->name);
    else
        r = linkat(from, at->name, dir, e->name, 0) < 0 ? -errno : 0;
    if (r < 0)
        return r;
    if (old != NULL)
        m->names[old->number].is_settled = m->names[old->number].is_gone = true;
    m->renamed += old != NULL;
    file->at = e;
    return 0;
}

void mirror_place(struct mirror *m, struct copy_entry *e, bool is_last)
{
    const struct mirror_name *twin = mirror_twin(m, e);
    int r;

    if (e->state != COPY_WAITING || e->parent->state != COPY_DONE ||
        !(S_ISDIR(e->mode) || m->files[e->first_link->number].has_copy))
        return;
    r = S_ISDIR(e->mode) ? place_directory(m, e) : place_file(m, e);
    if (r == -EEXIST && (!is_last || !is_complete(m)))
        return;
    e->state = r == 0 ? COPY_DONE : COPY_FAILED;
    if (r == -EEXIST && twin != NULL && m->events[MIRROR_BUSY] > 0)
        mirror_report(m, MIRROR_BUSY, &m->source, e, "the copy of a busy file has its path");
    else if (r < 0)
        fail(m, &m->source, e, "cannot create its path in the destination", r);
}

static void place_all(struct mirror *m, bool is_last)
{
    for (struct copy_entry *e = m->source.first->next; e != NULL; e = e->next)
        mirror_place(m, e, is_last);
}

static void add_all(struct mirror *m)
{
    m->source.first->state = COPY_DONE;
    if (!m->is_dry_run)
        update_directory(m, m->source.first, false);
    mirror_add_all(m);
}

/* ---- removing names ---- */

static int remove_name(struct mirror *m, struct mirror_name *n)
{
    const struct copy_entry *e = n->entry;
    struct mirror_file *file = m->names[e->first_link->number].owner;
    const struct mirror_file *original = m->names[e->first_link->number].original;
    VS_AUTO_FD int dir = open_parent(m, e);
    int r;

    VS_ASSERT(n->claim == MIRROR_CLAIM_OWN && !m->is_dry_run);
    if (dir < 0)
        return dir;
    if (S_ISDIR(e->mode)) { /* It may hold foreign files, or the copies of busy ones. */
        n->is_gone = unlinkat(dir, e->name, AT_REMOVEDIR) == 0;
        return n->is_gone || errno == ENOTEMPTY ? 0 : -errno;
    }
    if (file != NULL && file->at == e && file->waits) { /* as when two files swap their names */
        if (renameat(dir, e->name, m->stage, file->identity) < 0)
            return -errno;
        n->is_gone = true;
        file->at = NULL;
        m->renamed++;
        return 0;
    }
    /* In the trash, a copy that lacks chunks would count as a loss in every restore. */
    if (original != NULL && original->has_copy)
        r = copy_trash_bypass(&m->target, dir, e->path, e->identity[1]);
    else
        r = mirror_retire(m, dir, e->name, e->parent->path);
    n->is_gone = r == 0;
    m->removed += r == 0;
    return r;
}

/* Whether the source has something else at this path, which is ready to be placed. */
static bool is_in_the_way(const struct mirror *m, const struct mirror_name *n)
{
    const struct copy_entry *e = n->source;

    if (n->is_gone || e == NULL || e->state != COPY_WAITING)
        return false;
    if (S_ISDIR(e->mode))
        return !S_ISDIR(n->entry->mode);
    return m->files[e->first_link->number].has_copy;
}

/* Give it a numbered name that neither side has. */
static int set_aside(struct mirror *m, struct mirror_name *n)
{
    const struct copy_entry *e = n->entry;
    VS_AUTO_FD int dir = open_parent(m, e);
    char name[COPY_NAME_BYTES], why[VS_WHY_BYTES];
    int r = dir < 0 ? dir : -EEXIST;

    for (unsigned number = 2; r == -EEXIST && number <= COPY_NUMBER_MAX; number++) {
        VS_AUTO_FREE char *path = NULL;

        copy_numbered_name(e->name, number, name);
        if (asprintf(&path, "%.*s%s", (int)(e->name - e->path), e->path, name) < 0) {
            path = NULL;
            return -ENOMEM;
        }
        if (mirror_source_entry(m, path) == NULL)
            r = copy_rename(dir, e->name, name);
    }
    if (r < 0)
        return r;
    n->is_settled = n->is_gone = true;
    vs_why_printf(why, "the library has another file at this path; this one stays as %s", name);
    mirror_report(m, MIRROR_FOREIGN, &m->target, e, why);
    return 0;
}

void mirror_report_if_not_own(struct mirror *m, const struct mirror_name *n)
{
    const struct copy_entry *e = n->entry;

    if (n->is_settled || !m->names[e->parent->number].has_origin)
        return;
    if (n->claim == MIRROR_CLAIM_FOREIGN && strcmp(e->path, "lost+found") != 0)
        mirror_report(m, MIRROR_FOREIGN, &m->target, e,
                      "the mirror did not create it, or cannot read it");
    if (n->claim == MIRROR_CLAIM_UNPROVEN && !S_ISDIR(e->mode))
        mirror_report(m, MIRROR_FOREIGN, &m->target, e,
                      "the library does not have this file at this path, so it stays");
}

static void remove_obsolete(struct mirror *m)
{
    for (const struct copy_entry *e = m->source.first; e != NULL; e = e->next)
        m->files[e->first_link->number].waits |= e->state == COPY_WAITING;
    for (const struct copy_entry *e = m->target.last; e->parent != NULL; e = e->previous) {
        struct mirror_name *n = &m->names[e->number];
        int r = 0;

        if (mirror_may_delete(m) && mirror_is_obsolete(n))
            r = remove_name(m, n);
        else if (mirror_may_delete(m) && n->claim == MIRROR_CLAIM_UNPROVEN && !n->is_settled &&
                 is_in_the_way(m, n))
            r = set_aside(m, n);
        if (r < 0)
            fail(m, &m->target, e, "cannot remove it", r);
        mirror_report_if_not_own(m, n);
        n->is_settled = true;
    }
}

/* ---- a run ---- */

static void save_paths(struct mirror *m, bool is_final)
{
    const int r = m->is_dry_run ? 0 : mirror_save_paths(m, is_final);

    if (r < 0)
        fail_run(m, "cannot save the list of its paths", r);
}

static void save_settings(struct mirror *m)
{
    const int r = m->is_dry_run ? 0
                                : mirror_settings_save_library(m->named.fd, mirror_folder(m),
                                                               m->root, m->state);

    if (r < 0)
        fail_run(m, "cannot save the library's settings", r);
}

static uint64_t count_damaged(const struct mirror *m)
{
    uint64_t count = 0;

    for (const struct copy_entry *e = m->target.first; e != NULL; e = e->next)
        count += mirror_name_counts_as_damaged(&m->names[e->number]);
    return count;
}

static void keep_frozen_names(struct mirror *m)
{
    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next) {
        struct mirror_name *n = &m->names[e->number];

        if (mirror_is_obsolete(n) && !S_ISDIR(e->mode) &&
            mirror_freeze_covers(&m->freeze, mirror_folder(m), e->path, n->inode)) {
            n->is_settled = true;
            m->frozen++;
        }
    }
}

/* A file that cannot get its new path, or whose directory cannot, keeps its old one. */
static void keep_copies_of_failed(struct mirror *m)
{
    for (struct copy_entry *e = m->source.first->next; e != NULL; e = e->next) {
        if (e->parent->state == COPY_FAILED)
            e->state = COPY_FAILED;
        if (e->state == COPY_FAILED && !S_ISDIR(e->mode))
            mirror_keep_copies(m, e->first_link);
    }
}

/* The library is about to be unmounted, and has only seconds for that. So it frees now what a hold
 * has kept, and its old metadata log. */
static void tidy_backup(struct mirror *m)
{
    const bool had_hold = vs_json_get(m->target.library.status, "brake") != NULL;

    VS_ASSERT(is_complete(m) && !m->is_dry_run);
    if (had_hold)
        mirror_encrypted_end_hold(m->encrypted, m->source.is_stopped);
    mirror_expire(m);
}

int mirror_run(struct mirror *m)
{
    if (mirror_claim_names(m) != 0)
        return 1;
    save_settings(m);
    if (mirror_move_directories(m) != 0)
        return 1;
    mirror_settle_left_out(m);
    save_paths(m, false);
    add_all(m);
    if (!m->is_dry_run && !*m->source.is_stopped && !m->has_lost_snapshot)
        (void)mirror_record_share(m);
    mirror_check_hold(m);
    if (mirror_may_delete(m))
        keep_frozen_names(m);
    if (mirror_may_delete(m))
        mirror_expire(m);
    if (m->is_dry_run) {
        mirror_preview(m);
        return !is_complete(m);
    }
    place_all(m, false);
    keep_copies_of_failed(m);
    remove_obsolete(m);
    place_all(m, true);
    if (is_complete(m))
        mirror_retire_staged(m);
    for (const struct copy_entry *e = m->source.last; e != NULL; e = e->previous)
        if (S_ISDIR(e->mode) && e->state == COPY_DONE)
            update_directory(m, e, true);
    if (syncfs(m->root) < 0) /* A name may leave the list only when its removal is durable. */
        fail_run(m, "cannot make it durable", -errno);
    else
        save_paths(m, true);
    if (mirror_record_damage(m, count_damaged(m)) != 0)
        return 1;
    if (!is_complete(m) || mirror_complete(m) != 0)
        return 1;
    mirror_survey(m->source.library.mount);
    if (m->encrypted != NULL)
        tidy_backup(m);
    return 0;
}
