/* twin_search: see the header. */
#include "fs/mount/trash/keeper/twin_search.h"
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

/* It ends a search among very many files of one size, such as an image sequence. */
#define COMPARISONS_MAX 100000000

struct search {
    struct vsfs *fs;
    struct twin_wanted *wanted; /* ascending by size */
    size_t count;
    uint64_t comparisons;
    const _Atomic bool *is_stopping;
    twin_found_fn *found;
    void *arg;
};

static int compare_sizes(const void *a, const void *b)
{
    const struct twin_wanted *x = a, *y = b;

    return (x->size > y->size) - (x->size < y->size);
}

static void offer_file(struct search *s, struct twin_wanted *w, const struct tree_walk_entry *e,
                       const struct fingerprint *print)
{
    s->comparisons++;
    if (w->is_satisfied)
        return;
    if (w->print.size == 0 && fingerprint_load(s->fs, w->ino, w->size, &w->print) < 0)
        w->is_satisfied = true;
    else if (fingerprint_matches(&w->print, print))
        s->found(s->arg, w, e, w->print.has_sha && print->has_sha);
}

static int visit_name(void *arg, struct tree_walk_entry *e)
{
    struct search *s = arg;
    const struct ns_attr *file = &e->dirent->attr;
    const struct twin_wanted key = { .size = file->size };
    struct twin_wanted *w = bsearch(&key, s->wanted, s->count, sizeof(key), compare_sizes);
    struct fingerprint print;

    if (*s->is_stopping)
        return -ECANCELED;
    e->is_pruned = file->ino == NS_INO_INBOX;
    if (w == NULL || !S_ISREG(file->mode) ||
        fingerprint_load(s->fs, file->ino, file->size, &print) < 0)
        return 0;
    while (w > s->wanted && w[-1].size == file->size)
        w--;
    for (; w < s->wanted + s->count && w->size == file->size; w++)
        offer_file(s, w, e, &print);
    return s->comparisons > COMPARISONS_MAX;
}

int twin_search_run(struct vsfs *fs, struct twin_wanted *wanted, size_t count,
                    const _Atomic bool *is_stopping, twin_found_fn *found, void *arg)
{
    struct search s = { fs, wanted, count, 0, is_stopping, found, arg };
    const struct tree_walk walk = {
        .meta = fs->meta, .with_attr = true, .visit = visit_name, .arg = &s
    };
    int r;

    if (count == 0)
        return 0;
    qsort(wanted, count, sizeof(*wanted), compare_sizes);
    r = tree_walk_run(&walk, NS_INO_ROOT);
    return r < 0 ? r : 0;
}
