/* successors: see the header. */
#include "fs/mount/trash/keeper/successors.h"
#include "common/base/array.h"
#include "common/base/file_kind.h"
#include "fs/mount/trash/keeper/trash_judge.h"
#include "meta/client/tree_walk.h"
#include "meta/model/trash_age.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define DIR_FILES_MAX (1u << 18) /* Further ones are no candidates. */

/* ---- formats ---- */

/* A version has no description, but its record has the duration. A photo is read only if it has a
 * candidate. */
static void describe_lost(struct vsfs *fs, const struct trash_record *t, struct retention_file *f)
{
    if (file_is_picture(f->name, f->name_len)) {
        f->format = RETENTION_FORMAT_PHOTO;
    } else if (t->duration_ms > 0) {
        f->format = RETENTION_FORMAT_VIDEO;
        f->duration_ms = t->duration_ms;
    } else if (t->kind == TRASH_REMOVED) {
        trash_judge_media(fs, t->ino, false, f);
    } else {
        f->format = RETENTION_FORMAT_OPAQUE;
    }
}

static struct retention_candidate candidate_of(const struct ns_attr *a, const char *name,
                                               size_t len)
{
    return (struct retention_candidate){ .file = { .name = name,
                                                   .name_len = len,
                                                   .size = a->size,
                                                   .written_s = a->btime.s,
                                                   .mtime_s = a->mtime.s },
                                         .arrived_s = a->ctime.s };
}

static void add_candidate(struct successors *s, const struct retention_record *lost, uint64_t ino,
                          struct retention_candidate c, struct successors_file *listed)
{
    if (lost->file.format == RETENTION_FORMAT_PHOTO)
        c.file.format = trash_judge_photo(s->fs, ino);
    else
        trash_judge_media(s->fs, ino, true, &c.file);
    s->listed[s->count] = listed;
    s->found[s->count++] = c;
}

/* ---- listings ---- */

static void dir_close(struct successors_dir *d)
{
    for (size_t n = 0; n < d->count; n++)
        free((char *)d->files[n].is.file.name);
    free(d->files);
    *d = (struct successors_dir){ .ino = 0 };
}

static int dir_add_file(void *arg, struct tree_walk_entry *e)
{
    struct successors_dir *d = arg;
    const struct ns_dirent *file = e->dirent;
    char *name;

    if (!S_ISREG(file->attr.mode))
        return 0;
    if (vs_array_room(d->files, d->count, d->cap) < 0)
        return -ENOMEM;
    name = strndup(file->name, file->name_len);
    if (name == NULL)
        return -ENOMEM;
    d->files[d->count++] =
        (struct successors_file){ file->attr.ino, candidate_of(&file->attr, name, file->name_len) };
    return d->count == DIR_FILES_MAX;
}

static int dir_get(struct successors *s, uint64_t ino, struct successors_dir **ret)
{
    struct successors_dir *d = &s->dirs[s->next_dir];
    const struct tree_walk walk = {
        .meta = s->fs->meta, .with_attr = true, .visit = dir_add_file, .arg = d
    };
    int r;

    for (unsigned n = 0; n < SUCCESSORS_DIRS_MAX; n++)
        if (s->dirs[n].ino == ino) {
            *ret = &s->dirs[n];
            return 0;
        }
    s->next_dir = (s->next_dir + 1) % SUCCESSORS_DIRS_MAX;
    dir_close(d);
    r = tree_walk_list(&walk, ino);
    if (r < 0 && r != -ENOENT)
        return r;
    d->ino = ino;
    *ret = d;
    return 0;
}

/* ---- searching ---- */

/* The successor of a version is its own file, under whatever name. */
static int find_same_name(struct successors *s, const struct trash_record *t,
                          const struct retention_record *lost)
{
    struct meta_req q = { .op = META_GETATTR, .ino = t->ino };
    int r;

    if (t->kind == TRASH_REMOVED)
        q = (struct meta_req){ .op = META_LOOKUP,
                               .ino = t->place.dir,
                               .name = t->place.name,
                               .name_len = t->place.name_len };
    r = meta_call(s->fs->meta, &q);
    if (r == 0 && S_ISREG(q.attr.mode) && q.attr.nlink > 0)
        add_candidate(s, lost, q.attr.ino, candidate_of(&q.attr, t->place.name, t->place.name_len),
                      NULL);
    return r == -ENOENT ? 0 : r;
}

static int find_other_names(struct successors *s, const struct trash_record *t,
                            const struct retention_record *lost)
{
    struct successors_dir *d;
    const int r = dir_get(s, t->place.dir, &d);

    for (size_t n = 0; r == 0 && n < d->count && s->count < SUCCESSORS_MAX; n++)
        if (retention_may_succeed(lost, &d->files[n].is))
            add_candidate(s, lost, d->files[n].ino, d->files[n].is, &d->files[n]);
    return r;
}

int successors_find(struct successors *s, const struct trash_record *t,
                    struct retention_record *lost)
{
    int r;

    s->count = 0;
    describe_lost(s->fs, t, &lost->file);
    r = find_same_name(s, t, lost);

    const bool has_format = lost->file.format > RETENTION_FORMAT_OPAQUE;

    if (r == 0 && s->count == 0 && has_format && t->place.dir != 0)
        r = find_other_names(s, t, lost);
    if (s->count > 0 && lost->file.format == RETENTION_FORMAT_PHOTO)
        lost->file.format = trash_judge_photo(s->fs, trash_kept_ino(t));
    return r;
}

bool successors_has_same_name(const struct successors *s, const struct retention_candidate *c)
{
    return s->listed[c - s->found] == NULL;
}

void successors_take(struct successors *s, const struct retention_candidate *c)
{
    struct successors_file *listed = s->listed[c - s->found];

    if (listed != NULL)
        listed->is.is_taken = true;
}

void successors_close(struct successors *s)
{
    for (unsigned n = 0; n < SUCCESSORS_DIRS_MAX; n++)
        dir_close(&s->dirs[n]);
    s->count = 0;
}
