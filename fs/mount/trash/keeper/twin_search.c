/* twin_search: see the header. */
#include "fs/mount/trash/keeper/twin_search.h"
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

/* It ends a search among very many files with the same bytes. */
#define COMPARISONS_MAX 100000000

struct search {
    struct vsfs *fs;
    struct twin_wanted *wanted; /* ascending by size, and those with `is_loaded` by CRC */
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

static int compare_contents(const void *a, const void *b)
{
    const struct twin_wanted *x = a, *y = b;
    const int order = compare_sizes(a, b);

    return order != 0 ? order : (x->print.crc > y->print.crc) - (x->print.crc < y->print.crc);
}

/* Return the first of the wanted files that is not less than the key. */
static struct twin_wanted *find_first(const struct search *s, const struct twin_wanted *key)
{
    size_t low = 0, high = s->count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (compare_contents(&s->wanted[middle], key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return s->wanted + low;
}

/* The frames of an image sequence all have one size. */
static void load_same_size(struct search *s, struct twin_wanted *first)
{
    struct twin_wanted *w = first;

    for (; w < s->wanted + s->count && w->size == first->size && !*s->is_stopping; w++) {
        if (w->print.size == 0 && fingerprint_load(s->fs, w->ino, w->size, &w->print) < 0)
            w->is_satisfied = true;
        w->is_loaded = true;
    }
    qsort(first, (size_t)(w - first), sizeof(*w), compare_contents);
}

static int visit_name(void *arg, struct tree_walk_entry *e)
{
    struct search *s = arg;
    const struct twin_wanted *end = s->wanted + s->count;
    const struct ns_attr *file = &e->dirent->attr;
    struct twin_wanted key = { .size = file->size };
    struct twin_wanted *w = find_first(s, &key);

    if (*s->is_stopping)
        return -ECANCELED;
    e->is_pruned = file->ino == NS_INO_INBOX;
    if (w == end || w->size != file->size || !S_ISREG(file->mode))
        return 0;
    if (fingerprint_load(s->fs, file->ino, file->size, &key.print) < 0)
        return 0;
    if (!w->is_loaded)
        load_same_size(s, w);
    for (w = find_first(s, &key); w < end && compare_contents(w, &key) == 0; w++) {
        s->comparisons++;
        if (!w->is_satisfied && fingerprint_matches(&w->print, &key.print))
            s->found(s->arg, w, e, w->print.has_sha && key.print.has_sha);
    }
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
