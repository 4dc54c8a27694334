/* held_search: looks for the content of held files in the library. */
#include "common/base/err.h"
#include "fs/mount/trash/keeper/held_files.h"
#include "fs/mount/trash/keeper/trash_judge.h"
#include "fs/mount/trash/keeper/twin_search.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* It ends a search among very many files of one size, such as an image sequence. */
#define COMPARISONS_MAX 100000000

static bool has_fingerprint(struct held_files *l, struct held_file *f)
{
    return f->print.size > 0 || fingerprint_load(l->fs, f->kept_ino, f->held.size, &f->print) == 0;
}

static void set_substitute(struct held_file *f, const struct ns_attr *file)
{
    f->held.fate = TRASH_FATE_REACHABLE;
    f->substitute = (struct file_version){ file->ino, file->version };
    f->substitute_changed = file->ctime;
}

static bool is_version(struct file_version v, const struct ns_attr *file)
{
    return v.ino == file->ino && v.version == file->version;
}

bool held_search_is_twin(struct held_files *l, struct held_file *a, struct held_file *b)
{
    if (a->held.size != b->held.size)
        return false;
    return has_fingerprint(l, a) && has_fingerprint(l, b) &&
           fingerprint_matches(&a->print, &b->print);
}

/* ---- successors ---- */

static int check_substitute(struct held_files *l, struct held_file *f)
{
    struct meta_req q = { .op = META_GETATTR, .ino = f->substitute.ino };
    const int r = meta_call(l->fs->meta, &q);

    if (r < 0 && r != -ENOENT)
        return r;
    if (r == -ENOENT || q.attr.nlink == 0 || !is_version(f->substitute, &q.attr)) {
        f->held.fate = TRASH_FATE_LOST;
        f->is_replaced = false;
    }
    return 0;
}

/* -ENOENT: no file has taken its place. */
static int find_successor(struct held_files *l, const struct held_file *f, struct ns_attr *ret)
{
    const char *slash = strrchr(f->held.path, '/');
    struct meta_req q = { .op = META_GETATTR, .ino = f->ino };
    int r = f->is_version ? meta_call(l->fs->meta, &q) : -ENOENT;

    if (r == -ENOENT || (r == 0 && q.attr.nlink == 0)) {
        q = (struct meta_req){ .op = META_LOOKUP, .ino = f->dir };
        q.name = slash != NULL ? slash + 1 : f->held.path;
        q.name_len = strlen(q.name);
        r = q.name_len > 0 ? meta_call(l->fs->meta, &q) : -ENOENT;
    }
    if (r < 0)
        return r;
    *ret = q.attr;
    return S_ISREG(q.attr.mode) ? 0 : -ENOENT;
}

/* Returns 1 if the file begins with the held bytes, as after an interrupted copy was completed, or
 * if it is a sound video where a damaged one was the only reason for the hold. */
static int is_substitute(struct held_files *l, struct held_file *f, const struct ns_attr *file)
{
    struct fingerprint start;

    if (file->size >= f->held.size) {
        if (!has_fingerprint(l, f) || fingerprint_load(l->fs, file->ino, f->held.size, &start) < 0)
            return -EAGAIN;
        if (fingerprint_matches(&f->print, &start))
            return 1;
    }
    if (f->held.is_mass || f->held.is_policy)
        return 0;
    return trash_judge_is_sound(l->fs, file->ino, f->duration_ms);
}

static int check_successor(struct held_files *l, struct held_file *f)
{
    const bool is_recent = !trash_has_passed(f->held.time, vsfs_now(l->fs), TRASH_SETTLE_S);
    struct ns_attr file;
    int r = find_successor(l, f, &file);

    if (r < 0)
        return r == -ENOENT ? 0 : r;
    if (trash_judge_is_being_written(l->fs, file.ino)) {
        if (is_recent && !f->held.is_alarm && f->held.fate == TRASH_FATE_LOST)
            f->held.fate = TRASH_FATE_REPLACING;
        return 0;
    }
    r = is_version(f->rejected, &file) ? 0 : is_substitute(l, f, &file);
    if (r > 0) {
        set_substitute(f, &file);
        f->is_replaced = true;
    } else if (r == 0) {
        f->rejected = (struct file_version){ file.ino, file.version };
    }
    return 0;
}

