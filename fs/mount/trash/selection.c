/* selection: see the header. */
#include "fs/mount/trash/selection.h"
#include "common/base/array.h"
#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <sys/stat.h>

/* ---- inodes ---- */

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

bool inode_set_has(void *const *set, uint64_t ino)
{
    return tfind(&ino, set, compare_inodes) != NULL;
}

int inode_set_add(void **set, uint64_t ino)
{
    uint64_t *key;

    if (inode_set_has(set, ino))
        return 0;
    key = malloc(sizeof(*key));
    if (key == NULL)
        return -ENOMEM;
    *key = ino;
    if (tsearch(key, set, compare_inodes) != NULL)
        return 1;
    free(key);
    return -ENOMEM;
}

void inode_set_clear(void **set)
{
    tdestroy(*set, free);
    *set = NULL;
}

int selection_add(struct selection *s, uint64_t ino)
{
    const struct trash_events *all = &s->of_inode;
    /* A listing needs a new name only if it brings back a removed one. */
    const bool needs_creation = s->p->q->verb != TRASH_LIST || s->indexed_from != 0;
    int r = inode_set_add(&s->inodes, ino);

    if (r <= 0)
        return r;
    if (s->indexed_from != 0 && inode_set_add(&s->new_inodes, ino) < 0)
        return -ENOMEM;
    r = trash_index_find(s->p->index, TRASH_BY_INODE, ino, 0, s->indexed_from, &s->of_inode);
    for (size_t n = 0; r == 0 && n < all->count && all->v[n].seq < s->p->state.next_seq; n++) {
        if (n == 0 && all->v[n].kind == TRASH_ADDED && !needs_creation)
            continue;
        r = vs_array_room(s->seqs, s->seq_count, s->seq_cap);
        if (r == 0)
            s->seqs[s->seq_count++] = all->v[n].seq;
    }
    return r;
}

void selection_close(struct selection *s)
{
    inode_set_clear(&s->inodes);
    inode_set_clear(&s->new_inodes);
    free(s->seqs);
    free(s->of_inode.v);
}

/* ---- events ---- */

struct visitor {
    const struct selection *s;
    selection_event_fn *fn;
    void *arg;
};

static int visit_place(const struct visitor *v, const struct trash_record *t,
                       const struct trash_place *at, int links)
{
    const struct trash_index *index = v->s->p->index;
    const struct trash_event e = { .seq = t->seq,
                                   .ino = t->ino,
                                   .dir = links != 0 ? at->dir : 0,
                                   .path = trash_index_path(index, at->path, at->path_len),
                                   .name = trash_index_name(index, at->name, at->name_len),
                                   .kind = t->kind,
                                   .links = (int8_t)links,
                                   .is_dir = S_ISDIR(t->mode) };

    return v->fn(v->arg, &e);
}

static int visit_record(struct trash_scan *scan, const struct trash_record *t)
{
    const int r = visit_place(scan->arg, t, &t->place, trash_place_links(t));

    return r == 0 && t->kind == TRASH_RENAMED ? visit_place(scan->arg, t, &t->new_place, 1) : r;
}

static int visit_indexed(const struct visitor *v, const struct trash_events *events)
{
    int r = 0;

    for (size_t n = 0; r == 0 && n < events->count; n++)
        if (events->v[n].seq < v->s->p->state.next_seq)
            r = v->fn(v->arg, &events->v[n]);
    return r;
}

int selection_each_unindexed(struct selection *s, uint64_t from, selection_event_fn *fn, void *arg)
{
    struct visitor v = { s, fn, arg };
    struct trash_scan scan = { .from = from, .to = s->indexed_from, .arg = &v };

    return trash_log_scan(s->p->fs->meta, &scan, visit_record);
}

int selection_each_event(struct selection *s, uint64_t from, selection_event_fn *fn, void *arg)
{
    const struct visitor v = { s, fn, arg };
    struct trash_events page = { 0 };
    uint64_t at = from > s->indexed_from ? from : s->indexed_from;
    int r = selection_each_unindexed(s, from, fn, arg);

    while (r == 0 && (r = trash_index_next(s->p->index, &at, &page)) == 0 && page.count > 0)
        r = visit_indexed(&v, &page);
    free(page.v);
    return r;
}

int selection_each_found(struct selection *s, enum trash_key key, uint64_t ino,
                         selection_event_fn *fn, void *arg)
{
    const struct visitor v = { s, fn, arg };
    struct trash_events events = { 0 };
    int r = trash_index_find(s->p->index, key, ino, 0, s->indexed_from, &events);

    if (r == 0)
        r = visit_indexed(&v, &events);
    free(events.v);
    return r;
}
