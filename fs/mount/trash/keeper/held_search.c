/* held_search: looks for the content of held files in the library. */
#include "common/base/err.h"
#include "fs/mount/trash/keeper/held_files.h"
#include "fs/mount/trash/keeper/trash_judge.h"
#include "fs/mount/trash/keeper/twin_search.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* It ends a search among very many versions of one file. */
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

/* The probable losses, sorted by something that a file shares with its substitute, then by seq. */
struct losses {
    struct held_files *list;
    struct held_file **v;
    size_t count;
    int (*compare_keys)(const struct held_file *a, const struct held_file *b);
    uint64_t comparisons;
};

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_inodes(const struct held_file *a, const struct held_file *b)
{
    return compare_numbers(a->ino, b->ino);
}

static int compare_paths(const struct held_file *a, const struct held_file *b)
{
    return strcmp(a->held.path, b->held.path);
}

static int compare_sizes(const struct held_file *a, const struct held_file *b)
{
    return compare_numbers(a->held.size, b->held.size);
}

static int compare_contents(const struct held_file *a, const struct held_file *b)
{
    const int order = compare_sizes(a, b);

    return order != 0 ? order : compare_numbers(a->print.crc, b->print.crc);
}

static int compare_losses(const void *a, const void *b, void *arg)
{
    const struct held_file *x = *(struct held_file *const *)a, *y = *(struct held_file *const *)b;
    const int order = ((const struct losses *)arg)->compare_keys(x, y);

    return order != 0 ? order : compare_numbers(x->held.seq, y->held.seq);
}

static void sort_losses(struct losses *all, typeof(all->compare_keys) compare_keys)
{
    all->compare_keys = compare_keys;
    qsort_r((void *)all->v, all->count, sizeof(void *), compare_losses, all);
}

/* Look for the substitute of `f` among the later losses that equal `key`. */
static void search_later_losses(struct losses *all, struct held_file *f,
                                const struct held_file *key)
{
    size_t low = 0, end = all->count;

    while (low < end) {
        const size_t middle = low + (end - low) / 2;

        if (all->compare_keys(all->v[middle], key) <= 0)
            low = middle + 1;
        else
            end = middle;
    }
    while (end > 0 && !f->held.is_superseded && all->comparisons < COMPARISONS_MAX) {
        struct held_file *later = all->v[--end];

        if (all->compare_keys(later, key) != 0 || later->held.seq <= f->held.seq)
            break;
        if (!trash_has_passed(f->held.time, later->held.time, TRASH_SETTLE_S))
            break; /* One accident has taken both. */
        all->comparisons++;
        f->held.is_superseded = was_substitute(all->list, f, later);
    }
}

static void search_equal_losses(struct losses *all, typeof(all->compare_keys) compare_keys)
{
    sort_losses(all, compare_keys);
    for (size_t n = 0; n < all->count && !all->list->is_stopping; n++)
        search_later_losses(all, all->v[n], all->v[n]);
}

/* Only files that have the size of another one need a fingerprint. */
static void load_fingerprints(struct losses *all)
{
    sort_losses(all, compare_sizes);
    for (size_t n = 1; n < all->count && !all->list->is_stopping; n++)
        if (compare_sizes(all->v[n - 1], all->v[n]) == 0 && has_fingerprint(all->list, all->v[n]))
            (void)has_fingerprint(all->list, all->v[n - 1]);
}

uint64_t held_search_later_alarms(struct held_files *l)
{
    VS_AUTO_FREE struct held_file **v = (struct held_file **)calloc(l->count + 1, sizeof(void *));
    struct losses all = { .list = l, .v = v };
    struct trash_alarm alarm;
    bool is_one_accident = true;

    for (size_t n = 0; n < l->count; n++)
        l->v[n]->is_superseded = false;
    trash_alarm_decide(l->v, l->count, &alarm);
    for (size_t n = 0; v != NULL && n < l->count; n++) {
        if (!is_probable_loss(l->v[n]))
            continue;
        v[all.count++] = held_file_at(l, n);
        if (trash_has_passed((struct ns_time){ .s = alarm.since_s }, l->v[n]->time, TRASH_SETTLE_S))
            is_one_accident = false;
    }
    if (is_one_accident)
        return 0;
    search_equal_losses(&all, compare_inodes);
    for (size_t n = 0; n < all.count; n++)
        search_later_losses(&all, v[n], &(struct held_file){ .ino = v[n]->substitute.ino });
    search_equal_losses(&all, compare_paths);
    load_fingerprints(&all);
    search_equal_losses(&all, compare_contents);
    return all.comparisons;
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
    int r;

    if (wanted == NULL)
        return -ENOMEM;
    for (size_t n = 0; n < l->count; n++) {
        struct held_file *f = held_file_at(l, n);

        if (f->held.fate == TRASH_FATE_LOST)
            wanted[count++] = (struct twin_wanted){
                .size = f->held.size, .ino = f->kept_ino, .owner = f, .print = f->print
            };
    }
    r = twin_search_run(l->fs, wanted, count, &l->is_stopping, note_twin, NULL);
    for (size_t n = 0; n < count; n++) /* The next search need not load them again. */
        ((struct held_file *)wanted[n].owner)->print = wanted[n].print;
    return r;
}