/* For the many files of a mass change, one walk is cheaper. */
static bool needs_successor(const struct held_file *f)
{
    const bool is_only_elsewhere = f->held.fate == TRASH_FATE_REACHABLE && !f->is_replaced;

    return !f->held.is_mass && (f->held.fate == TRASH_FATE_LOST || is_only_elsewhere);
}

int held_search_successors(struct held_files *l)
{
    int r = 0;

    for (size_t n = 0; r == 0 && n < l->count; n++) {
        struct held_file *f = held_file_at(l, n);

        if (l->is_stopping)
            return -ECANCELED;
        if (f->held.fate == TRASH_FATE_REPLACING)
            f->held.fate = TRASH_FATE_LOST;
        if (f->held.fate == TRASH_FATE_REACHABLE)
            r = check_substitute(l, f);
        if (r == 0 && needs_successor(f))
            r = check_successor(l, f);
    }
    return r;
}

int held_search_alarm_successors(struct held_files *l)
{
    int r = 0;

    for (size_t n = 0; r == 0 && n < l->count && !l->is_stopping; n++)
        if (l->v[n]->is_alarm && needs_successor(held_file_at(l, n)))
            r = check_successor(l, held_file_at(l, n));
    return r;
}

/* ---- substitutes that are held themselves ---- */

static bool was_substitute(struct held_files *l, struct held_file *f, struct held_file *later)
{
    struct fingerprint start;

    if (later->ino == f->substitute.ino || held_search_is_twin(l, f, later))
        return true;
    if (later->held.size <= f->held.size ||
        (later->ino != f->ino && strcmp(later->held.path, f->held.path) != 0))
        return false;
    return has_fingerprint(l, f) &&
           fingerprint_load(l->fs, later->kept_ino, f->held.size, &start) == 0 &&
           fingerprint_matches(&f->print, &start);
}

static bool is_probable_loss(const struct trash_held *h)
{
    return h->is_alarm && h->fate == TRASH_FATE_LOST;
}

void held_search_later_alarms(struct held_files *l)
{
    uint64_t comparisons = 0;
    struct trash_alarm unused;

    for (size_t n = 0; n < l->count; n++)
        l->v[n]->is_superseded = false;
    trash_alarm_decide(l->v, l->count, &unused);
    for (size_t n = 0; n < l->count && comparisons < COMPARISONS_MAX && !l->is_stopping; n++) {
        struct trash_held *h = l->v[n];

        for (size_t k = l->count - 1; k > n && is_probable_loss(h) && !h->is_superseded; k--) {
            if (!trash_has_passed(h->time, l->v[k]->time, TRASH_SETTLE_S))
                break; /* One accident has taken both. */
            comparisons++;
            h->is_superseded = is_probable_loss(l->v[k]) &&
                               was_substitute(l, held_file_at(l, n), held_file_at(l, k));
        }
    }
}

/* ---- the whole library ---- */

static void note_twin(void *arg, struct twin_wanted *w, const struct tree_walk_entry *twin,
                      bool is_certain)
{
    (void)arg;
    (void)is_certain;
    set_substitute(w->owner, &twin->dirent->attr);
    w->is_satisfied = true;
}

int held_search_library(struct held_files *l)
{
    VS_AUTO_FREE struct twin_wanted *wanted = calloc(l->count + 1, sizeof(*wanted));
    size_t count = 0;

    if (wanted == NULL)
        return -ENOMEM;
    for (size_t n = 0; n < l->count; n++) {
        struct held_file *f = held_file_at(l, n);

        if (f->held.fate == TRASH_FATE_LOST)
            wanted[count++] = (struct twin_wanted){
                .size = f->held.size, .ino = f->kept_ino, .owner = f, .print = f->print
            };
    }
    return twin_search_run(l->fs, wanted, count, &l->is_stopping, note_twin, NULL);
}
